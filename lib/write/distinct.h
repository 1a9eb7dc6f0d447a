/**
 * @file
 * @brief Turns a list of keys, some of which may repeat, into one transaction key for each distinct key.
 *
 * Keys are added in order. Each gets the transaction key of an equal earlier key, or else a new one. A small
 * hash table with open addressing finds equal keys in constant time. It is not thread-safe.
 */
#ifndef BZD_DISTINCT_H
#define BZD_DISTINCT_H

#include "base/bytes.h"
#include "write/txn.h"

struct bzd_distinct {
    const blitzdb_env *env;
    const struct bzd_hash_key *hash_key;
    void *memory;                 /**< one block for the three arrays */
    struct bzd_txn_key *txn_keys; /**< distinct keys */
    uint32_t *txn_key_of;         /**< for each added key, the index of its transaction key */
    uint32_t *table; /**< the hash table: the index of a transaction key plus 1, or 0 in a free slot */
    uint32_t table_mask;
    size_t capacity;
    size_t count;         /**< keys added */
    size_t txn_key_count; /**< the number of transaction keys in use */
    void *key_bytes;      /**< copies of the keys, if owned */
};

/** Makes room for `capacity` keys. BLITZDB_TOO_LARGE above 2^28, BLITZDB_NO_MEMORY. */
blitzdb_status bzd_distinct_init(struct bzd_distinct *distinct, const struct bzd_store *store,
                                 size_t capacity);
void bzd_distinct_deinit(struct bzd_distinct *distinct);
/** Adds the next key, borrowed. There is room. */
void bzd_distinct_add(struct bzd_distinct *distinct, unsigned selected, struct bzd_slice key);
/** Returns the transaction key for a key, or NULL if the key was not added. */
struct bzd_txn_key *bzd_distinct_find(const struct bzd_distinct *distinct, unsigned selected,
                                      struct bzd_slice key);
/** Copies the bytes of all distinct keys, so that the borrowed ones may go. */
blitzdb_status bzd_distinct_own_keys(struct bzd_distinct *distinct);

static inline struct bzd_txn_key *bzd_distinct_txn_key(const struct bzd_distinct *distinct, size_t index) {
    return &distinct->txn_keys[distinct->txn_key_of[index]];
}

#endif
