#include "history/restore.h"

#include <inttypes.h>

#include "base/error.h"
#include "check/salvage.h"
#include "store/apply.h"

static blitzdb_status refuse(struct bzd_walk *walk, const char *why) {
    bzd_error_clear(&walk->error);
    return bzd_error_set(&walk->error, BLITZDB_NOT_FOUND, 0, "the point is outside the history of %s: %s",
                         walk->dir, why);
}

/** Fills in the time of a point from its position, or its position from its time. */
static blitzdb_status locate(struct bzd_walk *walk, blitzdb_history_point *point) {
    if (point->time_ms == 0) {
        point->time_ms = bzd_timeline_time_of(&walk->timeline, point->position);
        return BLITZDB_OK;
    }
    if (walk->timeline.count == 0)
        return refuse(walk, "it has no time marks, so give a log position");
    if (point->time_ms > walk->env.now_ms(walk->env.user))
        return refuse(walk, "it is in the future");
    const struct bzd_mark_range marks = bzd_timeline_marks_at(&walk->timeline, point->time_ms);
    if (marks.last == NULL)
        return refuse(walk, "it is too early");
    const uint64_t first = marks.first != NULL ? marks.first->position : 0;
    if (first == marks.last->position) {
        *point = *marks.last;
        return BLITZDB_OK;
    }
    bzd_error_clear(&walk->error);
    return bzd_error_set(&walk->error, BLITZDB_NOT_FOUND, 0,
                         "the clock was set back, so give a log position from %" PRIu64 " to %" PRIu64, first,
                         marks.last->position);
}

/**
 * Fills the store, starting from the newest base (see walk.h) whose end position is not after the target. If
 * that base is damaged, it tries the older ones.
 */
static blitzdb_status rebuild(struct bzd_walk *walk) {
    blitzdb_status status;
    size_t base = walk->base_count;
    while (base > 0 && walk->base_ends[base - 1] > walk->target)
        base--;
    if (base == 0)
        return refuse(walk, "it is too early");
    do
        status = bzd_walk_run(walk, --base);
    while (status == BLITZDB_CORRUPT && !walk->has_loaded && base > 0);
    if (status != BLITZDB_OK || walk->has_reached_target)
        return status;
    return refuse(walk, walk->base_ends[walk->base_count - 1] > walk->target ? "it is in a gap of the log"
                                                                             : "the log ends before it");
}

static blitzdb_status note_written(void *user, blitzdb_error *error) {
    (void)error;
    return bzd_progress_note(user, 0, 0);
}

static blitzdb_status write_database(struct bzd_walk *walk, const char *out_dir) {
    const char *const *omitted = walk->options.omitted_attachments;
    blitzdb_status status = bzd_progress_begin(&walk->progress, BLITZDB_PHASE_WRITE, 0);
    for (; status == BLITZDB_OK && omitted != NULL && *omitted != NULL; omitted++)
        status = bzd_store_apply(
            &walk->store,
            &(struct bzd_record){.type = BZD_RECORD_ATTACH, .key = bzd_slice_of(*omitted, strlen(*omitted))});
    if (status == BLITZDB_OK)
        status = bzd_salvage_write(&walk->store, out_dir, note_written, &walk->progress, &walk->error);
    return status;
}

blitzdb_status bzd_restore(struct bzd_walk *walk, const char *out_dir, blitzdb_history_point *point) {
    blitzdb_history_point found = *point;
    blitzdb_status status = bzd_salvage_check_empty(&walk->env, out_dir, &walk->error);
    if (status == BLITZDB_OK)
        status = locate(walk, &found);
    walk->target = found.position;
    if (status == BLITZDB_OK)
        status = rebuild(walk);
    if (status == BLITZDB_OK)
        status = write_database(walk, out_dir);
    if (status == BLITZDB_OK)
        *point = found;
    return status;
}
