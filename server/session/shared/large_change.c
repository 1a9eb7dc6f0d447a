#include "session/shared/large_change.h"

#include <assert.h>

#include "raft/group/group.h"

static _Thread_local struct bzs_large_change *running;

void bzs_large_change_begin(struct bzs_large_change *change) {
    assert(running == NULL);
    running = change;
}

void bzs_large_change_end(struct bzs_large_change *change) {
    assert(running == change);
    running = NULL;
    if (change->claim.is_command)
        bzs_offloaded_scripts_remove(change->server, &change->claim);
}

static bool claim_keys(struct bzs_large_change *change) {
    if (change->key_count > 0 && !change->claim.is_command) {
        change->claim.is_command = true;
        bzs_offloaded_scripts_add(change->server, &change->claim);
        bzs_offloaded_scripts_note_keys(change->server, &change->claim, change->keys, change->key_count);
        bzs_offloaded_scripts_claim(change->server, &change->claim, BZS_CLAIM_KEYS);
    }
    return change->claim.is_command;
}

int bzs_large_change_answer(void *user, uint32_t event) {
    (void)user;
    if (running == NULL || running->server->stopping)
        return false;
    if (event == BLITZDB_LARGE_CHANGE_CONFLICT)
        return claim_keys(running);
    bzs_group_propose(running->server->group, 0);
    return (int)running->server->raft_status->window_bytes;
}
