#include "index/parallel_write.h"

#include "base/prefetch.h"

enum { LATCH_TRIES = 32 };

/**
 * Takes a latch, unless the write has it already. Returns false if the latch stays busy for LATCH_TRIES
 * tries.
 */
static bool take_latch(struct bzd_parallel_write *write, _Atomic bool *latch) {
    for (unsigned tries = 0; atomic_exchange_explicit(latch, true, memory_order_acquire); bzd_spin_pause()) {
        for (unsigned i = 0; i < write->latch_count; i++)
            if (write->latches[i] == latch)
                return true;
        if (++tries == LATCH_TRIES)
            return false;
    }
    write->latches[write->latch_count++] = latch;
    return true;
}

static _Atomic bool *latch_of_entry(struct bzd_indexes *all, const uint8_t *entry) {
    const uint64_t hash = (uintptr_t)entry * UINT64_C(0x9E3779B97F4A7C15);
    return &all->entry_latches[hash >> (64 - BZD_ENTRY_LATCH_BITS)].is_latched;
}

/** Descends all paths together, so that their cache misses overlap. Returns false if a tree is empty. */
static bool find_leaves(struct bzd_pair_changes *changes) {
    struct bzd_pair_change *const end = changes->at + changes->count;
    for (struct bzd_pair_change *change = changes->at; change < end; change++)
        if ((change->path.node = change->index->trees[change->tree]) == NULL)
            return false;
    for (bool goes_on = true; goes_on;) {
        goes_on = false;
        for (struct bzd_pair_change *change = changes->at; change < end; change++)
            goes_on |= bzd_pairs_approach_leaf(&change->path);
    }
    return true;
}

/** Latches the leaf of a change, and checks that the leaf can take all changes that the write has for it. */
static bool latch_leaf(struct bzd_parallel_write *write, const struct bzd_pair_change *change) {
    unsigned count = 0, additions = 0;
    for (const struct bzd_pair_change *other = write->changes.at; other <= change; other++)
        if (other->path.node == change->path.node) {
            count++;
            additions += other->source != NULL;
        }
    return take_latch(write, bzd_pairs_latch_of(&change->path)) &&
           bzd_pairs_leaf_allows(&change->path, additions, count - additions);
}

/**
 * Returns true if the change certainly does not have to mark its code as shared by different words (*mixed*
 * in index.h).
 */
static bool keeps_code_unmixed(struct bzd_parallel_write *write, const struct bzd_pair_change *change) {
    const uint8_t *other;
    if (!bzd_pair_change_may_mix_code(change))
        return true;
    if (!bzd_pairs_find_code_in_leaf(&change->path, &other))
        return false;
    if (other == NULL) /* The new entry itself may have several words with this code. */
        return bzd_pair_change_has_word_of(change, change->source);
    bzd_prefetch(other);
    bzd_prefetch(other + 63);
    return take_latch(write, latch_of_entry(write->all, other)) && bzd_pair_change_has_word_of(change, other);
}

/**
 * Takes all latches, and returns true if the write can be done in parallel. It returns false while a view is
 * open, because a view shares tree nodes, and a parallel write cannot copy them.
 */
static bool prepare_write(struct bzd_parallel_write *write, const uint8_t *overwritten) {
    struct bzd_pair_changes *changes = &write->changes;
    if (write->all->newest_view != NULL || !find_leaves(changes))
        return false;
    for (unsigned i = 0; i < changes->count; i++)
        if (!latch_leaf(write, &changes->at[i]) || !keeps_code_unmixed(write, &changes->at[i]))
            return false;
    return overwritten == NULL || take_latch(write, latch_of_entry(write->all, overwritten));
}

bool bzd_parallel_write_begin(struct bzd_parallel_write *write, const struct bzd_shard *shard,
                              const uint8_t *overwritten) {
    const struct bzd_pair_changes *changes = &write->changes;
    write->latch_count = 0;
    bzd_prefetch_for_write((const void *)latch_of_entry(write->all, overwritten));
    bzd_observer_share_for(&write->all->lock, shard);
    if (!prepare_write(write, overwritten)) {
        bzd_parallel_write_end(write);
        return false;
    }
    for (const struct bzd_pair_change *change = changes->at; change < changes->at + changes->count; change++)
        bzd_pairs_change_in_leaf(change->index->trees[change->tree], &change->path, change->source != NULL);
    return true;
}

void bzd_parallel_write_end(struct bzd_parallel_write *write) {
    for (unsigned i = 0; i < write->latch_count; i++)
        atomic_store_explicit(write->latches[i], false, memory_order_release);
    bzd_rwlock_read_release(&write->all->lock.lock);
}
