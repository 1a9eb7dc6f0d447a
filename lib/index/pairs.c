/**
 * A change splits or refills nodes on its way down. Each such step leaves a valid tree, so the change can
 * stop at any step if memory runs out.
 */
#include "index/pairs.h"

#include "base/alloc.h"
#include "base/bytes.h"
#include "base/prefetch.h"

enum {
    WIDTH = 63,
    WIDTH_MIN = 26,
    /*
     * A full node moves pairs to a sibling that has this many free slots, instead of splitting. That keeps
     * nodes more than four fifths full.
     */
    ROOM_MIN = 6,
};

struct branches {
    struct bzd_pairs *children[WIDTH];
    uint64_t counts[WIDTH];
};

struct bzd_pairs {
    uint32_t owners;
    uint16_t count;
    bool is_leaf;
    _Atomic bool is_latched;
    /** In an inner node, these are the lower bounds of the children. The first pair of the leftmost node is
     * meaningless. */
    struct bzd_pair pairs[WIDTH];
    struct branches below[]; /**< one item in an inner node, none in a leaf */
};

static size_t size_of_node(bool is_leaf) {
    return sizeof(struct bzd_pairs) + (is_leaf ? 0 : sizeof(struct branches));
}

static inline bool is_after(struct bzd_pair a, struct bzd_pair b) {
#ifdef __SIZEOF_INT128__
    return ((__uint128_t)a.code << 64 | (uintptr_t)a.entry) >
           ((__uint128_t)b.code << 64 | (uintptr_t)b.entry);
#else
    return a.code != b.code ? a.code > b.code : (uintptr_t)a.entry > (uintptr_t)b.entry;
#endif
}

/** Returns the last slot that does not sort after `pair`, or else the first slot. The binary search is
 * branchless. */
static unsigned slot_of(const struct bzd_pairs *node, struct bzd_pair pair) {
    const struct bzd_pair *at = node->pairs;
    for (size_t count = node->count; count > 1; count -= count / 2)
        at = is_after(at[count / 2], pair) ? at : at + count / 2;
    return (unsigned)(at - node->pairs);
}

static unsigned slot_on_path(const struct bzd_pairs *node, const struct bzd_pair_path *path, unsigned depth) {
    const unsigned slot = path->slots[depth];
    bool holds = slot < node->count && (slot == 0 || !is_after(node->pairs[slot], path->pair)) &&
                 (slot + 1 == node->count || is_after(node->pairs[slot + 1], path->pair));
    return holds ? slot : slot_of(node, path->pair);
}

static inline __attribute__((always_inline)) void prefetch_pairs(const struct bzd_pairs *node) {
#pragma GCC unroll 16
    for (unsigned i = 2; i < WIDTH; i += 4)
        bzd_prefetch_outer(&node->pairs[i]);
}

static uint64_t count_before(const struct bzd_pairs *node, unsigned slot) {
    uint64_t count = 0;
    while (slot > 0)
        count += node->below->counts[--slot];
    return count;
}

uint64_t bzd_pairs_count(const struct bzd_pairs *root) {
    if (root == NULL)
        return 0;
    return root->is_leaf ? root->count : count_before(root, root->count);
}

const uint8_t *bzd_pairs_find_code(const struct bzd_pairs *root, const struct bzd_pair_path *path) {
    const struct bzd_pair pair = path->pair;
    const struct bzd_pairs *node = root;
    unsigned depth = 0;
    if (root == NULL)
        return NULL;
    while (!node->is_leaf)
        node = node->below->children[slot_on_path(node, path, depth++)];
    const unsigned slot = slot_on_path(node, path, depth);
    const struct bzd_pair *near = &node->pairs[slot];
    if (near->code < pair.code && slot + 1 < node->count) {
        near++;
    } else if (near->code != pair.code) { /* Pairs with this code may be in a neighbouring leaf. */
        const struct bzd_pair_run run = bzd_pairs_seek(root, pair.code);
        near = run.count > 0 ? run.pairs : near;
    }
    return near->code == pair.code ? near->entry : NULL;
}

unsigned bzd_pair_run_below(const struct bzd_pair_run *run, uint64_t code) {
    unsigned slot = 0;
    for (unsigned count = run->count; count > 1; count -= count / 2)
        slot += run->pairs[slot + count / 2].code < code ? count / 2 : 0;
    return slot + (run->count > 0 && run->pairs[slot].code < code);
}

/** Finds the first pair whose code is at least `code`. The run may be the empty end of a leaf. */
static struct bzd_pair_run find_code(const struct bzd_pairs *root, uint64_t code) {
    uint64_t rank = 0;
    for (const struct bzd_pairs *node = root; node != NULL;) {
        const unsigned first = !node->is_leaf;
        for (size_t at = 0; !node->is_leaf && at < sizeof *node->below; at += 64)
            bzd_prefetch((const char *)node->below + at);
        const unsigned slot =
            bzd_pair_run_below(&(struct bzd_pair_run){node->pairs + first, 0, node->count - first}, code);
        if (node->is_leaf)
            return (struct bzd_pair_run){node->pairs + slot, rank + slot, node->count - slot};
        bzd_prefetch(node->below->children[slot]);
        prefetch_pairs(node->below->children[slot]);
        rank += count_before(node, slot);
        node = node->below->children[slot];
    }
    return (struct bzd_pair_run){0};
}

uint64_t bzd_pairs_rank(const struct bzd_pairs *root, uint64_t code) {
    return find_code(root, code).rank;
}

struct bzd_pair_run bzd_pairs_seek(const struct bzd_pairs *root, uint64_t code) {
    const struct bzd_pair_run run = find_code(root, code);
    return run.count == 0 && run.rank < bzd_pairs_count(root) ? bzd_pairs_run(root, run.rank) : run;
}

struct bzd_pair_run bzd_pairs_run(const struct bzd_pairs *root, uint64_t rank) {
    const struct bzd_pairs *next = root;
    uint64_t left = rank;
    while (!root->is_leaf) {
        unsigned slot = 0;
        while (left >= root->below->counts[slot])
            left -= root->below->counts[slot++];
        next = root->below->children[slot + (slot + 1 < root->count)];
        root = root->below->children[slot];
    }
    prefetch_pairs(next);
    return (struct bzd_pair_run){root->pairs, rank - left, root->count};
}

struct bzd_pairs *bzd_pairs_retain(struct bzd_pairs *root) {
    if (root != NULL)
        root->owners++;
    return root;
}

void bzd_pairs_release(struct bzd_pairs *root, const blitzdb_env *env) {
    if (root == NULL || --root->owners > 0)
        return;
    for (unsigned i = 0; !root->is_leaf && i < root->count; i++)
        bzd_pairs_release(root->below->children[i], env);
    bzd_free(env, root);
}

__attribute__((cold)) struct bzd_pairs *bzd_pairs_free_step(struct bzd_pairs *root, const blitzdb_env *env) {
    if (!root->is_leaf && !root->below->children[0]->is_leaf) {
        if (bzd_pairs_free_step(root->below->children[root->count - 1], env) == NULL)
            root->count--;
        if (root->count > 0)
            return root;
    }
    bzd_pairs_release(root, env);
    return NULL;
}

static __attribute__((cold)) struct bzd_pairs *create_node(struct bzd_pair_memory *memory, bool is_leaf) {
    struct bzd_pairs *node = bzd_alloc_zeroed(memory->env, size_of_node(is_leaf));
    if (node == NULL)
        return NULL;
    node->owners = 1;
    node->is_leaf = is_leaf;
    memory->bytes += size_of_node(is_leaf);
    return node;
}

static void destroy_node(struct bzd_pair_memory *memory, struct bzd_pairs *node) {
    memory->bytes -= size_of_node(node->is_leaf);
    bzd_free(memory->env, node);
}

static __attribute__((cold)) bool copy_shared(struct bzd_pairs **link, const blitzdb_env *env) {
    struct bzd_pairs *node = *link, *copy = bzd_alloc(env, size_of_node(node->is_leaf));
    if (copy == NULL)
        return false;
    *link = memcpy(copy, node, size_of_node(node->is_leaf));
    copy->owners = 1;
    node->owners--;
    for (unsigned i = 0; !node->is_leaf && i < node->count; i++)
        node->below->children[i]->owners++;
    return true;
}

/** Makes `link` the only owner of its node, by copying the node if it is shared. */
static inline bool own(struct bzd_pairs **link, const struct bzd_pair_memory *memory) {
    return (*link)->owners == 1 || copy_shared(link, memory->env);
}

static void move_slots(struct bzd_pairs *to, unsigned at, const struct bzd_pairs *from, unsigned begin,
                       size_t count) {
    memmove(to->pairs + at, from->pairs + begin, count * sizeof *to->pairs);
    if (to->is_leaf)
        return;
    memmove(to->below->children + at, from->below->children + begin, count * sizeof(struct bzd_pairs *));
    memmove(to->below->counts + at, from->below->counts + begin, count * sizeof(uint64_t));
}

/** Moves the slots from `begin` onward so that they start at `at`, which opens or closes a gap. */
static void shift(struct bzd_pairs *node, unsigned begin, unsigned at) {
    move_slots(node, at, node, begin, node->count - begin);
    node->count = (uint16_t)(node->count + at - begin);
}

/** Distributes the slots evenly between a child and its right sibling. With `may_merge`, the two are merged
 * if they fit in one node. */
static __attribute__((cold)) bool rebalance(struct bzd_pairs *node, unsigned slot,
                                            struct bzd_pair_memory *memory, bool may_merge) {
    struct bzd_pairs **links = node->below->children + slot;
    if (!own(links, memory) || !own(links + 1, memory))
        return false;
    struct bzd_pairs *left = links[0], *right = links[1];
    unsigned has = left->count, sum = has + right->count;
    unsigned gets = may_merge && sum <= WIDTH - ROOM_MIN ? sum : sum / 2;
    if (gets > has) {
        move_slots(left, has, right, 0, gets - has);
        shift(right, gets - has, 0);
    } else {
        shift(right, 0, has - gets);
        move_slots(right, 0, left, gets, has - gets);
    }
    left->count = (uint16_t)gets;
    node->below->counts[slot] = bzd_pairs_count(left);
    node->below->counts[slot + 1] = bzd_pairs_count(right);
    node->pairs[slot + 1] = right->pairs[0];
    if (gets == sum) {
        shift(node, slot + 2, slot + 1);
        destroy_node(memory, right);
    }
    return true;
}

/** Makes room in a full child that has no other owner. */
static __attribute__((cold)) bool make_room(struct bzd_pairs *node, unsigned slot,
                                            struct bzd_pair_memory *memory) {
    struct bzd_pairs **children = node->below->children;
    if (slot > 0 && children[slot - 1]->count <= WIDTH - ROOM_MIN)
        return rebalance(node, slot - 1, memory, false);
    if (slot + 1 == node->count || children[slot + 1]->count > WIDTH - ROOM_MIN) {
        struct bzd_pairs *next = create_node(memory, children[slot]->is_leaf);
        if (next == NULL)
            return false;
        shift(node, slot + 1, slot + 2);
        children[slot + 1] = next;
    }
    return rebalance(node, slot, memory, false);
}

/** Adds the pair to a leaf or removes it, and returns the change of the count. */
static int change_leaf(struct bzd_pairs *leaf, unsigned slot, struct bzd_pair pair, bool adds) {
    if (adds == (leaf->pairs[slot].code == pair.code && leaf->pairs[slot].entry == pair.entry))
        return 0;
    if (!adds) {
        shift(leaf, slot + 1, slot);
        return -1;
    }
    slot += leaf->count > 0 && is_after(pair, leaf->pairs[slot]);
    shift(leaf, slot, slot + 1);
    leaf->pairs[slot] = pair;
    return 1;
}

static bool descend(struct bzd_pairs *node, struct bzd_pair_memory *memory, const struct bzd_pair_path *path,
                    bool adds) {
    uint64_t *counts[BZD_PAIRS_DEPTH_MAX];
    unsigned depth = 0;
    while (!node->is_leaf) {
        unsigned slot = slot_on_path(node, path, depth);
        struct bzd_pairs **children = node->below->children;
        if (!own(children + slot, memory))
            return false;
        if (adds ? children[slot]->count == WIDTH : children[slot]->count <= WIDTH_MIN) {
            if (!(adds ? make_room(node, slot, memory) : rebalance(node, slot - (slot > 0), memory, true)))
                return false;
            slot = slot_of(node, path->pair);
        }
        counts[depth++] = node->below->counts + slot;
        node = children[slot];
    }
    for (int difference = change_leaf(node, slot_on_path(node, path, depth), path->pair, adds); depth > 0;)
        *counts[--depth] += (uint64_t)difference;
    return true;
}

const struct bzd_pair *bzd_pairs_prefetch(struct bzd_pair_path *path) {
    const struct bzd_pairs *node = path->node;
    const unsigned slot = slot_of(node, path->pair);
    path->slots[path->depth++] = (uint8_t)slot;
    path->node = node->is_leaf ? NULL : node->below->children[slot];
    if (node->is_leaf)
        return &node->pairs[slot];
    bzd_prefetch(node->below->counts + slot);
    bzd_prefetch(path->node);
    prefetch_pairs(path->node);
    return NULL;
}

bool bzd_pairs_change(struct bzd_pairs **root, struct bzd_pair_memory *memory,
                      const struct bzd_pair_path *path, bool adds) {
    if (adds && (*root == NULL || (*root)->count == WIDTH)) {
        struct bzd_pairs *above = create_node(memory, *root == NULL);
        if (above == NULL)
            return false;
        if (*root != NULL)
            above->below->children[above->count++] = *root;
        *root = above;
    }
    if (*root == NULL)
        return true;
    bool is_done = own(root, memory) && descend(*root, memory, path, adds);
    struct bzd_pairs *top = *root;
    if (top->count == (top->is_leaf ? 0 : 1)) {
        *root = top->is_leaf ? NULL : top->below->children[0];
        destroy_node(memory, top);
    }
    return is_done;
}

bool bzd_pairs_approach_leaf(struct bzd_pair_path *path) {
    return !path->node->is_leaf && bzd_pairs_prefetch(path) == NULL;
}

static struct bzd_pairs *leaf_of(const struct bzd_pair_path *path) {
    return (struct bzd_pairs *)(uintptr_t)path->node;
}

_Atomic bool *bzd_pairs_latch_of(const struct bzd_pair_path *path) {
    return &leaf_of(path)->is_latched;
}

bool bzd_pairs_leaf_allows(const struct bzd_pair_path *path, unsigned additions, unsigned removals) {
    const unsigned count = path->node->count, count_min = path->depth > 0 ? WIDTH_MIN : 1;
    return count + additions <= WIDTH && count >= count_min + removals;
}

bool bzd_pairs_find_code_in_leaf(const struct bzd_pair_path *path, const uint8_t **entry_out) {
    const struct bzd_pairs *leaf = path->node;
    const uint64_t code = path->pair.code;
    const unsigned slot = bzd_pair_run_below(&(struct bzd_pair_run){leaf->pairs, 0, leaf->count}, code);
    *entry_out = slot < leaf->count && leaf->pairs[slot].code == code ? leaf->pairs[slot].entry : NULL;
    return *entry_out != NULL || (slot > 0 && slot < leaf->count);
}

void bzd_pairs_change_in_leaf(struct bzd_pairs *root, const struct bzd_pair_path *path, bool adds) {
    const int difference = change_leaf(leaf_of(path), slot_of(path->node, path->pair), path->pair, adds);
    for (unsigned depth = 0; depth < path->depth; root = root->below->children[path->slots[depth++]])
        __atomic_fetch_add(&root->below->counts[path->slots[depth]], (uint64_t)difference, __ATOMIC_RELAXED);
}
