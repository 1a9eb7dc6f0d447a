#include "session/background.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/buffer_heap.h"
#include "session/shared/shared.h"

/** Returns true if it is less work to copy the rest of the input than to copy the arguments. */
static bool fills_input(const struct bzs_worker *worker, const struct bzs_slice *argv, size_t argc) {
    if (worker->input_size < BZS_BACKGROUND_LARGE_SIZE)
        return false;
    size_t size = (size_t)(argv[argc - 1].data - argv[0].data) + argv[argc - 1].size;
    return size > worker->input_size / 2;
}

static struct bzs_queued *borrow(const struct bzs_command *command, const struct bzs_slice *argv,
                                 size_t argc) {
    struct bzs_queued *queued = bzs_buffer_alloc(sizeof(*queued) + argc * sizeof(*argv));
    if (queued == NULL)
        return NULL;
    *queued = (struct bzs_queued){.command = command, .argc = argc};
    memcpy(queued->argv, argv, argc * sizeof(*argv));
    return queued;
}

bool bzs_session_is_glide(const struct bzs_session *session) {
    if (session->background != NULL)
        return session->background->is_from_glide;
    return session->library_name != NULL && strncmp(session->library_name, "Glide", 5) == 0;
}

struct bzs_background *bzs_background_create(const struct bzs_call *call) {
    struct bzs_session *session = call->session;
    struct bzs_worker *worker = session->worker;
    size_t size;
    /*
     * Private arguments are always copied, because they are wiped from the input while the background command
     * is still running.
     */
    bool wants_input =
        (call->command->traits & BZS_PRIVATE) == 0 && fills_input(worker, call->argv, call->argc);
    const char *local_address = bzs_session_local_address(session);
    const size_t address_size = (size_t)(local_address - session->address) + strlen(local_address) + 1;
    struct bzs_background *background = malloc(sizeof(*background) + address_size);
    if (background == NULL)
        return NULL;
    *background = (struct bzs_background){
        .worker = worker,
        .queued = wants_input ? borrow(call->command, call->argv, call->argc)
                              : bzs_queued_create(call->command, call->argv, call->argc, &size),
        .db = call->db,
        .session_id = session->id,
        .since_ms = bzs_clock_ms(CLOCK_MONOTONIC),
        .leader_epoch = worker->role_epoch.leads ? worker->role_epoch.number : 0,
        .session = session,
        .wants_input = wants_input,
        .speaks_tls = session->speaks_tls,
        .is_from_glide = bzs_session_is_glide(session),
        .keyspace = session->keyspace};
    if (background->queued == NULL) {
        free(background);
        return NULL;
    }
    memcpy(background->address, session->address, address_size);
    background->caller = bzs_user_retain(session->user);
    bzs_reply_init(&background->reply);
    bzs_reply_init(&background->invalidations);
    background->reply.protocol = call->reply->protocol;
    background->invalidations.protocol = call->reply->protocol;
    return background;
}

static void release(struct bzs_job *job) {
    struct bzs_background *background = BZS_LINK_OWNER(job, struct bzs_background, job);
    for (struct bzs_background_part *part = background->parts, *next; part != NULL; part = next) {
        next = part->next;
        part->release(part);
    }
    bzs_reply_deinit(&background->reply);
    bzs_reply_deinit(&background->invalidations);
    bzs_reply_deinit(&background->tally);
    bzs_queued_destroy(background->queued);
    bzs_user_release(background->caller);
    free(background);
}

void bzs_background_destroy(struct bzs_background *background) {
    assert(background->client.entry_count == 0);
    struct bzs_server *server = background->worker->server;
    bool is_large = background->queued->input != NULL ||
                    bzs_reply_pending(&background->reply) >= BZS_BACKGROUND_LARGE_SIZE;
    background->job.run = release;
    if (!is_large || !bzs_job_pool_submit(&server->jobs, BZS_JOB_COMMAND, &background->job))
        release(&background->job);
}

void bzs_background_complete(struct bzs_background *background) {
    struct bzs_worker *worker = background->worker;
    struct bzs_background *first = atomic_load(&worker->completed);
    do
        background->next = first;
    while (!atomic_compare_exchange_weak(&worker->completed, &first, background));
    bzs_worker_notify(worker, BZS_WORKER_BACKGROUND);
}

static void keep_bytes(void *background) {
    (void)background;
}

static void destroy_when_sent(void *background) {
    bzs_background_destroy(background);
}

/**
 * Appends the reply of a background command without copying it. Only its first and last byte are copied,
 * because borrowed bytes must lie between bytes of the buffer. The command is destroyed when its last
 * borrowed bytes have been sent.
 */
static void lend_reply(struct bzs_background *background, struct bzs_reply *reply) {
    const struct bzs_reply *answer = &background->reply;
    size_t at = 1;
    bzs_reply_raw(reply, answer->data, at);
    for (size_t i = 0; answer->values != NULL && i < answer->values->end; i++) {
        const struct bzs_reply_value *value = &answer->values->list[i];
        bzs_reply_keep(reply, answer->data + at, (size_t)value->offset - at, keep_bytes, NULL);
        bzs_reply_keep(reply, value->data, value->size, keep_bytes, NULL);
        at = (size_t)value->offset;
    }
    bzs_reply_keep(reply, answer->data + at, answer->size - 1 - at, destroy_when_sent, background);
    bzs_reply_raw(reply, "\n", 1);
}

void bzs_background_send_part(struct bzs_background *background, struct bzs_background_part *part) {
    struct bzs_background_part *first = atomic_load(&background->parts);
    do
        part->next = first;
    while (!atomic_compare_exchange_weak(&background->parts, &first, part));
    bzs_worker_notify(background->worker, BZS_WORKER_WAITS);
}

bool bzs_background_append_parts(struct bzs_background *background, struct bzs_reply *reply) {
    if (atomic_load_explicit(&background->parts, memory_order_relaxed) == NULL)
        return false;
    struct bzs_background_part *oldest = NULL, *next;
    for (struct bzs_background_part *part = atomic_exchange(&background->parts, NULL); part != NULL;
         part = next) {
        next = part->next;
        part->next = oldest;
        oldest = part;
    }
    for (struct bzs_background_part *part = oldest; part != NULL; part = next) {
        next = part->next;
        bzs_reply_raw_kept(reply, part->bytes.data, part->bytes.size, part->release, part);
    }
    return true;
}

void bzs_background_append_reply(struct bzs_background *background, struct bzs_reply *reply) {
    const struct bzs_reply *answer = &background->reply;
    reply->failed |= answer->failed;
    reply->errors += answer->errors;
    if (!reply->failed && (answer->values != NULL || answer->size >= BZS_BACKGROUND_LARGE_SIZE)) {
        lend_reply(background, reply);
        return;
    }
    if (!reply->failed)
        bzs_reply_raw(reply, answer->data, answer->size);
    bzs_background_destroy(background);
}
