#include "sharding/leader.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"

enum { POLL_MS = 1 }; /* The interval for polling conditions that do not wake the cluster thread. */

struct bzs_leader *bzs_leader_create(struct bzs_cluster *cluster) {
    uint64_t role_epoch = cluster->host.raft_status->role_epoch;
    struct bzs_group_view view;
    bzs_raft_status_view(cluster->host.raft_status, &view);
    if (cluster->host.raft_status->role != BZS_ROLE_LEADER || cluster->role_epoch != role_epoch ||
        view.leader_id != view.id)
        return NULL;
    struct bzs_leader *leader = calloc(1, sizeof(*leader));
    if (leader == NULL)
        return NULL;
    leader->cluster = cluster;
    leader->role_epoch = role_epoch;
    bzs_leader_revert_map(leader);
    return leader;
}

bool bzs_leader_is_current(struct bzs_leader *leader) {
    const struct bzs_cluster *cluster = leader->cluster;
    return (cluster->host.raft_status->role_epoch == leader->role_epoch && !cluster->is_stopping) ||
           bzs_leader_fail(leader, "the leader has changed, so the outcome is unknown");
}

bool bzs_leader_fail(struct bzs_leader *leader, const char *error) {
    snprintf(leader->error, sizeof(leader->error), "%s", error);
    leader->is_permanent = false;
    return false;
}

bool bzs_leader_refuse(struct bzs_leader *leader, const char *error) {
    (void)bzs_leader_fail(leader, error);
    leader->is_permanent = true;
    return false;
}

bool bzs_leader_check(struct bzs_leader *leader, blitzdb_status status) {
    if (status == BLITZDB_FORMAT_LIMIT)
        return bzs_leader_refuse(leader, BZS_JSON_NEEDS_UPGRADE);
    return status == BLITZDB_OK || bzs_leader_refuse(leader, blitzdb_status_text(status));
}

int64_t bzs_leader_timeout_ms(const struct bzs_leader *leader) {
    const struct bzs_cluster *cluster = leader->cluster;
    return cluster->election_ms *
           (cluster->fence >= BZS_FENCE_PAUSE_KEYLESS ? BZS_PAUSED_WAIT_TIMEOUTS : BZS_NORMAL_WAIT_TIMEOUTS);
}

/* ---- Writing ---- */

/**
 * Waits for the role epoch to end, and returns false. It is called after a change has become visible but
 * could not be logged. Such a change can be neither replicated nor undone, and disappears only when the
 * member reloads its data.
 */
static bool wait_for_step_down(struct bzs_leader *leader) {
    while (bzs_leader_is_current(leader))
        bzs_cluster_sleep(leader->cluster, leader->cluster->election_ms);
    return false;
}

bool bzs_leader_write(struct bzs_leader *leader, const struct bzs_slice *key,
                      blitzdb_status (*change)(blitzdb *db, void *user), void *user) {
    struct bzs_cluster *cluster = leader->cluster;
    blitzdb_key name = key != NULL ? (blitzdb_key){key->data, key->size, 0} : (blitzdb_key){NULL, 0, 0};
    const blitzdb_section_options options = {sizeof(options), &name, key != NULL,
                                             .kind = BLITZDB_SECTION_WRITES, .whole = key == NULL};
    blitzdb_section *section;
    blitzdb *db;
    while (cluster->host.raft_status->role == BZS_ROLE_TRANSFERRING && bzs_leader_is_current(leader))
        bzs_cluster_sleep(cluster, POLL_MS);
    if (!bzs_leader_check(leader, blitzdb_section_begin(cluster->host.db, &options, &section)))
        return false;
    bool is_done = bzs_leader_is_current(leader) &&
                   bzs_leader_check(leader, blitzdb_section_handle(section, 0, &db)) &&
                   bzs_leader_check(leader, change(db, user));
    return blitzdb_section_end(section, BLITZDB_DURABILITY_NONE) == BLITZDB_OK ? is_done
                                                                               : wait_for_step_down(leader);
}

static blitzdb_status delete_key(blitzdb *db, void *user) {
    const struct bzs_slice *key = user;
    blitzdb_status status = blitzdb_del(db, key->data, key->size);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

bool bzs_leader_delete(struct bzs_leader *leader, struct bzs_slice key) {
    return bzs_leader_write(leader, &key, delete_key, &key);
}

bool bzs_leader_await_commit(struct bzs_leader *leader, uint64_t slack_bytes) {
    struct bzs_cluster *cluster = leader->cluster;
    const uint64_t end = blitzdb_log_position(cluster->host.db);
    const uint64_t position = end > slack_bytes ? end - slack_bytes : 0;
    cluster->awaits_commit = true;
    bzs_group_propose(cluster->group, 0);
    while (bzs_leader_is_current(leader) &&
           bzs_raft_status_progress(cluster->host.raft_status, leader->role_epoch, 0).committed < position)
        bzs_cluster_sleep(cluster, cluster->election_ms);
    cluster->awaits_commit = false;
    bzs_cluster_wake(cluster); /* The sleeps above may have consumed a wakeup that had another reason. */
    return bzs_leader_is_current(leader);
}

/* ---- The slot map ---- */

uint64_t bzs_leader_next_serial(struct bzs_leader *leader) {
    uint64_t now_ms = (uint64_t)bzs_clock_ms(CLOCK_REALTIME);
    leader->map.serial = now_ms > leader->map.serial ? now_ms : leader->map.serial + 1;
    return leader->map.serial;
}

bool bzs_leader_update_members(struct bzs_leader *leader) {
    struct bzs_group_view view;
    bzs_raft_status_view(leader->cluster->host.raft_status, &view);
    view.leader_id = view.id;
    if (!bzs_slot_map_update_members(&leader->map, &view, leader->cluster->election_ms))
        return false;
    leader->map.shards[BZS_OWN_SHARD].members_version = bzs_leader_next_serial(leader);
    return true;
}

void bzs_leader_bootstrap(struct bzs_leader *leader) {
    struct bzs_slot_map *map = &leader->map;
    (void)bzs_leader_update_members(leader);
    map->cluster_id = map->shards[BZS_OWN_SHARD].name;
    bzs_slot_map_assign(map, (struct bzs_slot_range){0, BZS_SLOTS - 1}, BZS_OWN_SHARD);
}

void bzs_leader_revert_map(struct bzs_leader *leader) {
    pthread_mutex_lock(&leader->cluster->mutex);
    bzs_slot_map_copy(&leader->map, leader->cluster->map);
    pthread_mutex_unlock(&leader->cluster->mutex);
}

static blitzdb_status store_map(blitzdb *db, void *user) {
    const struct bzs_rdb_payload *bytes = user;
    return bytes->data != NULL ? blitzdb_attachment_set(db, BZS_SLOT_MAP_ATTACHMENT, bytes->data, bytes->size)
                               : BLITZDB_NO_MEMORY;
}

/**
 * Installs a slot map after its commit. The map is committed and cannot be undone, so this function retries
 * until it gets the memory.
 */
static bool install_committed_map(struct bzs_leader *leader, struct bzs_slice stored) {
    struct bzs_cluster *cluster = leader->cluster;
    bool has_lost = leader->map.loss_count != cluster->loss_count;
    while (!bzs_cluster_install_map(cluster, leader->role_epoch, stored) && bzs_leader_is_current(leader))
        bzs_cluster_sleep(cluster, POLL_MS);
    if (has_lost)
        leader->orphan_cursor = 0;
    leader->gossip_due_ms = 0;
    cluster->host.on_routing_changed(cluster->host.user, has_lost);
    return bzs_leader_is_current(leader);
}

bool bzs_leader_commit_map(struct bzs_leader *leader) {
    (void)bzs_leader_next_serial(leader);
    struct bzs_rdb_payload bytes =
        bzs_cluster_message_encode(&(struct bzs_cluster_message){.kind = BZS_MESSAGE_GOSSIP}, &leader->map);
    bool is_saved = bzs_leader_write(leader, NULL, store_map, &bytes) && bzs_leader_await_commit(leader, 0) &&
                    install_committed_map(leader, (struct bzs_slice){bytes.data, bytes.size});
    free(bytes.data);
    if (!is_saved)
        bzs_leader_revert_map(leader);
    return is_saved;
}

/* ---- The fence ---- */

static bool have_workers_passed(struct bzs_cluster *cluster, bool begins) {
    return cluster->host.worker_barrier(cluster->host.user, begins);
}

static bool are_tickets_returned(struct bzs_cluster *cluster, bool begins) {
    pthread_mutex_lock(&cluster->mutex);
    if (begins) {
        cluster->ticket++;
        cluster->old_tickets += cluster->new_tickets;
        cluster->new_tickets = 0;
    }
    bool are_back = cluster->old_tickets == 0;
    pthread_mutex_unlock(&cluster->mutex);
    return are_back;
}

static bool await(struct bzs_leader *leader, bool (*is_over)(struct bzs_cluster *cluster, bool begins)) {
    int64_t until_ms = bzs_clock_ms(CLOCK_MONOTONIC) + bzs_leader_timeout_ms(leader);
    for (bool begins = true; bzs_leader_is_current(leader) && !is_over(leader->cluster, begins);
         begins = false) {
        if (bzs_clock_ms(CLOCK_MONOTONIC) > until_ms)
            return bzs_leader_fail(leader, "a command or a script has run for too long");
        bzs_cluster_sleep(leader->cluster, POLL_MS);
    }
    return bzs_leader_is_current(leader);
}

bool bzs_leader_set_fence(struct bzs_leader *leader, enum bzs_fence fence, struct bzs_slot_range slots) {
    struct bzs_cluster *cluster = leader->cluster;
    assert(slots.first >= 0 && slots.first <= slots.last && slots.last < BZS_SLOTS);
    cluster->fenced_first = slots.first;
    cluster->fenced_last = slots.last;
    cluster->fence = (int)fence;
    return await(leader, have_workers_passed) && await(leader, are_tickets_returned);
}

bool bzs_leader_check_keyless_writes(struct bzs_leader *leader) {
    return !leader->cluster->saw_keyless_write ||
           bzs_leader_fail(leader, "a flush or a change of the functions interrupted the migration");
}

void bzs_leader_clear_fence(struct bzs_leader *leader) {
    struct bzs_cluster *cluster = leader->cluster;
    /*
     * The fence stays during a shutdown, because this member still leads and a new map may be about to
     * commit.
     */
    if (cluster->is_stopping)
        return;
    cluster->fence = BZS_FENCE_NONE;
    for (int slot = cluster->fenced_first; slot <= cluster->fenced_last; slot++)
        atomic_store_explicit(&cluster->is_slot_paused[slot], false, memory_order_relaxed);
    cluster->host.on_routing_changed(cluster->host.user, false);
    struct bzs_key_set dirty_keys = bzs_cluster_take_dirty_keys(cluster);
    bzs_key_set_clear(&dirty_keys);
}

/* ---- The keys ---- */

bool bzs_leader_is_empty(struct bzs_leader *leader, unsigned first_keyspace) {
    for (unsigned keyspace = first_keyspace; keyspace < blitzdb_keyspace_count(leader->cluster->host.db);
         keyspace++) {
        blitzdb *db;
        uint64_t count;
        if (blitzdb_keyspace(leader->cluster->host.db, keyspace, &db) != BLITZDB_OK ||
            blitzdb_count(db, &count, NULL) != BLITZDB_OK || count > 0)
            return false;
    }
    return true;
}

bool bzs_leader_delete_orphans(struct bzs_leader *leader) {
    /* During an import, the imported keys would be deleted as orphans. */
    assert(leader->map.migration.stage < BZS_MIGRATION_IMPORTING);
    struct bzs_key_set orphans = {.secret = &leader->cluster->secret};
    struct bzs_slot_scan scan = {leader->cluster->host.db, bzs_slot_map_is_foreign, &leader->map,
                                 leader->orphan_cursor};
    bool is_ok = bzs_leader_check(leader, bzs_key_set_scan(&orphans, &scan));
    for (const struct bzs_key_name *key = orphans.first; key != NULL && is_ok; key = key->next)
        is_ok = bzs_leader_delete(leader, (struct bzs_slice){key->data, key->size});
    bzs_key_set_clear(&orphans);
    bzs_group_propose(leader->cluster->group, 0);
    if (!is_ok)
        return false;
    leader->orphan_cursor = scan.cursor;
    leader->map.has_orphans = scan.cursor != 0;
    return leader->map.has_orphans || bzs_leader_commit_map(leader);
}
