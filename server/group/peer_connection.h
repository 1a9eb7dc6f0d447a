/**
 * @file
 * @brief One connection between members: speaks wire.h over a stream. Knows no clock and no loop.
 *
 * A call moves about a megabyte at most, so that other connections get their turn. Each returns NULL, or why
 * the talk has to be ended.
 */
#ifndef BLITZDB_SERVER_PEER_CONNECTION_H
#define BLITZDB_SERVER_PEER_CONNECTION_H

#include "group/send_queue.h"
#include "group/wire.h"
#include "transport/transport.h"

/** What all talks of a server share; borrowed. */
struct bzs_peer_context {
    const struct bzs_config *config;
    const struct bzs_messages *messages;
    struct bzs_tls *tls;
    /** Takes a whole message, and may send others. */
    void (*receive)(void *user, const char *from, uint8_t kind, struct bzs_slice message);
    void *user;
};

/** Zeroed, with a plain stream and for the caller an address, it can begin. */
struct bzs_peer_connection {
    const struct bzs_peer_context *context;
    struct bzs_stream stream;
    char address[BZS_ADDRESS_TEXT_SIZE]; /**< of the other side */
    bool has_hello;                      /**< its hello has come */
    bool is_open;                        /**< and its proof */
    struct bzs_wire wire;
    struct bzs_input input, output;
    struct bzs_input message; /**< the frames so far of one that goes on */
};

/** Begins the handshake on a stream that is connected. */
const char *bzs_peer_connection_begin(struct bzs_peer_connection *connection,
                                      const struct bzs_peer_context *context, bool is_caller);
/** Closes the stream; it can begin again with another. */
void bzs_peer_connection_end(struct bzs_peer_connection *connection);

/** Works off what has arrived. */
const char *bzs_peer_connection_receive(struct bzs_peer_connection *connection);

/** Sends its part of the handshake, and after that parcels. */
const char *bzs_peer_connection_send(struct bzs_peer_connection *connection, struct bzs_send_queue *queue);
/** True if that has something to do. */
bool bzs_peer_connection_has_output(const struct bzs_peer_connection *connection,
                                    const struct bzs_send_queue *queue);

#endif
