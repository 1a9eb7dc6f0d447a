/**
 * @file
 * @brief A counted, copy-on-write B+tree of pairs. A pair is a code and the address of an entry, and sorts in
 * that order.
 *
 * A node with several owners never changes, so a thread that has retained a root can read the tree without a
 * lock. All other operations, including retaining and releasing, are for one thread at a time. The empty tree
 * is NULL. As an exception, several threads may change the leaves of a tree that shares no node, if each
 * thread *latches* the leaves that it reads or changes.
 */
#ifndef BZD_PAIRS_H
#define BZD_PAIRS_H

#include <stdbool.h>
#include <stdint.h>

#include <blitzdb/env.h>

struct bzd_pair {
    uint64_t code;
    const uint8_t *entry;
};

struct bzd_pairs;

/** Consecutive pairs in one leaf. */
struct bzd_pair_run {
    const struct bzd_pair *pairs;
    uint64_t rank; /**< the rank of the first pair */
    unsigned count;
};

uint64_t bzd_pairs_count(const struct bzd_pairs *root);
/** Returns the number of pairs that have a smaller code. */
uint64_t bzd_pairs_rank(const struct bzd_pairs *root, uint64_t code);
/** Returns the number of pairs in a run that have a smaller code. */
unsigned bzd_pair_run_below(const struct bzd_pair_run *run, uint64_t code);
/** Returns the run that begins with the first pair whose code is at least `code`. The run is empty if there
 * is no such pair. */
struct bzd_pair_run bzd_pairs_seek(const struct bzd_pairs *root, uint64_t code);
/** Returns the whole leaf that contains `rank`, which must be below the count. It prefetches the next
 * leaf. */
struct bzd_pair_run bzd_pairs_run(const struct bzd_pairs *root, uint64_t rank);

enum { BZD_PAIRS_DEPTH_MAX = 12 };

/** A pair, with the slots that an earlier search for it has visited. The slots are only a hint, and may be
 * wrong or zero. */
struct bzd_pair_path {
    struct bzd_pair pair;
    const struct bzd_pairs *node; /**< the node that is being prefetched */
    uint8_t depth;
    uint8_t slots[BZD_PAIRS_DEPTH_MAX];
};

/**
 * Descends one level from `path->node`, which the caller first sets to the root, and prefetches the child.
 * Returns NULL at an inner node. At a leaf, it returns the pair at or next to the searched position.
 */
const struct bzd_pair *bzd_pairs_prefetch(struct bzd_pair_path *path);

/**
 * Looks up `path->pair`, and returns its entry if the tree has that pair. Otherwise it returns the entry of
 * any pair with the same code, or NULL if there is none.
 */
const uint8_t *bzd_pairs_find_code(const struct bzd_pairs *root, const struct bzd_pair_path *path);

static inline bool bzd_pairs_has(const struct bzd_pairs *root, struct bzd_pair pair) {
    return bzd_pairs_find_code(root, &(struct bzd_pair_path){.pair = pair}) == pair.entry;
}

/** The allocator and the memory account of a set of trees. */
struct bzd_pair_memory {
    const blitzdb_env *env;
    uint64_t bytes; /**< the net bytes that changes have allocated, without copies of shared nodes */
};

/**
 * Adds or removes a pair. Adding an existing pair or removing a missing pair does nothing. If memory runs
 * out, it returns false, and the set of pairs is unchanged.
 */
bool bzd_pairs_change(struct bzd_pairs **root, struct bzd_pair_memory *memory,
                      const struct bzd_pair_path *path, bool adds);

/** Works like bzd_pairs_prefetch(), but reads no leaf. Returns false if the path is at a leaf already. */
bool bzd_pairs_approach_leaf(struct bzd_pair_path *path);
/** Returns the latch of the leaf that a path has reached. */
_Atomic bool *bzd_pairs_latch_of(const struct bzd_pair_path *path);
/** Returns true if a latched leaf can gain and lose this many pairs without being split, merged or freed. */
bool bzd_pairs_leaf_allows(const struct bzd_pair_path *path, unsigned additions, unsigned removals);
/** Works like bzd_pairs_find_code() within a latched leaf. Returns false if another leaf has to be read. */
bool bzd_pairs_find_code_in_leaf(const struct bzd_pair_path *path, const uint8_t **entry_out);
/** Adds or removes a pair in a latched leaf that allows it, and updates the counts above it atomically. */
void bzd_pairs_change_in_leaf(struct bzd_pairs *root, const struct bzd_pair_path *path, bool adds);

/** Adds an owner to a tree, and returns its root. */
struct bzd_pairs *bzd_pairs_retain(struct bzd_pairs *root);
void bzd_pairs_release(struct bzd_pairs *root, const blitzdb_env *env);
/**
 * Frees the last few leaves of a tree whose nodes have no other owner. Returns the root, or NULL if nothing
 * is left. The remaining tree is not valid, and may only be freed.
 */
struct bzd_pairs *bzd_pairs_free_step(struct bzd_pairs *root, const blitzdb_env *env);

#endif
