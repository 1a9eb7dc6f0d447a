#include "json_source.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/checksum.h>

#include "base/line_reader.h"
#include "bzt_interrupt.h"
#include "file_in.h"

static bool is_blank(uint8_t byte) {
    return byte == ' ' || byte == '\t' || byte == '\r';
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
    const bool has_line_feed = memchr(self->line.raw.data, '\n', self->line.raw.size) != NULL;
    (void)bzx_fail(failure, BZX_EXIT_DAMAGED,
                   "%s: line %" PRIu64 " is not an entry as `export --format jsonl` writes it: %s%s",
                   self->in.name, self->number, reason,
                   has_line_feed ? "" : "; the input ends there, so it may be cut off");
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
