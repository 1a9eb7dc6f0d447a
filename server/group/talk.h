/**
 * @file
 * @brief One connection between members: speaks wire.h over a stream. Knows no clock and no loop.
 *
 * A call moves about a megabyte at most, so that other connections get their turn. Each returns NULL, or why
 * the talk has to be ended.
 */
#ifndef BLITZDB_SERVER_TALK_H
#define BLITZDB_SERVER_TALK_H

#include "group/parcel.h"
#include "group/wire.h"
#include "transport/transport.h"

/** What all talks of a server share; borrowed. */
struct bzs_talk_place {
    const struct bzs_config *config;
    const struct bzs_messages *messages;
    struct bzs_tls *tls;
    /** Takes a whole message, and may send others. */
    void (*take)(void *user, const char *from, uint8_t kind, struct bzs_slice message);
    void *user;
};

/** Zeroed, with a plain stream and for the caller an address, it can begin. */
struct bzs_talk {
    const struct bzs_talk_place *place;
    struct bzs_stream stream;
    char address[BZS_ADDRESS_TEXT_SIZE]; /**< of the other side */
    bool has_met;                        /**< its hello has come */
    bool is_open;                        /**< and its proof */
    struct bzs_wire wire;
    struct bzs_input input, output;
    struct bzs_input message; /**< the frames so far of one that goes on */
};

/** Begins the handshake on a stream that is connected. */
const char *bzs_talk_begin(struct bzs_talk *talk, const struct bzs_talk_place *place, bool is_caller);
/** Closes the stream; it can begin again with another. */
void bzs_talk_end(struct bzs_talk *talk);

/** Works off what has arrived. */
const char *bzs_talk_receive(struct bzs_talk *talk);

/** Sends its part of the handshake, and after that parcels. */
const char *bzs_talk_send(struct bzs_talk *talk, struct bzs_parcels *parcels);
/** True if that has something to do. */
bool bzs_talk_has_output(const struct bzs_talk *talk, const struct bzs_parcels *parcels);

#endif
