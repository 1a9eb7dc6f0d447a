#include "history/timeline.h"

#include "base/error.h"
#include "os/listing.h"
#include "snapshot/history_files.h"

blitzdb_status bzd_timeline_load(struct bzd_timeline *timeline, const char *dir, struct bzd_buffer *memory,
                                 blitzdb_error *error) {
    struct bzd_listing files;
    blitzdb_status status = bzd_listing_init(&files, memory->env, dir, BZD_TIMES_NAME_PREFIX, "");
    if (status != BLITZDB_OK)
        return bzd_error_set(error, status, files.failure, "listing %s", dir);
    for (size_t i = 0; i < files.count && status == BLITZDB_OK; i++)
        status = bzd_times_read(dir, files.numbers[i], UINT64_MAX, memory, error);
    bzd_listing_deinit(&files);
    blitzdb_history_point *marks = (void *)memory->data; /* The allocator has aligned the buffer. */
    *timeline = (struct bzd_timeline){marks, memory->size / sizeof *marks};
    /* A mark may point past the end of the log that survived a crash, and later writes reuse the lost
     * positions. Such a mark is lowered to the position of the next mark. */
    for (size_t i = timeline->count; i-- > 1;)
        if (marks[i - 1].position > marks[i].position)
            marks[i - 1].position = marks[i].position;
    return status;
}

size_t bzd_timeline_find(const struct bzd_timeline *timeline, uint64_t position) {
    size_t low = 0;
    for (size_t high = timeline->count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (timeline->marks[middle].position < position)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

int64_t bzd_timeline_time_of(const struct bzd_timeline *timeline, uint64_t position) {
    size_t index = bzd_timeline_find(timeline, position);
    return index < timeline->count ? timeline->marks[index].time_ms : 0;
}

struct bzd_mark_range bzd_timeline_marks_at(const struct bzd_timeline *timeline, int64_t time_ms) {
    struct bzd_mark_range range = {NULL, NULL};
    bool has_passed = false;
    for (size_t i = 0; i < timeline->count; i++) {
        const blitzdb_history_point *mark = &timeline->marks[i];
        has_passed |= mark->time_ms > time_ms;
        if (mark->time_ms <= time_ms)
            range.last = mark;
        if (!has_passed && (range.first == NULL || mark->time_ms >= range.first->time_ms))
            range.first = mark;
    }
    return range;
}
