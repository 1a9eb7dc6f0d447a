#include "engine/membership.h"

#include <stdio.h>

#include "cluster/cluster.h"
#include "engine/bulletins.h"
#include "engine/events.h"
#include "engine/worker.h"
#include "group/group.h"

void bzs_membership_stir(struct bzs_server *server) {
    server->stirs++;
    bzs_workers_wake(server);
}

static void tell(void *user, bool is_progress_only) {
    struct bzs_server *server = user;
    server->advances++;
    bzs_cluster_tell(server->cluster, is_progress_only);
    if (is_progress_only)
        bzs_workers_wake_holders(server);
    else
        bzs_membership_stir(server);
}

static void take_note(void *user, const char *from, enum bzs_note_kind kind, struct bzs_slice note) {
    struct bzs_server *server = user;
    (void)from;
    if (kind == BZS_NOTE_PUBLISH)
        bzs_bulletins_take_note(server, note);
    else if (kind == BZS_NOTE_SLOTS)
        bzs_cluster_take_note(server->cluster, note);
}

static void give_up(void *user) {
    struct bzs_server *server = user;
    server->group_status = BLITZDB_IO;
    server->stopping = true;
    bzs_workers_wake(server);
}

static void stir_for_slots(void *user, bool has_lost_slots) {
    if (has_lost_slots)
        bzs_events_flushed(user);
    bzs_membership_stir(user);
}

static bool call_roll(void *user, bool begins) {
    struct bzs_server *server = user;
    unsigned calls = 0;
    for (unsigned i = 0; i < server->worker_count; i++) {
        if (begins)
            bzs_worker_call(server->workers[i], BZS_CALL_ROLL);
        calls |= server->workers[i]->calls;
    }
    return (calls & BZS_CALL_ROLL) == 0;
}

static void renew_functions(void *user) {
    struct bzs_server *server = user;
    server->functions_version++;
    server->functions_counted = 0;
}

static bool start_threads(struct bzs_server *server, const struct bzs_group_place *place,
                          blitzdb_error *error) {
    server->cluster = bzs_cluster_create(&(struct bzs_cluster_place){.config = server->config,
                                                                     .messages = server->messages,
                                                                     .standing = server->standing,
                                                                     .db = server->loader.db,
                                                                     .stir = stir_for_slots,
                                                                     .call_roll = call_roll,
                                                                     .renew_functions = renew_functions,
                                                                     .user = server});
    if (server->cluster != NULL) {
        server->group = bzs_group_start(place, server->loader.db, error);
        if (server->group == NULL)
            return false;
        if (bzs_cluster_start(server->cluster, server->group))
            return true;
    }
    error->status = BLITZDB_NO_MEMORY;
    snprintf(error->text, sizeof(error->text), "%s", blitzdb_status_text(error->status));
    return false;
}

bool bzs_membership_start(struct bzs_server *server) {
    const struct bzs_group_place place = {.config = server->config,
                                          .messages = server->messages,
                                          .tls = &server->tls,
                                          .standing = server->standing,
                                          .tell = tell,
                                          .take_note = take_note,
                                          .give_up = give_up,
                                          .user = server};
    blitzdb_error *error = &server->loader.error;
    server->stirs++; /* the workers take the first reign */
    bzs_opener_join(&server->loader);
    if (server->loader.db == NULL)
        return false;
    if (start_threads(server, &place, error))
        return true;
    bzs_say(server->messages, BZS_WARNING, "it cannot be a member of its group: %s", error->text);
    server->group_status = error->status;
    return false;
}

void bzs_membership_yield(struct bzs_server *server) {
    if (!bzs_server_leads(server))
        return;
    const char *failure = bzs_group_order(server->group, BZS_ORDER_HAND_OVER, "");
    if (failure != NULL)
        bzs_say(server->messages, BZS_NOTICE, "stopping without a successor: %s", failure);
}

void bzs_membership_stop(struct bzs_server *server) {
    bzs_group_stop(server->group);
    server->group = NULL;
}

void bzs_membership_view_others(const struct bzs_server *server, struct bzs_group_view *view_out) {
    unsigned count = 0;
    *view_out = (struct bzs_group_view){0};
    if (server->standing != NULL)
        bzs_standing_view(server->standing, view_out);
    for (unsigned i = 0; i < view_out->count; i++)
        if (view_out->fellows[i].id != view_out->id &&
            view_out->fellows[i].silent_ms < server->config->group.election_ms)
            view_out->fellows[count++] = view_out->fellows[i];
    view_out->count = count;
}

bool bzs_membership_leader(const struct bzs_group_view *view, struct bzs_member_address *address_out) {
    for (unsigned i = 0; i < view->count; i++)
        if (view->fellows[i].id == view->leader_id)
            return bzs_member_address_parse(view->fellows[i].address, address_out);
    return false;
}

/** A member persists its data in the Raft log and in Raft snapshots, which the library does not know. */
static void describe_member(struct bzs_standing *standing, blitzdb_stats_info *stats) {
    struct bzs_group_view view;
    bzs_standing_view(standing, &view);
    stats->snapshots = view.images;
    stats->snapshot_running = view.is_saving;
    stats->changes_since_snapshot = stats->writes > view.image_writes ? stats->writes - view.image_writes : 0;
    stats->last_snapshot_ms = view.image_unix_ms;
    stats->last_snapshot_bytes = view.image_bytes;
    stats->last_snapshot_status = view.has_failed_to_save ? BLITZDB_IO : BLITZDB_OK;
    stats->log_enabled = 1;
    stats->log_bytes = view.journal_bytes;
    stats->log_status = view.lacks_space ? BLITZDB_NO_SPACE : BLITZDB_OK;
}

blitzdb_status bzs_membership_stats(struct bzs_server *server, blitzdb *db,
                                    struct bzs_save_status *status_out) {
    blitzdb_stats_info *stats = &status_out->stats;
    blitzdb_status status = bzs_keeper_status(&server->keeper, db, status_out);
    if (server->standing != NULL)
        describe_member(server->standing, stats);
    if (stats->log_enabled) { /* Every snapshot replaces the log, which is the purpose of a rewrite. */
        status_out->rewrite_in_progress = stats->snapshot_running;
        status_out->rewrites = stats->snapshots;
        if (status_out->consecutive_failures == 0)
            status_out->consecutive_failures = bzs_last_save_failed(stats);
    }
    return status;
}
