#include "snapshot/retention.h"

#include <errno.h>

#include "base/error.h"
#include "os/listing.h"
#include "snapshot/snapshot_reader.h"

enum {
    MARK_INTERVAL_NS = 50 * 1000 * 1000, /* shorter than a maintenance round, so no round skips a mark */
    RETRY_MS = 10000,
};

static uint64_t current_serial(const struct bzd_retention *retention) {
    return retention->manifest.has_snapshot ? retention->manifest.snapshot_serial : 0;
}

blitzdb_status bzd_retention_init(struct bzd_retention *retention, struct bzd_log *log, const char *dir,
                                  const struct bzd_manifest *manifest) {
    retention->log = log;
    retention->dir = dir;
    retention->manifest = *manifest;
    atomic_init(&retention->prune_at_ms, INT64_MAX);
    log->make_room = bzd_retention_make_room;
    log->make_room_user = retention;
    blitzdb_status status = bzd_mutex_init(&retention->prune_mutex);
    if (status == BLITZDB_OK && (status = bzd_mutex_init(&retention->mark_mutex)) != BLITZDB_OK)
        bzd_mutex_deinit(&retention->prune_mutex);
    return status;
}

void bzd_retention_deinit(struct bzd_retention *retention) {
    bzd_mutex_deinit(&retention->mark_mutex);
    bzd_mutex_deinit(&retention->prune_mutex);
}

/* ---- Time marks ---- */

enum urgency { WHEN_DUE, IF_CHANGED, ALWAYS };

/** Writes a mark. After a failure, the next round of maintenance tries again. */
static void mark(struct bzd_retention *retention, enum urgency urgency) {
    const blitzdb_env *env = retention->log->env;
    if (!retention->records_times)
        return;
    bzd_mutex_acquire(&retention->mark_mutex);
    /* The clock is read after the position, so that no write before the mark's position is later than the
     * mark's time. */
    const uint64_t position = bzd_log_position(retention->log);
    const blitzdb_history_point point = {env->now_ms(env->user), position};
    const uint64_t now_ns = env->monotonic_ns(env->user);
    if (urgency == ALWAYS || (position != retention->marked &&
                              (urgency == IF_CHANGED || now_ns - retention->marked_ns >= MARK_INTERVAL_NS))) {
        bool is_written = bzd_times_append(env, retention->dir, current_serial(retention), point) == 0;
        retention->marked = is_written ? position : UINT64_MAX;
        retention->marked_ns = now_ns;
        if (is_written && retention->since_ms == 0)
            retention->since_ms = point.time_ms;
    }
    bzd_mutex_release(&retention->mark_mutex);
}

/** Returns the time from which a base can be restored, or `otherwise` if that is unknown. */
static int64_t first_mark_ms(const struct bzd_retention *retention, uint64_t serial, int64_t otherwise) {
    struct bzd_buffer marks = {.env = retention->log->env};
    int64_t time_ms = otherwise;
    if (bzd_times_read(retention->dir, serial, 1, &marks, NULL) == BLITZDB_OK && marks.size > 0)
        memcpy(&time_ms, marks.data, sizeof time_ms);
    bzd_buffer_deinit(&marks);
    return time_ms;
}

/* ---- Pruning. The caller holds `prune_mutex`. ---- */

/**
 * A base (see retention.h). `bytes` is the disk space that is needed to keep the history from this base on.
 */
struct base {
    uint64_t serial, log_start, bytes;
    int64_t since_ms;    /**< 0 if unknown */
    int64_t replaced_ms; /**< the time from which the next base can be restored; 0 if unknown */
};

struct inventory {
    struct bzd_listing snapshots, segments;
    size_t first_segment; /**< The segments before this one are not counted yet. */
};

static uint64_t size_of(const struct bzd_retention *retention, const char *prefix, uint64_t number) {
    char name[BZD_NAME_MAX];
    uint64_t size = 0;
    bzd_name_numbered(name, prefix, number, "");
    (void)bzd_file_size_of(retention->log->env, retention->dir, name, &size);
    return size;
}

/**
 * Moves `first_segment` back to the segment that contains a position, and returns the total size of the
 * segments that this adds.
 */
static uint64_t count_segments(const struct bzd_retention *retention, struct inventory *inventory,
                               uint64_t position) {
    uint64_t bytes = 0;
    while (inventory->first_segment > 0 && inventory->segments.numbers[inventory->first_segment] > position)
        bytes +=
            size_of(retention, BZD_WAL_NAME_PREFIX, inventory->segments.numbers[--inventory->first_segment]);
    return bytes;
}

/** Changes `base` to the base before it. Returns NOT_FOUND if there is none. */
static blitzdb_status previous_base(const struct bzd_retention *retention, struct inventory *inventory,
                                    struct base *base) {
    const blitzdb_env *env = retention->log->env;
    uint64_t serial = 0;
    for (size_t i = 0; i < inventory->snapshots.count && inventory->snapshots.numbers[i] < base->serial; i++)
        serial = inventory->snapshots.numbers[i];
    char name[BZD_NAME_MAX];
    uint64_t size;
    bzd_name_numbered(name, BZD_TIMES_NAME_PREFIX, 0, "");
    int failure = serial == 0 ? bzd_file_size_of(env, retention->dir, name, &size) : 0;
    if (base->serial == 0 || failure == ENOENT)
        return BLITZDB_NOT_FOUND;
    struct bzd_snapshot_reader reader;
    blitzdb_status status = serial == 0 ? BLITZDB_OK
                                        : bzd_snapshot_reader_open(&reader, env, retention->dir, serial,
                                                                   retention->manifest.database_id, NULL);
    if (status == BLITZDB_NO_MEMORY)
        return status;
    if (serial == 0) {
        base->log_start = 0;
    } else if (status == BLITZDB_OK) { /* An unreadable snapshot is kept, but no extra log is kept for it. */
        base->log_start = reader.info.start_position;
        base->bytes += reader.file.size;
        bzd_snapshot_reader_close(&reader);
    }
    base->serial = serial;
    base->bytes += count_segments(retention, inventory, base->log_start);
    const int64_t since_ms = first_mark_ms(retention, serial, base->since_ms);
    /* If the times are out of order, the clock was set back, and `replaced_ms` stays as it is. */
    if (since_ms <= base->since_ms)
        base->replaced_ms = base->since_ms;
    base->since_ms = since_ms;
    return status == BLITZDB_IO ? status : BLITZDB_OK;
}

/** Returns the time at which a base can be removed under the age limit, or INT64_MAX if it never can. */
static int64_t expiry_ms(const struct bzd_retention *retention, const struct base *base) {
    const uint64_t seconds = retention->limits.seconds;
    if (seconds == 0 || base->replaced_ms == 0 || seconds > (uint64_t)(INT64_MAX - base->replaced_ms) / 1000)
        return INT64_MAX;
    return base->replaced_ms + (int64_t)seconds * 1000;
}

/** Moves `oldest` from the current base back to the oldest base that is within the limits and `bytes_max`. */
static blitzdb_status find_oldest(const struct bzd_retention *retention, uint64_t bytes_max,
                                  struct base *oldest) {
    const blitzdb_env *env = retention->log->env;
    struct inventory inventory = {.segments.env = env};
    blitzdb_status status =
        bzd_listing_init(&inventory.snapshots, env, retention->dir, BZD_SNAPSHOT_NAME_PREFIX, "");
    if (status == BLITZDB_OK)
        status = bzd_listing_init(&inventory.segments, env, retention->dir, BZD_WAL_NAME_PREFIX, "");
    for (size_t i = 0; i < inventory.segments.count && inventory.segments.numbers[i] <= oldest->log_start;
         i++)
        inventory.first_segment = i;
    for (struct base base = *oldest; status == BLITZDB_OK;) {
        status = previous_base(retention, &inventory, &base);
        if (status != BLITZDB_OK || base.bytes > bytes_max ||
            (retention->limits.bytes != 0 && base.bytes > retention->limits.bytes) ||
            expiry_ms(retention, &base) <= env->now_ms(env->user))
            break;
        *oldest = base;
    }
    bzd_listing_deinit(&inventory.segments);
    bzd_listing_deinit(&inventory.snapshots);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

/**
 * Removes the files that the limits and `bytes_max` do not keep. If the history cannot be read and
 * `bytes_max` is UINT64_MAX, it removes nothing and schedules a retry.
 */
static void prune(struct bzd_retention *retention, uint64_t bytes_max, uint64_t segment_limit) {
    const blitzdb_env *env = retention->log->env;
    struct base oldest = {.serial = current_serial(retention), .log_start = retention->manifest.log_start};
    if (retention->records_times)
        oldest.since_ms = first_mark_ms(retention, oldest.serial, 0);
    if (bzd_history_is_kept(retention->limits) && find_oldest(retention, bytes_max, &oldest) != BLITZDB_OK &&
        bytes_max == UINT64_MAX) {
        retention->prune_at_ms = env->now_ms(env->user) + RETRY_MS;
        return;
    }
    bzd_history_remove_before(env, retention->dir, oldest.serial);
    bzd_wal_remove_before(env, retention->dir, oldest.log_start, segment_limit);
    retention->since_ms = oldest.since_ms;
    retention->kept_bytes = oldest.bytes;
    retention->prune_at_ms = expiry_ms(retention, &oldest);
}

/* ---- Public functions ---- */

static void enforce(struct bzd_retention *retention, struct bzd_history_limits limits) {
    retention->limits = limits;
    if (!atomic_exchange(&retention->records_times, true))
        mark(retention, ALWAYS);
    prune(retention, UINT64_MAX, 0);
}

void bzd_retention_resume(struct bzd_retention *retention, struct bzd_history_limits limits) {
    if (bzd_history_is_kept(limits))
        enforce(retention, limits);
}

blitzdb_status bzd_retention_set(struct bzd_retention *retention, struct bzd_history_limits limits) {
    bzd_mutex_acquire(&retention->prune_mutex);
    bool is_stored = limits.seconds == retention->limits.seconds && limits.bytes == retention->limits.bytes;
    int failure = is_stored ? 0 : bzd_history_limits_write(retention->log->env, retention->dir, limits);
    if (failure == 0)
        enforce(retention, limits);
    else /* A partly written file would be read as "no limit", so the old limits are written again. */
        (void)bzd_history_limits_write(retention->log->env, retention->dir, retention->limits);
    bzd_mutex_release(&retention->prune_mutex);
    return failure == 0 ? BLITZDB_OK : bzd_status_of_errno(failure);
}

void bzd_retention_advance(struct bzd_retention *retention, const struct bzd_manifest *manifest,
                           uint64_t segment_limit) {
    bzd_mutex_acquire(&retention->prune_mutex);
    bzd_mutex_acquire(&retention->mark_mutex);
    retention->manifest = *manifest;
    bzd_mutex_release(&retention->mark_mutex);
    mark(retention, ALWAYS);
    prune(retention, UINT64_MAX, segment_limit);
    bzd_mutex_release(&retention->prune_mutex);
}

void bzd_retention_maintain(struct bzd_retention *retention) {
    const blitzdb_env *env = retention->log->env;
    if (!retention->records_times)
        return;
    mark(retention, WHEN_DUE);
    if (atomic_exchange(&retention->has_made_room, false))
        bzd_logger_write(retention->log->logger, BLITZDB_LOG_WARNING, "history",
                         "the disk is full, so the oldest history was removed");
    if (env->now_ms(env->user) < retention->prune_at_ms || !bzd_mutex_try_acquire(&retention->prune_mutex))
        return;
    prune(retention, UINT64_MAX, 0);
    bzd_mutex_release(&retention->prune_mutex);
}

void bzd_retention_finish(struct bzd_retention *retention) {
    mark(retention, IF_CHANGED);
}

bool bzd_retention_make_room(void *user) {
    struct bzd_retention *retention = user;
    bzd_mutex_acquire(&retention->prune_mutex);
    const uint64_t kept_bytes = retention->kept_bytes;
    if (kept_bytes > 0) {
        prune(retention, kept_bytes - 1, 0);
        retention->has_made_room = true;
    }
    bzd_mutex_release(&retention->prune_mutex);
    return kept_bytes > 0;
}
