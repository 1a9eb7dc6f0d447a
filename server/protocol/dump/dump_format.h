/**
 * @file
 * @brief The format of a dump, which `blitzdb-cli dump` writes and `restore` reads.
 *
 *     header | block 0 | block 1 | ... | end block
 *
 * A dump is one stream without references forward or backward, so it can be written to a pipe and read from
 * one. Integers are unsigned and little endian. A varint has seven bits in each byte, lowest first, and the
 * high bit is set in all bytes but the last. CRC-32C is the Castagnoli checksum.
 *
 * Header, 32 bytes:
 *
 *     offset   size  what
 *     0        8     magic `BLITZDMP`
 *     8        4     format version: 4, or 8 if the dump has indexes
 *     12       4     CRC-32C of bytes 16 to 31
 *     16       8     dump id: random, or the start time in the reply of DUMPALL
 *     24       8     Unix time of the start in milliseconds
 *
 * Block, 20 bytes and the payload:
 *
 *     offset   size  what
 *     0        4     CRC-32C of the dump id (its 8 bytes) and of bytes 4 to 19
 *     4        4     CRC-32C of the payload
 *     8        4     payload size in bytes
 *     12       4     block number, from 0
 *     16       4     number of entries; 0: the payload continues in the next block; 0xFFFFFFFF: the end
 *     20       ..    the entries, one after the other
 *
 * Entry:
 *
 *     varint   keyspace, 0 to 65535, + 65536 * type: 0 string, 1 hash, 2 set, 3 sorted set, 4 list,
 *              5 stream, 6 JSON
 *     varint   expiry, Unix time in milliseconds, at most 2^63 - 1; 0: never
 *     varint   key size, at most 2^29
 *     varint   value size; of a string at most 2^29
 *     ..       key
 *     ..       value
 *
 * The value of a collection is one or more elements, each in this form:
 *
 *     varint   size, at most 2^29, and that many bytes: the field, member or element
 *     varint   hash only: size, at most 2^29, and that many bytes: the field's value
 *     varint   hash only: the field's expiry
 *     8        sorted set only: the score, IEEE 754, no NaN
 *
 * The value of a stream is the payload of DUMP without its last 10 bytes, in an encoding up to 27. The value
 * of a JSON document is its text, which version 0.1.1 reports as damaged. Type 15 is a library of functions:
 * keyspace 0, no expiry, an empty key, and its code as the value.
 *
 * The entries of a block total at most 1 MiB. A larger entry is split over several blocks, which hold nothing
 * else. The end block's payload is 8 bytes: the number of all entries. The stream ends with it.
 *
 * In version 8 the first payload is a list of indexes (index_list.h) instead of entries. Its number of
 * entries is 1, and it does not count in the end block. Nothing else differs, so a dump without indexes has
 * version 4.
 *
 * Version 1 has only strings, and does not split large entries. Version 2 has no streams and no libraries.
 * The versions are powers of two, so that one flipped bit cannot turn a valid version into another.
 *
 * A dump is **valid** if every checksum matches, the blocks are numbered without a gap, every payload
 * consists exactly of its entries, the end block is present and has the right count, and no byte follows. The
 * checksums include the dump id, so a block from another dump is detected.
 *
 * A dump is **cut off** if it ends before its end block is complete. Its complete blocks are still valid. The
 * missing end block is the only sign that data is missing.
 *
 * **DUMPALL** replies with bulk strings and then OK, or with an error at any point. Together the strings hold
 * an upper bound of the number of keys (8 bytes), a bit for each slot that the server owns (2048 bytes,
 * lowest bit first), and a dump. Its libraries come first, in blocks of their own.
 *
 * **Weaknesses.** Nothing in a dump says whether it shows one point in time. A dump that was made by a scan
 * shows each key as it was at some moment, and a key may appear in it twice; the later one counts. The order
 * of the entries means nothing else. The checksums detect only accidental damage. Nothing is compressed or
 * encrypted: pipe the dump through another program for that.
 */
#ifndef BLITZDB_SERVER_DUMP_FORMAT_H
#define BLITZDB_SERVER_DUMP_FORMAT_H

#include <string.h>

#include <blitzdb/checksum.h>

#include "base/byte_order.h"
#include "base/slice.h"

#define BZS_DUMP_MAGIC "BLITZDMP"
/** The end block has this value in place of its number of entries. */
#define BZS_DUMP_END UINT32_MAX

enum {
    BZS_DUMP_VERSION = 4,
    BZS_DUMP_VERSION_WITH_INDEXES = 8,
    BZS_DUMP_HEADER_SIZE = 32,
    BZS_DUMP_BLOCK_HEADER_SIZE = 20,
    BZS_DUMP_BLOCK_MAX = 1 << 20, /**< The largest payload that holds several entries. */
    BZS_DUMP_END_SIZE = 8,
    BZS_DUMP_KEYSPACE_MAX = 65535,
    BZS_DUMP_TYPE_SHIFT = 16,
    /** The type 15 in the file. ::blitzdb_type counts from 1, and the file from 0. */
    BZS_DUMP_TYPE_LIBRARY = 16,
    BZS_DUMP_TEXT_MAX = 1 << 29, /**< the limit on the size of a key */
    BZS_DUMP_PAYLOAD_MAX = (1 << 30) + 64,
};

static inline void bzs_dump_put_header(uint8_t header[BZS_DUMP_HEADER_SIZE], bool has_indexes,
                                       const uint8_t id[8], int64_t now_ms) {
    memcpy(header, BZS_DUMP_MAGIC, 8);
    bzs_put_u32(header + 8, has_indexes ? BZS_DUMP_VERSION_WITH_INDEXES : BZS_DUMP_VERSION);
    memcpy(header + 16, id, 8);
    bzs_put_u64(header + 24, (uint64_t)now_ms);
    bzs_put_u32(header + 12, blitzdb_crc32c(0, header + 16, 16));
}

static inline void bzs_dump_put_block_header(uint8_t header[BZS_DUMP_BLOCK_HEADER_SIZE], const uint8_t id[8],
                                             uint32_t number, uint32_t entries, struct bzs_slice payload) {
    bzs_put_u32(header + 4, blitzdb_crc32c(0, payload.data, payload.size));
    bzs_put_u32(header + 8, (uint32_t)payload.size);
    bzs_put_u32(header + 12, number);
    bzs_put_u32(header + 16, entries);
    bzs_put_u32(header, blitzdb_crc32c(blitzdb_crc32c(0, id, 8), header + 4, BZS_DUMP_BLOCK_HEADER_SIZE - 4));
}

#endif
