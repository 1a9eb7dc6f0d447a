#include "dispatch/serving.h"

#include "catalog/key_search.h"
#include "dispatch/stand_in.h"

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

/** Claims the first in a queue for whom the key has something; for a newcomer that may be WRONGTYPE. */
static struct bzs_errand *claim_next(struct bzs_queue *queue, const struct bzs_errand *newcomer) {
    uint32_t type = BLITZDB_TYPE_NONE;
    blitzdb *db = errand_at(queue->places.next)->db;
    if (blitzdb_type_of(db, queue->key, queue->size, &type) != BLITZDB_OK || type == BLITZDB_TYPE_NONE)
        return NULL;
    for (struct bzs_link *place = queue->places.next; place != &queue->places; place = place->next) {
        struct bzs_errand *errand = errand_at(place);
        if ((errand == newcomer || (errand->type == type && !has_gone(errand))) && claim(errand->session))
            return errand;
    }
    return NULL;
}

/** False if the key is empty again. The queue may be gone otherwise. */
static bool serve(struct bzs_waiters *waiters, const struct bzs_queue *queue, struct bzs_errand *errand) {
    const struct bzs_queued *queued = errand->queued;
    errand->offered = (struct bzs_slice){queue->key, queue->size};
    bzs_stand_in_run(errand);
    if (errand->reply.size == 0 && !errand->reply.failed) {
        atomic_store(&errand->session->blocked, BZS_BLOCKED);
        return false;
    }
    (void)bzs_session_unblock(errand->session);
    bzs_waiters_leave(waiters, &errand->waiter);
    alert(waiters, queued->command, queued->argv, queued->argc, true); /* it may have moved the element on */
    bzs_errand_send_back(errand);
    return true;
}

static void serve_ready(struct bzs_waiters *waiters, const struct bzs_errand *newcomer) {
    while (!bzs_link_is_alone(&waiters->ready)) {
        struct bzs_queue *queue = BZS_LINK_OWNER(waiters->ready.next, struct bzs_queue, ready);
        struct bzs_errand *errand = claim_next(queue, newcomer);
        if (errand == NULL || !serve(waiters, queue, errand))
            bzs_link_remove(&queue->ready);
    }
}

bool bzs_serving_await(struct bzs_call *call, const struct bzs_slice *keys, size_t count, uint32_t type,
                       int64_t until_ms) {
    struct bzs_waiters *waiters = &call->server->waiters;
    struct bzs_errand *errand = bzs_stand_in_prepare(call);
    if (errand == NULL)
        return false;
    errand->type = type;
    pthread_mutex_lock(&waiters->mutex);
    bool has_joined = bzs_waiters_join(waiters, &errand->waiter, errand->keyspace, keys, count);
    if (has_joined) {
        call->session->errand = errand;
        call->session->wait =
            (struct bzs_wait){.kind = BZS_WAIT_KEYS, .needs_time = true, .until_ms = until_ms};
        bzs_session_block(call->session, BZS_BLOCKED);
    }
    serve_ready(waiters, errand);
    pthread_mutex_unlock(&waiters->mutex);
    if (!has_joined)
        bzs_errand_destroy(errand);
    return has_joined;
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
