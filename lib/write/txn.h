/**
 * @file
 * @brief Transactions, through which all data is changed: lock the keys, read, stage changes, log them as one
 * record, publish, unlock.
 *
 * Every writing call of the library is a transaction with one *transaction key* (txn_key.h) for each distinct
 * key. Staging is invisible to other threads, because a new value is written to a block of its own. The
 * commit reserves room in the tables and appends the record. A failure up to this point changes nothing, and
 * publishing the blocks cannot fail. Time, arithmetic and conditions are resolved before the record is
 * written, so replaying it needs none of them.
 *
 * A change to a collection is staged as a new entry that shares all unchanged pages with the current entry.
 * Its record is encoded at once, after the records of earlier changes, and so is the record of a write to a
 * part of a string (patch.h). The records for the final states of other keys follow at the commit. If a
 * change to a collection is the only one, its record may be borrowed and encoded at the commit too. The
 * change may also be made in place (txn_edit.h). It cannot be undone then, so bzd_txn_reserve() first makes
 * sure that the commit will succeed.
 *
 * A transaction belongs to one thread. It holds the write locks of its keys' shards until it commits or
 * aborts, unless it is striped (striped.h).
 */
#ifndef BZD_TXN_H
#define BZD_TXN_H

#include "write/txn_key.h"

struct bzd_txn {
    const blitzdb *db; /**< the handle, whose durability applies if the commit specifies none */
    struct bzd_core *core;
    struct bzd_txn_key *txn_keys; /**< borrowed; no key occurs twice */
    size_t count;
    int64_t now_ms;        /**< the transaction's time, or 0 until bzd_txn_now_ms() reads the clock */
    uint64_t log_position; /**< the end of its records in the log, or 0 if none were appended */
    bool is_striped;       /**< It holds stripes instead of write locks; see striped.h. */
    bool published;        /**< The changes are visible, even if the commit returned an error. */
    /**
     * There was room under the memory limit when the transaction began, or room could be made. It is true
     * unless the caller clears it.
     */
    bool may_grow;
    /**
     * The values may stay compressed, because the keys are only replaced, deleted or given another expiry. It
     * is false unless the caller sets it.
     */
    bool accepts_compressed;
    /**
     * The transaction gets at most one record, whose bytes stay valid until it ends. That record is then kept
     * in `only_record` instead of `records`, which saves a copy. It is false unless the caller sets it.
     */
    bool borrows_record;
    /**
     * The caller promises to change keys only through bzd_striped_set(), and to keep those values valid until
     * the transaction ends. It is false unless the caller sets it.
     */
    bool borrows_values;
    struct bzd_buffer records; /**< the encoded records of collections and patches */
    uint32_t record_count;
    uint32_t format; /**< the file format that these records need */
    /** The key that the last record patches, or NULL if the last record is not a PATCH. */
    const struct bzd_txn_key *last_patched;
    bool has_undo;                /**< Some key may have an undo log. */
    size_t promised;              /**< the bytes that are reserved in the log */
    struct bzd_guard *held_guard; /**< the guard to release when the transaction ends, or NULL */
    uint8_t short_value[24];      /**< the value of a SET that will overwrite the entry in place */
    union {
        uint8_t records_room[256];     /**< the memory of `records` while they are short */
        struct bzd_record only_record; /**< See `borrows_record`. */
    };
    /** The locked shards; unused if there is a single key, which knows its shard. */
    struct bzd_shard_set shards;
};

/** The state of a key and of the records before a series of changes that must succeed or fail together. */
struct bzd_savepoint {
    struct bzd_txn_key txn_key; /**< owns the block that was staged */
    size_t records_size;
    uint32_t record_count;
};

/**
 * Waits until the log and the memory limit admit the write, then locks and looks up the keys. `growth` is the
 * number of bytes that the transaction may add, or 0.
 */
blitzdb_status bzd_txn_begin(struct bzd_txn *txn, const blitzdb *db, struct bzd_txn_key *txn_keys,
                             size_t count, size_t growth);
/** Returns the transaction's time. The first call reads the clock, and later calls return the same time. */
int64_t bzd_txn_now_ms(struct bzd_txn *txn);
/** Returns true if writes are logged, and may be logged in format 7. */
static inline bool bzd_txn_may_log_parts(const struct bzd_txn *txn) {
    return txn->core->logging && !txn->core->logs_whole_values;
}
/** Stages a block that holds a new entry for the key. */
void bzd_txn_stage(struct bzd_txn_key *txn_key, bzd_ref ref, enum bzd_change change);
/** Allocates a block for the key with the value and the expiry of `entry`, and stages it. */
blitzdb_status bzd_txn_stage_entry(struct bzd_txn_key *txn_key, const struct bzd_entry *entry,
                                   enum bzd_change change);
/** Notes that the records of the transaction need at least this version of the log format. */
void bzd_txn_need_format(struct bzd_txn *txn, uint32_t format);
/** Stages a value, which may overlap the key's current value. An expiry in the past stages a deletion. */
blitzdb_status bzd_txn_set(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_slice value,
                           int64_t expire_at_ms);
/** Stages a new expiry for a key that is present. 0 removes the expiry, and a past time stages a deletion. */
blitzdb_status bzd_txn_expire_at(struct bzd_txn *txn, struct bzd_txn_key *txn_key, int64_t expire_at_ms);
/** Makes room for `size` more bytes in `records`. It may return NO_MEMORY. */
blitzdb_status bzd_txn_reserve_bytes(struct bzd_txn *txn, size_t size);
/**
 * Reserves room for a record of a collection, if logging is on. `is_all` promises that this is the
 * transaction's only record, and that the transaction will commit.
 */
blitzdb_status bzd_txn_reserve(struct bzd_txn *txn, const struct bzd_record *record, bool is_all);
/**
 * Reserves everything that the move of an element between two keys needs, so that its commit cannot fail.
 * Call it after staging any changes, and before editing up to two keys in place. `records` are the records of
 * those edits. In an optimistic transaction, it also reserves room to roll the move back. If anything is
 * staged, the database must have no unique index.
 */
blitzdb_status bzd_txn_reserve_move(struct bzd_txn *txn, const struct bzd_record records[], uint32_t count,
                                    const struct bzd_txn_key *from, size_t element_size);
/** Adds a record for which room was reserved, after the key's entry has been changed accordingly. */
void bzd_txn_record(struct bzd_txn *txn, struct bzd_txn_key *txn_key, const struct bzd_record *record);
/** Adds the record of a staged SET now instead of at the commit, so that other records can follow it. */
blitzdb_status bzd_txn_record_set(struct bzd_txn *txn, struct bzd_txn_key *txn_key);
/**
 * Stages a collection, which must not be empty, and adds `record`, which recreates it in a replay. The key
 * gets the expiry in `record`.
 */
blitzdb_status bzd_txn_put(struct bzd_txn *txn, struct bzd_txn_key *txn_key, const struct bzd_value *value,
                           const struct bzd_record *record);
/** Stages a deletion. It does nothing if the key is absent. */
void bzd_txn_del(struct bzd_txn_key *txn_key);
/**
 * Saves a key's staged state, so that later changes leave it intact. bzd_txn_keep_or_restore() must follow.
 */
void bzd_txn_save(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_savepoint *saved_out);
/** Rolls the key and the records back to the savepoint unless `status` is OK. Returns `status`. */
blitzdb_status bzd_txn_keep_or_restore(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                       const struct bzd_savepoint *saved, blitzdb_status status);
/**
 * Returns true if the staged changes fit within the memory limit, or take no more memory than they free. With
 * `may_grow`, it also returns true if room can be made after the commit.
 */
bool bzd_txn_fits(const struct bzd_txn *txn, bool may_grow);
/**
 * Logs the changes, makes them visible, unlocks the keys, and waits until the changes are as durable as
 * `durability` requires. BLITZDB_DURABILITY_DEFAULT selects the durability of the handle.
 */
blitzdb_status bzd_txn_commit(struct bzd_txn *txn, unsigned durability);
/** Commits with the handle's durability if `status` is OK. Otherwise it aborts and returns `status`. */
blitzdb_status bzd_txn_end(struct bzd_txn *txn, blitzdb_status status);
/** Drops what was staged and unlocks. */
void bzd_txn_abort(struct bzd_txn *txn);

/* -- The steps of a transaction, for callers such as striped.h, which takes them in another order -- */

/** Admits the write and initializes the transaction, which holds nothing yet. */
blitzdb_status bzd_txn_init(struct bzd_txn *txn, const blitzdb *db, struct bzd_txn_key *txn_keys,
                            size_t count, size_t growth);
/** Does the rest of bzd_txn_begin(). */
blitzdb_status bzd_txn_lock_and_read(struct bzd_txn *txn);
/** Finds `old_ref` and `old_block` of all keys, several at a time so that their cache misses overlap. */
void bzd_txn_look_up_all(const struct bzd_txn *txn);
/**
 * Fills in the state of all keys from the entries that were found. The caller holds the write locks, or the
 * stripes and the table locks. A compressed value stays compressed, and may only be replaced.
 */
void bzd_txn_read_all(struct bzd_txn *txn);
/** Appends all changes to the log as one batch, and sets `log_position`. */
blitzdb_status bzd_txn_append_records(struct bzd_txn *txn);
/** Returns true if a change is staged for any key. */
bool bzd_txn_has_changes(const struct bzd_txn *txn);
/** Makes the change of one key visible. Room for a new key has been reserved. */
void bzd_txn_publish_key(const struct bzd_txn *txn, struct bzd_txn_key *txn_key);
/**
 * Waits, without locks, until the commit is as durable as `durability`, or by default the handle, requires.
 */
blitzdb_status bzd_txn_settle(const struct bzd_txn *txn, unsigned durability);

/** Finds the hash and the shard of a key under the current keyspace map, and returns the shard's index. */
uint32_t bzd_txn_place(struct bzd_store *store, struct bzd_txn_key *txn_key);

#endif
