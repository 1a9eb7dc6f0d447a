#include "questions/slots.h"

bool bzd_slots_reserve(struct bzd_slots *table, struct bzd_asking *asking, uint64_t keys) {
    const size_t needed = (table->count + (size_t)__builtin_popcountll(keys)) * 3 / 2;
    if (needed < table->size)
        return true;
    struct bzd_slots grown = {.size = 16, .count = table->count};
    while (grown.size <= needed)
        grown.size *= 2;
    grown.slots = bzd_asking_alloc(asking, grown.size, sizeof *grown.slots);
    for (size_t i = 0; i < table->size && bzd_asking_step(asking, 1); i++) {
        uint64_t at = table->slots[i].hash;
        if (at != 0)
            *bzd_slots_next(&grown, 0, &at) = table->slots[i];
    }
    if (asking->status == BLITZDB_OK)
        *table = grown;
    return asking->status == BLITZDB_OK;
}

uint64_t bzd_slots_add_keys(struct bzd_slots *table, const struct bzd_bunch *bunch, uint64_t keys) {
    uint64_t fresh = 0;
    if (!bzd_slots_reserve(table, bunch->asking, keys))
        return 0;
    while (keys != 0) {
        unsigned i = bzd_bunch_next(&keys);
        const uint64_t hash = bzd_slots_mix((uintptr_t)bunch->pairs[i].entry);
        uint64_t at = hash;
        struct bzd_slot *slot = bzd_slots_next(table, hash, &at);
        fresh |= (uint64_t)(slot->hash == 0) << i;
        table->count += slot->hash == 0;
        slot->hash = hash;
    }
    return fresh;
}
