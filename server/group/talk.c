#include "group/talk.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { ROOM_SIZE = 2 * BZS_STREAM_ROOM_MIN, ROUNDS_MAX = 20 };

static const char no_memory[] = "out of memory";
static const char other_secret[] = "its 'group-secret' is another";

static const char *put(struct bzs_input *buffer, const void *bytes, size_t size) {
    return bzs_input_append(buffer, bytes, size) ? NULL : no_memory;
}

const char *bzs_talk_begin(struct bzs_talk *talk, const struct bzs_talk_place *place, bool is_caller) {
    talk->place = place;
    bzs_wire_init(&talk->wire, &place->config->group, is_caller);
    if (place->config->group.speaks_tls && !bzs_stream_join_tls(&talk->stream, place->tls, is_caller))
        return "TLS cannot begin";
    return is_caller ? put(&talk->output, &talk->wire.hello, sizeof(talk->wire.hello)) : NULL;
}

void bzs_talk_end(struct bzs_talk *talk) {
    talk->stream.transport->close(&talk->stream);
    talk->stream = (struct bzs_stream){.transport = &bzs_transport_plain, .fd = -1};
    talk->has_met = talk->is_open = false;
    explicit_bzero(&talk->wire, sizeof(talk->wire));
    bzs_input_deinit(&talk->input);
    bzs_input_deinit(&talk->output);
    bzs_input_deinit(&talk->message);
}

/* ---- Receiving: each step tells how much it has used, which is nothing if more has to come ---- */

static const char *take_hello(struct bzs_talk *talk, const char *bytes, size_t size, size_t *used_out) {
    struct bzs_wire *wire = &talk->wire;
    struct bzs_hello hello;
    if (!bzs_wire_may_be_hello((struct bzs_slice){bytes, size}))
        return "it is no member of a group, or its 'group-tls' is another";
    if (size < sizeof(hello))
        return NULL;
    memcpy(&hello, bytes, sizeof(hello));
    *used_out = sizeof(hello);
    if (!wire->is_caller && put(&talk->output, &wire->hello, sizeof(hello)) != NULL)
        return no_memory;
    const char *why = bzs_wire_meet(wire, &hello, talk->place->config->group.secret);
    if (why != NULL)
        return why;
    if (wire->is_caller && strcmp(hello.address, talk->address) != 0)
        return "its 'group-address' is another; a member has the same name everywhere";
    memcpy(talk->address, hello.address, sizeof(hello.address));
    talk->has_met = true;
    return wire->is_caller ? put(&talk->output, wire->proof, BZS_PROOF_SIZE) : NULL;
}

/** A wrong proof is answered by zeros, so that both logs name the cause. */
static const char *take_proof(struct bzs_talk *talk, const char *bytes, size_t size, size_t *used_out) {
    static const uint8_t zeros[BZS_PROOF_SIZE];
    if (size < BZS_PROOF_SIZE)
        return NULL;
    *used_out = BZS_PROOF_SIZE;
    talk->is_open = bzs_wire_believes(&talk->wire, bytes);
    if (!talk->wire.is_caller &&
        put(&talk->output, talk->is_open ? talk->wire.proof : zeros, BZS_PROOF_SIZE) != NULL)
        return no_memory;
    return talk->is_open ? NULL : other_secret;
}

static const char *take_frame(struct bzs_talk *talk, char *bytes, size_t size, size_t *used_out) {
    struct bzs_wire_frame frame;
    struct bzs_input *message = &talk->message;
    int used = talk->wire.is_caller ? -1 : bzs_wire_decode(&talk->wire, bytes, size, &frame);
    if (used <= 0)
        return used < 0 ? "a message is damaged" : NULL;
    *used_out = (size_t)used;
    if (bzs_input_size(message) + frame.content.size > bzs_parcel_size_max(frame.kind))
        return "a message is too large";
    if (frame.goes_on || bzs_input_size(message) > 0) {
        const char *why = put(message, frame.content.data, frame.content.size);
        if (why != NULL || frame.goes_on)
            return why;
        frame.content = (struct bzs_slice){message->data, bzs_input_size(message)};
    }
    talk->place->take(talk->place->user, talk->address, frame.kind, frame.content);
    bzs_input_deinit(message);
    return NULL;
}

static const char *take_input(struct bzs_talk *talk, const char *arrived, size_t arrived_size) {
    const char *why = put(&talk->input, arrived, arrived_size);
    for (size_t used = 1; why == NULL && used > 0 && bzs_input_size(&talk->input) > 0;) {
        char *bytes = talk->input.data + talk->input.begin;
        size_t size = bzs_input_size(&talk->input);
        used = 0;
        why = talk->is_open   ? take_frame(talk, bytes, size, &used)
              : talk->has_met ? take_proof(talk, bytes, size, &used)
                              : take_hello(talk, bytes, size, &used);
        bzs_input_consume(&talk->input, used);
    }
    return why;
}

const char *bzs_talk_receive(struct bzs_talk *talk) {
    char room[ROOM_SIZE];
    ssize_t size = ROOM_SIZE;
    for (int round = 0; round < ROUNDS_MAX && size > ROOM_SIZE / 2; round++) {
        size = talk->stream.transport->receive(&talk->stream, room, sizeof(room));
        if (size < 0 && errno != EAGAIN)
            return strerror(errno);
        const char *why = size > 0 ? take_input(talk, room, (size_t)size) : NULL;
        if (why != NULL)
            return why;
        talk->stream.has_ended |= size == 0;
        if (talk->stream.has_ended)
            return talk->stream.is_greeting
                       ? "no TLS came about; see 'group-tls' and the certificates of both"
                       : "it has closed the connection";
    }
    return NULL;
}

/* ---- Sending ---- */

static bool fill_output(struct bzs_talk *talk, struct bzs_parcels *parcels) {
    while (talk->is_open && parcels->first != NULL && bzs_input_size(&talk->output) < ROOM_SIZE) {
        struct bzs_parcel *parcel = parcels->first;
        size_t rest = parcel->size - parcel->sent;
        size_t size = rest < BZS_FRAME_CONTENT_MAX ? rest : BZS_FRAME_CONTENT_MAX;
        const struct bzs_wire_frame frame = {parcel->kind, size < rest, {parcel->bytes + parcel->sent, size}};
        if (!bzs_wire_encode(&talk->wire, &frame, &talk->output))
            return false;
        parcel->sent += size;
        if (!frame.goes_on)
            free(bzs_parcels_take(parcels));
    }
    return true;
}

bool bzs_talk_has_output(const struct bzs_talk *talk, const struct bzs_parcels *parcels) {
    return talk->stream.has_unsent || (!talk->stream.is_greeting && bzs_input_size(&talk->output) > 0) ||
           (talk->is_open && parcels->first != NULL);
}

const char *bzs_talk_send(struct bzs_talk *talk, struct bzs_parcels *parcels) {
    struct bzs_input *output = &talk->output;
    for (int round = 0; round < ROUNDS_MAX && bzs_talk_has_output(talk, parcels); round++) {
        if (!fill_output(talk, parcels))
            return no_memory;
        const struct iovec part = {output->data != NULL ? output->data + output->begin : NULL,
                                   bzs_input_size(output)};
        ssize_t sent = talk->stream.transport->send(&talk->stream, &part, 1);
        if (sent < 0)
            return errno == EAGAIN ? NULL : strerror(errno);
        bzs_input_consume(output, (size_t)sent);
    }
    return NULL;
}
