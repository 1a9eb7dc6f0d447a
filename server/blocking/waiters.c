#include "blocking/waiters.h"

#include <stdlib.h>
#include <string.h>

void bzs_waiters_init(struct bzs_waiters *waiters) {
    memset(waiters, 0, sizeof(*waiters));
    pthread_mutex_init(&waiters->mutex, NULL);
    bzs_link_init(&waiters->all);
    bzs_link_init(&waiters->ready);
    bzs_hash_key_init(&waiters->hash_key);
}

void bzs_waiters_deinit(struct bzs_waiters *waiters) {
    bzs_map_deinit(&waiters->queues);
    pthread_mutex_destroy(&waiters->mutex);
}

static uint64_t hash_of(const struct bzs_waiters *waiters, struct bzs_slice key) {
    return bzs_hash(&waiters->hash_key, key.data, key.size);
}

bool bzs_waiters_may_want(const struct bzs_waiters *waiters, struct bzs_slice key) {
    return bzs_waiters_exist(waiters) &&
           atomic_load(&waiters->counters[hash_of(waiters, key) % BZS_WAITERS_COUNTERS]) != 0;
}

static struct bzs_queue *create_queue(struct bzs_waiters *waiters, unsigned keyspace, struct bzs_slice key,
                                      uint64_t hash) {
    struct bzs_queue *queue = malloc(sizeof(*queue) + key.size);
    if (queue == NULL || !bzs_map_add(&waiters->queues, &queue->node, hash)) {
        free(queue);
        return NULL;
    }
    queue->keyspace = keyspace;
    queue->consumers = 0;
    queue->size = key.size;
    memcpy(queue->key, key.data, key.size);
    bzs_link_init(&queue->places);
    bzs_link_init(&queue->ready);
    bzs_link_init(&queue->all);
    bzs_link_append(&waiters->all, &queue->all);
    atomic_fetch_add(&waiters->counters[hash % BZS_WAITERS_COUNTERS], 1);
    atomic_fetch_add(&waiters->queue_count, 1);
    bzs_lookout_begin(&waiters->lookout, &queue->post,
                      (blitzdb_key){.data = queue->key, .size = key.size, .keyspace = keyspace});
    return queue;
}

static void destroy_queue(struct bzs_waiters *waiters, struct bzs_queue *queue) {
    bzs_lookout_end(&queue->post);
    atomic_fetch_sub(&waiters->queue_count, 1);
    atomic_fetch_sub(&waiters->counters[queue->node.hash % BZS_WAITERS_COUNTERS], 1);
    bzs_link_remove(&queue->all);
    bzs_link_remove(&queue->ready);
    bzs_map_remove(&waiters->queues, &queue->node);
    free(queue);
}

/** The queue of a key, made if there is none; NULL: no memory. */
static struct bzs_queue *queue_of(struct bzs_waiters *waiters, unsigned keyspace, struct bzs_slice key) {
    uint64_t hash = hash_of(waiters, key);
    struct bzs_node *node = bzs_map_first(&waiters->queues, hash);
    for (; node != NULL; node = bzs_map_next(node)) {
        struct bzs_queue *queue = BZS_NODE_OWNER(node, struct bzs_queue, node);
        if (queue->keyspace == keyspace && queue->size == key.size &&
            memcmp(queue->key, key.data, key.size) == 0)
            return queue;
    }
    return create_queue(waiters, keyspace, key, hash);
}

void bzs_waiters_make_ready(struct bzs_waiters *waiters, struct bzs_queue *queue) {
    if (bzs_link_is_alone(&queue->ready))
        bzs_link_append(&waiters->ready, &queue->ready);
}

bool bzs_waiters_join(struct bzs_waiters *waiters, struct bzs_waiter *waiter, unsigned keyspace,
                      const struct bzs_slice *keys, size_t count) {
    *waiter = (struct bzs_waiter){.places = calloc(count, sizeof(*waiter->places))};
    if (waiter->places == NULL)
        return false;
    for (size_t i = 0; i < count; i++) {
        struct bzs_queue *queue = queue_of(waiters, keyspace, keys[i]);
        if (queue == NULL) {
            bzs_waiters_leave(waiters, waiter);
            return false;
        }
        struct bzs_place *place = &waiter->places[waiter->place_count++];
        *place = (struct bzs_place){.queue = queue, .waiter = waiter};
        bzs_link_init(&place->link);
        bzs_link_append(&queue->places, &place->link);
    }
    return true;
}

void bzs_waiters_set_group(struct bzs_waiters *waiters, struct bzs_waiter *waiter, struct bzs_slice group) {
    waiter->group = group;
    for (size_t i = 0; i < waiter->place_count; i++)
        if (waiter->places[i].queue->consumers++ == 0)
            atomic_fetch_add(&waiters->consumer_queue_count, 1);
}

void bzs_waiters_leave(struct bzs_waiters *waiters, struct bzs_waiter *waiter) {
    for (size_t i = 0; i < waiter->place_count; i++) {
        struct bzs_place *place = &waiter->places[i];
        bzs_link_remove(&place->link);
        if (waiter->group.data != NULL && --place->queue->consumers == 0)
            atomic_fetch_sub(&waiters->consumer_queue_count, 1);
        if (bzs_link_is_alone(&place->queue->places))
            destroy_queue(waiters, place->queue);
    }
    free(waiter->places);
    *waiter = (struct bzs_waiter){.places = NULL};
}

bool bzs_waiters_withdraw(struct bzs_waiters *waiters, struct bzs_waiter *waiter) {
    pthread_mutex_lock(&waiters->mutex);
    bool has_waited = waiter->place_count > 0;
    bzs_waiters_leave(waiters, waiter);
    pthread_mutex_unlock(&waiters->mutex);
    return has_waited;
}

/** Another name with the same hash does no harm: its key is looked at in vain. */
void bzs_waiters_alert(struct bzs_waiters *waiters, struct bzs_slice key) {
    struct bzs_node *node = bzs_map_first(&waiters->queues, hash_of(waiters, key));
    for (; node != NULL; node = bzs_map_next(node))
        bzs_waiters_make_ready(waiters, BZS_NODE_OWNER(node, struct bzs_queue, node));
}

static void alert_post(struct bzs_post *post) {
    bzs_waiters_make_ready(BZS_LINK_OWNER(post->lookout, struct bzs_waiters, lookout),
                           BZS_LINK_OWNER(post, struct bzs_queue, post));
}

void bzs_waiters_alert_written(struct bzs_waiters *waiters) {
    bzs_lookout_renew(&waiters->lookout, alert_post);
}

void bzs_waiters_alert_all(struct bzs_waiters *waiters) {
    for (struct bzs_link *link = waiters->all.next; link != &waiters->all; link = link->next)
        bzs_waiters_make_ready(waiters, BZS_LINK_OWNER(link, struct bzs_queue, all));
}
