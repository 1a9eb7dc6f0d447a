/*
 * Any bytes are a dump or are refused, as they are and with checksums that fit. What is given out lies in the
 * block that was checked, memory stays in proportion to the bytes, and the end is reached only at the end of
 * the file.
 */
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "dump_reader.h"
#include "protocol/dump/dump_format.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

/** Reads to the end; memory must stay in proportion to the bytes. */
static void read_all(const uint8_t *data, size_t size) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_file_in in;
    struct bzx_dump_reader reader;
    struct bzx_entry entry;
    uint64_t entries = 0;
    enum bzx_step step = BZX_STEP_FAILED;
    bzx_file_in_memory(&in, data, size);
    if (bzx_dump_reader_begin(&reader, &in, &failure))
        while ((step = bzx_dump_reader_next(&reader, &entry, &failure)) == BZX_STEP_ENTRY) {
            const uint8_t *key = entry.key, *value = entry.value;
            require(entry.keyspace <= BZS_DUMP_KEYSPACE_MAX && entry.expire_at_ms >= 0);
            require(key >= reader.payload.data && key + entry.key_size == value);
            require(value + entry.value_size <= reader.payload.data + reader.payload.size);
            require(bzx_entry_validate(&entry).is_valid);
            entries++;
        }
    require(step != BZX_STEP_END || (entries == reader.entries && in.offset == size));
    require((step == BZX_STEP_END) == (failure.exit == BZX_EXIT_OK));
    require(reader.payload.capacity <= 2 * size + 4096);
    bzx_dump_reader_deinit(&reader);
}

/** Makes all checksums, numbers of blocks and the number at the end fit, as far as the sizes lead through. */
static void repair(uint8_t *bytes, size_t size) {
    memcpy(bytes, BZS_DUMP_MAGIC, 8);
    bzd_put_u32(bytes + 8, BZS_DUMP_VERSION);
    bzd_put_u32(bytes + 12, bzd_crc32c(0, bytes + 16, 16));
    uint32_t seed = bzd_crc32c(0, bytes + 16, 8);
    uint32_t block = 0;
    uint64_t entries = 0;
    for (size_t at = BZS_DUMP_HEADER_SIZE; size - at >= BZS_DUMP_BLOCK_HEADER_SIZE;) {
        uint8_t *header = bytes + at, *payload = header + BZS_DUMP_BLOCK_HEADER_SIZE;
        size_t room = size - at - BZS_DUMP_BLOCK_HEADER_SIZE;
        uint32_t payload_size = bzd_load_u32(header + 8) % 256;
        payload_size = payload_size < room ? payload_size : (uint32_t)room;
        uint32_t count = bzd_load_u32(header + 16);
        if (count == BZS_DUMP_END && payload_size == BZS_DUMP_END_SIZE)
            bzd_put_u64(payload, entries);
        entries += count;
        bzd_put_u32(header + 4, bzd_crc32c(0, payload, payload_size));
        bzd_put_u32(header + 8, payload_size);
        bzd_put_u32(header + 12, block++);
        bzd_put_u32(header, bzd_crc32c(seed, header + 4, BZS_DUMP_BLOCK_HEADER_SIZE - 4));
        at += BZS_DUMP_BLOCK_HEADER_SIZE + payload_size;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    read_all(data, size);
    if (size < BZS_DUMP_HEADER_SIZE)
        return 0;
    uint8_t *copy = malloc(size);
    require(copy != NULL);
    memcpy(copy, data, size);
    repair(copy, size);
    read_all(copy, size);
    free(copy);
    return 0;
}
