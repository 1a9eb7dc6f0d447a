#include "session/shared/publish_queue.h"

#include <assert.h>
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "pubsub/pubsub.h"
#include "raft/group/group.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"
#include "sharding/cluster.h"

/*
 * The encoding is the kind (1 byte), the size of the channel (4 bytes, little endian), the channel and the
 * payload.
 */
enum { HEAD_SIZE = 5 };

struct publication {
    struct bzs_link link;
    struct publication *earlier; /* The previous message of the same thread that has no position yet. */
    uint64_t role_epoch, position;
    bool has_position;
    size_t size;
    char encoded[];
};

static _Thread_local uint64_t thread_epoch;
static _Thread_local struct publication *unpositioned;

static struct publication *first_of(const struct bzs_publish_queue *publish_queue) {
    const struct bzs_link *queue = &publish_queue->queue;
    return bzs_link_is_alone(queue) ? NULL : BZS_LINK_OWNER(queue->next, struct publication, link);
}

static void drop(struct bzs_publish_queue *publish_queue, struct publication *publication) {
    assert(publish_queue->size_bytes >= sizeof(*publication) + publication->size);
    bzs_link_remove(&publication->link);
    publish_queue->size_bytes -= sizeof(*publication) + publication->size;
    free(publication);
}

void bzs_publish_queue_init(struct bzs_publish_queue *publish_queue) {
    pthread_mutex_init(&publish_queue->mutex, NULL);
    bzs_link_init(&publish_queue->queue);
}

void bzs_publish_queue_deinit(struct bzs_publish_queue *publish_queue) {
    while (first_of(publish_queue) != NULL)
        drop(publish_queue, first_of(publish_queue));
    pthread_mutex_destroy(&publish_queue->mutex);
}

uint64_t bzs_publish_queue_set_epoch(uint64_t role_epoch) {
    uint64_t before = thread_epoch;
    thread_epoch = role_epoch;
    return before;
}

static size_t publish_here(struct bzs_server *server, int kind, struct bzs_slice channel,
                           struct bzs_slice payload) {
    return (kind == BZS_PUBLISH_SHARD ? bzs_publish_shard : bzs_publish)(&server->hub, channel, payload);
}

void bzs_publish_queue_receive(struct bzs_server *server, struct bzs_slice encoded) {
    uint32_t size;
    if (encoded.size < HEAD_SIZE)
        return;
    memcpy(&size, encoded.data + 1, sizeof(size));
    size = le32toh(size);
    if (size <= encoded.size - HEAD_SIZE)
        publish_here(server, encoded.data[0], (struct bzs_slice){encoded.data + HEAD_SIZE, size},
                     (struct bzs_slice){encoded.data + HEAD_SIZE + size, encoded.size - HEAD_SIZE - size});
}

static void publish(struct bzs_server *server, const struct publication *publication) {
    struct bzs_slice encoded = {publication->encoded, publication->size};
    bzs_publish_queue_receive(server, encoded);
    if (encoded.data[0] == BZS_PUBLISH_EVENT)
        return;
    struct bzs_group_view view;
    bzs_raft_status_view(server->raft_status, &view);
    for (unsigned i = 0; i < view.count; i++)
        if (view.peers[i].id != view.id)
            bzs_group_send_bus(server->group, view.peers[i].address, BZS_BUS_PUBLISH, encoded);
    if (encoded.data[0] == BZS_PUBLISH_GLOBAL)
        bzs_cluster_broadcast(server->cluster, BZS_BUS_PUBLISH, encoded);
}

static struct publication *create(enum bzs_publish_kind kind, struct bzs_slice channel,
                                  struct bzs_slice payload) {
    size_t size = HEAD_SIZE + channel.size + payload.size;
    uint32_t channel_size = htole32((uint32_t)channel.size);
    struct publication *publication = malloc(sizeof(*publication) + size);
    if (publication == NULL)
        return NULL;
    *publication = (struct publication){.size = size};
    bzs_link_init(&publication->link);
    publication->encoded[0] = (char)kind;
    memcpy(publication->encoded + 1, &channel_size, sizeof(channel_size));
    if (channel.size > 0)
        memcpy(publication->encoded + HEAD_SIZE, channel.data, channel.size);
    if (payload.size > 0)
        memcpy(publication->encoded + HEAD_SIZE + channel.size, payload.data, payload.size);
    return publication;
}

static void enqueue(struct bzs_publish_queue *publish_queue, struct publication *publication,
                    uint64_t role_epoch) {
    publication->role_epoch = role_epoch;
    publication->earlier = unpositioned;
    unpositioned = publication;
    pthread_mutex_lock(&publish_queue->mutex);
    bzs_link_append(&publish_queue->queue, &publication->link);
    publish_queue->size_bytes += sizeof(*publication) + publication->size;
    pthread_mutex_unlock(&publish_queue->mutex);
}

/** If memory runs out, nobody gets the message, as on a standalone server. */
size_t bzs_publish_queue_post(struct bzs_server *server, enum bzs_publish_kind kind, struct bzs_slice channel,
                              struct bzs_slice payload) {
    if (server->raft_status == NULL)
        return publish_here(server, (int)kind, channel, payload);
    size_t count = bzs_publish_count(&server->hub, channel, kind == BZS_PUBLISH_SHARD);
    bool is_event = kind == BZS_PUBLISH_EVENT;
    uint64_t role_epoch = server->raft_status->role_epoch;
    if (is_event && (count == 0 || !bzs_server_leads(server)))
        return 0;
    struct publication *publication = create(kind, channel, payload);
    if (publication == NULL)
        return 0;
    if (thread_epoch != 0) {
        enqueue(&server->publish_queue, publication, thread_epoch);
    } else if (is_event) { /* The database's background thread has removed a key. */
        enqueue(&server->publish_queue, publication, role_epoch);
        bzs_publish_queue_assign_position(server);
        server->workers[0]->owner->wake(server->workers[0]);
    } else {
        publish(server, publication);
        free(publication);
    }
    return count;
}

void bzs_publish_queue_assign_position(struct bzs_server *server) {
    if (unpositioned == NULL)
        return;
    uint64_t position = blitzdb_log_position(server->db);
    uint64_t role_epoch = server->raft_status->role_epoch;
    pthread_mutex_lock(&server->publish_queue.mutex);
    for (; unpositioned != NULL; unpositioned = unpositioned->earlier) {
        unpositioned->position = unpositioned->role_epoch == role_epoch ? position : UINT64_MAX;
        unpositioned->has_position = true;
    }
    pthread_mutex_unlock(&server->publish_queue.mutex);
}

void bzs_publish_queue_release(struct bzs_server *server) {
    struct bzs_publish_queue *publish_queue = &server->publish_queue;
    if (publish_queue->size_bytes == 0)
        return;
    pthread_mutex_lock(&publish_queue->mutex);
    for (struct publication *first; (first = first_of(publish_queue)) != NULL && first->has_position;) {
        struct bzs_commit_progress progress =
            bzs_raft_status_progress(server->raft_status, first->role_epoch, 0);
        if (first->position <= progress.committed)
            publish(server, first);
        else if (!progress.is_over)
            break;
        drop(publish_queue, first);
    }
    pthread_mutex_unlock(&publish_queue->mutex);
}
