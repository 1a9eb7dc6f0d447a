/**
 * @file
 * @brief SUBSCRIBE, PUBLISH and their relatives, and PUBSUB.
 */
#include <stdlib.h>
#include <string.h>

#include "commands/command.h"
#include "pubsub/peer.h"
#include "pubsub/pubsub.h"
#include "session/dispatch/modes.h"
#include "session/session.h"
#include "session/shared/publish.h"
#include "session/shared/replication.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

/** One of the three ways to subscribe. */
struct way {
    enum bzs_subscription_kind kind;
    const char *confirms_begin, *confirms_end;
};

static const struct way by_channel = {BZS_SUBSCRIPTION_CHANNEL, "subscribe", "unsubscribe"};
static const struct way by_pattern = {BZS_SUBSCRIPTION_PATTERN, "psubscribe", "punsubscribe"};
static const struct way by_shard = {BZS_SUBSCRIPTION_SHARD, "ssubscribe", "sunsubscribe"};

static struct bzs_topics *table_of(const struct bzs_call *call, const struct way *way) {
    struct bzs_hub *hub = &call->server->hub;
    if (call->session->is_sentinel)
        return way->kind == BZS_SUBSCRIPTION_CHANNEL ? &hub->sentinel_channels : &hub->sentinel_patterns;
    return way->kind == BZS_SUBSCRIPTION_CHANNEL   ? &hub->channels
           : way->kind == BZS_SUBSCRIPTION_PATTERN ? &hub->patterns
                                                   : &hub->shard_channels;
}

/** Subscriptions that confirmations count: shard channels apart, the others together. */
static unsigned count_of(const struct bzs_peer *peer, const struct way *way) {
    if (peer == NULL)
        return 0;
    if (way->kind == BZS_SUBSCRIPTION_SHARD)
        return peer->subscribed[BZS_SUBSCRIPTION_SHARD];
    return peer->subscribed[BZS_SUBSCRIPTION_CHANNEL] + peer->subscribed[BZS_SUBSCRIPTION_PATTERN];
}

static void confirm(struct bzs_call *call, const char *word, const struct bzs_slice *name, unsigned count) {
    bzs_reply_push(call->reply, 3);
    bzs_reply_text(call->reply, word);
    if (name != NULL)
        bzs_reply_bulk(call->reply, name->data, name->size);
    else
        bzs_reply_null(call->reply);
    bzs_reply_integer(call->reply, count);
}

static void note_mode(struct bzs_session *session, const struct bzs_peer *peer) {
    bzs_session_set_mode(session, BZS_MODE_SUBSCRIBED, bzs_peer_is_subscriber(peer));
}

/**
 * Refuses several names inside a transaction, and returns true if it did. Each name gets its own
 * confirmation, but EXEC has announced one reply for each command.
 */
static bool refuses_names(struct bzs_call *call, size_t names) {
    bool refuses = call->session->in_exec && names > 1;
    if (refuses)
        bzs_reply_error(call->reply, "ERR '%s' takes one name at a time inside a transaction",
                        call->command->name);
    return refuses;
}

static void subscribe(struct bzs_call *call, const struct way *way) {
    if (refuses_names(call, call->argc - 1))
        return;
    if (bzs_replication_is_removed(call->server)) {
        bzs_reply_error(call->reply,
                        "CLUSTERDOWN This member was removed from its group and gets no messages");
        return;
    }
    struct bzs_peer *peer = bzs_session_peer(call->session);
    for (size_t i = 1; i < call->argc; i++) {
        enum bzs_join joined = peer == NULL ? BZS_JOIN_NO_MEMORY
                                            : bzs_topics_join(table_of(call, way), call->argv[i], peer,
                                                              &peer->subscriptions[way->kind]);
        if (joined == BZS_JOIN_NO_MEMORY) {
            bzs_reply_status(call, BLITZDB_NO_MEMORY);
            return;
        }
        if (joined == BZS_JOINED)
            atomic_fetch_add_explicit(&peer->subscribed[way->kind], 1, memory_order_relaxed);
        note_mode(call->session, peer);
        confirm(call, way->confirms_begin, &call->argv[i], count_of(peer, way));
    }
}

/** What was published before the end is delivered before it is confirmed: nothing comes behind. In EXEC there
 * is no place for it, the array of replies is not complete. */
static void end_one(struct bzs_call *call, const struct way *way, struct bzs_slice name) {
    struct bzs_peer *peer = atomic_load(&call->session->peer);
    if (peer != NULL && bzs_topics_leave(table_of(call, way), name, peer)) {
        atomic_fetch_sub_explicit(&peer->subscribed[way->kind], 1, memory_order_relaxed);
        if (!call->session->in_exec)
            bzs_worker_take_mail(call->session->worker);
        note_mode(call->session, peer);
    }
    confirm(call, way->confirms_end, &name, count_of(peer, way));
}

static void end_all(struct bzs_call *call, const struct way *way) {
    struct bzs_peer *peer = atomic_load(&call->session->peer);
    struct bzs_slice name;
    if (peer == NULL || !bzs_topics_first_of(&peer->subscriptions[way->kind], &name)) {
        confirm(call, way->confirms_end, NULL, count_of(peer, way));
        return;
    }
    do {
        char *copy = malloc(name.size + 1); /* the name goes with the subscription */
        if (copy == NULL) {
            bzs_reply_status(call, BLITZDB_NO_MEMORY);
            return;
        }
        memcpy(copy, name.data, name.size);
        end_one(call, way, (struct bzs_slice){copy, name.size});
        free(copy);
    } while (bzs_topics_first_of(&peer->subscriptions[way->kind], &name));
}

static void unsubscribe(struct bzs_call *call, const struct way *way) {
    const struct bzs_peer *peer = atomic_load(&call->session->peer);
    size_t all = peer != NULL ? peer->subscribed[way->kind] : 0;
    if (refuses_names(call, call->argc == 1 ? all : call->argc - 1))
        return;
    if (call->argc == 1)
        end_all(call, way);
    for (size_t i = 1; i < call->argc; i++)
        end_one(call, way, call->argv[i]);
}

static void run_subscribe(struct bzs_call *call) {
    subscribe(call, &by_channel);
}

static void run_psubscribe(struct bzs_call *call) {
    subscribe(call, &by_pattern);
}

static void run_ssubscribe(struct bzs_call *call) {
    if (call->session->in_exec)
        bzs_reply_error(call->reply, "ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client");
    else
        subscribe(call, &by_shard);
}

static void run_unsubscribe(struct bzs_call *call) {
    unsubscribe(call, &by_channel);
}

static void run_punsubscribe(struct bzs_call *call) {
    unsubscribe(call, &by_pattern);
}

static void run_sunsubscribe(struct bzs_call *call) {
    unsubscribe(call, &by_shard);
}

static void publish(struct bzs_call *call, enum bzs_publish_kind kind) {
    bzs_reply_integer(call->reply,
                      (int64_t)bzs_publish_post(call->server, kind, call->argv[1], call->argv[2]));
}

static void run_publish(struct bzs_call *call) {
    publish(call, BZS_PUBLISH_GLOBAL);
}

static void run_spublish(struct bzs_call *call) {
    publish(call, BZS_PUBLISH_SHARD);
}

/** The names that match a pattern, gathered: how many there are is announced first. */
struct names {
    const struct bzs_slice *pattern; /* NULL: all */
    struct bzs_reply text;
    size_t count;
};

static void gather_name(void *user, const struct bzs_topic *topic) {
    struct names *names = user;
    struct bzs_slice name = bzs_topic_name(topic);
    if (names->pattern != NULL && !bzs_publish_matches(*names->pattern, name))
        return;
    bzs_reply_bulk(&names->text, name.data, name.size);
    names->count++;
}

static void reply_names(struct bzs_call *call, struct bzs_topics *topics) {
    if (call->argc > 3) {
        bzs_reply_subcommand_error(call);
        return;
    }
    struct names names = {.pattern = call->argc == 3 ? &call->argv[2] : NULL};
    bzs_reply_init(&names.text);
    bzs_topics_walk(topics, gather_name, &names);
    bzs_reply_array(call->reply, names.count);
    bzs_reply_take(call->reply, &names.text);
}

static void reply_sizes(struct bzs_call *call, struct bzs_topics *topics) {
    bzs_reply_array(call->reply, 2 * (call->argc - 2));
    for (size_t i = 2; i < call->argc; i++) {
        bzs_reply_bulk(call->reply, call->argv[i].data, call->argv[i].size);
        bzs_reply_integer(call->reply, (int64_t)bzs_topics_size(topics, call->argv[i]));
    }
}

static void run_channels(struct bzs_call *call) {
    reply_names(call, &call->server->hub.channels);
}

static void run_shardchannels(struct bzs_call *call) {
    reply_names(call, &call->server->hub.shard_channels);
}

static void run_numsub(struct bzs_call *call) {
    reply_sizes(call, &call->server->hub.channels);
}

static void run_shardnumsub(struct bzs_call *call) {
    reply_sizes(call, &call->server->hub.shard_channels);
}

static void run_numpat(struct bzs_call *call) {
    bzs_reply_integer(call->reply, (int64_t)atomic_load(&call->server->hub.patterns.topic_count));
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {
        "CHANNELS [<pattern>]",
        "    List the channels that have subscribers.",
        "NUMPAT",
        "    Count the patterns that have subscribers.",
        "NUMSUB [<channel> ...]",
        "    How many clients subscribe to each channel; patterns do not count.",
        "SHARDCHANNELS [<pattern>]",
        "    List the shard channels that have subscribers.",
        "SHARDNUMSUB [<channel> ...]",
        "    How many clients subscribe to each shard channel.",
        NULL};
    bzs_reply_help(call, lines);
}

enum {
    ANY_TIME = BZS_LOADING | BZS_STALE,
    LISTENING = BZS_PUBSUB | BZS_NOSCRIPT | ANY_TIME,
    TELLING = BZS_PUBSUB | BZS_FAST | ANY_TIME,
    LOOKING = BZS_PUBSUB | ANY_TIME,
};

static const struct bzs_command pubsub_commands[] = {
    {.name = "pubsub|channels",
     .handler = run_channels,
     .arity = -2,
     .flags = LOOKING,
     .since = "2.8.0",
     .summary = "Returns the channels with subscribers.",
     .complexity = "O(N) for N channels that have subscribers",
     .arguments = "?pattern:pattern"},
    {.name = "pubsub|help",
     .handler = run_help,
     .arity = 2,
     .flags = ANY_TIME,
     .since = "6.2.0",
     .summary = "Explains the subcommands."},
    {.name = "pubsub|numpat",
     .handler = run_numpat,
     .arity = 2,
     .flags = LOOKING,
     .since = "2.8.0",
     .summary = "Counts the patterns with subscribers."},
    {.name = "pubsub|numsub",
     .handler = run_numsub,
     .arity = -2,
     .flags = LOOKING,
     .since = "2.8.0",
     .summary = "Counts the subscribers of channels.",
     .complexity = "O(N) for N channels asked for",
     .arguments = "?*channel"},
    {.name = "pubsub|shardchannels",
     .handler = run_shardchannels,
     .arity = -2,
     .flags = LOOKING,
     .since = "7.0.0",
     .summary = "Returns the shard channels with subscribers.",
     .complexity = "O(N) for N channels that have subscribers",
     .arguments = "?pattern:pattern"},
    {.name = "pubsub|shardnumsub",
     .handler = run_shardnumsub,
     .arity = -2,
     .flags = LOOKING,
     .since = "7.0.0",
     .summary = "Counts the subscribers of shard channels.",
     .complexity = "O(N) for N channels asked for",
     .arguments = "?*shardchannel"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_pubsub[] = {
    {.name = "subscribe",
     .handler = run_subscribe,
     .arity = -2,
     .flags = LISTENING,
     .traits = BZS_FOR_SUBSCRIBERS | BZS_PUSHES | BZS_ON_SENTINEL_PORT,
     .channels = BZS_CHANNEL_NAMES,
     .family = BZS_FAMILY_PUBSUB,
     .since = "2.0.0",
     .summary = "Receives what is published on channels.",
     .complexity = "O(N) for N channels",
     .arguments = "*channel"},
    {.name = "unsubscribe",
     .handler = run_unsubscribe,
     .arity = -1,
     .flags = LISTENING,
     .traits = BZS_FOR_SUBSCRIBERS | BZS_PUSHES | BZS_ON_SENTINEL_PORT,
     .family = BZS_FAMILY_PUBSUB,
     .since = "2.0.0",
     .summary = "Ends subscriptions to channels, or to all of them.",
     .complexity = "O(N) for N channels",
     .arguments = "?*channel"},
    {.name = "psubscribe",
     .handler = run_psubscribe,
     .arity = -2,
     .flags = LISTENING,
     .traits = BZS_FOR_SUBSCRIBERS | BZS_PUSHES | BZS_ON_SENTINEL_PORT,
     .channels = BZS_CHANNEL_PATTERNS,
     .family = BZS_FAMILY_PUBSUB,
     .since = "2.0.0",
     .summary = "Receives what is published on channels that match patterns.",
     .complexity = "O(N) for N patterns",
     .arguments = "*pattern{pattern:pattern}"},
    {.name = "punsubscribe",
     .handler = run_punsubscribe,
     .arity = -1,
     .flags = LISTENING,
     .traits = BZS_FOR_SUBSCRIBERS | BZS_PUSHES | BZS_ON_SENTINEL_PORT,
     .family = BZS_FAMILY_PUBSUB,
     .since = "2.0.0",
     .summary = "Ends subscriptions to patterns, or to all of them.",
     .complexity = "O(N) for N patterns",
     .arguments = "?*pattern:pattern"},
    {.name = "ssubscribe",
     .handler = run_ssubscribe,
     .arity = -2,
     .flags = LISTENING,
     .traits = BZS_FOR_SUBSCRIBERS | BZS_PUSHES,
     .keys = {{BZS_NOT_KEY, .first = 1, .last = -1}},
     .channels = BZS_CHANNEL_NAMES,
     .family = BZS_FAMILY_PUBSUB,
     .since = "7.0.0",
     .summary = "Receives what is published on shard channels.",
     .complexity = "O(N) for N channels",
     .arguments = "*shardchannel"},
    {.name = "sunsubscribe",
     .handler = run_sunsubscribe,
     .arity = -1,
     .flags = LISTENING,
     .traits = BZS_FOR_SUBSCRIBERS | BZS_PUSHES,
     .keys = {{BZS_NOT_KEY, .first = 1, .last = -1}},
     .family = BZS_FAMILY_PUBSUB,
     .since = "7.0.0",
     .summary = "Ends subscriptions to shard channels, or to all of them.",
     .complexity = "O(N) for N channels",
     .arguments = "?*shardchannel"},
    {.name = "publish",
     .handler = run_publish,
     .arity = 3,
     .flags = TELLING,
     .traits = BZS_PUBLISHES,
     .channels = BZS_CHANNEL_FIRST,
     .family = BZS_FAMILY_PUBSUB,
     .since = "2.0.0",
     .summary = "Sends a message to the subscribers of a channel.",
     .complexity = "O(N+M) for N subscribers of the channel and M patterns",
     .arguments = "channel message"},
    {.name = "spublish",
     .handler = run_spublish,
     .arity = 3,
     .flags = TELLING,
     .traits = BZS_PUBLISHES,
     .keys = {{BZS_NOT_KEY, .first = 1}},
     .channels = BZS_CHANNEL_FIRST,
     .family = BZS_FAMILY_PUBSUB,
     .since = "7.0.0",
     .summary = "Sends a message to the subscribers of a shard channel.",
     .complexity = "O(N) for N subscribers of the channel",
     .arguments = "shardchannel message"},
    {.name = "pubsub",
     .arity = -2,
     .subcommands = pubsub_commands,
     .family = BZS_FAMILY_PUBSUB,
     .since = "2.8.0",
     .summary = "Groups the commands that look at subscriptions."},
    {.name = NULL},
};
