/* Any bytes are read as a dump.rdb or are refused. Each returned entry is well formed, skipping values ends
 * at the same place as reading them, and no file is accepted without its last byte. Reading the
 * bytes in pieces, as a replica does, gives the same entries.
 */
#include <stdlib.h>

#include "next_piece.h"
#include "replica/rdb_stream.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

static uint64_t add_entry(uint64_t digest, const struct bzx_entry *entry) {
    digest += (uint64_t)entry->expire_at_ms + entry->keyspace + entry->type;
    return blitzdb_rdb_crc(blitzdb_rdb_crc(digest, entry->key, entry->key_size), entry->value,
                           entry->value_size);
}

struct pieces {
    struct bzs_slice rest;
    uint32_t cuts;
};

static enum bzx_step fill(void *user, struct bzx_byte_buffer *buffer, struct bzx_failure *failure) {
    struct pieces *pieces = user;
    (void)failure;
    if (pieces->rest.size == 0)
        return BZX_STEP_END;
    size_t size = next_piece(&pieces->cuts, pieces->rest.size < 24 ? pieces->rest.size : 24);
    require(bzx_byte_buffer_append(buffer, pieces->rest.data, size));
    pieces->rest = bzs_slice_from(pieces->rest, size);
    return BZX_STEP_ENTRY;
}

/** Returns true if the bytes are exactly one RDB. */
static bool read_pieces(const uint8_t *data, size_t size, const char *pattern, uint64_t *digest) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_tally tally = {.is_silent = true};
    struct pieces pieces = {{(const char *)data, size}, (uint32_t)blitzdb_rdb_crc(0, data, size)};
    struct bzx_rdb_stream stream = {"input", fill, &pieces,
                                    .reader = {.tally = &tally, .choice = {-1, pattern}}};
    struct bzx_entry entry;
    enum bzx_step step;
    while ((step = bzx_rdb_stream_next(&stream, &entry, &failure)) == BZX_STEP_ENTRY)
        *digest = add_entry(*digest, &entry);
    require(failure.exit == (step == BZX_STEP_END ? BZX_EXIT_OK : BZX_EXIT_DAMAGED));
    bzx_rdb_stream_deinit(&stream);
    return step == BZX_STEP_END;
}

/** Returns the offset at which the RDB ends, or 0 if it is refused. */
static size_t read_all(const uint8_t *data, size_t size, const char *pattern, uint64_t *records_out) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_tally tally = {0};
    struct bzx_file_in in;
    struct bzx_rdb_reader reader = {.in = &in, .tally = &tally, .choice = {-1, pattern}};
    struct bzx_entry entry;
    enum bzx_step step = BZX_STEP_FAILED;
    uint64_t digest = 0, streamed = 0;
    bzx_file_in_memory(&in, data, size);
    if (bzx_rdb_reader_begin(&reader, &failure))
        while ((step = bzx_rdb_reader_next(&reader, &entry, &failure)) == BZX_STEP_ENTRY) {
            require(bzx_entry_validate(&entry).is_valid && entry.expire_at_ms >= 0);
            digest = add_entry(digest, &entry);
        }
    size_t end = step == BZX_STEP_END ? (size_t)in.offset : size;
    require(read_pieces(data, end, pattern, &streamed) == (step == BZX_STEP_END) && streamed == digest);
    require(failure.exit == (step == BZX_STEP_END ? BZX_EXIT_OK : BZX_EXIT_DAMAGED));
    *records_out = reader.records;
    bzx_rdb_reader_deinit(&reader);
    return (size_t)in.offset;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    uint64_t read = 0, passed = 0;
    size_t end = read_all(data, size, NULL, &read);
    require(end <= size && read_all(data, size, "none", &passed) == end && passed == read);
    require(end == 0 || read_all(data, end - 1, NULL, &read) == 0);
    return 0;
}
