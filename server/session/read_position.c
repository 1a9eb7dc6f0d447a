#include "session/read_position.h"

#include <blitzdb/consensus.h>

#include "catalog/key_search.h"
#include "session/session.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

/** Returns true if the read has used no data but the keys that its declaration names. */
static bool reads_only_declared_keys(const struct bzs_command *command) {
    enum { READS_MORE = BZS_MORE_KEYS | BZS_RUNS_SCRIPT | BZS_RUNS_QUEUE | BZS_SEES_DATA | BZS_ON_INDEX };
    return (command->flags & (BZS_READONLY | BZS_WRITE)) == BZS_READONLY &&
           (command->traits & READS_MORE) == 0 && bzs_keys_are_declared(command);
}

static bool has_uncommitted_changes(const struct bzs_worker *worker) {
    return worker->role_epoch.leads &&
           blitzdb_log_position(worker->server->db) > worker->role_epoch.committed;
}

static void note_key(struct bzs_worker *worker, const void *key, size_t size) {
    uint64_t position = blitzdb_consensus_key_position(worker->server->db, key, size);
    if (position > worker->role_epoch.read_position)
        worker->role_epoch.read_position = position;
}

void bzs_read_position_note_call(const struct bzs_call *call) {
    struct bzs_worker *worker = call->session->worker;
    /* A background command has not read its keys yet. */
    if (worker->role_epoch.whole_log_commands == 0 || !call->session->is_on_data ||
        call->session->background != NULL || !reads_only_declared_keys(call->command))
        return;
    worker->role_epoch.whole_log_commands--;
    if (!has_uncommitted_changes(worker))
        return;
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = bzs_keys_find(call->command, call->argv, call->argc, ranges);
    worker->role_epoch.whole_log_commands += count == 0;
    for (const struct bzs_key_range *range = ranges; range < ranges + count; range++)
        for (size_t key = range->first; key <= range->last; key += range->step)
            note_key(worker, call->argv[key].data, call->argv[key].size);
}

void bzs_read_position_note_keys(struct bzs_worker *worker, size_t count, const void *const keys[],
                                 const size_t sizes[]) {
    if (worker->role_epoch.whole_log_commands > 0 || !has_uncommitted_changes(worker))
        return;
    for (size_t i = 0; i < count; i++)
        note_key(worker, keys[i], sizes[i]);
}

uint64_t bzs_read_position_take(struct bzs_worker *worker, uint64_t log_end) {
    struct bzs_role_epoch *role_epoch = &worker->role_epoch;
    uint64_t position = role_epoch->whole_log_commands > 0 ? log_end : role_epoch->read_position;
    role_epoch->whole_log_commands = 0;
    role_epoch->read_position = 0;
    return position;
}
