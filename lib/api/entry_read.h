/**
 * @file
 * @brief Passes the value of an entry to a caller, decompressed if necessary. The entry's shard must be
 *     locked.
 */
#ifndef BZD_ENTRY_READ_H
#define BZD_ENTRY_READ_H

#include "store/shard.h"

/** Converts an entry to the structure that a view callback receives. */
static inline blitzdb_view_entry bzd_view_entry_of(size_t index, const struct bzd_entry *entry) {
    if (entry->collection != 0)
        return (blitzdb_view_entry){index, NULL, 0, entry->expire_at_ms, entry->collection};
    return (blitzdb_view_entry){index, entry->value.data, entry->value.size, entry->expire_at_ms,
                                BLITZDB_TYPE_STRING};
}

/**
 * Implements bzd_show_entry() for a compressed string. It takes the entry by value, so that the compiler can
 * keep the caller's entry in registers.
 */
blitzdb_status bzd_show_compressed(struct bzd_shard *shard, size_t index, struct bzd_entry entry,
                                   blitzdb_view_fn view, void *user);

/** Passes an entry to a view callback. It may return NO_MEMORY. */
static inline blitzdb_status bzd_show_entry(struct bzd_shard *shard, size_t index,
                                            const struct bzd_entry *entry, blitzdb_view_fn view, void *user) {
    if (__builtin_expect(entry->dictionary != 0, 0) && entry->collection == 0)
        return bzd_show_compressed(shard, index, *entry, view, user);
    const blitzdb_view_entry shown = bzd_view_entry_of(index, entry);
    view(user, &shown);
    return BLITZDB_OK;
}

/** Copies the string of an entry as bzd_copy_value() does. It may also return WRONG_TYPE or NO_MEMORY. */
blitzdb_status bzd_copy_entry(struct bzd_shard *shard, struct bzd_entry *entry, void *buffer,
                              size_t buffer_size, size_t *value_size_out);

/** Passes an entry to a scan callback, without counting that as an access. It may return NO_MEMORY. */
blitzdb_status bzd_scan_entry(const struct bzd_shard *shard, struct bzd_entry *entry, bool with_value,
                              blitzdb_scan_fn scan, void *user);

#endif
