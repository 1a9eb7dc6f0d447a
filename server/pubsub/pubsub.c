#include "pubsub/pubsub.h"

#include <string.h>

#include <blitzdb/blitzdb.h>

#include "pubsub/mailbox.h"
#include "pubsub/peer.h"

/** One publication. A message is encoded for each topic that matches. */
struct publication {
    struct bzs_slice channel, payload;
    const char *kind;                /* The first word of the push, or NULL to only count the receivers. */
    const struct bzs_topic *pattern; /* whose members are visited; NULL: those of the channel */
    size_t receivers;
    bool skips_plain, skips_tls;
};

static struct bzs_slice slice_of(const char *text) {
    return (struct bzs_slice){text, strlen(text)};
}

static struct bzs_message *encode(const struct publication *publication) {
    if (publication->pattern == NULL) {
        struct bzs_slice parts[] = {slice_of(publication->kind), publication->channel, publication->payload};
        return bzs_message_of_bulks(BZS_MESSAGE_PUSH, parts, 3);
    }
    struct bzs_slice parts[] = {slice_of("pmessage"), bzs_topic_name(publication->pattern),
                                publication->channel, publication->payload};
    return bzs_message_of_bulks(BZS_MESSAGE_PUSH, parts, 4);
}

enum { BATCH_SIZE = 256 };

/** Subscribers that get a message together, so that each mailbox is locked only once for them. */
struct batch {
    struct publication *publication;
    struct bzs_message *message;
    struct bzs_peer **peers;
    size_t count;
};

static void send_batch(struct batch *batch) {
    bzs_peer_post_all(batch->peers, batch->count, NULL, batch->message);
    batch->publication->receivers += batch->count;
    batch->count = 0;
}

static void add_to_batch(void *user, struct bzs_peer *peer) {
    struct batch *batch = user;
    if (peer->speaks_tls ? batch->publication->skips_tls : batch->publication->skips_plain)
        return;
    batch->peers[batch->count++] = peer;
    if (batch->count == BATCH_SIZE)
        send_batch(batch);
}

/** Without memory for the message nobody gets it, which PUBLISH may do: it promises nothing. */
static void send_to_topic(void *user, const struct bzs_topic *topic) {
    struct publication *publication = user;
    if (publication->kind == NULL) {
        publication->receivers += bzs_topic_members(topic, NULL, NULL);
        return;
    }
    struct bzs_peer *peers[BATCH_SIZE];
    struct batch batch = {publication, encode(publication), peers, 0};
    if (batch.message == NULL)
        return;
    bzs_topic_members(topic, add_to_batch, &batch);
    send_batch(&batch);
    bzs_message_release(batch.message);
}

bool bzs_publish_matches(struct bzs_slice pattern, struct bzs_slice channel) {
    return blitzdb_glob_match(pattern.data, pattern.size, channel.data, channel.size, 0) == BLITZDB_OK;
}

static void send_to_pattern(void *user, const struct bzs_topic *topic) {
    struct publication *publication = user;
    if (!bzs_publish_matches(bzs_topic_name(topic), publication->channel))
        return;
    publication->pattern = topic;
    send_to_topic(publication, topic);
}

static size_t publish(struct bzs_hub *hub, struct publication *publication, bool is_shard) {
    bzs_topics_find(is_shard ? &hub->shard_channels : &hub->channels, publication->channel, send_to_topic,
                    publication);
    if (!is_shard && atomic_load_explicit(&hub->patterns.topic_count, memory_order_relaxed) > 0)
        bzs_topics_walk(&hub->patterns, send_to_pattern, publication);
    return publication->receivers;
}

size_t bzs_publish(struct bzs_hub *hub, struct bzs_slice channel, struct bzs_slice payload) {
    return publish(hub, &(struct publication){channel, payload, .kind = "message"}, false);
}

size_t bzs_publish_shard(struct bzs_hub *hub, struct bzs_slice channel, struct bzs_slice payload) {
    return publish(hub, &(struct publication){channel, payload, .kind = "smessage"}, true);
}

void bzs_publish_sentinel_event(struct bzs_hub *hub, struct bzs_slice channel, struct bzs_slice payload,
                                bool speaks_tls) {
    struct publication publication = {channel, payload, .kind = "message", .skips_plain = speaks_tls,
                                      .skips_tls = !speaks_tls};
    bzs_topics_find(&hub->channels, channel, send_to_topic, &publication);
    bzs_topics_find(&hub->sentinel_channels, channel, send_to_topic, &publication);
    bzs_topics_walk(&hub->sentinel_patterns, send_to_pattern, &publication);
}

size_t bzs_publish_count(struct bzs_hub *hub, struct bzs_slice channel, bool is_shard) {
    return publish(hub, &(struct publication){.channel = channel}, is_shard);
}
