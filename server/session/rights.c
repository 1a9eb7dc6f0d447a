#include "session/rights.h"

#include <stdio.h>

#include "engine/effects.h"
#include "engine/shared.h"
#include "push/peer.h"
#include "session/multi.h"

static void become(struct bzs_session *session, struct bzs_user *user) {
    bzs_user_release(session->user);
    session->user = user;
}

static void log_in(struct bzs_session *session, struct bzs_user *user) {
    become(session, user);
    bzs_session_set_authenticated(session, user != session->worker->server->access.nobody);
}

/** Who a session is without a login, held for the caller. */
static struct bzs_user *first_user(struct bzs_access *access) {
    struct bzs_user *user = bzs_access_find(access, BZS_DEFAULT_USER);
    if (user->is_on && user->needs_no_password)
        return user;
    bzs_user_release(user);
    return bzs_user_hold(access->nobody);
}

void bzs_rights_assume(struct bzs_session *session, struct bzs_user *user) {
    pthread_mutex_lock(&session->worker->sessions_mutex);
    log_in(session, user != NULL ? user : first_user(&session->worker->server->access));
    pthread_mutex_unlock(&session->worker->sessions_mutex);
}

/** A look at the subscriptions of a session. */
struct review {
    const struct bzs_user *user;
    bool is_pattern, has_lost;
};

static void review_one(void *user, struct bzs_slice name) {
    struct review *review = user;
    review->has_lost |= !bzs_check_subscription(review->user, name, review->is_pattern);
}

static bool has_lost_channel(const struct bzs_session *session) {
    const struct bzs_peer *peer = session->peer;
    struct review review = {.user = session->user};
    for (unsigned kind = 0; peer != NULL && kind <= BZS_SUBSCRIPTION_SHARD; kind++) {
        review.is_pattern = kind == BZS_SUBSCRIPTION_PATTERN;
        bzs_topics_of(&peer->subscriptions[kind], review_one, &review);
    }
    return review.has_lost;
}

void bzs_rights_follow(struct bzs_session *session) {
    struct bzs_access *access = &session->worker->server->access;
    if (session->user == NULL || (!session->authenticated && access->is_open))
        log_in(session, first_user(access));
    if (!session->user->is_outdated)
        return;
    become(session, bzs_access_successor(access, session->user));
    if (has_lost_channel(session) || (session->user == access->nobody && !session->close_when_sent))
        bzs_session_kill(session, NULL);
}

void bzs_rights_refresh(struct bzs_session *session) {
    if (!session->user->is_outdated)
        return;
    pthread_mutex_lock(&session->worker->sessions_mutex);
    bzs_rights_follow(session);
    pthread_mutex_unlock(&session->worker->sessions_mutex);
}

static void dismiss_one(void *own, struct bzs_session *session) {
    struct bzs_access *access = &session->worker->server->access;
    if (!session->user->is_outdated)
        return;
    struct bzs_user *user = bzs_access_successor(access, session->user);
    if (user == access->nobody)
        bzs_session_kill(session, own);
    bzs_user_release(user);
}

void bzs_rights_dismiss(const struct bzs_call *call) {
    bzs_sessions_of_server(call->server, dismiss_one, call->session);
}

/* ---- Denials ---- */

static void keep(struct bzs_server *server, const struct bzs_effect *effect) {
    const struct bzs_denial denial = {(enum bzs_denied)effect->numbers[0], bzs_clock_ms(CLOCK_REALTIME),
                                      effect->parts};
    bzs_denials_add(&server->access.denials, &denial, (size_t)server->config->denials_max);
}

/** Adds the client to the texts. It is an effect: a script that is run again is denied once. */
static void note(const struct bzs_session *session, enum bzs_denied denied,
                 struct bzs_slice texts[BZS_DENIAL_TEXTS]) {
    struct bzs_reply line = {0};
    bzs_session_describe(session, session->worker->tick_ms, &line);
    texts[BZS_DENIAL_CLIENT] = line.failed ? bzs_slice_of("") : (struct bzs_slice){line.data, line.size - 1};
    bzs_effects_cause(
        session->worker->server,
        &(struct bzs_effect){keep, {denied}, texts, BZS_DENIAL_TEXTS, .is_late = true, .is_report = true});
    bzs_reply_deinit(&line);
}

static struct bzs_slice context_of(const struct bzs_session *session, enum bzs_origin origin) {
    if (origin == BZS_FROM_SCRIPT)
        return bzs_slice_of("lua");
    return bzs_slice_of(origin == BZS_FROM_QUEUE || bzs_multi_is_open(session->multi) ? "multi" : "toplevel");
}

void bzs_rights_note_login(const struct bzs_session *session, struct bzs_slice name) {
    struct bzs_slice texts[BZS_DENIAL_TEXTS] = {context_of(session, BZS_FROM_CLIENT), bzs_slice_of("AUTH"),
                                                name};
    note(session, BZS_DENIED_LOGIN, texts);
}

static void explain(enum bzs_denied denied, const struct bzs_slice texts[], enum bzs_origin origin,
                    char error_out[BZS_DENIAL_SIZE]) {
    static const char *const deeds[BZS_DENIED_KINDS] = {
        [BZS_DENIED_COMMAND] = "execute the command or subcommand",
        [BZS_DENIED_KEY] = "touch the specified keys",
        [BZS_DENIED_CHANNEL] = "access one of the channels used as arguments"};
    const char *code = origin == BZS_FROM_SCRIPT ? "ERR ACL failure in script:" : "NOPERM";
    if (origin == BZS_FROM_QUEUE)
        snprintf(error_out, BZS_DENIAL_SIZE,
                 "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC "
                 "call. This command is no longer allowed for the following reason: no permission to %s",
                 deeds[denied]);
    else if (denied == BZS_DENIED_COMMAND)
        snprintf(error_out, BZS_DENIAL_SIZE, "%s User %.128s has no permissions to run the '%s' command",
                 code, texts[BZS_DENIAL_USER].data, texts[BZS_DENIAL_OBJECT].data);
    else
        snprintf(error_out, BZS_DENIAL_SIZE, "%s No permissions to access a %s", code,
                 bzs_denied_name(denied));
}

bool bzs_rights_deny(const struct bzs_session *caller, const struct bzs_call *call, enum bzs_origin origin,
                     char error_out[BZS_DENIAL_SIZE]) {
    struct bzs_decision decision = bzs_check_call(caller->user, call->command, call->argv, call->argc);
    if (decision.denied == BZS_DENIED_NOTHING)
        return false;
    struct bzs_slice object =
        decision.argument > 0 ? call->argv[decision.argument] : bzs_slice_of(call->command->name);
    struct bzs_slice texts[BZS_DENIAL_TEXTS] = {context_of(caller, origin), object, caller->user->name};
    note(caller, decision.denied, texts);
    explain(decision.denied, texts, origin, error_out);
    return true;
}

bool bzs_rights_answer_denial(const struct bzs_session *caller, const struct bzs_call *call,
                              enum bzs_origin origin) {
    char error[BZS_DENIAL_SIZE];
    if (!bzs_rights_deny(caller, call, origin, error))
        return false;
    bzs_reply_error(call->reply, "%s", error);
    return true;
}
