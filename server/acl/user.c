#include "acl/user.h"

#include <stdlib.h>
#include <string.h>

#include "acl/quoting.h"

static const char sanitizes[] = "sanitize-payload", skips_sanitizing[] = "skip-sanitize-payload";

static struct bzs_selector *add_selector(struct bzs_user *user, bool opens_channels) {
    struct bzs_selector *all = realloc(user->selectors, (user->selector_count + 1) * sizeof(*all));
    if (all == NULL)
        return NULL;
    user->selectors = all;
    all[user->selector_count] = (struct bzs_selector){.channels.has_all = opens_channels};
    return &all[user->selector_count++];
}

static void keep_selectors(struct bzs_user *user, size_t count) {
    while (user->selector_count > count)
        bzs_selector_deinit(&user->selectors[--user->selector_count]);
}

static bool add_password(struct bzs_user *user, const struct bzs_password *password) {
    struct bzs_password *all = realloc(user->passwords, (user->password_count + 1) * sizeof(*all));
    if (all == NULL)
        return false;
    user->passwords = all;
    user->needs_no_password = false;
    bzs_password_copy(&all[user->password_count++], password);
    return true;
}

static void drop_passwords(struct bzs_user *user, bool needs_none) {
    user->password_count = 0;
    user->needs_no_password = needs_none;
}

const char *bzs_user_check_name(struct bzs_slice name) {
    if (name.size == 0)
        return "Usernames can't be empty";
    return bzs_rule_is_word(name) ? NULL : "Usernames can't contain spaces or null characters";
}

struct bzs_user *bzs_user_create(struct bzs_slice name, bool opens_channels) {
    struct bzs_user *user = calloc(1, sizeof(*user) + name.size + 1);
    if (user == NULL || add_selector(user, opens_channels) == NULL) {
        free(user);
        return NULL;
    }
    user->name = (struct bzs_slice){memcpy(user + 1, name.data, name.size), name.size};
    user->payload_flag = bzs_slice_equals(name, BZS_DEFAULT_USER) ? NULL : sanitizes;
    user->ref_count = 1;
    return user;
}

struct bzs_user *bzs_user_copy(const struct bzs_user *user) {
    struct bzs_user *copy = bzs_user_create(user->name, false);
    bool is_complete = copy != NULL;
    for (size_t i = 0; is_complete && i < user->selector_count; i++)
        is_complete = (i == 0 || add_selector(copy, false) != NULL) &&
                      bzs_selector_copy(&copy->selectors[i], &user->selectors[i]);
    for (size_t i = 0; is_complete && i < user->password_count; i++)
        is_complete = add_password(copy, &user->passwords[i]);
    if (!is_complete) {
        bzs_user_release(copy);
        return NULL;
    }
    copy->is_on = user->is_on;
    copy->needs_no_password = user->needs_no_password;
    copy->payload_flag = user->payload_flag;
    return copy;
}

struct bzs_user *bzs_user_retain(struct bzs_user *user) {
    if (user != NULL)
        atomic_fetch_add(&user->ref_count, 1);
    return user;
}

void bzs_user_release(struct bzs_user *user) {
    if (user == NULL || atomic_fetch_sub(&user->ref_count, 1) > 1)
        return;
    keep_selectors(user, 0);
    free(user->selectors);
    free(user->passwords);
    free(user);
}

/* ---- Passwords ---- */

bool bzs_user_set_password(struct bzs_user *user, const struct bzs_password *password) {
    drop_passwords(user, password == NULL);
    return password == NULL || add_password(user, password);
}

enum bzs_match bzs_user_check_password(const struct bzs_user *user, struct bzs_slice password,
                                       bool may_be_slow) {
    struct bzs_guess guess;
    enum bzs_match best = user->is_on && user->needs_no_password ? BZS_MATCH_YES : BZS_MATCH_NO;
    bzs_guess_of_text(&guess, password);
    for (size_t i = 0; user->is_on && i < user->password_count && best != BZS_MATCH_YES; i++) {
        enum bzs_match match = bzs_password_match(&user->passwords[i], &guess, false);
        best = match != BZS_MATCH_NO ? match : best;
    }
    for (size_t i = 0; may_be_slow && i < user->password_count && best == BZS_MATCH_UNKNOWN; i++)
        if (bzs_password_match(&user->passwords[i], &guess, true) == BZS_MATCH_YES)
            best = BZS_MATCH_YES;
    explicit_bzero(&guess, sizeof(guess));
    return best;
}

bool bzs_user_is_sealed(const struct bzs_user *user) {
    for (size_t i = 0; i < user->password_count; i++)
        if (!user->passwords[i].quick.is_known)
            return true;
    return false;
}

bool bzs_user_is_slow_to_show(const struct bzs_user *user) {
    for (size_t i = 0; i < user->password_count; i++)
        if (!user->passwords[i].has_digest && !user->passwords[i].slow.is_known)
            return true;
    return false;
}

static const char no_such_password[] = "The password you are trying to remove from the user does not exist";

static void remove_password(struct bzs_user *user, size_t index) {
    memmove(&user->passwords[index], &user->passwords[--user->password_count], sizeof(*user->passwords));
}

/** If the password was given as a rule `#<sha256>`, stores that digest so that ACL LIST can show it. */
static void keep_digest(struct bzs_password *password, const struct bzs_guess *guess, char sign) {
    if (sign != '#')
        return;
    password->has_digest = true;
    memcpy(password->digest, guess->digest, BZS_HASH_SIZE);
}

/** Adds or removes a password, which may be stored several times with different salts. */
static const char *change_password(struct bzs_user *user, const struct bzs_guess *guess, char sign) {
    struct bzs_password password;
    size_t count = user->password_count;
    bool adds = sign == '>' || sign == '#';
    for (size_t i = count; i-- > 0;) {
        enum bzs_match match = bzs_password_match(&user->passwords[i], guess, true);
        if (match == BZS_MATCH_UNKNOWN)
            return BZS_RULE_NO_MEMORY;
        if (match == BZS_MATCH_YES && adds) {
            keep_digest(&user->passwords[i], guess, sign);
            return NULL;
        }
        if (match == BZS_MATCH_YES)
            remove_password(user, i);
    }
    if (!adds)
        return user->password_count < count ? NULL : no_such_password;
    bzs_password_init(&password, guess);
    keep_digest(&password, guess, sign);
    return add_password(user, &password) ? NULL : BZS_RULE_NO_MEMORY;
}

/** Adds or removes a salted hash, as ACL LIST shows it. */
static const char *change_salted_hash(struct bzs_user *user, const struct bzs_password *hash, bool adds) {
    for (size_t i = 0; i < user->password_count; i++) {
        if (!bzs_password_equals(&user->passwords[i], hash))
            continue;
        if (!adds)
            remove_password(user, i);
        return NULL;
    }
    if (!adds)
        return no_such_password;
    return add_password(user, hash) ? NULL : BZS_RULE_NO_MEMORY;
}

static const char *apply_password(struct bzs_user *user, char sign, struct bzs_slice text) {
    struct bzs_password stored;
    struct bzs_guess guess;
    if (sign == '>' || sign == '<')
        bzs_guess_of_text(&guess, text);
    else if (bzs_password_read(&stored, text))
        return change_salted_hash(user, &stored, sign == '#');
    else if (!bzs_guess_of_digest(&guess, text))
        return "The password hash must be exactly 64 characters and contain only lowercase hexadecimal "
               "characters";
    const char *why = change_password(user, &guess, sign);
    explicit_bzero(&guess, sizeof(guess));
    return why;
}

/* ---- Rules ---- */

static const char *reset(struct bzs_user *user, bool opens_channels) {
    user->is_on = false;
    user->payload_flag = sanitizes;
    drop_passwords(user, false);
    keep_selectors(user, 0);
    return add_selector(user, opens_channels) != NULL ? NULL : BZS_RULE_NO_MEMORY;
}

static const char *apply_rule(struct bzs_user *user, struct bzs_slice rule, bool opens_channels) {
    char sign = rule.data[0];
    if (sign == '>' || sign == '<' || sign == '#' || sign == '!')
        return apply_password(user, sign, bzs_slice_from(rule, 1));
    if (bzs_slice_is(rule, "reset"))
        return reset(user, opens_channels);
    if (bzs_slice_is(rule, "on") || bzs_slice_is(rule, "off"))
        user->is_on = bzs_slice_is(rule, "on");
    else if (bzs_slice_is(rule, "nopass") || bzs_slice_is(rule, "resetpass"))
        drop_passwords(user, bzs_slice_is(rule, "nopass"));
    else if (bzs_slice_is(rule, sanitizes) || bzs_slice_is(rule, skips_sanitizing))
        user->payload_flag = bzs_slice_is(rule, sanitizes) ? sanitizes : skips_sanitizing;
    else if (bzs_slice_is(rule, "clearselectors"))
        keep_selectors(user, 1);
    else
        return bzs_selector_apply(user->selectors, rule);
    return NULL;
}

static bool closes_selector(struct bzs_slice rule) {
    return rule.size > 0 && rule.data[rule.size - 1] == ')';
}

/** Applies a rule that may be quoted: to a selector in parentheses, or to the user if `selector` is NULL. */
static const char *apply_word(struct bzs_user *user, struct bzs_selector *selector, struct bzs_slice given,
                              bool opens_channels) {
    struct bzs_acl_word rule;
    if (!bzs_acl_word_init(&rule, given))
        return BZS_RULE_NO_MEMORY;
    const char *why = BZS_RULE_SYNTAX;
    if (selector == NULL)
        why = apply_rule(user, rule.text, opens_channels);
    /* A rule in a selector must not end with ')', which would close the selector when a file is read back. */
    else if (!closes_selector(rule.text))
        why = bzs_selector_apply(selector, rule.text);
    bzs_acl_word_deinit(&rule);
    return why;
}

static const char *apply_selector(struct bzs_user *user, const struct bzs_user_change *change) {
    struct bzs_selector *selector = add_selector(user, change->opens_channels);
    const char *why = selector != NULL ? NULL : BZS_RULE_NO_MEMORY;
    for (size_t i = change->first; i <= change->last; i++) {
        struct bzs_slice rest = bzs_slice_from(change->rules[i], i == change->first), rule;
        rest.size -= i == change->last;
        while (why == NULL && bzs_slice_next_word(&rest, &rule))
            why = apply_word(user, selector, rule, change->opens_channels);
    }
    return why;
}

static bool opens_selector(struct bzs_slice rule) {
    return rule.size > 0 && rule.data[0] == '(';
}

/** Finds the end of the rule at `first`. Returns false if its parenthesis is not closed. */
static bool find_last(struct bzs_user_change *change) {
    change->last = change->first;
    while (opens_selector(change->rules[change->first]) && !closes_selector(change->rules[change->last]))
        if (++change->last == change->count)
            return false;
    return true;
}

bool bzs_user_apply(struct bzs_user *user, struct bzs_user_change *change) {
    change->why = NULL;
    for (change->first = 0; change->first < change->count; change->first = change->last + 1)
        if (!find_last(change)) /* An unclosed parenthesis is reported before any other error. */
            return false;
    for (change->first = 0; change->first < change->count; change->first = change->last + 1) {
        struct bzs_slice rule = change->rules[change->first];
        find_last(change);
        if (opens_selector(rule))
            change->why = apply_selector(user, change);
        else if (rule.size > 0)
            change->why = apply_word(user, NULL, rule, change->opens_channels);
        if (change->why != NULL)
            return false;
    }
    return true;
}
