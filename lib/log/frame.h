/**
 * @file
 * @brief The frames in which snapshots and changes travel to a copy; docs/file-formats.md has their bytes.
 *
 * Each names the *link* of the one before it. That of a group comes from the random id of its segment, and
 * so tells apart two histories of one database, such as that of a backup that was opened and written to.
 */
#ifndef BZD_FRAME_H
#define BZD_FRAME_H

#include "log/wal_segment.h"

enum { BZD_FRAME_HEADER_SIZE = 64 };

/** Agreed groups have no links. This, as the previous one, says that no part before the group is needed. */
enum { BZD_LINK_FRESH = 1 };

enum bzd_frame_kind {
    BZD_FRAME_BEGIN = 1, /**< of a snapshot, with its MAP */
    BZD_FRAME_BLOCK,     /**< records of a snapshot */
    BZD_FRAME_WAL_GROUP, /**< records of the log; only this moves the position */
    BZD_FRAME_END,       /**< of a snapshot */
    BZD_FRAME_TIME,      /**< all that was logged before this Unix time stands before the frame */
};

struct bzd_frame {
    uint32_t kind;
    uint32_t format; /**< that its records may need; not set by decoding */
    uint32_t previous_link;
    uint32_t link;
    const uint8_t *database_id;
    struct bzd_wal_group group; /**< without `durable` */
};

/** The position behind a frame. */
static inline uint64_t bzd_frame_end(const struct bzd_frame *frame) {
    return frame->group.position +
           (frame->kind == BZD_FRAME_WAL_GROUP ? BZD_WAL_GROUP_HEADER_SIZE + frame->group.payload.size : 0);
}

void bzd_frame_encode_header(uint8_t *header, const struct bzd_frame *frame);

/** Checks bytes that begin a frame and tells how many more it takes at least. If none, all of it is sound
 * and in `frame_out`, which borrows from them. CORRUPT, VERSION. */
blitzdb_status bzd_frame_decode(struct bzd_slice bytes, struct bzd_frame *frame_out, size_t *missing_out);

#endif
