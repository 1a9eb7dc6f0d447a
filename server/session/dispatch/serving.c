#include "session/dispatch/serving.h"

#include "blocking/news.h"
#include "catalog/key_search.h"
#include "session/dispatch/routing.h"
#include "session/dispatch/stand_in.h"
#include "session/rights.h"

/** Makes the queues of a command's keys ready. Takes the mutex for the first of them, unless it is held, and
 * tells whether it is held then. */
static bool alert(struct bzs_waiters *waiters, const struct bzs_command *command,
                  const struct bzs_slice *argv, size_t argc, bool is_locked) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = bzs_keys_find(command, argv, argc, ranges);
    for (size_t i = 0; i < count; i++)
        for (size_t key = ranges[i].first; key <= ranges[i].last; key += ranges[i].step) {
            if (!bzs_waiters_may_want(waiters, argv[key]))
                continue;
            if (!is_locked)
                pthread_mutex_lock(&waiters->mutex);
            is_locked = true;
            bzs_waiters_alert(waiters, argv[key]);
        }
    return is_locked;
}

static struct bzs_errand *errand_at(struct bzs_link *place) {
    return BZS_LINK_OWNER(BZS_LINK_OWNER(place, struct bzs_place, link)->waiter, struct bzs_errand, waiter);
}

/** Its own worker may not have noticed yet, and the element would be lost. */
static bool has_gone(struct bzs_errand *errand) {
    if (!errand->is_forsaken)
        errand->is_forsaken = errand->session->killed || errand->worker->owner->has_gone(errand->session);
    return errand->is_forsaken;
}

/** False if CLIENT UNBLOCK came first. */
static bool claim(struct bzs_session *session) {
    uint8_t expected = BZS_BLOCKED;
    return atomic_compare_exchange_strong(&session->blocked, &expected, (uint8_t)BZS_BEING_SERVED);
}

/** Many wait for the same, so `in_vain` keeps the last one for whom there was nothing. */
static bool has_news(blitzdb *db, const struct bzs_place *place, const struct bzs_place **in_vain) {
    if ((*in_vain == NULL || !bzs_news_are_shared(place, *in_vain)) && bzs_news_exist(db, place))
        return true;
    *in_vain = place;
    return false;
}

/** Claims the first in a queue for whom the key has something; for a newcomer that may be WRONGTYPE. */
static struct bzs_errand *claim_next(struct bzs_queue *queue, const struct bzs_errand *newcomer) {
    uint32_t type = BLITZDB_TYPE_NONE;
    const struct bzs_place *in_vain = NULL;
    blitzdb *db = errand_at(queue->places.next)->db;
    if (blitzdb_type_of(db, queue->key, queue->size, &type) != BLITZDB_OK ||
        (type == BLITZDB_TYPE_NONE && queue->consumers == 0))
        return NULL;
    for (struct bzs_link *place = queue->places.next; place != &queue->places; place = place->next) {
        struct bzs_errand *errand = errand_at(place);
        bool is_due = errand->type == BLITZDB_TYPE_STREAM
                          ? has_news(db, BZS_LINK_OWNER(place, struct bzs_place, link), &in_vain)
                          : errand->type == type || (errand == newcomer && type != BLITZDB_TYPE_NONE);
        if (is_due && (errand == newcomer || !has_gone(errand)) && claim(errand->session))
            return errand;
    }
    return NULL;
}

/** Its user may have lost the right while it waited. */
static void run_if_permitted(struct bzs_call *call) {
    struct bzs_session *stand_in = call->session;
    struct bzs_errand *errand = stand_in->errand;
    stand_in->address = errand->session->address;
    if (errand->caller->is_outdated) {
        stand_in->user = bzs_access_successor(&call->server->access, errand->caller);
        bzs_user_release(errand->caller);
        errand->caller = stand_in->user;
    }
    if (!bzs_rights_refuse(stand_in, call, BZS_FROM_CLIENT) &&
        (call->server->cluster == NULL || bzs_routing_admit_part(call, false)))
        call->command->handler(call);
}

/** It waits on if another thread has taken what was there. The queue may be gone otherwise. */
static void serve(struct bzs_waiters *waiters, const struct bzs_queue *queue, struct bzs_errand *errand) {
    const struct bzs_queued *queued = errand->queued;
    errand->offered = (struct bzs_slice){queue->key, queue->size};
    bzs_stand_in_run_with(errand, run_if_permitted);
    if (errand->reply.size == 0 && !errand->reply.failed) {
        atomic_store(&errand->session->blocked, BZS_BLOCKED);
        return;
    }
    (void)bzs_session_unblock(errand->session);
    bzs_waiters_leave(waiters, &errand->waiter);
    alert(waiters, queued->command, queued->argv, queued->argc, true); /* it may have moved the element on */
    bzs_errand_send_back(errand);
}

static void serve_ready(struct bzs_waiters *waiters, const struct bzs_errand *newcomer) {
    while (!bzs_link_is_alone(&waiters->ready)) {
        struct bzs_queue *queue = BZS_LINK_OWNER(waiters->ready.next, struct bzs_queue, ready);
        struct bzs_errand *errand = claim_next(queue, newcomer);
        if (errand != NULL)
            serve(waiters, queue, errand);
        else
            bzs_link_remove(&queue->ready);
    }
}

static bool join(struct bzs_waiters *waiters, struct bzs_errand *errand, const struct bzs_wish *wish) {
    const struct bzs_slice *argv = errand->queued->argv;
    struct bzs_waiter *waiter = &errand->waiter;
    if (!bzs_waiters_join(waiters, waiter, errand->keyspace, &argv[wish->first], wish->count))
        return false;
    errand->type = wish->type;
    if (wish->group != 0)
        bzs_waiters_set_group(waiters, waiter, argv[wish->group]);
    for (size_t i = 0; wish->after != NULL && i < wish->count; i++)
        waiter->places[i].after = wish->after[i];
    return true;
}

/** Makes those queues of a waiter ready whose keys may have something for it. */
static void alert_for(struct bzs_waiters *waiters, const struct bzs_errand *errand) {
    for (size_t i = 0; i < errand->waiter.place_count; i++) {
        const struct bzs_place *place = &errand->waiter.places[i];
        if (errand->type != BLITZDB_TYPE_STREAM || bzs_news_exist(errand->db, place))
            bzs_waiters_make_ready(waiters, place->queue);
    }
}

bool bzs_serving_await(struct bzs_call *call, const struct bzs_wish *wish) {
    struct bzs_waiters *waiters = &call->server->waiters;
    struct bzs_errand *errand = bzs_stand_in_prepare(call);
    if (errand == NULL)
        return false;
    pthread_mutex_lock(&waiters->mutex);
    bool has_joined = join(waiters, errand, wish);
    if (has_joined) {
        call->session->errand = errand;
        call->session->wait =
            (struct bzs_wait){.kind = BZS_WAIT_KEYS, .needs_time = true, .until_ms = wish->until_ms};
        bzs_session_block(call->session, BZS_BLOCKED);
    }
    alert_for(waiters, errand);
    serve_ready(waiters, errand);
    pthread_mutex_unlock(&waiters->mutex);
    if (!has_joined)
        bzs_errand_destroy(errand);
    return has_joined;
}

void bzs_serving_review(struct bzs_session *session) {
    struct bzs_waiters *waiters = &session->worker->server->waiters;
    if (session->wait.kind != BZS_WAIT_KEYS || session->errand->type != BLITZDB_TYPE_STREAM)
        return;
    pthread_mutex_lock(&waiters->mutex);
    if (session->errand->waiter.group.data != NULL)
        alert_for(waiters, session->errand);
    serve_ready(waiters, NULL);
    pthread_mutex_unlock(&waiters->mutex);
}

void bzs_serving_follow_host(struct bzs_server *server) {
    struct bzs_waiters *waiters = &server->waiters;
    if (!server->is_guest)
        return;
    pthread_mutex_lock(&waiters->mutex);
    bzs_waiters_alert_written(waiters);
    serve_ready(waiters, NULL);
    pthread_mutex_unlock(&waiters->mutex);
}

void bzs_serving_offer(struct bzs_waiters *waiters, const struct bzs_command *command,
                       const struct bzs_slice *argv, size_t argc) {
    if (!bzs_keys_are_declared(command)) { /* it is about whole keyspaces */
        pthread_mutex_lock(&waiters->mutex);
        bzs_waiters_alert_all(waiters);
    } else if (!alert(waiters, command, argv, argc, false)) {
        return;
    }
    serve_ready(waiters, NULL);
    pthread_mutex_unlock(&waiters->mutex);
}
