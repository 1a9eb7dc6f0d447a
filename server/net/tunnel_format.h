/**
 * @file
 * @brief The records that a follower and its leader exchange about forwarded clients (net/forwarding.h).
 *
 * Each frame of a tunnel link (raft/group/wire.h) holds whole records. Numbers are little endian.
 *
 * | Offset | Size | Field |
 * |---|---|---|
 * | 0 | 1 | the ::bzs_tunnel_record_type |
 * | 1 | 8 | the tunnel, which is the client's id |
 * | 9 | 2 | the size of the payload |
 * | 11 | | the payload |
 *
 * A *text* is 2 bytes of size followed by that many bytes. A session's *state* is encoded like this:
 *
 * | Offset | Size | Field |
 * |---|---|---|
 * | 0 | 2 | the keyspace |
 * | 2 | 1 | the RESP version |
 * | 3 | 1 | the ::bzs_durability |
 * | 4 | 1 | the ::bzs_session_modes |
 * | 5 | 1 | the ::bzs_tunnel_state_flags |
 * | 6 | | four texts: the user, the client's name, and its library's name and version |
 *
 * A record for an unknown tunnel is ignored, because both sides may close a tunnel at the same time. Any
 * other invalid record ends the link.
 */
#ifndef BLITZDB_SERVER_TUNNEL_FORMAT_H
#define BLITZDB_SERVER_TUNNEL_FORMAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"

/** These sizes are in bytes. */
enum {
    BZS_TUNNEL_HEAD_SIZE = 11,
    /** Each side may send this much data into a new tunnel before it needs credit. */
    BZS_TUNNEL_WINDOW = 256 * 1024,
    BZS_TUNNEL_TEXT_MAX = 1024, /**< A longer name is truncated. */
    /** The largest payload of a record that holds a state. */
    BZS_TUNNEL_STATE_MAX = 16 + 6 * (2 + BZS_TUNNEL_TEXT_MAX),
};

/** The types of record, with their senders and payloads. */
enum bzs_tunnel_record_type {
    /** From the follower: the group's id (8 bytes), the client's remote and local address, and a state. */
    BZS_TUNNEL_OPEN = 1,
    BZS_TUNNEL_DATA, /**< From either side: commands or replies. */
    /**
     * From either side: how many more bytes of data the sender accepts (4 bytes). The unused credit must not
     * exceed 4 MiB.
     */
    BZS_TUNNEL_CREDIT,
    /** From the follower, without payload: asks the leader to reply to all commands so far and then pause. */
    BZS_TUNNEL_PAUSE,
    BZS_TUNNEL_PAUSED, /**< From the leader: a state. No data follows until the tunnel is resumed. */
    BZS_TUNNEL_RESUME, /**< From the follower: the state after the commands that it has run itself. */
    BZS_TUNNEL_STATE,  /**< From the leader: a state that has changed, for the follower's CLIENT LIST. */
    BZS_TUNNEL_HANGUP, /**< From the follower, without payload: the client has closed its side. */
    BZS_TUNNEL_CLOSE,  /**< From either side: a ::bzs_tunnel_close_reason (1 byte). */
    /** From a stopping follower, without payload: the client gets no more jobs (session/drain.h). */
    BZS_TUNNEL_DRAIN,
};

/** Why a tunnel is closed. Every reason except the first means that the leader refuses to open it. */
enum bzs_tunnel_close_reason {
    BZS_TUNNEL_ENDED,
    BZS_TUNNEL_NOT_LEADER, /**< The follower should try again soon. */
    BZS_TUNNEL_FULL,       /**< The leader has reached `maxclients`. */
    BZS_TUNNEL_DENIED,     /**< The leader does not accept the client's user or database. */
};

/** The flags of a state. */
enum bzs_tunnel_state_flags {
    BZS_TUNNEL_LOGGED_IN = 1,
    BZS_TUNNEL_NO_PASSWORD = 2, /**< The user needs no password on the sender. */
    BZS_TUNNEL_IN_MULTI = 4,
    BZS_TUNNEL_SPOILED = 8,     /**< EXEC must fail, because a queued command was refused. */
    BZS_TUNNEL_LOST_WATCH = 16, /**< EXEC must fail, because the client watches keys on another member. */
    BZS_TUNNEL_SPEAKS_TLS = 32,
    BZS_TUNNEL_USER_IS_OFF = 64,  /**< The user has been switched off on the sender. */
    BZS_TUNNEL_NEEDS_LOGIN = 128, /**< On the sender, a client has to log in again after RESET. */
};

/** A decoded record. */
struct bzs_tunnel_record {
    uint8_t type;
    uint64_t id;
    struct bzs_slice payload;
};

#endif
