/**
 * @file
 * @brief Writes a patch into a string of a shard, which is locked for writing: in place, or into a new entry.
 */
#ifndef BZD_PATCHED_H
#define BZD_PATCHED_H

#include "store/shard.h"

/**
 * Returns the capacity for a string of `old_size` bytes that gets a patch. A string that grows gets extra
 * room, so that a series of appends copies each byte a constant number of times.
 */
size_t bzd_patched_capacity(const struct bzd_heap *heap, size_t old_size, struct bzd_patch patch);

/** The extra room that a blob gets when it grows in place. */
enum { BZD_PATCHED_GROWTH = 128 * 1024 };

/** Returns true if a private blob has the capacity for a patch, or has grown in place to get it. */
bool bzd_patched_make_room(struct bzd_heap *heap, struct bzd_string_blob *blob, struct bzd_patch patch);
/**
 * Patches a large string in place. The entry must be in the table, and its blob must be unshared and large
 * enough. Returns false and does nothing if a secondary index still needs the old bytes.
 */
bool bzd_patched_write(struct bzd_shard *shard, bzd_ref ref, struct bzd_patch patch);
/** Reverts a patch that bzd_patched_write() has applied. */
void bzd_patched_revert(struct bzd_shard *shard, bzd_ref ref, const struct bzd_undo *undo);

/**
 * Works like bzd_shard_make_entry(), but the new entry holds a patched copy of the string. If the result is a
 * large string, its blob has room for `capacity` bytes.
 */
blitzdb_status bzd_patched_make_entry(struct bzd_shard *shard, const struct bzd_entry *entry,
                                      struct bzd_patch patch, size_t capacity, bzd_ref *ref_out);

#endif
