/**
 * @file
 * @brief The primary's end of a replication stream: passes frames to a callback, and reads the files of a
 * running log.
 *
 * A *link* is a 32-bit number that chains each frame to the previous one, so that a replica can detect a
 * frame from another history (frame.h).
 */
#ifndef BZD_FEED_H
#define BZD_FEED_H

#include <blitzdb/changes.h>

#include "log/frame.h"

/** The state of a feed. It lives for one call, in one thread. */
struct bzd_feed {
    const blitzdb_env *env;
    const char *dir;
    const uint8_t *database_id;
    blitzdb_changes_fn fn;
    void *user;
    uint64_t position; /**< the log position after the last frame */
    uint32_t link;     /**< the link of the last frame */
    uint32_t format;   /**< the format version that the snapshot's records so far require */
    /**
     * If this is false, `link` is not known yet. It is then taken from the WAL segment that contains the byte
     * before `position`.
     */
    bool has_link;
};

/** Sends a frame that is not a WAL group. Returns CANCELED if the callback refuses it. */
blitzdb_status bzd_feed_put(struct bzd_feed *feed, enum bzd_frame_kind kind, struct bzd_slice payload,
                            uint32_t record_count);

/**
 * Sends the WAL groups up to a durable position. Returns NOT_FOUND if their segment is gone, and IO or
 * CORRUPT if the segment is removed or reused while it is read.
 */
blitzdb_status bzd_feed_put_log(struct bzd_feed *feed, uint64_t end, blitzdb_error *error);

#endif
