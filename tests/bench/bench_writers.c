/**
 * @file
 * @brief Clients that each wait for one SET of 100 bytes: bench_writers PORT CLIENTS SECONDS [wait]
 *
 * With `wait`, WAIT 1 follows each SET in the same packet, which blitzdb-benchmark cannot do. The program
 * prints the microseconds of each write on a line of its own. Any reply but success ends it with status 1.
 */
#include <arpa/inet.h>
#include <err.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { CLIENTS_MAX = 1000, KEYS = 100000, PATIENCE_MS = 10000 };

struct client {
    int socket;
    size_t received;
    long long sent_us;
};

static const char *behind_set = "", *success = "+OK\r\n";

static long long now_us(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000LL + now.tv_nsec / 1000;
}

static void connect_client(struct client *client, int poller, uint16_t port) {
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = client};
    client->socket = socket(AF_INET, SOCK_STREAM, 0);
    if (client->socket < 0 || connect(client->socket, (struct sockaddr *)&address, sizeof address) != 0 ||
        epoll_ctl(poller, EPOLL_CTL_ADD, client->socket, &event) != 0)
        err(1, "connect");
}

static void send_write(struct client *client) {
    char request[256];
    long key = random() % KEYS;
    int size =
        snprintf(request, sizeof request, "*3\r\n$3\r\nSET\r\n$16\r\nkey:%012ld\r\n$100\r\n%0100ld\r\n%s",
                 key, key, behind_set);
    client->received = 0;
    client->sent_us = now_us();
    if (write(client->socket, request, (size_t)size) != size)
        err(1, "write");
}

/* Reads from the socket, and returns true if the reply is complete. */
static bool receive(struct client *client) {
    char reply[256] = "";
    ssize_t size = read(client->socket, reply, sizeof reply - 1);
    char *count = strstr(reply, ":2");
    if (count != NULL) /* In a group of three, WAIT 1 may count both followers. */
        count[1] = '1';
    if (size <= 0 || strncmp(reply, success + client->received, (size_t)size) != 0)
        errx(1, "the server answered \"%s\"", reply);
    client->received += (size_t)size;
    return client->received == strlen(success);
}

static void work(int poller, long busy, long long end_us) {
    while (busy > 0) {
        struct epoll_event events[CLIENTS_MAX];
        int ready = epoll_wait(poller, events, CLIENTS_MAX, PATIENCE_MS);
        if (ready <= 0)
            errx(1, "the server does not answer");
        for (int i = 0; i < ready; i++) {
            struct client *client = events[i].data.ptr;
            if (!receive(client))
                continue;
            long long moment_us = now_us();
            if (moment_us < end_us) {
                printf("%lld\n", moment_us - client->sent_us);
                send_write(client);
            } else {
                busy--;
            }
        }
    }
}

int main(int argc, char **argv) {
    static struct client clients[CLIENTS_MAX];
    long count = argc >= 4 ? strtol(argv[2], NULL, 10) : 0;
    if (count < 1 || count > CLIENTS_MAX)
        errx(2, "usage: bench_writers PORT CLIENTS SECONDS [wait]");
    if (argc > 4) {
        behind_set = "*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$1\r\n0\r\n";
        success = "+OK\r\n:1\r\n";
    }
    int poller = epoll_create1(0);
    for (long i = 0; i < count; i++)
        connect_client(&clients[i], poller, (uint16_t)strtol(argv[1], NULL, 10));
    long long end_us = now_us() + (long long)(strtod(argv[3], NULL) * 1e6);
    for (long i = 0; i < count; i++)
        send_write(&clients[i]);
    work(poller, count, end_us);
    return 0;
}
