/**
 * @file
 * @brief A set of pairs, each a code and the address of an entry, in this order: a counted B+tree.
 *
 * A node with several owners never changes, so whoever has retained a root reads without a lock. Everything
 * else, retaining and releasing too, is for one thread at a time. The empty tree is NULL.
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

/** Pairs that stand side by side. */
struct bzd_pair_run {
    const struct bzd_pair *pairs;
    uint64_t rank; /**< of the first */
    unsigned count;
};

uint64_t bzd_pairs_count(const struct bzd_pairs *root);
/** How many have a smaller code. */
uint64_t bzd_pairs_rank(const struct bzd_pairs *root, uint64_t code);
/** The same in a run. */
unsigned bzd_pair_run_below(const struct bzd_pair_run *run, uint64_t code);
/** A run from the first pair on that has no smaller code; empty if there is none. */
struct bzd_pair_run bzd_pairs_seek(const struct bzd_pairs *root, uint64_t code);
/** The whole run that a rank below the count is in. Starts loading the next. */
struct bzd_pair_run bzd_pairs_run(const struct bzd_pairs *root, uint64_t rank);

enum { BZD_PAIRS_DEPTH_MAX = 12 };

/** A pair, and where it was sought before: that is tried first, and may be wrong or zeroed. */
struct bzd_pair_way {
    struct bzd_pair pair;
    const struct bzd_pairs *node; /**< that is being loaded */
    uint8_t depth;
    uint8_t slots[BZD_PAIRS_DEPTH_MAX];
};

/** Goes on from its node, the root at first, and starts loading the next. Returns the pair beside which it
 * ends in a leaf, and until then NULL. */
const struct bzd_pair *bzd_pairs_load_ahead(struct bzd_pair_way *way);

/** The entry of a pair if it is there, or else of any with its code; NULL: there is none. */
const uint8_t *bzd_pairs_kin(const struct bzd_pairs *root, const struct bzd_pair_way *way);

static inline bool bzd_pairs_has(const struct bzd_pairs *root, struct bzd_pair pair) {
    return bzd_pairs_kin(root, &(struct bzd_pair_way){.pair = pair}) == pair.entry;
}

/** Where the nodes of some trees come from. */
struct bzd_pair_memory {
    const blitzdb_env *env;
    uint64_t bytes; /**< by which changes have made them grow; copies of shared nodes do not count */
};

/** Adds a pair or removes it, unless that is so already. False: no memory, and the set is as it was. */
bool bzd_pairs_change(struct bzd_pairs **root, struct bzd_pair_memory *memory, const struct bzd_pair_way *way,
                      bool adds);

/** Returns the root. */
struct bzd_pairs *bzd_pairs_retain(struct bzd_pairs *root);
void bzd_pairs_release(struct bzd_pairs *root, const blitzdb_env *env);
/** Frees the last few leaves of a tree whose nodes have no other owner. Returns the root, or NULL if nothing
 * is left. What is left can only be freed. */
struct bzd_pairs *bzd_pairs_free_piece(struct bzd_pairs *root, const blitzdb_env *env);

#endif
