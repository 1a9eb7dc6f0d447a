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
    struct group_info {
        std::string name;
        blitzdb_stream_id last_id;
        std::int64_t entries_read, lag; /**< -1 if unknown */
        std::uint64_t consumers, pending;
    };
    struct consumer_info {
        std::string name;
        std::int64_t seen_ms, active_ms;
        std::uint64_t pending;
    };
    struct pending_entry {
        std::string consumer;
        blitzdb_stream_id id;
        std::int64_t delivered_ms;
        std::uint64_t deliveries;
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
        return gather(limit, nullptr, blitzdb_stream_range, &span);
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
        const blitzdb_stream_reader reader = reader_of(group, consumer);
        const blitzdb_stream_delivery delivery{sizeof delivery, flags, 0, limit, {}, {}, {}, 0, 0, 0};
        return gather(limit, nullptr, blitzdb_stream_deliver, &reader, &delivery);
    }
    result<blitzdb_stream_outcome> acknowledge(std::string_view group, const std::vector<id> &ids) {
        return ask<blitzdb_stream_outcome>(blitzdb_stream_acknowledge, group.data(), group.size(), ids.size(),
                                           ids.data(), 0U, nullptr);
    }
    result<blitzdb_stream_outcome> del(const std::vector<id> &ids, unsigned flags = 0) {
        return ask<blitzdb_stream_outcome>(blitzdb_stream_remove, ids.size(), ids.data(), flags, nullptr);
    }
    result<blitzdb_stream_info> info() const {
        return ask<blitzdb_stream_info>(blitzdb_stream_describe);
    }
    /** Sets the id that new entries must exceed. */
    status set_last_id(id last) {
        const blitzdb_stream_info changed{0, UINT64_MAX, 0, {}, last, {}};
        return call(blitzdb_stream_set_ids, &changed,
                    unsigned{BLITZDB_STREAM_EXISTING | BLITZDB_STREAM_KEEP_COUNTERS});
    }
    /** Sets the id after which a group continues to read. std::nullopt is the end of the stream. */
    status set_group(std::string_view group, std::optional<id> last) {
        const blitzdb_stream_group changed{group.data(), group.size(), last.value_or(id{}), -1, 0, 0, 0};
        return call(blitzdb_stream_set_group, &changed, last ? 0 : unsigned{BLITZDB_STREAM_AT_END});
    }
    status del_group(std::string_view group) {
        return call(blitzdb_stream_remove_group, group.data(), group.size());
    }
    status create_consumer(std::string_view group, std::string_view consumer) {
        const blitzdb_stream_consumer made{consumer.empty() ? "" : consumer.data(), consumer.size(), 0, 0, 0};
        return call(blitzdb_stream_create_consumer, group.data(), group.size(), &made);
    }
    result<blitzdb_stream_outcome> del_consumer(std::string_view group, std::string_view consumer) {
        const blitzdb_stream_reader named = reader_of(group, consumer);
        return ask<blitzdb_stream_outcome>(blitzdb_stream_remove_consumer, &named);
    }
    result<std::vector<group_info>> groups() const {
        const auto make = [](std::string name, const std::uint64_t *it) {
            return group_info{std::move(name),  {it[0], it[1]}, as_signed(it[2]),
                              as_signed(it[3]), it[4],          it[5]};
        };
        return listed<group_info>(make, blitzdb_stream_list_groups, nullptr, 0U, blitzdb_pack_stream_group);
    }
    result<std::vector<consumer_info>> consumers(std::string_view group) const {
        const blitzdb_stream_reader all = reader_of(group, std::nullopt);
        const auto make = [](std::string name, const std::uint64_t *it) {
            return consumer_info{std::move(name), as_signed(it[0]), as_signed(it[1]), it[2]};
        };
        return listed<consumer_info>(make, blitzdb_stream_list_consumers, &all, blitzdb_pack_stream_consumer);
    }
    /** Returns the unacknowledged entries of a group, or of one consumer, in the order of their ids. */
    result<std::vector<pending_entry>>
    pending(std::string_view group, std::optional<std::string_view> consumer = std::nullopt,
            const blitzdb_stream_span &span = BLITZDB_STREAM_SPAN_INIT) const {
        const blitzdb_stream_reader named = reader_of(group, consumer);
        const auto make = [](std::string name, const std::uint64_t *it) {
            return pending_entry{std::move(name), {it[0], it[1]}, as_signed(it[2]), it[3]};
        };
        return listed<pending_entry>(make, blitzdb_stream_list_pending, &named, &span,
                                     blitzdb_pack_stream_pending);
    }
    /** Transfers pending entries to a consumer, and returns them. A removed entry has no fields. */
    entries claim(std::string_view group, std::string_view consumer, const std::vector<id> &ids,
                  milliseconds min_idle = {}) {
        const blitzdb_stream_reader named = reader_of(group, consumer);
        const blitzdb_stream_delivery how{sizeof how, 0, 0, 0, {}, {}, {}, min_idle.count(), 0, 0};
        return gather(ids.size(), nullptr, blitzdb_stream_claim, &named, ids.size(), ids.data(), &how);
    }
    /** Claims idle entries from `start` on, and advances `start`, which becomes 0-0 at the end. */
    entries auto_claim(std::string_view group, std::string_view consumer, id &start,
                       milliseconds min_idle = {}, std::uint64_t limit = 100) {
        const blitzdb_stream_reader named = reader_of(group, consumer);
        const blitzdb_stream_delivery how{sizeof how, 0, 0, limit, {}, start, {}, min_idle.count(), 0, 0};
        blitzdb_stream_outcome did{start, 0, 0, 0, 0};
        entries claimed = gather(limit, &did, blitzdb_stream_claim, &named, 0U, nullptr, &how);
        start = claimed ? did.id : start;
        return claimed;
    }

  private:
    /** Without a consumer, it names all of them. */
    static blitzdb_stream_reader reader_of(std::string_view group, std::optional<std::string_view> consumer) {
        const char *name = !consumer ? nullptr : consumer->empty() ? "" : consumer->data();
        return {group.data(), group.size(), name, consumer ? consumer->size() : 0};
    }
    static std::int64_t as_signed(std::uint64_t number) noexcept {
        return static_cast<std::int64_t>(number);
    }
    /** Makes an item from the name and the 64-bit numbers of each packed element. */
    template <typename T, typename Make, typename Call, typename... More>
    result<std::vector<T>> listed(Make make, Call function, More... more) const {
        detail::gathered all(reader());
        const auto parts =
            all.as<detail::shown>(function(all.db, key().data(), key().size(), more..., &all, nullptr));
        if (!parts)
            return parts.status();
        std::vector<T> found;
        for (const detail::shown &part : *parts) {
            std::uint64_t numbers[6] = {};
            std::memcpy(numbers, part.data + part.size,
                        std::min<std::size_t>(part.value_size, sizeof numbers));
            found.push_back(make({part.data, part.size}, numbers));
        }
        return found;
    }
    template <typename Out, typename Call, typename... More>
    entries gather(std::uint64_t limit, Out out, Call function, More... more) const {
        std::vector<entry> found;
        if (limit == 0) /* To the library, 0 would mean all. */
            return found;
        detail::gathered all(reader());
        const auto parts = all.as<detail::shown>(
            function(all.db, key().data(), key().size(), more..., blitzdb_pack_stream_entry, &all, out));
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
