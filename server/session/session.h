/**
 * @file
 * @brief A session is the state of one client: its user, keyspace, transaction, durability, protocol and
 *        suspension.
 *
 * Everything that commands read or change is here, so a command needs no socket. Any code that has a worker
 * and a reply buffer can create a session: a connection (net/connection.h), a replay or a test. A command
 * asks for its connection to be closed by setting `close_when_sent` or `close_now`.
 *
 * Ownership and threads: a session belongs to the thread of its worker. Other threads may read the fields
 * that CLIENT LIST shows while they hold the worker's `sessions_mutex`, and nothing else.
 */
#ifndef BLITZDB_SERVER_SESSION_H
#define BLITZDB_SERVER_SESSION_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "base/link.h"
#include "base/map.h"
#include "base/slice.h"
#include "protocol/reply.h"
#include "session/suspension.h"

struct bzs_command;
struct bzs_background;
struct bzs_multi;
struct bzs_peer;
struct bzs_queued;
struct bzs_server;
struct bzs_user;
struct bzs_worker;

/** The durability of a session's writes, as set by CLIENT DURABILITY. */
enum bzs_durability {
    BZS_DURABILITY_DEFAULT = 0, /**< as the setting appendfsync says */
    BZS_DURABILITY_ALWAYS,
    BZS_DURABILITY_EVERYSEC,
    BZS_DURABILITY_NO,
};

/** The flags of a session's `modes`. */
enum bzs_session_modes {
    BZS_MODE_SUBSCRIBED = 1,       /**< it subscribes to a channel or a pattern */
    BZS_MODE_MONITOR = 2,          /**< sees the commands of others */
    BZS_MODE_REPLY_OFF = 4,        /**< CLIENT REPLY OFF */
    BZS_MODE_REPLY_SKIP = 8,       /**< the command that runs is not answered */
    BZS_MODE_REPLY_SKIP_NEXT = 16, /**< the next command is not answered */
    BZS_MODE_CACHING = 32,         /**< CLIENT CACHING, for the next command */
    BZS_MODE_NO_EVICT = 64,        /**< CLIENT NO-EVICT, which only CLIENT LIST uses */
    BZS_MODE_NO_TOUCH = 128,       /**< CLIENT NO-TOUCH, which only CLIENT LIST uses */
};

/** The addresses of a session that has none. */
#define BZS_NO_ADDRESS "?:0\0?:0"

/** One session. */
struct bzs_session {
    struct bzs_worker *worker; /**< the worker whose thread runs the commands; see net/balance.h */

    /* Constant after creation */
    struct bzs_reply *reply; /**< the buffer for the replies */
    const char *address;     /**< the peer's address (address.h), followed by the local one */
    uint64_t id;
    int64_t created_ms; /**< on the clock of the worker's `tick_ms` */

    /* Changed by commands, only in the thread of the worker */
    blitzdb *db;             /**< the keyspace's handle, with the session's durability */
    struct bzs_multi *multi; /**< what MULTI has queued and WATCH watches; NULL: nothing */
    uint64_t wrote_up_to;    /**< the end of the log after its last write */
    /** No action after this count of `actions_queued` is from this session. UINT64_MAX means unknown. */
    uint64_t published_up_to;
    int64_t unauthenticated_since_ms; /**< when the session became unauthenticated, by `tick_ms` */
    struct bzs_suspension suspension;
    /**
     * The background command that the suspension waits for, or NULL. In a proxy session, it is the command
     * being run.
     */
    struct bzs_background *background;
    int fd;             /**< the socket that CLIENT LIST shows, or -1 */
    uint8_t durability; /**< ::bzs_durability */
    uint8_t
        run_shortfall; /**< by how much the next run of GETs is shorter than a batch (dispatch/get_run.h) */
    uint8_t prefetch_pause;   /**< the batches whose elements will not be prefetched (element_prefetch.h) */
    bool holds_replies;       /**< writes are answered after their sync */
    bool authenticated;       /**< set by bzs_session_set_authenticated() */
    bool in_exec;             /**< a transaction or script is running, so no command may suspend */
    bool wrote;               /**< a write command ran in this iteration */
    bool must_hold;           /**< the reply to such a write must wait for its sync */
    bool close_when_sent;     /**< run nothing more, and close once the output has been sent */
    bool close_now;           /**< close at once and drop the output */
    bool accepts_lag : 1;     /**< READONLY was called, so a follower may answer reads */
    bool is_on_data : 1;      /**< in a Raft group, the last command touched data */
    bool speaks_tls : 1;      /**< the client uses TLS, so it is sent to the TLS ports of other members */
    bool syncs_functions : 1; /**< REPLCONF has asked for an RDB of the functions alone */
    bool syncs_rdb_only : 1;  /**< REPLCONF has said that the client expects no commands after the RDB */
    bool syncs_with_mark : 1; /**< REPLCONF has said that an end mark may replace the size of the RDB */
    bool is_replica : 1;      /**< the client has behaved like a replica of Redis, so SYNC is refused */
    bool is_sentinel : 1;     /**< the client has connected to `sentinel-port` */
    bool must_save : 1;       /**< the transaction or script ran FLUSHALL, and saves when it ends */
    bool in_script : 1;       /**< the running command was called by a script */
    /** the client called SHUTDOWN, and its socket stays open until the database is closed */
    bool ends_server : 1;
    bool has_tunnel : 1;      /**< this member forwards the client to the leader (forwarding.h) */
    bool is_forwarded : 1;    /**< another member forwards the client to this one */
    bool is_draining : 1;     /**< the member that forwards the client is stopping (drain.h) */
    bool needs_login : 1;     /**< that member requires a login, even if this one does not */
    bool finds_leader : 1;    /**< the client looks for the leader by itself, and is never forwarded */
    bool wrote_as_leader : 1; /**< the client wrote while this member led, and has to be closed */
    bool repeats_login : 1;   /**< the current login has already waited for new users (dispatch/login.h) */
    /** the command that is dispatched again has already waited for new users (users_wait.h) */
    bool has_awaited_users : 1;
    bool has_awaited_rights : 1; /**< a command that would open a tunnel was denied (users_wait.h) */

    /* Shown by CLIENT LIST: written by the worker's thread, read by others under its sessions' mutex */
    _Atomic uint8_t protocol;
    _Atomic uint16_t keyspace;
    _Atomic uint8_t modes;                       /**< ::bzs_session_modes */
    _Atomic uint8_t blocked;                     /**< ::bzs_session_blocked, which other threads may change */
    _Atomic bool has_timeout;                    /**< the session is blocked with a deadline */
    _Atomic bool killed;                         /**< it has to be closed; other threads may set this */
    bool is_registered;                          /**< bzs_sessions_add() has added it */
    _Atomic uint32_t watch_count;                /**< the number of watched keys after the last iteration */
    struct bzs_link all;                         /**< in the worker's list of all sessions */
    struct bzs_node by_id;                       /**< in the worker's `sessions_by_id` */
    struct bzs_link interrupted;                 /**< in the worker's `interrupted` */
    struct bzs_user *user;                       /**< retained, and changed under the mutex; see rights.h */
    char *name, *library_name, *library_version; /**< changed under the mutex; NULL: none */
    /**
     * How other threads reach the session (peer.h). Another thread may create the peer, so every load needs
     * acquire ordering.
     */
    _Atomic(struct bzs_peer *) peer;
    _Atomic(const struct bzs_command *) command; /**< the last one run, NULL before the first */
    _Atomic int64_t last_ms;                     /**< when bytes were last received or sent, by `tick_ms` */
    _Atomic uint32_t input_bytes, input_room;    /**< the input buffer after the last iteration */
    _Atomic uint32_t output_bytes, output_room;  /**< the output buffer after the last iteration */
    _Atomic uint32_t multi_bytes;                /**< the size of the MULTI queue at that time */
    _Atomic int multi_commands;                  /**< the commands in that queue, or -1 outside MULTI */
};

/**
 * Initialises a session in keyspace 0 with RESP2. It is not added to any list.
 * @param[in] reply,address borrowed for the life of the session; the address may be NULL
 */
void bzs_session_init(struct bzs_session *session, struct bzs_worker *worker, struct bzs_reply *reply,
                      const char *address);

/** Makes a session that has just been initialised a client of `sentinel-port`. */
void bzs_session_init_sentinel(struct bzs_session *session);

/** Removes the session from all lists except the registry, and frees what it owns. It must not be suspended.
 */
void bzs_session_deinit(struct bzs_session *session);

/** Ends subscriptions, tracking, monitoring and muted replies, for RESET and for the end of the session. */
void bzs_session_leave(struct bzs_session *session);

/** Restores the initial state of the session, including its protocol and login, as RESET does. */
void bzs_session_reset(struct bzs_session *session);

/** Selects a keyspace. Returns false if it does not exist. */
bool bzs_session_select(struct bzs_session *session, unsigned keyspace);

/** Sets the durability of the session's later writes. It has no effect without a WAL. */
void bzs_session_set_durability(struct bzs_session *session, enum bzs_durability durability);

/**
 * Updates the session after the database has been loaded, or after `appendfsync` or the session's user has
 * changed. The caller holds the worker's `sessions_mutex`.
 */
void bzs_session_follow(struct bzs_session *session);

/** Returns a WAL position at or after the end of the session's last write. */
uint64_t bzs_session_log_position(const struct bzs_session *session);

/** Returns the user that a login as `name` selects. On the Sentinel port, `sentinel-user` replaces "default".
 */
struct bzs_slice bzs_session_login_name(const struct bzs_session *session, struct bzs_slice name);

/**
 * Logs the session in, and takes over the caller's reference to the user. With NULL, the session gets the
 * user and login state of a new session.
 */
void bzs_session_set_user(struct bzs_session *session, struct bzs_user *user);

/**
 * Switches to the current version of the session's user. The session is closed if the user has been deleted,
 * or may no longer use a channel that the session subscribes to.
 */
void bzs_session_renew_user(struct bzs_session *session);

/**
 * Makes a FLUSHALL of the session durable if `must_save` is set. Inside a transaction or script it does
 * nothing, because a snapshot needs the locks that the transaction or script holds. A failure is reported
 * like that of any other snapshot: in the log, in INFO and by refusing writes.
 */
void bzs_session_save_flush(struct bzs_session *session);

/** Counts the session as authenticated or not. This grants no permissions. */
void bzs_session_set_authenticated(struct bzs_session *session, bool authenticated);

/** Chooses protocol 2 or 3 for the replies. */
void bzs_session_set_protocol(struct bzs_session *session, int protocol);

/** Turns a mode on or off. */
void bzs_session_set_mode(struct bzs_session *session, unsigned mode, bool on);

/** Replaces a text that CLIENT LIST shows. An empty value removes it. Returns false if memory ran out. */
bool bzs_session_set_text(struct bzs_session *session, char **text, struct bzs_slice value);

/**
 * Returns the session's peer, which is created if necessary, or NULL if memory runs out. The caller is the
 * worker's thread or holds the worker's `sessions_mutex`.
 */
struct bzs_peer *bzs_session_peer(struct bzs_session *session);

/** Closes a session before its next command. The caller's `own` session is closed after its reply. The caller
 * holds the `sessions_mutex` of the session's worker. */
void bzs_session_kill(struct bzs_session *session, const struct bzs_session *own);

/** Returns true once the session must run no more commands. */
static inline bool bzs_session_is_over(const struct bzs_session *session) {
    return session->close_when_sent || session->close_now ||
           atomic_load_explicit(&session->killed, memory_order_relaxed);
}

/** Records whether a command was a write, whose reply may have to wait for the WAL. */
static inline void bzs_session_note_write(struct bzs_session *session, bool writes) {
    session->wrote |= writes;
    session->must_hold |= writes && session->holds_replies;
}

/** Returns true while the session is suspended and has not been woken. */
static inline bool bzs_session_is_waiting(const struct bzs_session *session) {
    return session->suspension.is_waiting;
}

/** Returns true if the session has been woken and not yet resumed. */
static inline bool bzs_session_is_woken(const struct bzs_session *session) {
    return session->suspension.reason != NULL && !session->suspension.is_waiting;
}

/** Returns true if the session may wait without limit, so that it is not kept once its input has ended. */
static inline bool bzs_session_wait_is_open_ended(const struct bzs_session *session) {
    const struct bzs_suspension *suspension = &session->suspension;
    return suspension->is_waiting &&
           (suspension->reason->is_open_ended || suspension->replicas > 0 || suspension->consumes);
}

/**
 * Returns true while an unauthenticated client waits for the slow hash of its password. Nothing more is read
 * from it meanwhile, and the input that came with the login is exempt from the limit for such clients.
 */
static inline bool bzs_session_awaits_hash(const struct bzs_session *session) {
    const struct bzs_suspend_reason *reason = session->suspension.reason;
    return !session->authenticated && reason != NULL && (session->background != NULL || reason->awaits_hash);
}

/** Returns the server's address of the connection. */
static inline const char *bzs_session_local_address(const struct bzs_session *session) {
    return session->address + strlen(session->address) + 1;
}

/** Appends the line of CLIENT LIST and CLIENT INFO, with its line end, to `line_out`. */
void bzs_session_describe(const struct bzs_session *session, int64_t tick_ms, struct bzs_reply *line_out);

/** Asks the worker to look at a killed or unblocked session. The caller holds its `sessions_mutex`. */
void bzs_session_interrupt(struct bzs_session *session);

/* ---- The registry (session_registry.c). Reserving, adding and removing need `sessions_mutex`. ---- */

/** Makes room for one more session. Returns false if the worker is stopping or there is no memory. */
bool bzs_sessions_reserve(struct bzs_worker *worker);
/** Adds a session after bzs_sessions_reserve() has succeeded. */
void bzs_sessions_add(struct bzs_worker *worker, struct bzs_session *session);
void bzs_sessions_remove(struct bzs_worker *worker, struct bzs_session *session);

/** A callback that is called for each session. */
typedef void bzs_session_visitor(void *user, struct bzs_session *session);

/**
 * Visits the sessions of one worker under its `sessions_mutex`, so the visitor must neither block nor start
 * another visit. In the worker's own thread, the visitor may also change the session.
 */
void bzs_sessions_of_worker(struct bzs_worker *worker, bzs_session_visitor *visit, void *user);

/** Visits the sessions of all workers. Only one worker is locked at a time. */
void bzs_sessions_of_server(struct bzs_server *server, bzs_session_visitor *visit, void *user);

/** Visits the session that has an id, if there is one, without looking at the others. */
void bzs_sessions_with_id(struct bzs_server *server, uint64_t id, bzs_session_visitor *visit, void *user);

/** Visits each session that has been interrupted since the last call. */
void bzs_sessions_take_interrupted(struct bzs_worker *worker, bzs_session_visitor *visit, void *user);

#endif
