#include "pages/place.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

#include "base/prefetch.h"

uint64_t bzd_tree_count(const struct bzd_heap *heap, bzd_ref root) {
    if (root == 0)
        return 0;
    const struct bzd_head *head = bzd_heap_head(heap, root);
    if ((head->flags & (BZD_IS_NODE | BZD_IS_INTSET)) == 0)
        return head->count;
    return (head->flags & BZD_IS_NODE) != 0 ? ((const struct bzd_node *)(const void *)head)->items
                                            : head->size;
}

uint64_t bzd_tree_bytes(const struct bzd_heap *heap, bzd_ref root) {
    if (root == 0)
        return 0;
    const struct bzd_node *node = bzd_node_at(heap, root);
    return node != NULL ? node->bytes : bzd_page_bytes(bzd_heap_at(heap, root));
}

int64_t bzd_tree_due_ms(const struct bzd_heap *heap, bzd_ref root) {
    if (root == 0)
        return BZD_NEVER;
    const struct bzd_node *node = bzd_node_at(heap, root);
    if (node != NULL)
        return node->due_ms;
    return (bzd_heap_head(heap, root)->flags & BZD_HAS_DEADLINES) != 0 ? 1 : BZD_NEVER;
}

static inline const struct bzd_page *first_page(const struct bzd_heap *heap, bzd_ref root) {
    for (const struct bzd_node *node; (node = bzd_node_at(heap, root)) != NULL;)
        root = bzd_node_refs(node)[0];
    return bzd_heap_at(heap, root);
}

struct bzd_slice bzd_tree_first(const struct bzd_heap *heap, bzd_ref root) {
    const struct bzd_page *page = first_page(heap, root);
    return bzd_cell_bytes(heap, bzd_page_bodies(page), bzd_page_sizes(page)[0]);
}

bool bzd_tree_is_compact(const struct bzd_tree *tree) {
    const struct bzd_heap *heap = tree->home.heap;
    if (tree->root == 0)
        return false;
    const struct bzd_node *node = bzd_node_at(heap, tree->root);
    /* This check saves loading a page of a large tree. */
    if (node != NULL && node->keys[node->head.count - 1] != 0)
        return false;
    return bzd_page_is_compact(first_page(heap, tree->root));
}

/* -- Descending -------------------------------------------------------------------------------------- */

enum {
    PAGE_SEARCHED = 2 * BZD_PAGE_ITEMS,
    NODE_SEARCHED = sizeof(struct bzd_node) + BZD_NODE_CHILDREN * BZD_CHILD_SEARCHED
};

/**
 * Returns the address of a block. Most blocks of a tree are in one arena, so the processor can read that
 * arena's table while the reference is still being loaded. The empty statement keeps the compiler from
 * replacing the branch with a dependency on the reference.
 */
static inline void *block_at(struct bzd_place *place, bzd_ref ref) {
    unsigned difference = bzd_heap_arena_of(ref) ^ place->arena;
    __asm__("" : "+r"(difference));
    if (__builtin_expect(difference != 0, 0))
        place->arena = bzd_heap_arena_of(ref);
    return bzd_arena_at(&place->heap->arenas[place->arena], bzd_heap_in_arena(ref));
}

/**
 * Enters a block, and returns it if it is a node. For a page, it moves the place to the first item and
 * returns NULL.
 */
static inline struct bzd_node *enter(struct bzd_place *place, void *block, size_t searched_bytes) {
    for (size_t at = 64; at < searched_bytes; at += 64)
        bzd_prefetch((const uint8_t *)block + at);
    if ((((const struct bzd_head *)block)->flags & BZD_IS_NODE) != 0)
        return block;
    place->page = block;
    place->index = 0;
    place->body = bzd_page_bodies(place->page);
    return NULL;
}

static inline struct bzd_node *enter_root(struct bzd_place *place, const struct bzd_tree *tree) {
    place->heap = tree->home.heap;
    place->page = NULL;
    place->body = NULL;
    place->index = 0;
    place->depth = 0;
    place->intset_rank = 0;
    place->arena = bzd_heap_arena_of(tree->root);
    return tree->root != 0 ? enter(place, bzd_heap_at(place->heap, tree->root), PAGE_SEARCHED) : NULL;
}

static inline struct bzd_node *enter_child(struct bzd_place *place, struct bzd_node *node, unsigned slot) {
    place->nodes[place->depth] = node;
    place->slots[place->depth++] = (uint8_t)slot;
    void *block = block_at(place, bzd_node_refs(node)[slot]);
    return node->head.size > 0 ? enter(place, block, NODE_SEARCHED) : enter(place, block, PAGE_SEARCHED);
}

static void go_to(struct bzd_place *place, unsigned index) {
    place->index = index;
    place->body = bzd_page_body(place->page, index);
}

/** Moves to a rank of an intset. Returns false, and does not move, if the intset has no such rank. */
static __attribute__((noinline)) bool go_to_integer(struct bzd_place *place, unsigned rank) {
    if (rank >= place->page->head.size)
        return false;
    place->intset_rank = rank;
    place->body = bzd_item_of_integer(bzd_intset_at(place->page, rank), place->intset_item).data;
    return true;
}

void bzd_place_at_rank(struct bzd_place *place, const struct bzd_tree *tree, uint64_t rank) {
    for (struct bzd_node *node = enter_root(place, tree); node != NULL;) {
        unsigned slot = node->head.count - 1u;
        uint64_t before_last = node->items - bzd_node_counts(node)[slot];
        if (rank >= before_last) /* This is a shortcut for the tail of a queue. */
            rank -= before_last;
        else
            for (slot = 0; rank >= bzd_node_counts(node)[slot]; slot++)
                rank -= bzd_node_counts(node)[slot];
        node = enter_child(place, node, slot);
    }
    if (place->page != NULL && bzd_page_is_intset(place->page))
        (void)go_to_integer(place, (unsigned)rank);
    else if (place->page != NULL)
        go_to(place, (unsigned)rank);
}

bool bzd_place_at_bookmark(struct bzd_place *place, const struct bzd_tree *tree,
                           const struct bzd_bookmark *bookmark) {
    bzd_ref ref = tree->root;
    place->heap = tree->home.heap;
    place->depth = place->intset_rank = 0;
    place->arena = bzd_heap_arena_of(ref);
    memcpy(place->slots, bookmark->slots, sizeof place->slots);
    /* Nothing is prefetched, because the path was visited a moment ago. */
    for (struct bzd_node *node; (node = enter(place, bzd_heap_at(place->heap, ref), 0)) != NULL;
         place->depth++) {
        if (place->depth == bookmark->depth || place->slots[place->depth] >= node->head.count)
            return false;
        place->nodes[place->depth] = node;
        ref = bzd_node_refs(node)[place->slots[place->depth]];
    }
    if (bookmark->index >= place->page->head.count)
        return false;
    go_to(place, bookmark->index);
    return true;
}

void bzd_place_at_hash(struct bzd_place *place, const struct bzd_tree *tree, uint32_t hash) {
    for (struct bzd_node *node = enter_root(place, tree); node != NULL;)
        node = enter_child(place, node, bzd_node_last_below(node, (uint64_t)hash + 1));
}

__attribute__((cold)) bool bzd_place_at_due(struct bzd_place *place, const struct bzd_tree *tree,
                                            int64_t now_ms) {
    if (bzd_tree_due_ms(tree->home.heap, tree->root) > now_ms)
        return false;
    for (struct bzd_node *node = enter_root(place, tree); node != NULL;) {
        unsigned slot = 0;
        while (slot + 1 < node->head.count && bzd_node_children(node)[slot].due_ms > now_ms)
            slot++;
        node = enter_child(place, node, slot);
    }
    return true;
}

/* -- Searching an ordered tree ----------------------------------------------------------------------- */

/** Returns an item of a page, or the first item of a node's child. */
static inline struct bzd_slice item_of_block(const struct bzd_heap *heap, const void *block, unsigned index) {
    if ((((const struct bzd_head *)block)->flags & BZD_IS_NODE) != 0)
        return bzd_tree_first(heap, bzd_node_refs(block)[index]);
    return bzd_cell_bytes(heap, bzd_page_body(block, index), bzd_page_sizes(block)[index]);
}

/**
 * Prefetches the parts of a node's child that bzd_tree_first() usually reads. Besides the head, that is the
 * first reference of a node, or the first item of a page, which follows the sizes of 64 to 128 items.
 */
static inline void prefetch_child(const struct bzd_heap *heap, const struct bzd_node *node, unsigned slot) {
    const uint8_t *child = bzd_heap_at(heap, bzd_node_refs(node)[slot]);
    const bool child_is_node = node->head.size > 0;
    bzd_prefetch(child);
    if (child_is_node) {
        bzd_prefetch(child + sizeof *node + BZD_NODE_CHILDREN * sizeof *node->keys);
    } else {
        bzd_prefetch(child + BZD_PAGE_ITEMS / 2);
        bzd_prefetch(child + BZD_PAGE_ITEMS);
    }
}

static inline void prefetch_item(struct bzd_slice item) {
    const uint8_t *bytes = item.data;
    bzd_prefetch(bytes);
    bzd_prefetch(bytes + item.size / 2);
    bzd_prefetch(bytes + item.size - 1);
}

/**
 * Works like search_items() for a tree that is not in the cache. Each item is then several cache misses away,
 * and a binary search would wait for all of them in sequence. This search divides its range into six parts
 * instead, and loads the five items between them together.
 */
static __attribute__((noinline)) unsigned search_in_parts(const struct bzd_heap *heap, const void *block,
                                                          unsigned begin, unsigned end,
                                                          const struct bzd_bound *bound) {
    enum { PARTS = 6 }; /* Two steps are then enough for a node, and three for a page. */
    const bool is_node = (((const struct bzd_head *)block)->flags & BZD_IS_NODE) != 0;
    while (begin < end) {
        struct bzd_slice items[PARTS - 1];
        const unsigned stride = (end - begin) / PARTS + 1;
        unsigned low = 0, high = 0;
        for (unsigned i = begin + stride - 1; is_node && i < end; i += stride)
            prefetch_child(heap, block, i);
        for (unsigned i = begin + stride - 1; i < end; i += stride) {
            items[high] = item_of_block(heap, block, i);
            prefetch_item(items[high++]);
        }
        while (low < high) {
            const unsigned middle = (low + high) / 2;
            if (bound->is_before(bound, items[middle]))
                low = middle + 1;
            else
                high = middle;
        }
        begin += low * stride;
        if (end > begin + stride - 1)
            end = begin + stride - 1;
    }
    return begin;
}

/** Returns true for a tree that is large and is searched at random. The tree must not be empty. */
static __attribute__((noinline)) bool expects_cache_misses(const struct bzd_tree *tree) {
    const struct bzd_node *root =
        tree->shape->has_random_searches ? bzd_node_at(tree->home.heap, tree->root) : NULL;
    return root != NULL && root->bytes >= BZD_UNCACHED_TREE_BYTES;
}

/**
 * Returns the first index from `begin` in a page or a node whose item is not before a bound, or else `end`.
 * The keys are ignored.
 */
static __attribute__((noinline)) unsigned search_items(const struct bzd_tree *tree, const void *block,
                                                       unsigned begin, unsigned end,
                                                       const struct bzd_bound *bound) {
    if (expects_cache_misses(tree))
        return search_in_parts(tree->home.heap, block, begin, end, bound);
    while (begin < end) {
        const unsigned middle = (begin + end) / 2;
        if (bound->is_before(bound, item_of_block(tree->home.heap, block, middle)))
            begin = middle + 1;
        else
            end = middle;
    }
    return begin;
}

/** Returns the last child whose first item is before a bound, or else the first child. */
static unsigned last_before(const struct bzd_tree *tree, const struct bzd_node *node,
                            const struct bzd_bound *bound) {
    unsigned low = bzd_node_last_below(node, bound->key);
    /* Reading one key too many is safe, because the references follow the keys. */
    if (node->keys[low + 1] != bound->key)
        return low;
    const unsigned end =
        bound->key < UINT64_MAX ? bzd_node_last_below(node, bound->key + 1) + 1 : node->head.count;
    return search_items(tree, node, low + 1, end, bound) - 1;
}

/** Returns the total size of the bodies of `count` items. `count` must be a power of two. */
static inline size_t bytes_of_bodies(const uint8_t *sizes, unsigned count, bool has_blobs) {
    const uint64_t even = UINT64_C(0x00FF00FF00FF00FF);
    uint64_t sums = 0;
#if defined(__SSE2__)
    if (count >= 16 && !has_blobs) {
        __m128i halves = _mm_setzero_si128();
        for (const uint8_t *end = sizes + count; sizes < end; sizes += 16)
            halves = _mm_add_epi64(halves,
                                   _mm_sad_epu8(_mm_loadu_si128((const void *)sizes), _mm_setzero_si128()));
        return (size_t)_mm_cvtsi128_si32(halves) + (size_t)_mm_extract_epi16(halves, 4);
    }
#endif
    uint64_t word = count >= 8   ? bzd_load_u64(sizes)
                    : count == 4 ? bzd_load_u32(sizes)
                    : count == 2 ? bzd_load_u16(sizes)
                                 : *sizes;
    for (unsigned i = 8;; word = bzd_load_u64(sizes + i), i += 8) {
        if (has_blobs)
            word = bzd_body_sizes(word);
        sums += (word & even) + (word >> 8 & even);
        /* The empty statement prevents vectorization, which does not pay for such short loops. */
        __asm__("" : "+r"(sums));
        if (i >= count)
            return (size_t)(sums * UINT64_C(0x0001000100010001) >> 48);
    }
}

/**
 * Prefetches the beginnings of a page's blobs, because a binary search would miss the cache on each in
 * sequence.
 */
static __attribute__((noinline)) void prefetch_blobs(const struct bzd_heap *heap,
                                                     const struct bzd_page *page) {
    const uint8_t *sizes = bzd_page_sizes(page), *body = bzd_page_bodies(page);
    for (unsigned i = 0; i < page->head.count; body += bzd_body_size(sizes[i++]))
        if (sizes[i] == BZD_BLOB_MARK)
            bzd_prefetch(bzd_heap_head(heap, bzd_stub_ref(body)) + 1);
}

/** Moves to the beginning of the last page whose first item is before a bound, or else of the first page. */
static __attribute__((noinline)) void enter_page_of(struct bzd_place *place, const struct bzd_tree *tree,
                                                    const struct bzd_bound *bound) {
    for (struct bzd_node *node = enter_root(place, tree); node != NULL;)
        node = enter_child(place, node, last_before(tree, node, bound));
}

bool bzd_place_at_blob(struct bzd_place *place, const struct bzd_tree *tree, const struct bzd_bound *bound) {
    bzd_prefetch(bound->bytes.data);
    enter_page_of(place, tree, bound);
    const uint8_t *sizes = bzd_page_sizes(place->page), *body = place->body;
    for (unsigned i = 0; i < place->page->head.count; body += bzd_body_size(sizes[i++])) {
        const struct bzd_slice item = bzd_cell_bytes(place->heap, body, sizes[i]);
        if ((uintptr_t)bound->bytes.data - (uintptr_t)item.data < item.size) {
            place->index = i;
            place->body = body;
            return true;
        }
    }
    return false;
}

/**
 * Finds the deepest node on the path that has another child in the given direction. Returns that node's level
 * plus 1, or 0 if there is no such node.
 */
static unsigned depth_of_fork(const struct bzd_place *place, bool backwards) {
    unsigned depth = place->depth;
    while (depth > 0 && place->slots[depth - 1] == (backwards ? 0 : place->nodes[depth - 1]->head.count - 1))
        depth--;
    return depth;
}

/** Returns a key that no item in the page of a place exceeds. Only the last page of a tree has to be read. */
static inline uint64_t key_max_of(const struct bzd_place *place, const struct bzd_tree *tree) {
    const unsigned depth = depth_of_fork(place, false);
    if (depth > 0)
        return place->nodes[depth - 1]->keys[place->slots[depth - 1] + 1];
    const struct bzd_page *page = place->page;
    const uint8_t size = bzd_page_sizes(page)[page->head.count - 1];
    const uint8_t *body = page->bytes + page->head.size - bzd_body_size(size);
    return tree->shape->key(place->heap, bzd_cell_bytes(place->heap, body, size));
}

/**
 * Searches a page by interpolation. It guesses the position of a bound from the range of the page's keys, and
 * walks from there. Returns false if the bound is not near that position.
 */
static inline bool interpolate(struct bzd_place *place, const struct bzd_tree *tree,
                               const struct bzd_bound *bound, uint64_t key_max) {
    enum { STEPS_MAX = 12, STEPS_AT_END = 3, STEPS_FOR_TIE = 2 };
    const uint64_t key_min = place->nodes[place->depth - 1]->keys[place->slots[place->depth - 1]];
    if (bound->key < key_min || key_min == key_max)
        return false;
    const uint8_t *sizes = bzd_page_sizes(place->page);
    const unsigned count = place->page->head.count;
    /* Both differences are scaled to 24 bits, so that a 32-bit division is enough. */
    const int shift = __builtin_clzll(key_max - key_min);
    unsigned index = (uint32_t)((bound->key - key_min) << shift >> 40) * count /
                     ((uint32_t)((key_max - key_min) << shift >> 40) + 1);
    const uint8_t *body = bzd_page_body(place->page, index);
    unsigned low = 0, high = count;
    /* Give up sooner if the guess is at an end of the page. That happens if the keys have a large gap, and
     * the guess is then usually wrong. */
    for (int steps = index == 0 || index + 1 == count ? STEPS_AT_END : STEPS_MAX; steps > 0; steps--) {
        const struct bzd_slice item = bzd_cell_bytes(place->heap, body, sizes[index]);
        const uint64_t key = tree->shape->key(place->heap, item);
        steps -= key == bound->key ? STEPS_FOR_TIE : 0;
        if (key < bound->key || (key == bound->key && bound->is_before(bound, item))) {
            body += bzd_body_size(sizes[index]);
            low = ++index;
        } else if ((high = index) > low) {
            body -= bzd_body_size(sizes[--index]);
        }
        if (low == high) {
            place->index = index;
            place->body = body;
            return true;
        }
    }
    return false;
}

/** Moves from the beginning of a page to its first item that is not before a bound, or else to its end. */
static inline void bisect(struct bzd_place *place, const struct bzd_tree *tree,
                          const struct bzd_bound *bound) {
    const uint8_t *sizes = bzd_page_sizes(place->page);
    const uint8_t *body = place->body;
    const unsigned count = place->page->head.count;
    const bool has_blobs = (place->page->head.flags & BZD_HAS_BLOBS) != 0;
    unsigned index = 0;
    if (has_blobs && tree->shape->has_random_searches)
        prefetch_blobs(place->heap, place->page);
    /* The binary search advances in halving steps, so that it adds up only the sizes within each step. */
    for (unsigned step = 1u << (31 - __builtin_clz(count)); step > 0; step /= 2) {
        if (index + step > count)
            continue;
        const uint8_t *end = body + bytes_of_bodies(sizes + index, step, has_blobs);
        const uint8_t size = sizes[index + step - 1];
        const struct bzd_slice item = bzd_cell_bytes(place->heap, end - bzd_body_size(size), size);
        const uint64_t key = tree->shape->key(place->heap, item);
        /* The mask replaces a branch that would be mispredicted half of the time. */
        size_t mask = 0 - (size_t)(key < bound->key);
        if (key == bound->key)
            mask = 0 - (size_t)bound->is_before(bound, item);
        index += step & (unsigned)mask;
        body += (size_t)(end - body) & mask;
    }
    place->index = index;
    place->body = body;
}

/** Returns true if the page that a place has entered has blobs, and all its items have the key of a bound. */
static inline bool has_tied_blobs(const struct bzd_place *place, const struct bzd_tree *tree,
                                  const struct bzd_bound *bound, uint64_t key_max) {
    return bound->key == key_max && (place->page->head.flags & BZD_HAS_BLOBS) != 0 &&
           tree->shape->key(place->heap, bzd_place_item(place)) == key_max;
}

bool bzd_place_at_bound(struct bzd_place *place, const struct bzd_tree *tree, const struct bzd_bound *bound) {
    enter_page_of(place, tree, bound);
    if (place->page == NULL)
        return false;
    const unsigned count = place->page->head.count;
    const uint64_t key_max = key_max_of(place, tree);
    if (bound->key > key_max) { /* This is a shortcut for ascending keys, such as timestamps. */
        go_to(place, count);
        return false;
    }
    bzd_page_prefetch(place->page);
    if (has_tied_blobs(place, tree, bound, key_max) && expects_cache_misses(tree))
        go_to(place, search_in_parts(place->heap, place->page, 0, count, bound));
    else if (place->depth == 0 || !tree->shape->has_random_searches ||
             !interpolate(place, tree, bound, key_max))
        bisect(place, tree, bound);
    return place->index < count || bzd_place_turn_page(place, false);
}

/* This function is compiled for size, because the comparisons take most of its time anyway. */
__attribute__((cold)) uint64_t bzd_tree_count_before(const struct bzd_tree *tree,
                                                     const struct bzd_bound *bound) {
    struct bzd_place place;
    for (struct bzd_node *node = enter_root(&place, tree); node != NULL;)
        node = enter_child(&place, node, search_items(tree, node, 1, node->head.count, bound) - 1);
    if (place.page != NULL)
        place.index = search_items(tree, place.page, 0, place.page->head.count, bound);
    return bzd_place_rank(&place);
}

/* -- From a place ------------------------------------------------------------------------------------ */

uint64_t bzd_place_next_hash(const struct bzd_place *place) {
    unsigned depth = depth_of_fork(place, false);
    return depth > 0 ? place->nodes[depth - 1]->keys[place->slots[depth - 1] + 1] : 0;
}

uint64_t bzd_place_rank(const struct bzd_place *place) {
    uint32_t rank = place->index + place->intset_rank; /* A tree has fewer than 2^32 items. */
    for (unsigned level = 0; level < place->depth; level++)
        for (unsigned slot = 0; slot < place->slots[level]; slot++)
            rank += bzd_node_counts(place->nodes[level])[slot];
    return rank;
}

bool bzd_place_is_shared(const struct bzd_place *place) {
    /*
     * The check goes from the root down. A thread that copies a node increments the reference counts of the
     * children before it decrements that of the node, so a check from the bottom up could miss both.
     */
    for (unsigned level = 0; level < place->depth; level++)
        if (bzd_head_is_shared(&place->nodes[level]->head))
            return true;
    return bzd_head_is_shared(&place->page->head);
}

/** Goes to the beginning of the next page or of the previous one. Returns false if there is none. */
static bool enter_neighbour(struct bzd_place *place, bool backwards) {
    unsigned depth = depth_of_fork(place, backwards);
    if (depth == 0)
        return false;
    place->depth = depth - 1;
    struct bzd_node *node = place->nodes[depth - 1];
    unsigned slot = backwards ? place->slots[depth - 1] - 1u : place->slots[depth - 1] + 1u;
    while ((node = enter_child(place, node, slot)) != NULL)
        slot = backwards ? node->head.count - 1u : 0;
    return true;
}

bool bzd_place_turn_page(struct bzd_place *place, bool backwards) {
    if (bzd_page_is_intset(place->page))
        return go_to_integer(place, backwards ? place->intset_rank - 1 : place->intset_rank + 1);
    if (!enter_neighbour(place, backwards))
        return false;
    bzd_page_prefetch(place->page);
    if (backwards)
        go_to(place, place->page->head.count - 1u);
    return true;
}

bool bzd_place_find(struct bzd_place *place, const struct bzd_item *name, bool backwards, uint64_t *left) {
    const struct bzd_slice bytes = name->parts[1];
    const size_t size = name->parts[0].size + bytes.size;
    const uint8_t size_byte = size < BZD_BLOB_MARK ? (uint8_t)size : BZD_BLOB_MARK;
    /*
     * One byte is compared first, to reject most items quickly. It is the last byte of a text, because names
     * like `job:17` differ at their end, and the first byte of an encoded integer.
     */
    const bool has_probe = size - 1 < BZD_BLOB_MARK - 1 && bytes.size == size;
    const size_t probe = bzd_item_is_integer(bytes) ? 0 : size - 1;
    const uint8_t probed = has_probe ? ((const uint8_t *)bytes.data)[probe] : 0;
    do {
        const uint8_t *sizes = bzd_page_sizes(place->page), *body = place->body;
        const unsigned in_page = backwards ? place->index + 1 : place->page->head.count - place->index;
        const unsigned count = *left < in_page ? (unsigned)*left : in_page;
        for (unsigned seen = 1, i = place->index; seen <= count; seen++) {
            if ((sizes[i] == size_byte && (!has_probe || body[probe] == probed)) &&
                bzd_item_is_name(bzd_cell_bytes(place->heap, body, sizes[i]), name)) {
                place->index = i;
                place->body = body;
                *left -= seen;
                return true;
            }
            if (!backwards)
                body += bzd_body_size(sizes[i++]);
            else if (i > 0)
                body -= bzd_body_size(sizes[--i]);
        }
        *left -= count;
    } while (*left > 0 && bzd_place_turn_page(place, backwards));
    return false;
}

bool bzd_place_match(struct bzd_place *place, unsigned index, uint32_t hash) {
    for (const struct bzd_page *page; (page = place->page) != NULL; index = 0) {
        const uint8_t *tag = memchr(page->bytes + index, (uint8_t)hash, page->head.count - index);
        if (tag != NULL) {
            go_to(place, (unsigned)(tag - page->bytes));
            return true;
        }
        if (place->depth == 0 || !bzd_page_is_compact(page) || !enter_neighbour(place, true))
            break;
    }
    return false;
}
