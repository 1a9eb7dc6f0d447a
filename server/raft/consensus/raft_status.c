#include "raft/consensus/raft_status.h"

#include <string.h>

void bzs_raft_status_init(struct bzs_raft_status *raft_status) {
    memset(raft_status, 0, sizeof(*raft_status));
    raft_status->role_epoch = 1;
    pthread_mutex_init(&raft_status->mutex, NULL);
}

void bzs_raft_status_deinit(struct bzs_raft_status *raft_status) {
    pthread_mutex_destroy(&raft_status->mutex);
}

struct bzs_commit_progress bzs_raft_status_progress(struct bzs_raft_status *raft_status, uint64_t role_epoch,
                                                    uint64_t position) {
    const struct bzs_group_view *view = &raft_status->view;
    pthread_mutex_lock(&raft_status->mutex);
    struct bzs_commit_progress progress = {
        .committed = role_epoch == raft_status->leader_epoch ? raft_status->committed : 0,
        .is_over = role_epoch != raft_status->role_epoch};
    for (unsigned i = 0; i < view->count && role_epoch == raft_status->leader_epoch && !progress.is_over;
         i++) {
        progress.replicas += view->peers[i].id != view->id && view->peers[i].position >= position;
        progress.applied += view->peers[i].id != view->id && view->peers[i].applied >= position;
    }
    raft_status->counts_replicas |= progress.applied + 1 < view->count;
    pthread_mutex_unlock(&raft_status->mutex);
    return progress;
}

bool bzs_raft_status_await_applied(struct bzs_raft_status *raft_status, uint64_t position) {
    pthread_mutex_lock(&raft_status->mutex);
    bool is_new = position > raft_status->awaited_position, is_committed = position <= raft_status->committed;
    /*
     * The leader will announce its whole committed log, so that position is recorded. Other clients that wait
     * for the same commit then need not wake the Raft thread again.
     */
    if (is_new)
        raft_status->awaited_position = is_committed ? raft_status->committed : position;
    pthread_mutex_unlock(&raft_status->mutex);
    return is_new && is_committed;
}

bool bzs_raft_status_request_save(struct bzs_raft_status *raft_status) {
    pthread_mutex_lock(&raft_status->mutex);
    bool is_idle = !raft_status->save_is_requested && !raft_status->view.is_saving;
    raft_status->save_is_requested |= is_idle;
    pthread_mutex_unlock(&raft_status->mutex);
    return is_idle;
}

void bzs_raft_status_accept_save(struct bzs_raft_status *raft_status) {
    pthread_mutex_lock(&raft_status->mutex);
    raft_status->save_is_requested = false;
    raft_status->view.is_saving = true;
    pthread_mutex_unlock(&raft_status->mutex);
}

void bzs_raft_status_view(struct bzs_raft_status *raft_status, struct bzs_group_view *view_out) {
    pthread_mutex_lock(&raft_status->mutex);
    *view_out = raft_status->view;
    view_out->is_saving |= raft_status->save_is_requested;
    pthread_mutex_unlock(&raft_status->mutex);
}
