/**
 * @file
 * @brief A client connection: its unparsed input, its unsent output and its session.
 *
 *     bytes --> bzs_connection_input() --> resp --> bzs_session_run() --> reply --> the loop sends
 *
 * A connection does no I/O itself. The event loop receives the bytes, passes them in, and sends as much
 * output as bzs_connection_sendable() allows. Input is parsed in the buffer where it was received. Only an
 * incomplete command, or commands beyond the limit of one iteration, are copied into `input`, whose memory is
 * released as soon as it is empty.
 *
 * A reply that depends on the log is *held*: it stays in the output buffer, with all output after it, until
 * the log is durable (in a Raft group, committed) up to a position. Two holds are enough. `held_first` waits
 * for the sync that has been requested, and `held_last` covers all later output.
 *
 * A connection belongs to the thread of its loop. Other threads read only parts of its session.
 */
#ifndef BLITZDB_SERVER_CONNECTION_H
#define BLITZDB_SERVER_CONNECTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/input.h"
#include "base/link.h"
#include "protocol/reply.h"
#include "protocol/resp.h"
#include "session/large_value.h"
#include "session/session.h"
#include "transport/transport.h"

struct bzs_resp_batch;
struct bzs_tunnel;

/** The output from `output_begin` on must not be sent before the log is durable up to `log_position`. */
struct bzs_held {
    uint64_t output_begin; /**< An offset from bzs_reply_stream_end(), or UINT64_MAX if nothing is held. */
    uint64_t log_position;
};

struct bzs_connection {
    struct bzs_session session;
    struct bzs_stream stream;
    struct bzs_input input;              /**< The bytes that have not been run yet. */
    struct bzs_large_value *large_value; /**< The arguments that are kept apart from `input`. */
    struct bzs_resp parser;
    struct bzs_reply reply;
    struct bzs_held held_first, held_last;
    uint64_t iteration_begin;  /**< The stream offset at which the output of this iteration begins. */
    struct bzs_link active;    /**< The link in the loop's list `active` or `runnable`. */
    struct bzs_link held;      /**< The link in the loop's list `held`. */
    struct bzs_tunnel *tunnel; /**< This end of the tunnel of a forwarded client, or NULL. */
    bool commands_left;        /**< `input` may hold a complete command, which can run without new input. */
    bool paused_at_once;       /**< The last run of the pipeline stopped after one command. */
    /** The connection is on the first loop because the load was light (balance.h). */
    bool is_gathered;
    bool is_broken;   /**< See bzs_connection_note_reset(). */
    char addresses[]; /**< The remote and the local address, as two strings. */
};

/** Returns the connection of a session. The session must belong to a connection. */
static inline struct bzs_connection *bzs_connection_of(struct bzs_session *session) {
    return BZS_LINK_OWNER(session, struct bzs_connection, session);
}

/**
 * Creates a connection with a new session, and takes over the stream. Returns NULL if memory ran out. In that
 * case the caller keeps the stream.
 */
struct bzs_connection *bzs_connection_create(struct bzs_worker *worker, struct bzs_stream stream);

/** Like bzs_connection_create(), but takes the addresses from the socket `address_fd`, for a relay. */
struct bzs_connection *bzs_connection_create_as(struct bzs_worker *worker, struct bzs_stream stream,
                                                int address_fd);

/** Like bzs_connection_create(), but with the given addresses, which are copied. */
struct bzs_connection *bzs_connection_create_named(struct bzs_worker *worker, struct bzs_stream stream,
                                                   const char *remote, const char *local);

/**
 * Closes the stream and frees the connection, which may be NULL. The caller must have removed its session
 * from the worker's list of sessions.
 */
void bzs_connection_destroy(struct bzs_connection *connection);

/**
 * Returns the place where the rest of a long value should be received, which saves a copy, or NULL
 * if no such value is pending. After receiving there, the caller calls bzs_connection_received() and then
 * bzs_connection_input() without bytes.
 */
char *bzs_connection_input_space(struct bzs_connection *connection, size_t *size_out);

/** Notes that `size` bytes were received into the place that bzs_connection_input_space() returned. */
void bzs_connection_received(struct bzs_connection *connection, size_t size);

/**
 * Runs the buffered commands and then those in `data`, up to the limit of one iteration. `size` may be 0. The
 * bytes may be changed, because inline commands are unquoted in place. `batch` is the thread's scratch space
 * for parsing several commands at once.
 */
void bzs_connection_input(struct bzs_connection *connection, struct bzs_resp_batch *batch, char *data,
                          size_t size);

/** Returns the number of output bytes that may be sent now. */
size_t bzs_connection_sendable(const struct bzs_connection *connection);

/** Holds all output from `iteration_begin` on until the log is durable up to `log_position`. */
void bzs_connection_hold(struct bzs_connection *connection, uint64_t log_position);

/** Ends the holds up to a log position. Returns true if no output is held any more. */
bool bzs_connection_release(struct bzs_connection *connection, uint64_t durable_position);

/** Returns true while some output is held. */
bool bzs_connection_is_held(const struct bzs_connection *connection);

/**
 * Discards the held replies or, if none are held, the replies of this iteration. The connection is closed
 * after its earlier replies have been sent.
 */
void bzs_connection_discard_replies(struct bzs_connection *connection);

/**
 * Notes that the client can receive no more replies, and closes the connection. A client that this member
 * forwards is only marked as broken, so that its commands still run and their replies are dropped. Those
 * commands may be waiting for the tunnel, whereas a direct client's would have run already.
 */
void bzs_connection_note_reset(struct bzs_connection *connection);

/**
 * Returns true while no further command may run. That is the case if too much output is held or unread, if
 * the session is waiting, or if its tunnel accepts no more commands.
 */
bool bzs_connection_is_paused(const struct bzs_connection *connection);

/**
 * Returns true if the loop should read from the connection. The loop does not read from a paused connection
 * with held replies. It does read from a client with many unread replies, up to the input limit, because that
 * client may send a whole pipeline before it reads the first reply.
 */
bool bzs_connection_wants_input(const struct bzs_connection *connection);

/**
 * Returns true if the client sends commands faster than they run. The loop then stops reading until the
 * buffered input has shrunk, so that the whole pipeline does not end up in memory.
 */
bool bzs_connection_has_backlog(const struct bzs_connection *connection);

/** Updates the statistics that CLIENT LIST shows. Sizes above 4 GiB are shown as 4 GiB. */
void bzs_connection_update_stats(struct bzs_connection *connection);

/** Updates only the output statistics. This is enough after a send, which changes no other statistics. */
void bzs_connection_update_output_stats(struct bzs_connection *connection);

#endif
