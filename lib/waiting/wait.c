#include "waiting/wait.h"

#include "base/struct_size.h"
#include "waiting/closing.h"
#include "waiting/db_cancel_token.h"

/** A call whose first attempt has found nothing. */
struct waiting_call {
    struct bzd_operation *operation;
    const blitzdb_wait *options;
    struct bzd_core *core;
    struct bzd_event event;
    struct bzd_waiter *waiters; /**< one for each key */
    uint64_t deadline_ns;
};

static uint64_t now_ns(const struct bzd_core *core) {
    return core->env.monotonic_ns(core->env.user);
}

static uint64_t deadline_after(const struct bzd_core *core, uint64_t timeout_ms) {
    uint64_t start_ns = now_ns(core);
    return timeout_ms < (UINT64_MAX - start_ns) / 1000000 ? start_ns + timeout_ms * 1000000 : UINT64_MAX;
}

static blitzdb_status join_queues(struct waiting_call *call) {
    const struct bzd_operation *operation = call->operation;
    const uint64_t ticket = call->core->waits.tickets++;
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < operation->key_count && status == BLITZDB_OK; i++) {
        struct bzd_waiter *waiter = &call->waiters[i];
        waiter->condition = operation->condition(operation, i);
        waiter->db = operation->db;
        waiter->event = &call->event;
        waiter->ticket = ticket;
        status = bzd_wait_queue_join(waiter);
    }
    return status;
}

/** Tries the keys that are ready. Returns TIMED_OUT once no key is ready, and the call may then sleep. */
static blitzdb_status attempt_ready_keys(struct waiting_call *call) {
    for (size_t i = 0; i < call->operation->key_count;) {
        bool is_ready;
        blitzdb_status status = bzd_wait_queue_poll(&call->waiters[i], &is_ready);
        if (status != BLITZDB_OK)
            return status;
        if (!is_ready) {
            i++;
            continue;
        }
        /* If another call has taken the data first, the same key is polled again. */
        status = call->operation->attempt(call->operation, i);
        if (status != BLITZDB_TIMED_OUT)
            return status;
    }
    return BLITZDB_TIMED_OUT;
}

/**
 * Sleeps until the call is woken or its deadline passes. Returns OK if the call has to check its keys again.
 */
static blitzdb_status sleep_once(struct waiting_call *call) {
    uint64_t start_ns = now_ns(call->core);
    /* blitzdb_close() does not wake a waiter whose watch has already fired. The poll has just reset the
     * watch, so a close that began before the poll must be detected here. */
    if (bzd_closing_has_begun(call->core))
        return BLITZDB_CLOSED;
    if (start_ns >= call->deadline_ns)
        return BLITZDB_TIMED_OUT;
    enum bzd_event_result result = bzd_event_wait(&call->event, call->deadline_ns - start_ns);
    if (result == BZD_EVENT_INTERRUPTED && (call->options->flags & BLITZDB_WAIT_INTERRUPTIBLE) != 0)
        return BLITZDB_CANCELED;
    return result == BZD_EVENT_TIMED_OUT ? BLITZDB_TIMED_OUT : BLITZDB_OK;
}

static blitzdb_status wait_in_queues(struct waiting_call *call) {
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK) {
        if (bzd_closing_has_begun(call->core))
            return BLITZDB_CLOSED;
        if (bzd_cancel_token_is_canceled(call->options->token))
            return BLITZDB_CANCELED;
        status = attempt_ready_keys(call);
        if (status != BLITZDB_TIMED_OUT)
            return status;
        status = sleep_once(call);
    }
    return status;
}

static blitzdb_status wait_for_keys(struct bzd_operation *operation, const blitzdb_wait *options) {
    struct bzd_core *core = operation->db->core;
    struct waiting_call call = {.operation = operation,
                                .options = options,
                                .core = core,
                                .deadline_ns = deadline_after(core, options->timeout_ms)};
    struct bzd_subscription subscription = {.event = &call.event};
    call.waiters = bzd_alloc_zeroed(&core->env, operation->key_count * sizeof *call.waiters);
    if (call.waiters == NULL)
        return BLITZDB_NO_MEMORY;
    bzd_cancel_token_subscribe(options->token, &subscription);
    blitzdb_status status = join_queues(&call);
    if (status == BLITZDB_OK) {
        core->waits.queued++;
        status = wait_in_queues(&call);
        core->waits.queued--;
    }
    for (size_t i = 0; i < operation->key_count; i++)
        bzd_wait_queue_leave(&call.waiters[i]);
    bzd_cancel_token_unsubscribe(options->token, &subscription);
    bzd_free(&core->env, call.waiters);
    return status;
}

blitzdb_status bzd_wait_run(struct bzd_operation *operation, const blitzdb_wait *given) {
    const blitzdb *db = operation->db;
    struct bzd_core *core = db->core;
    blitzdb_wait options = {0};
    if (!bzd_struct_copy(&options, given, sizeof options))
        return BLITZDB_INVALID;
    if (options.flags > BLITZDB_WAIT_INTERRUPTIBLE || options.reserved != 0)
        return BLITZDB_INVALID;
    if (bzd_cancel_token_is_canceled(options.token))
        return BLITZDB_CANCELED;
    if (options.timeout_ms == 0 || db->section != NULL || db->scope != NULL)
        return operation->attempt(operation, BZD_ANY_KEY);
    bzd_closing_enter(core);
    blitzdb_status status = operation->attempt(operation, BZD_ANY_KEY);
    if (status == BLITZDB_TIMED_OUT)
        status = wait_for_keys(operation, &options);
    bzd_closing_leave(core);
    return status;
}

blitzdb_status blitzdb_waiter_count(blitzdb *db, uint64_t *count_out) {
    blitzdb_status status = count_out != NULL ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        *count_out = db->core->waits.queued;
    return status;
}
