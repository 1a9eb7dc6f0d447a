#include "net/suspended.h"

#include "blocking/wake.h"
#include "session/background.h"
#include "session/drain.h"
#include "session/suspend.h"

/** Schedules the connection of a session that has just been woken. */
static void schedule(struct bzs_loop *loop, struct bzs_session *session) {
    struct bzs_connection *connection = bzs_connection_of(session);
    /* A session that need not be resumed already has its reply, or has to be closed. */
    bool must_resume = bzs_session_is_woken(session);
    /*
     * The wait does not count as idle time. Otherwise the idle timeout could close the connection before its
     * reply is sent.
     */
    atomic_store_explicit(&session->last_ms, loop->worker.tick_ms, memory_order_relaxed);
    /* If the connection is already in `loop->active`, this flag makes it run again after its send. */
    connection->commands_left |= must_resume;
    if (bzs_link_is_alone(&connection->active))
        bzs_link_append(must_resume ? &loop->runnable : &loop->active, &connection->active);
}

static const struct bzs_suspension *suspension_at(struct bzs_link *link) {
    return BZS_LINK_OWNER(link, struct bzs_suspension, link);
}

static bool is_same_kind(const struct bzs_suspension *one, const struct bzs_suspension *other) {
    return one->reason == other->reason && one->replicas == other->replicas &&
           one->needs_sync == other->needs_sync;
}

/**
 * Returns the link before which a wait for replicas must be inserted to keep its queue sorted. Returns the
 * worker's list if all queues hold other kinds of wait.
 */
static struct bzs_link *find_place(struct bzs_loop *loop, const struct bzs_suspension *wait) {
    struct bzs_link *place = &loop->worker.waiting;
    for (struct bzs_link *queue = loop->replica_waits; queue < loop->replica_waits + BZS_REPLICA_QUEUES;
         queue++) {
        if (bzs_link_is_alone(queue)) {
            place = queue;
        } else if (is_same_kind(suspension_at(queue->next), wait)) {
            if (wait->value < suspension_at(queue->next)->value)
                return queue->next;
            for (place = queue; suspension_at(place->previous)->value > wait->value;)
                place = place->previous;
            break;
        }
    }
    return place;
}

bool bzs_suspended_has_polled(const struct bzs_loop *loop) {
    for (size_t i = 0; i < BZS_REPLICA_QUEUES; i++)
        if (!bzs_link_is_alone(&loop->replica_waits[i]))
            return true;
    return !bzs_link_is_alone(&loop->worker.waiting);
}

void bzs_suspended_add(struct bzs_loop *loop, struct bzs_session *session) {
    struct bzs_worker *worker = &loop->worker;
    struct bzs_suspension *suspension = &session->suspension;
    if (bzs_wake_is_blocked_on_keys(session)) {
        bzs_deadlines_add(&loop->blocked, &suspension->link, suspension->until_ms, worker->tick_ms);
        return;
    }
    bzs_link_append(suspension->replicas > 0 ? find_place(loop, suspension) : &worker->waiting,
                    &suspension->link);
    if (suspension->until_ms < worker->wait_until_ms)
        worker->wait_until_ms = suspension->until_ms;
}

/** Calls `visit` for the blocked sessions whose deadlines are at most `until_ms`, and for some others. */
static void visit_blocked(struct bzs_loop *loop, int64_t until_ms,
                          void (*visit)(struct bzs_loop *, struct bzs_session *)) {
    struct bzs_link taken;
    bzs_link_init(&taken);
    bzs_deadlines_take(&loop->blocked, until_ms, &taken);
    while (!bzs_link_is_alone(&taken)) {
        struct bzs_session *session = BZS_LINK_OWNER(taken.next, struct bzs_session, suspension.link);
        visit(loop, session);
        if (bzs_session_is_waiting(session))
            bzs_deadlines_add(&loop->blocked, &session->suspension.link, session->suspension.until_ms,
                              loop->worker.tick_ms);
    }
}

static void poll_blocked(struct bzs_loop *loop, struct bzs_session *session) {
    const struct bzs_wait_state state = {&loop->worker, .stopping = loop->stop_by_ms != 0};
    if (bzs_session_poll(session, &state))
        schedule(loop, session);
}

void bzs_suspended_poll_blocked(struct bzs_loop *loop, int64_t until_ms) {
    if (until_ms >= loop->blocked.earliest_ms)
        visit_blocked(loop, until_ms, poll_blocked);
}

void bzs_suspended_note_unblocked(struct bzs_loop *loop, struct bzs_session *session) {
    if (bzs_wake_is_blocked_on_keys(session))
        bzs_deadlines_add(&loop->blocked, &session->suspension.link, 0, loop->worker.tick_ms);
    else
        loop->worker.wait_until_ms = 0;
}

/**
 * Polls the sessions of a list. Unless `polls_all` is true, it stops at the first session that still waits.
 */
static void poll_list(struct bzs_loop *loop, struct bzs_link *list, const struct bzs_wait_state *state,
                      bool polls_all) {
    struct bzs_worker *worker = &loop->worker;
    struct bzs_link *next;
    for (struct bzs_link *link = list->next; link != list; link = next) {
        next = link->next;
        struct bzs_session *session = BZS_LINK_OWNER(link, struct bzs_session, suspension.link);
        if (session->background != NULL && bzs_background_append_parts(session->background, session->reply)) {
            session->close_now |= session->reply->failed;
            schedule(loop, session);
        }
        if (bzs_session_poll(session, state))
            schedule(loop, session);
        else if (!polls_all)
            return;
        else if (session->suspension.until_ms < worker->wait_until_ms)
            worker->wait_until_ms = session->suspension.until_ms;
    }
}

void bzs_suspended_poll(struct bzs_loop *loop, uint64_t durable, bool failed) {
    struct bzs_worker *worker = &loop->worker;
    const struct bzs_wait_state state = {worker, durable, failed, .stopping = loop->stop_by_ms != 0};
    const bool polls_all = worker->tick_ms >= worker->wait_until_ms || state.stopping;
    if (polls_all)
        worker->wait_until_ms = INT64_MAX;
    poll_list(loop, &worker->waiting, &state, true);
    for (size_t i = 0; i < BZS_REPLICA_QUEUES; i++)
        poll_list(loop, &loop->replica_waits[i], &state, polls_all);
}

void bzs_suspended_collect(struct bzs_loop *loop) {
    for (struct bzs_background *done = bzs_session_collect_background(&loop->worker); done != NULL;
         done = done->next)
        schedule(loop, done->session);
}

void bzs_suspended_wake(struct bzs_loop *loop, struct bzs_session *session) {
    (void)bzs_session_wake(session);
    schedule(loop, session);
}

bool bzs_suspended_retry(struct bzs_loop *loop, struct bzs_session *session) {
    if (!bzs_wake_to_retry(session))
        return false;
    schedule(loop, session);
    return true;
}

void bzs_suspended_drain(struct bzs_loop *loop, struct bzs_session *session) {
    if (bzs_wake_is_blocked_on_keys(session) && bzs_command_consumes(session->background->queued->command))
        (void)bzs_suspended_retry(loop, session);
}

void bzs_suspended_drain_all(struct bzs_loop *loop) {
    visit_blocked(loop, INT64_MAX, bzs_suspended_drain);
}
