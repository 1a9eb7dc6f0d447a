/**
 * @file
 * @brief Closes the oldest connection of the HTTP port when the port is full, so that a new connection is
 *        always accepted.
 *
 * Each connection carries one request, which gets its response as soon as it has arrived. So the oldest
 * connection belongs to a client that is idle or slow, and a health check never waits for it. Only the thread
 * of libmicrohttpd uses this module.
 */
#ifndef BLITZDB_SERVER_HTTP_CONNECTIONS_H
#define BLITZDB_SERVER_HTTP_CONNECTIONS_H

#include <stddef.h>

#include "admin/http_library.h"

/** The maximum number of open connections. */
enum { BZS_HTTP_CONNECTIONS_MAX = 32 };

/** The sockets of the open connections, oldest first. A zeroed structure is empty. */
struct bzs_http_connections {
    int fds[BZS_HTTP_CONNECTIONS_MAX];
    size_t count;
};

/** The callback for MHD_OPTION_NOTIFY_CONNECTION; `connections` is a struct bzs_http_connections. */
void bzs_http_connections_update(void *connections, struct MHD_Connection *connection, void **context,
                                 enum MHD_ConnectionNotificationCode event);

#endif
