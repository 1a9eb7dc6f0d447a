#include "session/waiting.h"

static bool is_durable(const struct bzs_wait *wait, const struct bzs_wait_state *state) {
    return state->has_log && state->durable >= wait->log_position;
}

static struct bzs_commit_progress progress_of(const struct bzs_wait *wait,
                                              const struct bzs_wait_state *state) {
    if (state->raft_status == NULL)
        return (struct bzs_commit_progress){0};
    return bzs_raft_status_progress(state->raft_status, state->role_epoch, wait->log_position);
}

bool bzs_wait_is_for_others(const struct bzs_wait *wait) {
    return (wait->kind == BZS_WAIT_PAUSE && !wait->is_for_claim && !wait->is_for_group) ||
           wait->kind == BZS_WAIT_KEYS || (wait->kind != BZS_WAIT_NONE && wait->replicas > 0);
}

bool bzs_wait_is_over(const struct bzs_wait *wait, const struct bzs_wait_state *state) {
    if (wait->kind == BZS_WAIT_BACKGROUND)
        return false;
    if (state->tick_ms >= wait->until_ms)
        return true;
    if (wait->needs_time)
        return state->stopping;
    if (wait->needs_log && state->failed)
        return true;
    struct bzs_commit_progress progress = progress_of(wait, state);
    if (progress.is_over)
        return true;
    if (progress.replicas < wait->replicas)
        return state->stopping;
    return !wait->needs_log || is_durable(wait, state);
}

void bzs_wait_answer(const struct bzs_wait *wait, const struct bzs_wait_state *state,
                     struct bzs_reply *reply) {
    bool durable = is_durable(wait, state);
    if (wait->kind == BZS_WAIT_KEYS) {
        bzs_reply_null_array(reply);
    } else if (wait->kind == BZS_WAIT_REPLICAS) {
        bzs_reply_integer(reply, progress_of(wait, state).replicas);
    } else if (wait->needs_log && state->failed && !durable) {
        bzs_reply_error(reply, "MISCONF Errors writing to the AOF file: it could not be synced");
    } else {
        bzs_reply_array(reply, 2);
        bzs_reply_integer(reply, durable ? 1 : 0);
        bzs_reply_integer(reply, progress_of(wait, state).replicas);
    }
}
