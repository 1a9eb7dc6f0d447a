#include "session/users_wait.h"

#include "session/shared/group_users.h"
#include "session/suspend.h"

/* A forwarded change is expected to be in force on the follower within this many election timeouts. */
enum { CHANGE_TIMEOUTS = 2 };

/** The suspension's `value` is the time at which the wait began. */
static bool have_users_arrived(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    return bzs_group_users_have_reached(state->worker->server->group_users, (int64_t)wait->value);
}

/* As during a hash, no more input is read while a login waits. */
static const struct bzs_suspend_reason for_login = {
    .resumption = BZS_RESUME_LOGIN, .awaits_hash = true, .is_over = have_users_arrived};
static const struct bzs_suspend_reason for_reader = {
    .resumption = BZS_RESUME_DISPATCH, .at_shutdown = BZS_SHUTDOWN_WAKES, .is_over = have_users_arrived};

static bool suspend(const struct bzs_call *call, const struct bzs_suspend_reason *reason) {
    const struct bzs_worker *worker = call->session->worker;
    struct bzs_group_users *users = call->server->group_users;
    const int64_t now_ms = bzs_clock_ms(BZS_LEASE_CLOCK);
    if (users == NULL || worker->role_epoch.leads || !bzs_call_may_suspend(call) ||
        !bzs_group_users_are_current(users, worker->role_epoch.number, false, now_ms))
        return false;
    const int64_t until_ms = worker->tick_ms + call->server->config->group.election_ms;
    /* An idle worker does not poll the suspension until it is woken. */
    users->has_waiting_logins = true;
    bzs_session_suspend(
        call, (struct bzs_suspension){.reason = reason, .until_ms = until_ms, .value = (uint64_t)now_ms});
    return true;
}

bool bzs_users_wait_for_login(const struct bzs_call *call) {
    return suspend(call, &for_login);
}

void bzs_users_wait_note_forwarded(const struct bzs_call *call) {
    call->server->group_users->changing_until_ms =
        call->session->worker->tick_ms + CHANGE_TIMEOUTS * call->server->config->group.election_ms;
}

bool bzs_users_wait_for_reader(const struct bzs_call *call) {
    struct bzs_session *session = call->session;
    const bool saves = (call->command->traits & BZS_FOR_OWNER) != 0;
    const bool may_be_changing = session->worker->tick_ms < call->server->group_users->changing_until_ms;
    session->has_awaited_users =
        !session->has_awaited_users && (saves || may_be_changing) && suspend(call, &for_reader);
    return session->has_awaited_users;
}
