#include "query_text/query_reader.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/grow.h"

enum { SHOWN_SIZE_MAX = 64 };

static int shown_size(struct bzs_slice text) {
    return text.size < SHOWN_SIZE_MAX ? (int)text.size : SHOWN_SIZE_MAX;
}

void bzs_reader_fail(struct bzs_reader *reader, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    if (!reader->has_failed)
        vsnprintf(reader->query->error, sizeof(reader->query->error), format, arguments);
    va_end(arguments);
    reader->has_failed = true;
    reader->at = reader->end;
}

void bzs_reader_fail_near(struct bzs_reader *reader, const char *what, struct bzs_slice near) {
    bzs_reader_fail(reader, "%s at offset %td near %.*s", what, reader->at - reader->source->text.data,
                    shown_size(near), near.data);
}

bool bzs_reader_require(struct bzs_reader *reader, bool holds) {
    if (!holds)
        bzs_reader_fail_near(reader, "Syntax error",
                             (struct bzs_slice){reader->at, (size_t)(reader->end - reader->at)});
    return !reader->has_failed;
}

void bzs_reader_lack(struct bzs_reader *reader, struct bzs_slice what) {
    bzs_reader_fail(reader, BZS_QUERY_LACKS, shown_size(what), what.data);
}

bool bzs_reader_require_dialect(struct bzs_reader *reader) {
    if (reader->source->dialect < 2)
        bzs_reader_fail(reader, "Syntax error: parameters and vectors need DIALECT 2");
    return !reader->has_failed;
}

bool bzs_reader_step(struct bzs_reader *reader) {
    if (++reader->steps > BZS_QUERY_STEPS_MAX || reader->size_bytes > BZS_QUERY_SIZE_MAX)
        bzs_reader_fail(reader, "ERR The query is too large");
    return !reader->has_failed;
}

static void *allocated(struct bzs_reader *reader, void *memory) {
    if (memory == NULL)
        bzs_reader_fail(reader, "OOM the system has no memory left for this command");
    return memory;
}

void *bzs_reader_take(struct bzs_reader *reader, size_t size) {
    return reader->has_failed ? NULL : allocated(reader, bzs_pile_take(reader->pile, size, 1));
}

/* ---- The text ---- */

static bool is_blank(char byte) {
    return (unsigned char)byte <= ' ';
}

static bool is_digit(char byte) {
    return byte >= '0' && byte <= '9';
}

static void skip_blanks(struct bzs_reader *reader) {
    while (reader->at < reader->end && is_blank(*reader->at))
        reader->at++;
}

/** Takes a byte, with the backslash before it. */
static void advance(struct bzs_reader *reader) {
    reader->at += *reader->at == '\\' && reader->end - reader->at > 1 ? 2 : 1;
}

bool bzs_reader_touches(const struct bzs_reader *reader, const char *sign) {
    for (const char *at = reader->at; *sign != '\0'; at++, sign++)
        if (at == reader->end || *at != *sign)
            return false;
    return true;
}

bool bzs_reader_sees(struct bzs_reader *reader, const char *sign) {
    skip_blanks(reader);
    return bzs_reader_touches(reader, sign);
}

bool bzs_reader_accept(struct bzs_reader *reader, const char *sign) {
    bool is_there = bzs_reader_sees(reader, sign);
    reader->at += is_there ? strlen(sign) : 0;
    return is_there;
}

bool bzs_reader_expect(struct bzs_reader *reader, const char *sign) {
    return bzs_reader_require(reader, bzs_reader_accept(reader, sign));
}

bool bzs_reader_is_in_word(const struct bzs_reader *reader) {
    if (reader->at == reader->end)
        return false;
    char byte = bzs_lower(*reader->at);
    return (byte >= 'a' && byte <= 'z') || is_digit(byte) || byte == '_' || byte == '\\' ||
           (unsigned char)byte >= 0x80;
}

struct bzs_slice bzs_reader_word(struct bzs_reader *reader) {
    skip_blanks(reader);
    const char *begin = reader->at;
    reader->at += bzs_reader_touches(reader, "$");
    bzs_reader_require(reader, bzs_reader_is_in_word(reader));
    while (bzs_reader_is_in_word(reader) || (reader->end - reader->at > 1 && *reader->at == '.' &&
                                             is_digit(reader->at[-1]) && is_digit(reader->at[1])))
        advance(reader);
    return (struct bzs_slice){begin, (size_t)(reader->at - begin)};
}

struct bzs_slice bzs_reader_until(struct bzs_reader *reader, const char *stops) {
    skip_blanks(reader);
    struct bzs_slice taken = {reader->at, 0};
    while (reader->at < reader->end && strchr(stops, is_blank(*reader->at) ? ' ' : *reader->at) == NULL) {
        bool counts = !is_blank(*reader->at);
        advance(reader);
        taken.size = counts ? (size_t)(reader->at - taken.data) : taken.size;
    }
    return taken;
}

struct bzs_slice bzs_reader_unescape(struct bzs_reader *reader, struct bzs_slice written) {
    char *plain =
        memchr(written.data, '\\', written.size) != NULL ? bzs_reader_take(reader, written.size) : NULL;
    if (plain == NULL)
        return written;
    size_t size = 0;
    for (size_t i = 0; i < written.size; i++) {
        i += written.data[i] == '\\' && i + 1 < written.size;
        plain[size++] = written.data[i];
    }
    return (struct bzs_slice){plain, size};
}

struct bzs_slice bzs_reader_value(struct bzs_reader *reader, struct bzs_slice written) {
    const struct bzs_query_source *source = reader->source;
    if (written.size == 0 || written.data[0] != '$' || !bzs_reader_require_dialect(reader))
        return bzs_reader_unescape(reader, written);
    struct bzs_slice name = bzs_slice_from(written, 1);
    for (size_t i = 0; i + 1 < source->param_count; i += 2)
        if (bzs_slice_equals(source->params[i], name)) {
            reader->size_bytes += source->params[i + 1].size;
            return bzs_reader_step(reader) ? source->params[i + 1] : written;
        }
    bzs_reader_fail(reader, "No such parameter `%.*s`", shown_size(name), name.data);
    return written;
}

const blitzdb_field *bzs_reader_field(struct bzs_reader *reader, struct bzs_slice name) {
    const blitzdb_field *field = bzs_schema_field(reader->source->index, bzs_reader_unescape(reader, name));
    if (field == NULL)
        bzs_reader_fail_near(reader, "Unknown field", name);
    return bzs_reader_step(reader) ? field : NULL;
}

bool bzs_reader_require_kind(struct bzs_reader *reader, const blitzdb_field *field, uint32_t kind) {
    if (field != NULL && field->kind != kind)
        bzs_reader_fail(reader, "Expected a %s field, but `%.64s` is %s", bzs_schema_kind_name(kind),
                        field->name, bzs_schema_kind_name(field->kind));
    return !reader->has_failed;
}

/* ---- The stack ---- */

void bzs_reader_push(struct bzs_reader *reader, blitzdb_filter filter) {
    if (!bzs_reader_step(reader))
        return;
    blitzdb_filter *stack =
        allocated(reader, bzs_grow(reader->stack, reader->count, &reader->capacity, sizeof(filter)));
    if (stack == NULL)
        return;
    reader->stack = stack;
    stack[reader->count++] = filter;
}

void bzs_reader_push_bytes(struct bzs_reader *reader, uint32_t test, const blitzdb_field *field,
                           struct bzs_slice bytes) {
    const blitzdb_datum value = {.kind = BLITZDB_DATUM_BYTES, .bytes = {bytes.data, bytes.size}};
    bzs_reader_push(reader, (blitzdb_filter){.test = test, .field = field->name, .value = value});
}

void bzs_reader_join(struct bzs_reader *reader, size_t first, uint32_t test) {
    size_t count = reader->count - first;
    if (count == 0 || (count == 1 && test != BLITZDB_TEST_NOT))
        return;
    blitzdb_filter *parts = bzs_reader_take(reader, count * sizeof(*parts));
    if (parts == NULL)
        return;
    memcpy(parts, reader->stack + first, count * sizeof(*parts));
    reader->count = first;
    bzs_reader_push(reader, (blitzdb_filter){.test = test, .parts = parts, .part_count = count});
}
