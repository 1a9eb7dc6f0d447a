/**
 * @file
 * @brief The state that all sessions share: the settings, the database, the workers, the job pool, the
 * subscriptions and the statistics.
 *
 * Each worker (worker.h) is a thread that runs the commands of its sessions on the shared database.
 * Background work runs in the job pool (jobs/job_pool.h). The server knows nothing about sockets, and can run
 * without a network (net/network.h).
 *
 * While the database loads, `db` is an empty in-memory placeholder and the workers reply -LOADING. Each
 * worker switches to the loaded database at the start of an event loop iteration; see bzs_server_attach().
 * Handlers reach this state through `call->server`. Every field is constant, is atomic, or has its own lock.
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
#include "base/heap.h"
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
#include "session/shared/backups.h"
#include "session/shared/served_db.h"
#include "settings/config.h"
#include "telemetry/counters.h"
#include "telemetry/messages.h"
#include "transport/tls/tls.h"

struct bzs_cluster;
struct bzs_directory;
struct bzs_group_thread;
struct bzs_peer_connection;
struct bzs_group_users;
struct bzs_scripts;
struct bzs_server;
struct bzs_worker;
struct bzs_telemetry;

/**
 * A queue of deferred actions (deferred.h), oldest first. To initialize it, zero it and call bzs_link_init()
 * on `entries`.
 */
struct bzs_deferred_queue {
    struct bzs_link entries;
    _Atomic size_t size_bytes;
    bool failed; /**< A script's action did not fit into memory. The queue takes no more. */
};

/** The offloaded scripts of a server (offloaded_scripts.h). */
struct bzs_offloaded_scripts {
    pthread_mutex_t mutex; /**< No other lock is taken while it is held. */
    pthread_cond_t removed;
    struct bzs_link all;       /**< oldest first */
    _Atomic uint64_t releases; /**< the number of claims released so far */
};

/** What the workers share about forwarded clients (net/forwarding.h). */
struct bzs_forwarding {
    /** Takes over a follower's tunnel link; otherwise the link is closed. The Raft thread calls this. */
    void (*adopt_link)(struct bzs_server *server, struct bzs_peer_connection *connection);
    uint64_t first_client_id; /**< The ids of this server's own clients are above this constant. */
    _Atomic unsigned links_adopted, links_in;
    _Atomic unsigned clients_out;    /**< The clients that this member forwards. */
    _Atomic unsigned clients_in;     /**< The clients that other members forward to this one. */
    _Atomic uint64_t commands;       /**< The commands that this member has forwarded. */
    _Atomic uint64_t failures;       /**< How often a known leader could not accept a client. */
    struct bzs_job events_job;       /**< This job applies `received_events` (group_events.h). */
    _Atomic int64_t received_events; /**< The last `notify-keyspace-events` that is to be applied. */
};

/** The leader, as it is reported to Sentinel clients. */
struct bzs_sentinel_master {
    uint64_t id; /**< the last known leader, or 0 if there was none since the start */
    char address[BZS_MEMBER_ADDRESS_SIZE];
    /** Member `id` still leads. On that member itself, this is false during a leadership transfer. */
    bool is_up;
    int64_t since_ms; /**< when `id` or `is_up` last changed, on the monotonic clock */
    /** After the leader has closed a link, it is suspected of having crashed until this time. */
    int64_t doubted_until_ms;
    int64_t deposed_ms; /**< when this member last stopped being the master, or 0 */
};

/** The state of a member as a Sentinel (sentinel.h). */
struct bzs_sentinel {
    /** Guards `master`. It is taken before the Raft status and the topics are locked. */
    pthread_mutex_t mutex;
    struct bzs_sentinel_master master;
    struct bzs_job failover_job;
    _Atomic uint64_t failover_term; /**< the term that the job is to end, or 0 if the job is idle */
};

/** The server. */
struct bzs_server {
    /* These fields are constant after creation. */
    struct bzs_config *config;           /**< borrowed from the caller; it has its own lock */
    struct bzs_messages *messages;       /**< borrowed from the caller */
    struct bzs_served_db *served;        /**< shared with the other servers of the database */
    bool logs_writes;                    /**< The database has a WAL. */
    bool is_read_only;                   /**< The directory must not change, or the host forbids writes. */
    bool is_embedded;                    /**< The process and the database belong to a host program. */
    int64_t started_ms;                  /**< Unix time */
    int64_t started_tick_ms;             /**< the start time on the monotonic clock */
    char run_id[41];                     /**< 40 hexadecimal digits, new with every start */
    struct bzs_hash_key hash_key;        /**< for hashing names that clients choose */
    int stopped_fd;                      /**< eventfd: readable once every worker has ended */
    int ready_fd;                        /**< eventfd: readable once every worker has the loaded database */
    struct bzs_raft_status *raft_status; /**< NULL on a standalone server */

    /* These fields are constant once the threads run. */
    struct bzs_group_thread *group;      /**< NULL on a standalone server */
    struct bzs_cluster *cluster;         /**< the slot map; NULL on a standalone server */
    struct bzs_directory *directory;     /**< the endpoints of the members; NULL on a standalone server */
    struct bzs_group_users *group_users; /**< NULL unless a Raft group replicates users and scripts */
    struct bzs_worker *workers[BZS_THREADS_MAX];
    unsigned worker_count;
    int port; /**< the TCP port, or 0 */

    /* These fields have their own synchronization. */
    struct bzs_job_pool jobs;
    struct bzs_syncer syncer;
    struct bzs_keeper keeper;
    struct bzs_loader loader;
    struct bzs_login_limit login_limit;
    struct bzs_scan_cursors scan_cursors;
    struct bzs_access access;
    struct bzs_offloaded_scripts offloaded_scripts;
    struct bzs_blocked_clients blocked_clients; /**< the clients that are blocked on keys */
    struct bzs_hub hub;                         /**< subscriptions, tracking and monitors */
    pthread_mutex_t change_mutex;               /**< serializes CONFIG SET and CONFIG REWRITE */
    pthread_mutex_t commit_queue_mutex; /**< Taken after the locks of keys and before those of topics. */
    /** A session moves to another worker under the write lock, so a reader finds each session once. */
    pthread_rwlock_t session_moves;
    struct bzs_deferred_queue commit_queue; /**< The actions that wait for a Raft commit. */
    /** The numbers of actions that have entered and left `commit_queue` since the start. */
    _Atomic uint64_t actions_queued, actions_finished;
    struct bzs_cursors cursors;
    struct bzs_backups backups;
    struct bzs_forwarding forwarding;
    struct bzs_sentinel sentinel;
    struct bzs_baseline baseline;
    struct bzs_rates rates;
    struct bzs_buffer_sample buffer_sample;
    struct bzs_trim_schedule trim_schedule; /**< Only the maintenance job (jobs/keeper.h) uses this. */
    struct bzs_tls tls;
    struct bzs_telemetry *telemetry; /**< the slow log, latency events and error counts */

    /* These fields are atomic. */
    _Atomic(blitzdb *) db;            /**< keyspace 0; changes once, when the database has been loaded */
    _Atomic(blitzdb *) placeholder;   /**< closed by the last worker that switches from it */
    _Atomic unsigned workers_loading; /**< the workers that still use the placeholder */
    _Atomic bool loading;             /**< for INFO; each worker checks its own flag */
    _Atomic unsigned settings_epoch;  /**< incremented by bzs_server_refresh_sessions() */
    _Atomic int64_t ordered;          /**< the bits of `ordered-databases` that have been applied */
    _Atomic int64_t ordered_by_host;  /**< the bits of `ordered` whose key order was already on */
    _Atomic uint64_t flushes;         /**< counts flushes and swaps of keyspaces; never reset */
    _Atomic uint64_t next_client_id;
    _Atomic unsigned clients_max; /**< `maxclients`, lowered to fit the limit on open files */
    _Atomic unsigned client_count;
    /** The clients that have not logged in: those of the ordinary ports, and those of `sentinel-port`. */
    _Atomic unsigned unauthenticated[2];
    _Atomic unsigned workers_running;
    _Atomic uint64_t connections_total;
    _Atomic uint64_t connections_rejected;
    _Atomic uint64_t input_limit_disconnections;  /**< clients closed for client-query-buffer-limit */
    _Atomic uint64_t output_limit_disconnections; /**< clients closed for client-output-buffer-limit */
    _Atomic int64_t wrong_protocol_logged_ms;     /**< see wrong_protocol.h */
    _Atomic int64_t pinned_bytes;          /**< the strings in unsent replies that count toward `maxmemory` */
    _Atomic(struct bzs_scripts *) scripts; /**< cache and interpreters; NULL until the first script */
    void (*destroy_scripts)(struct bzs_scripts *scripts); /**< set together with `scripts` */
    _Atomic uint64_t raft_notifications;  /**< counts all notifications from the Raft thread */
    _Atomic uint64_t raft_status_changes; /**< counts changes of the status or of the routing */
    _Atomic int group_status;             /**< the ::blitzdb_status with which the Raft member failed */
    struct bzs_job stop_job;              /**< see bzs_server_stop_member() */
    _Atomic unsigned offloaded_writes;    /**< the write commands that wait or run in the job pool */
    _Atomic bool stopping;
    _Atomic unsigned final_snapshots; /**< the requests to stop that wait for their snapshot */
    _Atomic bool saves_at_end;        /**< The last changes must be saved after the workers have ended. */
};

/** Returns true if replies to writes are held until the WAL is synced. A session may override this. */
static inline bool bzs_server_holds_replies(const struct bzs_server *server) {
    return server->logs_writes && server->config->appendfsync == BZS_APPENDFSYNC_ALWAYS;
}

/** Returns true if this server is the leader of a Raft group. */
static inline bool bzs_server_leads(const struct bzs_server *server) {
    return server->raft_status != NULL && server->raft_status->role >= BZS_ROLE_LEADER;
}

/** Returns true if this server is in a Raft group and is not its leader. */
static inline bool bzs_server_follows(const struct bzs_server *server) {
    return server->raft_status != NULL && !bzs_server_leads(server);
}

/** Returns the position of the end of the WAL, or 0 if there is no WAL. */
static inline uint64_t bzs_server_log_position(const struct bzs_server *server) {
    return server->logs_writes ? blitzdb_log_position(server->db) : 0;
}

/**
 * Returns false while an offloaded script has a claim. Such a script may keep its locks for any time, and
 * prefetching would wait for them before the command could be refused or postponed.
 */
static inline bool bzs_server_may_prefetch(const struct bzs_server *server) {
    return (server->hub.watching & BZS_WATCHING_CLAIMS) == 0;
}

/** Returns the whole seconds since the start. */
static inline int64_t bzs_server_uptime_s(const struct bzs_server *server) {
    return (bzs_clock_ms(CLOCK_MONOTONIC) - server->started_tick_ms) / 1000;
}

#endif
