/**
 * @file
 * @brief The two small files of point-in-time recovery: `HISTORY` and `times-...`.
 *
 * Both consist of *pairs* of 20 bytes: two 64-bit numbers and their CRC-32C. `HISTORY` has one pair, the
 * seconds and the bytes to keep. A times file has a pair of Unix time and log position for each time mark.
 * The file's name contains the serial number of the snapshot that was current, or 0 if there was none. So the
 * presence of `times-0000000000000000` also proves that the WAL began with an empty database.
 */
#ifndef BZD_HISTORY_FILES_H
#define BZD_HISTORY_FILES_H

#include <stdbool.h>

#include <blitzdb/history.h>

#include "base/bytes.h"

#define BZD_HISTORY_NAME "HISTORY"
#define BZD_TIMES_NAME_PREFIX "times-"

/** How much history is kept. A limit of 0 is ignored, and nothing is kept if both are 0. */
struct bzd_history_limits {
    uint64_t seconds, bytes;
};

static inline bool bzd_history_is_kept(struct bzd_history_limits limits) {
    return limits.seconds != 0 || limits.bytes != 0;
}

/** Reads the limits of a directory. A damaged file means no limit, so that no history is lost by accident. */
blitzdb_status bzd_history_limits_read(const blitzdb_env *env, const char *dir,
                                       struct bzd_history_limits *limits_out, blitzdb_error *error);
/** Stores the limits durably, or removes their file if nothing is kept. Returns 0 or an errno. */
int bzd_history_limits_write(const blitzdb_env *env, const char *dir, struct bzd_history_limits limits);

/** Appends a mark to a times file, without a sync. Returns 0 or an errno. */
int bzd_times_append(const blitzdb_env *env, const char *dir, uint64_t serial, blitzdb_history_point mark);
/** Appends up to `count_max` marks of a times file to an array. It skips damaged marks and a missing file. */
blitzdb_status bzd_times_read(const char *dir, uint64_t serial, uint64_t count_max, struct bzd_buffer *marks,
                              blitzdb_error *error);

/**
 * Removes the times files and then the snapshots whose serial numbers are below `serial`. Failures are
 * harmless.
 */
void bzd_history_remove_before(const blitzdb_env *env, const char *dir, uint64_t serial);
/** Removes all times files. Failures are harmless. */
void bzd_times_remove_all(const blitzdb_env *env, const char *dir);

#endif
