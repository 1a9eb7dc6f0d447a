/**
 * @file
 * @brief Writes the elements of a collection into a reply while the library iterates over them.
 *
 *     bzs_listing_begin(&listing, call, BZS_WITH_SCORES, &outcome.removed);
 *     status = blitzdb_collection_take(..., bzs_listing_add, &listing, &outcome);
 *     if (bzs_listing_end(&listing, status)) ...
 *
 * The library reports the count before the first element, so nothing needs to be buffered. If a reply exceeds
 * the output limit, it is cut off and its connection is closed.
 */
#ifndef BLITZDB_SERVER_LISTING_H
#define BLITZDB_SERVER_LISTING_H

#include "commands/data.h"

/**
 * Flags for the shape of a reply. Without any, the reply is an array of names, which are the `data` of the
 * elements.
 */
enum bzs_shape {
    BZS_WITH_VALUES = 1 << 0,   /**< a value follows each name; in RESP3 each pair is an array */
    BZS_WITH_SCORES = 1 << 1,   /**< a score follows each name; in RESP3 each pair is an array */
    BZS_WITHOUT_NAMES = 1 << 2, /**< only the values or scores are written */
    BZS_FLAT = 1 << 3,          /**< the pairs are not arrays, even in RESP3 */
    BZS_NESTED = 1 << 4,        /**< the pairs are arrays, even in RESP2 */
    BZS_AS_MAP = 1 << 5,        /**< the reply is a map in RESP3 */
    BZS_AS_SET = 1 << 6,        /**< the reply is a set in RESP3 */
    BZS_AS_ONE = 1 << 7,        /**< a single element or null, not an array */
    BZS_NULL_IF_NONE = 1 << 8,  /**< a null array replaces an empty array */
    BZS_AS_PRESENCE = 1 << 9,   /**< each element is written as 1, and an absent one as 0 instead of null */
    BZS_ASCENDING = 1 << 10,    /**< leading integers are sorted, as in a set that began as an intset */
    /** The command only reads, so it may start again in the job pool if its reply turns out to be long. */
    BZS_RESTARTABLE = 1 << 11,
    BZS_RESTARTED = 1 << 12, /**< The listing sets this if it has offloaded the command. */
};

/** Up to this many integers are sorted without an allocation. */
enum { BZS_INTEGERS_INLINE = 512 };

/** A reply that is being written. */
struct bzs_listing {
    struct bzs_call *call;
    unsigned shape;
    const uint64_t *count;
    uint64_t start;      /**< the offset of the reply in the output stream */
    uint64_t check_size; /**< the number of unsent bytes above which the size of the reply is checked */
    unsigned checks;     /**< the number of those checks so far */
    uint64_t shown;      /**< the number of elements so far, including absent ones */
    uint64_t absent;     /**< the number of absent elements among `shown` */
    size_t held;         /**< the number of integers that are buffered for sorting */
    size_t capacity;     /**< the capacity of `integers` */
    int64_t *integers;   /**< `few`, or memory that bzs_listing_end() frees */
    int64_t few[BZS_INTEGERS_INLINE];
};

/**
 * Begins a listing. `count` is read when the first element arrives. If it is NULL, the caller writes the
 * header of the array.
 */
void bzs_listing_begin(struct bzs_listing *listing, struct bzs_call *call, unsigned shape,
                       const uint64_t *count);

/** Enforces the output limit, and offloads a ::BZS_RESTARTABLE command. Returns false if the listing must
 * stop. */
bool bzs_listing_check_size(struct bzs_listing *listing);

/** Calls bzs_listing_check_size() if that is due. `shown` must already include the next element. */
static inline bool bzs_listing_may_continue(struct bzs_listing *listing) {
    const struct bzs_reply *reply = listing->call->reply;
    return reply->size - reply->sent <= listing->check_size || bzs_listing_check_size(listing);
}

/** Adds an element to the reply. It is a ::blitzdb_element_fn whose `user` is the listing. */
int bzs_listing_add(void *user, const blitzdb_element *element);

/**
 * Tells the listing about an element that is left out of the reply. If the element is not an integer, it ends
 * the sorting of ::BZS_ASCENDING, as it would if it were in the reply.
 */
void bzs_listing_skip(struct bzs_listing *listing, const blitzdb_element *element);

/**
 * Completes the reply. If the status is not ::BLITZDB_OK, replaces the reply with the error and returns
 * false.
 */
bool bzs_listing_end(struct bzs_listing *listing, blitzdb_status status);

#endif
