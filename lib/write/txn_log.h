/**
 * @file
 * @brief The journal: the way of a change into the log, and how long its caller waits for it there.
 *
 *     admit        before any lock: the log takes records
 *     append       under the locks of the keys: the record has its place behind all earlier ones
 *     settle       without locks: waits for as much as the durability asks
 *
 * A section collects what is appended through its handles; its end appends all of that as one record. A
 * database without a log of its own logs while a snapshot is written, and for that snapshot only: a record
 * that cannot be taken then fails the snapshot, never the write.
 */
#ifndef BZD_TXN_LOG_H
#define BZD_TXN_LOG_H

#include "write/section.h"

/** Waits until the log takes records; anything but OK: it does not. The handle is no section's. */
blitzdb_status bzd_txn_log_admit(struct bzd_core *core);

/** Makes sure that the append of `count` records cannot fail. What is promised goes to
 * that append, or to bzd_log_withdraw(). */
blitzdb_status bzd_txn_log_promise(const blitzdb *db, size_t size, uint32_t count, size_t *promised_out);

/**
 * Opens the log for the records of one change, `count` records of `size` bytes in all; several of them become
 * one batch. The shards they are about are locked for writing, and writes are logged now. `*to_out` is NULL
 * if the change goes on without a record; otherwise the caller encodes all of them there, and ends.
 */
blitzdb_status bzd_txn_log_append_begin(const blitzdb *db, size_t size, uint32_t count, size_t promised,
                                        uint8_t **to_out);
/** Ends it; `position_out` is behind the change, or stays as it was, as it does in a section. */
void bzd_txn_log_append_end(const blitzdb *db, size_t size, uint32_t count, uint64_t *position_out);

/** Announces a record of this format. It returns INVALID if blitzdb_format_limit() forbids the format. */
blitzdb_status bzd_txn_log_need_format(const blitzdb *db, uint32_t format);
/** All of that for a single record, if writes are logged. */
blitzdb_status bzd_txn_log_append(const blitzdb *db, const struct bzd_record *record, uint64_t *position_out);

/** The same for an entry that the database removes by itself. */
blitzdb_status bzd_txn_log_append_removal(struct bzd_core *core, const struct bzd_entry *entry);

/** Appends what a section has collected; `position_out` is behind it, or stays as it was. Its locks are held.
 * LOG_FAILED: the log has failed since the section began. */
blitzdb_status bzd_txn_log_append_section(struct bzd_section *section, uint64_t *position_out);

/** Waits for, or triggers, what a durability asks of a change that ends at `position`; default: the
 * database's. */
blitzdb_status bzd_txn_log_settle(struct bzd_core *core, uint64_t position, unsigned durability);

/** True if that has nothing to do for a write through this handle: the thread syncs it in time. */
static inline bool bzd_txn_log_is_settled(const blitzdb *db, uint64_t position) {
    const struct bzd_core *core = db->core;
    return core->has_thread && core->durability == BLITZDB_DURABILITY_INTERVAL &&
           db->durability != BLITZDB_DURABILITY_ALWAYS && !bzd_log_wants_relief(&core->log, position);
}

/** Waits until the log is on disk, or agreed on, up to a position. */
blitzdb_status bzd_txn_log_sync(struct bzd_core *core, uint64_t position);
/** Syncs the log if something waits for that and the interval is over. */
blitzdb_status bzd_txn_log_sync_if_due(struct bzd_core *core);
/** The same as what a snapshot does between two pieces of work. */
void bzd_txn_log_pause(void *core);

#endif
