#include "query_text/query_operand.h"

#include <stdio.h>

#include "base/number.h"
#include "base/real.h"

static struct bzd_token item(struct bzd_reader *reader) {
    bzd_reader_accept(reader, ",");
    struct bzd_token written = bzd_reader_until(reader, " ,]");
    bzd_reader_require(reader, written.size > 0, "a value");
    return written;
}

static bool strip(struct bzd_token *text, char symbol) {
    bool is_there = text->size > 0 && text->data[0] == symbol;
    *text = (struct bzd_token){text->data + is_there, text->size - is_there};
    return is_there;
}

static uint32_t plain_tag(struct bzd_reader *reader, const blitzdb_field *field,
                          struct bzd_token *value_out) {
    const bool has_star_before = bzd_reader_accept(reader, "*");
    const bool is_quoted = bzd_reader_accept(reader, "\"");
    struct bzd_token written = bzd_reader_until(reader, is_quoted ? "\"" : "|{}*");
    bzd_reader_require(reader, is_quoted ? bzd_reader_accept(reader, "\"") : written.size > 0,
                       is_quoted ? "\"" : "a tag");
    if (!is_quoted && bzd_token_is(written, "''"))
        written.size = 0;
    if (written.size == 0)
        bzd_reader_require_empty(reader, bzd_reader_bit(reader, field));
    *value_out = is_quoted ? bzd_reader_unescape(reader, written) : bzd_reader_value(reader, written);
    return bzd_reader_affix_test(reader, has_star_before, bzd_reader_accept(reader, "*"), value_out);
}

static void tag(struct bzd_reader *reader, const blitzdb_field *field) {
    struct bzd_token value;
    const uint32_t test =
        bzd_reader_accept_pattern(reader, &value) ? BLITZDB_TEST_PATTERN : plain_tag(reader, field, &value);
    bzd_reader_push_bytes(reader, &(blitzdb_filter){.test = test}, field, value);
}

void bzd_operand_tags(struct bzd_reader *reader, const blitzdb_field *field) {
    size_t first = reader->count;
    bzd_reader_require_kind(reader, field, BLITZDB_FIELD_WORD);
    do
        tag(reader, field);
    while (bzd_reader_accept(reader, "|"));
    bzd_reader_expect(reader, "}");
    bzd_reader_join(reader, first, BLITZDB_TEST_OR);
}

/* ---- Numbers ---- */

static double real(struct bzd_reader *reader, struct bzd_token text) {
    double number = 0;
    if (bzd_parse_score(bzd_slice_of(text.data, text.size), &number))
        return number;
    bzd_reader_fail_near(reader, "Syntax error", text, "a number");
    return 0;
}

static bool parse_unsigned(struct bzd_token text, int64_t *bits_out) {
    uint64_t number = 0;
    for (size_t i = 0; i < text.size; i++) {
        unsigned digit = (unsigned)(text.data[i] - '0');
        if (digit > 9 || number > (UINT64_MAX - digit) / 10)
            return false;
        number = number * 10 + digit;
    }
    *bits_out = (int64_t)number;
    return true;
}

/** Parses an operand for a number field. An integer stays exact, because a struct can hold 64-bit integers.
 */
static blitzdb_datum number_of(struct bzd_reader *reader, struct bzd_token text) {
    blitzdb_datum number = {.kind = BLITZDB_DATUM_REAL, .real = real(reader, text)};
    if (bzd_parse_integer(bzd_token_slice(text), &number.integer))
        number.kind = BLITZDB_DATUM_INTEGER;
    else if (parse_unsigned(text, &number.integer))
        number.kind = BLITZDB_DATUM_UNSIGNED;
    return number;
}

/** Parses a bound of a range, which may be a parameter with a sign. */
static blitzdb_datum bound_of(struct bzd_reader *reader, struct bzd_token text) {
    const bool has_sign = text.size > 1 && text.data[1] == '$';
    const bool negates = has_sign && !strip(&text, '+') && strip(&text, '-');
    blitzdb_datum number = number_of(reader, bzd_reader_value(reader, text));
    if (negates && number.kind == BLITZDB_DATUM_INTEGER && number.integer != INT64_MIN)
        number.integer = -number.integer;
    else if (negates)
        number.kind = BLITZDB_DATUM_REAL;
    number.real = negates ? -number.real : number.real;
    return number;
}

static void push_range(struct bzd_reader *reader, const blitzdb_field *field, const struct bzd_token ends[2],
                       uint32_t flags) {
    blitzdb_filter range = {.test = BLITZDB_TEST_RANGE, .flags = flags, .field = field->name};
    struct bzd_token lower = ends[0];
    struct bzd_token upper = ends[1];
    bzd_reader_require_kind(reader, field, BLITZDB_FIELD_NUMBER);
    range.flags |= strip(&lower, '(') ? BLITZDB_FILTER_ABOVE : 0U;
    range.flags |= strip(&upper, '(') ? BLITZDB_FILTER_BELOW : 0U;
    range.value = bound_of(reader, lower);
    range.upper = bound_of(reader, upper);
    bzd_reader_push(reader, &range);
}

void bzd_operand_comparison(struct bzd_reader *reader, const blitzdb_field *field) {
    size_t first = reader->count;
    bool is_more = bzd_reader_accept(reader, ">");
    bool is_less = !is_more && bzd_reader_accept(reader, "<");
    bool is_other = !is_more && !is_less && bzd_reader_accept(reader, "!=");
    uint32_t flags = 0;
    if (!is_more && !is_less)
        bzd_reader_require(reader, is_other || bzd_reader_accept(reader, "=="),
                           "a colon or a comparison after the field");
    else if (!bzd_reader_accept(reader, "="))
        flags = is_more ? BLITZDB_FILTER_ABOVE : BLITZDB_FILTER_BELOW;
    struct bzd_token number = bzd_reader_until(reader, " ()|=");
    const struct bzd_token ends[] = {is_less ? bzd_token_of("-inf") : number,
                                     is_more ? bzd_token_of("inf") : number};
    push_range(reader, field, ends, flags);
    if (is_other)
        bzd_reader_join(reader, first, BLITZDB_TEST_NOT);
}

/* ---- Circles ---- */

static void push_within(struct bzd_reader *reader, const blitzdb_field *field, blitzdb_bytes centre,
                        double radius) {
    bzd_reader_push(reader, &(blitzdb_filter){.test = BLITZDB_TEST_WITHIN,
                                              .field = field->name,
                                              .value = {.kind = BLITZDB_DATUM_BYTES, .bytes = centre},
                                              .upper = {.kind = BLITZDB_DATUM_REAL, .real = radius}});
}

/** Returns the length of a unit in metres, or 0 for an unknown unit. */
static double metres_of_unit(struct bzd_token name) {
    static const struct {
        char name[3];
        double metres;
    } units[] = {{"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}};
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++)
        if (bzd_token_is(name, units[i].name))
            return units[i].metres;
    return 0;
}

static void push_circle(struct bzd_reader *reader, const blitzdb_field *field,
                        const struct bzd_token items[4]) {
    bzd_reader_require_kind(reader, field, BLITZDB_FIELD_POINT);
    double *numbers = bzd_reader_alloc(reader, 3 * sizeof(double));
    if (numbers == NULL)
        return;
    for (size_t i = 0; i < 3; i++)
        numbers[i] = real(reader, bzd_reader_value(reader, items[i]));
    double metres = metres_of_unit(bzd_reader_value(reader, items[3]));
    if (numbers[0] < -180 || numbers[0] > 180 || numbers[1] < -90 || numbers[1] > 90)
        bzd_reader_fail(reader, BLITZDB_INVALID, "Invalid GeoFilter lat/lon");
    if (numbers[2] < 0 || metres <= 0)
        bzd_reader_fail(reader, BLITZDB_INVALID, "Invalid GeoFilter %s", metres <= 0 ? "unit" : "radius");
    push_within(reader, field, (blitzdb_bytes){numbers, 2 * sizeof(double)}, numbers[2] * metres);
}

void bzd_operand_condition(struct bzd_reader *reader, const blitzdb_search_condition *condition) {
    const blitzdb_field *field = bzd_reader_field(reader, bzd_token_of_bytes(condition->field));
    struct bzd_token words[4];
    for (size_t i = 0; i < 4; i++)
        words[i] = i < condition->word_count ? bzd_token_of_bytes(condition->words[i]) : bzd_token_of("");
    if (field != NULL && condition->word_count == 4)
        push_circle(reader, field, words);
    else if (field != NULL)
        push_range(reader, field, words, 0);
}

/* ---- Vectors ---- */

/** The attributes that change a clause. */
struct attributes {
    struct bzd_token distance_name;
    double weight;
};

/**
 * Reads one attribute. Attributes that only tune Redis's own search algorithms are ignored, and so are
 * `inorder` and `phonetic` if they are false.
 */
static void attribute(struct bzd_reader *reader, struct bzd_token name, struct bzd_token written,
                      struct attributes *attributes) {
    struct bzd_token value = bzd_reader_value(reader, written);
    int64_t breadth = 0;
    bzd_reader_step(reader);
    if (bzd_token_is(name, "as yield_distance_as")) {
        attributes->distance_name = value;
    } else if (bzd_token_is(name, "weight")) {
        attributes->weight = real(reader, value);
        bzd_reader_require(reader, attributes->weight >= 0 && attributes->weight <= 1e9,
                           "a weight from 0 to 1e9");
    } else if (bzd_token_is(name, "ef_runtime")) {
        bzd_reader_require(reader, bzd_parse_integer(bzd_token_slice(value), &breadth) && breadth >= 0,
                           "a count for EF_RUNTIME");
        reader->search->breadth = breadth < UINT32_MAX ? (uint32_t)breadth : UINT32_MAX;
    } else if (!bzd_token_is(name, "epsilon hybrid_policy batch_size shard_k_ratio") &&
               !(bzd_token_is(name, "inorder phonetic") && bzd_token_is(value, "false"))) {
        bzd_reader_fail_unsupported(reader, name);
    }
}

struct bzd_token bzd_operand_attributes(struct bzd_reader *reader, size_t first) {
    struct attributes attributes = {{"", 0}, 1};
    if (!bzd_reader_peek(reader, "=>"))
        return attributes.distance_name;
    struct bzd_reader ahead = *reader;
    if (!bzd_reader_accept(&ahead, "=>") || !bzd_reader_accept(&ahead, "{"))
        return attributes.distance_name;
    reader->at = ahead.at;
    while (bzd_reader_accept(reader, "$")) {
        struct bzd_token name = bzd_reader_word(reader);
        bzd_reader_expect(reader, ":");
        attribute(reader, name, bzd_reader_until(reader, " ;}"), &attributes);
        bzd_reader_accept(reader, ";");
    }
    if (bzd_reader_expect(reader, "}") && attributes.weight != 1 && reader->count > first) {
        bzd_reader_join(reader, first, BLITZDB_TEST_WEIGHT);
        reader->stack[first].value = (blitzdb_datum){.kind = BLITZDB_DATUM_REAL, .real = attributes.weight};
    }
    return attributes.distance_name;
}

static blitzdb_bytes vector(struct bzd_reader *reader, const blitzdb_field *field) {
    bzd_reader_require(reader, bzd_reader_peek(reader, "$"), "a vector as a parameter");
    struct bzd_token bytes = bzd_reader_value(reader, item(reader));
    if (bytes.size != field->size)
        bzd_reader_fail(reader, BLITZDB_INVALID,
                        "Error parsing vector similarity query: query vector blob size (%zu) does not match "
                        "index's expected size (%u).",
                        bytes.size, field->size);
    return (blitzdb_bytes){bytes.data, bytes.size};
}

static void yield_distance(struct bzd_reader *reader, const blitzdb_field *field, blitzdb_bytes near,
                           struct bzd_token name) {
    blitzdb_search *search = reader->search;
    if (bzd_reader_find_field(reader, name) != NULL)
        bzd_reader_fail(reader, BLITZDB_INVALID, "Property `%.*s` already exists in schema", (int)name.size,
                        name.data);
    size_t size = name.size + strlen(field->name) + sizeof("___score");
    char *text = bzd_reader_alloc(reader, size);
    if (text != NULL && name.size > 0)
        memcpy(text, name.data, name.size);
    else if (text != NULL)
        snprintf(text, size, "__%s_score", field->name);
    search->distance_name = text;
    search->near_field = field->name;
    search->near = near;
}

/**
 * Gives a name to the distance of the filter on top of the stack. The first such distance also becomes the
 * distance of the whole query, unless a KNN clause follows.
 */
static void name_range(struct bzd_reader *reader, const blitzdb_field *field, blitzdb_bytes centre,
                       struct bzd_token name) {
    const blitzdb_search before = *reader->search;
    yield_distance(reader, field, centre, name);
    if (reader->status == BLITZDB_OK)
        reader->stack[reader->count - 1].upper.bytes = (blitzdb_bytes){name.data, name.size};
    if (before.near_field != NULL)
        *reader->search = before;
}

static void vector_range(struct bzd_reader *reader, const blitzdb_field *field) {
    bzd_reader_require_kind(reader, field, BLITZDB_FIELD_VECTOR);
    double radius = real(reader, bzd_reader_value(reader, item(reader)));
    blitzdb_bytes centre = vector(reader, field);
    bzd_reader_expect(reader, "]");
    push_within(reader, field, centre, radius);
    struct bzd_token name = bzd_operand_attributes(reader, reader->count);
    if (name.size > 0)
        name_range(reader, field, centre, name);
}

void bzd_operand_nearest(struct bzd_reader *reader) {
    int64_t count = 0;
    bzd_reader_require(reader, bzd_token_is(item(reader), "knn"), "KNN");
    const struct bzd_token number = bzd_reader_value(reader, item(reader));
    bzd_reader_require(reader, bzd_parse_integer(bzd_token_slice(number), &count) && count >= 0,
                       "the number of neighbors");
    bzd_reader_expect(reader, "@");
    const blitzdb_field *field = bzd_reader_field(reader, item(reader));
    if (!bzd_reader_require_kind(reader, field, BLITZDB_FIELD_VECTOR))
        return;
    blitzdb_bytes near = vector(reader, field);
    struct attributes attributes = {{"", 0}, 1};
    while (reader->status == BLITZDB_OK && !bzd_reader_accept(reader, "]")) {
        struct bzd_token option = item(reader);
        attribute(reader, option, item(reader), &attributes);
    }
    struct bzd_token later_name = bzd_operand_attributes(reader, reader->count);
    yield_distance(reader, field, near, later_name.size > 0 ? later_name : attributes.distance_name);
    reader->search->nearest = (uint64_t)count;
    if (count == 0)
        bzd_reader_push_empty(reader, BLITZDB_TEST_OR);
}

void bzd_operand_bracket(struct bzd_reader *reader, const blitzdb_field *field) {
    struct bzd_token items[4] = {item(reader)};
    if (bzd_token_is(items[0], "vector_range")) {
        vector_range(reader, field);
        return;
    }
    items[1] = bzd_reader_peek(reader, "]") ? items[0] : item(reader);
    if (field->kind == BLITZDB_FIELD_POINT) {
        items[2] = item(reader);
        items[3] = item(reader);
        push_circle(reader, field, items);
    } else {
        push_range(reader, field, items, 0);
    }
    bzd_reader_expect(reader, "]");
}
