#include "sharding/gate.h"

#include <stdio.h>

#include "catalog/key_search.h"
#include "settings/member_address.h"
#include "sharding/common.h"

static bool is_known(const struct bzs_cluster *cluster) {
    return cluster->role_epoch == cluster->place.raft_status->role_epoch;
}

static bool is_on_data(const struct bzs_command *command) {
    return (command->flags & (BZS_WRITE | BZS_READONLY)) != 0 ||
           (command->traits & (BZS_RUNS_SCRIPT | BZS_RUNS_QUEUE)) != 0;
}

static bool is_guarded(const struct bzs_cluster *cluster, int slot) {
    return slot >= cluster->guarded_first && slot <= cluster->guarded_last;
}

static enum bzs_gate_verdict refuse(struct bzs_passage *passage, const char *error) {
    snprintf(passage->error, BZS_GATE_ERROR_SIZE, "%s", error);
    return BZS_GATE_REFUSED;
}

static enum bzs_gate_verdict redirect(struct bzs_cluster *cluster, struct bzs_passage *passage) {
    struct bzs_member_address leader = {.port = 0};
    pthread_mutex_lock(&cluster->mutex);
    const struct bzs_atlas *atlas = cluster->atlas;
    (void)bzs_member_address_parse(atlas->groups[atlas->owners[passage->slot]].members[0].address, &leader);
    pthread_mutex_unlock(&cluster->mutex);
    snprintf(passage->error, BZS_GATE_ERROR_SIZE, "MOVED %d %s:%d", passage->slot, leader.host, leader.port);
    return BZS_GATE_REFUSED;
}

static enum bzs_gate_verdict wait_unless(bool is_down, struct bzs_passage *passage) {
    return is_down ? refuse(passage, "CLUSTERDOWN The cluster is down") : BZS_GATE_WAIT;
}

/** The keys of a command. */
struct keys {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count;
};

/** Shard channels go where keys of their names would. */
static void find_keys(const struct bzs_passage *passage, struct keys *keys) {
    const struct bzs_key_spec *first = &passage->command->keys[0];
    keys->count = bzs_keys_find(passage->command, passage->argv, passage->argc, keys->ranges);
    if ((first->flags & BZS_NOT_KEY) != 0 && passage->argc > 1)
        keys->ranges[keys->count++] =
            (struct bzs_key_range){1, first->last < 0 ? passage->argc - 1 : 1, 1, first->flags};
}

static bool share_a_slot(struct bzs_passage *passage, const struct keys *keys) {
    for (const struct bzs_key_range *range = keys->ranges; range < keys->ranges + keys->count; range++)
        for (size_t key = range->first; key <= range->last; key += range->step) {
            int slot = bzs_slot_of(passage->argv[key]);
            if (passage->slot != BZS_NO_SLOT && passage->slot != slot)
                return false;
            passage->slot = slot;
        }
    return true;
}

static void note_all(struct bzs_cluster *cluster, const struct bzs_passage *passage,
                     const struct keys *keys) {
    pthread_mutex_lock(&cluster->mutex);
    for (const struct bzs_key_range *range = keys->ranges; range < keys->ranges + keys->count; range++)
        for (size_t key = range->first; key <= range->last; key += range->step)
            bzs_key_set_add(&cluster->noted, passage->argv[key]);
    pthread_mutex_unlock(&cluster->mutex);
}

/** A flush, or a change of the functions: no list of keys tells what it does, so a move begins anew. */
static enum bzs_gate_verdict judge_sweeping(struct bzs_cluster *cluster, struct bzs_passage *passage) {
    if (cluster->guard >= BZS_GUARD_SEALS || cluster->arrived != BZS_SLOT_OWN)
        return wait_unless(cluster->arrived == BZS_SLOT_IN_DOUBT, passage);
    cluster->is_disturbed = true;
    return BZS_GATE_OPEN;
}

/** The guard is read before the tenure: it is lifted after the new atlas is shown. */
static enum bzs_gate_verdict judge(struct bzs_cluster *cluster, struct bzs_passage *passage, int holding) {
    struct keys keys;
    bool writes = (passage->command->flags & BZS_WRITE) != 0;
    find_keys(passage, &keys);
    if (keys.count == 0)
        return writes && !bzs_keys_are_declared(passage->command) ? judge_sweeping(cluster, passage)
                                                                  : BZS_GATE_OPEN;
    if (!share_a_slot(passage, &keys))
        return refuse(passage, "CROSSSLOT Keys in request don't hash to the same slot");
    if (passage->keyspace != 0)
        return refuse(passage, "ERR only database 0 can be used in cluster mode");
    int guard = cluster->guard;
    if (guard != BZS_GUARD_NONE && !is_guarded(cluster, passage->slot))
        guard = BZS_GUARD_NONE;
    int tenure = cluster->tenures[passage->slot];
    if (tenure == BZS_SLOT_FOREIGN)
        return redirect(cluster, passage);
    if (tenure != BZS_SLOT_OWN || guard >= holding)
        return wait_unless(tenure == BZS_SLOT_IN_DOUBT, passage);
    if (guard != BZS_GUARD_NONE && writes)
        note_all(cluster, passage, &keys);
    return BZS_GATE_OPEN;
}

enum bzs_gate_verdict bzs_gate_admit(struct bzs_cluster *cluster, struct bzs_passage *passage) {
    if (!is_known(cluster))
        bzs_cluster_refresh(cluster);
    if (!is_known(cluster))
        return is_on_data(passage->command) ? wait_unless(cluster->role_epoch == 0, passage) : BZS_GATE_OPEN;
    if (cluster->guard == BZS_GUARD_NONE && !cluster->is_split)
        return BZS_GATE_OPEN;
    if ((passage->command->traits & BZS_RUNS_SCRIPT) != 0 && cluster->guard >= BZS_GUARD_HOLDS)
        return BZS_GATE_WAIT;
    return judge(cluster, passage, BZS_GUARD_HOLDS);
}

bool bzs_gate_admit_part(struct bzs_cluster *cluster, struct bzs_passage *passage) {
    enum bzs_gate_verdict verdict = judge(cluster, passage, BZS_GUARD_CLOSES);
    if (verdict == BZS_GATE_WAIT)
        verdict = refuse(passage, "TRYAGAIN Slots are changing their owner");
    return verdict == BZS_GATE_OPEN;
}

uint64_t bzs_gate_losses(struct bzs_cluster *cluster) {
    bzs_cluster_refresh(cluster);
    return cluster->role_epoch != 0 ? cluster->losses : UINT64_MAX;
}

uint64_t bzs_gate_take_ticket(struct bzs_cluster *cluster, const struct bzs_command *command) {
    if (cluster == NULL || !is_on_data(command))
        return 0;
    pthread_mutex_lock(&cluster->mutex);
    uint64_t ticket = cluster->ticket;
    cluster->new_tickets++;
    pthread_mutex_unlock(&cluster->mutex);
    return ticket;
}

void bzs_gate_return_ticket(struct bzs_cluster *cluster, uint64_t ticket) {
    if (ticket == 0)
        return;
    pthread_mutex_lock(&cluster->mutex);
    if (ticket == cluster->ticket)
        cluster->new_tickets--;
    else
        cluster->old_tickets--;
    pthread_mutex_unlock(&cluster->mutex);
}

bool bzs_gate_is_split(const struct bzs_cluster *cluster) {
    return cluster != NULL && cluster->is_split;
}

bool bzs_gate_hides(const struct bzs_cluster *cluster, struct bzs_slice key) {
    return bzs_gate_is_split(cluster) && cluster->tenures[bzs_slot_of(key)] != BZS_SLOT_OWN;
}

void bzs_gate_note(struct bzs_cluster *cluster, struct bzs_slice key) {
    if (cluster != NULL && bzs_gate_hides(cluster, key))
        cluster->is_crowded = true;
    if (cluster == NULL || cluster->guard == BZS_GUARD_NONE || !is_guarded(cluster, bzs_slot_of(key)))
        return;
    pthread_mutex_lock(&cluster->mutex);
    bzs_key_set_add(&cluster->noted, key);
    pthread_mutex_unlock(&cluster->mutex);
}
