/**
 * @file
 * @brief The blocked clients of all workers: one queue for each key, in the order of arrival.
 *
 * A queue is ready while its key may be able to serve one of its clients; blocking/wake.h serves the ready
 * queues. A writer can tell without a lock that no client waits for its key: it checks `queue_count`, and
 * then the counter that the hash of the key's name selects.
 *
 * Threads: the caller holds the mutex, unless a function says otherwise. The library is called under the
 * mutex, so the mutex must never be taken inside a section or a callback of the library.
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

/** The queue of the clients that are blocked on one key. It is never empty. */
struct bzs_key_queue {
    struct bzs_node node; /**< The node is hashed by the key's name, without the keyspace. */
    struct bzs_link all, ready;
    struct bzs_link entries;
    /** The entries up to this link could not be served since the queue was last marked as ready. */
    struct bzs_link *examined;
    struct bzs_watched_key watched;
    unsigned keyspace;
    /** The queue has had clients that waited for different things. The flag is never cleared. */
    bool is_mixed;
    /** The number of clients with a consumer group. They are also served when the key is absent. */
    size_t consumers;
    size_t size;
    char key[];
};

/** The entry of a blocked client in one queue. */
struct bzs_key_queue_entry {
    struct bzs_link link;
    struct bzs_key_queue *queue;
    struct bzs_blocked_client *client;
    blitzdb_stream_id after; /**< For a stream, the ID after which the client wants entries. */
};

/** A blocked client. A zeroed structure is in no queue. */
struct bzs_blocked_client {
    struct bzs_key_queue_entry *entries;
    size_t entry_count;
    struct bzs_slice group; /**< A consumer group whose undelivered entries the client waits for, or NULL. */
};

/** All queues of a server. */
struct bzs_blocked_clients {
    pthread_mutex_t mutex;
    struct bzs_map queues;
    struct bzs_key_watcher watcher;
    struct bzs_link all, ready;

    /* The following fields may be read without the mutex. */
    _Alignas(64) _Atomic size_t queue_count;
    _Atomic size_t consumer_queue_count; /**< The number of queues that have `consumers`. */
    _Atomic int64_t checked_period;      /**< See bzs_wake_if_streams_are_gone(). */
    struct bzs_hash_key hash_key;
    _Atomic unsigned counters[BZS_BLOCKED_CLIENTS_COUNTERS];
};

/** These two functions are called without the mutex. All clients must be removed before the deinit. */
void bzs_blocked_clients_init(struct bzs_blocked_clients *clients);
void bzs_blocked_clients_deinit(struct bzs_blocked_clients *clients);

/** Returns true if any client is blocked. It needs no mutex. */
static inline bool bzs_blocked_clients_exist(const struct bzs_blocked_clients *clients) {
    return __builtin_expect(atomic_load(&clients->queue_count) != 0, 0);
}

/** Returns false if certainly no client is blocked on a key of this name. It needs no mutex. */
bool bzs_blocked_clients_may_wait_for(const struct bzs_blocked_clients *clients, struct bzs_slice key);

/**
 * Adds a client to the queues of these keys. Its entries have the order of the keys. If memory runs out, it
 * returns false and the client is in no queue.
 */
bool bzs_blocked_clients_add(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client,
                             unsigned keyspace, const struct bzs_slice *keys, size_t count);

/** Makes a client that has just been added a consumer of this group. */
void bzs_blocked_clients_set_group(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client,
                                   struct bzs_slice group);

/** Removes a client from all its queues. */
void bzs_blocked_clients_remove(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client);

/** Takes the mutex and removes a client. Returns false if it was in no queue, e.g. because it was served. */
bool bzs_blocked_clients_withdraw(struct bzs_blocked_clients *clients, struct bzs_blocked_client *client);

/** Appends a queue to the ready queues, unless it is ready already. */
void bzs_blocked_clients_mark_ready(struct bzs_blocked_clients *clients, struct bzs_key_queue *queue);

/** Marks a queue as ready, and puts it before all other ready queues. */
void bzs_blocked_clients_mark_urgent(struct bzs_blocked_clients *clients, struct bzs_key_queue *queue);

/** Marks the queues of this key name as ready, in every keyspace. */
void bzs_blocked_clients_signal(struct bzs_blocked_clients *clients, struct bzs_slice key);

/** Marks as ready the queues whose keys the key watcher has seen written. */
void bzs_blocked_clients_signal_written(struct bzs_blocked_clients *clients);

/** Marks all queues as ready. */
void bzs_blocked_clients_signal_all(struct bzs_blocked_clients *clients);

#endif
