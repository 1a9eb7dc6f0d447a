/*
 * The library's parser calls back for each token. A line has at most five levels of nesting, apart from a
 * JSON document, and objects alternate with arrays:
 *
 *     1 the entry   2 its elements, or the parts of a stream   3 one of those   4 a part's fields   5 a field
 */
#include "json_line.h"

#include <stdio.h>
#include <string.h>

#include <blitzdb/json.h>

#include "base/floating.h"
#include "base/utf8.h"
#include "stream_entry.h"
#include "text_encoding.h"

enum level { OUTSIDE, IN_ENTRY, IN_ELEMENTS, IN_ELEMENT, IN_FIELDS, IN_FIELD };

/* The JSON members that an object may have, as flags. Each may occur only once. */
enum member { NAME = 1, VALUE = 2, EXPIRY = 4, SCORE = 8, KEYSPACE = 16 };

/* An entry or an element that is being read. */
struct object {
    const char *name; /* the JSON name of its NAME member */
    unsigned allowed, seen;
    blitzdb_element parts;
    int64_t keyspace;
    uint32_t type; /* the ::blitzdb_type of the object's VALUE member */
};

/* The JSON members that a part of a stream may have: ids, byte strings, numbers, and the fields of an
 * entry. */
enum { ID, LAST_ID, REMOVED_ID, GROUP, CONSUMER, ADDED, READ, SEEN, ACTIVE, DELIVERED, DELIVERIES, FIELDS };

/* A stream that is being read. `of` has the JSON members of the current part. Only GROUP is kept from one
 * part to the next. */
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

struct decoder {
    const char *line;
    struct bzx_packing *elements;
    char *reason; /* The error message, in a buffer of BZX_JSON_REASON_SIZE bytes. */
    enum level level;
    struct bzs_slice names[3]; /* the current member of each open object */
    bool is_empty;             /* The innermost array or object has no child yet. */
    struct object entry, element;
    blitzdb_value *value; /* holds a stream while it is read */
    struct stream stream;
    unsigned document_depth; /* the open arrays and objects of a JSON document */
    bool has_null_document;
};

/* ---- Scalars ---- */

static bool read_bytes(const blitzdb_json_value *value, bool is_base64, const void **data_out,
                       size_t *size_out) {
    /* The string lies in the line, which is writable. */
    uint8_t *text = (uint8_t *)(uintptr_t)value->data; /* NOLINT(performance-no-int-to-ptr) */
    *data_out = text;
    *size_out = value->size;
    return value->kind == BLITZDB_JSON_STRING && (!is_base64 || bzx_base64_decode(text, *size_out, size_out));
}

/* Returns true for a number or a string. Many programs write numbers as strings. */
static bool has_text(const blitzdb_json_value *value) {
    return value->kind >= BLITZDB_JSON_INTEGER && value->kind <= BLITZDB_JSON_STRING;
}

static bool is_strict_number(const blitzdb_json_value *value) {
    return has_text(value) && value->size > 0 &&
           blitzdb_json_parse(value->data, value->size, NULL, NULL, NULL, NULL) == BLITZDB_OK;
}

/* Appends the digits at `*at` to `*number`, and returns their count, or -1 if there are too many. */
static int64_t read_digits(const char **at, const char *end, int64_t *number) {
    const char *begin = *at;
    for (; *at < end && **at >= '0' && **at <= '9'; ++*at)
        if (__builtin_mul_overflow(*number, 10, number) ||
            __builtin_add_overflow(*number, **at - '0', number))
            return -1;
    return *at - begin;
}

/*
 * Reads a non-negative integer in any JSON form, such as 12, 12.0 or 1.2e1, because many programs store all
 * numbers as floating point. The digits are used, because a double would round them.
 */
static bool read_number(const blitzdb_json_value *value, int64_t *number_out) {
    if (value->kind == BLITZDB_JSON_INTEGER && value->data[0] > '0') {
        *number_out = value->integer;
        return true;
    }
    if (!is_strict_number(value))
        return false;
    const char *at = value->data, *end = at + value->size;
    int64_t fraction = 0, scale = 0;
    *number_out = 0;
    if (read_digits(&at, end, number_out) <= 0)
        return false;
    if (at < end && *at == '.') {
        at++;
        fraction = read_digits(&at, end, number_out);
    }
    if (at < end && (*at | 0x20) == 'e') {
        const bool is_negative = at[1] == '-';
        at += 1 + (is_negative || at[1] == '+');
        if (read_digits(&at, end, &scale) <= 0 || scale > 99)
            return false;
        scale = is_negative ? -scale : scale;
    }
    for (scale -= fraction; scale < 0 && *number_out % 10 == 0; scale++)
        *number_out /= 10;
    for (; scale > 0 && *number_out <= INT64_MAX / 10; scale--)
        *number_out *= 10;
    return fraction >= 0 && scale == 0 && at == end;
}

/* ---- Names ---- */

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
    for (uint32_t type = BLITZDB_TYPE_HASH; is_entry && type <= BLITZDB_TYPE_JSON; type++)
        if (is_name(text, bzx_json_type_name(type), ""))
            return (struct label){text, VALUE, false, type};
    return (struct label){.text = text};
}

/* ---- Streams ---- */

/* Parses a stream id. It accepts only the form that bzx_stream_id_text() writes. */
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

static bool read_part_value(struct decoder *decoder, const blitzdb_json_value *value, unsigned i,
                            bool is_base64) {
    struct stream *stream = &decoder->stream;
    if ((stream->seen & 1U << i) != 0)
        return false;
    stream->seen |= 1U << i;
    if (i == FIELDS) { /* The fields are collected as an array in the buffer that packs other types. */
        bzx_packing_begin(decoder->elements, BLITZDB_TYPE_STREAM);
        return value->kind == BLITZDB_JSON_ARRAY;
    }
    if (i >= ADDED)
        return read_number(value, &stream->of[i].number);
    return read_bytes(value, is_base64, &stream->of[i].data, &stream->of[i].size) &&
           (i >= GROUP ||
            parse_id((struct bzs_slice){stream->of[i].data, stream->of[i].size}, &stream->of[i].id));
}

static bool read_part_member(struct decoder *decoder, struct bzs_slice name,
                             const blitzdb_json_value *value) {
    static const char *const names[] = {"id",        "last_id",      "max_removed_id", "group",
                                        "consumer",  "added",        "entries_read",   "seen_ms",
                                        "active_ms", "delivered_ms", "deliveries",     "fields"};
    for (unsigned i = 0; i <= FIELDS; i++) {
        bool is_base64 = (i == GROUP || i == CONSUMER) && is_name(name, names[i], "_base64");
        if (is_base64 || is_name(name, names[i], ""))
            return read_part_value(decoder, value, i, is_base64);
    }
    return refuse(decoder, "unknown member", name.data, name.size);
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

static bool end_part(struct decoder *decoder) {
    blitzdb_status status = add_part(&decoder->stream, &decoder->elements->bytes);
    decoder->elements->has_failed = status == BLITZDB_NO_MEMORY;
    return status == BLITZDB_OK || refuse(decoder, "a part is incomplete or out of order in", "stream", 6);
}

static bool begin_stream(struct decoder *decoder) {
    decoder->value = bzx_stream_create();
    decoder->elements->has_failed = decoder->value == NULL;
    decoder->stream.handle = decoder->value != NULL ? blitzdb_value_handle(decoder->value) : NULL;
    return decoder->value != NULL;
}

/* ---- JSON documents ---- */

/*
 * Appends a token to the copy of a document. The copy is needed because the parser overwrites the strings of
 * the line.
 */
static bool copy_token(struct decoder *decoder, const blitzdb_json_value *value) {
    struct bzx_byte_buffer *out = &decoder->elements->bytes;
    const bool is_first = out->size == 0 || strchr("[{:", out->data[out->size - 1]) != NULL;
    bool is_copied = is_first || value->kind == BLITZDB_JSON_END || bzx_byte_buffer_append(out, ",", 1);
    if (value->kind == BLITZDB_JSON_STRING || value->kind == BLITZDB_JSON_NAME)
        is_copied = is_copied && bzx_json_string_encode(out, value->data, value->size) &&
                    bzx_byte_buffer_append(out, ":", value->kind == BLITZDB_JSON_NAME);
    else if (has_text(value))
        is_copied = is_copied && bzx_byte_buffer_append(out, value->data, value->size);
    else
        is_copied = is_copied && bzx_byte_buffer_append(out, decoder->line + value->index, value->count);
    decoder->document_depth += value->kind == BLITZDB_JSON_ARRAY || value->kind == BLITZDB_JSON_OBJECT;
    decoder->document_depth -= value->kind == BLITZDB_JSON_END;
    decoder->elements->has_failed = !is_copied;
    return is_copied && (!has_text(value) || value->kind == BLITZDB_JSON_STRING || is_strict_number(value));
}

/* ---- Objects and arrays ---- */

static bool read_value(struct decoder *decoder, struct label label, struct object *object,
                       const blitzdb_json_value *value) {
    blitzdb_element *parts = &object->parts;
    switch (label.member) {
    case NAME:
        return read_bytes(value, label.is_base64, &parts->data, &parts->size);
    case VALUE:
        object->type = label.type;
        if (label.type == BLITZDB_TYPE_STRING)
            return read_bytes(value, label.is_base64, &parts->value, &parts->value_size);
        bzx_packing_begin(decoder->elements, label.type);
        if (label.type == BLITZDB_TYPE_JSON)
            return copy_token(decoder, value);
        return value->kind == BLITZDB_JSON_ARRAY &&
               (label.type != BLITZDB_TYPE_STREAM || begin_stream(decoder));
    case EXPIRY:
        return read_number(value, &parts->expire_at_ms);
    case SCORE:
        return has_text(value) &&
               bzs_parse_double((struct bzs_slice){value->data, value->size}, &parts->score);
    default:
        return read_number(value, &object->keyspace) && object->keyspace <= UINT16_MAX;
    }
}

static bool is_in_part(const struct decoder *decoder) {
    return decoder->level == IN_ELEMENT && decoder->entry.type == BLITZDB_TYPE_STREAM;
}

static struct object *current_object(struct decoder *decoder) {
    return decoder->level == IN_ENTRY ? &decoder->entry : &decoder->element;
}

/*
 * Reads a member. A null counts as an absent member, because programs that work with tables write every
 * column.
 */
static bool read_member(struct decoder *decoder, const blitzdb_json_value *value) {
    const struct bzs_slice name = decoder->names[decoder->level / 2];
    struct object *object = current_object(decoder);
    if (value->kind == BLITZDB_JSON_NULL) {
        decoder->has_null_document |= decoder->level == IN_ENTRY && is_name(name, "json", "");
        return true;
    }
    if (is_in_part(decoder))
        return read_part_member(decoder, name, value);
    const struct label label = label_of(object, name);
    if ((label.member & object->allowed) == 0)
        return refuse(decoder, "unknown member", name.data, name.size);
    const bool is_repeated = (label.member & object->seen) != 0;
    object->seen |= label.member;
    return !is_repeated && read_value(decoder, label, object, value);
}

/* Prepares for an object in the array of the current level. */
static void begin_object(struct decoder *decoder) {
    const uint32_t type = decoder->level == IN_FIELDS ? BLITZDB_TYPE_HASH : decoder->entry.type;
    const unsigned more = decoder->level == IN_FIELDS       ? VALUE
                          : type == BLITZDB_TYPE_HASH       ? VALUE | EXPIRY
                          : type == BLITZDB_TYPE_SORTED_SET ? SCORE
                                                            : 0;
    struct stream *stream = &decoder->stream;
    if (type == BLITZDB_TYPE_STREAM)
        *stream = (struct stream){
            stream->handle, 0, {[GROUP] = stream->of[GROUP], [READ].number = -1, [ACTIVE].number = -1}};
    else
        decoder->element = (struct object){.name = bzx_json_element_name(type), .allowed = NAME | more};
}

static bool has_all(struct decoder *decoder, const struct object *object) {
    unsigned missing = object->allowed & ~object->seen & (NAME | VALUE | SCORE);
    const char *name = (missing & NAME) != 0 ? object->name : missing == VALUE ? "value" : "score";
    return missing == 0 || refuse(decoder, "there is no", name, strlen(name));
}

/* Ends the innermost array or object. */
static bool end_level(struct decoder *decoder) {
    struct object *object = current_object(decoder);
    const blitzdb_element field = {.data = &object->parts, .size = sizeof object->parts};
    if (decoder->level == IN_ELEMENTS && decoder->value != NULL && !decoder->is_empty)
        bzx_packing_of_stream(decoder->elements, decoder->value, 0);
    if (decoder->level % 2 == 0)
        return !decoder->is_empty;
    if (is_in_part(decoder))
        return end_part(decoder);
    if (decoder->level != IN_ENTRY)
        return has_all(decoder, object) &&
               bzx_packing_add(decoder->elements, decoder->level == IN_FIELD ? &field : &object->parts) == 0;
    if (decoder->has_null_document && (object->seen & VALUE) == 0) {
        object->seen |= VALUE;
        object->type = BLITZDB_TYPE_JSON;
        bzx_packing_begin(decoder->elements, object->type);
        (void)bzx_packing_add(decoder->elements, &(blitzdb_element){.data = "null", .size = 4});
    }
    return has_all(decoder, object);
}

static bool read_token(struct decoder *decoder, const blitzdb_json_value *value) {
    bool is_read = true;
    if (decoder->document_depth > 0)
        return copy_token(decoder, value);
    if (value->kind == BLITZDB_JSON_NAME) {
        decoder->names[decoder->level / 2] = (struct bzs_slice){value->data, value->size};
    } else if (value->kind == BLITZDB_JSON_END) {
        is_read = end_level(decoder);
        decoder->level--;
    } else if (decoder->level % 2 == 0) {
        begin_object(decoder);
        is_read = value->kind == BLITZDB_JSON_OBJECT;
    } else {
        is_read = read_member(decoder, value);
    }
    decoder->is_empty = value->kind == BLITZDB_JSON_ARRAY || value->kind == BLITZDB_JSON_OBJECT;
    if (is_read && decoder->is_empty && decoder->document_depth == 0)
        decoder->level++;
    return is_read;
}

static int see_token(void *user, const blitzdb_json_value *value) {
    struct decoder *decoder = user;
    if (read_token(decoder, value))
        return 0;
    if (decoder->level != OUTSIDE) {
        const struct bzs_slice name = decoder->names[(decoder->level - 1) / 2];
        (void)refuse(decoder, "invalid or repeated", name.data, name.size);
    }
    return 1;
}

bool bzx_json_entry_decode(uint8_t *line, size_t size, struct bzx_packing *elements,
                           struct bzx_entry *entry_out, char reason_out[BZX_JSON_REASON_SIZE]) {
    const size_t mark = bzs_utf8_mark(line, size);
    /* Some programs write an infinite score as a bare word. Every other number is checked when it is read. */
    const blitzdb_json_parser parser = {sizeof parser, BLITZDB_JSON_ANY_NUMBERS, BLITZDB_JSON_DEPTH_MAX + 1,
                                        (char *)line + mark};
    struct decoder decoder = {parser.scratch, elements, reason_out,
                              .entry = {.name = "key", .allowed = NAME | VALUE | EXPIRY | KEYSPACE}};
    blitzdb_json_error error;
    reason_out[0] = '\0';
    blitzdb_status status =
        blitzdb_json_parse(decoder.line, size - mark, &parser, see_token, &decoder, &error);
    blitzdb_value_destroy(decoder.value);
    if (status == BLITZDB_INVALID)
        (void)snprintf(reason_out, BZX_JSON_REASON_SIZE, "%s at column %zu", error.message,
                       mark + error.offset + 1);
    else if (status != BLITZDB_OK && reason_out[0] == '\0')
        (void)snprintf(reason_out, BZX_JSON_REASON_SIZE, "not one JSON object");
    if (status != BLITZDB_OK)
        return false;
    const struct object *entry = &decoder.entry;
    const blitzdb_element *parts = &entry->parts;
    *entry_out = (struct bzx_entry){parts->data,       parts->size,         parts->value,
                                    parts->value_size, parts->expire_at_ms, (unsigned)entry->keyspace,
                                    entry->type};
    return entry->type == BLITZDB_TYPE_STRING || bzx_packing_end(elements, entry_out);
}
