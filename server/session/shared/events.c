#include "session/shared/events.h"

#include <stdlib.h>
#include <string.h>

#include "base/decimal.h"
#include "pubsub/tracking.h"
#include "session/shared/deferred.h"
#include "session/shared/publish.h"
#include "session/shared/shared.h"
#include "settings/config_events.h"
#include "sharding/router.h"

/** Publishes `payload` on a channel such as `__keyspace@0__:topic`, unless there is no memory. */
static void tell_on(struct bzs_server *server, const char *prefix, unsigned keyspace, struct bzs_slice topic,
                    struct bzs_slice payload) {
    enum { HEAD_SIZE_MAX = sizeof("__keyspace@__:") + BZS_DECIMAL_SIZE };
    char inline_name[256];
    char *name =
        HEAD_SIZE_MAX + topic.size > sizeof(inline_name) ? malloc(HEAD_SIZE_MAX + topic.size) : inline_name;
    if (name == NULL)
        return;
    char *end = stpcpy(name, prefix); /* snprintf() would be much slower. */
    end = stpcpy(end + bzs_format_integer(keyspace, end), "__:");
    if (topic.size > 0)
        end = mempcpy(end, topic.data, topic.size);
    bzs_publish_post(server, BZS_PUBLISH_EVENT, (struct bzs_slice){name, (size_t)(end - name)}, payload);
    if (name != inline_name)
        free(name);
}

static void tell(struct bzs_server *server, const struct bzs_event *event) {
    int64_t wanted = atomic_load_explicit(&server->config->notify_events, memory_order_relaxed);
    struct bzs_slice name = {event->name, strlen(event->name)};
    if ((wanted & event->kind) == 0)
        return;
    if ((wanted & BZS_EVENTS_KEYSPACE) != 0)
        tell_on(server, "__keyspace@", event->keyspace, event->key, name);
    if ((wanted & BZS_EVENTS_KEYEVENT) != 0)
        tell_on(server, "__keyevent@", event->keyspace, name, event->key);
}

static bool tracks(struct bzs_server *server) {
    return (atomic_load_explicit(&server->hub.watching, memory_order_relaxed) & BZS_WATCHING_TRACKING) != 0;
}

static void tell_kept(struct bzs_server *server, const struct bzs_action *action) {
    tell(server, &(struct bzs_event){(unsigned)action->numbers[0], action->numbers[1], action->parts[0].data,
                                     action->parts[1]});
}

void bzs_events_tell(struct bzs_server *server, const struct bzs_event *event) {
    if ((atomic_load_explicit(&server->config->notify_events, memory_order_relaxed) & event->kind) == 0)
        return;
    const struct bzs_slice parts[] = {{event->name, strlen(event->name) + 1}, event->key};
    bzs_defer(server,
              &(struct bzs_action){tell_kept, {event->keyspace, event->kind}, parts, .part_count = 2});
}

static void invalidate(struct bzs_server *server, const struct bzs_action *action) {
    if (action->part_count == 0)
        bzs_tracking_invalidate_all(&server->hub);
    else
        bzs_tracking_invalidate(&server->hub, action->parts[0], (uint64_t)action->numbers[0]);
}

void bzs_events_changed(struct bzs_server *server, uint64_t writer, const struct bzs_event *event) {
    if (tracks(server))
        bzs_defer(server, &(struct bzs_action){invalidate, {(int64_t)writer}, &event->key, .part_count = 1});
    bzs_events_tell(server, event);
}

void bzs_events_flushed(struct bzs_server *server) {
    /* The tracking table keeps the keys of clients that have gone, even if no client tracks any more. */
    if (tracks(server) || atomic_load(&server->hub.cached_keys.topic_count) > 0)
        bzs_defer(server, &(struct bzs_action){.run = invalidate});
}

void bzs_events_of_library(void *user, unsigned keyspace, const void *key, size_t key_size, unsigned event) {
    static const struct bzs_event events[] = {
        [BLITZDB_KEY_CREATED] = {.kind = BZS_EVENTS_NEW, .name = "new"},
        [BLITZDB_KEY_EXPIRED] = {.kind = BZS_EVENTS_EXPIRED, .name = "expired"},
        [BLITZDB_KEY_EVICTED] = {.kind = BZS_EVENTS_EVICTED, .name = "evicted"},
        [BLITZDB_KEY_FIELDS_EXPIRED] = {.kind = BZS_EVENTS_HASH, .name = "hexpired"},
        [BLITZDB_KEY_EMPTIED] = {.kind = BZS_EVENTS_GENERIC, .name = "del"},
    };
    struct bzs_server *server = user;
    if (atomic_load_explicit(&server->hub.watching, memory_order_relaxed) == 0)
        return;
    struct bzs_event told = {keyspace, events[event].kind, events[event].name, {key, key_size}};
    if (event == BLITZDB_KEY_EVICTED)
        bzs_router_key_evicted(server->cluster, told.key);
    if (bzs_router_is_foreign_key(server->cluster, told.key))
        return;
    if (event == BLITZDB_KEY_CREATED || event == BLITZDB_KEY_EMPTIED) /* Another event invalidates the key. */
        bzs_events_tell(server, &told);
    else
        bzs_events_changed(server, 0, &told);
}
