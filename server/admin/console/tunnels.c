#include "admin/console/tunnels.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"

struct tunnel {
    int fd; /* the near end */
    int64_t used_ms;
    char token[BZS_TUNNEL_TOKEN_SIZE];
};

struct bzs_tunnels {
    /* Constant */
    int64_t idle_ms;
    int stop_fd; /* eventfd */
    pthread_t sweeper;

    /* Guarded by the mutex, under which no other is taken */
    pthread_mutex_t mutex;
    size_t count;
    struct tunnel open[BZS_TUNNELS_MAX];
};

/** The last one takes its place. */
static void drop(struct bzs_tunnels *tunnels, struct tunnel *tunnel) {
    close(tunnel->fd);
    *tunnel = tunnels->open[--tunnels->count];
}

/** Closes the idle ones; returns the milliseconds until another can be. */
static int drop_idle(struct bzs_tunnels *tunnels) {
    int64_t next_ms = tunnels->idle_ms;
    pthread_mutex_lock(&tunnels->mutex);
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    for (size_t i = tunnels->count; i-- > 0;) {
        int64_t left_ms = tunnels->open[i].used_ms + tunnels->idle_ms - now_ms;
        if (left_ms <= 0)
            drop(tunnels, &tunnels->open[i]);
        else if (left_ms < next_ms)
            next_ms = left_ms;
    }
    pthread_mutex_unlock(&tunnels->mutex);
    return (int)next_ms;
}

static void *sweep(void *user) {
    struct bzs_tunnels *tunnels = user;
    struct pollfd stop = {.fd = tunnels->stop_fd, .events = POLLIN};
    while (poll(&stop, 1, drop_idle(tunnels)) <= 0)
        continue;
    return NULL;
}

static void release(struct bzs_tunnels *tunnels) {
    while (tunnels->count > 0)
        drop(tunnels, &tunnels->open[0]);
    if (tunnels->stop_fd >= 0)
        close(tunnels->stop_fd);
    pthread_mutex_destroy(&tunnels->mutex);
    free(tunnels);
}

struct bzs_tunnels *bzs_tunnels_create(int64_t idle_ms) {
    struct bzs_tunnels *tunnels = sodium_init() >= 0 ? malloc(sizeof(*tunnels)) : NULL;
    if (tunnels == NULL)
        return NULL;
    *tunnels = (struct bzs_tunnels){
        .idle_ms = idle_ms, .stop_fd = eventfd(0, EFD_CLOEXEC), .mutex = PTHREAD_MUTEX_INITIALIZER};
    if (tunnels->stop_fd >= 0 && pthread_create(&tunnels->sweeper, NULL, sweep, tunnels) == 0)
        return tunnels;
    release(tunnels);
    return NULL;
}

void bzs_tunnels_destroy(struct bzs_tunnels *tunnels) {
    if (tunnels == NULL)
        return;
    eventfd_write(tunnels->stop_fd, 1);
    pthread_join(tunnels->sweeper, NULL);
    release(tunnels);
}

/** A tunnel whose session has ended keeps the last words for its page only until the place is needed. */
static bool make_room(struct bzs_tunnels *tunnels) {
    for (size_t i = 0; tunnels->count == BZS_TUNNELS_MAX && i < tunnels->count; i++) {
        struct pollfd end = {.fd = tunnels->open[i].fd, .events = POLLRDHUP};
        if (poll(&end, 1, 0) > 0)
            drop(tunnels, &tunnels->open[i]);
    }
    return tunnels->count < BZS_TUNNELS_MAX;
}

int bzs_tunnels_open(struct bzs_tunnels *tunnels, char token_out[BZS_TUNNEL_TOKEN_SIZE]) {
    unsigned char secret[BZS_TUNNEL_TOKEN_SIZE / 2];
    int ends[2];
    randombytes_buf(secret, sizeof(secret));
    sodium_bin2hex(token_out, BZS_TUNNEL_TOKEN_SIZE, secret, sizeof(secret));
    pthread_mutex_lock(&tunnels->mutex);
    bool opened =
        make_room(tunnels) && socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) == 0;
    if (opened) {
        struct tunnel *tunnel = &tunnels->open[tunnels->count++];
        *tunnel = (struct tunnel){.fd = ends[0], .used_ms = bzs_clock_ms(CLOCK_MONOTONIC)};
        memcpy(tunnel->token, token_out, BZS_TUNNEL_TOKEN_SIZE);
    }
    pthread_mutex_unlock(&tunnels->mutex);
    return opened ? ends[1] : -1;
}

/** Finds a tunnel, which counts as its use. */
static struct tunnel *use(struct bzs_tunnels *tunnels, const char *token) {
    if (strlen(token) != BZS_TUNNEL_TOKEN_SIZE - 1)
        return NULL;
    for (size_t i = 0; i < tunnels->count; i++) {
        struct tunnel *tunnel = &tunnels->open[i];
        if (sodium_memcmp(tunnel->token, token, BZS_TUNNEL_TOKEN_SIZE) == 0) {
            tunnel->used_ms = bzs_clock_ms(CLOCK_MONOTONIC);
            return tunnel;
        }
    }
    return NULL;
}

void bzs_tunnels_close(struct bzs_tunnels *tunnels, const char *token) {
    pthread_mutex_lock(&tunnels->mutex);
    struct tunnel *tunnel = use(tunnels, token);
    if (tunnel != NULL)
        drop(tunnels, tunnel);
    pthread_mutex_unlock(&tunnels->mutex);
}

void bzs_tunnels_send(struct bzs_tunnels *tunnels, const char *token, const void *data, size_t size) {
    pthread_mutex_lock(&tunnels->mutex);
    const struct tunnel *tunnel = use(tunnels, token);
    if (tunnel != NULL && send(tunnel->fd, data, size, MSG_NOSIGNAL) != (ssize_t)size)
        shutdown(tunnel->fd, SHUT_RDWR); /* what has arrived can still be received, a refusal for example */
    pthread_mutex_unlock(&tunnels->mutex);
}

static ssize_t receive(struct bzs_tunnels *tunnels, struct tunnel *tunnel, void *room, size_t size) {
    ssize_t received = recv(tunnel->fd, room, size, 0);
    if (received > 0)
        return received;
    if (received < 0 && errno == EAGAIN)
        return 0;
    drop(tunnels, tunnel);
    return -1;
}

ssize_t bzs_tunnels_receive(struct bzs_tunnels *tunnels, const char *token, void *room, size_t size) {
    pthread_mutex_lock(&tunnels->mutex);
    struct tunnel *tunnel = use(tunnels, token);
    ssize_t received = tunnel != NULL ? receive(tunnels, tunnel, room, size) : -1;
    pthread_mutex_unlock(&tunnels->mutex);
    return received;
}
