/**
 * @file
 * @brief The records of the log: each holds the result of a write, so that replaying it needs no clock and no
 * random numbers.
 *
 * Encoded as a type byte, then by type (v = varint, see codec.h; k = keyspace, a varint):
 *
 *     1 SET           k  v key size  key  v value size  value
 *     2 SET_EXPIRING  k  v key size  key  v value size  value  v expiry (Unix ms)
 *     3 DEL           k  v key size  key
 *     4 EXPIRE_AT     k  v key size  key  v expiry (Unix ms, 0: never)
 *     5 BATCH         v number of records that follow and belong together (no batch inside)
 *     6 FLUSH         v bit set of keyspaces to empty; all 16 bits: every keyspace there is
 *     7 MAP           v keyspace map: four bits for each number a user selects, lowest first
 *
 * Format 2 adds the records of collections (t = ::blitzdb_type, a byte; edits: see edit.h; expiry 0: never):
 *
 *     8 MAKE          k  v key size  key  t  v version  v size  edits  v expiry
 *     9 EDIT          k  v key size  key  t  v version  v size  edits
 *     10 PART         t  v number  v elements before it  v size  edits (PUTs only)
 *     11 ADOPT        k  v key size  key  v version  v number  v elements  v expiry
 *     12 COPY         k  v key size  key  v keyspace of the source  v size  its key  v expiry
 *     13 FORGET       v number of parts that no ADOPT will come for
 *
 * Format 4 adds the stream as a type, and:
 *
 *     14 ATTACH       0  v name size  name  v value size  value (empty: removes it)
 *
 * Format 7 adds the edit EXPIRE (edit.h), the keyspaces from 16 on, and:
 *
 *     15 PATCH        k  v key size  key  ranges  0
 *     16 PATCH_NEW    as PATCH
 *     17 COPY_STRING  as COPY
 *     18 WIDE_FLUSH   v keyspace to empty
 *     19 WIDE_MAP     v size  pairs of v selected  v stored, for the keyspaces in which the two differ
 *     20 JOIN         v number  v elements
 *     21 ATTACH_TAIL  0  v name size  name  v offset (not 0)  v size  bytes
 *     22 COPY_ELEMENT k  v key size  key  v version  v keyspace of the source  v flags  v size  its key
 *
 *     range:          v size (not 0)  bytes  v offset
 *
 * PATCH writes its ranges into the string of a key, fills gaps with zeros and keeps the expiry. It does
 * nothing to a key that is absent or a collection. PATCH_NEW first replaces the key with an empty string that
 * does not expire. A range holds resulting bytes at an absolute offset, so replaying all PATCHes in order
 * gives the same string, even if the snapshot already includes some of them.
 *
 * MAKE applies its edits to an empty collection, and stores the result under the key. EDIT changes a
 * collection only if it has this type and version, and increments the version. Any other collection already
 * contains the edits, or will be replaced by a later record. So replay may begin before a snapshot. PARTs
 * build a collection without a key, and ADOPT assigns it to a key. COPY reads another key, so a snapshot must
 * not have a later state of that key (snapshot/copy_sources.h).
 *
 * COPY_ELEMENT pushes the first or last element of a source list onto the list of the key. It stands for an
 * EDIT of a list with this version, or for a MAKE without an expiry, as its flags say (::bzd_element_flags).
 * It changes only its own key, so a move between two lists continues with an EDIT or DEL of the source. As
 * with COPY, a snapshot must not have a later state of the source. The record does nothing unless the source
 * is a list with the expected version, because salvage may have skipped earlier edits of the source.
 *
 * ATTACH_TAIL replaces the bytes of an attachment from the offset on. It does nothing to an attachment that
 * is absent or shorter, which a snapshot can have only if a later record shortens or replaces the attachment.
 *
 * JOIN occurs only in the frames of consensus mode, as the first record of its change. It stands for the
 * records that result from concatenating the elements of a list that PARTs have built.
 *
 * Keyspaces in records are the stored ones; MAP says which stored one a user's number means (SWAPDB changes
 * it). A record is valid if the type is known, every size is within the bytes there are and within its limit
 * (keys and values 512 MiB), the keyspace is below 1024, a FLUSH names none above 15, and the expiry is at
 * most 2^47, the version below 2^48, the flags below 2^32, and the edits are valid for their type. The
 * callers check the contents of a map, and whether a batch is complete.
 */
#ifndef BZD_RECORD_H
#define BZD_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include <blitzdb/types.h>

#include "base/bytes.h"
#include "base/codec.h"
#include "types/string_blob.h"

enum bzd_record_type {
    BZD_RECORD_SET = 1,
    BZD_RECORD_SET_EXPIRING = 2,
    BZD_RECORD_DEL = 3,
    BZD_RECORD_EXPIRE_AT = 4,
    BZD_RECORD_BATCH = 5,
    BZD_RECORD_FLUSH = 6,
    BZD_RECORD_MAP = 7,
    BZD_RECORD_MAKE = 8,
    BZD_RECORD_EDIT = 9,
    BZD_RECORD_PART = 10,
    BZD_RECORD_ADOPT = 11,
    BZD_RECORD_COPY = 12,
    BZD_RECORD_FORGET = 13,
    BZD_RECORD_ATTACH = 14,
    BZD_RECORD_PATCH = 15,
    BZD_RECORD_PATCH_NEW = 16,
    BZD_RECORD_COPY_STRING = 17,
    BZD_RECORD_WIDE_FLUSH = 18,
    BZD_RECORD_WIDE_MAP = 19,
    BZD_RECORD_JOIN = 20,
    BZD_RECORD_ATTACH_TAIL = 21,
    BZD_RECORD_COPY_ELEMENT = 22,
};

/** The flags of a COPY_ELEMENT record. The 28 bits above them are the lowest bits of the source's version. */
enum bzd_element_flags {
    BZD_ELEMENT_FROM_TAIL = 1, /**< The element is the last one of the source instead of the first. */
    BZD_ELEMENT_TO_TAIL = 2,   /**< The element is appended instead of prepended. */
    BZD_ELEMENT_CREATES = 4,   /**< The record stands for a MAKE instead of an EDIT. */
    BZD_ELEMENT_ROTATES = 8,   /**< The source is the key itself, and the edits first remove the element. */
    BZD_ELEMENT_FLAG_BITS = 4,
};

enum {
    BZD_NARROW_KEYSPACES = 16, /**< the number of keyspaces that the formats before 7 can name */
    /** the bit set of a FLUSH that empties every keyspace */
    BZD_FLUSH_ALL = (1 << BZD_NARROW_KEYSPACES) - 1,
};

/** A decoded record. Its slices point into memory that it does not own. */
struct bzd_record {
    enum bzd_record_type type;
    unsigned keyspace;
    struct bzd_slice key;
    /**
     * Depending on the type, this may instead hold edits, ranges without their final 0, or the key of the
     * source.
     */
    struct bzd_slice value;
    int64_t expire_at_ms;
    uint64_t
        number; /**< The count of a BATCH, the bit set of a FLUSH, the map of a MAP, the keyspace of a
                   COPY or WIDE_FLUSH, the offset of an ATTACH_TAIL, or the number that identifies parts. */
    uint64_t version;
    uint32_t count;      /**< the number of elements, or the flags of a COPY_ELEMENT */
    unsigned collection; /**< the ::blitzdb_type that the edits are for */
};

/** Returns the oldest format that has this type of record. */
static inline uint32_t bzd_record_format(enum bzd_record_type type) {
    return type < BZD_RECORD_MAKE ? 1 : type < BZD_RECORD_ATTACH ? 2 : type < BZD_RECORD_PATCH ? 4 : 7;
}

static inline bool bzd_record_is_patch(enum bzd_record_type type) {
    return type == BZD_RECORD_PATCH || type == BZD_RECORD_PATCH_NEW;
}

/** Returns true if the record reads another key. */
static inline bool bzd_record_is_copy(enum bzd_record_type type) {
    return type == BZD_RECORD_COPY || type == BZD_RECORD_COPY_STRING || type == BZD_RECORD_COPY_ELEMENT;
}

static inline bool bzd_record_is_map(enum bzd_record_type type) {
    return type == BZD_RECORD_MAP || type == BZD_RECORD_WIDE_MAP;
}

/** The start of the name of every attachment that holds the declaration or an alias of an index. */
#define BZD_DECLARATION_STEM "blitzdb.index."

/** Returns true if an attachment of this name is meant to be an index declaration or an alias. */
bool bzd_declaration_has_name(struct bzd_slice name);

/**
 * Returns true if an ATTACH record holds an alias, or a declaration of another version than 1. Release 0.1.1
 * would not build such an index, and would leave the aliases of a dropped index behind.
 */
bool bzd_record_is_extended_declaration(const struct bzd_record *record);

/** Returns the oldest format that can hold this record. */
uint32_t bzd_record_format_of(const struct bzd_record *record);

/** Returns true if a record depends only on its own key, so that other records can be applied in parallel. */
static inline bool bzd_record_is_independent(enum bzd_record_type type) {
    return type < BZD_RECORD_BATCH || type == BZD_RECORD_MAKE || type == BZD_RECORD_EDIT ||
           bzd_record_is_patch(type);
}

static inline bool bzd_record_fits_snapshot(enum bzd_record_type type) {
    return type <= BZD_RECORD_SET_EXPIRING || type == BZD_RECORD_MAKE || type == BZD_RECORD_PART ||
           type == BZD_RECORD_ADOPT || type == BZD_RECORD_ATTACH || type == BZD_RECORD_WIDE_MAP;
}

/** Returns the number of bytes that bzd_record_encode() writes. */
size_t bzd_record_size(const struct bzd_record *record);
/** Encodes a record at `to`, and returns the address after its last byte. */
uint8_t *bzd_record_encode(uint8_t *to, const struct bzd_record *record);
/**
 * Encodes a SET or SET_EXPIRING record without the bytes of its value. Returns the place where they belong,
 * which is the end of a SET record.
 */
uint8_t *bzd_record_encode_without_value(uint8_t *to, const struct bzd_record *set);
/** Decodes the next record. Returns false if it is not valid. The cursor and `out` must then not be used. */
bool bzd_record_decode(struct bzd_cursor *cursor, struct bzd_record *out);
/** Reads a record that this process has encoded or already checked. It does not check the edits. */
bool bzd_record_decode_trusted(struct bzd_cursor *cursor, struct bzd_record *out);

/** Returns the most bytes that a range adds to a record. */
static inline size_t bzd_record_range_size_max(struct bzd_patch patch) {
    return 2 * (size_t)BZD_VARINT_MAX + patch.bytes.size;
}

/** Adds a range, which is not empty, to the encoded PATCH that ends at `end`. Returns the new end. */
uint8_t *bzd_record_add_range(uint8_t *end, struct bzd_patch patch);
/** Reads the next range of a PATCH. Returns false after the last one, or if it is not valid. */
bool bzd_record_next_range(struct bzd_cursor *cursor, struct bzd_patch *patch_out);

/*
 * These functions build the records of a collection that is not empty, and encode its edits into `edits`. The
 * caller fills in the key, the expiry and the number. They may return NO_MEMORY.
 */

struct bzd_value;

blitzdb_status bzd_record_of_collection(const struct bzd_value *value, struct bzd_buffer *edits,
                                        struct bzd_record *record);
/**
 * Fills `record` with a PART that holds elements from index `*rank` on, and advances `*rank` past them. It
 * overwrites `edits`, into which the record points.
 */
blitzdb_status bzd_record_next_part(const struct bzd_value *value, uint64_t *rank, struct bzd_buffer *edits,
                                    struct bzd_record *record);
void bzd_record_adoption(const struct bzd_value *value, struct bzd_record *record);

/* Returns the size of a SET whose key and value have up to 255 bytes each. It is inline for the fast path. */

static inline size_t bzd_record_short_set_size(size_t key_size, size_t value_size) {
    return 4 + key_size + (key_size >> 7) + value_size + (value_size >> 7);
}

static inline __attribute__((always_inline)) uint8_t *bzd_record_put_short(uint8_t *to,
                                                                           struct bzd_slice bytes) {
    *to++ = (uint8_t)bytes.size; /* From 128 on, the top bit says that the varint continues. */
    if (bytes.size >= 0x80)
        *to++ = 1;
    bzd_copy_short(to, (const uint8_t *)bytes.data, bytes.size);
    return to + bytes.size;
}

static inline __attribute__((always_inline)) void
bzd_record_encode_short_set(uint8_t *to, unsigned keyspace, struct bzd_slice key, struct bzd_slice value) {
    to[0] = BZD_RECORD_SET;
    to[1] = (uint8_t)keyspace;
    (void)bzd_record_put_short(bzd_record_put_short(to + 2, key), value);
}

#endif
