/**
 * @file
 * @brief Calls on the whole value of a key, in the manner of blitzdb_collections.hpp: sort, dump and restore.
 */
#ifndef BLITZDB_VALUES_HPP
#define BLITZDB_VALUES_HPP

#include "blitzdb_collections.hpp"

namespace blitzdbpp {

/** Sorts the elements of a list, a set or a sorted set: `sorter("ids").by("user:*->age").get("#").run(db)`.
 * Patterns are described in sort.h. They and the key must live until the call. */
class sorter {
  public:
    /** `flags` are ::blitzdb_sort_flags. */
    explicit sorter(std::string_view key, std::uint32_t flags = 0) : key_(key) {
        options_.flags = flags;
    }
    sorter &by(std::string_view pattern) noexcept {
        options_.by = pattern.empty() ? "" : pattern.data();
        options_.by_size = pattern.size();
        return *this;
    }
    /** Adds a pattern for what is returned for each element. */
    sorter &get(std::string_view pattern) {
        patterns_.push_back({pattern.data(), pattern.size(), nullptr, 0, 0, 0});
        return *this;
    }
    sorter &page(std::uint64_t offset, std::uint64_t limit) noexcept {
        options_.offset = limit == 0 ? UINT64_MAX : offset; /* to the library, a limit of 0 means all */
        options_.limit = limit;
        return *this;
    }
    /** A pattern that finds nothing gives std::nullopt. */
    result<std::vector<std::optional<std::string>>> run(place where) const {
        detail::gathered all(where.reader());
        const auto shown = all.as<detail::shown>(sort(where, nullptr, blitzdb_pack_element, &all, nullptr));
        if (!shown)
            return shown.status();
        std::vector<std::optional<std::string>> items;
        for (const detail::shown &one : *shown)
            items.push_back(one.data == nullptr ? std::nullopt
                                                : std::optional(std::string(one.data, one.size)));
        return items;
    }
    /** Stores the result as a list, and returns its length. */
    result<std::uint64_t> store(place where, std::string_view to) const {
        const blitzdb_key target = where.key(to);
        outcome did{};
        const status done = sort(where, &target, nullptr, nullptr, &did);
        return detail::given(done, did.length);
    }

  private:
    blitzdb_status sort(const place &where, const blitzdb_key *target, blitzdb_element_fn see, void *user,
                        outcome *did) const {
        blitzdb_sort_options how = options_;
        how.get = patterns_.data();
        how.get_count = patterns_.size();
        how.target = target;
        return blitzdb_sort(where.handle(), key_.data(), key_.size(), &how, see, user, did);
    }
    std::string_view key_;
    blitzdb_sort_options options_ = BLITZDB_SORT_OPTIONS_INIT;
    std::vector<blitzdb_element> patterns_;
};

/** Returns the value of a key in the format of Redis's DUMP, without its expiry. */
inline result<std::string> dump(place where, std::string_view key) {
    void *payload = nullptr;
    std::size_t size = 0;
    const status done =
        blitzdb_dump(where.handle(), key.data(), key.size(), nullptr, &payload, &size, nullptr);
    if (!done.ok())
        return done;
    const detail::allocated owned(payload, {where.handle()});
    return std::string(static_cast<const char *>(payload), size);
}

/** Gives a key the value of a dump. Returns CONDITION_FAILED if the key exists and `replace` is false. */
inline status restore(place where, std::string_view key, std::string_view payload, bool replace = false,
                      std::optional<milliseconds> ttl = std::nullopt) {
    if (ttl && ttl->count() <= 0)
        return BLITZDB_INVALID;
    const blitzdb_restore_options how{sizeof how, replace, 0, ttl ? ttl->count() : 0, 0};
    return blitzdb_restore(where.handle(), key.data(), key.size(), payload.data(), payload.size(), &how,
                           nullptr);
}

} // namespace blitzdbpp

#endif
