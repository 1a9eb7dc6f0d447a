/* Shows what the network alone costs a server: it replies to commands without parsing them and has no
 * database.
 *
 *     network_floor PORT
 *
 * Every `*` in the input counts as one command and gets a value of 64 bytes as its reply. There is one
 * thread. It waits with epoll, and makes one read and one write for each socket that is ready. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { INPUT_SIZE = 16384, VALUE_SIZE = 64, REPLY_SIZE = 5 + VALUE_SIZE + 2, EVENTS_MAX = 256 };

/** As many replies as one read can have commands, and the terminator that snprintf() writes. */
static char replies[INPUT_SIZE * REPLY_SIZE + 1];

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

/** The connections inherit TCP_NODELAY from the listener. */
static int open_listener(const char *port) {
    struct sockaddr_in address = {.sin_family = AF_INET};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons((uint16_t)strtoul(port, NULL, 10));
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    require(fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
                setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
                bind(fd, (struct sockaddr *)&address, sizeof address) == 0 && listen(fd, SOMAXCONN) == 0,
            "listening");
    return fd;
}

static void serve(int fd) {
    char input[INPUT_SIZE];
    ssize_t size = read(fd, input, sizeof input);
    size_t reply_bytes = 0;
    for (const char *next = input; size > 0 && (next = memchr(next, '*', (size_t)(input + size - next)));
         next++)
        reply_bytes += REPLY_SIZE;
    if (size <= 0 || (reply_bytes > 0 && send(fd, replies, reply_bytes, MSG_NOSIGNAL) < 0))
        close(fd);
}

int main(int argc, char *argv[]) {
    if (argc != 2) {
        (void)fputs("usage: network_floor PORT\n", stderr);
        return 2;
    }
    for (size_t i = 0; i < INPUT_SIZE; i++)
        (void)snprintf(replies + i * REPLY_SIZE, REPLY_SIZE + 1, "$%d\r\n%0*d\r\n", VALUE_SIZE, VALUE_SIZE,
                       0);
    int poller = epoll_create1(0), listener = open_listener(argv[1]);
    watch(poller, listener);
    for (;;) {
        struct epoll_event events[EVENTS_MAX];
        int count = epoll_wait(poller, events, EVENTS_MAX, -1);
        for (int i = 0; i < count; i++)
            if (events[i].data.fd == listener)
                watch(poller, accept(listener, NULL, NULL));
            else
                serve(events[i].data.fd);
    }
}
