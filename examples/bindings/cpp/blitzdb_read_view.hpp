/**
 * @file
 * @brief A read view of the whole database, in the manner of blitzdb.hpp.
 *
 *     if (auto view = blitzdbpp::read_view::open(db))
 *         std::cout << view->keys().get("balance").value_or("none") << "\n";
 */
#ifndef BLITZDB_READ_VIEW_HPP
#define BLITZDB_READ_VIEW_HPP

#include "blitzdb.hpp"

namespace blitzdbpp {

/** One key of a read view. It is valid only while the function that receives it runs. */
struct view_entry : entry {
    unsigned keyspace;
    blitzdb_type type;
    /** Reads the collection under any key, as in `hash(found.collection, found.key)`. */
    blitzdbpp::keyspace collection;
};

/**
 * The database as of one moment, while writers go on. Once the view has exceeded its memory limit, every read
 * returns MEMORY_LIMIT. It is closed by its destructor or with its database, and its calls then return
 * INVALID. Do not use or destroy it in a thread that is inside a transaction or a section.
 */
class read_view {
  public:
    /** A `memory_limit` of 0 selects the default. `flags` are ::blitzdb_read_view_flags. */
    static result<read_view> open(database &db, std::uint64_t memory_limit = 0, std::uint32_t flags = 0) {
        const blitzdb_read_view_options how{sizeof how, flags, 0, memory_limit};
        if (db.views_ == nullptr)
            return status(BLITZDB_INVALID);
        read_view opened;
        const std::lock_guard<std::mutex> guard(db.views_->mutex);
        std::list<detail::owned_view> added(1); /* It is allocated first, so that nothing can throw later. */
        const status done = blitzdb_read_view_open(db.handle(), &how, added.front().out());
        if (!done.ok())
            return done;
        opened.views_ = db.views_;
        opened.position_ = added.begin();
        db.views_->open.splice(db.views_->open.end(), added);
        return opened;
    }
    read_view(read_view &&) noexcept = default;
    read_view &operator=(read_view &&other) noexcept {
        if (this != &other) {
            close();
            views_ = std::move(other.views_);
            position_ = other.position_;
        }
        return *this;
    }
    ~read_view() {
        close();
    }
    /** No other thread may be using the view. */
    void close() noexcept {
        std::list<detail::owned_view> removed; /* It is freed after the mutex is released. */
        if (const auto views = std::exchange(views_, {}).lock()) {
            const std::lock_guard<std::mutex> guard(views->mutex);
            removed.splice(removed.end(), views->open, position_);
        }
    }

    /** Returns a keyspace for the calls that read named keys. It must not be used after the view has been
     * closed. If there is no such keyspace, its calls return INVALID. */
    keyspace keys(unsigned number = 0) const noexcept {
        return keyspace(blitzdb_read_view_handle(get(), number), number);
    }
    /** A collection that is made from the view itself reads keyspace 0. */
    ::blitzdb *handle() const noexcept {
        return keys().handle();
    }
    unsigned number() const noexcept {
        return 0;
    }

    /** Calls `see(const view_entry &)` exactly once for each key of each keyspace. If it returns false, the
     * scan ends with CANCELED. It runs without a lock, but must not close the view or the database. */
    template <typename See> status scan_all(See see) const {
        static_assert(std::is_nothrow_invocable_r_v<bool, See, const view_entry &>,
                      "the function that receives the keys is noexcept and returns bool");
        const blitzdb_read_view_fn visit = [](void *user, const blitzdb_read_view_entry *found) -> int {
            const entry bytes{{static_cast<const char *>(found->key), found->key_size},
                              {static_cast<const char *>(found->value), found->value_size},
                              found->expire_at_ms};
            return !(*static_cast<See *>(user))(view_entry{
                bytes, found->keyspace, static_cast<blitzdb_type>(found->type), keyspace(found->collection)});
        };
        std::uint64_t cursor = 0;
        status done;
        do
            done = blitzdb_read_view_scan(get(), &cursor, 0, visit, &see);
        while (done.ok() && cursor != 0);
        return done;
    }
    /** Returns the reason instead if the view has failed. */
    result<blitzdb_read_view_info> info() const {
        blitzdb_read_view_info found = BLITZDB_READ_VIEW_INFO_INIT;
        const status done = blitzdb_read_view_describe(get(), &found);
        return detail::given(done, found);
    }

  private:
    read_view() = default;
    blitzdb_read_view *get() const noexcept {
        return views_.expired() ? nullptr : position_->get();
    }
    std::weak_ptr<detail::open_views> views_;
    std::list<detail::owned_view>::iterator position_;
};

} // namespace blitzdbpp

#endif
