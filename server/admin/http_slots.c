#include "admin/http_slots.h"

#include <string.h>
#include <sys/socket.h>

static void release(struct bzs_http_slots *slots, int fd) {
    for (size_t i = 0; i < slots->count; i++) {
        if (slots->fds[i] == fd) {
            slots->count--;
            memmove(&slots->fds[i], &slots->fds[i + 1], (slots->count - i) * sizeof(fd));
            return;
        }
    }
}

static void acquire(struct bzs_http_slots *slots, int fd) {
    if (slots->count == BZS_HTTP_SLOTS) {
        /* The library owns the descriptor. It sees the end of the stream and closes the connection. */
        (void)shutdown(slots->fds[0], SHUT_RDWR);
        release(slots, slots->fds[0]);
    }
    slots->fds[slots->count++] = fd;
}

void bzs_http_slots_update(void *slots, struct MHD_Connection *connection, void **context,
                           enum MHD_ConnectionNotificationCode event) {
    const union MHD_ConnectionInfo *info =
        bzs_mhd.get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    (void)context;
    if (info == NULL)
        return;
    if (event == MHD_CONNECTION_NOTIFY_STARTED)
        acquire(slots, info->connect_fd);
    else
        release(slots, info->connect_fd);
}
