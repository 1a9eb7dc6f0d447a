#include "questions/column.h"

#include <stdlib.h>

#include "questions/datum.h"

/** A field of the hashes that the index does not have; NULL: the question has failed. */
static const struct bzd_field *undeclared(struct bzd_asking *asking, const char *name, bool is_number) {
    if (asking->view.declared->type != BLITZDB_TYPE_HASH) {
        bzd_asking_fail(asking, BLITZDB_INVALID, name,
                        "is no field of the index; declare it, or ask for the column VALUE");
        return NULL;
    }
    struct bzd_field *field = bzd_asking_alloc(asking, 1, sizeof *field);
    if (field == NULL)
        return NULL;
    field->is.name = name;
    field->is.kind = is_number ? BLITZDB_FIELD_NUMBER : BLITZDB_FIELD_WORD;
    field->heap = asking->view.heap;
    bzd_field_set_source(field, name);
    return field;
}

bool bzd_column_init(struct bzd_column *column, struct bzd_asking *asking, uint32_t kind, const char *name) {
    column->kind = kind;
    if (kind == BLITZDB_COLUMN_VALUE)
        return asking->view.declared->type != BLITZDB_TYPE_HASH ||
               bzd_asking_fail(asking, BLITZDB_INVALID, NULL,
                               "the column VALUE is for structs; set the flag WHOLE_HASH");
    if (name == NULL || kind > BLITZDB_COLUMN_MEAN)
        return kind == BLITZDB_COLUMN_COUNT ||
               bzd_asking_fail(asking, BLITZDB_INVALID, NULL,
                               "a column needs a known kind and a field, and nearest a near_field");
    column->field = bzd_asking_field(asking, name);
    if (column->field == NULL)
        column->field = undeclared(asking, name, kind >= BLITZDB_COLUMN_SUM);
    if (column->field == NULL)
        return false;
    if (kind == BLITZDB_COLUMN_DISTANCE)
        column->gauge = bzd_gauge_create(asking, column->field, asking->question.near);
    if ((kind == BLITZDB_COLUMN_SUM || kind == BLITZDB_COLUMN_MEAN) &&
        column->field->is.kind != BLITZDB_FIELD_NUMBER)
        return bzd_asking_fail(asking, BLITZDB_INVALID, name, "cannot be added up; declare it as a number");
    return bzd_asking_step(asking, 1);
}

static void add_criterion(struct bzd_columns *columns, size_t column, int32_t order) {
    const struct bzd_field *field = columns->all[column].field;
    size_t at = columns->criterion_count++;
    for (; at > 0 && llabs(columns->criteria[at - 1].order) > llabs(order); at--)
        columns->criteria[at] = columns->criteria[at - 1];
    columns->criteria[at] = (struct bzd_criterion){column, order, field != NULL ? &field->is : NULL};
}

bool bzd_columns_init(struct bzd_columns *columns, struct bzd_asking *asking) {
    const blitzdb_column *given = asking->question.columns;
    columns->count = asking->question.column_count;
    if (columns->count == 0)
        return true;
    columns->are_grouped = given->kind >= BLITZDB_COLUMN_GROUP;
    columns->all = bzd_asking_alloc(asking, columns->count, sizeof *columns->all);
    columns->criteria = bzd_asking_alloc(asking, columns->count, 2 * sizeof *columns->criteria);
    for (size_t i = 0; i < columns->count; i++) {
        if (asking->status != BLITZDB_OK ||
            !bzd_column_init(&columns->all[i], asking, given[i].kind, given[i].field))
            return false;
        if ((given[i].kind >= BLITZDB_COLUMN_GROUP) != columns->are_grouped)
            return bzd_asking_fail(
                asking, BLITZDB_INVALID, NULL,
                "columns of keys and of groups are mixed; make each a GROUP or an aggregate");
        if (given[i].order != 0)
            add_criterion(columns, i, given[i].order);
    }
    for (size_t i = 0; i < columns->count; i++)
        if (given[i].kind == BLITZDB_COLUMN_GROUP)
            columns->criteria[columns->criterion_count++] = (struct bzd_criterion){i, 1, NULL};
    return true;
}

void bzd_column_read(const struct bzd_column *column, const uint8_t *entry, int64_t now_ms,
                     blitzdb_datum *datum_out) {
    const struct bzd_field *field = column->field;
    const struct bzd_slice bytes =
        field != NULL ? bzd_field_bytes(field, entry, now_ms) : bzd_entry_value(entry);
    const uint32_t kind = field != NULL ? field->is.kind : 0;
    uint64_t code;
    double point[2];
    if (bytes.data == NULL || (kind == BLITZDB_FIELD_NUMBER && !bzd_field_number(field, bytes, &code)) ||
        (kind == BLITZDB_FIELD_POINT && !bzd_field_point(field, bytes, point))) {
        *datum_out = blitzdb_datum_none();
    } else if (kind == BLITZDB_FIELD_NUMBER) {
        bzd_datum_of_code(field->is.format, code, datum_out);
        if (field->source.data != NULL)
            datum_out->bytes = (blitzdb_bytes){bytes.data, bytes.size};
    } else if (column->gauge != NULL) {
        bzd_datum_of_real(bzd_gauge_distance(column->gauge, bytes), datum_out);
    } else {
        *datum_out = blitzdb_datum_bytes(bytes.data, bytes.size);
    }
}
