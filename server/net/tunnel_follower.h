/**
 * @file
 * @brief The follower's end of a tunnel. It sends the client's commands to the leader, and copies the
 * leader's output to the client without parsing it.
 *
 * The follower cannot tell where a reply ends. So before it writes a reply of its own, it pauses the tunnel:
 * the leader replies to all earlier commands, reports the session's state, and sends nothing more until the
 * tunnel is resumed. A new tunnel begins with a pause too. Until that first pause no command has run on the
 * leader, so the follower may try again with another leader. After it, a failure closes the client's
 * connection.
 */
#ifndef BLITZDB_SERVER_TUNNEL_FOLLOWER_H
#define BLITZDB_SERVER_TUNNEL_FOLLOWER_H

#include "net/loop.h"
#include "net/tunnel.h"
#include "session/forwarding.h"

/** These functions implement ::bzs_forwarder. */
enum bzs_forwarding_start bzs_tunnel_follower_open(struct bzs_session *session, const char *leader,
                                                   uint64_t term);
void bzs_tunnel_follower_send(const struct bzs_call *call);
enum bzs_forwarding_turn bzs_tunnel_follower_pause(struct bzs_session *session);

/** Closes the connection after the replies to all forwarded commands, and after `error` unless it is NULL. */
void bzs_tunnel_follower_end(struct bzs_tunnel *tunnel, const char *error);

/** Ends the iteration for the tunnel's connection, after its output has been sent. */
void bzs_tunnel_follower_finish(struct bzs_tunnel *tunnel);

/** Detaches a tunnel whose other end is gone. An open tunnel's connection is closed. */
void bzs_tunnel_follower_lose(struct bzs_tunnel *tunnel);

#endif
