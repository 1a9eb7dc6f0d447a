/**
 * @file
 * @brief A worker is a thread that runs commands. It has its own clock, counters and sessions.
 *
 * The code that runs the thread owns the worker: an event loop (net/loop.h), or a program that replays
 * commands without a network. The worker reaches its owner through a small table of functions, so nothing
 * here depends on sockets.
 *
 * A session changes its worker only between two commands. Other threads may notify a worker, post to its
 * mailbox, and read the list of its sessions under `sessions_mutex`.
 */
#ifndef BLITZDB_SERVER_WORKER_H
#define BLITZDB_SERVER_WORKER_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/cycle_clock.h"
#include "base/link.h"
#include "base/map.h"
#include "protocol/reply.h"
#include "pubsub/mailbox.h"
#include "session/shared/hot_key.h"
#include "settings/config.h"
#include "telemetry/counters.h"

struct bzs_account;
struct bzs_background;
struct bzs_large_value;
struct bzs_forwarder;
struct bzs_server;
struct bzs_session;
struct bzs_worker;

/** The events of which a worker can be notified, as flags. */
enum bzs_worker_events {
    BZS_WORKER_MAIL = 1,       /**< The mailbox is not empty. */
    BZS_WORKER_INTERRUPT = 2,  /**< Some sessions have been killed or unblocked. */
    BZS_WORKER_WAITS = 4,      /**< The wait of a session may be over. */
    BZS_WORKER_BACKGROUND = 8, /**< Background commands have completed. */
    BZS_WORKER_KEYS = 16,      /**< Keys with blocked clients were written, possibly by the host. */
    /** The worker just clears this flag between two commands, which shows that it has passed a barrier. */
    BZS_WORKER_BARRIER = 32,
};

/** The services that the owner of a worker provides. */
struct bzs_worker_owner {
    size_t session_bytes; /**< the size of a session together with its connection */
    /** Makes the worker check `events` and the server's state soon. Any thread may call it. */
    void (*wake)(struct bzs_worker *worker);
    /** Delivers the contents of the mailbox now. It is called between two replies. */
    void (*take_mail)(struct bzs_worker *worker);
    /** Updates the buffer sizes that a session reports. */
    void (*measure)(struct bzs_session *session);
    /**
     * Returns true if the client of a session has closed its connection. Any thread may call it. If it is
     * NULL, the owner cannot resume sessions, so no command blocks or is offloaded.
     */
    bool (*has_gone)(const struct bzs_session *session);
    const struct bzs_forwarder *forwarder; /**< NULL if the worker cannot forward clients to the leader. */
};

/** The owner of a worker that runs on the caller's thread. It wakes nothing and never empties the mailbox. */
extern const struct bzs_worker_owner bzs_worker_owner_none;

/** Buffers that successive scripts reuse; see session/dispatch/execution.h. */
struct bzs_script_buffers {
    struct bzs_reply answer; /**< the reply of the command that the script has called */
    struct bzs_reply tally;  /**< the statistics of the script's commands (session/dispatch/accounting.h) */
};

/**
 * The role epoch (raft/consensus/raft_status.h) to which all commands, held replies and waits of a worker
 * belong.
 */
struct bzs_role_epoch {
    _Atomic uint64_t number; /**< Other workers read this and `losses` before they hand over a session. */
    uint64_t committed;      /**< The log is committed at least up to this position. */
    _Atomic uint64_t losses; /**< the count of slot losses when the sessions were last checked */
    uint64_t status_changes_seen; /**< the last value seen of the server's `raft_status_changes` */
    int64_t down_since_ms;        /**< when commands first found no leader, or 0 */
    /* The replies of the current connection depend on these two fields; see session/read_position.h. */
    uint64_t read_position;      /**< the position of the last change of the keys that were read */
    unsigned whole_log_commands; /**< the number of commands that depend on the whole log */
    bool leads;
    bool saw_data; /**< A command of the current connection has accessed data. */
    bool in_doubt; /**< Replies were produced after the lease expired, and wait for its renewal. */
};

/** One worker. */
struct bzs_worker {
    /* These fields are constant after initialization. */
    struct bzs_server *server;
    const struct bzs_worker_owner *owner;
    struct bzs_account *account; /**< the statistics of each command; see accounting.h */
    unsigned index;              /**< its index in the server's `workers` */

    /* Only the worker's thread uses these fields. */
    bool loading; /**< The worker still uses the placeholder, so most commands are refused. */
    /** The code that runs the worker sets the time, as in a replay or a script. */
    bool has_fixed_time;
    struct bzs_cycle_clock clock; /**< It times the commands. */
    int64_t now_ms;               /**< the Unix time of the last exact reading before a batch of commands */
    int64_t tick_ms;              /**< the same moment on the monotonic clock, for timeouts */
    int64_t iteration_begin_ns;   /**< when bzs_worker_read_clocks() last read the monotonic clock */
    int64_t unix_offset_ns;       /**< Unix time minus monotonic time */
    int64_t lease_offset_ms;      /**< In a group, ::BZS_LEASE_CLOCK is this far ahead of `tick_ms`. */
    int64_t replay_ms;            /**< the Unix time at which a replay began, or 0 */
    uint64_t replay_clamps;       /**< the expiry times that the replay has lowered to the limit */
    struct bzs_link waiting;      /**< the suspended sessions that have no other queue (net/suspended.h) */
    int64_t wait_until_ms;        /**< No wait, other than for keys, times out before this time. */
    /** The size of the current input buffer if a command that runs later may take it over, or 0. */
    size_t input_size;
    size_t input_begin; /**< The number of consumed bytes that precede those `input_size` bytes. */
    /** The large arguments of the running command, which a transaction may take over, or NULL. */
    struct bzs_large_value *large_value;
    bool has_wakeups;                       /**< Other workers must be woken at the end of this iteration. */
    uint64_t to_wake[BZS_THREADS_MAX / 64]; /**< one bit for each worker that must be woken */
    struct bzs_script_buffers script_buffers;
    struct bzs_hot_key hot_key; /**< The owner resets this when it measures the load. */
    struct bzs_role_epoch role_epoch;

    /* The worker's thread writes the counters and any thread reads them. They have their own cache lines. */
    _Alignas(64) struct bzs_counters counters;

    /* Other threads use these fields too. */
    _Alignas(64) _Atomic unsigned session_count;
    struct bzs_mailbox mailbox;                 /**< has its own lock */
    _Atomic unsigned events;                    /**< ::bzs_worker_events */
    _Atomic(struct bzs_background *) completed; /**< finished background commands, newest first */
    _Atomic unsigned blocked_count;             /**< the sessions that other clients may unblock */
    /** Counts of sessions for INFO. A session may end on another worker, so only the sums are meaningful. */
    _Atomic unsigned timeout_count, subscriber_count, watcher_count;
    _Atomic bool awaits_sync; /**< The worker must be woken after the next WAL sync. */
    pthread_mutex_t sessions_mutex;
    struct bzs_link sessions;      /**< all sessions; guarded by `sessions_mutex` */
    struct bzs_map sessions_by_id; /**< guarded by `sessions_mutex` */
    struct bzs_link interrupted;   /**< see bzs_session_interrupt(); guarded by `sessions_mutex` */
    bool closed;                   /**< No session may be added; guarded by `sessions_mutex`. */
};

/** Updates the count of the sessions that have some property, after one session may have changed. */
static inline void bzs_count_change(_Atomic unsigned *count, bool had_property, bool has_property) {
    if (had_property != has_property)
        atomic_fetch_add_explicit(count, (unsigned)(has_property - had_property), memory_order_relaxed);
}

/** Initializes a worker and adds it to the server, before any thread runs. It borrows the account. */
void bzs_worker_init(struct bzs_worker *worker, struct bzs_server *server, struct bzs_account *account,
                     const struct bzs_worker_owner *owner);

/** Releases a worker that has no sessions. The caller frees the account. */
void bzs_worker_deinit(struct bzs_worker *worker);

/** Reads the clocks. It is called at the start of an event loop iteration. */
void bzs_worker_read_clocks(struct bzs_worker *worker);

/** Advances the worker's time to the last exact reading of its `clock`. */
static inline void bzs_worker_move_time(struct bzs_worker *worker) {
    const int64_t now_ns = worker->clock.exact_ns;
    if (worker->has_fixed_time)
        return;
    worker->tick_ms = now_ns / 1000000;
    worker->now_ms = (now_ns + worker->unix_offset_ns) / 1000000;
}

/**
 * Delivers the messages in the worker's mailbox now. The worker's own thread calls this between two replies
 * of the current session.
 */
static inline void bzs_worker_take_mail(struct bzs_worker *worker) {
    worker->owner->take_mail(worker);
}

/** Makes `worker`, which may be NULL, the worker of the calling thread. */
void bzs_worker_enter(struct bzs_worker *worker);

/** Returns true if `worker` is the worker of the calling thread. */
bool bzs_worker_is_current(const struct bzs_worker *worker);

/**
 * Notifies a worker of ::bzs_worker_events. Any thread may call this. If the caller is another worker, the
 * wakeup is delayed until the end of the caller's iteration, so that several notifications cost one wakeup.
 */
void bzs_worker_notify(struct bzs_worker *worker, unsigned events);

/** Wakes the workers that this worker has notified since the last call. */
void bzs_worker_wake_others(struct bzs_worker *worker);

/** Wakes all workers now. */
void bzs_workers_wake(struct bzs_server *server);

/** Wakes the workers of a ::bzs_server that wait for a WAL sync or a Raft commit. */
void bzs_workers_wake_for_sync(void *server);

#endif
