#include "blocking/queues/blocked_clients.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void bzs_blocked_clients_init(struct bzs_blocked_clients *clients) {
    memset(clients, 0, sizeof(*clients));
    pthread_mutex_init(&clients->mutex, NULL);
    bzs_link_init(&clients->all);
    bzs_link_init(&clients->ready);
    bzs_hash_key_init(&clients->hash_key);
}

void bzs_blocked_clients_deinit(struct bzs_blocked_clients *clients) {
    assert(clients->queue_count == 0);
    assert(clients->consumer_queue_count == 0);
    bzs_map_deinit(&clients->queues);
    pthread_mutex_destroy(&clients->mutex);
}

static uint64_t hash_of(const struct bzs_blocked_clients *clients, struct bzs_slice key) {
    return bzs_hash(&clients->hash_key, key.data, key.size);
}

bool bzs_blocked_clients_may_wait_for(const struct bzs_blocked_clients *clients, struct bzs_slice key) {
    return bzs_blocked_clients_exist(clients) &&
           atomic_load(&clients->counters[hash_of(clients, key) % BZS_BLOCKED_CLIENTS_COUNTERS]) != 0;
}

static struct bzs_key_queue *create_queue(struct bzs_blocked_clients *clients, unsigned keyspace,
                                          struct bzs_slice key, uint64_t hash) {
    struct bzs_key_queue *queue = malloc(sizeof(*queue) + key.size);
    if (queue == NULL || !bzs_map_add(&clients->queues, &queue->node, hash)) {
        free(queue);
        return NULL;
    }
    queue->keyspace = keyspace;
    queue->is_mixed = false;
    queue->consumers = 0;
    queue->examined = &queue->entries;
    queue->size = key.size;
    memcpy(queue->key, key.data, key.size);
    bzs_link_init(&queue->entries);
    bzs_link_init(&queue->ready);
    bzs_link_init(&queue->all);
    bzs_link_append(&clients->all, &queue->all);
    atomic_fetch_add(&clients->counters[hash % BZS_BLOCKED_CLIENTS_COUNTERS], 1);
    atomic_fetch_add(&clients->queue_count, 1);
    bzs_key_watcher_add(&clients->watcher, &queue->watched,
                        (blitzdb_key){.data = queue->key, .size = key.size, .keyspace = keyspace});
    return queue;
}

static void destroy_queue(struct bzs_blocked_clients *clients, struct bzs_key_queue *queue) {
    assert(queue->consumers == 0);
    assert(clients->counters[queue->node.hash % BZS_BLOCKED_CLIENTS_COUNTERS] > 0);
    bzs_key_watcher_remove(&queue->watched);
    atomic_fetch_sub(&clients->queue_count, 1);
    atomic_fetch_sub(&clients->counters[queue->node.hash % BZS_BLOCKED_CLIENTS_COUNTERS], 1);
    bzs_link_remove(&queue->all);
    bzs_link_remove(&queue->ready);
    bzs_map_remove(&clients->queues, &queue->node);
    free(queue);
}

/** Returns the queue of a key, which is created if necessary, or NULL if memory runs out. */
static struct bzs_key_queue *queue_of(struct bzs_blocked_clients *clients, unsigned keyspace,
                                      struct bzs_slice key) {
    uint64_t hash = hash_of(clients, key);
    struct bzs_node *node = bzs_map_first(&clients->queues, hash);
    for (; node != NULL; node = bzs_map_next(node)) {
        struct bzs_key_queue *queue = BZS_NODE_OWNER(node, struct bzs_key_queue, node);
        if (queue->keyspace == keyspace && queue->size == key.size &&
            memcmp(queue->key, key.data, key.size) == 0)
            return queue;
    }
    return create_queue(clients, keyspace, key, hash);
}

void bzs_blocked_clients_mark_ready(struct bzs_blocked_clients *clients, struct bzs_key_queue *queue) {
    queue->examined = &queue->entries;
    if (bzs_link_is_alone(&queue->ready))
        bzs_link_append(&clients->ready, &queue->ready);
}

void bzs_blocked_clients_mark_urgent(struct bzs_blocked_clients *clients, struct bzs_key_queue *queue) {
    queue->examined = &queue->entries;
    bzs_link_remove(&queue->ready);
    bzs_link_append(clients->ready.next, &queue->ready);
}

bool bzs_blocked_clients_add(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client,
                             unsigned keyspace, const struct bzs_slice *keys, size_t count) {
    assert(client->entry_count == 0);
    *client = (struct bzs_blocked_client){.entries = calloc(count, sizeof(*client->entries))};
    if (client->entries == NULL)
        return false;
    for (size_t i = 0; i < count; i++) {
        struct bzs_key_queue *queue = queue_of(clients, keyspace, keys[i]);
        if (queue == NULL) {
            bzs_blocked_clients_remove(clients, client);
            return false;
        }
        struct bzs_key_queue_entry *entry = &client->entries[client->entry_count++];
        *entry = (struct bzs_key_queue_entry){.queue = queue, .client = client};
        bzs_link_init(&entry->link);
        bzs_link_append(&queue->entries, &entry->link);
    }
    return true;
}

void bzs_blocked_clients_set_group(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client,
                                   struct bzs_slice group) {
    assert(client->group.data == NULL);
    client->group = group;
    for (size_t i = 0; i < client->entry_count; i++)
        if (client->entries[i].queue->consumers++ == 0)
            atomic_fetch_add(&clients->consumer_queue_count, 1);
}

void bzs_blocked_clients_remove(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client) {
    for (size_t i = 0; i < client->entry_count; i++) {
        struct bzs_key_queue_entry *entry = &client->entries[i];
        assert(entry->client == client);
        if (entry->queue->examined == &entry->link)
            entry->queue->examined = entry->link.previous;
        bzs_link_remove(&entry->link);
        if (client->group.data != NULL && --entry->queue->consumers == 0)
            atomic_fetch_sub(&clients->consumer_queue_count, 1);
        if (bzs_link_is_alone(&entry->queue->entries))
            destroy_queue(clients, entry->queue);
    }
    free(client->entries);
    *client = (struct bzs_blocked_client){.entries = NULL};
}

bool bzs_blocked_clients_withdraw(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client) {
    pthread_mutex_lock(&clients->mutex);
    bool has_waited = client->entry_count > 0;
    bzs_blocked_clients_remove(clients, client);
    pthread_mutex_unlock(&clients->mutex);
    return has_waited;
}

/** A hash collision does no harm, because it only causes a needless check of the other key. */
void bzs_blocked_clients_signal(struct bzs_blocked_clients *clients, struct bzs_slice key) {
    struct bzs_node *node = bzs_map_first(&clients->queues, hash_of(clients, key));
    for (; node != NULL; node = bzs_map_next(node))
        bzs_blocked_clients_mark_ready(clients, BZS_NODE_OWNER(node, struct bzs_key_queue, node));
}

static void signal_watched(struct bzs_watched_key *watched) {
    bzs_blocked_clients_mark_ready(BZS_LINK_OWNER(watched->watcher, struct bzs_blocked_clients, watcher),
                                   BZS_LINK_OWNER(watched, struct bzs_key_queue, watched));
}

void bzs_blocked_clients_signal_written(struct bzs_blocked_clients *clients) {
    bzs_key_watcher_renew(&clients->watcher, signal_watched);
}

void bzs_blocked_clients_signal_all(struct bzs_blocked_clients *clients) {
    for (struct bzs_link *link = clients->all.next; link != &clients->all; link = link->next)
        bzs_blocked_clients_mark_ready(clients, BZS_LINK_OWNER(link, struct bzs_key_queue, all));
}
