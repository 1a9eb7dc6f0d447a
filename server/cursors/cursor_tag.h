/**
 * @file
 * @brief Tags the scan cursors of a member of a Raft group, so that another member does not continue from
 *        them.
 *
 * Every process has its own hash order. A scan that went on from the same position after a failover or a slot
 * migration would miss elements, so it restarts instead. The cursor counts the restarts, because a client
 * that sends each step to another member would otherwise never finish.
 *
 *     cursor: | first tag + origin * attempts + restarts | position, 32 bits |
 *
 * The number has at most 14 digits, which Lua prints exactly. The origin is a random number that identifies
 * the process. Two processes have the same origin with a probability of 1 in ::BZS_CURSOR_ORIGINS, and a scan
 * that moves between them can miss elements.
 */
#ifndef BLITZDB_SERVER_CURSOR_TAG_H
#define BLITZDB_SERVER_CURSOR_TAG_H

#include <stdbool.h>
#include <stdint.h>

enum { BZS_CURSOR_FIRST_TAG = 1024, BZS_CURSOR_ORIGINS = 7400, BZS_CURSOR_ATTEMPTS = 3 };

struct bzs_cursor_tag {
    unsigned origin; /**< identifies this process */
    unsigned restarts;
};

/** Returns the cursor for a position. The end of a scan and the cursors of scan_cursors.h get no tag. */
static inline uint64_t bzs_cursor_tag_add(struct bzs_cursor_tag tag, uint64_t position) {
    const uint64_t number = BZS_CURSOR_FIRST_TAG + tag.origin * BZS_CURSOR_ATTEMPTS + tag.restarts;
    return position == 0 || position > UINT32_MAX ? position : number << 32 | position;
}

static inline bool bzs_cursor_has_tag(uint64_t cursor) {
    return ((cursor >> 32) - BZS_CURSOR_FIRST_TAG) / BZS_CURSOR_ATTEMPTS < BZS_CURSOR_ORIGINS;
}

/**
 * Removes the tag from a cursor, which leaves the position. The position is 0 if another process has made the
 * cursor, so the scan restarts. The cursors of scan_cursors.h stay unchanged. Returns false if the scan has
 * restarted too often.
 */
static inline bool bzs_cursor_tag_remove(struct bzs_cursor_tag *tag, uint64_t *cursor) {
    const uint64_t number = (*cursor >> 32) - BZS_CURSOR_FIRST_TAG, origin = number / BZS_CURSOR_ATTEMPTS;
    if (bzs_cursor_has_tag(*cursor)) {
        tag->restarts = (unsigned)(number % BZS_CURSOR_ATTEMPTS) + (origin != tag->origin);
        *cursor = origin == tag->origin ? (uint32_t)*cursor : 0;
    } else if (*cursor <= UINT32_MAX) { /* Single servers and older members add no tag. */
        *cursor = 0;
    }
    return tag->restarts < BZS_CURSOR_ATTEMPTS;
}

#endif
