/**
 * @file
 * @brief The network links of a member. They are opened on demand, and closed when they fail or are idle.
 *
 * A link carries messages in one direction, from the side that connected. Raft messages, pings and bus
 * messages use separate links, so that none waits for a large message of another kind. When a link fails, its
 * queued messages are lost. One thread at a time may use the links.
 */
#ifndef BLITZDB_SERVER_LINKS_H
#define BLITZDB_SERVER_LINKS_H

#include "raft/group/peer_connection.h"

struct bzs_links;

/**
 * Listens on `group-port`. Returns NULL and sets errno on failure. Any problem with the port is reported as
 * EADDRINUSE, and the details are in the server's log.
 */
struct bzs_links *bzs_links_open(const struct bzs_peer_context *context);
/** Closes all links. NULL is allowed. */
void bzs_links_close(struct bzs_links *links);

/**
 * Takes ownership of an item, which may be NULL. A Raft message is sent at once if possible. Bus messages are
 * sent together by the next bzs_links_wait(). Bytes that the item borrows are needed only during the call.
 */
void bzs_links_send(struct bzs_links *links, struct bzs_send_item *item);
/** Sends a Raft message like bzs_links_send(), but on the link for pings. */
void bzs_links_ping(struct bzs_links *links, struct bzs_send_item *item);

/** Waits for a network event or a wake-up, for at most `timeout_ms`. */
void bzs_links_wait(struct bzs_links *links, int timeout_ms);

/**
 * Must follow each wait. Delivers received messages, sends queued ones, and handles timeouts as of `now_ms`.
 */
void bzs_links_serve(struct bzs_links *links, int64_t now_ms);

/** Interrupts the current or the next wait. Any thread may call it. */
void bzs_links_wake(const struct bzs_links *links);

#endif
