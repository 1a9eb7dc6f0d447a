/*
 *     query       expression [ "=>[" KNN ]
 *     expression  in dialect 1, an AND of ORs of factors; in later dialects, an OR of ANDs of factors
 *     factor      bare factor [ "=>{" attributes "}" ]
 *     bare factor "-" factor | "~" factor | "(" expression ")" | "@" field operand | "*" | phrase
 *                 | fuzzy | words
 *     words       in dialect 1, a sequence of words; in later dialects, a single word
 *     word        [ "*" ] letters [ "*" ] | "w'" pattern "'"
 *     fuzzy       letters with one to three "%" on each side
 */
#include "query_text/query_parser.h"

#include <blitzdb/filters.h>

#include "base/alloc.h"
#include "query_text/query_arena.h"
#include "query_text/query_operand.h"

static const char too_deep[] = "The query is nested too deeply";

static void factor(struct bzd_reader *reader);
static void expression(struct bzd_reader *reader);

static bool is_first_dialect(const struct bzd_reader *reader) {
    return reader->options->dialect < 2;
}

/** Skips punctuation that has no meaning, and returns true if a factor follows. */
static bool skip_to_factor(struct bzd_reader *reader) {
    while (!bzd_reader_peek(reader, "=>") && reader->at < reader->end) {
        if (strchr("!#&'+,./<=>?^`", *reader->at) == NULL)
            return *reader->at != ')' && *reader->at != '|';
        reader->at++;
    }
    return false;
}

static bool skip_to_word(struct bzd_reader *reader) {
    return skip_to_factor(reader) && bzd_reader_is_in_word(reader) &&
           !bzd_reader_peek_adjacent(reader, "ismissing(");
}

/* ---- Words ---- */

/** Pushes an OR that has a copy of `filter` for each field in `fields`. It changes `filter`. */
static void push_text(struct bzd_reader *reader, blitzdb_filter *filter, uint64_t fields,
                      struct bzd_token text) {
    const blitzdb_index *index = reader->index;
    size_t first = reader->count;
    if (index->language == NULL || filter->test != BLITZDB_TEST_EQUAL)
        filter->flags = 0;
    else if ((reader->options->flags & BLITZDB_SEARCH_VERBATIM) != 0)
        filter->flags |= BLITZDB_FILTER_VERBATIM;
    for (size_t i = 0; i < index->field_count; i++)
        if ((fields >> i & 1) != 0)
            bzd_reader_push_bytes(reader, filter, &index->fields[i], text);
    if (fields == 0)
        bzd_reader_push_empty(reader, BLITZDB_TEST_OR);
    bzd_reader_join(reader, first, BLITZDB_TEST_OR);
}

static bool is_stop_word(const struct bzd_reader *reader, struct bzd_token text) {
    struct bzd_token list;
    list.data = blitzdb_search_stop_words(reader->index, &list.size);
    return (reader->options->flags & BLITZDB_SEARCH_KEEP_STOP_WORDS) == 0 && bzd_token_is_in(text, list);
}

static uint32_t plain_word(struct bzd_reader *reader, struct bzd_token *text_out) {
    const bool has_star_before = bzd_reader_accept(reader, "*");
    *text_out = bzd_reader_value(reader, bzd_reader_word(reader));
    const bool has_star_after = bzd_reader_peek_adjacent(reader, "*");
    reader->at += has_star_after;
    return bzd_reader_affix_test(reader, has_star_before, has_star_after, text_out);
}

static void word(struct bzd_reader *reader) {
    struct bzd_token text;
    const uint32_t test =
        bzd_reader_accept_pattern(reader, &text) ? BLITZDB_TEST_PATTERN : plain_word(reader, &text);
    if (test != BLITZDB_TEST_EQUAL || !is_stop_word(reader, text))
        push_text(reader, &(blitzdb_filter){.test = test}, reader->fields, text);
    else
        bzd_reader_step(reader);
}

/** Reads what follows the first `%` of a fuzzy word. */
static void fuzzy_word(struct bzd_reader *reader) {
    blitzdb_filter filter = {.test = BLITZDB_TEST_FUZZY, .upper = blitzdb_datum_integer(1)};
    while (filter.upper.integer < 3 && bzd_reader_accept(reader, "%"))
        filter.upper = blitzdb_datum_integer(filter.upper.integer + 1);
    const struct bzd_token text = bzd_reader_value(reader, bzd_reader_word(reader));
    for (int64_t i = 0; i < filter.upper.integer; i++)
        bzd_reader_expect(reader, "%");
    push_text(reader, &filter, reader->fields, text);
}

static void words(struct bzd_reader *reader) {
    size_t first = reader->count;
    do
        word(reader);
    while (is_first_dialect(reader) && skip_to_word(reader));
    bzd_reader_join(reader, first, BLITZDB_TEST_AND);
}

/**
 * Pushes the filter for a quoted phrase. Its words are not stemmed, and a match may have stop words between
 * them.
 */
static void push_quoted(struct bzd_reader *reader, struct bzd_token text) {
    const uint64_t fields = text.size > 0 ? reader->fields : bzd_reader_require_empty(reader, reader->fields);
    blitzdb_filter filter = {
        .test = BLITZDB_TEST_EQUAL, .flags = BLITZDB_FILTER_VERBATIM, .upper.kind = BLITZDB_DATUM_BYTES};
    filter.upper.bytes.data = blitzdb_search_stop_words(reader->index, &filter.upper.bytes.size);
    if ((reader->options->flags & BLITZDB_SEARCH_KEEP_STOP_WORDS) == 0)
        filter.flags |= BLITZDB_FILTER_SKIP_STOP_WORDS;
    push_text(reader, &filter, fields, text);
}

static void phrase(struct bzd_reader *reader) {
    struct bzd_token written = bzd_reader_until(reader, "\"");
    bzd_reader_expect(reader, "\"");
    push_quoted(reader, bzd_reader_unescape(reader, written));
}

/* ---- Fields ---- */

/** Reads an expression in single quotes, which the Redis OM client writes in place of parentheses. */
static void quoted_expression(struct bzd_reader *reader) {
    struct bzd_token inner = bzd_reader_until(reader, "'");
    if (!bzd_reader_expect(reader, "'"))
        return;
    const struct bzd_reader outer = *reader;
    reader->at = inner.data;
    reader->end = inner.data + inner.size;
    expression(reader);
    reader->at = bzd_reader_require(reader, reader->at == reader->end, "'") ? outer.at : outer.end;
    reader->end = outer.end;
}

static bool accept_other_word(struct bzd_reader *reader) {
    struct bzd_reader ahead = *reader;
    return bzd_reader_accept(&ahead, "|") && skip_to_word(&ahead) && bzd_reader_accept(reader, "|");
}

/** Reads the text to search for in `fields`. */
static void text_in(struct bzd_reader *reader, uint64_t fields) {
    uint64_t outer = reader->fields;
    size_t first = reader->count;
    reader->fields = fields;
    if (bzd_reader_peek(reader, "*"))
        word(reader);
    else if (bzd_reader_accept(reader, "''"))
        push_quoted(reader, bzd_token_of(""));
    else if (bzd_reader_accept(reader, "'"))
        quoted_expression(reader);
    else
        factor(reader);
    while (is_first_dialect(reader) && accept_other_word(reader))
        factor(reader);
    bzd_reader_join(reader, first, BLITZDB_TEST_OR);
    reader->fields = outer;
}

static const blitzdb_field *field_name(struct bzd_reader *reader) {
    return bzd_reader_field(reader, bzd_reader_until(reader, " :|<>=!)"));
}

static uint64_t text_bit(struct bzd_reader *reader, const blitzdb_field *field) {
    if (!bzd_reader_require_kind(reader, field, BLITZDB_FIELD_TEXT))
        return 0;
    return bzd_reader_bit(reader, field);
}

static void condition(struct bzd_reader *reader) {
    const blitzdb_field *field = field_name(reader);
    if (field == NULL)
        return;
    if (bzd_reader_peek(reader, "|")) {
        uint64_t fields = text_bit(reader, field);
        while (bzd_reader_accept(reader, "|"))
            fields |= text_bit(reader, field_name(reader));
        bzd_reader_expect(reader, ":");
        text_in(reader, fields);
    } else if (!bzd_reader_accept(reader, ":")) {
        bzd_operand_comparison(reader, field);
    } else if (bzd_reader_accept(reader, "{")) {
        bzd_operand_tags(reader, field);
    } else if (bzd_reader_accept(reader, "[")) {
        bzd_operand_bracket(reader, field);
    } else {
        text_in(reader, text_bit(reader, field));
    }
}

static void presence(struct bzd_reader *reader) {
    bzd_reader_expect(reader, "@");
    const blitzdb_field *field = field_name(reader);
    if (bzd_reader_expect(reader, ")"))
        bzd_reader_push(reader, &(blitzdb_filter){.test = BLITZDB_TEST_PRESENT, .field = field->name});
}

/* ---- And, or, not ---- */

static bool accept_lone_star(struct bzd_reader *reader) {
    struct bzd_reader ahead = *reader;
    return bzd_reader_accept(&ahead, "*") && !bzd_reader_is_in_word(&ahead) &&
           !bzd_reader_peek_adjacent(&ahead, "$") && bzd_reader_accept(reader, "*");
}

static void bare_factor(struct bzd_reader *reader) {
    size_t first = reader->count;
    if (bzd_reader_accept(reader, "@")) {
        condition(reader);
    } else if (bzd_reader_accept(reader, "(")) {
        expression(reader);
        bzd_reader_expect(reader, ")");
    } else if (bzd_reader_accept(reader, "-")) {
        factor(reader);
        bzd_reader_join(reader, first, BLITZDB_TEST_NOT);
    } else if (bzd_reader_accept(reader, "ismissing(")) {
        presence(reader);
        bzd_reader_join(reader, first, BLITZDB_TEST_NOT);
    } else if (bzd_reader_accept(reader, "\"")) {
        phrase(reader);
    } else if (accept_lone_star(reader)) {
        bzd_reader_push_empty(reader, BLITZDB_TEST_AND);
    } else if (bzd_reader_accept(reader, "%")) {
        fuzzy_word(reader);
    } else if (bzd_reader_accept(reader, "~")) {
        factor(reader);
        bzd_reader_join(reader, first, BLITZDB_TEST_OPTIONAL);
    } else {
        words(reader);
    }
}

static void factor(struct bzd_reader *reader) {
    const size_t first = reader->count;
    if (++reader->depth > BZD_QUERY_DEPTH_MAX)
        bzd_reader_fail(reader, BLITZDB_TOO_LARGE, too_deep);
    if (bzd_reader_require(reader, skip_to_factor(reader), "a term"))
        bare_factor(reader);
    bzd_reader_require(reader, bzd_operand_attributes(reader, first).size == 0,
                       "no name for a distance, because there is no vector");
    reader->depth--;
}

/** Reads parts that are joined by AND or by OR. */
static void series(struct bzd_reader *reader, uint32_t test, void (*part)(struct bzd_reader *reader)) {
    size_t first = reader->count;
    for (bool goes_on = true; goes_on;) {
        part(reader);
        goes_on = skip_to_factor(reader);
        if (test == BLITZDB_TEST_OR)
            goes_on = bzd_reader_accept(reader, "|");
    }
    bzd_reader_join(reader, first, test);
}

static void term(struct bzd_reader *reader) {
    series(reader, is_first_dialect(reader) ? BLITZDB_TEST_OR : BLITZDB_TEST_AND, factor);
}

static void expression(struct bzd_reader *reader) {
    series(reader, is_first_dialect(reader) ? BLITZDB_TEST_AND : BLITZDB_TEST_OR, term);
}

/* ---- The whole query ---- */

/** Returns the fields in which a word without a field is searched. */
static uint64_t default_fields(struct bzd_reader *reader) {
    const blitzdb_search_options *options = reader->options;
    uint64_t sorted_texts = 0;
    uint64_t named = options->text_field_count > 0 ? 0 : UINT64_MAX;
    for (size_t i = 0; i < reader->index->field_count; i++) {
        const blitzdb_field *field = &reader->index->fields[i];
        if (field->kind == BLITZDB_FIELD_TEXT && (field->flags & BLITZDB_FIELD_UNSORTED) == 0)
            sorted_texts |= UINT64_C(1) << i;
    }
    for (size_t i = 0; i < options->text_field_count; i++) {
        const blitzdb_field *field = bzd_reader_find_field(reader, bzd_token_of(options->text_fields[i]));
        if (field != NULL)
            named |= bzd_reader_bit(reader, field);
        else
            bzd_reader_fail(reader, BLITZDB_INVALID, "The option text_fields names the unknown field `%.64s`",
                            options->text_fields[i]);
    }
    return sorted_texts & named;
}

/** Copies everything that the filter can point to into the arena. Returns false after a failure. */
static bool copy_input(struct bzd_reader *reader, blitzdb_bytes given, blitzdb_index *index) {
    blitzdb_field *fields = bzd_reader_alloc(reader, index->field_count * sizeof *fields);
    if (fields == NULL || !bzd_reader_step(reader))
        return false;
    for (size_t i = 0; i < index->field_count; i++) {
        fields[i] = index->fields[i];
        fields[i].name = bzd_reader_copy(reader, bzd_token_of(fields[i].name)).data;
    }
    index->fields = fields;
    const struct bzd_token text = bzd_reader_copy(reader, bzd_token_of_bytes(given));
    reader->begin = reader->at = text.data;
    reader->end = text.data + text.size;
    return reader->status == BLITZDB_OK;
}

static bool fits_depth(const blitzdb_filter *filter, size_t levels) {
    for (size_t i = 0; i < filter->part_count; i++)
        if (levels == 1 || !fits_depth(&filter->parts[i], levels - 1))
            return false;
    return true;
}

static void finish(struct bzd_reader *reader) {
    bzd_reader_join(reader, 0, BLITZDB_TEST_AND);
    blitzdb_filter *root = bzd_reader_alloc(reader, sizeof(*root));
    if (root == NULL)
        return;
    *root = reader->stack[0];
    if (!fits_depth(root, BZD_QUERY_DEPTH_MAX))
        bzd_reader_fail(reader, BLITZDB_TOO_LARGE, too_deep);
    else if (root->test != BLITZDB_TEST_AND || root->part_count > 0)
        reader->search->filter = root;
}

static void whole_query(struct bzd_reader *reader) {
    reader->fields = default_fields(reader);
    if (skip_to_factor(reader) || reader->at < reader->end)
        expression(reader);
    if (reader->count == 0) /* There is no word to search for, so nothing is found. */
        bzd_reader_push_empty(reader, BLITZDB_TEST_OR);
    if (bzd_reader_accept(reader, "=>") && bzd_reader_expect(reader, "["))
        bzd_operand_nearest(reader);
    bzd_reader_peek(reader, ""); /* This skips blanks. */
    bzd_reader_require(reader, reader->at == reader->end, "the end of the query");
    for (size_t i = 0; i < reader->options->condition_count; i++)
        bzd_operand_condition(reader, &reader->options->conditions[i]);
    finish(reader);
}

blitzdb_status bzd_query_parse(const struct bzd_query_source *source, const blitzdb_index *index,
                               blitzdb_search **search_out) {
    const char *nothing = "";
    blitzdb_index own_index = *index;
    struct bzd_reader reader = {.env = source->env,
                                .options = source->options,
                                .error = source->error,
                                .index = &own_index,
                                .search = bzd_query_create(source->env),
                                .begin = nothing,
                                .at = nothing,
                                .end = nothing,
                                .size_bytes = source->text.size};
    if (reader.search == NULL)
        return BLITZDB_NO_MEMORY;
    if (copy_input(&reader, source->text, &own_index))
        whole_query(&reader);
    bzd_free(source->env, reader.stack);
    if (reader.status == BLITZDB_OK)
        *search_out = reader.search;
    else
        blitzdb_search_destroy(reader.search);
    return reader.status;
}
