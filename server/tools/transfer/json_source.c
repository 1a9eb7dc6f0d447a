#include "json_source.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/checksum.h>

#include "base/floating.h"
#include "base/line_reader.h"
#include "base/utf8.h"
#include "bzt_interrupt.h"
#include "file_in.h"
#include "stream_entry.h"
#include "text_encoding.h"

/* The state of the decoder. */
struct decoder {
    uint8_t *at;
    uint8_t *end;
    struct bzx_packing *elements;
    char *reason; /* what is wrong; BZX_JSON_REASON_SIZE */
};

static bool is_blank(uint8_t byte) {
    return byte == ' ' || byte == '\t' || byte == '\r';
}

static void pass_blanks(struct decoder *decoder) {
    while (decoder->at < decoder->end && is_blank(*decoder->at))
        decoder->at++;
}

/* Passes over one character, blanks around it included. */
static bool pass(struct decoder *decoder, char character) {
    pass_blanks(decoder);
    if (decoder->at == decoder->end || *decoder->at != (uint8_t)character)
        return false;
    decoder->at++;
    pass_blanks(decoder);
    return true;
}

static bool read_string(struct decoder *decoder, uint8_t **text_out, size_t *size_out) {
    size_t taken = 0;
    if (!bzx_json_string_decode(decoder->at, (size_t)(decoder->end - decoder->at), &taken, size_out))
        return false;
    *text_out = decoder->at + 1;
    decoder->at += taken;
    return true;
}

static bool read_bytes(struct decoder *decoder, bool is_base64, const void **data_out, size_t *size_out) {
    uint8_t *text = NULL;
    if (!read_string(decoder, &text, size_out))
        return false;
    *data_out = text;
    return !is_base64 || bzx_base64_decode(text, *size_out, size_out);
}

/* Appends the next digits to `*number`, and reports their count. Returns false if there are too many. */
static bool read_digits(struct decoder *decoder, int64_t *number, int *count_out) {
    const uint8_t *begin = decoder->at;
    for (; decoder->at < decoder->end && *decoder->at >= '0' && *decoder->at <= '9'; decoder->at++) {
        int digit = *decoder->at - '0';
        if (*number > (INT64_MAX - digit) / 10)
            return false;
        *number = *number * 10 + digit;
    }
    *count_out = (int)(decoder->at - begin);
    return *count_out > 0;
}

/* Parses the exponent of a number, if there is one. */
static bool read_exponent(struct decoder *decoder, int *exponent_out) {
    int64_t number = 0;
    int digits = 0;
    *exponent_out = 0;
    if (decoder->at == decoder->end || (*decoder->at | 0x20) != 'e')
        return true;
    decoder->at++;
    bool is_negative = decoder->at < decoder->end && *decoder->at == '-';
    decoder->at += decoder->at < decoder->end && (*decoder->at == '-' || *decoder->at == '+');
    if (!read_digits(decoder, &number, &digits) || number > 99)
        return false;
    *exponent_out = is_negative ? -(int)number : (int)number;
    return true;
}

/*
 * Parses a non-negative integer in any JSON form, such as 12, 12.0 or 1.2e1. Many programs store all numbers
 * as floating point, and some write them as strings.
 */
static bool read_number(struct decoder *decoder, int64_t *number_out) {
    bool is_text = decoder->at < decoder->end && *decoder->at == '"';
    decoder->at += is_text;
    const uint8_t *begin = decoder->at;
    int digits = 0, fraction = 0, scale = 0;
    *number_out = 0;
    if (!read_digits(decoder, number_out, &digits) || (*begin == '0' && digits > 1))
        return false;
    if (decoder->at < decoder->end && *decoder->at == '.') {
        decoder->at++;
        if (!read_digits(decoder, number_out, &fraction))
            return false;
    }
    if (!read_exponent(decoder, &scale))
        return false;
    for (scale -= fraction; scale < 0 && *number_out % 10 == 0; scale++)
        *number_out /= 10;
    for (; scale > 0 && *number_out <= INT64_MAX / 10; scale--)
        *number_out *= 10;
    return scale == 0 && (!is_text || (decoder->at < decoder->end && *decoder->at++ == '"'));
}

/* Skips null, which means an absent member, because programs that work with tables write every column. */
static bool pass_null(struct decoder *decoder) {
    bool is_null = decoder->end - decoder->at >= 4 && memcmp(decoder->at, "null", 4) == 0;
    decoder->at += is_null ? 4 : 0;
    return is_null;
}

/* Parses a number, or a string that holds one, such as "inf". */
static bool read_score(struct decoder *decoder, double *score_out) {
    bool is_text = pass(decoder, '"');
    struct bzs_slice text = {(const char *)decoder->at, 0};
    for (; decoder->at < decoder->end && strchr("\",} \t\r", *decoder->at) == NULL; decoder->at++)
        text.size++;
    return bzs_parse_double(text, score_out) && (!is_text || pass(decoder, '"'));
}

/*
 * Records what is wrong with a member, unless an error is already recorded. The name may contain any bytes.
 * Always returns false.
 */
static bool refuse(struct decoder *decoder, const char *what, const char *name, size_t size) {
    enum { SHOWN_MAX = 32 };
    char shown[SHOWN_MAX + 1];
    size_t count = size < SHOWN_MAX ? size : SHOWN_MAX;
    for (size_t i = 0; i < count; i++)
        shown[i] = (char)(name[i] >= ' ' && name[i] <= '~' ? name[i] : '?');
    shown[count] = '\0';
    if (decoder->reason[0] == '\0')
        (void)snprintf(decoder->reason, BZX_JSON_REASON_SIZE, "%s \"%s\"", what, shown);
    return false;
}

/* The members that an object may have, each once; combined with `|`. */
enum member { NAME = 1, VALUE = 2, EXPIRY = 4, SCORE = 8, KEYSPACE = 16 };

/* An entry or an element that is being read. */
struct object {
    const char *name; /* the JSON name of its NAME member */
    unsigned allowed, seen;
    blitzdb_element parts;
    int64_t keyspace;
    uint32_t type; /* the ::blitzdb_type of the object's VALUE member */
};

/* The name of a member in a line. */
struct label {
    struct bzs_slice text;
    enum member member; /* 0 for an unknown name */
    bool is_base64;
    uint32_t type;
};

static bool is_name(struct bzs_slice text, const char *name, const char *ending) {
    size_t size = strlen(name);
    return text.size == size + strlen(ending) && memcmp(text.data, name, size) == 0 &&
           memcmp(text.data + size, ending, text.size - size) == 0;
}

static struct label label_of(const struct object *object, struct bzs_slice text) {
    const char *const names[] = {object->name, "value", "expire_at_ms", "score", "keyspace"};
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        enum member member = (enum member)(1U << i);
        bool is_base64 = member <= VALUE && is_name(text, names[i], "_base64");
        if (is_base64 || is_name(text, names[i], ""))
            return (struct label){text, member, is_base64, BLITZDB_TYPE_STRING};
    }
    bool is_entry = (object->allowed & KEYSPACE) != 0;
    for (uint32_t type = BLITZDB_TYPE_HASH; is_entry && type <= BLITZDB_TYPE_STREAM; type++)
        if (is_name(text, blitzdb_type_name(type), ""))
            return (struct label){text, VALUE, false, type};
    return (struct label){.text = text};
}

static bool read_object(struct decoder *decoder, struct object *object);

/*
 * Parses the elements of a collection. An element contains no elements, so this function is never entered
 * recursively.
 */
static bool read_elements(struct decoder *decoder, uint32_t type) {
    unsigned more = type == BLITZDB_TYPE_HASH ? VALUE | EXPIRY : type == BLITZDB_TYPE_SORTED_SET ? SCORE : 0;
    bzx_packing_begin(decoder->elements, type);
    if (!pass(decoder, '['))
        return false;
    do {
        struct object element = {.name = bzx_json_element_name(type), .allowed = NAME | more};
        if (!read_object(decoder, &element) || bzx_packing_add(decoder->elements, &element.parts) != 0)
            return false;
    } while (pass(decoder, ','));
    return pass(decoder, ']');
}

/* The members that the parts of a stream have: ids, bytes, numbers, and the fields of an entry. */
enum { ID, LAST_ID, REMOVED_ID, GROUP, CONSUMER, ADDED, READ, SEEN, ACTIVE, DELIVERED, DELIVERIES, FIELDS };

/* A stream that is being read. The members belong to the current part, except GROUP, which carries over. */
struct stream {
    blitzdb *handle;
    unsigned seen;
    struct {
        blitzdb_stream_id id;
        const void *data;
        size_t size;
        int64_t number;
    } of[FIELDS];
};

/*
 * The fields are stored as an array of elements, in the buffer where other types store their packed elements.
 */
static bool read_fields(struct decoder *decoder) {
    struct bzx_packing *fields = decoder->elements;
    bzx_packing_begin(fields, BLITZDB_TYPE_STREAM);
    if (!pass(decoder, '['))
        return false;
    do {
        struct object field = {.name = "field", .allowed = NAME | VALUE};
        const blitzdb_element bytes = {.data = &field.parts, .size = sizeof field.parts};
        if (!read_object(decoder, &field) || bzx_packing_add(fields, &bytes) != 0)
            return false;
    } while (pass(decoder, ','));
    return pass(decoder, ']');
}

/* Accepts only the form that bzx_stream_id_text() writes. */
static bool parse_id(struct bzs_slice text, blitzdb_stream_id *id_out) {
    char again[BZX_STREAM_ID_SIZE];
    uint64_t *part = &id_out->ms;
    *id_out = (blitzdb_stream_id){0, 0};
    for (size_t i = 0; i < text.size; i++)
        if (text.data[i] == '-')
            part = &id_out->sequence;
        else
            *part = *part * 10 + (uint8_t)(text.data[i] - '0');
    return is_name(text, bzx_stream_id_text(*id_out, again).data, "");
}

static bool read_part_value(struct decoder *decoder, struct stream *stream, unsigned i, bool is_base64) {
    if ((stream->seen & 1U << i) != 0)
        return false;
    stream->seen |= 1U << i;
    if (i >= ADDED)
        return i == FIELDS ? read_fields(decoder) : read_number(decoder, &stream->of[i].number);
    return read_bytes(decoder, is_base64, &stream->of[i].data, &stream->of[i].size) &&
           (i >= GROUP ||
            parse_id((struct bzs_slice){stream->of[i].data, stream->of[i].size}, &stream->of[i].id));
}

static bool read_part_member(struct decoder *decoder, struct stream *stream) {
    static const char *const names[] = {"id",        "last_id",      "max_removed_id", "group",
                                        "consumer",  "added",        "entries_read",   "seen_ms",
                                        "active_ms", "delivered_ms", "deliveries",     "fields"};
    uint8_t *bytes = NULL;
    size_t size = 0;
    if (!read_string(decoder, &bytes, &size) || !pass(decoder, ':'))
        return false;
    if (pass_null(decoder))
        return true;
    const struct bzs_slice name = {(const char *)bytes, size};
    for (unsigned i = 0; i <= FIELDS; i++) {
        bool is_base64 = (i == GROUP || i == CONSUMER) && is_name(name, names[i], "_base64");
        if (is_base64 || is_name(name, names[i], ""))
            return read_part_value(decoder, stream, i, is_base64) ||
                   refuse(decoder, "invalid or repeated", name.data, size);
    }
    return refuse(decoder, "unknown member", name.data, size);
}

/* Adds one part to the stream. The JSON members that the part has determine its kind. */
static blitzdb_status add_part(const struct stream *part, const struct bzx_byte_buffer *fields) {
    const blitzdb_stream_options entry = {sizeof entry, BLITZDB_STREAM_GIVEN_ID, .id = part->of[ID].id};
    const blitzdb_stream_info info = {.added = (uint64_t)part->of[ADDED].number,
                                      .last_id = part->of[LAST_ID].id,
                                      .max_removed_id = part->of[REMOVED_ID].id};
    const blitzdb_stream_group group = {part->of[GROUP].data, part->of[GROUP].size, info.last_id,
                                        .entries_read = part->of[READ].number};
    const blitzdb_stream_consumer consumer = {part->of[CONSUMER].data, part->of[CONSUMER].size,
                                              part->of[SEEN].number, part->of[ACTIVE].number, 0};
    const blitzdb_stream_pending pending = {entry.id, consumer.name, consumer.name_size,
                                            part->of[DELIVERED].number,
                                            (uint64_t)part->of[DELIVERIES].number};
    if (part->seen == (1U << ID | 1U << FIELDS))
        return blitzdb_stream_add(part->handle, NULL, 0, fields->size / sizeof(blitzdb_element),
                                  (const void *)fields->data, &entry, NULL);
    if (part->seen == (1U << LAST_ID | 1U << REMOVED_ID | 1U << ADDED))
        return blitzdb_stream_set_ids(part->handle, NULL, 0, &info, 0);
    if ((part->seen & ~(1U << READ)) == (1U << GROUP | 1U << LAST_ID))
        return blitzdb_stream_create_group(part->handle, NULL, 0, &group, 0);
    if ((part->seen & ~(1U << ACTIVE)) == (1U << CONSUMER | 1U << SEEN))
        return blitzdb_stream_create_consumer(part->handle, NULL, 0, group.name, group.name_size, &consumer);
    if ((part->seen & ~(1U << CONSUMER)) == (1U << ID | 1U << DELIVERED | 1U << DELIVERIES))
        return blitzdb_stream_set_pending(part->handle, NULL, 0, group.name, group.name_size, &pending);
    return BLITZDB_INVALID;
}

static bool read_part(struct decoder *decoder, struct stream *stream) {
    *stream = (struct stream){
        stream->handle, 0, {[GROUP] = stream->of[GROUP], [READ].number = -1, [ACTIVE].number = -1}};
    if (!pass(decoder, '{'))
        return false;
    do
        if (!read_part_member(decoder, stream))
            return false;
    while (pass(decoder, ','));
    blitzdb_status status = add_part(stream, &decoder->elements->bytes);
    decoder->elements->has_failed = status == BLITZDB_NO_MEMORY;
    return status == BLITZDB_OK ? pass(decoder, '}')
                                : refuse(decoder, "a part is incomplete or out of order in", "stream", 6);
}

static bool read_stream(struct decoder *decoder) {
    blitzdb_value *value = bzx_stream_create();
    decoder->elements->has_failed = value == NULL;
    if (value == NULL)
        return false;
    struct stream stream = {.handle = blitzdb_value_handle(value)};
    bool is_read = pass(decoder, '[') && read_part(decoder, &stream);
    while (is_read && pass(decoder, ','))
        is_read = read_part(decoder, &stream);
    if (is_read)
        bzx_packing_of_stream(decoder->elements, value, 0);
    blitzdb_value_destroy(value);
    return is_read && pass(decoder, ']');
}

static bool read_value(struct decoder *decoder, struct label label, struct object *object) {
    blitzdb_element *parts = &object->parts;
    switch (label.member) {
    case NAME:
        return read_bytes(decoder, label.is_base64, &parts->data, &parts->size);
    case VALUE:
        object->type = label.type;
        if (label.type == BLITZDB_TYPE_STREAM)
            return read_stream(decoder);
        return label.type == BLITZDB_TYPE_STRING
                   ? read_bytes(decoder, label.is_base64, &parts->value, &parts->value_size)
                   : read_elements(decoder, label.type);
    case EXPIRY:
        return read_number(decoder, &parts->expire_at_ms);
    case SCORE:
        return read_score(decoder, &parts->score);
    default:
        return read_number(decoder, &object->keyspace) && object->keyspace <= UINT16_MAX;
    }
}

static bool read_member(struct decoder *decoder, struct object *object) {
    uint8_t *bytes = NULL;
    size_t size = 0;
    if (!read_string(decoder, &bytes, &size) || !pass(decoder, ':'))
        return false;
    if (pass_null(decoder))
        return true;
    struct label label = label_of(object, (struct bzs_slice){(const char *)bytes, size});
    if ((label.member & object->allowed) == 0)
        return refuse(decoder, "unknown member", label.text.data, size);
    if ((label.member & object->seen) != 0 || !read_value(decoder, label, object))
        return refuse(decoder, "invalid or repeated", label.text.data, size);
    object->seen |= label.member;
    return true;
}

static bool has_all(struct decoder *decoder, const struct object *object) {
    unsigned missing = object->allowed & ~object->seen & (NAME | VALUE | SCORE);
    const char *name = (missing & NAME) != 0 ? object->name : missing == VALUE ? "value" : "score";
    return missing == 0 || refuse(decoder, "there is no", name, strlen(name));
}

static bool read_object(struct decoder *decoder, struct object *object) {
    if (!pass(decoder, '{'))
        return false;
    do
        if (!read_member(decoder, object))
            return false;
    while (pass(decoder, ','));
    return pass(decoder, '}') && has_all(decoder, object);
}

bool bzx_json_entry_decode(uint8_t *line, size_t size, struct bzx_packing *elements,
                           struct bzx_entry *entry_out, char reason_out[BZX_JSON_REASON_SIZE]) {
    struct decoder decoder = {line + bzs_utf8_mark(line, size), line + size, elements, reason_out};
    struct object entry = {.name = "key", .allowed = NAME | VALUE | EXPIRY | KEYSPACE};
    const blitzdb_element *parts = &entry.parts;
    reason_out[0] = '\0';
    if (!read_object(&decoder, &entry) || decoder.at != decoder.end) {
        if (reason_out[0] == '\0')
            (void)snprintf(reason_out, BZX_JSON_REASON_SIZE, "not one JSON object");
        return false;
    }
    *entry_out = (struct bzx_entry){parts->data,       parts->size,         parts->value,
                                    parts->value_size, parts->expire_at_ms, (unsigned)entry.keyspace,
                                    entry.type};
    return entry.type == BLITZDB_TYPE_STRING || bzx_packing_end(elements, entry_out);
}

/* The source: one line at a time. */
struct json_source {
    struct bzx_source source;
    struct bzx_file_in in;
    struct bzs_line_reader lines;
    struct bzs_line line;
    struct bzx_failure *failure; /* the failure of the current call */
    struct bzx_packing elements;
    uint64_t number;       /* of the line that was read last */
    uint32_t before, read; /* checksum of all bytes before that line, and of it, too */
};

/* The size limit for a line that does not begin like those of `export`. A collection has no limit. */
static const size_t line_max = (size_t)4 << 30;

static ssize_t read_input(void *user, char *buffer, size_t size) {
    struct json_source *self = user;
    int first = 0;
    if (self->lines.unread_size > line_max && self->lines.unread[0] != '{')
        (void)bzx_fail(self->failure, BZX_EXIT_DAMAGED, "%s:%" PRIu64 ": the line is longer than %zu bytes",
                       self->in.name, self->number + 1, line_max);
    else if (bzx_file_in_peek(&self->in, &first, self->failure))
        return (ssize_t)bzx_file_in_copy(&self->in, buffer, size);
    return -1;
}

/* Reads the next line, without its end; `is_end_out`: there is none. */
static bool read_line(struct json_source *self, bool *is_end_out, struct bzx_failure *failure) {
    self->failure = failure;
    enum bzs_line_result result = bzs_line_reader_next(&self->lines, &self->line);
    if (result == BZS_LINE_FAILED)
        return false;
    if (result == BZS_LINE_NO_MEMORY)
        return bzx_fail_memory(failure);
    self->number++;
    self->before = self->read;
    *is_end_out = result == BZS_LINE_END;
    if (result == BZS_LINE_REFUSED)
        return bzx_fail(failure, BZX_EXIT_DAMAGED, "%s:%" PRIu64 ": %s", self->in.name, self->number,
                        self->lines.reason);
    if (*is_end_out)
        return true;
    self->read = blitzdb_crc32c(self->before, self->line.raw.data, self->line.raw.size);
    while (self->line.size > 0 && is_blank((uint8_t)self->line.text[self->line.size - 1]))
        self->line.size--;
    return true;
}

static enum bzx_step next(struct bzx_source *source, struct bzx_entry *entry_out,
                          struct bzx_failure *failure) {
    struct json_source *self = (struct json_source *)source;
    char reason[BZX_JSON_REASON_SIZE];
    bool is_end = false;
    do {
        if (!read_line(self, &is_end, failure))
            return BZX_STEP_FAILED;
        if (is_end)
            return BZX_STEP_END;
    } while (self->line.size == 0);
    if (bzx_json_entry_decode((uint8_t *)self->line.text, self->line.size, &self->elements, entry_out,
                              reason))
        return BZX_STEP_ENTRY;
    if (self->elements.has_failed)
        (void)bzx_fail_memory(failure);
    (void)bzx_fail(failure, BZX_EXIT_DAMAGED,
                   "%s: line %" PRIu64 " is not an entry as `export --format jsonl` writes it: %s",
                   self->in.name, self->number, reason);
    return BZX_STEP_FAILED;
}

/* The line that was read last is to be read again. The checksum tells whether a later run reads the same. */
static void position(const struct bzx_source *source, char text_out[BZX_POSITION_SIZE]) {
    const struct json_source *self = (const struct json_source *)source;
    (void)snprintf(text_out, BZX_POSITION_SIZE, "lines %" PRIu64 " crc32c %08" PRIx32,
                   self->number > 0 ? self->number - 1 : 0, self->before);
}

static bool seek(struct bzx_source *source, const char *text, struct bzx_failure *failure) {
    struct json_source *self = (struct json_source *)source;
    uint64_t lines = 0;
    uint32_t checksum = 0;
    bool is_end = false;
    if (sscanf(text, "lines %" SCNu64 " crc32c %" SCNx32, &lines, &checksum) != 2)
        return bzx_fail(failure, BZX_EXIT_FAILED, "the position \"%s\" is not one of JSON lines", text);
    while (self->number < lines && !is_end) {
        if (bzt_interrupted())
            return bzx_fail_stopped(failure);
        if (!read_line(self, &is_end, failure))
            return false;
    }
    if (!is_end && self->read == checksum)
        return true;
    return bzx_fail(failure, BZX_EXIT_FAILED,
                    "%s: not the lines whose import was begun; remove the state file to begin with these",
                    self->in.name);
}

static bool rewind_source(struct bzx_source *source, struct bzx_failure *failure) {
    struct json_source *self = (struct json_source *)source;
    bzs_line_reader_deinit(&self->lines);
    bzs_line_reader_init_source(&self->lines, BZS_SYNTAX_PLAIN, read_input, self);
    source->total = self->number - 1;
    self->number = self->before = self->read = 0;
    return bzx_file_in_rewind(&self->in, failure);
}

static void close_source(struct bzx_source *source) {
    struct json_source *self = (struct json_source *)source;
    bzs_line_reader_deinit(&self->lines);
    bzx_byte_buffer_deinit(&self->elements.bytes);
    bzx_file_in_close(&self->in);
    free(self);
}

struct bzx_source *bzx_json_source_open(const char *path, struct bzx_tally *tally,
                                        struct bzx_failure *failure) {
    struct json_source *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->source = (struct bzx_source){
        .next = next, .position = position, .seek = seek, .close = close_source, .tally = tally};
    bzs_line_reader_init_source(&self->lines, BZS_SYNTAX_PLAIN, read_input, self);
    if (bzx_file_in_open(&self->in, path, failure)) {
        self->source.rewind = self->in.size > 0 ? rewind_source : NULL;
        return &self->source;
    }
    close_source(&self->source);
    return NULL;
}
