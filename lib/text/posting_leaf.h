/**
 * @file
 * @brief Postings, and the leaves of the tree that holds them (postings.h).
 *
 * A *posting* says how often a word occurs in one field of one document. It is a number, so that the postings
 * of a word sort by document:
 *
 *     | document, 32 bits | field, 6 bits | an earlier field has the word too, 1 bit | frequency, 8 bits |
 *
 * A leaf is a sorted sequence of *runs*. A run holds postings of one word that have the same upper 32 bits.
 * Those bits are stored once, so each posting takes four bytes, and a rare word costs little more than its
 * letters:
 *
 *     | sizes and upper half | the word, padded with zeros | the lower half of each posting |
 *
 * All parts consist of *cells* of 4 bytes. A word never contains a zero byte.
 */
#ifndef BZD_POSTING_LEAF_H
#define BZD_POSTING_LEAF_H

#include "text/text_node.h"

enum {
    BZD_WORD_SIZE_MAX = 128, /**< Longer words are cut to this size. */
    BZD_FREQUENCY_MAX = 255,
    BZD_POSTING_REPEATS = 1 << 8,
    BZD_POSTING_FIELD_SHIFT = 9,
    BZD_POSTING_DOCUMENT_SHIFT = 15,
};

/** A posting with its word, which together are the sort key of the tree. */
struct bzd_posting_key {
    struct bzd_slice word;
    uint64_t posting;
    uint64_t head[2]; /**< the first 16 bytes of the word, as big-endian numbers */
};

struct bzd_posting_key bzd_posting_key(struct bzd_slice word, uint64_t posting);

/** The postings of a run, from some position to its end. */
struct bzd_posting_run {
    struct bzd_slice word;
    uint64_t upper; /**< the upper 32 bits, which all postings of the run share */
    const uint32_t *at, *end;
    const uint32_t *leaf_end;
};

/** Returns the first run of postings of a leaf. */
struct bzd_posting_run bzd_leaf_first(const struct bzd_text_node *leaf);
/**
 * Moves to the next run of postings of the same leaf. Returns false, and changes nothing, if there is none.
 */
bool bzd_leaf_next(struct bzd_posting_run *run);
/** Finds the first posting that does not sort before a key. Returns false if the leaf has none. */
bool bzd_leaf_seek(const struct bzd_text_node *leaf, const struct bzd_posting_key *key,
                   struct bzd_posting_run *run_out);
/** Counts the postings without ::BZD_POSTING_REPEATS that sort before a key, or all of them if `key` is NULL.
 */
uint64_t bzd_leaf_rank(const struct bzd_text_node *leaf, const struct bzd_posting_key *key);

/** The result of adding or removing a posting. */
enum bzd_posting_outcome {
    BZD_POSTING_NO_MEMORY,
    BZD_POSTING_UNCHANGED,
    BZD_POSTING_CHANGED,
    BZD_POSTING_RUN_CHANGED, /**< A run was added or removed too, so the word may be new or gone. */
};

/* The following functions that change a leaf require that it is not shared. They may reallocate the leaf. */

/** Returns true if a leaf must be split before a posting of this word is added. */
bool bzd_leaf_is_full(const struct bzd_text_node *leaf, struct bzd_slice word);
enum bzd_posting_outcome bzd_leaf_add(struct bzd_text_node **link, struct bzd_text_memory *memory,
                                      const struct bzd_posting_key *key);
/** Removes a posting. The leaf is empty afterwards if its `count` is 0. */
enum bzd_posting_outcome bzd_leaf_remove(struct bzd_text_node **link, struct bzd_text_memory *memory,
                                         const struct bzd_posting_key *key);
/**
 * Moves the second half of a full leaf to a new leaf. Returns the new leaf, or NULL if there is no memory.
 */
struct bzd_text_node *bzd_leaf_split(struct bzd_text_node **link, struct bzd_text_memory *memory);
/** Returns true if two leaves together are small enough to become one. */
bool bzd_leaf_can_merge(const struct bzd_text_node *left, const struct bzd_text_node *right);
/** Appends a copy of the runs of `right` to a leaf. Returns false if there is no memory. */
bool bzd_leaf_append(struct bzd_text_node **link, struct bzd_text_memory *memory,
                     const struct bzd_text_node *right);

#endif
