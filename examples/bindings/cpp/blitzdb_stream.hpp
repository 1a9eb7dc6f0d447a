/**
 * @file
 * @brief Streams, in the manner of blitzdb_collections.hpp.
 */
#ifndef BLITZDB_STREAM_HPP
#define BLITZDB_STREAM_HPP

#include "blitzdb_collections.hpp"

namespace blitzdbpp {

class stream : collection<BLITZDB_TYPE_STREAM, detail::field> {
  public:
    using id = blitzdb_stream_id;
    struct entry {
        blitzdb_stream_id id;
        std::vector<detail::field> fields;
    };
    using entries = result<std::vector<entry>>;
    using collection::collection, collection::key, collection::size;

    /** Appends an entry. The outcome contains its id. */
    result<blitzdb_stream_outcome>
    append(const std::vector<std::pair<std::string_view, std::string_view>> &fields,
           const blitzdb_stream_options &options = BLITZDB_STREAM_OPTIONS_INIT) {
        std::vector<blitzdb_element> elements;
        for (const auto &[name, value] : fields)
            elements.push_back({name.data(), name.size(), value.data(), value.size(), 0, 0});
        return ask<blitzdb_stream_outcome>(blitzdb_stream_add, elements.size(), elements.data(), &options);
    }
    /** Returns a range of entries. Both bounds are inclusive. */
    entries slice(id min = {}, id max = {UINT64_MAX, UINT64_MAX}, std::uint64_t limit = UINT64_MAX,
                  unsigned flags = 0) const {
        const blitzdb_stream_span span{sizeof span, flags | BLITZDB_STREAM_UP_TO, 0, min, max, limit, 0};
        return gather(limit, blitzdb_stream_range, &span);
    }
    result<blitzdb_stream_outcome> trim(std::uint64_t max_length) {
        const blitzdb_stream_options options{
            sizeof options, BLITZDB_STREAM_MAX_LENGTH, 0, {}, {}, max_length, 0, 0};
        return ask<blitzdb_stream_outcome>(blitzdb_stream_trim, &options);
    }
    result<blitzdb_stream_outcome> trim_before(id min) {
        const blitzdb_stream_options options{sizeof options, BLITZDB_STREAM_MIN_ID, 0, {}, min, 0, 0, 0};
        return ask<blitzdb_stream_outcome>(blitzdb_stream_trim, &options);
    }
    status create_group(std::string_view group, unsigned flags = 0) {
        const blitzdb_stream_group made{group.data(), group.size(), {}, -1, 0, 0, 0};
        return call(blitzdb_stream_create_group, &made, flags);
    }
    /** Returns the entries that are new to the group, and makes them pending. */
    entries read_group(std::string_view group, std::string_view consumer, std::uint64_t limit = UINT64_MAX,
                       unsigned flags = 0) {
        const blitzdb_stream_reader reader{group.data(), group.size(),
                                           consumer.empty() ? "" : consumer.data(), consumer.size()};
        const blitzdb_stream_delivery delivery{sizeof delivery, flags, 0, limit, {}, {}, {}, 0, 0, 0};
        return gather(limit, blitzdb_stream_deliver, &reader, &delivery);
    }
    result<blitzdb_stream_outcome> acknowledge(std::string_view group, const std::vector<id> &ids) {
        return ask<blitzdb_stream_outcome>(blitzdb_stream_acknowledge, group.data(), group.size(), ids.size(),
                                           ids.data(), 0U, nullptr);
    }

  private:
    template <typename Call, typename... More>
    entries gather(std::uint64_t limit, Call function, More... more) const {
        std::vector<entry> found;
        if (limit == 0) /* To the library, 0 would mean all. */
            return found;
        detail::gathered all(reader());
        const auto parts = all.as<detail::shown>(
            function(all.db, key().data(), key().size(), more..., blitzdb_pack_stream_entry, &all, nullptr));
        if (!parts)
            return parts.status();
        for (auto part = parts->begin(); part != parts->end(); ++part) {
            entry &one = found.emplace_back();
            std::memcpy(&one.id, part->data, sizeof one.id);
            one.fields.resize(static_cast<std::size_t>(part->score));
            for (detail::field &field : one.fields)
                (++part)->into(field);
        }
        return found;
    }
};

} // namespace blitzdbpp

#endif
