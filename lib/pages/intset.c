#include "pages/intset.h"

/**
 * Returns the size of the array of distances. It is rounded up to whole 8-byte words, plus one word, so that
 * an 8-byte load of the last distance stays inside it.
 */
static size_t distances_size(unsigned count, unsigned width) {
    return ((size_t)count * width + 63) / 64 * 8 + 8;
}

static struct bzd_intset *intset_of(const struct bzd_tree *tree) {
    return bzd_heap_at(tree->home.heap, tree->root);
}

static void put_distance(struct bzd_intset *set, unsigned rank, uint64_t distance) {
    const size_t bit = (size_t)rank * set->width;
    uint8_t *at = set->distances + bit / 8;
    (void)bzd_put_u64(at, (bzd_load_u64(at) & ~(bzd_intset_mask(set) << bit % 8)) | distance << bit % 8);
}

/**
 * Replaces the root with a zeroed page for `count` distances, and returns it, or NULL if there is no memory.
 * The caller releases the old root.
 */
static struct bzd_intset *allocate(struct bzd_tree *tree, unsigned flags, unsigned count, unsigned width) {
    const size_t size = bzd_arena_block_size(sizeof(struct bzd_intset) + distances_size(count, width));
    struct bzd_intset *set = bzd_heap_alloc(tree->home.heap, tree->home.arena, size, &tree->root);
    if (set == NULL)
        return NULL;
    memset(&set->head + 1, 0, size - sizeof set->head);
    set->head.flags = (uint8_t)flags;
    set->head.count = 1;
    set->block_size = (uint16_t)size;
    set->item_size = BZD_INTEGER_ITEM_MAX;
    set->width = (uint8_t)width;
    return set;
}

/**
 * Compares each number at an index `i` that has `(i & bit) == masked` with the number at `i + distance`, and
 * swaps the two if they are out of order.
 */
static void order_pairs(int64_t numbers[], size_t count, size_t bit, size_t masked, size_t distance) {
    for (size_t i = masked; i + distance < count; i = (((i | bit) + 1) & ~bit) | masked) {
        const int64_t first = numbers[i], second = numbers[i + distance];
        numbers[i] = first < second ? first : second;
        numbers[i + distance] = first < second ? second : first;
    }
}

/* This is Batcher's merge exchange. It is a sorting network, so no branch depends on the numbers. */
void bzd_intset_sort(int64_t numbers[], unsigned count) {
    const size_t top = (size_t)1 << (63 - __builtin_clzll(count | 1));
    for (size_t bit = top; bit > 0; bit /= 2) {
        order_pairs(numbers, count, bit, 0, bit);
        for (size_t higher = top; higher > bit; higher /= 2)
            order_pairs(numbers, count, bit, bit, higher - bit);
    }
}

bool bzd_intset_create(struct bzd_tree *tree, int64_t numbers[], unsigned count, bool is_compact) {
    for (unsigned i = 1; i < count; i++) {
        if (numbers[i - 1] < numbers[i])
            continue;
        if (is_compact)
            return false;
        bzd_intset_sort(numbers, count);
    }
    /*
     * The frame (the range of integers that the base and the width can represent) leaves room at both ends,
     * so that few inserts need a new frame. One 8-byte load must hold a distance at any bit offset, which
     * rules out the widths from 57 to 63.
     */
    const uint64_t span = (uint64_t)numbers[count - 1] - (uint64_t)numbers[0];
    const unsigned width = span >> 55 != 0 ? 64 : 64u - (unsigned)__builtin_clzll((span + span / 4) | 1);
    const bzd_ref old = tree->root;
    struct bzd_intset *set = allocate(tree, BZD_IS_INTSET | (is_compact ? BZD_IS_COMPACT : 0u), count, width);
    if (set == NULL)
        return false;
    const uint64_t base = (uint64_t)numbers[0] - (bzd_intset_mask(set) - span) / 2;
    (void)bzd_put_u64(set->base, base);
    set->head.size = (uint16_t)count;
    for (unsigned i = 0; i < count; i++)
        put_distance(set, i, (uint64_t)numbers[i] - base);
    bzd_heap_release(tree->home.heap, old);
    return true;
}

unsigned bzd_intset_rank(const struct bzd_page *page, int64_t number, bool *is_there_out) {
    unsigned rank = 0;
    for (unsigned left = page->head.size; left > 1; left -= left / 2)
        rank += (left / 2) & (0u - (bzd_intset_at(page, rank + left / 2) <= number));
    const int64_t nearest = bzd_intset_at(page, rank);
    *is_there_out = nearest == number;
    return rank + (nearest < number);
}

/** Moves an intset to a block for `capacity` distances. Returns false if there is no memory. */
static bool resize(struct bzd_tree *tree, unsigned capacity) {
    const bzd_ref old_ref = tree->root;
    const struct bzd_intset *old = intset_of(tree);
    struct bzd_intset *set = allocate(tree, old->head.flags, capacity, old->width);
    if (set == NULL)
        return false;
    set->head.size = old->head.size;
    memcpy(set->base, old->base, sizeof set->base);
    memcpy(set->distances, old->distances, distances_size(old->head.size, old->width));
    bzd_heap_release(tree->home.heap, old_ref);
    return true;
}

/**
 * Rebuilds an intset in order to insert an integer that its base and width cannot represent. The function is
 * not inlined, because it needs much stack space.
 */
static __attribute__((noinline)) bool reframe(struct bzd_tree *tree, unsigned rank, int64_t number) {
    const struct bzd_page *page = bzd_heap_at(tree->home.heap, tree->root);
    int64_t numbers[BZD_INTSET_MAX];
    for (unsigned i = 0; i < page->head.size; i++)
        numbers[i + (i >= rank)] = bzd_intset_at(page, i);
    numbers[rank] = number;
    return bzd_intset_create(tree, numbers, page->head.size + 1u, bzd_page_is_compact(page));
}

/**
 * With `is_up`, opens a gap at `rank` by moving the distances from there on up by one slot. Otherwise it
 * removes the distance at `rank` by moving the later ones down.
 */
static void shift(struct bzd_intset *set, unsigned rank, bool is_up) {
    const unsigned width = set->width;
    const size_t bit = (size_t)rank * width;
    uint8_t *first = set->distances + bit / 64 * 8;
    const uint8_t *end = set->distances + distances_size(set->head.size, width) - 8;
    const uint64_t kept = ((uint64_t)1 << bit % 64) - 1, first_word = bzd_load_u64(first);
    uint64_t before = 0;
    for (uint8_t *at = first; at < end; at += 8) {
        const uint64_t word = bzd_load_u64(at);
        (void)bzd_put_u64(at, is_up ? word << (width - 1) << 1 | before >> (64 - width)
                                    : word >> (width - 1) >> 1 | bzd_load_u64(at + 8) << (64 - width));
        before = word;
    }
    (void)bzd_put_u64(first, (first_word & kept) | (bzd_load_u64(first) & ~kept));
}

blitzdb_status bzd_intset_insert(struct bzd_tree *tree, unsigned rank, int64_t number) {
    struct bzd_intset *set = intset_of(tree);
    const uint64_t distance = (uint64_t)number - bzd_load_u64(set->base);
    const unsigned count = set->head.size + 1u;
    if (distance > bzd_intset_mask(set))
        return reframe(tree, rank, number) ? BLITZDB_OK : BLITZDB_NO_MEMORY;
    if (sizeof *set + distances_size(count, set->width) > set->block_size && !resize(tree, count))
        return BLITZDB_NO_MEMORY;
    set = intset_of(tree);
    set->head.size++;
    shift(set, rank, true);
    put_distance(set, rank, distance);
    return BLITZDB_OK;
}

void bzd_intset_remove(struct bzd_tree *tree, unsigned rank) {
    struct bzd_intset *set = intset_of(tree);
    shift(set, rank, false);
    if (--set->head.size == 0) {
        bzd_heap_release(tree->home.heap, tree->root);
        tree->root = 0;
    } else if (sizeof *set + distances_size(set->head.size, set->width) < set->block_size * 3u / 4) {
        (void)resize(tree, set->head.size); /* If memory runs out, the intset keeps its block. */
    }
}
