/** The calls of history.h: the limits of an open database, and listing and restoring a history. */
#include "base/alloc.h"
#include "base/error.h"
#include "base/struct_size.h"
#include "history/history_events.h"
#include "history/restore.h"
#include "history/walk_directory.h"
#include "history/walk_frames.h"
#include "os/env_table.h"
#include "write/section.h"

blitzdb_status blitzdb_set_history(blitzdb *db, uint64_t seconds, uint64_t bytes) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_core *core = db->core;
    if (core->dir == NULL || !core->has_log || core->is_replica)
        return BLITZDB_UNSUPPORTED;
    int cancel = bzd_cancel_disable();
    status = bzd_retention_set(&core->checkpoint.retention, (struct bzd_history_limits){seconds, bytes});
    bzd_cancel_restore(cancel);
    return status;
}

blitzdb_status blitzdb_history_stats(blitzdb *db, int64_t *since_ms_out, uint64_t *bytes_out) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (since_ms_out == NULL || bytes_out == NULL)
        return BLITZDB_INVALID;
    *since_ms_out = db->core->checkpoint.retention.since_ms;
    *bytes_out = db->core->checkpoint.retention.kept_bytes;
    return BLITZDB_OK;
}

/** The arguments of a call that lists a history, or that restores one if `out_path` is set. */
struct request {
    const char *path, *out_path;
    blitzdb_history_point *first, *last; /**< For a restore, both are the target point. */
};

static bool is_path(const char *path) {
    return path != NULL && path[0] != '\0' && strlen(path) <= BZD_PATH_MAX - BZD_NAME_MAX;
}

static bool is_source(const blitzdb_history_source *source) {
    return source->read != NULL && source->snapshots != NULL && source->snapshot_count > 0 &&
           (source->marks != NULL || source->mark_count == 0);
}

static blitzdb_status walk_through(struct bzd_walk *walk, const struct request *request) {
    blitzdb_status status = BLITZDB_OK;
    walk->dir = request->path;
    bzd_progress_init(&walk->progress, &walk->env, walk->options.progress, walk->options.user);
    if (walk->options.source != NULL)
        bzd_walk_frames_open(walk);
    else
        status = bzd_walk_directory_open(walk);
    if (status != BLITZDB_OK)
        return status;
    bzd_error_clear(&walk->error);
    return request->out_path != NULL ? bzd_restore(walk, request->out_path, request->first)
                                     : bzd_history_events_list(walk, request->first, request->last);
}

static blitzdb_status serve(const struct request *request, const blitzdb_history_options *given) {
    blitzdb_history_options options = {0};
    blitzdb_env env;
    if (!bzd_struct_copy(&options, given, sizeof options))
        return BLITZDB_INVALID;
    bzd_error_clear(options.error);
    if (!is_path(request->path) || request->first == NULL || request->last == NULL ||
        (request->out_path != NULL && !is_path(request->out_path)) ||
        (options.source != NULL && !is_source(options.source)) ||
        bzd_env_complete(options.env, &env) != BLITZDB_OK)
        return bzd_error_complete(options.error, BLITZDB_INVALID);
    struct bzd_walk *walk = bzd_alloc_zeroed(&env, sizeof *walk);
    if (walk == NULL)
        return bzd_error_complete(options.error, BLITZDB_NO_MEMORY);
    walk->env = env;
    walk->options = options;
    int cancel = bzd_cancel_disable();
    blitzdb_status status = bzd_error_complete(&walk->error, walk_through(walk, request));
    if (status != BLITZDB_OK && options.error != NULL) {
        *options.error = walk->error;
        options.error->status = status;
    }
    bzd_walk_deinit(walk);
    bzd_free(&env, walk);
    bzd_cancel_restore(cancel);
    return status;
}

blitzdb_status blitzdb_history_list(const char *path, const blitzdb_history_options *options,
                                    blitzdb_history_point *first_out, blitzdb_history_point *last_out) {
    return serve(&(struct request){path, NULL, first_out, last_out}, options);
}

blitzdb_status blitzdb_history_restore(const char *path, const char *out_path,
                                       const blitzdb_history_options *options, blitzdb_history_point *point) {
    return serve(&(struct request){path, out_path != NULL ? out_path : "", point, point}, options);
}
