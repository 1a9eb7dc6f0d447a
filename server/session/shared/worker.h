/**
 * @file
 * @brief A thread that runs commands: its clock, its numbers, its sessions, and how others reach it.
 *
 * Whoever runs the thread owns the worker: the loop of a network (net/loop.h), or a program that plays
 * commands back without one. What the owner has to do for it stands in a small table of functions, so that
 * nothing here knows of sockets.
 *
 * Sessions never change their worker. Other threads call it, put mail into its box, and read the list of its
 * sessions under `sessions_mutex`.
 */
#ifndef BLITZDB_SERVER_WORKER_H
#define BLITZDB_SERVER_WORKER_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/link.h"
#include "protocol/reply.h"
#include "pubsub/mailbox.h"
#include "settings/config.h"
#include "telemetry/counters.h"

struct bzs_account;
struct bzs_background;
struct bzs_server;
struct bzs_session;
struct bzs_worker;

/** What others ask of a worker; flags of `calls`. */
enum bzs_worker_events {
    BZS_WORKER_MAIL = 1,       /**< there are envelopes */
    BZS_WORKER_KILL = 2,       /**< sessions have to be ended */
    BZS_WORKER_WAITS = 4,      /**< a wait may be over */
    BZS_WORKER_BACKGROUND = 8, /**< background commands have come back */
    BZS_WORKER_KEYS = 16,      /**< keys that somebody waits for were written, perhaps by no command */
    BZS_WORKER_BARRIER =
        32, /**< nothing: that the flag goes shows that the worker was between two commands */
};

/** What the owner of a worker does for it. */
struct bzs_worker_owner {
    size_t session_bytes; /**< what a session takes, with the connection around it */
    /** Makes the worker look at `calls` and at the state of the server soon. From any thread. */
    void (*wake)(struct bzs_worker *worker);
    /** Delivers what is in the mailbox at once, between two replies. */
    void (*take_mail)(struct bzs_worker *worker);
    /** Brings up to date what a session shows of its buffers. */
    void (*measure)(struct bzs_session *session);
    /** Whether the client of a session has closed its side. From any thread. NULL: this owner does not look
     * after background commands (session/background.h), so no command blocks or runs aside. */
    bool (*has_gone)(const struct bzs_session *session);
};

/** For a worker whose thread is the caller's: nobody sleeps, and mail stays in its box. */
extern const struct bzs_worker_owner bzs_worker_owner_none;

/** Memory that one script after the other uses; see session/dispatch/execution.h. */
struct bzs_script_buffers {
    struct bzs_reply answer; /**< of the command that it calls */
    struct bzs_reply tally;  /**< see session/dispatch/accounting.h */
};

/**
 * The role epoch (raft/consensus/raft_status.h) to which all commands, held replies and waits of a worker
 * belong.
 */
struct bzs_role_epoch {
    uint64_t number;
    uint64_t committed;           /**< at least */
    uint64_t losses;              /**< of slots, that its sessions have been reviewed for */
    uint64_t status_changes_seen; /**< of the server */
    int64_t down_since_ms;        /**< since when commands find no leader; 0: they do */
    bool leads;
    bool saw_data; /**< a command of the connection that runs did */
    bool in_doubt; /**< replies were made after the end of the lease: none leaves until that is renewed */
};

/** One worker. */
struct bzs_worker {
    /* Constant after initialisation */
    struct bzs_server *server;
    const struct bzs_worker_owner *owner;
    struct bzs_account *account; /**< the numbers of each command, see accounting.h for who may read them */
    unsigned index;              /**< among the workers of the server */

    /* Only for the own thread */
    bool loading;               /**< has the placeholder still: most commands are refused */
    bool has_fixed_time;        /**< somebody else says what time it is, as in a playback */
    int64_t now_ms;             /**< Unix time when the last group of commands began */
    int64_t tick_ms;            /**< the same on a clock that never jumps; for everything that waits */
    int64_t iteration_begin_ns; /**< when bzs_worker_read_clocks() last read the monotonic clock */
    int64_t unix_offset_ns;     /**< of Unix time to the other clock */
    int64_t lease_offset_ms;    /**< In a group, ::BZS_LEASE_CLOCK is this far ahead of `tick_ms`. */
    int64_t replay_ms;          /**< when a playback began, whose database knows no time; else 0 */
    uint64_t replay_clamps;     /**< expiries that the playback has lowered to the limit */
    struct bzs_link waiting;    /**< sessions whose last command waits */
    int64_t wait_until_ms;      /**< when the first of these is to be looked at; INT64_MAX: never */
    size_t input_size; /**< of the input being run, if a background command may keep its memory; else 0 */
    bool has_wakeups;  /**< some have to be woken at the end of the turn: */
    uint64_t to_wake[BZS_THREADS_MAX / 64]; /**< a bit for each of them */
    struct bzs_script_buffers script_buffers;
    struct bzs_role_epoch role_epoch;

    /* Written by the own thread, read by all; on cache lines of their own */
    _Alignas(64) struct bzs_counters counters;

    /* Shared */
    _Alignas(64) _Atomic unsigned session_count;
    struct bzs_mailbox mailbox;                 /**< guards itself */
    _Atomic unsigned events;                    /**< ::bzs_worker_events */
    _Atomic(struct bzs_background *) completed; /**< that have come back, the last one first */
    _Atomic unsigned blocked_count;             /**< sessions in `waiting` that others may unblock */
    _Atomic bool awaits_sync;                   /**< wants to be woken after the next sync of the log */
    pthread_mutex_t sessions_mutex;
    struct bzs_link sessions; /**< guarded by sessions_mutex: every session */
    bool closed;              /**< guarded by sessions_mutex: takes no session any more */
};

/** Prepares a worker and makes it one of the server's; before any thread runs. The account becomes its own.
 */
void bzs_worker_init(struct bzs_worker *worker, struct bzs_server *server, struct bzs_account *account,
                     const struct bzs_worker_owner *owner);

/** Releases a worker without sessions; its account is the caller's again. */
void bzs_worker_deinit(struct bzs_worker *worker);

/** Reads the clocks: for the beginning of a turn. */
void bzs_worker_read_clocks(struct bzs_worker *worker);

/** Moves the time of a worker on to a reading of CLOCK_MONOTONIC in nanoseconds. */
static inline void bzs_worker_move_time(struct bzs_worker *worker, int64_t now_ns) {
    if (worker->has_fixed_time)
        return;
    worker->tick_ms = now_ns / 1000000;
    worker->now_ms = (now_ns + worker->unix_offset_ns) / 1000000;
}

/** Delivers the mail of the own worker at once. Between two replies of the session that is running. */
static inline void bzs_worker_take_mail(struct bzs_worker *worker) {
    worker->owner->take_mail(worker);
}

/** From now on this thread is the worker's; NULL: nobody's. */
void bzs_worker_enter(struct bzs_worker *worker);

/** Asks something of a worker (::bzs_worker_events). From any thread; from a worker's own another one is
 * woken at the end of the turn, once, however often it was called. */
void bzs_worker_notify(struct bzs_worker *worker, unsigned events);

/** Wakes those that this worker has called since. */
void bzs_worker_wake_others(struct bzs_worker *worker);

/** Wakes all workers at once. */
void bzs_workers_wake(struct bzs_server *server);

/** Wakes those that hold replies: the log of a ::bzs_server is safe further on. */
void bzs_workers_wake_for_sync(void *server);

#endif
