#include "sharding/cluster.h"

#include <stdio.h>
#include <stdlib.h>

#include "settings/config.h"
#include "sharding/arrival.h"
#include "sharding/departure.h"
#include "sharding/envoy.h"

enum { INBOX_BYTES_MAX = 16 << 20 }; /* beyond this, notes are dropped */

/* ---- Orders ---- */

static bool meet(struct bzs_office *office, const char *address) {
    struct bzs_atlas *atlas = &office->atlas;
    if (!bzs_office_is_empty(office, 1))
        return bzs_office_refuse(office, "several groups have database 0 only, and another one has keys");
    if (atlas->cluster_id == 0)
        bzs_office_found(office);
    office->request = (struct bzs_note){.attempt = bzs_office_advance(office)};
    if (!bzs_office_save(office))
        return false;
    if (bzs_atlas_find_address(atlas, address) == BZS_OWN_GROUP)
        return bzs_office_refuse(office, "that is a member of this group");
    if (!bzs_envoy_ask(office, address, BZS_ASK_JOIN, bzs_slice_of("")))
        return false;
    return bzs_atlas_lists(atlas, office->respondent) ||
           bzs_office_refuse(office, "that group was forgotten: start it with empty directories");
}

static bool move(struct bzs_office *office, unsigned group, struct bzs_slots slots) {
    if (!bzs_atlas_owns(&office->atlas, BZS_OWN_GROUP, slots))
        return bzs_office_refuse(office, "not all of these slots are this group's");
    bzs_cluster_set_move_error(office->cluster, "");
    office->cluster->moved_keys = 0;
    office->atlas.move = (struct bzs_move){BZS_MOVE_LEAVING, group, slots, 0};
    return bzs_office_save(office);
}

static bool forget(struct bzs_office *office, unsigned group) {
    if (bzs_atlas_has_slots(&office->atlas, group))
        return bzs_office_refuse(office, "that group has slots");
    office->atlas.groups[group].is_forgotten = true;
    return bzs_office_save(office);
}

static bool obey(struct bzs_office *office, const struct bzs_cluster_order *order) {
    if (office->atlas.move.stage != BZS_MOVE_NONE)
        return bzs_office_refuse(office, BZS_CLUSTER_BUSY);
    if (order->kind == BZS_CLUSTER_MEET)
        return meet(office, order->address);
    int group = bzs_atlas_find_address(&office->atlas, order->address);
    if (group <= BZS_OWN_GROUP)
        return bzs_office_refuse(office, "that is no member of another group that CLUSTER MEET has added");
    return order->kind == BZS_CLUSTER_MOVE ? move(office, (unsigned)group, order->slots)
                                           : forget(office, (unsigned)group);
}

bool bzs_cluster_order(struct bzs_cluster *cluster, struct bzs_cluster_order *order) {
    snprintf(order->error, sizeof(order->error), BZS_CLUSTER_BUSY);
    pthread_mutex_lock(&cluster->mutex);
    order->is_over = cluster->order != NULL || cluster->is_stopping;
    if (!order->is_over)
        cluster->order = order;
    cluster->is_called = true;
    pthread_cond_signal(&cluster->called);
    while (!order->is_over)
        pthread_cond_wait(&cluster->answered, &cluster->mutex);
    pthread_mutex_unlock(&cluster->mutex);
    return order->error[0] == '\0';
}

/* ---- The thread ---- */

/** False if there is nothing to do, or it cannot be done now. */
static bool work(struct bzs_office *office) {
    const struct bzs_atlas *atlas = &office->atlas;
    bzs_envoy_attend(office);
    struct bzs_cluster_order *order = bzs_cluster_next_order(office->cluster);
    if (order != NULL)
        bzs_cluster_answer(office->cluster, order, obey(office, order) ? "" : office->error);
    if (atlas->move.stage == BZS_MOVE_LEAVING)
        return bzs_departure_run(office);
    return atlas->move.stage == BZS_MOVE_NONE && atlas->has_strays && bzs_office_sweep(office);
}

static void lead(struct bzs_cluster *cluster) {
    struct bzs_office *office = bzs_office_create(cluster);
    while (office != NULL && bzs_office_lasts(office))
        if (!work(office))
            bzs_cluster_rest(cluster, cluster->election_ms / BZS_ENVOY_LOOKS);
    free(office);
}

static void *run(void *argument) {
    struct bzs_cluster *cluster = argument;
    uint64_t stirred_serial = 0, stirred_losses = 0;
    while (!cluster->is_stopping) {
        bzs_cluster_refresh(cluster);
        uint64_t serial = cluster->serial, losses = cluster->losses;
        if (serial != stirred_serial)
            cluster->place.stir(cluster->place.user, losses != stirred_losses);
        stirred_serial = serial;
        stirred_losses = losses;
        lead(cluster);
        bzs_envoy_pass_on(cluster);
        bzs_cluster_answer(cluster, bzs_cluster_next_order(cluster), "this member does not lead");
        bzs_cluster_rest(cluster, cluster->is_stopping ? 0 : cluster->election_ms / BZS_ENVOY_LOOKS);
    }
    return NULL;
}

struct bzs_cluster *bzs_cluster_create(const struct bzs_cluster_place *place) {
    struct bzs_cluster *cluster = calloc(1, sizeof(*cluster));
    pthread_condattr_t monotonic;
    if (cluster == NULL || (cluster->atlas = calloc(1, sizeof(*cluster->atlas))) == NULL) {
        free(cluster);
        return NULL;
    }
    cluster->atlas->count = 1;
    cluster->place = *place;
    cluster->election_ms = place->config->group.election_ms;
    cluster->ticket = 1;
    cluster->noted.secret = &cluster->secret;
    bzs_hash_key_init(&cluster->secret);
    bzs_link_init(&cluster->inbox);
    pthread_mutex_init(&cluster->mutex, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&cluster->called, &monotonic);
    pthread_cond_init(&cluster->answered, NULL);
    pthread_condattr_destroy(&monotonic);
    return cluster;
}

void bzs_cluster_destroy(struct bzs_cluster *cluster) {
    if (cluster == NULL)
        return;
    while (!bzs_link_is_alone(&cluster->inbox))
        free(bzs_cluster_next_note(cluster));
    bzs_key_set_clear(&cluster->noted);
    pthread_cond_destroy(&cluster->answered);
    pthread_cond_destroy(&cluster->called);
    pthread_mutex_destroy(&cluster->mutex);
    free(cluster->atlas);
    free(cluster);
}

bool bzs_cluster_start(struct bzs_cluster *cluster, struct bzs_group_thread *group) {
    cluster->group = group;
    cluster->has_thread = pthread_create(&cluster->thread, NULL, run, cluster) == 0;
    return cluster->has_thread;
}

void bzs_cluster_stop(struct bzs_cluster *cluster) {
    if (cluster == NULL || !cluster->has_thread)
        return;
    cluster->is_stopping = true;
    bzs_cluster_call(cluster);
    pthread_join(cluster->thread, NULL);
    cluster->has_thread = false;
    bzs_cluster_answer(cluster, bzs_cluster_next_order(cluster), "the server ends");
}

/* ---- Other threads ---- */

void bzs_cluster_tell(struct bzs_cluster *cluster, bool is_progress_only) {
    if (!is_progress_only || cluster->awaits_agreement)
        bzs_cluster_call(cluster);
}

void bzs_cluster_take_note(struct bzs_cluster *cluster, struct bzs_slice note) {
    struct bzs_received *received =
        cluster->inbox_bytes < INBOX_BYTES_MAX ? malloc(sizeof(*received) + note.size) : NULL;
    if (received == NULL)
        return;
    bzs_link_init(&received->link);
    received->size = note.size;
    memcpy(received->bytes, note.data, note.size);
    pthread_mutex_lock(&cluster->mutex);
    bzs_link_append(&cluster->inbox, &received->link);
    cluster->inbox_bytes += note.size;
    pthread_mutex_unlock(&cluster->mutex);
    bzs_cluster_call(cluster);
}

void bzs_cluster_spread(struct bzs_cluster *cluster, enum bzs_bus_kind kind, struct bzs_slice note) {
    bzs_envoy_spread(cluster, kind, note);
}

static const char *move_state(const struct bzs_cluster *cluster) {
    const struct bzs_atlas *atlas = cluster->atlas;
    if (atlas->move.stage == BZS_MOVE_NONE)
        return atlas->has_strays ? "cleaning" : "none";
    return atlas->move.stage == BZS_MOVE_ARRIVED || cluster->guard >= BZS_GUARD_SEALS ? "switching"
                                                                                      : "copying";
}

void bzs_cluster_survey(struct bzs_cluster *cluster, struct bzs_survey *survey_out) {
    struct bzs_group_view *view = &survey_out->view;
    pthread_mutex_lock(&cluster->mutex);
    bzs_atlas_copy(&survey_out->atlas, cluster->atlas);
    memcpy(survey_out->move_error, cluster->move_error, sizeof(cluster->move_error));
    survey_out->move_state = move_state(cluster);
    survey_out->moved_keys = cluster->moved_keys;
    pthread_mutex_unlock(&cluster->mutex);
    bzs_raft_status_view(cluster->place.raft_status, view);
    if (view->count == 0) { /* it waits for its group */
        view->peers[view->count++] = (struct bzs_raft_peer){.id = view->id};
        snprintf(view->peers[0].address, BZS_MEMBER_ADDRESS_SIZE, "%s", cluster->place.config->group.address);
    }
    (void)bzs_atlas_describe(&survey_out->atlas, view, cluster->election_ms);
}
