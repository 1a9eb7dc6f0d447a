#include "replica/rdb_stream.h"

#include <inttypes.h>

static size_t unparsed(const struct bzx_rdb_stream *stream) {
    return stream->window.size - stream->parsed;
}

/* Drops the finished records, whose bytes still count for the checksum, and buffers at least `size` bytes. */
static bool refill(struct bzx_rdb_stream *stream, size_t size, struct bzx_failure *failure) {
    struct bzx_byte_buffer *window = &stream->window;
    if (stream->parsed > 0) {
        stream->reader.file.crc = blitzdb_rdb_crc(stream->reader.file.crc, window->data, stream->parsed);
        window->size -= stream->parsed;
        memmove(window->data, window->data + stream->parsed, window->size);
        stream->window_offset += stream->parsed;
        stream->parsed = 0;
    }
    while (window->size < size && !stream->has_all) {
        enum bzx_step step = stream->fill(stream->user, window, failure);
        if (step == BZX_STEP_FAILED)
            return false;
        stream->has_all = step == BZX_STEP_END;
    }
    return true;
}

enum outcome { GOT_ENTRY, GOT_OTHER, GOT_END };

/* Reads the header or one record. The result is valid only if the cursor has not failed. */
static enum outcome read_record(struct bzx_rdb_stream *stream, struct bzx_entry *entry_out) {
    struct bzs_rdb_file *file = &stream->reader.file;
    const struct bzs_slice window = {stream->window.size > 0 ? (const char *)stream->window.data : "",
                                     stream->window.size};
    if (!stream->has_header) {
        bzs_rdb_file_begin(file, window);
        stream->has_header = bzs_rdb_is_good(&file->cursor);
        return GOT_OTHER;
    }
    file->begin = window.data;
    file->cursor = bzs_rdb_cursor_of(bzs_slice_from(window, stream->parsed));
    file->value_at = NULL;
    if (!bzs_rdb_file_next(file))
        return GOT_END;
    if (bzx_rdb_reader_take(&stream->reader, entry_out))
        return GOT_ENTRY;
    if (file->value_at == file->cursor.at)
        bzs_rdb_take_value(&file->cursor, file->encoding, file->version, NULL, NULL);
    return GOT_OTHER;
}

/* Confirms that the transfer ends where the RDB does. */
static bool finish(struct bzx_rdb_stream *stream, struct bzx_failure *failure) {
    if (!refill(stream, 1, failure))
        return false;
    return unparsed(stream) == 0 ||
           bzx_fail(failure, BZX_EXIT_DAMAGED, "%.300s: offset %" PRIu64 ": bytes follow the end of the RDB",
                    stream->name, stream->window_offset);
}

enum bzx_step bzx_rdb_stream_next(struct bzx_rdb_stream *stream, struct bzx_entry *entry_out,
                                  struct bzx_failure *failure) {
    const struct bzs_rdb_file *file = &stream->reader.file;
    for (;;) {
        if (unparsed(stream) < stream->wanted && !stream->has_all &&
            !refill(stream, 2 * stream->wanted, failure))
            return BZX_STEP_FAILED;
        enum outcome outcome = read_record(stream, entry_out);
        if (file->cursor.result == BZS_RDB_TRUNCATED && !stream->has_all) {
            stream->wanted = unparsed(stream) + 1;
            continue;
        }
        size_t end = (size_t)(file->cursor.at - file->begin);
        if (!bzx_rdb_check(file->cursor.result, stream->name, stream->window_offset + end, failure))
            return BZX_STEP_FAILED;
        /* If the next record has a similar size, it is then read only once. */
        stream->wanted = end - stream->parsed;
        stream->parsed = end;
        if (outcome == GOT_ENTRY)
            return BZX_STEP_ENTRY;
        if (outcome == GOT_END)
            return finish(stream, failure) ? BZX_STEP_END : BZX_STEP_FAILED;
    }
}

void bzx_rdb_stream_deinit(struct bzx_rdb_stream *stream) {
    bzx_rdb_reader_deinit(&stream->reader);
    bzx_byte_buffer_deinit(&stream->window);
}
