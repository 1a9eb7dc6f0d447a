/**
 * @file
 * @brief BlitzDB for C++17 and later: one header over the C library, with handles that close themselves.
 *
 *     auto db = blitzdbpp::database::open("data");
 *     if (!db)
 *         return puts(db.status().text());
 *     if (auto status = db->set("greeting", "hello"); !status.ok())
 *         return puts(status.text());
 *     if (auto value = db->get("greeting"))
 *         puts(value->c_str());
 *
 * The binding throws no exceptions of its own, and compiles with -fno-exceptions. A call returns a status, or
 * a result that holds a value or a status. (A std::string that runs out of memory behaves as usual.) Keys and
 * values are std::string_view and may hold any bytes; results are copies. Handles can be moved but not
 * copied. docs/bindings.md in the source tree is the manual, and the C headers say what each call guarantees.
 * Collections, indexes and the other topics have their own headers.
 */
#ifndef BLITZDB_HPP
#define BLITZDB_HPP

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <blitzdb/blitzdb.h>

namespace blitzdbpp {

using milliseconds = std::chrono::milliseconds;

/** What a call answered. */
class [[nodiscard]] status {
  public:
    status(blitzdb_status code = BLITZDB_OK) noexcept : code_(code) {
    }
    bool ok() const noexcept {
        return code_ == BLITZDB_OK;
    }
    blitzdb_status code() const noexcept {
        return code_;
    }
    /** Such as "NOT_FOUND". */
    const char *name() const noexcept {
        return blitzdb_status_name(code_);
    }
    /** One sentence. */
    const char *text() const noexcept {
        return blitzdb_status_text(code_);
    }
    friend bool operator==(status a, status b) noexcept {
        return a.code_ == b.code_;
    }
    friend bool operator!=(status a, status b) noexcept {
        return a.code_ != b.code_;
    }

  private:
    blitzdb_status code_;
};

/** A value, or the status that says why there is none. */
template <typename T> class [[nodiscard]] result {
  public:
    result(T value) : value_(std::move(value)) {
    }
    result(blitzdbpp::status failure) : status_(failure) {
    }
    explicit operator bool() const noexcept {
        return value_.has_value();
    }
    blitzdbpp::status status() const noexcept {
        return status_;
    }
    /** As with std::optional, the reference ends with the result. Keep the result in a variable before you
     * loop over its value. */
    T &operator*() noexcept {
        return *value_;
    }
    const T &operator*() const noexcept {
        return *value_;
    }
    T *operator->() noexcept {
        return &*value_;
    }
    const T *operator->() const noexcept {
        return &*value_;
    }
    T value_or(T other) const {
        return value_ ? *value_ : std::move(other);
    }

  private:
    std::optional<T> value_;
    blitzdbpp::status status_;
};

/** How to open: the fields of blitzdb_options, all at their defaults. */
struct options : blitzdb_options {
    options() noexcept : blitzdb_options() {
        struct_size = sizeof(blitzdb_options);
    }
    /** Compresses values in memory with "lz4" or "zstd". `detail` names the package if it is missing. */
    blitzdbpp::status compression(const char *name, blitzdb_error *detail = nullptr) noexcept {
        return blitzdb_codec_find(name, &codec, detail);
    }
};

/** How to set: the fields of blitzdb_set_options, and words for the usual ones. */
struct set_options : blitzdb_set_options {
    set_options() noexcept : blitzdb_set_options() {
        struct_size = sizeof(blitzdb_set_options);
    }
    /** The key ends after this time. The call refuses less than a millisecond: 0 alone would mean "never". */
    set_options &ttl(milliseconds time) noexcept {
        ttl_ms = time.count() > 0 ? time.count() : -1;
        return *this;
    }
    set_options &if_absent() noexcept {
        condition = BLITZDB_IF_ABSENT;
        return *this;
    }
    set_options &if_present() noexcept {
        condition = BLITZDB_IF_PRESENT;
        return *this;
    }
    /** Only if this is the value now; it must live until the call. */
    set_options &if_equal(std::string_view value) noexcept {
        condition = BLITZDB_IF_EQUAL;
        expected = value.data();
        expected_size = value.size();
        return *this;
    }
    /** Writes only if the key is absent or has another value. `value` must live until the call. */
    set_options &if_not_equal(std::string_view value) noexcept {
        if_equal(value).condition = BLITZDB_IF_NOT_EQUAL;
        return *this;
    }
};

/** A blitzdb_key_range that also returns the values. The bytes of its bounds must live until the call. */
struct key_range : blitzdb_key_range {
    explicit key_range(std::string_view start = {}) noexcept : blitzdb_key_range() {
        struct_size = sizeof(blitzdb_key_range);
        flags = BLITZDB_KEYS_WITH_VALUES;
        with(prefix, prefix_size, start);
    }
    key_range &from(std::string_view key) noexcept {
        return with(low, low_size, key);
    }
    key_range &to(std::string_view key) noexcept {
        return with(high, high_size, key);
    }
    /** Resumes an iteration that ended at this key. */
    key_range &behind(std::string_view key) noexcept {
        return with(after, after_size, key);
    }
    key_range &reversed() noexcept {
        flags |= BLITZDB_KEYS_REVERSE;
        return *this;
    }

  private:
    key_range &with(const void *&data, std::size_t &size, std::string_view key) noexcept {
        data = key.data() != nullptr ? key.data() : "";
        size = key.size();
        return *this;
    }
};

/** Strings one behind the other, and their sizes: what a call on many keys takes. */
class packed {
  public:
    packed() = default;
    template <typename Strings, typename = decltype(std::begin(std::declval<const Strings &>()))>
    explicit packed(const Strings &strings) {
        for (std::string_view string : strings)
            add(string);
    }
    void add(std::string_view string) {
        bytes_.append(string);
        sizes_.push_back(static_cast<std::uint32_t>(string.size()));
    }
    std::size_t size() const noexcept {
        return sizes_.size();
    }
    const char *bytes() const noexcept {
        return bytes_.data();
    }
    const std::uint32_t *sizes() const noexcept {
        return sizes_.data();
    }

  private:
    std::string bytes_;
    std::vector<std::uint32_t> sizes_;
};

/** The values of many keys, of one moment, in the order of the keys. */
class values {
  public:
    std::size_t size() const noexcept {
        return places_.size();
    }
    /** The value, valid as long as this object; none if there was no such key. */
    std::optional<std::string_view> operator[](std::size_t index) const noexcept {
        const place &found = places_[index];
        if (found.size == BLITZDB_PACKED_ABSENT)
            return std::nullopt;
        return std::string_view(bytes_).substr(found.at, found.size);
    }

  private:
    friend class keyspace;
    struct place {
        std::size_t at;
        std::uint32_t size;
    };
    std::string bytes_;
    std::vector<place> places_;
};

namespace detail {

/** Owns what one function of C releases. */
template <typename T, auto Release> class owner {
  public:
    explicit owner(T *object = nullptr) noexcept : object_(object) {
    }
    owner(owner &&other) noexcept : object_(other.take()) {
    }
    owner &operator=(owner &&other) noexcept {
        if (this != &other) {
            reset();
            object_ = other.take();
        }
        return *this;
    }
    ~owner() {
        reset();
    }
    T *get() const noexcept {
        return object_;
    }
    T **out() noexcept {
        return &object_;
    }
    T *take() noexcept {
        return std::exchange(object_, nullptr);
    }

  private:
    void reset() noexcept {
        if (object_ != nullptr)
            Release(take());
    }
    T *object_;
};

/** The read views of a database, which owns them so that it can close them first. */
using owned_view = owner<blitzdb_read_view, blitzdb_read_view_close>;
struct open_views {
    std::mutex mutex;
    std::list<owned_view> open;
};

/** Owns memory that the library has allocated. */
struct release {
    ::blitzdb *db;
    void operator()(void *memory) const noexcept {
        blitzdb_free(db, memory);
    }
};
using allocated = std::unique_ptr<void, release>;

inline void close(::blitzdb *db) noexcept {
    blitzdb_close(db); /* nobody is left to be told; database::close() tells */
}
inline void end(blitzdb_section *section) noexcept {
    /* Nobody is left to be told; section::end() tells. */
    const blitzdb_status unseen = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    static_cast<void>(unseen);
}

/** A node in the ring of the walks, batches and transactions that were begun in a section. They use the
 * section's handle even in their destructors, so the section releases them before it ends. */
class section_part {
  public:
    section_part() noexcept = default;
    section_part(section_part &&other) noexcept {
        *this = std::move(other);
    }
    section_part &operator=(section_part &&other) noexcept {
        if (this != &other) {
            leave_ring();
            join_ring(&other, other.release_);
            other.leave_ring();
        }
        return *this;
    }
    ~section_part() {
        leave_ring();
    }
    /** `ring` is NULL outside of a section. */
    void join_ring(section_part *ring, void (*release_part)(section_part &)) noexcept {
        if (ring == nullptr)
            return;
        release_ = release_part;
        previous_ = ring;
        next_ = std::exchange(ring->next_, this);
        next_->previous_ = this;
    }
    /** Releases the other nodes, the newest first. */
    void release_ring() noexcept {
        while (next_ != this) {
            section_part &part = *next_;
            part.leave_ring();
            part.release_(part);
        }
    }

  private:
    void leave_ring() noexcept {
        previous_->next_ = next_;
        next_->previous_ = previous_;
        previous_ = next_ = this;
    }
    section_part *previous_ = this, *next_ = this;
    void (*release_)(section_part &) = nullptr;
};

/** The state of a section, which keeps its address when the section is moved. */
struct open_section {
    ~open_section() {
        parts.release_ring();
    }
    section_part parts;
    owner<blitzdb_section, end> owned;
};

inline std::vector<blitzdb_key> keys_of(std::initializer_list<std::string_view> keys, unsigned keyspace) {
    std::vector<blitzdb_key> list;
    list.reserve(keys.size());
    for (std::string_view key : keys)
        list.push_back(blitzdb_key{key.data(), key.size(), keyspace});
    return list;
}

/** Returns a range whose items outlive a loop: the range itself, or a copy if it generates temporaries. */
template <typename Range> decltype(auto) stable(const Range &items) {
    using std::begin;
    using item = decltype(*begin(items));
    if constexpr (std::is_reference_v<item>) {
        return items;
    } else {
        std::vector<std::remove_cv_t<item>> copy;
        for (auto &&one : items)
            copy.push_back(std::move(one));
        return copy;
    }
}

template <typename T> result<T> given(blitzdbpp::status done, T value) {
    if (!done.ok())
        return done;
    return value;
}

} // namespace detail

/** One entry that a walk shows; its bytes are valid until the next step. */
struct entry {
    std::string_view key;
    std::string_view value;    /**< empty for a collection; see keyspace::type_of() */
    std::int64_t expire_at_ms; /**< Unix time, 0: never */
};

/**
 * A walk over the keys: `for (const blitzdbpp::entry &found : walk)`. Keys there throughout are seen, and may
 * be seen twice; the database may be changed meanwhile, but not closed. Ask status() behind the loop.
 */
class walk : detail::section_part {
  public:
    class iterator {
      public:
        const entry &operator*() const noexcept {
            return walk_->found_;
        }
        iterator &operator++() noexcept {
            walk_->step();
            return *this;
        }
        /** Every walk has one end. */
        bool operator!=(const iterator &) const noexcept {
            return walk_->is_inside_;
        }

      private:
        friend class walk;
        explicit iterator(walk *over) noexcept : walk_(over) {
        }
        walk *walk_;
    };

    iterator begin() noexcept {
        step();
        return iterator(this);
    }
    iterator end() noexcept {
        return iterator(this);
    }
    /** OK, or why the walk ended early. */
    blitzdbpp::status status() const noexcept {
        return status_;
    }

  private:
    friend class keyspace;
    static void release(detail::section_part &part) noexcept {
        blitzdb_iterator_destroy(static_cast<walk &>(part).iterator_.take());
    }
    void step() noexcept {
        blitzdb_scan_entry found;
        if (status_.ok())
            status_ = blitzdb_iterator_next(iterator_.get(), &found);
        is_inside_ = status_.ok();
        if (is_inside_)
            found_ = {{static_cast<const char *>(found.key), found.key_size},
                      {static_cast<const char *>(found.value), found.value_size},
                      found.expire_at_ms};
        else if (status_ == blitzdbpp::status(BLITZDB_NOT_FOUND))
            status_ = BLITZDB_OK;
    }
    detail::owner<blitzdb_iterator, blitzdb_iterator_destroy> iterator_;
    entry found_{};
    bool is_inside_ = false;
    blitzdbpp::status status_;
};

class batch;
class transaction;
class section;

/** The keys of a database, or of another keyspace of it; a reference, good as long as the database. */
class keyspace {
  public:
    /** For a handle of C. */
    explicit keyspace(::blitzdb *handle, unsigned number = 0) noexcept : handle_(handle), number_(number) {
    }
    ::blitzdb *handle() const noexcept {
        return handle_;
    }
    /** Returns the handle for calls that remove and return data. A batch has none, because it would remove
     * the data later and return nothing. */
    ::blitzdb *reader() const noexcept {
        return is_batch_ ? nullptr : handle_;
    }
    unsigned number() const noexcept {
        return number_;
    }
    /** After INVALID, says why a transaction, a batch or a section has refused the call; otherwise NULL. */
    const char *handle_error() const noexcept {
        return blitzdb_handle_error(handle_);
    }

    blitzdbpp::status set(std::string_view key, std::string_view value) {
        return blitzdb_set(handle_, key.data(), key.size(), value.data(), value.size());
    }
    blitzdbpp::status set(std::string_view key, std::string_view value, const set_options &how) {
        return blitzdb_set_with(handle_, key.data(), key.size(), value.data(), value.size(), &how);
    }
    /** Gets into a string that may be used again and again. */
    blitzdbpp::status get(std::string_view key, std::string &value) const {
        char small[256];
        std::size_t size = 0;
        blitzdbpp::status found = blitzdb_get(handle_, key.data(), key.size(), small, sizeof small, &size);
        if (found.ok())
            value.assign(small, size);
        if (found != blitzdbpp::status(BLITZDB_BUFFER_TOO_SMALL))
            return found;
        const std::string own_key(key); /* The key may be a view of `value`. */
        while (found == blitzdbpp::status(BLITZDB_BUFFER_TOO_SMALL)) {
            value.resize(size);
            found = blitzdb_get(handle_, own_key.data(), own_key.size(), value.data(), value.size(), &size);
            if (found.ok())
                value.resize(size);
        }
        return found;
    }
    result<std::string> get(std::string_view key) const {
        std::string value;
        blitzdbpp::status found = get(key, value);
        if (!found.ok())
            return found;
        return value;
    }
    /** Shows a value where it is to `see(std::string_view)`, under the lock of its key: be short, call
     * nothing of the database, and do not throw. */
    template <typename See> blitzdbpp::status view(std::string_view key, See &&see) const {
        static_assert(std::is_nothrow_invocable_v<See, std::string_view>, "what sees a value is noexcept");
        struct seeing {
            std::remove_reference_t<See> *see;
            blitzdbpp::status found;
        } seeing = {&see, BLITZDB_OK};
        const void *data = key.data();
        const std::size_t size = key.size();
        blitzdbpp::status done = blitzdb_view(
            handle_, 1, &data, &size,
            [](void *user, const blitzdb_view_entry *shown) {
                auto *to = static_cast<struct seeing *>(user);
                if (shown->value == nullptr)
                    to->found = shown->type == BLITZDB_TYPE_NONE ? BLITZDB_NOT_FOUND : BLITZDB_WRONG_TYPE;
                else
                    (*to->see)(std::string_view(static_cast<const char *>(shown->value), shown->value_size));
            },
            &seeing);
        return done.ok() ? seeing.found : done;
    }
    blitzdbpp::status exists(std::string_view key) const {
        return blitzdb_exists(handle_, key.data(), key.size());
    }
    blitzdbpp::status del(std::string_view key) {
        return blitzdb_del(handle_, key.data(), key.size());
    }
    result<blitzdb_type> type_of(std::string_view key) const {
        std::uint32_t type = BLITZDB_TYPE_NONE;
        blitzdbpp::status done = blitzdb_type_of(handle_, key.data(), key.size(), &type);
        return detail::given(done, static_cast<blitzdb_type>(type));
    }
    /** Copies a key of any type with its expiry. `flags` is 0 or BLITZDB_COPY_REPLACE. */
    blitzdbpp::status copy(std::string_view key, std::string_view to, unsigned flags = 0,
                           std::optional<unsigned> to_keyspace = std::nullopt) {
        const blitzdb_key source = {key.data(), key.size(), number_};
        const blitzdb_key target = {to.data(), to.size(), to_keyspace.value_or(number_)};
        return blitzdb_copy(handle_, &source, &target, flags);
    }
    blitzdbpp::status rename(std::string_view key, std::string_view to, unsigned flags = 0,
                             std::optional<unsigned> to_keyspace = std::nullopt) {
        return copy(key, to, flags | BLITZDB_COPY_MOVE, to_keyspace);
    }
    result<std::int64_t> increment(std::string_view key, std::int64_t delta = 1) {
        std::int64_t sum = 0;
        blitzdbpp::status done = blitzdb_increment(handle_, key.data(), key.size(), delta, &sum);
        return detail::given(done, sum);
    }
    result<double> increment_double(std::string_view key, double delta) {
        double sum = 0;
        blitzdbpp::status done = blitzdb_increment_double(handle_, key.data(), key.size(), delta, &sum);
        return detail::given(done, sum);
    }
    /** Gives the new size. */
    result<std::size_t> append(std::string_view key, std::string_view data) {
        std::size_t size = 0;
        blitzdbpp::status done =
            blitzdb_append(handle_, key.data(), key.size(), data.data(), data.size(), &size);
        return detail::given(done, size);
    }
    /** Writes into a value at an offset, fills a gap with zeros, and returns the new size. */
    result<std::size_t> set_range(std::string_view key, std::size_t offset, std::string_view data) {
        std::size_t size = 0;
        blitzdbpp::status done =
            blitzdb_set_range(handle_, key.data(), key.size(), offset, data.data(), data.size(), &size);
        return detail::given(done, size);
    }
    /** Returns at most `size` bytes of a value, from an offset on. */
    result<std::string> get_range(std::string_view key, std::size_t offset, std::size_t size) const {
        std::string part;
        /* The buffer grows with what is there, because `size` may be much larger. */
        for (std::size_t room = std::min<std::size_t>(size, 4096);; room = std::min(size, room * 8)) {
            std::size_t copied = 0;
            part.resize(room);
            blitzdbpp::status found =
                blitzdb_get_range(handle_, key.data(), key.size(), offset, part.data(), room, &copied);
            part.resize(copied);
            if (!found.ok() || copied < room || room == size)
                return detail::given(found, std::move(part));
        }
    }

    blitzdbpp::status expire(std::string_view key, milliseconds ttl) {
        return blitzdb_expire(handle_, key.data(), key.size(), ttl.count());
    }
    blitzdbpp::status expire_at(std::string_view key, std::int64_t expire_at_ms, unsigned flags = 0) {
        return blitzdb_expire_at(handle_, key.data(), key.size(), expire_at_ms, flags);
    }
    blitzdbpp::status persist(std::string_view key) {
        return blitzdb_persist(handle_, key.data(), key.size());
    }
    /** What a key still has; a negative time: it does not expire. */
    result<milliseconds> ttl(std::string_view key) const {
        std::int64_t left = 0;
        blitzdbpp::status done = blitzdb_ttl(handle_, key.data(), key.size(), &left);
        return detail::given(done, milliseconds(left));
    }

    /** The values of many keys, of one moment: `mget(packed(strings))`. */
    result<values> mget(const packed &keys) const {
        std::vector<std::uint32_t> sizes(keys.size());
        values found;
        std::size_t size = keys.size() * 64;
        blitzdbpp::status done;
        do {
            found.bytes_.resize(size);
            done = blitzdb_mget_packed(handle_, keys.size(), keys.bytes(), keys.sizes(), found.bytes_.data(),
                                       found.bytes_.size(), sizes.data(), &size);
        } while (done == blitzdbpp::status(BLITZDB_BUFFER_TOO_SMALL));
        if (!done.ok())
            return done;
        found.places_.reserve(sizes.size());
        std::size_t at = 0;
        for (std::uint32_t value_size : sizes) {
            found.places_.push_back({at, value_size});
            at += value_size == BLITZDB_PACKED_ABSENT ? 0 : value_size;
        }
        return found;
    }
    /** Sets many keys, all or none. In a transaction, the condition can only be if_absent or if_present. */
    blitzdbpp::status mset(const packed &keys, const packed &values, const set_options *how = nullptr);
    result<batch> begin_batch();
    /** Locks the keys until the transaction ends; this thread must not use the database meanwhile. */
    result<transaction> begin_transaction(std::initializer_list<std::string_view> keys);
    /** Makes one step of any calls on these keys, or on all if there are none, through what it gives. */
    result<section> begin_section(std::initializer_list<std::string_view> keys = {},
                                  std::uint32_t kind = BLITZDB_SECTION_GROWS);

    walk scan() const {
        return scan_for(nullptr, 0);
    }
    /** Only keys that match a glob, such as "user:*". */
    walk scan(std::string_view pattern) const {
        return scan_for(pattern.data() != nullptr ? pattern.data() : "", pattern.size());
    }
    /** Turns the key order on or off. It is off after every open. */
    blitzdbpp::status keep_order(blitzdb_order_mode mode = BLITZDB_ORDER_ON) {
        return blitzdb_order_set(handle_, mode);
    }
    /** Iterates over a range of keys in order. No key is returned twice. */
    walk ordered(const key_range &range = key_range()) const {
        walk begun;
        begun.status_ = blitzdb_order_iterator_create(handle_, &range, begun.iterator_.out());
        begun.join_ring(section_parts_, walk::release);
        return begun;
    }
    result<std::string> random_key() const {
        void *memory;
        std::size_t size = 0;
        blitzdbpp::status found = blitzdb_random_key(handle_, &memory, &size);
        if (!found.ok())
            return found;
        std::string key(static_cast<char *>(memory), size);
        blitzdb_free(handle_, memory);
        return key;
    }
    /** Keys there are, expired ones that were not reclaimed yet included. */
    result<std::uint64_t> count() const {
        std::uint64_t keys = 0;
        blitzdbpp::status done = blitzdb_count(handle_, &keys, nullptr);
        return detail::given(done, keys);
    }
    blitzdbpp::status clear() {
        return blitzdb_flush_keyspace(handle_);
    }
    /** Takes BLITZDB_FLUSH_ALL and BLITZDB_FLUSH_ASYNC. */
    blitzdbpp::status flush(std::uint32_t flags) {
        return blitzdb_flush(handle_, flags);
    }
    /** Returns the hash slot of a key, as Redis Cluster computes it. */
    static unsigned slot_of(std::string_view key) noexcept {
        return blitzdb_slot_of(key.data(), key.size());
    }
    /** Returns the number of keys in a hash slot. It needs BLITZDB_OPEN_COUNT_SLOTS. */
    result<std::uint64_t> count_slot(unsigned slot) const {
        std::uint64_t keys = 0;
        blitzdbpp::status done = blitzdb_count_slot(handle_, slot, &keys);
        return detail::given(done, keys);
    }

    /** Returns another keyspace. They are numbered 0 to 15 unless options::keyspaces was set. */
    result<keyspace> select(unsigned number) const {
        ::blitzdb *other = nullptr;
        blitzdbpp::status done = blitzdb_keyspace(handle_, number, &other);
        keyspace selected(other, number);
        selected.section_parts_ = section_parts_;
        return detail::given(done, selected);
    }
    /** The same keys; writes through it are as durable as asked. */
    result<keyspace> with_durability(std::uint32_t durability) const {
        ::blitzdb *other = nullptr;
        blitzdbpp::status done = blitzdb_with_durability(handle_, durability, &other);
        return detail::given(done, keyspace(other, number_));
    }

  protected:
    ::blitzdb *handle_;
    unsigned number_;
    /** The batch or transaction that these keys belong to, or NULL. A copy keeps pointing to it. */
    const keyspace *scope_ = nullptr;
    bool is_batch_ = false;

  private:
    friend class place;
    detail::section_part *section_parts_ = nullptr; /**< NULL unless these are the keys of a section */

    blitzdbpp::status stage_many(const packed &keys, const packed &values, const set_options *how) {
        if (keys.size() != values.size())
            return BLITZDB_INVALID;
        std::vector<blitzdb_key> names;
        std::vector<blitzdb_element> elements;
        const char *key = keys.bytes(), *value = values.bytes();
        for (std::size_t i = 0; i < keys.size(); i++) {
            names.push_back({key, keys.sizes()[i], number_});
            elements.push_back({value, values.sizes()[i], nullptr, 0, 0, 0});
            key += keys.sizes()[i];
            value += values.sizes()[i];
        }
        return names.empty() ? BLITZDB_OK
                             : blitzdb_set_many(handle_, names.size(), names.data(), elements.data(), how);
    }
    walk scan_for(const char *pattern, std::size_t size) const {
        walk begun;
        begun.status_ = blitzdb_iterator_create(handle_, pattern, size, begun.iterator_.out());
        begun.join_ring(section_parts_, walk::release);
        return begun;
    }
};

namespace detail {

/** The keys as a batch or a transaction sees them. The handle is NULL after it has ended or was moved
 * from. */
class scoped_keyspace : public keyspace {
  protected:
    explicit scoped_keyspace(bool is_batch = false) noexcept : keyspace(nullptr) {
        scope_ = this;
        is_batch_ = is_batch;
    }
    scoped_keyspace(scoped_keyspace &&other) noexcept : scoped_keyspace(other.is_batch_) {
        *this = std::move(other);
    }
    scoped_keyspace &operator=(scoped_keyspace &&other) noexcept {
        handle_ = std::exchange(other.handle_, nullptr);
        number_ = other.number_;
        return *this;
    }
};

} // namespace detail

/** Changes that are applied atomically. A batch accepts the writes of a keyspace, whose results are
 * meaningless before the commit. Destroy it before its database is closed. */
class batch : public detail::scoped_keyspace, detail::section_part {
  public:
    batch() noexcept : scoped_keyspace(true) {
    }
    blitzdbpp::status set(std::string_view key, std::string_view value) {
        return blitzdb_batch_set(batch_.get(), key.data(), key.size(), value.data(), value.size(), nullptr);
    }
    blitzdbpp::status set(std::string_view key, std::string_view value, const set_options &how) {
        return blitzdb_batch_set(batch_.get(), key.data(), key.size(), value.data(), value.size(), &how);
    }
    /** One value for each key. */
    blitzdbpp::status set(const packed &keys, const packed &values, const set_options *how = nullptr) {
        if (keys.size() != values.size())
            return BLITZDB_INVALID;
        return blitzdb_batch_set_packed(batch_.get(), keys.size(), keys.bytes(), keys.sizes(), values.bytes(),
                                        values.sizes(), how);
    }
    blitzdbpp::status del(std::string_view key) {
        return blitzdb_batch_del(batch_.get(), key.data(), key.size());
    }
    blitzdbpp::status mset(const packed &keys, const packed &values, const set_options *how = nullptr) {
        return set(keys, values, how);
    }
    blitzdbpp::status del(const packed &keys) {
        return blitzdb_batch_del_packed(batch_.get(), keys.size(), keys.bytes(), keys.sizes());
    }
    blitzdbpp::status increment(std::string_view key, std::int64_t delta = 1) {
        return blitzdb_batch_increment(batch_.get(), key.data(), key.size(), delta);
    }
    blitzdbpp::status append(std::string_view key, std::string_view data) {
        return blitzdb_batch_append(batch_.get(), key.data(), key.size(), data.data(), data.size());
    }
    blitzdbpp::status set_range(std::string_view key, std::size_t offset, std::string_view data) {
        return blitzdb_batch_set_range(batch_.get(), key.data(), key.size(), offset, data.data(),
                                       data.size());
    }
    blitzdbpp::status expire_at(std::string_view key, std::int64_t expire_at_ms) {
        return blitzdb_batch_expire_at(batch_.get(), key.data(), key.size(), expire_at_ms);
    }
    blitzdbpp::status check_present(std::string_view key) {
        return blitzdb_batch_check_present(batch_.get(), key.data(), key.size());
    }
    blitzdbpp::status check_absent(std::string_view key) {
        return blitzdb_batch_check_absent(batch_.get(), key.data(), key.size());
    }
    std::size_t size() const noexcept {
        return blitzdb_batch_count(batch_.get());
    }
    void clear() noexcept {
        blitzdb_batch_clear(batch_.get());
    }
    /** Applies all changes, or none; they stay in the batch. */
    blitzdbpp::status commit(unsigned durability = BLITZDB_DURABILITY_DEFAULT) {
        return blitzdb_batch_commit(batch_.get(), durability, &failed_index_);
    }
    /** Which change failed, after a commit that did. */
    std::size_t failed_index() const noexcept {
        return failed_index_;
    }

  private:
    friend class keyspace;
    static void release(detail::section_part &part) noexcept {
        batch &ended = static_cast<batch &>(part);
        ended.handle_ = nullptr;
        blitzdb_batch_destroy(ended.batch_.take());
    }
    detail::owner<blitzdb_batch, blitzdb_batch_destroy> batch_;
    std::size_t failed_index_ = 0;
};

/** A transaction on named keys, which changes nothing without commit(). It accepts the calls of a keyspace,
 * and some calls also accept the index of a key. Destroy it before its database is closed. */
class transaction : public detail::scoped_keyspace, detail::section_part {
  public:
    using keyspace::del, keyspace::expire_at, keyspace::get, keyspace::set, keyspace::set_range;

    /** Valid until the next call. */
    result<std::string_view> get(std::size_t index) {
        const void *value;
        std::size_t size = 0;
        blitzdbpp::status found = blitzdb_txn_get(txn_.get(), index, &value, &size, nullptr);
        if (!found.ok())
            return found;
        return std::string_view(static_cast<const char *>(value), size);
    }
    blitzdbpp::status set(std::size_t index, std::string_view value, std::int64_t expire_at_ms = 0) {
        return blitzdb_txn_set(txn_.get(), index, value.data(), value.size(), expire_at_ms);
    }
    blitzdbpp::status set_range(std::size_t index, std::size_t offset, std::string_view data) {
        return blitzdb_txn_set_range(txn_.get(), index, offset, data.data(), data.size());
    }
    blitzdbpp::status expire_at(std::size_t index, std::int64_t expire_at_ms) {
        return blitzdb_txn_expire_at(txn_.get(), index, expire_at_ms);
    }
    blitzdbpp::status del(std::size_t index) {
        return blitzdb_txn_del(txn_.get(), index);
    }
    blitzdbpp::status commit(unsigned durability = BLITZDB_DURABILITY_DEFAULT) {
        handle_ = nullptr;
        return txn_.get() == nullptr ? BLITZDB_INVALID : blitzdb_txn_commit(txn_.take(), durability);
    }

  private:
    friend class keyspace;
    static void release(detail::section_part &part) noexcept {
        static_cast<transaction &>(part) = transaction();
    }
    detail::owner<blitzdb_txn, blitzdb_txn_abort> txn_;
};

inline result<batch> keyspace::begin_batch() {
    batch begun;
    begun.number_ = number_;
    blitzdbpp::status done = blitzdb_batch_create(handle_, begun.batch_.out());
    if (done.ok())
        done = blitzdb_batch_handle(begun.batch_.get(), &begun.handle_);
    begun.join_ring(section_parts_, batch::release);
    return detail::given(done, std::move(begun));
}

inline result<transaction> keyspace::begin_transaction(std::initializer_list<std::string_view> keys) {
    std::vector<blitzdb_key> list = detail::keys_of(keys, number_);
    transaction begun;
    begun.number_ = number_;
    blitzdbpp::status done = blitzdb_txn_begin(handle_, list.data(), list.size(), begun.txn_.out());
    if (done.ok())
        done = blitzdb_txn_handle(begun.txn_.get(), number_, &begun.handle_);
    begun.join_ring(section_parts_, transaction::release);
    return detail::given(done, std::move(begun));
}

inline status keyspace::mset(const packed &keys, const packed &values, const set_options *how) {
    auto changes = begin_batch();
    /* The handle of a transaction or a batch refuses to begin a batch. */
    if (changes.status().code() == BLITZDB_INVALID && handle_error() != nullptr)
        return stage_many(keys, values, how);
    if (!changes)
        return changes.status();
    blitzdbpp::status done = changes->set(keys, values, how);
    return done.ok() ? changes->commit() : done;
}

/** Many calls that others see as one, through `->`; ends where it goes out of scope, which must be before its
 * database is closed. Its end also ends the walks, batches and transactions that were begun in it: what they
 * have not committed is dropped, and their calls return INVALID. */
class section {
  public:
    keyspace *operator->() noexcept {
        if (open_ == nullptr) /* The section may have been moved from. */
            keys_ = keyspace(nullptr, number());
        return &keys_;
    }
    /** Returns the handle that collections use, or NULL after the section has ended. */
    ::blitzdb *handle() const noexcept {
        return open_ != nullptr ? keys_.handle() : nullptr;
    }
    unsigned number() const noexcept {
        return keys_.number();
    }
    /** Logs what was done and lets others see it. */
    blitzdbpp::status end(unsigned durability = BLITZDB_DURABILITY_DEFAULT) {
        keys_ = keyspace(nullptr, number());
        if (open_ == nullptr)
            return BLITZDB_INVALID;
        blitzdb_section *const ending = open_->owned.take();
        open_.reset();
        return blitzdb_section_end(ending, durability);
    }

  private:
    friend class keyspace;
    std::unique_ptr<detail::open_section> open_;
    keyspace keys_{nullptr};
};

inline result<section> keyspace::begin_section(std::initializer_list<std::string_view> keys,
                                               std::uint32_t kind) {
    std::vector<blitzdb_key> list = detail::keys_of(keys, number_);
    blitzdb_section_options about = {};
    about.struct_size = sizeof about;
    about.keys = list.data();
    about.key_count = list.size();
    about.kind = kind;
    about.whole = keys.size() == 0;
    section begun;
    begun.open_ = std::make_unique<detail::open_section>();
    ::blitzdb *inside = nullptr;
    blitzdbpp::status done = blitzdb_section_begin(handle_, &about, begun.open_->owned.out());
    if (done.ok())
        done = blitzdb_section_handle(begun.open_->owned.get(), number_, &inside);
    if (!done.ok())
        return done;
    begun.keys_ = keyspace(inside, number_);
    begun.keys_.section_parts_ = &begun.open_->parts;
    return begun;
}

/** An open database; closed where it goes out of scope. Walks, batches, transactions and sections use it in
 * their destructors, too: declare them behind it, and let them go out of scope before close() is called. */
class database : public keyspace {
  public:
    /** Opens a directory, or a database in memory if `path` is NULL. `error` receives the details of a
     * failure. The library must not be older than the headers. */
    static result<database> open(const char *path, options how = options(), blitzdb_error *error = nullptr) {
        if (blitzdb_version_number() < BLITZDB_VERSION_NUMBER)
            return blitzdbpp::status(BLITZDB_VERSION);
        if (error != nullptr)
            how.error = error;
        ::blitzdb *opened = nullptr;
        blitzdbpp::status done = blitzdb_open(path, &how, &opened);
        if (!done.ok())
            return done;
        return database(opened);
    }
    database(database &&other) noexcept
        : keyspace(other.handle_), owner_(std::move(other.owner_)), servers_(std::move(other.servers_)),
          views_(std::move(other.views_)) {
        other.handle_ = nullptr;
    }
    database &operator=(database &&other) noexcept {
        servers_ = std::exchange(other.servers_, {});
        views_ = std::exchange(other.views_, {});
        owner_ = std::move(other.owner_);
        handle_ = owner_.get();
        if (this != &other)
            other.handle_ = nullptr;
        return *this;
    }

    /** What is written is on disk if this is OK; the handle is gone in any case. No other thread may use it,
     * and no walk, batch, transaction or section of it may be left. */
    blitzdbpp::status close() {
        servers_.clear();
        views_.reset();
        handle_ = nullptr;
        return blitzdb_close(owner_.take());
    }
    blitzdbpp::status sync() {
        return blitzdb_sync(handle_);
    }
    blitzdbpp::status write_out() {
        return blitzdb_write_out(handle_);
    }
    /** Does what fell due with time; not needed with BLITZDB_BACKGROUND_THREAD. */
    blitzdbpp::status pump(std::uint32_t *next_ms = nullptr) {
        return blitzdb_pump(handle_, next_ms);
    }
    blitzdbpp::status snapshot(blitzdb_error *error = nullptr) {
        return blitzdb_snapshot(handle_, error);
    }
    blitzdbpp::status snapshot_to(const char *path, blitzdb_error *error = nullptr) {
        return blitzdb_snapshot_to(handle_, path, error);
    }
    blitzdbpp::status clear_all() {
        return blitzdb_flush_all(handle_);
    }
    blitzdbpp::status swap_keyspaces(unsigned first, unsigned second) {
        return blitzdb_swap_keyspaces(handle_, first, second);
    }
    blitzdbpp::status set_memory_limit(std::uint64_t limit_bytes, unsigned eviction) {
        return blitzdb_set_memory_limit(handle_, limit_bytes, eviction);
    }
    result<blitzdb_stats_info> stats() const {
        blitzdb_stats_info info = {};
        info.struct_size = sizeof info;
        blitzdbpp::status done = blitzdb_stats(handle_, &info);
        if (!done.ok())
            return done;
        return info;
    }

  private:
    explicit database(::blitzdb *opened)
        : keyspace(opened), owner_(opened), views_(std::make_shared<detail::open_views>()) {
    }
    detail::owner<::blitzdb, detail::close> owner_;
    friend class server;
    std::vector<std::shared_ptr<void>> servers_; /**< see blitzdb_serve.hpp; they end before `owner_` */
    friend class read_view;
    std::shared_ptr<detail::open_views>
        views_; /**< see blitzdb_read_view.hpp; they too end before `owner_` */
};

} // namespace blitzdbpp

#endif
