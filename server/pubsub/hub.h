/**
 * @file
 * @brief What clients want to hear of, over all loops: channels, patterns, keyspace events, invalidations,
 *        commands of others.
 *
 * `watching` says in one word whether anybody listens to anything that a command may cause; while it is 0, a
 * command costs one predictable branch for all of this. The tables guard themselves, see topics.h.
 */
#ifndef BLITZDB_SERVER_HUB_H
#define BLITZDB_SERVER_HUB_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "pubsub/topics.h"
#include "settings/config.h"

/** Flags of `watching`. */
enum bzs_watching {
    BZS_WATCHING_EVENTS = 1,   /**< notify-keyspace-events is not empty */
    BZS_WATCHING_TRACKING = 2, /**< a client has CLIENT TRACKING on */
    BZS_WATCHING_MONITORS = 4, /**< a client is in MONITOR */
    BZS_WATCHING_PAUSE = 8,    /**< CLIENT PAUSE may be in force */
    BZS_WATCHING_CLAIMS = 16,  /**< An offloaded script has claimed keys. */
    BZS_WATCHING_GROUP = 32,   /**< The server is a member of a Raft group. */
};

/** The tables. */
struct bzs_hub {
    struct bzs_config *config; /**< The settings with the limits. The pointer is constant and borrowed. */
    pthread_mutex_t mutex;     /**< who changes `watching` or the pause; a leaf */
    bool tells_events;         /**< guarded by mutex */
    int claim_count;           /**< guarded by mutex */
    struct bzs_topics channels, shard_channels, patterns;
    struct bzs_topics sentinel_channels, sentinel_patterns; /**< of the clients of `sentinel-port` */
    struct bzs_topics cached_keys; /**< keys that clients may have in a cache of their own */
    struct bzs_topics prefixes;    /**< of CLIENT TRACKING BCAST */
    struct bzs_topics trackers;    /**< one name: all clients with CLIENT TRACKING */
    struct bzs_topics monitors;    /**< one name: all clients in MONITOR */
    /* Read with every command, written seldom: on a cache line of its own */
    _Alignas(64) _Atomic unsigned watching; /**< ::bzs_watching */
    _Atomic bool pause_all;                 /**< reads pause as well */
    _Atomic int64_t pause_until_ms;         /**< on the clock of the loops' `tick_ms`; 0: no pause */

    _Alignas(64) _Atomic uint64_t random; /**< which key the table forgets when it is full */
};

void bzs_hub_init(struct bzs_hub *hub, struct bzs_config *config);
/** No other thread uses it any more. */
void bzs_hub_deinit(struct bzs_hub *hub);

/** Makes `watching` true again after the tables, the pause or, with this flag, the events have changed. */
void bzs_hub_refresh(struct bzs_hub *hub);
void bzs_hub_watch_events(struct bzs_hub *hub, bool on);
/**
 * Counts an offloaded script's claim on keys (session/shared/offloaded_scripts.h). `change` is 1 when the
 * claim begins and -1 when it ends.
 */
void bzs_hub_count_claims(struct bzs_hub *hub, int change);

/** Starts MONITOR for a client, in the thread of its worker. Returns false if memory ran out. */
bool bzs_hub_add_monitor(struct bzs_hub *hub, struct bzs_peer *peer);
/** Ends MONITOR for a client if it is on, in the thread of its worker. */
void bzs_hub_remove_monitor(struct bzs_hub *hub, struct bzs_peer *peer);

/** Begins a pause, or prolongs the one that lasts at this time; it is of all commands if either is. */
void bzs_hub_pause(struct bzs_hub *hub, int64_t tick_ms, int64_t until_ms, bool all);
/** Ends a pause that lasts no longer than until this time; INT64_MAX: any. */
void bzs_hub_end_old_pause(struct bzs_hub *hub, int64_t tick_ms);

#endif
