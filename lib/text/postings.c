#include "text/postings.h"

#include "base/prefetch.h"

enum { WIDTH = BZD_TEXT_NODE_WIDTH, HEAD_SIZE = 16, PREFETCHED_BYTES = 768 };

/** The first key and the posting count of a child, which an inner node stores. */
struct summary {
    uint64_t head[2], posting; /* the `head` and `posting` of the child's first key */
    uint64_t count;            /* the number of postings without BZD_POSTING_REPEATS */
};

struct inner {
    struct bzd_text_branch branch;
    struct summary of[WIDTH];
};

static struct summary *summaries_of(const struct bzd_text_node *node) {
    return ((struct inner *)(uintptr_t)node)->of;
}

static struct bzd_posting_run first_run(const struct bzd_text_node *node) {
    while (node->height > 0)
        node = bzd_text_node_children(node)[0];
    return bzd_leaf_first(node);
}

/**
 * Returns true if the first key of a child sorts after a key. For a word shorter than 16 bytes, the
 * comparison is branch-free.
 */
static __attribute__((noinline)) bool begins_after(const struct bzd_text_node *node, size_t slot,
                                                   const struct bzd_posting_key *key) {
    const struct summary *child = &summaries_of(node)[slot];
    bool is_after = child->posting > key->posting;
    if (key->word.size >= HEAD_SIZE && child->head[0] == key->head[0] && child->head[1] == key->head[1]) {
        const int order = bzd_slice_compare(first_run(bzd_text_node_children(node)[slot]).word, key->word);
        return order != 0 ? order > 0 : is_after;
    }
    is_after = (child->head[1] > key->head[1]) | ((child->head[1] == key->head[1]) & is_after);
    return (child->head[0] > key->head[0]) | ((child->head[0] == key->head[0]) & is_after);
}

/**
 * Returns the index of the last child whose first key is not after `key`, or 0 if there is none. If that
 * child is a leaf, it is prefetched.
 */
static unsigned slot_of(const struct bzd_text_node *node, const struct bzd_posting_key *key) {
    size_t slot = 0;
    for (size_t count = node->count; count > 1; count -= count / 2)
        slot += count / 2 & ((size_t)begins_after(node, slot + count / 2, key) - 1);
    /* A leaf is scanned from its beginning, and the address of each run depends on the previous run, so the
     * cache misses would not overlap without prefetching. */
    for (size_t at = 0; node->height == 1 && at < PREFETCHED_BYTES; at += 64)
        bzd_prefetch((const char *)bzd_text_node_children(node)[slot] + at);
    return (unsigned)slot;
}

bool bzd_postings_seek(const struct bzd_text_node *root, struct bzd_slice word, uint64_t posting,
                       struct bzd_posting_run *run_out) {
    const struct bzd_posting_key key = bzd_posting_key(word, posting);
    const struct bzd_text_node *node = root, *next = NULL;
    if (root == NULL)
        return false;
    while (node->height > 0) {
        const unsigned slot = slot_of(node, &key);
        next = slot + 1 < node->count ? bzd_text_node_children(node)[slot + 1] : next;
        node = bzd_text_node_children(node)[slot];
    }
    if (bzd_leaf_seek(node, &key, run_out))
        return true;
    if (next != NULL)
        *run_out = first_run(next);
    return next != NULL;
}

bool bzd_postings_next_run(const struct bzd_text_node *root, struct bzd_posting_run *run) {
    return bzd_leaf_next(run) || bzd_postings_seek(root, run->word, (run->upper | run->end[-1]) + 1, run);
}

bool bzd_postings_next_word(const struct bzd_text_node *root, struct bzd_posting_run *run) {
    const struct bzd_slice word = run->word;
    while (bzd_leaf_next(run))
        if (!bzd_slice_equal(run->word, word))
            return true;
    return bzd_postings_seek(root, word, BZD_POSTING_END, run);
}

static uint64_t count_before(const struct bzd_text_node *node, unsigned slot) {
    uint64_t count = 0;
    while (slot > 0)
        count += summaries_of(node)[--slot].count;
    return count;
}

static uint64_t rank_of(const struct bzd_text_node *node, struct bzd_slice word, uint64_t posting) {
    const struct bzd_posting_key key = bzd_posting_key(word, posting);
    uint64_t rank = 0;
    while (node->height > 0) {
        const unsigned slot = slot_of(node, &key);
        rank += count_before(node, slot);
        node = bzd_text_node_children(node)[slot];
    }
    return rank + bzd_leaf_rank(node, &key);
}

uint64_t bzd_postings_count(const struct bzd_text_node *root, const struct bzd_posting_run *first) {
    struct bzd_posting_run run = *first;
    uint64_t count = 0;
    while (bzd_slice_equal(run.word, first->word)) {
        for (; run.at < run.end; run.at++)
            count += (*run.at & BZD_POSTING_REPEATS) == 0;
        if (!bzd_leaf_next(&run))
            return rank_of(root, first->word, BZD_POSTING_END) - rank_of(root, first->word, 0);
    }
    return count;
}

/* ---- Changes ---- */

/** Copies the first key of a child into its summary. */
static void note_first(struct bzd_text_node *node, unsigned slot) {
    const struct bzd_text_node *child = bzd_text_node_children(node)[slot];
    struct summary *summary = &summaries_of(node)[slot];
    if (child->height > 0) {
        memcpy(summary, summaries_of(child), offsetof(struct summary, count));
        return;
    }
    const struct bzd_posting_run run = bzd_leaf_first(child);
    const struct bzd_posting_key key = bzd_posting_key(run.word, run.upper | *run.at);
    *summary = (struct summary){{key.head[0], key.head[1]}, key.posting, summary->count};
}

static __attribute__((cold)) void summarize(struct bzd_text_node *node, unsigned slot) {
    const struct bzd_text_node *child = bzd_text_node_children(node)[slot];
    summaries_of(node)[slot].count =
        child->height > 0 ? count_before(child, child->count) : bzd_leaf_rank(child, NULL);
    note_first(node, slot);
}

/** Moves the children of `from`, from `begin` to the last, so that they follow the first `at` children of
 * `to`. */
static __attribute__((cold)) void move_children(struct bzd_text_node *to, unsigned at,
                                                struct bzd_text_node *from, unsigned begin) {
    const size_t count = from->count - begin;
    memmove(bzd_text_node_children(to) + at, bzd_text_node_children(from) + begin,
            count * sizeof(struct bzd_text_node *));
    memmove(summaries_of(to) + at, summaries_of(from) + begin, count * sizeof(struct summary));
    from->count = (uint8_t)begin;
    to->count = (uint8_t)(at + count);
}

static bool is_full(const struct bzd_text_node *node, struct bzd_slice word) {
    return node->height > 0 ? node->count == WIDTH : bzd_leaf_is_full(node, word);
}

/** Splits a child, which must not be shared. Returns false if there is no memory. */
static __attribute__((cold)) bool split(struct bzd_text_node *node, unsigned slot,
                                        struct bzd_text_memory *memory) {
    struct bzd_text_node **children = bzd_text_node_children(node);
    struct bzd_text_node *right = node->height > 1
                                      ? bzd_text_node_create(memory, sizeof(struct inner), node->height - 1u)
                                      : bzd_leaf_split(children + slot, memory);
    if (right == NULL)
        return false;
    if (node->height > 1)
        move_children(right, 0, children[slot], WIDTH / 2);
    move_children(node, slot + 2, node, slot + 1);
    children[slot + 1] = right;
    summarize(node, slot);
    summarize(node, slot + 1);
    return true;
}

static __attribute__((cold)) void drop_child(struct bzd_text_node *node, unsigned slot,
                                             struct bzd_text_memory *memory) {
    bzd_text_node_destroy(memory, bzd_text_node_children(node)[slot]);
    move_children(node, slot, node, slot + 1);
}

/** Merges a child with the next one if both are small. If memory runs out, they are not merged. */
static __attribute__((cold)) void merge(struct bzd_text_node *node, unsigned slot,
                                        struct bzd_text_memory *memory) {
    struct bzd_text_node **pair = bzd_text_node_children(node) + slot;
    const bool are_small = node->height > 1 ? pair[0]->count + pair[1]->count <= WIDTH * 2 / 3
                                            : bzd_leaf_can_merge(pair[0], pair[1]);
    if (!are_small || !bzd_text_node_own(memory, pair) || !bzd_text_node_own(memory, pair + 1))
        return;
    if (node->height > 1)
        move_children(pair[0], pair[0]->count, pair[1], 0);
    else if (!bzd_leaf_append(pair, memory, pair[1]))
        return;
    summaries_of(node)[slot].count += summaries_of(node)[slot + 1].count;
    drop_child(node, slot + 1, memory);
}

/** Repairs a node after a posting was removed from one of its children. */
static void shrink(struct bzd_text_node *node, unsigned slot, struct bzd_text_memory *memory) {
    const unsigned left = bzd_text_node_children(node)[slot]->count;
    if (left == 0) {
        drop_child(node, slot, memory);
        return;
    }
    note_first(node, slot);
    if (node->count > 1 && left < (node->height > 1 ? WIDTH / 3 : WIDTH))
        merge(node, slot - (slot > 0), memory);
}

/**
 * Adds or removes a posting in a subtree. The subtree's root must not be shared, and must not be full if the
 * posting is added.
 */
static enum bzd_posting_outcome change(struct bzd_text_node **link, struct bzd_text_memory *memory,
                                       const struct bzd_posting_key *key, bool adds) {
    struct bzd_text_node *node = *link;
    if (node->height == 0)
        return adds ? bzd_leaf_add(link, memory, key) : bzd_leaf_remove(link, memory, key);
    struct bzd_text_node **children = bzd_text_node_children(node);
    unsigned slot = slot_of(node, key);
    if (!bzd_text_node_own(memory, children + slot))
        return BZD_POSTING_NO_MEMORY;
    if (adds && is_full(children[slot], key->word)) {
        if (!split(node, slot, memory))
            return BZD_POSTING_NO_MEMORY;
        slot += !begins_after(node, slot + 1, key);
    }
    const enum bzd_posting_outcome outcome = change(children + slot, memory, key, adds);
    if (outcome < BZD_POSTING_CHANGED)
        return outcome;
    if ((key->posting & BZD_POSTING_REPEATS) == 0)
        summaries_of(node)[slot].count += adds ? 1 : UINT64_MAX;
    if (!adds)
        shrink(node, slot, memory);
    else if (slot == 0) /* Only in slot 0 can a new key sort before the child's first key. */
        note_first(node, slot);
    return outcome;
}

/** Makes sure that the tree has a root that is not full. */
static bool make_room(struct bzd_text_node **root, struct bzd_text_memory *memory, struct bzd_slice word) {
    if (*root == NULL)
        return (*root = bzd_text_node_create(memory, sizeof **root, 0)) != NULL;
    if (!is_full(*root, word))
        return true;
    struct bzd_text_node *above = bzd_text_node_create(memory, sizeof(struct inner), (*root)->height + 1u);
    if (above == NULL)
        return false;
    bzd_text_node_children(above)[above->count++] = *root;
    *root = above;
    return true; /* change() then splits the old root, which fills in the summaries. */
}

enum bzd_posting_outcome bzd_postings_change(struct bzd_text_node **root, struct bzd_text_memory *memory,
                                             struct bzd_slice word, uint64_t posting, bool adds) {
    const struct bzd_posting_key key = bzd_posting_key(word, posting);
    if (!adds && *root == NULL)
        return BZD_POSTING_UNCHANGED;
    if ((adds && !make_room(root, memory, word)) || !bzd_text_node_own(memory, root))
        return BZD_POSTING_NO_MEMORY;
    const enum bzd_posting_outcome outcome = change(root, memory, &key, adds);
    struct bzd_text_node *top = *root;
    if (top->count == 0 || (top->height > 0 && top->count == 1)) {
        *root = top->count > 0 ? bzd_text_node_children(top)[0] : NULL;
        bzd_text_node_destroy(memory, top);
    }
    return outcome;
}
