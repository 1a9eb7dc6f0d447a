/** Deletes the keys that a query returns. */
#include "collections/call.h"
#include "query/column.h"
#include "query/db_query.h"

/** A key that changes this often between its test and its deletion is left alone. */
enum { ATTEMPTS_MAX = 8 };

/** The state of blitzdb_query_del(). */
struct query_deletion {
    struct bzd_execution *execution;
    blitzdb *db;
    blitzdb_row_fn fn;
    void *user;
    uint64_t count;
    struct bzd_execution *current; /**< the query that returns the row: `execution`, or a second test */
    blitzdb_status status;         /**< the result for the latest key */
};

/**
 * Deletes a key if it still has the entry that a query has matched. Otherwise it returns CONDITION_FAILED.
 * The address is enough to tell, because an open view keeps its entries from being changed or freed.
 */
static blitzdb_status delete_if_unchanged(const struct bzd_call *call, blitzdb *inside) {
    const struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    if (txn_key->old_ref == 0 ||
        bzd_arena_at(txn_key->shard->arena, txn_key->old_ref) != call->arguments.data)
        return BLITZDB_CONDITION_FAILED;
    return blitzdb_del(inside, call->target.data, call->target.size);
}

static int try_to_delete(void *user, const blitzdb_row *row) {
    struct query_deletion *deletion = user;
    const struct bzd_call call = {.run = delete_if_unchanged,
                                  .target = bzd_call_key(deletion->db, row->key.data, row->key.size),
                                  .arguments = bzd_slice_of(deletion->current->emitted, 1)};
    deletion->status = bzd_call_submit(&call, deletion->db);
    return 0;
}

/** Runs the query again for one key that has changed, and deletes that key if it still matches. */
static void test_again(struct query_deletion *deletion, const blitzdb_bytes *key) {
    struct bzd_execution again;
    blitzdb_query query = deletion->execution->query;
    query.keys = key;
    query.key_count = 1;
    query.offset = 0;
    query.total_out = NULL;
    deletion->current = &again;
    deletion->status = BLITZDB_NOT_FOUND;
    if (bzd_execution_begin(&again, deletion->db, &query) == BLITZDB_OK) {
        if (again.view.index == deletion->execution->view.index)
            bzd_query_run(&again, try_to_delete, deletion);
        else
            bzd_execution_fail(&again, BLITZDB_NOT_FOUND, query.index, "has been replaced meanwhile");
        (void)bzd_execution_end(&again);
    }
    deletion->current = deletion->execution;
    deletion->execution->status = again.status;
}

static int delete_row(void *user, const blitzdb_row *row) {
    struct query_deletion *deletion = user;
    struct bzd_execution *execution = deletion->execution;
    if (execution->query.column_count > 0 && bzd_column_is_grouped(execution->query.columns->kind))
        bzd_execution_fail(execution, BLITZDB_INVALID, NULL, "an aggregate query has no keys to delete");
    if (deletion->count == 0)
        bzd_execution_read_clock(execution);
    if (execution->status != BLITZDB_OK)
        return 1;
    (void)try_to_delete(deletion, row);
    for (unsigned i = 1; i < ATTEMPTS_MAX && deletion->status == BLITZDB_CONDITION_FAILED; i++)
        test_again(deletion, &row->key);
    const blitzdb_status status = deletion->status;
    if (status == BLITZDB_NOT_FOUND || status == BLITZDB_CONDITION_FAILED)
        return execution->status != BLITZDB_OK;
    if (status != BLITZDB_OK)
        return !bzd_execution_fail(execution, status, NULL, blitzdb_status_text(status));
    deletion->count++;
    return deletion->fn != NULL ? deletion->fn(deletion->user, row) : 0;
}

blitzdb_status blitzdb_query_del(blitzdb *db, const blitzdb_query *query, blitzdb_row_fn fn, void *user,
                                 uint64_t *count_out) {
    struct bzd_execution execution;
    struct query_deletion deletion = {&execution, db, fn, user, .current = &execution};
    blitzdb_status status = bzd_query_execute(&execution, db, query, delete_row, &deletion);
    if (count_out != NULL)
        *count_out = deletion.count;
    return status;
}
