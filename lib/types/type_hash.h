/**
 * @file
 * @brief The short way to one field, for those who read the same field of many hashes.
 */
#ifndef BZD_TYPE_HASH_H
#define BZD_TYPE_HASH_H

#include "types/entry.h"
#include "types/type.h"

/** The root in the anchor (value.h) of the entry of a hash. */
static inline bzd_ref bzd_type_hash_root(const uint8_t *entry) {
    const bool is_plain = (entry[0] & ~BZD_ENTRY_KEYSPACE_MASK) == 1 << BZD_ENTRY_TYPE_SHIFT;
    const uint8_t *anchor =
        is_plain ? entry + BZD_ENTRY_SMALL_HEADER + 1 + entry[2] : bzd_entry_value(entry).data;
    return bzd_load_u48(anchor + 6);
}

/** The value of the field with a name and its bzd_heap_hash(); `data` is NULL if it is absent by then. */
struct bzd_slice bzd_type_hash_value(struct bzd_heap *heap, const uint8_t *entry, struct bzd_slice name,
                                     uint32_t hash, int64_t now_ms);

#endif
