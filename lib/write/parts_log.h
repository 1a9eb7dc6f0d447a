/**
 * @file
 * @brief Logs a large change as PART records ahead of the small record that makes it take effect.
 *
 *     a collection       PART ... PART   ADOPT      the parts hold its elements
 *     encoded records    PART ... PART   JOIN       the parts hold their bytes (consensus mode only)
 *
 * The parts are logged without the locks of any key, so other writes may be logged between them. On a leader
 * they are *paced* if the application's callback agrees (blitzdb/large_change.h): only a few are uncommitted
 * at a time.
 *
 * A replay that begins after the first part would miss that part, so the parts become invalid when a snapshot
 * begins. Logging paced parts takes a long time, and makes the log so large that a snapshot becomes due.
 * Paced parts therefore delay snapshots, unless a snapshot has already been delayed.
 */
#ifndef BZD_PARTS_LOG_H
#define BZD_PARTS_LOG_H

#include "write/core.h"

/** What is logged: the collection `value` or, if that is NULL, the bytes of `head` and then of `body`. */
struct bzd_parts_source {
    const struct bzd_value *value;
    struct bzd_slice head, body;
};

/** The parts of one change. The caller zeroes it first, and must call bzd_parts_log_end() last. */
struct bzd_parts_log {
    uint64_t number;  /**< identifies the parts if all of them are logged, and is 0 otherwise */
    uint64_t count;   /**< the number of elements in the parts */
    uint64_t unused;  /**< identifies parts that need a FORGET record, or is 0 */
    uint64_t windows; /**< how many snapshots had begun before the first part */
    bool delays_snapshots;
};

/**
 * Passes a ::blitzdb_large_change_event to the application's callback. Returns its result, or 0 if there is
 * no callback. The caller holds no lock.
 */
uint32_t bzd_large_change_ask(struct bzd_core *core, uint32_t event);
/**
 * Returns true if a result whose inputs changed during each of `attempts` computations should be computed
 * once more without locks.
 */
bool bzd_large_change_retries(struct bzd_core *core, unsigned attempts);
/** Returns true if records may be logged in parts now. The caller holds no lock. */
bool bzd_parts_log_may_join(struct bzd_core *core);

/** Logs the parts while the caller holds no lock. After a failure, the parts are simply not valid. */
void bzd_parts_log_ahead(struct bzd_parts_log *parts, struct bzd_core *core,
                         const struct bzd_parts_source *source);
/** Logs the parts of a collection while the caller holds the lock of some shard. */
blitzdb_status bzd_parts_log_locked(struct bzd_parts_log *parts, struct bzd_core *core,
                                    const struct bzd_value *value);

/** Returns true if a record that is appended now may use the parts. The caller has locked some shard. */
static inline bool bzd_parts_log_is_valid(const struct bzd_parts_log *parts, const struct bzd_core *core) {
    return parts->number != 0 && parts->windows == core->checkpoint.windows;
}

/** Returns the JOIN record that applies the records in valid parts. */
static inline struct bzd_record bzd_parts_log_join(const struct bzd_parts_log *parts) {
    return (struct bzd_record){
        .type = BZD_RECORD_JOIN, .number = parts->number, .count = (uint32_t)parts->count};
}

/** Records that a logged record refers to the parts, so that they need no FORGET record. */
static inline void bzd_parts_log_note_use(struct bzd_parts_log *parts) {
    if (parts->unused == parts->number)
        parts->unused = 0;
}

/** Logs a FORGET record for unused parts, and zeroes the structure. The caller holds no lock. */
void bzd_parts_log_end(struct bzd_parts_log *parts, struct bzd_core *core);

#endif
