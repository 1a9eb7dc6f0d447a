/**
 * @file
 * @brief Settings of the server: defaults, redis.conf files, environment, command line, and their change at
 *        run time.
 *
 *     config_table.c    every setting once: name, kind, limits, meaning
 *     config_value.c    text to value and back, by kind
 *     config_list.c     the same for settings with a list of values
 *     config_inert.c    settings of Redis that mean nothing here
 *     config_inert_rules.c  the values of those that are refused, because ignoring them would do harm
 *     config_text.c     splits a line into words
 *     config_read.c     reads files, and what they include
 *     config_check.c    what only the machine can tell, for --check-config
 *     config_spelling.c finds the setting that a misspelt name stands for
 *     config_environment.c  the BLITZDB_ variables
 *     config_options.c  the command line
 *     config_paths.c    relative paths, which may be inside `dir`
 *     config_source.c   file, environment and command line, in their order
 *     config_group.c    what a member of a group needs
 *     config_embedded.c the text of a program that serves its own database
 *     config_change.c   CONFIG SET: several at once, all or none
 *     config_rewrite.c  CONFIG REWRITE: the file again, with the values in force
 *
 * The file dialect is that of redis.conf: one `key value` per line, `#` comments, words quoted as in words.h,
 * sizes such as 64mb. What is unknown or out of range stops the start, and what Redis knows and this server
 * has no use for is named in the log: there is no setting that is silently ignored.
 *
 * Threads: one thread fills the configuration. From then on numbers are atomic, and read without a lock
 * wherever they are needed; save points, percentiles and password are guarded by `mutex`; the texts are
 * constant, but for those in `tls` and `announce`.
 */
#ifndef BLITZDB_SERVER_CONFIG_H
#define BLITZDB_SERVER_CONFIG_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "settings/member_address.h"
#include "settings/password.h"

/** Most pairs in `save`. */
#define BZS_SAVE_POINTS_MAX 16

/** Most percentages in `latency-tracking-info-percentiles`. */
#define BZS_PERCENTILES_MAX 16

/** Most `threads`, and so most loops; a multiple of 64. */
#define BZS_THREADS_MAX 256

/**
 * The largest `tcp-keepalive` in seconds that Linux accepts. It ignores a larger value and probes after two
 * hours.
 */
#define BZS_KEEPALIVE_MAX 32767

/** Room for any value as text. */
#define BZS_CONFIG_VALUE_SIZE 4200

/** Room for the names of all settings of Redis that are accepted without effect. */
#define BZS_CONFIG_INERT_MAX 256

/** The capacity for settings in the table. */
#define BZS_CONFIG_OWN_MAX 128

/** When a write is answered; values of `appendfsync`. */
enum bzs_appendfsync { BZS_APPENDFSYNC_ALWAYS = 0, BZS_APPENDFSYNC_EVERYSEC = 1, BZS_APPENDFSYNC_NO = 2 };

/** Who may use DEBUG; values of `enable-debug-command`. */
enum bzs_debug_command { BZS_DEBUG_NO = 0, BZS_DEBUG_YES = 1, BZS_DEBUG_LOCAL = 2 };

/** The words of `shutdown-on-sigterm` and `shutdown-on-sigint` that have an effect, as bits. */
enum bzs_shutdown_flags {
    BZS_SHUTDOWN_SAVE = 1 << 1,
    BZS_SHUTDOWN_NOSAVE = 1 << 2,
    BZS_SHUTDOWN_FORCE = 1 << 4
};

/** Forms of a message; values of `log-format`. */
enum bzs_log_format { BZS_LOG_TEXT = 0, BZS_LOG_JSON = 1, BZS_LOG_LEGACY = 2 /**< Valkey's name for text */ };

/** Kinds of clients in `client-output-buffer-limit`. */
enum bzs_output_class { BZS_OUTPUT_NORMAL = 0, BZS_OUTPUT_REPLICA, BZS_OUTPUT_PUBSUB, BZS_OUTPUT_CLASSES };

/** Snapshot after so many seconds if there were at least so many changes. */
struct bzs_save_point {
    int64_t seconds;
    int64_t changes;
};

/** Output that may wait for a client of one kind, in bytes; 0: any amount. */
struct bzs_output_limit {
    _Atomic int64_t hard;    /**< the client is dropped at once */
    _Atomic int64_t soft;    /**< it is dropped after ... */
    _Atomic int64_t seconds; /**< ... so long above it */
};

/** The limits up to which Redis would keep a collection in one listpack. */
struct bzs_packed_limit {
    _Atomic int64_t length_max; /**< elements */
    _Atomic int64_t size_max;   /**< the size of each element in bytes */
};

/** Whether clients have to show a certificate; values of `tls-auth-clients`. */
enum bzs_auth_clients { BZS_AUTH_CLIENTS_NO = 0, BZS_AUTH_CLIENTS_YES = 1, BZS_AUTH_CLIENTS_OPTIONAL = 2 };

/** The field of a client's certificate that names its user; values of `tls-auth-clients-user`. */
enum bzs_user_field { BZS_USER_FIELD_OFF = 0, BZS_USER_FIELD_CN = 1, BZS_USER_FIELD_URI = 2 };

/** The settings `tls-*`. A reader of the texts must hold `mutex` or otherwise exclude CONFIG SET. */
struct bzs_tls_settings {
    _Atomic int64_t port; /**< 0: no TLS */
    _Atomic int64_t auth_clients, prefers_own_ciphers, caches_sessions, cache_size, cache_timeout_s;
    _Atomic int64_t user_field;        /**< ::bzs_user_field */
    _Atomic int64_t reload_interval_s; /**< 0: the files are not checked for changes */
    char *cert_file, *key_file, *key_password, *ca_file, *ca_folder, *protocols, *ciphers, *ciphersuites;
    bool owns_process; /**< not a setting; true in blitzdb-server, see transport/tls/signer.h */
    /** main() copies `group-tls` here. The certificate must then also be usable as that of a client. */
    bool secures_group;
};

/** The limit on the addresses in `group` or `group-join`. */
#define BZS_CONTACTS_MAX 9

/** The values of `group-replicate-users-and-scripts`. */
enum bzs_replicate_users { BZS_REPLICATE_NO, BZS_REPLICATE_YES, BZS_REPLICATE_RESET };

/** The settings `group*`. */
struct bzs_group_settings {
    char *address; /**< the complete address (member_address.h), or NULL on a standalone server */
    char *members, *join, *secret;
    _Atomic int64_t port, speaks_tls, election_ms, reads_locally, lag_max_ms, journal_bytes, recovers;
    _Atomic int64_t forwards;
    _Atomic int64_t replicates_users; /**< ::bzs_replicate_users */
    _Atomic int64_t is_replica;
    char *contacts[BZS_CONTACTS_MAX]; /**< the complete addresses of `members` or `join` */
    unsigned contact_count;
};

/** The settings `cluster-announce-*` and `cluster-preferred-endpoint-type`; see endpoint.h. */
struct bzs_announce_settings {
    char *ip, *hostname; /**< A reader must hold `mutex`. */
    _Atomic int64_t port, tls_port, endpoint_type;
};

/** Returns true if members must authenticate to each other. */
static inline bool bzs_group_is_guarded(const struct bzs_group_settings *group) {
    return group->secret != NULL || group->speaks_tls;
}

/**
 * Works like bzs_member_address_complete(), but refuses an address that these settings do not allow
 * connections to.
 */
const char *bzs_group_complete_address(const struct bzs_group_settings *group, const char *text,
                                       char text_out[BZS_ADDRESS_TEXT_SIZE]);

/** The maximum size of `sentinel-master-name`. */
#define BZS_SENTINEL_NAME_MAX 128

/** The settings `sentinel-*`. */
struct bzs_sentinel_settings {
    _Atomic int64_t port, needs_login;
    char *master_name, *user;
};

/** A command that answers to another name, from the setting `rename-command`. */
struct bzs_renamed_command {
    char *from, *to; /**< in lower case; an empty `to` removes the command */
};

/** A `user` line, which acl/user_file.h understands. */
struct bzs_user_line {
    char *said_at; /**< "FILE:LINE" or another source */
    char *text;    /**< name and rules, still quoted */
    size_t size;
    bool is_from_file; /**< Otherwise it is from the command line or the environment. */
};

/** How a setting without effect was last set; see config_inert.h. */
struct bzs_inert_use {
    char *said_at; /**< "FILE:LINE" or another source, or NULL if it was not set */
    char *value;   /**< its first word, or NULL for the default or a password */
};

/** The settings. Numbers, sizes in bytes, yes/no (1/0) and choices are integers, the rest is text or NULL. */
struct bzs_config {
    /* Atomic */
    _Atomic int64_t port, tcp_backlog, tcp_keepalive, timeout_s, clients_max, threads, databases;
    _Atomic int64_t unixsocket_mode, bulk_size_max, query_buffer_max, memory_limit, eviction, compression;
    _Atomic int64_t appendonly, appendfsync, protected_mode, daemonize, log_level, uses_uring;
    _Atomic int64_t log_format, syslog_enabled, syslog_facility, supervised;
    _Atomic int64_t backup_memory_max, backup_timeout_s;
    _Atomic int64_t login_timeout_s, history_s, history_bytes;
    _Atomic int64_t on_sigterm, on_sigint; /**< ::bzs_shutdown_flags */
    _Atomic int64_t stops_writes;          /**< stop-writes-on-bgsave-error */
    _Atomic int64_t has_password;          /**< requirepass is set */
    _Atomic int64_t opens_channels;        /**< acl-pubsub-default */
    _Atomic int64_t denials_max;           /**< acllog-max-len */
    _Atomic int64_t ordered_databases;     /**< one bit for each database */
    _Atomic int64_t notify_events;         /**< ::bzs_events */
    _Atomic int64_t slowlog_us;            /**< -1: off, 0: every command */
    _Atomic int64_t slowlog_max;           /**< entries */
    _Atomic int64_t latency_threshold_ms;  /**< 0: off */
    _Atomic int64_t latency_tracking, dumps_for_valkey, dump_stream_version;
    _Atomic int64_t sync_rdb_target; /**< ::bzs_rdb_target */
    _Atomic int64_t runs_scripts, script_time_limit_ms, script_memory_max, script_cache_max;
    _Atomic int64_t search_timeout_ms, search_reply_max, search_memory_max, search_dialect, search_is_exact;
    _Atomic int64_t debug_command;     /**< ::bzs_debug_command */
    _Atomic int64_t http_console;      /**< the HTTP port serves the console */
    _Atomic int64_t http_port;         /**< 0: none */
    _Atomic int64_t tracking_keys_max; /**< 0: any number */
    _Atomic int64_t intset_length_max, list_packed_max, list_compress_depth, hll_sparse_size_max, stream_step;
    _Atomic int64_t stream_step_bytes;
    struct bzs_packed_limit hash_packed, set_packed, sorted_set_packed;
    struct bzs_output_limit output_limits[BZS_OUTPUT_CLASSES];

    /* Guarded by mutex */
    pthread_mutex_t mutex;
    struct bzs_password password; /**< if has_password */
    /** `acl-pubsub-default` was changed since the start, so the `user` lines would get another meaning. */
    bool channel_default_was_changed;
    bool password_was_changed; /**< since the start: the file does not know it */
    struct bzs_save_point save_points[BZS_SAVE_POINTS_MAX];
    size_t save_point_count;
    double percentiles[BZS_PERCENTILES_MAX]; /**< latency-tracking-info-percentiles */
    size_t percentile_count;
    struct bzs_tls_settings tls;
    struct bzs_announce_settings announce;

    /* Constant after the start */
    char *bind, *unixsocket, *dir, *logfile, *pidfile, *http_bind, *syslog_ident, *reported_version;
    char *bind_source;
    struct bzs_group_settings group;
    struct bzs_sentinel_settings sentinel;
    uint32_t open_flags; /**< ::blitzdb_open_flags beside those that settings stand for; see embedded.h */
    struct blitzdb
        *host_db; /**< the database of the host program if the server is embedded; see config_embedded.h */
    bool is_read_only; /**< the clients of an embedded server may not write */
    /** The number of sockets that the process has inherited (transport/activation.h). Only main() sets it. */
    int inherited_count;
    bool appendonly_was_set, save_was_set;
    bool save_adds_up; /**< the source being read has named save points already */
    char *file;        /**< path of the configuration file, NULL: none */
    struct bzs_inert_use inert[BZS_CONFIG_INERT_MAX]; /**< by index, see config_inert.h */
    /** For each row "FILE:LINE" or another source, or NULL if it was not set. */
    char *said_at[BZS_CONFIG_OWN_MAX];
    struct bzs_renamed_command *renamed; /**< renamed_count of them */
    size_t renamed_count;
    char *aclfile;
    struct bzs_user_line *users; /**< user_count of them */
    size_t user_count;
    unsigned files_read;      /**< `include` counts, too */
    bool includes_users;      /**< some users are defined in an included file */
    bool password_in_file;    /**< or its hash ... */
    bool password_is_exposed; /**< ... which others than its owner may read */
    char warnings[2048];      /**< lines for the log, which is not open yet while settings are read */
};

/** What the command line asked for. */
enum bzs_config_result {
    BZS_CONFIG_OK = 0,
    BZS_CONFIG_HELP,    /**< --help */
    BZS_CONFIG_VERSION, /**< --version */
    BZS_CONFIG_CHECKED, /**< --check-config, and all was well */
    BZS_CONFIG_FAILED,  /**< see the error text */
};

/** Why a configuration was refused: "FILE:LINE: ..." or "command line: ...". */
struct bzs_config_error {
    char text[512];
    FILE *all_to;   /**< where every refusal is written, and reading goes on; NULL: the first one ends it */
    unsigned count; /**< refusals written there */
};

/** Fills in the defaults; false if memory ran out. */
bool bzs_config_init(struct bzs_config *config);
/** Initializes a configuration without the defaults, so that all its values are zero. */
void bzs_config_init_empty(struct bzs_config *config);
void bzs_config_deinit(struct bzs_config *config);

/**
 * Reads the configuration file named first, if any ("-": standard input), then the environment, then the
 * options, and checks all. With --check-config every refusal of the files goes to standard error.
 */
enum bzs_config_result bzs_config_read(struct bzs_config *config, int argc, char *const argv[],
                                       struct bzs_config_error *error_out);

/**
 * Reads one file's text; `source` is what errors call it. The text is changed, and the byte behind its end
 * too: there has to be one.
 */
bool bzs_config_parse(struct bzs_config *config, const char *source, char *text, size_t size,
                      struct bzs_config_error *error_out);

/** Prints how the server is called, and every setting with its meaning and default. */
void bzs_config_print_usage(FILE *stream);

/** Number of settings, for CONFIG GET; those without effect are counted as well. */
size_t bzs_config_count(void);
/** Name of a setting as in redis.conf. */
const char *bzs_config_name(size_t index);
/** Writes the value of a setting as text and returns `buffer`; ::BZS_CONFIG_VALUE_SIZE bytes are enough. */
const char *bzs_config_value(struct bzs_config *config, size_t index, char *buffer, size_t buffer_size);
/** Value of the setting with this name, which must exist. */
const char *bzs_config_value_of(struct bzs_config *config, const char *name, char *buffer,
                                size_t buffer_size);

/** Returns the value given to a setting without effect, which must exist, or NULL if it has its default. */
const char *bzs_config_inert_value(const struct bzs_config *config, const char *name);

/** Copies the save points; returns how many there are. */
size_t bzs_config_save_points(struct bzs_config *config,
                              struct bzs_save_point points_out[BZS_SAVE_POINTS_MAX]);

/** Copies the percentages; returns how many there are. */
size_t bzs_config_percentiles(struct bzs_config *config, double percentiles_out[BZS_PERCENTILES_MAX]);

#endif
