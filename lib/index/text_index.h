/**
 * @file
 * @brief The inverted index for the sorted TEXT fields of one index.
 *
 * Postings name documents by number (text/documents.h), so an entry that moves, or whose text stays the same,
 * changes no posting. The index's tree of keys maps entries to their numbers.
 *
 * Postings are kept for whole words, even in an index that has a language. When a word first appears, the
 * dictionary also gets a *stem link* for it, which is how a query finds the words that have a stem. The
 * stemmer therefore runs once for each distinct word, and not for each occurrence.
 */
#ifndef BZD_TEXT_INDEX_H
#define BZD_TEXT_INDEX_H

#include "index/field.h"
#include "text/documents.h"
#include "text/postings.h"
#include "text/term_counts.h"

/**
 * A stem link consists of BZD_LINK_MARK, the stem, BZD_LINK_MARK again and the word. No word contains that
 * byte.
 */
enum { BZD_LINK_MARK = 1, BZD_STEMMED_SIZE_MAX = 60 };

struct bzd_stemmer {
    blitzdb_stem_fn stem; /**< NULL if the index is not stemmed */
    void *user;
    const char *language;
};

/** The part of a text index that queries read. A view's copy holds references to the roots of both trees. */
struct bzd_text_state {
    struct bzd_text_node *postings;
    struct bzd_documents documents;
    struct bzd_stemmer stemmer;
    uint64_t fields; /**< one bit for each field that is in the inverted index; 0 if the index has none */
};

struct bzd_text_index {
    struct bzd_text_state state;
    struct bzd_text_memory memory;
    uint64_t posting_count;
    struct bzd_term_counts counts;
};

/**
 * Returns the code of a document's pair in the tree of keys. The code holds bits of the entry's address above
 * the document number, so the pairs are sorted by address.
 */
static inline uint64_t bzd_document_code(const uint8_t *entry, uint32_t number) {
    return (uint64_t)((uintptr_t)entry >> 3) << 32 | number;
}

/** Looks up the number of an entry in a tree of keys. Returns false if the tree lacks the entry. */
bool bzd_document_find(const struct bzd_pairs *keys, const uint8_t *entry, uint32_t *number_out);

/**
 * Writes BZD_LINK_MARK, the stem of a case-folded word, and BZD_LINK_MARK again to `link`. A word without a
 * stem serves as its own stem. Returns the number of bytes written, or 0 if memory runs out. The word has at
 * most ::BZD_STEMMED_SIZE_MAX bytes.
 */
size_t bzd_stemmer_link(const struct bzd_stemmer *stemmer, struct bzd_slice word,
                        uint8_t link[BZD_WORD_SIZE_MAX]);

/** A change of one document. */
struct bzd_document_change {
    uint32_t number;
    const uint8_t *versions[2]; /**< the bytes of the old and the new entry; either may be NULL */
    const uint8_t *address;     /**< where the new entry will be */
    bool may_expire;
};

/** Applies a change. Returns false if there is no memory; the text index must then be cleared. */
bool bzd_text_index_update(struct bzd_text_index *text, const struct bzd_field *fields,
                           const struct bzd_document_change *change);

#endif
