/**
 * @file
 * @brief Reports changes of keys as keyspace notifications and as invalidations for client-side caches.
 *
 * A command reports a change after it has taken effect (session/changes.h). The library itself reports keys
 * that expire, are evicted or are created. It does so while the key's shard is locked, so these events come
 * before those of the command. The events of one connection keep their order. Events about one key from
 * different connections may arrive in a different order than the changes.
 */
#ifndef BLITZDB_SERVER_EVENTS_H
#define BLITZDB_SERVER_EVENTS_H

#include <stddef.h>
#include <stdint.h>

#include "protocol/reply.h"

struct bzs_server;

/** An event that has happened to a key. */
struct bzs_event {
    unsigned keyspace;
    int64_t kind; /**< ::bzs_events */
    const char *name;
    struct bzs_slice key;
};

/**
 * Invalidates a changed key in clients' caches and publishes the event. `writer` is the id of the session
 * that changed the key, or 0.
 */
void bzs_events_changed(struct bzs_server *server, uint64_t writer, const struct bzs_event *event);

/** Publishes an event if `notify-keyspace-events` includes its kind. */
void bzs_events_tell(struct bzs_server *server, const struct bzs_event *event);

/** Invalidates all keys in clients' caches, for example after a flush. */
void bzs_events_flushed(struct bzs_server *server);

/** The ::blitzdb_key_fn through which the library reports its events. `user` is the server. */
void bzs_events_of_library(void *user, unsigned keyspace, const void *key, size_t key_size, unsigned event);

#endif
