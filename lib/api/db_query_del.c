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
 * Deletes a key if it still has the type of the index. A key that has changed its type since the view was
 * opened no longer belongs to the index.
 */
static blitzdb_status delete_if_indexed(const struct bzd_call *call, blitzdb *inside) {
    const uint32_t *index_type = call->arguments.data;
    uint32_t type = BLITZDB_TYPE_NONE;
    blitzdb_status status = blitzdb_type_of(inside, call->target.data, call->target.size, &type);
    if (status != BLITZDB_OK)
        return status;
    return type == *index_type ? blitzdb_del(inside, call->target.data, call->target.size)
                               : BLITZDB_NOT_FOUND;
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
    const struct bzd_call call = {.run = delete_if_indexed,
                                  .target = bzd_call_key(deletion->db, row->key.data, row->key.size),
                                  .arguments =
                                      bzd_slice_of(&execution->view.declared->type, sizeof(uint32_t))};
    blitzdb_status status = bzd_call_submit(&call, deletion->db);
    if (status == BLITZDB_NOT_FOUND)
        return 0;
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
