#include "write/distinct.h"

#include "base/alloc.h"
#include "base/invariant.h"

blitzdb_status bzd_distinct_init(struct bzd_distinct *distinct, const struct bzd_store *store,
                                 size_t capacity) {
    memset(distinct, 0, sizeof *distinct);
    distinct->env = store->env;
    distinct->hash_key = &store->hash_key;
    distinct->capacity = capacity;
    if (capacity > (size_t)1 << 28)
        return BLITZDB_TOO_LARGE;
    size_t table_size = 2;
    while (table_size < 2 * capacity)
        table_size *= 2;
    size_t txn_keys_bytes = capacity * sizeof(struct bzd_txn_key);
    size_t index_bytes = (capacity + table_size) * sizeof(uint32_t);
    distinct->memory = bzd_alloc(store->env, txn_keys_bytes + index_bytes);
    if (distinct->memory == NULL)
        return BLITZDB_NO_MEMORY;
    distinct->txn_keys = distinct->memory;
    distinct->txn_key_of = (uint32_t *)(void *)((uint8_t *)distinct->memory + txn_keys_bytes);
    distinct->table = distinct->txn_key_of + capacity;
    distinct->table_mask = (uint32_t)table_size - 1;
    memset(distinct->table, 0, table_size * sizeof *distinct->table);
    return BLITZDB_OK;
}

void bzd_distinct_deinit(struct bzd_distinct *distinct) {
    bzd_free(distinct->env, distinct->key_bytes);
    bzd_free(distinct->env, distinct->memory);
}

/** Returns the slot of the hash table that has a key, or the free slot in which it belongs. */
static inline uint32_t place_of(const struct bzd_distinct *distinct, unsigned selected, struct bzd_slice key,
                                uint64_t hash) {
    uint32_t at = (uint32_t)hash & distinct->table_mask;
    for (; distinct->table[at] != 0; at = (at + 1) & distinct->table_mask) {
        const struct bzd_txn_key *txn_key = &distinct->txn_keys[distinct->table[at] - 1];
        if (txn_key->selected == selected && bzd_slice_equal(txn_key->key, key))
            break;
    }
    return at;
}

struct bzd_txn_key *bzd_distinct_find(const struct bzd_distinct *distinct, unsigned selected,
                                      struct bzd_slice key) {
    uint32_t number =
        distinct->table[place_of(distinct, selected, key, bzd_hash(distinct->hash_key, selected, key))];
    return number != 0 ? &distinct->txn_keys[number - 1] : NULL;
}

void bzd_distinct_add(struct bzd_distinct *distinct, unsigned selected, struct bzd_slice key) {
    BZD_ASSERT(distinct->count < distinct->capacity);
    uint64_t hash = bzd_hash(distinct->hash_key, selected, key);
    uint32_t at = place_of(distinct, selected, key, hash);
    if (distinct->table[at] == 0) {
        struct bzd_txn_key *txn_key = &distinct->txn_keys[distinct->txn_key_count];
        txn_key->key = key;
        txn_key->selected = selected;
        txn_key->is_hashed = true;
        txn_key->hash = hash;
        txn_key->present = false; /* bzd_txn_begin() fills in the other fields. */
        distinct->table[at] = (uint32_t)++distinct->txn_key_count;
    }
    distinct->txn_key_of[distinct->count++] = distinct->table[at] - 1;
}

blitzdb_status bzd_distinct_own_keys(struct bzd_distinct *distinct) {
    size_t size = 0;
    for (size_t i = 0; i < distinct->txn_key_count; i++)
        size += distinct->txn_keys[i].key.size;
    uint8_t *to = bzd_alloc(distinct->env, size);
    if (to == NULL)
        return BLITZDB_NO_MEMORY;
    distinct->key_bytes = to;
    for (size_t i = 0; i < distinct->txn_key_count; i++) {
        struct bzd_slice *key = &distinct->txn_keys[i].key;
        if (key->size > 0)
            memcpy(to, key->data, key->size);
        key->data = to;
        to += key->size;
    }
    return BLITZDB_OK;
}
