/**
 * @file
 * @brief Applies the sound records of a damaged database, and writes the result as a new one: a snapshot, and
 * a MANIFEST that names it.
 *
 * The MANIFEST is written last, so the directory cannot be opened before it is complete. Only one thread uses
 * the store.
 */
#ifndef BZD_SALVAGE_H
#define BZD_SALVAGE_H

#include "check/check.h"
#include "snapshot/collect.h"
#include "store/store.h"

/** The data that a salvage has collected. It is large, and belongs on the heap. */
struct bzd_salvage {
    struct bzd_store store;
    /** The attachments and (emptied) strings that were written whole since the last damage in the log. */
    struct bzd_store intact;
    const struct bzd_check *check;
    uint64_t gaps; /**< the gaps in the log as of the last record */
    uint64_t patches_taken, patches_skipped;
    uint64_t copies_lost; /**< the copies whose source was missing after a gap */
};

/** Initializes a zeroed structure. It may return NO_MEMORY. */
blitzdb_status bzd_salvage_init(struct bzd_salvage *salvage, const struct bzd_check *check);
void bzd_salvage_deinit(struct bzd_salvage *salvage);
/** Forgets all that was collected, for another pass over the directory. */
void bzd_salvage_restart(struct bzd_salvage *salvage, const struct bzd_check *check);
/** A ::bzd_check_record_fn. It skips a PATCH if an earlier record of its key may be lost, because the result
 * would be a value that nobody has written. */
blitzdb_status bzd_salvage_take(void *salvage, const struct bzd_record *record);

/** CONDITION_FAILED: there is something in the directory. An absent one is fine. */
blitzdb_status bzd_salvage_check_empty(const blitzdb_env *env, const char *dir, blitzdb_error *error);
/** Makes the directory if it is not there, looks again that it is empty, and writes the database into it.
 * After a failure it keeps a lock file and nothing else. `pause` may be NULL. */
blitzdb_status bzd_salvage_write(struct bzd_store *store, const char *dir, bzd_collect_pause_fn pause,
                                 void *user, blitzdb_error *error);

#endif
