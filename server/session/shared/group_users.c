#include "session/shared/group_users.h"

#include <stdlib.h>

#include "acl/user_changes.h"
#include "acl/user_log.h"
#include "base/timed_wait.h"
#include "raft/group/group.h"
#include "session/shared/worker.h"

enum { POLLS_PER_ELECTION_TIMEOUT = 10, POLL_MS_MAX = 50 };

#define SETTING "group-replicate-users-and-scripts"

/* ---- Following the log ---- */

/** Waits for the commit of an update. Returns false if the role epoch ends or the server stops first. */
static bool await_commit(struct bzs_group_users *users, const struct bzs_user_update *update) {
    struct bzs_server *server = users->server;
    enum bzs_user_verdict verdict;
    if (update->position != 0)
        bzs_group_propose(server->group, 0);
    users->awaits_commit = true;
    pthread_mutex_lock(&users->commit_mutex);
    while ((verdict = bzs_user_log_verdict(server->raft_status, update)) == BZS_USERS_PENDING &&
           !bzs_job_pool_is_stopping(&server->jobs, BZS_JOB_COMMAND))
        (void)bzs_timed_wait(&users->progressed, &users->commit_mutex,
                             bzs_clock_ms(CLOCK_MONOTONIC) + POLL_MS_MAX);
    pthread_mutex_unlock(&users->commit_mutex);
    users->awaits_commit = false;
    return verdict == BZS_USERS_COMMITTED;
}

/** Tells the operator, once after each start, that the users of the configuration are not in force. */
static void explain_source(struct bzs_group_users *users) {
    struct bzs_server *server = users->server;
    const struct bzs_user *different = bzs_user_changes_find_different(&server->access, &users->configured);
    if (different != NULL)
        bzs_say(
            server->messages, BZS_WARNING,
            "the user '%.128s' of this member's files differs from the group's users, which apply instead. "
            "To change the group's users, run ACL SETUSER, ACL LOAD or CONFIG SET requirepass on the leader. "
            "To update the files, run ACL SAVE or CONFIG REWRITE here",
            different->name.data);
    bzs_say(server->messages, BZS_NOTICE,
            "the group's users apply, so edits of 'requirepass', 'user' and the ACL file have no effect at a "
            "restart. If the password is lost, restart the followers with --" SETTING
            " reset, and then the leader");
    bzs_users_deinit(&users->configured);
}

/**
 * Warns once if the group's users require a login but `group-secret` is not set. At startup, a server refuses
 * that combination.
 */
static void ask_for_secret(struct bzs_group_users *users) {
    const struct bzs_server *server = users->server;
    if (users->has_asked_for_secret || server->access.is_open || server->config->group.secret != NULL)
        return;
    users->has_asked_for_secret = true;
    bzs_say(server->messages, BZS_WARNING,
            "clients have to log in, but any client could connect as a member and bypass the login: set the "
            "same 'group-secret' on all members");
}

static bool put_in_force(struct bzs_group_users *users, const struct bzs_user_update *update) {
    struct bzs_server *server = users->server;
    bool is_own = update->leads && update->role_epoch == users->role_epoch;
    const struct bzs_user_changes changes = {
        {update->text, update->size},
        update->is_whole,
        .revalidates_logins =
            !is_own && (users->serial == 0 || bzs_clock_ms(BZS_LEASE_CLOCK) > users->current_until_ms)};
    bool is_done = bzs_user_changes_apply(&server->access, &changes, server->messages);
    server->settings_epoch++; /* This makes the workers close the sessions that have lost their rights. */
    bzs_workers_wake(server);
    ask_for_secret(users);
    if (is_done && users->serial == 0)
        explain_source(users);
    if (is_done)
        users->serial = update->serial;
    return is_done;
}

/** Records that the users are current, and wakes the commands that wait for current users. */
static void mark_current(struct bzs_group_users *users, const struct bzs_user_update *update,
                         int64_t fresh_until_ms) {
    struct bzs_server *server = users->server;
    int64_t now_ms = bzs_clock_ms(BZS_LEASE_CLOCK);
    int64_t until_ms = update->leads ? now_ms + server->config->group.lag_max_ms : fresh_until_ms;
    int64_t before_ms = atomic_exchange(&users->current_until_ms, until_ms);
    bool is_renewed = until_ms > before_ms && before_ms < now_ms + server->config->group.lag_max_ms / 2;
    bool is_first = users->role_epoch != update->role_epoch;
    bool is_awaited = until_ms > before_ms && atomic_exchange(&users->has_waiting_logins, false);
    if (!is_first && !is_renewed && !is_awaited)
        return;
    users->scripts.leaderships += is_first && update->leads;
    users->role_epoch = update->role_epoch;
    server->raft_status_changes++;
    bzs_workers_wake(server);
}

bool bzs_group_users_have_reached(struct bzs_group_users *users, int64_t time_ms) {
    users->has_waiting_logins = true; /* The flag is set first, so that no advance is missed. */
    return users->current_until_ms - users->server->config->group.lag_max_ms > time_ms;
}

/** Puts all committed changes in force. `update` describes the log afterwards, and has no text. */
static blitzdb_status follow(struct bzs_group_users *users, struct bzs_user_update *update) {
    struct bzs_server *server = users->server;
    /* It is read before the log, so the log is at least this fresh. */
    int64_t fresh_until_ms = server->raft_status->fresh_until_ms;
    blitzdb_status status = bzs_user_log_read(users->scripts.db, server->raft_status, users->serial, update);
    bool applies = update->text != NULL && !users->resets;
    if (status == BLITZDB_OK)
        status = bzs_script_store_follow(&users->scripts);
    if (status == BLITZDB_OK && !await_commit(users, update))
        status = BLITZDB_BUSY;
    if (status == BLITZDB_OK && applies && !put_in_force(users, update))
        status = BLITZDB_NO_MEMORY;
    if (status == BLITZDB_OK)
        mark_current(users, update, fresh_until_ms);
    if (status == BLITZDB_OK && applies)
        bzs_saved_users_record(&users->saved, (struct bzs_slice){update->text, update->size},
                               update->is_whole);
    free(update->text);
    update->text = NULL;
    return status;
}

/* ---- Changing the log ---- */

static blitzdb_status commit_after(struct bzs_group_users *users, uint64_t serial,
                                   const struct bzs_reply *text, bool is_whole) {
    struct bzs_user_update update = {.role_epoch = users->role_epoch};
    if (text->failed)
        return BLITZDB_NO_MEMORY;
    if (users->server->raft_status->role_epoch != update.role_epoch)
        return BLITZDB_BUSY;
    blitzdb_status status =
        bzs_user_log_append(users->scripts.db, serial, (struct bzs_slice){text->data, text->size}, is_whole);
    if (status != BLITZDB_OK)
        return status == BLITZDB_NO_MEMORY || status == BLITZDB_TOO_LARGE ? status : BLITZDB_CANCELED;
    update.position = blitzdb_log_position(users->scripts.db);
    if (!await_commit(users, &update))
        return BLITZDB_CANCELED;
    users->resets = false;
    return follow(users, &update) == BLITZDB_OK ? BLITZDB_OK : BLITZDB_CANCELED;
}

/** Stores all users that are in force: to begin the log, to reset it or to shorten it. */
static blitzdb_status store_all(struct bzs_group_users *users, uint64_t serial) {
    struct bzs_reply text = {0};
    bool resets = users->resets;
    bzs_user_changes_write_all(&users->server->access, &text);
    blitzdb_status status = commit_after(users, serial, &text, true);
    bzs_reply_deinit(&text);
    if (status == BLITZDB_OK && resets)
        bzs_say(users->server->messages, BZS_WARNING,
                "the users of this member's files have replaced the group's users. Set '" SETTING
                "' to yes before the next start, or that will happen again");
    else if (status == BLITZDB_OK && serial == 0)
        bzs_say(users->server->messages, BZS_NOTICE,
                "the users of this member are now the users of the group");
    return status;
}

/** Follows the log, and maintains it on the leader. Returns ::BLITZDB_BUSY on any other member. */
static blitzdb_status advance(struct bzs_group_users *users) {
    struct bzs_user_update update;
    blitzdb_status status = follow(users, &update);
    if (status != BLITZDB_OK)
        return status;
    if (users->server->raft_status->role != BZS_ROLE_LEADER || !update.leads)
        return BLITZDB_BUSY;
    return update.serial == 0 || update.is_long || users->resets ? store_all(users, update.serial)
                                                                 : BLITZDB_OK;
}

blitzdb_status bzs_group_users_begin(struct bzs_group_users *users) {
    pthread_mutex_lock(&users->mutex);
    return advance(users);
}

blitzdb_status bzs_group_users_commit(struct bzs_group_users *users, const struct bzs_reply *text,
                                      bool is_whole) {
    return commit_after(users, users->serial, text, is_whole);
}

void bzs_group_users_end(struct bzs_group_users *users) {
    pthread_mutex_unlock(&users->mutex);
}

bool bzs_group_users_are_changed_by(const struct bzs_server *server, const struct bzs_command *command,
                                    const struct bzs_slice *argv, size_t argc) {
    if (server->group_users == NULL)
        return false;
    for (size_t i = 2; (command->traits & BZS_CHANGES_SETTINGS) != 0 && i < argc; i += 2)
        if (bzs_slice_is(argv[i], "requirepass"))
            return true;
    return (command->traits & BZS_CHANGES_USERS) != 0;
}

/* ---- The job ---- */

static void run(struct bzs_job *job) {
    struct bzs_group_users *users = BZS_LINK_OWNER(job, struct bzs_group_users, job);
    struct bzs_server *server = users->server;
    blitzdb_status status = bzs_group_users_begin(users);
    bool has_failed = status != BLITZDB_OK && status != BLITZDB_BUSY && status != BLITZDB_CANCELED;
    if (has_failed && !users->has_warned)
        bzs_say(server->messages, BZS_WARNING, "the group's users cannot be read or stored: %s",
                blitzdb_status_text(status));
    users->has_warned = has_failed;
    bzs_group_users_end(users);
    /* Offers are not stored during a claim, because the write would restart a script that claims all keys. */
    if ((server->hub.watching & BZS_WATCHING_CLAIMS) == 0 &&
        bzs_script_store_take_offers(&users->scripts, status == BLITZDB_OK))
        bzs_group_propose(server->group, 0);
    int64_t poll_ms = server->config->group.election_ms / POLLS_PER_ELECTION_TIMEOUT;
    (void)bzs_job_pool_schedule(&server->jobs, BZS_JOB_USERS, job,
                                poll_ms < POLL_MS_MAX ? poll_ms : POLL_MS_MAX);
}

void bzs_group_users_notify(struct bzs_group_users *users, bool is_progress_only) {
    if (users != NULL && users->awaits_commit) {
        pthread_mutex_lock(&users->commit_mutex);
        pthread_cond_signal(&users->progressed);
        pthread_mutex_unlock(&users->commit_mutex);
    }
    if (users != NULL && !is_progress_only)
        (void)bzs_job_pool_submit(&users->server->jobs, BZS_JOB_USERS, &users->job);
}

bool bzs_group_users_start(struct bzs_group_users *users) {
    bzs_group_users_notify(users, false);
    return users == NULL || bzs_job_pool_reserve(&users->server->jobs, BZS_JOB_USERS);
}

static bool refuse(blitzdb_error *error, blitzdb_status status) {
    error->status = status;
    snprintf(error->text, sizeof(error->text), "its users cannot be loaded: %s", blitzdb_status_text(status));
    return false;
}

bool bzs_group_users_create(struct bzs_server *server, blitzdb_error *error) {
    int64_t setting = server->config->group.replicates_users;
    if (setting == BZS_REPLICATE_NO)
        return true;
    struct bzs_group_users *users = malloc(sizeof(*users));
    if (users == NULL)
        return refuse(error, BLITZDB_NO_MEMORY);
    *users =
        (struct bzs_group_users){.server = server, .job.run = run, .resets = setting == BZS_REPLICATE_RESET};
    pthread_mutex_init(&users->mutex, NULL);
    pthread_mutex_init(&users->commit_mutex, NULL);
    bzs_timed_wait_init(&users->progressed);
    bzs_script_store_init(&users->scripts, server->loader.db, server->config);
    server->group_users = users;
    if (!bzs_saved_users_init(&users->saved, &server->access, server->config->dir, server->messages) ||
        !bzs_access_list(&server->access, &users->configured))
        return refuse(error, BLITZDB_NO_MEMORY);
    if (users->resets)
        bzs_say(server->messages, BZS_WARNING,
                "'" SETTING
                "' is reset: this member uses the users of its own files, and makes them the group's "
                "users when it becomes the leader. Restart it with yes once the group has the right users");
    return users->resets || bzs_saved_users_load(&users->saved) || refuse(error, BLITZDB_IO);
}

void bzs_group_users_destroy(struct bzs_group_users *users) {
    if (users == NULL)
        return;
    bzs_script_store_deinit(&users->scripts);
    bzs_saved_users_deinit(&users->saved);
    bzs_users_deinit(&users->configured);
    pthread_mutex_destroy(&users->mutex);
    pthread_mutex_destroy(&users->commit_mutex);
    pthread_cond_destroy(&users->progressed);
    free(users);
}
