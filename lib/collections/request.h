/**
 * @file
 * @brief A write to a collection as data: made at once, staged in a transaction, or kept for a batch.
 *
 * A public call fills one in and submits it. Its `run` looks at the collection and makes edits; it knows
 * nothing of locks, the log, or what kind of handle the call came through.
 */
#ifndef BZD_REQUEST_H
#define BZD_REQUEST_H

#include "collections/call.h"
#include "collections/editing.h"

/** Where the results of a request go; each may be NULL. */
struct bzd_results {
    blitzdb_outcome *outcome;
    void *sum;              /**< of the editing: 8 bytes */
    blitzdb_element_fn see; /**< is shown what was taken */
    void *user;             /**< for that, or for `run` */
};

struct bzd_request {
    blitzdb_status (*run)(struct bzd_editing *editing, const struct bzd_request *request);
    /** Of a move's first half: both halves in place. NULL, or CONDITION_FAILED: they have to be staged. */
    blitzdb_status (*move_directly)(struct bzd_editing *from, int64_t number, struct bzd_editing *to,
                                    int64_t to_number);
    unsigned type;   /**< ::blitzdb_type; none: any collection */
    bool grows;      /**< its elements may be added, and it is refused at the memory limit */
    bool has_values; /**< they have more than names */
    size_t count;
    const blitzdb_element *elements;
    const blitzdb_range *range;
    unsigned flags; /**< this and what follows mean what `run` takes them for */
    int64_t number;
    struct bzd_results results;
};

/** Checks the handle, the key and the bytes of the elements, and does with it what the handle is for. */
blitzdb_status bzd_request_submit(const struct bzd_request *request, blitzdb *db, const void *key,
                                  size_t key_size);

/** Runs one that takes an element out of a key, and another with that element on `to`, in one step. The
 * results are the first one's, whose `flags` are set to whether both keys are the same. */
blitzdb_status bzd_request_move(const struct bzd_request *take, const struct bzd_request *put, blitzdb *db,
                                struct bzd_slice key, struct bzd_slice to);

/** Runs it on a draft. */
blitzdb_status bzd_request_stage(const struct bzd_request *request, struct bzd_txn *txn,
                                 struct bzd_txn_key *txn_key);
/** Bytes that it may add; 0: it is never refused. */
size_t bzd_request_growth(const struct bzd_request *request, size_t key_size);
/** A copy with all that it points to, and without results, in one block to be freed; NULL: no memory. */
struct bzd_request *bzd_request_copy(const struct bzd_request *request, const blitzdb_env *env);
/** The same for a call whose keys were checked. */
struct bzd_call *bzd_call_copy(const struct bzd_call *call, const blitzdb_env *env);

#endif
