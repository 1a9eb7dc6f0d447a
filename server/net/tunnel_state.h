/**
 * @file
 * @brief Copies the state of a forwarded client between its two sessions, in the encoding of
 * net/tunnel_format.h.
 */
#ifndef BLITZDB_SERVER_TUNNEL_STATE_H
#define BLITZDB_SERVER_TUNNEL_STATE_H

#include "net/tunnel_format.h"
#include "session/session.h"

/** The state of a session. Its texts are borrowed from a session or a record. */
struct bzs_tunnel_state {
    uint16_t keyspace;
    uint8_t protocol, durability, modes, flags;
    struct bzs_slice user, name, library_name, library_version;
};

/** The payload of ::BZS_TUNNEL_OPEN. */
struct bzs_tunnel_opening {
    uint64_t group_id;
    struct bzs_slice remote, local;
    struct bzs_tunnel_state state;
};

/** Returns the state of a session. */
struct bzs_tunnel_state bzs_tunnel_state_of(const struct bzs_session *session);

/**
 * Gives a session the state, except for its transaction. Of the modes, only those in `modes` change. Returns
 * false if this server lacks the user or the keyspace, or if memory ran out.
 */
bool bzs_tunnel_state_apply(const struct bzs_tunnel_state *state, unsigned modes,
                            struct bzs_session *session);

/** These functions encode into `room` and return the used part. */
struct bzs_slice bzs_tunnel_state_encode(const struct bzs_tunnel_state *state,
                                         char room[BZS_TUNNEL_STATE_MAX]);
struct bzs_slice bzs_tunnel_state_encode_opening(const struct bzs_tunnel_opening *opening,
                                                 char room[BZS_TUNNEL_STATE_MAX]);

/** These functions return false if the payload is invalid. */
bool bzs_tunnel_state_decode(struct bzs_slice payload, struct bzs_tunnel_state *state_out);
bool bzs_tunnel_state_decode_opening(struct bzs_slice payload, struct bzs_tunnel_opening *opening_out);

#endif
