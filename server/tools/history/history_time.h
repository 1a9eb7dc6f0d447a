/**
 * @file
 * @brief Reads times and durations as people write them, and prints times in UTC.
 */
#ifndef BLITZDB_HISTORY_TIME_H
#define BLITZDB_HISTORY_TIME_H

#include <stdbool.h>
#include <stdint.h>

/** A printed time that can be returned by value. */
struct history_time_text {
    char text[40];
};

/** Reads a duration such as "90s", "1h30m" or "2 days". Returns false if the text is not a duration. */
bool history_duration_read(const char *text, int64_t *duration_ms_out);

/**
 * Reads ISO 8601 (local time unless it has a zone), a time of today, Unix seconds or milliseconds, "now", or
 * a duration followed by "ago". Returns false if the text is none of these, or is not after the start of
 * 1970.
 */
bool history_time_read(const char *text, int64_t now_ms, int64_t *time_ms_out);

/** Formats a time as ISO 8601 in UTC with milliseconds. The time 0 becomes "an unknown time". */
struct history_time_text history_time_print(int64_t time_ms);

#endif
