/**
 * @file
 * @brief Who waits for which key, over all workers: a queue for each key, in the order of arrival.
 *
 * A queue is ready while its key may have something for it; blocking/wake.h serves those. Writers
 * learn without a lock that nobody waits: from `queue_count`, and else from a counter that the key's name
 * hashes to.
 *
 * Threads: the mutex is held for every function that does not say otherwise. The library is called under it,
 * so it is never taken inside a section or a callback.
 */
#ifndef BLITZDB_SERVER_BLOCKED_CLIENTS_H
#define BLITZDB_SERVER_BLOCKED_CLIENTS_H

#include <pthread.h>
#include <stdatomic.h>

#include <blitzdb/stream.h>

#include "base/keyed_hash.h"
#include "base/link.h"
#include "base/map.h"
#include "base/slice.h"
#include "blocking/queues/key_watcher.h"

enum { BZS_BLOCKED_CLIENTS_COUNTERS = 4096 };

/** Those who wait for one key; never empty. */
struct bzs_key_queue {
    struct bzs_node node; /**< by the name alone */
    struct bzs_link all, ready;
    struct bzs_link entries;
    struct bzs_watched_key watched;
    unsigned keyspace;
    size_t consumers; /**< waiters with a consumer group, who are also answered when the key is absent */
    size_t size;
    char key[];
};

/** A waiter in one queue. */
struct bzs_key_queue_entry {
    struct bzs_link link;
    struct bzs_key_queue *queue;
    struct bzs_blocked_client *client;
    blitzdb_stream_id after; /**< in a stream it waits for entries behind this one */
};

/** One who waits. Zeroed is in no queue. */
struct bzs_blocked_client {
    struct bzs_key_queue_entry *entries;
    size_t entry_count;
    struct bzs_slice group; /**< unless NULL: it waits for entries that are new to this group instead */
};

/** The queues. */
struct bzs_blocked_clients {
    pthread_mutex_t mutex;
    struct bzs_map queues;
    struct bzs_key_watcher watcher;
    struct bzs_link all, ready;

    /* Read without the mutex */
    _Alignas(64) _Atomic size_t queue_count;
    _Atomic size_t consumer_queue_count; /**< queues that have `consumers` */
    struct bzs_hash_key hash_key;
    _Atomic unsigned counters[BZS_BLOCKED_CLIENTS_COUNTERS];
};

/** Without the mutex; nobody waits at the end. */
void bzs_blocked_clients_init(struct bzs_blocked_clients *clients);
void bzs_blocked_clients_deinit(struct bzs_blocked_clients *clients);

/** False if nobody waits. Without the mutex. */
static inline bool bzs_blocked_clients_exist(const struct bzs_blocked_clients *clients) {
    return __builtin_expect(atomic_load(&clients->queue_count) != 0, 0);
}

/** False if nobody waits for a key of this name. Without the mutex. */
bool bzs_blocked_clients_may_wait_for(const struct bzs_blocked_clients *clients, struct bzs_slice key);

/** Joins the queues of these keys, with places in this order; false: no memory, it is in none. */
bool bzs_blocked_clients_add(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client,
                             unsigned keyspace, const struct bzs_slice *keys, size_t count);

/** Makes a waiter that has just joined a consumer of this group. */
void bzs_blocked_clients_set_group(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client,
                                   struct bzs_slice group);

/** Leaves all queues. */
void bzs_blocked_clients_remove(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client);

/** The same, taking the mutex itself; false: it was in none, so it has been served. */
bool bzs_blocked_clients_withdraw(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client);

/** Makes a queue ready, behind those that are. */
void bzs_blocked_clients_mark_ready(struct bzs_blocked_clients *clients, struct bzs_key_queue *queue);

/** Makes the queues of this name ready, in every keyspace. */
void bzs_blocked_clients_signal(struct bzs_blocked_clients *clients, struct bzs_slice key);

/** Makes the queues ready whose keys the lookout has seen written. */
void bzs_blocked_clients_signal_written(struct bzs_blocked_clients *clients);

/** Makes all queues ready. */
void bzs_blocked_clients_signal_all(struct bzs_blocked_clients *clients);

#endif
