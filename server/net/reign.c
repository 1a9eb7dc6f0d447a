#include "net/reign.h"

#include "catalog/key_search.h"
#include "cluster/gate.h"
#include "engine/bulletins.h"
#include "engine/shared.h"
#include "push/peer.h"
#include "scripting/function_store.h"
#include "session/errand.h"

/** A look at the subscriptions of a session. */
struct search {
    bool takes_wildcards, has_found;
};

static bool may_begin_with(struct bzs_slice name, const char *prefix, bool takes_wildcards) {
    size_t same = 0;
    while (prefix[same] != '\0' && same < name.size && name.data[same] == prefix[same])
        same++;
    return prefix[same] == '\0' ||
           (takes_wildcards && same < name.size && strchr("*?[\\", name.data[same]) != NULL);
}

static void look_at(void *user, struct bzs_slice name) {
    struct search *search = user;
    search->has_found |= may_begin_with(name, "__key", search->takes_wildcards) ||
                         may_begin_with(name, "__redis__:invalidate", false);
}

static bool listens_to_keys(const struct bzs_session *session) {
    const struct bzs_peer *peer = session->peer;
    if (peer == NULL)
        return false;
    struct search search = {.has_found = (peer->tracking & BZS_TRACKING_ON) != 0};
    bzs_topics_of(&peer->subscriptions[BZS_SUBSCRIPTION_CHANNEL], look_at, &search);
    search.takes_wildcards = session->worker->server->config->notify_events != 0;
    bzs_topics_of(&peer->subscriptions[BZS_SUBSCRIPTION_PATTERN], look_at, &search);
    return search.has_found;
}

/** Has the command of a blocked session admitted anew; false if it has run, or is running. */
static bool ask_again(struct bzs_session *session) {
    struct bzs_errand *errand = session->errand;
    if (session->wait.kind != BZS_WAIT_KEYS ||
        !bzs_waiters_withdraw(&session->worker->server->waiters, &errand->waiter))
        return false;
    size_t size;
    session->postponed =
        bzs_queued_create(errand->queued->command, errand->queued->argv, errand->queued->argc, &size);
    session->close_when_sent |= session->postponed == NULL;
    (void)bzs_session_end_wait(session);
    bzs_session_give_up(session);
    bzs_connection_of(session)->commands_left = true;
    return true;
}

/** Those that need more join the turn: the waiters are not locked under the list of sessions. */
static void unsettle(struct bzs_loop *loop, struct bzs_session *session) {
    if (session->multi != NULL)
        session->multi->has_lost_watch = session->multi->watch_count > 0;
    if (session->close_when_sent || session->errand != NULL)
        bzs_link_append(&loop->turn, &bzs_connection_of(session)->turn);
}

static void review(void *user, struct bzs_session *session) {
    struct bzs_loop *loop = user;
    session->wrote_up_to = 0;
    session->close_when_sent |= loop->worker.reign.leads && listens_to_keys(session);
    unsettle(loop, session);
}

static bool awaits_lost_key(const struct bzs_session *session) {
    const struct bzs_queued *queued = session->errand->queued;
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    return session->wait.kind == BZS_WAIT_KEYS &&
           bzs_keys_find(queued->command, queued->argv, queued->argc, ranges) > 0 &&
           bzs_gate_hides(session->worker->server->cluster, queued->argv[ranges[0].first]);
}

static void end_errands(struct bzs_loop *loop) {
    for (struct bzs_link *link = loop->turn.next; link != &loop->turn; link = link->next) {
        struct bzs_session *session = &BZS_LINK_OWNER(link, struct bzs_connection, turn)->session;
        if (session->errand != NULL && session->is_on_data && !ask_again(session)) {
            bzs_session_give_up(session);
            session->close_when_sent = true;
        }
    }
}

void bzs_reign_renew(struct bzs_loop *loop) {
    struct bzs_reign *reign = &loop->worker.reign;
    struct bzs_standing *standing = loop->worker.server->standing;
    bzs_sessions_of_worker(&loop->worker, review, loop);
    end_errands(loop);
    pthread_mutex_lock(&standing->mutex);
    reign->number = standing->reign;
    reign->leads = standing->led_reign == reign->number;
    reign->agreed = reign->leads ? standing->agreed : 0;
    pthread_mutex_unlock(&standing->mutex);
    reign->in_doubt = false;
    bzs_bulletins_enter(reign->leads ? reign->number : 0);
    bzs_function_store_forget(loop->worker.server);
}

static void leave_if_lost(void *user, struct bzs_slice channel) {
    struct bzs_session *session = user;
    session->close_when_sent |= bzs_gate_hides(session->worker->server->cluster, channel);
}

static void review_slots(void *user, struct bzs_session *session) {
    const struct bzs_peer *peer = session->peer;
    if (peer != NULL)
        bzs_topics_of(&peer->subscriptions[BZS_SUBSCRIPTION_SHARD], leave_if_lost, session);
    unsettle(user, session);
}

void bzs_reign_follow_slots(struct bzs_loop *loop) {
    struct bzs_reign *reign = &loop->worker.reign;
    uint64_t losses = bzs_gate_losses(loop->worker.server->cluster);
    if (losses == reign->losses)
        return;
    reign->losses = losses;
    bzs_sessions_of_worker(&loop->worker, review_slots, loop);
    if (!reign->leads) /* the move has waited for the errands of the leader only */
        end_errands(loop);
    for (struct bzs_link *link = loop->turn.next; link != &loop->turn; link = link->next) {
        struct bzs_session *session = &BZS_LINK_OWNER(link, struct bzs_connection, turn)->session;
        if (session->errand != NULL && awaits_lost_key(session))
            (void)ask_again(session);
    }
}
