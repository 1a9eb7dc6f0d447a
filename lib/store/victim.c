#include "store/victim.h"

#include "base/invariant.h"
#include "base/prefetch.h"
#include "store/shard_deadlines.h"

enum {
    BUCKETS_MAX = 64,        /* the buckets that one search reads under one lock: about 400 entries */
    BUCKET_ENTRIES_MAX = 64, /* read from one bucket; any further entries are skipped */
    BUCKETS_AHEAD = 6,       /* prefetched by a volatile policy, which skips buckets */
    TTL_VICTIMS = 4,         /* the most victims taken from one sample, which is an eighth of it */
    DRAWS_MAX = 4,           /* the most random keyspaces that one search tries */
};

enum kind { BY_NOTHING, BY_USE, BY_CHANCE, BY_EXPIRY };

/** The properties of an eviction policy. */
struct policy {
    uint8_t kind; /* an enum kind */
    bool is_volatile;
    uint8_t forgetting; /* the chance, in eighths, that an unused entry loses BZD_MARK_PROVEN */
};

/* In the order of enum blitzdb_eviction. */
static const struct policy policies[] = {
    [BLITZDB_EVICTION_NONE] = {BY_NOTHING, false, 0},
    [BLITZDB_EVICTION_ALLKEYS_LRU] = {BY_USE, false, 2},
    [BLITZDB_EVICTION_VOLATILE_LRU] = {BY_USE, true, 2},
    [BLITZDB_EVICTION_ALLKEYS_RANDOM] = {BY_CHANCE, false, 0},
    [BLITZDB_EVICTION_VOLATILE_RANDOM] = {BY_CHANCE, true, 0},
    [BLITZDB_EVICTION_VOLATILE_TTL] = {BY_EXPIRY, true, 0},
    [BLITZDB_EVICTION_ALLKEYS_LFU] = {BY_USE, false, 1},
    [BLITZDB_EVICTION_VOLATILE_LFU] = {BY_USE, true, 1},
};

bool bzd_eviction_is_volatile(uint32_t eviction) {
    return policies[eviction].is_volatile;
}

bool bzd_eviction_tracks_use(uint32_t eviction) {
    return policies[eviction].kind == BY_USE;
}

bool bzd_eviction_is_ordered(uint32_t eviction) {
    return policies[eviction].kind == BY_EXPIRY;
}

bool bzd_victim_is_eligible(const uint8_t *block, unsigned marks, uint32_t eviction) {
    const struct policy *policy = &policies[eviction];
    return (!policy->is_volatile || (*block & BZD_ENTRY_HAS_EXPIRY) != 0) &&
           (policy->kind != BY_USE || marks == 0);
}

/** The state of a search for victims. */
struct looking {
    struct bzd_victims *search;
    struct bzd_shard *shard;
    struct bzd_partition *partition; /* the partition that is being read */
    const struct policy *policy;
    unsigned sample_end; /* The sample of this partition is complete at this number of entries. */
    bzd_ref weakest;     /* the least used of the entries that were spared, or 0 */
    unsigned weakest_rank;
    /* The buckets that are left until the search has gone round the table. No entry may be chosen twice. */
    uint32_t buckets_left;
    bool has_expiring; /* the bucket that was read last has a key with an expiry */
    unsigned sampled;  /* entries with an expiry that were looked at */
};

static const uint8_t *block_of(const struct looking *looking, bzd_ref ref) {
    return bzd_arena_at(looking->shard->arena, ref);
}

static bool may_go(const struct looking *looking, bzd_ref ref) {
    return !looking->policy->is_volatile || (*block_of(looking, ref) & BZD_ENTRY_HAS_EXPIRY) != 0;
}

/**
 * Returns a random number from 0 to `bound` - 1. It uses the high bits of a linear congruential generator (D.
 * Knuth, MMIX), which are random enough for this purpose.
 */
static uint32_t throw_dice(struct bzd_victims *search, uint32_t bound) {
    search->dice = search->dice * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)((search->dice >> 32) * bound >> 32);
}

static void prefetch_entry(void *user, bzd_ref ref) {
    const struct looking *looking = user;
    bzd_prefetch(block_of(looking, ref));
}

static void note_expiring(void *user, bzd_ref ref) {
    struct looking *looking = user;
    looking->has_expiring |= may_go(looking, ref);
}

/**
 * Advances to the next bucket that the index of deadlines lists. Returns true if that bucket really has a key
 * with an expiry.
 */
static bool skip_to_expiring(struct looking *looking, uint32_t *bucket) {
    const struct bzd_table *table = &looking->partition->table;
    uint32_t distance = bzd_partition_distance_to_expiring(looking->partition, *bucket);
    if (distance >= looking->buckets_left) {
        looking->buckets_left = 0;
        return false;
    }
    looking->buckets_left -= distance;
    *bucket = (*bucket + distance) % table->bucket_count;
    looking->has_expiring = false;
    bzd_table_prefetch_buckets(table, *bucket + 2, *bucket + 2 + BUCKETS_AHEAD);
    bzd_table_visit_bucket(table, *bucket, prefetch_entry, looking);
    if (distance == 0 && *bucket + 1 < table->bucket_count) /* The next bucket is likely to be read too. */
        bzd_table_visit_bucket(table, *bucket + 1, prefetch_entry, looking);
    bzd_table_visit_bucket(table, *bucket, note_expiring, looking);
    if (!looking->has_expiring)
        bzd_shard_recheck_bucket(looking->shard, looking->partition, *bucket);
    return looking->has_expiring;
}

/** Finds the first bucket from `*bucket` on that is worth reading. Returns false at the end of the search. */
static bool find_bucket(struct looking *looking, uint32_t *bucket) {
    for (; looking->search->buckets_read < BUCKETS_MAX && looking->buckets_left > 0; ++*bucket) {
        if (*bucket >= looking->partition->table.bucket_count)
            *bucket = 0;
        bool is_found = !looking->policy->is_volatile || skip_to_expiring(looking, bucket);
        if (looking->buckets_left == 0)
            break;
        looking->search->buckets_read++;
        looking->buckets_left--;
        if (is_found)
            return true;
    }
    return false;
}

/**
 * Moves the hand of the CLOCK algorithm through the next bucket that may hold a victim, and calls `decide`
 * for its entries. Returns false at the end of the search.
 */
static bool move_hand(struct looking *looking, bzd_table_clock_fn decide) {
    struct bzd_table *table = &looking->partition->table;
    uint32_t before = table->hand_bucket;
    bool is_found = find_bucket(looking, &table->hand_bucket);
    if (table->hand_bucket != before)
        table->hand_place = 0;
    if (is_found)
        bzd_table_clock(table, decide, looking);
    return is_found;
}

/* -- By use ------------------------------------------------------------------------------------------ */

/**
 * Remembers the entry that is least worth keeping. A recent use (BZD_MARK_USED) counts for more than an
 * earlier use (BZD_MARK_PROVEN).
 */
static void note_weakest(struct looking *looking, bzd_ref ref, unsigned marks) {
    unsigned rank = (marks & BZD_MARK_USED) * 2 + (marks & BZD_MARK_PROVEN) / 2;
    if ((looking->weakest != 0 && rank >= looking->weakest_rank) || !may_go(looking, ref))
        return;
    looking->weakest = ref;
    looking->weakest_rank = rank;
}

static unsigned decide_by_use(void *user, bzd_ref ref, unsigned marks) {
    struct looking *looking = user;
    struct bzd_victims *search = looking->search;
    if (search->count == search->wanted)
        return BZD_CLOCK_STOP;
    search->entries_passed++;
    if (marks == 0) {
        if (may_go(looking, ref)) {
            search->refs[search->count++] = ref;
            prefetch_entry(looking, ref); /* Evicting the entry will read it. */
        }
        return 0;
    }
    if (search->count == 0)
        note_weakest(looking, ref, marks);
    bool keeps = (marks & BZD_MARK_USED) != 0 || throw_dice(search, 8) >= looking->policy->forgetting;
    return keeps ? BZD_MARK_PROVEN : 0;
}

static void search_by_use(struct looking *looking) {
    struct bzd_victims *search = looking->search;
    const struct bzd_table *table = &looking->partition->table;
    uint32_t buckets_decided = 0;
    while (search->count < search->wanted && move_hand(looking, decide_by_use))
        buckets_decided++;
    /* A volatile policy skips buckets without expiring keys. Each counts as an average number of entries. */
    const uint32_t buckets_jumped = table->bucket_count - looking->buckets_left - buckets_decided;
    search->entries_passed += (size_t)(buckets_jumped * table->entry_count / table->bucket_count);
}

/**
 * Returns nine bits, each of which is set with the probability that the policy clears an unused entry's
 * BZD_MARK_PROVEN.
 */
static unsigned draw_forgotten(struct bzd_victims *search) {
    const unsigned forgetting = policies[search->eviction].forgetting, bits = throw_dice(search, 1u << 27);
    BZD_ASSERT(forgetting == 1 || forgetting == 2);
    return bits & bits >> 9 & (forgetting == 1 ? bits >> 18 : 0x1FF);
}

size_t bzd_victim_skip(struct bzd_victims *search, size_t count) {
    struct bzd_table *table = &search->skippable->table;
    if (table->entry_count == 0)
        return 0;
    const uint64_t behind = table->hand_place; /* the entries of the first bucket that were passed before */
    const uint64_t wanted = (count + behind + 1) * table->bucket_count / table->entry_count + 1;
    uint64_t buckets = 0;
    for (; buckets < wanted; buckets++) {
        const uint32_t bucket = table->hand_bucket < table->bucket_count ? table->hand_bucket : 0;
        if (bzd_partition_may_have_anchor(search->skippable, bucket))
            break;
        bzd_table_age(table, draw_forgotten(search));
    }
    const uint64_t entries = (buckets * table->entry_count + table->bucket_count / 2) / table->bucket_count;
    return entries > behind ? (size_t)(entries - behind) : 0;
}

/* -- By expiry --------------------------------------------------------------------------------------- */

/**
 * Adds an entry to the victims if it is among the first of the sample to expire. They are sorted by expiry.
 */
static void keep_first(struct looking *looking, bzd_ref ref, int64_t expire_at_ms) {
    struct bzd_victims *search = looking->search;
    size_t most = search->wanted < TTL_VICTIMS ? search->wanted : TTL_VICTIMS;
    size_t at = search->count;
    for (size_t i = 0; i < search->count; i++)
        if (search->refs[i] == ref) /* Its keyspace was drawn twice. */
            return;
    while (at > 0 && expire_at_ms < bzd_entry_expire_at(block_of(looking, search->refs[at - 1])))
        at--;
    if (at == most)
        return;
    search->count += search->count < most;
    memmove(&search->refs[at + 1], &search->refs[at], (search->count - at - 1) * sizeof ref);
    search->refs[at] = ref;
}

static unsigned decide_by_expiry(void *user, bzd_ref ref, unsigned marks) {
    struct looking *looking = user;
    if (looking->sampled == looking->sample_end)
        return BZD_CLOCK_STOP;
    int64_t expire_at_ms = bzd_entry_expire_at(block_of(looking, ref));
    if (expire_at_ms != 0) {
        looking->sampled++;
        keep_first(looking, ref, expire_at_ms);
    }
    return marks;
}

static void search_by_expiry(struct looking *looking) {
    while (looking->sampled < looking->sample_end && move_hand(looking, decide_by_expiry))
        continue;
}

/* -- By chance --------------------------------------------------------------------------------------- */

/** The entries of one bucket. */
struct bucket_entries {
    struct looking *looking;
    size_t count;
    bzd_ref refs[BUCKET_ENTRIES_MAX];
};

static void collect(void *user, bzd_ref ref) {
    struct bucket_entries *entries = user;
    if (entries->count < BUCKET_ENTRIES_MAX && may_go(entries->looking, ref))
        entries->refs[entries->count++] = ref;
}

/** Chooses one random entry from each of several consecutive buckets, starting at a random bucket. */
static void search_by_chance(struct looking *looking) {
    struct bzd_victims *search = looking->search;
    const struct bzd_table *table = &looking->partition->table;
    uint32_t bucket = throw_dice(search, table->bucket_count);
    for (; search->count < search->wanted && find_bucket(looking, &bucket); bucket++) {
        struct bucket_entries entries = {.looking = looking, .count = 0};
        bzd_table_visit_bucket(table, bucket, collect, &entries);
        if (entries.count > 0) {
            bzd_ref ref = entries.refs[throw_dice(search, (uint32_t)entries.count)];
            search->refs[search->count++] = ref;
            prefetch_entry(looking, ref);
        }
    }
}

/* -- The keyspace ------------------------------------------------------------------------------------ */

static enum bzd_total total_of_candidates(const struct policy *policy) {
    return policy->is_volatile ? BZD_TOTAL_EXPIRING : BZD_TOTAL_KEYS;
}

static uint64_t candidates_in(const struct bzd_partition *partition, const struct policy *policy) {
    return bzd_partition_total(partition, total_of_candidates(policy));
}

uint64_t bzd_victim_count_candidates(const struct bzd_shard *shard, uint32_t eviction) {
    return bzd_shard_total(shard, total_of_candidates(&policies[eviction]));
}

size_t bzd_victim_count_for(const struct bzd_shard *shard, uint64_t bytes) {
    uint64_t average =
        bzd_shard_total(shard, BZD_TOTAL_ENTRY_BYTES) / (bzd_shard_total(shard, BZD_TOTAL_KEYS) + 1) + 1;
    uint64_t count = bytes / average + 1;
    return count < BZD_VICTIMS_MAX ? (size_t)count : BZD_VICTIMS_MAX;
}

/**
 * Returns the partition that holds the candidate at `rank`, counting candidates in the order of their
 * keyspaces.
 */
static struct bzd_partition *partition_at(struct bzd_shard *shard, enum bzd_total total, uint64_t rank) {
    if (rank < bzd_partition_total(&shard->first, total))
        return &shard->first;
    rank -= bzd_partition_total(&shard->first, total);
    unsigned group = 0;
    for (; rank >= shard->group_totals[group][total]; group++)
        rank -= shard->group_totals[group][total];
    for (unsigned keyspace = group > 0 ? group * BZD_GROUP_KEYSPACES : 1;; keyspace++) {
        struct bzd_partition *partition = bzd_shard_partition(shard, keyspace);
        if (rank < bzd_partition_total(partition, total))
            return partition;
        rank -= bzd_partition_total(partition, total);
    }
}

/** Chooses a random partition of the shard for the search, weighted by its number of evictable keys. */
static void draw_partition(struct looking *looking, uint64_t candidates) {
    struct bzd_victims *search = looking->search;
    uint64_t rank = throw_dice(search, candidates < UINT32_MAX ? (uint32_t)candidates : UINT32_MAX);
    struct bzd_partition *partition =
        partition_at(looking->shard, total_of_candidates(looking->policy), rank);
    looking->partition = partition;
    looking->buckets_left = partition->table.bucket_count;
    search->has_collections |= partition->collections > 0;
}

/**
 * If several keyspaces have candidates, a keyspace is drawn at random up to DRAWS_MAX times. A search by
 * expiry spreads its sample over the draws. Other searches end at the first draw that finds a victim, so a
 * small keyspace whose keys are all in use is spared if another draw finds an unused key.
 */
void bzd_victim_search(struct bzd_victims *search, struct bzd_shard *shard) {
    struct looking looking = {.search = search, .shard = shard, .policy = &policies[search->eviction]};
    const enum kind kind = looking.policy->kind;
    const uint64_t candidates = bzd_victim_count_candidates(shard, search->eviction);
    BZD_ASSERT(search->wanted > 0 && search->wanted <= BZD_VICTIMS_MAX);
    bzd_rwlock_assert_write_held(&shard->lock);
    search->count = 0;
    search->buckets_read = 0;
    search->has_collections = false;
    search->skippable = NULL;
    search->entries_passed = 0;
    for (unsigned draws = 1; candidates > 0 && kind != BY_NOTHING && draws <= DRAWS_MAX; draws++) {
        draw_partition(&looking, candidates);
        bool is_alone = candidates_in(looking.partition, looking.policy) == candidates;
        looking.sample_end = is_alone ? BZD_TTL_SAMPLE : draws * BZD_TTL_SAMPLE / DRAWS_MAX;
        (kind == BY_USE ? search_by_use : kind == BY_EXPIRY ? search_by_expiry : search_by_chance)(&looking);
        /* Skipping in one of several keyspaces would take more than its share from that keyspace. */
        if (is_alone && kind == BY_USE && search->count == search->wanted)
            search->skippable = looking.partition;
        if (is_alone || (search->count > 0 && kind != BY_EXPIRY))
            break;
    }
    if (kind == BY_EXPIRY && candidates < BZD_TTL_SAMPLE_MIN && search->count > 1)
        search->count = 1;
    /* If all entries seen are in use, evict the least used one, because a longer search would be unbounded.
     */
    if (search->count == 0 && looking.weakest != 0 && !(search->spares_used && looking.buckets_left == 0))
        search->refs[search->count++] = looking.weakest;
}
