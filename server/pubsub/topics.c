#include "pubsub/topics.h"

#include <stdlib.h>
#include <string.h>

#include "pubsub/peer_set.h"

/** One name. */
struct bzs_topic {
    struct bzs_node node;
    struct bzs_link all; /* in the stripe's list */
    struct bzs_peer_set members;
    uint32_t name_size;
    char name[];
};

/** An entry in a peer's list of its topics. Tracked keys have no such entry, to save memory. */
struct bzs_membership {
    struct bzs_link of_peer;
    struct bzs_topic *topic;
};

void bzs_topics_init(struct bzs_topics *topics, unsigned stripe_count) {
    *topics = (struct bzs_topics){.stripe_count = stripe_count};
    bzs_hash_key_init(&topics->hash_key);
    for (unsigned i = 0; i < stripe_count; i++) {
        pthread_rwlock_init(&topics->stripes[i].lock, NULL);
        bzs_link_init(&topics->stripes[i].list);
        bzs_link_init(&topics->stripes[i].discarded);
    }
}

static struct bzs_stripe *stripe_of(struct bzs_topics *topics, uint64_t hash) {
    return &topics->stripes[(hash >> 32) % topics->stripe_count];
}

static struct bzs_topic *find_topic(const struct bzs_stripe *stripe, uint64_t hash, struct bzs_slice name) {
    for (struct bzs_node *node = bzs_map_first(&stripe->topics, hash); node != NULL;
         node = bzs_map_next(node)) {
        struct bzs_topic *topic = BZS_NODE_OWNER(node, struct bzs_topic, node);
        if (topic->name_size == name.size && memcmp(topic->name, name.data, name.size) == 0)
            return topic;
    }
    return NULL;
}

static struct bzs_topic *add_topic(struct bzs_topics *topics, struct bzs_stripe *stripe, uint64_t hash,
                                   struct bzs_slice name) {
    const size_t size = offsetof(struct bzs_topic, name) + name.size;
    struct bzs_topic *topic =
        name.size <= UINT32_MAX ? malloc(size > sizeof(*topic) ? size : sizeof(*topic)) : NULL;
    if (topic == NULL)
        return NULL;
    *topic = (struct bzs_topic){.name_size = (uint32_t)name.size};
    if (name.size > 0)
        memcpy(topic->name, name.data, name.size);
    if (!bzs_map_add(&stripe->topics, &topic->node, hash)) {
        free(topic);
        return NULL;
    }
    bzs_link_init(&topic->all);
    bzs_link_append(&stripe->list, &topic->all);
    atomic_fetch_add_explicit(&topics->topic_count, 1, memory_order_relaxed);
    return topic;
}

static void free_membership(struct bzs_membership *membership) {
    if (membership != NULL)
        bzs_link_remove(&membership->of_peer);
    free(membership);
}

static void free_topic(struct bzs_topic *topic) {
    for (uint32_t i = 0; i <= topic->members.mask; i++)
        free_membership(bzs_peer_set_slots(&topic->members)[i].membership);
    bzs_peer_set_deinit(&topic->members);
    free(topic);
}

/** Updates the totals after a number of members has changed from `before` to `after`. */
static void count_members(struct bzs_topics *topics, struct bzs_stripe *stripe, size_t before, size_t after) {
    stripe->member_count += after - before;
    atomic_fetch_add_explicit(&topics->member_count, after - before, memory_order_relaxed);
}

/** Removes a topic together with its members. */
static void remove_topic(struct bzs_topics *topics, struct bzs_stripe *stripe, struct bzs_topic *topic) {
    bzs_map_remove(&stripe->topics, &topic->node);
    bzs_link_remove(&topic->all);
    count_members(topics, stripe, topic->members.count, 0);
    free_topic(topic);
    atomic_fetch_sub_explicit(&topics->topic_count, 1, memory_order_relaxed);
}

static bool add_member(struct bzs_topic *topic, struct bzs_peer *peer, struct bzs_link *list) {
    struct bzs_membership *membership = NULL;
    if (list != NULL) {
        if ((membership = malloc(sizeof(*membership))) == NULL)
            return false;
        membership->topic = topic;
        bzs_link_init(&membership->of_peer);
        bzs_link_append(list, &membership->of_peer);
    }
    if (bzs_peer_set_add(&topic->members, (struct bzs_peer_slot){peer, membership}))
        return true;
    free_membership(membership);
    return false;
}

enum bzs_join bzs_topics_join(struct bzs_topics *topics, struct bzs_slice name, struct bzs_peer *peer,
                              struct bzs_link *list) {
    uint64_t hash = bzs_hash(&topics->hash_key, name.data, name.size);
    struct bzs_stripe *stripe = stripe_of(topics, hash);
    enum bzs_join result = BZS_JOINED_BEFORE;
    pthread_rwlock_rdlock(&stripe->lock);
    struct bzs_topic *topic = find_topic(stripe, hash, name);
    bool is_member = topic != NULL && bzs_peer_set_find(&topic->members, peer) != NULL;
    pthread_rwlock_unlock(&stripe->lock);
    if (is_member)
        return result;
    pthread_rwlock_wrlock(&stripe->lock);
    topic = find_topic(stripe, hash, name);
    if (topic == NULL)
        topic = add_topic(topics, stripe, hash, name);
    if (topic == NULL) {
        result = BZS_JOIN_NO_MEMORY;
    } else if (bzs_peer_set_find(&topic->members, peer) == NULL) {
        const size_t before = topic->members.count;
        result = add_member(topic, peer, list) ? BZS_JOINED : BZS_JOIN_NO_MEMORY;
        count_members(topics, stripe, before, topic->members.count);
        if (topic->members.count == 0)
            remove_topic(topics, stripe, topic);
    }
    pthread_rwlock_unlock(&stripe->lock);
    return result;
}

bool bzs_topics_leave(struct bzs_topics *topics, struct bzs_slice name, struct bzs_peer *peer) {
    uint64_t hash = bzs_hash(&topics->hash_key, name.data, name.size);
    struct bzs_stripe *stripe = stripe_of(topics, hash);
    pthread_rwlock_wrlock(&stripe->lock);
    struct bzs_topic *topic = find_topic(stripe, hash, name);
    const struct bzs_peer_slot *slot = topic != NULL ? bzs_peer_set_find(&topic->members, peer) : NULL;
    const bool was_member = slot != NULL;
    if (was_member) {
        const size_t before = topic->members.count;
        free_membership(slot->membership);
        bzs_peer_set_remove(&topic->members, peer);
        count_members(topics, stripe, before, topic->members.count);
        if (topic->members.count == 0)
            remove_topic(topics, stripe, topic);
    }
    pthread_rwlock_unlock(&stripe->lock);
    return was_member;
}

struct bzs_slice bzs_topic_name(const struct bzs_topic *topic) {
    return (struct bzs_slice){topic->name, topic->name_size};
}

bool bzs_topics_first_of(const struct bzs_link *list, struct bzs_slice *name_out) {
    if (bzs_link_is_alone(list))
        return false;
    *name_out = bzs_topic_name(BZS_LINK_OWNER(list->next, struct bzs_membership, of_peer)->topic);
    return true;
}

void bzs_topics_of(const struct bzs_link *list, void (*visit)(void *user, struct bzs_slice name),
                   void *user) {
    for (const struct bzs_link *link = list->next; link != list; link = link->next)
        visit(user, bzs_topic_name(BZS_LINK_OWNER(link, const struct bzs_membership, of_peer)->topic));
}

size_t bzs_topic_members(const struct bzs_topic *topic, bzs_member_fn visit, void *user) {
    const struct bzs_peer_slot *slots = bzs_peer_set_slots(&topic->members);
    for (uint32_t i = 0; visit != NULL && i <= topic->members.mask; i++)
        if (slots[i].peer != NULL)
            visit(user, slots[i].peer);
    return topic->members.count;
}

void bzs_topics_find(struct bzs_topics *topics, struct bzs_slice name, bzs_topic_fn visit, void *user) {
    if (atomic_load_explicit(&topics->topic_count, memory_order_relaxed) == 0)
        return;
    uint64_t hash = bzs_hash(&topics->hash_key, name.data, name.size);
    struct bzs_stripe *stripe = stripe_of(topics, hash);
    pthread_rwlock_rdlock(&stripe->lock);
    const struct bzs_topic *topic = find_topic(stripe, hash, name);
    if (topic != NULL)
        visit(user, topic);
    pthread_rwlock_unlock(&stripe->lock);
}

struct member_visitor {
    bzs_member_fn visit;
    void *user;
    size_t count;
};

static void visit_members(void *user, const struct bzs_topic *topic) {
    struct member_visitor *visitor = user;
    visitor->count = bzs_topic_members(topic, visitor->visit, visitor->user);
}

size_t bzs_topics_visit(struct bzs_topics *topics, struct bzs_slice name, bzs_member_fn visit, void *user) {
    struct member_visitor visitor = {visit, user, 0};
    bzs_topics_find(topics, name, visit_members, &visitor);
    return visitor.count;
}

size_t bzs_topics_size(struct bzs_topics *topics, struct bzs_slice name) {
    return bzs_topics_visit(topics, name, NULL, NULL);
}

void bzs_topics_take(struct bzs_topics *topics, struct bzs_slice name, bzs_member_fn visit, void *user) {
    uint64_t hash = bzs_hash(&topics->hash_key, name.data, name.size);
    struct bzs_stripe *stripe = stripe_of(topics, hash);
    pthread_rwlock_rdlock(&stripe->lock); /* most names nobody wants to hear of */
    bool is_there = find_topic(stripe, hash, name) != NULL;
    pthread_rwlock_unlock(&stripe->lock);
    if (!is_there)
        return;
    pthread_rwlock_wrlock(&stripe->lock);
    struct bzs_topic *topic = find_topic(stripe, hash, name);
    if (topic != NULL) {
        bzs_topic_members(topic, visit, user);
        remove_topic(topics, stripe, topic);
    }
    pthread_rwlock_unlock(&stripe->lock);
}

void bzs_topics_clear(struct bzs_topics *topics) {
    for (struct bzs_stripe *stripe = topics->stripes; stripe < topics->stripes + topics->stripe_count;
         stripe++) {
        pthread_rwlock_wrlock(&stripe->lock);
        atomic_fetch_sub_explicit(&topics->topic_count, stripe->topics.count, memory_order_relaxed);
        count_members(topics, stripe, stripe->member_count, 0);
        bzs_map_deinit(&stripe->topics);
        bzs_link_splice(&stripe->discarded, &stripe->list);
        pthread_rwlock_unlock(&stripe->lock);
    }
    topics->has_discarded = true;
}

void bzs_topics_free_discarded(struct bzs_topics *topics) {
    struct bzs_link list;
    if (!atomic_exchange(&topics->has_discarded, false))
        return;
    bzs_link_init(&list);
    for (struct bzs_stripe *stripe = topics->stripes; stripe < topics->stripes + topics->stripe_count;
         stripe++) {
        pthread_rwlock_wrlock(&stripe->lock);
        bzs_link_splice(&list, &stripe->discarded);
        pthread_rwlock_unlock(&stripe->lock);
    }
    for (struct bzs_link *link = list.next, *next; link != &list; link = next) {
        next = link->next;
        free_topic(BZS_LINK_OWNER(link, struct bzs_topic, all));
    }
}

void bzs_topics_deinit(struct bzs_topics *topics) {
    bzs_topics_clear(topics);
    bzs_topics_free_discarded(topics);
    for (unsigned i = 0; i < topics->stripe_count; i++)
        pthread_rwlock_destroy(&topics->stripes[i].lock);
}

bool bzs_topics_take_any(struct bzs_topics *topics, uint64_t random,
                         void (*visit_name)(void *user, struct bzs_slice name), bzs_member_fn visit,
                         void *user) {
    for (unsigned i = 0; i < topics->stripe_count; i++) {
        struct bzs_stripe *stripe = &topics->stripes[(random + i) % topics->stripe_count];
        pthread_rwlock_wrlock(&stripe->lock);
        struct bzs_node *node = bzs_map_any(&stripe->topics, random >> 8);
        if (node != NULL) {
            struct bzs_topic *topic = BZS_NODE_OWNER(node, struct bzs_topic, node);
            visit_name(user, bzs_topic_name(topic));
            bzs_topic_members(topic, visit, user);
            remove_topic(topics, stripe, topic);
        }
        pthread_rwlock_unlock(&stripe->lock);
        if (node != NULL)
            return true;
    }
    return false;
}

void bzs_topics_walk(struct bzs_topics *topics, bzs_topic_fn visit, void *user) {
    for (unsigned i = 0; i < topics->stripe_count; i++) {
        struct bzs_stripe *stripe = &topics->stripes[i];
        pthread_rwlock_rdlock(&stripe->lock);
        for (struct bzs_link *link = stripe->list.next; link != &stripe->list; link = link->next)
            visit(user, BZS_LINK_OWNER(link, struct bzs_topic, all));
        pthread_rwlock_unlock(&stripe->lock);
    }
}
