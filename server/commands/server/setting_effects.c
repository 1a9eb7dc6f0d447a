#include "commands/server/setting_effects.h"

#include "session/shared/server.h"
#include "settings/compact_limits.h"
#include "settings/compression.h"
#include "telemetry/telemetry.h"

/** Writes why a setting cannot be changed; always false. */
static bool refuse(struct bzs_config_change *change, const char *why) {
    const struct bzs_config_place place = {.error = &change->error};
    return bzs_config_refuse(&place, "%s", why);
}

/** The staged value if the setting is part of the change, else the one in force. */
static int64_t future(const struct bzs_config_change *change, const char *name) {
    bool changes = bzs_config_change_has(change, name);
    struct bzs_config *config = changes ? (struct bzs_config *)&change->staged : change->config;
    return *bzs_setting_number(config, bzs_setting_find(name));
}

static bool change_memory(struct bzs_server *server, struct bzs_config_change *change) {
    blitzdb_status status = blitzdb_set_memory_limit(server->db, (uint64_t)future(change, "maxmemory"),
                                                     (unsigned)future(change, "maxmemory-policy"));
    return status == BLITZDB_OK || refuse(change, blitzdb_status_text(status));
}

static bool change_clients_max(struct bzs_server *server, struct bzs_config_change *change) {
    unsigned wanted = (unsigned)change->staged.clients_max;
    unsigned allowed = bzs_server_allow_clients(server, wanted, server->worker_count);
    const struct bzs_config_place place = {.error = &change->error};
    if (allowed < wanted)
        return bzs_config_refuse(
            &place,
            "The operating system is not able to handle the specified number of clients, "
            "try with %u",
            allowed);
    server->clients_max = wanted;
    return true;
}

/** Refuses a `tcp-keepalive` above the limit. At startup such a value is lowered with a warning instead. */
static bool change_keepalive(struct bzs_server *server, struct bzs_config_change *change) {
    (void)server;
    const struct bzs_config_place place = {.error = &change->error};
    return change->staged.tcp_keepalive <= BZS_KEEPALIVE_MAX ||
           bzs_config_refuse(&place, "argument must be between 0 and %d inclusive", BZS_KEEPALIVE_MAX);
}

static bool change_log_level(struct bzs_server *server, struct bzs_config_change *change) {
    server->messages->level = change->staged.log_level;
    return true;
}

/**
 * Applies `requirepass`. Only this change can fail after the client and memory limits have been applied, so
 * on failure it restores those limits.
 */
static bool change_password(struct bzs_server *server, struct bzs_config_change *change) {
    const struct bzs_config *config = server->config;
    if (bzs_access_set_requirepass(&server->access,
                                   change->staged.has_password ? &change->staged.password : NULL))
        return true;
    blitzdb_status status = BLITZDB_OK;
    server->clients_max = (unsigned)config->clients_max;
    if (bzs_config_change_has(change, "maxmemory") || bzs_config_change_has(change, "maxmemory-policy"))
        status =
            blitzdb_set_memory_limit(server->db, (uint64_t)config->memory_limit, (unsigned)config->eviction);
    return refuse(change, status == BLITZDB_OK ? "" : blitzdb_status_text(status));
}

/** There has to be a place for snapshots. */
static bool change_save(struct bzs_server *server, struct bzs_config_change *change) {
    bool possible = server->config->dir != NULL || change->staged.save_point_count == 0;
    return possible || refuse(change, "this server keeps its data in memory only");
}

static bool change_shutdown(struct bzs_server *server, struct bzs_config_change *change) {
    if (((change->staged.on_sigterm | change->staged.on_sigint) & BZS_SHUTDOWN_SAVE) == 0)
        return true;
    if (server->is_embedded)
        return refuse(change, "the program that this server runs in handles the signals");
    return server->config->dir != NULL || refuse(change, "this server keeps its data in memory only");
}

/** There has to be a log to sync. The connections take the new value over once it is in force. */
static bool change_fsync(struct bzs_server *server, struct bzs_config_change *change) {
    bool possible = server->logs_writes || change->staged.appendfsync != BZS_APPENDFSYNC_ALWAYS;
    return possible || refuse(change, "this server has no log that could be synced");
}

static bool check_history(struct bzs_server *server, struct bzs_config_change *change) {
    if (change->staged.history_s == 0 && change->staged.history_bytes == 0)
        return true;
    if (server->is_embedded)
        return refuse(change, "the program that this server runs in calls blitzdb_set_history()");
    return server->logs_writes || refuse(change, "history needs a WAL: set 'dir', and leave 'appendonly' on");
}

/** A member reads the settings by itself, and a database that is still loading gets them afterwards. */
static bool change_history(struct bzs_server *server, struct bzs_config_change *change) {
    blitzdb_status status =
        server->db == server->placeholder
            ? BLITZDB_OK
            : bzs_server_limit_history(server, server->db, future(change, "history-seconds"),
                                       future(change, "history-size"));
    return status == BLITZDB_OK || refuse(change, blitzdb_status_text(status));
}

static bool change_telemetry(struct bzs_server *server, struct bzs_config_change *change) {
    const struct bzs_telemetry_settings settings = {
        .slow_us = future(change, "slowlog-log-slower-than"),
        .slow_max = future(change, "slowlog-max-len"),
        .latency_ms = future(change, "latency-monitor-threshold"),
        .keeps_histograms = future(change, "latency-tracking") != 0,
    };
    bzs_telemetry_configure(server->telemetry, &settings);
    return true;
}

/** While no event is wanted, commands do not even look. */
static bool change_events(struct bzs_server *server, struct bzs_config_change *change) {
    bzs_hub_watch_events(&server->hub, change->staged.notify_events != 0);
    return true;
}

static bool change_hash_limits(struct bzs_server *server, struct bzs_config_change *change) {
    blitzdb_status status = bzs_compact_limits_set(server->config, server->db, BLITZDB_TYPE_HASH,
                                                   future(change, "hash-max-listpack-entries"),
                                                   future(change, "hash-max-listpack-value"));
    return status == BLITZDB_OK || refuse(change, blitzdb_status_text(status));
}

static bool change_set_limits(struct bzs_server *server, struct bzs_config_change *change) {
    blitzdb_status status = bzs_compact_limits_set(server->config, server->db, BLITZDB_TYPE_SET,
                                                   future(change, "set-max-listpack-entries"),
                                                   future(change, "set-max-listpack-value"));
    return status == BLITZDB_OK || refuse(change, blitzdb_status_text(status));
}

static bool check_compression(struct bzs_server *server, struct bzs_config_change *change) {
    const struct bzs_config_place place = {.error = &change->error};
    const blitzdb_codec *codec;
    (void)server;
    return bzs_compression_find(change->staged.compression, &place, &codec);
}

static bool change_compression(struct bzs_server *server, struct bzs_config_change *change) {
    blitzdb_status status = blitzdb_set_codec(server->db, bzs_compression_codec(&change->staged));
    return status == BLITZDB_OK || refuse(change, blitzdb_status_text(status));
}

/* The changes that can fail come first, so that little has to be undone. */
static const struct {
    const char *name;
    bool (*follow)(struct bzs_server *server, struct bzs_config_change *change);
} effects[] = {
    {"appendfsync", change_fsync},
    {"save", change_save},
    {"history-seconds", check_history},
    {"history-size", check_history},
    {"shutdown-on-sigterm", change_shutdown},
    {"shutdown-on-sigint", change_shutdown},
    {"tcp-keepalive", change_keepalive},
    {"value-compression", check_compression},
    {"maxclients", change_clients_max},
    {"maxmemory", change_memory},
    {"maxmemory-policy", change_memory},
    {"requirepass", change_password},
    {"history-seconds", change_history},
    {"history-size", change_history},
    {"notify-keyspace-events", change_events},
    {"value-compression", change_compression},
    {"loglevel", change_log_level},
    {"slowlog-log-slower-than", change_telemetry},
    {"slowlog-max-len", change_telemetry},
    {"latency-monitor-threshold", change_telemetry},
    {"latency-tracking", change_telemetry},
    {"hash-max-listpack-entries", change_hash_limits},
    {"hash-max-listpack-value", change_hash_limits},
    {"set-max-listpack-entries", change_set_limits},
    {"set-max-listpack-value", change_set_limits},
};

static bool follow_each(struct bzs_server *server, struct bzs_config_change *change, const char **name_out) {
    for (size_t i = 0; i < sizeof(effects) / sizeof(effects[0]); i++) {
        *name_out = effects[i].name;
        if (bzs_config_change_has(change, effects[i].name) && !effects[i].follow(server, change))
            return false;
    }
    return true;
}

/** The TLS settings take effect together and last, because the other changes may still fail. */
bool bzs_setting_effects(struct bzs_server *server, struct bzs_config_change *change, const char **name_out) {
    struct bzs_tls_settings settings;
    *name_out = bzs_config_change_tls(change, &settings);
    if (*name_out == NULL || (settings.port == 0 && !server->config->group.speaks_tls))
        return follow_each(server, change, name_out);
    struct bzs_tls_context *context = bzs_tls_context_create(&settings, &change->error);
    if (context == NULL || !follow_each(server, change, name_out)) {
        bzs_tls_context_release(context);
        return false;
    }
    bzs_tls_adopt(&server->tls, context);
    return true;
}
