/**
 * @file
 * @brief The one way to change data: lock the keys, look, stage changes, log them as one record, publish,
 * unlock.
 *
 * Every writing call of the library is a transaction of one or more *drafts*, one draft for each distinct
 * key. Staging shows nothing to anybody: a new value is written to a block of its own. Commit reserves room
 * in the tables and appends the record; what fails until then has changed nothing, and from there on nothing
 * can fail: the blocks are published. What a record says is resolved here: time, arithmetic and conditions
 * are looked at before, so that replaying a record needs none of them.
 *
 * A change of a collection is staged as an entry that shares all pages but the changed ones with the present
 * entry. Its record is written at once, behind those of earlier changes; what the drafts have come to in the
 * end follows at commit. A write to a part of a string (patch.h) has its record written at once as well.
 *
 * One thread; the write locks of all drafts' shards are held from begin to commit or abort.
 */
#ifndef BZD_TXN_H
#define BZD_TXN_H

#include "write/txn_key.h"

struct bzd_txn {
    const blitzdb *db; /**< the handle, whose durability counts if commit names none */
    struct bzd_core *core;
    struct bzd_txn_key *txn_keys; /**< borrowed: distinct keys */
    size_t count;
    int64_t now_ms; /**< the moment of the transaction; 0: nobody asked yet, see bzd_txn_now_ms() */
    bool published; /**< the changes are visible, whatever commit answered */
    bool may_grow;  /**< there was room at begin, or it could be made; true unless the caller clears it */
    struct bzd_buffer records; /**< of collections, encoded */
    uint32_t record_count;
    uint32_t format;                        /**< that they need */
    const struct bzd_txn_key *last_patched; /**< the last of them is a PATCH of this draft; NULL: it is not */
    bool has_undo;                          /**< a draft may have an undo log */
    size_t promised;                        /**< by the journal */
    struct bzd_guard *held_guard;           /**< to be released at the end */
    uint8_t short_value[24];                /**< of a SET that has no block staged */
    struct bzd_shard_set shards;            /**< not used for a single draft, which knows its shard */
};

/** What a draft and the records were before changes that count only together. */
struct bzd_savepoint {
    struct bzd_txn_key txn_key; /**< owns what was staged */
    size_t records_size;
    uint32_t record_count;
};

/** Waits at the doors of log and memory limit, locks and looks up. `growth`: bytes it may add, 0: none. */
blitzdb_status bzd_txn_begin(struct bzd_txn *txn, const blitzdb *db, struct bzd_txn_key *txn_keys,
                             size_t count, size_t growth);
/** The moment of the transaction: the clock is read once, and only if an expiry makes it matter. */
int64_t bzd_txn_now_ms(struct bzd_txn *txn);
/** Returns true if writes are logged, and may be logged in format 7. */
static inline bool bzd_txn_may_log_parts(const struct bzd_txn *txn) {
    return txn->core->logging && !txn->core->logs_whole_values;
}
/** Stages a block that holds an entry of the draft's key. */
void bzd_txn_stage(struct bzd_txn_key *txn_key, bzd_ref ref, enum bzd_change change);
/** Makes the block of a draft with the value and expiry of an entry, and stages it. */
blitzdb_status bzd_txn_stage_entry(struct bzd_txn_key *txn_key, struct bzd_entry entry,
                                   enum bzd_change change);
/** Notes that the records of the transaction need a format. */
void bzd_txn_need_format(struct bzd_txn *txn, uint32_t format);
/** Stages a value; it may overlap what the draft shows now. A past expiry stages a deletion. */
blitzdb_status bzd_txn_set(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_slice value,
                           int64_t expire_at_ms);
/** Stages another expiry for a present key, 0: none; a past one stages a deletion. */
blitzdb_status bzd_txn_expire_at(struct bzd_txn *txn, struct bzd_txn_key *txn_key, int64_t expire_at_ms);
/** Makes room for a record of a collection, if writes are logged. With `is_all` the transaction will have no
 * other, and its commit will publish it. */
blitzdb_status bzd_txn_reserve(struct bzd_txn *txn, const struct bzd_record *record, bool is_all);
/** The same for the two records of a move, which are all; and for the way back of the element that goes. */
blitzdb_status bzd_txn_reserve_move(struct bzd_txn *txn, const struct bzd_record records[2],
                                    const struct bzd_txn_key *from, size_t element_size);
/** Edits one element of the collection that a draft shows, in place; as the `apply` of its type. */
blitzdb_status bzd_txn_edit(struct bzd_txn *txn, const struct bzd_txn_key *txn_key, struct bzd_value *value,
                            const struct bzd_edit *edit, struct bzd_found *found);
/** Adds that record: the entry that the draft shows was changed accordingly. */
void bzd_txn_record(struct bzd_txn *txn, struct bzd_txn_key *txn_key, const struct bzd_record *record);
/** Adds the record of a SET now instead of at the commit, so that others can follow it. */
blitzdb_status bzd_txn_record_set(struct bzd_txn *txn, struct bzd_txn_key *txn_key);
/** Stages a collection that is not empty, with the record that leads to it and says its expiry. */
blitzdb_status bzd_txn_put(struct bzd_txn *txn, struct bzd_txn_key *txn_key, const struct bzd_value *value,
                           const struct bzd_record *record);
/** Stages a deletion; nothing if the key is absent. */
void bzd_txn_del(struct bzd_txn_key *txn_key);
/** Sets aside what a draft has staged, so that changes leave it whole. The next function follows. */
struct bzd_savepoint bzd_txn_save(struct bzd_txn *txn, struct bzd_txn_key *txn_key);
/** Unless `status` is OK, takes back the draft's changes and all records since then. Answers that. */
blitzdb_status bzd_txn_keep_or_restore(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                       const struct bzd_savepoint *saved, blitzdb_status status);
/** Tells whether the changes stay within the memory limit, or at least take no more than they free. */
bool bzd_txn_fits(const struct bzd_txn *txn, bool may_grow);
/** Logs, publishes, unlocks and waits for what the durability asks; default: the handle's. */
blitzdb_status bzd_txn_commit(struct bzd_txn *txn, unsigned durability);
/** Commits with the durability of the handle if `status` is OK; else aborts, and answers that. */
blitzdb_status bzd_txn_end(struct bzd_txn *txn, blitzdb_status status);
/** Drops what was staged and unlocks. */
void bzd_txn_abort(struct bzd_txn *txn);

#endif
