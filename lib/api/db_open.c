/** Opening and closing: directory, recovery, threads, and the order in which they come and go. */
#include <errno.h>

#include <blitzdb/format.h>

#include "api/db_options.h"
#include "api/db_read_view.h"
#include "base/error.h"
#include "index/indexes.h"
#include "log/log_append.h"
#include "os/directory.h"
#include "os/env_table.h"
#include "os/path.h"
#include "store/compression.h"
#include "store/flush.h"
#include "waiting/closing.h"
#include "write/evict.h"
#include "write/expire.h"
#include "write/section.h"
#include "write/upkeep.h"

/** Looks for a database before anything is made in a directory that may be somebody else's. */
static blitzdb_status expect_database(const struct bzd_core *core, const blitzdb_options *options) {
    const blitzdb_env *env = &core->env;
    char path[BZD_PATH_MAX];
    bzd_path_join(path, core->dir, BZD_MANIFEST_NAME);
    blitzdb_file *file;
    int error = env->open(env->user, path, BLITZDB_FILE_READ, &file);
    if (error == ENOENT)
        return bzd_error_set(options->error, BLITZDB_NOT_FOUND, 0, "there is no database in %s", core->dir);
    if (error == 0)
        (void)env->close(env->user, file);
    return BLITZDB_OK; /* any other error is recovery's to report */
}

/** Says why the lock of the directory cannot be had. */
static blitzdb_status refuse_lock(const struct bzd_core *core, const blitzdb_options *options,
                                  const char *path, int error) {
    if (error == EWOULDBLOCK)
        return bzd_error_set(options->error, BLITZDB_LOCKED, 0,
                             "%s is open in another handle or process; close that one, "
                             "or use another directory",
                             core->dir);
    return bzd_error_set(options->error, bzd_status_of_errno(error), error, "locking %s: %s", path,
                         bzd_text_of_errno(error));
}

/** Takes the lock of the directory, whose file is made if there is none. */
static blitzdb_status lock_dir(struct bzd_core *core, const blitzdb_options *options) {
    char path[BZD_PATH_MAX];
    bzd_path_join(path, core->dir, BZD_LOCK_NAME);
    int error = bzd_directory_lock(&core->env, path, &core->lock_file);
    return error == 0 ? BLITZDB_OK : refuse_lock(core, options, path, error);
}

/** What recovery has to know. */
static __attribute__((noinline)) struct bzd_recovery_request
request_of(struct bzd_core *core, const blitzdb_options *options, struct bzd_progress *progress) {
    bzd_progress_init(progress, &core->env, options->progress, options->progress_user);
    return (struct bzd_recovery_request){.env = &core->env,
                                         .logger = &core->logger,
                                         .dir = core->dir,
                                         .flags = options->flags,
                                         .log_segment_bytes = options->log_segment_bytes,
                                         .threads = options->recovery_threads,
                                         .progress = progress,
                                         .error = options->error};
}

/** Recovers the directory and gets the log going. */
static blitzdb_status open_files(struct bzd_core *core, const blitzdb_options *options, bool is_new) {
    struct bzd_progress progress;
    struct bzd_recovery_request request = request_of(core, options, &progress);
    request.is_new = is_new;
    struct bzd_wal_writer writer;
    blitzdb_status status = bzd_recover(&request, &core->store, &writer, &core->recovered);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_log_init(&core->log, &writer, &core->store.heap, options->log_buffer_bytes, &core->logger);
    if (status != BLITZDB_OK) {
        bzd_wal_writer_close(&writer);
        return bzd_error_set(options->error, status, 0, "making the log");
    }
    bzd_log_follow_memory_limit(&core->log, options->memory_limit_bytes);
    core->has_log = (options->flags & BLITZDB_OPEN_NO_LOG) == 0;
    return BLITZDB_OK;
}

/** Makes the log that a database in memory needs while it is written to a directory. */
static blitzdb_status init_log_in_memory(struct bzd_core *core, const blitzdb_options *options) {
    static const uint8_t no_id[BZD_DATABASE_ID_SIZE];
    struct bzd_wal_writer writer;
    bzd_wal_writer_init(&writer, &core->env, NULL, no_id, options->log_segment_bytes);
    blitzdb_status status =
        bzd_log_init(&core->log, &writer, &core->store.heap, options->log_buffer_bytes, &core->logger);
    if (status != BLITZDB_OK)
        return bzd_error_set(options->error, status, 0, "making the log");
    bzd_log_follow_memory_limit(&core->log, options->memory_limit_bytes);
    return BLITZDB_OK;
}

/** Keeps the absolute form of the path: the program may change its working directory later. */
static blitzdb_status keep_path(struct bzd_core *core, const char *path, const blitzdb_options *options) {
    char absolute[BZD_PATH_MAX];
    blitzdb_status status = bzd_path_make_absolute(&core->env, path, absolute, options->error);
    if (status != BLITZDB_OK)
        return status;
    size_t size = strlen(absolute) + 1;
    core->dir = bzd_alloc(&core->env, size);
    if (core->dir == NULL)
        return bzd_error_set(options->error, BLITZDB_NO_MEMORY, 0, "allocating a path");
    memcpy(core->dir, absolute, size);
    return BLITZDB_OK;
}

static blitzdb_status open_dir(struct bzd_core *core, const char *path, const blitzdb_options *options) {
    bool must_exist = (options->flags & BLITZDB_OPEN_MUST_EXIST) != 0;
    bool is_new = false;
    blitzdb_status status = keep_path(core, path, options);
    if (status == BLITZDB_OK)
        status = must_exist ? expect_database(core, options)
                            : bzd_directory_make(&core->env, core->dir, &is_new, options->error);
    if (status == BLITZDB_OK)
        status = lock_dir(core, options);
    if (status != BLITZDB_OK)
        return status;
    status = open_files(core, options, is_new);
    if (status != BLITZDB_OK) {
        core->env.unlock(core->env.user, core->lock_file);
        core->lock_file = NULL;
    }
    return status;
}

/** Gives back what open_dir() took, but for the log. */
static void close_dir(struct bzd_core *core) {
    if (core->lock_file != NULL)
        core->env.unlock(core->env.user, core->lock_file);
    bzd_free(&core->env, core->dir);
}

/**
 * Locks a directory in which nothing may be made: without a lock file nobody has it open, and one that may
 * not be written belongs to a directory that is not written either.
 */
static blitzdb_status lock_as_it_is(struct bzd_core *core, const blitzdb_options *options) {
    char path[BZD_PATH_MAX];
    bzd_path_join(path, core->dir, BZD_LOCK_NAME);
    int failure = bzd_directory_lock_existing(&core->env, path, &core->lock_file);
    bool needs_none = failure == ENOENT || failure == EACCES || failure == EPERM || failure == EROFS;
    return failure == 0 || needs_none ? BLITZDB_OK : refuse_lock(core, options, path, failure);
}

/** Loads a directory, lets go of it, and goes on in memory. */
static blitzdb_status open_detached(struct bzd_core *core, const char *path, const blitzdb_options *options) {
    struct bzd_progress progress;
    blitzdb_status status = keep_path(core, path, options);
    if (status == BLITZDB_OK)
        status = lock_as_it_is(core, options);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_recovery_request request = request_of(core, options, &progress);
    status = bzd_recover_detached(&request, &core->store, &core->recovered);
    memset(&core->recovered.manifest, 0, sizeof core->recovered.manifest);
    close_dir(core);
    core->dir = NULL;
    core->lock_file = NULL;
    return status == BLITZDB_OK ? init_log_in_memory(core, options) : status;
}

/** Fills in what does not change any more. */
static void init_constants(struct bzd_core *core, const blitzdb_options *options) {
    core->logger = (struct bzd_logger){options->log, options->log_user, options->log_level};
    core->stem = options->stem;
    core->stem_user = options->stem_user;
    bzd_buffer_init(&core->replica.arrived, &core->env);
    bzd_buffer_init(&core->proposal.wal_group, &core->env);
    core->durability = options->durability;
    core->sync_interval_ms = options->sync_interval_ms;
    core->snapshot_interval_s = options->snapshot_interval_s;
    core->snapshot_min_changes = options->snapshot_min_changes;
    core->snapshot_log_bytes = options->snapshot_log_bytes;
    core->keyspace_count = options->keyspaces;
    for (unsigned i = 0; i < BZD_DURABILITIES; i++) {
        core->handles[i] = &core->handle_room[(size_t)i * core->keyspace_count];
        for (unsigned k = 0; k < core->keyspace_count; k++)
            core->handles[i][k] = (struct blitzdb){.core = core, .keyspace = k, .durability = i};
    }
}

/** Gives the loaded data of a consensus database the log position 1, because position 0 means no data. */
static void follow_loaded_data(struct bzd_core *core) {
    core->replica.reach = core->replica.complete_to = core->replica.position = 1;
    bzd_consensus_log_move(&core->log, 1);
}

static blitzdb_status choose_role(struct bzd_core *core, const blitzdb_options *options) {
    bzd_core_set_replica(core, (options->flags & BLITZDB_OPEN_REPLICA) != 0);
    if ((options->flags & BLITZDB_OPEN_CONSENSUS) == 0)
        return BLITZDB_OK;
    core->log.key_positions = bzd_key_positions_create(&core->env, &core->store.hash_key);
    if (core->log.key_positions == NULL)
        return bzd_error_set(options->error, BLITZDB_NO_MEMORY, 0, "making the log");
    core->is_replica = core->uses_consensus = core->has_log = core->logging = true;
    core->logs_whole_values = true;
    bzd_consensus_log_step_down(&core->log);
    if ((options->flags & BLITZDB_OPEN_DETACHED) != 0)
        follow_loaded_data(core);
    return BLITZDB_OK;
}

static blitzdb_status init_store(struct bzd_core *core, const blitzdb_options *options) {
    blitzdb_status status = bzd_orders_init(&core->orders, &core->store);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_mutex_init(&core->reclaim.mutex);
    if (status != BLITZDB_OK)
        goto err_orders;
    status = bzd_store_init(&core->store, &core->env, options->shard_count,
                            (options->flags & BLITZDB_OPEN_COUNT_SLOTS) != 0);
    if (status != BLITZDB_OK)
        goto err_mutex;
    struct bzd_heap *heap = &core->store.heap;
    bzd_heap_set_compact_limit(heap, BLITZDB_TYPE_HASH, options->compact_hash_length,
                               options->compact_hash_size);
    bzd_heap_set_compact_limit(heap, BLITZDB_TYPE_SET, options->compact_set_length,
                               options->compact_set_size);
    bzd_core_set_codec(core, options->codec);
    bzd_evict_set_limit(core, options->memory_limit_bytes, options->eviction);
    return BLITZDB_OK;
err_mutex:
    bzd_mutex_deinit(&core->reclaim.mutex);
err_orders:
    bzd_orders_deinit(&core->orders);
    return status;
}

/** Refuses a number of keyspaces that would hide recovered keys. */
static blitzdb_status check_keyspaces(const struct bzd_core *core, const blitzdb_options *options) {
    const struct bzd_store *store = &core->store;
    unsigned needed = 0;
    for (unsigned stored = 0; stored < store->keyspaces.end; stored++) {
        unsigned selected = bzd_keyspaces_selected(&store->keyspaces, stored);
        if (selected >= needed && bzd_store_count(store, stored, NULL) > 0)
            needed = selected + 1;
    }
    if (needed > core->keyspace_count)
        return bzd_error_set(options->error, BLITZDB_INVALID, 0,
                             "keyspace %u has keys, but only %u keyspaces were asked for; set the option "
                             "keyspaces (databases in a server) to at least %u",
                             needed - 1, core->keyspace_count, needed);
    return BLITZDB_OK;
}

/** Makes a zeroed core work. On failure everything is given back but the core itself. */
static blitzdb_status open_core(struct bzd_core *core, const char *path, const blitzdb_options *options) {
    core->fast_paths = bzd_fast_paths_create(&core->env);
    if (core->fast_paths == NULL)
        return bzd_error_set(options->error, BLITZDB_NO_MEMORY, 0, "mapping a page");
    init_constants(core, options);
    blitzdb_status status = init_store(core, options);
    if (status != BLITZDB_OK) {
        (void)bzd_error_set(options->error, status, 0, "making the tables");
        goto err_unmap;
    }
    if (path == NULL)
        status = init_log_in_memory(core, options);
    else if ((options->flags & BLITZDB_OPEN_DETACHED) != 0)
        status = open_detached(core, path, options);
    else
        status = open_dir(core, path, options);
    if (status != BLITZDB_OK)
        goto err_close_dir;
    bzd_expire_elements(core);
    status = check_keyspaces(core, options);
    if (status == BLITZDB_OK)
        status = bzd_indexes_open(core);
    if (status == BLITZDB_OK) {
        /* The indexes have taken memory, and have made their values plain. */
        bzd_compression_end_load(&core->store);
        status = choose_role(core, options);
    }
    if (status != BLITZDB_OK)
        goto err_log;
    bzd_fast_paths_open(core->fast_paths, &core->store);
    for (unsigned i = 0; i < core->keyspace_count; i++)
        bzd_core_choose_fast_path(core, i);
    core->checkpoint.window_only = !core->has_log;
    core->checkpoint.logging = &core->logging;
    status = bzd_checkpoint_init(&core->checkpoint, &core->store, &core->log, core->dir,
                                 &core->recovered.manifest);
    if (status != BLITZDB_OK) {
        (void)bzd_error_set(options->error, status, 0, "preparing snapshots");
        goto err_log;
    }
    bzd_retention_resume(&core->checkpoint.retention, core->recovered.history);
    bzd_evict_fit_after_load(core);
    if (options->background == BLITZDB_BACKGROUND_THREAD)
        status = bzd_upkeep_start(core);
    if (status == BLITZDB_OK)
        return BLITZDB_OK;
    (void)bzd_error_set(options->error, status, 0, "starting the background thread");
    bzd_checkpoint_deinit(&core->checkpoint);
err_log:
    bzd_indexes_close(core);
    bzd_log_deinit(&core->log);
err_close_dir:
    close_dir(core);
    bzd_flush_free_all(&core->store);
    bzd_store_deinit(&core->store);
    bzd_mutex_deinit(&core->reclaim.mutex);
    bzd_orders_deinit(&core->orders);
err_unmap:
    bzd_fast_paths_destroy(&core->env, core->fast_paths);
    return status;
}

/** Closes the database when its opening thread ends, possibly in the middle of a transaction or section. A
 * failure can only be reported to the logger. */
static void close_with_thread(void *argument) {
    struct bzd_core *core = argument;
    struct bzd_logger logger = core->logger;
    blitzdb_status ended = BLITZDB_OK;
    blitzdb_txn_abort(core->own_txn);
    if (core->own_section != NULL)
        ended = blitzdb_section_end(core->own_section, BLITZDB_DURABILITY_DEFAULT);
    bzd_read_views_close_all(core);
    blitzdb_status closed = blitzdb_close(&core->handles[BLITZDB_DURABILITY_DEFAULT][0]);
    if (ended != BLITZDB_OK || closed != BLITZDB_OK)
        bzd_logger_write(&logger, BLITZDB_LOG_ERROR, "close", "at the end of the thread: %s",
                         blitzdb_status_text(ended != BLITZDB_OK ? ended : closed));
}

/** Returns a zeroed core that is aligned as its log requires, or NULL. */
static struct bzd_core *allocate_core(const blitzdb_env *env, size_t keyspace_count) {
    enum { ALIGNMENT = _Alignof(struct bzd_core) };
    const size_t handles_size = sizeof(struct blitzdb) * BZD_DURABILITIES * keyspace_count;
    uint8_t *allocation = bzd_alloc_zeroed(env, sizeof(struct bzd_core) + handles_size + ALIGNMENT);
    if (allocation == NULL)
        return NULL;
    struct bzd_core *core = (void *)(allocation + (0 - (uintptr_t)allocation) % ALIGNMENT);
    core->allocation = allocation;
    return core;
}

/** Opens with the options as they were given. */
static blitzdb_status open_given(const char *path, const blitzdb_options *given, blitzdb **db_out) {
    blitzdb_options options;
    blitzdb_env env;
    blitzdb_status status = bzd_options_read(given, &options);
    if (status != BLITZDB_OK)
        return status;
    if ((options.flags & BLITZDB_OPEN_CONSENSUS) != 0 &&
        (path != NULL) != ((options.flags & BLITZDB_OPEN_DETACHED) != 0))
        return bzd_error_set(options.error, BLITZDB_INVALID, 0,
                             "a consensus database has a path only if it is DETACHED");
    if (bzd_env_complete(options.env, &env) != BLITZDB_OK)
        return bzd_error_set(options.error, BLITZDB_INVALID, 0,
                             "option env has a struct_size this library does not know");
    struct bzd_core *core = allocate_core(&env, options.keyspaces);
    if (core == NULL)
        return bzd_error_set(options.error, BLITZDB_NO_MEMORY, 0, "allocating the handle");
    core->env = env;
    if ((options.flags & BLITZDB_OPEN_WITH_THREAD) != 0)
        status = bzd_thread_end_init(&core->owner, close_with_thread, core);
    if (status == BLITZDB_OK)
        status = open_core(core, path, &options);
    if (status != BLITZDB_OK) {
        bzd_thread_end_deinit(&core->owner);
        bzd_free(&env, core->allocation);
        return bzd_error_set(options.error, status, 0, "opening %s: %s", path != NULL ? path : "in memory",
                             blitzdb_status_text(status));
    }
    *db_out = &core->handles[BLITZDB_DURABILITY_DEFAULT][0];
    return BLITZDB_OK;
}

blitzdb_status blitzdb_open(const char *path, const blitzdb_options *given, blitzdb **db_out) {
    blitzdb_error *error = bzd_options_error(given);
    bzd_error_clear(error);
    if (db_out == NULL)
        return bzd_error_complete(error, BLITZDB_INVALID);
    int cancel = bzd_cancel_disable();
    blitzdb_status status = open_given(path, given, db_out);
    bzd_cancel_restore(cancel);
    return bzd_error_complete(error, status);
}

/**
 * Notes in the MANIFEST where the log ends, so that even what was written last cannot be lost unseen. Without
 * it only that is lost: everything is on disk.
 */
static void seal_manifest(struct bzd_core *core) {
    blitzdb_error error = {0};
    struct bzd_manifest manifest = core->checkpoint.manifest;
    manifest.log_end = atomic_load(&core->log.durable);
    manifest.is_sealed = true;
    if (manifest.log_end == manifest.log_start)
        return;
    if (bzd_manifest_write(&core->env, core->dir, &manifest, &error) != BLITZDB_OK)
        bzd_logger_write(&core->logger, BLITZDB_LOG_WARNING, "close",
                         "%s; damage at the end of the log will "
                         "look like a crash",
                         error.text);
}

blitzdb_status blitzdb_close(blitzdb *db) {
    if (db == NULL)
        return BLITZDB_OK;
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_core *core = db->core;
    blitzdb_env env = core->env;
    int cancel = bzd_cancel_disable();
    bzd_closing_end_waits(core);
    bzd_thread_end_deinit(&core->owner);
    bzd_upkeep_stop(core);
    bool is_sealed = false;
    if (core->has_log && !core->uses_consensus)
        status = bzd_log_seal(&core->log, &is_sealed);
    if (is_sealed)
        seal_manifest(core);
    bzd_retention_finish(&core->checkpoint.retention);
    bzd_indexes_close(core);
    bzd_buffer_deinit(&core->replica.arrived);
    bzd_buffer_deinit(&core->proposal.wal_group);
    bzd_checkpoint_deinit(&core->checkpoint);
    bzd_log_deinit(&core->log);
    close_dir(core);
    bzd_flush_free_all(&core->store);
    bzd_store_deinit(&core->store);
    bzd_mutex_deinit(&core->reclaim.mutex);
    bzd_orders_deinit(&core->orders);
    bzd_fast_paths_destroy(&env, core->fast_paths);
    bzd_free(&env, core->allocation);
    bzd_cancel_restore(cancel);
    return status;
}

void blitzdb_free(blitzdb *db, void *memory) {
    if (db != NULL)
        bzd_free(&db->core->env, memory);
}
