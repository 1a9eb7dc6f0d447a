/**
 * @file
 * @brief One session: who it is, which keyspace and transaction it is in, when its writes are safe, which
 *        protocol it speaks, and what it waits for.
 *
 * Everything that commands change or ask for stands here, so a command needs no socket: a session can be made
 * by whoever has a worker and a writer for the replies (a test, a playback, and each connection, see
 * net/connection.h). What a command wants done to the connection, if there is one, it says by
 * `close_when_sent` and `close_now`.
 *
 * Ownership and threads: a session belongs to the thread of its worker. Other threads may read the members
 * under "shown by CLIENT LIST" while they hold the worker's `sessions_mutex`, and nothing else.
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
#include "protocol/reply.h"
#include "session/suspend.h"

struct bzs_command;
struct bzs_background;
struct bzs_multi;
struct bzs_peer;
struct bzs_queued;
struct bzs_server;
struct bzs_user;
struct bzs_worker;

/** When the writes of a session are safe: what CLIENT DURABILITY says. */
enum bzs_durability {
    BZS_DURABILITY_DEFAULT = 0, /**< as the setting appendfsync says */
    BZS_DURABILITY_ALWAYS,
    BZS_DURABILITY_EVERYSEC,
    BZS_DURABILITY_NO,
};

/** What is unusual about a session; flags of `modes`. */
enum bzs_session_modes {
    BZS_MODE_SUBSCRIBED = 1,       /**< to a channel or a pattern */
    BZS_MODE_MONITOR = 2,          /**< sees the commands of others */
    BZS_MODE_REPLY_OFF = 4,        /**< CLIENT REPLY OFF */
    BZS_MODE_REPLY_SKIP = 8,       /**< the command that runs is not answered */
    BZS_MODE_REPLY_SKIP_NEXT = 16, /**< the next one will not be */
    BZS_MODE_CACHING = 32,         /**< CLIENT CACHING, for the next command */
    BZS_MODE_NO_EVICT = 64,        /**< CLIENT NO-EVICT; shown, nothing more */
    BZS_MODE_NO_TOUCH = 128,       /**< CLIENT NO-TOUCH; shown, nothing more */
};

/** The addresses of a session that has none. */
#define BZS_NO_ADDRESS "?:0\0?:0"

/** One session. */
struct bzs_session {
    /* Constant after creation */
    struct bzs_worker *worker; /**< whose thread runs the commands; knows the server */
    struct bzs_reply *reply;   /**< where the answers go */
    const char *address;       /**< of the peer, "[address]:port" or "path:0"; then that of this side */
    uint64_t id;
    int64_t created_ms; /**< on the clock of the worker's `tick_ms` */

    /* Changed by commands, only in the thread of the worker */
    blitzdb *db;                      /**< handle of the keyspace, with the durability of the session */
    struct bzs_multi *multi;          /**< what MULTI has queued and WATCH watches; NULL: nothing */
    uint64_t wrote_up_to;             /**< end of the log after the last turn that wrote */
    int64_t unauthenticated_since_ms; /**< since when it is not logged in, on the clock of `tick_ms` */
    struct bzs_suspension suspension;
    /** The background command that the suspension waits for, or NULL. A proxy session has the one it runs. */
    struct bzs_background *background;
    int fd;                   /**< number of the socket, shown by CLIENT LIST; -1: none */
    uint8_t durability;       /**< ::bzs_durability */
    bool holds_replies;       /**< writes are answered after their sync */
    bool authenticated;       /**< true from the start if no password is set; see below who sets it */
    bool in_exec;             /**< the commands of a transaction or script run: none may wait */
    bool wrote;               /**< a write command ran in this turn */
    bool must_hold;           /**< one of them is answered after its sync only */
    bool close_when_sent;     /**< it is over once the output has left; nothing more is run */
    bool close_now;           /**< it is over, and its output is dropped */
    bool accepts_lag : 1;     /**< READONLY: a follower answers its reads */
    bool is_on_data : 1;      /**< its last command was, on a member */
    bool syncs_functions : 1; /**< REPLCONF has asked for an RDB of the functions alone */
    bool must_save : 1;       /**< FLUSHALL ran in its transaction or script, which saves at its end */
    bool in_script : 1;       /**< the running command was called by a script */
    bool ends_server : 1;     /**< by SHUTDOWN: its peer sees the end once the database is closed */

    /* Shown by CLIENT LIST: written by the worker's thread, read by others under its sessions' mutex */
    _Atomic uint8_t protocol;
    _Atomic uint16_t keyspace;
    _Atomic uint8_t modes;        /**< ::bzs_session_modes */
    _Atomic uint8_t blocked;      /**< ::bzs_session_blocked; others may end it */
    _Atomic bool has_timeout;     /**< while it is blocked: the wait has a time limit */
    _Atomic bool killed;          /**< others may say that it has to be closed */
    _Atomic uint32_t watch_count; /**< keys that WATCH watches, as of the end of the last turn */
    struct bzs_link all;          /**< in the worker's list of all sessions */
    struct bzs_user *user;        /**< held; changed under the mutex, see rights.h */
    char *name, *library_name, *library_version; /**< changed under the mutex; NULL: none */
    /** How other threads reach the session (peer.h). Another thread may create it, so every load must
     * acquire. */
    _Atomic(struct bzs_peer *) peer;
    _Atomic(const struct bzs_command *) command; /**< the last one run, NULL before the first */
    _Atomic int64_t last_ms;                     /**< when the last bytes came or went, on the same clock */
    _Atomic uint32_t input_bytes, input_room;    /**< as of the end of the last turn */
    _Atomic uint32_t output_bytes, output_room;  /**< as of then */
    _Atomic uint32_t multi_bytes;                /**< of the queue of MULTI, as of then */
    _Atomic int multi_commands;                  /**< in that queue, -1: none */
};

/**
 * Begins a session in keyspace 0, speaking RESP2. It joins no list.
 * @param[in] reply,address borrowed for as long as it lasts; the address may be NULL: there is none
 */
void bzs_session_init(struct bzs_session *session, struct bzs_worker *worker, struct bzs_reply *reply,
                      const char *address);

/** Ends it: leaves all lists but `all` and releases everything. */
void bzs_session_deinit(struct bzs_session *session);

/** Ends subscriptions, tracking, monitoring and muted replies: RESET, and at the end. */
void bzs_session_leave(struct bzs_session *session);

/** Brings the session back to how it began: what RESET does, the protocol and the login included. */
void bzs_session_reset(struct bzs_session *session);

/** Chooses the keyspace; false if there is no such one. */
bool bzs_session_select(struct bzs_session *session, unsigned keyspace);

/** Chooses the durability of the writes to come. Without a log, all are the same. */
void bzs_session_set_durability(struct bzs_session *session, enum bzs_durability durability);

/** Takes over what changed at the server: the database, once it is loaded, the setting `appendfsync` and its
 * user. Under the sessions' mutex of the worker. */
void bzs_session_follow(struct bzs_session *session);

/** Where the log ended behind the last write of this session, or somewhat later. */
uint64_t bzs_session_log_position(const struct bzs_session *session);

/** Logs the session in as a user that the caller has held for it; NULL: it is who a new one would be. */
void bzs_session_set_user(struct bzs_session *session, struct bzs_user *user);

/** Takes over what has become of its user; the session ends if that is gone, or has lost a channel that it
 * listens to. */
void bzs_session_renew_user(struct bzs_session *session);

/** Makes a FLUSHALL of the session durable if `must_save` is set. Inside a transaction or script it does
 * nothing, because a snapshot needs the locks that these hold. A failure is reported like that of any other
 * snapshot: in the log, in INFO and by refusing writes. */
void bzs_session_save_flush(struct bzs_session *session);

/** Lets the server count the session as logged in or out; it gives no rights. */
void bzs_session_set_authenticated(struct bzs_session *session, bool authenticated);

/** Chooses protocol 2 or 3 for the replies. */
void bzs_session_set_protocol(struct bzs_session *session, int protocol);

/** Turns a mode on or off. */
void bzs_session_set_mode(struct bzs_session *session, unsigned mode, bool on);

/** Replaces one of the texts shown by CLIENT LIST; empty: none. False if memory ran out. */
bool bzs_session_set_text(struct bzs_session *session, char **text, struct bzs_slice value);

/** The peer of a session, made if there is none; NULL: no memory. In the thread of its worker, or under that
 * worker's sessions' mutex. */
struct bzs_peer *bzs_session_peer(struct bzs_session *session);

/** Has a session closed before its next command; `own`, that of the caller, once it has its reply. */
void bzs_session_kill(struct bzs_session *session, const struct bzs_session *own);

/** True once nothing more is to be run. */
static inline bool bzs_session_is_over(const struct bzs_session *session) {
    return session->close_when_sent || session->close_now ||
           atomic_load_explicit(&session->killed, memory_order_relaxed);
}

/** Notes whether a command was a write, whose answer may have to wait for the log. */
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
    return suspension->is_waiting && (suspension->reason->is_open_ended || suspension->replicas > 0);
}

/**
 * Returns true while an unauthenticated client waits for the slow hash of its password. Nothing more is read
 * from it meanwhile, and the input that came with the login is exempt from the limit for such clients.
 */
static inline bool bzs_session_awaits_hash(const struct bzs_session *session) {
    const struct bzs_suspend_reason *reason = session->suspension.reason;
    return !session->authenticated && reason != NULL && (session->background != NULL || reason->awaits_hash);
}

/** The address of this side. */
static inline const char *bzs_session_local_address(const struct bzs_session *session) {
    return session->address + strlen(session->address) + 1;
}

/** Appends the line of CLIENT LIST and CLIENT INFO, with its line end, to `line_out`. */
void bzs_session_describe(const struct bzs_session *session, int64_t tick_ms, struct bzs_reply *line_out);

/** Looks at one session. */
typedef void bzs_session_visitor(void *user, struct bzs_session *session);

/**
 * Visits the sessions of one worker. Its `sessions_mutex` is held meanwhile, so the visitor must neither wait
 * nor walk itself; in the worker's own thread it may change the session, too.
 */
void bzs_sessions_of_worker(struct bzs_worker *worker, bzs_session_visitor *visit, void *user);

/** Visits the sessions of all workers, one after the other: no two of them are locked at once. */
void bzs_sessions_of_server(const struct bzs_server *server, bzs_session_visitor *visit, void *user);

#endif
