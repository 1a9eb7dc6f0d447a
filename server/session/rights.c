#include "session/rights.h"

#include <stdio.h>

#include "session/multi.h"
#include "session/shared/deferred.h"
#include "session/shared/shared.h"

static void disconnect_if_deleted(void *own, struct bzs_session *session) {
    struct bzs_access *access = &session->worker->server->access;
    if (!session->user->is_outdated)
        return;
    struct bzs_user *user = bzs_access_current_version(access, session->user);
    if (user == access->nobody)
        bzs_session_kill(session, own);
    bzs_user_release(user);
}

void bzs_rights_disconnect_deleted_users(const struct bzs_call *call) {
    bzs_sessions_of_server(call->server, disconnect_if_deleted, call->session);
}

/* ---- Denials ---- */

static void add_to_log(struct bzs_server *server, const struct bzs_action *action) {
    const struct bzs_denial denial = {(enum bzs_denied)action->numbers[0], bzs_clock_ms(CLOCK_REALTIME),
                                      action->parts};
    bzs_denials_add(&server->access.denials, &denial, (size_t)server->config->denials_max);
}

/**
 * Records a denial together with a description of the client. The action is deferred, so that a script that
 * is restarted is logged only once.
 */
static void log_denial(const struct bzs_session *session, enum bzs_denied denied,
                       struct bzs_slice texts[BZS_DENIAL_TEXTS]) {
    struct bzs_reply line = {0};
    bzs_session_describe(session, session->worker->tick_ms, &line);
    texts[BZS_DENIAL_CLIENT] = line.failed ? bzs_slice_of("") : (struct bzs_slice){line.data, line.size - 1};
    bzs_defer(
        session->worker->server,
        &(struct bzs_action){
            add_to_log, {denied}, texts, BZS_DENIAL_TEXTS, .after_unlock = true, .is_diagnostic = true});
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
    log_denial(session, BZS_DENIED_LOGIN, texts);
}

void bzs_rights_note_certificate(const struct bzs_session *session, struct bzs_slice name) {
    struct bzs_slice texts[BZS_DENIAL_TEXTS] = {context_of(session, BZS_FROM_CLIENT), bzs_slice_of(""), name};
    log_denial(session, BZS_DENIED_CERTIFICATE, texts);
}

static void explain(enum bzs_denied denied, const struct bzs_slice texts[], enum bzs_origin origin,
                    char error_out[BZS_DENIAL_SIZE]) {
    static const char *const actions[BZS_DENIED_KINDS] = {
        [BZS_DENIED_COMMAND] = "execute the command or subcommand",
        [BZS_DENIED_KEY] = "touch the specified keys",
        [BZS_DENIED_CHANNEL] = "access one of the channels used as arguments"};
    const char *code = origin == BZS_FROM_SCRIPT ? "ERR ACL failure in script:" : "NOPERM";
    if (origin == BZS_FROM_QUEUE)
        snprintf(error_out, BZS_DENIAL_SIZE,
                 "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC "
                 "call. This command is no longer allowed for the following reason: no permission to %s",
                 actions[denied]);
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
    log_denial(caller, decision.denied, texts);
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

bool bzs_rights_refuse_index(const struct bzs_call *call, const blitzdb_index *index) {
    const struct bzs_session *session = call->session;
    if (bzs_rights_are_all(session) ||
        bzs_check_index(session->user, call->command, call->argv, call->argc, index))
        return false;
    struct bzs_slice texts[BZS_DENIAL_TEXTS] = {context_of(session, BZS_FROM_CLIENT),
                                                bzs_slice_of(index->name), session->user->name};
    log_denial(session, BZS_DENIED_KEY, texts);
    bzs_reply_error(call->reply, "NOPERM User does not have the required permissions to query the index");
    return true;
}
