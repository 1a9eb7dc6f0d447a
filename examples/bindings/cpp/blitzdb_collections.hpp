/**
 * @file
 * @brief Hashes, sets, sorted sets and lists, in the manner of blitzdb.hpp.
 *
 *     blitzdbpp::hash user(db, "user:1");
 *     if (user.set("name", "ann"))
 *         for (const auto &[field, value] : user.items())
 *             std::cout << field << " " << value << "\n";
 *
 * Such an object holds only a key and its location, and caches none of the contents. The C headers describe
 * the flags, the list ends and the guarantees of each call. In a batch, the numbers that writes return are 0.
 */
#ifndef BLITZDB_COLLECTIONS_HPP
#define BLITZDB_COLLECTIONS_HPP

#include <algorithm>
#include <cstring>

#include "blitzdb.hpp"

namespace blitzdbpp {

using outcome = blitzdb_outcome;
using strings = std::vector<std::string_view>;

/** The location of a collection. Each call asks the database, section, transaction or batch for its handle,
 * so that object must outlive the collection. After it has ended or was moved from, calls return INVALID. */
class place {
  public:
    place(keyspace keys) noexcept
        : keys_(keys), owner_(keys.scope_), ask_(keys.scope_ != nullptr ? ask<keyspace> : nullptr),
          is_batch_(keys.is_batch_) {
    }
    template <typename Owner, typename = std::enable_if_t<!std::is_copy_constructible_v<Owner>>>
    place(Owner &owner) noexcept
        : keys_(nullptr, owner.number()), owner_(&owner), ask_(ask<Owner>),
          is_batch_(std::is_same_v<std::remove_const_t<Owner>, batch>) {
    }
    ::blitzdb *handle() const noexcept {
        return ask_ != nullptr ? ask_(owner_) : keys_.handle();
    }
    /** Works like keyspace::reader(). */
    ::blitzdb *reader() const noexcept {
        return is_batch_ ? nullptr : handle();
    }
    blitzdb_key key(std::string_view name) const noexcept {
        return {name.data(), name.size(), keys_.number()};
    }
    std::vector<blitzdb_key> keys(const strings &names) const {
        std::vector<blitzdb_key> list;
        for (std::string_view name : names)
            list.push_back(key(name));
        return list;
    }

  private:
    template <typename Owner> static ::blitzdb *ask(const void *owner) noexcept {
        return static_cast<const Owner *>(owner)->handle();
    }
    keyspace keys_;
    const void *owner_ = nullptr;
    ::blitzdb *(*ask_)(const void *) = nullptr;
    bool is_batch_ = false;
};

/** A range of a list or sorted set, by default all of it: `range::scores(1, 5).reversed().page(0, 10)`. */
class range {
  public:
    /** Selects by rank. Both bounds are inclusive, and -1 is the last element. */
    static range ranks(std::int64_t first, std::int64_t last) {
        range made;
        made.fields_.kind = BLITZDB_RANGE_RANK;
        made.fields_.first = first;
        made.fields_.last = last;
        return made;
    }
    static range scores(double min, double max) {
        range made;
        made.fields_.kind = BLITZDB_RANGE_SCORE;
        made.fields_.min_score = min;
        made.fields_.max_score = max;
        return made;
    }
    /** Selects by member, for members that ascend with their ranks. std::nullopt leaves an end open. */
    static range bytes(std::optional<std::string_view> min, std::optional<std::string_view> max) {
        range made;
        made.fields_.kind = BLITZDB_RANGE_BYTES;
        made.min_ = min;
        made.max_ = max;
        return made;
    }
    range reversed() const {
        return with(BLITZDB_RANGE_REVERSE);
    }
    range without_min() const {
        return with(BLITZDB_RANGE_WITHOUT_MIN);
    }
    range without_max() const {
        return with(BLITZDB_RANGE_WITHOUT_MAX);
    }
    /** Returns the range without its first `offset` elements, and with at most `limit` of the rest. */
    range page(std::uint64_t offset, std::uint64_t limit = UINT64_MAX) const {
        range made = *this;
        offset = std::min(offset, limit_);
        made.fields_.offset += offset;
        made.limit_ = std::min(limit, limit_ - offset);
        return made;
    }
    /** Returns the C structure, in which a limit of 0 means all. It points into this object. */
    blitzdb_range fields() const noexcept {
        blitzdb_range made = fields_;
        made.struct_size = sizeof made;
        made.min = min_ ? min_->data() : nullptr;
        made.min_size = min_ ? min_->size() : 0;
        made.max = max_ ? max_->data() : nullptr;
        made.max_size = max_ ? max_->size() : 0;
        made.offset = limit_ == 0 ? UINT64_MAX : made.offset;
        made.limit = limit_;
        return made;
    }

  private:
    range with(std::uint32_t flag) const {
        range made = *this;
        made.fields_.flags |= flag;
        return made;
    }
    blitzdb_range fields_{};
    std::uint64_t limit_ = UINT64_MAX;
    std::optional<std::string> min_, max_;
};

/** How the scores of sorted sets are combined. */
struct scoring {
    std::vector<double> weights; /**< empty, or one for each source; members of a set have the score 1 */
    blitzdb_aggregate aggregate = BLITZDB_AGGREGATE_SUM;
};

namespace detail {

using field = std::pair<std::string, std::string>;
using member = std::pair<std::string, double>;

/** A packed element, with its conversions to the item types. */
struct shown : blitzdb_packed_element {
    const char *data;

    void into(shown &same) const {
        same = *this;
    }
    void into(std::string &name) const {
        name.assign(data, size);
    }
    void into(field &pair) const {
        pair = {{data, size}, {data + size, value_size}};
    }
    void into(member &pair) const {
        pair = {{data, size}, score};
    }
    void into(std::optional<std::string> &value) const {
        value.emplace(data + size, value_size);
    }
    void into(std::uint64_t &index) const {
        index = static_cast<std::uint64_t>(score);
    }
    void into(std::optional<double> &value) const {
        value = score;
    }
    void into(std::optional<std::int64_t> &time) const {
        time = expire_at_ms;
    }
};

/** A buffer that the library packs results into, so that no C++ code allocates or throws under a lock. */
struct gathered : blitzdb_packed_elements {
    explicit gathered(::blitzdb *handle) noexcept
        : blitzdb_packed_elements{handle, nullptr, 0, 0, BLITZDB_OK} {
    }
    gathered(const gathered &) = delete;
    gathered &operator=(const gathered &) = delete;
    ~gathered() {
        blitzdb_free(db, data);
    }

    template <typename Item> result<std::vector<Item>> as(blitzdb_status answer) const {
        std::vector<Item> items;
        for (std::size_t at = 0; at < size; at += sizeof(blitzdb_packed_element)) {
            const char *bytes = static_cast<const char *>(data) + at;
            blitzdb_packed_element head;
            std::memcpy(&head, bytes, sizeof head);
            items.emplace_back();
            if (head.size == BLITZDB_PACKED_ABSENT)
                continue;
            shown{head, bytes + sizeof head}.into(items.back());
            at += (head.size + head.value_size + 7) / 8 * 8;
        }
        return given(answer != BLITZDB_OK ? answer : status, std::move(items));
    }
};

inline int pack_without_value(void *user, const blitzdb_element *element) noexcept {
    if (element == nullptr)
        return blitzdb_pack_element(user, nullptr);
    blitzdb_element shortened = *element;
    shortened.value_size = 0;
    return blitzdb_pack_element(user, &shortened);
}

inline std::vector<blitzdb_element> elements_of(const strings &names) {
    std::vector<blitzdb_element> elements;
    for (std::string_view name : names)
        elements.push_back({name.data(), name.size(), nullptr, 0, 0, 0});
    return elements;
}

/** Returns the first item of a result, or NOT_FOUND. */
template <typename T, typename Item> result<T> first_of(result<std::vector<Item>> many) {
    std::optional<T> first;
    if (many && !many->empty())
        first = std::move(many->front());
    if (!first)
        return many ? status(BLITZDB_NOT_FOUND) : many.status();
    return std::move(*first);
}

} // namespace detail

/** A range for a range-based for loop, which reads a collection in pieces from a read view. The key may
 * change meanwhile, but the database must stay open until this object is destroyed. Check status() after the
 * loop. */
template <typename Item> class frozen {
  public:
    struct iterator {
        frozen *over;
        const Item &operator*() const noexcept {
            return over->piece_[over->at_];
        }
        iterator &operator++() {
            over->at_++;
            over->fill();
            return *this;
        }
        bool operator!=(const iterator &) const noexcept {
            return over->at_ < over->piece_.size();
        }
    };

    frozen(place where, std::string_view key, blitzdb_type type, range which)
        : type_(type), which_(std::move(which)),
          status_(blitzdb_value_freeze(where.handle(), key.data(), key.size(), type, value_.out())) {
    }
    iterator begin() {
        piece_.clear();
        cursor_ = at_ = 0;
        is_last_ = false;
        fill();
        return {this};
    }
    iterator end() noexcept {
        return {this};
    }
    blitzdbpp::status status() const noexcept {
        return status_;
    }

  private:
    static constexpr std::size_t step = 256;

    void fill() {
        while (at_ == piece_.size() && !is_last_ && status_.ok()) {
            detail::gathered all(blitzdb_value_handle(value_.get()));
            auto piece = all.as<Item>(read(all));
            status_ = piece.status();
            piece_ = piece ? std::move(*piece) : std::vector<Item>();
            at_ = 0;
            is_last_ = cursor_ == 0;
        }
    }
    blitzdb_status read(detail::gathered &all) {
        if (type_ == BLITZDB_TYPE_HASH || type_ == BLITZDB_TYPE_SET)
            return blitzdb_collection_walk(all.db, nullptr, 0, type_, &cursor_, step, blitzdb_pack_element,
                                           &all);
        const range next = which_.page(cursor_, step);
        const blitzdb_range fields = next.fields();
        std::uint64_t count = 0;
        blitzdb_status done =
            blitzdb_collection_range(all.db, nullptr, 0, type_, &fields, blitzdb_pack_element, &all, &count);
        cursor_ = count == step ? cursor_ + step : 0;
        return done;
    }
    detail::owner<blitzdb_value, blitzdb_value_destroy> value_;
    blitzdb_type type_;
    range which_;
    blitzdbpp::status status_;
    std::vector<Item> piece_;
    std::size_t at_ = 0;
    std::uint64_t cursor_ = 0;
    bool is_last_ = false;
};

/** The base of the collection types. Each type makes the members public that apply to it. */
template <blitzdb_type Type, typename Item> class collection {
  public:
    using many = result<std::vector<Item>>;

    collection(place holder, std::string_view key) : where_(holder), key_(key) {
    }
    const std::string &key() const noexcept {
        return key_;
    }
    result<std::uint64_t> size() const {
        return ask<std::uint64_t>(blitzdb_collection_length, Type);
    }
    frozen<Item> items() const {
        return {where_, key_, Type, range()};
    }
    frozen<Item> items(const range &which) const {
        static_assert(Type == BLITZDB_TYPE_LIST || Type == BLITZDB_TYPE_SORTED_SET, "it has no order");
        return {where_, key_, Type, which};
    }
    /** Returns up to `count` distinct random elements. A negative count returns that many, which may
     * repeat. */
    many sample(std::int64_t count) const {
        return show(blitzdb_collection_sample, Type, count);
    }

  protected:
    /** Returns OK or NOT_FOUND. */
    status exists(std::string_view name) const {
        return detail::first_of<double>(find<double>({name})).status();
    }
    result<outcome> del(std::string_view name) {
        return del_many({name});
    }
    result<outcome> del_many(const strings &names) {
        return ask<outcome>(blitzdb_collection_remove, Type, names.size(), detail::elements_of(names).data());
    }
    many slice(const range &which) const {
        const blitzdb_range fields = which.fields();
        return show(blitzdb_collection_range, Type, &fields);
    }
    result<std::uint64_t> count(const range &which) const {
        const blitzdb_range fields = which.fields();
        return ask<std::uint64_t>(blitzdb_collection_range, Type, &fields, nullptr, nullptr);
    }
    /** Removes a range, and returns its elements. */
    many take(const range &which) {
        const blitzdb_range fields = which.fields();
        return show(blitzdb_collection_take, Type, &fields);
    }
    result<outcome> del_range(const range &which) {
        const blitzdb_range fields = which.fields();
        return ask<outcome>(blitzdb_collection_take, Type, &fields, nullptr, nullptr);
    }
    /** Returns the union, intersection or difference of this key and others. */
    many combine(blitzdb_combine_kind kind, strings others, const scoring &how = {}) const {
        others.insert(others.begin(), key_);
        detail::gathered all(where_.reader());
        return all.as<Item>(combine_into(kind, others, how, &all, nullptr));
    }
    /** Replaces this key with the union, intersection or difference of the sources. */
    result<outcome> store(blitzdb_combine_kind kind, const strings &sources, const scoring &how = {}) {
        outcome did{};
        status done = combine_into(kind, sources, how, nullptr, &did);
        return detail::given(done, did);
    }

    ::blitzdb *reader() const noexcept {
        return where_.reader();
    }
    const place &where() const noexcept {
        return where_;
    }
    template <typename Call, typename... More> status call(Call function, More... more) const {
        return function(where_.handle(), key_.data(), key_.size(), more...);
    }
    /** Makes a call, and returns what it writes to its last argument. */
    template <typename T, typename Call, typename... More> result<T> ask(Call function, More... more) const {
        T value{};
        status done = call(function, more..., &value);
        return detail::given(done, value);
    }
    /** Works like ask(), for a call that also writes its result if the key is absent. */
    template <typename T, typename Call, typename... More>
    result<T> ask_any(Call function, More... more) const {
        T value{};
        status done = call(function, more..., &value);
        return detail::given(done == BLITZDB_NOT_FOUND ? status() : done, value);
    }
    template <typename T = Item, typename Call, typename... More>
    result<std::vector<T>> show(Call function, More... more) const {
        detail::gathered all(where_.reader());
        return all.as<T>(
            function(all.db, key_.data(), key_.size(), more..., blitzdb_pack_element, &all, nullptr));
    }
    template <typename T> result<std::vector<std::optional<T>>> find(const strings &names) const {
        detail::gathered all(where_.reader());
        const blitzdb_element_fn pack =
            std::is_same_v<T, std::string> ? blitzdb_pack_element : detail::pack_without_value;
        return all.as<std::optional<T>>(
            call(blitzdb_collection_find, Type, names.size(), detail::elements_of(names).data(), pack, &all)
                .code());
    }
    result<outcome> put(const std::vector<blitzdb_element> &elements, unsigned flags) {
        return ask<outcome>(blitzdb_collection_add, Type, elements.size(), elements.data(), flags);
    }

  private:
    blitzdb_status combine_into(blitzdb_combine_kind kind, const strings &sources, const scoring &how,
                                detail::gathered *all, outcome *stored) const {
        if (!how.weights.empty() && how.weights.size() != sources.size())
            return BLITZDB_INVALID;
        const std::vector<blitzdb_key> keys = where_.keys(sources);
        const blitzdb_key target = where_.key(key_);
        blitzdb_combine_options chosen = {};
        chosen.struct_size = sizeof chosen;
        chosen.kind = kind;
        chosen.type = Type;
        chosen.aggregate = how.aggregate;
        chosen.weights = how.weights.empty() ? nullptr : how.weights.data();
        chosen.target = stored != nullptr ? &target : nullptr;
        return blitzdb_combine(where_.handle(), keys.size(), keys.data(), &chosen,
                               all != nullptr ? blitzdb_pack_element : nullptr, all, stored);
    }
    place where_;
    std::string key_;
};

/** A hash. Its items are pairs of a field and its value. */
class hash : public collection<BLITZDB_TYPE_HASH, detail::field> {
  public:
    using collection::collection;
    using collection::exists, collection::del, collection::del_many;

    result<std::string> get(std::string_view field) const {
        return detail::first_of<std::string>(mget({field}));
    }
    result<std::vector<std::optional<std::string>>> mget(const strings &fields) const {
        return find<std::string>(fields);
    }
    result<outcome> set(std::string_view field, std::string_view value, unsigned flags = 0,
                        std::int64_t expire_at_ms = 0) {
        return mset({{field, value}}, flags, expire_at_ms);
    }
    /** Sets several fields, given as any container of pairs. */
    template <typename Pairs = std::initializer_list<std::pair<std::string_view, std::string_view>>>
    result<outcome> mset(const Pairs &pairs, unsigned flags = 0, std::int64_t expire_at_ms = 0) {
        std::vector<blitzdb_element> elements;
        const auto &kept = detail::stable(pairs);
        for (const auto &[field, value] : kept)
            elements.push_back({field.data(), field.size(), value.data(), value.size(), 0, expire_at_ms});
        return put(elements, flags);
    }
    /** Sets all fields with one time to live, or none if the condition in `flags` is false for one of them.
     */
    template <typename Pairs = std::initializer_list<std::pair<std::string_view, std::string_view>>>
    result<outcome> set_and_expire(const Pairs &pairs, milliseconds ttl, unsigned flags = 0) {
        std::vector<blitzdb_element> elements;
        const auto &kept = detail::stable(pairs);
        for (const auto &[field, value] : kept)
            elements.push_back({field.data(), field.size(), value.data(), value.size(), 0, 0});
        return ask<outcome>(blitzdb_hash_set_and_expire, elements.size(), elements.data(), flags, ttl.count(),
                            unsigned{BLITZDB_EXPIRE_FROM_NOW});
    }
    /** Returns values, and sets their time to live in the same step. std::nullopt removes the expiry. */
    result<std::vector<std::optional<std::string>>> get_and_expire(const strings &fields,
                                                                   std::optional<milliseconds> ttl) {
        return show<std::optional<std::string>>(blitzdb_hash_get_and_expire, fields.size(),
                                                detail::elements_of(fields).data(), ttl ? ttl->count() : 0,
                                                ttl ? unsigned{BLITZDB_EXPIRE_FROM_NOW} : 0);
    }
    result<std::vector<std::optional<std::string>>> get_and_del(const strings &fields) {
        return show<std::optional<std::string>>(blitzdb_hash_get_and_del, fields.size(),
                                                detail::elements_of(fields).data());
    }
    result<std::int64_t> increment(std::string_view field, std::int64_t delta = 1) {
        return ask<std::int64_t>(blitzdb_hash_increment, field.data(), field.size(), delta);
    }
    result<double> increment_double(std::string_view field, double delta) {
        return ask<double>(blitzdb_hash_increment_double, field.data(), field.size(), delta);
    }
    /** Adds with the precision and formatting of Redis's HINCRBYFLOAT. Both numbers are text. */
    result<std::string> increment_decimal(std::string_view field, std::string_view delta) {
        char sum[BLITZDB_DECIMAL_SIZE_MAX];
        std::size_t sum_size = 0;
        status done = call(blitzdb_hash_increment_decimal, field.data(), field.size(), delta.data(),
                           delta.size(), sum, &sum_size);
        return detail::given(done, std::string(sum, done.ok() ? sum_size : 0));
    }
    /** Sets the expiry of fields, and returns a blitzdb_field_result for each. */
    result<std::vector<std::int32_t>> expire_at(const strings &fields, std::int64_t expire_at_ms,
                                                unsigned flags = 0) {
        std::vector<std::int32_t> results(fields.size());
        status done = call(blitzdb_hash_expire_at, fields.size(), detail::elements_of(fields).data(),
                           expire_at_ms, flags, results.data(), nullptr);
        return detail::given(done, std::move(results));
    }
    result<std::vector<std::int32_t>> expire(const strings &fields, milliseconds ttl, unsigned flags = 0) {
        return expire_at(fields, ttl.count(), flags | BLITZDB_EXPIRE_FROM_NOW);
    }
    result<std::vector<std::int32_t>> persist(const strings &fields) {
        return expire_at(fields, 0);
    }
    /** Returns the expiry of each field as a Unix time, or 0 if it has none. */
    result<std::vector<std::optional<std::int64_t>>> expire_times(const strings &fields) const {
        return find<std::int64_t>(fields);
    }
};

class set : public collection<BLITZDB_TYPE_SET, std::string> {
  public:
    using collection::collection;
    using collection::exists, collection::del, collection::del_many, collection::combine, collection::store;

    result<std::vector<bool>> exists_many(const strings &members) const {
        auto found = find<double>(members);
        std::vector<bool> answers;
        for (std::size_t i = 0; found && i < found->size(); i++)
            answers.push_back((*found)[i].has_value());
        return detail::given(found.status(), std::move(answers));
    }
    result<outcome> add(std::string_view member) {
        return add_many({member});
    }
    result<outcome> add_many(const strings &members) {
        return put(detail::elements_of(members), 0);
    }
    /** Removes and returns a random member. */
    result<std::string> pop() {
        return detail::first_of<std::string>(pop_many(1));
    }
    many pop_many(std::uint64_t count) {
        return show(blitzdb_set_pop, count);
    }
    status move(std::string_view to, std::string_view member) {
        return call(blitzdb_set_move, to.data(), to.size(), member.data(), member.size(), nullptr);
    }
};

/** A sorted set. Its items are pairs of a member and its score. */
class sorted_set : public collection<BLITZDB_TYPE_SORTED_SET, detail::member> {
  public:
    using collection::collection;
    using collection::exists, collection::del, collection::del_many, collection::combine, collection::store;
    using collection::slice, collection::count, collection::take, collection::del_range;

    result<double> get(std::string_view member) const {
        return ask<double>(blitzdb_sorted_set_score, member.data(), member.size());
    }
    result<std::vector<std::optional<double>>> mget(const strings &members) const {
        return find<double>(members);
    }
    result<outcome> set(std::string_view member, double score, unsigned flags = 0) {
        return mset({{member, score}}, flags);
    }
    /** Sets several scores, given as any container of pairs. */
    template <typename Pairs = std::initializer_list<std::pair<std::string_view, double>>>
    result<outcome> mset(const Pairs &pairs, unsigned flags = 0) {
        std::vector<blitzdb_element> elements;
        const auto &kept = detail::stable(pairs);
        for (const auto &[member, score] : kept)
            elements.push_back({member.data(), member.size(), nullptr, 0, score, 0});
        return put(elements, flags);
    }
    result<double> increment(std::string_view member, double delta = 1, unsigned flags = 0) {
        double sum = 0;
        status done =
            call(blitzdb_sorted_set_increment, member.data(), member.size(), delta, flags, &sum, nullptr);
        return detail::given(done, sum);
    }
    /** Returns the number of members before this one, or after it with BLITZDB_RANGE_REVERSE. */
    result<std::uint64_t> rank(std::string_view member, unsigned flags = 0) const {
        std::uint64_t before = 0;
        status done = call(blitzdb_sorted_set_rank, member.data(), member.size(), flags, &before, nullptr);
        return detail::given(done, before);
    }
    /** Becomes a range of another sorted set. */
    result<outcome> store_range(std::string_view source, const range &which) {
        const blitzdb_key from = where().key(source), to = where().key(key());
        const blitzdb_range fields = which.fields();
        outcome did{};
        status done = blitzdb_sorted_set_store_range(where().handle(), &from, &to, &fields, &did);
        return detail::given(done, did);
    }
    many pop_min(std::uint64_t limit = 1) {
        return take(range().page(0, limit));
    }
    many pop_max(std::uint64_t limit = 1) {
        return take(range().reversed().page(0, limit));
    }
};

class list : public collection<BLITZDB_TYPE_LIST, std::string> {
  public:
    using collection::collection;
    using collection::slice, collection::take, collection::del_range;

    result<std::string> get(std::int64_t index) const {
        return detail::first_of<std::string>(slice(range::ranks(index, index)));
    }
    status set(std::int64_t index, std::string_view item) {
        return call(blitzdb_list_set, index, item.data(), item.size());
    }
    /** Returns the indexes of an element from its `rank`-th match on; see blitzdb_list_find(). */
    result<std::vector<std::uint64_t>> indexes_of(std::string_view item, std::int64_t rank = 1,
                                                  std::uint64_t scan_max = 0) const {
        detail::gathered all(reader());
        return all.as<std::uint64_t>(
            call(blitzdb_list_find, item.data(), item.size(), rank, scan_max, blitzdb_pack_list_index, &all)
                .code());
    }
    result<outcome> push_back(std::string_view item) {
        return push_many({item});
    }
    result<outcome> push_front(std::string_view item) {
        return push_many({item}, BLITZDB_LIST_HEAD);
    }
    result<outcome> push_many(const strings &added, blitzdb_list_end end = BLITZDB_LIST_TAIL,
                              unsigned flags = 0) {
        return ask<outcome>(blitzdb_list_push_many, end, added.size(), detail::elements_of(added).data(),
                            flags);
    }
    result<std::string> pop_back() {
        return detail::first_of<std::string>(take(range::ranks(-1, -1)));
    }
    result<std::string> pop_front() {
        return detail::first_of<std::string>(take(range::ranks(0, 0)));
    }
    /** Replaces the elements from `start` up to, but not including, `stop`. */
    result<outcome> splice(std::int64_t start, std::int64_t stop, const strings &added) {
        return ask<outcome>(blitzdb_list_splice, start, stop, added.size(),
                            detail::elements_of(added).data());
    }
    result<outcome> insert_beside(std::string_view pivot, std::string_view item,
                                  blitzdb_list_end side = BLITZDB_LIST_HEAD) {
        return ask<outcome>(blitzdb_list_insert, side, pivot.data(), pivot.size(), item.data(), item.size());
    }
    /** Removes elements that equal `item`: all, the first `count`, or the last ones if `count` is
     * negative. */
    result<outcome> remove(std::string_view item, std::int64_t count = 0) {
        return ask<outcome>(blitzdb_list_remove, count, item.data(), item.size());
    }
    result<outcome> trim(std::int64_t first, std::int64_t last) {
        return ask<outcome>(blitzdb_list_trim, first, last);
    }
    result<std::string> move(std::string_view to, blitzdb_list_end end = BLITZDB_LIST_HEAD,
                             blitzdb_list_end to_end = BLITZDB_LIST_TAIL) {
        return detail::first_of<std::string>(show(blitzdb_list_move, end, to.data(), to.size(), to_end));
    }
};

} // namespace blitzdbpp

#endif
