/**
 * @file
 * @brief The frames in which snapshots and changes travel to a replica. docs/file-formats.md describes their
 * bytes.
 *
 * Each frame has a 32-bit number, its *link*, and also repeats the link of the previous frame. The link of a
 * WAL group is taken from the random id of its segment. Links therefore distinguish two histories of one
 * database, for example after a backup was opened and written to.
 */
#ifndef BZD_FRAME_H
#define BZD_FRAME_H

#include "log/wal_segment.h"

enum { BZD_FRAME_HEADER_SIZE = 64 };

/**
 * Frames are not linked in consensus mode. In that mode, this value of `previous_link` means that the frame
 * does not depend on any earlier PART record.
 */
enum { BZD_LINK_FRESH = 1 };

enum bzd_frame_kind {
    BZD_FRAME_BEGIN = 1, /**< begins a snapshot, and holds its map of keyspace numbers */
    BZD_FRAME_BLOCK,     /**< records of a snapshot */
    BZD_FRAME_WAL_GROUP, /**< records of the log; only this kind advances the position */
    BZD_FRAME_END,       /**< ends a snapshot */
    BZD_FRAME_TIME,      /**< Everything that was logged before this Unix time precedes the frame. */
};

struct bzd_frame {
    uint32_t kind;
    uint32_t format; /**< the format that its records may need; decoding does not set it */
    uint32_t previous_link;
    uint32_t link;
    const uint8_t *database_id;
    struct bzd_wal_group group; /**< `group.durable` is not used. */
};

/** Returns the log position after a frame. */
static inline uint64_t bzd_frame_end(const struct bzd_frame *frame) {
    return frame->group.position +
           (frame->kind == BZD_FRAME_WAL_GROUP ? BZD_WAL_GROUP_HEADER_SIZE + frame->group.payload.size : 0);
}

void bzd_frame_encode_header(uint8_t *header, const struct bzd_frame *frame);

/**
 * Decodes the frame at the start of `bytes`, and sets `*missing_out` to the minimum number of bytes that are
 * still needed. If that number is 0, `frame_out` holds a valid frame that points into `bytes`. It may return
 * CORRUPT or VERSION.
 */
blitzdb_status bzd_frame_decode(struct bzd_slice bytes, struct bzd_frame *frame_out, size_t *missing_out);

#endif
