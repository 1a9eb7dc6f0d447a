/*
 * Deleted keys are counted in windows of one second. Consecutive windows with enough deletions form one
 * burst. The windows directly before and after them also belong to it, because a burst need not begin or end
 * at the boundary of a window.
 */
#include "history/history_events.h"

#include "types/edit.h"

enum {
    DELETIONS_MIN = 1000,
    WINDOW_MS = 1000,
    PAUSE_MS = 300,      /* A longer pause between two deletions ends a window and a burst. */
    BYTES_PER_MS = 1024, /* Without time marks, this much log counts as a millisecond. */
};

struct listing {
    uint64_t deletions_min;
    uint64_t first;              /**< Events before this position cannot be undone by a restore. */
    uint64_t copied_at;          /**< the position of the last change that copied a key */
    blitzdb_history_event burst; /**< the burst's windows before `window`; unused if `count` is 0 */
    blitzdb_history_event window;
    bool is_large;              /**< At least one window of `burst` has `deletions_min` deletions or more. */
    int64_t window_ms, last_ms; /**< the times of the first and the last deletion in `window` */
};

static void report(const struct bzd_walk *walk, const blitzdb_history_event *event) {
    if (walk->options.event != NULL)
        walk->options.event(walk->options.user, event);
}

/**
 * Returns the time of the change that begins at a position. Returns 0 unless there are time marks both before
 * and after the change.
 */
static int64_t time_of_change(const struct bzd_timeline *timeline, uint64_t position) {
    return bzd_timeline_find(timeline, position + 1) > 0 ? bzd_timeline_time_of(timeline, position + 1) : 0;
}

static blitzdb_history_event event_of(const struct bzd_walk *walk, uint32_t kind,
                                      const struct bzd_record *record, uint64_t position) {
    blitzdb_history_event event = {.kind = kind,
                                   .keyspace =
                                       bzd_keyspaces_selected(&walk->store.keyspaces, record->keyspace),
                                   .position = position,
                                   .time_ms = time_of_change(&walk->timeline, position)};
    event.key_size = record->key.size < sizeof event.key ? (uint32_t)record->key.size : sizeof event.key;
    if (event.key_size > 0)
        memcpy(event.key, record->key.data, event.key_size);
    return event;
}

static void end_window(struct bzd_walk *walk, bool ends_burst) {
    struct listing *listing = walk->user;
    const bool is_large = listing->window.count >= listing->deletions_min;
    if (listing->burst.count > 0 && (is_large || listing->is_large))
        listing->burst.count += listing->window.count;
    else
        listing->burst = listing->window;
    listing->window.count = 0;
    listing->is_large |= is_large;
    if (!ends_burst && is_large == listing->is_large)
        return;
    if (listing->is_large)
        report(walk, &listing->burst);
    listing->burst.count = 0;
    listing->is_large = false;
}

static void visit_deletion(struct bzd_walk *walk, const struct bzd_record *record, uint64_t position) {
    struct listing *listing = walk->user;
    const struct bzd_timeline *timeline = &walk->timeline;
    int64_t time_ms = time_of_change(timeline, position);
    if (time_ms == 0 && timeline->count > 0 && position >= timeline->marks[0].position)
        time_ms = timeline->marks[timeline->count - 1].time_ms;
    else if (time_ms == 0)
        time_ms = (int64_t)(position / BYTES_PER_MS);
    const bool has_paused = (uint64_t)time_ms - (uint64_t)listing->last_ms > PAUSE_MS;
    if (has_paused || (uint64_t)time_ms - (uint64_t)listing->window_ms >= WINDOW_MS)
        end_window(walk, has_paused);
    if (listing->window.count == 0) {
        listing->window = event_of(walk, BLITZDB_HISTORY_KEYS, record, position);
        listing->window_ms = time_ms;
    }
    listing->window.count++;
    listing->last_ms = time_ms;
}

/** Reports an event, after first reporting any burst of deletions that preceded it. */
static void report_in_order(struct bzd_walk *walk, const blitzdb_history_event *event) {
    end_window(walk, true);
    report(walk, event);
}

static void visit_edits(struct bzd_walk *walk, const struct bzd_record *record, uint64_t position) {
    const struct listing *listing = walk->user;
    struct bzd_cursor edits = bzd_cursor_over(record->value);
    struct bzd_edit edit;
    uint64_t count = 0;
    while (bzd_cursor_left(&edits) > 0 && bzd_edit_decode(&edits, &edit))
        count += edit.kind == BZD_EDIT_CUT ? edit.count : edit.kind == BZD_EDIT_REMOVE;
    if (count < listing->deletions_min)
        return;
    blitzdb_history_event event = event_of(walk, BLITZDB_HISTORY_ELEMENTS, record, position);
    event.count = count;
    report_in_order(walk, &event);
}

static void report_flush(struct bzd_walk *walk, uint32_t kind, uint64_t stored, uint64_t position) {
    const blitzdb_history_event event =
        event_of(walk, kind, &(struct bzd_record){.keyspace = (unsigned)stored}, position);
    report_in_order(walk, &event);
}

/**
 * Reports the swapped keyspaces, which it finds by applying the new keyspace map. The walk applies the same
 * map again afterwards.
 */
static void visit_map(struct bzd_walk *walk, const struct bzd_record *record, uint64_t position) {
    struct bzd_keyspaces *keyspaces = &walk->store.keyspaces;
    uint16_t before[BLITZDB_KEYSPACES_MAX];
    if (!bzd_map_record_is_valid(record))
        return;
    memcpy(before, keyspaces->to_selected, sizeof before);
    bzd_keyspaces_apply_map(keyspaces, record);
    for (unsigned stored = 0; stored < BLITZDB_KEYSPACES_MAX; stored++) {
        blitzdb_history_event event = {.kind = BLITZDB_HISTORY_SWAP,
                                       .keyspace = stored ^ before[stored],
                                       .other_keyspace = bzd_keyspaces_selected(keyspaces, stored),
                                       .position = position};
        if (event.keyspace >= event.other_keyspace)
            continue;
        event.time_ms = time_of_change(&walk->timeline, position);
        report_in_order(walk, &event);
    }
}

static void visit(struct bzd_walk *walk, const struct bzd_record *record, uint64_t position) {
    struct listing *listing = walk->user;
    if (position < listing->first || record->type == BZD_RECORD_COPY_ELEMENT)
        return;
    if (bzd_record_is_copy(record->type))
        listing->copied_at = position;
    /* A DEL in the same change as a COPY is a rename. */
    else if (record->type == BZD_RECORD_DEL && position != listing->copied_at)
        visit_deletion(walk, record, position);
    else if (record->type == BZD_RECORD_EDIT)
        visit_edits(walk, record, position);
    else if (bzd_record_is_map(record->type))
        visit_map(walk, record, position);
    else if (record->type == BZD_RECORD_WIDE_FLUSH)
        report_flush(walk, BLITZDB_HISTORY_FLUSH, record->number, position);
    else if (record->type == BZD_RECORD_FLUSH && record->number == BZD_FLUSH_ALL)
        report_flush(walk, BLITZDB_HISTORY_FLUSH_ALL, 0, position);
    else if (record->type == BZD_RECORD_FLUSH)
        for (uint64_t rest = record->number; rest != 0; rest &= rest - 1)
            report_flush(walk, BLITZDB_HISTORY_FLUSH, (uint64_t)__builtin_ctzll(rest), position);
}

/**
 * Returns the point in the history for a position, with the time of the last mark at or before that position.
 * If that mark is the newest of all, the current time is used instead.
 */
static blitzdb_history_point last_point(const struct bzd_walk *walk, uint64_t position) {
    const struct bzd_timeline *timeline = &walk->timeline;
    const size_t count = bzd_timeline_find(timeline, position + 1);
    blitzdb_history_point last = {count > 0 ? timeline->marks[count - 1].time_ms : 0, position};
    if (count > 0 && count == timeline->count)
        last.time_ms = walk->env.now_ms(walk->env.user);
    return last;
}

blitzdb_status bzd_history_events_list(struct bzd_walk *walk, blitzdb_history_point *first_out,
                                       blitzdb_history_point *last_out) {
    const uint64_t deletions_min = walk->options.deletions_min;
    struct listing listing = {.deletions_min = deletions_min != 0 ? deletions_min : DELETIONS_MIN};
    blitzdb_history_event gap = {0};
    blitzdb_status status = BLITZDB_OK;
    bool has_range = false;
    walk->visit = visit;
    walk->user = &listing;
    walk->target = UINT64_MAX;
    for (size_t base = 0; base < walk->base_count; base++) {
        listing.first = walk->base_ends[base];
        if (has_range && listing.first <= last_out->position)
            continue;
        gap.count = listing.first;
        if (has_range && gap.kind != 0)
            report(walk, &gap);
        gap.kind = 0;
        status = bzd_walk_run(walk, base);
        end_window(walk, true);
        if (status != BLITZDB_OK && !bzd_walk_is_damage(status))
            return status;
        if (!walk->has_loaded || walk->position < listing.first)
            continue;
        if (!has_range)
            *first_out =
                (blitzdb_history_point){bzd_timeline_time_of(&walk->timeline, listing.first), listing.first};
        has_range = true;
        *last_out = last_point(walk, walk->position);
        gap = (blitzdb_history_event){
            .kind = BLITZDB_HISTORY_GAP, .position = walk->position, .time_ms = last_out->time_ms};
    }
    gap.count = 0;
    if (gap.kind != 0 && status != BLITZDB_OK)
        report(walk, &gap);
    return has_range ? BLITZDB_OK : status != BLITZDB_OK ? status : BLITZDB_CORRUPT;
}
