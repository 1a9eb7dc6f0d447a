#include "bzt_reader.h"

#include <stdlib.h>
#include <string.h>

#include "bzt_line.h"

enum { BYTES_MIN = 32, ELEMENTS_MIN = 4 };

void bzt_reader_init(struct bzt_reader *reader) {
    *reader = (struct bzt_reader){.memory_max = BZT_READER_MEMORY_MAX, .complete.type = BZT_NULL};
}

void bzt_reader_deinit(struct bzt_reader *reader) {
    for (size_t i = 0; i < reader->depth; i++) {
        bzt_reply_deinit(&reader->frames[i].reply);
        bzt_reply_destroy(reader->frames[i].attributes);
    }
    bzt_reply_deinit(&reader->complete);
    bzt_reply_destroy(reader->attributes);
    free(reader->bytes);
    bzt_reader_init(reader);
}

bool bzt_reader_is_idle(const struct bzt_reader *reader) {
    return reader->depth == 0 && reader->bytes_size == 0 && reader->text_kind == 0 &&
           reader->attributes == NULL;
}

/** Counts memory of the reply that is being read; false beyond the limit. */
static bool account(struct bzt_reader *reader, size_t size) {
    if (size > reader->memory_max - reader->memory) {
        reader->failed = BZT_READ_TOO_LARGE;
        return false;
    }
    reader->memory += size;
    return true;
}

/** Appends to the line or text that is being read; at most `total` bytes will be appended in all. */
static bool append(struct bzt_reader *reader, const char *data, size_t size, size_t total) {
    size_t needed = reader->bytes_size + size + 1;
    if (needed > reader->bytes_capacity) {
        size_t capacity = reader->bytes_capacity < BYTES_MIN ? BYTES_MIN : 2 * reader->bytes_capacity;
        capacity = capacity > total + 1 ? total + 1 : capacity;
        capacity = capacity < needed ? needed : capacity;
        if (!account(reader, capacity - reader->bytes_capacity))
            return false;
        char *bytes = realloc(reader->bytes, capacity);
        if (bytes == NULL) {
            reader->failed = BZT_READ_NO_MEMORY;
            return false;
        }
        reader->bytes = bytes;
        reader->bytes_capacity = capacity;
    }
    memcpy(reader->bytes + reader->bytes_size, data, size);
    reader->bytes_size += size;
    reader->bytes[reader->bytes_size] = '\0';
    return true;
}

/** Makes the bytes that were read the text of a reply, without those at its ends that are left out. */
static void take_text(struct bzt_reader *reader, struct bzt_reply *reply, size_t left_out, size_t size) {
    memmove(reader->bytes, reader->bytes + left_out, size);
    reader->bytes[size] = '\0';
    reply->text = reader->bytes;
    reply->size = size;
    reader->bytes = NULL;
    reader->bytes_size = 0;
    reader->bytes_capacity = 0;
}

/** Room for one more element. */
static bool grow(struct bzt_reader *reader, struct bzt_frame *frame) {
    if (frame->reply.count < frame->capacity)
        return true;
    size_t capacity = frame->capacity < ELEMENTS_MIN ? ELEMENTS_MIN : 2 * frame->capacity;
    if (capacity - frame->capacity > frame->missing)
        capacity = frame->capacity + (size_t)frame->missing;
    if (!account(reader, (capacity - frame->capacity) * sizeof(struct bzt_reply)))
        return false;
    struct bzt_reply *elements = realloc(frame->reply.elements, capacity * sizeof(struct bzt_reply));
    if (elements == NULL) {
        reader->failed = BZT_READ_NO_MEMORY;
        return false;
    }
    frame->reply.elements = elements;
    frame->capacity = capacity;
    return true;
}

/** Where the attributes for what comes next are kept. */
static struct bzt_reply **attributes_of(struct bzt_reader *reader) {
    return reader->depth > 0 ? &reader->frames[reader->depth - 1].attributes : &reader->attributes;
}

/** An attribute is complete: it waits for the reply behind it. Of two in a row the second one counts. */
static bool keep_attributes(struct bzt_reader *reader, struct bzt_reply *reply) {
    struct bzt_reply *kept = malloc(sizeof *kept);
    if (kept == NULL) {
        bzt_reply_deinit(reply);
        reader->failed = BZT_READ_NO_MEMORY;
        return false;
    }
    *kept = *reply;
    bzt_reply_destroy(*attributes_of(reader));
    *attributes_of(reader) = kept;
    return true;
}

/** A reply is complete: it goes into the aggregate it belongs to, which may thereby be complete, and so on.
 */
static void complete(struct bzt_reader *reader, struct bzt_reply reply) {
    reply.attributes = *attributes_of(reader);
    *attributes_of(reader) = NULL;
    while (reader->depth > 0) {
        struct bzt_frame *frame = &reader->frames[reader->depth - 1];
        if (!grow(reader, frame)) {
            bzt_reply_deinit(&reply);
            return;
        }
        frame->reply.elements[frame->reply.count++] = reply;
        if (--frame->missing > 0)
            return;
        reply = frame->reply;
        reader->depth--;
        if (frame->is_attribute) {
            (void)keep_attributes(reader, &reply);
            return;
        }
    }
    reader->complete = reply;
    reader->has_complete = true;
    reader->memory = 0;
}

/** An aggregate begins. Its attributes wait in the new reply. */
static void begin_aggregate(struct bzt_reader *reader, enum bzt_type type, uint64_t count) {
    bool is_attribute = reader->bytes[0] == '|';
    reader->bytes_size = 0;
    if (count == 0 && is_attribute)
        return;
    if (count == 0) {
        complete(reader, (struct bzt_reply){.type = type});
        return;
    }
    if (reader->depth == BZT_READER_DEPTH_MAX) {
        reader->failed = BZT_READ_TOO_LARGE;
        return;
    }
    struct bzt_reply *attributes = NULL;
    if (!is_attribute) {
        attributes = *attributes_of(reader);
        *attributes_of(reader) = NULL;
    }
    reader->frames[reader->depth++] = (struct bzt_frame){
        .reply = {.type = type, .attributes = attributes}, .missing = count, .is_attribute = is_attribute};
}

/** A number with an optional sign, which fills the text. */
static bool read_integer(const char *text, int64_t *number_out) {
    bool negative = *text == '-';
    if (*text == '-' || *text == '+')
        text++;
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > 19 || text[digits] != '\0')
        return false;
    uint64_t number = 0;
    for (size_t i = 0; i < digits; i++)
        number = number * 10 + (uint64_t)(text[i] - '0');
    if (number > (uint64_t)INT64_MAX + negative)
        return false;
    *number_out = negative && number > 0 ? -(int64_t)(number - 1) - 1 : (int64_t)number;
    return true;
}

static enum bzt_read_result malformed(struct bzt_reader *reader) {
    return reader->failed = BZT_READ_MALFORMED;
}

/** A double as Redis writes it: also inf, -inf and nan. */
static bool read_real(const char *text, double *real_out) {
    char *end;
    if (*text == '\0' || text[strspn(text, "+-0123456789.eEinfa")] != '\0')
        return false;
    *real_out = strtod(text, &end);
    return *end == '\0';
}

static bool is_big_number(const char *text) {
    text += *text == '-' || *text == '+';
    return *text != '\0' && text[strspn(text, "0123456789")] == '\0';
}

/** A reply of one line that has no text: integer, null, boolean. */
static void read_plain(struct bzt_reader *reader, enum bzt_type type) {
    struct bzt_reply reply = {.type = type};
    const char *text = reader->bytes + 1;
    bool fine = type == BZT_INTEGER ? read_integer(text, &reply.integer)
                : type == BZT_NULL  ? *reader->bytes != '_' || *text == '\0'
                                    : (*text == 't' || *text == 'f') && text[1] == '\0';
    if (type == BZT_BOOLEAN)
        reply.integer = *text == 't';
    reader->bytes_size = 0;
    if (fine)
        complete(reader, reply);
    else
        malformed(reader);
}

/** A reply of one line that is its text. */
static void read_text_line(struct bzt_reader *reader, enum bzt_type type) {
    struct bzt_reply reply = {.type = type};
    const char *text = reader->bytes + 1;
    if ((type == BZT_DOUBLE && !read_real(text, &reply.real)) ||
        (type == BZT_BIG_NUMBER && !is_big_number(text))) {
        malformed(reader);
        return;
    }
    take_text(reader, &reply, 1, reader->bytes_size - 1);
    complete(reader, reply);
}

/** Parses a reply that is one line. Only simple strings and errors may contain a zero byte. */
static void read_whole(struct bzt_reader *reader, enum bzt_type type) {
    bool may_hold_all = type == BZT_SIMPLE || type == BZT_ERROR;
    if (!may_hold_all && strlen(reader->bytes) != reader->bytes_size)
        malformed(reader);
    else if (bzt_type_has_text(type))
        read_text_line(reader, type);
    else
        read_plain(reader, type);
}

static void end_line(struct bzt_reader *reader) {
    reader->bytes[--reader->bytes_size] = '\0'; /* the carriage return */
    struct bzt_line line = bzt_line_read(reader->bytes, reader->bytes_size);
    switch (line.form) {
    case BZT_LINE_WHOLE:
        read_whole(reader, line.type);
        break;
    case BZT_LINE_BYTES:
        reader->text_kind = reader->bytes[0];
        reader->text_size = line.count;
        reader->bytes_size = 0;
        break;
    case BZT_LINE_ELEMENTS:
        begin_aggregate(reader, line.type, line.count);
        break;
    default:
        malformed(reader);
    }
}

/** Takes bytes up to the end of a line; which ends with both of its characters, as any server sends it. */
static size_t take_line(struct bzt_reader *reader, const char *data, size_t size) {
    const char *end = memchr(data, '\n', size);
    size_t taken = end != NULL ? (size_t)(end - data) + 1 : size;
    size_t kept = end != NULL ? taken - 1 : taken;
    if (reader->bytes_size + kept > BZT_READER_LINE_MAX) {
        reader->failed = BZT_READ_TOO_LARGE;
        return 0;
    }
    if (!append(reader, data, kept, BZT_READER_LINE_MAX) || end == NULL)
        return taken;
    if (reader->bytes_size < 2 || reader->bytes[reader->bytes_size - 1] != '\r')
        malformed(reader);
    else
        end_line(reader);
    return taken;
}

/** A text of announced size has come. */
static void end_text(struct bzt_reader *reader) {
    struct bzt_reply reply = {.type = BZT_BULK};
    size_t size = (size_t)reader->text_size;
    size_t left_out = 0;
    if (memcmp(reader->bytes + size, "\r\n", 2) != 0) {
        malformed(reader);
        return;
    }
    if (reader->text_kind == '!')
        reply.type = BZT_ERROR;
    if (reader->text_kind == '=') {
        if (reader->bytes[3] != ':') {
            malformed(reader);
            return;
        }
        reply.type = BZT_VERBATIM;
        memcpy(reply.format, reader->bytes, 3);
        left_out = 4;
    }
    reader->text_kind = 0;
    take_text(reader, &reply, left_out, size - left_out);
    complete(reader, reply);
}

static size_t take_bytes(struct bzt_reader *reader, const char *data, size_t size) {
    size_t total = (size_t)reader->text_size + 2;
    size_t missing = total - reader->bytes_size;
    size_t taken = size < missing ? size : missing;
    if (append(reader, data, taken, total) && reader->bytes_size == total)
        end_text(reader);
    return taken;
}

enum bzt_read_result bzt_reader_take(struct bzt_reader *reader, const char *data, size_t size,
                                     size_t *taken_out) {
    size_t taken = 0;
    bzt_reply_deinit(&reader->complete);
    reader->has_complete = false;
    while (taken < size && !reader->has_complete && reader->failed == BZT_READ_MORE)
        taken += reader->text_kind != 0 ? take_bytes(reader, data + taken, size - taken)
                                        : take_line(reader, data + taken, size - taken);
    *taken_out = taken;
    if (reader->failed != BZT_READ_MORE)
        return reader->failed;
    return reader->has_complete ? BZT_READ_REPLY : BZT_READ_MORE;
}

struct bzt_reply *bzt_reader_release(struct bzt_reader *reader) {
    struct bzt_reply *reply = reader->has_complete ? malloc(sizeof *reply) : NULL;
    if (reply == NULL)
        return NULL;
    *reply = reader->complete;
    reader->complete = (struct bzt_reply){.type = BZT_NULL};
    reader->has_complete = false;
    return reply;
}
