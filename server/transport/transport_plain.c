#include <sys/socket.h>
#include <unistd.h>

#include "transport/transport.h"

static ssize_t receive_plain(struct bzs_stream *stream, void *buffer, size_t size) {
    return recv(stream->fd, buffer, size, 0);
}

static ssize_t send_plain(struct bzs_stream *stream, const struct iovec *parts, size_t count) {
    if (count == 1)
        return send(stream->fd, parts->iov_base, parts->iov_len, MSG_NOSIGNAL);
    /* sendmsg() only reads the parts. */
    struct msghdr message = {.msg_iov = (struct iovec *)parts, .msg_iovlen = count};
    return sendmsg(stream->fd, &message, MSG_NOSIGNAL);
}

static void finish_plain(struct bzs_stream *stream) {
    shutdown(stream->fd, SHUT_WR);
}

static void close_plain(struct bzs_stream *stream) {
    if (stream->fd >= 0)
        close(stream->fd);
    stream->fd = -1;
}

const struct bzs_transport bzs_transport_plain = {
    .receive = receive_plain, .send = send_plain, .finish = finish_plain, .close = close_plain};
