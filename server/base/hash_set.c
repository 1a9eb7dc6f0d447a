#include "base/hash_set.h"

#include <stdlib.h>

enum { SLOTS_MIN = 64 };

void bzs_hash_set_deinit(struct bzs_hash_set *set) {
    free(set->slots);
}

static uint64_t stored_form(uint64_t hash) {
    return hash != 0 ? hash : 1;
}

/** Returns the slot that holds a stored hash, or else the empty slot where linear probing would put it. */
static uint64_t *slot_of(const struct bzs_hash_set *set, uint64_t stored) {
    const size_t mask = set->slot_count - 1;
    size_t index = stored & mask;
    while (set->slots[index] != stored && set->slots[index] != 0)
        index = (index + 1) & mask;
    return &set->slots[index];
}

static bool grow(struct bzs_hash_set *set) {
    const size_t slot_count = set->slot_count > 0 ? 2 * set->slot_count : SLOTS_MIN;
    const struct bzs_hash_set larger = {calloc(slot_count, sizeof(*set->slots)), slot_count, set->count};
    if (larger.slots == NULL)
        return false;
    for (size_t i = 0; i < set->slot_count; i++)
        if (set->slots[i] != 0)
            *slot_of(&larger, set->slots[i]) = set->slots[i];
    free(set->slots);
    *set = larger;
    return true;
}

bool bzs_hash_set_add(struct bzs_hash_set *set, uint64_t hash) {
    if (4 * set->count >= 3 * set->slot_count && !grow(set))
        return false;
    uint64_t *slot = slot_of(set, stored_form(hash));
    set->count += *slot == 0;
    *slot = stored_form(hash);
    return true;
}

bool bzs_hash_set_contains(const struct bzs_hash_set *set, uint64_t hash) {
    return set->count > 0 && *slot_of(set, stored_form(hash)) != 0;
}
