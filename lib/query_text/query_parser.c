/*
 *     query       expression [ "=>[" KNN ]
 *     expression  dialect 1: all of (any of factors); later: any of (all of factors)
 *     factor      "-" factor | "(" expression ")" | "@" field operand | "*" | phrase | words
 *     words       dialect 1: as many as follow each other; later: one
 */
#include "query_text/query_parser.h"

#include <stdlib.h>

#include "query_text/query_operand.h"

static const char too_deep[] = "ERR The query is nested too deeply";

static void factor(struct bzs_reader *reader);
static void expression(struct bzs_reader *reader);

static bool is_first_dialect(const struct bzs_reader *reader) {
    return reader->source->dialect < 2;
}

/** Passes over punctuation that means nothing; true if a factor follows. */
static bool finds_factor(struct bzs_reader *reader) {
    while (!bzs_reader_sees(reader, "=>") && reader->at < reader->end) {
        if (strchr("!#&'+,./<=>?^`", *reader->at) == NULL)
            return *reader->at != ')' && *reader->at != '|';
        reader->at++;
    }
    return false;
}

static bool finds_word(struct bzs_reader *reader) {
    return finds_factor(reader) && bzs_reader_is_in_word(reader) && !bzs_reader_touches(reader, "ismissing(");
}

/* ---- Words ---- */

static void push_text(struct bzs_reader *reader, uint32_t test, struct bzs_slice text) {
    const blitzdb_index *index = reader->source->index;
    size_t first = reader->count;
    for (size_t i = 0; i < index->field_count; i++)
        if ((reader->fields >> i & 1) != 0)
            bzs_reader_push_bytes(reader, test, &index->fields[i], text);
    if (reader->fields == 0)
        bzs_reader_push(reader, (blitzdb_filter){.test = BLITZDB_TEST_OR});
    bzs_reader_join(reader, first, BLITZDB_TEST_OR);
}

static bool is_stop_word(const struct bzs_query_source *source, struct bzs_slice text) {
    return !source->keeps_stop_words && bzs_slice_has_word(bzs_schema_stop_words(source->index), text);
}

static void word(struct bzs_reader *reader) {
    bool is_pattern = bzs_reader_touches(reader, "w'") || bzs_reader_accept(reader, "*");
    struct bzs_slice text = bzs_reader_value(reader, bzs_reader_word(reader));
    bool is_prefix = bzs_reader_touches(reader, "*");
    reader->at += is_prefix;
    if (is_pattern || bzs_reader_is_in_word(reader))
        bzs_reader_lack(reader, bzs_slice_of("Suffix, infix or wildcard matching"));
    if (is_prefix || !is_stop_word(reader->source, text))
        push_text(reader, is_prefix ? BLITZDB_TEST_PREFIX : BLITZDB_TEST_EQUAL, text);
    else
        bzs_reader_step(reader);
}

static void words(struct bzs_reader *reader) {
    size_t first = reader->count;
    do
        word(reader);
    while (is_first_dialect(reader) && finds_word(reader));
    bzs_reader_join(reader, first, BLITZDB_TEST_AND);
}

static void phrase(struct bzs_reader *reader) {
    struct bzs_slice written = bzs_reader_until(reader, "\"");
    bzs_reader_expect(reader, "\"");
    if (written.size == 0)
        bzs_reader_lack(reader, bzs_slice_of("INDEXEMPTY"));
    push_text(reader, BLITZDB_TEST_EQUAL, bzs_reader_unescape(reader, written));
}

/* ---- Fields ---- */

/** Redis OM writes single quotes where it means parentheses. */
static void quoted_expression(struct bzs_reader *reader) {
    struct bzs_slice inner = bzs_reader_until(reader, "'");
    if (!bzs_reader_expect(reader, "'"))
        return;
    const struct bzs_reader outer = *reader;
    reader->at = inner.data;
    reader->end = inner.data + inner.size;
    expression(reader);
    reader->at = bzs_reader_require(reader, reader->at == reader->end) ? outer.at : outer.end;
    reader->end = outer.end;
}

static bool accept_other_word(struct bzs_reader *reader) {
    struct bzs_reader ahead = *reader;
    return bzs_reader_accept(&ahead, "|") && finds_word(&ahead) && bzs_reader_accept(reader, "|");
}

/** Reads what is looked for in these fields. */
static void text_in(struct bzs_reader *reader, uint64_t fields) {
    uint64_t outer = reader->fields;
    size_t first = reader->count;
    reader->fields = fields;
    if (bzs_reader_sees(reader, "*"))
        word(reader);
    else if (bzs_reader_accept(reader, "'"))
        quoted_expression(reader);
    else
        factor(reader);
    while (is_first_dialect(reader) && accept_other_word(reader))
        factor(reader);
    bzs_reader_join(reader, first, BLITZDB_TEST_OR);
    reader->fields = outer;
}

static const blitzdb_field *field_name(struct bzs_reader *reader) {
    return bzs_reader_field(reader, bzs_reader_until(reader, " :|<>=!)"));
}

static uint64_t text_bit(struct bzs_reader *reader, const blitzdb_field *field) {
    if (!bzs_reader_require_kind(reader, field, BLITZDB_FIELD_TEXT))
        return 0;
    return UINT64_C(1) << (field - reader->source->index->fields);
}

static void condition(struct bzs_reader *reader) {
    const blitzdb_field *field = field_name(reader);
    if (field == NULL)
        return;
    if (bzs_reader_sees(reader, "|")) {
        uint64_t fields = text_bit(reader, field);
        while (bzs_reader_accept(reader, "|"))
            fields |= text_bit(reader, field_name(reader));
        bzs_reader_expect(reader, ":");
        text_in(reader, fields);
    } else if (!bzs_reader_accept(reader, ":")) {
        bzs_operand_comparison(reader, field);
    } else if (bzs_reader_accept(reader, "{")) {
        bzs_operand_tags(reader, field);
    } else if (bzs_reader_accept(reader, "[")) {
        bzs_operand_bracket(reader, field);
    } else {
        text_in(reader, text_bit(reader, field));
    }
}

static void presence(struct bzs_reader *reader) {
    bzs_reader_expect(reader, "@");
    const blitzdb_field *field = field_name(reader);
    if (bzs_reader_expect(reader, ")"))
        bzs_reader_push(reader, (blitzdb_filter){.test = BLITZDB_TEST_PRESENT, .field = field->name});
}

/* ---- And, or, not ---- */

static bool accept_lone_star(struct bzs_reader *reader) {
    struct bzs_reader ahead = *reader;
    return bzs_reader_accept(&ahead, "*") && !bzs_reader_is_in_word(&ahead) &&
           !bzs_reader_touches(&ahead, "$") && bzs_reader_accept(reader, "*");
}

static void bare_factor(struct bzs_reader *reader) {
    size_t first = reader->count;
    if (bzs_reader_accept(reader, "@")) {
        condition(reader);
    } else if (bzs_reader_accept(reader, "(")) {
        expression(reader);
        bzs_reader_expect(reader, ")");
    } else if (bzs_reader_accept(reader, "-")) {
        factor(reader);
        bzs_reader_join(reader, first, BLITZDB_TEST_NOT);
    } else if (bzs_reader_accept(reader, "ismissing(")) {
        presence(reader);
        bzs_reader_join(reader, first, BLITZDB_TEST_NOT);
    } else if (bzs_reader_accept(reader, "\"")) {
        phrase(reader);
    } else if (accept_lone_star(reader)) {
        bzs_reader_push(reader, (blitzdb_filter){.test = BLITZDB_TEST_AND});
    } else if (bzs_reader_accept(reader, "%")) {
        bzs_reader_lack(reader, bzs_slice_of("Fuzzy matching"));
    } else if (bzs_reader_accept(reader, "~")) {
        bzs_reader_lack(reader, bzs_slice_of("Scoring by optional terms"));
    } else {
        words(reader);
    }
}

static void factor(struct bzs_reader *reader) {
    if (++reader->depth > BZS_QUERY_DEPTH_MAX)
        bzs_reader_fail(reader, too_deep);
    if (bzs_reader_require(reader, finds_factor(reader)))
        bare_factor(reader);
    bzs_reader_require(reader, bzs_operand_attributes(reader).size == 0);
    reader->depth--;
}

/** Reads parts that are joined by AND or by OR. */
static void series(struct bzs_reader *reader, uint32_t test, void (*part)(struct bzs_reader *reader)) {
    size_t first = reader->count;
    for (bool goes_on = true; goes_on;) {
        part(reader);
        goes_on = finds_factor(reader);
        if (test == BLITZDB_TEST_OR)
            goes_on = bzs_reader_accept(reader, "|");
    }
    bzs_reader_join(reader, first, test);
}

static void term(struct bzs_reader *reader) {
    series(reader, is_first_dialect(reader) ? BLITZDB_TEST_OR : BLITZDB_TEST_AND, factor);
}

static void expression(struct bzs_reader *reader) {
    series(reader, is_first_dialect(reader) ? BLITZDB_TEST_AND : BLITZDB_TEST_OR, term);
}

/* ---- The whole ---- */

static uint64_t default_fields(const struct bzs_query_source *source) {
    uint64_t fields = 0;
    for (size_t i = 0; i < source->index->field_count; i++) {
        const blitzdb_field *field = &source->index->fields[i];
        if (field->kind == BLITZDB_FIELD_TEXT && (field->flags & BLITZDB_FIELD_UNSORTED) == 0)
            fields |= UINT64_C(1) << i;
    }
    return fields & ~source->passed_over;
}

static bool fits_depth(const blitzdb_filter *filter, size_t levels) {
    for (size_t i = 0; i < filter->part_count; i++)
        if (levels == 1 || !fits_depth(&filter->parts[i], levels - 1))
            return false;
    return true;
}

static void finish(struct bzs_reader *reader) {
    bzs_reader_join(reader, 0, BLITZDB_TEST_AND);
    blitzdb_filter *root = bzs_reader_take(reader, sizeof(*root));
    if (root == NULL)
        return;
    *root = reader->stack[0];
    if (!fits_depth(root, BZS_QUERY_DEPTH_MAX))
        bzs_reader_fail(reader, too_deep);
    else if (root->test != BLITZDB_TEST_AND || root->part_count > 0)
        reader->query->filter = root;
}

bool bzs_parse_query(const struct bzs_query_source *source, struct bzs_pile *pile,
                     struct bzs_query *query_out) {
    struct bzs_reader reader = {.source = source,
                                .pile = pile,
                                .query = query_out,
                                .at = source->text.data,
                                .end = source->text.data + source->text.size,
                                .size_bytes = source->text.size,
                                .fields = default_fields(source)};
    *query_out = (struct bzs_query){0};
    if (bzs_reader_step(&reader) && (finds_factor(&reader) || reader.at < reader.end))
        expression(&reader);
    if (reader.count == 0) /* no word to look for: nothing is found */
        bzs_reader_push(&reader, (blitzdb_filter){.test = BLITZDB_TEST_OR});
    if (bzs_reader_accept(&reader, "=>") && bzs_reader_expect(&reader, "["))
        bzs_operand_nearest(&reader);
    bzs_reader_sees(&reader, ""); /* passes over blanks */
    bzs_reader_require(&reader, reader.at == reader.end);
    for (const struct bzs_query_restriction *each = source->restrictions; each != NULL; each = each->next)
        bzs_operand_restriction(&reader, each);
    finish(&reader);
    free(reader.stack);
    return !reader.has_failed;
}
