#include "commands/server/acl_group.h"

#include "acl/user_changes.h"
#include "acl/user_text.h"
#include "commands/command.h"
#include "session/session.h"
#include "session/shared/group_users.h"

/**
 * Ends a change of the replicated users. Returns true if `status` is ::BLITZDB_OK, and otherwise writes the
 * error reply.
 */
static bool end(struct bzs_call *call, blitzdb_status status) {
    bzs_group_users_end(call->server->group_users);
    if (status == BLITZDB_BUSY)
        return bzs_refuse(call, "CLUSTERDOWN The leader is changing, so the users were not changed");
    if (status == BLITZDB_CANCELED)
        return bzs_refuse(call,
                          "ERR The change of users may not have been committed: check it on the leader");
    if (status != BLITZDB_OK)
        bzs_reply_status(call, status);
    return status == BLITZDB_OK;
}

static bool begin(struct bzs_call *call) {
    /* A transaction holds locks, and a thread must not wait for a Raft commit while it holds them. */
    if (call->session->in_exec)
        return bzs_refuse(call,
                          "ERR Replicated users cannot be changed inside a transaction: send the command "
                          "without MULTI");
    blitzdb_status status = bzs_group_users_begin(call->server->group_users);
    return status == BLITZDB_OK || end(call, status);
}

/**
 * Commits the user definitions in `text` through Raft, frees `text`, and ends the change. `is_whole` means
 * that they replace all users. An empty text changes nothing.
 */
static bool commit(struct bzs_call *call, struct bzs_reply *text, bool is_whole) {
    blitzdb_status status = text->size > 0 || text->failed
                                ? bzs_group_users_commit(call->server->group_users, text, is_whole)
                                : BLITZDB_OK;
    bzs_reply_deinit(text);
    call->session->wrote |= status == BLITZDB_OK; /* A later WAIT or WAITAOF must cover this change. */
    return end(call, status);
}

/**
 * Commits the new version of a user, and drops the reference to `user`. `is_ready` is false if memory ran
 * out.
 */
static bool commit_user(struct bzs_call *call, struct bzs_user *user, bool is_ready) {
    struct bzs_reply text = {.failed = !is_ready};
    if (is_ready)
        bzs_user_write_line(user, true, &text);
    bzs_user_release(user);
    return commit(call, &text, false);
}

static struct bzs_user *copy_or_create(struct bzs_call *call, struct bzs_slice name) {
    struct bzs_user *before = bzs_access_find(&call->server->access, name);
    struct bzs_user *user = before != NULL ? bzs_user_copy(before)
                                           : bzs_user_create(name, call->server->config->opens_channels != 0);
    bzs_user_release(before);
    return user;
}

bool bzs_acl_group_change(struct bzs_call *call, struct bzs_slice name, struct bzs_user_change *change,
                          bool *is_refused_out) {
    *is_refused_out = false;
    if (!begin(call))
        return false;
    struct bzs_user *user = copy_or_create(call, name);
    if (user == NULL || bzs_user_apply(user, change))
        return commit_user(call, user, user != NULL);
    bzs_user_release(user);
    bzs_group_users_end(call->server->group_users);
    *is_refused_out = true;
    return false;
}

bool bzs_acl_group_set_password(struct bzs_call *call, const struct bzs_password *password) {
    if (!begin(call))
        return false;
    struct bzs_user *user = copy_or_create(call, BZS_DEFAULT_USER);
    return commit_user(call, user, user != NULL && bzs_user_set_password(user, password));
}

bool bzs_acl_group_delete(struct bzs_call *call, int64_t *count_out) {
    struct bzs_users deleted = {0};
    struct bzs_reply text = {0};
    if (!begin(call))
        return false;
    for (size_t i = 2; i < call->argc; i++) {
        struct bzs_user *user = bzs_access_find(&call->server->access, call->argv[i]);
        text.failed |= user != NULL && !bzs_users_put(&deleted, user);
        bzs_user_release(user);
    }
    for (size_t i = 0; i < deleted.count; i++)
        bzs_user_changes_write_deletion(deleted.items[i]->name, &text);
    *count_out = (int64_t)deleted.count;
    bzs_users_deinit(&deleted);
    return commit(call, &text, false);
}

bool bzs_acl_group_replace(struct bzs_call *call, struct bzs_access *loaded) {
    struct bzs_reply text = {0};
    if (!begin(call))
        return false;
    bzs_user_changes_write_all(loaded, &text);
    return commit(call, &text, true);
}
