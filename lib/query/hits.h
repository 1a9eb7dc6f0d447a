/**
 * @file
 * @brief Lists of scored documents, and the stack on which a text search combines them.
 *
 * A list is sorted by document number. Each operation leaves its result on top of the stack. The stack is
 * reallocated when it grows, so lists are identified by their positions and not by pointers.
 */
#ifndef BZD_HITS_H
#define BZD_HITS_H

#include "query/text_term.h"

struct bzd_hit {
    uint32_t document;
    float score;
};

struct bzd_hits {
    struct bzd_execution *execution;
    struct bzd_hit *all;
    size_t top, capacity;
};

/**
 * The *candidates*, which are the documents that an operation considers. They are either a range of document
 * numbers or a non-empty list on the stack.
 */
struct bzd_hit_scope {
    uint32_t from, to;
    size_t first, count; /**< the list; `count` is 0 for a range */
};

/** Returns the list from the position `first` to the top as candidates. */
static inline struct bzd_hit_scope bzd_hits_from(const struct bzd_hits *hits, size_t first) {
    return (struct bzd_hit_scope){hits->all[first].document, hits->all[hits->top - 1].document + 1, first,
                                  hits->top - first};
}

/** Makes room for `count` more hits. Returns false if the query has failed. */
bool bzd_hits_reserve(struct bzd_hits *hits, size_t count);

/** Pushes the list of one operand of a union. */
typedef void (*bzd_operand_fn)(struct bzd_hits *hits, const void *operands, size_t index,
                               struct bzd_hit_scope candidates);

/** The operands of a union. */
struct bzd_union {
    bzd_operand_fn push;
    const void *operands;
    bool takes_maximum; /**< A document in several lists gets its highest score, and not their sum. */
};

/** Pushes the union of the operands in the range [begin, end). */
void bzd_hits_unite(struct bzd_hits *hits, const struct bzd_union *of, size_t begin, size_t end,
                    struct bzd_hit_scope candidates);
/**
 * Replaces the two lists at `first` and `second` with their intersection, and adds up the scores of each
 * document. The second list must be a subset of the first.
 */
void bzd_hits_narrow(struct bzd_hits *hits, size_t first, size_t second);
/**
 * Replaces the list at `first` with the candidates that are not in that list. `candidates` must be a list,
 * not a range.
 */
void bzd_hits_negate(struct bzd_hits *hits, size_t first, struct bzd_hit_scope candidates);
/** Pushes the hits of `list` that are among the candidates. `list` must not be on the stack. */
void bzd_hits_push_from(struct bzd_hits *hits, const struct bzd_hit *list, size_t count,
                        struct bzd_hit_scope candidates);
/** Pushes every document of a range, with the score 0. */
void bzd_hits_push_all(struct bzd_hits *hits, struct bzd_hit_scope candidates);
/** Pushes the candidates that contain a term, with the term's score. */
void bzd_hits_push_term(struct bzd_hits *hits, const struct bzd_term *term, struct bzd_hit_scope candidates);

#endif
