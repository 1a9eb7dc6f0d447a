/**
 * @file
 * @brief Which entries of a shard go when the memory limit is reached: the policies of eviction.
 *
 * What is used lately or often is kept by a clock over the table's buckets (see table.h), with two marks for
 * each entry: *used* is set by a hit, *proven* by the hand where it finds an entry used.
 *
 *     found        becomes                      the hand comes by once a round
 *     used         proven
 *     proven       nothing, or proven again     by a throw: 1 in 4 (LRU) or 1 in 8 (LFU) loses the mark
 *     nothing      evicted
 *
 * A new entry has no mark: if nobody asks for it until the hand comes by, it goes, so a scan of keys that
 * come once does not push out what is used. That is the idea of the small queue of S3-FIFO (Yang et al.,
 * "FIFO queues are all you need for cache eviction", SOSP 2023) and of SIEVE (Zhang et al., NSDI 2024). These
 * keep queues; here the order is that of the hashes, which costs nothing, so the trial of a new entry lasts
 * anything from nothing to a whole round, half a round on average.
 *
 * What was used is kept for 4 or 8 rounds more on average: GCLOCK (A. Smith, "Sequentiality and prefetching
 * in database systems", 1978), whose counter is one bit and a throw here, as in R. Morris, "Counting large
 * numbers of events in small registers", 1978.
 *
 * What is given up: an entry that is not used any more needs some rounds to go, so that LFU adapts more
 * slowly to a sudden change than an exact LRU.
 *
 * Everything here works on one shard, which its caller has locked for writing, and removes nothing itself.
 */
#ifndef BZD_VICTIM_H
#define BZD_VICTIM_H

#include "store/shard.h"

enum { BZD_VICTIMS_MAX = 16 };
/** The policy that goes by expiry compares this many keys. A shard with fewer than the minimum yields one
 * victim at most. */
enum { BZD_TTL_SAMPLE = 32, BZD_TTL_SAMPLE_MIN = 16 };

/** A search for entries that go. */
struct bzd_victims {
    /* filled by the caller */
    uint32_t eviction; /**< ::blitzdb_eviction, not none */
    uint64_t dice;     /**< state of the random numbers: anything unpredictable */
    size_t wanted;     /**< entries, from 1 to ::BZD_VICTIMS_MAX */
    /**
     * A small table in which every key is in use yields no victim, because another shard may have a better
     * one.
     */
    bool spares_used;
    /* filled by the search */
    /** A table that was read has collections or large strings, which take more memory than their entries. */
    bool has_collections;
    uint32_t buckets_read;
    /** The partition in which bzd_victim_skip() may continue this search, or NULL if it may not. */
    struct bzd_partition *skippable;
    size_t entries_passed; /**< about how many entries the hand has passed, if `skippable` is set */
    size_t count;
    bzd_ref refs[BZD_VICTIMS_MAX];
};

/**
 * Looks for the `wanted` entries of a shard that the policy would evict first, in a few buckets after those
 * of the last search. If it finds any candidates it returns at least one, even if all are in use, so the work
 * is bounded. The volatile policies read only the buckets that the index of deadlines names. The keyspace is
 * drawn in proportion to its number of candidates, so that each key has the same chance of being examined.
 */
void bzd_victim_search(struct bzd_victims *search, struct bzd_shard *shard);

/**
 * Moves the hand past about `count` more entries and returns an estimate of their number. Their marks age as
 * in a search, but the entries are not read and none is chosen. The hand stops early before a bucket that may
 * hold a collection or a large string. The last search has set `skippable`, and its shard is still locked.
 */
size_t bzd_victim_skip(struct bzd_victims *search, size_t count);

/**
 * Returns how many victims are needed to free `bytes`, judging by the average size of the entries in a shard.
 */
size_t bzd_victim_count_for(const struct bzd_shard *shard, uint64_t bytes);
/** Returns how many keys of a shard the policy may evict. It needs no lock. */
uint64_t bzd_victim_count_candidates(const struct bzd_shard *shard, uint32_t eviction);

/** True if the policy spares keys without an expiry. */
bool bzd_eviction_is_volatile(uint32_t eviction);
/** True if the policy asks which entries are used. */
bool bzd_eviction_tracks_use(uint32_t eviction);
/** Returns true if a policy ranks its candidates, so that one victim cannot stand in for another. */
bool bzd_eviction_is_ordered(uint32_t eviction);
/** Returns true if a search with a policy that is not ordered would take this entry on reaching it. */
bool bzd_victim_is_eligible(const uint8_t *block, unsigned marks, uint32_t eviction);

#endif
