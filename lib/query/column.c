#include "query/column.h"

#include <stdlib.h>

#include "query/datum.h"
#include "query/json_column.h"
#include "query/planner.h"

/**
 * Creates a temporary field definition for a hash field or a JSON path that the index does not declare.
 * Returns NULL if the query has failed.
 */
static const struct bzd_field *undeclared(struct bzd_execution *execution, const char *name, bool is_number) {
    if (execution->view.declared->type == BLITZDB_TYPE_STRING) {
        bzd_execution_fail(execution, BLITZDB_INVALID, name,
                           "is not a field of the index; declare it, or ask for the column VALUE");
        return NULL;
    }
    struct bzd_field *field = bzd_execution_alloc(execution, 1, sizeof *field);
    if (field == NULL)
        return NULL;
    field->is.name = name;
    field->is.kind = is_number ? BLITZDB_FIELD_NUMBER : BLITZDB_FIELD_WORD;
    field->heap = execution->view.heap;
    if (execution->view.declared->type == BLITZDB_TYPE_JSON)
        return bzd_json_column_init(execution, field) ? field : NULL;
    bzd_field_set_source(field, name);
    return field;
}

/**
 * Searches a filter recursively. It must tolerate an invalid filter, because a pipeline calls it before the
 * planner has validated the filter.
 */
static const blitzdb_filter *find_distance(struct bzd_execution *execution, const blitzdb_filter *filter,
                                           struct bzd_slice name, unsigned depth) {
    const blitzdb_filter *found = NULL;
    if (filter->test == BLITZDB_TEST_WITHIN && filter->field != NULL && filter->upper.bytes.data != NULL)
        return bzd_slice_equal(bzd_datum_bytes(&filter->upper), name) ? filter : NULL;
    if (filter->test < BLITZDB_TEST_AND || filter->parts == NULL || !bzd_plan_check_depth(execution, depth))
        return NULL;
    for (size_t i = 0; found == NULL && i < filter->part_count && bzd_execution_step(execution, 1); i++)
        found = find_distance(execution, &filter->parts[i], name, depth + 1);
    return found;
}

const blitzdb_filter *bzd_column_find_distance(struct bzd_execution *execution, const char *name) {
    const blitzdb_filter *filter = execution->query.filter;
    return filter != NULL && bzd_execution_field(execution, name) == NULL
               ? find_distance(execution, filter, bzd_slice_of(name, strlen(name)), 1)
               : NULL;
}

bool bzd_column_init(struct bzd_column *column, struct bzd_execution *execution, uint32_t kind,
                     const char *name) {
    column->kind = kind;
    if (kind == BLITZDB_COLUMN_VALUE && execution->view.declared->type == BLITZDB_TYPE_JSON) {
        column->field = undeclared(execution, "$", false);
        return column->field != NULL;
    }
    if (kind == BLITZDB_COLUMN_VALUE)
        return execution->view.declared->type != BLITZDB_TYPE_HASH ||
               bzd_execution_fail(execution, BLITZDB_INVALID, NULL,
                                  "the column VALUE is for structs; set the flag WHOLE_HASH");
    if (kind == BLITZDB_COLUMN_SCORE)
        return true;
    if (name == NULL || kind > BLITZDB_COLUMN_HIGHLIGHT)
        return kind == BLITZDB_COLUMN_COUNT ||
               bzd_execution_fail(execution, BLITZDB_INVALID, NULL,
                                  "a column needs a known kind and a field, and nearest a near_field");
    const blitzdb_filter *within =
        kind <= BLITZDB_COLUMN_DISTANCE ? bzd_column_find_distance(execution, name) : NULL;
    if (within != NULL) {
        column->kind = kind = BLITZDB_COLUMN_DISTANCE;
        name = within->field;
    }
    column->field = bzd_execution_field(execution, name);
    if (kind == BLITZDB_COLUMN_TAG &&
        (column->field == NULL || column->field->is.kind != BLITZDB_FIELD_WORD ||
         execution->query.column_count > 1))
        return bzd_execution_fail(execution, BLITZDB_INVALID, name,
                                  "must be a WORD field of the index, and the only column, to list its tags");
    if (column->field == NULL)
        column->field = undeclared(execution, name, kind >= BLITZDB_COLUMN_SUM && kind <= BLITZDB_COLUMN_AVG);
    if (column->field == NULL)
        return false;
    if (kind == BLITZDB_COLUMN_DISTANCE)
        column->measure = bzd_field_distance_create(
            execution, column->field, within != NULL ? within->value.bytes : execution->query.near);
    if ((kind == BLITZDB_COLUMN_SUM || kind == BLITZDB_COLUMN_AVG) &&
        column->field->is.kind != BLITZDB_FIELD_NUMBER)
        return bzd_execution_fail(execution, BLITZDB_INVALID, name,
                                  "cannot be added up; declare it as a number");
    return bzd_execution_step(execution, 1);
}

static void add_sort_key(struct bzd_columns *columns, size_t column, int32_t order) {
    const struct bzd_field *field = columns->all[column].field;
    size_t at = columns->sort_key_count++;
    for (; at > 0 && llabs(columns->sort_keys[at - 1].order) > llabs(order); at--)
        columns->sort_keys[at] = columns->sort_keys[at - 1];
    columns->sort_keys[at] = (struct bzd_sort_key){column, order, field != NULL ? &field->is : NULL};
}

/** Returns true if the query is to be sorted by score when no column specifies an order. */
static bool is_ranked(const struct bzd_execution *execution) {
    return (execution->query.flags & BLITZDB_QUERY_RANKED) != 0 && execution->query.nearest == 0 &&
           execution->text != NULL && execution->text->root->has_score;
}

bool bzd_columns_init(struct bzd_columns *columns, struct bzd_execution *execution) {
    const blitzdb_column *given = execution->query.columns;
    columns->count = execution->query.column_count;
    if (columns->count == 0 && !is_ranked(execution))
        return true;
    const size_t room = columns->count + (columns->count < SIZE_MAX); /* Leaves room for a hidden score. */
    columns->are_grouped = columns->count > 0 && bzd_column_is_grouped(given->kind);
    columns->all = bzd_execution_alloc(execution, room, sizeof *columns->all);
    columns->sort_keys = bzd_execution_alloc(execution, room, 2 * sizeof *columns->sort_keys);
    for (size_t i = 0; i < columns->count; i++) {
        if (execution->status != BLITZDB_OK ||
            !bzd_column_init(&columns->all[i], execution, given[i].kind, given[i].field))
            return false;
        if (bzd_column_is_grouped(given[i].kind) != columns->are_grouped)
            return bzd_execution_fail(
                execution, BLITZDB_INVALID, NULL,
                "columns of keys and of groups are mixed; make each a GROUP or an aggregate");
        if (given[i].order != 0)
            add_sort_key(columns, i, given[i].order);
    }
    for (size_t i = 0; i < columns->count; i++)
        if (given[i].kind == BLITZDB_COLUMN_GROUP || given[i].kind == BLITZDB_COLUMN_TAG)
            columns->sort_keys[columns->sort_key_count++] = (struct bzd_sort_key){i, 1, NULL};
    if (execution->status == BLITZDB_OK && is_ranked(execution) && !columns->are_grouped &&
        columns->sort_key_count == 0) {
        columns->all[columns->count].kind = BLITZDB_COLUMN_SCORE;
        add_sort_key(columns, columns->count, -1);
    }
    return execution->status == BLITZDB_OK;
}

void bzd_column_read(const struct bzd_column *column, struct bzd_execution *execution, const uint8_t *entry,
                     struct bzd_buffer *text, blitzdb_datum *datum_out) {
    const struct bzd_field *field = column->field;
    if (field != NULL && field->json != NULL) {
        if (column->measure != NULL)
            bzd_datum_of_real(bzd_field_distance_of_document(column->measure, execution, entry), datum_out);
        else if (column->kind == BLITZDB_COLUMN_FIELD && field->json->takes_any_kind)
            bzd_json_column_first(execution, field, entry, text, datum_out);
        else
            bzd_json_column_value(execution, field, entry, text, datum_out);
        return;
    }
    const struct bzd_slice bytes =
        field != NULL ? bzd_field_bytes(field, entry, execution->view.now_ms) : bzd_entry_value(entry);
    const uint32_t kind = field != NULL ? field->is.kind : 0;
    uint64_t code;
    double point[2];
    if (bytes.data == NULL || (kind == BLITZDB_FIELD_NUMBER && !bzd_field_number(field, bytes, &code)) ||
        (kind == BLITZDB_FIELD_POINT && !bzd_field_point(field, bytes, point))) {
        *datum_out = blitzdb_datum_none();
        if (bytes.data != NULL && field->source.data != NULL)
            datum_out->bytes = (blitzdb_bytes){bytes.data, bytes.size};
    } else if (kind == BLITZDB_FIELD_NUMBER) {
        bzd_code_to_datum(field->is.format, code, datum_out);
        if (field->source.data != NULL)
            datum_out->bytes = (blitzdb_bytes){bytes.data, bytes.size};
    } else if (column->measure != NULL) {
        bzd_datum_of_real(bzd_field_distance_of(column->measure, bytes), datum_out);
    } else {
        *datum_out = blitzdb_datum_bytes(bytes.data, bytes.size);
    }
}
