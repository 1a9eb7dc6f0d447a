#include "query_text/query_reader.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/alloc.h"
#include "base/error.h"
#include "query_text/query_arena.h"

enum { SHOWN_SIZE_MAX = 64, MESSAGE_SIZE = 256 };

static int shown_size(struct bzd_token text) {
    return text.size < SHOWN_SIZE_MAX ? (int)text.size : SHOWN_SIZE_MAX;
}

static size_t offset_of(const struct bzd_reader *reader) {
    return (size_t)(reader->at - reader->begin);
}

/** Records the first failure. The hint is omitted if the option ::BLITZDB_SEARCH_SHORT_ERRORS is set. */
static void note_failure(struct bzd_reader *reader, blitzdb_status status, const char *message,
                         const char *hint) {
    const blitzdb_search_options *options = reader->options;
    if (reader->status == BLITZDB_OK) {
        bool is_short = (options->flags & BLITZDB_SEARCH_SHORT_ERRORS) != 0;
        reader->status = bzd_error_set(reader->error, status, 0, "%s%s", message, is_short ? "" : hint);
        if (options->error_offset_out != NULL)
            *options->error_offset_out = offset_of(reader);
    }
    reader->at = reader->end;
}

void bzd_reader_fail(struct bzd_reader *reader, blitzdb_status status, const char *format, ...) {
    char message[MESSAGE_SIZE];
    char hint[MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    snprintf(hint, sizeof hint, " (at offset %zu)", offset_of(reader));
    note_failure(reader, status, message, hint);
}

void bzd_reader_fail_near(struct bzd_reader *reader, const char *what, struct bzd_token near,
                          const char *expected) {
    char message[MESSAGE_SIZE];
    char hint[MESSAGE_SIZE];
    bool is_at_end = near.size == 0 && reader->at == reader->end;
    snprintf(message, sizeof message, "%s at offset %zu near %.*s", what, offset_of(reader), shown_size(near),
             near.data);
    snprintf(hint, sizeof hint, "%s (expected %s)", is_at_end ? "the end" : "", expected);
    note_failure(reader, BLITZDB_INVALID, message, hint);
}

bool bzd_reader_require(struct bzd_reader *reader, bool holds, const char *expected) {
    if (!holds)
        bzd_reader_fail_near(reader, "Syntax error",
                             (struct bzd_token){reader->at, (size_t)(reader->end - reader->at)}, expected);
    return reader->status == BLITZDB_OK;
}

void bzd_reader_fail_unsupported(struct bzd_reader *reader, struct bzd_token what) {
    bzd_reader_fail(reader, BLITZDB_UNSUPPORTED, "%.*s is not supported", shown_size(what), what.data);
}

bool bzd_reader_require_dialect(struct bzd_reader *reader) {
    if (reader->options->dialect < 2)
        bzd_reader_fail(reader, BLITZDB_INVALID, "Syntax error: parameters and vectors need DIALECT 2");
    return reader->status == BLITZDB_OK;
}

bool bzd_reader_step(struct bzd_reader *reader) {
    if (++reader->steps > BZD_QUERY_STEPS_MAX || reader->size_bytes > BZD_QUERY_SIZE_MAX)
        bzd_reader_fail(reader, BLITZDB_TOO_LARGE, "The query is too large");
    return reader->status == BLITZDB_OK;
}

static void *allocated(struct bzd_reader *reader, void *memory) {
    if (memory == NULL)
        note_failure(reader, BLITZDB_NO_MEMORY, "There is no memory left for the query", "");
    return memory;
}

void *bzd_reader_alloc(struct bzd_reader *reader, size_t size) {
    return reader->status != BLITZDB_OK ? NULL : allocated(reader, bzd_query_alloc(reader->search, size));
}

struct bzd_token bzd_reader_copy(struct bzd_reader *reader, struct bzd_token token) {
    char *copy = bzd_reader_alloc(reader, token.size + 1);
    return copy != NULL ? (struct bzd_token){memcpy(copy, token.data, token.size), token.size}
                        : bzd_token_of("");
}

/* ---- The text ---- */

static bool is_blank(char byte) {
    return (unsigned char)byte <= ' ';
}

static bool is_digit(char byte) {
    return byte >= '0' && byte <= '9';
}

static void skip_blanks(struct bzd_reader *reader) {
    while (reader->at < reader->end && is_blank(*reader->at))
        reader->at++;
}

/** Consumes one byte, together with a backslash that escapes it. */
static void advance(struct bzd_reader *reader) {
    reader->at += *reader->at == '\\' && reader->end - reader->at > 1 ? 2 : 1;
}

bool bzd_reader_peek_adjacent(const struct bzd_reader *reader, const char *symbol) {
    for (const char *at = reader->at; *symbol != '\0'; at++, symbol++)
        if (at == reader->end || *at != *symbol)
            return false;
    return true;
}

bool bzd_reader_peek(struct bzd_reader *reader, const char *symbol) {
    skip_blanks(reader);
    return bzd_reader_peek_adjacent(reader, symbol);
}

bool bzd_reader_accept(struct bzd_reader *reader, const char *symbol) {
    bool is_there = bzd_reader_peek(reader, symbol);
    reader->at += is_there ? strlen(symbol) : 0;
    return is_there;
}

bool bzd_reader_expect(struct bzd_reader *reader, const char *symbol) {
    return bzd_reader_require(reader, bzd_reader_accept(reader, symbol), symbol);
}

bool bzd_reader_is_in_word(const struct bzd_reader *reader) {
    if (reader->at == reader->end)
        return false;
    char byte = bzd_ascii_lower(*reader->at);
    return (byte >= 'a' && byte <= 'z') || is_digit(byte) || byte == '_' || byte == '\\' ||
           (unsigned char)byte >= 0x80;
}

struct bzd_token bzd_reader_word(struct bzd_reader *reader) {
    skip_blanks(reader);
    const char *begin = reader->at;
    reader->at += bzd_reader_peek_adjacent(reader, "$");
    bzd_reader_require(reader, bzd_reader_is_in_word(reader), "a word");
    while (bzd_reader_is_in_word(reader) || (reader->end - reader->at > 1 && *reader->at == '.' &&
                                             is_digit(reader->at[-1]) && is_digit(reader->at[1])))
        advance(reader);
    return (struct bzd_token){begin, (size_t)(reader->at - begin)};
}

struct bzd_token bzd_reader_until(struct bzd_reader *reader, const char *stops) {
    skip_blanks(reader);
    struct bzd_token taken = {reader->at, 0};
    while (reader->at < reader->end && strchr(stops, is_blank(*reader->at) ? ' ' : *reader->at) == NULL) {
        bool counts = !is_blank(*reader->at);
        advance(reader);
        taken.size = counts ? (size_t)(reader->at - taken.data) : taken.size;
    }
    return taken;
}

struct bzd_token bzd_reader_unescape(struct bzd_reader *reader, struct bzd_token written) {
    char *plain =
        memchr(written.data, '\\', written.size) != NULL ? bzd_reader_alloc(reader, written.size) : NULL;
    if (plain == NULL)
        return written;
    size_t size = 0;
    for (size_t i = 0; i < written.size; i++) {
        i += written.data[i] == '\\' && i + 1 < written.size;
        plain[size++] = written.data[i];
    }
    return (struct bzd_token){plain, size};
}

struct bzd_token bzd_reader_value(struct bzd_reader *reader, struct bzd_token written) {
    if (written.size == 0 || written.data[0] != '$' || !bzd_reader_require_dialect(reader))
        return bzd_reader_unescape(reader, written);
    const struct bzd_token name = {written.data + 1, written.size - 1};
    for (size_t i = 0; i < reader->options->parameter_count; i++) {
        const blitzdb_search_parameter *parameter = &reader->options->parameters[i];
        if (!bzd_token_equals(bzd_token_of_bytes(parameter->name), name))
            continue;
        reader->size_bytes += parameter->value.size;
        return bzd_reader_step(reader) ? bzd_reader_copy(reader, bzd_token_of_bytes(parameter->value))
                                       : written;
    }
    bzd_reader_fail(reader, BLITZDB_INVALID, "No such parameter `%.*s`", shown_size(name), name.data);
    return written;
}

const blitzdb_field *bzd_reader_find_field(const struct bzd_reader *reader, struct bzd_token name) {
    for (size_t i = 0; i < reader->index->field_count; i++)
        if (bzd_token_equals(name, bzd_token_of(reader->index->fields[i].name)))
            return &reader->index->fields[i];
    return NULL;
}

const blitzdb_field *bzd_reader_field(struct bzd_reader *reader, struct bzd_token name) {
    const blitzdb_field *field = bzd_reader_find_field(reader, bzd_reader_unescape(reader, name));
    if (field == NULL)
        bzd_reader_fail_near(reader, "Unknown field", name, "a field of the index");
    return bzd_reader_step(reader) ? field : NULL;
}

bool bzd_reader_require_kind(struct bzd_reader *reader, const blitzdb_field *field, uint32_t kind) {
    static const char names[][8] = {"TAG", "NUMERIC", "TEXT", "GEO", "VECTOR"};
    if (field != NULL && field->kind != kind)
        bzd_reader_fail(reader, BLITZDB_INVALID, "Expected a %s field, but `%.64s` is %s",
                        names[kind - BLITZDB_FIELD_WORD], field->name,
                        names[field->kind - BLITZDB_FIELD_WORD]);
    return reader->status == BLITZDB_OK;
}

uint64_t bzd_reader_require_empty(struct bzd_reader *reader, uint64_t fields) {
    for (size_t i = 0; i < reader->index->field_count; i++)
        if ((reader->index->fields[i].flags & BLITZDB_FIELD_INDEX_EMPTY) == 0)
            fields &= ~(UINT64_C(1) << i);
    if (fields == 0)
        bzd_reader_fail(reader, BLITZDB_INVALID,
                        "Use `INDEXEMPTY` in field creation in order to index and query for empty strings");
    return fields;
}

/* ---- Patterns ---- */

bool bzd_reader_accept_pattern(struct bzd_reader *reader, struct bzd_token *pattern_out) {
    if (!bzd_reader_accept(reader, "w'"))
        return false;
    *pattern_out = bzd_reader_until(reader, "'");
    bzd_reader_require(reader, pattern_out->size > 0, "a pattern");
    if (bzd_reader_expect(reader, "'") && pattern_out->data[0] == '$')
        *pattern_out = bzd_reader_value(reader, *pattern_out);
    return true;
}

uint32_t bzd_reader_affix_test(struct bzd_reader *reader, bool has_star_before, bool has_star_after,
                               struct bzd_token *word) {
    char *pattern = has_star_before ? bzd_reader_alloc(reader, 2 * word->size + 2) : NULL;
    if (pattern == NULL)
        return has_star_after ? BLITZDB_TEST_PREFIX : BLITZDB_TEST_EQUAL;
    size_t size = 0;
    pattern[size++] = '*';
    for (const char *at = word->data; at < word->data + word->size; at++) {
        if (*at == '*' || *at == '?' || *at == '\\')
            pattern[size++] = '\\';
        pattern[size++] = *at;
    }
    pattern[size] = '*';
    *word = (struct bzd_token){pattern, size + has_star_after};
    return BLITZDB_TEST_PATTERN;
}

/* ---- The stack ---- */

void bzd_reader_push(struct bzd_reader *reader, const blitzdb_filter *filter) {
    if (!bzd_reader_step(reader))
        return;
    if (reader->count == reader->capacity) {
        size_t capacity = reader->capacity > 0 ? 2 * reader->capacity : 8;
        blitzdb_filter *stack = bzd_realloc(reader->env, reader->stack, capacity * sizeof *filter);
        if (allocated(reader, stack) == NULL)
            return;
        reader->stack = stack;
        reader->capacity = capacity;
    }
    reader->stack[reader->count++] = *filter;
}

void bzd_reader_push_empty(struct bzd_reader *reader, uint32_t test) {
    bzd_reader_push(reader, &(blitzdb_filter){.test = test});
}

void bzd_reader_push_bytes(struct bzd_reader *reader, blitzdb_filter *filter, const blitzdb_field *field,
                           struct bzd_token bytes) {
    filter->field = field->name;
    filter->value = (blitzdb_datum){.kind = BLITZDB_DATUM_BYTES, .bytes = {bytes.data, bytes.size}};
    bzd_reader_push(reader, filter);
}

void bzd_reader_join(struct bzd_reader *reader, size_t first, uint32_t test) {
    size_t count = reader->count - first;
    if (count == 0 || (count == 1 && (test == BLITZDB_TEST_AND || test == BLITZDB_TEST_OR)))
        return;
    blitzdb_filter *parts = bzd_reader_alloc(reader, count * sizeof(*parts));
    if (parts == NULL)
        return;
    memcpy(parts, reader->stack + first, count * sizeof(*parts));
    reader->count = first;
    bzd_reader_push(reader, &(blitzdb_filter){.test = test, .parts = parts, .part_count = count});
}
