/**
 * @file
 * @brief JSON documents, in the manner of blitzdb_collections.hpp.
 *
 *     blitzdbpp::json book(db, "book:1");
 *     if (book.set("$", R"({"title": "Dune", "sold": 0})").ok() && book.increment("$.sold"))
 *         std::cout << *book.get_string("$.title") << "\n";
 */
#ifndef BLITZDB_JSON_HPP
#define BLITZDB_JSON_HPP

#include <blitzdb/json.h>

#include "blitzdb_collections.hpp"

namespace blitzdbpp {

/** A JSON document. Values are JSON text, and a path is a JSONPath. A write changes every match to whose kind
 * it applies. A method returns the result for the first of those: NOT_FOUND if the path matches nothing, and
 * WRONG_TYPE if all matches have another kind. In a batch, the results of writes are empty. */
class json {
  public:
    /** `error` receives the details of each call that returns INVALID; it may be null. */
    json(place holder, std::string_view key, blitzdb_json_error *error = nullptr)
        : where_(holder), key_(key), error_(error) {
    }
    const std::string &key() const noexcept {
        return key_;
    }
    result<std::string> get(std::string_view path = "$") const {
        return first(&match::data, run(BLITZDB_JSON_TEXTS, path));
    }
    result<std::vector<std::string>> get_all(std::string_view path) const {
        const matches found = run(BLITZDB_JSON_TEXTS, path);
        if (!found)
            return found.status();
        std::vector<std::string> texts;
        for (const match &one : *found)
            texts.push_back(one.data);
        return texts;
    }
    /** Returns a string without its quotes and escapes. */
    result<std::string> get_string(std::string_view path) const {
        return first(&match::data, run(BLITZDB_JSON_VALUES, path), 1U << BLITZDB_JSON_STRING);
    }
    result<std::int64_t> get_integer(std::string_view path) const {
        return first(&match::integer, run(BLITZDB_JSON_VALUES, path), 1U << BLITZDB_JSON_INTEGER);
    }
    result<double> get_number(std::string_view path) const {
        return first(&match::number, run(BLITZDB_JSON_VALUES, path),
                     1U << BLITZDB_JSON_INTEGER | 1U << BLITZDB_JSON_UNSIGNED | 1U << BLITZDB_JSON_DOUBLE);
    }
    result<blitzdb_json_kind> type(std::string_view path = "$") const {
        return first(&match::kind, run(BLITZDB_JSON_LENGTHS, path));
    }
    /** Returns the number of children of an array or an object, or the bytes of a string. */
    result<std::int64_t> length(std::string_view path = "$") const {
        return first(&match::result, run(BLITZDB_JSON_LENGTHS, path),
                     1U << BLITZDB_JSON_STRING | 1U << BLITZDB_JSON_ARRAY | 1U << BLITZDB_JSON_OBJECT);
    }
    /** Returns the names of the members of the first match, which must be an object. */
    result<std::vector<std::string>> names(std::string_view path = "$") const {
        const matches found = run(BLITZDB_JSON_CHILDREN, path);
        const auto kind = first(&match::kind, found);
        if (!kind || *kind != BLITZDB_JSON_OBJECT)
            return kind ? status(BLITZDB_WRONG_TYPE) : kind.status();
        std::vector<std::string> all;
        for (std::size_t i = 1; i <= static_cast<std::size_t>(found->front().result); i++)
            all.push_back((*found)[i].name);
        return all;
    }
    /** Returns the first index of a value in an array, or -1. */
    result<std::int64_t> find(std::string_view path, std::string_view value) const {
        return first(&match::result, run(BLITZDB_JSON_FIND, path, {value}));
    }
    /** Stores the document ("$"), replaces values or adds a member. `only` is BLITZDB_ONLY_NEW,
     * BLITZDB_ONLY_EXISTING or 0. */
    status set(std::string_view path, std::string_view value, std::uint32_t only = 0) {
        return run(BLITZDB_JSON_SET, path, {value}, 0, 0, only).status();
    }
    /** Applies a merge patch (RFC 7396). */
    status merge(std::string_view path, std::string_view patch) {
        return run(BLITZDB_JSON_MERGE, path, {patch}).status();
    }
    /** Removes values and returns their number. Removing the root removes the key. */
    result<std::uint64_t> del(std::string_view path = "$") {
        return changed(run(BLITZDB_JSON_DELETE, path));
    }
    /** Empties arrays and objects, and sets numbers to 0. Returns the number of changed values. */
    result<std::uint64_t> clear(std::string_view path = "$") {
        return changed(run(BLITZDB_JSON_CLEAR, path));
    }
    result<std::string> increment(std::string_view path, std::string_view delta = "1") {
        return first(&match::data, run(BLITZDB_JSON_INCREMENT, path, {delta}));
    }
    result<std::string> multiply(std::string_view path, std::string_view factor) {
        return first(&match::data, run(BLITZDB_JSON_MULTIPLY, path, {factor}));
    }
    result<bool> toggle(std::string_view path) {
        const auto now = first(&match::integer, run(BLITZDB_JSON_TOGGLE, path));
        return detail::given(now.status(), now.value_or(0) != 0);
    }
    /** Appends a JSON string, with its quotes, to a string. Returns the new size. */
    result<std::int64_t> concat(std::string_view path, std::string_view value) {
        return first(&match::result, run(BLITZDB_JSON_CONCAT, path, {value}));
    }
    /** Appends to an array, and returns its new length, as insert() and trim() do. */
    result<std::int64_t> append(std::string_view path, const strings &values) {
        return first(&match::result, run(BLITZDB_JSON_APPEND, path, values));
    }
    result<std::int64_t> insert(std::string_view path, std::int64_t index, const strings &values) {
        return first(&match::result, run(BLITZDB_JSON_INSERT, path, values, index));
    }
    /** Keeps the elements from `start` to `last`, inclusive. */
    result<std::int64_t> trim(std::string_view path, std::int64_t start, std::int64_t last) {
        return first(&match::result, run(BLITZDB_JSON_TRIM, path, {}, start, last));
    }
    /** Removes and returns the element that is nearest to the index. An empty array gives NOT_FOUND. */
    result<std::string> pop(std::string_view path, std::int64_t index = -1) {
        auto text = first(&match::data, run(BLITZDB_JSON_POP, path, {}, index));
        if (text && text->empty())
            return status(BLITZDB_NOT_FOUND);
        return text;
    }

  private:
    /** A packed value; see blitzdb_pack_json_value(). */
    struct match {
        std::string name, data;
        blitzdb_json_kind kind;
        bool is_skipped;
        double number;
        std::int64_t result, integer;
    };
    using matches = result<std::vector<match>>;

    matches run(blitzdb_json_operation operation, std::string_view path, const strings &values = {},
                std::int64_t start = 0, std::int64_t stop = 0, std::uint32_t flags = 0) const {
        const auto texts = detail::elements_of(values);
        const blitzdb_json_request request{
            sizeof request, operation,    flags,        path.empty() ? "" : path.data(),
            path.size(),    texts.size(), texts.data(), start,
            stop,           nullptr,      nullptr,      nullptr};
        const bool writes = operation >= BLITZDB_JSON_SET;
        detail::gathered all(writes && operation != BLITZDB_JSON_POP ? where_.handle() : where_.reader());
        const blitzdb_json_fn see = where_.reader() != nullptr ? blitzdb_pack_json_value : nullptr;
        const auto shown = all.as<detail::shown>((writes ? blitzdb_json_update : blitzdb_json_read)(
            all.db, key_.data(), key_.size(), &request, see, &all, error_));
        if (!shown)
            return shown.status();
        std::vector<match> found;
        for (std::size_t i = 0; i + 1 < shown->size(); i += 2) {
            const detail::shown &head = (*shown)[i], &body = (*shown)[i + 1];
            found.push_back({{head.data, head.size},
                             {body.data, body.size},
                             static_cast<blitzdb_json_kind>(static_cast<int>(head.score)),
                             head.expire_at_ms != 0,
                             body.score,
                             body.expire_at_ms,
                             0});
            std::memcpy(&found.back().integer, body.data + body.size, sizeof(std::int64_t));
        }
        return found;
    }
    /** `kinds` has a bit for each ::blitzdb_json_kind that is accepted. */
    template <typename T>
    result<T> first(T match::*member, const matches &found, unsigned kinds = ~0U) const {
        if (!found)
            return found.status();
        for (const match &one : *found)
            if (!one.is_skipped && (kinds >> one.kind & 1) != 0)
                return one.*member;
        if (where_.reader() == nullptr)
            return T();
        return status(found->empty() ? BLITZDB_NOT_FOUND : BLITZDB_WRONG_TYPE);
    }
    static result<std::uint64_t> changed(const matches &found) {
        if (!found)
            return found.status();
        return static_cast<std::uint64_t>(
            std::count_if(found->begin(), found->end(), [](const match &one) { return !one.is_skipped; }));
    }

    place where_;
    std::string key_;
    blitzdb_json_error *error_;
};

} // namespace blitzdbpp

#endif
