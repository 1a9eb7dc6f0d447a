#include "pubsub/peer.h"

#include <stdlib.h>

#include "pubsub/hub.h"
#include "pubsub/output_limit.h"

struct bzs_peer *bzs_peer_create(struct bzs_hub *hub, struct bzs_mailbox *box, uint64_t id,
                                 struct bzs_session *session) {
    struct bzs_peer *peer = calloc(1, sizeof(*peer));
    if (peer == NULL)
        return NULL;
    atomic_init(&peer->holders, 1);
    peer->hub = hub;
    peer->box = box;
    peer->id = id;
    peer->session = session;
    bzs_link_init(&peer->mailed);
    for (unsigned i = 0; i < BZS_SUBSCRIPTION_KINDS; i++)
        bzs_link_init(&peer->subscriptions[i]);
    pthread_mutex_init(&peer->mutex, NULL);
    return peer;
}

void bzs_peer_leave_all(struct bzs_peer *peer) {
    struct bzs_hub *hub = peer->hub;
    struct bzs_topics *const tables[] = {
        [BZS_SUBSCRIPTION_CHANNEL] = peer->is_sentinel ? &hub->sentinel_channels : &hub->channels,
        [BZS_SUBSCRIPTION_PATTERN] = peer->is_sentinel ? &hub->sentinel_patterns : &hub->patterns,
        [BZS_SUBSCRIPTION_SHARD] = &hub->shard_channels,
        [BZS_SUBSCRIPTION_PREFIX] = &hub->prefixes};
    struct bzs_slice name;
    for (unsigned i = 0; i < BZS_SUBSCRIPTION_KINDS; i++) {
        while (bzs_topics_first_of(&peer->subscriptions[i], &name))
            bzs_topics_leave(tables[i], name, peer);
        atomic_store_explicit(&peer->subscribed[i], 0, memory_order_relaxed);
    }
}

void bzs_peer_retire(struct bzs_peer *peer) {
    atomic_store(&peer->gone, true);
    peer->session = NULL;
    bzs_link_remove(&peer->mailed);
    bzs_peer_leave_all(peer);
    bzs_peer_redirect(peer, NULL);
    bzs_peer_release(peer);
}

struct bzs_peer *bzs_peer_hold(struct bzs_peer *peer) {
    atomic_fetch_add_explicit(&peer->holders, 1, memory_order_relaxed);
    return peer;
}

void bzs_peer_release(struct bzs_peer *peer) {
    if (peer == NULL || atomic_fetch_sub_explicit(&peer->holders, 1, memory_order_acq_rel) != 1)
        return;
    bzs_peer_release(peer->redirect);
    pthread_mutex_destroy(&peer->mutex);
    free(peer);
}

bool bzs_peer_is_subscriber(const struct bzs_peer *peer) {
    for (unsigned i = 0; i <= BZS_SUBSCRIPTION_SHARD; i++)
        if (atomic_load_explicit(&peer->subscribed[i], memory_order_relaxed) > 0)
            return true;
    return false;
}

const struct bzs_output_limit *bzs_peer_output_limit(const struct bzs_peer *peer) {
    const struct bzs_config *config = peer->hub->config;
    return &config->output_limits[bzs_peer_is_subscriber(peer) ? BZS_OUTPUT_PUBSUB : BZS_OUTPUT_NORMAL];
}

/**
 * Adds a message to the locked mailbox of a peer. A NULL message closes the client. A client that has gone or
 * was dropped gets only redirected invalidations, so that their tracking client learns of the failure.
 */
static void put(struct bzs_mailbox *box, struct bzs_peer *peer, struct bzs_peer *via,
                struct bzs_message *message) {
    if ((peer->dropped || peer->gone) && via == NULL)
        return;
    if (message != NULL)
        bzs_mailbox_put(box, peer, via, message);
    if ((message == NULL || peer->queued_bytes > bzs_output_most(bzs_peer_output_limit(peer))) &&
        !atomic_exchange(&peer->dropped, true))
        bzs_mailbox_put(box, peer, NULL, NULL);
}

void bzs_peer_post_all(struct bzs_peer *peers[], size_t count, struct bzs_peer *via,
                       struct bzs_message *message) {
    while (count > 0) {
        struct bzs_mailbox *box = peers[0]->box;
        size_t left = 0;
        pthread_mutex_lock(&box->mutex);
        for (size_t i = 0; i < count; i++) {
            /* Even the first peer may have moved to another worker before the mutex was taken. */
            if (peers[i]->box == box)
                put(box, peers[i], via, message);
            else
                peers[left++] = peers[i];
        }
        pthread_mutex_unlock(&box->mutex);
        /* This is needed even if the box was not empty, because the earlier sender may still be busy. */
        box->ring(box);
        count = left;
    }
}

void bzs_peer_post(struct bzs_peer *peer, struct bzs_peer *via, struct bzs_message *message) {
    bzs_peer_post_all(&peer, 1, via, message);
}

void bzs_peer_drop(struct bzs_peer *peer) {
    bzs_peer_post(peer, NULL, NULL);
}

void bzs_peer_invalidate(struct bzs_peer *peer, struct bzs_message *message) {
    struct bzs_peer *redirect = bzs_peer_redirection(peer);
    if (message == NULL)
        bzs_peer_drop(peer);
    else if (redirect != NULL)
        bzs_peer_post(redirect, peer, message);
    else
        bzs_peer_post(peer, NULL, message);
    bzs_peer_release(redirect);
}

void bzs_peer_redirect(struct bzs_peer *peer, struct bzs_peer *to) {
    if (to != NULL)
        bzs_peer_hold(to)->is_redirect_target = true;
    pthread_mutex_lock(&peer->mutex);
    struct bzs_peer *before = peer->redirect;
    peer->redirect = to;
    pthread_mutex_unlock(&peer->mutex);
    bzs_peer_release(before);
}

struct bzs_peer *bzs_peer_redirection(struct bzs_peer *peer) {
    pthread_mutex_lock(&peer->mutex);
    struct bzs_peer *to = peer->redirect;
    if (to != NULL)
        bzs_peer_hold(to);
    pthread_mutex_unlock(&peer->mutex);
    return to;
}

int64_t bzs_peer_redirection_id(struct bzs_peer *peer) {
    if (peer == NULL || (atomic_load(&peer->tracking) & BZS_TRACKING_ON) == 0)
        return -1;
    struct bzs_peer *redirect = bzs_peer_redirection(peer);
    int64_t id = redirect != NULL ? (int64_t)redirect->id : 0;
    bzs_peer_release(redirect);
    return id;
}
