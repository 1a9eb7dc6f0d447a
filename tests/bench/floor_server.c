#include "floor_server.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { EVENTS_MAX = 256 };

static void require(int holds, const char *doing) {
    if (holds)
        return;
    perror(doing);
    _Exit(1);
}

static void watch(int poller, int fd) {
    struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};
    require(fd >= 0 && epoll_ctl(poller, EPOLL_CTL_ADD, fd, &event) == 0, "watching a socket");
}

/** The connections inherit TCP_NODELAY from the listener, and the congestion control that BlitzDB chooses. */
static int open_listener(const char *port) {
    struct sockaddr_in address = {.sin_family = AF_INET};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons((uint16_t)strtoul(port, NULL, 10));
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    require(fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
                setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
                setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, "reno", sizeof "reno") == 0 &&
                bind(fd, (struct sockaddr *)&address, sizeof address) == 0 && listen(fd, SOMAXCONN) == 0,
            "listening");
    return fd;
}

void floor_fail(const char *problem) {
    (void)fprintf(stderr, "floor server: %s\n", problem);
    _Exit(1);
}

void floor_send(int client, const char *bytes, size_t size) {
    if (size > 0 && send(client, bytes, size, MSG_NOSIGNAL) < 0)
        close(client);
}

static void serve(int fd, floor_respond_fn *respond) {
    char input[FLOOR_INPUT_SIZE + 1];
    const ssize_t size = recv(fd, input, FLOOR_INPUT_SIZE, 0);
    if (size <= 0) {
        close(fd);
        return;
    }
    const char *replies;
    input[size] = '\0';
    const size_t reply_bytes = respond(fd, input, (size_t)size, &replies);
    floor_send(fd, replies, reply_bytes);
}

int floor_serve(int argc, char *argv[], floor_respond_fn *respond) {
    if (argc != 2) {
        (void)fprintf(stderr, "usage: %s PORT\n", argv[0]);
        return 2;
    }
    int poller = epoll_create1(0), listener = open_listener(argv[1]);
    watch(poller, listener);
    for (;;) {
        struct epoll_event events[EVENTS_MAX];
        int count = epoll_wait(poller, events, EVENTS_MAX, -1);
        for (int i = 0; i < count; i++)
            if (events[i].data.fd == listener)
                watch(poller, accept(listener, NULL, NULL));
            else
                serve(events[i].data.fd, respond);
    }
}
