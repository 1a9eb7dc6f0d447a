/**
 * @file
 * @brief Appends the records of a change to the WAL, and waits as long as the change's durability requires.
 *
 *     admit        before any lock: waits until the log accepts records
 *     append       under the locks of the keys: puts the record after all earlier ones
 *     settle       without locks: waits for a write or a sync if the durability requires it
 *
 * A section collects the records that are appended through its handles, and appends them as one batch when it
 * ends. A database without a log of its own logs only while a snapshot is being written, because that
 * snapshot needs the records. If a record cannot be logged then, the snapshot fails and the write succeeds.
 */
#ifndef BZD_TXN_LOG_H
#define BZD_TXN_LOG_H

#include "log/log_append.h"
#include "write/section.h"

/**
 * Waits until the log accepts records, or returns the reason why it does not. Sections must not call this.
 */
blitzdb_status bzd_txn_log_admit(struct bzd_core *core);

/**
 * Reserves room, so that appending `count` records cannot fail. The caller passes `*promised_out` to that
 * append, or to bzd_log_withdraw().
 */
blitzdb_status bzd_txn_log_promise(const blitzdb *db, size_t size, uint32_t count, size_t *promised_out);

/**
 * Begins to append one change, which has `count` records of `size` bytes in all. Several records become one
 * batch. The caller has locked their shards for writing, and logging is on. If `*to_out` is NULL, the change
 * proceeds without a record. Otherwise the caller encodes the records there and calls
 * bzd_txn_log_append_end().
 */
blitzdb_status bzd_txn_log_append_begin(const blitzdb *db, size_t size, uint32_t count, size_t promised,
                                        uint8_t **to_out);
/**
 * Ends an append, and sets `*position_out` to the log position after the change. If `db` belongs to a
 * section, `*position_out` is not set.
 */
void bzd_txn_log_append_end(const blitzdb *db, size_t size, uint32_t count, uint64_t *position_out);

/**
 * Records that the log is about to get a record that needs this format version. Returns FORMAT_LIMIT if
 * blitzdb_format_limit() forbids that version.
 */
blitzdb_status bzd_txn_log_need_format(const blitzdb *db, uint32_t format);
/** Appends a single record in one step, if logging is on. */
blitzdb_status bzd_txn_log_append(const blitzdb *db, const struct bzd_record *record, uint64_t *position_out);

/**
 * Works like bzd_txn_log_append() for a write to a key's value or expiry. Logging must be on. `ref` is the
 * entry that a SET has created for its value, or else 0. If possible, the log refers to that entry's large
 * string instead of copying it.
 */
blitzdb_status bzd_txn_log_append_set(const blitzdb *db, const struct bzd_record *set,
                                      const struct bzd_shard *shard, bzd_ref ref, uint64_t *position_out);

/** Appends the DEL record for an entry that is being evicted or has expired. */
blitzdb_status bzd_txn_log_append_removal(struct bzd_core *core, const struct bzd_entry *entry);

/**
 * Appends the records that a section has collected, while the section still holds its locks. If there are
 * any, this function sets `position_out` to the position after them. Returns LOG_FAILED if the log has failed
 * since the section began.
 */
blitzdb_status bzd_txn_log_append_section(struct bzd_section *section, uint64_t *position_out);

/**
 * Makes a change that ends at `position` as durable as `durability` requires, and waits if necessary. The
 * default durability is that of the database.
 */
blitzdb_status bzd_txn_log_settle(struct bzd_core *core, uint64_t position, unsigned durability);

/**
 * Returns true if a write through this handle need not wait for the log, because the background thread syncs
 * it in time.
 */
static inline bool bzd_txn_log_is_settled(const blitzdb *db, uint64_t position) {
    const struct bzd_core *core = db->core;
    return core->has_thread && core->durability == BLITZDB_DURABILITY_INTERVAL &&
           db->durability != BLITZDB_DURABILITY_ALWAYS && !bzd_log_wants_relief(&core->log, position);
}

/** Waits until the log is synced up to a position or, in consensus mode, committed up to it. */
blitzdb_status bzd_txn_log_sync(struct bzd_core *core, uint64_t position);
/**
 * Syncs the log if a write relies on the interval sync and the interval has passed, or if the log has asked
 * for an early sync.
 */
blitzdb_status bzd_txn_log_sync_if_due(struct bzd_core *core);
/** Calls bzd_txn_log_sync_if_due(). A snapshot uses it as its callback between two steps. */
void bzd_txn_log_pause(void *core);

#endif
