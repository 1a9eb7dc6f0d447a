/** Deletes the keys that a query returns. */
#include "collections/call.h"
#include "query/column.h"
#include "query/db_query.h"

/** The state of blitzdb_query_del(). */
struct query_deletion {
    struct bzd_execution *execution;
    blitzdb *db;
    blitzdb_row_fn fn;
    void *user;
    uint64_t count;
};

/**
 * Deletes a key if it still has the entry that a query has matched. Otherwise it returns CONDITION_FAILED.
 * Comparing addresses is enough, because an open view keeps its entries from being changed or freed.
 */
static blitzdb_status delete_if_unchanged(const struct bzd_call *call, blitzdb *inside) {
    const struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    if (txn_key->old_ref == 0 ||
        bzd_arena_at(txn_key->shard->arena, txn_key->old_ref) != call->arguments.data)
        return BLITZDB_CONDITION_FAILED;
    return blitzdb_del(inside, call->target.data, call->target.size);
}

/** Runs the query again for one key, and deletes the key if it still matches. All keys are locked. */
static blitzdb_status delete_if_matching(struct bzd_execution *execution, blitzdb *inside,
                                         const blitzdb_bytes *key) {
    struct bzd_execution again;
    uint64_t matches = 0;
    blitzdb_query query = execution->query;
    query.keys = key;
    query.key_count = 1;
    query.offset = 0;
    query.total_out = &matches;
    query.cancel = NULL;
    query.effort = UINT32_MAX; /* If `effort` is set, the query does not wait for a new index to be built. */
    bool is_same = false;
    if (bzd_execution_begin(&again, inside, &query) == BLITZDB_OK) {
        is_same = again.view.index == execution->view.index;
        if (is_same)
            bzd_query_run(&again, NULL, NULL);
        execution->status = bzd_execution_end(&again);
    }
    if (!is_same)
        bzd_execution_fail(execution, BLITZDB_NOT_FOUND, query.index,
                           "has been dropped or replaced meanwhile");
    return matches > 0 ? blitzdb_del(inside, key->data, key->size) : BLITZDB_NOT_FOUND;
}

/** Calls delete_if_matching() with all keys locked, so that a frequently written key cannot change again. */
static blitzdb_status test_again(struct bzd_execution *execution, blitzdb *db, const blitzdb_bytes *key) {
    const blitzdb_section_options options = {sizeof options, .whole = 1, .kind = BLITZDB_SECTION_WRITES};
    blitzdb_section *section;
    blitzdb *inside;
    if (db->section != NULL)
        return delete_if_matching(execution, db, key);
    blitzdb_status status = blitzdb_section_begin(db, &options, &section);
    if (status != BLITZDB_OK)
        return status;
    status = blitzdb_section_handle(section, db->keyspace, &inside);
    if (status == BLITZDB_OK)
        status = delete_if_matching(execution, inside, key);
    const blitzdb_status ended = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    return status == BLITZDB_OK ? ended : status;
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
    const struct bzd_call call = {.run = delete_if_unchanged,
                                  .target = bzd_call_key(deletion->db, row->key.data, row->key.size),
                                  .arguments = bzd_slice_of(execution->emitted, 1)};
    blitzdb_status status = bzd_call_submit(&call, deletion->db);
    if (status == BLITZDB_CONDITION_FAILED)
        status = test_again(execution, deletion->db, &row->key);
    if (status == BLITZDB_NOT_FOUND)
        return execution->status != BLITZDB_OK;
    if (status != BLITZDB_OK)
        return !bzd_execution_fail(execution, status, NULL, blitzdb_status_text(status));
    deletion->count++;
    return deletion->fn != NULL ? deletion->fn(deletion->user, row) : 0;
}

blitzdb_status blitzdb_query_del(blitzdb *db, const blitzdb_query *query, blitzdb_row_fn fn, void *user,
                                 uint64_t *count_out) {
    struct bzd_execution execution;
    struct query_deletion deletion = {&execution, db, fn, user, 0};
    blitzdb_status status = bzd_query_execute(&execution, db, query, delete_row, &deletion);
    if (count_out != NULL)
        *count_out = deletion.count;
    return status;
}
