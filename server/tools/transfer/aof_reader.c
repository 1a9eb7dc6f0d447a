#include "aof_reader.h"

#include <inttypes.h>
#include <string.h>

enum { LINE_MAX_SIZE = 64 * 1024, ARGUMENTS_MAX = INT32_MAX, BULK_MAX = 1 << 29, KEEP_MAX = 1 << 20 };

/* What reading a part of a command came to. */
enum part { PART_READ, PART_MISSING, PART_FAILED };

void bzx_aof_reader_begin(struct bzx_aof_reader *reader, struct bzx_file_in *in) {
    *reader = (struct bzx_aof_reader){.in = in};
}

void bzx_aof_reader_deinit(struct bzx_aof_reader *reader) {
    bzx_byte_buffer_deinit(&reader->bytes);
    bzx_byte_buffer_deinit(&reader->argv);
}

static enum part fail_damaged(struct bzx_aof_reader *reader, const char *what, struct bzx_failure *failure) {
    (void)bzx_fail(failure, BZX_EXIT_DAMAGED, "%s: offset %" PRIu64 ": %s", reader->in->name, reader->begin,
                   what);
    return PART_FAILED;
}

/* Appends up to `size` bytes of the file to the command. */
static enum part read_bytes(struct bzx_aof_reader *reader, size_t size, struct bzx_failure *failure) {
    size_t got = 0;
    if (!bzx_file_in_read(reader->in, size, &reader->bytes, &got, failure))
        return PART_FAILED;
    return got == size ? PART_READ : PART_MISSING;
}

/* Appends a line to the command and says where in it the line begins. */
static enum part read_line(struct bzx_aof_reader *reader, size_t *begin_out, struct bzx_failure *failure) {
    *begin_out = reader->bytes.size;
    if (!bzx_file_in_line(reader->in, LINE_MAX_SIZE, &reader->bytes, failure))
        return PART_FAILED;
    bool is_whole = reader->bytes.size > *begin_out && reader->bytes.data[reader->bytes.size - 1] == '\n';
    return is_whole ? PART_READ : PART_MISSING;
}

/* Reads a line like "*3\r\n". */
static enum part read_count(struct bzx_aof_reader *reader, char kind, uint64_t max, uint64_t *count_out,
                            struct bzx_failure *failure) {
    size_t begin = 0;
    enum part part = read_line(reader, &begin, failure);
    if (part != PART_READ)
        return part;
    const uint8_t *at = reader->bytes.data + begin;
    const uint8_t *end = reader->bytes.data + reader->bytes.size - 1;
    bool is_right = end - at >= 3 && *at == (uint8_t)kind && end[-1] == '\r';
    is_right = is_right && (at[1] != '0' || end - at == 3); /* no leading zeros */
    *count_out = 0;
    for (at++; is_right && at < end - 1; at++) {
        is_right = *at >= '0' && *at <= '9';
        *count_out = *count_out * 10 + (uint64_t)(*at - '0');
        is_right = is_right && *count_out <= max;
    }
    return is_right ? PART_READ : fail_damaged(reader, "not a command in the Redis protocol", failure);
}

static enum part read_argument(struct bzx_aof_reader *reader, struct bzx_failure *failure) {
    uint64_t size = 0;
    enum part part = read_count(reader, '$', BULK_MAX, &size, failure);
    if (part != PART_READ)
        return part;
    struct bzx_aof_argument argument = {reader->bytes.size, (size_t)size};
    if (!bzx_byte_buffer_append(&reader->argv, &argument, sizeof argument)) {
        (void)bzx_fail_memory(failure);
        return PART_FAILED;
    }
    part = read_bytes(reader, (size_t)size + 2, failure);
    if (part != PART_READ)
        return part;
    if (memcmp(reader->bytes.data + reader->bytes.size - 2, "\r\n", 2) != 0)
        return fail_damaged(reader, "not a command in the Redis protocol", failure);
    reader->argc++;
    return PART_READ;
}

static enum part read_command(struct bzx_aof_reader *reader, struct bzx_failure *failure) {
    uint64_t count = 0;
    enum part part = read_count(reader, '*', ARGUMENTS_MAX, &count, failure);
    if (part == PART_READ && count == 0)
        return fail_damaged(reader, "a command without a name", failure);
    for (uint64_t i = 0; i < count && part == PART_READ; i++)
        part = read_argument(reader, failure);
    return part;
}

/* Passes over lines of time, and sees that a command begins behind them. */
static enum part pass_times(struct bzx_aof_reader *reader, struct bzx_failure *failure) {
    int byte = 0;
    for (;;) {
        size_t begin = 0;
        if (!bzx_file_in_peek(reader->in, &byte, failure))
            return PART_FAILED;
        if (byte != '#')
            break;
        enum part part = read_line(reader, &begin, failure);
        if (part != PART_READ)
            return part;
        reader->bytes.size = 0;
        reader->begin = reader->in->offset;
    }
    if (byte < 0)
        return PART_MISSING;
    return byte == '*' ? PART_READ : fail_damaged(reader, "not a command in the Redis protocol", failure);
}

enum bzx_aof_step bzx_aof_reader_next(struct bzx_aof_reader *reader, struct bzx_failure *failure) {
    bzx_byte_buffer_clear(&reader->bytes, KEEP_MAX);
    bzx_byte_buffer_clear(&reader->argv, KEEP_MAX);
    reader->argc = 0;
    reader->begin = reader->in->offset;
    enum part part = pass_times(reader, failure);
    if (part == PART_READ)
        part = read_command(reader, failure);
    if (part == PART_FAILED)
        return BZX_AOF_FAILED;
    if (part == PART_READ)
        return BZX_AOF_COMMAND;
    return reader->bytes.size == 0 ? BZX_AOF_END : BZX_AOF_TRUNCATED;
}

const char *bzx_aof_reader_argument(const struct bzx_aof_reader *reader, size_t index, size_t *size_out) {
    struct bzx_aof_argument argument;
    memcpy(&argument, reader->argv.data + index * sizeof argument, sizeof argument);
    *size_out = argument.size;
    return (const char *)reader->bytes.data + argument.begin;
}
