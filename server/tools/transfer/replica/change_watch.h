/**
 * @file
 * @brief Detects writes to a server from its count of changes since the last save.
 *
 * A save resets that number, so it is sampled repeatedly. Writes between a sample and a save that starts
 * before the next sample are missed, unless they add keys.
 */
#ifndef BLITZDB_TRANSFER_REPLICA_CHANGE_WATCH_H
#define BLITZDB_TRANSFER_REPLICA_CHANGE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

/** The previous sample. The structure starts zeroed. */
struct bzx_change_watch {
    bool has_sample, is_saving;
    uint64_t changes, saved_at_s, keys;
};

/** Takes the reply to INFO as the next sample. Returns true if the data has changed since the previous one.
 */
bool bzx_change_watch_sample(struct bzx_change_watch *watch, const char *info);

#endif
