#include "session/session.h"

#include <assert.h>
#include <stdlib.h>

#include "acl/check.h"
#include "pubsub/peer.h"
#include "pubsub/tracking.h"
#include "session/multi.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

/* ---- The session's user ---- */

static void replace_user(struct bzs_session *session, struct bzs_user *user) {
    bzs_user_release(session->user);
    session->user = user;
}

static void log_in(struct bzs_session *session, struct bzs_user *user) {
    replace_user(session, user);
    bzs_session_set_authenticated(session, user != session->worker->server->access.nobody);
}

struct bzs_slice bzs_session_login_name(const struct bzs_session *session, struct bzs_slice name) {
    const char *user = session->worker->server->config->sentinel.user;
    bool is_default = name.size == BZS_DEFAULT_USER.size && memcmp(name.data, "default", name.size) == 0;
    return session->is_sentinel && is_default && user != NULL ? bzs_slice_of(user) : name;
}

/** Returns the user of a session that has not logged in, retained for the caller. */
static struct bzs_user *initial_user(const struct bzs_session *session) {
    struct bzs_access *access = &session->worker->server->access;
    struct bzs_user *user = bzs_access_find(access, bzs_session_login_name(session, BZS_DEFAULT_USER));
    if (user != NULL && user->is_on && user->needs_no_password && !session->needs_login)
        return user;
    bzs_user_release(user);
    return bzs_user_retain(access->nobody);
}

void bzs_session_set_user(struct bzs_session *session, struct bzs_user *user) {
    pthread_mutex_lock(&session->worker->sessions_mutex);
    log_in(session, user != NULL ? user : initial_user(session));
    pthread_mutex_unlock(&session->worker->sessions_mutex);
}

/** The state of a check of a session's subscriptions against its permissions. */
struct review {
    const struct bzs_user *user;
    bool is_pattern, has_lost;
};

static void review_one(void *user, struct bzs_slice name) {
    struct review *review = user;
    review->has_lost |= !bzs_check_subscription(review->user, name, review->is_pattern);
}

static bool has_lost_channel(const struct bzs_session *session) {
    const struct bzs_peer *peer = session->peer;
    struct review review = {.user = session->user};
    for (unsigned kind = 0; peer != NULL && !peer->is_sentinel && kind <= BZS_SUBSCRIPTION_SHARD; kind++) {
        review.is_pattern = kind == BZS_SUBSCRIPTION_PATTERN;
        bzs_topics_of(&peer->subscriptions[kind], review_one, &review);
    }
    return review.has_lost;
}

/** Returns true if the session's command may be deleting its own user, and still has to be answered. */
static bool awaits_change_of_users(const struct bzs_session *session) {
    const struct bzs_command *command = session->command;
    return session->background != NULL && command != NULL && (command->traits & BZS_CHANGES_USERS) != 0;
}

/** Switches to the user's current version, and logs the session in if no password is needed any more. */
static void follow_user(struct bzs_session *session) {
    struct bzs_access *access = &session->worker->server->access;
    if (session->user == NULL || (!session->authenticated && access->is_open))
        log_in(session, initial_user(session));
    if (!session->user->is_outdated || awaits_change_of_users(session))
        return;
    replace_user(session, bzs_access_current_version(access, session->user));
    if (has_lost_channel(session) || (session->user == access->nobody && !session->close_when_sent))
        bzs_session_kill(session, NULL);
}

void bzs_session_renew_user(struct bzs_session *session) {
    if (!session->user->is_outdated)
        return;
    pthread_mutex_lock(&session->worker->sessions_mutex);
    follow_user(session);
    pthread_mutex_unlock(&session->worker->sessions_mutex);
}

/* ---- The session's lifetime and state ---- */

void bzs_session_init(struct bzs_session *session, struct bzs_worker *worker, struct bzs_reply *reply,
                      const char *address) {
    struct bzs_server *server = worker->server;
    *session = (struct bzs_session){.worker = worker,
                                    .reply = reply,
                                    .address = address != NULL ? address : BZS_NO_ADDRESS,
                                    .id = atomic_fetch_add(&server->next_client_id, 1) + 1,
                                    .db = server->db,
                                    .fd = -1,
                                    .authenticated = true,
                                    .protocol = 2,
                                    .multi_commands = -1};
    bzs_link_init(&session->all);
    follow_user(session);
}

void bzs_session_init_sentinel(struct bzs_session *session) {
    bzs_session_set_authenticated(session, true); /* The session leaves the count of the ordinary ports. */
    session->is_sentinel = true;
    session->finds_leader = true;
    log_in(session, initial_user(session));
}

void bzs_session_deinit(struct bzs_session *session) {
    struct bzs_peer *peer = atomic_load(&session->peer);
    assert(session->suspension.reason == NULL);
    bzs_session_leave(session);
    if (peer != NULL)
        bzs_peer_retire(peer);
    bzs_count_change(&session->worker->watcher_count, session->watch_count > 0, false);
    bzs_multi_destroy(session->multi);
    bzs_session_set_authenticated(session, true); /* It no longer counts as unauthenticated. */
    bzs_user_release(session->user);
    free(session->name);
    free(session->library_name);
    free(session->library_version);
}

void bzs_session_leave(struct bzs_session *session) {
    struct bzs_peer *peer = atomic_load_explicit(&session->peer, memory_order_acquire);
    bzs_session_set_mode(session, ~0U, false);
    if (peer == NULL)
        return;
    bzs_tracking_stop(&session->worker->server->hub, peer);
    bzs_hub_remove_monitor(&session->worker->server->hub, peer);
    bzs_peer_leave_all(peer);
}

void bzs_session_reset(struct bzs_session *session) {
    bzs_multi_destroy(session->multi);
    session->multi = NULL;
    session->accepts_lag = false;
    bzs_session_select(session, 0);
    bzs_session_set_durability(session, BZS_DURABILITY_DEFAULT);
    bzs_session_set_protocol(session, 2);
    bzs_session_set_text(session, &session->name, (struct bzs_slice){NULL, 0});
    session->unauthenticated_since_ms = session->worker->tick_ms;
    bzs_session_set_user(session, NULL);
}

bool bzs_session_select(struct bzs_session *session, unsigned keyspace) {
    blitzdb *db;
    if (blitzdb_keyspace(session->db, keyspace, &db) != BLITZDB_OK)
        return false;
    session->db = db;
    atomic_store_explicit(&session->keyspace, (uint16_t)keyspace, memory_order_relaxed);
    return true;
}

void bzs_session_set_durability(struct bzs_session *session, enum bzs_durability durability) {
    const uint32_t of_handle[] = {
        [BZS_DURABILITY_DEFAULT] = session->worker->server->config->appendfsync == BZS_APPENDFSYNC_EVERYSEC
                                       ? BLITZDB_DURABILITY_INTERVAL
                                       : BLITZDB_DURABILITY_NONE,
        [BZS_DURABILITY_ALWAYS] = BLITZDB_DURABILITY_NONE, /* The syncer thread does the sync. */
        [BZS_DURABILITY_EVERYSEC] = BLITZDB_DURABILITY_INTERVAL,
        [BZS_DURABILITY_NO] = BLITZDB_DURABILITY_NONE,
    };
    blitzdb *db;
    if (session->worker->server->raft_status == NULL && /* In a Raft group, every reply is held. */
        blitzdb_with_durability(session->db, of_handle[durability], &db) == BLITZDB_OK)
        session->db = db;
    session->durability = (uint8_t)durability;
    session->holds_replies = durability == BZS_DURABILITY_DEFAULT
                                 ? bzs_server_holds_replies(session->worker->server)
                                 : durability == BZS_DURABILITY_ALWAYS;
}

void bzs_session_follow(struct bzs_session *session) {
    follow_user(session);
    session->db = session->worker->server->db;
    bzs_session_select(session, session->keyspace);
    bzs_session_set_durability(session, session->durability);
}

uint64_t bzs_session_log_position(const struct bzs_session *session) {
    return session->wrote ? blitzdb_log_position(session->db) : session->wrote_up_to;
}

void bzs_session_set_authenticated(struct bzs_session *session, bool authenticated) {
    if (session->authenticated && !authenticated)
        atomic_fetch_add(&session->worker->server->unauthenticated[session->is_sentinel], 1);
    else if (!session->authenticated && authenticated)
        atomic_fetch_sub(&session->worker->server->unauthenticated[session->is_sentinel], 1);
    session->authenticated = authenticated;
}

void bzs_session_set_protocol(struct bzs_session *session, int protocol) {
    session->reply->protocol = protocol;
    atomic_store_explicit(&session->protocol, (uint8_t)protocol, memory_order_relaxed);
}

void bzs_session_set_mode(struct bzs_session *session, unsigned mode, bool on) {
    unsigned modes = atomic_load_explicit(&session->modes, memory_order_relaxed);
    if ((mode & BZS_MODE_SUBSCRIBED) != 0)
        bzs_count_change(&session->worker->subscriber_count, (modes & BZS_MODE_SUBSCRIBED) != 0, on);
    atomic_store_explicit(&session->modes, (uint8_t)(on ? modes | mode : modes & ~mode),
                          memory_order_relaxed);
}

bool bzs_session_set_text(struct bzs_session *session, char **text, struct bzs_slice value) {
    char *copy = NULL;
    if (value.size > 0) {
        copy = strndup(value.data, value.size);
        if (copy == NULL)
            return false;
    }
    pthread_mutex_lock(&session->worker->sessions_mutex);
    char *before = *text;
    *text = copy;
    pthread_mutex_unlock(&session->worker->sessions_mutex);
    free(before);
    return true;
}

/** Two threads may create the peer at once: the session's own, and one that redirects invalidations to it. */
struct bzs_peer *bzs_session_peer(struct bzs_session *session) {
    struct bzs_peer *peer = atomic_load(&session->peer);
    if (peer != NULL)
        return peer;
    struct bzs_peer *made =
        bzs_peer_create(&session->worker->server->hub, &session->worker->mailbox, session->id, session);
    if (made == NULL)
        return NULL;
    made->is_sentinel = session->is_sentinel;
    made->speaks_tls = session->speaks_tls;
    if (atomic_compare_exchange_strong(&session->peer, &peer, made))
        return made;
    bzs_peer_release(made);
    return peer;
}

void bzs_session_interrupt(struct bzs_session *session) {
    if (!session->is_registered)
        return;
    bzs_link_append(&session->worker->interrupted, &session->interrupted);
    bzs_worker_notify(session->worker, BZS_WORKER_INTERRUPT);
}

void bzs_session_kill(struct bzs_session *session, const struct bzs_session *own) {
    if (session == own) {
        session->close_when_sent = true;
        return;
    }
    atomic_store_explicit(&session->killed, true, memory_order_relaxed);
    bzs_session_interrupt(session);
}

void bzs_session_save_flush(struct bzs_session *session) {
    if (!session->must_save || session->in_exec)
        return;
    session->must_save = false;
    (void)bzs_keeper_snapshot_next(&session->worker->server->keeper);
}
