/**
 * @file
 * @brief The dump, byte by byte: what `blitzdb-cli dump` writes and `restore` reads.
 *
 *     header | block 0 | block 1 | ... | end block
 *
 * A dump is one stream without references forward or backward, so it can be written to a pipe and read from
 * one. Integers are little endian and without a sign; a varint has seven bits a byte, lowest first, the high
 * bit set in all bytes but the last. CRC-32C is the Castagnoli checksum.
 *
 * Header, 32 bytes:
 *
 *     offset   size  what
 *     0        8     magic `BLITZDMP`
 *     8        4     format version, 4
 *     12       4     CRC-32C of bytes 16 to 31
 *     16       8     dump id, random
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
 *     varint   keyspace, 0 to 65535, + 65536 * type: 0 string, 1 hash, 2 set, 3 sorted set, 4 list, 5 stream
 *     varint   expiry, Unix time in milliseconds, at most 2^63 - 1; 0: never
 *     varint   key size, at most 2^29
 *     varint   value size; of a string at most 2^29
 *     ..       key
 *     ..       value
 *
 * The value of a collection is one element or more, each of them:
 *
 *     varint   size, at most 2^29, and that many bytes: the field, member or element
 *     varint   hash only: size, at most 2^29, and that many bytes: the field's value
 *     varint   hash only: the field's expiry
 *     8        sorted set only: the score, IEEE 754, no NaN
 *
 * The value of a stream is the payload of DUMP without its last 10 bytes, in an encoding up to 27. Type 15 is
 * a library of functions: keyspace 0, no expiry, an empty key, and its code as the value.
 *
 * A block holds entries of at most 1 MiB together; a larger entry is cut into blocks of its own. The end
 * block's payload is 8 bytes: the number of all entries. The stream ends with it.
 *
 * Version 1 has strings only, and a larger entry in one block. Version 2 has no streams and libraries. There
 * is no version 3: one flipped bit would make it an earlier one.
 *
 * A dump is **valid** if every checksum matches, the blocks are numbered without a gap, every payload is
 * just its entries, the end block is there, its number is right, and no byte follows. The dump id in the
 * checksums keeps a block of another dump from being taken for one of this.
 *
 * A dump is **cut off** if it ends before its end block is complete. The whole blocks before are sound, but
 * the dump lacks something; there is no other mark for it.
 *
 * **Weaknesses.** Nothing in a dump says when a key was read: a dump of a database that is written to shows
 * each key as it was at some moment during the dump, and a key may appear in it twice; the later one counts.
 * The order of the entries means nothing else. The checksums detect only accidental damage. Nothing is
 * compressed or encrypted: pipe it through a program that does.
 */
#ifndef BLITZDB_TRANSFER_DUMP_FORMAT_H
#define BLITZDB_TRANSFER_DUMP_FORMAT_H

#define BZX_DUMP_MAGIC "BLITZDMP"
/** Marks the end block in place of a number of entries. */
#define BZX_DUMP_END UINT32_MAX

enum {
    BZX_DUMP_VERSION = 4,
    BZX_DUMP_HEADER_SIZE = 32,
    BZX_DUMP_BLOCK_HEADER_SIZE = 20,
    BZX_DUMP_BLOCK_MAX = 1 << 20, /**< a payload of several entries */
    BZX_DUMP_END_SIZE = 8,
    BZX_DUMP_KEYSPACE_MAX = 65535,
    BZX_DUMP_TYPE_SHIFT = 16,
    BZX_DUMP_TEXT_MAX = 1 << 29, /**< the limit on the size of a key */
    BZX_DUMP_PAYLOAD_MAX = (1 << 30) + 64,
};

#endif
