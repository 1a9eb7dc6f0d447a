#include "log/feed.h"

#include "base/crc32c.h"
#include "os/listing.h"

static blitzdb_status put_frame(struct bzd_feed *feed, struct bzd_frame *frame) {
    uint8_t header[BZD_FRAME_HEADER_SIZE];
    struct bzd_slice payload = frame->group.payload;
    frame->database_id = feed->database_id;
    frame->previous_link = feed->link;
    bzd_frame_encode_header(header, frame);
    if (feed->fn(feed->user, header, sizeof header) != 0 ||
        (payload.size > 0 && feed->fn(feed->user, payload.data, payload.size) != 0))
        return BLITZDB_CANCELED;
    feed->position = bzd_frame_end(frame);
    feed->link = frame->link;
    return BLITZDB_OK;
}

blitzdb_status bzd_feed_put(struct bzd_feed *feed, enum bzd_frame_kind kind, struct bzd_slice payload,
                            uint32_t record_count) {
    struct bzd_frame frame = {.kind = kind,
                              .format = feed->format,
                              .link = feed->link,
                              .group = {feed->position, 0, record_count, payload}};
    if (kind == BZD_FRAME_BLOCK)
        frame.link = bzd_crc32c(feed->link, payload.data, payload.size);
    return put_frame(feed, &frame);
}

static blitzdb_status put_wal_groups(struct bzd_feed *feed, struct bzd_wal_segment *segment, uint64_t end,
                                     const char **fault_out, blitzdb_error *error) {
    struct bzd_frame frame = {
        .kind = BZD_FRAME_WAL_GROUP, .format = segment->format, .link = (uint32_t)segment->id};
    uint64_t size = BZD_WAL_SEGMENT_HEADER_SIZE + (end - segment->start);
    if (size > segment->file.size ||
        memcmp(segment->database_id, feed->database_id, BZD_DATABASE_ID_SIZE) != 0)
        return BLITZDB_CORRUPT;
    /* This keeps the reader from reading ahead into bytes that are being written. */
    segment->file.size = size;
    segment->offset += feed->position - segment->start;
    if (!feed->has_link)
        feed->link = frame.link;
    feed->has_link = true;
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK && feed->position < end) {
        status = bzd_wal_segment_next(segment, &frame.group, fault_out, error);
        if (status == BLITZDB_OK)
            status = *fault_out == NULL ? put_frame(feed, &frame) : BLITZDB_CORRUPT;
    }
    return status;
}

static blitzdb_status put_segment(struct bzd_feed *feed, uint64_t start, uint64_t end, blitzdb_error *error) {
    struct bzd_wal_segment segment;
    const char *fault;
    blitzdb_status status = bzd_wal_segment_open(&segment, feed->env, feed->dir, start, &fault, error);
    if (status != BLITZDB_OK)
        return status;
    if (fault == NULL)
        status = put_wal_groups(feed, &segment, end, &fault, error);
    if (fault != NULL)
        status = bzd_file_reader_corrupt(&segment.file, segment.offset, fault, error);
    bzd_wal_segment_close(&segment);
    return status;
}

blitzdb_status bzd_feed_put_log(struct bzd_feed *feed, uint64_t end, blitzdb_error *error) {
    struct bzd_listing segments;
    blitzdb_status status = bzd_listing_init(&segments, feed->env, feed->dir, BZD_WAL_NAME_PREFIX, "");
    if (status != BLITZDB_OK)
        return status;
    uint64_t needed = feed->has_link ? feed->position : feed->position - 1;
    if (segments.count == 0 || segments.numbers[0] > needed)
        status = BLITZDB_NOT_FOUND;
    for (size_t i = 0; status == BLITZDB_OK && i < segments.count && segments.numbers[i] < end; i++) {
        uint64_t next = i + 1 < segments.count ? segments.numbers[i + 1] : end;
        if (next > needed)
            status = put_segment(feed, segments.numbers[i], next < end ? next : end, error);
    }
    bzd_listing_deinit(&segments);
    return status;
}
