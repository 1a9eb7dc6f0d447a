/**
 * @file
 * @brief The rates of the last minute, to be drawn as columns of equal time.
 */
#ifndef BLITZDB_TOP_HISTORY_H
#define BLITZDB_TOP_HISTORY_H

#include <stddef.h>

/** How far back it goes, and how many rates are remembered for that. */
enum { TOP_HISTORY_MAX = 600 };
static constexpr int TOP_HISTORY_SECONDS = 60;

/** A ring of intervals, newest last; all zero is an empty one. */
struct top_history {
    struct top_interval {
        double end_s, seconds, rate;
    } intervals[TOP_HISTORY_MAX];
    size_t first, count;
};

/** Remembers the rate of an interval that ended now. */
void top_history_add(struct top_history *history, double end_s, double seconds, double rate);

/**
 * Cuts the minute before `end_s` into columns, oldest first. A column has the rate of the last interval that
 * reaches into it, NAN if there was none.
 */
void top_history_columns(const struct top_history *history, double end_s, double columns_out[], size_t count);

#endif
