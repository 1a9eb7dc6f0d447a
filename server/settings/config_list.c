/** Settings whose value is a list: `save`, `client-output-buffer-limit`, `latency-tracking-info-percentiles`.
 */
#include <ctype.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "settings/config_place.h"

static const char *const class_names[] = {"normal", "replica", "pubsub"};
static const char *const old_class_names[] = {"normal", "slave", "pubsub"}; /* as CONFIG GET shows them */

/** Refuses in the words of Redis to a client, and shows the word that is wrong to who has written a file. */
static bool refuse(const struct bzs_config_place *place, const char *to_client, const char *to_others,
                   const char *word) {
    if (bzs_config_is_client(place))
        return bzs_config_refuse(place, "%s", to_client);
    return word == NULL ? bzs_config_refuse(place, "%s", to_others)
                        : bzs_config_refuse(place, "%s, not '%s'", to_others, word);
}

/** True if the list is empty: no word, or an empty one. */
static bool is_empty(const struct bzs_config_line *line) {
    return line->count == 1 || (line->count == 2 && line->words[1][0] == '\0');
}

/** A text that grows in a buffer, and is cut at its end. */
struct text {
    char *buffer;
    size_t size;
};

__attribute__((format(printf, 2, 3))) static void append(const struct text *text, const char *format, ...) {
    size_t used = strlen(text->buffer);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text->buffer + used, text->size - used, format, arguments);
    va_end(arguments);
}

/* ---- save ---- */

static bool read_save_point(const struct bzs_setting *setting, const char *const words[2],
                            struct bzs_save_point *point_out) {
    return bzs_config_parse_number(words[0], &point_out->seconds) &&
           bzs_config_parse_number(words[1], &point_out->changes) && point_out->seconds >= setting->minimum &&
           point_out->seconds <= setting->maximum && point_out->changes >= 0;
}

/** Adds pairs; an empty value removes all, and the first value of a source replaces what was. */
static bool set_save(struct bzs_config *config, const struct bzs_setting *setting,
                     const struct bzs_config_place *place, const struct bzs_config_line *line) {
    static const char to_client[] = "Invalid save parameters";
    if (is_empty(line) || !config->save_adds_up)
        config->save_point_count = 0;
    config->save_was_set = true;
    config->save_adds_up = true;
    if (is_empty(line))
        return true;
    if (line->count % 2 == 0)
        return refuse(place, to_client, "'save' takes pairs of seconds and changes", NULL);
    for (size_t i = 1; i < line->count; i += 2) {
        char pair[128];
        struct bzs_save_point point;
        snprintf(pair, sizeof(pair), "%s %s", line->words[i], line->words[i + 1]);
        if (!read_save_point(setting, &line->words[i], &point))
            return refuse(place, to_client, "'save' takes a number of seconds and a number of changes", pair);
        if (config->save_point_count == BZS_SAVE_POINTS_MAX)
            return bzs_config_refuse(place, "'save' takes at most %d pairs", BZS_SAVE_POINTS_MAX);
        config->save_points[config->save_point_count++] = point;
    }
    return true;
}

static void show_save_points(struct bzs_config *config, const struct text *text) {
    struct bzs_save_point points[BZS_SAVE_POINTS_MAX];
    size_t count = bzs_config_save_points(config, points);
    for (size_t i = 0; i < count; i++)
        append(text, "%s%lld %lld", i > 0 ? " " : "", (long long)points[i].seconds,
               (long long)points[i].changes);
}

/* ---- client-output-buffer-limit ---- */

/** The class with this name; BZS_OUTPUT_CLASSES: there is none. */
static size_t find_class(const char *name) {
    size_t class = 0;
    while (class < BZS_OUTPUT_CLASSES && strcasecmp(name, class_names[class]) != 0 &&
           strcasecmp(name, old_class_names[class]) != 0)
        class ++;
    return class;
}

/** Sets one class: its name and three numbers. */
static bool set_limit(struct bzs_config *config, const struct bzs_config_place *place,
                      const char *const words[4]) {
    int64_t hard, soft, seconds;
    size_t class = find_class(words[0]);
    if (class == BZS_OUTPUT_CLASSES)
        return refuse(place, "Invalid client class specified in buffer limit configuration.",
                      "'client-output-buffer-limit' takes the classes normal, replica and pubsub", words[0]);
    if (!bzs_config_parse_size(words[1], &hard) || !bzs_config_parse_size(words[2], &soft) ||
        !bzs_config_parse_number(words[3], &seconds) || seconds < 0 || seconds > INT64_MAX / 1000)
        return refuse(place, "Error in hard, soft or soft_seconds setting in buffer limit configuration.",
                      "'client-output-buffer-limit' takes two sizes and a number of seconds", NULL);
    config->output_limits[class].hard = hard;
    config->output_limits[class].soft = soft;
    config->output_limits[class].seconds = seconds;
    return true;
}

static bool set_limits(struct bzs_config *config, const struct bzs_config_place *place,
                       const struct bzs_config_line *line) {
    if (line->count == 1 || line->count % 4 != 1)
        return refuse(place, "Wrong number of arguments in buffer limit configuration.",
                      "'client-output-buffer-limit' takes a class and three numbers", NULL);
    for (size_t i = 1; i < line->count; i += 4)
        if (!set_limit(config, place, &line->words[i]))
            return false;
    return true;
}

static void show_limits(struct bzs_config *config, const struct text *text) {
    for (size_t i = 0; i < BZS_OUTPUT_CLASSES; i++) {
        struct bzs_output_limit *limit = &config->output_limits[i];
        append(text, "%s%s %lld %lld %lld", i > 0 ? " " : "", old_class_names[i], (long long)limit->hard,
               (long long)limit->soft, (long long)limit->seconds);
    }
}

/* ---- latency-tracking-info-percentiles ---- */

static bool parse_double(const char *word, double *number_out) {
    char *end;
    *number_out = strtod(word, &end);
    return end != word && *end == '\0' && !isspace((unsigned char)word[0]) && !isnan(*number_out);
}

static bool set_percentiles(struct bzs_config *config, const struct bzs_config_place *place,
                            const struct bzs_config_line *line) {
    static const char to_others[] = "'latency-tracking-info-percentiles' takes numbers between 0 and 100";
    config->percentile_count = 0;
    for (size_t i = 1; !is_empty(line) && i < line->count; i++) {
        double percentage;
        if (!parse_double(line->words[i], &percentage))
            return refuse(place, "Invalid latency-tracking-info-percentiles parameters", to_others,
                          line->words[i]);
        if (percentage < 0 || percentage > 100)
            return refuse(place,
                          "latency-tracking-info-percentiles parameters should sit between [0.0,100.0]",
                          to_others, line->words[i]);
        if (config->percentile_count == BZS_PERCENTILES_MAX)
            return bzs_config_refuse(place, "'latency-tracking-info-percentiles' takes at most %d numbers",
                                     BZS_PERCENTILES_MAX);
        config->percentiles[config->percentile_count++] = percentage;
    }
    return true;
}

static void show_percentiles(struct bzs_config *config, const struct text *text) {
    double percentiles[BZS_PERCENTILES_MAX];
    size_t count = bzs_config_percentiles(config, percentiles);
    for (size_t i = 0; i < count; i++)
        append(text, "%s%.15g", i > 0 ? " " : "", percentiles[i]);
}

/* ---- shutdown-on-sigterm and shutdown-on-sigint ---- */

static bool set_shutdown(struct bzs_config *config, const struct bzs_setting *setting,
                         const struct bzs_config_place *place, const struct bzs_config_line *line) {
    static const char to_clients[] =
        "argument(s) must be one of the following: default, save, nosave, now, force";
    int64_t flags = 0;
    if (line->count == 1)
        return bzs_config_refuse(place, "'%s' takes one value or more", setting->name);
    for (size_t i = 1; i < line->count; i++) {
        size_t index = 0;
        while (setting->choices[index] != NULL && strcasecmp(setting->choices[index], line->words[i]) != 0)
            index++;
        if (setting->choices[index] == NULL)
            return bzs_config_is_client(place)
                       ? bzs_config_refuse(place, "%s", to_clients)
                       : bzs_config_refuse(place, "'%s' takes default, save, nosave, now and force, not '%s'",
                                           setting->name, line->words[i]);
        flags |= index > 0 ? INT64_C(1) << index : 0;
    }
    if ((flags & BZS_SHUTDOWN_SAVE) != 0 && (flags & BZS_SHUTDOWN_NOSAVE) != 0)
        return bzs_config_refuse(place, "shutdown options SAVE and NOSAVE can't be used simultaneously");
    *bzs_setting_number(config, setting) = flags;
    return true;
}

static void show_shutdown(struct bzs_config *config, const struct bzs_setting *setting,
                          const struct text *text) {
    int64_t flags = *bzs_setting_number(config, setting);
    const char *separator = "";
    for (size_t i = 0; setting->choices[i] != NULL; i++) {
        if (i == 0 ? flags == 0 : (flags >> i & 1) != 0) {
            append(text, "%s%s", separator, setting->choices[i]);
            separator = " ";
        }
    }
}

/* ---- All of them ---- */

static bool set_list(struct bzs_config *config, const struct bzs_setting *setting,
                     const struct bzs_config_place *place, const struct bzs_config_line *line) {
    switch (setting->kind) {
    case BZS_SAVE:
        return set_save(config, setting, place, line);
    case BZS_LIMITS:
        return set_limits(config, place, line);
    case BZS_SHUTDOWN:
        return set_shutdown(config, setting, place, line);
    default:
        return set_percentiles(config, place, line);
    }
}

bool bzs_config_split_list(const struct bzs_config_place *place, char *value, struct bzs_config_line *line) {
    char *rest = NULL;
    line->count = 1;
    for (char *word = strtok_r(value, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest)) {
        if (line->count == BZS_CONFIG_WORDS_MAX)
            return bzs_config_refuse(place, "too many values");
        line->words[line->count++] = word;
    }
    return true;
}

/** A file may put the whole list within quotes. */
bool bzs_config_apply_list(struct bzs_config *config, const struct bzs_setting *setting,
                           const struct bzs_config_place *place, const struct bzs_config_line *line) {
    if (line->count != 2 || strchr(line->words[1], ' ') == NULL)
        return set_list(config, setting, place, line);
    char *value = strdup(line->words[1]);
    if (value == NULL)
        return bzs_config_refuse(place, "out of memory");
    struct bzs_config_line words = {1, {setting->name}};
    const bool is_set =
        bzs_config_split_list(place, value, &words) && set_list(config, setting, place, &words);
    free(value);
    return is_set;
}

void bzs_config_show_list(struct bzs_config *config, const struct bzs_setting *setting, char *buffer,
                          size_t buffer_size) {
    const struct text text = {buffer, buffer_size};
    buffer[0] = '\0';
    switch (setting->kind) {
    case BZS_SAVE:
        show_save_points(config, &text);
        break;
    case BZS_LIMITS:
        show_limits(config, &text);
        break;
    case BZS_SHUTDOWN:
        show_shutdown(config, setting, &text);
        break;
    default:
        show_percentiles(config, &text);
    }
}
