/** The primary's side of replication: it streams a snapshot and the durable changes. */
#include "log/feed.h"
#include "write/txn_log.h"

static blitzdb_status begin_feed(const blitzdb *db, const uint64_t *position, struct bzd_feed *feed) {
    blitzdb_status status = feed->fn != NULL && position != NULL ? bzd_enter_outside(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    const struct bzd_core *core = db->core;
    feed->env = &core->env;
    feed->dir = core->dir;
    feed->database_id = core->recovered.manifest.database_id;
    return core->has_log && !core->is_replica && !core->uses_consensus ? BLITZDB_OK : BLITZDB_UNSUPPORTED;
}

blitzdb_status blitzdb_changes_snapshot(blitzdb *db, blitzdb_changes_fn fn, void *user,
                                        uint64_t *position_out) {
    struct bzd_feed feed = {.fn = fn, .user = user, .has_link = true};
    blitzdb_status status = begin_feed(db, position_out, &feed);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_checkpoint_request request = {.pause = bzd_txn_log_pause, .user = db->core, .feed = &feed};
    status = bzd_checkpoint_run(&db->core->checkpoint, &request, NULL);
    if (status == BLITZDB_OK)
        *position_out = feed.position;
    return status;
}

static blitzdb_status read_changes(struct bzd_core *core, struct bzd_feed *feed, uint32_t wait_ms) {
    if (feed->position == 0)
        return BLITZDB_NOT_FOUND; /* A replica without a snapshot has position 0. */
    struct bzd_log_mark end = bzd_log_await(&core->log, feed->position, wait_ms);
    if (feed->position > end.position)
        return BLITZDB_NOT_FOUND;
    if (feed->position == end.position && core->log.status == BLITZDB_LOG_FAILED)
        return BLITZDB_LOG_FAILED;
    blitzdb_status status = bzd_feed_put_log(feed, end.position, NULL);
    if ((status == BLITZDB_IO || status == BLITZDB_CORRUPT) && feed->position <= core->checkpoint.log_start)
        return BLITZDB_NOT_FOUND; /* a snapshot has replaced this part of the log */
    uint8_t time[sizeof end.time_ms];
    bzd_put_u64(time, (uint64_t)end.time_ms);
    return status == BLITZDB_OK ? bzd_feed_put(feed, BZD_FRAME_TIME, bzd_slice_of(time, sizeof time), 0)
                                : status;
}

blitzdb_status blitzdb_changes_read(blitzdb *db, uint64_t *position, uint32_t wait_ms, blitzdb_changes_fn fn,
                                    void *user) {
    struct bzd_feed feed = {.fn = fn, .user = user};
    blitzdb_status status = begin_feed(db, position, &feed);
    if (status != BLITZDB_OK)
        return status;
    int cancel = bzd_cancel_disable();
    feed.position = *position;
    status = read_changes(db->core, &feed, wait_ms);
    *position = feed.position;
    bzd_cancel_restore(cancel);
    return status;
}
