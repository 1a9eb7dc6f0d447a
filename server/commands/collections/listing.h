/**
 * @file
 * @brief Elements of a collection on their way into a reply, while the library shows them.
 *
 *     bzs_listing_begin(&listing, call, BZS_WITH_SCORES, &outcome.removed);
 *     status = blitzdb_collection_take(..., bzs_listing_add, &listing, &outcome);
 *     if (bzs_listing_end(&listing, status)) ...
 *
 * The library tells their number before the first one, so nothing is gathered. A reply that outgrows the
 * output limit ends there, and its connection with it.
 */
#ifndef BLITZDB_SERVER_LISTING_H
#define BLITZDB_SERVER_LISTING_H

#include "commands/data.h"

/** What a reply looks like; flags. 0: an array of names, which are the `data` of the elements. */
enum bzs_shape {
    BZS_WITH_VALUES = 1 << 0,   /**< each name has its value behind it; in RESP3 the two are an array */
    BZS_WITH_SCORES = 1 << 1,   /**< likewise its score */
    BZS_WITHOUT_NAMES = 1 << 2, /**< only the values or scores */
    BZS_FLAT = 1 << 3,          /**< the two are no array in RESP3 either */
    BZS_NESTED = 1 << 4,        /**< they are one in RESP2 too */
    BZS_AS_MAP = 1 << 5,        /**< a map in RESP3 */
    BZS_AS_SET = 1 << 6,        /**< a set in RESP3 */
    BZS_AS_ONE = 1 << 7,        /**< no array: the only element, or null */
    BZS_NULL_IF_NONE = 1 << 8,  /**< a null array in place of an empty one */
    BZS_AS_PRESENCE = 1 << 9,   /**< 1 for an element, and 0 in place of null for an absent one */
    BZS_ASCENDING = 1 << 10,    /**< leading integers are sorted, as in a set that began as an intset */
};

/** So many integers are sorted without an allocation. */
enum { BZS_INTEGERS_INLINE = 512 };

/** A reply being written. */
struct bzs_listing {
    struct bzs_call *call;
    unsigned shape;
    const uint64_t *count;
    uint64_t start;      /**< of the reply, in the stream */
    uint64_t output_max; /**< most bytes that may wait for the client */
    uint64_t shown;      /**< elements so far, absent ones included */
    uint64_t absent;     /**< of these */
    size_t held;         /**< integers that wait to be sorted */
    size_t capacity;     /**< of `integers` */
    int64_t *integers;   /**< `few`, or memory that bzs_listing_end() frees */
    int64_t few[BZS_INTEGERS_INLINE];
};

/** `count` is read when the first element comes; NULL: the caller announces the elements. */
void bzs_listing_begin(struct bzs_listing *listing, struct bzs_call *call, unsigned shape,
                       const uint64_t *count);

/** A ::blitzdb_element_fn; `user` is the listing. */
int bzs_listing_add(void *user, const blitzdb_element *element);

/** Notes an element that is left out of the reply, so that the others keep their order. */
void bzs_listing_skip(struct bzs_listing *listing, const blitzdb_element *element);

/** Completes the reply; unless the status is ::BLITZDB_OK, replaces it by the error and answers false. */
bool bzs_listing_end(struct bzs_listing *listing, blitzdb_status status);

#endif
