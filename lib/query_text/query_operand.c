#include "query_text/query_operand.h"

#include <math.h>
#include <stdio.h>

#include "base/decimal.h"
#include "base/floating.h"

static struct bzs_slice item(struct bzs_reader *reader) {
    bzs_reader_accept(reader, ",");
    struct bzs_slice written = bzs_reader_until(reader, " ,]");
    bzs_reader_require(reader, written.size > 0);
    return written;
}

static bool strip(struct bzs_slice *text, char sign) {
    bool is_there = text->size > 0 && text->data[0] == sign;
    *text = bzs_slice_from(*text, is_there);
    return is_there;
}

static void tag(struct bzs_reader *reader, const blitzdb_field *field) {
    bool is_quoted = bzs_reader_accept(reader, "\"");
    if (!is_quoted && (bzs_reader_touches(reader, "*") || bzs_reader_touches(reader, "w'")))
        bzs_reader_lack(reader, bzs_slice_of("Suffix, infix or wildcard matching"));
    struct bzs_slice written = bzs_reader_until(reader, is_quoted ? "\"" : "|{}*");
    if (is_quoted && written.size == 0)
        bzs_reader_lack(reader, bzs_slice_of("INDEXEMPTY"));
    bzs_reader_require(reader, is_quoted ? bzs_reader_accept(reader, "\"") : written.size > 0);
    struct bzs_slice value =
        is_quoted ? bzs_reader_unescape(reader, written) : bzs_reader_value(reader, written);
    uint32_t test = bzs_reader_accept(reader, "*") ? BLITZDB_TEST_PREFIX : BLITZDB_TEST_EQUAL;
    bzs_reader_push_bytes(reader, test, field, value);
}

void bzs_operand_tags(struct bzs_reader *reader, const blitzdb_field *field) {
    size_t first = reader->count;
    bzs_reader_require_kind(reader, field, BLITZDB_FIELD_WORD);
    do
        tag(reader, field);
    while (bzs_reader_accept(reader, "|"));
    bzs_reader_expect(reader, "}");
    bzs_reader_join(reader, first, BLITZDB_TEST_OR);
}

/* ---- Numbers ---- */

static double real(struct bzs_reader *reader, struct bzs_slice text) {
    double number = 0;
    if (!bzs_parse_double(text, &number))
        bzs_reader_fail_near(reader, "Syntax error", text);
    return number;
}

static bool parse_unsigned(struct bzs_slice text, int64_t *bits_out) {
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

/** The numbers of a hash were rounded to doubles, so what they are compared with has to be. */
static blitzdb_datum number_of(struct bzs_reader *reader, struct bzs_slice text) {
    blitzdb_datum number = {.kind = BLITZDB_DATUM_REAL, .real = real(reader, text)};
    if (reader->source->index->type == BLITZDB_TYPE_HASH)
        return number;
    if (bzs_parse_integer(text, &number.integer))
        number.kind = BLITZDB_DATUM_INTEGER;
    else if (parse_unsigned(text, &number.integer))
        number.kind = BLITZDB_DATUM_UNSIGNED;
    return number;
}

static void push_range(struct bzs_reader *reader, const blitzdb_field *field, const struct bzs_slice ends[2],
                       uint32_t flags) {
    blitzdb_filter range = {.test = BLITZDB_TEST_RANGE, .flags = flags, .field = field->name};
    struct bzs_slice lower = ends[0];
    struct bzs_slice upper = ends[1];
    bzs_reader_require_kind(reader, field, BLITZDB_FIELD_NUMBER);
    range.flags |= strip(&lower, '(') ? BLITZDB_FILTER_ABOVE : 0U;
    range.flags |= strip(&upper, '(') ? BLITZDB_FILTER_BELOW : 0U;
    range.value = number_of(reader, bzs_reader_value(reader, lower));
    range.upper = number_of(reader, bzs_reader_value(reader, upper));
    bzs_reader_push(reader, range);
}

void bzs_operand_comparison(struct bzs_reader *reader, const blitzdb_field *field) {
    size_t first = reader->count;
    bool is_more = bzs_reader_accept(reader, ">");
    bool is_less = !is_more && bzs_reader_accept(reader, "<");
    bool is_other = !is_more && !is_less && bzs_reader_accept(reader, "!=");
    uint32_t flags = 0;
    if (!is_more && !is_less)
        bzs_reader_require(reader, is_other || bzs_reader_accept(reader, "=="));
    else if (!bzs_reader_accept(reader, "="))
        flags = is_more ? BLITZDB_FILTER_ABOVE : BLITZDB_FILTER_BELOW;
    struct bzs_slice number = bzs_reader_until(reader, " ()|=");
    const struct bzs_slice ends[] = {is_less ? bzs_slice_of("-inf") : number,
                                     is_more ? bzs_slice_of("inf") : number};
    push_range(reader, field, ends, flags);
    if (is_other)
        bzs_reader_join(reader, first, BLITZDB_TEST_NOT);
}

/* ---- Circles ---- */

static void push_within(struct bzs_reader *reader, const blitzdb_field *field, blitzdb_bytes centre,
                        double radius) {
    bzs_reader_push(reader, (blitzdb_filter){.test = BLITZDB_TEST_WITHIN,
                                             .field = field->name,
                                             .value = {.kind = BLITZDB_DATUM_BYTES, .bytes = centre},
                                             .upper = {.kind = BLITZDB_DATUM_REAL, .real = radius}});
}

static void push_circle(struct bzs_reader *reader, const blitzdb_field *field,
                        const struct bzs_slice items[4]) {
    bzs_reader_require_kind(reader, field, BLITZDB_FIELD_POINT);
    double *numbers = bzs_reader_take(reader, 3 * sizeof(double));
    if (numbers == NULL)
        return;
    for (size_t i = 0; i < 3; i++)
        numbers[i] = real(reader, bzs_reader_value(reader, items[i]));
    double metres = bzs_metres_of_unit(bzs_reader_value(reader, items[3]));
    if (fabs(numbers[0]) > 180 || fabs(numbers[1]) > 90)
        bzs_reader_fail(reader, "Invalid GeoFilter lat/lon");
    if (numbers[2] < 0 || metres <= 0)
        bzs_reader_fail(reader, "Invalid GeoFilter %s", metres <= 0 ? "unit" : "radius");
    push_within(reader, field, (blitzdb_bytes){numbers, 2 * sizeof(double)}, numbers[2] * metres);
}

void bzs_operand_restriction(struct bzs_reader *reader, const struct bzs_query_restriction *restriction) {
    const blitzdb_field *field = bzs_reader_field(reader, restriction->words[0]);
    if (field != NULL && restriction->is_circle)
        push_circle(reader, field, restriction->words + 1);
    else if (field != NULL)
        push_range(reader, field, restriction->words + 1, 0);
}

/* ---- Vectors ---- */

/** What tunes an approximate search means nothing to an exact one. */
static void attribute(struct bzs_reader *reader, struct bzs_slice name, struct bzs_slice written,
                      struct bzs_slice *distance_name) {
    struct bzs_slice value = bzs_reader_value(reader, written);
    bzs_reader_step(reader);
    if (bzs_slice_is(name, "as") || bzs_slice_is(name, "yield_distance_as"))
        *distance_name = value;
    else if (!bzs_slice_is_among(name, "ef_runtime epsilon hybrid_policy batch_size") &&
             !(bzs_slice_is(name, "weight") && real(reader, value) == 1))
        bzs_reader_lack(reader, name);
}

struct bzs_slice bzs_operand_attributes(struct bzs_reader *reader) {
    struct bzs_slice distance_name = {"", 0};
    if (!bzs_reader_sees(reader, "=>"))
        return distance_name;
    struct bzs_reader ahead = *reader;
    if (!bzs_reader_accept(&ahead, "=>") || !bzs_reader_accept(&ahead, "{"))
        return distance_name;
    reader->at = ahead.at;
    while (bzs_reader_accept(reader, "$")) {
        struct bzs_slice name = bzs_reader_word(reader);
        bzs_reader_expect(reader, ":");
        attribute(reader, name, bzs_reader_until(reader, " ;}"), &distance_name);
        bzs_reader_accept(reader, ";");
    }
    bzs_reader_expect(reader, "}");
    return distance_name;
}

static blitzdb_bytes vector(struct bzs_reader *reader, const blitzdb_field *field) {
    bzs_reader_require(reader, bzs_reader_sees(reader, "$"));
    struct bzs_slice bytes = bzs_reader_value(reader, item(reader));
    if (bytes.size != field->size)
        bzs_reader_fail(reader,
                        "Error parsing vector similarity query: query vector blob size (%zu) does not match "
                        "index's expected size (%u).",
                        bytes.size, field->size);
    return (blitzdb_bytes){bytes.data, bytes.size};
}

static void yield_distance(struct bzs_reader *reader, const blitzdb_field *field, blitzdb_bytes near,
                           struct bzs_slice name) {
    struct bzs_query *query = reader->query;
    if (query->near_field != NULL)
        bzs_reader_lack(reader, bzs_slice_of("More than one distance in a query"));
    if (bzs_schema_field(reader->source->index, name) != NULL)
        bzs_reader_fail(reader, "Property `%.*s` already exists in schema", (int)name.size, name.data);
    size_t size = name.size + strlen(field->name) + sizeof("___score");
    char *text = bzs_reader_take(reader, size);
    if (text != NULL && name.size > 0)
        memcpy(text, name.data, name.size);
    else if (text != NULL)
        snprintf(text, size, "__%s_score", field->name);
    query->distance_name = text;
    query->near_field = field->name;
    query->near = near;
}

static void vector_range(struct bzs_reader *reader, const blitzdb_field *field) {
    bzs_reader_require_kind(reader, field, BLITZDB_FIELD_VECTOR);
    double radius = real(reader, bzs_reader_value(reader, item(reader)));
    blitzdb_bytes centre = vector(reader, field);
    bzs_reader_expect(reader, "]");
    push_within(reader, field, centre, radius);
    struct bzs_slice name = bzs_operand_attributes(reader);
    if (name.size > 0)
        yield_distance(reader, field, centre, name);
}

void bzs_operand_nearest(struct bzs_reader *reader) {
    int64_t count = 0;
    bzs_reader_require(reader, bzs_slice_is(item(reader), "knn"));
    bzs_reader_require(reader,
                       bzs_parse_integer(bzs_reader_value(reader, item(reader)), &count) && count >= 0);
    bzs_reader_expect(reader, "@");
    const blitzdb_field *field = bzs_reader_field(reader, item(reader));
    if (!bzs_reader_require_kind(reader, field, BLITZDB_FIELD_VECTOR))
        return;
    blitzdb_bytes near = vector(reader, field);
    struct bzs_slice name = {"", 0};
    while (!reader->has_failed && !bzs_reader_accept(reader, "]")) {
        struct bzs_slice option = item(reader);
        attribute(reader, option, item(reader), &name);
    }
    struct bzs_slice later_name = bzs_operand_attributes(reader);
    yield_distance(reader, field, near, later_name.size > 0 ? later_name : name);
    reader->query->nearest = (uint64_t)count;
    if (count == 0)
        bzs_reader_push(reader, (blitzdb_filter){.test = BLITZDB_TEST_OR});
}

void bzs_operand_bracket(struct bzs_reader *reader, const blitzdb_field *field) {
    struct bzs_slice items[4] = {item(reader)};
    if (bzs_slice_is(items[0], "vector_range")) {
        vector_range(reader, field);
        return;
    }
    items[1] = bzs_reader_sees(reader, "]") ? items[0] : item(reader);
    if (field->kind == BLITZDB_FIELD_POINT) {
        items[2] = item(reader);
        items[3] = item(reader);
        push_circle(reader, field, items);
    } else {
        push_range(reader, field, items, 0);
    }
    bzs_reader_expect(reader, "]");
}
