#include "group/dial.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct question {
    struct bzs_member_address address;
    int fd;
};

static void forget(struct question *question) {
    close(question->fd);
    free(question);
}

static void *answer(void *argument) {
    struct question *question = argument;
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    struct bzs_targets targets = {0};
    char port[16];
    snprintf(port, sizeof(port), "%d", question->address.group_port);
    if (getaddrinfo(question->address.host, port, &hints, &found) == 0) {
        for (struct addrinfo *one = found; one != NULL && targets.count < BZS_TARGETS_MAX; one = one->ai_next)
            if (one->ai_addrlen <= sizeof(targets.each[0]))
                memcpy(&targets.each[targets.count++], one->ai_addr, one->ai_addrlen);
        freeaddrinfo(found);
    }
    (void)send(question->fd, &targets, sizeof(targets), MSG_NOSIGNAL);
    forget(question);
    return NULL;
}

static int give_up(int fd, int why) {
    close(fd);
    errno = why;
    return -1;
}

int bzs_dial_look_up(const struct bzs_member_address *address) {
    int ends[2];
    pthread_t thread;
    struct question *question = malloc(sizeof(*question));
    if (question == NULL ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) {
        free(question);
        return -1;
    }
    *question = (struct question){*address, ends[1]};
    if (bzs_host_family(address->host) != AF_UNSPEC) {
        answer(question);
    } else if (pthread_create(&thread, NULL, answer, question) == 0) {
        pthread_detach(thread);
    } else {
        forget(question);
        return give_up(ends[0], EAGAIN);
    }
    return ends[0];
}

/** Returns false and sets errno if the address is not one of this machine, or not of the target's family. */
static bool bind_source(int fd, const union bzs_target *target, socklen_t size, const char *address) {
    union bzs_target source = {0};
    source.any.sa_family = target->any.sa_family;
    void *host = source.any.sa_family == AF_INET ? (void *)&source.ipv4.sin_addr : &source.ipv6.sin6_addr;
    errno = EAFNOSUPPORT;
    return inet_pton(source.any.sa_family, address, host) == 1 && bind(fd, &source.any, size) == 0;
}

int bzs_dial(const union bzs_target *target, const char *source, int patience_ms) {
    const int yes = 1;
    socklen_t size = target->any.sa_family == AF_INET ? sizeof(target->ipv4) : sizeof(target->ipv6);
    int fd = socket(target->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    /* The system may lend it the port of a member that is down, which must get that back. */
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &patience_ms, sizeof(patience_ms));
    if (source != NULL && !bind_source(fd, target, size, source))
        return give_up(fd, errno);
    return connect(fd, &target->any, size) == 0 || errno == EINPROGRESS ? fd : give_up(fd, errno);
}

int bzs_dial_result(int fd) {
    int result = 0;
    socklen_t size = sizeof(result);
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &result, &size) == 0 ? result : errno;
}
