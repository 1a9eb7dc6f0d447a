/**
 * @file
 * @brief The layout of an entry, which holds one key and its value in a single block. Once an entry is
 * published, only its expiry and its value, which keeps its size, may be overwritten, under the write
 * lock. A large string is stored apart from its entry: see string_blob.h.
 *
 *     offset  size  what
 *     0       1     flags: bits 0-3 keyspace, bit 4 has expiry, bits 5-6 width class, bit 7 has type byte
 *     1       0..1  type, only if bit 7 is set; then the value is an anchor: that of a collection
 *                   (value.h), or the address of the blob of a large string.
 *                   Bit 7 of this byte is ::BZD_ENTRY_HAS_DEADLINES. If bits 4-6 are not 0, they name a
 *                   dictionary, and the value is compressed instead (compressed.h).
 *     ..      1..4  key size    by width class: 0: u8   1: u8    2: u8    3: u32
 *     ..      1..4  value size                  0: u8   1: u16   2: u32   3: u32
 *     ..      0..6  expiry, Unix time in milliseconds, 48 bits, only if bit 4 is set; one that does not fit
 *                   (BLITZDB_EXPIRE_MAX_MS) is refused where it comes in
 *     ..            key bytes, then value bytes
 *     ..      0..6  padding, only in an uncompressed JSON document without an expiry. The entry thus
 *                   keeps its address when it gains or loses an expiry, and needs no reindexing.
 *     ..      0..2  keyspace, only if it is 15 or more; the flags then say 15
 *
 * A small entry has 3 bytes of header. All integers are little endian and unaligned. Nothing here allocates
 * or locks; the layout is private to the process and never written to disk.
 */
#ifndef BZD_ENTRY_H
#define BZD_ENTRY_H

#include <stdbool.h>
#include <stdint.h>

#include <blitzdb/types.h>

#include "base/codec.h"
#include "base/invariant.h"
#include "types/string_blob.h"

/** Parts of the flags byte. */
enum {
    BZD_ENTRY_KEYSPACE_MASK = 0x0F,
    BZD_ENTRY_KEYSPACE_SIZE = 2, /**< the bytes for a keyspace that does not fit into the flags */
    BZD_ENTRY_HAS_EXPIRY = 0x10,
    BZD_ENTRY_WIDTH_SHIFT = 5,
    BZD_ENTRY_WIDTH_MASK = 0x03,
    BZD_ENTRY_TYPE_SHIFT = 7,
    /** in the type byte: the shard counts the entry as having expiring elements */
    BZD_ENTRY_HAS_DEADLINES = 0x80,
    BZD_ENTRY_TYPE_MASK = 0x0F,     /**< in the type byte */
    BZD_ENTRY_DICTIONARY_SHIFT = 4, /**< in the type byte */
    BZD_ENTRY_DICTIONARIES = 7,     /**< the highest number of a dictionary, and its mask */
    BZD_ENTRY_EXPIRY_SIZE = 6,
    /** The header of a string without an expiry whose sizes take one byte each. */
    BZD_ENTRY_SMALL_HEADER = 3,
    BZD_ENTRY_HEADER_MAX = 18, /**< the most bytes that are neither key nor value */
};

/** An entry taken apart; the slices point into it. */
struct bzd_entry {
    unsigned keyspace;
    struct bzd_slice key;
    struct bzd_slice value;
    int64_t expire_at_ms;         /**< 0: never */
    unsigned collection;          /**< the ::blitzdb_type of a collection, or 0 for a string */
    unsigned dictionary;          /**< 0, or the dictionary with which `value` is compressed */
    struct bzd_string_blob *blob; /**< the blob that holds `value`, or NULL if the entry holds it */
};

static inline unsigned bzd_entry_type(const struct bzd_entry *entry) {
    return entry->collection != 0 ? entry->collection : BLITZDB_TYPE_STRING;
}

/** Returns the bits that represent a keyspace in the flags of an entry. */
static inline unsigned bzd_entry_keyspace_bits(unsigned keyspace) {
    return keyspace < BZD_ENTRY_KEYSPACE_MASK ? keyspace : BZD_ENTRY_KEYSPACE_MASK;
}

/** Returns the number of bytes that follow the value and its padding. */
static inline size_t bzd_entry_trailer_size(const uint8_t *block) {
    return (block[0] & BZD_ENTRY_KEYSPACE_MASK) == BZD_ENTRY_KEYSPACE_MASK ? BZD_ENTRY_KEYSPACE_SIZE : 0;
}

/** Returns true if the entry refers to other memory: it is a collection, a large string or compressed. */
static inline bool bzd_entry_has_anchor(const uint8_t *block) {
    return block[0] >> BZD_ENTRY_TYPE_SHIFT != 0;
}

static inline bool bzd_entry_is_string(const uint8_t *block) {
    return !bzd_entry_has_anchor(block) || (block[1] & BZD_ENTRY_TYPE_MASK) == BLITZDB_TYPE_STRING;
}

static inline bool bzd_entry_is_compressed(const uint8_t *block) {
    return bzd_entry_has_anchor(block) &&
           (block[1] >> BZD_ENTRY_DICTIONARY_SHIFT & BZD_ENTRY_DICTIONARIES) != 0;
}

/** Returns true for a string that is not compressed. */
static inline bool bzd_entry_is_plain_string(const uint8_t *block) {
    return !bzd_entry_has_anchor(block) || block[1] == BLITZDB_TYPE_STRING;
}

/** True if an entry with this expiry (0: never) is still there at a moment. */
static inline bool bzd_entry_is_live(int64_t expire_at_ms, int64_t now_ms) {
    return expire_at_ms == 0 || expire_at_ms > now_ms;
}

/** Bytes bzd_entry_encode() writes. */
size_t bzd_entry_size(const struct bzd_entry *entry);
/**
 * Writes the block; `to` has bzd_entry_size() bytes. If the value's `data` is NULL, its bytes are left for
 * the caller to write.
 */
void bzd_entry_encode(uint8_t *to, const struct bzd_entry *entry);
/** Returns the key of an entry of any kind. It reads nothing outside the block. */
struct bzd_slice bzd_entry_key(const uint8_t *block);
/** Compares with an entry of any kind, without taking the value apart. */
bool bzd_entry_has_key_general(const uint8_t *block, struct bzd_slice key);
/** Returns the expiry of an entry of any kind, or 0. */
int64_t bzd_entry_expire_at_general(const uint8_t *block);
/** Takes a block of any kind apart. */
void bzd_entry_decode_general(const uint8_t *block, struct bzd_entry *entry_out);
/** Returns the bytes that a block of any kind occupies. */
size_t bzd_entry_block_size_general(const uint8_t *block);
/** Returns the blob of a large string, and NULL for any other entry. */
struct bzd_string_blob *bzd_entry_blob(const uint8_t *block);
/** Points the entry of a large string to another blob. The caller adjusts the reference counts of both. */
void bzd_entry_set_blob(uint8_t *block, struct bzd_string_blob *blob);

/* What follows runs for every look-up and is inline for that reason. Most entries are small strings: both
 * sizes have one byte, and the only part that may stand before the key is an expiry. */

static inline bool bzd_entry_is_small(const uint8_t *block) {
    return (block[0] & ~(unsigned)(BZD_ENTRY_KEYSPACE_MASK | BZD_ENTRY_HAS_EXPIRY)) == 0;
}

/** Where the key of a small entry begins. */
static inline const uint8_t *bzd_entry_small_key(const uint8_t *block) {
    unsigned expiry_size = (block[0] & BZD_ENTRY_HAS_EXPIRY) != 0 ? BZD_ENTRY_EXPIRY_SIZE : 0;
    return block + 3 + expiry_size;
}

/** Reads the expiry that begins here. */
static inline int64_t bzd_entry_load_expiry(const uint8_t *from) {
    return (int64_t)bzd_load_u48(from);
}

/** Takes a block apart. */
static inline void bzd_entry_decode(const uint8_t *block, struct bzd_entry *entry_out) {
    if (!bzd_entry_is_small(block) || bzd_entry_trailer_size(block) > 0) {
        bzd_entry_decode_general(block, entry_out);
        return;
    }
    const uint8_t *key = bzd_entry_small_key(block);
    entry_out->keyspace = block[0] & BZD_ENTRY_KEYSPACE_MASK;
    entry_out->collection = entry_out->dictionary = 0;
    entry_out->blob = NULL;
    entry_out->key = bzd_slice_of(key, block[1]);
    entry_out->value = bzd_slice_of(key + block[1], block[2]);
    entry_out->expire_at_ms = (block[0] & BZD_ENTRY_HAS_EXPIRY) != 0 ? bzd_entry_load_expiry(block + 3) : 0;
}

/** Overwrites the expiry in the block of a decoded entry that has an expiry. */
static inline void bzd_entry_set_expiry(const struct bzd_entry *entry, int64_t expire_at_ms) {
    (void)bzd_put_u48((uint8_t *)(uintptr_t)entry->key.data - BZD_ENTRY_EXPIRY_SIZE, (uint64_t)expire_at_ms);
}

/** Returns the value alone, of an entry that is not compressed. */
static inline struct bzd_slice bzd_entry_value(const uint8_t *block) {
    if (bzd_entry_is_small(block))
        return bzd_slice_of(bzd_entry_small_key(block) + block[1], block[2]);
    struct bzd_entry entry;
    bzd_entry_decode_general(block, &entry);
    BZD_ASSERT(entry.dictionary == 0);
    return entry.value;
}

/**
 * Returns true if the entry can be overwritten in place: it is a string of the same size, without an expiry.
 */
static inline bool bzd_entry_can_take(const uint8_t *block, size_t value_size) {
    return (block[0] & BZD_ENTRY_HAS_EXPIRY) == 0 && bzd_entry_is_plain_string(block) &&
           bzd_entry_value(block).size == value_size;
}

/** Returns true if a string and an expiry, which may be 0, can be written over those of a decoded entry. */
static inline bool bzd_entry_fits_in_place(const struct bzd_entry *entry, size_t value_size,
                                           int64_t expire_at_ms) {
    return (entry->collection | entry->dictionary) == 0 && entry->blob == NULL &&
           entry->value.size == value_size && (entry->expire_at_ms != 0) == (expire_at_ms != 0);
}

/** Compares the key, but not the keyspace, without taking the value apart. */
static inline bool bzd_entry_has_key(const uint8_t *block, struct bzd_slice key) {
    if (!bzd_entry_is_small(block))
        return bzd_entry_has_key_general(block, key);
    return bzd_slice_equal(bzd_slice_of(bzd_entry_small_key(block), block[1]), key);
}

/** Bytes a block occupies. */
static inline size_t bzd_entry_block_size(const uint8_t *block) {
    if (bzd_entry_is_small(block))
        return (size_t)(bzd_entry_small_key(block) - block) + block[1] + block[2] +
               bzd_entry_trailer_size(block);
    return bzd_entry_block_size_general(block);
}

/** Returns the stored keyspace alone. */
static inline unsigned bzd_entry_keyspace(const uint8_t *block) {
    if (__builtin_expect(bzd_entry_trailer_size(block) == 0, 1))
        return block[0] & BZD_ENTRY_KEYSPACE_MASK;
    return bzd_load_u16(block + bzd_entry_block_size_general(block) - BZD_ENTRY_KEYSPACE_SIZE);
}

/** The expiry alone, 0: never. */
static inline int64_t bzd_entry_expire_at(const uint8_t *block) {
    if ((block[0] & BZD_ENTRY_HAS_EXPIRY) == 0)
        return 0;
    return bzd_entry_is_small(block) ? bzd_entry_load_expiry(block + BZD_ENTRY_SMALL_HEADER)
                                     : bzd_entry_expire_at_general(block);
}

/** Overwrites the value of an entry with one of the same size. A blob must be private. */
static inline void bzd_entry_overwrite(uint8_t *block, struct bzd_slice value) {
    struct bzd_slice present = bzd_entry_value(block);
    BZD_ASSERT(present.size == value.size);
    if (value.size > BZD_INLINE_STRING_MAX)
        bzd_string_blob_write(bzd_entry_blob(block), (struct bzd_patch){0, value});
    else if (value.size > 0) /* the bytes may be those of the present value */
        memmove(block + ((const uint8_t *)present.data - block), value.data, value.size);
}

#endif
