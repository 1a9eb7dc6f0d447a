#include "store/deadlines.h"

#include "base/alloc.h"
#include "base/invariant.h"

enum {
    BYTES_PER_RANGE = 2 * sizeof(int64_t),
    /* A table with fewer buckets has a single range, because reading all of it is cheap. */
    BUCKETS_MIN = 4,
};

static int64_t earlier(int64_t left, int64_t right) {
    return left < right ? left : right;
}

void bzd_deadlines_init(struct bzd_deadlines *index) {
    *index = (struct bzd_deadlines){.nodes = index->single, .single = {0, BZD_NEVER}, .range_count = 1};
}

void bzd_deadlines_deinit(struct bzd_deadlines *index, const blitzdb_env *env) {
    if (index->range_count > 1)
        bzd_free(env, index->nodes);
    bzd_deadlines_init(index);
}

void bzd_deadlines_move(struct bzd_deadlines *to, struct bzd_deadlines *from) {
    *to = *from;
    if (to->range_count == 1)
        to->nodes = to->single;
    bzd_deadlines_init(from);
}

static uint32_t ranges_for(uint32_t bucket_count) {
    return bucket_count < BUCKETS_MIN ? 1 : UINT32_C(1) << (31 - __builtin_clz(bucket_count));
}

/** Fills the nodes for another number of ranges. A range gets the earliest time of the ranges it overlaps. */
static void fill(int64_t *nodes, size_t count, const struct bzd_deadlines *from) {
    const int64_t *leaves = from->nodes + from->range_count;
    for (size_t range = 0; range < count; range++)
        nodes[count + range] = leaves[range & (from->range_count - 1)];
    for (size_t range = count; range < from->range_count; range++) {
        int64_t *leaf = &nodes[count + (range & (count - 1))];
        *leaf = earlier(*leaf, leaves[range]);
    }
    for (size_t node = count - 1; node > 0; node--)
        nodes[node] = earlier(nodes[2 * node], nodes[2 * node + 1]);
}

/**
 * Resizes the index to `count` ranges. If memory runs out, an index that should grow stays as it is, and an
 * index that must shrink gets a single range.
 */
static void resize(struct bzd_deadlines *index, const blitzdb_env *env, uint32_t count) {
    int64_t *nodes = count > 1 ? bzd_alloc(env, (size_t)count * BYTES_PER_RANGE) : NULL;
    int64_t earliest_ms = bzd_deadlines_earliest(index);
    bool is_growing = count > index->range_count;
    if (nodes == NULL && is_growing)
        return;
    if (nodes != NULL)
        fill(nodes, count, index);
    bool has_inherited = earliest_ms != BZD_NEVER && (is_growing || index->unchecked > 0);
    bzd_deadlines_deinit(index, env);
    index->single[1] = earliest_ms;
    if (nodes == NULL)
        return;
    index->nodes = nodes;
    index->range_count = count;
    index->unchecked = has_inherited ? count : 0;
}

void bzd_deadlines_fit(struct bzd_deadlines *index, const blitzdb_env *env, uint32_t bucket_count) {
    uint32_t count = ranges_for(bucket_count);
    /* An empty index keeps its nodes until enough deadlines have been added to amortize their allocation.
     * Otherwise each write of a single short-lived key in a large table would allocate and free the whole
     * index. */
    bool is_paid_for = index->additions >= index->range_count / 8;
    if (bzd_deadlines_earliest(index) == BZD_NEVER && (is_paid_for || count != index->range_count))
        bzd_deadlines_deinit(index, env);
    else if (count != index->range_count)
        resize(index, env, count);
}

void bzd_deadlines_add(struct bzd_deadlines *index, const blitzdb_env *env, uint32_t bucket_count,
                       uint64_t hash, int64_t deadline_ms) {
    if (index->range_count != ranges_for(bucket_count))
        resize(index, env, ranges_for(bucket_count));
    index->additions += index->additions < index->range_count;
    size_t node = (size_t)index->range_count + bzd_deadlines_range_of(index, hash);
    for (; node > 0 && deadline_ms < index->nodes[node]; node /= 2)
        index->nodes[node] = deadline_ms;
}

void bzd_deadlines_set(struct bzd_deadlines *index, uint32_t range, int64_t earliest_ms) {
    BZD_ASSERT(range < index->range_count);
    for (size_t node = (size_t)index->range_count + range; node > 0 && index->nodes[node] != earliest_ms;) {
        index->nodes[node] = earliest_ms;
        if (node > 1)
            earliest_ms = earlier(earliest_ms, index->nodes[node ^ 1]);
        node /= 2;
    }
}

uint32_t bzd_deadlines_find(const struct bzd_deadlines *index, uint32_t from, int64_t until_ms) {
    BZD_ASSERT(from < index->range_count);
    size_t node = (size_t)index->range_count + from;
    while (index->nodes[node] > until_ms) { /* Go to the largest subtree that begins right after this one. */
        node++;
        node >>= __builtin_ctzll(node);
        if (node == 1)
            return index->range_count;
    }
    while (node < index->range_count)
        node = 2 * node + (index->nodes[2 * node] > until_ms);
    return (uint32_t)(node - index->range_count);
}

uint32_t bzd_deadlines_find_earliest(const struct bzd_deadlines *index) {
    return bzd_deadlines_find(index, 0, bzd_deadlines_earliest(index));
}

bool bzd_deadlines_take_unchecked(struct bzd_deadlines *index, uint32_t *range_out) {
    if (index->unchecked == 0)
        return false;
    *range_out = bzd_deadlines_find(index, index->range_count - index->unchecked, BZD_NEVER - 1);
    bool is_found = *range_out < index->range_count;
    index->unchecked = is_found ? index->range_count - *range_out - 1 : 0;
    return is_found;
}

uint64_t bzd_deadlines_bytes(const struct bzd_deadlines *index) {
    return index->range_count > 1 ? (uint64_t)index->range_count * BYTES_PER_RANGE : 0;
}

uint64_t bzd_deadlines_bytes_claimed(const struct bzd_deadlines *index, uint32_t bucket_count) {
    return bzd_deadlines_is_in_use(index) ? (uint64_t)bucket_count * BYTES_PER_RANGE : 0;
}
