#include "benchmark_reply.h"

#include <stdlib.h>
#include <string.h>

#include "bzt_line.h"

void reply_reader_init(struct reply_reader *reader, const struct settings *settings,
                       struct reply_counts *counts, value_handler *handler, void *user) {
    *reader = (struct reply_reader){.counts = counts, .handler = handler, .user = user, .elements = 1};
    reader->memcached = settings->protocol == PROTOCOL_MEMCACHED;
    reader->keys = settings->mget;
}

static void note_error(struct reply_reader *reader, const char *text, size_t size) {
    struct reply_counts *counts = reader->counts;
    if (counts->errors++ > 0)
        return;
    if (size >= sizeof counts->error)
        size = sizeof counts->error - 1;
    memcpy(counts->error, text, size);
    counts->error[size] = '\0';
}

static void end_element(struct reply_reader *reader) {
    reader->index++;
    if (--reader->elements > 0)
        return;
    reader->replies++;
    reader->elements = 1;
    reader->index = 0;
}

static void hand_over(struct reply_reader *reader, const char *data, size_t size) {
    if (reader->handler == NULL || reader->is_error)
        return;
    struct value_part part = {
        .index = reader->index, .size = reader->value_size, .part = data, .part_size = size};
    part.key = reader->memcached ? reader->line + strlen("VALUE ") : NULL;
    part.offset = reader->value_size + 2 - reader->value_left;
    reader->handler(reader->user, &part);
}

static void begin_value(struct reply_reader *reader, uint64_t size) {
    reader->value_size = size;
    reader->value_left = size + 2;
    reader->in_value = true;
    if (size == 0 && reader->is_error)
        note_error(reader, "", 0);
    else if (size == 0)
        hand_over(reader, "", 0);
}

/** Takes a part of a value; the line end behind it is not looked at. */
static size_t take_value(struct reply_reader *reader, const char *data, size_t size) {
    size_t taken = size < reader->value_left ? size : (size_t)reader->value_left;
    uint64_t content = reader->value_left > 2 ? reader->value_left - 2 : 0;
    size_t part = taken < content ? taken : (size_t)content;
    if (part > 0)
        hand_over(reader, data, part);
    if (part > 0 && reader->is_error && reader->value_left == reader->value_size + 2)
        note_error(reader, data, part);
    reader->value_left -= taken;
    if (reader->value_left > 0)
        return taken;
    reader->in_value = false;
    if (reader->memcached)
        reader->index++;
    else
        end_element(reader);
    return taken;
}

static void end_resp_line(struct reply_reader *reader, const char *text, size_t size) {
    struct bzt_line line = bzt_line_read(text, size);
    /* Attributes and pushes are not part of the requested reply. */
    bool is_before = *text == '|' || *text == '>';
    reader->is_error = line.type == BZT_ERROR;
    if (line.form == BZT_LINE_BYTES) {
        begin_value(reader, line.count);
    } else if (line.form == BZT_LINE_ELEMENTS && (is_before || line.count > 0)) {
        reader->elements += is_before ? line.count : line.count - 1;
    } else if (line.form == BZT_LINE_WRONG) {
        reader->broken = true;
    } else {
        if (reader->is_error)
            note_error(reader, text + 1, size - 1);
        reader->counts->misses += line.type == BZT_NULL;
        end_element(reader);
    }
}

static bool begins_with(const char *line, const char *word) {
    return strncmp(line, word, strlen(word)) == 0;
}

/** "VALUE key flags size" */
static void begin_memcached_value(struct reply_reader *reader) {
    char *end;
    const char *at = strchr(reader->line + strlen("VALUE "), ' ');
    at = at != NULL ? strchr(at + 1, ' ') : NULL;
    unsigned long long size = at != NULL ? strtoull(at + 1, &end, 10) : 0;
    if (at == NULL || at[1] < '0' || at[1] > '9' || (*end != '\0' && *end != ' ') || size > SIZE_MAX / 4)
        reader->broken = true;
    else
        begin_value(reader, size);
}

static void end_memcached_line(struct reply_reader *reader) {
    const char *line = reader->line;
    if (begins_with(line, "VALUE ")) {
        begin_memcached_value(reader);
        return;
    }
    if (strcmp(line, "END") == 0)
        reader->counts->misses += reader->keys - reader->index;
    else if (strcmp(line, "NOT_FOUND") == 0)
        reader->counts->misses++;
    else if (begins_with(line, "ERROR") || begins_with(line, "CLIENT_ERROR") ||
             begins_with(line, "SERVER_ERROR") || strcmp(line, "NOT_STORED") == 0)
        note_error(reader, line, reader->line_size);
    else if (strcmp(line, "STORED") != 0 && !begins_with(line, "VERSION ") &&
             (line[0] < '0' || line[0] > '9'))
        reader->broken = true;
    if (!reader->broken)
        end_element(reader);
}

/** Stores as much of a partial line as fits. */
static void keep(struct reply_reader *reader, const char *data, size_t size) {
    size_t room = sizeof reader->line - 1 - reader->line_size;
    size_t kept = size < room ? size : room;
    memcpy(reader->line + reader->line_size, data, kept);
    reader->line_size += kept;
    reader->line[reader->line_size] = '\0';
}

/** Consumes a line or a part of one. A line that arrived complete is parsed in place. */
static size_t take_line(struct reply_reader *reader, const char *data, size_t size) {
    const char *newline = memchr(data, '\n', size);
    size_t part = newline != NULL ? (size_t)(newline - data) : size;
    bool is_kept = newline == NULL || reader->line_size > 0 || reader->memcached;
    if (is_kept)
        keep(reader, data, part);
    if (newline == NULL)
        return size;
    const char *line = is_kept ? reader->line : data;
    size_t line_size = is_kept ? reader->line_size : part;
    if (line_size > 0 && line[line_size - 1] == '\r')
        line_size--;
    reader->is_error = false;
    if (reader->memcached) {
        reader->line[reader->line_size = line_size] = '\0';
        end_memcached_line(reader);
    } else {
        end_resp_line(reader, line, line_size);
    }
    // A broken reader keeps the line to be shown.
    if (!reader->broken)
        reader->line_size = 0;
    else if (!is_kept)
        keep(reader, line, line_size);
    return part + 1;
}

size_t reply_reader_take(struct reply_reader *reader, const char *data, size_t size) {
    uint64_t replies = reader->replies;
    size_t taken = 0;
    while (taken < size && reader->replies == replies && !reader->broken)
        if (reader->in_value)
            taken += take_value(reader, data + taken, size - taken);
        else
            taken += take_line(reader, data + taken, size - taken);
    return taken;
}
