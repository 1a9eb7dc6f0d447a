#include "raft/group/peer_connection.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { ROOM_SIZE = 2 * BZS_STREAM_ROOM_MIN, ROUNDS_MAX = 20 };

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
    explicit_bzero(&connection->wire, sizeof(connection->wire));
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

static const char *receive_frame(struct bzs_peer_connection *connection, char *bytes, size_t size,
                                 size_t *used_out) {
    struct bzs_wire_frame frame;
    struct bzs_input *message = &connection->message;
    bool is_expected = !connection->wire.is_caller || connection->carries_tunnels;
    int used = is_expected ? bzs_wire_decode(&connection->wire, bytes, size, &frame) : -1;
    if (used <= 0)
        return used < 0 ? "a message is damaged" : NULL;
    *used_out = (size_t)used;
    if (frame.kind == BZS_SEND_TUNNEL && connection->wire.frames_received == 1 &&
        !connection->carries_tunnels) {
        connection->carries_tunnels = true;
        return size == (size_t)used ? NULL : "it did not wait for its tunnel link to be accepted";
    }
    if ((connection->carries_tunnels && frame.has_more) ||
        bzs_input_size(message) + frame.content.size > bzs_send_item_size_max(frame.kind))
        return "a message is too large";
    if (frame.has_more || bzs_input_size(message) > 0) {
        const char *why = put(message, frame.content.data, frame.content.size);
        if (why != NULL || frame.has_more)
            return why;
        frame.content = (struct bzs_slice){message->data, bzs_input_size(message)};
    }
    const struct bzs_peer_context *context = connection->context;
    if (bzs_input_size(message) > 0 && frame.kind != BZS_SEND_RAFT && context->receive_large != NULL)
        context->receive_large(context->user, connection->address, frame.kind, message);
    else
        context->receive(context->user, connection->address, frame.kind, frame.content);
    bzs_input_deinit(message);
    return NULL;
}

static const char *receive_input(struct bzs_peer_connection *connection, const char *arrived,
                                 size_t arrived_size) {
    const char *why = put(&connection->input, arrived, arrived_size);
    for (size_t used = 1; why == NULL && used > 0 && bzs_input_size(&connection->input) > 0;) {
        char *bytes = connection->input.data + connection->input.begin;
        size_t size = bzs_input_size(&connection->input);
        used = 0;
        why = connection->is_open     ? receive_frame(connection, bytes, size, &used)
              : connection->has_hello ? receive_proof(connection, bytes, size, &used)
                                      : receive_hello(connection, bytes, size, &used);
        bzs_input_consume(&connection->input, used);
    }
    return why;
}

const char *bzs_peer_connection_receive(struct bzs_peer_connection *connection) {
    char room[ROOM_SIZE];
    ssize_t size = ROOM_SIZE;
    for (int round = 0; round < ROUNDS_MAX && size > ROOM_SIZE / 2; round++) {
        size = connection->stream.transport->receive(&connection->stream, room, sizeof(room));
        if (size < 0 && errno != EAGAIN)
            return strerror(errno);
        const char *why = size > 0 ? receive_input(connection, room, (size_t)size) : NULL;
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

/* ---- Sending ---- */

static bool fill_output(struct bzs_peer_connection *connection, struct bzs_send_queue *queue) {
    while (connection->is_open && queue->first != NULL && bzs_input_size(&connection->output) < ROOM_SIZE) {
        struct bzs_send_item *item = queue->first;
        size_t rest = item->size - item->sent;
        size_t size = rest < BZS_FRAME_CONTENT_MAX ? rest : BZS_FRAME_CONTENT_MAX;
        const struct bzs_wire_frame frame = {item->kind, size < rest, {item->bytes + item->sent, size}};
        if (!bzs_wire_encode(&connection->wire, &frame, &connection->output))
            return false;
        item->sent += size;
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
