/**
 * @file
 * @brief A background command: a command that some other thread runs for a session, which waits meanwhile.
 *
 *     the session's worker         a side thread (a long command),          the session's worker
 *                                  or who writes its key (a blocked one)
 *     bzs_background_create()  ----->  runs it, bzs_background_complete()  ------>
 * bzs_background_append_reply()
 *
 * It carries all that the command needs and all that it leaves behind, so the session may end at any time:
 * a background command that comes back to nobody is destroyed. How it is run stands in
 * session/proxy_session.h.
 */
#ifndef BLITZDB_SERVER_BACKGROUND_H
#define BLITZDB_SERVER_BACKGROUND_H

#include "blocking/queues/blocked_clients.h"
#include "jobs/job_pool.h"
#include "session/call.h"

/** From this size on, copying or releasing bytes is worth avoiding in the thread of a worker. */
#define BZS_BACKGROUND_LARGE_SIZE ((size_t)256 * 1024)

/** One background command. */
struct bzs_background {
    /* Constant once it is under way */
    struct bzs_worker *worker;
    struct bzs_queued *queued;
    blitzdb *db;
    uint64_t session_id;
    int64_t since_ms;        /**< when it was made, by the monotonic clock */
    uint64_t ticket;         /**< of a long one, see sharding/router.h */
    uint64_t leader_epoch;   /**< in which a leader has admitted it; else 0 */
    struct bzs_user *caller; /**< held: whose rights count; who serves a blocked one renews it */
    void *user;              /**< of who runs it */
    struct bzs_login_permit *login_permit;

    /** NULL: it has ended; never while the background command is in a queue of waiters. Only its worker
     * follows it. */
    struct bzs_session *_Atomic session;
    _Atomic bool has_input_ended; /**< its client has gone, or only sends no more: TCP does not tell which */

    /* For the thread of the worker */
    bool wants_input; /**< the arguments stand in the connection's input, which it has to be given */
    char *input;      /**< that input */
    struct bzs_reply invalidations; /**< invalidations: before the answer they would leave it in a cache */

    /* Of a blocked one; guarded by the mutex of the waiters */
    struct bzs_blocked_client client;
    uint32_t type;              /**< the ::blitzdb_type that it waits for */
    bool is_disconnected;       /**< its client was seen to have gone */
    struct bzs_slice ready_key; /**< the key that it is run for */

    /* For who runs it, then for the worker */
    struct bzs_reply reply;
    uint64_t log_begin; /**< where the log ended before */
    uint64_t hits, misses;
    uint16_t keyspace;      /**< a transaction may change it */
    uint8_t login_stage;    /**< of a login, see session/dispatch/login.h */
    bool wrote;             /**< a script did */
    struct bzs_reply tally; /**< of the commands of a script, see session/dispatch/accounting.h */
    int64_t taken_ns;
    struct bzs_job job;
    struct bzs_background *next; /**< among those that are back */
};

/** Copies a call, or leaves huge arguments where they are (see `wants_input`). NULL means no memory. */
struct bzs_background *bzs_background_create(const struct bzs_call *call);

/** Submits the `job` and awaits it. If the pool has no thread, it destroys the command and returns false. */
bool bzs_background_submit(const struct bzs_call *call, struct bzs_background *background,
                           enum bzs_job_class job_class);

/** Suspends the session of the call until another thread has completed its background command. */
void bzs_background_await(const struct bzs_call *call, struct bzs_background *background);

/** Releases it; a large one in a side thread. */
void bzs_background_destroy(struct bzs_background *background);

/** Gives one that has run back to its worker. From any thread. */
void bzs_background_complete(struct bzs_background *background);

/** Takes those that have come back to the own worker for a session that still waits, linked by `next`. */
struct bzs_background *bzs_background_collect(struct bzs_worker *worker);

/** Appends its answer to a writer, without copying a large one; the background command is gone then. */
void bzs_background_append_reply(struct bzs_background *background, struct bzs_reply *reply);

#endif
