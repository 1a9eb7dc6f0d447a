#include "query/db_query.h"

#include "base/error.h"
#include "base/struct_size.h"
#include "query/nearest.h"
#include "query/result.h"
#include "query/tags.h"
#include "query/text_search.h"
#include "write/spot.h"

/** The state of the pipeline that turns matching keys into result rows. */
struct pipeline {
    struct bzd_index_scan scan;
    struct bzd_result result;
    struct bzd_column near; /* has a `measure` if the query wants only the nearest keys */
    uint64_t total;
    uint64_t prefix;  /* in an ordered scan, the part of the latest key's code that is in sort order */
    bool counts;      /* the total is wanted, and the index cannot supply it without a scan */
    bool must_buffer; /* no row may be emitted before the scan has ended */
    bool has_enough;
};

static void report_total(const struct bzd_execution *execution, uint64_t total) {
    if (execution->query.total_out != NULL && execution->status == BLITZDB_OK)
        *execution->query.total_out = total;
}

/**
 * Returns true if this key of an ordered scan, and so every later key, sorts after all earlier keys. The sort
 * code of a WORD value reflects the order of only its first four bytes.
 */
static bool starts_new_prefix(struct pipeline *pipeline, uint64_t code) {
    const uint64_t before = pipeline->prefix;
    const bool is_word = pipeline->scan.order->is.kind == BLITZDB_FIELD_WORD;
    if (pipeline->scan.is_at_absent)
        pipeline->prefix = UINT64_MAX;
    else
        pipeline->prefix = is_word ? code >> 32 : code;
    return pipeline->prefix != before;
}

static bool take_key(struct pipeline *pipeline, struct bzd_pair pair) {
    struct bzd_result *result = &pipeline->result;
    if (!pipeline->must_buffer && result->columns.sort_key_count == 0)
        return bzd_result_emit(result, pair.entry);
    if (pipeline->scan.order != NULL && starts_new_prefix(pipeline, pair.code) &&
        (pipeline->must_buffer ? result->kept.count >= result->end : !bzd_result_emit_kept(result)))
        return false;
    return bzd_result_keep(result, pair.entry);
}

static bool take_keys(void *user, struct bzd_key_batch *batch, uint64_t keys) {
    struct pipeline *pipeline = user;
    if (!pipeline->must_buffer &&
        pipeline->result.columns.count + pipeline->result.columns.sort_key_count == 0 &&
        !bzd_execution_wants_hash(batch->execution))
        return bzd_result_emit_keys(&pipeline->result, batch, keys);
    if (pipeline->counts)
        pipeline->total += (uint64_t)__builtin_popcountll(keys);
    if (!pipeline->has_enough)
        bzd_key_batch_load(batch, keys,
                           pipeline->result.columns.count > 0 || bzd_execution_wants_hash(batch->execution));
    while (keys != 0 && !pipeline->has_enough)
        pipeline->has_enough = !take_key(pipeline, batch->pairs[bzd_key_batch_next(&keys)]);
    return pipeline->counts || !pipeline->has_enough;
}

/**
 * Scans in the order of a field. If the matches turn out to be far from the start of that order, it sorts the
 * candidates instead, and skips the rows that it has already emitted.
 */
static void scan_in_order(struct pipeline *pipeline, const struct bzd_field *field, bool is_descending) {
    struct bzd_result *result = &pipeline->result;
    blitzdb_query *query = &result->execution->query;
    if (bzd_index_scan_in_order(&pipeline->scan, field, is_descending))
        return;
    (void)bzd_top_n_finish(&result->kept);
    query->offset = query->offset > result->emitted ? query->offset : result->emitted;
    result->emitted = 0;
    bzd_index_scan(&pipeline->scan, NULL);
}

static void scan_keys(struct pipeline *pipeline) {
    const struct bzd_columns *columns = &pipeline->result.columns;
    const struct bzd_column *first =
        columns->sort_key_count > 0 ? &columns->all[columns->sort_keys->column] : NULL;
    struct bzd_index_scan *scan = &pipeline->scan;
    scan->take = take_keys;
    scan->user = pipeline;
    scan->is_short = pipeline->result.end < BZD_KEY_BATCH_MAX / 4;
    if (first != NULL && first->kind == BLITZDB_COLUMN_SCORE && columns->sort_keys->order < 0)
        scan->best_count = pipeline->result.end;
    if (pipeline->near.measure != NULL)
        bzd_nearest_scan(scan, pipeline->near.measure);
    else if (first != NULL && first->kind == BLITZDB_COLUMN_FIELD &&
             bzd_index_scan_has_order(scan, first->field,
                                      pipeline->counts ? UINT64_MAX : pipeline->result.end))
        scan_in_order(pipeline, first->field, columns->sort_keys->order < 0);
    else
        bzd_index_scan(scan, NULL);
    pipeline->total += pipeline->counts ? scan->skipped : 0;
}

static void return_keys(struct pipeline *pipeline) {
    const struct bzd_execution *execution = pipeline->scan.execution;
    const bool uses_count = pipeline->near.measure == NULL &&
                            (execution->query.total_out != NULL || execution->view.due_count == 0);
    const uint64_t known = uses_count ? bzd_index_scan_count(&pipeline->scan) : BZD_UNKNOWN;
    pipeline->counts = execution->query.total_out != NULL && known == BZD_UNKNOWN;
    pipeline->total = pipeline->counts ? 0 : known;
    pipeline->must_buffer = pipeline->counts || execution->query.effort != 0;
    pipeline->has_enough = pipeline->result.end == 0 || execution->query.offset >= known;
    if (!pipeline->must_buffer)
        report_total(execution, pipeline->total);
    if (pipeline->counts || !pipeline->has_enough)
        scan_keys(pipeline);
    if (pipeline->must_buffer)
        report_total(execution, pipeline->total);
    if (pipeline->result.kept.count > 0)
        bzd_result_emit_kept(&pipeline->result);
}

static void return_groups(struct pipeline *pipeline) {
    struct bzd_index_scan *scan = &pipeline->scan;
    struct bzd_grouping *grouping = bzd_grouping_create(scan->execution, &pipeline->result.columns);
    if (grouping == NULL)
        return;
    const struct bzd_field *useful = bzd_grouping_field(grouping);
    pipeline->result.grouping = grouping;
    scan->take = bzd_grouping_take;
    scan->user = grouping;
    const uint64_t known =
        useful == NULL && pipeline->near.measure == NULL ? bzd_index_scan_count(scan) : BZD_UNKNOWN;
    if (pipeline->near.measure != NULL)
        bzd_nearest_scan(scan, pipeline->near.measure);
    else if (known != BZD_UNKNOWN)
        bzd_grouping_take_count(grouping, known);
    else if (scan->execution->view.keys[0] == NULL && bzd_grouping_reads_entries(grouping, useful))
        bzd_index_scan(scan, NULL); /* This visits the entries in the order of their addresses. */
    else
        bzd_index_scan(scan, useful);
    report_total(scan->execution, grouping->table.count);
    const struct bzd_row_group *group = grouping->groups;
    while (group != NULL && bzd_result_keep(&pipeline->result, group))
        group = group->next;
    bzd_result_emit_kept(&pipeline->result);
}

static void return_tags(struct pipeline *pipeline) {
    struct bzd_index_scan *scan = &pipeline->scan;
    struct bzd_tags tags = {.execution = scan->execution, .field = pipeline->result.columns.all->field};
    scan->take = bzd_tags_take;
    scan->user = &tags;
    if (pipeline->near.measure != NULL)
        bzd_nearest_scan(scan, pipeline->near.measure);
    else if (scan->execution->query.filter != NULL || scan->root->is_listed ||
             !bzd_tags_take_from_tree(&tags))
        bzd_index_scan(scan, NULL);
    report_total(scan->execution, tags.table.count);
    for (size_t i = 0; i < tags.table.size && scan->execution->status == BLITZDB_OK; i++)
        if (tags.table.slots[i].hash != 0 && !bzd_result_keep(&pipeline->result, tags.table.slots[i].item))
            break;
    bzd_result_emit_kept(&pipeline->result);
}

void bzd_query_run(struct bzd_execution *execution, blitzdb_row_fn fn, void *user) {
    struct pipeline pipeline = {.scan = {.execution = execution, .root = bzd_plan_create(execution)}};
    if (pipeline.scan.root == NULL ||
        (pipeline.scan.root->has_text && !bzd_text_search_begin(execution, pipeline.scan.root)) ||
        !bzd_result_init(&pipeline.result, execution, fn, user))
        return;
    if (execution->query.nearest != 0 &&
        !bzd_column_init(&pipeline.near, execution, BLITZDB_COLUMN_DISTANCE, execution->query.near_field))
        return;
    if (!pipeline.result.columns.are_grouped)
        return_keys(&pipeline);
    else if (pipeline.result.columns.all->kind == BLITZDB_COLUMN_TAG)
        return_tags(&pipeline);
    else
        return_groups(&pipeline);
}

blitzdb_status bzd_query_copy(const blitzdb_query *given, blitzdb_query *query_out) {
    const size_t released_size = offsetof(blitzdb_query, scorer);
    *query_out =
        (blitzdb_query){.error = bzd_struct_has(given->struct_size, released_size) ? given->error : NULL};
    bzd_error_clear(query_out->error);
    if (given->struct_size < released_size || given->struct_size > sizeof *query_out)
        return bzd_error_struct_size(query_out->error, "options of the query", given->struct_size,
                                     sizeof *query_out);
    memcpy(query_out, given, given->struct_size);
    query_out->struct_size = sizeof *query_out;
    return BLITZDB_OK;
}

static blitzdb_status check(const blitzdb_query *query) {
    const uint32_t flags = BLITZDB_QUERY_WHOLE_HASH | BLITZDB_QUERY_RANKED | BLITZDB_QUERY_EXACT |
                           BLITZDB_QUERY_ALL_MATCHES | BLITZDB_QUERY_SORT_VALUES;
    if (query->index == NULL || !bzd_size_is_valid(query->columns, query->column_count) ||
        query->flags > flags)
        return bzd_error_set(query->error, BLITZDB_INVALID, 0,
                             "a query needs an index, known flags, and the columns that it counts");
    if (query->scorer > BLITZDB_SCORER_CONSTANT ||
        !bzd_size_is_valid(query->highlight[0].data, query->highlight[0].size) ||
        !bzd_size_is_valid(query->highlight[1].data, query->highlight[1].size))
        return bzd_error_set(query->error, BLITZDB_INVALID, 0,
                             "a query needs a known scorer, and the highlight bytes that it counts");
    return BLITZDB_OK;
}

blitzdb_status bzd_query_begin(struct bzd_execution *execution, blitzdb *db, const blitzdb_query *given) {
    blitzdb_query query;
    if (given == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_query_copy(given, &query);
    if (status == BLITZDB_OK)
        status = bzd_enter(db);
    if (status == BLITZDB_OK)
        status = check(&query);
    if (status == BLITZDB_OK)
        status = bzd_execution_begin(execution, db, &query);
    return bzd_error_complete(query.error, status);
}

blitzdb_status bzd_query_execute(struct bzd_execution *execution, blitzdb *db, const blitzdb_query *query,
                                 blitzdb_row_fn fn, void *user) {
    const blitzdb_status status = bzd_query_begin(execution, db, query);
    if (status != BLITZDB_OK)
        return status;
    bzd_query_run(execution, fn, user);
    return bzd_error_complete(execution->query.error, bzd_execution_end(execution));
}

/** The caller's row callback, which is wrapped when the returned keys must be marked as recently used. */
struct row_receiver {
    blitzdb *db;
    blitzdb_row_fn fn;
    void *user;
};

/**
 * Marks the key of a row as used, and passes the row to the caller. This keeps LRU and LFU from evicting
 * documents that are read only by queries.
 */
static int mark_and_forward(void *user, const blitzdb_row *row) {
    const struct row_receiver *receiver = user;
    const blitzdb *db = receiver->db;
    const struct bzd_slice key = bzd_slice_of(row->key.data, row->key.size);
    struct bzd_spot spot;
    if (key.data != NULL && row->column_count > 0 &&
        bzd_spot_lock(db, key, bzd_rwlock_read_acquire, bzd_rwlock_read_release, &spot) == BLITZDB_OK) {
        const bzd_ref ref = bzd_table_find(bzd_spot_table(&spot), spot.hash, key);
        if (ref != 0)
            bzd_touch(db->core, spot.shard, spot.keyspace, spot.hash, ref);
        bzd_spot_unlock(db, spot.shard, bzd_rwlock_read_release);
    }
    return receiver->fn(receiver->user, row);
}

blitzdb_status blitzdb_query_execute(blitzdb *db, const blitzdb_query *query, blitzdb_row_fn fn, void *user) {
    struct bzd_execution execution;
    struct row_receiver receiver = {db, fn, user};
    const bool marks = db != NULL && fn != NULL && db->core->tracks_use;
    return bzd_query_execute(&execution, db, query, marks ? mark_and_forward : fn, marks ? &receiver : user);
}
