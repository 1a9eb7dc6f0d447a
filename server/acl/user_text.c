#include "acl/user_text.h"

#include <string.h>

#include "acl/quoting.h"

enum { FLAGS_MAX = 3 };

/** A list of words that is being written. */
struct words {
    struct bzs_reply text;
    bool is_line; /**< The words will be parsed as rules again. */
    bool quotes, needs_space;
};

static void put(struct words *words, const char *sign, const char *rest) {
    struct bzs_reply word = {0}, *target = words->quotes ? &word : &words->text;
    bzs_reply_raw(&words->text, " ", words->needs_space);
    words->needs_space = true;
    bzs_reply_raw(target, sign, strlen(sign));
    bzs_reply_raw(target, rest, strlen(rest));
    if (!words->quotes)
        return;
    words->text.failed |= word.failed;
    bzs_acl_word_write(&words->text, (struct bzs_slice){word.data, word.size});
    bzs_reply_deinit(&word);
}

/** Writes a hash that the rule `#` accepts. Returns false if memory ran out. */
static bool show_password(struct bzs_password *password, char hash_out[BZS_PASSWORD_TEXT_SIZE]) {
    return bzs_password_show_digest(password, hash_out) || bzs_password_show(password, hash_out);
}

static void put_commands(struct words *words, const struct bzs_rules *rules) {
    put(words, rules->has_all ? "+" : "-", "@all");
    for (size_t i = 0; i < rules->count; i++)
        put(words, rules->items[i].rights != 0 ? "+" : "-", rules->items[i].text.data);
}

static void put_keys(struct words *words, const struct bzs_rules *rules) {
    static const char *const signs[] = {
        [BZS_MAY_READ] = "%R~", [BZS_MAY_WRITE] = "%W~", [BZS_MAY_BOTH] = "~"};
    if (rules->has_all)
        put(words, "~", "*");
    for (size_t i = 0; i < rules->count; i++) {
        const struct bzs_rule *rule = &rules->items[i];
        /* `~*` is written as `%RW~*` here, because the parser would refuse any pattern that follows `~*`. */
        bool is_star = words->is_line && rule->rights == BZS_MAY_BOTH && bzs_slice_is(rule->text, "*");
        put(words, is_star ? "%RW~" : signs[rule->rights], rule->text.data);
    }
}

static void put_channels(struct words *words, const struct bzs_rules *rules) {
    if (rules->has_all)
        put(words, "&", "*");
    for (size_t i = 0; i < rules->count; i++)
        put(words, "&", rules->items[i].text.data);
}

static void put_selector(struct words *words, const struct bzs_selector *selector) {
    put_keys(words, &selector->keys);
    if (!selector->channels.has_all)
        put(words, "", "resetchannels");
    put_channels(words, &selector->channels);
    put_commands(words, &selector->commands);
}

static size_t flags_of(const struct bzs_user *user, const char *flags_out[FLAGS_MAX]) {
    size_t count = 0;
    flags_out[count++] = user->is_on ? "on" : "off";
    if (user->needs_no_password)
        flags_out[count++] = "nopass";
    if (user->payload_flag != NULL)
        flags_out[count++] = user->payload_flag;
    return count;
}

/**
 * Writes `resetpass` and `resetkeys` where they are needed, because every server starts with a default user
 * that has `nopass ~*`, and these would remain if the line were passed to ACL SETUSER.
 */
static void put_resets(struct words *words, const struct bzs_user *user) {
    if (user->password_count == 0 && !user->needs_no_password)
        put(words, "", "resetpass");
    if (!user->selectors->keys.has_all)
        put(words, "", "resetkeys");
}

static void put_user(struct words *words, const struct bzs_user *user) {
    const char *flags[FLAGS_MAX];
    put(words, "user", "");
    put(words, "", user->name.data);
    for (size_t i = 0, count = flags_of(user, flags); i < count; i++)
        put(words, "", flags[i]);
    for (size_t i = 0; i < user->password_count; i++) {
        char hash[BZS_PASSWORD_TEXT_SIZE] = "";
        words->text.failed |= !show_password(&user->passwords[i], hash);
        put(words, "#", hash);
    }
    if (bzs_slice_equals(user->name, BZS_DEFAULT_USER))
        put_resets(words, user);
    put_selector(words, user->selectors);
    for (size_t i = 1; i < user->selector_count; i++) {
        put(words, "(", "");
        words->needs_space = false;
        put_selector(words, &user->selectors[i]);
        bzs_reply_raw(&words->text, ")", 1);
    }
}

void bzs_user_write_line(const struct bzs_user *user, bool quotes, struct bzs_reply *text) {
    struct words words = {.is_line = true, .quotes = quotes};
    put_user(&words, user);
    bzs_reply_take(text, &words.text);
    bzs_reply_raw(text, "\n", 1);
}

static void reply_words(struct bzs_reply *reply, struct words *words) {
    bzs_reply_bulk_head(reply, words->text.size);
    bzs_reply_take(reply, &words->text);
    bzs_reply_raw(reply, "\r\n", 2);
}

void bzs_user_reply_line(const struct bzs_user *user, struct bzs_reply *reply) {
    struct words words = {.is_line = true, .quotes = true};
    put_user(&words, user);
    reply_words(reply, &words);
}

static void reply_field(struct bzs_reply *reply, const char *name, const struct bzs_rules *rules,
                        void (*put_rules)(struct words *, const struct bzs_rules *)) {
    struct words words = {0};
    put_rules(&words, rules);
    bzs_reply_text(reply, name);
    reply_words(reply, &words);
}

static void reply_selector(struct bzs_reply *reply, const struct bzs_selector *selector) {
    reply_field(reply, "commands", &selector->commands, put_commands);
    reply_field(reply, "keys", &selector->keys, put_keys);
    reply_field(reply, "channels", &selector->channels, put_channels);
}

void bzs_user_reply_fields(const struct bzs_user *user, struct bzs_reply *reply) {
    const char *flags[FLAGS_MAX];
    size_t flag_count = flags_of(user, flags);
    bzs_reply_map(reply, 6);
    bzs_reply_text(reply, "flags");
    bzs_reply_set(reply, flag_count);
    for (size_t i = 0; i < flag_count; i++)
        bzs_reply_text(reply, flags[i]);
    bzs_reply_text(reply, "passwords");
    bzs_reply_array(reply, user->password_count);
    for (size_t i = 0; i < user->password_count; i++) {
        char hash[BZS_PASSWORD_TEXT_SIZE] = "";
        reply->failed |= !show_password(&user->passwords[i], hash);
        bzs_reply_text(reply, hash);
    }
    reply_selector(reply, user->selectors);
    bzs_reply_text(reply, "selectors");
    bzs_reply_array(reply, user->selector_count - 1);
    for (size_t i = 1; i < user->selector_count; i++) {
        bzs_reply_map(reply, 3);
        reply_selector(reply, &user->selectors[i]);
    }
}
