/* Tests how workers are notified and when they are woken. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "session/shared/server.h"
#include "session/shared/worker.h"

enum { WORKERS = 70 }; /* This needs more than one word of the `to_wake` bitmap. */

static struct bzs_server *server;
static struct bzs_worker workers[WORKERS];
static unsigned woken[WORKERS];

static void count(struct bzs_worker *worker) {
    woken[worker->index]++;
}

static const struct bzs_worker_owner owner = {.wake = count};

static void open_workers(void) {
    server = aligned_alloc(_Alignof(struct bzs_server), sizeof(*server));
    cr_assert_not_null(server);
    server->worker_count = 0;
    for (unsigned i = 0; i < WORKERS; i++)
        bzs_worker_init(&workers[i], server, NULL, &owner);
}

static void close_workers(void) {
    bzs_worker_enter(NULL);
    for (unsigned i = 0; i < WORKERS; i++)
        bzs_worker_deinit(&workers[i]);
    free(server);
}

TestSuite(worker, .init = open_workers, .fini = close_workers);

/* A notification from a thread that is not a worker wakes the worker at once. */
Test(worker, is_woken_by_other_threads) {
    bzs_worker_notify(&workers[3], BZS_WORKER_INTERRUPT);
    cr_assert_eq(woken[3], 1);
    cr_assert_eq(workers[3].events, BZS_WORKER_INTERRUPT);
}

/* A worker wakes the others at the end of its iteration, and never wakes itself. */
Test(worker, is_woken_at_the_end_of_a_turn) {
    bzs_worker_enter(&workers[1]);
    bzs_worker_notify(&workers[1], BZS_WORKER_WAITS);
    bzs_worker_notify(&workers[68], BZS_WORKER_MAIL);
    bzs_worker_notify(&workers[68], BZS_WORKER_WAITS);
    cr_assert_eq(woken[68], 0);

    bzs_worker_wake_others(&workers[1]);
    bzs_worker_wake_others(&workers[1]);
    cr_assert_eq(woken[68], 1);
    cr_assert_eq(woken[1], 0);
    cr_assert_eq(workers[68].events, BZS_WORKER_MAIL | BZS_WORKER_WAITS);
    cr_assert_eq(workers[1].events, BZS_WORKER_WAITS);
}
