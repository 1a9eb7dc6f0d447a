#include "query/result.h"

#include "base/prefetch.h"
#include "query/json_column.h"
#include "query/text_search.h"

bool bzd_result_init(struct bzd_result *result, struct bzd_execution *execution, blitzdb_row_fn fn,
                     void *user) {
    const blitzdb_query *query = &execution->query;
    struct bzd_columns *columns = &result->columns;
    result->execution = execution;
    result->fn = fn;
    result->user = user;
    if (!bzd_columns_init(columns, execution))
        return false;
    if (bzd_execution_wants_hash(execution) &&
        (columns->are_grouped || execution->view.declared->type != BLITZDB_TYPE_HASH))
        return bzd_execution_fail(
            execution, BLITZDB_INVALID, NULL,
            "the flag WHOLE_HASH is not for structs, documents or groups; name columns");
    if (fn != NULL &&
        (query->limit == 0 || __builtin_add_overflow(query->offset, query->limit, &result->end)))
        result->end = UINT64_MAX;
    result->kept = (struct bzd_top_n){.execution = execution,
                                      .sort_keys = columns->sort_keys,
                                      .sort_key_count = columns->sort_key_count,
                                      .wanted = result->end};
    /* The sort keys of a JSON document may need buffers, which are reused together with their row. */
    if (execution->view.declared->type == BLITZDB_TYPE_JSON)
        result->kept.extra_size = columns->sort_key_count * sizeof(struct bzd_buffer);
    return true;
}

static void read_datum(const struct bzd_result *result, const void *subject, size_t column,
                       struct bzd_buffer *text, blitzdb_datum *datum_out) {
    if (result->grouping != NULL)
        bzd_grouping_read(result->grouping, subject, column, datum_out);
    else if (result->columns.all[column].kind == BLITZDB_COLUMN_SCORE)
        *datum_out = blitzdb_datum_real(bzd_text_search_score(result->execution, subject));
    else if (result->columns.all[column].kind == BLITZDB_COLUMN_TAG)
        *datum_out = *(const blitzdb_datum *)subject;
    else
        bzd_column_read(&result->columns.all[column], result->execution, subject, text, datum_out);
}

/** Reads a column of the row that is emitted. */
static void show_datum(struct bzd_result *result, const void *subject, size_t index) {
    struct bzd_column *column = &result->columns.all[index];
    const blitzdb_query *query = &result->execution->query;
    if (result->execution->view.declared->type == BLITZDB_TYPE_JSON && column->kind <= BLITZDB_COLUMN_VALUE &&
        ((query->flags & BLITZDB_QUERY_SORT_VALUES) == 0 || query->columns[index].order == 0))
        bzd_json_column_show(result->execution, column->field, subject, column->kind == BLITZDB_COLUMN_VALUE,
                             &column->text, &result->data[index]);
    else
        read_datum(result, subject, index, &column->text, &result->data[index]);
    if (column->kind == BLITZDB_COLUMN_HIGHLIGHT)
        bzd_highlight(&column->highlight, result->execution, column->field, &result->data[index]);
}

static bool reserve(struct bzd_result *result, size_t count) {
    if (count <= result->capacity)
        return true;
    result->capacity += count;
    result->data = bzd_execution_alloc(result->execution, result->capacity, sizeof *result->data);
    return result->data != NULL;
}

/** Appends the names and values of a hash to the columns, and returns the total number of values in the
 * row. */
static size_t read_hash(struct bzd_result *result, const uint8_t *block) {
    const struct bzd_view *view = &result->execution->view;
    size_t count = result->columns.count;
    struct bzd_entry entry;
    struct bzd_value hash;
    bzd_entry_decode_general(block, &entry);
    bzd_value_of_entry(&hash, (struct bzd_home){.heap = view->heap}, &entry);
    const size_t length = (size_t)bzd_value_count(&hash);
    if (!reserve(result, count + 2 * length))
        return 0;
    for (size_t rank = 0; rank < length && bzd_execution_step(result->execution, 1); rank++) {
        struct bzd_decoded field;
        bzd_value_at(&hash, rank, &field);
        if (bzd_is_past(field.element.expire_at_ms, view->now_ms))
            continue;
        result->data[count++] = blitzdb_datum_bytes(field.element.data, field.element.size);
        result->data[count++] = blitzdb_datum_bytes(field.element.value, field.element.value_size);
    }
    return count;
}

bool bzd_result_emit(struct bzd_result *result, const void *subject) {
    struct bzd_execution *execution = result->execution;
    if (result->emitted++ < execution->query.offset)
        return true;
    blitzdb_row row = {.column_count = bzd_execution_wants_hash(execution) ? read_hash(result, subject)
                                                                           : result->columns.count};
    if (!bzd_execution_step(execution, 1 + row.column_count) || !reserve(result, row.column_count))
        return false;
    if (!result->columns.are_grouped) {
        struct bzd_entry entry;
        bzd_entry_decode(subject, &entry);
        row.key = (blitzdb_bytes){entry.key.data, entry.key.size};
    }
    for (size_t i = 0; i < result->columns.count; i++)
        show_datum(result, subject, i);
    if (execution->status != BLITZDB_OK)
        return false;
    row.columns = result->data;
    execution->emitted = subject;
    if (result->fn(result->user, &row) != 0)
        result->end = 0;
    return result->emitted < result->end;
}

bool bzd_result_emit_keys(struct bzd_result *result, struct bzd_key_batch *batch, uint64_t keys) {
    enum { AHEAD = 40 }; /* the prefetch distance in keys, which may reach into the next batch */
    blitzdb_row row = {0};
    bzd_key_batch_load(batch, keys & ~(keys << AHEAD), false);
    batch->started = keys >> (BZD_KEY_BATCH_MAX - AHEAD);
    while (keys != 0) {
        unsigned i = bzd_key_batch_next(&keys);
        bzd_key_batch_prefetch(batch, i + AHEAD, 0);
        if (result->emitted++ < result->execution->query.offset)
            continue;
        struct bzd_entry entry;
        bzd_entry_decode(batch->pairs[i].entry, &entry);
        row.key = (blitzdb_bytes){entry.key.data, entry.key.size};
        result->execution->emitted = batch->pairs[i].entry;
        if (result->fn(result->user, &row) != 0 || result->emitted >= result->end)
            return false;
    }
    return true;
}

bool bzd_result_keep(struct bzd_result *result, const void *subject) {
    struct bzd_top_n_row *row = result->end > 0 ? bzd_top_n_prepare(&result->kept, subject) : NULL;
    if (row == NULL)
        return false;
    struct bzd_buffer *texts = (struct bzd_buffer *)(void *)(row->data + result->kept.sort_key_count);
    for (size_t i = 0; i < result->kept.sort_key_count; i++)
        read_datum(result, subject, result->kept.sort_keys[i].column,
                   result->kept.extra_size > 0 ? &texts[i] : NULL, &row->data[i]);
    bzd_top_n_offer(&result->kept);
    return result->kept.sort_key_count > 0 || result->kept.count < result->end;
}

bool bzd_result_emit_kept(struct bzd_result *result) {
    enum { AHEAD = 8 };
    const size_t count = bzd_top_n_finish(&result->kept);
    for (size_t i = 0; i < count; i++) {
        if (i + AHEAD < count)
            bzd_prefetch(result->kept.rows[i + AHEAD]->subject);
        if (!bzd_result_emit(result, result->kept.rows[i]->subject))
            return false;
    }
    return result->execution->status == BLITZDB_OK;
}
