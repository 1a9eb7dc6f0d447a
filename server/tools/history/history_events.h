/**
 * @file
 * @brief Prints the events of a history, and the command that undoes one of them.
 */
#ifndef BLITZDB_HISTORY_EVENTS_H
#define BLITZDB_HISTORY_EVENTS_H

#include <stdbool.h>

#include <blitzdb/history.h>

/** A listing in progress. The caller sets the first two fields and zeroes the rest. */
struct history_events {
    int64_t around_ms; /**< Only events near this time are printed. If it is 0, all are. */
    int64_t within_ms;
    uint64_t printed, omitted;
    uint64_t before_chosen;       /**< the number of events that were printed before `chosen` */
    blitzdb_history_event chosen; /**< the event nearest to `around_ms`, or else the last one */
};

/** Prints an event to standard output, unless it is more than `within_ms` from `around_ms`. */
void history_events_add(struct history_events *events, const blitzdb_history_event *event);
/** Ends the listing with the command that undoes the chosen event. */
void history_events_finish(const struct history_events *events, const char *dir);

#endif
