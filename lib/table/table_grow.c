#include "base/prefetch.h"
#include "table/table_bucket.h"

enum {
    BUCKETS_MAX = 1 << 30,
    STEPS_MAX = 2, /* splits or merges in one call */
    /* Split above 5.5 entries per bucket. Buckets that wait for their split hold up to twice as many as
     * others: with more, too many entries stand in overflow nodes, which cost a third cache miss. */
    SPLIT_LOAD_QUARTERS = 22,
    /* Merge if what remains is below 4 then: near enough to the above that a table that has shrunk is not
     * much larger than one that never grew, and far enough that eviction at a limit does not merge what the
     * next writes split again. */
    MERGE_LOAD_QUARTERS = 16,
    MERGE_NODES = 3, /* the nine items of a bucket need at most so many nodes elsewhere */
};

/* -- Buckets --------------------------------------------------------------------------------------- */

static void set_bucket_count(struct bzd_table *table, uint32_t count) {
    table->bucket_count = count;
    table->bucket_mask = count == 0 ? 0 : (UINT32_C(2) << bzd_level_of(count)) - 1;
}

/** Adds an empty bucket; false: no memory. */
static bool add_bucket(struct bzd_table *table) {
    uint32_t index = table->bucket_count;
    if (index == bzd_places_capacity(&table->buckets) && !bzd_places_add_slab(&table->buckets))
        return false;
    bzd_places_enter(&table->buckets, index);
    memset(bzd_bucket_at(table, index), 0, sizeof(struct bzd_bucket));
    set_bucket_count(table, index + 1);
    return true;
}

/** Takes the last bucket away; its entries were moved before. */
static void drop_bucket(struct bzd_table *table) {
    uint32_t index = table->bucket_count - 1;
    set_bucket_count(table, index);
    bzd_places_leave(&table->buckets, index);
    if (index == bzd_places_slab_begin(table->buckets.slab_count - 1))
        bzd_places_drop_slab(&table->buckets);
}

/** Notes how much memory the table has now. */
static void count_bytes(struct bzd_table *table) {
    table->bytes = table->buckets.bytes + table->overflow.bytes;
}

blitzdb_status bzd_table_reserve(struct bzd_table *table, size_t count) {
    bool had_bucket = table->bucket_count > 0;
    count += table->promised_inserts;
    if (had_bucket && count <= table->overflow_free_count)
        return BLITZDB_OK;
    if (!had_bucket && !add_bucket(table))
        return BLITZDB_NO_MEMORY;
    bool fits_any_bucket = count <= BZD_BUCKET_SLOTS && table->entry_count + count <= BZD_BUCKET_SLOTS;
    blitzdb_status status = fits_any_bucket ? BLITZDB_OK : bzd_overflow_reserve(table, count);
    if (status != BLITZDB_OK && !had_bucket)
        drop_bucket(table);
    count_bytes(table);
    return status;
}

/* -- Splitting and merging ------------------------------------------------------------------------- */

static void prefetch_visit(void *user, bzd_ref ref) {
    const struct bzd_table *table = user;
    bzd_prefetch(bzd_arena_at(table->arena, ref));
}

/** The buckets to which the items of a chain go. One bit of the hash chooses between them. */
struct targets {
    struct bzd_bucket *low;
    struct bzd_bucket *high; /**< NULL if all items go to `low` */
    unsigned bit;            /**< the number of that bit, counted from `base` */
    unsigned base;           /**< the base of the split bits in both buckets */
    bool is_rehashed;        /**< The chain's split bits have another base, so its keys are hashed again. */
};

static void move_item(struct bzd_table *table, const struct targets *targets, struct bzd_table_item item) {
    if (targets->is_rehashed)
        item.split_bits = bzd_split_bits_of(bzd_table_hash_entry(table, item.ref), targets->base);
    bool is_high = targets->high != NULL && (item.split_bits >> targets->bit & 1) != 0;
    bzd_chain_add(table, is_high ? targets->high : targets->low, item);
}

/**
 * Moves the items of a chain whose bucket was copied and emptied. Each node is released before its items are
 * inserted, so that a split needs no new nodes.
 */
static void move_chain(struct bzd_table *table, const struct bzd_bucket *chain,
                       const struct targets *targets) {
    unsigned clock = atomic_load_explicit(&chain->clock, memory_order_relaxed);
    for (unsigned i = 0; i < BZD_BUCKET_SLOTS; i++) {
        struct bzd_table_item item = {bzd_bucket_ref(chain, i), chain->tags[i],
                                      (uint8_t)bzd_marks_of(clock, i, BZD_BUCKET_SLOTS),
                                      bzd_split_bits_at(chain->split_bits, i)};
        if (item.tag != 0)
            move_item(table, targets, item);
    }
    uint32_t next;
    for (uint32_t index = chain->overflow; index != 0; index = next) {
        struct bzd_overflow node;
        memcpy(&node, bzd_overflow_at(table, index), sizeof node);
        next = node.next;
        bzd_overflow_release(table, index);
        clock = atomic_load_explicit(&node.clock, memory_order_relaxed);
        for (unsigned i = 0; i < BZD_OVERFLOW_SLOTS && node.tags[i] != 0; i++) {
            struct bzd_table_item item = {bzd_overflow_ref(&node, i), node.tags[i],
                                          (uint8_t)bzd_marks_of(clock, i, BZD_OVERFLOW_SLOTS),
                                          bzd_split_bits_at(node.split_bits, i)};
            move_item(table, targets, item);
        }
    }
}

/** Copies a bucket and empties it. */
static void detach_chain(struct bzd_bucket *bucket, struct bzd_bucket *chain_out) {
    memcpy(chain_out, bucket, sizeof *bucket);
    memset(bucket, 0, sizeof *bucket);
}

static void set_split_base(struct bzd_bucket *bucket, unsigned base) {
    bucket->split_bits = (uint32_t)base << BZD_SPLIT_BASE_SHIFT;
}

/**
 * Returns the new base for a bucket that is split at `bit` and has run out of split bits. In a new table, and
 * in one that was larger before, the bases are staggered, so that consecutive splits do not all have to hash
 * their keys.
 */
static unsigned next_base(unsigned base, uint32_t index, unsigned bit) {
    return base > 0 && base < bit ? bit : bit - index % BZD_SPLIT_BITS;
}

/**
 * Starts loading the two buckets of the next split, which follow these two in memory unless a slab ends
 * here. The inserts until that split hide the cache misses.
 */
static void prefetch_next_split(const struct targets *targets) {
    bzd_prefetch_for_write(targets->low + 1);
    bzd_prefetch_for_write(targets->high + 1);
}

/** Splits the bucket whose turn it is; false: no memory. */
static bool split_bucket(struct bzd_table *table) {
    uint32_t high = table->bucket_count;
    unsigned bit = bzd_level_of(high);
    uint32_t low = high - (UINT32_C(1) << bit);
    if (high >= BUCKETS_MAX || !add_bucket(table))
        return false;
    struct targets targets = {.low = bzd_bucket_at(table, low), .high = bzd_bucket_at(table, high)};
    unsigned base = bzd_split_base(targets.low);
    targets.is_rehashed =
        bit - base >= BZD_SPLIT_BITS; /* This is also true if the table has shrunk below the base. */
    targets.base = targets.is_rehashed ? next_base(base, low, bit) : base;
    targets.bit = bit - targets.base;
    if (targets.is_rehashed)
        bzd_table_visit_bucket(table, low, prefetch_visit, table);

    struct bzd_bucket chain;
    detach_chain(targets.low, &chain);
    set_split_base(targets.low, targets.base);
    set_split_base(targets.high, targets.base);
    move_chain(table, &chain, &targets);
    prefetch_next_split(&targets);
    return true;
}

/** Merges the last bucket into the one it was split from; false: no memory. */
static __attribute__((cold)) bool merge_bucket(struct bzd_table *table) {
    if (table->entry_count > BZD_BUCKET_SLOTS && bzd_overflow_reserve(table, MERGE_NODES) != BLITZDB_OK)
        return false;
    uint32_t high = table->bucket_count - 1;
    struct targets targets = {.low = bzd_bucket_at(table, high - (UINT32_C(1) << bzd_level_of(high)))};
    struct bzd_bucket chain;
    detach_chain(bzd_bucket_at(table, high), &chain);
    targets.base = bzd_split_base(targets.low);
    targets.is_rehashed = targets.base != bzd_split_base(&chain);
    move_chain(table, &chain, &targets);
    drop_bucket(table);
    return true;
}

/** Small steps of small tables do not count: there are more of them, and they would take a good part of a
 * small limit. */
static uint64_t count_step(const struct bzd_table *table, uint64_t step) {
    return step > BZD_TABLE_SMALL_STEP || step * 16 <= table->bytes ? step : 0;
}

uint64_t bzd_table_bytes_ahead(const struct bzd_table *table) {
    /* An insert needs a node to be free, whether it takes it or not, and a merge three; a split adds a
     * bucket. */
    enum { NODES_AHEAD = 3, BUCKETS_AHEAD = 1 };
    if (table->bucket_count == 0)
        return 0;
    int64_t nodes = NODES_AHEAD - (int64_t)table->overflow_free_count;
    return count_step(table, bzd_places_bytes_ahead(&table->buckets, table->bucket_count, BUCKETS_AHEAD)) +
           count_step(table, bzd_places_bytes_ahead(&table->overflow, table->overflow_count, nodes));
}

void bzd_table_expect(struct bzd_table *table, uint64_t entries) {
    uint64_t wanted =
        entries / SPLIT_LOAD_QUARTERS * 4; /* rather a bucket less: it is split when it is due */
    while (table->entry_count == 0 && table->bucket_count < wanted && table->bucket_count < BUCKETS_MAX &&
           add_bucket(table))
        continue;
    count_bytes(table);
}

bool bzd_table_is_full(const struct bzd_table *table) {
    return table->entry_count * 4 > (uint64_t)table->bucket_count * SPLIT_LOAD_QUARTERS;
}

/** Returns true if the table can do with one bucket less. */
static bool is_sparse(const struct bzd_table *table) {
    uint64_t buckets = table->bucket_count;
    return buckets > 1 && table->entry_count * 4 < (buckets - 1) * MERGE_LOAD_QUARTERS;
}

bool bzd_table_fits(const struct bzd_table *table) {
    return !bzd_table_is_full(table) && !is_sparse(table);
}

bool bzd_table_maintain(struct bzd_table *table) {
    /* A split needs no overflow nodes, but a merge takes some, and compacting frees the unused ones. */
    const bool may_shrink = table->promised_inserts == 0;
    bool done = false;
    for (unsigned i = 0; i < STEPS_MAX && !done; i++) {
        done = true;
        if (bzd_table_is_full(table))
            done = !split_bucket(table);
        else if (may_shrink && is_sparse(table))
            done = !merge_bucket(table);
    }
    bool compacted = may_shrink && bzd_overflow_compact(table);
    count_bytes(table);
    return !done || !compacted;
}
