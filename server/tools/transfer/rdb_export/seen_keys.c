#include "rdb_export/seen_keys.h"

#include <stdlib.h>

enum { FIRST_CAPACITY = 1024 };

struct bzx_seen_key {
    uint64_t position;
    uint64_t check; /* It is 0 only in an empty slot. */
};

/** Returns the slot that holds a fingerprint, or else the empty slot where it belongs. */
static struct bzx_seen_key *find(const struct bzx_seen_keys *seen, struct bzx_seen_key wanted) {
    for (uint64_t at = wanted.position;; at++) {
        struct bzx_seen_key *slot = &seen->slots[at & (seen->capacity - 1)];
        if (slot->check == 0 || (slot->check == wanted.check && slot->position == wanted.position))
            return slot;
    }
}

static bool grow(struct bzx_seen_keys *seen) {
    struct bzx_seen_keys larger = *seen;
    larger.capacity = seen->capacity > 0 ? 2 * seen->capacity : FIRST_CAPACITY;
    larger.slots = calloc(larger.capacity, sizeof *larger.slots);
    if (larger.slots == NULL)
        return false;
    if (seen->capacity == 0) {
        bzs_hash_key_init(&larger.secrets[0]);
        bzs_hash_key_init(&larger.secrets[1]);
    }
    for (size_t i = 0; i < seen->capacity; i++)
        if (seen->slots[i].check != 0)
            *find(&larger, seen->slots[i]) = seen->slots[i];
    free(seen->slots);
    *seen = larger;
    return true;
}

static uint64_t hash_entry(struct bzs_hash_key secret, const struct bzx_entry *entry) {
    secret.words[0] += entry->keyspace;
    return bzs_hash(&secret, entry->key, entry->key_size);
}

bool bzx_seen_keys_add(struct bzx_seen_keys *seen, const struct bzx_entry *entry, bool *is_new_out) {
    if (seen->count >= seen->capacity / 4 * 3 && !grow(seen))
        return false;
    const struct bzx_seen_key fingerprint = {hash_entry(seen->secrets[0], entry),
                                             hash_entry(seen->secrets[1], entry) | 1};
    struct bzx_seen_key *slot = find(seen, fingerprint);
    *is_new_out = slot->check == 0;
    seen->count += *is_new_out;
    *slot = fingerprint;
    return true;
}

void bzx_seen_keys_deinit(struct bzx_seen_keys *seen) {
    free(seen->slots);
}
