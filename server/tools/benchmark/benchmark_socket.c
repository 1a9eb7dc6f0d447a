#include "benchmark_socket.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <sys/resource.h>

#include "bzt_client.h"

enum { SPARE_DESCRIPTORS = 64 };

static bool tells_version(struct bzt_socket *socket, unsigned timeout_ms) {
    static const char question[] = "version\r\n";
    char answer[256];
    if (bzt_socket_send(socket, question, strlen(question)) != (ssize_t)strlen(question))
        return false;
    while (bzt_socket_wait(socket->fd, POLLIN, -1, timeout_ms) == BZT_WAIT_READY) {
        ssize_t size = bzt_socket_receive(socket, answer, sizeof answer);
        if (size >= 0 || errno != EAGAIN) /* Otherwise only a TLS control message arrived. */
            return size > 0;
    }
    return false;
}

/** Connects to memcached. With `prove` it also waits for a reply. */
static bool open_memcached(const struct bzt_endpoint *endpoint, bool prove, struct bzt_socket *socket_out,
                           struct bzt_error *error) {
    if (!bzt_socket_open(endpoint, socket_out, error))
        return false;
    if (!prove || tells_version(socket_out, endpoint->read_timeout_ms))
        return true;
    bzt_socket_close(socket_out);
    return bzt_error_set(error, "memcached does not answer");
}

/** Returns true if the server replies. A server that has too many clients sends an error instead. */
static bool is_accepted(struct bzt_client *client, struct bzt_error *error) {
    struct bzt_reply *reply = bzt_client_call(client, error, "PING", NULL);
    bool is_fine = reply != NULL && reply->type != BZT_ERROR;
    if (reply != NULL && !is_fine)
        bzt_error_set(error, "%s refuses PING: %s", bzt_client_name(client), reply->text);
    bzt_reply_destroy(reply);
    return is_fine;
}

/**
 * Connects to a server of the Redis protocol, and sends AUTH, HELLO and SELECT. With `prove` it also waits
 * for a reply.
 */
static bool open_resp(const struct bzt_endpoint *endpoint, bool prove, struct bzt_socket *socket_out,
                      struct bzt_error *error) {
    struct bzt_client *client = bzt_client_open(endpoint, error);
    bool is_open = client != NULL && (!prove || is_accepted(client, error));
    if (is_open)
        *socket_out = bzt_client_detach(client);
    else
        bzt_client_close(client);
    return is_open;
}

bool socket_open(const struct settings *settings, bool prove, struct bzt_socket *socket_out,
                 struct bzt_error *error) {
    return settings->protocol == PROTOCOL_MEMCACHED
               ? open_memcached(&settings->endpoint, prove, socket_out, error)
               : open_resp(&settings->endpoint, prove, socket_out, error);
}

bool socket_raise_limit(uint64_t count, struct bzt_error *error) {
    struct rlimit limit;
    uint64_t wanted = count + SPARE_DESCRIPTORS;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= wanted)
        return true;
    if (limit.rlim_max < wanted)
        return bzt_error_set(error,
                             "%" PRIu64 " connections need %" PRIu64
                             " descriptors and the limit is %ju: raise it with ulimit -Hn",
                             count, wanted, (uintmax_t)limit.rlim_max);
    limit.rlim_cur = wanted;
    return setrlimit(RLIMIT_NOFILE, &limit) == 0 ||
           bzt_error_set(error, "cannot raise the limit of descriptors: %s", strerror(errno));
}
