#include "net/role_epoch.h"

#include "blocking/wake.h"
#include "catalog/key_search.h"
#include "net/suspended.h"
#include "pubsub/peer.h"
#include "scripting/function_store.h"
#include "session/background.h"
#include "session/shared/deferred.h"
#include "session/shared/shared.h"
#include "session/suspend.h"
#include "sharding/router.h"

/** The state of a search through the subscriptions of a session. */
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

/**
 * Invalidates the watches of a session. If the session needs more work, it is added to the loop's active
 * connections, because the mutex of the blocked clients must not be taken while the list of sessions is
 * locked.
 */
static void invalidate_watches_and_schedule(struct bzs_loop *loop, struct bzs_session *session) {
    if (session->multi != NULL)
        session->multi->has_lost_watch = session->multi->watch_count > 0;
    if (session->close_when_sent || session->background != NULL)
        bzs_link_append(&loop->active, &bzs_connection_of(session)->active);
}

static void review_session(void *user, struct bzs_session *session) {
    struct bzs_loop *loop = user;
    session->wrote_up_to = 0;
    session->close_when_sent |= loop->worker.role_epoch.leads && listens_to_keys(session);
    invalidate_watches_and_schedule(loop, session);
}

static bool awaits_lost_key(const struct bzs_session *session) {
    const struct bzs_queued *queued = session->background->queued;
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    return bzs_wake_is_blocked_on_keys(session) &&
           bzs_keys_find(queued->command, queued->argv, queued->argc, ranges) > 0 &&
           bzs_router_is_foreign_key(session->worker->server->cluster, queued->argv[ranges[0].first]);
}

static void end_background_commands(struct bzs_loop *loop) {
    for (struct bzs_link *link = loop->active.next; link != &loop->active; link = link->next) {
        struct bzs_session *session = &BZS_LINK_OWNER(link, struct bzs_connection, active)->session;
        if (session->background != NULL && session->is_on_data && !bzs_suspended_retry(loop, session)) {
            bzs_session_cancel_suspension(session);
            session->close_when_sent = true;
        }
    }
}

void bzs_role_epoch_renew(struct bzs_loop *loop) {
    struct bzs_role_epoch *role_epoch = &loop->worker.role_epoch;
    struct bzs_raft_status *raft_status = loop->worker.server->raft_status;
    bzs_sessions_of_worker(&loop->worker, review_session, loop);
    end_background_commands(loop);
    pthread_mutex_lock(&raft_status->mutex);
    role_epoch->number = raft_status->role_epoch;
    role_epoch->leads = raft_status->leader_epoch == role_epoch->number;
    role_epoch->committed = role_epoch->leads ? raft_status->committed : 0;
    pthread_mutex_unlock(&raft_status->mutex);
    role_epoch->in_doubt = false;
    bzs_deferred_set_epoch(role_epoch->leads ? role_epoch->number : 0);
    bzs_function_store_invalidate(loop->worker.server);
}

static void leave_if_lost(void *user, struct bzs_slice channel) {
    struct bzs_session *session = user;
    session->close_when_sent |= bzs_router_is_foreign_key(session->worker->server->cluster, channel);
}

static void review_slots(void *user, struct bzs_session *session) {
    const struct bzs_peer *peer = session->peer;
    if (peer != NULL)
        bzs_topics_of(&peer->subscriptions[BZS_SUBSCRIPTION_SHARD], leave_if_lost, session);
    invalidate_watches_and_schedule(user, session);
}

void bzs_role_epoch_follow_slots(struct bzs_loop *loop) {
    struct bzs_role_epoch *role_epoch = &loop->worker.role_epoch;
    uint64_t losses = bzs_router_loss_count(loop->worker.server->cluster);
    if (losses == role_epoch->losses)
        return;
    role_epoch->losses = losses;
    bzs_sessions_of_worker(&loop->worker, review_slots, loop);
    if (!role_epoch->leads) /* A slot migration waits only for the leader's background commands. */
        end_background_commands(loop);
    for (struct bzs_link *link = loop->active.next; link != &loop->active; link = link->next) {
        struct bzs_session *session = &BZS_LINK_OWNER(link, struct bzs_connection, active)->session;
        if (session->background != NULL && awaits_lost_key(session))
            (void)bzs_suspended_retry(loop, session);
    }
}
