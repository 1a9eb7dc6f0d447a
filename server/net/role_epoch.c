#include "net/role_epoch.h"

#include "blocking/wake.h"
#include "catalog/key_search.h"
#include "net/suspended.h"
#include "pubsub/peer.h"
#include "scripting/function_store.h"
#include "session/background.h"
#include "session/forwarding.h"
#include "session/shared/deferred.h"
#include "session/shared/replication.h"
#include "session/shared/shared.h"
#include "session/suspend.h"
#include "sharding/router.h"

enum {
    IDLE_MIN_MS = 250,       /* A client that has been silent for this long is idle. */
    WRITERS_GRACE_MS = 1000, /* The time after which a former leader closes the writers that were busy. */
};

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
    struct search search = {.has_found = (peer->tracking & BZS_TRACKING_ON) != 0 || peer->is_redirect_target};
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

static bool is_between_commands(struct bzs_session *session) {
    return session->suspension.reason == NULL && bzs_input_size(&bzs_connection_of(session)->input) == 0;
}

/** Decides what happens to a client of a member that has just stopped leading. */
static void step_down(struct bzs_loop *loop, struct bzs_session *session) {
    /*
     * With forwarding, subscribers and postponed consumers (session/drain.h) are closed. A subscriber then
     * reconnects through a tunnel, so that the new leader's PUBLISH counts it. A consumer must not get a job
     * from the new leader while its other connections are being closed.
     */
    bool awaits_job = session->suspension.reason != NULL && session->suspension.consumes;
    bool must_move =
        ((session->modes & BZS_MODE_SUBSCRIBED) != 0 || awaits_job) && bzs_forwarding_applies_to(session);
    session->close_when_sent |= session->is_forwarded || must_move || listens_to_keys(session);
    if (session->wrote_up_to == 0 || session->finds_leader || session->accepts_lag)
        return;
    session->close_when_sent |=
        is_between_commands(session) && loop->worker.tick_ms - session->last_ms >= IDLE_MIN_MS;
    session->wrote_as_leader = true;
    loop->close_writers_ms = loop->worker.tick_ms + WRITERS_GRACE_MS;
}

static void close_if_writer(void *user, struct bzs_session *session) {
    struct bzs_loop *loop = user;
    session->wrote_as_leader &=
        !loop->worker.role_epoch.leads && !session->finds_leader && !session->accepts_lag;
    if (session->wrote_as_leader && is_between_commands(session)) {
        session->close_when_sent = true;
        bzs_link_append(&loop->active, &bzs_connection_of(session)->active);
    } else if (session->wrote_as_leader) {
        loop->close_writers_ms = loop->worker.tick_ms + WRITERS_GRACE_MS;
    }
}

void bzs_role_epoch_close_writers(struct bzs_loop *loop) {
    if (loop->close_writers_ms == 0 || loop->worker.tick_ms < loop->close_writers_ms)
        return;
    loop->close_writers_ms = 0;
    bzs_sessions_of_worker(&loop->worker, close_if_writer, loop);
}

static void review_session(void *user, struct bzs_session *session) {
    struct bzs_loop *loop = user;
    if (loop->worker.role_epoch.leads)
        step_down(loop, session);
    session->wrote_up_to = 0;
    invalidate_watches_and_schedule(loop, session);
}

/**
 * Returns true if the session is blocked on a key that another shard owns. All keys are checked, because a
 * client that blocked before the group joined a cluster may have keys in several slots.
 */
static bool awaits_lost_key(const struct bzs_session *session) {
    const struct bzs_queued *queued = session->background->queued;
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    if (!bzs_wake_is_blocked_on_keys(session))
        return false;
    const size_t count = bzs_keys_find(queued->command, queued->argv, queued->argc, ranges);
    for (size_t i = 0; i < count; i++)
        for (size_t key = ranges[i].first; key <= ranges[i].last; key += ranges[i].step)
            if (bzs_router_is_foreign_key(session->worker->server->cluster, queued->argv[key]))
                return true;
    return false;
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

static void close_if_subscriber(void *user, struct bzs_session *session) {
    struct bzs_loop *loop = user;
    if ((session->modes & BZS_MODE_SUBSCRIBED) == 0)
        return;
    session->close_when_sent = true;
    bzs_link_append(&loop->active, &bzs_connection_of(session)->active);
}

void bzs_role_epoch_follow_removal(struct bzs_loop *loop) {
    if (!loop->worker.role_epoch.leads && bzs_replication_is_removed(loop->worker.server))
        bzs_sessions_of_worker(&loop->worker, close_if_subscriber, loop);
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
