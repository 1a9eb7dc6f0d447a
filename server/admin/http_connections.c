#include "admin/http_connections.h"

#include <string.h>
#include <sys/socket.h>

static void release(struct bzs_http_connections *connections, int fd) {
    for (size_t i = 0; i < connections->count; i++) {
        if (connections->fds[i] == fd) {
            connections->count--;
            memmove(&connections->fds[i], &connections->fds[i + 1], (connections->count - i) * sizeof(fd));
            return;
        }
    }
}

static void acquire(struct bzs_http_connections *connections, int fd) {
    if (connections->count == BZS_HTTP_CONNECTIONS_MAX) {
        /* libmicrohttpd owns the descriptor. It sees the end of the stream and closes the connection. */
        (void)shutdown(connections->fds[0], SHUT_RDWR);
        release(connections, connections->fds[0]);
    }
    connections->fds[connections->count++] = fd;
}

void bzs_http_connections_update(void *connections, struct MHD_Connection *connection, void **context,
                                 enum MHD_ConnectionNotificationCode event) {
    const union MHD_ConnectionInfo *info =
        bzs_mhd.get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    (void)context;
    if (info == NULL)
        return;
    if (event == MHD_CONNECTION_NOTIFY_STARTED)
        acquire(connections, info->connect_fd);
    else
        release(connections, info->connect_fd);
}
