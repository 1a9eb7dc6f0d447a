/**
 * @file
 * @brief Translates between times and log positions, using the time marks of a history.
 */
#ifndef BZD_TIMELINE_H
#define BZD_TIMELINE_H

#include <blitzdb/history.h>

#include "base/bytes.h"

/**
 * A *time mark* records the log position at a certain time. The positions of these marks never decrease. The
 * array is borrowed.
 */
struct bzd_timeline {
    const blitzdb_history_point *marks;
    size_t count;
};

/** Reads the time marks from all `times` files of a directory into `memory`. */
blitzdb_status bzd_timeline_load(struct bzd_timeline *timeline, const char *dir, struct bzd_buffer *memory,
                                 blitzdb_error *error);

/** Returns the index of the first mark at or after a position, or the number of marks if there is none. */
size_t bzd_timeline_find(const struct bzd_timeline *timeline, uint64_t position);
/**
 * Returns the time by which the log had reached a position, or 0 if there is no mark at or after that
 * position.
 */
int64_t bzd_timeline_time_of(const struct bzd_timeline *timeline, uint64_t position);

/** The first and last mark that a time may refer to. The two differ only if the clock was set back. */
struct bzd_mark_range {
    const blitzdb_history_point
        *first; /**< The latest mark before the clock first passed the time, or NULL. */
    const blitzdb_history_point *last; /**< The last mark in the log that is not after the time, or NULL. */
};

/**
 * Finds the last mark at or before a time. The result is a range, because the clock may have been set back.
 */
struct bzd_mark_range bzd_timeline_marks_at(const struct bzd_timeline *timeline, int64_t time_ms);

#endif
