/**
 * @file
 * @brief The part of an event loop that forwards clients to the leader, or serves forwarded clients.
 *
 *     client --> connection --> tunnel ==== tunnel link ==== tunnel --> connection --> session
 *                           follower                      leader
 *
 * session/forwarding.h decides which commands are forwarded. Each loop of a follower has one link to the
 * leader (net/tunnel_link.h), with a tunnel for each forwarded client (net/tunnel.h). A command is sent at
 * most once, because an open tunnel never moves to another link. Only the loop's own thread calls these
 * functions, except for bzs_forwarding_adopt_link() and bzs_forwarding_close().
 */
#ifndef BLITZDB_SERVER_NET_FORWARDING_H
#define BLITZDB_SERVER_NET_FORWARDING_H

#include "net/loop.h"
#include "net/tunnel.h"
#include "session/forwarding.h"

/** The functions through which the sessions of a loop are forwarded. */
extern const struct bzs_forwarder bzs_loop_forwarder;

/** Passes an incoming tunnel link to one of the loops, round-robin. The Raft thread calls this function. */
void bzs_forwarding_adopt_link(struct bzs_server *server, struct bzs_peer_connection *connection);

/** Notes the epoll events of `source` if it is a tunnel link. Returns false if it is something else. */
bool bzs_forwarding_note_events(struct bzs_loop *loop, const void *source, uint32_t events);

/** Receives from the links and runs the forwarded commands. It must follow the events of the sockets. */
void bzs_forwarding_serve(struct bzs_loop *loop);

/** Sends the records of this iteration. */
void bzs_forwarding_flush(struct bzs_loop *loop);

/** Returns the time by which the links must be served again, or INT64_MAX. */
int64_t bzs_forwarding_due_ms(const struct bzs_loop *loop);

/** Closes all links, after the loop's thread and the Raft thread have ended. */
void bzs_forwarding_close(struct bzs_loop *loop);

#endif
