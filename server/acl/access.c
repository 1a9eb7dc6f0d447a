#include "acl/access.h"

bool bzs_access_init(struct bzs_access *access, bool protects_memory) {
    *access = (struct bzs_access){.nobody = bzs_user_create(BZS_DEFAULT_USER, false),
                                  .protects_memory = protects_memory};
    pthread_mutex_init(&access->mutex, NULL);
    bzs_denials_init(&access->denials);
    return access->nobody != NULL;
}

void bzs_access_deinit(struct bzs_access *access) {
    bzs_users_deinit(&access->users);
    bzs_user_release(access->nobody);
    bzs_denials_deinit(&access->denials);
    pthread_mutex_destroy(&access->mutex);
}

struct bzs_user *bzs_access_find(struct bzs_access *access, struct bzs_slice name) {
    pthread_mutex_lock(&access->mutex);
    struct bzs_user *user = bzs_user_retain(bzs_users_find(&access->users, name));
    pthread_mutex_unlock(&access->mutex);
    return user;
}

struct bzs_user *bzs_access_current_version(struct bzs_access *access, const struct bzs_user *user) {
    struct bzs_user *current = bzs_access_find(access, user->name);
    if (current != NULL && current->id == user->id)
        return current;
    bzs_user_release(current);
    return bzs_user_retain(access->nobody);
}

bool bzs_access_list(struct bzs_access *access, struct bzs_users *users_out) {
    bool is_complete = true;
    pthread_mutex_lock(&access->mutex);
    for (size_t i = 0; is_complete && i < access->users.count; i++)
        is_complete = bzs_users_put(users_out, access->users.items[i]);
    pthread_mutex_unlock(&access->mutex);
    return is_complete;
}

static void mark_outdated(struct bzs_user *user) {
    user->is_outdated = true;
    user->is_unrestricted = false;
}

/** Activates a user. `before` is its previous version, or NULL. The caller holds the mutex. */
static void activate(struct bzs_access *access, struct bzs_user *user, const struct bzs_user *before) {
    const struct bzs_selector *root = user->selectors;
    user->version = ++access->last_id;
    user->id = before != NULL && !user->ends_logins ? before->id : user->version;
    user->is_unrestricted =
        root->commands.has_all && root->commands.count == 0 && root->keys.has_all && root->channels.has_all;
    if (bzs_slice_equals(user->name, BZS_DEFAULT_USER))
        access->is_open = user->is_on && user->needs_no_password;
    if (user->password_count > 0 && access->protects_memory)
        bzs_password_protect();
}

enum outcome { DONE, FAILED, CONFLICT };

/**
 * Activates `user` if `is_ready` is true and `before` is still the current version. It releases the
 * references to both users.
 */
static enum outcome install(struct bzs_access *access, struct bzs_user *before, struct bzs_user *user,
                            bool is_ready) {
    enum outcome outcome = FAILED;
    pthread_mutex_lock(&access->mutex);
    if (is_ready && bzs_users_find(&access->users, user->name) != before) {
        outcome = CONFLICT;
    } else if (is_ready && bzs_users_put(&access->users, user)) {
        outcome = DONE;
        activate(access, user, before);
        if (before != NULL)
            mark_outdated(before);
    }
    pthread_mutex_unlock(&access->mutex);
    bzs_user_release(before);
    bzs_user_release(user);
    return outcome;
}

bool bzs_access_change(struct bzs_access *access, struct bzs_slice name, struct bzs_user_change *change) {
    enum outcome outcome = CONFLICT;
    while (outcome == CONFLICT) {
        struct bzs_user *before = bzs_access_find(access, name);
        struct bzs_user *user =
            before != NULL ? bzs_user_copy(before) : bzs_user_create(name, change->opens_channels);
        bool is_ready = user != NULL && bzs_user_apply(user, change);
        if (user == NULL || is_ready) /* Every failure after this point is caused by a lack of memory. */
            change->why = BZS_RULE_NO_MEMORY;
        outcome = install(access, before, user, is_ready);
    }
    if (outcome == DONE)
        access->was_changed = true;
    return outcome == DONE;
}

bool bzs_access_set_requirepass(struct bzs_access *access, const struct bzs_password *password) {
    enum outcome outcome = CONFLICT;
    while (outcome == CONFLICT) {
        struct bzs_user *before = bzs_access_find(access, BZS_DEFAULT_USER);
        struct bzs_user *user = bzs_user_copy(before);
        outcome = install(access, before, user, user != NULL && bzs_user_set_password(user, password));
    }
    return outcome == DONE;
}

bool bzs_access_put(struct bzs_access *access, struct bzs_user *user) {
    enum outcome outcome = CONFLICT;
    while (outcome == CONFLICT)
        outcome = install(access, bzs_access_find(access, user->name), bzs_user_retain(user), true);
    return outcome == DONE;
}

bool bzs_access_delete(struct bzs_access *access, struct bzs_slice name) {
    pthread_mutex_lock(&access->mutex);
    struct bzs_user *user = bzs_users_find(&access->users, name);
    bool exists = user != NULL;
    if (exists) {
        mark_outdated(user);
        bzs_users_remove(&access->users, user);
        access->was_changed = true;
    }
    pthread_mutex_unlock(&access->mutex);
    return exists;
}

void bzs_access_replace_users(struct bzs_access *access, struct bzs_users *users) {
    pthread_mutex_lock(&access->mutex);
    struct bzs_users old = access->users;
    for (size_t i = 0; i < users->count; i++)
        activate(access, users->items[i], bzs_users_find(&old, users->items[i]->name));
    for (size_t i = 0; i < old.count; i++)
        mark_outdated(old.items[i]);
    access->users = *users;
    *users = old;
    pthread_mutex_unlock(&access->mutex);
}
