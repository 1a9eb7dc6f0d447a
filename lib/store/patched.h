/**
 * @file
 * @brief Makes a new entry from a string and a patch, for writes that cannot change the string in place.
 */
#ifndef BZD_PATCHED_H
#define BZD_PATCHED_H

#include "store/shard.h"

/** Returns the capacity for a string that a patch takes from `old_size` to `size` bytes. A string that grows
 * gets spare room, so that a series of appends copies each byte a constant number of times. */
static inline size_t bzd_patched_capacity(size_t old_size, size_t size) {
    return old_size > 0 && size > old_size && size > BZD_INLINE_STRING_MAX ? size + size / 4 : size;
}

/** As bzd_shard_make_entry(), with a patched copy of the entry's string that has room for `capacity` bytes.
 */
blitzdb_status bzd_patched_make_entry(struct bzd_shard *shard, const struct bzd_entry *entry,
                                      struct bzd_patch patch, size_t capacity, bzd_ref *ref_out);

#endif
