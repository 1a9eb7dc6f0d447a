#include "store/partition.h"

#include "base/alloc.h"
#include "base/invariant.h"
#include "base/slot.h"
#include "types/entry.h"

void bzd_partition_init(struct bzd_partition *partition, struct bzd_arena *arena,
                        const struct bzd_hash_key *hash_key, _Atomic uint64_t *table_claim) {
    memset(partition, 0, sizeof *partition);
    partition->table_claim = table_claim;
    bzd_table_init(&partition->table, arena->env, arena, hash_key);
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++)
        bzd_deadlines_init(&partition->deadlines[kind]);
}

/** Returns true if the table's sizes still equal those recorded in `noted`. */
static bool is_as_noted(const struct bzd_partition *partition) {
    const struct bzd_table *table = &partition->table;
    const struct bzd_noted_table *noted = &partition->noted;
    return table->bytes == noted->bytes && table->bucket_count == noted->bucket_count &&
           table->overflow_count == noted->overflow_count &&
           table->overflow_free_count == noted->overflow_free_count;
}

/**
 * Updates `noted` and the memory counters from the table's size, and returns true if the size has changed.
 * The store keeps the sum over all tables in one counter, so that a write at the memory limit need not look
 * at every shard.
 */
static bool note_table(struct bzd_partition *partition) {
    const struct bzd_table *table = &partition->table;
    uint64_t index_bytes = bzd_candidates_bytes(partition->candidates), index_claim = index_bytes;
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++) {
        index_bytes += bzd_deadlines_bytes(&partition->deadlines[kind]);
        index_claim += bzd_deadlines_bytes_claimed(&partition->deadlines[kind], table->bucket_count);
    }
    if (is_as_noted(partition) && partition->noted.index_bytes == index_bytes &&
        partition->noted.index_claim == index_claim)
        return false;
    partition->noted = (struct bzd_noted_table){table->bytes,          table->bucket_count,
                                                table->overflow_count, table->overflow_free_count,
                                                index_bytes,           index_claim};
    uint64_t claimed = table->bytes + bzd_table_bytes_ahead(table) + index_claim;
    bzd_partition_add(partition, BZD_TOTAL_TABLE_BYTES,
                      table->bytes + index_bytes - bzd_partition_total(partition, BZD_TOTAL_TABLE_BYTES));
    if (claimed != partition->claimed_bytes)
        atomic_fetch_add_explicit(partition->table_claim, claimed - partition->claimed_bytes,
                                  memory_order_relaxed);
    partition->claimed_bytes = claimed;
    return true;
}

void bzd_partition_set_candidates(struct bzd_partition *partition, struct bzd_candidates *candidates) {
    bzd_free(partition->table.env, partition->candidates);
    partition->candidates = candidates;
    partition->table_rests = false;
    (void)note_table(partition);
}

void bzd_partition_clear(struct bzd_partition *partition) {
    for (enum bzd_total total = 0; total < BZD_TOTAL_TABLE_BYTES; total++)
        bzd_partition_add(partition, total, 0 - bzd_partition_total(partition, total));
    atomic_store_explicit(&partition->expiry_sum, 0, memory_order_relaxed);
    atomic_store_explicit(&partition->with_deadlines, 0, memory_order_relaxed);
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++)
        bzd_deadlines_deinit(&partition->deadlines[kind], partition->table.env);
    bzd_table_deinit(&partition->table);
    partition->collections = 0;
    memset(partition->anchors, 0, sizeof partition->anchors);
    bzd_partition_set_candidates(partition, NULL);
}

void bzd_partition_count_in_slot(struct bzd_partition *partition, const uint8_t *block, uint32_t sign) {
    struct bzd_entry entry;
    bzd_entry_decode(block, &entry);
    atomic_fetch_add_explicit(&partition->slot_counts[bzd_slot_of(entry.key)], sign, memory_order_relaxed);
}

void bzd_partition_count_anchor(struct bzd_partition *partition, uint64_t hash, uint64_t sign) {
    uint8_t *count = &partition->anchors[hash % BZD_ANCHOR_RANGES];
    partition->collections += sign;
    if (partition->collections == 0)
        memset(partition->anchors, 0, sizeof partition->anchors);
    else if (*count < UINT8_MAX)
        *count = (uint8_t)(*count + sign);
}

int64_t bzd_partition_due_ms(const struct bzd_partition *partition) {
    int64_t due_ms = BZD_NEVER;
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++) {
        const struct bzd_deadlines *index = &partition->deadlines[kind];
        int64_t earliest_ms = index->unchecked > 0 ? 0 : bzd_deadlines_earliest(index);
        due_ms = earliest_ms < due_ms ? earliest_ms : due_ms;
    }
    return due_ms;
}

static void fit_indexes(struct bzd_partition *partition) {
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++)
        if (bzd_deadlines_is_in_use(&partition->deadlines[kind]))
            bzd_deadlines_fit(&partition->deadlines[kind], partition->table.env,
                              partition->table.bucket_count);
}

void bzd_partition_fit_deadlines(struct bzd_partition *partition) {
    fit_indexes(partition);
    if (note_table(partition))
        partition->table_rests = false;
}

bool bzd_partition_rests(const struct bzd_partition *partition) {
    return partition->table_rests && is_as_noted(partition) && bzd_table_fits(&partition->table);
}

bool bzd_partition_maintain(struct bzd_partition *partition) {
    enum { CHECKED_ENTRIES_MAX = 100 }; /* The invariant below reads the whole table. */
    bool has_more = bzd_table_maintain(&partition->table);
    fit_indexes(partition);
    BZD_INVARIANT(partition->table.entry_count > CHECKED_ENTRIES_MAX ||
                  bzd_table_is_valid(&partition->table));
    (void)note_table(partition);
    partition->table_rests = !has_more;
    return has_more;
}
