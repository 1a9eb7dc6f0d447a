#include "raft/group/dial.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct lookup {
    struct bzs_member_address address;
    int fd;
};

static void free_lookup(struct lookup *lookup) {
    close(lookup->fd);
    free(lookup);
}

static void *resolve(void *argument) {
    struct lookup *lookup = argument;
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    struct bzs_targets targets = {0};
    char port[16];
    snprintf(port, sizeof(port), "%d", lookup->address.group_port);
    if (getaddrinfo(lookup->address.host, port, &hints, &found) == 0) {
        for (struct addrinfo *one = found; one != NULL && targets.count < BZS_TARGETS_MAX; one = one->ai_next)
            if (one->ai_addrlen <= sizeof(targets.each[0]))
                memcpy(&targets.each[targets.count++], one->ai_addr, one->ai_addrlen);
        freeaddrinfo(found);
    }
    (void)send(lookup->fd, &targets, sizeof(targets), MSG_NOSIGNAL);
    free_lookup(lookup);
    return NULL;
}

static int close_and_fail(int fd, int why) {
    close(fd);
    errno = why;
    return -1;
}

int bzs_dial_resolve(const struct bzs_member_address *address) {
    int ends[2];
    pthread_t thread;
    struct lookup *lookup = malloc(sizeof(*lookup));
    if (lookup == NULL || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) {
        free(lookup);
        return -1;
    }
    *lookup = (struct lookup){*address, ends[1]};
    if (bzs_host_family(address->host) != AF_UNSPEC) {
        resolve(lookup);
    } else if (pthread_create(&thread, NULL, resolve, lookup) == 0) {
        pthread_detach(thread);
    } else {
        free_lookup(lookup);
        return close_and_fail(ends[0], EAGAIN);
    }
    return ends[0];
}

/** Returns false and sets errno if the address is not local, or is not of the target's address family. */
static bool bind_source(int fd, const union bzs_target *target, socklen_t size, const char *address) {
    union bzs_target source = {0};
    source.any.sa_family = target->any.sa_family;
    void *host = source.any.sa_family == AF_INET ? (void *)&source.ipv4.sin_addr : &source.ipv6.sin6_addr;
    errno = EAFNOSUPPORT;
    return inet_pton(source.any.sa_family, address, host) == 1 && bind(fd, &source.any, size) == 0;
}

int bzs_dial(const union bzs_target *target, const char *source, int timeout_ms) {
    const int yes = 1;
    socklen_t size = target->any.sa_family == AF_INET ? sizeof(target->ipv4) : sizeof(target->ipv6);
    int fd = socket(target->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    /*
     * The kernel may choose the port of a stopped member as the source port. That member must still be able
     * to bind it when it restarts.
     */
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof(timeout_ms));
    if (source != NULL && !bind_source(fd, target, size, source))
        return close_and_fail(fd, errno);
    return connect(fd, &target->any, size) == 0 || errno == EINPROGRESS ? fd : close_and_fail(fd, errno);
}

int bzs_dial_result(int fd) {
    int result = 0;
    socklen_t size = sizeof(result);
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &result, &size) == 0 ? result : errno;
}
