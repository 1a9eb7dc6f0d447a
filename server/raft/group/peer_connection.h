/**
 * @file
 * @brief One connection between two members. It speaks the protocol of wire.h over a stream, and has no
 * timers and no event loop.
 *
 * One call transfers about a megabyte at most, so that other connections are not starved. The functions that
 * return a string return NULL on success, or the reason why the connection must be closed.
 */
#ifndef BLITZDB_SERVER_PEER_CONNECTION_H
#define BLITZDB_SERVER_PEER_CONNECTION_H

#include "raft/group/send_queue.h"
#include "raft/group/wire.h"
#include "transport/transport.h"

struct bzs_peer_connection;

/** What all peer connections of a server share; all of it is borrowed. */
struct bzs_peer_context {
    const struct bzs_config *config;
    const struct bzs_messages *messages;
    struct bzs_tls *tls;
    /** Receives a complete message. The callback may send messages. */
    void (*receive)(void *user, const char *from, uint8_t kind, struct bzs_slice message);
    void *user;
    /** Returns the first message of a new outgoing link, or NULL. The callback is optional. */
    struct bzs_send_item *(*greet)(void *user, const char *address);
    /**
     * Takes over an incoming connection that carries tunnels (net/tunnel_link.h). If the callback does not
     * take the connection, it is closed. The callback is optional.
     */
    void (*adopt)(void *user, struct bzs_peer_connection *connection);
    /** Called when an incoming link has ended. The callback is optional. */
    void (*lose)(void *user, const char *from);
    /**
     * If this callback is set, it receives the bus messages that span several frames instead of `receive`,
     * and may take over their memory.
     */
    void (*receive_large)(void *user, const char *from, uint8_t kind, struct bzs_input *message);
};

/**
 * A connection. Before bzs_peer_connection_begin(), it must be zeroed except for `stream`, which uses the
 * plain transport, and for the `address` of an outgoing connection.
 */
struct bzs_peer_connection {
    const struct bzs_peer_context *context;
    struct bzs_stream stream;
    char address[BZS_ADDRESS_TEXT_SIZE]; /**< The peer's address. */
    bool has_hello;                      /**< The peer's hello has arrived. */
    bool is_open;                        /**< The peer's proof has been verified. */
    bool carries_tunnels; /**< This is a tunnel link (net/tunnel_link.h), on which both sides send frames. */
    struct bzs_wire wire;
    struct bzs_input input, output;
    struct bzs_input message; /**< The frames received so far of an incomplete message. */
};

/** Begins the handshake on a connected stream. */
const char *bzs_peer_connection_begin(struct bzs_peer_connection *connection,
                                      const struct bzs_peer_context *context, bool is_caller);
/** Closes the stream. The connection can then begin again with another stream. */
void bzs_peer_connection_end(struct bzs_peer_connection *connection);

/** Reads and handles the input that has arrived. */
const char *bzs_peer_connection_receive(struct bzs_peer_connection *connection);

/** Sends this side's part of the handshake, and then the queued messages. */
const char *bzs_peer_connection_send(struct bzs_peer_connection *connection, struct bzs_send_queue *queue);
/** Returns true if bzs_peer_connection_send() has something to send. */
bool bzs_peer_connection_has_output(const struct bzs_peer_connection *connection,
                                    const struct bzs_send_queue *queue);

#endif
