#include "settings/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "settings/config_inert.h"
#include "settings/config_place.h"

bool bzs_setting_takes_list(const struct bzs_setting *setting) {
    return setting->kind == BZS_WORDS || setting->kind == BZS_SAVE || setting->kind == BZS_LIMITS ||
           setting->kind == BZS_SHUTDOWN || setting->kind == BZS_PERCENTILES;
}

bool bzs_config_takes_list(const char *name) {
    const struct bzs_setting *setting = bzs_setting_find(name);
    return setting != NULL && bzs_setting_takes_list(setting);
}

/** Shows the right form to who wrote `port=1234`, and the right name to who mistyped it. */
static bool refuse_unknown(const struct bzs_config_place *place, const char *word) {
    char name[64];
    size_t size = strcspn(word, "=");
    snprintf(name, sizeof(name), "%.*s", (int)size, word);
    const char *nearest = bzs_config_nearest_name(word, strlen(word) < 6 ? strlen(word) / 3 : 2);
    const char *secret = bzs_config_secret_at_start(word);
    if (strcasecmp(word, "loadmodule") == 0)
        return bzs_config_refuse(place, "'loadmodule' is not supported: there are no modules");
    if (word[size] != '=' && nearest != NULL)
        return bzs_config_refuse(place, "unknown setting '%s'; did you mean '%s'?", word, nearest);
    if (secret != NULL) /* the rest of the word may be a password */
        return bzs_config_refuse(place, "'%s' must be followed by a space and its value", secret);
    if (word[size] == '\0' || bzs_setting_find(name) == NULL)
        return bzs_config_refuse(place, "unknown setting '%s'", word);
    return bzs_config_refuse(place, "unknown setting '%s'; write %s%s %s", word, place->line == 0 ? "--" : "",
                             name, word + size + 1);
}

static bool note_place(char **said_at, const struct bzs_config_place *place) {
    free(*said_at);
    int size = place->line > 0 ? asprintf(said_at, "%s:%zu", place->source, place->line)
                               : asprintf(said_at, "%s", place->source);
    if (size < 0)
        *said_at = NULL;
    return size >= 0 || bzs_config_refuse(place, "out of memory");
}

/** Notes a setting that means nothing here; refuses it where that would be less safe than it seems. */
static bool apply_inert(struct bzs_config *config, const struct bzs_inert *setting,
                        const struct bzs_config_place *place, const struct bzs_config_line *line) {
    if (line->count == 1)
        return bzs_config_refuse(place, "'%s' takes a value", setting->name);
    if (setting->kind == BZS_INERT_REFUSED && !bzs_inert_is_default(setting, line))
        return bzs_config_refuse(place, "'%s' is not supported; leave it out", setting->name);
    if (setting->kind == BZS_INERT_OF_CLUSTER && !bzs_inert_is_default(setting, line))
        return bzs_config_refuse(
            place, "'%s' is not supported; leave it out, and see 'group' and 'group-tls' for several servers",
            setting->name);
    struct bzs_inert_use *use = &config->inert[setting - bzs_inert_settings];
    bool keeps_value =
        bzs_config_secret_at_start(setting->name) == NULL && strcasecmp(line->words[1], setting->value) != 0;
    return note_place(&use->said_at, place) &&
           bzs_config_set_text(place, &use->value, keeps_value ? line->words[1] : "");
}

struct bzs_config_place bzs_config_place_of(const struct bzs_config *config, const char *name,
                                            const struct bzs_config_place *otherwise) {
    const char *said_at = config->said_at[bzs_setting_find(name) - bzs_settings];
    return said_at == NULL ? *otherwise
                           : (struct bzs_config_place){.source = said_at, .error = otherwise->error};
}

/** Stores a `user` line until the commands that its rules name have been registered. */
static bool keep_user(struct bzs_config *config, const struct bzs_config_place *place,
                      const struct bzs_config_line *line) {
    struct bzs_user_line *users = realloc(config->users, (config->user_count + 1) * sizeof(*users));
    size_t size = 0;
    if (users == NULL)
        return bzs_config_refuse(place, "out of memory");
    config->users = users;
    for (size_t i = 1; i < line->count; i++)
        size += 1 + strlen(line->words[i]);
    char *text = calloc(1, size + 1), *end = text;
    if (text == NULL)
        return bzs_config_refuse(place, "out of memory");
    for (size_t i = 1; i < line->count; i++)
        end = stpcpy(stpcpy(end, " "), line->words[i]);
    users[config->user_count] =
        (struct bzs_user_line){.text = text, .size = size, .is_from_file = place->depth > 0};
    config->includes_users |= place->depth > 1;
    return note_place(&users[config->user_count++].said_at, place);
}

bool bzs_config_apply(struct bzs_config *config, const struct bzs_config_place *place,
                      const struct bzs_config_line *line) {
    const struct bzs_setting *setting = bzs_setting_find(line->words[0]);
    if (setting != NULL)
        return note_place(&config->said_at[setting - bzs_settings], place) &&
               bzs_config_apply_setting(config, setting, place, line);
    const struct bzs_inert *inert = bzs_inert_find(line->words[0]);
    if (inert != NULL)
        return apply_inert(config, inert, place, line);
    if (strcasecmp(line->words[0], "user") == 0)
        return keep_user(config, place, line);
    return refuse_unknown(place, line->words[0]);
}

/** Splits the default where the setting takes a list. */
static bool apply_default(struct bzs_config *config, const struct bzs_setting *setting,
                          const struct bzs_config_place *place) {
    char text[128];
    struct bzs_config_line line = {2, {setting->name, setting->fallback}};
    if (bzs_setting_takes_list(setting)) {
        int size = snprintf(text, sizeof(text), "%s %s", setting->name, setting->fallback);
        if (!bzs_config_split(place, text, text + size, &line))
            return false;
    }
    return bzs_config_apply_setting(config, setting, place, &line);
}

void bzs_config_init_empty(struct bzs_config *config) {
    *config = (struct bzs_config){.output_limits = {{0, 0, 0}}};
    pthread_mutex_init(&config->mutex, NULL);
}

bool bzs_config_init(struct bzs_config *config) {
    bzs_config_init_empty(config);
    struct bzs_config_error error;
    struct bzs_config_place place = {.source = "default", .error = &error};
    for (size_t i = 0; i < bzs_setting_count; i++) {
        if (bzs_settings[i].fallback != NULL && !apply_default(config, &bzs_settings[i], &place)) {
            bzs_config_deinit(config);
            return false;
        }
    }
    return true;
}

void bzs_config_deinit(struct bzs_config *config) {
    for (size_t i = 0; i < bzs_setting_count; i++)
        if (bzs_settings[i].kind == BZS_TEXT || bzs_settings[i].kind == BZS_WORDS)
            free(*bzs_setting_text(config, &bzs_settings[i]));
    for (size_t i = 0; i < bzs_setting_count; i++)
        free(config->said_at[i]);
    for (size_t i = 0; i < bzs_inert_count; i++) {
        free(config->inert[i].said_at);
        free(config->inert[i].value);
    }
    for (unsigned i = 0; i < config->group.contact_count; i++)
        free(config->group.contacts[i]);
    free(config->file);
    for (size_t i = 0; i < config->renamed_count; i++) {
        free(config->renamed[i].from);
        free(config->renamed[i].to);
    }
    free(config->renamed);
    for (size_t i = 0; i < config->user_count; i++) {
        explicit_bzero(config->users[i].text, config->users[i].size);
        free(config->users[i].text);
        free(config->users[i].said_at);
    }
    free(config->users);
    pthread_mutex_destroy(&config->mutex);
    explicit_bzero(config, sizeof(*config));
}

size_t bzs_config_count(void) {
    return bzs_setting_count + bzs_inert_count + bzs_synonym_count;
}

const char *bzs_config_name(size_t index) {
    if (index >= bzs_setting_count + bzs_inert_count)
        return bzs_synonyms[index - bzs_setting_count - bzs_inert_count].other;
    return index < bzs_setting_count ? bzs_settings[index].name
                                     : bzs_inert_settings[index - bzs_setting_count].name;
}

const char *bzs_config_value(struct bzs_config *config, size_t index, char *buffer, size_t buffer_size) {
    const struct bzs_setting *setting =
        index < bzs_setting_count ? &bzs_settings[index] : bzs_setting_find(bzs_config_name(index));
    if (setting != NULL)
        bzs_config_show(config, setting, buffer, buffer_size);
    else
        snprintf(
            buffer, buffer_size, "%s",
            bzs_inert_value(&bzs_inert_settings[index - bzs_setting_count], config->group.address != NULL));
    return buffer;
}

const char *bzs_config_value_of(struct bzs_config *config, const char *name, char *buffer,
                                size_t buffer_size) {
    bzs_config_show(config, bzs_setting_find(name), buffer, buffer_size);
    return buffer;
}

const char *bzs_config_inert_value(const struct bzs_config *config, const char *name) {
    return config->inert[bzs_inert_find(name) - bzs_inert_settings].value;
}

size_t bzs_config_save_points(struct bzs_config *config,
                              struct bzs_save_point points_out[BZS_SAVE_POINTS_MAX]) {
    pthread_mutex_lock(&config->mutex);
    size_t count = config->save_point_count;
    memcpy(points_out, config->save_points, count * sizeof(*points_out));
    pthread_mutex_unlock(&config->mutex);
    return count;
}

size_t bzs_config_percentiles(struct bzs_config *config, double percentiles_out[BZS_PERCENTILES_MAX]) {
    pthread_mutex_lock(&config->mutex);
    size_t count = config->percentile_count;
    memcpy(percentiles_out, config->percentiles, count * sizeof(*percentiles_out));
    pthread_mutex_unlock(&config->mutex);
    return count;
}

enum { HELP_INDENT = 6, HELP_WIDTH = 92 };

/** Prints an indented paragraph, and breaks its lines at spaces. */
static void print_paragraph(FILE *stream, const char *text) {
    while (strlen(text) > HELP_WIDTH) {
        int length = HELP_WIDTH;
        while (length > 0 && text[length] != ' ')
            length--;
        if (length == 0)
            break;
        fprintf(stream, "%*s%.*s\n", HELP_INDENT, "", length, text);
        text += length + 1;
    }
    fprintf(stream, "%*s%s\n", HELP_INDENT, "", text);
}

void bzs_config_print_usage(FILE *stream) {
    fputs("Usage: blitzdb-server [CONFIG-FILE] [--SETTING VALUE]... [--check-config]\n"
          "\n"
          "Serves a BlitzDB database over the Redis protocol. Without arguments, it listens on\n"
          "127.0.0.1:6379 and keeps the data only in memory. Use --dir DIRECTORY for persistence.\n"
          "\n"
          "CONFIG-FILE has the syntax of redis.conf, and - reads it from standard input. Every setting\n"
          "is also an environment variable, such as BLITZDB_TCP_BACKLOG. Options override the\n"
          "environment, and the environment overrides the file. --check-config reports all errors in\n"
          "the configuration without starting the server.\n"
          "\n"
          "Settings:\n",
          stream);
    for (size_t i = 0; i < bzs_setting_count; i++) {
        const struct bzs_setting *setting = &bzs_settings[i];
        fprintf(stream, "  --%s %s", setting->name, setting->value);
        if (setting->fallback != NULL)
            fprintf(stream, "  (default: %s)", setting->fallback);
        fputs("\n", stream);
        print_paragraph(stream, setting->help);
    }
}
