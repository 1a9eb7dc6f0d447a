#include "sharding/router.h"

#include <assert.h>
#include <stdio.h>

#include "catalog/key_search.h"
#include "sharding/cluster_state.h"
#include "sharding/directory.h"

static bool has_current_map(const struct bzs_cluster *cluster) {
    return cluster->role_epoch == cluster->host.raft_status->role_epoch;
}

static bool accesses_data(const struct bzs_command *command) {
    return (command->flags & (BZS_WRITE | BZS_READONLY)) != 0 ||
           (command->traits & (BZS_RUNS_SCRIPT | BZS_RUNS_QUEUE)) != 0;
}

static bool is_fenced(const struct bzs_cluster *cluster, int slot) {
    return slot >= cluster->fenced_first && slot <= cluster->fenced_last;
}

static enum bzs_router_verdict refuse(struct bzs_router_call *call, const char *error) {
    snprintf(call->error, BZS_ROUTER_ERROR_SIZE, "%s", error);
    return BZS_ROUTER_REFUSED;
}

/**
 * Redirects a command to the owner of its slot. Just after a start, the owner's endpoint may not be known
 * yet. If `may_wait` is true, the command then waits for the owner's announcement.
 */
static enum bzs_router_verdict redirect(struct bzs_cluster *cluster, struct bzs_router_call *call,
                                        bool may_wait) {
    char address[BZS_MEMBER_ADDRESS_SIZE];
    struct bzs_endpoint owner;
    pthread_mutex_lock(&cluster->mutex);
    const struct bzs_slot_map *map = cluster->map;
    memcpy(address, map->shards[map->owners[call->slot]].members[0].address, sizeof(address));
    pthread_mutex_unlock(&cluster->mutex);
    if (may_wait && bzs_directory_awaits(cluster->host.directory, address))
        return BZS_ROUTER_WAIT;
    bzs_directory_endpoint(cluster->host.directory, address, call->speaks_tls, &owner);
    snprintf(call->error, BZS_ROUTER_ERROR_SIZE, "MOVED %d %s:%hu", call->slot, owner.preferred,
             (uint16_t)owner.port);
    return BZS_ROUTER_REFUSED;
}

static enum bzs_router_verdict wait_unless(bool is_down, struct bzs_router_call *call) {
    return is_down ? refuse(call, "CLUSTERDOWN The cluster is down") : BZS_ROUTER_WAIT;
}

/** The keys of a command. */
struct keys {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count;
};

/**
 * Finds the arguments by which a command is routed. A shard channel is routed like a key of the same name.
 */
static void find_keys(const struct bzs_router_call *call, struct keys *keys) {
    const struct bzs_key_spec *first = &call->command->keys[0];
    keys->count = bzs_keys_find(call->command, call->argv, call->argc, keys->ranges);
    if ((first->flags & BZS_NOT_KEY) != 0 && call->argc > 1)
        keys->ranges[keys->count++] =
            (struct bzs_key_range){1, first->last < 0 ? call->argc - 1 : 1, 1, first->flags};
}

static bool share_a_slot(struct bzs_router_call *call, const struct keys *keys) {
    for (const struct bzs_key_range *range = keys->ranges; range < keys->ranges + keys->count; range++)
        for (size_t key = range->first; key <= range->last; key += range->step) {
            int slot = bzs_slot_of(call->argv[key]);
            if (call->slot != BZS_NO_SLOT && call->slot != slot)
                return false;
            call->slot = slot;
        }
    return true;
}

static void mark_dirty(struct bzs_cluster *cluster, const struct bzs_router_call *call,
                       const struct keys *keys) {
    pthread_mutex_lock(&cluster->mutex);
    for (const struct bzs_key_range *range = keys->ranges; range < keys->ranges + keys->count; range++)
        for (size_t key = range->first; key <= range->last; key += range->step)
            bzs_key_set_add(&cluster->dirty_keys, call->argv[key]);
    pthread_mutex_unlock(&cluster->mutex);
}

/**
 * Routes a write without key arguments. No list of keys describes its effect, so it makes a running migration
 * start again. FUNCTION, FLUSHDB, FLUSHALL and SWAPDB do so only when their handlers report a change. A
 * search command never does so in a cluster, where the variants that delete keys are refused.
 */
static enum bzs_router_verdict route_keyless_write(struct bzs_cluster *cluster,
                                                   struct bzs_router_call *call) {
    if (cluster->fence >= BZS_FENCE_PAUSE_KEYLESS || cluster->import_state != BZS_SLOT_OWN)
        return wait_unless(cluster->import_state == BZS_SLOT_IN_DOUBT, call);
    bool changes_only_indexes = call->command->family == BZS_FAMILY_SEARCH && cluster->is_sharded;
    bool reports_changes =
        call->command->family == BZS_FAMILY_SCRIPTING || (call->command->categories & BZS_AT_KEYSPACE) != 0;
    if (!reports_changes && !changes_only_indexes)
        cluster->saw_keyless_write = true;
    return BZS_ROUTER_ADMITTED;
}

/**
 * Routes a command by the slot of its keys. It reads the fence before the slot's state, because the fence is
 * cleared after the new map is installed.
 */
static enum bzs_router_verdict route(struct bzs_cluster *cluster, struct bzs_router_call *call,
                                     int pausing_fence) {
    struct keys keys;
    bool writes = (call->command->flags & BZS_WRITE) != 0;
    find_keys(call, &keys);
    if (keys.count == 0)
        return writes && !bzs_keys_are_declared(call->command) ? route_keyless_write(cluster, call)
                                                               : BZS_ROUTER_ADMITTED;
    if (!share_a_slot(call, &keys))
        return refuse(call, "CROSSSLOT Keys in request don't hash to the same slot");
    if (call->keyspace != 0)
        return refuse(call, "ERR only database 0 can be used in cluster mode");
    int fence = cluster->fence;
    if (fence != BZS_FENCE_NONE && !is_fenced(cluster, call->slot))
        fence = BZS_FENCE_NONE;
    if (fence != BZS_FENCE_NONE && fence < BZS_FENCE_PAUSE_SLOTS && cluster->is_slot_paused[call->slot] &&
        (call->command->flags & BZS_READONLY) == 0)
        fence = BZS_FENCE_PAUSE_SLOTS;
    int state = cluster->slot_states[call->slot];
    if (state == BZS_SLOT_FOREIGN)
        return redirect(cluster, call, pausing_fence == BZS_FENCE_PAUSE_SLOTS);
    if (state != BZS_SLOT_OWN || fence >= pausing_fence)
        return wait_unless(state == BZS_SLOT_IN_DOUBT, call);
    if (fence != BZS_FENCE_NONE && writes)
        mark_dirty(cluster, call, &keys);
    return BZS_ROUTER_ADMITTED;
}

enum bzs_router_verdict bzs_router_admit(struct bzs_cluster *cluster, struct bzs_router_call *call) {
    if (!has_current_map(cluster))
        bzs_cluster_refresh(cluster);
    if (!has_current_map(cluster))
        return accesses_data(call->command) ? wait_unless(cluster->role_epoch == 0, call)
                                            : BZS_ROUTER_ADMITTED;
    if (cluster->fence == BZS_FENCE_NONE && !cluster->is_sharded)
        return BZS_ROUTER_ADMITTED;
    if ((call->command->traits & BZS_RUNS_SCRIPT) != 0 && cluster->fence >= BZS_FENCE_PAUSE_SLOTS)
        return BZS_ROUTER_WAIT;
    return route(cluster, call, BZS_FENCE_PAUSE_SLOTS);
}

bool bzs_router_admit_nested(struct bzs_cluster *cluster, struct bzs_router_call *call) {
    enum bzs_router_verdict verdict = route(cluster, call, BZS_FENCE_PAUSE_BLOCKED);
    if (verdict == BZS_ROUTER_WAIT)
        verdict = refuse(call, "TRYAGAIN Slots are changing their owner");
    return verdict == BZS_ROUTER_ADMITTED;
}

uint64_t bzs_router_loss_count(struct bzs_cluster *cluster) {
    bzs_cluster_refresh(cluster);
    return cluster->role_epoch != 0 ? cluster->loss_count : UINT64_MAX;
}

uint64_t bzs_router_take_ticket(struct bzs_cluster *cluster, const struct bzs_command *command) {
    if (cluster == NULL || !accesses_data(command))
        return 0;
    pthread_mutex_lock(&cluster->mutex);
    uint64_t ticket = cluster->ticket;
    cluster->new_tickets++;
    pthread_mutex_unlock(&cluster->mutex);
    return ticket;
}

void bzs_router_return_ticket(struct bzs_cluster *cluster, uint64_t ticket) {
    if (ticket == 0)
        return;
    pthread_mutex_lock(&cluster->mutex);
    assert((ticket == cluster->ticket ? cluster->new_tickets : cluster->old_tickets) > 0);
    if (ticket == cluster->ticket)
        cluster->new_tickets--;
    else
        cluster->old_tickets--;
    pthread_mutex_unlock(&cluster->mutex);
}

bool bzs_router_is_sharded(const struct bzs_cluster *cluster) {
    return cluster != NULL && cluster->is_sharded;
}

bool bzs_router_is_foreign_key(const struct bzs_cluster *cluster, struct bzs_slice key) {
    return bzs_router_is_sharded(cluster) && cluster->slot_states[bzs_slot_of(key)] != BZS_SLOT_OWN;
}

void bzs_router_note_keyless_write(struct bzs_cluster *cluster) {
    if (cluster != NULL)
        cluster->saw_keyless_write = true;
}

void bzs_router_key_evicted(struct bzs_cluster *cluster, struct bzs_slice key) {
    if (cluster != NULL && bzs_router_is_foreign_key(cluster, key))
        cluster->evicted_imported_key = true;
    if (cluster == NULL || cluster->fence == BZS_FENCE_NONE || !is_fenced(cluster, bzs_slot_of(key)))
        return;
    pthread_mutex_lock(&cluster->mutex);
    bzs_key_set_add(&cluster->dirty_keys, key);
    pthread_mutex_unlock(&cluster->mutex);
}
