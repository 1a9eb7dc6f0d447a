#include "history/walk.h"

#include "base/error.h"
#include "store/apply.h"
#include "store/apply_large.h"

enum { SHARDS = 16 }; /* Few shards are enough, because only one thread uses the store. */

static void drop_store(struct bzd_walk *walk) {
    if (walk->has_store)
        bzd_store_deinit(&walk->store);
    walk->has_store = false;
}

blitzdb_status bzd_walk_run(struct bzd_walk *walk, size_t base) {
    drop_store(walk);
    memset(&walk->store, 0, sizeof walk->store);
    bzd_error_clear(&walk->error);
    walk->has_loaded = walk->has_reached_target = false;
    walk->position = walk->records = 0;
    blitzdb_status status = bzd_store_init(&walk->store, &walk->env, SHARDS, false);
    walk->has_store = status == BLITZDB_OK;
    return bzd_error_complete(&walk->error, status == BLITZDB_OK ? walk->read(walk, base) : status);
}

void bzd_walk_deinit(struct bzd_walk *walk) {
    drop_store(walk);
    bzd_buffer_deinit(&walk->marks);
    bzd_buffer_deinit(&walk->ends);
    bzd_buffer_deinit(&walk->serials);
}

blitzdb_status bzd_walk_take_record(void *user, const struct bzd_record *record) {
    struct bzd_walk *walk = user;
    walk->records++;
    if (walk->visit == NULL || bzd_record_is_map(record->type))
        return bzd_store_apply(&walk->store, record);
    /* A walk that only lists events stores no values. It keeps only the PART records that a later JOIN may
     * reassemble into log records. */
    if (record->type == BZD_RECORD_ADOPT || record->type == BZD_RECORD_FORGET)
        bzd_store_drop_parts(&walk->store, bzd_store_parts_link(&walk->store, record->number));
    bool may_be_joined = record->type == BZD_RECORD_PART && record->collection == BLITZDB_TYPE_LIST &&
                         walk->options.source != NULL;
    return may_be_joined ? bzd_store_apply(&walk->store, record) : BLITZDB_OK;
}

blitzdb_status bzd_walk_begin_log(struct bzd_walk *walk, uint64_t position) {
    const struct bzd_timeline *timeline = &walk->timeline;
    uint64_t end = walk->target;
    if (end == UINT64_MAX)
        end = timeline->count > 0 ? timeline->marks[timeline->count - 1].position : 0;
    walk->has_loaded = true;
    walk->has_reached_target = position >= walk->target;
    walk->log_start = walk->position = position;
    walk->records = 0;
    return bzd_progress_begin(&walk->progress, BLITZDB_PHASE_LOG, end > position ? end - position : 0);
}

static blitzdb_status take_logged(struct bzd_walk *walk, const struct bzd_record *record, uint64_t position) {
    if (walk->visit != NULL)
        walk->visit(walk, record, position);
    return bzd_walk_take_record(walk, record);
}

/** Reassembles the records that a JOIN refers to from their parts, and applies them. */
static blitzdb_status take_joined(struct bzd_walk *walk, const struct bzd_record *join, uint64_t position) {
    struct bzd_buffer joined = {.env = &walk->env};
    blitzdb_status status = bzd_store_join_parts(&walk->store, join, &joined);
    for (struct bzd_cursor records = bzd_cursor_over(bzd_slice_of(joined.data, joined.size));
         bzd_cursor_left(&records) > 0 && status == BLITZDB_OK;) {
        struct bzd_record record;
        status =
            bzd_record_decode(&records, &record) ? take_logged(walk, &record, position) : BLITZDB_CORRUPT;
    }
    bzd_buffer_deinit(&joined);
    return status;
}

/** Returns the end of the change that begins at a cursor. It is one record, or a BATCH with its records. */
static const uint8_t *end_of_change(struct bzd_cursor records) {
    struct bzd_record record;
    (void)bzd_record_decode_trusted(&records, &record);
    for (uint64_t left = record.type == BZD_RECORD_BATCH ? record.number : 0; left > 0; left--)
        (void)bzd_record_decode_trusted(&records, &record);
    return records.at;
}

blitzdb_status bzd_walk_take_group(struct bzd_walk *walk, const struct bzd_wal_group *group) {
    struct bzd_cursor records = bzd_cursor_over(group->payload);
    uint64_t position = group->position + BZD_WAL_GROUP_HEADER_SIZE;
    const uint64_t group_end = position + group->payload.size;
    blitzdb_status status = BLITZDB_OK;
    while (bzd_cursor_left(&records) > 0 && status == BLITZDB_OK) {
        const uint8_t *end = end_of_change(records);
        const uint64_t next = position + (uint64_t)(end - records.at);
        if (next > walk->target)
            break;
        while (records.at < end && status == BLITZDB_OK) {
            struct bzd_record record;
            (void)bzd_record_decode_trusted(&records, &record);
            status = record.type == BZD_RECORD_JOIN ? take_joined(walk, &record, position)
                                                    : take_logged(walk, &record, position);
        }
        position = next;
    }
    if (status != BLITZDB_OK)
        return status;
    walk->position = group_end;
    walk->has_reached_target = group_end >= walk->target;
    return bzd_progress_note(&walk->progress, group_end - walk->log_start, walk->records);
}
