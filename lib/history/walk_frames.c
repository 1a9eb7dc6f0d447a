#include "history/walk_frames.h"

#include <inttypes.h>

#include "base/error.h"
#include "log/frame.h"

struct receiver {
    struct bzd_walk *walk;
    struct bzd_buffer arrived; /**< the bytes of the incomplete frame so far */
    uint64_t log_start;        /**< the position of the BEGIN frame */
    uint64_t snapshot_bytes;
    blitzdb_status status;
};

static blitzdb_status take_snapshot_frame(struct receiver *receiver, const struct bzd_frame *frame) {
    struct bzd_walk *walk = receiver->walk;
    if (frame->kind == BZD_FRAME_END)
        return bzd_walk_begin_log(walk, receiver->log_start);
    if (frame->kind == BZD_FRAME_BEGIN)
        receiver->log_start = frame->group.position;
    blitzdb_status status = frame->kind <= BZD_FRAME_BLOCK ? BLITZDB_OK : BLITZDB_CORRUPT;
    for (struct bzd_cursor records = bzd_cursor_over(frame->group.payload);
         bzd_cursor_left(&records) > 0 && status == BLITZDB_OK;) {
        struct bzd_record record;
        (void)bzd_record_decode_trusted(&records, &record);
        status = bzd_walk_take_record(walk, &record);
    }
    receiver->snapshot_bytes += frame->group.payload.size;
    return status == BLITZDB_OK ? bzd_progress_note(&walk->progress, receiver->snapshot_bytes, walk->records)
                                : status;
}

static blitzdb_status take_frame(struct receiver *receiver, const struct bzd_frame *frame) {
    struct bzd_walk *walk = receiver->walk;
    if (!walk->has_loaded)
        return take_snapshot_frame(receiver, frame);
    if (bzd_frame_end(frame) <= walk->position)
        return BLITZDB_OK;
    if (frame->kind != BZD_FRAME_WAL_GROUP || frame->group.position != walk->position)
        return BLITZDB_CORRUPT;
    if (frame->previous_link == BZD_LINK_FRESH)
        bzd_store_drop_all_parts(&walk->store);
    return bzd_walk_take_group(walk, &frame->group);
}

/** Collects bytes until they form a frame, and applies each frame. It is a ::blitzdb_changes_fn. */
static int receive(void *user, const void *bytes, size_t size) {
    struct receiver *receiver = user;
    struct bzd_buffer *arrived = &receiver->arrived;
    if (bytes == NULL)
        arrived->size = 0;
    for (size_t at = 0; receiver->status == BLITZDB_OK && !receiver->walk->has_reached_target;) {
        struct bzd_frame frame;
        size_t missing = 0;
        receiver->status = bzd_frame_decode(bzd_slice_of(arrived->data, arrived->size), &frame, &missing);
        if (receiver->status != BLITZDB_OK)
            break;
        if (missing == 0) {
            receiver->status = take_frame(receiver, &frame);
            arrived->size = 0;
        } else if (at < size) {
            size_t taken = missing < size - at ? missing : size - at;
            receiver->status = bzd_buffer_append(arrived, (const uint8_t *)bytes + at, taken);
            at += taken;
        } else {
            return 0;
        }
    }
    return 1;
}

static blitzdb_status read_base(struct bzd_walk *walk, size_t base) {
    const blitzdb_history_source *source = walk->options.source;
    struct receiver receiver = {.walk = walk, .arrived.env = &walk->env};
    blitzdb_status status = walk->base_ends[base] == 0
                                ? bzd_walk_begin_log(walk, 0)
                                : bzd_progress_begin(&walk->progress, BLITZDB_PHASE_SNAPSHOT, 0);
    if (status == BLITZDB_OK)
        status = source->read(source->user, base, receive, &receiver, &walk->error);
    bzd_buffer_deinit(&receiver.arrived);
    if (receiver.status == BLITZDB_CORRUPT)
        return bzd_error_set(&walk->error, BLITZDB_CORRUPT, 0,
                             "the history in %s is damaged after position %" PRIu64, walk->dir,
                             walk->position);
    return receiver.status != BLITZDB_OK || walk->has_reached_target ? receiver.status : status;
}

void bzd_walk_frames_open(struct bzd_walk *walk) {
    const blitzdb_history_source *source = walk->options.source;
    walk->timeline = (struct bzd_timeline){source->marks, source->mark_count};
    walk->base_ends = source->snapshots;
    walk->base_count = source->snapshot_count;
    walk->read = read_base;
}
