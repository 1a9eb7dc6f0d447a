#include "session/dispatch/login.h"

#include "session/address.h"
#include "session/background.h"
#include "session/rights.h"
#include "session/shared/shared.h"
#include "session/suspend.h"
#include "session/users_wait.h"

/**
 * Returns true if the session's address may not try another password yet. An unrestricted session is never
 * throttled, because it gains nothing by guessing a password.
 */
static bool is_throttled(const struct bzs_session *session) {
    unsigned char key[BZS_LOGIN_KEY_SIZE];
    bzs_address_key(session->address, key);
    return !bzs_rights_are_all(session) &&
           !bzs_login_limit_allows(&session->worker->server->login_limit, key, session->worker->tick_ms);
}

/**
 * Returns true if a login from a throttled address may succeed at once. The password must be confirmed
 * without a slow hash, and the address must not have made too many recent guesses. A password that cannot be
 * confirmed in this way is recorded as a guess.
 */
static bool takes_fast_path(struct bzs_call *call, const struct bzs_user *user, struct bzs_slice name,
                            struct bzs_slice password) {
    struct bzs_login_limit *limit = &call->server->login_limit;
    int64_t tick_ms = call->session->worker->tick_ms;
    unsigned char key[BZS_LOGIN_KEY_SIZE];
    bzs_address_key(call->session->address, key);
    if (user != NULL && bzs_user_check_password(user, password, false) == BZS_MATCH_YES)
        return bzs_login_limit_has_fast_path(limit, key, tick_ms);
    bzs_login_limit_note_guess(limit, key, name, password, tick_ms);
    return false;
}

static const struct bzs_suspend_reason for_throttle = {.resumption = BZS_RESUME_LOGIN};
static const struct bzs_suspend_reason for_permit = {.resumption = BZS_RESUME_LOGIN, .awaits_hash = true};

static void delay(struct bzs_call *call, const struct bzs_suspend_reason *reason, int64_t delay_ms) {
    if (call->session->in_exec)
        bzs_reply_error(call->reply, "ERR too many wrong passwords: log in outside of a transaction");
    else
        bzs_session_suspend(
            call,
            (struct bzs_suspension){.reason = reason, .until_ms = call->session->worker->tick_ms + delay_ms});
}

bool bzs_login_awaits_users(struct bzs_call *call) {
    struct bzs_session *session = call->session;
    session->repeats_login = !session->repeats_login && bzs_users_wait_for_login(call);
    return session->repeats_login;
}

/** Counts a wrong password, and warns once that somebody may be guessing. */
static void count_failure(struct bzs_call *call) {
    const struct bzs_session *session = call->session;
    unsigned char key[BZS_LOGIN_KEY_SIZE];
    bzs_address_key(session->address, key);
    if (bzs_login_limit_failed(&call->server->login_limit, key, session->worker->tick_ms))
        bzs_say(call->server->messages, BZS_WARNING,
                "%s gave a wrong password too often: failed logins from its address are now delayed by one "
                "second",
                session->address);
}

/**
 * Refuses a login, unless it can wait for a newer version of the users. The failure is counted before that
 * wait, because a client that guesses passwords could disconnect during it.
 */
static void fail(struct bzs_call *call, struct bzs_slice name) {
    if (!call->session->repeats_login)
        count_failure(call);
    if (bzs_login_awaits_users(call))
        return;
    bzs_rights_note_login(call->session, name);
    bzs_reply_error(call->reply, "WRONGPASS invalid username-password pair or user is disabled.");
}

static void run_hash_job(struct bzs_job *job) {
    struct bzs_background *background = BZS_LINK_OWNER(job, struct bzs_background, job);
    const struct bzs_slice *password = background->user;
    bool is_awaited = background->session != NULL &&
                      !bzs_job_pool_is_stopping(&background->worker->server->jobs, BZS_JOB_PASSWORD);
    bool is_right =
        is_awaited && bzs_user_check_password(background->caller, *password, true) == BZS_MATCH_YES;
    background->login_stage = is_right ? BZS_LOGIN_VERIFIED : BZS_LOGIN_REJECTED;
    background->login_permit->is_taken = false;
    bzs_background_complete(background);
}

static bool submit_hash(struct bzs_call *call, struct bzs_user *user, size_t password_at,
                        struct bzs_login_permit *permit) {
    struct bzs_background *background = bzs_background_create(call);
    if (background == NULL)
        return false;
    bzs_user_release(background->caller);
    background->caller = bzs_user_retain(user);
    background->user = &background->queued->argv[password_at];
    background->login_permit = permit;
    background->job.run = run_hash_job;
    return bzs_session_submit_background(call, background, BZS_JOB_PASSWORD);
}

/** Suspends the session for the slow hash. Returns false if this thread has to compute the hash. */
static bool offload_hash(struct bzs_call *call, struct bzs_user *user, size_t password_at) {
    unsigned char key[BZS_LOGIN_KEY_SIZE];
    if (!bzs_call_may_suspend(call))
        return false;
    bzs_address_key(call->session->address, key);
    struct bzs_login_permit *permit = bzs_login_limit_take_permit(&call->server->login_limit, key);
    if (permit == NULL) {
        delay(call, &for_permit, BZS_LOGIN_RETRY_MS);
    } else if (!submit_hash(call, user, password_at, permit)) {
        permit->is_taken = false;
        return false;
    }
    return true;
}

/**
 * Checks the password, also after a wait, because the user may have changed meanwhile. Returns
 * ::BZS_MATCH_UNKNOWN if the session has been suspended.
 */
static enum bzs_match check_password(struct bzs_call *call, struct bzs_user *user, size_t password_at,
                                     enum bzs_login_stage stage) {
    if (user == NULL || stage == BZS_LOGIN_REJECTED)
        return BZS_MATCH_NO;
    enum bzs_match match = bzs_user_check_password(user, call->argv[password_at], false);
    if (match != BZS_MATCH_UNKNOWN || (stage != BZS_LOGIN_VERIFIED && offload_hash(call, user, password_at)))
        return match;
    return bzs_user_check_password(user, call->argv[password_at], true) == BZS_MATCH_YES ? BZS_MATCH_YES
                                                                                         : BZS_MATCH_NO;
}

bool bzs_login(struct bzs_call *call, struct bzs_slice name, size_t password_at) {
    enum bzs_login_stage stage = call->session->suspension.login_stage;
    name = bzs_session_login_name(call->session, name);
    struct bzs_user *user = bzs_access_find(&call->server->access, name);
    enum bzs_match match = BZS_MATCH_UNKNOWN;
    if (stage != BZS_LOGIN_NEW || !is_throttled(call->session))
        match = check_password(call, user, password_at, stage);
    else if (takes_fast_path(call, user, name, call->argv[password_at]))
        match = BZS_MATCH_YES;
    else
        delay(call, &for_throttle, BZS_LOGIN_DELAY_MS);
    /* An outdated user may lack rights, or may be about to be deleted, which would close the connection. */
    if (match == BZS_MATCH_YES && bzs_users_wait_is_changing(call, name) && bzs_login_awaits_users(call))
        match = BZS_MATCH_UNKNOWN;
    if (match == BZS_MATCH_YES)
        bzs_session_set_user(call->session, bzs_user_retain(user));
    else if (match == BZS_MATCH_NO)
        fail(call, name);
    call->session->repeats_login &= call->session->suspension.reason != NULL;
    bzs_user_release(user);
    return match == BZS_MATCH_YES;
}
