#include "dump_writer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/clock.h"
#include <blitzdb/checksum.h>

#include "base/byte_order.h"
#include "dump_format.h"
#include "varint.h"

bool bzx_dump_writer_begin(struct bzx_dump_writer *writer, struct bzx_file_out *out, const uint8_t id[8],
                           int64_t now_ms, struct bzx_failure *failure) {
    *writer = (struct bzx_dump_writer){.out = out};
    memcpy(writer->id, id, sizeof writer->id);
    uint8_t header[BZX_DUMP_HEADER_SIZE];
    memcpy(header, BZX_DUMP_MAGIC, 8);
    bzs_put_u32(header + 8, BZX_DUMP_VERSION);
    memcpy(header + 16, id, 8);
    bzs_put_u64(header + 24, (uint64_t)now_ms);
    bzs_put_u32(header + 12, blitzdb_crc32c(0, header + 16, 16));
    return bzx_file_out_write(out, header, sizeof header, failure);
}

/* Writes one block. `entries` is the count for its header. */
static bool write_piece(struct bzx_dump_writer *writer, const uint8_t *payload, size_t size, uint32_t entries,
                        struct bzx_failure *failure) {
    uint8_t header[BZX_DUMP_BLOCK_HEADER_SIZE];
    bzs_put_u32(header + 4, blitzdb_crc32c(0, payload, size));
    bzs_put_u32(header + 8, (uint32_t)size);
    bzs_put_u32(header + 12, writer->block++);
    bzs_put_u32(header + 16, entries);
    uint32_t seed = blitzdb_crc32c(0, writer->id, sizeof writer->id);
    bzs_put_u32(header, blitzdb_crc32c(seed, header + 4, sizeof header - 4));
    return bzx_file_out_write(writer->out, header, sizeof header, failure) &&
           bzx_file_out_write(writer->out, payload, size, failure);
}

/* Writes the payload, in several blocks if it is too large for one. */
static bool write_block(struct bzx_dump_writer *writer, uint32_t entries, struct bzx_failure *failure) {
    struct bzx_byte_buffer *payload = &writer->payload;
    size_t at = 0;
    for (; payload->size - at > BZX_DUMP_BLOCK_MAX; at += BZX_DUMP_BLOCK_MAX)
        if (!write_piece(writer, payload->data + at, BZX_DUMP_BLOCK_MAX, 0, failure))
            return false;
    bool is_written = write_piece(writer, payload->data + at, payload->size - at, entries, failure);
    bzx_byte_buffer_clear(payload, BZX_DUMP_BLOCK_MAX);
    writer->entries += writer->block_entries;
    writer->block_entries = 0;
    return is_written;
}

bool bzx_dump_writer_add(struct bzx_dump_writer *writer, const struct bzx_entry *entry,
                         struct bzx_failure *failure) {
    enum { NUMBERS_MAX = 4 * BZX_VARINT_MAX };
    if (entry->keyspace > BZX_DUMP_KEYSPACE_MAX || entry->key_size > BZX_DUMP_TEXT_MAX ||
        !bzx_entry_measure(entry).is_valid || entry->expire_at_ms < 0)
        return bzx_fail(
            failure, BZX_EXIT_FAILED,
            "an entry of keyspace %u, with a key of %zu and a value of %zu bytes, does not fit a dump",
            entry->keyspace, entry->key_size, entry->value_size);
    size_t size_max = NUMBERS_MAX + entry->key_size + entry->value_size;
    if (writer->block_entries > 0 && writer->payload.size + size_max > BZX_DUMP_BLOCK_MAX &&
        !write_block(writer, writer->block_entries, failure))
        return false;
    uint8_t *room = bzx_byte_buffer_room(&writer->payload, size_max);
    if (room == NULL)
        return bzx_fail_memory(failure);
    uint8_t *at = room;
    at = bzx_put_varint(at, (entry->type - BLITZDB_TYPE_STRING) << BZX_DUMP_TYPE_SHIFT | entry->keyspace);
    at = bzx_put_varint(at, (uint64_t)entry->expire_at_ms);
    at = bzx_put_varint(at, entry->key_size);
    at = bzx_put_varint(at, entry->value_size);
    if (entry->key_size > 0)
        memcpy(at, entry->key, entry->key_size);
    at += entry->key_size;
    if (entry->value_size > 0)
        memcpy(at, entry->value, entry->value_size);
    at += entry->value_size;
    writer->payload.size += (size_t)(at - room);
    writer->block_entries++;
    return true;
}

bool bzx_dump_writer_end(struct bzx_dump_writer *writer, struct bzx_failure *failure) {
    if (writer->block_entries > 0 && !write_block(writer, writer->block_entries, failure))
        return false;
    uint8_t *room = bzx_byte_buffer_room(&writer->payload, BZX_DUMP_END_SIZE);
    if (room == NULL)
        return bzx_fail_memory(failure);
    bzs_put_u64(room, writer->entries);
    writer->payload.size = BZX_DUMP_END_SIZE;
    return write_block(writer, BZX_DUMP_END, failure);
}

void bzx_dump_writer_deinit(struct bzx_dump_writer *writer) {
    bzx_byte_buffer_deinit(&writer->payload);
}

/* The sink: a writer with its file. */
struct dump_sink {
    struct bzx_sink sink;
    struct bzx_file_out out;
    struct bzx_dump_writer writer;
};

static bool put(struct bzx_sink *sink, const struct bzx_entry *entry, struct bzx_failure *failure) {
    if (!bzx_dump_writer_add(&((struct dump_sink *)sink)->writer, entry, failure))
        return false;
    if (entry->type == BZX_TYPE_LIBRARY)
        sink->tally->libraries++;
    else
        bzx_tally_count(sink->tally, bzx_entry_measure(entry).bytes, entry->expire_at_ms != 0);
    return true;
}

static bool settle(struct bzx_sink *sink, struct bzx_failure *failure) {
    return bzx_file_out_flush(&((struct dump_sink *)sink)->out, failure);
}

static bool finish(struct bzx_sink *sink, struct bzx_failure *failure) {
    struct dump_sink *dump = (struct dump_sink *)sink;
    return bzx_dump_writer_end(&dump->writer, failure) && bzx_file_out_finish(&dump->out, failure);
}

static void close_sink(struct bzx_sink *sink) {
    struct dump_sink *dump = (struct dump_sink *)sink;
    bzx_dump_writer_deinit(&dump->writer);
    bzx_file_out_close(&dump->out);
    free(dump);
}

struct bzx_sink *bzx_dump_sink_open(const char *path, struct bzx_tally *tally, struct bzx_failure *failure) {
    struct dump_sink *dump = calloc(1, sizeof *dump);
    uint8_t id[8];
    if (dump == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    dump->sink = (struct bzx_sink){put, settle, finish, close_sink, tally};
    dump->out.fd = -1;
    int64_t now_ms = bzs_clock_ms(CLOCK_REALTIME);
    if (getrandom(id, sizeof id, 0) != (ssize_t)sizeof id)
        (void)bzx_fail(failure, BZX_EXIT_FAILED, "no random bytes: %s", strerror(errno));
    else if (bzx_file_out_open(&dump->out, path, failure) &&
             bzx_dump_writer_begin(&dump->writer, &dump->out, id, now_ms, failure))
        return &dump->sink;
    close_sink(&dump->sink);
    return NULL;
}
