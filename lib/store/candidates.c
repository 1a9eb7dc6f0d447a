#include "store/candidates.h"

#include "base/alloc.h"
#include "base/codec.h"

enum {
    VOTES_MASK = 0x1FF,
    IS_HOT = 0x200,
    IS_DEFERRED = 0x400, /* Set with IS_HOT if no key is really hot, but deferred keys wait for a reset. */
    NAME_MASK = 0xFF0000,
    LEAD_WHEN_HOT = 6, /* With a smaller lead, uniform reads would make many keys hot by chance. */
    /* The votes with which a hot key starts. It gets no more votes, because its value is plain. The number is
     * high, because compressing and restoring a value costs far more than reading the compressed value. */
    VOTES_OF_HOT = VOTES_MASK,
};

struct bzd_candidates *bzd_candidates_create(const blitzdb_env *env, uint32_t bucket_count) {
    size_t count = 2;
    while (count < bucket_count)
        count *= 2;
    struct bzd_candidates *candidates =
        bzd_alloc_zeroed(env, sizeof *candidates + BZD_CANDIDATE_CELL_BYTES * count);
    if (candidates == NULL)
        return NULL;
    candidates->cell_count = (uint32_t)count;
    for (unsigned stage = 0; stage < BZD_COMPRESSION_STAGES; stage++) {
        candidates->pending[stage] = memset(
            (uint8_t *)(candidates + 1) + (sizeof *candidates->votes / 2 + stage) * count, UINT8_MAX, count);
        atomic_init(&candidates->has_pending[stage], true);
    }
    return candidates;
}

static void set_pending(struct bzd_candidates *candidates, uint64_t cell, uint8_t bits) {
    atomic_fetch_or_explicit(&candidates->pending[BZD_COMPRESS][cell & (candidates->cell_count - 1)], bits,
                             memory_order_relaxed);
    atomic_store_explicit(&candidates->has_pending[BZD_COMPRESS], true, memory_order_relaxed);
}

void bzd_candidates_add(struct bzd_candidates *candidates, uint64_t hash) {
    set_pending(candidates, hash, bzd_candidate_bit(hash));
    candidates->pending[BZD_RECOMPRESS][hash & (candidates->cell_count - 1)] |= bzd_candidate_bit(hash);
}

uint8_t bzd_candidates_take(struct bzd_candidates *candidates, enum bzd_compression_stage stage,
                            uint32_t cell) {
    const uint8_t kept = stage == BZD_RECOMPRESS ? candidates->pending[BZD_COMPRESS][cell] : 0;
    return atomic_fetch_and_explicit(&candidates->pending[stage][cell], kept, memory_order_relaxed) &
           (uint8_t)~kept;
}

uint32_t bzd_candidates_skip(const struct bzd_candidates *candidates, enum bzd_compression_stage stage,
                             uint32_t cell, uint32_t end) {
    /* The write lock excludes all other threads, so plain loads are safe. */
    const uint8_t *pending = (const void *)candidates->pending[stage];
    while (cell + 8 <= end && bzd_load_u64(pending + cell) == 0)
        cell += 8;
    while (cell < end && pending[cell] == 0)
        cell++;
    return cell;
}

static size_t counter_of(const struct bzd_candidates *candidates, uint64_t hash) {
    return hash & (candidates->cell_count / 2 - 1);
}

static unsigned name_of(uint64_t hash) {
    return (unsigned)(hash >> 16) & NAME_MASK;
}

/**
 * Overwrites a vote counter with `replacement`. If the counter was marked hot, this makes all keys that share
 * the counter pending, and returns true.
 */
static bool displace(struct bzd_candidates *candidates, size_t counter, unsigned replacement) {
    _Atomic uint32_t *votes = &candidates->votes[counter];
    const bool was_hot = (atomic_load_explicit(votes, memory_order_relaxed) & IS_HOT) != 0;
    atomic_store_explicit(votes, replacement, memory_order_relaxed);
    if (was_hot) {
        set_pending(candidates, counter, UINT8_MAX);
        set_pending(candidates, counter + candidates->cell_count / 2, UINT8_MAX);
    }
    return was_hot;
}

bool bzd_candidates_vote(struct bzd_candidates *candidates, uint64_t hash) {
    const size_t counter = counter_of(candidates, hash);
    const unsigned name = name_of(hash);
    unsigned votes = atomic_load_explicit(&candidates->votes[counter], memory_order_relaxed);
    const bool leads = (votes & NAME_MASK) == name;
    if (!leads && (votes & VOTES_MASK) == 0)
        return displace(candidates, counter, name | 1);
    if (leads && (votes & IS_HOT) != 0)
        return false;
    votes = leads ? votes + 1 : votes - 1;
    const bool becomes_hot = votes == (name | LEAD_WHEN_HOT);
    if (becomes_hot) {
        votes = name | IS_HOT | VOTES_OF_HOT;
        set_pending(candidates, hash, bzd_candidate_bit(hash));
    }
    atomic_store_explicit(&candidates->votes[counter], votes, memory_order_relaxed);
    return becomes_hot;
}

bool bzd_candidates_is_hot(const struct bzd_candidates *candidates, uint64_t hash) {
    const unsigned votes =
        atomic_load_explicit(&candidates->votes[counter_of(candidates, hash)], memory_order_relaxed);
    return (votes & ~(unsigned)VOTES_MASK) == (name_of(hash) | IS_HOT);
}

void bzd_candidates_defer(struct bzd_candidates *candidates, uint64_t hash) {
    /* Mark the counter as hot, because all keys of a hot counter become pending when it is reset. */
    _Atomic uint32_t *votes = &candidates->votes[counter_of(candidates, hash)];
    if ((atomic_load_explicit(votes, memory_order_relaxed) & IS_HOT) == 0)
        atomic_store_explicit(votes, IS_DEFERRED | IS_HOT | VOTES_OF_HOT, memory_order_relaxed);
}

void bzd_candidates_forget(struct bzd_candidates *candidates, uint64_t hash) {
    atomic_store_explicit(&candidates->votes[counter_of(candidates, hash)], 0, memory_order_relaxed);
}

bool bzd_candidates_cool(struct bzd_candidates *candidates) {
    bool had_hot = false;
    for (size_t counter = 0; counter < candidates->cell_count / 2; counter++)
        had_hot |= displace(candidates, counter, 0);
    return had_hot;
}
