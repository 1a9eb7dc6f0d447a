#include "aggregate/sort_stage.h"

#include <math.h>

#include "aggregate/saved_row.h"
#include "query/top_n.h"

/**
 * The sort keys are the terms of the step, then the row's key or group keys, and finally the row's sequence
 * number, which is unique. The `bytes` member of that last sort key is not compared, so it is used to hold
 * the buffer of the saved row.
 */
struct sorting {
    struct bzd_top_n top;
    size_t count, released;
    struct bzd_sort_key keys[];
};

void bzd_sort_stage_init(struct bzd_stage *stage, struct bzd_execution *execution) {
    const struct bzd_schema *schema = stage->input;
    struct sorting *sorting = bzd_execution_alloc(
        execution, 1,
        sizeof *sorting + (stage->step->term_count + schema->count + 1) * sizeof *sorting->keys);
    if (sorting == NULL)
        return;
    size_t count = 0;
    for (; count < stage->step->term_count; count++) {
        const uint8_t slot = stage->slots[2 * count];
        const struct bzd_field *field = schema->properties[slot].field;
        sorting->keys[count] = (struct bzd_sort_key){slot, stage->step->terms[count].order < 0 ? -1 : 1,
                                                     field != NULL ? &field->is : NULL};
    }
    for (size_t slot = 0; slot < schema->count; slot++)
        if (schema->properties[slot].is_identity)
            sorting->keys[count++] = (struct bzd_sort_key){slot, 1, NULL};
    sorting->keys[count++].order = 1;
    sorting->top = (struct bzd_top_n){
        .execution = execution, .sort_keys = sorting->keys, .sort_key_count = count, .wanted = stage->wanted};
    stage->state = sorting;
}

/** Sets the sort keys of a row. A list is sorted by its first element, and NaN is sorted like null. */
static void set_keys(const struct sorting *sorting, struct bzd_top_n_row *row, const blitzdb_datum *values) {
    for (size_t i = 0; i + 1 < sorting->top.sort_key_count; i++) {
        const blitzdb_datum *value = &values[sorting->keys[i].column];
        if (value->kind == BLITZDB_DATUM_LIST && value->integer > 0)
            value = value->bytes.data;
        row->data[i] = *value;
        if (value->kind == BLITZDB_DATUM_LIST || isnan(value->real))
            row->data[i].kind = BLITZDB_DATUM_NONE;
    }
}

void bzd_sort_stage_take(struct bzd_stage *stage, struct bzd_execution *execution) {
    struct sorting *sorting = stage->state;
    struct bzd_top_n *top = &sorting->top;
    struct bzd_top_n_row *row = bzd_top_n_prepare(top, NULL);
    if (row == NULL)
        return;
    blitzdb_datum *number = &row->data[top->sort_key_count - 1];
    number->kind = BLITZDB_DATUM_REAL;
    number->real = (double)stage->received;
    set_keys(sorting, row, stage->input->values);
    bzd_top_n_offer(top);
    if (top->count < top->capacity && top->rows[top->count] == row)
        return; /* The row was rejected. */
    const blitzdb_datum *saved =
        bzd_saved_row_store(&number->bytes, execution, stage->input->values, stage->input->count);
    if (saved != NULL)
        set_keys(sorting, row, saved);
}

bool bzd_sort_stage_next(struct bzd_stage *stage) {
    struct sorting *sorting = stage->state;
    if (sorting->released == 0)
        sorting->count = bzd_top_n_finish(&sorting->top);
    if (sorting->released == sorting->count)
        return false;
    const struct bzd_top_n_row *row = sorting->top.rows[sorting->released++];
    memcpy(stage->output->values, row->data[sorting->top.sort_key_count - 1].bytes.data,
           stage->output->count * sizeof *stage->output->values);
    return true;
}
