/**
 * @file
 * @brief Lets handlers report the keys that they have changed or did not find; see session/shared/events.h.
 *
 * While no client listens, a report costs one predictable branch.
 */
#ifndef BLITZDB_SERVER_CHANGES_H
#define BLITZDB_SERVER_CHANGES_H

#include "session/call.h"
#include "session/session.h"
#include "session/shared/events.h"
#include "session/shared/shared.h"
#include "settings/config_events.h"

/** True if somebody wants to know of changes. */
static inline bool bzs_events_are_wanted(const struct bzs_call *call) {
    unsigned watching = atomic_load_explicit(&call->server->hub.watching, memory_order_relaxed);
    return __builtin_expect((watching & (BZS_WATCHING_EVENTS | BZS_WATCHING_TRACKING)) != 0, 0);
}

static inline unsigned bzs_selected_keyspace(const struct bzs_call *call) {
    return atomic_load_explicit(&call->session->keyspace, memory_order_relaxed);
}

/** The key, in the selected keyspace, has changed: invalidates it in caches and tells the event, which is of
 * this kind (::bzs_events). */
static inline void bzs_call_changed(const struct bzs_call *call, int64_t kind, const char *name,
                                    struct bzs_slice key) {
    if (bzs_events_are_wanted(call))
        bzs_events_changed(call->server, call->session->id,
                           &(struct bzs_event){bzs_selected_keyspace(call), kind, name, key});
}

/** The same for a key of another keyspace. */
static inline void bzs_call_changed_in(const struct bzs_call *call, const struct bzs_event *event) {
    if (bzs_events_are_wanted(call))
        bzs_events_changed(call->server, call->session->id, event);
}

/** One more event about a key whose change was told. */
static inline void bzs_call_event(const struct bzs_call *call, int64_t kind, const char *name,
                                  struct bzs_slice key) {
    if (bzs_events_are_wanted(call))
        bzs_events_tell(call->server, &(struct bzs_event){bzs_selected_keyspace(call), kind, name, key});
}

/** The same in another keyspace. */
static inline void bzs_call_event_in(const struct bzs_call *call, const struct bzs_event *event) {
    if (bzs_events_are_wanted(call))
        bzs_events_tell(call->server, event);
}

/** Counts a look-up for reading that found no key, and tells of it: the event keymiss. */
static inline void bzs_call_missed(const struct bzs_call *call, struct bzs_slice key) {
    bzs_call_miss(call);
    bzs_call_event(call, BZS_EVENTS_KEY_MISS, "keymiss", key);
}

/** All keys of one keyspace, or of all, may have changed. */
static inline void bzs_call_flushed(const struct bzs_call *call) {
    bzs_events_flushed(call->server);
}

#endif
