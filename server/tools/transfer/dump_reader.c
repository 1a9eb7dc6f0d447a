#include "dump_reader.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <blitzdb/checksum.h>

#include "base/byte_order.h"
#include "bzt_interrupt.h"
#include "protocol/dump/dump_format.h"
#include "varint.h"

static bool fail_damaged(const struct bzx_dump_reader *reader, uint64_t offset, const char *what,
                         struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_DAMAGED, "%s: offset %" PRIu64 ": %s", reader->in->name, offset, what);
}

/* Appends exactly `size` bytes to the payload buffer. */
static bool read_exactly(struct bzx_dump_reader *reader, size_t size, struct bzx_failure *failure) {
    size_t got = 0;
    if (!bzx_file_in_read(reader->in, size, &reader->payload, &got, failure))
        return false;
    if (got == size)
        return true;
    return bzx_fail(failure, BZX_EXIT_DAMAGED,
                    "%s: offset %" PRIu64 ": the dump is cut off here; it has %" PRIu64
                    " whole entries before",
                    reader->in->name, reader->in->offset, reader->entries);
}

static bool read_header(struct bzx_dump_reader *reader, uint32_t *version_out, struct bzx_failure *failure) {
    struct bzx_file_in *in = reader->in;
    size_t got = 0;
    if (!bzx_file_in_read(in, BZS_DUMP_HEADER_SIZE, &reader->payload, &got, failure))
        return false;
    const uint8_t *header = reader->payload.data;
    if (got >= 8 && (memcmp(header, "REDIS", 5) == 0 || memcmp(header, "VALKEY", 6) == 0))
        return bzx_fail(failure, BZX_EXIT_DAMAGED,
                        "%s: not a dump of blitzdb-cli but an RDB file; load it with import --rdb", in->name);
    if (got < 8 || memcmp(header, BZS_DUMP_MAGIC, 8) != 0)
        return bzx_fail(failure, BZX_EXIT_DAMAGED, "%s: not a dump of blitzdb-cli", in->name);
    if (got >= 12 && bzs_load_u32(header + 8) > BZS_DUMP_VERSION &&
        bzs_load_u32(header + 8) != BZS_DUMP_VERSION_WITH_INDEXES)
        return bzx_fail(failure, BZX_EXIT_DAMAGED,
                        "%s: a dump of version %" PRIu32 ", written by a newer blitzdb-cli; use that one",
                        in->name, bzs_load_u32(header + 8));
    if (got < BZS_DUMP_HEADER_SIZE)
        return fail_damaged(reader, in->offset, "the dump is cut off in its header", failure);
    if (bzs_load_u32(header + 8) == 0 || bzs_load_u32(header + 12) != blitzdb_crc32c(0, header + 16, 16))
        return fail_damaged(reader, 0, "the checksum of the header does not match", failure);
    memcpy(reader->id, header + 16, sizeof reader->id);
    *version_out = bzs_load_u32(header + 8);
    reader->started_ms = (int64_t)bzs_load_u64(header + 24);
    reader->payload.size = 0;
    return true;
}

/* Parses an entry of a payload. Returns false if the bytes are not a valid entry. */
static bool parse_entry(struct bzx_cursor *from, struct bzx_entry *entry_out) {
    uint64_t first = bzx_cursor_varint(from);
    uint64_t type = BLITZDB_TYPE_STRING + (first >> BZS_DUMP_TYPE_SHIFT);
    uint64_t expire_at_ms = bzx_cursor_varint(from);
    uint64_t key_size = bzx_cursor_varint(from);
    uint64_t value_size = bzx_cursor_varint(from);
    bool is_library =
        type == BZX_TYPE_LIBRARY && ((first & BZS_DUMP_KEYSPACE_MAX) | expire_at_ms | key_size) == 0;
    if ((type > BLITZDB_TYPE_JSON && !is_library) || expire_at_ms > INT64_MAX || key_size > BZS_DUMP_TEXT_MAX)
        return false;
    const uint8_t *key = bzx_cursor_bytes(from, key_size);
    const uint8_t *value = bzx_cursor_bytes(from, value_size);
    *entry_out = (struct bzx_entry){key,
                                    (size_t)key_size,
                                    value,
                                    (size_t)value_size,
                                    (int64_t)expire_at_ms,
                                    (unsigned)(first & BZS_DUMP_KEYSPACE_MAX),
                                    (uint32_t)type};
    return !from->failed;
}

/* Returns a cursor over the rest of the payload. */
static struct bzx_cursor rest_of(const struct bzx_dump_reader *reader) {
    return (struct bzx_cursor){reader->payload.data + reader->at, reader->payload.size - reader->at, false};
}

/* Returns true if the payload is exactly `count` entries, and then describes the block. */
static bool measure_entries(struct bzx_dump_reader *reader, uint32_t count) {
    struct bzx_cursor from = rest_of(reader);
    struct bzx_entry entry;
    reader->whole = (struct bzx_block){.payload = {(const char *)from.at, from.left}, .entries = count};
    reader->block_libraries = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!parse_entry(&from, &entry))
            return false;
        const struct bzx_measure measure = bzx_entry_validate(&entry);
        if (!measure.is_valid)
            return false;
        reader->whole.bytes += measure.bytes;
        reader->whole.expiring += entry.expire_at_ms != 0;
        reader->block_libraries += entry.type == BZX_TYPE_LIBRARY;
    }
    return from.left == 0;
}

/* The end block is right, and nothing follows. */
static bool check_end(struct bzx_dump_reader *reader, uint64_t offset, struct bzx_failure *failure) {
    if (reader->payload.size != BZS_DUMP_END_SIZE || bzs_load_u64(reader->payload.data) != reader->entries)
        return fail_damaged(reader, offset, "the number of entries at the end does not match", failure);
    uint64_t end = reader->in->offset;
    size_t got = 0;
    if (!bzx_file_in_read(reader->in, 1, &reader->payload, &got, failure))
        return false;
    if (got > 0)
        return fail_damaged(reader, end, "bytes follow the end of the dump", failure);
    reader->is_ended = true;
    return true;
}

/* Appends the payload of the next block, if its checksums match. */
static bool append_block(struct bzx_dump_reader *reader, uint32_t *count_out, struct bzx_failure *failure) {
    size_t before = reader->payload.size;
    uint64_t offset = reader->in->offset;
    uint8_t header[BZS_DUMP_BLOCK_HEADER_SIZE];
    if (!read_exactly(reader, sizeof header, failure))
        return false;
    memcpy(header, reader->payload.data + before, sizeof header);
    reader->payload.size = before;
    uint32_t seed = blitzdb_crc32c(0, reader->id, sizeof reader->id);
    uint32_t size = bzs_load_u32(header + 8);
    uint32_t count = bzs_load_u32(header + 16);
    if (bzs_load_u32(header) != blitzdb_crc32c(seed, header + 4, sizeof header - 4))
        return fail_damaged(reader, offset, "the checksum of a block's header does not match", failure);
    if (bzs_load_u32(header + 12) != reader->block)
        return fail_damaged(reader, offset, "a block is missing or out of order", failure);
    if (size > BZS_DUMP_PAYLOAD_MAX || (size > BZS_DUMP_BLOCK_MAX && count != 1))
        return fail_damaged(reader, offset, "a block is too large", failure);
    if (!read_exactly(reader, size, failure))
        return false;
    if (bzs_load_u32(header + 4) != blitzdb_crc32c(0, reader->payload.data + before, size))
        return fail_damaged(reader, offset, "the checksum of a block does not match", failure);
    reader->block++;
    *count_out = count;
    return true;
}

static bool read_indexes(struct bzx_dump_reader *reader, struct bzx_failure *failure) {
    uint64_t offset = reader->in->offset;
    uint32_t count = 0;
    while (count == 0)
        if (!append_block(reader, &count, failure))
            return false;
    struct bzs_slice list = {(const char *)reader->payload.data, reader->payload.size};
    for (struct bzs_listed_index listed; bzs_index_list_next(&list, &listed);)
        continue;
    if (count != 1 || list.size > 0)
        return fail_damaged(reader, offset, "the indexes are not well-formed", failure);
    reader->indexes = reader->payload;
    reader->payload = (struct bzx_byte_buffer){NULL, 0, 0};
    return true;
}

bool bzx_dump_reader_begin(struct bzx_dump_reader *reader, struct bzx_file_in *in,
                           struct bzx_failure *failure) {
    uint32_t version = 0;
    *reader = (struct bzx_dump_reader){.in = in};
    return read_header(reader, &version, failure) &&
           (version != BZS_DUMP_VERSION_WITH_INDEXES || read_indexes(reader, failure));
}

struct bzx_block bzx_dump_reader_take_block(struct bzx_dump_reader *reader) {
    reader->block_entries = 0;
    return reader->whole;
}

bool bzx_dump_reader_load(struct bzx_dump_reader *reader, struct bzx_failure *failure) {
    uint64_t offset = reader->in->offset;
    uint32_t count = 0;
    bzx_byte_buffer_clear(&reader->payload, BZS_DUMP_BLOCK_MAX);
    reader->at = 0;
    reader->first_block = reader->block;
    while (count == 0)
        if (!append_block(reader, &count, failure))
            return false;
    if (count == BZS_DUMP_END)
        return check_end(reader, offset, failure);
    if (!measure_entries(reader, count))
        return fail_damaged(reader, offset, "the entries of a block are not well-formed", failure);
    reader->block_entries = count;
    reader->entries += count;
    return true;
}

enum bzx_step bzx_dump_reader_next(struct bzx_dump_reader *reader, struct bzx_entry *entry_out,
                                   struct bzx_failure *failure) {
    if (reader->block_entries == 0 && !reader->is_ended && !bzx_dump_reader_load(reader, failure))
        return BZX_STEP_FAILED;
    if (reader->is_ended)
        return BZX_STEP_END;
    struct bzx_cursor from = rest_of(reader);
    (void)parse_entry(&from, entry_out); /* it was checked */
    reader->at = (size_t)(from.at - reader->payload.data);
    reader->block_entries--;
    return BZX_STEP_ENTRY;
}

bool bzx_dump_reader_skip_to(struct bzx_dump_reader *reader, uint32_t block, struct bzx_failure *failure) {
    while (reader->block < block && !reader->is_ended) {
        if (bzt_interrupted())
            return bzx_fail_stopped(failure);
        if (!bzx_dump_reader_load(reader, failure))
            return false;
        reader->block_entries = 0;
    }
    return true;
}

void bzx_dump_reader_deinit(struct bzx_dump_reader *reader) {
    bzx_byte_buffer_deinit(&reader->payload);
    bzx_byte_buffer_deinit(&reader->indexes);
}

/* The source: a reader with its file. */
struct dump_source {
    struct bzx_source source;
    struct bzx_file_in in;
    struct bzx_dump_reader reader;
};

static enum bzx_step next(struct bzx_source *source, struct bzx_entry *entry_out,
                          struct bzx_failure *failure) {
    return bzx_dump_reader_next(&((struct dump_source *)source)->reader, entry_out, failure);
}

/* The current block is to be read again. */
static void position(const struct bzx_source *source, char text_out[BZX_POSITION_SIZE]) {
    const struct bzx_dump_reader *reader = &((const struct dump_source *)source)->reader;
    (void)snprintf(text_out, BZX_POSITION_SIZE, "dump %016" PRIx64 " block %" PRIu32,
                   bzs_load_u64(reader->id), reader->first_block);
}

static bool seek(struct bzx_source *source, const char *text, struct bzx_failure *failure) {
    struct bzx_dump_reader *reader = &((struct dump_source *)source)->reader;
    uint64_t id = 0;
    uint32_t block = 0;
    if (sscanf(text, "dump %" SCNx64 " block %" SCNu32, &id, &block) != 2 || id != bzs_load_u64(reader->id))
        return bzx_fail(
            failure, BZX_EXIT_FAILED,
            "%s: not the dump whose restore was begun; remove the state file to begin with this one",
            reader->in->name);
    return bzx_dump_reader_skip_to(reader, block, failure);
}

static void close_source(struct bzx_source *source) {
    struct dump_source *dump = (struct dump_source *)source;
    bzx_dump_reader_deinit(&dump->reader);
    bzx_file_in_close(&dump->in);
    free(dump);
}

static bool begin_source(struct dump_source *dump, struct bzx_failure *failure) {
    const struct bzx_byte_buffer *indexes = &dump->reader.indexes;
    bool is_begun = bzx_dump_reader_begin(&dump->reader, &dump->in, failure);
    dump->source.indexes = (struct bzs_slice){(const char *)indexes->data, indexes->size};
    return is_begun;
}

static bool rewind_source(struct bzx_source *source, struct bzx_failure *failure) {
    struct dump_source *dump = (struct dump_source *)source;
    bzx_dump_reader_deinit(&dump->reader);
    return bzx_file_in_rewind(&dump->in, failure) && begin_source(dump, failure);
}

/* Reads all of a regular file before any of it is used, and counts; a second pass begins then. */
static bool check_first(struct dump_source *dump, const char *path, struct bzx_failure *failure) {
    if (!bzx_dump_reader_skip_to(&dump->reader, UINT32_MAX, failure))
        return false;
    dump->source.total = dump->reader.entries;
    dump->source.rewind = rewind_source;
    bzx_dump_reader_deinit(&dump->reader);
    bzx_file_in_close(&dump->in);
    return bzx_file_in_open(&dump->in, path, failure) && begin_source(dump, failure);
}

struct bzx_source *bzx_dump_source_open(const char *path, struct bzx_tally *tally,
                                        struct bzx_failure *failure) {
    struct dump_source *dump = calloc(1, sizeof *dump);
    if (dump == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    dump->source = (struct bzx_source){
        .next = next, .position = position, .seek = seek, .close = close_source, .tally = tally};
    dump->in.fd = -1;
    if (bzx_file_in_open(&dump->in, path, failure) && begin_source(dump, failure) &&
        (dump->in.size == 0 || dump->in.fd == STDIN_FILENO || check_first(dump, path, failure)))
        return &dump->source;
    close_source(&dump->source);
    return NULL;
}
