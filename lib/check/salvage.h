/**
 * @file
 * @brief Applies the undamaged records of a damaged database, and writes the result as a new database, which
 * consists of a snapshot and a MANIFEST that names it.
 *
 * The MANIFEST is written last, so the directory cannot be opened before it is complete. Only one thread uses
 * the store.
 */
#ifndef BZD_SALVAGE_H
#define BZD_SALVAGE_H

#include "check/check.h"
#include "snapshot/collect.h"
#include "store/store.h"

/** The data that a salvage has collected. The structure is too large for the stack. */
struct bzd_salvage {
    struct bzd_store store;
    /**
     * The attachments and strings that were completely rewritten since the last damage in the log. The
     * strings are stored with empty values, because only their keys matter.
     */
    struct bzd_store intact;
    const struct bzd_check *check;
    uint64_t gaps; /**< the number of gaps in the log before the latest record */
    uint64_t patches_taken, patches_skipped;
    uint64_t copies_lost; /**< the number of copy records whose source was missing or outdated */
};

/** Initializes a zeroed structure. It may return NO_MEMORY. */
blitzdb_status bzd_salvage_init(struct bzd_salvage *salvage, const struct bzd_check *check);
void bzd_salvage_deinit(struct bzd_salvage *salvage);
/** Discards the collected data, to prepare for another pass over the directory. */
void bzd_salvage_restart(struct bzd_salvage *salvage, const struct bzd_check *check);
/**
 * Applies a record, and is a ::bzd_check_record_fn. It skips a PATCH if an earlier record of its key may be
 * lost, because the result would be a value that nobody has written.
 */
blitzdb_status bzd_salvage_take(void *salvage, const struct bzd_record *record);

/**
 * Returns CONDITION_FAILED if the directory contains anything but a lock file. A missing directory is
 * accepted.
 */
blitzdb_status bzd_salvage_check_empty(const blitzdb_env *env, const char *dir, blitzdb_error *error);
/**
 * Creates the directory if necessary, checks again that it is empty, and writes the database into it. After a
 * failure, the directory contains only a lock file. `pause` may be NULL.
 */
blitzdb_status bzd_salvage_write(struct bzd_store *store, const char *dir, bzd_collect_pause_fn pause,
                                 void *user, blitzdb_error *error);

#endif
