#include "query/lookup_table.h"

bool bzd_lookup_table_reserve(struct bzd_lookup_table *table, struct bzd_execution *execution,
                              uint64_t keys) {
    const size_t needed = (table->count + (size_t)__builtin_popcountll(keys)) * 3 / 2;
    if (needed < table->size)
        return true;
    struct bzd_lookup_table grown = {.size = 16, .count = table->count};
    while (grown.size <= needed)
        grown.size *= 2;
    grown.slots = bzd_execution_alloc(execution, grown.size, sizeof *grown.slots);
    for (size_t i = 0; i < table->size && bzd_execution_step(execution, 1); i++) {
        uint64_t at = table->slots[i].hash;
        if (at != 0)
            *bzd_lookup_table_next(&grown, 0, &at) = table->slots[i];
    }
    if (execution->status == BLITZDB_OK)
        *table = grown;
    return execution->status == BLITZDB_OK;
}

uint64_t bzd_lookup_table_add_keys(struct bzd_lookup_table *table, const struct bzd_key_batch *batch,
                                   uint64_t keys) {
    uint64_t fresh = 0;
    if (!bzd_lookup_table_reserve(table, batch->execution, keys))
        return 0;
    while (keys != 0) {
        unsigned i = bzd_key_batch_next(&keys);
        const uint64_t hash = bzd_lookup_table_mix((uintptr_t)batch->pairs[i].entry);
        uint64_t at = hash;
        struct bzd_lookup_slot *slot = bzd_lookup_table_next(table, hash, &at);
        fresh |= (uint64_t)(slot->hash == 0) << i;
        table->count += slot->hash == 0;
        slot->hash = hash;
    }
    return fresh;
}
