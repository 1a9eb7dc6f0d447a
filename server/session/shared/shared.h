/**
 * @file
 * @brief What all sessions share: settings, the database and the threads that look after it, who listens to
 *        what, and the numbers.
 *
 *     worker 0 .. worker N-1   each: one thread that runs the commands of its sessions on the shared database
 *     side threads             up to N + 1, started when needed: long commands; up to 64 more: long scripts
 *     hasher                   one thread, started when needed: slow hashes for logins
 *     syncer                   one thread: log syncs for held replies and WAITAOF; a member has its group
 * instead keeper                   one thread: snapshots in the background, rates, memory peak loader one
 * thread at the start: opens the database
 *
 * A server knows no sockets: what brings it bytes is a network (net/network.h), or nobody.
 *
 * Until the database is there `db` is an empty one in memory, and the workers answer -LOADING. A worker goes
 * over to the other one by itself, at the beginning of a turn; see bzs_server_attach().
 * Handlers reach what they need through `call->server`; everything here is constant after creation, atomic,
 * or guards itself.
 */
#ifndef BLITZDB_SERVER_SHARED_H
#define BLITZDB_SERVER_SHARED_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <blitzdb/blitzdb.h>

#include "acl/access.h"
#include "acl/login_limit.h"
#include "base/clock.h"
#include "base/keyed_hash.h"
#include "blocking/queues/blocked_clients.h"
#include "cursors/cursors.h"
#include "cursors/scan_cursors.h"
#include "jobs/job_pool.h"
#include "jobs/keeper.h"
#include "jobs/loader.h"
#include "jobs/syncer.h"
#include "pubsub/hub.h"
#include "raft/consensus/raft_status.h"
#include "session/shared/deferred.h"
#include "settings/config.h"
#include "telemetry/counters.h"
#include "telemetry/messages.h"
#include "transport/tls/tls.h"

struct bzs_cluster;
struct bzs_group_thread;
struct bzs_scripts;
struct bzs_worker;
struct bzs_telemetry;

/** The scripts that have left their workers; see offloaded_scripts.h. */
struct bzs_offloaded_scripts {
    pthread_mutex_t mutex; /**< a leaf */
    pthread_cond_t removed;
    struct bzs_link all;       /**< the oldest first */
    _Atomic uint64_t releases; /**< of claims, so far */
};

/** The server. */
struct bzs_server {
    /* Constant after creation */
    struct bzs_config *config;     /**< borrowed from the caller; guards itself */
    struct bzs_messages *messages; /**< borrowed from the caller */
    bool logs_writes;              /**< the database has a log to write out before answering */
    bool is_read_only;       /**< writes are refused: to a directory that may not be changed, or for a host */
    bool is_guest;           /**< process and database belong to a program around it, its host */
    int64_t started_ms;      /**< Unix time */
    int64_t started_tick_ms; /**< the same on a clock that never jumps */
    char run_id[41];         /**< 40 hexadecimal digits, new with every start */
    struct bzs_hash_key hash_key;        /**< for what clients choose */
    int stopped_fd;                      /**< eventfd: readable once every worker has ended */
    int ready_fd;                        /**< eventfd: readable once every worker has the loaded database */
    struct bzs_raft_status *raft_status; /**< in its group; NULL: the server is alone */

    /* Constant once the threads run */
    struct bzs_group_thread *group; /**< NULL: alone */
    struct bzs_cluster *cluster;    /**< which group has which slots; NULL: alone */
    struct bzs_worker *workers[BZS_THREADS_MAX];
    unsigned worker_count;
    int port; /**< where TCP connections come in; 0: nowhere */

    /* Guard themselves */
    struct bzs_job_pool jobs;
    struct bzs_syncer syncer;
    struct bzs_keeper keeper;
    struct bzs_loader loader;
    struct bzs_login_limit login_limit;
    struct bzs_scan_cursors scan_cursors;
    struct bzs_access access;
    struct bzs_offloaded_scripts offloaded_scripts;
    struct bzs_blocked_clients blocked_clients; /**< who is blocked on which key */
    struct bzs_hub hub;                         /**< what clients want to hear of */
    pthread_mutex_t change_mutex;               /**< one CONFIG SET or CONFIG REWRITE at a time */
    pthread_mutex_t commit_queue_mutex;     /**< Taken after the locks of keys and before those of topics. */
    struct bzs_deferred_queue commit_queue; /**< The actions that wait for a Raft commit. */
    struct bzs_cursors cursors;
    struct bzs_baseline baseline;
    struct bzs_rates rates;
    struct bzs_tls tls;
    struct bzs_telemetry *telemetry; /**< slow commands, error codes and the like */

    /* Atomic */
    _Atomic(blitzdb *) db;            /**< keyspace 0; changes once, when the database has been loaded */
    _Atomic(blitzdb *) placeholder;   /**< what it was before; closed by the last worker that leaves it */
    _Atomic unsigned workers_loading; /**< workers that have not left it yet */
    _Atomic bool loading;             /**< shown by INFO; workers look at their own flag */
    _Atomic unsigned settings_epoch;  /**< changes when every session has to take over something */
    _Atomic int64_t ordered;          /**< the setting `ordered-databases`, as the database knows it */
    _Atomic uint64_t next_client_id;
    _Atomic unsigned clients_max; /**< as the limit of open files allows */
    _Atomic unsigned client_count;
    _Atomic unsigned unauthenticated; /**< of these: who has to log in first */
    _Atomic unsigned workers_running;
    _Atomic uint64_t connections_total;
    _Atomic uint64_t connections_rejected;
    _Atomic uint64_t input_limit_disconnections;  /**< clients closed for client-query-buffer-limit */
    _Atomic uint64_t output_limit_disconnections; /**< clients closed for client-output-buffer-limit */
    _Atomic int64_t wrong_protocol_logged_ms; /**< when the log was last told of one; see wrong_protocol.h */
    _Atomic(struct bzs_scripts *) scripts;    /**< cache and interpreters; NULL until the first script */
    void (*destroy_scripts)(struct bzs_scripts *scripts); /**< set by who sets `scripts` */
    _Atomic uint64_t functions_version, functions_counted,
        functions_position; /**< see scripting/function_store.h */
    _Atomic uint64_t raft_notifications,
        raft_status_changes;  /**< how often its group has told of anything; of more than progress */
    _Atomic int group_status; /**< the ::blitzdb_status with which its member has failed */
    _Atomic bool stopping;
    _Atomic bool saves_at_end; /**< what changed since the last snapshot has to be saved after the workers */
};

/** True if writes are answered after their sync, unless their session asked for something else. */
static inline bool bzs_server_holds_replies(const struct bzs_server *server) {
    return server->logs_writes && server->config->appendfsync == BZS_APPENDFSYNC_ALWAYS;
}

/** True for the leader of a group. */
static inline bool bzs_server_leads(const struct bzs_server *server) {
    return server->raft_status != NULL && server->raft_status->role >= BZS_ROLE_LEADER;
}

/** True for every other member. */
static inline bool bzs_server_follows(const struct bzs_server *server) {
    return server->raft_status != NULL && !bzs_server_leads(server);
}

/** Where the log ends now; 0 if there is none. */
static inline uint64_t bzs_server_log_position(const struct bzs_server *server) {
    return server->logs_writes ? blitzdb_log_position(server->db) : 0;
}

/** Whole seconds since the start. */
static inline int64_t bzs_server_uptime_s(const struct bzs_server *server) {
    return (bzs_clock_ms(CLOCK_MONOTONIC) - server->started_tick_ms) / 1000;
}

#endif
