#include "log/frame.h"

#include "base/crc32c.h"
#include "log/wal_reader.h"

enum { OLDEST_FORMAT = 4 }; /* Earlier formats had no frames. */

static const uint8_t frame_magic[] = {'B', 'L', 'I', 'T', 'Z', 'C', 'H', 'G'};

static uint32_t header_checksum(const uint8_t *header) {
    return bzd_crc32c(0, header + 16, BZD_FRAME_HEADER_SIZE - 16);
}

void bzd_frame_encode_header(uint8_t *header, const struct bzd_frame *frame) {
    struct bzd_slice payload = frame->group.payload;
    memcpy(header, frame_magic, sizeof frame_magic);
    bzd_put_u32(header + 8, frame->format > OLDEST_FORMAT ? frame->format : OLDEST_FORMAT);
    memcpy(header + 16, frame->database_id, BZD_DATABASE_ID_SIZE);
    bzd_put_u64(header + 32, frame->group.position);
    bzd_put_u32(header + 40, frame->previous_link);
    bzd_put_u32(header + 44, frame->link);
    bzd_put_u32(header + 48, frame->kind);
    bzd_put_u32(header + 52, frame->group.record_count);
    bzd_put_u32(header + 56, (uint32_t)payload.size);
    bzd_put_u32(header + 60, bzd_crc32c(0, payload.data, payload.size));
    bzd_put_u32(header + 12, header_checksum(header));
}

static blitzdb_status decode_header(const uint8_t *header, struct bzd_frame *frame) {
    uint32_t version = bzd_load_u32(header + 8);
    if (memcmp(header, frame_magic, sizeof frame_magic) != 0 || !bzd_is_format(version))
        return BLITZDB_CORRUPT;
    if (version > BZD_WAL_VERSION)
        return BLITZDB_VERSION;
    frame->database_id = header + 16;
    frame->group.position = bzd_load_u64(header + 32);
    frame->previous_link = bzd_load_u32(header + 40);
    frame->link = bzd_load_u32(header + 44);
    frame->kind = bzd_load_u32(header + 48);
    frame->group.record_count = bzd_load_u32(header + 52);
    frame->group.payload = bzd_slice_of(header + BZD_FRAME_HEADER_SIZE, bzd_load_u32(header + 56));
    bool is_sound = bzd_load_u32(header + 12) == header_checksum(header) && frame->kind >= BZD_FRAME_BEGIN &&
                    frame->kind <= BZD_FRAME_TIME && frame->group.position <= INT64_MAX;
    return is_sound ? BLITZDB_OK : BLITZDB_CORRUPT;
}

blitzdb_status bzd_frame_decode(struct bzd_slice bytes, struct bzd_frame *frame_out, size_t *missing_out) {
    const uint8_t *header = (const uint8_t *)bytes.data;
    if (bytes.size < BZD_FRAME_HEADER_SIZE) {
        *missing_out = BZD_FRAME_HEADER_SIZE - bytes.size;
        return BLITZDB_OK;
    }
    blitzdb_status status = decode_header(header, frame_out);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_slice payload = frame_out->group.payload;
    size_t size = BZD_FRAME_HEADER_SIZE + payload.size;
    *missing_out = size > bytes.size ? size - bytes.size : 0;
    if (*missing_out > 0)
        return BLITZDB_OK;
    bool is_sound = bzd_load_u32(header + 60) == bzd_crc32c(0, payload.data, payload.size) &&
                    (frame_out->kind == BZD_FRAME_TIME ? payload.size == sizeof(int64_t)
                                                       : bzd_wal_records_are_sound(&frame_out->group));
    return is_sound ? BLITZDB_OK : BLITZDB_CORRUPT;
}
