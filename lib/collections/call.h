/**
 * @file
 * @brief A write to one or several keys that is implemented once and works through every kind of handle.
 *
 * A public function checks its own arguments, fills in a `struct bzd_call` and submits it. Its `run` is then
 * called with the handle of a transaction that holds the write locks of the target and the sources:
 *
 *     handle of a database or a section   in a new transaction, which commits if `run` returns OK
 *     handle of a transaction             in that transaction, which must have named all of the keys
 *     handle of a batch                   at the commit of the batch, on a copy of the call
 *
 * `run` may read and change any of its keys, either with public functions on the handle `inside`, or with
 * change.h and patch.h on bzd_call_txn() and bzd_call_txn_key(). It takes everything that it needs from the
 * call. A batch copies the keys, `arguments`, `more` and `elements`, so `arguments` must not hold pointers to
 * the caller's memory. A batch has no `results`: there the public function returns OK and writes no result,
 * and any other status of `run` makes the commit fail.
 *
 * A caller's transaction continues after a failed call, so `run` checks first and stages last. If it stages
 * in several steps and a later one fails, it returns through bzd_call_fail_halfway().
 *
 * A function that only reads needs none of this: blitzdb_view(), blitzdb_derive() and the functions of
 * reading.h work through the handle of a transaction, and refuse the handle of a batch with an error message.
 */
#ifndef BZD_CALL_H
#define BZD_CALL_H

#include "collections/scope.h"

struct bzd_call {
    /** Does the work. The handle `inside` selects the keyspace of the target. */
    blitzdb_status (*run)(const struct bzd_call *call, blitzdb *inside);
    blitzdb_key target;
    size_t count; /**< The number of sources, which may be 0. A key may be named more than once. */
    const blitzdb_key *sources;
    /** The bytes that the call is known to add. With 0 it is admitted even at the memory limit. */
    size_t growth;
    bool accepts_compressed;    /**< See the field of the same name in bzd_txn. */
    struct bzd_slice arguments; /**< for `run`: a structure that is aligned to at most 8 bytes */
    struct bzd_slice more;      /**< for `run`: any bytes; a batch puts them directly after `arguments` */
    size_t element_count;
    const blitzdb_element *elements; /**< for `run`: their `data` is checked and copied, `value` is not */
    void *results;                   /**< for `run`; NULL in a batch */
    void (*release)(const struct bzd_call *kept); /**< is called when a batch drops its copy; may be NULL */
};

/** Checks the handle, the keys and the elements, and then runs the call or adds it to a batch. */
blitzdb_status bzd_call_submit(const struct bzd_call *call, blitzdb *db);

/** Returns a key in the keyspace of a handle. The handle may be NULL, which bzd_call_submit() refuses. */
static inline blitzdb_key bzd_call_key(const blitzdb *db, const void *data, size_t size) {
    return (blitzdb_key){data, size, db != NULL ? db->keyspace : 0};
}

static inline struct bzd_txn *bzd_call_txn(const blitzdb *inside) {
    return inside->scope->txn;
}

/** Returns the transaction key of the target or of a source. */
struct bzd_txn_key *bzd_call_txn_key(const blitzdb *inside, const blitzdb_key *key);

/**
 * Returns `status`. If that is a failure, it also makes the commit of the caller's transaction fail with it.
 */
static inline blitzdb_status bzd_call_fail_halfway(const blitzdb *inside, blitzdb_status status) {
    if (status != BLITZDB_OK && inside->scope->failure != NULL)
        *inside->scope->failure = status;
    return status;
}

/** Runs a call in a transaction that has all of its keys. */
blitzdb_status bzd_call_run(const struct bzd_call *call, struct bzd_core *core,
                            const struct bzd_scope *scope);

#endif
