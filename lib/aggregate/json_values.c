#include "aggregate/json_values.h"

#include "query/json_column.h"

/** Moves the bytes of a value out of the text buffer, which is reused. */
static void keep_value(struct bzd_json_values *values, blitzdb_datum *item) {
    void *copy = values->text.size > 0 ? bzd_scratch_alloc(values->scratch, item->bytes.size) : NULL;
    if (copy != NULL && item->bytes.size > 0)
        item->bytes.data = memcpy(copy, item->bytes.data, item->bytes.size);
}

/** Appends a JSON value to the list. Returns CANCELED if the query has failed. */
static blitzdb_status add_value(void *user, const struct bzd_json_node *node) {
    struct bzd_json_values *values = user;
    if (!bzd_execution_step(values->execution, 1))
        return BLITZDB_CANCELED;
    if (values->wants_numbers && !bzd_json_is_number(node))
        return BLITZDB_OK;
    if (values->count == values->capacity) {
        blitzdb_datum *grown = bzd_scratch_alloc(values->scratch, (2 * values->count + 4) * sizeof *grown);
        if (grown == NULL)
            return BLITZDB_CANCELED;
        values->items =
            values->count > 0 ? memcpy(grown, values->items, values->count * sizeof *grown) : grown;
        values->capacity = 2 * values->count + 4;
    }
    blitzdb_datum *item = &values->items[values->count++];
    bzd_json_column_show_node(values->execution, node, &values->text, item);
    keep_value(values, item);
    return BLITZDB_OK;
}

blitzdb_datum bzd_json_values_read(struct bzd_json_values *values, const struct bzd_field *field,
                                   bool wants_first) {
    if (wants_first) {
        blitzdb_datum first;
        bzd_json_column_first(values->execution, field, values->execution->emitted, &values->text, &first);
        keep_value(values, &first);
        return first;
    }
    values->wants_numbers = field->is.kind == BLITZDB_FIELD_NUMBER;
    values->items = NULL;
    values->count = values->capacity = 0;
    bzd_json_column_each(values->execution, field, values->execution->emitted, add_value, values);
    if (values->count == 0)
        return blitzdb_datum_none();
    return bzd_operand_list(values->items, values->count);
}
