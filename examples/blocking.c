/**
 * @file
 * @brief A worker thread that sleeps until a queue has a job, and stops when its token is canceled.
 */
#include <pthread.h>

#include "check.h"

static blitzdb *db;
static blitzdb_cancel_token *stop;

static int print_job(void *out, const blitzdb_element *job) {
    fprintf(out, "job: %.*s\n", (int)job->size, (const char *)job->data);
    return 0;
}

static void *work(void *unused) {
    //! [worker]
    const blitzdb_bytes queues[] = {{"urgent", 6}, {"normal", 6}};
    blitzdb_wait wait = BLITZDB_WAIT_INIT;
    wait.timeout_ms = BLITZDB_WAIT_FOREVER;
    wait.token = stop;
    blitzdb_status status;
    while ((status = blitzdb_list_pop_any(db, 2, queues, BLITZDB_LIST_HEAD, 1, &wait, print_job, stdout,
                                          NULL)) == BLITZDB_OK)
        check(blitzdb_list_push(db, "done", 4, BLITZDB_LIST_TAIL, "", 0), "reporting a job");
    //! [worker]
    printf("the worker ends: %s\n", blitzdb_status_name(status));
    return unused;
}

int main(void) {
    const blitzdb_bytes done = {"done", 4};
    blitzdb_wait wait = BLITZDB_WAIT_INIT;
    pthread_t worker;
    check(blitzdb_open(NULL, NULL, &db), "opening");
    check(blitzdb_cancel_token_create(db, &stop), "creating a token");
    if (pthread_create(&worker, NULL, work, NULL) != 0)
        return 1;
    check(blitzdb_list_push(db, "normal", 6, BLITZDB_LIST_TAIL, "resize", 6), "adding a job");
    wait.timeout_ms = 60000;
    check(blitzdb_list_pop_any(db, 1, &done, BLITZDB_LIST_HEAD, 1, &wait, NULL, NULL, NULL), "waiting");
    //! [stop]
    blitzdb_cancel_token_cancel(stop);
    pthread_join(worker, NULL);
    blitzdb_cancel_token_destroy(stop);
    check(blitzdb_close(db), "closing");
    //! [stop]
    return 0;
}
