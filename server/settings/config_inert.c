#include "settings/config_inert.h"

#include <string.h>
#include <strings.h>

const struct bzs_inert bzs_inert_settings[] = {
    {"active-defrag-cycle-max", "25", BZS_INERT},
    {"active-defrag-cycle-min", "1", BZS_INERT},
    {"active-defrag-cycle-us", "500", BZS_INERT},
    {"active-defrag-ignore-bytes", "104857600", BZS_INERT},
    {"active-defrag-max-scan-fields", "1000", BZS_INERT},
    {"active-defrag-threshold-lower", "10", BZS_INERT},
    {"active-defrag-threshold-upper", "100", BZS_INERT},
    {"active-expire-effort", "1", BZS_INERT},
    {"activedefrag", "no", BZS_INERT},
    {"activerehashing", "yes", BZS_INERT},
    {"always-show-logo", "no", BZS_INERT},
    {"aof-disable-auto-gc", "no", BZS_INERT},
    {"aof-load-corrupt-tail-max-size", "0", BZS_INERT},
    {"aof-load-truncated", "yes", BZS_INERT},
    {"aof-rewrite-cpulist", "", BZS_INERT},
    {"aof-rewrite-incremental-fsync", "yes", BZS_INERT},
    {"aof-timestamp-enabled", "no", BZS_INERT},
    {"aof-use-rdb-preamble", "yes", BZS_INERT},
    {"aof_rewrite_cpulist", "", BZS_INERT},
    {"appenddirname", "appendonlydir", BZS_INERT},
    {"appendfilename", "appendonly.aof", BZS_INERT},
    {"array-slice-size", "4096", BZS_INERT},
    {"array-sparse-kmax", "10", BZS_INERT},
    {"array-sparse-kmin", "5", BZS_INERT},
    {"auto-aof-rewrite-min-size", "67108864", BZS_INERT},
    {"auto-aof-rewrite-percentage", "100", BZS_INERT},
    {"availability-zone", "", BZS_INERT},
    {"bgsave-cpulist", "", BZS_INERT},
    {"bgsave_cpulist", "", BZS_INERT},
    {"bio-cpulist", "", BZS_INERT},
    {"bio_cpulist", "", BZS_INERT},
    {"cluster-allow-pubsubshard-when-down", "yes", BZS_INERT},
    {"cluster-allow-reads-when-down", "no", BZS_INERT},
    {"cluster-allow-replica-migration", "yes", BZS_INERT},
    {"cluster-announce-bus-port", "0", BZS_INERT},
    {"cluster-announce-client-ipv4", "", BZS_INERT},
    {"cluster-announce-client-ipv6", "", BZS_INERT},
    {"cluster-announce-client-port", "0", BZS_INERT},
    {"cluster-announce-client-tls-port", "0", BZS_INERT},
    {"cluster-announce-human-nodename", "", BZS_INERT},
    {"cluster-blacklist-ttl", "60", BZS_INERT},
    {"cluster-compatibility-sample-ratio", "0", BZS_INERT},
    {"cluster-config-file", "nodes.conf", BZS_INERT},
    {"cluster-config-save-behavior", "sync", BZS_INERT},
    {"cluster-databases", "1", BZS_INERT},
    {"cluster-enabled", "no", BZS_INERT_OF_CLUSTER},
    {"cluster-link-sendbuf-limit", "0", BZS_INERT},
    {"cluster-manual-failover-timeout", "5000", BZS_INERT},
    {"cluster-migration-barrier", "1", BZS_INERT},
    {"cluster-node-timeout", "15000", BZS_INERT},
    {"cluster-port", "0", BZS_INERT},
    {"cluster-replica-no-failover", "no", BZS_INERT},
    {"cluster-replica-validity-factor", "10", BZS_INERT},
    {"cluster-require-full-coverage", "yes", BZS_INERT},
    {"cluster-slave-no-failover", "no", BZS_INERT},
    {"cluster-slave-validity-factor", "10", BZS_INERT},
    {"cluster-slot-migration-handoff-max-lag-bytes", "1048576", BZS_INERT},
    {"cluster-slot-migration-log-max-len", "1000", BZS_INERT},
    {"cluster-slot-migration-write-pause-timeout", "10000", BZS_INERT},
    {"cluster-slot-stats-enabled", "no", BZS_INERT},
    {"commandlog-large-reply-max-len", "128", BZS_INERT},
    {"commandlog-large-request-max-len", "128", BZS_INERT},
    {"commandlog-reply-larger-than", "1048576", BZS_INERT},
    {"commandlog-request-larger-than", "1048576", BZS_INERT},
    {"crash-log-enabled", "yes", BZS_INERT},
    {"crash-memcheck-enabled", "yes", BZS_INERT},
    {"dbfilename", "dump.rdb", BZS_INERT_PROTECTED},
    {"disable-thp", "yes", BZS_INERT},
    {"dual-channel-replication-enabled", "no", BZS_INERT},
    {"dynamic-hz", "yes", BZS_INERT},
    {"enable-module-command", "no", BZS_INERT_REFUSED},
    {"enable-protected-configs", "no", BZS_INERT_REFUSED},
    {"extended-redis-compatibility", "no", BZS_INERT},
    {"hash-seed", "", BZS_INERT},
    {"hide-user-data-from-log", "yes", BZS_INERT},
    {"hz", "10", BZS_INERT},
    {"ignore-warnings", "", BZS_INERT},
    {"import-mode", "no", BZS_INERT},
    {"io-threads", "1", BZS_INERT},
    {"io-threads-do-reads", "no", BZS_INERT},
    {"jemalloc-bg-thread", "yes", BZS_INERT},
    {"key-memory-histograms", "no", BZS_INERT},
    {"lazyfree-lazy-eviction", "no", BZS_INERT},
    {"lazyfree-lazy-expire", "no", BZS_INERT},
    {"lazyfree-lazy-server-del", "no", BZS_INERT},
    {"lazyfree-lazy-user-del", "no", BZS_INERT},
    {"lazyfree-lazy-user-flush", "no", BZS_INERT},
    {"lfu-decay-time", "1", BZS_INERT},
    {"lfu-log-factor", "10", BZS_INERT},
    {"locale-collate", "", BZS_INERT},
    {"log-timestamp-format", "legacy", BZS_INERT},
    {"lookahead", "16", BZS_INERT},
    {"masterauth", "", BZS_INERT},
    {"masteruser", "", BZS_INERT},
    {"max-new-connections-per-cycle", "10", BZS_INERT},
    {"max-new-tls-connections-per-cycle", "1", BZS_INERT},
    {"maxmemory-clients", "0", BZS_INERT},
    {"maxmemory-eviction-tenacity", "10", BZS_INERT},
    {"maxmemory-samples", "5", BZS_INERT},
    {"min-replicas-max-lag", "10", BZS_INERT},
    {"min-replicas-to-write", "0", BZS_INERT},
    {"min-slaves-max-lag", "10", BZS_INERT},
    {"min-slaves-to-write", "0", BZS_INERT},
    {"mptcp", "no", BZS_INERT},
    {"no-appendfsync-on-rewrite", "no", BZS_INERT},
    {"oom-score-adj", "no", BZS_INERT},
    {"oom-score-adj-values", "0 200 800", BZS_INERT},
    {"prefetch-batch-max-size", "16", BZS_INERT},
    {"primaryauth", "", BZS_INERT},
    {"primaryuser", "", BZS_INERT},
    {"proc-title-template", "{title} {listen-addr} {server-mode}", BZS_INERT},
    {"propagation-error-behavior", "ignore", BZS_INERT},
    {"rdb-del-sync-files", "no", BZS_INERT},
    {"rdb-save-incremental-fsync", "yes", BZS_INERT},
    {"rdb-version-check", "strict", BZS_INERT},
    {"rdbchecksum", "yes", BZS_INERT},
    {"rdbcompression", "yes", BZS_INERT},
    {"rdma-bind", "", BZS_INERT},
    {"rdma-completion-vector", "-1", BZS_INERT},
    {"rdma-port", "0", BZS_INERT_REFUSED},
    {"rdma-rx-size", "1048576", BZS_INERT},
    {"repl-backlog-size", "1048576", BZS_INERT},
    {"repl-backlog-ttl", "3600", BZS_INERT},
    {"repl-disable-tcp-nodelay", "no", BZS_INERT},
    {"repl-diskless-load", "disabled", BZS_INERT},
    {"repl-diskless-sync", "yes", BZS_INERT},
    {"repl-diskless-sync-delay", "5", BZS_INERT},
    {"repl-diskless-sync-max-replicas", "0", BZS_INERT},
    {"repl-mptcp", "no", BZS_INERT},
    {"repl-ping-replica-period", "10", BZS_INERT},
    {"repl-ping-slave-period", "10", BZS_INERT},
    {"repl-timeout", "60", BZS_INERT},
    {"replica-announce-ip", "", BZS_INERT},
    {"replica-announce-port", "0", BZS_INERT},
    {"replica-announced", "yes", BZS_INERT},
    {"replica-full-sync-buffer-limit", "0", BZS_INERT},
    {"replica-ignore-disk-write-errors", "no", BZS_INERT},
    {"replica-ignore-maxmemory", "yes", BZS_INERT},
    {"replica-lazy-flush", "no", BZS_INERT},
    {"replica-priority", "100", BZS_INERT},
    {"replica-read-only", "yes", BZS_INERT},
    {"replica-serve-stale-data", "yes", BZS_INERT},
    {"replicaof", "", BZS_INERT_OF_CLUSTER},
    {"sanitize-dump-payload", "no", BZS_INERT},
    {"server-cpulist", "", BZS_INERT},
    {"server_cpulist", "", BZS_INERT},
    {"set-proc-title", "yes", BZS_INERT},
    {"shutdown-timeout", "10", BZS_INERT},
    {"slave-announce-ip", "", BZS_INERT},
    {"slave-announce-port", "0", BZS_INERT},
    {"slave-ignore-maxmemory", "yes", BZS_INERT},
    {"slave-lazy-flush", "no", BZS_INERT},
    {"slave-priority", "100", BZS_INERT},
    {"slave-read-only", "yes", BZS_INERT},
    {"slave-serve-stale-data", "yes", BZS_INERT},
    {"slaveof", "", BZS_INERT_OF_CLUSTER},
    {"slot-migration-max-failover-repl-bytes", "0", BZS_INERT},
    {"slowlog-entry-max-argc", "32", BZS_INERT},
    {"slowlog-entry-max-string-len", "128", BZS_INERT},
    {"socket-mark-id", "0", BZS_INERT},
    {"stream-idmp-duration", "100", BZS_INERT},
    {"stream-idmp-maxsize", "100", BZS_INERT},
    {"tcp-keepalive-probes", "3", BZS_INERT},
    {"tls-client-cert-file", "", BZS_INERT},
    {"tls-client-key-file", "", BZS_INERT},
    {"tls-client-key-file-pass", "", BZS_INERT},
    {"tls-cluster", "no", BZS_INERT_OF_CLUSTER},
    {"tls-dh-params-file", "", BZS_INERT},
    {"tls-replication", "no", BZS_INERT_OF_CLUSTER},
    {"unixsocketgroup", "", BZS_INERT_REFUSED},
    {"vset-force-single-threaded-execution", "no", BZS_INERT},
};

const size_t bzs_inert_count = sizeof(bzs_inert_settings) / sizeof(bzs_inert_settings[0]);

const struct bzs_inert *bzs_inert_find(const char *name) {
    for (size_t i = 0; i < bzs_inert_count; i++)
        if (strcasecmp(bzs_inert_settings[i].name, name) == 0)
            return &bzs_inert_settings[i];
    return NULL;
}

const char *bzs_inert_value(const struct bzs_inert *setting, bool is_member) {
    return is_member && strcmp(setting->name, "cluster-enabled") == 0 ? "yes" : setting->value;
}

/** True for the words with which Redis ends a replication. */
static bool is_no_one(const struct bzs_config_line *line) {
    return line->count == 3 && strcasecmp(line->words[1], "no") == 0 &&
           strcasecmp(line->words[2], "one") == 0;
}

bool bzs_inert_is_default(const struct bzs_inert *setting, const struct bzs_config_line *line) {
    const char *rest = setting->value;
    bool is_link = strcmp(setting->name, "replicaof") == 0 || strcmp(setting->name, "slaveof") == 0;
    if (is_link && is_no_one(line))
        return true;
    for (size_t i = 1; i < line->count; i++) {
        size_t size = strlen(line->words[i]);
        if (strncasecmp(rest, line->words[i], size) != 0)
            return false;
        rest += size;
        if (i + 1 < line->count && *rest++ != ' ')
            return false;
    }
    return *rest == '\0';
}
