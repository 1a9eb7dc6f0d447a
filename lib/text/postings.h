/**
 * @file
 * @brief The inverted index: a counted, copy-on-write B+tree of postings, sorted by word and then by
 * document.
 *
 * The tree is both the dictionary and the posting lists. Many rare words share a leaf, and the list of a
 * common word spans many leaves. posting_leaf.h describes postings and runs.
 */
#ifndef BZD_POSTINGS_H
#define BZD_POSTINGS_H

#include "text/posting_leaf.h"

/** This value sorts after every posting of a word. */
#define BZD_POSTING_END ((uint64_t)1 << (32 + BZD_POSTING_DOCUMENT_SHIFT))

/** Finds the first posting that does not sort before the given one. It may belong to a later word. Returns
 * false if there is none. */
bool bzd_postings_seek(const struct bzd_text_node *root, struct bzd_slice word, uint64_t posting,
                       struct bzd_posting_run *run_out);
/** Moves to the next run of postings, which may belong to a later word. Returns false if there is none. */
bool bzd_postings_next_run(const struct bzd_text_node *root, struct bzd_posting_run *run);
/** Moves to the first run of postings of the next word. Returns false if there is none. */
bool bzd_postings_next_word(const struct bzd_text_node *root, struct bzd_posting_run *run);
/** Returns the number of documents that contain a word, given the word's first run of postings. */
uint64_t bzd_postings_count(const struct bzd_text_node *root, const struct bzd_posting_run *first);

/**
 * Adds or removes a posting. It does nothing if the posting is already present or already absent. After
 * ::BZD_POSTING_NO_MEMORY the tree can only be released.
 */
enum bzd_posting_outcome bzd_postings_change(struct bzd_text_node **root, struct bzd_text_memory *memory,
                                             struct bzd_slice word, uint64_t posting, bool adds);

#endif
