#include "base/error.h"
#include "base/struct_size.h"
#include "query/index_scan.h"
#include "query/result.h"
#include "write/core.h"

/** The state of the pipeline that turns matching keys into result rows. */
struct cursor {
    struct bzd_index_scan scan;
    struct bzd_result result;
    struct bzd_column near; /* has a `measure` if the query wants only the nearest keys */
    uint64_t total;
    uint64_t step;   /* in an ordered scan, the ordered part of the latest key's code */
    bool counts;     /* the total is wanted, and cannot be computed from ranks */
    bool holds_back; /* no row may be emitted before the scan has ended */
    bool has_enough;
};

struct nearest {
    const struct bzd_field_distance *measure;
    struct bzd_top_n top;
};

static bool take_nearest(void *user, struct bzd_key_batch *batch, uint64_t keys) {
    struct nearest *nearest = user;
    double distances[BZD_KEY_BATCH_MAX];
    for (keys = bzd_field_distance_of_keys(nearest->measure, batch, keys, distances); keys != 0;) {
        unsigned i = bzd_key_batch_next(&keys);
        if (nearest->top.last != NULL && distances[i] > nearest->top.last->data->real)
            continue;
        struct bzd_top_n_row *row = bzd_top_n_prepare(&nearest->top, batch->pairs[i].entry);
        if (row == NULL)
            return false;
        row->data[0] = blitzdb_datum_real(distances[i]);
        bzd_top_n_offer(&nearest->top);
    }
    return true;
}

/** Works like bzd_index_scan(), but passes on only the nearest keys. */
static void scan_nearest(const struct bzd_index_scan *outer, const struct bzd_field_distance *measure) {
    static const struct bzd_sort_key ascending = {.order = 1};
    struct bzd_execution *execution = outer->execution;
    struct nearest nearest = {measure,
                              {.execution = execution,
                               .sort_keys = &ascending,
                               .sort_key_count = 1,
                               .wanted = execution->query.nearest}};
    bzd_index_scan(
        &(struct bzd_index_scan){
            .execution = execution, .root = outer->root, .take = take_nearest, .user = &nearest},
        NULL);
    struct bzd_key_batch one = {.execution = execution};
    const size_t count = bzd_top_n_finish(&nearest.top);
    for (size_t i = 0; i < count && bzd_execution_step(execution, 1); i++) {
        one.pairs->entry = nearest.top.rows[i]->subject;
        one.loaded = 0;
        if (!outer->take(outer->user, &one, 1))
            return;
    }
}

static void report_total(const struct bzd_execution *execution, uint64_t total) {
    if (execution->query.total_out != NULL && execution->status == BLITZDB_OK)
        *execution->query.total_out = total;
}

/** Returns true if this key of an ordered scan, and so every later key, sorts after all earlier keys. The
 * code of a word orders only its first four bytes. */
static bool is_next_step(struct cursor *cursor, uint64_t code) {
    const uint64_t before = cursor->step;
    const bool is_word = cursor->scan.order->is.kind == BLITZDB_FIELD_WORD;
    if (cursor->scan.is_at_absent)
        cursor->step = UINT64_MAX;
    else
        cursor->step = is_word ? code >> 32 : code;
    return cursor->step != before;
}

static bool take_key(struct cursor *cursor, struct bzd_pair pair) {
    struct bzd_result *result = &cursor->result;
    if (!cursor->holds_back && result->columns.sort_key_count == 0)
        return bzd_result_emit(result, pair.entry);
    if (cursor->scan.order != NULL && is_next_step(cursor, pair.code) &&
        (cursor->holds_back ? result->kept.count >= result->end : !bzd_result_emit_kept(result)))
        return false;
    return bzd_result_keep(result, pair.entry);
}

static bool take_keys(void *user, struct bzd_key_batch *batch, uint64_t keys) {
    struct cursor *cursor = user;
    if (!cursor->holds_back && cursor->result.columns.count == 0 && batch->execution->query.flags == 0)
        return bzd_result_emit_keys(&cursor->result, batch, keys);
    if (cursor->counts)
        cursor->total += (uint64_t)__builtin_popcountll(keys);
    if (!cursor->has_enough)
        bzd_key_batch_load(batch, keys,
                           cursor->result.columns.count > 0 || batch->execution->query.flags != 0);
    while (keys != 0 && !cursor->has_enough)
        cursor->has_enough = !take_key(cursor, batch->pairs[bzd_key_batch_next(&keys)]);
    return cursor->counts || !cursor->has_enough;
}

static void scan_keys(struct cursor *cursor) {
    const struct bzd_columns *columns = &cursor->result.columns;
    const struct bzd_column *first =
        columns->sort_key_count > 0 ? &columns->all[columns->sort_keys->column] : NULL;
    struct bzd_index_scan *scan = &cursor->scan;
    scan->take = take_keys;
    scan->user = cursor;
    scan->is_short = cursor->result.end < BZD_KEY_BATCH_MAX / 4;
    if (cursor->near.measure != NULL)
        scan_nearest(scan, cursor->near.measure);
    else if (first != NULL && first->kind == BLITZDB_COLUMN_FIELD &&
             bzd_index_scan_has_order(scan, first->field, cursor->counts ? UINT64_MAX : cursor->result.end))
        bzd_index_scan_in_order(scan, first->field, columns->sort_keys->order < 0);
    else
        bzd_index_scan(scan, NULL);
}

static void return_keys(struct cursor *cursor) {
    const struct bzd_execution *execution = cursor->scan.execution;
    const uint64_t known = cursor->near.measure == NULL ? cursor->scan.root->count : BZD_UNKNOWN;
    cursor->counts = execution->query.total_out != NULL && known == BZD_UNKNOWN;
    cursor->total = cursor->counts ? 0 : known;
    cursor->holds_back = cursor->counts || execution->query.effort != 0;
    cursor->has_enough = cursor->result.end == 0 || execution->query.offset >= known;
    if (!cursor->holds_back)
        report_total(execution, cursor->total);
    if (cursor->counts || !cursor->has_enough)
        scan_keys(cursor);
    if (cursor->holds_back)
        report_total(execution, cursor->total);
    if (cursor->result.kept.count > 0)
        bzd_result_emit_kept(&cursor->result);
}

static void return_groups(struct cursor *cursor) {
    struct bzd_index_scan *scan = &cursor->scan;
    struct bzd_grouping *grouping = bzd_grouping_create(scan->execution, &cursor->result.columns);
    if (grouping == NULL)
        return;
    const struct bzd_field *useful = bzd_grouping_field(grouping);
    cursor->result.grouping = grouping;
    scan->take = bzd_grouping_take;
    scan->user = grouping;
    if (cursor->near.measure != NULL)
        scan_nearest(scan, cursor->near.measure);
    else if (useful == NULL && scan->root->count != BZD_UNKNOWN)
        bzd_grouping_take_count(grouping, scan->root->count);
    else if (scan->execution->view.keys[0] == NULL && bzd_grouping_reads_entries(grouping, useful))
        bzd_index_scan(scan, NULL); /* This visits the entries in the order of their addresses. */
    else
        bzd_index_scan(scan, useful);
    report_total(scan->execution, grouping->table.count);
    const struct bzd_row_group *group = grouping->groups;
    while (group != NULL && bzd_result_keep(&cursor->result, group))
        group = group->next;
    bzd_result_emit_kept(&cursor->result);
}

static void run(struct bzd_execution *execution, blitzdb_row_fn fn, void *user) {
    struct cursor cursor = {.scan = {.execution = execution, .root = bzd_plan_create(execution)}};
    if (cursor.scan.root == NULL || !bzd_result_init(&cursor.result, execution, fn, user))
        return;
    if (execution->query.nearest != 0 &&
        !bzd_column_init(&cursor.near, execution, BLITZDB_COLUMN_DISTANCE, execution->query.near_field))
        return;
    if (cursor.result.columns.are_grouped)
        return_groups(&cursor);
    else
        return_keys(&cursor);
}

static blitzdb_status check(const blitzdb_query *query, blitzdb_error *error) {
    if (query->struct_size != sizeof *query) /* Every release has had this size. */
        return bzd_error_struct_size(error, "options of the query", query->struct_size, sizeof *query);
    if (query->index == NULL || !bzd_size_is_valid(query->columns, query->column_count) ||
        query->flags > BLITZDB_QUERY_WHOLE_HASH)
        return bzd_error_set(error, BLITZDB_INVALID, 0,
                             "a query needs an index, known flags, and the columns that it counts");
    return BLITZDB_OK;
}

blitzdb_status blitzdb_query_execute(blitzdb *db, const blitzdb_query *query, blitzdb_row_fn fn, void *user) {
    if (query == NULL)
        return BLITZDB_INVALID;
    blitzdb_error *error = bzd_struct_has(query->struct_size, sizeof *query) ? query->error : NULL;
    struct bzd_execution execution;
    bzd_error_clear(error);
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK)
        status = check(query, error);
    if (status == BLITZDB_OK)
        status = bzd_execution_begin(&execution, db, query);
    if (status == BLITZDB_OK) {
        run(&execution, fn, user);
        status = bzd_execution_end(&execution);
    }
    return bzd_error_complete(error, status);
}
