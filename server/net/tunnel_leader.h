/**
 * @file
 * @brief The leader's end of a tunnel: a connection whose transport is the tunnel instead of a socket.
 *
 * The event loop serves it like any other connection. The list `ready` of the tunnel's link takes the place
 * of epoll.
 */
#ifndef BLITZDB_SERVER_TUNNEL_LEADER_H
#define BLITZDB_SERVER_TUNNEL_LEADER_H

#include "net/loop.h"
#include "net/tunnel.h"

/** Handles a record from a follower. Returns false if the record is invalid. */
bool bzs_tunnel_leader_receive(struct bzs_tunnel_link *link, const struct bzs_tunnel_record *record);

/** Ends the iteration for the tunnel's connection, after its output has been sent. */
void bzs_tunnel_leader_finish(struct bzs_tunnel *tunnel);

/** Detaches a tunnel whose other end is gone, and closes its connection in this iteration. */
void bzs_tunnel_leader_lose(struct bzs_tunnel *tunnel);

/** Returns true if commands have arrived in the tunnel, and its connection has room for them. */
bool bzs_tunnel_leader_has_input(const struct bzs_tunnel *tunnel);

#endif
