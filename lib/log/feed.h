/**
 * @file
 * @brief The source's end of a stream: hands frames to a callback, and reads the files of a running log.
 */
#ifndef BZD_FEED_H
#define BZD_FEED_H

#include <blitzdb/changes.h>

#include "log/frame.h"

/** Lives for one call, in one thread. */
struct bzd_feed {
    const blitzdb_env *env;
    const char *dir;
    const uint8_t *database_id;
    blitzdb_changes_fn fn;
    void *user;
    uint64_t position; /**< behind the last frame */
    uint32_t link;     /**< of the last frame */
    bool has_link;     /**< otherwise it is that of the segment with the byte before the position */
};

/** Gives out a frame that is no group. CANCELED. */
blitzdb_status bzd_feed_put(struct bzd_feed *feed, enum bzd_frame_kind kind, struct bzd_slice payload,
                            uint32_t record_count);

/** Gives out the groups up to a durable position. NOT_FOUND: their segment is gone. One that is removed or
 * used again meanwhile makes IO or CORRUPT. */
blitzdb_status bzd_feed_put_log(struct bzd_feed *feed, uint64_t end, blitzdb_error *error);

#endif
