#include "net/delivery.h"

#include <string.h>

#include "blocking/wake.h"
#include "catalog/key_search.h"
#include "net/suspended.h"
#include "pubsub/output_limit.h"
#include "pubsub/peer.h"
#include "session/background.h"
#include "session/shared/shared.h"

static void drop(struct bzs_session *session) {
    bzs_say(session->worker->server->messages, BZS_WARNING,
            "client %llu at %s dropped: its unread output exceeds client-output-buffer-limit",
            (unsigned long long)session->id, session->address);
    session->worker->server->output_limit_disconnections++;
    session->close_now = true;
}

/** Above the soft limit it may stay for a while. */
static bool is_over_for_too_long(struct bzs_peer *peer, const struct bzs_output_limit *limit,
                                 int64_t tick_ms) {
    if (peer->soft_since_ms == 0)
        peer->soft_since_ms = tick_ms;
    bzs_loop_of(peer->session->worker)->watches_soft_limits = true;
    return tick_ms - peer->soft_since_ms > limit->seconds * 1000;
}

/** Returns the size of a client's unsent output, including the invalidations that are held back. */
static size_t unread_bytes(const struct bzs_session *session) {
    return bzs_reply_pending(session->reply) +
           (session->background != NULL ? session->background->invalidations.size : 0);
}

/** True if a client has too much unread. */
static bool is_over(struct bzs_session *session) {
    struct bzs_config *config = session->worker->server->config;
    struct bzs_peer *peer = atomic_load_explicit(&session->peer, memory_order_acquire);
    const struct bzs_output_limit *limit =
        peer != NULL ? bzs_peer_output_limit(peer) : &config->output_limits[BZS_OUTPUT_NORMAL];
    enum bzs_output_verdict verdict = bzs_output_judge(limit, unread_bytes(session));
    if (verdict == BZS_OUTPUT_OVER_SOFT) {
        peer = peer != NULL ? peer : bzs_session_peer(session); /* which remembers since when */
        return peer == NULL || is_over_for_too_long(peer, limit, session->worker->tick_ms);
    }
    if (peer != NULL)
        peer->soft_since_ms = 0;
    return verdict == BZS_OUTPUT_OVER_HARD;
}

void bzs_delivery_drop_if_over(struct bzs_connection *connection) {
    struct bzs_session *session = &connection->session;
    if (is_over(session) && !session->close_now)
        drop(session);
}

/** Makes the loop close the connection at the end of this iteration. */
static void schedule_close(struct bzs_session *session) {
    session->close_now = true;
    bzs_link_append(&bzs_loop_of(session->worker)->active, &bzs_connection_of(session)->active);
}

/** Whom to drop, and how many that were. */
struct dropping {
    bool (*is_meant)(struct bzs_session *session);
    unsigned count;
};

static void drop_if_meant(void *user, struct bzs_session *session) {
    struct dropping *dropping = user;
    if (session->close_now || !dropping->is_meant(session))
        return;
    schedule_close(session);
    dropping->count++;
}

/** Drops the clients of a loop for which this is true; the log is told how many, when nothing is locked. */
static void drop_where(struct bzs_loop *loop, bool (*is_meant)(struct bzs_session *session)) {
    struct dropping dropping = {.is_meant = is_meant};
    bzs_sessions_of_worker(&loop->worker, drop_if_meant, &dropping);
    loop->worker.server->output_limit_disconnections += dropping.count;
    if (dropping.count > 0)
        bzs_say(
            loop->worker.server->messages, BZS_WARNING,
            "%u clients dropped: their unread output exceeds client-output-buffer-limit, or memory ran out",
            dropping.count);
}

/** What stands before the keys of an invalidation; NULL: this client cannot be told. */
static const char *head_of_invalidation(const struct bzs_session *session, bool is_redirected) {
    if (session->reply->protocol >= 3)
        return ">2\r\n$10\r\ninvalidate\r\n";
    bool listens = is_redirected && (session->modes & BZS_MODE_SUBSCRIBED) != 0;
    return listens ? "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n" : NULL;
}

/** Holds an invalidation of the keys of a blocked read, which will follow its reply. */
static void invalidate_awaited_keys(struct bzs_background *background, const char *head) {
    const struct bzs_queued *blocked = background->queued;
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    const size_t count = bzs_keys_find(blocked->command, blocked->argv, blocked->argc, ranges);
    for (size_t i = 0; i < count; i++)
        for (size_t key = ranges[i].first; key <= ranges[i].last; key += ranges[i].step) {
            bzs_reply_raw(&background->invalidations, head, strlen(head));
            bzs_reply_array(&background->invalidations, 1);
            bzs_reply_bulk(&background->invalidations, blocked->argv[key].data, blocked->argv[key].size);
        }
    background->invalidates_own_keys = true;
}

/**
 * Returns the buffer for an invalidation. It must follow the reply of a background command that may have read
 * the old value. A client that is still blocked on its keys has read nothing yet, so it is told at once. That
 * may end the tracking of those keys, so the client must not cache its reply.
 */
static struct bzs_reply *buffer_for_invalidation(struct bzs_session *session, const char *head) {
    struct bzs_background *background = session->background;
    if (background == NULL || (background->queued->command->flags & BZS_WRITE) != 0)
        return session->reply;
    if (!bzs_wake_is_blocked_on_keys(session) || session->blocked != BZS_BLOCKED)
        return &background->invalidations;
    if (!background->invalidates_own_keys)
        invalidate_awaited_keys(background, head);
    return session->reply;
}

static void release_message(void *message) {
    bzs_message_release(message);
}

/**
 * Returns true if all receivers should send a message from the same memory, instead of copying it. Copying a
 * medium-sized message is cheaper, unless there are so many copies that they do not fit into the cache.
 */
static bool is_worth_sharing(const struct bzs_mail *mail, size_t size) {
    enum { MEDIUM_SIZE = 512, LARGE_SIZE = 2 * 1024, COPIED_BYTES_MAX = 3 * 1024 * 1024 };
    return size >= LARGE_SIZE || (size >= MEDIUM_SIZE && mail->count * size > COPIED_BYTES_MAX);
}

/** Appends the bytes of a message from `offset` on to a client's output. */
static void append_message(struct bzs_session *session, struct bzs_message *message, size_t offset) {
    const char *bytes = message->bytes + offset;
    const size_t size = message->size - offset;
    if (is_worth_sharing(&bzs_loop_of(session->worker)->mail, size))
        bzs_reply_raw_kept(session->reply, bytes, size, release_message, bzs_message_hold(message));
    else
        bzs_reply_raw(session->reply, bytes, size);
}

static void write_invalidation(struct bzs_session *session, const struct bzs_envelope *envelope) {
    struct bzs_message *message = envelope->message;
    const char *head = head_of_invalidation(session, envelope->via != NULL);
    if (head == NULL)
        return;
    struct bzs_reply *reply = buffer_for_invalidation(session, head);
    bzs_reply_raw(reply, head, strlen(head));
    if (message->size == 0)
        bzs_reply_null(reply);
    else if (reply == session->reply) /* The buffer for held invalidations is copied later anyway. */
        append_message(session, message, 0);
    else
        bzs_reply_raw(reply, message->bytes, message->size);
    session->reply->failed |= reply->failed;
}

static void write_message(struct bzs_session *session, const struct bzs_envelope *envelope) {
    struct bzs_message *message = envelope->message;
    bool is_resp3 = session->reply->protocol >= 3;
    if (message->kind == BZS_MESSAGE_INVALIDATE) {
        write_invalidation(session, envelope);
    } else if (message->kind == BZS_MESSAGE_PLAIN) {
        append_message(session, message, 0);
    } else if (message->kind == BZS_MESSAGE_PUSH || is_resp3) {
        bzs_reply_raw(session->reply, is_resp3 ? ">" : "*", 1);
        append_message(session, message, 1);
    }
}

/** Tells a client that nobody takes its invalidations any more. */
static void report_broken(struct bzs_peer *via, uint64_t redirect) {
    struct bzs_reply text;
    bzs_reply_init(&text);
    atomic_fetch_or(&via->tracking, BZS_TRACKING_BROKEN);
    bzs_reply_array(&text, 2);
    bzs_reply_text(&text, "tracking-redir-broken");
    bzs_reply_integer(&text, (int64_t)redirect);
    struct bzs_message *message = bzs_message_of_reply(BZS_MESSAGE_ONLY_RESP3, &text);
    if (message != NULL)
        bzs_peer_post(via, NULL, message);
    else
        bzs_peer_drop(via);
    bzs_message_release(message);
    bzs_reply_deinit(&text);
}

static void deliver(struct bzs_loop *loop, const struct bzs_envelope *envelope) {
    struct bzs_peer *peer = envelope->to;
    struct bzs_session *session = peer->session;
    if (envelope->via != NULL && (session == NULL || session->close_now || atomic_load(&peer->dropped)))
        report_broken(envelope->via, peer->id);
    if (session != NULL)
        bzs_session_renew_user(session);
    /* A push from this member could land in the middle of a reply from the leader. */
    if (session == NULL || bzs_session_is_over(session) || session->has_tunnel)
        return;
    if (envelope->message == NULL) {
        drop(session);
    } else {
        bzs_reply_borrow(session->reply, &loop->buffers);
        write_message(session, envelope);
        bool is_too_much = unread_bytes(session) > bzs_output_most(bzs_peer_output_limit(peer));
        if (is_too_much || session->reply->failed)
            drop(session);
    }
    if (bzs_link_is_alone(&peer->mailed))
        bzs_link_append(&loop->mailed, &peer->mailed);
}

/** True for a client that gets envelopes. */
static bool has_peer(struct bzs_session *session) {
    return atomic_load_explicit(&session->peer, memory_order_acquire) != NULL;
}

/* What a long queue needed is given back. */
enum { KEPT_ENVELOPES = 1024 };

void bzs_delivery_take_mail(struct bzs_loop *loop) {
    struct bzs_mail *mail = &loop->mail;
    bzs_mailbox_take(&loop->worker.mailbox, mail);
    for (size_t i = 0; i < mail->count; i++)
        deliver(loop, &mail->envelopes[i]);
    bzs_mail_release(mail);
    if (mail->has_lost) /* nobody knows whose: who relies on envelopes must not go on as if nothing happened
                         */
        drop_where(loop, has_peer);
    if (mail->capacity > KEPT_ENVELOPES)
        bzs_mail_deinit(mail);
}

/** Closes a killed client, even if it only waits for its output to leave, and wakes an unblocked one. */
static void handle_interrupt(void *loop, struct bzs_session *session) {
    if (atomic_load_explicit(&session->killed, memory_order_relaxed))
        schedule_close(session);
    else if (session->blocked > BZS_BLOCKED)
        bzs_suspended_note_unblocked(loop, session);
}

void bzs_delivery_answer_calls(struct bzs_loop *loop) {
    if (atomic_load_explicit(&loop->worker.events, memory_order_acquire) == 0)
        return;
    unsigned calls = atomic_exchange(&loop->worker.events, 0);
    if ((calls & BZS_WORKER_KEYS) != 0)
        bzs_wake_after_host_writes(loop->worker.server);
    if ((calls & BZS_WORKER_MAIL) != 0)
        bzs_delivery_take_mail(loop);
    if ((calls & BZS_WORKER_BACKGROUND) != 0)
        bzs_suspended_collect(loop);
    if ((calls & BZS_WORKER_INTERRUPT) != 0)
        bzs_sessions_take_interrupted(&loop->worker, handle_interrupt, loop);
    if ((calls & BZS_WORKER_WAITS) != 0)
        loop->worker.wait_until_ms = 0;
}

void bzs_delivery_finish_too(struct bzs_loop *loop) {
    while (!bzs_link_is_alone(&loop->mailed)) {
        struct bzs_peer *peer = BZS_LINK_OWNER(loop->mailed.next, struct bzs_peer, mailed);
        bzs_link_remove(&peer->mailed);
        struct bzs_link *link = &bzs_connection_of(peer->session)->active;
        if (bzs_link_is_alone(link))
            bzs_link_append(&loop->active, link);
    }
}

/** True for a client that is above its soft limit for too long. */
static bool is_still_over(struct bzs_session *session) {
    const struct bzs_peer *peer = atomic_load_explicit(&session->peer, memory_order_acquire);
    return peer != NULL && peer->soft_since_ms != 0 && is_over(session);
}

void bzs_delivery_sweep(struct bzs_loop *loop) {
    if (!loop->watches_soft_limits)
        return;
    loop->watches_soft_limits = false; /* who is still above says so */
    drop_where(loop, is_still_over);
}
