#include "admin/console/relays.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"

struct relay {
    int fd; /* The near end of the socket pair. */
    int64_t used_ms;
    char token[BZS_RELAY_TOKEN_SIZE];
};

struct bzs_relays {
    /* These fields are constant. */
    int64_t idle_ms;
    struct bzs_job_pool *jobs;

    struct bzs_job idle_job; /* This job is queued or running while any relay is open. */

    /* The mutex guards the fields below. Only the job pool's mutex is taken while it is held. */
    pthread_mutex_t mutex;
    size_t count;
    struct relay open[BZS_RELAYS_MAX];
};

/** Closes a relay, and moves the last relay of the array into its place. */
static void drop(struct bzs_relays *relays, struct relay *relay) {
    close(relay->fd);
    *relay = relays->open[--relays->count];
}

/**
 * Closes the idle relays. The job then schedules itself for the earliest time at which another relay can
 * become idle.
 */
static void close_idle(struct bzs_job *job) {
    struct bzs_relays *relays = BZS_LINK_OWNER(job, struct bzs_relays, idle_job);
    int64_t next_ms = relays->idle_ms;
    pthread_mutex_lock(&relays->mutex);
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    for (size_t i = relays->count; i-- > 0;) {
        int64_t left_ms = relays->open[i].used_ms + relays->idle_ms - now_ms;
        if (left_ms <= 0)
            drop(relays, &relays->open[i]);
        else if (left_ms < next_ms)
            next_ms = left_ms;
    }
    if (relays->count > 0)
        (void)bzs_job_pool_schedule(relays->jobs, BZS_JOB_CONSOLE, job, next_ms);
    pthread_mutex_unlock(&relays->mutex);
}

struct bzs_relays *bzs_relays_create(struct bzs_job_pool *jobs, int64_t idle_ms) {
    struct bzs_relays *relays = sodium_init() >= 0 ? malloc(sizeof(*relays)) : NULL;
    if (relays != NULL)
        *relays = (struct bzs_relays){
            .idle_ms = idle_ms, .jobs = jobs, .idle_job.run = close_idle, .mutex = PTHREAD_MUTEX_INITIALIZER};
    return relays;
}

void bzs_relays_destroy(struct bzs_relays *relays) {
    if (relays == NULL)
        return;
    bzs_job_pool_stop(relays->jobs, BZS_JOB_CONSOLE);
    while (relays->count > 0)
        drop(relays, &relays->open[0]);
    pthread_mutex_destroy(&relays->mutex);
    free(relays);
}

/**
 * Returns true if another relay can be opened. A relay whose session has ended keeps its last output for the
 * page, but this function closes such a relay if the limit has been reached.
 */
static bool make_room(struct bzs_relays *relays) {
    for (size_t i = 0; relays->count == BZS_RELAYS_MAX && i < relays->count; i++) {
        struct pollfd end = {.fd = relays->open[i].fd, .events = POLLRDHUP};
        if (poll(&end, 1, 0) > 0)
            drop(relays, &relays->open[i]);
    }
    return relays->count < BZS_RELAYS_MAX;
}

int bzs_relays_open(struct bzs_relays *relays, char token_out[BZS_RELAY_TOKEN_SIZE]) {
    unsigned char secret[BZS_RELAY_TOKEN_SIZE / 2];
    int ends[2];
    randombytes_buf(secret, sizeof(secret));
    sodium_bin2hex(token_out, BZS_RELAY_TOKEN_SIZE, secret, sizeof(secret));
    pthread_mutex_lock(&relays->mutex);
    bool opened = make_room(relays) &&
                  bzs_job_pool_schedule(relays->jobs, BZS_JOB_CONSOLE, &relays->idle_job, relays->idle_ms) &&
                  socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) == 0;
    if (opened) {
        struct relay *relay = &relays->open[relays->count++];
        *relay = (struct relay){.fd = ends[0], .used_ms = bzs_clock_ms(CLOCK_MONOTONIC)};
        memcpy(relay->token, token_out, BZS_RELAY_TOKEN_SIZE);
    }
    pthread_mutex_unlock(&relays->mutex);
    return opened ? ends[1] : -1;
}

/** Returns the relay with this token, or NULL, and restarts its idle time. */
static struct relay *use(struct bzs_relays *relays, const char *token) {
    if (strlen(token) != BZS_RELAY_TOKEN_SIZE - 1)
        return NULL;
    for (size_t i = 0; i < relays->count; i++) {
        struct relay *relay = &relays->open[i];
        if (sodium_memcmp(relay->token, token, BZS_RELAY_TOKEN_SIZE) == 0) {
            relay->used_ms = bzs_clock_ms(CLOCK_MONOTONIC);
            return relay;
        }
    }
    return NULL;
}

void bzs_relays_close(struct bzs_relays *relays, const char *token) {
    pthread_mutex_lock(&relays->mutex);
    struct relay *relay = use(relays, token);
    if (relay != NULL)
        drop(relays, relay);
    pthread_mutex_unlock(&relays->mutex);
}

void bzs_relays_send(struct bzs_relays *relays, const char *token, const void *data, size_t size) {
    pthread_mutex_lock(&relays->mutex);
    const struct relay *relay = use(relays, token);
    if (relay != NULL && send(relay->fd, data, size, MSG_NOSIGNAL) != (ssize_t)size)
        shutdown(relay->fd, SHUT_RDWR); /* The page can still read earlier output, such as an error. */
    pthread_mutex_unlock(&relays->mutex);
}

static ssize_t receive(struct bzs_relays *relays, struct relay *relay, void *room, size_t size) {
    ssize_t received = recv(relay->fd, room, size, 0);
    if (received > 0)
        return received;
    if (received < 0 && errno == EAGAIN)
        return 0;
    drop(relays, relay);
    return -1;
}

ssize_t bzs_relays_receive(struct bzs_relays *relays, const char *token, void *room, size_t size) {
    pthread_mutex_lock(&relays->mutex);
    struct relay *relay = use(relays, token);
    ssize_t received = relay != NULL ? receive(relays, relay, room, size) : -1;
    pthread_mutex_unlock(&relays->mutex);
    return received;
}
