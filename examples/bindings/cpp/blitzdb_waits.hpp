/**
 * @file
 * @brief Blocking pops and stream reads, in the manner of blitzdb_collections.hpp.
 *
 *     if (auto job = blitzdbpp::wait_pop(db, {"urgent", "normal"}, std::chrono::seconds(5)))
 *         run(job->items[0]);
 *
 * A call that gets nothing returns TIMED_OUT, CANCELED, or CLOSED if another thread has closed the database
 * while it was waiting. No call may begin after that: cancel and join the threads that call in a loop first.
 * In a transaction or a section the calls never wait.
 */
#ifndef BLITZDB_WAITS_HPP
#define BLITZDB_WAITS_HPP

#include "blitzdb_stream.hpp"

namespace blitzdbpp {

/** Ends the calls that wait with it. It must outlive these calls, and may outlive the database. */
class cancel_token {
  public:
    static result<cancel_token> create(const keyspace &db) {
        cancel_token made;
        const status done = blitzdb_cancel_token_create(db.handle(), made.token_.out());
        return detail::given(done, std::move(made));
    }
    /** Also ends all later calls with this token. Any thread or signal handler may call it. */
    void cancel() const noexcept {
        blitzdb_cancel_token_cancel(token_.get());
    }

  private:
    friend struct wait_options;
    detail::owner<blitzdb_cancel_token, blitzdb_cancel_token_destroy> token_;
};

/** How long a call waits: a duration, a token, both, or `{}` for no limit. */
struct wait_options : blitzdb_wait {
    wait_options() noexcept : blitzdb_wait{sizeof(blitzdb_wait), BLITZDB_WAIT_FOREVER, nullptr, 0, 0} {
    }
    wait_options(const cancel_token &cancel) noexcept : wait_options() {
        token = cancel.token_.get();
    }
    /** The time is rounded up to milliseconds. With zero or less, the call does not wait. */
    template <typename Rep, typename Period>
    wait_options(std::chrono::duration<Rep, Period> timeout) noexcept : wait_options() {
        const std::chrono::duration<double, std::milli> time = timeout;
        if (time < milliseconds::max() / 2)
            timeout_ms = time.count() > 0
                             ? static_cast<std::uint64_t>(std::chrono::ceil<milliseconds>(time).count())
                             : 0;
    }
    template <typename Rep, typename Period>
    wait_options(std::chrono::duration<Rep, Period> timeout, const cancel_token &cancel) noexcept
        : wait_options(timeout) {
        token = cancel.token_.get();
    }
};

template <typename Item> struct popped {
    std::size_t key_index; /**< which of the keys the items came from */
    std::vector<Item> items;
};

/* Results are copied in the callbacks. Packing them would need the allocator of the database after the call,
 * when another thread may already have closed it. */
namespace detail {

inline int take_item(void *user, const blitzdb_element *element) noexcept {
    static_cast<std::vector<std::string> *>(user)->emplace_back(
        std::string_view(static_cast<const char *>(element->data), element->size));
    return 0;
}

inline int take_member(void *user, const blitzdb_element *element) noexcept {
    static_cast<std::vector<member> *>(user)->emplace_back(
        std::string_view(static_cast<const char *>(element->data), element->size), element->score);
    return 0;
}

inline int take_entry(void *user, std::size_t cursor_index, blitzdb_stream_entry *entry) noexcept {
    stream::entry &made =
        (*static_cast<std::vector<std::vector<stream::entry>> *>(user))[cursor_index].emplace_back();
    made.id = entry->id;
    for (blitzdb_element it; blitzdb_stream_next_field(entry, &it);)
        made.fields.emplace_back(std::string_view(static_cast<const char *>(it.data), it.size),
                                 std::string_view(static_cast<const char *>(it.value), it.value_size));
    return 0;
}

template <typename Item, typename Call>
result<popped<Item>> pop(Call function, blitzdb_element_fn take, const place &where, const strings &keys,
                         const wait_options &wait, unsigned end, std::uint64_t count) {
    std::vector<blitzdb_bytes> named;
    for (std::string_view key : keys)
        named.push_back({key.data(), key.size()});
    std::vector<Item> items;
    blitzdb_pop_outcome did{};
    const status done =
        function(where.reader(), named.size(), named.data(), end, count, &wait, take, &items, &did);
    return given(done, popped<Item>{did.key_index, std::move(items)});
}

} // namespace detail

/** Takes up to `count` elements from the first list that has any. */
inline result<popped<std::string>> wait_pop(place where, const strings &keys, const wait_options &wait = {},
                                            blitzdb_list_end end = BLITZDB_LIST_HEAD,
                                            std::uint64_t count = 1) {
    return detail::pop<std::string>(blitzdb_list_pop_any, detail::take_item, where, keys, wait, end, count);
}

/** Does the same for sorted sets. Each item is a member and its score. */
inline result<popped<detail::member>> wait_pop_sorted(place where, const strings &keys,
                                                      const wait_options &wait = {},
                                                      blitzdb_sorted_set_end end = BLITZDB_SORTED_SET_MIN,
                                                      std::uint64_t count = 1) {
    return detail::pop<detail::member>(blitzdb_sorted_set_pop_any, detail::take_member, where, keys, wait,
                                       end, count);
}

/** Moves an element from one list to another, and returns it. */
inline result<std::string> wait_move(place where, std::string_view key, std::string_view to,
                                     const wait_options &wait = {}, blitzdb_list_end end = BLITZDB_LIST_HEAD,
                                     blitzdb_list_end to_end = BLITZDB_LIST_TAIL) {
    std::vector<std::string> moved;
    const status done = blitzdb_list_move_wait(where.reader(), key.data(), key.size(), end, to.data(),
                                               to.size(), to_end, &wait, detail::take_item, &moved, nullptr);
    return detail::first_of<std::string>(detail::given(done, std::move(moved)));
}

/** Reads several streams, and remembers how far: a loop over wait_read() sees every entry once. */
class stream_reader {
  public:
    stream_reader() = default;
    /** Reads as a consumer of a group. `flags` is 0 or BLITZDB_STREAM_NO_ACK. */
    stream_reader(std::string_view group, std::string_view consumer, std::uint32_t flags = 0)
        : group_(group), consumer_(consumer), flags_(flags) {
    }
    /** Adds a stream, of which the new entries are read, or with BLITZDB_STREAM_START_LAST the last one
     * first. */
    stream_reader &add(std::string_view key, blitzdb_stream_start start = BLITZDB_STREAM_START_NEW) {
        keys_.emplace_back(key);
        cursors_.push_back({nullptr, key.size(), start, BLITZDB_OK, {}, 0, 0});
        return *this;
    }
    /** Adds a stream that is read after an id. In a group, this reads the consumer's pending entries. */
    stream_reader &add_after(std::string_view key, stream::id after) {
        add(key, BLITZDB_STREAM_START_AFTER).cursors_.back().after = after;
        return *this;
    }
    /** Returns the entries of each stream, in the order in which the streams were added. `limit` 0 means all.
     */
    result<std::vector<std::vector<stream::entry>>> wait_read(place where, const wait_options &wait = {},
                                                              std::uint64_t limit = 0) {
        for (std::size_t i = 0; i < keys_.size(); i++)
            cursors_[i].key = keys_[i].data();
        const blitzdb_stream_reader reader{group_ ? group_->data() : nullptr, group_ ? group_->size() : 0,
                                           consumer_.data(), consumer_.size()};
        const blitzdb_stream_read_options how{sizeof how, limit, group_ ? &reader : nullptr, flags_, 0};
        std::vector<std::vector<stream::entry>> found(keys_.size());
        const status done = blitzdb_stream_read(where.reader(), cursors_.size(), cursors_.data(), &how, &wait,
                                                detail::take_entry, &found);
        return detail::given(done, std::move(found));
    }

  private:
    std::vector<std::string> keys_;
    std::vector<blitzdb_stream_cursor> cursors_;
    std::optional<std::string> group_;
    std::string consumer_;
    std::uint32_t flags_ = 0;
};

/** Counts the calls that are waiting, in all keyspaces. */
inline result<std::uint64_t> waiter_count(const keyspace &db) {
    std::uint64_t count = 0;
    const status done = blitzdb_waiter_count(db.handle(), &count);
    return detail::given(done, count);
}

} // namespace blitzdbpp

#endif
