#include "session/shared/publish.h"

#include <endian.h>
#include <string.h>

#include "pubsub/pubsub.h"
#include "raft/group/group.h"
#include "session/shared/deferred.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"
#include "sharding/cluster_state.h"

/* A bus message is the kind (1 byte), the channel's size (4 bytes, little endian), channel and payload. */
enum { HEAD_SIZE = 5 };

static size_t deliver(struct bzs_server *server, int kind, struct bzs_slice channel,
                      struct bzs_slice payload) {
    return (kind == BZS_PUBLISH_SHARD ? bzs_publish_shard : bzs_publish)(&server->hub, channel, payload);
}

void bzs_publish_receive(struct bzs_server *server, struct bzs_slice encoded) {
    uint32_t size;
    if (encoded.size < HEAD_SIZE)
        return;
    memcpy(&size, encoded.data + 1, sizeof(size));
    size = le32toh(size);
    if (size <= encoded.size - HEAD_SIZE)
        deliver(server, encoded.data[0], (struct bzs_slice){encoded.data + HEAD_SIZE, size},
                (struct bzs_slice){encoded.data + HEAD_SIZE + size, encoded.size - HEAD_SIZE - size});
}

static void forward(struct bzs_server *server, struct bzs_slice encoded) {
    struct bzs_group_view view;
    bzs_raft_status_view(server->raft_status, &view);
    for (unsigned i = 0; i < view.count; i++)
        if (view.peers[i].id != view.id)
            bzs_group_send_bus(server->group, view.peers[i].address, BZS_BUS_PUBLISH, encoded);
    if (encoded.data[0] == BZS_PUBLISH_GLOBAL)
        bzs_cluster_broadcast(server->cluster, BZS_BUS_PUBLISH, encoded);
}

static void publish(struct bzs_server *server, const struct bzs_action *action) {
    char kind = (char)action->numbers[0];
    struct bzs_slice channel = action->parts[0], payload = action->parts[1];
    deliver(server, kind, channel, payload);
    if (server->raft_status == NULL || kind == BZS_PUBLISH_EVENT)
        return;
    uint32_t channel_size = htole32((uint32_t)channel.size);
    struct bzs_reply encoded;
    bzs_reply_init(&encoded);
    bzs_reply_raw(&encoded, &kind, 1);
    bzs_reply_raw(&encoded, &channel_size, sizeof(channel_size));
    bzs_reply_raw(&encoded, channel.data, channel.size);
    bzs_reply_raw(&encoded, payload.data, payload.size);
    if (!encoded.failed)
        forward(server, (struct bzs_slice){encoded.data, encoded.size});
    bzs_reply_deinit(&encoded);
}

/**
 * Defers a keyspace event until its change is committed. Only a leader publishes keyspace events. They may
 * come from a thread that runs no commands.
 */
static void defer_event(struct bzs_server *server, const struct bzs_action *action) {
    uint64_t role_epoch = server->raft_status->role_epoch;
    if (!bzs_server_leads(server))
        return;
    uint64_t own_epoch = bzs_deferred_set_epoch(0);
    bzs_deferred_set_epoch(own_epoch != 0 ? own_epoch : role_epoch);
    bzs_defer(server, action);
    bzs_deferred_set_epoch(own_epoch);
    if (own_epoch == 0) { /* The database's background thread has removed a key. */
        bzs_deferred_assign_position(server);
        server->workers[0]->owner->wake(server->workers[0]);
    }
}

size_t bzs_publish_post(struct bzs_server *server, enum bzs_publish_kind kind, struct bzs_slice channel,
                        struct bzs_slice payload) {
    if (server->raft_status == NULL && !bzs_deferred_is_capturing())
        return deliver(server, (int)kind, channel, payload);
    size_t count = bzs_publish_count(&server->hub, channel, kind == BZS_PUBLISH_SHARD);
    const struct bzs_slice parts[] = {channel, payload};
    const struct bzs_action action = {publish, {kind}, parts, 2, .after_commit = true};
    if (kind != BZS_PUBLISH_EVENT)
        return bzs_defer(server, &action) ? count : 0;
    if (count > 0) /* Only a Raft member gets here, because events.c posts no event while a script runs. */
        defer_event(server, &action);
    return count;
}
