/**
 * @file
 * @brief The state of a suspended session, and the reasons for it. suspend.h has the functions that change
 * it.
 */
#ifndef BLITZDB_SERVER_SUSPENSION_H
#define BLITZDB_SERVER_SUSPENSION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/link.h"
#include "protocol/reply.h"

struct bzs_suspension;
struct bzs_worker;

/** The values of a session's `blocked`, which is the part of a suspension that other threads can see. */
enum bzs_session_blocked {
    BZS_NOT_BLOCKED = 0,
    BZS_POSTPONED,       /**< The client is shown as blocked, but CLIENT UNBLOCK has no effect on it. */
    BZS_BEING_SERVED,    /**< One of its keys is ready, and some thread is running its command. */
    BZS_BLOCKED,         /**< CLIENT UNBLOCK can end the wait. */
    BZS_UNBLOCK_TIMEOUT, /**< CLIENT UNBLOCK has asked for the reply of a timeout. */
    BZS_UNBLOCK_ERROR,   /**< CLIENT UNBLOCK has asked for an error reply. */
};

/** What happens to the command when its session is resumed. */
enum bzs_resumption {
    BZS_RESUME_NOTHING,    /**< The command is answered when the wait ends, so nothing is left to do. */
    BZS_RESUME_DISPATCH,   /**< The command has not run yet, and is dispatched again from the start. */
    BZS_RESUME_LOGIN,      /**< The command has been admitted and counted, so only its handler runs again. */
    BZS_RESUME_BACKGROUND, /**< The reply of the session's background command is delivered. */
};

/** What happens to a waiting session when the server shuts down. */
enum bzs_at_shutdown {
    BZS_SHUTDOWN_CANCELS, /**< The connection is closed without a reply. */
    BZS_SHUTDOWN_WAKES,   /**< The session is woken, as at its deadline. */
    BZS_SHUTDOWN_WAITS,   /**< The wait goes on. */
};

/** What the event loop knows when it polls its waiting sessions. */
struct bzs_wait_state {
    const struct bzs_worker *worker;
    uint64_t durable; /**< The WAL is durable up to this position. */
    bool failed;      /**< A sync has failed since the last poll. */
    bool stopping;    /**< The server is shutting down. */
};

/** A reason to suspend a session. Each reason is a constant, defined next to the code that suspends. */
struct bzs_suspend_reason {
    enum bzs_resumption resumption;
    enum bzs_at_shutdown at_shutdown;
    enum bzs_session_blocked shown_as;
    bool is_open_ended; /**< The wait depends on other clients, so it is canceled when the input ends. */
    bool awaits_hash;   /**< See bzs_session_awaits_hash(). */
    /** Returns true if the wait is over before its deadline. It may be NULL. */
    bool (*is_over)(const struct bzs_suspension *wait, const struct bzs_wait_state *state);
    /** Writes the reply when a poll ends the wait. It is NULL if the command runs again instead. */
    void (*reply)(const struct bzs_suspension *wait, const struct bzs_wait_state *state,
                  struct bzs_reply *reply);
};

/** The suspension of a session. The caller of bzs_session_suspend() fills in the first group of fields. */
struct bzs_suspension {
    const struct bzs_suspend_reason *reason; /**< It is NULL while the session is running. */
    int64_t until_ms; /**< The deadline on the clock of the worker's `tick_ms`, or INT64_MAX for none. */
    uint64_t value;   /**< A number for the reason's `is_over`, such as a WAL position. */
    /** The number of replicas that WAIT or WAITAOF asks for. If it is not 0, the wait is open-ended. */
    uint8_t replicas;
    bool needs_sync; /**< The event loop has to request a sync of the WAL. */

    bool is_waiting;
    /** The postponed command is a blocking write (drain.h), so it is canceled if its client disconnects. */
    bool consumes;
    uint8_t login_stage;       /**< The ::bzs_login_stage while a login is being resumed, otherwise 0. */
    struct bzs_queued *queued; /**< A copy of the command if it is going to run again, otherwise NULL. */
    struct bzs_link link;      /**< The link among the waiting sessions (net/suspended.h). */
};

#endif
