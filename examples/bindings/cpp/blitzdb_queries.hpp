/**
 * @file
 * @brief Indexes and queries, in the manner of blitzdb.hpp. Names are not copied: they must live until the
 * call.
 */
#ifndef BLITZDB_QUERIES_HPP
#define BLITZDB_QUERIES_HPP

#include <cstddef>
#include <map>
#include <variant>

#include "blitzdb.hpp"

/** Describes a struct member as a field of the same name; see blitzdbpp::field::at(). */
#define BLITZDBPP_MEMBER(type, member)                                                                       \
    blitzdbpp::field::at<decltype(type::member)>(#member, offsetof(type, member))

namespace blitzdbpp {

/** Returns the bytes of a struct or an array, for use as a value or a vector. */
template <typename T> std::string_view bytes_of(const T &object) noexcept {
    static_assert(std::is_trivially_copyable_v<T> && !std::is_pointer_v<T>);
    static_assert(!std::is_same_v<T, std::string_view>, "a view is passed as it is");
    return {reinterpret_cast<const char *>(&object), sizeof object};
}

struct field : blitzdb_field {
    field(const char *called, blitzdb_field_kind as, std::uint32_t how = 0) noexcept
        : blitzdb_field{called, as, 0, 0, 0, how, 0, nullptr} {
    }
    /** Describes a field at an offset in a struct. Its type selects the kind: a number, char[] for a word,
     * float[] for a vector with the cosine metric, or double[2] for a point. */
    template <typename T> static field at(const char *called, std::uint32_t place) noexcept {
        field made(called, BLITZDB_FIELD_NUMBER);
        made.offset = place;
        made.size = sizeof(T);
        if constexpr (std::is_floating_point_v<T>) {
            made.format = BLITZDB_NUMBER_FLOATING;
        } else if constexpr (std::is_integral_v<T>) {
            made.format = std::is_signed_v<T> ? BLITZDB_NUMBER_SIGNED : BLITZDB_NUMBER_UNSIGNED;
        } else if constexpr (std::is_same_v<std::remove_extent_t<T>, float>) {
            made.kind = BLITZDB_FIELD_VECTOR;
            made.format = BLITZDB_METRIC_COSINE;
        } else if constexpr (std::is_same_v<T, double[2]>) {
            made.kind = BLITZDB_FIELD_POINT;
        } else {
            static_assert(std::is_same_v<std::remove_extent_t<T>, char>, "no field has this type");
            made.kind = BLITZDB_FIELD_WORD;
        }
        return made;
    }
    field unique() const noexcept {
        field made = *this;
        made.flags |= BLITZDB_FIELD_UNIQUE;
        return made;
    }
    /** Describes a vector in a hash or a JSON document. `how` may have BLITZDB_FIELD_APPROXIMATE, and the
     * type of the components. */
    static field vector(const char *called, std::uint32_t dimensions, blitzdb_metric metric,
                        std::uint32_t how = 0) noexcept {
        const bool is_half = (how & (BLITZDB_FIELD_FLOAT16 | BLITZDB_FIELD_BFLOAT16)) != 0;
        field made(called, BLITZDB_FIELD_VECTOR, how);
        made.format = metric;
        made.size = dimensions * (is_half ? 2 : (how & BLITZDB_FIELD_FLOAT64) != 0 ? 8 : 4);
        return made;
    }
    /** Reads the field from a path of a JSON document, or from a hash field of another name. */
    field from(const char *path) const noexcept {
        field made = *this;
        made.source = path;
        return made;
    }
};

/** The value of a column. Only an integer above INT64_MAX is unsigned. */
using datum = std::variant<std::monostate, std::int64_t, std::uint64_t, double, std::string>;

/** The operand of a filter: any number, bytes (which are copied), or `{}` for an open end. */
class operand {
  public:
    operand() = default;
    template <typename T> operand(const T &given) {
        if constexpr (std::is_floating_point_v<T>) {
            datum_ = {BLITZDB_DATUM_REAL, 0, given, {}};
        } else if constexpr (std::is_integral_v<T>) {
            datum_.kind = std::is_signed_v<T> ? BLITZDB_DATUM_INTEGER : BLITZDB_DATUM_UNSIGNED;
            datum_.integer = static_cast<std::int64_t>(given);
        } else {
            bytes_ = std::make_shared<std::string>(given);
            datum_ = {BLITZDB_DATUM_BYTES, 0, 0, {bytes_->data(), bytes_->size()}};
        }
    }

  private:
    friend class filter;
    blitzdb_datum datum_{};
    std::shared_ptr<const std::string> bytes_;
};

/** A predicate on keys. Combine filters with `&&`, `||` and `!`. */
class filter {
  public:
    /** With BLITZDB_FILTER_VERBATIM, words are not stemmed. */
    static filter equal(const char *name, const operand &value, std::uint32_t flags = 0) {
        return {BLITZDB_TEST_EQUAL, name, value, {}, flags};
    }
    static filter fuzzy(const char *name, std::string_view word, int edits = 1) {
        return {BLITZDB_TEST_FUZZY, name, word, edits};
    }
    static filter pattern(const char *name, std::string_view text) {
        return {BLITZDB_TEST_PATTERN, name, text};
    }
    /** Both bounds are inclusive, unless ::blitzdb_filter_flags exclude them. */
    static filter range(const char *name, const operand &min, const operand &max, std::uint32_t flags = 0) {
        return {BLITZDB_TEST_RANGE, name, min, max, flags};
    }
    static filter prefix(const char *name, std::string_view start) {
        return {BLITZDB_TEST_PREFIX, name, start};
    }
    static filter within(const char *name, std::string_view near, double distance) {
        return {BLITZDB_TEST_WITHIN, name, near, distance};
    }
    static filter present(const char *name) {
        return {BLITZDB_TEST_PRESENT, name};
    }
    /* A move copies too, so that a moved-from filter stays valid. */
    filter(const filter &) = default;
    filter &operator=(const filter &) = default;
    filter operator&&(const filter &other) const {
        return join(BLITZDB_TEST_AND, {this, &other});
    }
    filter operator||(const filter &other) const {
        return join(BLITZDB_TEST_OR, {this, &other});
    }
    filter operator!() const {
        return join(BLITZDB_TEST_NOT, {this});
    }
    /** Returns a filter that every key passes. The keys that pass this one get a higher score. */
    filter optional() const {
        return join(BLITZDB_TEST_OPTIONAL, {this});
    }
    /** Returns this filter with its score multiplied. */
    filter weighted(double weight) const {
        filter made = join(BLITZDB_TEST_WEIGHT, {this});
        made.filter_.value = operand(weight).datum_;
        return made;
    }
    const blitzdb_filter *get() const noexcept {
        return &filter_;
    }

  private:
    filter(blitzdb_test test, const char *name, const operand &value = {}, const operand &upper = {},
           std::uint32_t flags = 0)
        : filter_{test, flags, name, value.datum_, upper.datum_, nullptr, 0}, kept_{value.bytes_,
                                                                                    upper.bytes_} {
    }
    /** Joins filters, and flattens a chain of one operator, because the library limits the depth. */
    static filter join(blitzdb_test test, std::initializer_list<const filter *> sides) {
        filter made(test, nullptr);
        auto parts = std::make_shared<std::vector<blitzdb_filter>>();
        made.kept_ = {parts};
        for (const filter *side : sides) {
            const blitzdb_filter &it = side->filter_;
            const bool is_chain = it.test == test && sides.size() > 1;
            if (is_chain)
                parts->insert(parts->end(), it.parts, it.parts + it.part_count);
            else
                parts->push_back(it);
            made.kept_.insert(made.kept_.end(), side->kept_.begin() + is_chain, side->kept_.end());
        }
        made.filter_.parts = parts->data();
        made.filter_.part_count = parts->size();
        return made;
    }
    blitzdb_filter filter_;
    /** keeps alive what the filter points to, its own parts first */
    std::vector<std::shared_ptr<const void>> kept_;
};

/** A blitzdb_query, with methods that set and own the members that need memory. */
class query : public blitzdb_query {
  public:
    struct row {
        std::string key; /**< empty for a group */
        std::vector<datum> columns;
    };

    explicit query(const char *name) noexcept : blitzdb_query() {
        struct_size = sizeof(blitzdb_query);
        index = name;
        flags = BLITZDB_QUERY_RANKED;
        marking("<b>", "</b>");
    }
    query &where(blitzdbpp::filter which) {
        where_ = where_ ? *where_ && which : std::move(which);
        return *this;
    }
    /** A query in the language of FT.SEARCH, such as "@city:{$city}". A key must pass it and every where().
     */
    query &matching(std::string_view text, std::uint32_t dialect = 0, std::uint32_t search_flags = 0) {
        text_ = text;
        search_flags_ = search_flags;
        dialect_ = dialect;
        return *this;
    }
    /** Sets the value of `$name` in that query; it is never read as syntax. Both are copied. */
    query &parameter(std::string_view name, std::string_view value) {
        parameters_[std::string(name)] = value;
        return *this;
    }
    query &column(const char *name, blitzdb_column_kind kind = BLITZDB_COLUMN_FIELD, std::int32_t order = 0) {
        columns_.push_back({name, kind, order});
        return *this;
    }
    query &page(std::uint64_t passed, std::uint64_t most) noexcept {
        offset = passed;
        limit = most;
        wants_none_ = most == 0;
        return *this;
    }
    /** Selects the `count` keys nearest to a position, which must live until the call. */
    query &nearest_to(const char *name, std::string_view position, std::uint64_t count) noexcept {
        near = {position.data(), position.size()};
        near_field = name;
        nearest = count;
        return *this;
    }
    /** Sets what a HIGHLIGHT column has around each matching word. Both must live until the call. */
    query &marking(std::string_view before, std::string_view after) noexcept {
        highlight[0] = {before.data(), before.size()};
        highlight[1] = {after.data(), after.size()};
        return *this;
    }
    /** Executes the query on a consistent read view. */
    result<std::vector<row>> execute(const keyspace &db) const {
        const blitzdb_query whole = complete();
        std::vector<row> rows;
        const blitzdb_row_fn see = wants_none_ ? nullptr : take;
        const status done =
            text_ ? run_text(db, whole, see, &rows) : blitzdb_query_execute(db.handle(), &whole, see, &rows);
        return detail::given(done, std::move(rows));
    }
    /** Deletes the keys that the query returns, one by one, and returns their number. It refuses matching().
     */
    result<std::uint64_t> del(const keyspace &db) const {
        const blitzdb_query whole = complete();
        std::uint64_t count = 0;
        const status done = text_         ? BLITZDB_INVALID
                            : wants_none_ ? BLITZDB_OK
                                          : blitzdb_query_del(db.handle(), &whole, nullptr, nullptr, &count);
        return detail::given(done, count);
    }
    /** The name of execute() in 0.1.1. */
    result<std::vector<row>> ask(const keyspace &db) const {
        return execute(db);
    }

  private:
    using blitzdb_query::column_count, blitzdb_query::columns, blitzdb_query::filter;

    blitzdb_query complete() const noexcept {
        blitzdb_query whole = *this;
        whole.filter = where_ ? where_->get() : nullptr;
        whole.columns = columns_.data();
        whole.column_count = columns_.size();
        return whole;
    }
    blitzdb_status run_text(const keyspace &db, const blitzdb_query &whole, blitzdb_row_fn see,
                            void *user) const {
        std::vector<blitzdb_search_parameter> given;
        for (const auto &[name, value] : parameters_)
            given.push_back({{name.data(), name.size()}, {value.data(), value.size()}});
        blitzdb_search_options how = BLITZDB_SEARCH_OPTIONS_INIT;
        how.parameters = given.data();
        how.parameter_count = given.size();
        how.dialect = dialect_;
        how.flags = search_flags_;
        return blitzdb_search_run(db.handle(), &whole, text_->data(), text_->size(), &how, see, user);
    }
    static std::string copy(blitzdb_bytes bytes) {
        return std::string(std::string_view(static_cast<const char *>(bytes.data), bytes.size));
    }
    static datum copy(const blitzdb_datum &it) {
        switch (it.kind) {
        case BLITZDB_DATUM_INTEGER:
            return it.integer;
        case BLITZDB_DATUM_UNSIGNED:
            return static_cast<std::uint64_t>(it.integer);
        case BLITZDB_DATUM_REAL:
            return it.real;
        case BLITZDB_DATUM_BYTES:
            return copy(it.bytes);
        default:
            return {};
        }
    }
    static int take(void *rows, const blitzdb_row *shown) noexcept {
        row &made = static_cast<std::vector<row> *>(rows)->emplace_back(row{copy(shown->key), {}});
        for (std::size_t i = 0; i < shown->column_count; i++)
            made.columns.push_back(copy(shown->columns[i]));
        return 0;
    }
    std::optional<blitzdbpp::filter> where_;
    std::vector<blitzdb_column> columns_;
    std::optional<std::string> text_;
    std::map<std::string, std::string> parameters_;
    std::uint32_t dialect_ = 0, search_flags_ = 0;
    bool wants_none_ = false;
};

/** The name of query in 0.1.1. */
using question = query;

/** The rarer members of blitzdb_index. A language needs `stem` in the options; see blitzdb/snowball.h. */
struct index_options {
    std::uint32_t flags = 0;
    std::map<std::string, double> weights; /**< by the name of the field; the default is 1 */
    const char *language = nullptr;
    const char *filter = nullptr;
};

/** Creates and builds an index. `type` is BLITZDB_TYPE_HASH, BLITZDB_TYPE_JSON, or BLITZDB_TYPE_STRING for
 * structs. A weight for an unknown field is INVALID. */
inline status create_index(const keyspace &db, const char *name, std::uint32_t type,
                           const std::vector<blitzdb_field> &fields,
                           std::initializer_list<std::string_view> prefixes, const index_options &how,
                           blitzdb_error *error = nullptr) {
    std::vector<blitzdb_bytes> starts;
    for (std::string_view prefix : prefixes)
        starts.push_back({prefix.data(), prefix.size()});
    std::vector<double> weights;
    std::size_t weighted = 0;
    for (const blitzdb_field &it : fields) {
        const auto found = it.name != nullptr ? how.weights.find(it.name) : how.weights.end();
        weighted += found != how.weights.end();
        weights.push_back(found != how.weights.end() ? found->second : 1);
    }
    if (weighted < how.weights.size())
        return BLITZDB_INVALID;
    const blitzdb_index index{sizeof index,  name,          type,          how.flags, starts.data(),
                              starts.size(), fields.data(), fields.size(), {},        weights.data(),
                              how.language,  how.filter};
    return blitzdb_index_create(db.handle(), &index, error);
}

inline status create_index(const keyspace &db, const char *name, std::uint32_t type,
                           const std::vector<blitzdb_field> &fields,
                           std::initializer_list<std::string_view> prefixes = {}, std::uint32_t flags = 0,
                           blitzdb_error *error = nullptr) {
    return create_index(db, name, type, fields, prefixes, index_options{flags, {}}, error);
}

inline status drop_index(const keyspace &db, const char *name) {
    return blitzdb_index_drop(db.handle(), name);
}

/** Returns for each field how often the index has met a malformed value; see ::blitzdb_index_info. */
inline result<std::map<std::string, std::uint64_t>> index_failures(const keyspace &db, const char *name) {
    std::map<std::string, std::uint64_t> found;
    const auto take = [](void *user, const blitzdb_index_info *info) noexcept {
        for (std::size_t i = 0; i < info->index->field_count; i++)
            (*static_cast<decltype(found) *>(user))[info->index->fields[i].name] = info->failures[i];
    };
    const status done =
        name != nullptr ? blitzdb_index_describe(db.handle(), name, take, &found) : BLITZDB_INVALID;
    return detail::given(done, std::move(found));
}

struct index_info {
    std::map<std::string, std::uint32_t> fields; /**< the ::blitzdb_field_kind of each field */
    std::uint64_t keys, entries, memory_bytes;
    std::uint32_t percent; /**< the progress of the build */
};

inline result<std::map<std::string, index_info>> indexes(const keyspace &db) {
    std::map<std::string, index_info> found;
    const auto take = [](void *user, const blitzdb_index_info *info) noexcept {
        index_info &made = (*static_cast<decltype(found) *>(user))[info->index->name];
        made = {{}, info->keys, info->entries, info->memory_bytes, info->percent};
        for (std::size_t i = 0; i < info->index->field_count; i++)
            made.fields[info->index->fields[i].name] = info->index->fields[i].kind;
    };
    const status done = blitzdb_index_describe(db.handle(), nullptr, take, &found);
    return detail::given(done, std::move(found));
}

} // namespace blitzdbpp

#endif
