#include "raft/group/peer_connection.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum {
    FRAME_SIZE_MAX = BZS_FRAME_HEADER_SIZE + BZS_FRAME_CONTENT_MAX + BZS_FRAME_TAG_SIZE,
    BUFFER_SIZE = 3 * FRAME_SIZE_MAX, /* The bytes that one system call transfers. */
    ROUNDS_MAX = 12,
};

_Static_assert(BUFFER_SIZE - FRAME_SIZE_MAX >= 2 * BZS_STREAM_ROOM_MIN, "input fits after a partial frame");

static const char no_memory[] = "out of memory";
static const char other_secret[] = "its 'group-secret' is different";

static const char *put(struct bzs_input *buffer, const void *bytes, size_t size) {
    return bzs_input_append(buffer, bytes, size) ? NULL : no_memory;
}

const char *bzs_peer_connection_begin(struct bzs_peer_connection *connection,
                                      const struct bzs_peer_context *context, bool is_caller) {
    connection->context = context;
    bzs_wire_init(&connection->wire, &context->config->group, is_caller);
    if (context->config->group.speaks_tls &&
        !bzs_stream_start_member_tls(&connection->stream, context->tls, is_caller))
        return "the TLS handshake cannot start";
    return is_caller ? put(&connection->output, &connection->wire.hello, sizeof(connection->wire.hello))
                     : NULL;
}

void bzs_peer_connection_end(struct bzs_peer_connection *connection) {
    connection->stream.transport->close(&connection->stream);
    connection->stream = (struct bzs_stream){.transport = &bzs_transport_plain, .fd = -1};
    connection->has_hello = connection->is_open = false;
    bzs_wire_deinit(&connection->wire);
    bzs_input_deinit(&connection->input);
    bzs_input_deinit(&connection->output);
    bzs_input_deinit(&connection->message);
}

/* ---- Receiving. Each step reports the number of bytes that it has used, or 0 if it needs more. ---- */

static const char *receive_hello(struct bzs_peer_connection *connection, const char *bytes, size_t size,
                                 size_t *used_out) {
    struct bzs_wire *wire = &connection->wire;
    struct bzs_hello hello;
    if (!bzs_wire_may_be_hello((struct bzs_slice){bytes, size}))
        return "it is not a group member, or its 'group-tls' is different";
    if (size < sizeof(hello))
        return NULL;
    memcpy(&hello, bytes, sizeof(hello));
    *used_out = sizeof(hello);
    if (!wire->is_caller && put(&connection->output, &wire->hello, sizeof(hello)) != NULL)
        return no_memory;
    const char *why = bzs_wire_receive_hello(wire, &hello, connection->context->config->group.secret);
    if (why != NULL)
        return why;
    if (wire->is_caller && strcmp(hello.address, connection->address) != 0)
        return "its 'group-address' is different; use the same address for a member everywhere";
    memcpy(connection->address, hello.address, sizeof(hello.address));
    connection->has_hello = true;
    return wire->is_caller ? put(&connection->output, wire->proof, BZS_PROOF_SIZE) : NULL;
}

/**
 * Verifies the peer's proof that it knows the secret. The reply to a wrong proof is all zeros, so that both
 * servers log the cause.
 */
static const char *receive_proof(struct bzs_peer_connection *connection, const char *bytes, size_t size,
                                 size_t *used_out) {
    static const uint8_t zeros[BZS_PROOF_SIZE];
    if (size < BZS_PROOF_SIZE)
        return NULL;
    *used_out = BZS_PROOF_SIZE;
    connection->is_open = bzs_wire_verify_proof(&connection->wire, bytes);
    if (!connection->wire.is_caller &&
        put(&connection->output, connection->is_open ? connection->wire.proof : zeros, BZS_PROOF_SIZE) !=
            NULL)
        return no_memory;
    return connection->is_open ? NULL : other_secret;
}

/**
 * Passes a complete message to the callback. The buffer is kept after a large Raft message, because more are
 * likely to follow. Any small message, such as the next heartbeat, frees it.
 */
static void deliver(struct bzs_peer_connection *connection, uint8_t kind) {
    const struct bzs_peer_context *context = connection->context;
    struct bzs_input *message = &connection->message;
    bool is_large = message->end > BZS_FRAME_CONTENT_MAX;
    if (is_large && kind != BZS_SEND_RAFT && context->receive_large != NULL)
        context->receive_large(context->user, connection->address, kind, message);
    else
        context->receive(context->user, connection->address, kind,
                         (struct bzs_slice){message->data, message->end});
    if (is_large && kind == BZS_SEND_RAFT)
        message->end = 0;
    else
        bzs_input_deinit(message);
}

static const char *receive_frame(struct bzs_peer_connection *connection, const char *bytes, size_t size,
                                 size_t *used_out) {
    struct bzs_wire_frame frame;
    struct bzs_input *message = &connection->message;
    bool is_expected = !connection->wire.is_caller || connection->carries_tunnels;
    int used = is_expected
                   ? bzs_wire_decode(&connection->wire, (struct bzs_slice){bytes, size}, message, &frame)
                   : -EBADMSG;
    if (used <= 0)
        return used == 0 ? NULL : used == -ENOMEM ? no_memory : "a message is damaged";
    *used_out = (size_t)used;
    if (frame.kind == BZS_SEND_TUNNEL && connection->wire.received.frames == 1 &&
        !connection->carries_tunnels) {
        connection->carries_tunnels = true;
        bzs_input_deinit(message);
        return size == (size_t)used ? NULL : "it did not wait for its tunnel link to be accepted";
    }
    if ((connection->carries_tunnels && frame.has_more) || message->end > bzs_send_item_size_max(frame.kind))
        return "a message is too large";
    if (!frame.has_more)
        deliver(connection, frame.kind);
    return NULL;
}

/** Handles the input after `arrived_size` more bytes have been received into it. The buffer keeps its size.
 */
static const char *receive_input(struct bzs_peer_connection *connection, size_t arrived_size) {
    struct bzs_input *input = &connection->input;
    const char *why = NULL;
    bzs_input_received(input, arrived_size);
    for (size_t used = 1; why == NULL && used > 0 && bzs_input_size(input) > 0; input->begin += used) {
        const char *bytes = input->data + input->begin;
        size_t size = bzs_input_size(input);
        used = 0;
        why = connection->is_open     ? receive_frame(connection, bytes, size, &used)
              : connection->has_hello ? receive_proof(connection, bytes, size, &used)
                                      : receive_hello(connection, bytes, size, &used);
    }
    return why;
}

static const char *receive_rounds(struct bzs_peer_connection *connection) {
    struct bzs_input *input = &connection->input;
    ssize_t size = BUFFER_SIZE;
    for (int round = 0; round < ROUNDS_MAX && size > (ssize_t)BZS_STREAM_ROOM_MIN; round++) {
        size_t room = BUFFER_SIZE - bzs_input_size(input);
        if (!bzs_input_reserve(input, room))
            return no_memory;
        size = connection->stream.transport->receive(&connection->stream, input->data + input->end, room);
        if (size < 0 && errno != EAGAIN)
            return strerror(errno);
        const char *why = size > 0 ? receive_input(connection, (size_t)size) : NULL;
        if (why != NULL)
            return why;
        connection->stream.has_ended |= size == 0;
        if (connection->stream.has_ended)
            return connection->stream.is_handshaking
                       ? "the TLS handshake failed; check 'group-tls' and both certificates"
                       : "it has closed the connection";
    }
    return NULL;
}

const char *bzs_peer_connection_receive(struct bzs_peer_connection *connection) {
    const char *why = receive_rounds(connection);
    bzs_input_consume(&connection->input, 0); /* This releases the memory that is no longer needed. */
    return why;
}

/* ---- Sending ---- */

static bool fill_output(struct bzs_peer_connection *connection, struct bzs_send_queue *queue) {
    struct bzs_input *output = &connection->output;
    while (connection->is_open && queue->first != NULL &&
           bzs_input_size(output) + FRAME_SIZE_MAX <= BUFFER_SIZE) {
        const struct bzs_wire_frame frame = bzs_send_item_take_frame(queue->first);
        if ((frame.has_more && !bzs_input_reserve(output, BUFFER_SIZE - bzs_input_size(output))) ||
            !bzs_wire_encode(&connection->wire, &frame, output))
            return false;
        if (!frame.has_more)
            free(bzs_send_queue_pop(queue));
    }
    return true;
}

bool bzs_peer_connection_has_output(const struct bzs_peer_connection *connection,
                                    const struct bzs_send_queue *queue) {
    return connection->stream.has_unsent ||
           (!connection->stream.is_handshaking && bzs_input_size(&connection->output) > 0) ||
           (connection->is_open && queue->first != NULL);
}

const char *bzs_peer_connection_send(struct bzs_peer_connection *connection, struct bzs_send_queue *queue) {
    struct bzs_input *output = &connection->output;
    for (int round = 0; round < ROUNDS_MAX && bzs_peer_connection_has_output(connection, queue); round++) {
        if (!fill_output(connection, queue))
            return no_memory;
        const struct iovec part = {output->data != NULL ? output->data + output->begin : NULL,
                                   bzs_input_size(output)};
        ssize_t sent = connection->stream.transport->send(&connection->stream, &part, 1);
        if (sent < 0)
            return errno == EAGAIN ? NULL : strerror(errno);
        bzs_input_consume(output, (size_t)sent);
    }
    return NULL;
}
