#include "settings/config_change.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "settings/config_embedded.h"
#include "settings/config_inert.h"

static void swap_texts(char **one, char **other) {
    char *text = *one;
    *one = *other;
    *other = text;
}

/**
 * Copies the value of a changeable setting, or moves it if it is a text. Only the kinds that can change need
 * a case.
 */
static void copy_value(struct bzs_config *to, struct bzs_config *from, const struct bzs_setting *setting) {
    switch (setting->kind) {
    case BZS_SAVE:
        to->save_point_count = from->save_point_count;
        memcpy(to->save_points, from->save_points, sizeof(to->save_points));
        to->save_was_set = true;
        break;
    case BZS_PERCENTILES:
        to->percentile_count = from->percentile_count;
        memcpy(to->percentiles, from->percentiles, sizeof(to->percentiles));
        break;
    case BZS_LIMITS:
        for (size_t i = 0; i < BZS_OUTPUT_CLASSES; i++) {
            to->output_limits[i].hard = from->output_limits[i].hard;
            to->output_limits[i].soft = from->output_limits[i].soft;
            to->output_limits[i].seconds = from->output_limits[i].seconds;
        }
        break;
    case BZS_SECRET:
        to->password = from->password;
        to->has_password = from->has_password;
        break;
    case BZS_TEXT:
    case BZS_WORDS:
        swap_texts(bzs_setting_text(to, setting), bzs_setting_text(from, setting));
        break;
    default:
        *bzs_setting_number(to, setting) = *bzs_setting_number(from, setting);
    }
}

static enum bzs_change_result refuse(struct bzs_config_change *change, const char *why) {
    const struct bzs_config_place place = {.error = &change->error};
    bzs_config_refuse(&place, "%s", why);
    return BZS_CHANGE_REFUSED;
}

/** Settings without effect can be set to what they are, which some clients do; else the truth is better. */
static enum bzs_change_result check_inert(struct bzs_config_change *change, const struct bzs_inert *setting,
                                          const char *value) {
    const struct bzs_config_line line = {2, {setting->name, value}};
    if (setting->kind == BZS_INERT_REFUSED || setting->kind == BZS_INERT_OF_CLUSTER)
        return refuse(change, "can't set immutable config");
    if (setting->kind == BZS_INERT_PROTECTED)
        return refuse(change, "can't set protected config");
    int64_t number;
    bool same = bzs_inert_is_default(setting, &line) ||
                (setting->kind == BZS_INERT_LIMIT && bzs_config_parse_number(value, &number));
    return same ? BZS_CHANGE_OK : refuse(change, "the setting has no effect in this server");
}

/** Notes the setting of one pair if it may be changed. */
static enum bzs_change_result note_setting(struct bzs_config_change *change,
                                           const struct bzs_setting *setting) {
    if (setting->change != BZS_CHANGES && setting->change != BZS_RELOADS)
        return refuse(change, setting->change == BZS_FIXED ? "can't set immutable config"
                                                           : "can't set protected config");
    if (bzs_config_is_left_to_host(change->config, setting->name))
        return refuse(change, "the program that this server runs in has kept this setting for itself");
    for (size_t i = 0; i < change->count; i++)
        if (change->settings[i] == setting)
            return refuse(change, "duplicate parameter");
    if (change->count == BZS_CHANGE_MAX)
        return refuse(change, "too many settings at once");
    if (setting->kind == BZS_LIMITS) /* classes that are not named stay as they are */
        copy_value(&change->staged, change->config, setting);
    change->settings[change->count++] = setting;
    return BZS_CHANGE_OK;
}

/** Splits the value where the setting takes a list, and applies it to the staged configuration. */
static enum bzs_change_result stage(struct bzs_config_change *change, const struct bzs_setting *setting,
                                    char *value) {
    const struct bzs_config_place place = {.error = &change->error};
    struct bzs_config_line line = {2, {setting->name, value}};
    if (setting->change == BZS_RELOADS) {
        const char *path = *bzs_setting_text(change->config, setting);
        if (bzs_config_is_path_in_dir(change->config, value, path))
            line.words[1] = path;
        else if (strcmp(value, path != NULL ? path : "") != 0)
            return refuse(change, "a client can only name the configured path, to have it read again");
    }
    if (bzs_setting_takes_list(setting) && setting->kind != BZS_WORDS &&
        !bzs_config_split_list(&place, value, &line))
        return BZS_CHANGE_REFUSED;
    bool staged = bzs_config_apply_setting(&change->staged, setting, &place, &line);
    return staged ? BZS_CHANGE_OK : BZS_CHANGE_REFUSED;
}

/** First step with a pair: is there such a setting, and may it be changed? */
static enum bzs_change_result check_name(struct bzs_config_change *change, const char *name,
                                         const char *value) {
    const struct bzs_setting *setting = bzs_setting_find(name);
    /* Version 0.1.1 ignored this setting, and therefore let clients set it to its default. */
    if (strcasecmp(name, "bind-source-addr") == 0 && value[0] == '\0' && change->config->bind_source == NULL)
        return BZS_CHANGE_OK;
    if (setting != NULL)
        return note_setting(change, setting);
    const struct bzs_inert *inert = bzs_inert_find(name);
    return inert != NULL ? check_inert(change, inert, value) : BZS_CHANGE_UNKNOWN;
}

/** Second step: is the value right? */
static enum bzs_change_result check_value(struct bzs_config_change *change, const char *name, char *value) {
    const struct bzs_setting *setting = bzs_setting_find(name);
    return setting != NULL ? stage(change, setting, value) : BZS_CHANGE_OK;
}

enum step { STEP_NAME, STEP_VALUE, STEP_COUNT };

/** Takes one step with one pair. */
static enum bzs_change_result check_pair(struct bzs_config_change *change, const struct bzs_slice pair[2],
                                         enum step step) {
    char *name = strndup(pair[0].data, pair[0].size);
    char *value = strndup(pair[1].data, pair[1].size);
    enum bzs_change_result result = BZS_CHANGE_NO_MEMORY;
    if (name != NULL && value != NULL && strlen(value) != pair[1].size)
        result = refuse(change, "a zero byte cannot be part of a setting");
    else if (name != NULL && value != NULL)
        result = step == STEP_NAME ? check_name(change, name, value) : check_value(change, name, value);
    if (value != NULL)
        explicit_bzero(value, strlen(value));
    free(name);
    free(value);
    return result;
}

/** Each step with all pairs before the next one: so the same pair is blamed as in Redis. */
enum bzs_change_result bzs_config_change_begin(struct bzs_config_change *change, struct bzs_config *config,
                                               size_t count, const struct bzs_slice pairs[]) {
    enum bzs_change_result result = BZS_CHANGE_OK;
    change->config = config;
    change->count = 0;
    change->failed = 0;
    bzs_config_init_empty(&change->staged);
    for (unsigned step = 0; step < STEP_COUNT && result == BZS_CHANGE_OK; step++) {
        for (size_t i = 0; i < count && result == BZS_CHANGE_OK; i++) {
            change->failed = i;
            result = check_pair(change, &pairs[2 * i], (enum step)step);
        }
    }
    return result;
}

bool bzs_config_change_has(const struct bzs_config_change *change, const char *name) {
    for (size_t i = 0; i < change->count; i++)
        if (strcmp(change->settings[i]->name, name) == 0)
            return true;
    return false;
}

const char *bzs_config_change_tls(struct bzs_config_change *change, struct bzs_tls_settings *settings_out) {
    const char *name = NULL;
    *settings_out = change->config->tls;
    for (size_t i = 0; i < change->count; i++) {
        const struct bzs_setting *setting = change->settings[i];
        size_t offset = setting->offset - offsetof(struct bzs_config, tls);
        if (offset >= sizeof(*settings_out))
            continue;
        bool is_text = setting->kind == BZS_TEXT || setting->kind == BZS_WORDS;
        memcpy((char *)settings_out + offset, (char *)&change->staged.tls + offset,
               is_text ? sizeof(char *) : sizeof(int64_t));
        name = setting->name;
    }
    return name;
}

void bzs_config_change_commit(struct bzs_config_change *change) {
    pthread_mutex_lock(&change->config->mutex);
    const int64_t opened_channels = change->config->opens_channels;
    for (size_t i = 0; i < change->count; i++) {
        copy_value(change->config, &change->staged, change->settings[i]);
        change->config->password_was_changed |= change->settings[i]->kind == BZS_SECRET;
    }
    change->config->channel_default_was_changed |= change->config->opens_channels != opened_channels;
    pthread_mutex_unlock(&change->config->mutex);
}

/** Only the settings of the change can own memory, so this is much cheaper than bzs_config_deinit(). */
void bzs_config_change_end(struct bzs_config_change *change) {
    for (size_t i = 0; i < change->count; i++)
        if (change->settings[i]->kind == BZS_TEXT || change->settings[i]->kind == BZS_WORDS)
            free(*bzs_setting_text(&change->staged, change->settings[i]));
    explicit_bzero(&change->staged.password, sizeof(change->staged.password));
    pthread_mutex_destroy(&change->staged.mutex);
}
