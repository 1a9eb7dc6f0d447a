#include "sharding/common.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"

static struct bzs_atlas *read_atlas(struct bzs_slice stored) {
    struct bzs_note note;
    struct bzs_atlas *atlas = calloc(1, sizeof(*atlas));
    if (atlas == NULL)
        return NULL;
    atlas->count = 1;
    if (stored.size == 0 || bzs_note_decode(stored, &note, atlas))
        return atlas;
    free(atlas);
    return NULL;
}

static enum bzs_tenure tenure_of(const struct bzs_atlas *atlas, int slot) {
    if (atlas->owners[slot] == BZS_OWN_GROUP)
        return BZS_SLOT_OWN;
    if (atlas->move.stage != BZS_MOVE_ARRIVED || !bzs_slots_have(atlas->move.slots, slot))
        return BZS_SLOT_FOREIGN;
    return atlas->groups[atlas->move.partner].is_silent ? BZS_SLOT_IN_DOUBT : BZS_SLOT_AWAITED;
}

/** Under the mutex. Who finds the new serial or reign finds the rest. Returns the old atlas. */
static struct bzs_atlas *exchange(struct bzs_cluster *cluster, uint64_t role_epoch, struct bzs_atlas *atlas) {
    struct bzs_atlas *old = cluster->atlas;
    bool is_split = false;
    for (unsigned i = 1; i < atlas->count; i++)
        is_split |= bzs_atlas_lists(atlas, i);
    for (int slot = 0; slot < BZS_SLOTS; slot++)
        if (tenure_of(atlas, slot) != tenure_of(old, slot))
            cluster->tenures[slot] = (uint8_t)tenure_of(atlas, slot);
    cluster->atlas = atlas;
    cluster->is_split = is_split;
    cluster->arrived =
        atlas->move.stage == BZS_MOVE_ARRIVED ? (int)tenure_of(atlas, atlas->move.slots.first) : BZS_SLOT_OWN;
    cluster->losses = atlas->losses;
    cluster->serial = atlas->serial;
    cluster->role_epoch = role_epoch;
    return old;
}

/** With `may_renew` it takes the place of an earlier one of the same reign. NULL: none could be read. */
static void install(struct bzs_cluster *cluster, uint64_t role_epoch, struct bzs_atlas *atlas,
                    bool may_renew) {
    pthread_mutex_lock(&cluster->mutex);
    bool is_first = cluster->role_epoch != role_epoch;
    if (role_epoch == cluster->place.raft_status->role_epoch && (is_first || may_renew)) {
        if (atlas == NULL)
            cluster->role_epoch = 0;
        else if (is_first || atlas->serial > cluster->serial)
            atlas = exchange(cluster, role_epoch, atlas);
    }
    pthread_mutex_unlock(&cluster->mutex);
    free(atlas);
}

bool bzs_cluster_show(struct bzs_cluster *cluster, uint64_t role_epoch, struct bzs_slice stored) {
    struct bzs_atlas *atlas = read_atlas(stored);
    if (atlas == NULL)
        return false;
    install(cluster, role_epoch, atlas, true);
    return true;
}

void bzs_cluster_refresh(struct bzs_cluster *cluster) {
    uint64_t role_epoch = cluster->place.raft_status->role_epoch;
    int role = cluster->place.raft_status->role;
    if (role == BZS_ROLE_NONE || (role != BZS_ROLE_FOLLOWER && cluster->role_epoch == role_epoch))
        return;
    void *bytes = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(cluster->place.db, BZS_ATLAS_ATTACHMENT, &bytes, &size);
    struct bzs_slice stored = {bytes, size};
    if (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND)
        install(cluster, role_epoch, NULL, role == BZS_ROLE_FOLLOWER);
    else if (cluster->role_epoch != role_epoch || (size > 0 && bzs_note_serial(stored) != cluster->serial))
        install(cluster, role_epoch, read_atlas(stored), role == BZS_ROLE_FOLLOWER);
    blitzdb_free(cluster->place.db, bytes);
}

void bzs_cluster_call(struct bzs_cluster *cluster) {
    pthread_mutex_lock(&cluster->mutex);
    cluster->is_called = true;
    pthread_cond_signal(&cluster->called);
    pthread_mutex_unlock(&cluster->mutex);
}

void bzs_cluster_rest(struct bzs_cluster *cluster, int64_t time_ms) {
    int64_t until_ms = bzs_clock_ms(CLOCK_MONOTONIC) + time_ms;
    const struct timespec until = {until_ms / 1000, until_ms % 1000 * 1000000};
    pthread_mutex_lock(&cluster->mutex);
    while (!cluster->is_called && pthread_cond_timedwait(&cluster->called, &cluster->mutex, &until) == 0)
        continue;
    cluster->is_called = false;
    pthread_mutex_unlock(&cluster->mutex);
}

struct bzs_received *bzs_cluster_next_note(struct bzs_cluster *cluster) {
    struct bzs_received *received = NULL;
    pthread_mutex_lock(&cluster->mutex);
    if (!bzs_link_is_alone(&cluster->inbox)) {
        received = BZS_LINK_OWNER(cluster->inbox.next, struct bzs_received, link);
        bzs_link_remove(&received->link);
        cluster->inbox_bytes -= received->size;
    }
    pthread_mutex_unlock(&cluster->mutex);
    return received;
}

struct bzs_cluster_order *bzs_cluster_next_order(struct bzs_cluster *cluster) {
    pthread_mutex_lock(&cluster->mutex);
    struct bzs_cluster_order *order = cluster->order;
    cluster->order = NULL;
    pthread_mutex_unlock(&cluster->mutex);
    return order;
}

void bzs_cluster_answer(struct bzs_cluster *cluster, struct bzs_cluster_order *order, const char *error) {
    if (order == NULL)
        return;
    pthread_mutex_lock(&cluster->mutex);
    snprintf(order->error, sizeof(order->error), "%s", error);
    order->is_over = true;
    pthread_cond_broadcast(&cluster->answered);
    pthread_mutex_unlock(&cluster->mutex);
}

void bzs_cluster_set_move_error(struct bzs_cluster *cluster, const char *error) {
    pthread_mutex_lock(&cluster->mutex);
    snprintf(cluster->move_error, sizeof(cluster->move_error), "%s", error);
    pthread_mutex_unlock(&cluster->mutex);
}

struct bzs_key_set bzs_cluster_take_noted(struct bzs_cluster *cluster) {
    pthread_mutex_lock(&cluster->mutex);
    struct bzs_key_set noted = cluster->noted;
    cluster->noted = (struct bzs_key_set){.secret = &cluster->secret};
    pthread_mutex_unlock(&cluster->mutex);
    return noted;
}
