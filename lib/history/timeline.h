/**
 * @file
 * @brief Translates between times and log positions, using the time marks of a history.
 */
#ifndef BZD_TIMELINE_H
#define BZD_TIMELINE_H

#include <blitzdb/history.h>

#include "base/bytes.h"

/** Time marks whose positions never decrease. The array is borrowed. */
struct bzd_timeline {
    const blitzdb_history_point *marks;
    size_t count;
};

/** Reads all times files of a directory into `memory`. */
blitzdb_status bzd_timeline_load(struct bzd_timeline *timeline, const char *dir, struct bzd_buffer *memory,
                                 blitzdb_error *error);

/** Returns the index of the first mark at or after a position, or the number of marks if there is none. */
size_t bzd_timeline_find(const struct bzd_timeline *timeline, uint64_t position);
/** Returns the time by which the log had reached a position, or 0 if no mark tells it. */
int64_t bzd_timeline_time_of(const struct bzd_timeline *timeline, uint64_t position);
/** Returns the last mark up to a time, or NULL. If the clock was set back, a time means its first occurrence.
 */
const blitzdb_history_point *bzd_timeline_mark_at(const struct bzd_timeline *timeline, int64_t time_ms);

#endif
