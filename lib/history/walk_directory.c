#include "history/walk_directory.h"

#include <errno.h>
#include <inttypes.h>

#include "base/error.h"
#include "log/wal_reader.h"
#include "os/listing.h"
#include "recovery/loader.h"
#include "snapshot/history_files.h"

static blitzdb_status open_snapshot(struct bzd_walk *walk, uint64_t serial,
                                    struct bzd_snapshot_reader *reader) {
    return bzd_snapshot_reader_open(reader, &walk->env, walk->dir, serial, walk->manifest.database_id,
                                    &walk->error);
}

/**
 * Reads the first block of a snapshot, which holds the keyspace map if that map does not fit into the header.
 */
static blitzdb_status read_wide_map(struct bzd_walk *walk, const struct bzd_snapshot_reader *reader) {
    struct bzd_buffer memory = {.env = &walk->env};
    struct bzd_snapshot_block block;
    struct bzd_slice payload;
    blitzdb_status status = bzd_snapshot_reader_find(reader, NULL, &block, &walk->error);
    if (status != BLITZDB_OK || bzd_snapshot_block_is_last(&block))
        return status;
    status = bzd_snapshot_reader_load(reader, &block, &memory, &payload, &walk->error);
    if (status == BLITZDB_OK)
        status =
            bzd_snapshot_reader_records(reader, &block, payload, bzd_walk_take_record, walk, &walk->error);
    bzd_buffer_deinit(&memory);
    return status;
}

static blitzdb_status load_snapshot(struct bzd_walk *walk, uint64_t serial) {
    struct bzd_snapshot_reader reader;
    blitzdb_status status = open_snapshot(walk, serial, &reader);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_snapshot_info info = reader.info;
    status =
        bzd_walk_take_record(walk, &(struct bzd_record){.type = BZD_RECORD_MAP, .number = info.keyspace_map});
    if (status == BLITZDB_OK)
        status = bzd_progress_begin(&walk->progress, BLITZDB_PHASE_SNAPSHOT, reader.file.size);
    if (status == BLITZDB_OK)
        status = walk->visit != NULL
                     ? read_wide_map(walk, &reader)
                     : bzd_loader_run(&reader, &walk->store, 1, &walk->progress, &info, &walk->error);
    bzd_snapshot_reader_close(&reader);
    return status == BLITZDB_OK ? bzd_walk_begin_log(walk, info.start_position) : status;
}

/**
 * Reads the next group of the last segment. If `*fault_out` is set and the result is OK, the log ends here. A
 * running database may have been writing the group, so it is read again before it counts as damaged.
 */
static blitzdb_status next_in_last(struct bzd_walk *walk, struct bzd_wal_segment *segment,
                                   struct bzd_wal_group *group_out, const char **fault_out) {
    struct bzd_wal_rest rest;
    blitzdb_status status = bzd_wal_segment_next(segment, group_out, fault_out, &walk->error);
    if (status != BLITZDB_OK || *fault_out == NULL)
        return status;
    status = bzd_wal_segment_inspect_rest(segment, &rest, &walk->error);
    if (status != BLITZDB_OK || rest.proven_to <= bzd_wal_segment_position(segment))
        return status;
    segment->file.window.size = 0;
    status = bzd_wal_segment_next(segment, group_out, fault_out, &walk->error);
    if (status == BLITZDB_OK && *fault_out != NULL)
        return bzd_file_reader_corrupt(&segment->file, segment->offset, *fault_out, &walk->error);
    return status;
}

/**
 * Reads the groups of a segment up to the position `end`, which is UINT64_MAX if the segment is the last one
 * and may still grow.
 */
static blitzdb_status read_groups(struct bzd_walk *walk, struct bzd_wal_segment *segment, uint64_t end) {
    blitzdb_status status = BLITZDB_OK;
    if (walk->position - segment->start > segment->file.size - segment->offset)
        return bzd_file_reader_corrupt(&segment->file, segment->file.size,
                                       "the log after this segment is missing", &walk->error);
    segment->offset += walk->position - segment->start;
    while (status == BLITZDB_OK && walk->position < end && !walk->has_reached_target) {
        const uint64_t offset = segment->offset;
        struct bzd_wal_group group;
        const char *fault;
        status = end == UINT64_MAX ? next_in_last(walk, segment, &group, &fault)
                                   : bzd_wal_segment_next(segment, &group, &fault, &walk->error);
        if (status != BLITZDB_OK || (fault != NULL && end == UINT64_MAX))
            break;
        if (fault == NULL && !bzd_wal_records_are_sound(&group))
            fault = "the checksum matches, but the records are not valid";
        status = fault != NULL ? bzd_file_reader_corrupt(&segment->file, offset, fault, &walk->error)
                               : bzd_walk_take_group(walk, &group);
    }
    return status;
}

static blitzdb_status read_segment(struct bzd_walk *walk, uint64_t start, uint64_t end) {
    struct bzd_wal_segment segment;
    const char *fault;
    blitzdb_status status =
        bzd_wal_segment_open(&segment, &walk->env, walk->dir, start, &fault, &walk->error);
    if (status != BLITZDB_OK)
        return status;
    if (fault == NULL && memcmp(segment.database_id, walk->manifest.database_id, BZD_DATABASE_ID_SIZE) != 0)
        fault = "the segment belongs to another database";
    if (fault == NULL)
        status = read_groups(walk, &segment, end);
    else if (end != UINT64_MAX ||
             segment.file.size > BZD_WAL_SEGMENT_HEADER_SIZE) /* A half-created last segment is valid. */
        status = bzd_file_reader_corrupt(&segment.file, 0, fault, &walk->error);
    bzd_wal_segment_close(&segment);
    return status;
}

static blitzdb_status read_log(struct bzd_walk *walk) {
    const uint64_t log_end = walk->manifest.log_end;
    struct bzd_listing segments;
    blitzdb_status status = bzd_listing_init(&segments, &walk->env, walk->dir, BZD_WAL_NAME_PREFIX, "");
    if (status != BLITZDB_OK)
        return bzd_error_set(&walk->error, status, segments.failure, "listing %s", walk->dir);
    bool is_missing = walk->position < log_end;
    for (size_t i = 0; i < segments.count && status == BLITZDB_OK && !walk->has_reached_target; i++) {
        const uint64_t next = i + 1 < segments.count ? segments.numbers[i + 1] : UINT64_MAX;
        const uint64_t end = next < log_end ? next : log_end;
        if (segments.numbers[i] > walk->position || walk->position >= end)
            continue;
        is_missing = false;
        status = read_segment(walk, segments.numbers[i], end);
    }
    bzd_listing_deinit(&segments);
    if (is_missing && !walk->has_reached_target)
        return bzd_error_set(&walk->error, BLITZDB_CORRUPT, 0,
                             "the WAL segment with position %" PRIu64 " is missing", walk->position);
    return status;
}

static blitzdb_status read_base(struct bzd_walk *walk, size_t base) {
    uint64_t serial;
    memcpy(&serial, walk->serials.data + base * sizeof serial, sizeof serial);
    blitzdb_status status = serial != 0 ? load_snapshot(walk, serial) : bzd_walk_begin_log(walk, 0);
    return status == BLITZDB_OK ? read_log(walk) : status;
}

/* ---- Finding the bases ---- */

static blitzdb_status add_base(struct bzd_walk *walk, uint64_t serial, uint64_t end) {
    blitzdb_status status = bzd_buffer_append(&walk->serials, &serial, sizeof serial);
    return status == BLITZDB_OK ? bzd_buffer_append(&walk->ends, &end, sizeof end) : status;
}

static blitzdb_status add_snapshot(struct bzd_walk *walk, uint64_t serial) {
    struct bzd_snapshot_reader reader;
    struct bzd_buffer memory = {.env = &walk->env};
    struct bzd_snapshot_block block;
    struct bzd_slice payload;
    blitzdb_status status = open_snapshot(walk, serial, &reader);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_snapshot_reader_find(&reader, NULL, &block, &walk->error);
    while (status == BLITZDB_OK && !bzd_snapshot_block_is_last(&block)) {
        const struct bzd_snapshot_block before = block;
        status = bzd_snapshot_reader_find(&reader, &before, &block, &walk->error);
    }
    if (status == BLITZDB_OK)
        status = bzd_snapshot_reader_load(&reader, &block, &memory, &payload, &walk->error);
    if (status == BLITZDB_OK)
        status = payload.size == BZD_SNAPSHOT_LAST_PAYLOAD_SIZE
                     ? add_base(walk, serial, bzd_load_u64((const uint8_t *)payload.data + 8))
                     : BLITZDB_CORRUPT;
    bzd_buffer_deinit(&memory);
    bzd_snapshot_reader_close(&reader);
    return status;
}

/** Adds the empty database as a base, if the history is known to reach back to position 0. */
static blitzdb_status add_empty_base(struct bzd_walk *walk) {
    char name[BZD_NAME_MAX];
    uint64_t size;
    bzd_name_numbered(name, BZD_TIMES_NAME_PREFIX, 0, "");
    int failure = walk->manifest.has_snapshot ? bzd_file_size_of(&walk->env, walk->dir, name, &size) : 0;
    if (failure != 0 && failure != ENOENT)
        return bzd_error_set(&walk->error, bzd_status_of_errno(failure), failure, "opening %s", name);
    return failure == 0 ? add_base(walk, 0, 0) : BLITZDB_OK;
}

static blitzdb_status find_bases(struct bzd_walk *walk) {
    const uint64_t newest = walk->manifest.has_snapshot ? walk->manifest.snapshot_serial : 0;
    struct bzd_listing snapshots;
    blitzdb_status status = bzd_listing_init(&snapshots, &walk->env, walk->dir, BZD_SNAPSHOT_NAME_PREFIX, "");
    if (status != BLITZDB_OK)
        return bzd_error_set(&walk->error, status, snapshots.failure, "listing %s", walk->dir);
    status = add_empty_base(walk);
    for (size_t i = 0; i < snapshots.count && snapshots.numbers[i] <= newest && status == BLITZDB_OK; i++) {
        status = snapshots.numbers[i] != 0 ? add_snapshot(walk, snapshots.numbers[i]) : BLITZDB_OK;
        status = status == BLITZDB_CORRUPT ? BLITZDB_OK : status;
    }
    bzd_listing_deinit(&snapshots);
    if (status == BLITZDB_OK && walk->ends.size == 0)
        return bzd_error_set(&walk->error, BLITZDB_CORRUPT, 0,
                             "the snapshot in %s is missing; if the database is in use, try again",
                             walk->dir);
    return status;
}

blitzdb_status bzd_walk_directory_open(struct bzd_walk *walk) {
    walk->marks.env = walk->ends.env = walk->serials.env = &walk->env;
    walk->read = read_base;
    blitzdb_status status = bzd_manifest_read(&walk->env, walk->dir, &walk->manifest, &walk->error);
    if (status == BLITZDB_NOT_FOUND)
        return bzd_error_set(&walk->error, status, 0, "there is no database in %s", walk->dir);
    if (status == BLITZDB_OK)
        status = bzd_timeline_load(&walk->timeline, walk->dir, &walk->marks, &walk->error);
    if (status == BLITZDB_OK)
        status = find_bases(walk);
    walk->base_ends = (void *)walk->ends.data; /* The allocator has aligned the buffer. */
    walk->base_count = walk->ends.size / sizeof *walk->base_ends;
    return status;
}
