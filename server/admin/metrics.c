#include "admin/metrics.h"

#include <string.h>
#include <sys/resource.h>

#include "base/clock.h"
#include "catalog/catalog.h"
#include "commands/server/info_commands.h"
#include "commands/server/memory_report.h"
#include "session/dispatch/accounting.h"
#include "session/shared/replication.h"
#include "session/shared/shared.h"
#include "session/shared/totals.h"
#include "session/shared/worker.h"
#include "telemetry/telemetry.h"

#define GAUGE "gauge"
#define COUNTER "counter"

static const double ns_per_s = 1e9;
static const double us_per_s = 1e6;

/** Adds the two lines in front of a metric: what it means, and its type. */
static void put_head(struct bzs_reply *text, const char *name, const char *type, const char *help) {
    bzs_info_put(text, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

/** Fifteen digits keep every number of bytes that a machine can have. */
static void put_value(struct bzs_reply *text, double value) {
    bzs_info_put(text, " %.15g\n", value);
}

void bzs_metrics_put(struct bzs_reply *text, const char *name, const char *type, const char *help,
                     double value) {
    put_head(text, name, type, help);
    bzs_info_put(text, "%s", name);
    put_value(text, value);
}

void bzs_metrics_put_label(struct bzs_reply *text, const char *value) {
    bzs_reply_raw(text, "\"", 1);
    for (; *value != '\0'; value++) {
        const char *escaped = *value == '\\'   ? "\\\\"
                              : *value == '"'  ? "\\\""
                              : *value == '\n' ? "\\n"
                                               : NULL;
        bzs_reply_raw(text, escaped != NULL ? escaped : value, escaped != NULL ? 2 : 1);
    }
    bzs_reply_raw(text, "\"", 1);
}

/** Adds one value of a metric with one label. */
static void put_labelled(struct bzs_reply *text, const char *name, const char *label, const char *label_value,
                         double value) {
    bzs_info_put(text, "%s{%s=", name, label);
    bzs_metrics_put_label(text, label_value);
    bzs_reply_raw(text, "}", 1);
    put_value(text, value);
}

static double seconds_of(struct timeval time) {
    return (double)time.tv_sec + (double)time.tv_usec / us_per_s;
}

static bool leads(const struct bzs_server *server) {
    return server->raft_status == NULL || server->raft_status->role >= BZS_ROLE_LEADER;
}

static void put_process(const struct bzs_server *server, struct bzs_reply *text) {
    struct rusage usage = {0};
    getrusage(RUSAGE_SELF, &usage);
    bzs_metrics_put(text, "redis_up", GAUGE, "1 if the server answers", 1);
    bzs_metrics_put(text, "redis_start_time_seconds", GAUGE, "Unix time of the start",
                    (double)(server->started_ms / 1000));
    bzs_metrics_put(text, "redis_uptime_in_seconds", GAUGE, "Time since the start",
                    (double)bzs_server_uptime_s(server));
    bzs_metrics_put(text, "redis_cpu_user_seconds_total", COUNTER, "CPU time in the process",
                    seconds_of(usage.ru_utime));
    bzs_metrics_put(text, "redis_cpu_sys_seconds_total", COUNTER, "CPU time in the kernel for the process",
                    seconds_of(usage.ru_stime));
    bzs_metrics_put(text, "redis_loading_dump_file", GAUGE, "1 while the database is being loaded",
                    atomic_load(&server->loading));
    put_head(text, "redis_instance_info", GAUGE, "What the server is, in labels");
    bzs_info_put(text,
                 "redis_instance_info{redis_version=\"%s\",redis_mode=\"%s\",role=\"%s\","
                 "run_id=\"%s\",tcp_port=\"%d\",blitzdb_version=\"%s\"} 1\n",
                 server->config->reported_version, server->raft_status != NULL ? "cluster" : "standalone",
                 leads(server) ? "master" : "slave", server->run_id, server->port, blitzdb_version());
}

static void put_clients(struct bzs_server *server, struct bzs_reply *text) {
    struct bzs_clients_report clients;
    bzs_clients_report(server, &clients);
    bzs_metrics_put(text, "redis_connected_clients", GAUGE, "Connections",
                    atomic_load(&server->client_count));
    bzs_metrics_put(text, "redis_blocked_clients", GAUGE, "Connections whose last command waits",
                    (double)clients.blocked);
    bzs_metrics_put(text, "redis_client_recent_max_input_buffer_bytes", GAUGE, "Largest input buffer",
                    (double)clients.largest_input);
    bzs_metrics_put(text, "redis_client_recent_max_output_buffer_bytes", GAUGE, "Largest output buffer",
                    (double)clients.largest_output);
    bzs_metrics_put(text, "redis_config_maxclients", GAUGE, "Setting maxclients", server->clients_max);
    const struct bzs_hub *hub = &server->hub;
    bzs_metrics_put(text, "redis_tracking_clients", GAUGE, "Connections that are told of changed keys",
                    (double)atomic_load(&hub->trackers.member_count));
    bzs_metrics_put(text, "redis_tracking_total_keys", GAUGE, "Keys they are told of",
                    (double)atomic_load(&hub->cached_keys.topic_count));
    bzs_metrics_put(text, "redis_pubsub_channels", GAUGE, "Channels that have subscribers",
                    (double)atomic_load(&hub->channels.topic_count));
    bzs_metrics_put(text, "redis_pubsub_patterns", GAUGE, "Patterns that have subscribers",
                    (double)atomic_load(&hub->patterns.topic_count));
    bzs_metrics_put(text, "redis_connections_received_total", COUNTER, "Connections accepted",
                    (double)atomic_load(&server->connections_total));
    bzs_metrics_put(text, "redis_rejected_connections_total", COUNTER, "Connections refused",
                    (double)atomic_load(&server->connections_rejected));
}

static void put_totals(const struct bzs_server *server, struct bzs_reply *text) {
    struct bzs_totals totals = bzs_totals_since_reset(server);
    bzs_metrics_put(text, "redis_commands_processed_total", COUNTER, "Commands run", (double)totals.executed);
    bzs_metrics_put(text, "redis_net_input_bytes_total", COUNTER, "Bytes read", (double)totals.input_bytes);
    bzs_metrics_put(text, "redis_net_output_bytes_total", COUNTER, "Bytes sent", (double)totals.output_bytes);
    bzs_metrics_put(text, "redis_keyspace_hits_total", COUNTER, "Look-ups that found their key",
                    (double)totals.hits);
    bzs_metrics_put(text, "redis_keyspace_misses_total", COUNTER, "Look-ups that found no key",
                    (double)totals.misses);
    /* This counter is declared as untyped, because promtool rejects a counter without the suffix `_total`. */
    bzs_metrics_put(text, "redis_total_error_replies", "untyped", "Error replies", (double)totals.errors);
}

static void put_backups(const struct bzs_backups *backups, struct bzs_reply *text) {
    bzs_metrics_put(text, "blitzdb_backups_running", GAUGE, "Backups that are being sent to clients",
                    backups->running);
    bzs_metrics_put(text, "blitzdb_backup_memory_bytes", GAUGE, "Memory that the running backups hold",
                    (double)backups->memory_bytes);
    bzs_metrics_put(text, "blitzdb_backups_completed_total", COUNTER, "Backups that were sent completely",
                    (double)backups->completed);
    bzs_metrics_put(text, "blitzdb_backups_failed_total", COUNTER, "Backups that failed",
                    (double)backups->failed);
}

static void put_tls(const struct bzs_tls *tls, struct bzs_reply *text) {
    if (tls->expires_s == 0) /* The server has no certificate. */
        return;
    bzs_metrics_put(text, "blitzdb_tls_server_cert_expires_in_seconds", GAUGE,
                    "Time until the certificate in use expires",
                    (double)(tls->expires_s - bzs_clock_ms(CLOCK_REALTIME) / 1000));
    bzs_metrics_put(text, "blitzdb_tls_failures_total", COUNTER, "TLS connections that failed",
                    (double)tls->failures);
    bzs_metrics_put(text, "blitzdb_tls_reload_failures_total", COUNTER,
                    "Attempts to load changed TLS files that failed", (double)tls->reload_failures);
}

static void put_errors(const struct bzs_telemetry *telemetry, struct bzs_reply *text) {
    static const char name[] = "redis_errors_total";
    put_head(text, name, COUNTER, "Error replies by their code");
    for (unsigned i = 0; i < atomic_load(&telemetry->error_codes); i++)
        put_labelled(text, name, "err", telemetry->errors[i].code,
                     (double)atomic_load(&telemetry->errors[i].count));
}

/** The numbers kept for each command. */
enum { CALLS, SECONDS, REJECTED, FAILED, COMMAND_METRICS };

static void put_command(const struct bzs_server *server, const struct bzs_command *command, int metric,
                        const char *name, struct bzs_reply *text) {
    struct bzs_command_sum sum = bzs_account_sum(server, command);
    const double values[] = {[CALLS] = (double)sum.calls,
                             [SECONDS] = (double)sum.nanoseconds / ns_per_s,
                             [REJECTED] = (double)sum.rejected,
                             [FAILED] = (double)sum.failed};
    if (sum.calls > 0 || sum.rejected > 0)
        put_labelled(text, name, "cmd", command->name, values[metric]);
}

static void put_commands(const struct bzs_server *server, struct bzs_reply *text) {
    static const struct {
        const char *name, *help;
    } metrics[COMMAND_METRICS] = {
        [CALLS] = {"redis_commands_total", "Calls by command"},
        [SECONDS] = {"redis_commands_duration_seconds_total", "Time spent by command"},
        [REJECTED] = {"redis_commands_rejected_calls_total", "Calls refused by command"},
        [FAILED] = {"redis_commands_failed_calls_total", "Calls answered by an error, by command"},
    };
    for (int metric = 0; metric < COMMAND_METRICS; metric++) {
        put_head(text, metrics[metric].name, COUNTER, metrics[metric].help);
        struct bzs_catalog_walk walk = {0};
        for (const struct bzs_command *command; (command = bzs_catalog_next(&walk)) != NULL;)
            put_command(server, command, metric, metrics[metric].name, text);
    }
}

static void put_slowlog(struct bzs_telemetry *telemetry, struct bzs_reply *text) {
    bzs_metrics_put(text, "redis_slowlog_length", GAUGE, "Entries of the slow log",
                    (double)bzs_slowlog_count(&telemetry->slowlog));
}

static void put_memory(struct bzs_server *server, const blitzdb_stats_info *stats, struct bzs_reply *text) {
    struct bzs_memory_report memory;
    bzs_memory_report(server, stats, &memory);
    const struct {
        const char *name, *help;
        uint64_t bytes;
    } metrics[] = {
        {"redis_memory_used_bytes", "Memory of the database", memory.used},
        {"redis_memory_used_rss_bytes", "Memory of the process in RAM", memory.resident},
        {"redis_memory_used_peak_bytes", "Most memory of the database that was seen", memory.peak},
        {"redis_memory_used_dataset_bytes", "Headers, keys and values", memory.dataset},
        {"redis_memory_used_overhead_bytes", "Memory of the database beside that", memory.overhead},
        {"redis_memory_max_bytes", "Setting maxmemory", (uint64_t)server->config->memory_limit},
        {"redis_config_maxmemory", "Setting maxmemory", (uint64_t)server->config->memory_limit},
        {"redis_allocator_allocated_bytes", "Memory of entries", memory.dataset},
        {"redis_allocator_active_bytes", "Memory held for entries", memory.active},
        {"redis_allocator_resident_bytes", "Memory of the process in RAM", memory.resident},
        {"redis_mem_clients_normal", "Memory of connections", memory.clients.memory},
        {"blitzdb_compressed_values", "Values that are compressed", memory.compression.values},
        {"blitzdb_compressed_bytes", "Size of the compressed values", memory.compression.compressed_bytes},
        {"blitzdb_compression_saved_bytes", "Memory that compression saves", memory.saved},
    };
    for (size_t i = 0; i < sizeof(metrics) / sizeof(metrics[0]); i++)
        bzs_metrics_put(text, metrics[i].name, GAUGE, metrics[i].help, (double)metrics[i].bytes);
    bzs_metrics_put(text, "redis_mem_fragmentation_ratio", GAUGE,
                    "Memory in RAM for each byte of the database", bzs_ratio(memory.resident, memory.used));
}

static void put_persistence(const struct bzs_server *server, const struct bzs_save_status *saves,
                            struct bzs_reply *text) {
    const blitzdb_stats_info *stats = &saves->stats;
    bool failed = bzs_last_save_failed(stats);
    const struct {
        const char *name, *help;
        double value;
    } metrics[] = {
        {"redis_rdb_changes_since_last_save", "Changes since the last snapshot",
         (double)stats->changes_since_snapshot},
        {"redis_rdb_bgsave_in_progress", "1 while a snapshot is written", stats->snapshot_running},
        {"redis_rdb_last_save_timestamp_seconds", "Unix time of the last snapshot",
         (double)(bzs_last_save_ms(stats, server->started_ms) / 1000)},
        {"redis_rdb_last_bgsave_status", "1 unless the last snapshot failed", !failed},
        {"redis_rdb_last_bgsave_duration_seconds", "Time the last snapshot took",
         (double)stats->last_snapshot_took_ms / 1000},
        {"redis_aof_enabled", "1 if writes are logged", stats->log_enabled},
        {"redis_aof_rewrite_in_progress", "1 while a snapshot replaces the log", saves->rewrite_in_progress},
        {"redis_aof_last_write_status", "0 if the log refuses writes", stats->log_status == BLITZDB_OK},
        {"redis_aof_last_bgrewrite_status", "1 unless the last snapshot failed", !failed},
        {"redis_aof_current_size_bytes", "Size of the log", (double)stats->log_bytes},
        {"blitzdb_log_unsynced_bytes", "Bytes of the log that are not on disk yet",
         stats->log_position > stats->durable_position
             ? (double)(stats->log_position - stats->durable_position)
             : 0},
        {"blitzdb_truncated_bytes", "Bytes that recovery cut off the end of the log",
         (double)stats->truncated_bytes},
        {"redis_aof_pending_bio_fsync", "1 if something written is not on disk yet",
         stats->written_position > stats->durable_position},
    };
    for (size_t i = 0; i < sizeof(metrics) / sizeof(metrics[0]); i++)
        bzs_metrics_put(text, metrics[i].name, GAUGE, metrics[i].help, metrics[i].value);
}

static void put_removals(const struct bzs_server *server, const blitzdb_stats_info *stats,
                         struct bzs_reply *text) {
    uint64_t expired = atomic_load(&server->baseline.expired);
    uint64_t evicted = atomic_load(&server->baseline.evicted);
    bzs_metrics_put(text, "redis_expired_keys_total", COUNTER, "Keys removed after their expiry",
                    (double)(stats->expired > expired ? stats->expired - expired : 0));
    bzs_metrics_put(text, "redis_evicted_keys_total", COUNTER, "Keys removed for the memory limit",
                    (double)(stats->evicted > evicted ? stats->evicted - evicted : 0));
}

static void put_keyspaces(blitzdb *db, struct bzs_reply *text) {
    static const char *const names[] = {"redis_db_keys", "redis_db_keys_expiring"};
    static const char *const helps[] = {"Keys by keyspace", "Keys that have an expiry, by keyspace"};
    for (int metric = 0; metric < 2; metric++) {
        put_head(text, names[metric], GAUGE, helps[metric]);
        for (unsigned i = 0; i < blitzdb_keyspace_count(db); i++) {
            char name[16];
            blitzdb *keyspace;
            uint64_t counts[2] = {0, 0};
            if (blitzdb_keyspace(db, i, &keyspace) != BLITZDB_OK ||
                blitzdb_count(keyspace, &counts[0], &counts[1]) != BLITZDB_OK)
                continue;
            if (i >= BLITZDB_KEYSPACES && counts[0] == 0) /* A thousand empty series would only be noise. */
                continue;
            snprintf(name, sizeof name, "db%u", i);
            put_labelled(text, names[metric], "db", name, (double)counts[metric]);
        }
    }
}

static void put_members(struct bzs_group_view *view, struct bzs_reply *text) {
    static const struct {
        const char *name, *help;
    } metrics[] = {
        {"blitzdb_group_member_votes", "0 for a read replica, and while a new member catches up"},
        {"blitzdb_group_member_is_replica", "1 for a read replica, which never votes or leads"},
        {"blitzdb_group_member_lag_bytes", "Committed changes that a member does not have"},
        {"blitzdb_group_member_silent_seconds", "Time since the leader has heard of a member"},
    };
    for (size_t metric = 0; metric < sizeof(metrics) / sizeof(metrics[0]); metric++) {
        put_head(text, metrics[metric].name, GAUGE, metrics[metric].help);
        for (struct bzs_raft_peer *peer = view->peers; peer < view->peers + view->count; peer++) {
            uint64_t lag = view->applied > peer->position ? view->applied - peer->position : 0;
            const double values[] = {peer->votes, bzs_raft_peer_is_replica(peer), (double)lag,
                                     peer->silent_ms / 1e3};
            peer->address[strcspn(peer->address, "@")] = '\0';
            put_labelled(text, metrics[metric].name, "member", peer->address, values[metric]);
        }
    }
}

static void put_group(const struct bzs_server *server, struct bzs_reply *text) {
    struct bzs_group_view view;
    bzs_raft_status_view(server->raft_status, &view);
    const struct {
        const char *name, *type, *help;
        uint64_t value;
    } metrics[] = {
        {"blitzdb_group_is_leader", GAUGE, "1 if this member leads", leads(server)},
        {"blitzdb_group_has_leader", GAUGE, "1 if this member knows of a leader",
         view.leader_id != 0 && !view.is_removed},
        {"blitzdb_group_term", GAUGE, "Grows with each election", view.term},
        {"blitzdb_group_members", GAUGE, "Members of the group", view.count},
        {"blitzdb_group_position_bytes", GAUGE, "Position of the last committed change in the data",
         view.applied},
        {"blitzdb_group_journal_bytes", GAUGE, "Size of the Raft log", view.log_bytes},
        {"blitzdb_group_image_bytes", GAUGE, "Size of the Raft snapshot", view.snapshot_bytes},
        {"blitzdb_group_image_failed", GAUGE, "1 if the last Raft snapshot could not be written",
         view.has_failed_to_save},
        {"blitzdb_group_disk_full", GAUGE, "1 while the Raft log has no room", view.lacks_space},
        {"blitzdb_group_disk_slow", GAUGE, "1 while the disk is much slower than those of the other members",
         view.is_disk_slow},
        {"blitzdb_group_images_total", COUNTER, "Raft snapshots written", view.snapshots},
        {"blitzdb_group_reloads_total", COUNTER, "Times that the data were loaded anew", view.reloads},
        {"blitzdb_group_forwarded_clients", GAUGE, "Clients that this member forwards to the leader",
         server->forwarding.clients_out},
        {"blitzdb_group_tunneled_clients", GAUGE, "Clients that other members forward to this one",
         server->forwarding.clients_in},
        {"blitzdb_group_forwarded_commands_total", COUNTER, "Commands forwarded to the leader",
         server->forwarding.commands},
        {"blitzdb_group_forward_failures_total", COUNTER,
         "Commands that the leader could not take from this member", server->forwarding.failures},
    };
    for (size_t i = 0; i < sizeof(metrics) / sizeof(metrics[0]); i++)
        bzs_metrics_put(text, metrics[i].name, metrics[i].type, metrics[i].help, (double)metrics[i].value);
    if (leads(server)) /* A follower's statistics about the other members are out of date. */
        put_members(&view, text);
}

void bzs_metrics_write(struct bzs_server *server, struct bzs_reply *text) {
    struct bzs_save_status saves;
    put_process(server, text);
    put_clients(server, text);
    put_totals(server, text);
    put_backups(&server->backups, text);
    put_tls(&server->tls, text);
    put_commands(server, text);
    put_errors(server->telemetry, text);
    put_slowlog(server->telemetry, text);
    if (server->raft_status != NULL)
        put_group(server, text);
    if (atomic_load(&server->loading) || bzs_replication_stats(server, server->db, &saves) != BLITZDB_OK)
        return;
    put_memory(server, &saves.stats, text);
    put_persistence(server, &saves, text);
    put_removals(server, &saves.stats, text);
    put_keyspaces(server->db, text);
}
