#include "dump_writer.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/byte_order.h"
#include "base/clock.h"
#include "protocol/dump/dump_format.h"
#include "varint.h"

/* Writes one block. `entries` is the count for its header. */
static bool write_piece(struct bzx_dump_writer *writer, struct bzs_slice payload, uint32_t entries,
                        struct bzx_failure *failure) {
    uint8_t header[BZS_DUMP_BLOCK_HEADER_SIZE];
    bzs_dump_put_block_header(header, writer->id, writer->block++, entries, payload);
    return bzx_file_out_write(writer->out, header, sizeof header, failure) &&
           bzx_file_out_write(writer->out, payload.data, payload.size, failure);
}

/* Writes a payload, in several blocks if it is too large for one. */
static bool write_payload(struct bzx_dump_writer *writer, struct bzs_slice payload, uint32_t entries,
                          struct bzx_failure *failure) {
    for (; payload.size > BZS_DUMP_BLOCK_MAX; payload.size -= BZS_DUMP_BLOCK_MAX) {
        if (!write_piece(writer, (struct bzs_slice){payload.data, BZS_DUMP_BLOCK_MAX}, 0, failure))
            return false;
        payload.data += BZS_DUMP_BLOCK_MAX;
    }
    return write_piece(writer, payload, entries, failure);
}

static struct bzs_slice slice_of(const struct bzx_byte_buffer *buffer) {
    return (struct bzs_slice){(const char *)buffer->data, buffer->size};
}

static bool write_block(struct bzx_dump_writer *writer, uint32_t entries, struct bzx_failure *failure) {
    bool is_written = write_payload(writer, slice_of(&writer->payload), entries, failure);
    bzx_byte_buffer_clear(&writer->payload, BZS_DUMP_BLOCK_MAX);
    writer->entries += writer->block_entries;
    writer->block_entries = 0;
    return is_written;
}

static bool begin_with_indexes(struct bzx_dump_writer *writer, struct bzs_slice indexes, int64_t now_ms,
                               struct bzx_failure *failure) {
    uint8_t header[BZS_DUMP_HEADER_SIZE];
    bzs_dump_put_header(header, indexes.size > 0, writer->id, now_ms);
    return bzx_file_out_write(writer->out, header, sizeof header, failure) &&
           (indexes.size == 0 || write_payload(writer, indexes, 1, failure));
}

bool bzx_dump_writer_begin(struct bzx_dump_writer *writer, struct bzx_file_out *out, const uint8_t id[8],
                           int64_t now_ms, struct bzx_failure *failure) {
    *writer = (struct bzx_dump_writer){.out = out};
    memcpy(writer->id, id, sizeof writer->id);
    return begin_with_indexes(writer, (struct bzs_slice){"", 0}, now_ms, failure);
}

bool bzx_dump_writer_add(struct bzx_dump_writer *writer, const struct bzx_entry *entry,
                         struct bzx_failure *failure) {
    enum { NUMBERS_MAX = 4 * BZS_VARINT_MAX };
    if (entry->keyspace > BZS_DUMP_KEYSPACE_MAX || entry->key_size > BZS_DUMP_TEXT_MAX ||
        !bzx_entry_validate(entry).is_valid || entry->expire_at_ms < 0)
        return bzx_fail(
            failure, BZX_EXIT_FAILED,
            "an entry of keyspace %u, with a key of %zu and a value of %zu bytes, does not fit a dump",
            entry->keyspace, entry->key_size, entry->value_size);
    size_t size_max = NUMBERS_MAX + entry->key_size + entry->value_size;
    if (writer->block_entries > 0 && writer->payload.size + size_max > BZS_DUMP_BLOCK_MAX &&
        !write_block(writer, writer->block_entries, failure))
        return false;
    uint8_t *room = bzx_byte_buffer_room(&writer->payload, size_max);
    if (room == NULL)
        return bzx_fail_memory(failure);
    uint8_t *at = room;
    at = bzs_put_varint(at, (entry->type - BLITZDB_TYPE_STRING) << BZS_DUMP_TYPE_SHIFT | entry->keyspace);
    at = bzs_put_varint(at, (uint64_t)entry->expire_at_ms);
    at = bzs_put_varint(at, entry->key_size);
    at = bzs_put_varint(at, entry->value_size);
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
    uint8_t *room = bzx_byte_buffer_room(&writer->payload, BZS_DUMP_END_SIZE);
    if (room == NULL)
        return bzx_fail_memory(failure);
    bzs_put_u64(room, writer->entries);
    writer->payload.size = BZS_DUMP_END_SIZE;
    return write_block(writer, BZS_DUMP_END, failure);
}

void bzx_dump_writer_deinit(struct bzx_dump_writer *writer) {
    bzx_byte_buffer_deinit(&writer->payload);
}

/* The sink: a writer with its file. */
struct dump_sink {
    struct bzx_sink sink;
    struct bzx_file_out out;
    struct bzx_dump_writer writer;
    struct bzx_byte_buffer indexes;
    int64_t started_ms;
    bool has_header;
};

/* The header is written as late as possible, because its version depends on whether there are indexes. */
static bool need_header(struct dump_sink *dump, struct bzx_failure *failure) {
    if (dump->has_header)
        return true;
    dump->has_header = true;
    return begin_with_indexes(&dump->writer, slice_of(&dump->indexes), dump->started_ms, failure);
}

static bool put_index(struct bzx_sink *sink, const struct bzs_listed_index *index,
                      struct bzx_failure *failure) {
    struct dump_sink *dump = (struct dump_sink *)sink;
    assert(!dump->has_header);
    sink->tally->indexes += bzs_index_list_alias_of(index) == NULL;
    return bzx_byte_buffer_append(&dump->indexes, index->bytes.data, index->bytes.size) ||
           bzx_fail_memory(failure);
}

static bool put_block(struct bzx_sink *sink, const struct bzx_block *block, struct bzx_failure *failure) {
    struct dump_sink *dump = (struct dump_sink *)sink;
    assert(dump->writer.block_entries == 0);
    if (!need_header(dump, failure) || !write_payload(&dump->writer, block->payload, block->entries, failure))
        return false;
    dump->writer.entries += block->entries;
    sink->tally->entries += block->entries;
    sink->tally->bytes += block->bytes;
    sink->tally->expiring += block->expiring;
    return true;
}

static bool put(struct bzx_sink *sink, const struct bzx_entry *entry, struct bzx_failure *failure) {
    struct dump_sink *dump = (struct dump_sink *)sink;
    if (!need_header(dump, failure) || !bzx_dump_writer_add(&dump->writer, entry, failure))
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
    return need_header(dump, failure) && bzx_dump_writer_end(&dump->writer, failure) &&
           bzx_file_out_finish(&dump->out, failure);
}

static void close_sink(struct bzx_sink *sink) {
    struct dump_sink *dump = (struct dump_sink *)sink;
    bzx_dump_writer_deinit(&dump->writer);
    bzx_byte_buffer_deinit(&dump->indexes);
    bzx_file_out_close(&dump->out);
    free(dump);
}

struct bzx_sink *bzx_dump_sink_open(const char *path, struct bzx_tally *tally, struct bzx_failure *failure) {
    struct dump_sink *dump = calloc(1, sizeof *dump);
    if (dump == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    dump->sink = (struct bzx_sink){put, settle, finish, close_sink, tally, put_block, .put_index = put_index};
    dump->out.fd = -1;
    dump->writer.out = &dump->out;
    dump->started_ms = bzs_clock_ms(CLOCK_REALTIME);
    if (getrandom(dump->writer.id, sizeof dump->writer.id, 0) != (ssize_t)sizeof dump->writer.id)
        (void)bzx_fail(failure, BZX_EXIT_FAILED, "no random bytes: %s", strerror(errno));
    else if (bzx_file_out_open(&dump->out, path, failure))
        return &dump->sink;
    close_sink(&dump->sink);
    return NULL;
}
