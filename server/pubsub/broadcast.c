#include "pubsub/broadcast.h"

#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "pubsub/hub.h"
#include "pubsub/peer.h"

/** A batch that grows beyond this size is sent early. */
enum { BATCH_BYTES_MAX = 1024 * 1024 };

struct change {
    struct bzs_slice key;
    uint64_t writer;
};

/** The changes that a thread has not sent yet. The batch owns their keys. */
static _Thread_local struct {
    unsigned depth;
    struct change *changes;
    size_t count, capacity, size_bytes;
} batch;

/** Changes that are being sent, sorted by key. */
struct sending {
    const struct change *changes;
    size_t count;
    struct bzs_slice *keys;      /* An array with space for `count` keys. */
    struct bzs_slice prefix;     /* The prefix whose clients are being visited. */
    size_t key_count;            /* The number of keys with this prefix. */
    struct bzs_message *message; /* The message with these keys, or NULL if memory ran out. */
};

static bool has_prefix(struct bzs_slice key, struct bzs_slice prefix) {
    return prefix.size <= key.size && (prefix.size == 0 || memcmp(prefix.data, key.data, prefix.size) == 0);
}

/**
 * Fills `keys` with the distinct keys that have the prefix and were changed by a writer other than
 * `ignored_writer`. Returns their number.
 */
static size_t select_keys(struct sending *sending, uint64_t ignored_writer) {
    size_t count = 0;
    for (size_t i = 0; i < sending->count; i++) {
        const struct change *change = &sending->changes[i];
        bool is_repeated = count > 0 && bzs_slice_equals(sending->keys[count - 1], change->key);
        if (!is_repeated && change->writer != ignored_writer && has_prefix(change->key, sending->prefix))
            sending->keys[count++] = change->key;
    }
    return count;
}

static void send_to_client(void *user, struct bzs_peer *peer) {
    struct sending *sending = user;
    unsigned flags = atomic_load(&peer->tracking);
    if ((flags & BZS_TRACKING_BCAST) == 0)
        return;
    size_t count = (flags & BZS_TRACKING_NOLOOP) != 0 ? select_keys(sending, peer->id) : sending->key_count;
    if (count == sending->key_count) {
        bzs_peer_invalidate(peer, sending->message);
    } else if (count > 0) {
        struct bzs_message *message = bzs_message_of_bulks(BZS_MESSAGE_INVALIDATE, sending->keys, count);
        bzs_peer_invalidate(peer, message);
        bzs_message_release(message);
    }
}

static void send_to_prefix(void *user, const struct bzs_topic *topic) {
    struct sending *sending = user;
    sending->prefix = bzs_topic_name(topic);
    sending->key_count = select_keys(sending, UINT64_MAX); /* No client has this id. */
    if (sending->key_count == 0)
        return;
    sending->message = bzs_message_of_bulks(BZS_MESSAGE_INVALIDATE, sending->keys, sending->key_count);
    bzs_topic_members(topic, send_to_client, sending);
    bzs_message_release(sending->message);
}

/** Sends one change in a push of its own. This is also the fallback when there is no memory for a batch. */
static void send_one(struct bzs_hub *hub, const struct change *change) {
    struct bzs_slice key;
    bzs_topics_walk(&hub->prefixes, send_to_prefix,
                    &(struct sending){.changes = change, .count = 1, .keys = &key});
}

static int compare_keys(const void *left, const void *right) {
    struct bzs_slice one = ((const struct change *)left)->key, other = ((const struct change *)right)->key;
    int order = memcmp(one.data, other.data, one.size < other.size ? one.size : other.size);
    return order != 0 ? order : (one.size > other.size) - (one.size < other.size);
}

static void send_batch(struct bzs_hub *hub) {
    struct sending sending = {.changes = batch.changes, .count = batch.count};
    qsort(batch.changes, batch.count, sizeof(*batch.changes), compare_keys);
    sending.keys = malloc(batch.count * sizeof(*sending.keys));
    if (sending.keys != NULL)
        bzs_topics_walk(&hub->prefixes, send_to_prefix, &sending);
    for (size_t i = 0; i < batch.count; i++) {
        if (sending.keys == NULL)
            send_one(hub, &batch.changes[i]);
        free((void *)(uintptr_t)batch.changes[i].key.data);
    }
    free(sending.keys);
    free(batch.changes);
    batch.changes = NULL;
    batch.count = batch.capacity = batch.size_bytes = 0;
}

/** Copies a change into the batch. Returns false if memory ran out. */
static bool append(struct change change) {
    char *key = malloc(change.key.size + 1);
    struct change *changes =
        key != NULL ? bzs_grow(batch.changes, batch.count, &batch.capacity, sizeof(*changes)) : NULL;
    if (changes == NULL) {
        free(key);
        return false;
    }
    if (change.key.size > 0)
        memcpy(key, change.key.data, change.key.size);
    change.key.data = key;
    batch.changes = changes;
    batch.changes[batch.count++] = change;
    batch.size_bytes += sizeof(change) + change.key.size;
    return true;
}

struct search {
    struct bzs_slice key;
    bool is_wanted;
};

static void match_prefix(void *user, const struct bzs_topic *topic) {
    struct search *search = user;
    search->is_wanted |= has_prefix(search->key, bzs_topic_name(topic));
}

void bzs_broadcast_add(struct bzs_hub *hub, struct bzs_slice key, uint64_t writer) {
    struct search search = {.key = key};
    if (atomic_load(&hub->prefixes.topic_count) > 0)
        bzs_topics_walk(&hub->prefixes, match_prefix, &search);
    if (!search.is_wanted)
        return;
    const struct change change = {key, writer};
    if (batch.depth == 0 || !append(change))
        send_one(hub, &change);
    else if (batch.size_bytes > BATCH_BYTES_MAX)
        send_batch(hub);
}

void bzs_broadcast_begin(void) {
    batch.depth++;
}

void bzs_broadcast_end(struct bzs_hub *hub) {
    if (--batch.depth == 0 && batch.count > 0)
        send_batch(hub);
}
