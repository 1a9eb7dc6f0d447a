#include "acl/user_changes.h"

#include <string.h>

#include "acl/quoting.h"
#include "acl/user_text.h"
#include "base/grow.h"

void bzs_user_changes_write_all(struct bzs_access *access, struct bzs_reply *text) {
    struct bzs_users users = {0};
    text->failed |= !bzs_access_list(access, &users);
    for (size_t i = 0; i < users.count; i++)
        bzs_user_write_line(users.items[i], true, text);
    bzs_users_deinit(&users);
}

void bzs_user_changes_write_deletion(struct bzs_slice name, struct bzs_reply *text) {
    bzs_reply_raw(text, "delete ", strlen("delete "));
    bzs_acl_word_write(text, name);
    bzs_reply_raw(text, "\n", 1);
}

/* ---- Reading the lines ---- */

/**
 * The net effect of all lines of a text. It is collected before anything is applied, so that clients never
 * see the state after only some of the lines.
 */
struct effect {
    const struct bzs_messages *messages;
    struct bzs_users defined;
    /** A deleted user stays in this list even if a later line defines the name again. */
    struct bzs_users deleted;
    struct bzs_slice *rules;
    size_t capacity;
};

/** Creates a user from its rules. Returns NULL if memory ran out. */
static struct bzs_user *create_user(struct effect *effect, struct bzs_slice name, struct bzs_slice rules) {
    struct bzs_user_change change = {0};
    for (struct bzs_slice rule; bzs_slice_next_word(&rules, &rule);) {
        struct bzs_slice *grown = bzs_grow(effect->rules, change.count, &effect->capacity, sizeof(rule));
        if (grown == NULL)
            return NULL;
        change.rules = effect->rules = grown;
        grown[change.count++] = rule;
    }
    struct bzs_user *user = bzs_user_create(name, false);
    if (user == NULL || bzs_user_apply(user, &change))
        return user;
    bzs_user_release(user);
    if (change.why != NULL && strcmp(change.why, BZS_RULE_NO_MEMORY) == 0)
        return NULL;
    bzs_say(
        effect->messages, BZS_WARNING,
        "the user '%.*s' is disabled on this member, which cannot read its rule %zu: upgrade this member, or "
        "reset the user with ACL SETUSER",
        bzs_shown_size(name), name.data, change.first + 1);
    return bzs_user_create(name, false);
}

static bool add_line(struct effect *effect, bool deletes, struct bzs_slice name, struct bzs_slice rules) {
    if (bzs_user_check_name(name) != NULL || (deletes && bzs_slice_equals(name, BZS_DEFAULT_USER)))
        return true;
    struct bzs_user *earlier = bzs_users_find(&effect->defined, name);
    if (deletes && earlier != NULL)
        bzs_users_remove(&effect->defined, earlier);
    struct bzs_user *user = create_user(effect, name, rules);
    bool is_added = user != NULL && bzs_users_put(deletes ? &effect->deleted : &effect->defined, user);
    bzs_user_release(user);
    return is_added;
}

/** Reads a line, or skips it if it is of an unknown kind. Returns false if memory ran out. */
static bool read_line(struct effect *effect, struct bzs_slice line) {
    struct bzs_slice kind, word;
    struct bzs_acl_word name;
    if (!bzs_slice_next_word(&line, &kind) || !bzs_slice_next_word(&line, &word) ||
        !(bzs_slice_is(kind, "user") || bzs_slice_is(kind, "delete")))
        return true;
    if (!bzs_acl_word_init(&name, word))
        return false;
    bool is_read = add_line(effect, bzs_slice_is(kind, "delete"), name.text, line);
    bzs_acl_word_deinit(&name);
    return is_read;
}

static bool read_text(struct effect *effect, struct bzs_slice text) {
    for (const char *end; text.size > 0 && (end = memchr(text.data, '\n', text.size)) != NULL;) {
        size_t size = (size_t)(end - text.data);
        if (!read_line(effect, (struct bzs_slice){text.data, size}))
            return false;
        text = bzs_slice_from(text, size + 1);
    }
    return true;
}

/* ---- Activating the users ---- */

static struct bzs_password *find_password(const struct bzs_user *user, const struct bzs_password *password) {
    for (struct bzs_password *own = user->passwords; own < user->passwords + user->password_count; own++)
        if (own->has_digest && password->has_digest
                ? memcmp(own->digest, password->digest, BZS_HASH_SIZE) == 0
                : bzs_password_equals(own, password))
            return own;
    return NULL;
}

/** Returns true if every login that `before` has accepted would also succeed with `user`. */
static bool accepts_logins_of(const struct bzs_user *user, const struct bzs_user *before) {
    bool accepts = user->is_on && (user->needs_no_password || !before->needs_no_password);
    for (size_t i = 0; accepts && !user->needs_no_password && i < before->password_count; i++)
        accepts = find_password(user, &before->passwords[i]) != NULL;
    return accepts || !before->is_on;
}

/**
 * Prepares a user to replace its previous version `before`. This decides whether the user's clients are
 * disconnected, and copies the fast hashes of passwords that have already been verified.
 */
static void prepare_replacement(struct bzs_user *user, const struct bzs_user *before,
                                bool revalidates_logins) {
    user->ends_logins = revalidates_logins && !accepts_logins_of(user, before);
    for (size_t i = 0; i < user->password_count; i++) {
        const struct bzs_password *known = find_password(before, &user->passwords[i]);
        if (known != NULL && !known->has_digest && !user->passwords[i].has_digest)
            bzs_password_copy(&user->passwords[i], known);
    }
}

static bool apply(struct bzs_access *access, struct effect *effect, const struct bzs_user_changes *changes) {
    for (size_t i = 0; i < effect->defined.count; i++) {
        struct bzs_user *user = effect->defined.items[i], *before = bzs_access_find(access, user->name);
        if (before != NULL)
            prepare_replacement(user, before, changes->revalidates_logins);
        bzs_user_release(before);
    }
    access->was_changed = true;
    if (changes->is_whole) {
        bzs_access_replace_users(access, &effect->defined);
        return true;
    }
    for (size_t i = 0; i < effect->deleted.count; i++)
        (void)bzs_access_delete(access, effect->deleted.items[i]->name);
    bool is_done = true;
    for (size_t i = 0; i < effect->defined.count; i++)
        is_done &= bzs_access_put(access, effect->defined.items[i]);
    return is_done;
}

bool bzs_user_changes_apply(struct bzs_access *access, const struct bzs_user_changes *changes,
                            const struct bzs_messages *messages) {
    struct effect effect = {.messages = messages};
    /* The default user has to exist, even if the text is damaged. */
    bool is_done = (!changes->is_whole || read_line(&effect, bzs_slice_of("user default off"))) &&
                   read_text(&effect, changes->text) && apply(access, &effect, changes);
    bzs_users_deinit(&effect.defined);
    bzs_users_deinit(&effect.deleted);
    free(effect.rules);
    return is_done;
}

/* ---- Comparing ---- */

static void write_without_passwords(const struct bzs_user *user, struct bzs_reply *text) {
    struct bzs_user *copy = bzs_user_copy(user);
    text->failed = copy == NULL;
    if (copy == NULL)
        return;
    copy->password_count = 0;
    bzs_user_write_line(copy, true, text);
    bzs_user_release(copy);
}

static bool differs(const struct bzs_user *one, const struct bzs_user *other) {
    struct bzs_reply first = {0}, second = {0};
    write_without_passwords(one, &first);
    write_without_passwords(other, &second);
    bool has_other_rules = !first.failed && !second.failed &&
                           !bzs_slice_equals((struct bzs_slice){first.data, first.size},
                                             (struct bzs_slice){second.data, second.size});
    bzs_reply_deinit(&first);
    bzs_reply_deinit(&second);
    return has_other_rules || one->password_count != other->password_count;
}

const struct bzs_user *bzs_user_changes_find_different(struct bzs_access *access,
                                                       const struct bzs_users *users) {
    for (size_t i = 0; i < users->count; i++) {
        struct bzs_user *active = bzs_access_find(access, users->items[i]->name);
        bool is_different = active == NULL || differs(users->items[i], active);
        bzs_user_release(active);
        if (is_different)
            return users->items[i];
    }
    return NULL;
}
