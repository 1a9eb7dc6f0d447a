/**
 * @file
 * @brief A tunnel link connects one event loop of a follower to one of its leader, and carries the records
 * (net/tunnel_format.h) of all tunnels between the two.
 *
 * The follower connects to the group port and shakes hands like any member. It then sends an empty frame of
 * the kind ::BZS_SEND_TUNNEL. The leader's Raft thread passes the connection to an event loop, which replies
 * with an empty frame. From then on, records flow both ways. The records of one iteration share a frame and a
 * system call.
 *
 * A link that fails only notes the reason, and its loop destroys it later. Only the loop's thread uses a
 * link.
 */
#ifndef BLITZDB_SERVER_TUNNEL_LINK_H
#define BLITZDB_SERVER_TUNNEL_LINK_H

#include "base/link.h"
#include "base/map.h"
#include "net/tunnel_format.h"
#include "raft/group/dial.h"
#include "raft/group/peer_connection.h"

struct bzs_tunnel_link;
struct bzs_worker;

/** Handles a record. Returns false if the record is invalid. */
typedef bool bzs_tunnel_receiver(struct bzs_tunnel_link *link, const struct bzs_tunnel_record *record);

/** The stages of a link. An incoming link is open from the start. */
enum bzs_tunnel_link_stage {
    BZS_TUNNEL_LINK_RESOLVING,
    BZS_TUNNEL_LINK_CONNECTING,
    BZS_TUNNEL_LINK_SHAKING_HANDS,
    BZS_TUNNEL_LINK_AWAITING_LOOP,
    BZS_TUNNEL_LINK_OPEN,
};

/** One link. */
struct bzs_tunnel_link {
    struct bzs_link all;                  /**< The place in the loop's list of links. */
    struct bzs_tunnel_link *next_arrival; /**< The place in the loop's stack of new incoming links. */
    struct bzs_worker *worker;
    bzs_tunnel_receiver *receive;
    int epoll_fd;
    uint32_t events; /**< The epoll events that have not been handled yet. */
    enum bzs_tunnel_link_stage stage;
    bool is_outgoing;
    bool is_too_old;       /**< The leader's version has no tunnels. */
    const char *failure;   /**< Why the link must be destroyed, or NULL. */
    int64_t due_ms;        /**< When the current stage times out, or INT64_MAX. */
    int64_t retire_ms;     /**< When a link to a former leader is given up, or INT64_MAX. */
    int64_t round_trip_ms; /**< The shortest round-trip time during the handshake, rounded down. */
    uint64_t commands;     /**< The forwarded commands that the server has not counted yet. */

    struct bzs_link tunnels; /**< All tunnels that are not in `ready`. */
    struct bzs_link ready;   /**< The tunnels whose connections have work to do. */
    struct bzs_map by_id;
    size_t
        overtaking_bytes; /**< The data that a congested link has accepted since `ready` was last served. */

    struct bzs_targets targets;
    unsigned tried; /**< The number of targets tried so far. */
    struct bzs_peer_context context;
    struct bzs_peer_connection connection;
    size_t staged_size;
    char staged[BZS_FRAME_CONTENT_MAX]; /**< The records of the next frame. */
};

/** Creates a link without a connection. Returns NULL if memory ran out. Any thread may call this. */
struct bzs_tunnel_link *bzs_tunnel_link_create(struct bzs_worker *worker, int epoll_fd,
                                               bzs_tunnel_receiver *receive);
/** Closes and frees a link that has no tunnels. */
void bzs_tunnel_link_destroy(struct bzs_tunnel_link *link);

/** Starts to connect to the member with this address. */
void bzs_tunnel_link_connect(struct bzs_tunnel_link *link, const char *address);
/** Moves an incoming connection into the link. Any thread may call this before the loop has the link. */
void bzs_tunnel_link_adopt(struct bzs_tunnel_link *link, struct bzs_peer_connection *connection);
/** Tells the follower that an event loop has its link. */
void bzs_tunnel_link_greet(struct bzs_tunnel_link *link);

/** Handles the link's `events` and its timeout. Received records go to its receiver. */
void bzs_tunnel_link_serve(struct bzs_tunnel_link *link);

/** Queues a record. The payload of ::BZS_TUNNEL_DATA may have any size, and is split as needed. */
void bzs_tunnel_link_put(struct bzs_tunnel_link *link, enum bzs_tunnel_record_type type, uint64_t id,
                         struct bzs_slice payload);
/** Sends the queued records, as far as the socket takes them. */
void bzs_tunnel_link_flush(struct bzs_tunnel_link *link);

/** These sizes are in bytes. */
enum {
    BZS_TUNNEL_QUEUED_MAX = 512 * 1024,     /**< A link with this much queued output is congested. */
    BZS_TUNNEL_SMALL_MAX = 4096,            /**< Data up to this size need not wait for bulk transfers. */
    BZS_TUNNEL_OVERTAKING_MAX = 128 * 1024, /**< This much small data may overtake the waiting tunnels. */
};

/** Returns true if so much output is queued that no tunnel is served. */
static inline bool bzs_tunnel_link_is_congested(const struct bzs_tunnel_link *link) {
    return bzs_input_size(&link->connection.output) >= BZS_TUNNEL_QUEUED_MAX;
}

/** Notes that the link has failed, unless `why` is NULL. The first reason is kept. */
static inline void bzs_tunnel_link_fail(struct bzs_tunnel_link *link, const char *why) {
    link->failure = link->failure != NULL ? link->failure : why;
}

#endif
