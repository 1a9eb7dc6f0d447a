/**
 * @file
 * @brief Read views that are checked against the state that the database had when they were opened.
 *
 * Like those of reading.h, the functions return NULL if everything was right, and otherwise what was wrong.
 */
#ifndef BLITZDB_TESTS_CHECKED_VIEW_H
#define BLITZDB_TESTS_CHECKED_VIEW_H

#include "operation.h"
#include "reading.h"

/** One view. All zero is a closed one. */
struct checked_view {
    blitzdb_read_view *view;
    blitzdb_read_view_options options;
    int64_t opened_at_ms;
    struct model expected;
    struct model scanned; /**< what the current scan has visited */
    uint64_t cursor;
    unsigned scans; /**< the number of complete scans */
    const char *wrong;
    blitzdb_status status; /**< of the latest call */
};

/** Opens a view that must show `state`. It may fail only if `memory_limit` is not 0. */
static inline blitzdb_status checked_view_open(struct checked_view *checked, blitzdb *db,
                                               const struct model *state, uint32_t flags,
                                               uint64_t memory_limit) {
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    *checked = (struct checked_view){
        .options = {sizeof checked->options, .flags = flags, .memory_limit = memory_limit}};
    blitzdb_status status = blitzdb_read_view_open(db, &checked->options, &checked->view);
    if (status != BLITZDB_OK)
        return status;
    checked->status = blitzdb_read_view_describe(checked->view, &info);
    checked->opened_at_ms = info.opened_at_ms;
    model_copy(&checked->expected, state);
    return BLITZDB_OK;
}

static inline void checked_view_close(struct checked_view *checked) {
    blitzdb_read_view_close(checked->view);
    model_deinit(&checked->expected);
    model_deinit(&checked->scanned);
    checked->view = NULL;
}

static inline bool checked_view_has_failed(const struct checked_view *checked) {
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    return checked->options.memory_limit != 0 &&
           blitzdb_read_view_describe(checked->view, &info) == BLITZDB_MEMORY_LIMIT;
}

static inline int checked_view_visit(void *user, const blitzdb_read_view_entry *entry) {
    struct checked_view *checked = user;
    const blitzdb_key key = {entry->key, entry->key_size, entry->keyspace};
    const size_t count = checked->scanned.count;
    struct model_entry found = {.key = (uint8_t *)(uintptr_t)entry->key,
                                .key_size = entry->key_size,
                                .value = (uint8_t *)(uintptr_t)entry->value,
                                .value_size = entry->value_size,
                                .expire_at_ms = entry->expire_at_ms};
    if (entry->collection != NULL && model_rows_read(&found, entry->collection) != BLITZDB_OK)
        checked->wrong = "a collection of a scan cannot be read";
    model_put(&checked->scanned, &key, &found);
    if (entry->type != (entry->collection != NULL ? found.collection : BLITZDB_TYPE_STRING) ||
        (entry->value == NULL) != (entry->collection != NULL))
        checked->wrong = "a scan shows the wrong type";
    if (checked->scanned.count == count)
        checked->wrong = "a scan visits a key twice";
    if (model_find(&checked->scanned, &key, checked->opened_at_ms) == NULL)
        checked->wrong = "a scan visits an expired key";
    for (size_t i = 0; i < found.row_count; i++)
        if (model_is_past(found.rows[i].expire_at_ms, checked->opened_at_ms))
            checked->wrong = "a scan shows an expired field";
    free(found.rows);
    return checked->wrong != NULL;
}

/** Makes one call of a scan. After the last call, `scanned` is whole. */
static inline const char *checked_view_advance(struct checked_view *checked, size_t count) {
    const uint64_t before = checked->cursor;
    checked->status =
        blitzdb_read_view_scan(checked->view, &checked->cursor, count, checked_view_visit, checked);
    if (checked->wrong != NULL || checked->status == BLITZDB_OK)
        return checked->wrong;
    if (checked->status != BLITZDB_MEMORY_LIMIT || !checked_view_has_failed(checked))
        return "a scan fails";
    return checked->cursor == before ? NULL : "a failed scan moves the cursor";
}

/** Makes one call of a scan, and compares the result if that completes the scan. */
static inline const char *checked_view_scan(struct checked_view *checked, size_t count) {
    if (checked->options.flags == BLITZDB_READ_VIEW_ONE_PASS && checked->scans > 0)
        return NULL;
    const char *wrong = checked_view_advance(checked, count);
    if (wrong != NULL || checked->status != BLITZDB_OK || checked->cursor != 0)
        return wrong;
    if (!model_equal(&checked->scanned, &checked->expected, checked->opened_at_ms)) {
        model_print(&checked->scanned, "view");
        model_print(&checked->expected, "at its opening");
        return checked->options.flags != 0 ? "a one-pass view differs" : "a view differs";
    }
    model_deinit(&checked->scanned);
    checked->scans++;
    return NULL;
}

/** Scans to the end. */
static inline const char *checked_view_finish(struct checked_view *checked) {
    const char *wrong;
    do
        wrong = checked_view_scan(checked, 0);
    while (wrong == NULL && checked->status == BLITZDB_OK && checked->cursor != 0);
    return wrong;
}

/** Reads one key in every way there is. */
static inline const char *checked_view_read(struct checked_view *checked, const blitzdb_key *key) {
    struct reading reading = {.model = &checked->expected, .now_ms = checked->opened_at_ms};
    blitzdb *handle = blitzdb_read_view_handle(checked->view, key->keyspace);
    const bool has_failed = checked_view_has_failed(checked);
    checked->status = blitzdb_exists(handle, key->data, key->size);
    if (checked->options.flags == BLITZDB_READ_VIEW_ONE_PASS)
        return checked->status == BLITZDB_INVALID ? NULL : "a one-pass view reads a named key";
    if (has_failed)
        return checked->status == BLITZDB_MEMORY_LIMIT ? NULL : "a failed view does not say why";
    const char *wrong = reading_check_handle(&reading, handle, key);
    checked->status = reading.status;
    return reading.status == BLITZDB_MEMORY_LIMIT && checked_view_has_failed(checked) ? NULL : wrong;
}

/* Several views that come and go at random */

#define CHECKED_VIEWS 3

struct checked_views {
    unsigned lifetime; /**< the mean number of steps for which a view stays open */
    struct checked_view views[CHECKED_VIEWS];
    uint64_t scans, failures;
    blitzdb_status status; /**< of the call that was wrong */
};

static inline const char *checked_views_retire(struct checked_views *views, struct checked_view *checked,
                                               bool finishes) {
    const char *wrong = finishes ? checked_view_finish(checked) : NULL;
    views->status = checked->status;
    views->scans += checked->scans;
    views->failures += checked_view_has_failed(checked);
    checked_view_close(checked);
    return wrong;
}

/** Completes the scans of all views and closes them. */
static inline const char *checked_views_close(struct checked_views *views) {
    const char *wrong = NULL;
    for (unsigned i = 0; wrong == NULL && i < CHECKED_VIEWS; i++)
        if (views->views[i].view != NULL)
            wrong = checked_views_retire(views, &views->views[i], true);
    return wrong;
}

/** Reads the keys of an operation in every open view. */
static inline const char *checked_views_read(struct checked_views *views, const struct operation *operation) {
    const char *wrong = NULL;
    for (unsigned i = 0; i < CHECKED_VIEWS; i++) {
        struct checked_view *checked = &views->views[i];
        for (size_t k = 0; wrong == NULL && checked->view != NULL && k < 2 * operation->step_count; k++) {
            const struct step *step = &operation->steps[k / 2];
            const blitzdb_key key = k % 2 == 0 ? step_key(step) : step_other(step);
            if (k % 2 == 0 || step->kind >= STEP_MOVE)
                wrong = checked_view_read(checked, &key);
            views->status = checked->status;
        }
    }
    return wrong;
}

/** Opens a view of any kind. Without a model, the view must show what an ordinary scan shows now. */
static inline blitzdb_status checked_views_add(struct checked_view *checked, struct rng *rng, blitzdb *db,
                                               const struct model *model) {
    struct model live = {0};
    const uint32_t flags = rng_below(rng, 3) == 0 ? BLITZDB_READ_VIEW_ONE_PASS : 0;
    const uint64_t limit = rng_below(rng, 6) == 0 ? UINT64_C(1) << rng_below(rng, 18) : 0;
    blitzdb_status status = checked_view_open(checked, db, model != NULL ? model : &live, flags, limit);
    return status == BLITZDB_OK && model == NULL ? model_read_database(&checked->expected, db) : status;
}

/** Opens, advances or closes one of the views. */
static inline const char *checked_views_step(struct checked_views *views, struct rng *rng, blitzdb *db,
                                             const struct model *model) {
    struct checked_view *checked = &views->views[rng_below(rng, CHECKED_VIEWS)];
    const bool is_due = rng_below(rng, views->lifetime / CHECKED_VIEWS) == 0;
    if (checked->view == NULL) {
        views->status = is_due ? checked_views_add(checked, rng, db, model) : BLITZDB_OK;
        return views->status == BLITZDB_OK ? NULL : "a view cannot be opened";
    }
    if (is_due)
        return checked_views_retire(views, checked, rng_below(rng, 8) != 0);
    const size_t portion = checked->expected.count * CHECKED_VIEWS / views->lifetime;
    const char *wrong = checked_view_scan(checked, 1 + rng_below(rng, 1 + portion));
    views->status = checked->status;
    return wrong;
}

#endif
