/**
 * @file
 * @brief The rarer calls on strings, in the manner of blitzdb.hpp. A transaction or a batch is a keyspace
 * too.
 */
#ifndef BLITZDB_STRINGS_HPP
#define BLITZDB_STRINGS_HPP

#include "blitzdb.hpp"

namespace blitzdbpp {

namespace detail {

inline void copy_value(void *text, const blitzdb_view_entry *entry) noexcept {
    static_cast<std::string *>(text)->assign(
        std::string_view(static_cast<const char *>(entry->value), entry->value_size));
}

} // namespace detail

/** Deletes a string if it has this value, or with BLITZDB_IF_NOT_EQUAL if it has another one. */
inline status del_if(const keyspace &db, std::string_view key, std::string_view value,
                     blitzdb_condition condition = BLITZDB_IF_EQUAL) {
    return blitzdb_del_if(db.handle(), key.data(), key.size(), condition, value.data(), value.size());
}

/** Sets a key if `accepts(std::optional<std::string_view>)` is true for the present value. The function runs
 * under the key's lock, so it must be short, must not throw and must not use the database. */
template <typename Predicate>
status set_when(const keyspace &db, std::string_view key, std::string_view value, Predicate accepts,
                const set_options &how = {}) {
    const auto ask = [](void *user, const blitzdb_view_entry *entry) noexcept -> int {
        std::optional<std::string_view> present;
        if (entry->value != nullptr)
            present.emplace(static_cast<const char *>(entry->value), entry->value_size);
        return static_cast<bool>((*static_cast<Predicate *>(user))(present));
    };
    return blitzdb_set_when(db.handle(), key.data(), key.size(), value.data(), value.size(), &how, ask,
                            &accepts);
}

/** Deletes a string if `accepts(std::string_view)` is true for its value; see set_when(). */
template <typename Predicate> status del_when(const keyspace &db, std::string_view key, Predicate accepts) {
    const auto ask = [](void *user, const blitzdb_view_entry *entry) noexcept -> int {
        const std::string_view present(static_cast<const char *>(entry->value), entry->value_size);
        return static_cast<bool>((*static_cast<Predicate *>(user))(present));
    };
    return blitzdb_del_when(db.handle(), key.data(), key.size(), ask, &accepts);
}

/** Sets all keys of a container of pairs, or none. The condition must hold for all keys before the first is
 * set. */
template <typename Pairs = std::initializer_list<std::pair<std::string_view, std::string_view>>>
status set_many(const keyspace &db, const Pairs &pairs, const set_options &how = {}) {
    std::vector<blitzdb_key> keys;
    std::vector<blitzdb_element> values;
    const auto &kept = detail::stable(pairs);
    for (const auto &[key, value] : kept) {
        keys.push_back({key.data(), key.size(), db.number()});
        values.push_back({value.data(), value.size(), nullptr, 0, 0, 0});
    }
    return keys.empty() ? BLITZDB_OK
                        : blitzdb_set_many(db.handle(), keys.size(), keys.data(), values.data(), &how);
}

/** Deletes keys of any type atomically, and returns how many of them existed. */
inline result<std::uint64_t> del_many(const keyspace &db, const std::vector<std::string_view> &names) {
    std::vector<blitzdb_key> keys;
    for (std::string_view name : names)
        keys.push_back({name.data(), name.size(), db.number()});
    std::uint64_t count = 0;
    const status done =
        keys.empty() ? BLITZDB_OK : blitzdb_del_many(db.handle(), keys.size(), keys.data(), nullptr, &count);
    return detail::given(done, count);
}

inline result<std::string> get_and_del(const keyspace &db, std::string_view key) {
    std::string value;
    const status done = blitzdb_get_and_del(db.reader(), key.data(), key.size(), detail::copy_value, &value);
    return detail::given(done, std::move(value));
}

/** Returns a string and sets its time to live in the same step. std::nullopt removes the expiry. */
inline result<std::string> get_and_expire(const keyspace &db, std::string_view key,
                                          std::optional<milliseconds> ttl) {
    std::string value;
    const status done =
        blitzdb_get_and_expire(db.handle(), key.data(), key.size(), ttl ? ttl->count() : 0,
                               ttl ? unsigned{BLITZDB_EXPIRE_FROM_NOW} : 0, detail::copy_value, &value);
    return detail::given(done, std::move(value));
}

/** Adds with the precision and formatting of Redis's INCRBYFLOAT. Both numbers are text. */
inline result<std::string> increment_decimal(const keyspace &db, std::string_view key,
                                             std::string_view delta) {
    char sum[BLITZDB_DECIMAL_SIZE_MAX];
    std::size_t size = 0;
    const status done = blitzdb_increment_decimal(db.handle(), key.data(), key.size(), delta.data(),
                                                  delta.size(), sum, &size);
    return detail::given(done, std::string(sum, done.ok() ? size : 0));
}

struct subsequence {
    std::string text;
    std::vector<blitzdb_lcs_match> matches; /**< where its parts are in the two strings, in ascending order */
};

/** Finds the longest common subsequence of two strings; see blitzdb_lcs_options. */
inline result<subsequence> lcs(const keyspace &db, std::string_view first, std::string_view second,
                               std::size_t match_size_min = 0, std::uint64_t work_max = 0) {
    const blitzdb_lcs_options how{sizeof how, match_size_min, work_max};
    blitzdb_lcs_result *found = nullptr;
    const status done = blitzdb_lcs(db.handle(), first.data(), first.size(), second.data(), second.size(),
                                    &how, nullptr, &found);
    if (!done.ok())
        return done;
    const detail::allocated owned(found, {db.handle()});
    subsequence made{{static_cast<const char *>(found->text), found->size},
                     {found->matches, found->matches + found->match_count}};
    std::reverse(made.matches.begin(), made.matches.end());
    return made;
}

} // namespace blitzdbpp

#endif
