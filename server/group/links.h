/**
 * @file
 * @brief The connections of a member: made when there is something to send, ended when dead or idle.
 *
 * A link carries messages one way, from who has called. Letters and notes have a link each, so that no letter
 * waits behind a large note. When a link fails, what waits for it is lost. One thread at a time.
 */
#ifndef BLITZDB_SERVER_LINKS_H
#define BLITZDB_SERVER_LINKS_H

#include "group/peer_connection.h"

struct bzs_links;

/** Listens at `group-port`. NULL: see errno, which is EADDRINUSE if the log says what is wrong with the port.
 */
struct bzs_links *bzs_links_open(const struct bzs_peer_context *context);
/** NULL does nothing. */
void bzs_links_close(struct bzs_links *links);

/** Takes a parcel over, or NULL. A letter leaves at once if it can; notes do together, in the next wait. */
void bzs_links_send(struct bzs_links *links, struct bzs_send_item *item);

/** Waits until something happens, at most so long. */
void bzs_links_wait(struct bzs_links *links, int timeout_ms);

/** Follows each wait: hands on what has arrived, sends, and keeps time by `now_ms`. */
void bzs_links_serve(struct bzs_links *links, int64_t now_ms);

/** Ends the wait, or the next one. For any thread. */
void bzs_links_wake(const struct bzs_links *links);

#endif
