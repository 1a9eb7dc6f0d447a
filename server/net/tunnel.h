/**
 * @file
 * @brief A tunnel joins the two connections of a forwarded client: the real one on the follower, and one
 * without a socket on the leader. This module has what both ends share.
 *
 * Each end sends only as much data as the other has given it credit for. So a link is always read, and a slow
 * client holds up no other client. A tunnel belongs to its connection.
 */
#ifndef BLITZDB_SERVER_TUNNEL_H
#define BLITZDB_SERVER_TUNNEL_H

#include <stdatomic.h>

#include "base/flow_window.h"
#include "net/tunnel_link.h"
#include "protocol/reply.h"

struct bzs_connection;

/** The phases of a tunnel. The leader's end is only ever flowing, pausing or paused. */
enum bzs_tunnel_phase {
    BZS_TUNNEL_IS_NEW,     /**< The tunnel waits for its link to open, or has no link. */
    BZS_TUNNEL_IS_OPENING, /**< The leader has not confirmed the tunnel, and has run no command for it. */
    BZS_TUNNEL_IS_FLOWING,
    BZS_TUNNEL_IS_PAUSING, /**< The follower waits for the replies to all forwarded commands. */
    BZS_TUNNEL_IS_PAUSED,  /**< The follower may run commands and write replies itself. */
    BZS_TUNNEL_IS_CLOSED,
};

/** One end of a tunnel. */
struct bzs_tunnel {
    struct bzs_connection *connection;
    struct bzs_tunnel_link *link; /**< NULL while the tunnel is not attached. */
    struct bzs_link place;        /**< The place in the link's list `tunnels` or `ready`. */
    struct bzs_node node;
    uint64_t id;
    enum bzs_tunnel_phase phase;
    /** The commands that the follower has not sent yet, or that the leader has not read yet. */
    struct bzs_reply commands;
    size_t credit; /**< The bytes of data that this end may send. */
    size_t window; /**< The bytes of data that the other end may send. */
    /** The limit for `window` plus the received data that is still buffered. It adapts to the link. */
    struct bzs_flow_window limit;
    _Atomic bool has_hung_up; /**< The client has closed its side. Any thread may read this field. */

    /* Only the follower uses these fields. */
    bool must_ask_for_pause; /**< ::BZS_TUNNEL_PAUSE must be sent after the queued commands. */
    bool is_in_multi;        /**< The client was inside MULTI in the state that the leader last reported. */
    bool closes_at_pause;
    bool is_denied;
    char *last_error;  /**< The error that the client gets before it is closed, or NULL. */
    uint64_t term;     /**< The Raft term in which the attempts to open the tunnel began. */
    int64_t began_ms;  /**< When the first of those attempts began. */
    int64_t failed_ms; /**< When the last attempt failed. */

    /* Only the leader uses this field. */
    uint64_t state_hash; /**< A summary of the state that the follower knows. */
};

/** Creates a tunnel without a link. Returns NULL if memory ran out. */
struct bzs_tunnel *bzs_tunnel_create(struct bzs_connection *connection, uint64_t id);
/** Tells the other end that the tunnel has ended, and frees it. NULL is allowed. */
void bzs_tunnel_destroy(struct bzs_tunnel *tunnel);

/** Adds the tunnel to a link, with full credit. Returns false if memory ran out. */
bool bzs_tunnel_attach(struct bzs_tunnel *tunnel, struct bzs_tunnel_link *link);
/** Removes the tunnel from its link, if it has one. */
void bzs_tunnel_detach(struct bzs_tunnel *tunnel);

/** Returns the link's tunnel with this id, or NULL. */
struct bzs_tunnel *bzs_tunnel_find(const struct bzs_tunnel_link *link, uint64_t id);
/** Returns any tunnel of the link, or NULL if it has none. */
struct bzs_tunnel *bzs_tunnel_any(const struct bzs_tunnel_link *link);

/** Makes the loop serve the tunnel's connection as soon as the link is not congested. */
static inline void bzs_tunnel_schedule(struct bzs_tunnel *tunnel) {
    bzs_link_append(&tunnel->link->ready, &tunnel->place);
}

/** Queues a record of an attached tunnel. */
static inline void bzs_tunnel_put(struct bzs_tunnel *tunnel, enum bzs_tunnel_record_type type,
                                  struct bzs_slice payload) {
    bzs_tunnel_link_put(tunnel->link, type, tunnel->id, payload);
}

/** Sends as much of the data as the credit and the link allow, and returns that size. */
size_t bzs_tunnel_send(struct bzs_tunnel *tunnel, struct bzs_slice data);
/** Appends received data to `buffer`. Returns false if the other end has exceeded its credit. */
bool bzs_tunnel_receive(struct bzs_tunnel *tunnel, struct bzs_slice data, struct bzs_reply *buffer);

/** Gives the other end credit once enough of the window is free. `unread` is the received data that is
 * still buffered. */
void bzs_tunnel_give_credit(struct bzs_tunnel *tunnel, size_t unread);
/** Handles ::BZS_TUNNEL_CREDIT. Returns false if the payload is invalid. */
bool bzs_tunnel_receive_credit(struct bzs_tunnel *tunnel, struct bzs_slice payload);

/** Returns true if the follower must not read commands now, because too many are waiting for credit. */
static inline bool bzs_tunnel_is_full(const struct bzs_tunnel *tunnel) {
    return tunnel->link != NULL && bzs_reply_pending(&tunnel->commands) >= BZS_TUNNEL_WINDOW;
}

#endif
