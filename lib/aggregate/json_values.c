#include "aggregate/json_values.h"

#include "query/json_column.h"

/** Moves the bytes of a value out of the text buffer, which is reused. Returns false if the query has failed.
 */
static bool keep_value(struct bzd_json_values *values, blitzdb_datum *item) {
    void *copy = values->text.size > 0 ? bzd_scratch_alloc(values->scratch, item->bytes.size) : NULL;
    if (copy != NULL && item->bytes.size > 0)
        item->bytes.data = memcpy(copy, item->bytes.data, item->bytes.size);
    return bzd_execution_step(values->execution, 1);
}

/** Appends a JSON value to the list. Returns false if the query has failed. */
static bool add_value(struct bzd_json_values *values, const struct bzd_json_node *node) {
    if (values->wants_numbers && !bzd_json_is_number(node))
        return bzd_execution_step(values->execution, 1);
    if (values->count == values->capacity) {
        blitzdb_datum *grown = bzd_scratch_alloc(values->scratch, (2 * values->count + 4) * sizeof *grown);
        if (grown == NULL)
            return false;
        values->items =
            values->count > 0 ? memcpy(grown, values->items, values->count * sizeof *grown) : grown;
        values->capacity = 2 * values->count + 4;
    }
    blitzdb_datum *item = &values->items[values->count++];
    bzd_json_column_show_node(values->execution, node, &values->text, item);
    return keep_value(values, item);
}

static blitzdb_status add_match(void *user, const struct bzd_json_match *match) {
    struct bzd_json_children children;
    struct bzd_json_node element;
    if (match->value.kind != BLITZDB_JSON_ARRAY)
        return add_value(user, &match->value) ? BLITZDB_OK : BLITZDB_CANCELED;
    bzd_json_children_init(&children, &match->value, 0);
    while (bzd_json_next(&children, NULL, &element))
        if (!add_value(user, &element))
            return BLITZDB_CANCELED;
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
    struct bzd_json_document document;
    if (!bzd_json_column_charge(values->execution, field, values->execution->emitted))
        return blitzdb_datum_none();
    bzd_json_document_init(&document, field->heap, values->execution->emitted);
    values->wants_numbers = field->is.kind == BLITZDB_FIELD_NUMBER;
    values->items = NULL;
    values->count = values->capacity = 0;
    const blitzdb_status status =
        bzd_json_path_evaluate(&field->json->path, &document.root, 0, add_match, values);
    if (status != BLITZDB_OK && status != BLITZDB_CANCELED)
        bzd_execution_fail(values->execution, status, field->is.name,
                           status == BLITZDB_TOO_LARGE ? "visits too many values; use a simpler path"
                                                       : "could not be read");
    if (values->count == 0)
        return blitzdb_datum_none();
    return bzd_operand_list(values->items, values->count);
}
