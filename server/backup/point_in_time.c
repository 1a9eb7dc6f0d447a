#include "backup/point_in_time.h"

#include <stdlib.h>

#include <blitzdb/alias.h>

#include "protocol/dump/index_list.h"
#include "protocol/rdb/libraries.h"
#include "raft/group/group.h"
#include "sharding/cluster_state.h"

enum { POLL_MS = 10, WAIT_TIMEOUTS = 3 };

static const char no_memory[] = "OOM there is not enough memory to begin a backup";
static const char not_current[] = "TRYAGAIN this member is cut off from its leader or is still catching up; "
                                  "take the backup from another member";
static const char not_committed[] = "TRYAGAIN this member lost its leadership or its quorum before the data "
                                    "was committed; take the backup from the new leader";

static blitzdb_status open_view(struct bzs_point_in_time *point, const struct bzs_server *server) {
    blitzdb_read_view_options options = BLITZDB_READ_VIEW_OPTIONS_INIT;
    options.flags = BLITZDB_READ_VIEW_ONE_PASS;
    options.memory_limit = (uint64_t)server->config->backup_memory_max;
    return blitzdb_read_view_open(server->db, &options, &point->view);
}

static blitzdb_read_view_info describe(blitzdb_read_view *view) {
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    blitzdb_status status = blitzdb_read_view_describe(view, &info);
    (void)status; /* If the view has failed, the scan reports that later. */
    return info;
}

/** Waits briefly for a change of the Raft status. Returns false at the deadline or during a shutdown. */
static bool keep_waiting(struct bzs_server *server, int64_t until_ms) {
    if (server->stopping || bzs_clock_ms(BZS_LEASE_CLOCK) >= until_ms)
        return false;
    server->backups.awaiting_raft++;
    bzs_backups_wait(&server->backups, POLL_MS);
    server->backups.awaiting_raft--;
    return true;
}

/** Returns true if the member's data has every write that was acknowledged before `since_ms`. */
static bool is_current(struct bzs_raft_status *raft_status, uint64_t role_epoch, int64_t since_ms) {
    struct bzs_group_view group;
    int role = raft_status->role;
    bzs_raft_status_view(raft_status, &group);
    return (role >= BZS_ROLE_LEADER || (role == BZS_ROLE_FOLLOWER && group.current_ms > since_ms)) &&
           bzs_raft_status_is_fresh(raft_status, role_epoch, bzs_clock_ms(BZS_LEASE_CLOCK));
}

static bool await_commit(struct bzs_server *server, uint64_t role_epoch, uint64_t position,
                         int64_t until_ms) {
    bzs_group_propose(server->group, 0);
    struct bzs_commit_progress progress;
    do
        progress = bzs_raft_status_progress(server->raft_status, role_epoch, 0);
    while (progress.committed < position && !progress.is_over && keep_waiting(server, until_ms));
    return progress.committed >= position;
}

static const char *open_on_member(struct bzs_point_in_time *point, struct bzs_server *server) {
    const struct bzs_group_settings *group = &server->config->group;
    const int64_t since_ms = bzs_clock_ms(BZS_LEASE_CLOCK);
    const int64_t wait_ms = group->lag_max_ms + WAIT_TIMEOUTS * group->election_ms;
    do {
        uint64_t role_epoch = server->raft_status->role_epoch;
        bool leads = bzs_server_leads(server);
        if (!is_current(server->raft_status, role_epoch, since_ms))
            continue;
        blitzdb_status status = open_view(point, server);
        if (status != BLITZDB_OK && status != BLITZDB_BUSY)
            return no_memory;
        if (status == BLITZDB_OK && leads == bzs_server_leads(server) &&
            is_current(server->raft_status, role_epoch, since_ms)) {
            int64_t until_ms = bzs_clock_ms(BZS_LEASE_CLOCK) + server->config->backup_timeout_s * 1000;
            bool is_committed =
                !leads || await_commit(server, role_epoch, describe(point->view).log_position, until_ms);
            return is_committed ? NULL : not_committed;
        }
        blitzdb_read_view_close(point->view);
        point->view = NULL;
    } while (keep_waiting(server, since_ms + wait_ms));
    return not_current;
}

/** Takes the owned slots from a stored slot map. Returns false if it could not be decoded. */
static bool take_slots(struct bzs_point_in_time *point, struct bzs_slice stored) {
    struct bzs_cluster_message message;
    struct bzs_slot_map *map = calloc(1, sizeof(*map));
    bool is_decoded = map != NULL && bzs_cluster_message_decode(stored, &message, map);
    for (unsigned slot = 0; is_decoded && slot < BZS_SLOTS; slot++) {
        if (map->owners[slot] == BZS_OWN_SHARD)
            continue;
        point->contents.slots[slot / 8] &= (uint8_t) ~(1U << slot % 8);
        point->owns_all_slots = false;
    }
    free(map);
    return is_decoded;
}

/**
 * Takes only the functions and the slot map from the attachments, because other attachments hold secrets such
 * as the password hashes of users.
 */
static int take_attachment(void *user, const blitzdb_read_view_entry *entry) {
    struct bzs_point_in_time *point = user;
    const struct bzs_slice name = {entry->key, entry->key_size}, value = {entry->value, entry->value_size};
    if (bzs_slice_equals(name, bzs_slice_of(BZS_LIBRARIES_ATTACHMENT)))
        bzs_reply_raw(&point->functions, value.data, value.size);
    return bzs_slice_equals(name, bzs_slice_of(BZS_SLOT_MAP_ATTACHMENT)) && !take_slots(point, value);
}

static void take_index(void *list, unsigned keyspace, const blitzdb_index *index) {
    bzs_index_list_add(list, keyspace, index);
}

static const char *read_contents(struct bzs_point_in_time *point, const struct bzs_server *server) {
    struct bzs_backup_contents *contents = &point->contents;
    const blitzdb_read_view_info info = describe(point->view);
    memset(contents->slots, UINT8_MAX, sizeof(contents->slots));
    point->owns_all_slots = true;
    if (blitzdb_read_view_attachments(point->view, take_attachment, point) != BLITZDB_OK ||
        blitzdb_read_view_indexes(point->view, take_index, &point->indexes) != BLITZDB_OK ||
        blitzdb_read_view_aliases(point->view, bzs_index_list_add_alias, &point->indexes) != BLITZDB_OK ||
        point->functions.failed || point->indexes.failed)
        return no_memory;
    /* A single server serves all keys, even if its directory still has a slot map from a cluster. */
    if (server->raft_status == NULL) {
        memset(contents->slots, UINT8_MAX, sizeof(contents->slots));
        point->owns_all_slots = true;
    }
    contents->time_ms = info.opened_at_ms;
    contents->key_count = info.keys;
    contents->functions = (struct bzs_slice){point->functions.data, point->functions.size};
    contents->indexes = (struct bzs_slice){point->indexes.data, point->indexes.size};
    return NULL;
}

const char *bzs_point_in_time_open(struct bzs_point_in_time *point, struct bzs_server *server) {
    const char *error = NULL;
    if (server->raft_status != NULL)
        error = open_on_member(point, server);
    else if (open_view(point, server) != BLITZDB_OK)
        error = no_memory;
    return error != NULL ? error : read_contents(point, server);
}

void bzs_point_in_time_close(struct bzs_point_in_time *point) {
    blitzdb_read_view_close(point->view);
    bzs_reply_deinit(&point->functions);
    bzs_reply_deinit(&point->indexes);
    *point = (struct bzs_point_in_time){.view = NULL};
}
