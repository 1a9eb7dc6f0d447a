/**
 * @file
 * @brief One connection: the input that is not yet a command, the output that is not yet sent, and the
 * session whose commands come over it.
 *
 *     bytes --> bzs_connection_input() --> resp --> bzs_session_run() --> reply --> the loop sends
 *                      |  what is left over waits in `input`
 *
 * A connection calls neither the system nor epoll: the loop receives, hands the bytes over and sends what
 * bzs_connection_sendable() allows, over the transport of the stream. Input is parsed where it was received;
 * only an unfinished command, or commands beyond the share of one turn, are copied into the connection's own
 * buffer, which is released as soon as it is empty.
 *
 * Held replies: with `appendfsync always` or CLIENT DURABILITY always the answer to a write, and all that
 * follow it, wait until the log is durable up to the position noted after the write. Two waves are enough:
 * `held_first` is the one the syncer was asked for, `held_last` gathers everything after it.
 *
 * Ownership and threads: a connection belongs to the thread of its loop. What others may see of it stands in
 * its session.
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
#include "session/session.h"
#include "transport/transport.h"

struct bzs_resp_batch;

/** Output from this point of the stream on must not leave before the log is durable up to that position. */
struct bzs_held {
    uint64_t output_begin; /**< stream offset, see bzs_reply_stream_end(); UINT64_MAX: nothing is held */
    uint64_t log_position; /**< what blitzdb_durable_position() has to reach */
};

/** One connection. */
struct bzs_connection {
    struct bzs_session session;
    struct bzs_stream stream;
    struct bzs_input input; /**< bytes not yet run: an unfinished command, or more than one turn runs */
    struct bzs_resp parser;
    struct bzs_reply reply;
    struct bzs_held held_first, held_last;
    uint64_t iteration_begin; /**< stream offset at which the output of this turn begins */
    struct bzs_link active;   /**< in the loop's list of connections to finish in this turn, or of runnable */
    struct bzs_link held;     /**< in the loop's list of connections with held replies */
    bool commands_left; /**< `input` may hold a whole command: run again without waiting for the socket */
    char addresses[];   /**< of both sides, for the session */
};

/** The connection of a session that has one. */
static inline struct bzs_connection *bzs_connection_of(struct bzs_session *session) {
    return BZS_LINK_OWNER(session, struct bzs_connection, session);
}

/**
 * Creates a connection with a new session. The stream is the connection's once this succeeded.
 * @retval NULL no memory.
 */
struct bzs_connection *bzs_connection_create(struct bzs_worker *worker, struct bzs_stream stream);

/** The same for a stream that is relayed: it has the addresses of the socket that its client is at. */
struct bzs_connection *bzs_connection_create_as(struct bzs_worker *worker, struct bzs_stream stream,
                                                int address_fd);

/** Closes the stream, leaves all lists but that of all sessions and releases everything. NULL is allowed. */
void bzs_connection_destroy(struct bzs_connection *connection);

/**
 * Where the next bytes should be received because they belong to a long value, so that they are not copied
 * once more; then bzs_input_received() and bzs_connection_input() with no bytes follow.
 * @retval NULL anywhere will do.
 */
char *bzs_connection_input_space(struct bzs_connection *connection, size_t *size_out);

/**
 * Runs the commands in these bytes, after those already waiting, up to the share of one turn. The bytes are
 * changed (inline commands are unquoted in place). `size` 0 goes on with what is waiting. The batch is the
 * thread's, for many commands at once.
 */
void bzs_connection_input(struct bzs_connection *connection, struct bzs_resp_batch *batch, char *data,
                          size_t size);

/** Bytes of the output that may be sent now. */
size_t bzs_connection_sendable(const struct bzs_connection *connection);

/** Holds everything put out since `iteration_begin` until the log is durable up to `log_position`. */
void bzs_connection_hold(struct bzs_connection *connection, uint64_t log_position);

/** Lets go what is durable; false while something is still held. */
bool bzs_connection_release(struct bzs_connection *connection, uint64_t durable_position);

/** True while something is held. */
bool bzs_connection_is_held(const struct bzs_connection *connection);

/** Takes back the answers that are held, or else those of this turn, which cannot be kept, and closes the
 * connection. */
void bzs_connection_discard_replies(struct bzs_connection *connection);

/**
 * True while no command may run: so much output waits, for the syncer or for the peer to read it, or the last
 * command waits itself.
 */
bool bzs_connection_is_paused(const struct bzs_connection *connection);

/**
 * A client that waits for the syncer is not read. One that has many replies unread is, up to the limit of its
 * input: it may be busy sending all of a pipeline before it reads the first answer.
 */
bool bzs_connection_wants_input(const struct bzs_connection *connection);

/** Refreshes the numbers that CLIENT LIST shows; more than 4 GiB are shown as that. */
void bzs_connection_update_stats(struct bzs_connection *connection);

/** The same for the output alone: after sending, nothing else is new. */
void bzs_connection_update_output_stats(struct bzs_connection *connection);

#endif
