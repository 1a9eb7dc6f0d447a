#include "engine/bulletins.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/cluster.h"
#include "engine/shared.h"
#include "engine/worker.h"
#include "group/group.h"
#include "push/pubsub.h"

/* A note: the kind (1 byte), the size of the channel (4, little-endian), the channel, the payload. */
enum { HEAD_SIZE = 5 };

struct bulletin {
    struct bzs_link link;
    struct bulletin *earlier; /* among the unstamped ones of its thread */
    uint64_t reign, position;
    bool is_stamped;
    size_t size;
    char note[];
};

static _Thread_local uint64_t own_reign;
static _Thread_local struct bulletin *unstamped;

static struct bulletin *first_of(const struct bzs_bulletins *bulletins) {
    const struct bzs_link *queue = &bulletins->queue;
    return bzs_link_is_alone(queue) ? NULL : BZS_LINK_OWNER(queue->next, struct bulletin, link);
}

static void drop(struct bzs_bulletins *bulletins, struct bulletin *bulletin) {
    bzs_link_remove(&bulletin->link);
    bulletins->size_bytes -= sizeof(*bulletin) + bulletin->size;
    free(bulletin);
}

void bzs_bulletins_init(struct bzs_bulletins *bulletins) {
    pthread_mutex_init(&bulletins->mutex, NULL);
    bzs_link_init(&bulletins->queue);
}

void bzs_bulletins_deinit(struct bzs_bulletins *bulletins) {
    while (first_of(bulletins) != NULL)
        drop(bulletins, first_of(bulletins));
    pthread_mutex_destroy(&bulletins->mutex);
}

uint64_t bzs_bulletins_enter(uint64_t reign) {
    uint64_t before = own_reign;
    own_reign = reign;
    return before;
}

static size_t publish_here(struct bzs_server *server, int kind, struct bzs_slice channel,
                           struct bzs_slice payload) {
    return (kind == BZS_BULLETIN_SHARD ? bzs_publish_shard : bzs_publish)(&server->hub, channel, payload);
}

void bzs_bulletins_take_note(struct bzs_server *server, struct bzs_slice note) {
    uint32_t size;
    if (note.size < HEAD_SIZE)
        return;
    memcpy(&size, note.data + 1, sizeof(size));
    size = le32toh(size);
    if (size <= note.size - HEAD_SIZE)
        publish_here(server, note.data[0], (struct bzs_slice){note.data + HEAD_SIZE, size},
                     (struct bzs_slice){note.data + HEAD_SIZE + size, note.size - HEAD_SIZE - size});
}

static void publish(struct bzs_server *server, const struct bulletin *bulletin) {
    struct bzs_slice note = {bulletin->note, bulletin->size};
    bzs_bulletins_take_note(server, note);
    if (note.data[0] == BZS_BULLETIN_EVENT)
        return;
    struct bzs_group_view view;
    bzs_standing_view(server->standing, &view);
    for (unsigned i = 0; i < view.count; i++)
        if (view.fellows[i].id != view.id)
            bzs_group_send_note(server->group, view.fellows[i].address, BZS_NOTE_PUBLISH, note);
    if (note.data[0] == BZS_BULLETIN_MESSAGE)
        bzs_cluster_spread(server->cluster, BZS_NOTE_PUBLISH, note);
}

static struct bulletin *create(enum bzs_bulletin_kind kind, struct bzs_slice channel,
                               struct bzs_slice payload) {
    size_t size = HEAD_SIZE + channel.size + payload.size;
    uint32_t channel_size = htole32((uint32_t)channel.size);
    struct bulletin *bulletin = malloc(sizeof(*bulletin) + size);
    if (bulletin == NULL)
        return NULL;
    *bulletin = (struct bulletin){.size = size};
    bzs_link_init(&bulletin->link);
    bulletin->note[0] = (char)kind;
    memcpy(bulletin->note + 1, &channel_size, sizeof(channel_size));
    if (channel.size > 0)
        memcpy(bulletin->note + HEAD_SIZE, channel.data, channel.size);
    if (payload.size > 0)
        memcpy(bulletin->note + HEAD_SIZE + channel.size, payload.data, payload.size);
    return bulletin;
}

static void keep(struct bzs_bulletins *bulletins, struct bulletin *bulletin, uint64_t reign) {
    bulletin->reign = reign;
    bulletin->earlier = unstamped;
    unstamped = bulletin;
    pthread_mutex_lock(&bulletins->mutex);
    bzs_link_append(&bulletins->queue, &bulletin->link);
    bulletins->size_bytes += sizeof(*bulletin) + bulletin->size;
    pthread_mutex_unlock(&bulletins->mutex);
}

/** Without memory nobody gets it, as on a server alone. */
size_t bzs_bulletins_post(struct bzs_server *server, enum bzs_bulletin_kind kind, struct bzs_slice channel,
                          struct bzs_slice payload) {
    if (server->standing == NULL)
        return publish_here(server, (int)kind, channel, payload);
    size_t count = bzs_publish_count(&server->hub, channel, kind == BZS_BULLETIN_SHARD);
    bool is_event = kind == BZS_BULLETIN_EVENT;
    uint64_t reign = server->standing->reign;
    if (is_event && (count == 0 || !bzs_server_leads(server)))
        return 0;
    struct bulletin *bulletin = create(kind, channel, payload);
    if (bulletin == NULL)
        return 0;
    if (own_reign != 0) {
        keep(&server->bulletins, bulletin, own_reign);
    } else if (is_event) { /* the database's own thread has removed a key */
        keep(&server->bulletins, bulletin, reign);
        bzs_bulletins_stamp(server);
        server->workers[0]->owner->wake(server->workers[0]);
    } else {
        publish(server, bulletin);
        free(bulletin);
    }
    return count;
}

void bzs_bulletins_stamp(struct bzs_server *server) {
    if (unstamped == NULL)
        return;
    uint64_t position = blitzdb_log_position(server->db);
    uint64_t reign = server->standing->reign;
    pthread_mutex_lock(&server->bulletins.mutex);
    for (; unstamped != NULL; unstamped = unstamped->earlier) {
        unstamped->position = unstamped->reign == reign ? position : UINT64_MAX;
        unstamped->is_stamped = true;
    }
    pthread_mutex_unlock(&server->bulletins.mutex);
}

void bzs_bulletins_release(struct bzs_server *server) {
    struct bzs_bulletins *bulletins = &server->bulletins;
    if (bulletins->size_bytes == 0)
        return;
    pthread_mutex_lock(&bulletins->mutex);
    for (struct bulletin *first; (first = first_of(bulletins)) != NULL && first->is_stamped;) {
        struct bzs_progress progress = bzs_standing_progress(server->standing, first->reign, 0);
        if (first->position <= progress.agreed)
            publish(server, first);
        else if (!progress.is_over)
            break;
        drop(bulletins, first);
    }
    pthread_mutex_unlock(&bulletins->mutex);
}
