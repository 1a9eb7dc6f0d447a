/** Applies the steps on collections to the model. A collection is copied out, changed, and put back. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "operation.h"

/** A step in progress. */
struct work {
    const struct step *step;
    const blitzdb_element *elements;
    int64_t now_ms;
    struct model_entry own, other;
};

/** Returns the index of a name, or the number of rows if it is absent. */
static size_t find(const struct model_entry *entry, const struct model_row *row) {
    size_t i = 0;
    while (i < entry->row_count && memcmp(&entry->rows[i].name, &row->name, sizeof row->name) != 0)
        i++;
    return i;
}

static void remove_all(struct model_entry *entry, const struct model_row *row) {
    for (size_t i; (i = find(entry, row)) < entry->row_count;)
        model_rows_remove(entry, i);
}

static void put(struct model_entry *entry, struct model_row row) {
    size_t i = entry->collection == BLITZDB_TYPE_LIST ? entry->row_count : find(entry, &row);
    if (i < entry->row_count)
        entry->rows[i] = row;
    else
        model_rows_insert(entry, i, row);
}

/** Adds the score of a row to the existing row of that name. In a hash, it adds a number to the value. */
static void raise_row(struct model_entry *entry, struct model_row row, int64_t number) {
    size_t i = find(entry, &row);
    struct model_row sum = i < entry->row_count ? entry->rows[i] : (struct model_row){.name = row.name};
    char text[OPERATION_TEXT_MAX];
    int size = snprintf(text, sizeof text, "%lld", strtoll(sum.value.head, NULL, 10) + number);
    if (entry->collection == BLITZDB_TYPE_HASH)
        sum.value = model_text_of(text, (size_t)size);
    sum.score += row.score;
    put(entry, sum);
}

/** Applies the step to one of its elements. */
static void change_one(struct model_entry *entry, const struct step *step, unsigned index,
                       struct model_row row) {
    if (step->kind == STEP_ADD || step->kind == STEP_STORE)
        put(entry, row);
    else if (step->kind == STEP_REMOVE && (index == 0 || step->type != BLITZDB_TYPE_LIST))
        remove_all(entry, &row);
    else if (step->kind == STEP_RAISE && index == 0)
        raise_row(entry, row, step->number);
    else if (step->kind == STEP_EXPIRE_FIELDS && find(entry, &row) < entry->row_count)
        entry->rows[find(entry, &row)].expire_at_ms = row.expire_at_ms;
    else if (step->kind == STEP_PUSH)
        model_rows_insert(entry, 0, row);
    else if (step->kind == STEP_REPLACE && index == 0)
        entry->rows[step->count - 1] = row;
    else if (step->kind == STEP_CUT && step->first < entry->row_count)
        model_rows_remove(entry, step->first);
}

/** Copies the unexpired contents of a key. Returns false if the key has another type. */
static bool take(const struct work *work, struct model *model, blitzdb_key key, struct model_entry *out) {
    const struct model_entry *entry = model_find(model, &key, work->now_ms);
    if (entry == NULL)
        return true;
    out->expire_at_ms = entry->expire_at_ms;
    for (size_t i = 0; (i = model_rows_next(entry, i, work->now_ms)) < entry->row_count; i++)
        model_rows_insert(out, out->row_count, entry->rows[i]);
    if (work->step->kind != STEP_UNITE || entry->collection != BLITZDB_TYPE_SET)
        return entry->collection == out->collection;
    for (size_t i = 0; i < out->row_count; i++)
        out->rows[i].score = out->collection == BLITZDB_TYPE_SORTED_SET;
    return true;
}

static blitzdb_status put_back(struct model *model, blitzdb_key key, struct model_entry *entry) {
    model_rows_sort(entry);
    model_put(model, &key, entry);
    return BLITZDB_OK;
}

/** Returns true if the field of this name has a value that was filled up with dots. */
static bool has_long_value(const struct model_entry *entry, struct model_row row) {
    size_t i = find(entry, &row);
    return i < entry->row_count && entry->rows[i].value.size > OPERATION_TEXT_MAX;
}

static blitzdb_status change(struct work *work, struct model *model) {
    const struct step *step = work->step;
    if (step->kind == STEP_STORE)
        work->own.expire_at_ms = step->expire_at_ms;
    else if (!take(work, model, step_key(step), &work->own))
        return BLITZDB_WRONG_TYPE;
    if (step->type >= BLITZDB_TYPE_STREAM) {
        blitzdb_status status = step->type == BLITZDB_TYPE_JSON
                                    ? step_apply_json(&work->own, step, work->elements)
                                    : step_apply_stream(&work->own, step, work->elements, work->now_ms);
        return status == BLITZDB_OK ? put_back(model, step_key(step), &work->own) : status;
    }
    if (step->kind == STEP_REPLACE && step->count > work->own.row_count)
        return work->own.row_count == 0 ? BLITZDB_NOT_FOUND : BLITZDB_OUT_OF_RANGE;
    if (step->kind == STEP_RAISE && has_long_value(&work->own, model_row_of(work->elements)))
        return BLITZDB_NOT_A_NUMBER;
    for (unsigned i = 0; i < step->count; i++)
        change_one(&work->own, step, i, model_row_of(&work->elements[i]));
    return put_back(model, step_key(step), &work->own);
}

static bool names_one_key(const struct step *step) {
    return step->keyspace == step->other_keyspace && strcmp(step->key, step->other) == 0;
}

static blitzdb_status move(struct work *work, struct model *model) {
    const struct step *step = work->step;
    struct model_row row = model_row_of(work->elements);
    if (!take(work, model, step_key(step), &work->own) ||
        (work->own.row_count > 0 && !take(work, model, step_other(step), &work->other)))
        return BLITZDB_WRONG_TYPE;
    size_t i = step->type == BLITZDB_TYPE_LIST ? 0 : find(&work->own, &row);
    if (i == work->own.row_count)
        return BLITZDB_NOT_FOUND;
    row = work->own.rows[i];
    model_rows_remove(&work->own, i);
    put(names_one_key(step) ? &work->own : &work->other, row);
    (void)put_back(model, step_other(step), &work->other);
    return put_back(model, step_key(step), &work->own);
}

static blitzdb_status unite(struct work *work, struct model *model) {
    if (!take(work, model, step_key(work->step), &work->own) ||
        !take(work, model, step_other(work->step), &work->other))
        return BLITZDB_WRONG_TYPE;
    for (size_t i = 0; i < work->own.row_count; i++)
        raise_row(&work->other, work->own.rows[i], 0);
    work->other.expire_at_ms = 0;
    return put_back(model, step_other(work->step), &work->other);
}

static blitzdb_status copy(struct model *model, const struct step *step, int64_t now_ms) {
    const blitzdb_key from = step_key(step), to = step_other(step);
    const struct model_entry *entry = model_find(model, &from, now_ms);
    if (entry == NULL)
        return BLITZDB_NOT_FOUND;
    model_put(model, &to, entry);
    if (step->kind == STEP_RENAME && !names_one_key(step))
        (void)model_del(model, &from);
    return BLITZDB_OK;
}

blitzdb_status step_apply_elements(struct model *model, const struct step *step, int64_t now_ms) {
    if (step->kind == STEP_COPY || step->kind == STEP_RENAME)
        return copy(model, step, now_ms);
    blitzdb_element *elements = step_elements(step);
    struct work work = {step, elements, now_ms, {.collection = step->type}, {.collection = step->type}};
    blitzdb_status status = (step->kind == STEP_MOVE    ? move
                             : step->kind == STEP_UNITE ? unite
                                                        : change)(&work, model);
    free(work.own.rows);
    free(work.other.rows);
    free(elements);
    return status;
}
