/**
 * @file
 * @brief Keeps room on the HTTP port for a new connection by closing the oldest one when the port is full.
 *
 * Each connection carries one request, which is answered as soon as it has arrived. So the oldest connection
 * belongs to a client that is idle or slow, and a health check never waits for it. Only the thread of
 * libmicrohttpd uses the slots.
 */
#ifndef BLITZDB_SERVER_HTTP_SLOTS_H
#define BLITZDB_SERVER_HTTP_SLOTS_H

#include <stddef.h>

#include "admin/http_library.h"

/** The most connections that stay open. */
enum { BZS_HTTP_SLOTS = 32 };

/** The sockets of the open connections, oldest first. A zeroed structure is empty. */
struct bzs_http_slots {
    int fds[BZS_HTTP_SLOTS];
    size_t count;
};

/** The callback for MHD_OPTION_NOTIFY_CONNECTION; `slots` is a struct bzs_http_slots. */
void bzs_http_slots_update(void *slots, struct MHD_Connection *connection, void **context,
                           enum MHD_ConnectionNotificationCode event);

#endif
