/**
 * @file
 * @brief A draft: one key of a transaction, with what the transaction sees of it and what it will do to it.
 */
#ifndef BZD_TXN_KEY_H
#define BZD_TXN_KEY_H

#include "write/core.h"

/** What a transaction does to a key. */
enum bzd_change {
    BZD_CHANGE_NONE,
    BZD_CHANGE_SET,
    BZD_CHANGE_EXPIRY, /**< the value stays, the record is EXPIRE_AT */
    BZD_CHANGE_DEL,
    BZD_CHANGE_RECORDED, /**< the records of the transaction say all */
};

/** One key of a transaction. */
struct bzd_txn_key {
    /* filled by the caller of begin */
    struct bzd_slice key; /**< borrowed until the end */
    unsigned selected;    /**< keyspace as selected */
    bool is_hashed;       /**< `hash` is that of the key in the keyspace `selected` */
    uint64_t hash;
    /* filled by begin, with the hash if it is another one */
    unsigned keyspace; /**< keyspace as stored */
    struct bzd_shard *shard;
    bzd_ref old_ref; /**< in the table; 0: none. An expired entry may be there that is not `present`. */
    const uint8_t *old_block; /**< its address */
    /* what the transaction sees */
    bool present;
    bool had_expired;     /**< The entry in the table had expired when the transaction began. */
    struct bzd_entry now; /**< valid if `present` */
    /* what it will do */
    enum bzd_change change;
    bool has_records;        /**< some records of the transaction are about it */
    uint32_t expired_fields; /**< that the edits overwrite or drop */
    bzd_ref staged;          /**< block to publish; 0: none, or the one in the table was changed */
    struct bzd_undo *undo;   /**< of the patches to the string in the table */
};

/** Whether a call on a string has to answer WRONG_TYPE. */
static inline bool bzd_txn_key_is_collection(const struct bzd_txn_key *txn_key) {
    return txn_key->present && txn_key->now.collection != 0;
}

/** Whether a value of this type under its key must not be changed in place. */
static inline bool bzd_txn_key_is_guarded(const struct bzd_txn_key *txn_key, unsigned type) {
    return bzd_shard_guards_key(txn_key->shard, txn_key->keyspace, txn_key->key, type);
}

#endif
