/**
 * @file
 * @brief Finds the keys whose entries are in one run (a group of equal-sized blocks) of an arena, without a
 * walk through any table.
 *
 * A block does not record its shard, and its bytes may be read only under that shard's lock. So the walk
 * locks every shard that uses the arena, for the time that one run takes. It hashes the key of each block and
 * asks the table whether it contains the block. Flushed entries, and old entries that are kept for a query,
 * are in no table and are skipped.
 */
#ifndef BZD_RUN_ENTRIES_H
#define BZD_RUN_ENTRIES_H

#include "store/store.h"

struct bzd_run_entry {
    struct bzd_spot spot;
    bzd_ref ref;
    unsigned marks; /**< its marks in the table (table/table.h) */
};

/** Receives one entry, which it may move or remove, and returns false to end the walk. */
typedef bool (*bzd_run_entry_fn)(void *user, const struct bzd_run_entry *entry);

/** Visits the entries of the run that contains `ref` in an arena of entries. That block may have been freed,
 * and the run may be gone. The caller holds no shard's lock. */
void bzd_run_entries_visit(struct bzd_store *store, struct bzd_arena *arena, bzd_ref ref,
                           bzd_run_entry_fn visit, void *user);

#endif
