#include "acl/user_file.h"

#include <errno.h>
#include <string.h>

#include "acl/quoting.h"
#include "acl/user_text.h"
#include "base/grow.h"
#include "base/line_reader.h"
#include "base/words.h"
#include "settings/config_place.h"
#include "settings/config_rewrite.h"
#include "settings/whole_file.h"

/** The state while users are being read. */
struct parser {
    struct bzs_config *config;
    struct bzs_config_place place;
    struct bzs_users users;
    struct bzs_slice *words; /**< The words of the current line: the name and the rules. */
    size_t count, capacity;
    /** The line comes from the command line or the environment, so it replaces a user of the file. */
    bool is_option;
    struct bzs_users options; /**< The users that options have defined. */
};

static bool refuse(const struct parser *parser, const char *why) {
    bzs_config_refuse(&parser->place, "%s", why);
    return false;
}

static bool add_word(struct parser *parser, struct bzs_slice word) {
    struct bzs_slice *words = bzs_grow(parser->words, parser->count, &parser->capacity, sizeof(*words));
    if (words == NULL)
        return refuse(parser, BZS_RULE_NO_MEMORY);
    parser->words = words;
    words[parser->count++] = word;
    return true;
}

/**
 * Applies the rules of the current line to a user. The error names a rule by its number, because the rule may
 * be a password whose '>' is missing.
 */
static bool apply_words(struct parser *parser, struct bzs_user *user) {
    struct bzs_user_change change = {parser->words + 1, parser->count - 1,
                                     .opens_channels = parser->config->opens_channels != 0};
    return bzs_user_apply(user, &change) ||
           bzs_config_refuse(&parser->place, "rule %zu: %s", change.first + 1,
                             change.why != NULL ? change.why
                                                : "Unmatched parenthesis in selector definition");
}

static struct bzs_slice first_word(const struct parser *parser) {
    return parser->count > 0 ? parser->words[0] : bzs_slice_of("");
}

/** Creates a user from the words of the current line. */
static bool add_user(struct parser *parser, struct bzs_slice name) {
    const char *why = bzs_user_check_name(name);
    if (why != NULL)
        return refuse(parser, why);
    if (bzs_users_find(parser->is_option ? &parser->options : &parser->users, name) != NULL)
        return bzs_config_refuse(&parser->place, "Duplicate user '%.*s'", bzs_shown_size(name), name.data);
    struct bzs_user *user = bzs_user_create(name, parser->config->opens_channels != 0);
    const bool is_listed = user != NULL && bzs_users_put(&parser->users, user) &&
                           (!parser->is_option || bzs_users_put(&parser->options, user));
    bool is_added = is_listed ? apply_words(parser, user) : refuse(parser, BZS_RULE_NO_MEMORY);
    bzs_user_release(user);
    parser->count = 0;
    return is_added;
}

/**
 * Reads one line of the `aclfile`. As in Redis, quotes are ordinary characters there, except in the words
 * that quoting.h describes.
 */
static bool read_file_line(struct parser *parser, struct bzs_slice line) {
    struct bzs_slice word;
    if (!bzs_slice_next_word(&line, &word) || !bzs_slice_is(word, "user"))
        return refuse(parser, "should start with user keyword followed by the username");
    while (bzs_slice_next_word(&line, &word))
        if (!add_word(parser, word))
            return false;
    struct bzs_acl_word name;
    if (!bzs_acl_word_init(&name, first_word(parser)))
        return refuse(parser, BZS_RULE_NO_MEMORY);
    bool is_added = add_user(parser, name.text);
    bzs_acl_word_deinit(&name);
    return is_added;
}

static bool read_lines(struct parser *parser, char *text, size_t size) {
    struct bzs_line_reader reader;
    struct bzs_line line;
    bzs_line_reader_init(&reader, BZS_SYNTAX_ACL, text, size);
    for (enum bzs_line_result result; (result = bzs_line_reader_next(&reader, &line)) != BZS_LINE_END;) {
        parser->place.line = reader.number;
        if (result != BZS_LINE_OK)
            return refuse(parser, reader.reason);
        if (!bzs_line_is_blank(bzs_line_text(&line), BZS_SYNTAX_ACL) &&
            !read_file_line(parser, bzs_line_text(&line)))
            return false;
    }
    return true;
}

static bool read_file(struct parser *parser) {
    size_t size;
    char *text = bzs_whole_file_read(parser->config->aclfile, &size);
    parser->place.source = parser->config->aclfile;
    if (text == NULL)
        return refuse(parser, strerror(errno));
    bool is_read = read_lines(parser, text, size);
    explicit_bzero(text, size);
    free(text);
    return is_read;
}

/**
 * Returns true if a word of a `user` line must be taken literally, because its quotes are ordinary characters
 * and not the quoting of the configuration syntax. ACL LIST prints such words, for example `o'hara`,
 * `~it's:*`, or a quoted rule before the closing parenthesis of a selector.
 */
static bool is_verbatim(struct bzs_slice word, bool is_name) {
    char first = word.data[0], last = word.data[word.size - 1];
    bool has_quote = memchr(word.data, '"', word.size) != NULL || memchr(word.data, '\'', word.size) != NULL;
    if (!has_quote || last == '"' || last == '\'' || first == '\'')
        return false;
    if (first == '"')
        return !is_name && word.size > 2 && last == ')' && word.data[word.size - 2] == '"';
    return is_name || (first != '>' && first != '<' && !(first == '(' && word.data[1] == '"'));
}

static enum bzs_words_result next_config_word(char **cursor, const char *end, bool is_name,
                                              struct bzs_slice *word_out) {
    struct bzs_slice rest = {*cursor, (size_t)(end - *cursor)};
    if (!bzs_slice_next_word(&rest, word_out) || !is_verbatim(*word_out, is_name))
        return bzs_words_next(cursor, end, word_out);
    *cursor += rest.data - *cursor;
    return BZS_WORDS_WORD;
}

static bool read_config_line(struct parser *parser, const struct bzs_user_line *line) {
    struct bzs_slice word;
    enum bzs_words_result result;
    char *cursor = line->text;
    parser->place.source = line->said_at;
    parser->is_option = !line->is_from_file;
    while ((result = next_config_word(&cursor, line->text + line->size, parser->count == 0, &word)) ==
           BZS_WORDS_WORD)
        if (!add_word(parser, word))
            return false;
    bool is_read =
        result == BZS_WORDS_END ? add_user(parser, first_word(parser)) : refuse(parser, "unbalanced quotes");
    explicit_bzero(line->text, line->size);
    return is_read;
}

/**
 * Creates the default user unless a line has defined it. The user gets the password of `requirepass`, unless
 * there is an `aclfile` in which the default user is not `nopass`.
 */
static bool complete_default(struct parser *parser) {
    const struct bzs_config *config = parser->config;
    bool is_missing = bzs_users_find(&parser->users, BZS_DEFAULT_USER) == NULL;
    if (is_missing && !read_file_line(parser, bzs_slice_of("user default on nopass ~* &* +@all")))
        return false;
    struct bzs_user *user = bzs_users_find(&parser->users, BZS_DEFAULT_USER);
    if (!config->has_password || (config->aclfile != NULL && !user->needs_no_password))
        return true;
    return bzs_user_set_password(user, &config->password) || refuse(parser, BZS_RULE_NO_MEMORY);
}

bool bzs_user_file_load(struct bzs_access *access, struct bzs_config *config,
                        struct bzs_config_error *error_out) {
    struct parser parser = {.config = config, .place.error = error_out};
    bool is_read = config->aclfile == NULL || read_file(&parser);
    for (size_t i = 0; is_read && i < config->user_count; i++)
        is_read = read_config_line(&parser, &config->users[i]);
    is_read = is_read && complete_default(&parser);
    if (is_read && access != NULL)
        bzs_access_replace_users(access, &parser.users);
    bzs_users_deinit(&parser.users);
    bzs_users_deinit(&parser.options);
    free(parser.words);
    return is_read;
}

bool bzs_user_file_check(struct bzs_config *config, struct bzs_config_error *error_out) {
    return bzs_user_file_load(NULL, config, error_out);
}

/* ---- Writing ---- */

/** Returns the lines of all users as one string, which the caller frees, or NULL if memory ran out. */
static char *write_lines(struct bzs_access *access, bool quotes) {
    struct bzs_users users = {0};
    struct bzs_reply text = {.failed = !bzs_access_list(access, &users)};
    for (size_t i = 0; i < users.count; i++)
        bzs_user_write_line(users.items[i], quotes, &text);
    char *lines = text.failed ? NULL : strndup(text.data, text.size);
    bzs_reply_deinit(&text);
    bzs_users_deinit(&users);
    return lines;
}

void bzs_user_file_prepare(struct bzs_access *access) {
    free(write_lines(access, false));
}

static bool put_lines(void *lines, FILE *out) {
    return fputs(lines, out) >= 0;
}

bool bzs_user_file_save(struct bzs_access *access, struct bzs_config *config,
                        struct bzs_config_error *error_out) {
    const struct bzs_config_place place = {.source = config->aclfile, .error = error_out};
    char *lines = write_lines(access, true);
    int error = lines != NULL ? bzs_whole_file_replace(config->aclfile, put_lines, lines) : ENOMEM;
    free(lines);
    return error == 0 || bzs_config_refuse(&place, "%s", strerror(error));
}

/**
 * Keeps `requirepass` consistent with the default user. The setting would override the `user` line at the
 * next start. So if `user` lines are written, the setting is removed unless it is the user's only password.
 */
static void align_requirepass(struct bzs_access *access, struct bzs_config *config, bool writes_users) {
    struct bzs_user *user = bzs_access_find(access, BZS_DEFAULT_USER);
    pthread_mutex_lock(&config->mutex);
    if (user->password_count == 1 && bzs_password_is_copy(user->passwords, &config->password)) {
        /* The slow hash has already been computed for the user's copy, so the setting reuses it. */
        bzs_password_copy(&config->password, user->passwords);
    } else if (config->has_password && writes_users) {
        config->has_password = false;
        config->password_was_changed = true;
    }
    pthread_mutex_unlock(&config->mutex);
    bzs_user_release(user);
}

bool bzs_user_file_rewrite(struct bzs_access *access, struct bzs_config *config,
                           struct bzs_config_error *error_out) {
    const struct bzs_config_place place = {.error = error_out};
    bool writes_users =
        config->aclfile == NULL &&
        (access->was_changed ||
         (config->user_count > 0 && (config->password_was_changed || config->channel_default_was_changed)));
    align_requirepass(access, config, writes_users);
    char *lines = writes_users ? write_lines(access, false) : NULL;
    if (writes_users && lines == NULL)
        return bzs_config_refuse(&place, "out of memory");
    bool is_done = bzs_config_rewrite(config, lines, error_out);
    free(lines);
    return is_done;
}
