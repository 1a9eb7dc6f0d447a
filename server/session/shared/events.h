/**
 * @file
 * @brief What has happened to keys, for those who want to know: keyspace notifications and the caches of
 *        clients.
 *
 * Commands say what they did once it has taken effect (session/changes.h). Keys that expire, are evicted or
 * are made the library tells itself, with the key's shard locked, so these events come before what the
 * command says. Events of one connection keep their order; those of different connections about one key may
 * come in another order than the changes.
 */
#ifndef BLITZDB_SERVER_EVENTS_H
#define BLITZDB_SERVER_EVENTS_H

#include <stddef.h>
#include <stdint.h>

#include "protocol/reply.h"

struct bzs_server;

/** Something that has happened to a key. */
struct bzs_event {
    unsigned keyspace;
    int64_t kind; /**< ::bzs_events */
    const char *name;
    struct bzs_slice key;
};

/** A key has changed: invalidates it in caches and tells the event. `writer` is the number of the session
 * that did it. */
void bzs_events_changed(struct bzs_server *server, uint64_t writer, const struct bzs_event *event);

/** Tells an event to those who subscribe to it. */
void bzs_events_tell(struct bzs_server *server, const struct bzs_event *event);

/** All keys of one keyspace, or of all, may have changed. */
void bzs_events_flushed(struct bzs_server *server);

/** A ::blitzdb_key_fn; `user` is the server. */
void bzs_events_of_library(void *user, unsigned keyspace, const void *key, size_t key_size, unsigned event);

#endif
