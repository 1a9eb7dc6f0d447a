#include "session/users_wait.h"

#include "acl/check.h"
#include "session/shared/group_users.h"
#include "session/suspend.h"
#include "sharding/slot.h"

/* A forwarded change is expected to be in force on the follower within this many election timeouts. */
enum { CHANGE_TIMEOUTS = 2 };

/** The suspension's `value` is the time at which the wait began. */
static bool have_users_arrived(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    return bzs_group_users_have_reached(state->worker->server->group_users, (int64_t)wait->value);
}

/* `awaits_hash` is set so that no more input is read while the login waits. */
static const struct bzs_suspend_reason for_login = {
    .resumption = BZS_RESUME_LOGIN, .awaits_hash = true, .is_over = have_users_arrived};
static const struct bzs_suspend_reason for_command = {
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

static _Atomic int64_t *bucket_of(struct bzs_group_users *users, struct bzs_slice name) {
    return &users->name_changing_until_ms[bzs_slot_of(name) % BZS_CHANGING_BUCKETS];
}

void bzs_users_wait_note_forwarded(const struct bzs_call *call) {
    struct bzs_group_users *users = call->server->group_users;
    const int64_t until_ms =
        call->session->worker->tick_ms + CHANGE_TIMEOUTS * call->server->config->group.election_ms;
    users->changing_until_ms = until_ms;
    /* A client that may not change users must not be able to delay their logins. */
    if (bzs_check_call(call->session->user, call->command, call->argv, call->argc).denied !=
        BZS_DENIED_NOTHING)
        return;
    if ((call->command->traits & BZS_CHANGES_SETTINGS) != 0) {
        *bucket_of(users, BZS_DEFAULT_USER) = until_ms;
    } else if (bzs_slice_is(call->argv[1], "load")) {
        for (size_t i = 0; i < BZS_CHANGING_BUCKETS; i++)
            users->name_changing_until_ms[i] = until_ms;
    } else {
        const size_t names_end = bzs_slice_is(call->argv[1], "deluser") ? call->argc : 3;
        for (size_t i = 2; i < names_end; i++)
            *bucket_of(users, call->argv[i]) = until_ms;
    }
}

bool bzs_users_wait_is_changing(const struct bzs_call *call, struct bzs_slice name) {
    struct bzs_group_users *users = call->server->group_users;
    return users != NULL && call->session->worker->tick_ms < *bucket_of(users, name);
}

bool bzs_users_wait_for_reader(const struct bzs_call *call) {
    const struct bzs_session *session = call->session;
    const bool saves = (call->command->traits & BZS_FOR_OWNER) != 0;
    const bool may_be_changing = session->worker->tick_ms < call->server->group_users->changing_until_ms;
    return !session->has_awaited_users && (saves || may_be_changing) && suspend(call, &for_command);
}

bool bzs_users_wait_for_rights(const struct bzs_call *call, bool opens_tunnel) {
    struct bzs_session *session = call->session;
    const bool is_first = opens_tunnel && !session->has_awaited_rights;
    session->has_awaited_rights |= opens_tunnel;
    return !session->has_awaited_users &&
           (is_first || bzs_users_wait_is_changing(call, session->user->name)) && suspend(call, &for_command);
}

bool bzs_users_wait_is_reason(const struct bzs_suspend_reason *reason) {
    return reason == &for_command;
}
