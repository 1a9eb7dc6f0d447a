/**
 * @file
 * @brief The document table of a text index, a copy-on-write array.
 *
 * Every key of the index is a *document* with a small number, which is all that postings store. The table
 * maps the number to the key's entry and to the statistics that scores need. The numbers of removed documents
 * are reused.
 *
 * Memory and query costs depend on the highest number, so a sparse table is compacted. Compaction discards
 * the free list of unused numbers, and then moves the last document to the first gap until no gap is left.
 */
#ifndef BZD_DOCUMENTS_H
#define BZD_DOCUMENTS_H

#include "text/text_node.h"

enum { BZD_DOCUMENT_PAGE_BITS = 7, BZD_DOCUMENT_PAGE_SIZE = 1 << BZD_DOCUMENT_PAGE_BITS };

/** Longer texts count as this many words. */
enum { BZD_DOCUMENT_LENGTH_MAX = (1 << 23) - 1 };

struct bzd_document_stats {
    unsigned length : 23;       /**< the number of words */
    unsigned may_expire : 1;    /**< the key or one of its fields has an expiry */
    unsigned top_frequency : 8; /**< the highest frequency among its postings */
};

struct bzd_document_page {
    struct bzd_text_node head;
    const uint8_t *entries[BZD_DOCUMENT_PAGE_SIZE]; /**< NULL for a number that is not in use */
    union {
        struct bzd_document_stats stats;
        uint32_t next_free; /**< the next unused number, encoded like bzd_documents::first_free */
    } slots[BZD_DOCUMENT_PAGE_SIZE];
};

/** A zeroed table is empty. */
struct bzd_documents {
    struct bzd_text_node *root;
    uint32_t end;        /**< All numbers are below this one. */
    uint32_t gap;        /**< the next unused number that compaction fills, or `end` if none is running */
    uint32_t first_free; /**< the head of the list of unused numbers, plus 1; 0 if the list is empty */
    uint64_t length;     /**< the sum of all lengths */
};

/**
 * Returns the page of a document number, which must be below `end`. The document is in the page's slot
 * `number % BZD_DOCUMENT_PAGE_SIZE`.
 */
static inline const struct bzd_document_page *bzd_documents_page(const struct bzd_documents *documents,
                                                                 uint32_t number) {
    const struct bzd_text_node *node = documents->root;
    const uint32_t page = number >> BZD_DOCUMENT_PAGE_BITS;
    for (unsigned height = node->height; height-- > 0;)
        node = bzd_text_node_children(node)[(page >> height * BZD_TEXT_NODE_BITS) % BZD_TEXT_NODE_WIDTH];
    return (const struct bzd_document_page *)(const void *)node;
}

static inline const uint8_t *bzd_documents_entry(const struct bzd_documents *documents, uint32_t number) {
    return bzd_documents_page(documents, number)->entries[number % BZD_DOCUMENT_PAGE_SIZE];
}

static inline struct bzd_document_stats bzd_documents_stats(const struct bzd_documents *documents,
                                                            uint32_t number) {
    return bzd_documents_page(documents, number)->slots[number % BZD_DOCUMENT_PAGE_SIZE].stats;
}

/** Returns the number that the next new document must get. */
static inline uint32_t bzd_documents_next(const struct bzd_documents *documents) {
    return documents->first_free != 0 ? documents->first_free - 1 : documents->gap;
}

static inline bool bzd_documents_are_compacting(const struct bzd_documents *documents) {
    return documents->gap < documents->end;
}

/**
 * Adds or changes a document, or removes it if `entry` is NULL. Returns false if there is no memory; the
 * table can then only be released.
 */
bool bzd_documents_set(struct bzd_documents *documents, struct bzd_text_memory *memory, uint32_t number,
                       const uint8_t *entry, struct bzd_document_stats stats);

/**
 * Does one step of compaction if the table needs it. `count` is the number of documents, and may be 0 only if
 * the table is zeroed. Returns NULL, or the entry of a document that has at most `words_max` words. The
 * caller must remove that document and add it again, which gives it a lower number.
 */
const uint8_t *bzd_documents_compact(struct bzd_documents *documents, struct bzd_text_memory *memory,
                                     uint64_t count, uint64_t words_max);

#endif
