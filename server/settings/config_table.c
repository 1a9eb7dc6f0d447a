#include "settings/config_table.h"

#include <strings.h>

#include <blitzdb/types.h>

#include "protocol/rdb/rdb_writer.h"

static const char *const yes_no[] = {"no", "yes", NULL};
static const char *const channel_names[] = {"resetchannels", "allchannels", NULL};
static const char *const auth_names[] = {"no", "yes", "optional", NULL};
static const char *const user_field_names[] = {"off", "CN", "URI", NULL};
/* There is no replica to wait for, and a leader always hands over, so now, safe and failover change nothing.
 */
static const char *const shutdown_names[] = {"default", "save", "nosave",   "now",
                                             "force",   "safe", "failover", NULL};
static const char *const debug_names[] = {"no", "yes", "local", NULL};
static const char *const fsync_names[] = {"always", "everysec", "no", NULL};
static const char *const reads_names[] = {"lease", "local", NULL};
static const char *const replicate_names[] = {"no", "yes", "reset", NULL};
static const char *const endpoint_names[] = {"ip", "hostname", "unknown-endpoint", NULL};
static const char *const level_names[] = {"debug", "verbose", "notice", "warning", NULL};
static const char *const format_names[] = {"text", "json", "legacy", NULL};
static const char *const facility_names[] = {"user",   "local0", "local1", "local2", "local3",
                                             "local4", "local5", "local6", "local7", NULL};
static const char *const supervised_names[] = {"no", "systemd", "upstart", "auto", NULL};
static const char *const eviction_names[] = {"noeviction",     "allkeys-lru",     "volatile-lru",
                                             "allkeys-random", "volatile-random", "volatile-ttl",
                                             "allkeys-lfu",    "volatile-lfu",    NULL};
const char *const bzs_compression_names[] = {"no", "lz4", "zstd", NULL};

#define AT(member) offsetof(struct bzs_config, member)
#define MEBIBYTE (1024 * 1024)

/* The rows are in the order of CONFIG GET *, and choices are in the order of their enum.
 * docs/site/reference_tables.py copies the rows to docs/settings.md and blitzdb.conf(5), by section. */
const struct bzs_setting bzs_settings[] = {
    /* Section: Network */
    {"bind", BZS_WORDS, AT(bind), 0, 0, NULL, "127.0.0.1", NULL, "ADDRESS...",
     "Addresses to listen on. `*` means all IPv4 and `::*` all IPv6 addresses. An address with a leading `-` "
     "is optional. An empty value turns TCP off.",
     BZS_FIXED},
    {"bind-source-addr", BZS_TEXT, AT(bind_source), 0, 0, NULL, NULL, NULL, "ADDRESS",
     "Source address for connections to other members of a Raft group.", BZS_FIXED},
    {"port", BZS_NUMBER, AT(port), 0, 65535, NULL, "6379", NULL, "PORT",
     "TCP port. 0 chooses a free port, which the server logs.", BZS_FIXED},
    /* Section: TLS */
    {"tls-port", BZS_NUMBER, AT(tls.port), 0, 65535, NULL, "0", NULL, "PORT",
     "TCP port for TLS. 0 turns TLS off. With a TLS port, `port 0` opens no plain port.", BZS_FIXED},
    {"tls-cert-file", BZS_TEXT, AT(tls.cert_file), 0, 0, NULL, NULL, NULL, "PATH",
     "The server's certificate and its chain, in PEM or DER.", BZS_RELOADS},
    {"tls-key-file", BZS_TEXT, AT(tls.key_file), 0, 0, NULL, NULL, NULL, "PATH",
     "The server's private key, in PEM or DER.", BZS_RELOADS},
    {"tls-key-file-pass", BZS_TEXT, AT(tls.key_password), 0, 0, NULL, NULL, NULL, "PASSWORD",
     "Password of an encrypted private key.", BZS_FIXED},
    {"tls-ca-cert-file", BZS_TEXT, AT(tls.ca_file), 0, 0, NULL, NULL, NULL, "PATH",
     "CA certificates for verifying clients, in PEM or DER.", BZS_RELOADS},
    {"tls-ca-cert-dir", BZS_TEXT, AT(tls.ca_folder), 0, 0, NULL, NULL, NULL, "DIRECTORY",
     "Directory of CA certificates in PEM.", BZS_RELOADS},
    {"tls-auth-clients", BZS_CHOICE, AT(tls.auth_clients), 0, 0, auth_names, "yes", NULL, "yes|no|optional",
     "Whether clients must present a certificate.", BZS_CHANGES},
    {"tls-auth-clients-user", BZS_CHOICE, AT(tls.user_field), 0, 0, user_field_names, "off", NULL,
     "off|CN|URI", "Field of a client certificate that holds the ACL user name.", BZS_CHANGES},
    {"tls-auto-reload-interval", BZS_NUMBER, AT(tls.reload_interval_s), 0, INT32_MAX, NULL, "0", NULL,
     "SECONDS", "How often to check the certificate and key files for changes. 0 turns the check off.",
     BZS_CHANGES},
    {"tls-protocols", BZS_WORDS, AT(tls.protocols), 0, 0, NULL, NULL, NULL, "VERSION...",
     "Allowed TLS versions. (default: TLSv1.2 TLSv1.3)", BZS_CHANGES},
    {"tls-ciphers", BZS_TEXT, AT(tls.ciphers), 0, 0, NULL, NULL, NULL, "LIST",
     "Allowed TLS 1.2 ciphers, in OpenSSL's syntax.", BZS_CHANGES},
    {"tls-ciphersuites", BZS_TEXT, AT(tls.ciphersuites), 0, 0, NULL, NULL, NULL, "LIST",
     "Allowed TLS 1.3 cipher suites, separated by colons.", BZS_CHANGES},
    {"tls-prefer-server-ciphers", BZS_CHOICE, AT(tls.prefers_own_ciphers), 0, 0, yes_no, "no", NULL, "yes|no",
     "Use the server's order of ciphers instead of the client's.", BZS_CHANGES},
    {"tls-session-caching", BZS_CHOICE, AT(tls.caches_sessions), 0, 0, yes_no, "yes", NULL, "yes|no",
     "Let clients resume a session without a full handshake.", BZS_CHANGES},
    {"tls-session-cache-size", BZS_NUMBER, AT(tls.cache_size), 0, INT32_MAX, NULL, "20480", NULL, "NUMBER",
     "Sessions cached for clients that do not use tickets. 0 means the maximum, 1048576.", BZS_CHANGES},
    {"tls-session-cache-timeout", BZS_NUMBER, AT(tls.cache_timeout_s), 0, INT32_MAX, NULL, "300", NULL,
     "SECONDS", "How long a session can be resumed, up to one week.", BZS_CHANGES},
    /* Section: Network */
    {"unixsocket", BZS_TEXT, AT(unixsocket), 0, 0, NULL, NULL, NULL, "PATH",
     "Unix socket to listen on in addition to TCP.", BZS_FIXED},
    {"unixsocketperm", BZS_OCTAL, AT(unixsocket_mode), 0, 0777, NULL, "0", NULL, "MODE",
     "Octal permissions of the Unix socket, such as 770. The value 0 means 755.", BZS_FIXED},
    {"tcp-backlog", BZS_NUMBER, AT(tcp_backlog), 1, 65535, NULL, "511", NULL, "NUMBER",
     "Length of the queue of connections that wait to be accepted, up to 65535.", BZS_FIXED},
    {"tcp-keepalive", BZS_NUMBER, AT(tcp_keepalive), 0, INT32_MAX, NULL, "300", NULL, "SECONDS",
     "Idle time before TCP keepalive probes, up to 32767. The value 0 turns them off. A change affects only "
     "new "
     "connections.",
     BZS_CHANGES},
    {"io-uring", BZS_CHOICE, AT(uses_uring), 0, 0, yes_no, "yes", NULL, "yes|no",
     "Use io_uring to serve many sockets with one system call. It needs Linux 5.18 and a build with "
     "liburing, and is otherwise ignored.",
     BZS_FIXED},
    /* Section: Clients */
    {"timeout", BZS_NUMBER, AT(timeout_s), 0, INT32_MAX, NULL, "0", NULL, "SECONDS",
     "Idle time after which a client is disconnected. 0 means never.", BZS_CHANGES},
    {"maxclients", BZS_NUMBER, AT(clients_max), 1, 1000000, NULL, "10000", NULL, "NUMBER",
     "Maximum number of connections, up to 1000000.", BZS_CHANGES},
    {"threads", BZS_NUMBER, AT(threads), 0, BZS_THREADS_MAX, NULL, "0", NULL, "NUMBER",
     "Number of threads that run commands, up to 256. The value 0 means one for each CPU that affinity and "
     "container limits allow, and lets one thread serve a light load.",
     BZS_FIXED},
    {"databases", BZS_NUMBER, AT(databases), 1, BLITZDB_KEYSPACES_MAX, NULL, "16", NULL, "NUMBER",
     "Number of databases, up to 1024. Use the same number on all members of a group. A single server does "
     "not start if a higher database has keys. Each database that was used takes up to 90 KB outside "
     "`maxmemory`.",
     BZS_FIXED},
    {"proto-max-bulk-len", BZS_SIZE, AT(bulk_size_max), MEBIBYTE, 512 * MEBIBYTE, NULL, "512mb",
     "must be between 1mb and 512mb, the largest value of the database", "SIZE",
     "Maximum size of one argument, from 1mb to 512mb.", BZS_CHANGES},
    {"client-query-buffer-limit", BZS_SIZE, AT(query_buffer_max), MEBIBYTE, INT64_MAX, NULL, "1gb", NULL,
     "SIZE", "A client whose unprocessed commands exceed this size is disconnected. The minimum is 1mb.",
     BZS_CHANGES},
    {"client-output-buffer-limit", BZS_LIMITS, AT(output_limits), 0, 0, NULL,
     "normal 0 0 0 replica 256mb 64mb 60 pubsub 32mb 8mb 60", NULL, "CLASS HARD SOFT SECONDS",
     "A client is disconnected if its unread replies exceed HARD, or exceed SOFT for SECONDS. CLASS is "
     "normal, replica or pubsub. 0 means no limit.",
     BZS_CHANGES},
    /* Section: Security */
    {"requirepass", BZS_SECRET, AT(has_password), 0, 0, NULL, NULL, NULL, "PASSWORD",
     "Password that clients must send with AUTH or HELLO. The server keeps only a salted hash.", BZS_CHANGES},
    {"requirepass-hash", BZS_SECRET_HASH, AT(has_password), 0, 0, NULL, NULL, NULL, "SALT:HASH",
     "The password in hashed form, as CONFIG REWRITE saves it.", BZS_FIXED},
    {"aclfile", BZS_TEXT, AT(aclfile), 0, 0, NULL, NULL, NULL, "PATH",
     "File that defines the ACL users, for ACL LOAD and ACL SAVE.", BZS_FIXED},
    {"acl-pubsub-default", BZS_CHOICE, AT(opens_channels), 0, 0, channel_names, "resetchannels", NULL, "RULE",
     "Pub/sub permission of a new user or selector: resetchannels or allchannels.", BZS_CHANGES},
    {"acllog-max-len", BZS_NUMBER, AT(denials_max), 0, INT64_MAX, NULL, "128", NULL, "NUMBER",
     "Number of entries that ACL LOG keeps.", BZS_CHANGES},
    {"login-timeout", BZS_NUMBER, AT(login_timeout_s), 1, INT32_MAX, NULL, "10", NULL, "SECONDS",
     "Time within which a client must log in, if a password is required.", BZS_CHANGES},
    {"protected-mode", BZS_CHOICE, AT(protected_mode), 0, 0, yes_no, "yes", NULL, "yes|no",
     "Accept only local connections while no password is set.", BZS_CHANGES},
    /* Section: Persistence */
    {"dir", BZS_TEXT, AT(dir), 0, 0, NULL, NULL, NULL, "DIRECTORY",
     "Data directory. Without it, the data is kept only in memory. An empty value is refused.",
     BZS_PROTECTED},
    {"appendonly", BZS_CHOICE, AT(appendonly), 0, 0, yes_no, NULL, NULL, "yes|no",
     "Record every write in the write-ahead log (WAL). With no, only snapshots reach the disk. (default: yes "
     "if dir is set)",
     BZS_FIXED},
    {"appendfsync", BZS_CHOICE, AT(appendfsync), 0, 0, fsync_names, "everysec", NULL, "MODE",
     "When to sync the WAL: always (before each reply), everysec or no. The mode always is refused without a "
     "WAL.",
     BZS_CHANGES},
    {"save", BZS_SAVE, AT(save_points), 1, INT32_MAX, NULL, NULL, NULL, "SECONDS CHANGES...",
     "Write a snapshot after SECONDS if there were at least CHANGES changes. An empty value turns this off. "
     "(default: none with a WAL, otherwise 3600 1 300 100 60 10000)",
     BZS_CHANGES},
    {"history-seconds", BZS_NUMBER, AT(history_s), 0, INT32_MAX, NULL, "0", NULL, "SECONDS",
     "Keep old snapshots and logs so that point-in-time recovery reaches this far back. It needs a WAL.",
     BZS_CHANGES},
    {"history-size", BZS_SIZE, AT(history_bytes), 0, INT64_MAX, NULL, "0", NULL, "SIZE",
     "Keep old snapshots and logs up to this size. If both history settings are 0, nothing is kept; "
     "otherwise 0 "
     "means no limit.",
     BZS_CHANGES},
    {"stop-writes-on-bgsave-error", BZS_CHOICE, AT(stops_writes), 0, 0, yes_no, "yes", NULL, "yes|no",
     "Refuse writes while snapshots fail. This applies only with `save` points and without a WAL.",
     BZS_CHANGES},
    {"backup-max-memory", BZS_SIZE, AT(backup_memory_max), 0, INT64_MAX, NULL, "0", NULL, "SIZE",
     "Memory outside `maxmemory` in which one backup may keep the old versions of changed keys. Beyond it, "
     "the backup fails. 0 means 64mb plus half the size of the data.",
     BZS_CHANGES},
    {"backup-timeout", BZS_NUMBER, AT(backup_timeout_s), 1, INT32_MAX, NULL, "60", NULL, "SECONDS",
     "Time after which a backup fails if its client does not read.", BZS_CHANGES},
    {"shutdown-on-sigterm", BZS_SHUTDOWN, AT(on_sigterm), 0, 0, shutdown_names, "default", NULL, "OPTION...",
     "SHUTDOWN options that SIGTERM uses: save (needs `dir`), nosave, now or force. Valkey's safe and "
     "failover are also accepted.",
     BZS_CHANGES},
    {"shutdown-on-sigint", BZS_SHUTDOWN, AT(on_sigint), 0, 0, shutdown_names, "default", NULL, "OPTION...",
     "SHUTDOWN options that SIGINT uses.", BZS_CHANGES},
    /* Section: Replication */
    {"group", BZS_WORDS, AT(group.members), 0, 0, NULL, NULL, NULL, "ADDRESS,...",
     "Addresses of up to 9 founding members of a Raft group, including this server. The group forms once all "
     "of them are running. One of them may start on the `dir` of a single server, whose data the group "
     "keeps.",
     BZS_FIXED},
    {"group-address", BZS_TEXT, AT(group.address), 0, 0, NULL, NULL, NULL, "HOST:PORT",
     "Address at which members, and by default clients, reach this server. Setting it makes the server a "
     "member. It must match `bind` and `port`, unless it names both ports, which "
     "allows port forwarding.",
     BZS_FIXED},
    {"group-port", BZS_NUMBER, AT(group.port), 0, 65535, NULL, "0", NULL, "PORT",
     "TCP port for the other members. 0 means the GROUP-PORT in `group-address`, or else the client port "
     "plus 10000.",
     BZS_FIXED},
    {"group-join", BZS_WORDS, AT(group.join), 0, 0, NULL, NULL, NULL, "ADDRESS,...",
     "Members of an existing group that this server asks to join. Without this setting or `group`, a member "
     "waits to be added.",
     BZS_FIXED},
    {"group-replica", BZS_CHOICE, AT(group.is_replica), 0, 0, yes_no, "no", NULL, "yes|no",
     "Join as a read replica, which never votes or leads.", BZS_FIXED},
    {"group-secret", BZS_TEXT, AT(group.secret), 0, 0, NULL, NULL, NULL, "SECRET",
     "Secret of at least 16 random characters with which members authenticate each other. It is required if "
     "clients must log in, and beyond loopback without `group-tls`.",
     BZS_FIXED},
    {"group-tls", BZS_CHOICE, AT(group.speaks_tls), 0, 0, yes_no, "no", NULL, "yes|no",
     "Use TLS between members, which then verify each other's certificates.", BZS_FIXED},
    {"group-forward", BZS_CHOICE, AT(group.forwards), 0, 0, yes_no, "no", NULL, "yes|no",
     "Whether a follower passes the commands of ordinary clients to the leader, instead of replying MOVED. "
     "It "
     "has no effect on a single server.",
     BZS_FIXED},
    {"group-election-timeout", BZS_NUMBER, AT(group.election_ms), 50, 60000, NULL, "500", NULL,
     "MILLISECONDS",
     "Time without a message from the leader before an election starts. Use the same value on all members.",
     BZS_FIXED},
    {"group-reads", BZS_CHOICE, AT(group.reads_locally), 0, 0, reads_names, "lease", NULL, "lease|local",
     "With lease, a leader serves reads only while its lease is valid. With local, an isolated leader may "
     "return stale data.",
     BZS_FIXED},
    {"group-max-lag", BZS_NUMBER, AT(group.lag_max_ms), 1, INT32_MAX, NULL, "2000", NULL, "MILLISECONDS",
     "How far a follower may lag and still serve reads after READONLY.", BZS_FIXED},
    {"group-replicate-users-and-scripts", BZS_CHOICE, AT(group.replicates_users), 0, 0, replicate_names, "no",
     NULL, "yes|no|reset",
     "Keep one set of ACL users and cached scripts for the whole group. With reset, this member uses the "
     "users "
     "of its own files, and replaces the group's users by them when it becomes the leader.",
     BZS_FIXED},
    {"group-journal-size", BZS_SIZE, AT(group.journal_bytes), 1024, INT64_MAX, NULL, "256mb", NULL, "SIZE",
     "Size of the Raft log at which a member writes a snapshot.", BZS_FIXED},
    {"group-recover", BZS_CHOICE, AT(group.recovers), 0, 0, yes_no, "no", NULL, "yes|no",
     "Turn this member into a group of one, and exit. Use it only on the command line, after a majority is "
     "permanently lost. Writes that had not reached this member are lost.",
     BZS_FIXED},
    {"cluster-announce-ip", BZS_TEXT, AT(announce.ip), 0, 0, NULL, NULL, NULL, "ADDRESS",
     "Address that clients are sent to. (default: the host of `group-address`)", BZS_CHANGES},
    {"cluster-announce-hostname", BZS_TEXT, AT(announce.hostname), 0, 0, NULL, NULL, NULL, "NAME",
     "Host name that clients are told.", BZS_CHANGES},
    {"cluster-announce-port", BZS_NUMBER, AT(announce.port), 0, 65535, NULL, "0", NULL, "PORT",
     "Port that plain clients are sent to. 0 means the member's own.", BZS_CHANGES},
    {"cluster-announce-tls-port", BZS_NUMBER, AT(announce.tls_port), 0, 65535, NULL, "0", NULL, "PORT",
     "Port that TLS clients are sent to. 0 means the member's own.", BZS_CHANGES},
    {"cluster-preferred-endpoint-type", BZS_CHOICE, AT(announce.endpoint_type), 0, 0, endpoint_names, "ip",
     NULL, "TYPE",
     "How this member names others to clients: ip, hostname, or unknown-endpoint for only a port.",
     BZS_CHANGES},
    {"sentinel-master-name", BZS_TEXT, AT(sentinel.master_name), 0, 0, NULL, "mymaster", NULL, "NAME",
     "Name under which Sentinel clients ask for the leader. Use the same name on all members.", BZS_FIXED},
    {"sentinel-port", BZS_NUMBER, AT(sentinel.port), 0, 65535, NULL, "0", NULL, "PORT",
     "TCP port that serves only Sentinel clients, usually 26379. It uses TLS if the server has no plain "
     "port. "
     "0 turns it off.",
     BZS_FIXED},
    {"sentinel-auth", BZS_CHOICE, AT(sentinel.needs_login), 0, 0, yes_no, "yes", NULL, "yes|no",
     "With no, clients of `sentinel-port` learn the members' addresses without logging in.", BZS_FIXED},
    {"sentinel-user", BZS_TEXT, AT(sentinel.user), 0, 0, NULL, NULL, NULL, "NAME",
     "ACL user that replaces `default` in logins on `sentinel-port`, which gives that port its own password.",
     BZS_FIXED},
    /* Section: Memory and keys */
    {"maxmemory", BZS_SIZE, AT(memory_limit), 0, INT64_MAX, NULL, "0", NULL, "SIZE",
     "Memory limit for the data. 0 means no limit.", BZS_CHANGES},
    {"maxmemory-policy", BZS_CHOICE, AT(eviction), 0, 0, eviction_names, "noeviction", NULL, "POLICY",
     "What to evict at the limit: noeviction, allkeys-lru, allkeys-lfu, allkeys-random, volatile-lru, "
     "volatile-lfu, volatile-random or volatile-ttl.",
     BZS_CHANGES},
    {"value-compression", BZS_CHOICE, AT(compression), 0, 0, bzs_compression_names, "no", NULL, "no|lz4|zstd",
     "Compress strings and JSON documents in memory.", BZS_CHANGES},
    {"ordered-databases", BZS_NUMBER_SET, AT(ordered_databases), 0, 15, NULL, NULL, NULL, "NUMBERS",
     "Databases from 0 to 15 that keep their keys sorted for SCAN and KEYS, such as 0,3.", BZS_CHANGES},
    {"notify-keyspace-events", BZS_EVENTS, AT(notify_events), 0, 0, NULL, NULL, NULL, "LETTERS",
     "Keyspace notifications to publish, as letters from `KEg$lshzxetdmnA`.", BZS_CHANGES},
    {"tracking-table-max-keys", BZS_NUMBER, AT(tracking_keys_max), 0, INT64_MAX, NULL, "1000000", NULL,
     "NUMBER", "Maximum number of keys that CLIENT TRACKING remembers. 0 means no limit.", BZS_CHANGES},
    /* Section: Data types */
    {"hash-max-listpack-entries", BZS_NUMBER, AT(hash_packed.length_max), 0, INT64_MAX, NULL, "512", NULL,
     "NUMBER", "Maximum number of fields in a listpack hash, which keeps insertion order.", BZS_CHANGES},
    {"hash-max-listpack-value", BZS_SIZE, AT(hash_packed.size_max), 0, INT64_MAX, NULL, "64", NULL, "SIZE",
     "Maximum size of a field or value in a listpack hash.", BZS_CHANGES},
    {"set-max-intset-entries", BZS_NUMBER, AT(intset_length_max), 0, INT64_MAX, NULL, "512", NULL, "NUMBER",
     "Maximum number of integers in an intset, which is returned in ascending order.", BZS_CHANGES},
    {"set-max-listpack-entries", BZS_NUMBER, AT(set_packed.length_max), 0, INT64_MAX, NULL, "128", NULL,
     "NUMBER", "Maximum number of members in a listpack set, which keeps insertion order.", BZS_CHANGES},
    {"set-max-listpack-value", BZS_SIZE, AT(set_packed.size_max), 0, INT64_MAX, NULL, "64", NULL, "SIZE",
     "Maximum size of a member in a listpack set.", BZS_CHANGES},
    {"zset-max-listpack-entries", BZS_NUMBER, AT(sorted_set_packed.length_max), 0, INT64_MAX, NULL, "128",
     NULL, "NUMBER", "Maximum number of members in a sorted set that is reported as a listpack.",
     BZS_CHANGES},
    {"zset-max-listpack-value", BZS_SIZE, AT(sorted_set_packed.size_max), 0, INT64_MAX, NULL, "64", NULL,
     "SIZE", "Maximum size of a member in a sorted set that is reported as a listpack.", BZS_CHANGES},
    {"list-max-listpack-size", BZS_NUMBER, AT(list_packed_max), INT32_MIN, INT32_MAX, NULL, "-2", NULL,
     "NUMBER",
     "Maximum length of a list that is reported as a listpack. The values -1 to -5 mean 4 to 64 KiB.",
     BZS_CHANGES},
    {"list-compress-depth", BZS_NUMBER, AT(list_compress_depth), 0, INT32_MAX, NULL, "0", NULL, "NUMBER",
     "Accepted for compatibility. Lists are never compressed.", BZS_CHANGES},
    {"hll-sparse-max-bytes", BZS_SIZE, AT(hll_sparse_size_max), 0, INT64_MAX, NULL, "3000", NULL, "SIZE",
     "Maximum size of a sparse HyperLogLog.", BZS_CHANGES},
    {"stream-node-max-entries", BZS_NUMBER, AT(stream_step), 0, INT64_MAX, NULL, "100", NULL, "NUMBER",
     "Maximum number of entries in one step of approximate (`~`) trimming. 0 means no limit, or 100 if "
     "`stream-node-max-bytes` is also 0.",
     BZS_CHANGES},
    {"stream-node-max-bytes", BZS_SIZE, AT(stream_step_bytes), 0, INT64_MAX, NULL, "4096", NULL, "SIZE",
     "Maximum size of one step of approximate trimming. 0 means no limit.", BZS_CHANGES},
    {"dump-for-valkey", BZS_CHOICE, AT(dumps_for_valkey), 0, 0, yes_no, "no", NULL, "yes|no",
     "Make DUMP encode hashes with expiring fields for Valkey 9 instead of Redis 7.4. Neither reads the "
     "other's format.",
     BZS_CHANGES},
    {"dump-stream-version", BZS_NUMBER, AT(dump_stream_version), 9, 14, NULL, "14", NULL, "NUMBER",
     "Highest RDB version that DUMP uses for a stream: 9 for Redis 6, 10 for Redis 7.0, or 11 for Redis 7.2 "
     "to 8.6.",
     BZS_CHANGES},
    {"sync-rdb-target", BZS_CHOICE, AT(sync_rdb_target), 0, 0, bzs_rdb_target_names, "auto", NULL, "TARGET",
     "The server for which `redis-cli --rdb` gets its file: redis-6.2, redis-7.0, redis-7.2, redis-7.4, "
     "redis-8.8 or valkey-9. With auto, each key has the oldest encoding that holds it.",
     BZS_CHANGES},
    /* Section: Scripts and search */
    {"enable-scripts", BZS_CHOICE, AT(runs_scripts), 0, 0, yes_no, "yes", NULL, "yes|no",
     "Allow Lua scripts and functions.", BZS_FIXED},
    {"busy-reply-threshold", BZS_NUMBER, AT(script_time_limit_ms), 0, INT64_MAX, NULL, "5000", NULL,
     "MILLISECONDS",
     "How long a script can run before the writers that wait for it get a BUSY error. Above 6000, it also "
     "extends how long a retried script can hold its locks.",
     BZS_CHANGES},
    {"script-memory-limit", BZS_SIZE, AT(script_memory_max), MEBIBYTE, INT64_MAX / 4, NULL, "256mb", NULL,
     "SIZE", "Memory limit for one running script.", BZS_CHANGES},
    {"script-cache-size", BZS_SIZE, AT(script_cache_max), 1024, INT64_MAX, NULL, "32mb", NULL, "SIZE",
     "Total size of the scripts that are cached for EVALSHA.", BZS_CHANGES},
    {"search-timeout", BZS_NUMBER, AT(search_timeout_ms), 0, UINT32_MAX, NULL, "5000", NULL, "MILLISECONDS",
     "Time after which a query fails, regardless of its TIMEOUT option. 0 means no limit.", BZS_CHANGES},
    {"search-reply-limit", BZS_SIZE, AT(search_reply_max), 1024, 512 * MEBIBYTE, NULL, "64mb", NULL, "SIZE",
     "Maximum size of the reply to a query.", BZS_CHANGES},
    {"search-memory-limit", BZS_SIZE, AT(search_memory_max), 1024, INT64_MAX, NULL, "256mb", NULL, "SIZE",
     "Memory that one query may use for grouping and sorting.", BZS_CHANGES},
    {"search-default-dialect", BZS_NUMBER, AT(search_dialect), 1, 4, NULL, "1", NULL, "NUMBER",
     "Dialect of a query that has no DIALECT option, from 1 to 4.", BZS_CHANGES},
    {"search-exact-vectors", BZS_CHOICE, AT(search_is_exact), 0, 0, yes_no, "no", NULL, "yes|no",
     "Search HNSW vector fields exactly, which is slower.", BZS_CHANGES},
    /* Section: Monitoring */
    {"slowlog-log-slower-than", BZS_NUMBER, AT(slowlog_us), -1, INT64_MAX, NULL, "10000", NULL,
     "MICROSECONDS", "SLOWLOG records commands that take longer than this. -1 turns it off.", BZS_CHANGES},
    {"slowlog-max-len", BZS_NUMBER, AT(slowlog_max), 0, INT64_MAX, NULL, "128", NULL, "NUMBER",
     "Number of entries that SLOWLOG keeps.", BZS_CHANGES},
    {"latency-monitor-threshold", BZS_NUMBER, AT(latency_threshold_ms), 0, INT64_MAX, NULL, "0", NULL,
     "MILLISECONDS", "LATENCY records events that take longer than this. 0 turns it off.", BZS_CHANGES},
    {"latency-tracking", BZS_CHOICE, AT(latency_tracking), 0, 0, yes_no, "yes", NULL, "yes|no",
     "Measure the latency of each command for INFO latencystats.", BZS_CHANGES},
    {"latency-tracking-info-percentiles", BZS_PERCENTILES, 0, 0, 0, NULL, "50 99 99.9", NULL, "PERCENTAGE...",
     "Up to 16 percentiles that INFO latencystats reports.", BZS_CHANGES},
    /* Section: Clients */
    {"reported-version", BZS_TEXT, AT(reported_version), 0, 0, NULL, "7.4.0", NULL, "VERSION",
     "Redis version that HELLO and INFO report. Clients use it to choose their commands.", BZS_FIXED},
    /* Section: Security */
    {"enable-debug-command", BZS_CHOICE, AT(debug_command), 0, 0, debug_names, "no", NULL, "no|yes|local",
     "Allow DEBUG SLEEP. With local, only local connections may use it.", BZS_FIXED},
    /* Section: Monitoring */
    {"http-port", BZS_NUMBER, AT(http_port), 0, 65535, NULL, "0", NULL, "PORT",
     "HTTP port for /metrics, /healthz, /readyz and /leaderz. 0 turns HTTP off.", BZS_FIXED},
    {"http-bind", BZS_TEXT, AT(http_bind), 0, 0, NULL, "127.0.0.1", NULL, "ADDRESS",
     "The one numeric address on which the HTTP port listens.", BZS_FIXED},
    {"http-console", BZS_CHOICE, AT(http_console), 0, 0, yes_no, "no", NULL, "yes|no",
     "Serve the web console on the HTTP port. It gives access to the data without encryption.", BZS_FIXED},
    /* Section: Server log and process */
    {"loglevel", BZS_CHOICE, AT(log_level), 0, 0, level_names, "notice", NULL, "LEVEL",
     "Lowest level that is logged: debug, verbose, notice or warning.", BZS_CHANGES},
    {"logfile", BZS_TEXT, AT(logfile), 0, 0, NULL, NULL, NULL, "PATH",
     "File for the server log. It is created with mode 600 and reopened on SIGHUP. (default: standard "
     "output)",
     BZS_FIXED},
    {"log-format", BZS_CHOICE, AT(log_format), 0, 0, format_names, "text", NULL, "FORMAT",
     "Format of the server log: text, or json for one object on each line. Valkey's legacy means text.",
     BZS_FIXED},
    {"syslog-enabled", BZS_CHOICE, AT(syslog_enabled), 0, 0, yes_no, "no", NULL, "yes|no",
     "Also send the server log to syslog.", BZS_FIXED},
    {"syslog-ident", BZS_TEXT, AT(syslog_ident), 0, 0, NULL, "blitzdb", NULL, "NAME",
     "Program name in syslog.", BZS_FIXED},
    {"syslog-facility", BZS_CHOICE, AT(syslog_facility), 0, 0, facility_names, "local0", NULL, "FACILITY",
     "Syslog facility: user, or local0 to local7.", BZS_FIXED},
    {"supervised", BZS_CHOICE, AT(supervised), 0, 0, supervised_names, "auto", NULL, "MANAGER",
     "Accepts no, systemd, upstart or auto, and has no effect. The server always notifies a service manager "
     "that sets NOTIFY_SOCKET.",
     BZS_FIXED},
    {"pidfile", BZS_TEXT, AT(pidfile), 0, 0, NULL, NULL, NULL, "PATH",
     "File to which the server writes its process ID.", BZS_FIXED},
    {"daemonize", BZS_CHOICE, AT(daemonize), 0, 0, yes_no, "no", NULL, "yes|no",
     "Move to the background once the server is ready.", BZS_FIXED},
};

const size_t bzs_setting_count = sizeof(bzs_settings) / sizeof(bzs_settings[0]);

_Static_assert(sizeof(bzs_settings) / sizeof(bzs_settings[0]) <= BZS_CONFIG_OWN_MAX, "there is room for all");

const struct bzs_synonym bzs_synonyms[] = {
    {"commandlog-execution-slower-than", "slowlog-log-slower-than"},
    {"commandlog-slow-execution-max-len", "slowlog-max-len"},
    {"lua-time-limit", "busy-reply-threshold"},
    {"hash-max-ziplist-entries", "hash-max-listpack-entries"},
    {"hash-max-ziplist-value", "hash-max-listpack-value"},
    {"zset-max-ziplist-entries", "zset-max-listpack-entries"},
    {"zset-max-ziplist-value", "zset-max-listpack-value"},
    {"list-max-ziplist-size", "list-max-listpack-size"},
};

const size_t bzs_synonym_count = sizeof(bzs_synonyms) / sizeof(bzs_synonyms[0]);

/** Compares a name of the tables, which is in lower case, with another. Most differ within two letters. */
static bool is_named(const char *own, const char *name) {
    return own[0] == bzs_lower(name[0]) && own[1] == bzs_lower(name[1]) && strcasecmp(own, name) == 0;
}

const struct bzs_setting *bzs_setting_find(const char *name) {
    for (size_t i = 0; i < bzs_synonym_count; i++)
        if (is_named(bzs_synonyms[i].other, name))
            name = bzs_synonyms[i].own;
    for (size_t i = 0; i < bzs_setting_count; i++)
        if (is_named(bzs_settings[i].name, name))
            return &bzs_settings[i];
    return NULL;
}
