/**
 * Applies the steps on streams to a database and to the model.
 *
 * Ids are 0-1, 0-2 and so on. The group is "g", its consumers are "a" and "b". In the model all is rows:
 *
 *     name                         score            value
 *     a field, which is a number   id of its entry  its value
 *     "last", "added", "removed"   that number
 *     "g"                          its last id
 *     "a", "b"                     when it was seen
 *     "pending"                    id               deliveries, consumer, time
 */
#include <inttypes.h>

#include "expect.h"
#include "operation.h"

enum { IDS_MAX = 4 };

static const char *consumer_of(const struct step *step) {
    return step->first % 2 == 0 ? "a" : "b";
}

static unsigned id_count(const struct step *step) {
    return step->count < IDS_MAX ? step->count : IDS_MAX;
}

/* The database */

static const blitzdb_stream_options next_id = {sizeof next_id, .flags = BLITZDB_STREAM_GIVEN_MS};
static const blitzdb_stream_group group = {.name = "g", .name_size = 1};

blitzdb_status step_fill_stream(blitzdb *value, const struct step *step, const blitzdb_element *fields) {
    blitzdb_status status = blitzdb_stream_create_group(value, NULL, 0, &group, 0);
    for (unsigned i = 0; status == BLITZDB_OK && i < step->count; i++)
        status = blitzdb_stream_add(value, NULL, 0, 1, &fields[i], &next_id, NULL);
    return status;
}

blitzdb_status step_run_stream(blitzdb *db, const struct step *step, const blitzdb_element *fields) {
    const char *key = step->key;
    size_t size = strlen(key);
    const blitzdb_stream_reader reader = {"g", 1, consumer_of(step), 1};
    const blitzdb_stream_options cut = {sizeof cut, BLITZDB_STREAM_MAX_LENGTH, .max_length = step->first};
    const blitzdb_stream_delivery some = {sizeof some, .limit = step->count};
    blitzdb_stream_id ids[IDS_MAX];
    for (unsigned i = 0; i < IDS_MAX; i++)
        ids[i] = (blitzdb_stream_id){0, step->first / 2 + i + 1};
    switch (step->kind) {
    case STEP_ADD:
        return blitzdb_stream_add(db, key, size, step->count, fields, &next_id, NULL);
    case STEP_REMOVE:
        return blitzdb_stream_remove(db, key, size, id_count(step), ids, 0, NULL, NULL);
    case STEP_CUT:
        return blitzdb_stream_trim(db, key, size, &cut, NULL);
    case STEP_GROUP:
        return blitzdb_stream_create_group(db, key, size, &group, 0);
    case STEP_DELIVER:
        return blitzdb_stream_deliver(db, key, size, &reader, &some, NULL, NULL, NULL);
    case STEP_CLAIM:
        return blitzdb_stream_claim(db, key, size, &reader, id_count(step), ids, NULL, NULL, NULL, NULL);
    default:
        return blitzdb_stream_acknowledge(db, key, size, "g", 1, id_count(step), ids, 0, NULL, NULL);
    }
}

/* Rows */

static void add_number(struct model_entry *rows, const void *name, size_t size, uint64_t number) {
    model_rows_insert(rows, rows->row_count,
                      (struct model_row){model_text_of(name, size), .score = (double)number});
}

static void add_field(struct model_entry *rows, blitzdb_element field, uint64_t id) {
    field.score = (double)id;
    field.expire_at_ms = 0;
    model_rows_insert(rows, rows->row_count, model_row_of(&field));
}

static uint64_t number_of(blitzdb_stream_id id) {
    return id.ms * 1000 + id.sequence;
}

static int see_entry(void *rows, blitzdb_stream_entry *entry) {
    for (blitzdb_element field; blitzdb_stream_next_field(entry, &field);)
        add_field(rows, field, number_of(entry->id));
    return 0;
}

static int see_group(void *rows, const blitzdb_stream_group *seen) {
    add_number(rows, seen->name, seen->name_size, number_of(seen->last_id));
    return 0;
}

static int see_consumer(void *rows, const blitzdb_stream_consumer *seen) {
    add_number(rows, seen->name, seen->name_size, (uint64_t)seen->seen_ms);
    return 0;
}

static int see_pending(void *rows, const blitzdb_stream_pending *seen) {
    char text[64];
    int size = snprintf(text, sizeof text, "%" PRIu64 " %c %" PRId64, seen->deliveries,
                        seen->consumer_size > 0 ? *(const char *)seen->consumer : '-', seen->delivered_ms);
    add_field(rows, (blitzdb_element){"pending", 7, text, (size_t)size, 0, 0}, number_of(seen->id));
    return 0;
}

static void add_info(struct model_entry *rows, blitzdb_stream_info info) {
    add_number(rows, "last", 4, number_of(info.last_id));
    add_number(rows, "added", 5, info.added);
    add_number(rows, "removed", 7, number_of(info.max_removed_id));
}

blitzdb_status model_stream_read(struct model_entry *rows, blitzdb *db) {
    const blitzdb_stream_reader all = {"g", 1, NULL, 0};
    blitzdb_stream_info info = {0};
    blitzdb_status status = blitzdb_stream_describe(db, rows->key, rows->key_size, &info);
    add_info(rows, info);
    if (status == BLITZDB_OK)
        status = blitzdb_stream_range(db, rows->key, rows->key_size, NULL, see_entry, rows, NULL);
    if (status == BLITZDB_OK)
        status = blitzdb_stream_list_groups(db, rows->key, rows->key_size, NULL, 0, see_group, rows, NULL);
    if (status == BLITZDB_OK)
        status = blitzdb_stream_list_consumers(db, rows->key, rows->key_size, &all, see_consumer, rows, NULL);
    if (status == BLITZDB_OK)
        status =
            blitzdb_stream_list_pending(db, rows->key, rows->key_size, &all, NULL, see_pending, rows, NULL);
    model_rows_sort(rows);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

/* The model */

/** Returns the row with this name, or a field if the name is NULL. An id of 0 matches any id. */
static struct model_row *find(struct model_entry *rows, const char *name, uint64_t id) {
    for (size_t i = 0; i < rows->row_count; i++) {
        struct model_row *row = &rows->rows[i];
        if ((id == 0 || (uint64_t)row->score == id) &&
            (name != NULL ? strcmp(row->name.head, name) == 0 : row->name.head[0] <= '9'))
            return row;
    }
    return NULL;
}

static double *number(struct model_entry *rows, const char *name) {
    struct model_row *row = find(rows, name, 0);
    expect(row != NULL, "a stream has its numbers");
    return &row->score;
}

/** Removes the matching rows, and returns true if there were any. */
static bool drop(struct model_entry *rows, const char *name, uint64_t id) {
    size_t before = rows->row_count;
    for (struct model_row *row; (row = find(rows, name, id)) != NULL;)
        model_rows_remove(rows, (size_t)(row - rows->rows));
    return rows->row_count < before;
}

static void append(struct model_entry *rows, const blitzdb_element *fields, unsigned count) {
    double id = *number(rows, "last") = ++*number(rows, "added");
    for (unsigned i = 0; i < count; i++)
        add_field(rows, fields[i], (uint64_t)id);
}

static void trim(struct model_entry *rows, unsigned kept) {
    for (uint64_t id = (uint64_t)*number(rows, "last"); id > 0; id--)
        if (kept == 0)
            (void)drop(rows, NULL, id);
        else
            kept -= find(rows, NULL, id) != NULL;
}

/** Records that the consumer of the step was seen, unless that was done less than `resolution_ms` ago. */
static void renew_consumer(struct model_entry *rows, const struct step *step, int64_t now_ms,
                           uint64_t resolution_ms) {
    const struct model_row *old = find(rows, consumer_of(step), 0);
    if (old != NULL && (uint64_t)now_ms - (uint64_t)old->score < resolution_ms)
        return;
    (void)drop(rows, consumer_of(step), 0);
    add_number(rows, consumer_of(step), 1, (uint64_t)now_ms);
}

/** Makes an entry pending for the consumer of the step. Returns false if the entry does not exist. */
static bool give(struct model_entry *rows, const struct step *step, uint64_t id, int64_t now_ms) {
    const struct model_row *old = find(rows, "pending", id);
    const blitzdb_stream_pending pending = {
        {0, id}, consumer_of(step), 1, now_ms, 1 + (old != NULL ? strtoull(old->value.head, NULL, 10) : 0)};
    (void)drop(rows, "pending", id);
    if (find(rows, NULL, id) == NULL)
        return false;
    renew_consumer(rows, step, now_ms, 0);
    return see_pending(rows, &pending) == 0;
}

static void deliver(struct model_entry *rows, const struct step *step, int64_t now_ms) {
    uint64_t id = (uint64_t)*number(rows, "g"), last = (uint64_t)*number(rows, "last");
    for (unsigned left = step->count; left > 0 && id++ < last;)
        if (give(rows, step, id, now_ms)) {
            *number(rows, "g") = (double)id;
            left--;
        }
}

static void change_id(struct model_entry *rows, const struct step *step, unsigned id, int64_t now_ms) {
    if (step->kind == STEP_REMOVE && drop(rows, NULL, id) && id > *number(rows, "removed"))
        *number(rows, "removed") = id;
    else if (step->kind == STEP_CLAIM && find(rows, "pending", id) != NULL)
        (void)give(rows, step, id, now_ms);
    else if (step->kind == STEP_ACKNOWLEDGE)
        (void)drop(rows, "pending", id);
}

static blitzdb_status grow(struct model_entry *rows, const struct step *step, const blitzdb_element *fields) {
    if (step->kind == STEP_GROUP && find(rows, "g", 0) != NULL)
        return BLITZDB_CONDITION_FAILED;
    if (rows->row_count == 0)
        add_info(rows, (blitzdb_stream_info){0});
    if (step->kind == STEP_ADD)
        append(rows, fields, step->count);
    else
        add_number(rows, "g", 1, 0);
    for (unsigned i = 0; step->kind == STEP_STORE && i < step->count; i++)
        append(rows, &fields[i], 1);
    return BLITZDB_OK;
}

blitzdb_status step_apply_stream(struct model_entry *rows, const struct step *step,
                                 const blitzdb_element *fields, int64_t now_ms) {
    if (step->kind == STEP_ADD || step->kind == STEP_GROUP || step->kind == STEP_STORE)
        return grow(rows, step, fields);
    if (step->kind > STEP_GROUP && find(rows, "g", 0) == NULL)
        return BLITZDB_NOT_FOUND;
    if (step->kind == STEP_DELIVER || step->kind == STEP_CLAIM)
        renew_consumer(rows, step, now_ms, 100); /* This is all that happens if it gets no entry. */
    if (step->kind == STEP_DELIVER)
        deliver(rows, step, now_ms);
    if (step->kind == STEP_CUT && rows->row_count > 0)
        trim(rows, step->first);
    for (unsigned i = 0; i < id_count(step); i++)
        change_id(rows, step, step->first / 2 + i + 1, now_ms);
    return BLITZDB_OK;
}
