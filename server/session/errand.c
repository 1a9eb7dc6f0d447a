#include "session/errand.h"

#include <stdlib.h>
#include <string.h>

#include "session/shared/shared.h"

/** True if it is less work to copy the rest of the input than the arguments. */
static bool fills_input(const struct bzs_worker *worker, const struct bzs_slice *argv, size_t argc) {
    if (worker->input_size < BZS_ERRAND_LARGE_SIZE)
        return false;
    size_t size = (size_t)(argv[argc - 1].data - argv[0].data) + argv[argc - 1].size;
    return size > worker->input_size / 2;
}

static struct bzs_queued *borrow(const struct bzs_command *command, const struct bzs_slice *argv,
                                 size_t argc) {
    struct bzs_queued *queued = malloc(sizeof(*queued) + argc * sizeof(*argv));
    if (queued == NULL)
        return NULL;
    queued->command = command;
    queued->argc = argc;
    memcpy(queued->argv, argv, argc * sizeof(*argv));
    return queued;
}

struct bzs_errand *bzs_errand_create(struct bzs_worker *worker, const struct bzs_command *command,
                                     const struct bzs_slice *argv, size_t argc) {
    size_t size;
    struct bzs_errand *errand = malloc(sizeof(*errand));
    if (errand == NULL)
        return NULL;
    bool is_wiped = (command->traits & BZS_PRIVATE) != 0; /* in the input, while the errand is under way */
    *errand =
        (struct bzs_errand){.worker = worker, .wants_input = !is_wiped && fills_input(worker, argv, argc)};
    bzs_reply_init(&errand->reply);
    bzs_reply_init(&errand->behind);
    errand->queued =
        errand->wants_input ? borrow(command, argv, argc) : bzs_queued_create(command, argv, argc, &size);
    if (errand->queued != NULL)
        return errand;
    free(errand);
    return NULL;
}

static void release(struct bzs_job *job) {
    struct bzs_errand *errand = BZS_LINK_OWNER(job, struct bzs_errand, job);
    bzs_reply_deinit(&errand->reply);
    bzs_reply_deinit(&errand->behind);
    bzs_reply_deinit(&errand->tally);
    bzs_queued_destroy(errand->queued);
    bzs_user_release(errand->caller);
    free(errand->input);
    free(errand);
}

void bzs_errand_destroy(struct bzs_errand *errand) {
    struct bzs_server *server = errand->worker->server;
    bool is_large = errand->input != NULL || bzs_reply_pending(&errand->reply) >= BZS_ERRAND_LARGE_SIZE;
    errand->job.run = release;
    if (!is_large || !bzs_job_pool_submit(&server->side, &errand->job, server->worker_count))
        release(&errand->job);
}

void bzs_errand_send_back(struct bzs_errand *errand) {
    struct bzs_worker *worker = errand->worker;
    struct bzs_errand *first = atomic_load(&worker->errands);
    do
        errand->next = first;
    while (!atomic_compare_exchange_weak(&worker->errands, &first, errand));
    bzs_worker_notify(worker, BZS_WORKER_ERRANDS);
}

struct bzs_errand *bzs_errand_collect(struct bzs_worker *worker) {
    struct bzs_errand *awaited = NULL;
    struct bzs_errand *next;
    for (struct bzs_errand *errand = atomic_exchange(&worker->errands, NULL); errand != NULL; errand = next) {
        next = errand->next;
        errand->next = awaited;
        if (errand->session != NULL)
            awaited = errand;
        else
            bzs_errand_destroy(errand);
    }
    return awaited;
}

static void keep(void *errand) {
    (void)errand;
}

static void destroy_when_sent(void *errand) {
    bzs_errand_destroy(errand);
}

/** Appends bytes that stay where they are; false: no memory. */
static bool lend(struct bzs_reply *reply, struct bzs_slice bytes, void (*when_sent)(void *), void *owner) {
    struct bzs_reply_value value = {bzs_reply_stream_end(reply), bytes.data, bytes.size, 0, when_sent, owner};
    reply->failed = reply->failed || !bzs_reply_values_add(&reply->values, &value);
    return !reply->failed;
}

/** The first and the last byte are copied: what is lent stands between bytes of the buffer. The last
 * piece that is sent takes the errand with it. */
static bool lend_answer(struct bzs_errand *errand, struct bzs_reply *reply) {
    const struct bzs_reply *answer = &errand->reply;
    size_t at = 1;
    bzs_reply_raw(reply, answer->data, at);
    for (size_t i = 0; answer->values != NULL && i < answer->values->end; i++) {
        const struct bzs_reply_value *value = &answer->values->list[i];
        lend(reply, (struct bzs_slice){answer->data + at, (size_t)value->offset - at}, keep, NULL);
        lend(reply, (struct bzs_slice){value->data, value->size}, keep, NULL);
        at = (size_t)value->offset;
    }
    struct bzs_slice rest = {answer->data + at, answer->size - 1 - at};
    bool is_lent = lend(reply, rest, destroy_when_sent, errand);
    bzs_reply_raw(reply, "\n", 1);
    return is_lent;
}

void bzs_errand_answer(struct bzs_errand *errand, struct bzs_reply *reply) {
    const struct bzs_reply *answer = &errand->reply;
    reply->failed |= answer->failed;
    reply->errors += answer->errors;
    if (answer->values == NULL && answer->size < BZS_ERRAND_LARGE_SIZE)
        bzs_reply_raw(reply, answer->data, answer->size);
    else if (!reply->failed && lend_answer(errand, reply))
        return;
    bzs_errand_destroy(errand);
}
