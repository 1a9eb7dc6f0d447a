/**
 * @file
 * @brief A background command is a command that another thread runs while its session is suspended.
 *
 *     the session's worker      bzs_background_create()
 *     another thread            runs the command, then calls bzs_background_complete()
 *     the session's worker      bzs_session_collect_background(), bzs_background_append_reply()
 *
 * The other thread is a pool thread for a long command, and the writer of the key for a blocked command. It
 * runs the command in a proxy session (session/proxy_session.h). A background command owns its arguments and
 * its results, so the session may end at any time. The command is then destroyed when it is collected.
 */
#ifndef BLITZDB_SERVER_BACKGROUND_H
#define BLITZDB_SERVER_BACKGROUND_H

#include "blocking/queues/blocked_clients.h"
#include "jobs/job_pool.h"
#include "session/call.h"

/** A worker's thread avoids copying or freeing a buffer of this size or larger. */
#define BZS_BACKGROUND_LARGE_SIZE ((size_t)256 * 1024)

/** Output that a background command sends before it is complete. */
struct bzs_background_part {
    struct bzs_background_part *next;
    struct bzs_slice bytes;
    void (*release)(void *part); /**< Any thread may call this once the bytes are sent or dropped. */
};

/** Returns true if the client has named Valkey GLIDE as its library. It works for a proxy session too. */
bool bzs_session_is_glide(const struct bzs_session *session);

/** One background command. */
struct bzs_background {
    /* These fields are constant once another thread can see the command. */
    struct bzs_worker *worker;
    struct bzs_queued *queued;
    blitzdb *db;
    uint64_t session_id;
    int64_t since_ms;      /**< The time of its creation on the monotonic clock. */
    uint64_t ticket;       /**< The ticket of a long command; see sharding/router.h. */
    uint64_t leader_epoch; /**< The role epoch in which a leader admitted the command, or 0. */
    /**
     * A reference to the user whose permissions apply. The thread that serves a blocked command replaces the
     * user with its current version.
     */
    struct bzs_user *caller;
    void *user; /**< Data of the code that runs the command. */
    struct bzs_login_permit *login_permit;

    /**
     * The session, or NULL once it has been canceled. The session's worker may dereference it. Another thread
     * may do so only while it holds the mutex of the blocked clients and the command is in their queues.
     */
    struct bzs_session *_Atomic session;
    /** The client has disconnected, or has only stopped sending. TCP does not tell which. */
    _Atomic bool has_input_ended;
    _Atomic(struct bzs_background_part *) parts; /**< The parts that await the worker, newest first. */

    /* Only the worker's thread uses these fields. */
    bool wants_input; /**< The arguments point into the connection's input, which `queued` must take over. */
    /** Tracking invalidations that must follow the reply, or else the client would cache a stale reply. */
    struct bzs_reply invalidations;
    bool invalidates_own_keys; /**< `invalidations` includes the keys on which the command is blocked. */

    /* These fields are for a blocked command. The mutex of the blocked clients guards them. */
    struct bzs_blocked_client client;
    uint32_t type;              /**< The ::blitzdb_type that the command waits for. */
    bool is_disconnected;       /**< The command's client is known to have disconnected. */
    struct bzs_slice ready_key; /**< The key for which the command is being run. */

    /* The thread that runs the command uses these fields, and afterwards the worker does. */
    struct bzs_reply reply;
    uint64_t log_begin; /**< The end of the WAL before the command ran. */
    uint64_t hits, misses;
    uint16_t keyspace;      /**< The keyspace, which a transaction may change. */
    uint8_t login_stage;    /**< See session/dispatch/login.h. */
    bool speaks_tls;        /**< The client uses TLS. */
    bool is_from_glide;     /**< The result of bzs_session_is_glide() for its session. */
    bool closes_connection; /**< The connection is closed after the reply. */
    bool wrote;             /**< The handler has noted a write in its proxy session. */
    struct bzs_reply tally; /**< The statistics of a script's commands (dispatch/accounting.h). */
    int64_t taken_ns;
    struct bzs_job job;
    struct bzs_background *next; /**< The next completed command. */
    char address[];              /**< A copy of the session's two addresses. */
};

/**
 * Creates a background command with a copy of the call's arguments. Very large arguments stay in the
 * connection's input instead (see `wants_input`). Returns NULL if memory ran out.
 */
struct bzs_background *bzs_background_create(const struct bzs_call *call);

/** Frees a background command. A large one is freed in a pool thread. */
void bzs_background_destroy(struct bzs_background *background);

/** Hands a finished command back to its worker. Any thread may call it. */
void bzs_background_complete(struct bzs_background *background);

/** Hands output of a running command to its worker, which sends it without a copy. Any thread may call it. */
void bzs_background_send_part(struct bzs_background *background, struct bzs_background_part *part);

/** Appends the parts that have arrived, in their order. Returns false if there are none. */
bool bzs_background_append_parts(struct bzs_background *background, struct bzs_reply *reply);

/** Appends the command's reply, without copying a large one, and takes ownership of the command. */
void bzs_background_append_reply(struct bzs_background *background, struct bzs_reply *reply);

#endif
