/**
 * @file
 * @brief One key of a transaction: the state that the transaction sees, and the change that it has staged.
 */
#ifndef BZD_TXN_KEY_H
#define BZD_TXN_KEY_H

#include "write/core.h"

/** What a transaction does to a key. */
enum bzd_change {
    BZD_CHANGE_NONE,
    BZD_CHANGE_SET,
    BZD_CHANGE_EXPIRY, /**< Only the expiry changes, and the record is an EXPIRE_AT. */
    BZD_CHANGE_DEL,
    BZD_CHANGE_RECORDED, /**< The transaction already has the records of the change. */
};

/** One key of a transaction. */
struct bzd_txn_key {
    /* The caller of bzd_txn_begin() fills in these fields. */
    struct bzd_slice key; /**< borrowed until the transaction ends */
    unsigned selected;    /**< the selected keyspace (store/keyspaces.h) */
    bool is_hashed;       /**< `hash` is already the hash of the key in the keyspace `selected`. */
    uint64_t hash;
    /* bzd_txn_begin() fills in these fields, and also `hash` unless the given one is valid. */
    unsigned keyspace; /**< the stored keyspace (store/keyspaces.h) */
    struct bzd_shard *shard;
    uint64_t held; /**< a bit mask of the stripes that are unlocked through this key (striped.h) */
    /** The key's entry in the table, or 0. It may have expired, and the key is then not `present`. */
    bzd_ref old_ref;
    const uint8_t *old_block; /**< the address of the entry `old_ref` */
    /* These fields describe the change that the commit will make. */
    enum bzd_change change;
    bool has_records;        /**< The transaction has records about this key. */
    uint32_t expired_fields; /**< the number of expired fields that the edits overwrite or drop */
    /** The block to publish. It is 0 if there is none, or if the entry in the table was changed in place. */
    bzd_ref staged;
    struct bzd_undo *undo; /**< the undo log for patches that were made in place */
    /* These fields are the key's state as the transaction sees it, including staged changes. */
    bool present;
    bool had_expired;     /**< The entry in the table had expired when the transaction began. */
    struct bzd_entry now; /**< valid if `present` */
};

/** Returns true if the key holds a collection, so that a call on a string must return WRONG_TYPE. */
static inline bool bzd_txn_key_is_collection(const struct bzd_txn_key *txn_key) {
    return txn_key->present && txn_key->now.collection != 0;
}

/**
 * Returns true if an index covers a value of this type under the key, so that it must not change in place.
 */
static inline bool bzd_txn_key_is_guarded(const struct bzd_txn_key *txn_key, unsigned type) {
    return bzd_shard_guards_key(txn_key->shard, txn_key->keyspace, txn_key->key, type);
}

static inline struct bzd_spot bzd_txn_key_spot(const struct bzd_txn_key *txn_key) {
    return (struct bzd_spot){txn_key->shard, txn_key->keyspace, txn_key->hash};
}

#endif
