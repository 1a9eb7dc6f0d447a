#include "session/shared/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

#include "acl/user_file.h"
#include "base/buffer_heap.h"
#include "base/clock.h"
#include "base/heap.h"
#include "session/shared/deferred.h"
#include "session/shared/events.h"
#include "session/shared/group_users.h"
#include "session/shared/large_change.h"
#include "session/shared/offloaded_scripts.h"
#include "session/shared/replication.h"
#include "session/shared/sentinel.h"
#include "session/shared/totals.h"
#include "session/shared/worker.h"
#include "settings/compact_limits.h"
#include "settings/compression.h"
#include "settings/config_embedded.h"
#include "sharding/cluster.h"
#include "sharding/directory.h"
#include "telemetry/telemetry.h"

/* The descriptors that the server itself needs: for the WAL, listeners, epoll sets and standard streams. */
enum { OWN_DESCRIPTORS = 32 };

enum {
    /* A member has links for Raft messages, pings and bus messages to and from each other member. */
    GROUP_LINKS_MAX = 2 * 3 * (BZS_MEMBERS_MAX - 1),
    /*
     * It also has links for bus messages to and from each member of the other shards. Few clusters are that
     * large, so the server raises its limit for these links, but takes nothing from the clients.
     */
    CLUSTER_LINKS_MAX = 2 * (BZS_SHARDS_MAX - 1) * BZS_MEMBERS_MAX,
};

static void make_run_id(char run_id[41]) {
    unsigned char bytes[20] = {0};
    ssize_t size = getrandom(bytes, sizeof(bytes), 0);
    (void)size; /* A run id of zeros is no reason to refuse the start. */
    for (size_t i = 0; i < sizeof(bytes); i++)
        snprintf(run_id + 2 * i, 3, "%02x", bytes[i]);
}

/** Returns the number of descriptors that clients must leave to the server. */
static unsigned reserved_descriptors(const struct bzs_config *config, unsigned worker_count) {
    unsigned own = OWN_DESCRIPTORS + (config->group.address != NULL ? GROUP_LINKS_MAX : 0);
    unsigned http = BZS_HTTP_DESCRIPTORS + (config->http_console ? BZS_CONSOLE_DESCRIPTORS : 0);
    unsigned tunnel_links = config->group.address != NULL && config->group.forwards ? BZS_MEMBERS_MAX : 0;
    return own + (4 + tunnel_links) * worker_count + (config->http_port != 0 ? http : 0);
}

unsigned bzs_server_allow_clients(const struct bzs_server *server, unsigned wanted, unsigned worker_count) {
    rlim_t own = reserved_descriptors(server->config, worker_count);
    const rlim_t ample = wanted + own + (server->config->group.address != NULL ? CLUSTER_LINKS_MAX : 0);
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return wanted;
    if (server->is_embedded) {
        limit.rlim_cur /= 2;
    } else if (limit.rlim_cur < ample) {
        limit.rlim_cur = limit.rlim_max < ample ? limit.rlim_max : ample;
        setrlimit(RLIMIT_NOFILE, &limit);
        getrlimit(RLIMIT_NOFILE, &limit);
    }
    if (limit.rlim_cur >= wanted + own)
        return wanted;
    return limit.rlim_cur > own ? (unsigned)(limit.rlim_cur - own) : 1;
}

void bzs_server_limit_clients(struct bzs_server *server, unsigned worker_count) {
    unsigned wanted = (unsigned)server->config->clients_max;
    unsigned allowed = bzs_server_allow_clients(server, wanted, worker_count);
    server->clients_max = allowed;
    if (allowed == wanted)
        return;
    if (server->is_embedded)
        bzs_say(server->messages, BZS_NOTICE, "maxclients lowered to %u to fit half the limit on open files",
                allowed);
    else
        bzs_say(server->messages, BZS_WARNING, "maxclients lowered to %u: the limit of open files is %u",
                allowed, allowed + reserved_descriptors(server->config, worker_count));
    server->config->clients_max = allowed;
}

static void init_telemetry(struct bzs_server *server) {
    const struct bzs_telemetry_settings settings = {.slow_us = server->config->slowlog_us,
                                                    .slow_max = server->config->slowlog_max,
                                                    .latency_ms = server->config->latency_threshold_ms,
                                                    .keeps_histograms =
                                                        server->config->latency_tracking != 0};
    bzs_telemetry_init(server->telemetry);
    bzs_telemetry_configure(server->telemetry, &settings);
}

static void ignore_entry(void *user, const blitzdb_scan_entry *entry) {
    (void)user, (void)entry;
}

static bool has_key_order(blitzdb *db) {
    const blitzdb_key_range first = {
        .struct_size = sizeof(first), .limit = 1, .flags = BLITZDB_KEYS_NO_WAIT | BLITZDB_KEYS_WITH_EXPIRED};
    return blitzdb_order_scan(db, &first, ignore_entry, NULL, NULL) != BLITZDB_UNSUPPORTED;
}

/** Turns the key order of one database on or off, but leaves an order that a host program has turned on. */
static blitzdb_status set_key_order(struct bzs_server *server, blitzdb *db, int64_t bit, bool is_wanted) {
    const bool is_hosts =
        is_wanted ? server->is_embedded && has_key_order(db) : (server->ordered_by_host & bit) != 0;
    if (!is_hosts)
        return blitzdb_order_set(db, is_wanted ? BLITZDB_ORDER_BACKGROUND : BLITZDB_ORDER_OFF);
    server->ordered_by_host ^= bit;
    return BLITZDB_OK;
}

/**
 * Turns the key order of each database on or off as configured. This waits for all shards, so CONFIG SET,
 * which may run inside EXEC, leaves it to the keeper.
 */
static void apply_ordered_databases(struct bzs_server *server) {
    int64_t wanted = server->config->ordered_databases;
    for (unsigned i = 0; i < BLITZDB_KEYSPACES; i++) {
        int64_t bit = INT64_C(1) << i;
        blitzdb *db = NULL;
        if (((wanted ^ server->ordered) & bit) != 0 && blitzdb_keyspace(server->db, i, &db) == BLITZDB_OK &&
            set_key_order(server, db, bit, (wanted & bit) != 0) == BLITZDB_OK)
            server->ordered ^= bit;
    }
}

static void tick(void *user, const blitzdb_stats_info *stats) {
    struct bzs_server *server = user;
    bzs_buffer_heap_age();
    bzs_rates_sample(server, stats);
    if (!server->is_embedded && /* An embedded server leaves the heap to its host. */
        bzs_heap_trim_is_due(&server->trim_schedule, server->rates.resident_bytes, stats->memory_bytes))
        bzs_heap_trim();
    apply_ordered_databases(server);
    bzs_cursors_expire(&server->cursors, bzs_clock_ms(CLOCK_MONOTONIC));
    bzs_topics_free_discarded(&server->hub.cached_keys);
    if (!server->is_embedded && server->config->tls.reload_interval_s == 0)
        return;
    pthread_mutex_lock(&server->change_mutex);
    bzs_tls_reload_if_changed(&server->tls, &server->config->tls);
    if (server->is_embedded)
        bzs_config_copy_from_host(server->config);
    pthread_mutex_unlock(&server->change_mutex);
}

static void on_keys_written(void *user) {
    struct bzs_server *server = user;
    bzs_worker_notify(server->workers[0], BZS_WORKER_KEYS);
}

static void init_parts(struct bzs_server *server) {
    const struct bzs_keeper_context context = {.jobs = &server->jobs,
                                               .config = server->config,
                                               .messages = server->messages,
                                               .telemetry = server->telemetry,
                                               .db = &server->db,
                                               .tick = tick,
                                               .user = server};
    pthread_mutex_init(&server->change_mutex, NULL);
    bzs_login_limit_init(&server->login_limit);
    bzs_scan_cursors_init(&server->scan_cursors, bzs_hash(&server->hash_key, "", 0));
    bzs_tls_init(&server->tls, server->messages);
    bzs_job_pool_init(&server->jobs);
    bzs_offloaded_scripts_init(&server->offloaded_scripts);
    bzs_blocked_clients_init(&server->blocked_clients);
    bzs_key_watcher_init(&server->blocked_clients.watcher, server->config->host_db, on_keys_written, server);
    init_telemetry(server);
    bzs_rates_init(&server->rates);
    bzs_syncer_init(&server->syncer, &server->jobs, server->messages, server->telemetry);
    bzs_keeper_init(&server->keeper, &context);
    pthread_rwlock_init(&server->session_moves, NULL);
    pthread_mutex_init(&server->commit_queue_mutex, NULL);
    bzs_link_init(&server->commit_queue.entries);
    bzs_cursors_init(&server->cursors);
    bzs_backups_init(&server->backups);
    bzs_sentinel_init(&server->sentinel);
    bzs_hub_init(&server->hub, server->config);
    bzs_hub_watch_events(&server->hub, server->config->notify_events != 0);
}

static void init_constants(struct bzs_server *server) {
    server->started_ms = bzs_clock_ms(CLOCK_REALTIME);
    server->started_tick_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    server->logs_writes = server->config->dir != NULL && server->config->appendonly;
    server->is_read_only =
        server->config->is_read_only || (server->config->open_flags & BLITZDB_OPEN_DETACHED) != 0;
    server->is_embedded = server->config->host_db != NULL;
    server->clients_max = (unsigned)server->config->clients_max;
    server->loading = true;
    make_run_id(server->run_id);
    bzs_hash_key_init(&server->hash_key);
}

static blitzdb_status close_database(blitzdb *db) {
    return db != NULL ? blitzdb_close(db) : BLITZDB_OK;
}

static void run_stop_job(struct bzs_job *job) {
    struct bzs_server *server = BZS_LINK_OWNER(job, struct bzs_server, stop_job);
    bzs_replication_prepare_stop(server);
    bzs_server_stop(server);
}

static bool prepare_raft_status(struct bzs_server *server) {
    server->stop_job.run = run_stop_job;
    server->raft_status = malloc(sizeof(*server->raft_status));
    if (server->raft_status != NULL)
        bzs_raft_status_init(server->raft_status);
    return server->raft_status != NULL;
}

/** Initializes the parts that need memory or descriptors. */
static bool prepare(struct bzs_server *server) {
    blitzdb *placeholder = NULL;
    bool ready = bzs_loader_init(&server->loader, &server->jobs, server->config, server->messages);
    ready &= bzs_access_init(&server->access, !server->is_embedded);
    ready &= server->config->group.address == NULL || prepare_raft_status(server);
    server->stopped_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    server->ready_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    server->served = bzs_served_db_acquire(server->config->host_db);
    ready = ready && server->served != NULL && server->stopped_fd >= 0 && server->ready_fd >= 0 &&
            bzs_loader_placeholder(&placeholder) == BLITZDB_OK;
    server->placeholder = placeholder;
    server->db = placeholder;
    return ready;
}

struct bzs_server *bzs_server_create(struct bzs_config *config, struct bzs_messages *messages) {
    struct bzs_server *server = aligned_alloc(_Alignof(struct bzs_server), sizeof(*server));
    struct bzs_telemetry *telemetry = calloc(1, sizeof(*telemetry));
    if (server == NULL || telemetry == NULL) {
        free(server);
        free(telemetry);
        return NULL;
    }
    memset(server, 0, sizeof(*server));
    server->telemetry = telemetry;
    server->config = config;
    server->messages = messages;
    bzs_buffer_heap_start();
    init_constants(server);
    init_parts(server);
    struct bzs_config_error error = {.text = "the system refused memory or descriptors"};
    if (prepare(server) && bzs_user_file_load(&server->access, config, &error))
        return server;
    bzs_say(messages, BZS_WARNING, "%s", error.text);
    (void)bzs_server_destroy(server);
    return NULL;
}

bool bzs_server_fail_for_thread(struct bzs_server *server) {
    bzs_say(server->messages, BZS_WARNING, "the system refused to create a thread");
    bzs_server_stop(server);
    return false;
}

void bzs_server_note_worker_attached(struct bzs_server *server) {
    if (atomic_fetch_sub(&server->workers_loading, 1) > 1)
        return;
    (void)close_database(atomic_exchange(&server->placeholder, NULL));
    /* These calls return memory that was needed only during startup. */
    bzs_buffer_heap_trim();
    if (!server->is_embedded)
        bzs_heap_trim();
    server->loading = false;
    eventfd_write(server->ready_fd, 1);
}

void bzs_server_refresh_sessions(struct bzs_server *server) {
    atomic_fetch_add(&server->settings_epoch, 1);
    bzs_workers_wake(server);
}

static bool limits_memory(const struct bzs_config *config) {
    return !bzs_config_is_left_to_host(config, "maxmemory") ||
           !bzs_config_is_left_to_host(config, "maxmemory-policy");
}

static bool watches_keys(const struct bzs_config *config) {
    return !bzs_config_is_left_to_host(config, "notify-keyspace-events");
}

blitzdb_status bzs_server_limit_history(const struct bzs_server *server, blitzdb *db, int64_t seconds,
                                        int64_t bytes) {
    /* A tool that opens a directory has no settings for it, so the limits stored there must stay. */
    bool is_tool = server->config->open_flags != 0;
    bool applies =
        server->logs_writes && !server->is_embedded && !is_tool && server->config->group.address == NULL;
    return applies ? blitzdb_set_history(db, (uint64_t)seconds, (uint64_t)bytes) : BLITZDB_OK;
}

/** Returns true if the directory has the file in which the library stores the limits of its history. */
static bool has_history(const struct bzs_config *config) {
    char path[BZS_CONFIG_VALUE_SIZE + sizeof "/HISTORY"];
    return config->dir != NULL && snprintf(path, sizeof path, "%s/HISTORY", config->dir) > 0 &&
           access(path, F_OK) == 0;
}

/** Applies the history settings. The server can run without them, for example on a full disk. */
static void start_history(struct bzs_server *server, blitzdb *db) {
    const struct bzs_config *config = server->config;
    const bool had_history = has_history(config);
    blitzdb_status status = bzs_server_limit_history(server, db, config->history_s, config->history_bytes);
    if (had_history && !has_history(config))
        bzs_say(server->messages, BZS_WARNING,
                "the history is discarded, because neither history-seconds nor history-size is set");
    if (status != BLITZDB_OK)
        bzs_say(server->messages, BZS_WARNING,
                "the history settings are not in force: %s; repeat them with CONFIG SET",
                blitzdb_status_text(status));
}

blitzdb_status bzs_server_attach(struct bzs_server *server) {
    struct bzs_config *config = server->config;
    bzs_loader_join(&server->loader);
    blitzdb_status status = server->loader.status;
    blitzdb *db = server->loader.db;
    if (status == BLITZDB_OK && server->db == db)
        return BLITZDB_OK;
    pthread_mutex_lock(&server->change_mutex); /* CONFIG SET may run during the loading. */
    if (status == BLITZDB_OK && limits_memory(config))
        status = blitzdb_set_memory_limit(db, (uint64_t)config->memory_limit, (unsigned)config->eviction);
    if (status == BLITZDB_OK)
        status = bzs_compact_limits_apply(config, db);
    if (status == BLITZDB_OK && !bzs_config_is_left_to_host(config, "value-compression"))
        status = blitzdb_set_codec(db, bzs_compression_codec(config));
    if (status == BLITZDB_OK && watches_keys(config))
        status = blitzdb_watch_keys(db, bzs_events_of_library, server);
    if (status == BLITZDB_OK)
        status = bzs_served_db_watch_large_changes(server->served, db, bzs_large_change_answer);
    if (status == BLITZDB_OK) {
        start_history(server, db);
        server->db = db;
    }
    pthread_mutex_unlock(&server->change_mutex);
    if (status != BLITZDB_OK) {
        bzs_server_stop(server);
        return status;
    }
    apply_ordered_databases(server);
    bool syncs = server->logs_writes && server->group == NULL;
    bool started = bzs_keeper_start(&server->keeper) &&
                   (!syncs || bzs_syncer_start(&server->syncer, db, bzs_workers_wake_for_sync, server));
    if (!started) {
        bzs_server_fail_for_thread(server);
        return BLITZDB_NO_MEMORY;
    }
    bzs_server_refresh_sessions(server);
    return BLITZDB_OK;
}

void bzs_server_stop(struct bzs_server *server) {
    atomic_store(&server->stopping, true);
    bzs_backups_wake(&server->backups);
    bzs_workers_wake(server);
}

/** Returns true once a worker may accept writes. `loading` stays set until the last worker does. */
static bool is_attached(const struct bzs_server *server) {
    return server->db != server->placeholder;
}

static bool has_unsaved_changes(const struct bzs_server *server) {
    blitzdb_stats_info stats = {.struct_size = sizeof(stats)};
    return blitzdb_stats(server->db, &stats) != BLITZDB_OK || stats.changes_since_snapshot > 0;
}

bool bzs_server_relies_on_snapshots(const struct bzs_server *server) {
    struct bzs_config *config = server->config;
    struct bzs_save_point points[BZS_SAVE_POINTS_MAX];
    return config->dir != NULL && !config->appendonly && bzs_config_save_points(config, points) > 0;
}

bool bzs_server_prepare_stop(struct bzs_server *server, enum bzs_final_snapshot how, bool is_forced) {
    if (server->group != NULL) { /* The Raft log already has every write. */
        bzs_replication_prepare_stop(server);
        return true;
    }
    struct bzs_config *config = server->config;
    bool has_save_points = bzs_server_relies_on_snapshots(server);
    bool saves = config->dir != NULL &&
                 (how == BZS_FINAL_SNAPSHOT_ALWAYS || (how == BZS_FINAL_SNAPSHOT_DEFAULT && has_save_points));
    if (how == BZS_FINAL_SNAPSHOT_ALWAYS && config->dir == NULL)
        bzs_say(server->messages, BZS_WARNING, "the data is not saved, because 'dir' is not set");
    server->final_snapshots++;
    const bool has_failed =
        saves && is_attached(server) && bzs_keeper_snapshot_next(&server->keeper) != BLITZDB_OK;
    server->final_snapshots--;
    if (has_failed && !is_forced)
        return false;
    /*
     * Without a WAL, the writes between this snapshot and the end of the workers would be lost. If the
     * snapshot fails and the stop is forced, the second attempt decides the exit status. Another request to
     * stop never clears the flag.
     */
    if (saves && !config->appendonly)
        atomic_store(&server->saves_at_end, true);
    return true;
}

bool bzs_server_stop_member(struct bzs_server *server) {
    if (server->group == NULL)
        return false;
    server->raft_status->prepares_stop = true;
    return bzs_job_pool_submit(&server->jobs, BZS_JOB_STOP, &server->stop_job);
}

bool bzs_server_save_remaining(struct bzs_server *server) {
    bzs_job_pool_stop(&server->jobs, BZS_JOB_SCRIPT);
    bzs_job_pool_stop(&server->jobs, BZS_JOB_COMMAND);
    bzs_keeper_stop(&server->keeper);
    bool saves = atomic_load(&server->saves_at_end) && is_attached(server) && has_unsaved_changes(server);
    return !saves || bzs_keeper_snapshot_next(&server->keeper) == BLITZDB_OK;
}

/** The database of a host program outlives the server, whose code may even be unloaded. */
static blitzdb_status remove_key_callback(const struct bzs_server *server) {
    return watches_keys(server->config) ? blitzdb_watch_keys(server->loader.db, NULL, NULL) : BLITZDB_OK;
}

void bzs_server_end_threads(struct bzs_server *server) {
    /* The cluster thread stops first, because offloaded commands may wait for it. */
    bzs_cluster_stop(server->cluster);
    bzs_job_pool_stop(&server->jobs, BZS_JOB_STOP);
    bzs_job_pool_stop(&server->jobs, BZS_JOB_BACKUP);
    bzs_job_pool_stop(&server->jobs, BZS_JOB_PASSWORD);
    bzs_job_pool_stop(&server->jobs, BZS_JOB_SCRIPT);
    bzs_job_pool_stop(&server->jobs, BZS_JOB_COMMAND);
    bzs_replication_stop(server);
    bzs_loader_deinit(&server->loader);
    if (server->loader.db != NULL && remove_key_callback(server) != BLITZDB_OK)
        bzs_say(server->messages, BZS_DEBUG, "this process is a child of the one that opened the database");
    bzs_job_pool_stop(&server->jobs, BZS_JOB_SYNC);
    bzs_keeper_stop(&server->keeper);
}

blitzdb_status bzs_server_destroy(struct bzs_server *server) {
    bzs_server_end_threads(server);
    bzs_job_pool_deinit(&server->jobs);
    if (server->scripts != NULL)
        server->destroy_scripts(server->scripts);
    bzs_keeper_deinit(&server->keeper);
    bzs_group_users_destroy(server->group_users);
    bzs_access_deinit(&server->access);
    bzs_offloaded_scripts_deinit(&server->offloaded_scripts);
    bzs_blocked_clients_deinit(&server->blocked_clients);
    bzs_key_watcher_deinit(&server->blocked_clients.watcher);
    bzs_cluster_destroy(server->cluster);
    bzs_directory_destroy(server->directory);
    bzs_deferred_truncate(&server->commit_queue, 0);
    pthread_rwlock_destroy(&server->session_moves);
    pthread_mutex_destroy(&server->commit_queue_mutex);
    bzs_cursors_deinit(&server->cursors);
    bzs_backups_deinit(&server->backups);
    bzs_sentinel_deinit(&server->sentinel);
    if (server->raft_status != NULL)
        bzs_raft_status_deinit(server->raft_status);
    free(server->raft_status);
    bzs_hub_deinit(&server->hub);
    bzs_scan_cursors_deinit(&server->scan_cursors);
    bzs_tls_deinit(&server->tls);
    if (server->stopped_fd >= 0)
        close(server->stopped_fd);
    if (server->ready_fd >= 0)
        close(server->ready_fd);
    pthread_mutex_destroy(&server->change_mutex);
    bzs_login_limit_deinit(&server->login_limit);
    bzs_served_db_release(server->served);
    (void)close_database(server->placeholder);
    blitzdb_status status = server->is_embedded ? BLITZDB_OK : close_database(server->loader.db);
    if (status != BLITZDB_OK)
        bzs_say(server->messages, BZS_WARNING, "the last sync failed: %s", blitzdb_status_text(status));
    bzs_telemetry_deinit(server->telemetry);
    free(server->telemetry);
    free(server);
    bzs_buffer_heap_trim();
    return status;
}
