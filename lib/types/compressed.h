/**
 * @file
 * @brief The value of a compressed entry, and its dictionary.
 *
 * A compressed entry names a dictionary (entry.h), and holds these bytes in place of its string or anchor:
 *
 *     size  what
 *     2     the size of the plain bytes, less 1
 *     0, 6  the version, only for a JSON document
 *     ..    the output of the codec
 *
 * The plain bytes of a document are the edits that build it, as in a MAKE record. A compressed entry counts
 * as an entry with an anchor, because each copy of it keeps its dictionary alive. It is never changed in
 * place. plain.h decompresses it, and store/compression.h decides which values are compressed.
 */
#ifndef BZD_COMPRESSED_H
#define BZD_COMPRESSED_H

#include <blitzdb/codec.h>

#include "types/entry.h"

enum {
    BZD_COMPRESSED_SIZE_MIN = 64,
    BZD_COMPRESSED_SIZE_MAX = 64 * 1024,
    BZD_COMPRESSED_HEAD = 2,
    BZD_COMPRESSED_VERSION = 6,
};

/** A dictionary of a codec. The fields that are not atomic do not change while it has values. */
struct bzd_dictionary {
    blitzdb_codec codec;
    void *handle; /**< the trained dictionary, or NULL in a free slot */
    size_t memory_bytes;
    _Atomic uint64_t values; /**< the entries, and copies of entries, that use the dictionary */
    _Atomic uint64_t plain_bytes, compressed_bytes;
};

/** Returns the size of the plain bytes of a compressed entry. */
static inline size_t bzd_compressed_plain_size(const struct bzd_entry *entry) {
    return (size_t)bzd_load_u16(entry->value.data) + 1;
}

/**
 * Adds a compressed entry to its dictionary's counters (`sign` 1) or subtracts it (`sign` -1, in unsigned
 * arithmetic).
 */
void bzd_compressed_count(const struct bzd_heap *heap, const struct bzd_entry *entry, uint64_t sign);
/** Writes the plain bytes of a compressed entry, and returns false if the codec fails. */
bool bzd_compressed_read(const struct bzd_heap *heap, const struct bzd_entry *entry, void *plain_out);

#endif
