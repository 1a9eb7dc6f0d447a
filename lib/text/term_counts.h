/**
 * @file
 * @brief Counts the words of the old and the new version of a document, so that an update changes only the
 * postings that differ.
 */
#ifndef BZD_TERM_COUNTS_H
#define BZD_TERM_COUNTS_H

#include "base/hash.h"
#include "text/posting_leaf.h"

/** A word in one field. The arrays have an item for the old version and one for the new version. */
struct bzd_term_count {
    uint32_t hash;
    uint32_t word_at; /**< the offset in bzd_term_counts::words */
    uint8_t word_size;
    uint8_t field;
    uint8_t frequencies[2];
    bool repeats[2]; /**< an earlier field has the word too */
};

/** The counts of one document. The buffers are reused for the next document. */
struct bzd_term_counts {
    const struct bzd_hash_key *hash_key;
    struct bzd_buffer terms; /**< an array of struct bzd_term_count */
    struct bzd_buffer words;
    struct bzd_buffer slots; /**< a hash table from each word to the index of its last term, plus 1 */
};

void bzd_term_counts_init(struct bzd_term_counts *counts, const blitzdb_env *env,
                          const struct bzd_hash_key *hash_key);
/** Removes all words. Small buffers are kept for reuse unless `frees` is set. */
void bzd_term_counts_clear(struct bzd_term_counts *counts, bool frees);

/** Counts a word of at most ::BZD_WORD_SIZE_MAX bytes for version 0 or 1. All words of a field must come
 * before those of the next field. Returns false if there is no memory. */
bool bzd_term_counts_add(struct bzd_term_counts *counts, struct bzd_slice word, unsigned field,
                         unsigned version);

static inline size_t bzd_term_counts_size(const struct bzd_term_counts *counts) {
    return counts->terms.size / sizeof(struct bzd_term_count);
}

static inline struct bzd_term_count *bzd_term_counts_at(const struct bzd_term_counts *counts, size_t index) {
    return (struct bzd_term_count *)(void *)counts->terms.data + index;
}

static inline struct bzd_slice bzd_term_counts_word(const struct bzd_term_counts *counts,
                                                    const struct bzd_term_count *term) {
    return bzd_slice_of(counts->words.data + term->word_at, term->word_size);
}

/** Returns the posting of a term in one version of a document, or 0 if that version lacks the term. */
static inline uint64_t bzd_term_count_posting(const struct bzd_term_count *term, uint32_t document,
                                              unsigned version) {
    if (term->frequencies[version] == 0)
        return 0;
    return (uint64_t)document << BZD_POSTING_DOCUMENT_SHIFT |
           (unsigned)term->field << BZD_POSTING_FIELD_SHIFT |
           (term->repeats[version] ? BZD_POSTING_REPEATS : 0u) | term->frequencies[version];
}

#endif
