/**
 * @file
 * @brief INFO: the sections and what they tell.
 */
#include <inttypes.h>
#include <sys/utsname.h>

#include "base/import_marks.h"
#include "commands/command.h"
#include "commands/scripts/function.h"
#include "commands/sentinel/report.h"
#include "commands/server/info_commands.h"
#include "commands/server/memory_report.h"
#include "commands/server/module.h"
#include "raft/group/group.h"
#include "scripting/scripts.h"
#include "session/session.h"
#include "session/shared/replication.h"
#include "session/shared/totals.h"
#include "session/shared/worker.h"

/** What the sections are written from. */
struct report {
    struct bzs_call *call;
    struct bzs_server *server;
    struct bzs_save_status saves;    /**< It is filled in for the sections that need ::STATS. */
    struct bzs_memory_report memory; /**< It is filled in for the sections that need ::MEMORY. */
    struct bzs_totals totals;        /**< It is filled in for the sections that need ::TOTALS. */
    struct bzs_reply text;
};

/** Difference of two numbers that were read at different moments: never below zero. */
static uint64_t excess(uint64_t larger, uint64_t smaller) {
    return larger > smaller ? larger - smaller : 0;
}

static void put_number(struct report *report, const char *name, uint64_t number) {
    bzs_info_put_number(&report->text, name, number);
}

static void put_server(struct report *report) {
    struct utsname system = {0};
    uname(&system);
    bzs_info_put(&report->text, "redis_version:%s\r\nblitzdb_version:%s\r\n",
                 report->server->config->reported_version, blitzdb_version());
    bzs_info_put(&report->text, "redis_mode:%s\r\nos:%s %s %s\r\n",
                 report->server->raft_status != NULL ? "cluster" : "standalone", system.sysname,
                 system.release, system.machine);
    bzs_info_put(&report->text, "blitzdb_hostname:%s\r\n", system.nodename);
    put_number(report, "arch_bits", sizeof(void *) * 8);
    bzs_info_put_process(report->server, bzs_call_now_ms(report->call), &report->text);
}

/** Clients that track or listen; see hub.h. */
static void put_hub_clients(struct report *report) {
    const struct bzs_hub *hub = &report->server->hub;
    put_number(report, "tracking_clients", atomic_load(&hub->trackers.member_count));
    put_number(report, "blitzdb_monitor_clients", atomic_load(&hub->monitors.member_count));
}

static void put_denials(struct report *report) {
    const _Atomic uint64_t *totals = report->server->access.denials.totals;
    put_number(report, "acl_access_denied_auth", totals[BZS_DENIED_LOGIN]);
    put_number(report, "acl_access_denied_cmd", totals[BZS_DENIED_COMMAND]);
    put_number(report, "acl_access_denied_key", totals[BZS_DENIED_KEY]);
    put_number(report, "acl_access_denied_channel", totals[BZS_DENIED_CHANNEL]);
    put_number(report, "acl_access_denied_tls_cert", totals[BZS_DENIED_CERTIFICATE]);
}

static void put_hub_stats(struct report *report) {
    const struct bzs_hub *hub = &report->server->hub;
    put_number(report, "pubsub_channels", atomic_load(&hub->channels.topic_count));
    put_number(report, "pubsub_patterns", atomic_load(&hub->patterns.topic_count));
    put_number(report, "pubsubshard_channels", atomic_load(&hub->shard_channels.topic_count));
    put_number(report, "tracking_total_keys", atomic_load(&hub->cached_keys.topic_count));
    put_number(report, "tracking_total_items", atomic_load(&hub->cached_keys.member_count));
    put_number(report, "tracking_total_prefixes", atomic_load(&hub->prefixes.topic_count));
}

static void put_clients(struct report *report) {
    put_number(report, "connected_clients", atomic_load(&report->server->client_count));
    put_number(report, "cluster_connections", 0);
    put_number(report, "maxclients", report->server->clients_max);
    const struct bzs_clients_report clients = report->memory.clients;
    put_number(report, "client_recent_max_input_buffer", clients.largest_input);
    put_number(report, "client_recent_max_output_buffer", clients.largest_output);
    put_number(report, "blocked_clients", clients.blocked);
    put_number(report, "pubsub_clients", clients.subscribers);
    put_number(report, "watching_clients", clients.watching);
    put_number(report, "clients_in_timeout_table", clients.with_timeout);
    put_number(report, "total_watched_keys", report->saves.stats.watched_keys);
    put_number(report, "total_blocking_keys", report->server->blocked_clients.queue_count);
    put_number(report, "total_blocking_keys_on_nokey", report->server->blocked_clients.consumer_queue_count);
    put_hub_clients(report);
}

static void put_memory(struct report *report) {
    struct bzs_function_counts counts = bzs_function_count(report->call);
    bzs_info_put_memory(report->server, &report->memory, &report->text);
    bzs_info_put_number(&report->text, "number_of_functions", counts.functions);
    bzs_info_put_number(&report->text, "number_of_libraries", counts.libraries);
    put_number(report, "lazyfree_pending_objects", report->saves.stats.lazy_free_pending);
    put_number(report, "lazyfreed_objects",
               excess(report->saves.stats.lazy_free_finished, report->server->baseline.lazy_freed));
}

/** Of an estimated total, which may turn out too low. */
static double percent(uint64_t part, uint64_t total) {
    return total == 0 ? 0.0 : part >= total ? 100.0 : 100.0 * (double)part / (double)total;
}

/** The fields that clients look at while they wait for the database. */
static void put_loading(struct report *report) {
    const struct bzs_loading *loading = &report->server->loader.loading;
    bool loads = report->call->session->worker->loading;
    bzs_info_put(&report->text, "loading:%d\r\nasync_loading:0\r\n", loads);
    put_number(report, "import_unfinished", !loads && bzs_import_is_unfinished(report->call->db));
    put_number(report, "import_partial",
               !loads && bzs_import_is_partial(report->call->db, report->call->server->config->dir));
    put_number(report, "blitzdb_flushes", report->server->flushes);
    if (!loads)
        return;
    put_number(report, "loading_start_time", (uint64_t)loading->begin_ms / 1000);
    put_number(report, "loading_total_bytes", loading->bytes_total);
    put_number(report, "loading_rdb_used_mem", 0);
    put_number(report, "loading_loaded_bytes", loading->bytes_done);
    bzs_info_put(&report->text, "loading_loaded_perc:%.2f\r\n", bzs_loading_percent(loading));
    put_number(report, "loading_eta_seconds", (uint64_t)bzs_loading_eta_s(loading));
}

/** A snapshot replaces the log before it, which is what Redis rewrites its append-only file for. */
static void put_rewrites(struct report *report) {
    const struct bzs_save_status *saves = &report->saves;
    put_number(report, "aof_rewrite_in_progress", saves->rewrite_in_progress);
    put_number(report, "aof_rewrite_scheduled", saves->rewrite_scheduled);
    bzs_info_put(&report->text, "aof_last_rewrite_time_sec:%lld\r\n",
                 saves->rewrites > 0 ? (long long)(saves->stats.last_snapshot_took_ms / 1000) : -1);
    bzs_info_put(&report->text, "aof_current_rewrite_time_sec:%lld\r\n",
                 saves->rewrite_in_progress ? (long long)(saves->stats.snapshot_took_ms / 1000) : -1);
    put_number(report, "aof_rewrites", excess(saves->rewrites, report->server->baseline.rewrites));
    put_number(report, "aof_rewrites_consecutive_failures", saves->consecutive_failures);
}

static void put_backups(struct report *report) {
    const struct bzs_backups *backups = &report->server->backups;
    put_number(report, "blitzdb_backups_running", backups->running);
    put_number(report, "blitzdb_backup_memory_bytes", backups->memory_bytes);
    put_number(report, "blitzdb_backups_completed", backups->completed);
    put_number(report, "blitzdb_backups_failed", backups->failed);
}

static void put_history(struct report *report) {
    int64_t since_ms = 0;
    uint64_t bytes = 0;
    if (report->server->group != NULL)
        bzs_group_history(report->server->group, &since_ms, &bytes);
    else if (blitzdb_history_stats(report->server->db, &since_ms, &bytes) != BLITZDB_OK)
        return;
    put_number(report, "blitzdb_history_since", ((uint64_t)since_ms + 999) / 1000);
    put_number(report, "blitzdb_history_bytes", bytes);
}

static void put_persistence(struct report *report) {
    const blitzdb_stats_info *stats = &report->saves.stats;
    bool saved = stats->snapshots > 0;
    bool failed = bzs_last_save_failed(stats);
    int64_t saved_ms = bzs_last_save_ms(stats, report->server->started_ms);
    uint64_t unwritten = excess(stats->log_position, stats->written_position);
    put_loading(report);
    put_number(report, "rdb_changes_since_last_save", stats->changes_since_snapshot);
    put_number(report, "rdb_bgsave_in_progress", stats->snapshot_running);
    put_number(report, "rdb_last_save_time", (uint64_t)saved_ms / 1000);
    bzs_info_put(&report->text, "rdb_last_bgsave_status:%s\r\n", failed ? "err" : "ok");
    bzs_info_put(&report->text, "rdb_last_bgsave_time_sec:%lld\r\n",
                 saved ? (long long)(stats->last_snapshot_took_ms / 1000) : -1);
    bzs_info_put(&report->text, "rdb_current_bgsave_time_sec:%lld\r\n",
                 stats->snapshot_running ? (long long)(stats->snapshot_took_ms / 1000) : -1);
    put_number(report, "rdb_saves", excess(stats->snapshots, report->server->baseline.saves));
    put_number(report, "rdb_last_cow_size", 0);
    bzs_info_put(&report->text, "current_cow_peak:0\r\ncurrent_cow_size:0\r\ncurrent_cow_size_age:0\r\n");
    put_number(report, "current_save_keys_processed", stats->snapshot_entries);
    put_number(report, "current_save_keys_total", stats->snapshot_entries_total);
    bzs_info_put_fraction(&report->text, "current_fork_perc",
                          percent(stats->snapshot_bytes, stats->snapshot_bytes_total), 0);
    put_number(report, "blitzdb_snapshot_bytes", stats->snapshot_bytes);
    put_number(report, "blitzdb_last_snapshot_bytes", stats->last_snapshot_bytes);
    put_backups(report);
    bzs_info_put(&report->text, "rdb_last_load_keys_expired:0\r\n");
    put_number(report, "rdb_last_load_keys_loaded", stats->recovered_entries);
    put_number(report, "aof_enabled", stats->log_enabled);
    put_rewrites(report);
    bzs_info_put(&report->text, "aof_last_bgrewrite_status:%s\r\n", failed ? "err" : "ok");
    bzs_info_put(&report->text, "aof_last_write_status:%s\r\n",
                 stats->log_status == BLITZDB_OK ? "ok" : "err");
    put_number(report, "aof_current_size", stats->log_bytes);
    put_number(report, "aof_base_size", 0);
    put_number(report, "aof_pending_rewrite", report->saves.rewrite_scheduled);
    put_number(report, "aof_buffer_length", unwritten);
    put_number(report, "aof_pending_bio_fsync", stats->written_position > stats->durable_position);
    put_number(report, "aof_delayed_fsync", 0);
    bzs_info_put(&report->text,
                 "aof_last_cow_size:0\r\nmodule_fork_in_progress:0\r\nmodule_fork_last_cow_size:0\r\n");
    put_history(report);
    put_number(report, "blitzdb_log_syncs", stats->syncs);
    put_number(report, "blitzdb_log_unsynced_bytes", excess(stats->log_position, stats->durable_position));
    put_number(report, "blitzdb_recovered_records", stats->recovered_records);
    put_number(report, "blitzdb_truncated_bytes", stats->truncated_bytes);
}

static void put_rate(struct report *report, const char *name, uint64_t bytes_per_second) {
    bzs_info_put_fraction(&report->text, name, (double)bytes_per_second / 1024, 0);
}

static void put_tls(struct report *report) {
    const struct bzs_tls *tls = &report->server->tls;
    if (report->server->config->tls.port == 0)
        return;
    put_number(report, "tls_handshakes", tls->handshakes);
    put_number(report, "tls_handshakes_resumed", tls->resumed);
    put_number(report, "tls_handshakes_pending", tls->handshaking);
    put_number(report, "tls_failures", tls->failures);
    put_number(report, "tls_reload_failures", tls->reload_failures);
}

/** The numbers are sums over the event loops of all threads. Durations are in microseconds. */
static void put_event_loops(struct report *report) {
    const struct bzs_totals *totals = &report->totals;
    bool is_threaded = report->server->worker_count > 1;
    put_number(report, "io_threaded_reads_processed", is_threaded ? totals->reads : 0);
    put_number(report, "io_threaded_writes_processed", is_threaded ? totals->writes : 0);
    put_number(report, "eventloop_cycles", totals->iterations);
    put_number(report, "eventloop_duration_sum", totals->iteration_ns / 1000);
    put_number(report, "eventloop_duration_cmd_sum", totals->command_ns / 1000);
    put_number(report, "instantaneous_eventloop_cycles_per_sec", report->server->rates.iterations_per_second);
    put_number(report, "instantaneous_eventloop_duration_usec",
               report->server->rates.mean_iteration_ns / 1000);
}

static void put_stats(struct report *report) {
    struct bzs_rates *rates = &report->server->rates;
    put_number(report, "total_connections_received", atomic_load(&report->server->connections_total));
    put_number(report, "total_commands_processed", report->totals.executed);
    put_number(report, "instantaneous_ops_per_sec", atomic_load(&rates->commands_per_second));
    put_number(report, "total_net_input_bytes", report->totals.input_bytes);
    put_number(report, "total_net_output_bytes", report->totals.output_bytes);
    put_rate(report, "instantaneous_input_kbps", atomic_load(&rates->input_bytes_per_second));
    put_rate(report, "instantaneous_output_kbps", atomic_load(&rates->output_bytes_per_second));
    put_number(report, "rejected_connections", atomic_load(&report->server->connections_rejected));
    put_tls(report);
    put_number(report, "expired_subkeys",
               excess(report->saves.stats.expired_fields, report->server->baseline.expired_fields));
    put_number(report, "expired_keys", excess(report->saves.stats.expired, report->server->baseline.expired));
    put_number(report, "evicted_keys", excess(report->saves.stats.evicted, report->server->baseline.evicted));
    put_number(report, "evicted_scripts", bzs_scripts_stats(report->server).evicted);
    put_number(report, "keyspace_hits", report->totals.hits);
    put_number(report, "keyspace_misses", report->totals.misses);
    put_number(report, "total_error_replies", report->totals.errors);
    put_number(report, "total_reads_processed", report->totals.reads);
    put_number(report, "total_writes_processed", report->totals.writes);
    put_number(report, "client_query_buffer_limit_disconnections",
               report->server->input_limit_disconnections);
    put_number(report, "client_output_buffer_limit_disconnections",
               report->server->output_limit_disconnections);
    put_event_loops(report);
    put_hub_stats(report);
    put_denials(report);
    bzs_info_put_absent_stats(&report->text);
}

static void put_replication(struct report *report) {
    bzs_info_put_replication(report->call->session, &report->text);
}

static void put_cpu(struct report *report) {
    bzs_info_put_cpu(&report->text);
}

static void put_commandstats(struct report *report) {
    bzs_info_put_commandstats(report->server, &report->text);
}

static void put_errorstats(struct report *report) {
    bzs_info_put_errorstats(report->server, &report->text);
}

static void put_latencystats(struct report *report) {
    bzs_info_put_latencystats(report->server, &report->text);
}

static void put_histograms(struct report *report) {
    bzs_info_put_histograms(report->server, &report->text);
}

static void put_modules(struct report *report) {
    bzs_module_put_info(&report->text);
}

static void put_cluster(struct report *report) {
    put_number(report, "cluster_enabled", report->server->raft_status != NULL);
}

static void put_keyspace(struct report *report) {
    for (unsigned i = 0; i < report->server->config->databases; i++) {
        blitzdb *keyspace;
        uint64_t keys = 0, expiring = 0, average_ttl_ms = 0, hashes = 0;
        if (blitzdb_keyspace(report->server->db, i, &keyspace) == BLITZDB_OK &&
            blitzdb_count(keyspace, &keys, &expiring) == BLITZDB_OK && keys > 0 &&
            blitzdb_expiry_stats(keyspace, &average_ttl_ms, &hashes) == BLITZDB_OK)
            bzs_info_put(&report->text,
                         "db%u:keys=%" PRIu64 ",expires=%" PRIu64 ",avg_ttl=%" PRIu64 ",subexpiry=%" PRIu64
                         "\r\n",
                         i, keys, expiring, average_ttl_ms, hashes);
    }
}

/** Who sees a section; whoever names it does. */
enum audience {
    BY_DEFAULT, /**< INFO without a name */
    WITH_ALL,   /**< INFO all */
    BY_NAME,    /**< nobody else: it is long, and not for people */
};

/** The costly numbers that a section may need, as flags. They are gathered once, and only on demand. */
enum { STATS = 1, MEMORY = 2, TOTALS = 4 };

/** The sections in their order. */
static const struct section {
    const char *name;
    enum audience audience;
    void (*put)(struct report *report);
    unsigned needs;
} sections[] = {
    {"Server", BY_DEFAULT, put_server, 0},
    {"Clients", BY_DEFAULT, put_clients, STATS | MEMORY},
    {"Memory", BY_DEFAULT, put_memory, STATS | MEMORY},
    {"Persistence", BY_DEFAULT, put_persistence, STATS},
    {"Stats", BY_DEFAULT, put_stats, STATS | TOTALS},
    {"Replication", BY_DEFAULT, put_replication, 0},
    {"CPU", BY_DEFAULT, put_cpu, 0},
    {"Modules", BY_DEFAULT, put_modules, 0},
    {"Commandstats", WITH_ALL, put_commandstats, 0},
    {"Errorstats", BY_DEFAULT, put_errorstats, 0},
    {"Latencystats", WITH_ALL, put_latencystats, 0},
    {"Blitzdb_histograms", BY_NAME, put_histograms, 0},
    {"Cluster", BY_DEFAULT, put_cluster, 0},
    {"Keyspace", BY_DEFAULT, put_keyspace, 0},
};

static bool is_asked_for(const struct bzs_call *call, const struct section *section) {
    if (call->argc == 1)
        return section->audience == BY_DEFAULT;
    for (size_t i = 1; i < call->argc; i++) {
        bool is_all = bzs_arg_is(call->argv[i], "all") || bzs_arg_is(call->argv[i], "everything");
        if (bzs_arg_is(call->argv[i], section->name) || (is_all && section->audience != BY_NAME) ||
            (bzs_arg_is(call->argv[i], "default") && section->audience == BY_DEFAULT))
            return true;
    }
    return false;
}

enum { SECTION_COUNT = sizeof(sections) / sizeof(sections[0]) };

static blitzdb_status gather(struct report *report, unsigned needs) {
    struct bzs_session *own = report->call->session;
    blitzdb_status status = BLITZDB_OK;
    if ((needs & (STATS | MEMORY)) != 0)
        status = bzs_replication_stats(report->server, report->call->db, &report->saves);
    if ((needs & MEMORY) != 0 && status == BLITZDB_OK) {
        /* Updates this connection's statistics, because it may have just run WATCH. */
        own->worker->owner->measure(own);
        bzs_memory_report(report->server, &report->saves.stats, &report->memory);
    }
    if ((needs & TOTALS) != 0)
        report->totals = bzs_totals_since_reset(report->server);
    return status;
}

static void run_info(struct bzs_call *call) {
    if (call->session->is_sentinel) {
        bzs_sentinel_report_info(call);
        return;
    }
    struct report report = {.call = call, .server = call->server};
    bool is_wanted[SECTION_COUNT];
    unsigned needs = 0;
    for (size_t i = 0; i < SECTION_COUNT; i++) {
        is_wanted[i] = is_asked_for(call, &sections[i]);
        needs |= is_wanted[i] ? sections[i].needs : 0;
    }
    blitzdb_status status = gather(&report, needs);
    if (status != BLITZDB_OK) {
        bzs_reply_status(call, status);
        return;
    }
    bzs_reply_init(&report.text);
    for (size_t i = 0; i < SECTION_COUNT; i++) {
        if (is_wanted[i]) {
            bzs_info_put(&report.text, "%s# %s\r\n", report.text.size > 0 ? "\r\n" : "", sections[i].name);
            sections[i].put(&report);
        }
    }
    bzs_reply_take_verbatim(call->reply, &report.text);
}

const struct bzs_command bzs_commands_info[] = {
    {.name = "info",
     .handler = run_info,
     .arity = -1,
     .flags = BZS_LOADING | BZS_STALE,
     .traits = BZS_ON_SENTINEL_PORT,
     .categories = BZS_AT_DANGEROUS,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Reports the state and statistics of the server.",
     .complexity = "O(N) for N commands with statistics",
     .arguments = "?*section",
     .history = "7.0.0 several sections",
     .tips = "nondeterministic_output request_policy:all_shards response_policy:special"},
    {.name = NULL},
};
