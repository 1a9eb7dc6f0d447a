#include "settings/config_rewrite.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/line_reader.h"
#include "base/words.h"
#include "settings/config_place.h"
#include "settings/whole_file.h"

/** A rewriting under way. */
struct rewriting {
    struct bzs_config *config;
    struct bzs_config file; /**< what the file says as it is */
    char *text;             /**< the contents of the file */
    size_t size;
    size_t *last_lines; /**< of each setting, the number of its last line; 0: none */
    char *users;
    bool lacks_memory, has_marker, has_include;
    FILE *out;
    const struct bzs_config_place *place; /**< for errors */
};

/** Writes a word so that it is read back as it is. */
static void put_word(FILE *out, const char *word) {
    bool is_plain = word[0] != '\0' && word[0] != '#';
    for (const char *c = word; *c != '\0'; c++)
        is_plain &= *c > ' ' && *c < 0x7F && *c != '"' && *c != '\'' && *c != '\\';
    if (is_plain) {
        fputs(word, out);
        return;
    }
    fputc('"', out);
    for (const char *c = word; *c != '\0'; c++)
        fprintf(out,
                *c == '"' || *c == '\\'  ? "\\%c"
                : *c >= ' ' && *c < 0x7F ? "%c"
                                         : "\\x%02x",
                (unsigned char)*c);
    fputc('"', out);
}

/** The password can only be written as what is known of it. */
static void put_secret(struct rewriting *rewriting) {
    char text[BZS_PASSWORD_TEXT_SIZE];
    if (!rewriting->config->has_password) {
        fputs("requirepass \"\"\n", rewriting->out);
        return;
    }
    if (!bzs_password_show(&rewriting->config->password, text))
        rewriting->lacks_memory = true;
    else
        fprintf(rewriting->out, "requirepass-hash %s\n", text);
}

/** Writes the line, or lines, of a setting. */
static void put_setting(struct rewriting *rewriting, const struct bzs_setting *setting) {
    char value[BZS_CONFIG_VALUE_SIZE];
    if (setting->kind == BZS_SECRET) {
        put_secret(rewriting);
        return;
    }
    bzs_config_show(rewriting->config, setting, value, sizeof(value));
    if (setting->kind == BZS_SAVE && rewriting->has_include && value[0] != '\0')
        fputs("save \"\"\n", rewriting->out); /* The lines would add to those of an included file. */
    fprintf(rewriting->out, "%s ", setting->name);
    if (bzs_setting_takes_list(setting) && setting->kind != BZS_WORDS && value[0] != '\0')
        fputs(value, rewriting->out); /* numbers and names: nothing to quote */
    else
        put_word(rewriting->out, value);
    fputc('\n', rewriting->out);
}

/** True if the file has to say something else about a setting. */
static bool differs(struct rewriting *rewriting, const struct bzs_setting *setting) {
    char now[BZS_CONFIG_VALUE_SIZE];
    char before[BZS_CONFIG_VALUE_SIZE];
    if (setting->change != BZS_CHANGES)
        return false;
    if (setting->kind == BZS_SECRET)
        return rewriting->config->password_was_changed;
    if (setting->kind == BZS_SAVE && !(rewriting->config->save_was_set && rewriting->file.save_was_set))
        return rewriting->config->save_was_set; /* the default depends on others */
    bzs_config_show(rewriting->config, setting, now, sizeof(now));
    bzs_config_show(&rewriting->file, setting, before, sizeof(before));
    return strcmp(now, before) != 0;
}

/** The setting of a line, NULL: a comment, or one that is none of the table. The hash counts as the password.
 */
static const struct bzs_setting *setting_of(struct rewriting *rewriting, const struct bzs_line *line) {
    const struct bzs_setting *setting = NULL;
    struct bzs_config_line words;
    char *copy = strndup(line->text, line->size);
    rewriting->lacks_memory |= copy == NULL;
    if (copy != NULL && bzs_config_split(rewriting->place, copy, copy + line->size, &words) &&
        words.count > 0)
        setting = bzs_setting_find(words.words[0]);
    if (copy != NULL)
        explicit_bzero(copy, line->size); /* it has zeros between its words now */
    free(copy);
    return setting != NULL && setting->kind == BZS_SECRET_HASH ? bzs_setting_find("requirepass") : setting;
}

/** Compares the first word of a line. The word may be quoted, as it may be when the file is read. */
static bool begins_with(const struct bzs_line *line, const char *word) {
    struct bzs_slice rest = bzs_line_text(line), first;
    char copy[64], *cursor = copy;
    if (!bzs_slice_next_word(&rest, &first) || first.size > sizeof(copy))
        return false;
    memcpy(copy, first.data, first.size);
    return bzs_words_next(&cursor, copy + first.size, &first) == BZS_WORDS_WORD && bzs_slice_is(first, word);
}

/** Notes the last line of each setting. Returns false if a line is refused. */
static bool find_lines(struct rewriting *rewriting) {
    struct bzs_line_reader reader;
    struct bzs_line line;
    enum bzs_line_result result;
    bzs_line_reader_init(&reader, BZS_SYNTAX_CONFIG, rewriting->text, rewriting->size);
    while ((result = bzs_line_reader_next(&reader, &line)) == BZS_LINE_OK) {
        const struct bzs_setting *setting = setting_of(rewriting, &line);
        if (setting != NULL)
            rewriting->last_lines[setting - bzs_settings] = reader.number;
        /* An included file may override the lines above it, so new values go to the end. */
        if (begins_with(&line, "include")) {
            memset(rewriting->last_lines, 0, bzs_setting_count * sizeof(*rewriting->last_lines));
            rewriting->has_include = true;
        }
        rewriting->has_marker |= bzs_slice_equals(bzs_line_text(&line), bzs_slice_of(BZS_REWRITE_MARKER));
    }
    return result == BZS_LINE_END || bzs_config_refuse(rewriting->place, "%s:%zu: %s",
                                                       rewriting->config->file, reader.number, reader.reason);
}

/** Copies a line with its byte order mark. CRLF is kept, and any other line ending becomes LF. */
static void copy_line(FILE *out, const struct bzs_line *line) {
    size_t size = (size_t)(line->text - line->raw.data) + line->size;
    fwrite(line->raw.data, 1, size, out);
    fputs(line->raw.size - size == 2 ? "\r\n" : "\n", out);
}

static void put_lines(struct rewriting *rewriting) {
    struct bzs_line_reader reader;
    struct bzs_line line;
    bzs_line_reader_init(&reader, BZS_SYNTAX_CONFIG, rewriting->text, rewriting->size);
    while (bzs_line_reader_next(&reader, &line) == BZS_LINE_OK) {
        const struct bzs_setting *setting = setting_of(rewriting, &line);
        if (rewriting->users != NULL && begins_with(&line, "user"))
            continue;
        if (setting == NULL || !differs(rewriting, setting))
            copy_line(rewriting->out, &line);
        else if (rewriting->last_lines[setting - bzs_settings] == reader.number)
            put_setting(rewriting, setting);
    }
}

static void put_new_settings(struct rewriting *rewriting) {
    bool marked = rewriting->has_marker;
    for (size_t i = 0; i < bzs_setting_count; i++) {
        if (rewriting->last_lines[i] != 0 || !differs(rewriting, &bzs_settings[i]))
            continue;
        if (!marked)
            fputs("\n" BZS_REWRITE_MARKER "\n", rewriting->out);
        marked = true;
        put_setting(rewriting, &bzs_settings[i]);
    }
}

static void put_users(FILE *out, char *users) {
    while (users != NULL && *users != '\0') {
        size_t size = strcspn(users, " \n");
        char behind = users[size];
        users[size] = '\0';
        put_word(out, users);
        fputc(behind, out);
        users += size + 1;
    }
}

static bool put_all(void *user, FILE *out) {
    struct rewriting *rewriting = user;
    rewriting->out = out;
    put_lines(rewriting);
    put_new_settings(rewriting);
    put_users(out, rewriting->users);
    if (rewriting->lacks_memory)
        errno = ENOMEM;
    return !rewriting->lacks_memory;
}

static bool replace(struct rewriting *rewriting, const char *name) {
    if (rewriting->users != NULL && rewriting->file.includes_users)
        return bzs_config_refuse(rewriting->place,
                                 "users have changed, and some are defined in an included file");
    const struct bzs_config *config = rewriting->config;
    if (config->group.address != NULL && config->group.secret == NULL &&
        (config->has_password || rewriting->users != NULL))
        return bzs_config_refuse(rewriting->place,
                                 "a member with passwords or users does not start without 'group-secret'; "
                                 "set the same one on all members first");
    if (!bzs_config_check_inert(rewriting->config, &rewriting->file, rewriting->place))
        return false; /* The next start would fail. */
    int error = bzs_whole_file_replace(name, put_all, rewriting);
    return error == 0 || bzs_config_refuse(rewriting->place, "%s", strerror(error));
}

static bool read_text(struct rewriting *rewriting, const char *path) {
    rewriting->text = bzs_whole_file_read(path, &rewriting->size);
    return rewriting->text != NULL || bzs_config_refuse(rewriting->place, "%s", strerror(errno));
}

bool bzs_config_rewrite(struct bzs_config *config, char *users, struct bzs_config_error *error_out) {
    const struct bzs_config_place place = {.error = error_out};
    struct rewriting rewriting = {.config = config, .users = users, .place = &place};
    if (!bzs_config_init(&rewriting.file))
        return bzs_config_refuse(&place, "out of memory");
    rewriting.last_lines = calloc(bzs_setting_count, sizeof(*rewriting.last_lines));
    bool done = rewriting.last_lines != NULL || bzs_config_refuse(&place, "out of memory");
    done = done && bzs_config_read_file(&rewriting.file, config->file, &place) &&
           read_text(&rewriting, config->file) && find_lines(&rewriting) && replace(&rewriting, config->file);
    if (rewriting.text != NULL)
        explicit_bzero(rewriting.text, rewriting.size);
    free(rewriting.text);
    free(rewriting.last_lines);
    bzs_config_deinit(&rewriting.file);
    return done;
}
