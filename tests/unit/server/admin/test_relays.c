/* Tests how relays are closed, and how they handle a lack of memory, threads or descriptors. */
#include <criterion/criterion.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "admin/console/relays.h"
#include "refuse_allocations.h"

enum { HOUR_MS = 3600 * 1000 };

static char token[BZS_RELAY_TOKEN_SIZE];
static char room[4096];
static bool refuses_threads;
static struct bzs_job_pool jobs;

__typeof__(pthread_create) __real_pthread_create, __wrap_pthread_create;

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *user) {
    return refuses_threads ? EAGAIN : __real_pthread_create(thread, attributes, run, user);
}

static void set_up(void) {
    bzs_job_pool_init(&jobs);
}

static void tear_down(void) {
    bzs_job_pool_deinit(&jobs);
}

TestSuite(relays, .init = set_up, .fini = tear_down);

static bool has_ended(int fd, int wait_ms) {
    struct pollfd end = {.fd = fd};
    return poll(&end, 1, wait_ms) == 1;
}

/* The session of a page that is gone ends without any further request. */
Test(relays, an_idle_relay_is_closed) {
    struct bzs_relays *relays = bzs_relays_create(&jobs, 1);
    int far_fd = bzs_relays_open(relays, token);

    cr_assert(has_ended(far_fd, HOUR_MS));

    cr_assert_eq(bzs_relays_receive(relays, token, room, sizeof(room)), -1);
    close(far_fd);
    bzs_relays_destroy(relays);
}

/* A session that does not read never blocks the sender, and never gets a stream with a gap. */
Test(relays, a_full_relay_is_closed_after_its_output) {
    struct bzs_relays *relays = bzs_relays_create(&jobs, HOUR_MS);
    int far_fd = bzs_relays_open(relays, token);
    cr_assert_eq(write(far_fd, "bye", 3), 3);

    while (!has_ended(far_fd, 0))
        bzs_relays_send(relays, token, room, sizeof(room));

    cr_assert_eq(bzs_relays_receive(relays, token, room, sizeof(room)), 3);
    cr_assert_eq(bzs_relays_receive(relays, token, room, sizeof(room)), -1);
    close(far_fd);
    bzs_relays_destroy(relays);
}

/* The creation needs memory, and the first relay needs a thread. */
Test(relays, without_memory_or_thread) {
    allocations_left = 0;
    const struct bzs_relays *without_memory = bzs_relays_create(&jobs, HOUR_MS);
    allocations_left = -1;
    struct bzs_relays *relays = bzs_relays_create(&jobs, HOUR_MS);
    refuses_threads = true;

    cr_assert_null(without_memory);
    cr_assert_eq(bzs_relays_open(relays, token), -1);
    bzs_relays_destroy(relays);
}

/* A relay cannot be opened without descriptors. */
Test(relays, without_descriptors) {
    struct bzs_relays *relays = bzs_relays_create(&jobs, HOUR_MS);
    struct rlimit usual;
    cr_assert_eq(getrlimit(RLIMIT_NOFILE, &usual), 0);

    setrlimit(RLIMIT_NOFILE, &(struct rlimit){1, usual.rlim_max});
    int far_fd = bzs_relays_open(relays, token);
    setrlimit(RLIMIT_NOFILE, &usual);

    cr_assert_eq(far_fd, -1);
    bzs_relays_destroy(relays);
}
