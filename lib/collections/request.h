/**
 * @file
 * @brief Describes a write to a collection as data, so that it can run at once, in a transaction or in a
 * batch.
 *
 * A public call fills in a request and submits it. The request's `run` reads the collection and makes edits.
 * It knows nothing of locks, the log, or the kind of handle that the call came through.
 */
#ifndef BZD_REQUEST_H
#define BZD_REQUEST_H

#include "collections/call.h"
#include "collections/move.h"

/** Where the results of a request go; each may be NULL. */
struct bzd_results {
    blitzdb_outcome *outcome;
    void *sum;              /**< receives the 8 bytes of the editing's `sum` */
    blitzdb_element_fn see; /**< is called for each element that was taken or asked for */
    void *user;             /**< an argument for `see` or for `run` */
};

struct bzd_request {
    blitzdb_status (*run)(struct bzd_editing *editing, const struct bzd_request *request);
    /**
     * Fills in `move_out` for bzd_editing_move(), and may return NOT_FOUND. It is set only in the request
     * that takes the element. `target` is the receiving collection, and `to_number` is the `number` of the
     * request that puts the element there.
     */
    blitzdb_status (*plan_move)(struct bzd_editing *from, const struct bzd_request *request,
                                const struct bzd_value *target, int64_t to_number, struct bzd_move *move_out);
    unsigned type;   /**< a ::blitzdb_type, or NONE for any collection */
    bool grows;      /**< The request may add its elements, so it is refused at the memory limit. */
    bool has_values; /**< The elements have values as well as names. */
    size_t count;
    const blitzdb_element *elements;
    const blitzdb_range *range;
    unsigned flags; /**< The meaning of this field and the next depends on `run`. */
    int64_t number;
    struct bzd_results results;
};

/**
 * Checks the handle, the key and the elements, and then runs, stages or batches the request, depending on the
 * handle.
 */
blitzdb_status bzd_request_submit(const struct bzd_request *request, blitzdb *db, const void *key,
                                  size_t key_size);

/**
 * Atomically runs `take`, which removes an element from `key`, and `put`, which adds that element to the key
 * `to`. The caller gets the results of `take`. While `take` runs, its `flags` are 1 if both keys are the
 * same, and otherwise 0.
 */
blitzdb_status bzd_request_move(const struct bzd_request *take, const struct bzd_request *put, blitzdb *db,
                                struct bzd_slice key, struct bzd_slice to);

/** Runs a request on a key of a transaction. */
blitzdb_status bzd_request_stage(const struct bzd_request *request, struct bzd_txn *txn,
                                 struct bzd_txn_key *txn_key);
/** Returns the bytes that a request may add, or 0 if it is never refused at the memory limit. */
size_t bzd_request_growth(const struct bzd_request *request, size_t key_size);
/**
 * Copies a request with all that it points to, but without its results, into one block that the caller frees.
 * Returns NULL if there is no memory.
 */
struct bzd_request *bzd_request_copy(const struct bzd_request *request, const blitzdb_env *env);
/** Copies a call as bzd_request_copy() copies a request. Its keys must have been checked. */
struct bzd_call *bzd_call_copy(const struct bzd_call *call, const blitzdb_env *env);

/** Returns the size of an element's value, or 0 if the request has no values. */
static inline size_t bzd_request_value_size(const struct bzd_request *request, size_t index) {
    return request->has_values ? request->elements[index].value_size : 0;
}

/** Returns the total size of the elements and their values. */
static inline size_t bzd_request_bytes(const struct bzd_request *request) {
    size_t bytes = 0;
    for (size_t i = 0; i < request->count; i++)
        bytes += request->elements[i].size + bzd_request_value_size(request, i);
    return bytes;
}

/**
 * Returns true if the ::blitzdb_element_flags let an element with this score replace `old`, which may be
 * NULL.
 */
static inline bool bzd_conditions_allow(unsigned flags, const blitzdb_element *old, double score) {
    if (old == NULL)
        return (flags & BLITZDB_ONLY_EXISTING) == 0;
    return (flags & BLITZDB_ONLY_NEW) == 0 && ((flags & BLITZDB_ONLY_GREATER) == 0 || score > old->score) &&
           ((flags & BLITZDB_ONLY_LESS) == 0 || score < old->score);
}

#endif
