#include "pubsub/tracking.h"

#include "pubsub/broadcast.h"
#include "pubsub/hub.h"
#include "pubsub/mailbox.h"

static const struct bzs_slice everybody = {"", 0};

/** One key that is not valid any more. Its message is made when somebody wants it. */
struct invalidation {
    struct bzs_slice key;
    uint64_t writer;
    struct bzs_message *message;
};

static void tell_about(void *user, struct bzs_peer *peer) {
    struct invalidation *invalidation = user;
    unsigned flags = atomic_load(&peer->tracking);
    bool is_own = (flags & BZS_TRACKING_NOLOOP) != 0 && peer->id == invalidation->writer;
    if ((flags & BZS_TRACKING_ON) == 0 || (flags & BZS_TRACKING_BCAST) != 0 || is_own)
        return;
    if (invalidation->message == NULL)
        invalidation->message = bzs_message_of_bulks(BZS_MESSAGE_INVALIDATE, &invalidation->key, 1);
    bzs_peer_invalidate(peer, invalidation->message);
}

void bzs_tracking_invalidate(struct bzs_hub *hub, struct bzs_slice key, uint64_t writer) {
    struct invalidation invalidation = {.key = key, .writer = writer};
    bzs_topics_take(&hub->cached_keys, key, tell_about, &invalidation);
    bzs_message_release(invalidation.message);
    bzs_broadcast_add(hub, key, writer);
}

static void tell_nothing_is_valid(void *user, struct bzs_peer *peer) {
    bzs_peer_invalidate(peer, user);
}

void bzs_tracking_invalidate_all(struct bzs_hub *hub) {
    struct bzs_message *message = bzs_message_create(BZS_MESSAGE_INVALIDATE, 0);
    bzs_topics_clear(&hub->cached_keys);
    bzs_topics_visit(&hub->trackers, everybody, tell_nothing_is_valid, message);
    bzs_message_release(message);
}

static void name_victim(void *user, struct bzs_slice name) {
    struct invalidation *invalidation = user;
    invalidation->key = name;
}

bool bzs_tracking_is_over_limit(const struct bzs_hub *hub) {
    uint64_t most = (uint64_t)atomic_load_explicit(&hub->config->tracking_keys_max, memory_order_relaxed);
    return most > 0 && atomic_load_explicit(&hub->cached_keys.topic_count, memory_order_relaxed) > most;
}

void bzs_tracking_evict(struct bzs_hub *hub, size_t keys_max) {
    struct bzs_topics *table = &hub->cached_keys;
    if (!bzs_tracking_is_over_limit(hub))
        return;
    uint64_t random = atomic_load_explicit(&hub->random, memory_order_relaxed);
    for (size_t i = 0; i < keys_max && bzs_tracking_is_over_limit(hub); i++) {
        struct invalidation invalidation = {.writer = 0};
        random = random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
        bool found = bzs_topics_take_any(table, random >> 32, name_victim, tell_about, &invalidation);
        bzs_message_release(invalidation.message);
        if (!found)
            break;
    }
    atomic_store_explicit(&hub->random, random, memory_order_relaxed);
}

void bzs_tracking_remember(struct bzs_hub *hub, struct bzs_peer *peer, struct bzs_slice key) {
    enum bzs_join joined = bzs_topics_join(&hub->cached_keys, key, peer, NULL);
    if (joined == BZS_JOIN_NO_MEMORY)
        bzs_peer_drop(peer);
    else if (joined == BZS_JOINED)
        bzs_tracking_evict(hub, 1);
}

bool bzs_tracking_start(struct bzs_hub *hub, struct bzs_peer *peer, unsigned flags,
                        struct bzs_peer *redirect) {
    enum bzs_join joined = bzs_topics_join(&hub->trackers, everybody, peer, NULL);
    if (joined == BZS_JOIN_NO_MEMORY)
        return false;
    bzs_peer_redirect(peer, redirect);
    atomic_store(&peer->tracking, flags | BZS_TRACKING_ON);
    bzs_hub_refresh(hub);
    return true;
}

bool bzs_tracking_add_prefix(struct bzs_hub *hub, struct bzs_peer *peer, struct bzs_slice prefix) {
    enum bzs_join joined =
        bzs_topics_join(&hub->prefixes, prefix, peer, &peer->subscriptions[BZS_SUBSCRIPTION_PREFIX]);
    return joined != BZS_JOIN_NO_MEMORY;
}

void bzs_tracking_stop(struct bzs_hub *hub, struct bzs_peer *peer) {
    struct bzs_slice prefix;
    atomic_store(&peer->tracking, 0);
    bzs_peer_redirect(peer, NULL);
    while (bzs_topics_first_of(&peer->subscriptions[BZS_SUBSCRIPTION_PREFIX], &prefix))
        bzs_topics_leave(&hub->prefixes, prefix, peer);
    if (bzs_topics_leave(&hub->trackers, everybody, peer))
        bzs_hub_refresh(hub);
}
