/** Reads settings from the command line, in the forms that redis-server accepts. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/slice.h"
#include "settings/config_inert.h"
#include "settings/config_place.h"

static const char spaces[] = " \t";

static bool is_option(const char *argument) {
    return strncmp(argument, "--", 2) == 0;
}

static bool is_setting(const char *name) {
    return bzs_setting_find(name) != NULL || bzs_inert_find(name) != NULL;
}

static bool is_known_option(const char *argument) {
    char name[128];
    snprintf(name, sizeof(name), "%.*s", (int)strcspn(argument + 2, " \t="), argument + 2);
    return is_setting(name) ||
           bzs_slice_is_among(bzs_slice_of(name), "user include rename-command check-config");
}

bool bzs_config_option_needs_value(const char *argument) {
    return is_option(argument) && is_setting(argument + 2) && strcasecmp(argument, "--save") != 0;
}

/** Counts an option and its values. The first value may start with two dashes, as a password may. */
static int count_arguments(int argc, char *const argv[]) {
    int count = 1;
    if (argc > 1 && is_option(argv[1]) && bzs_config_option_needs_value(argv[0]) && !is_known_option(argv[1]))
        count++;
    while (count < argc && !is_option(argv[count]))
        count++;
    return count;
}

static bool apply_line(struct bzs_config *config, const struct bzs_config_place *place,
                       const struct bzs_config_line *line) {
    const char *name = line->words[0];
    bool takes_one = bzs_setting_find(name) != NULL && !bzs_config_takes_list(name);
    if (strcmp(name, "check-config") == 0)
        return line->count == 1 ||
               bzs_config_refuse(place, "'--check-config' takes no value; a configuration file comes first");
    if (line->count > 2 && takes_one)
        return bzs_config_refuse(place, "'%s' takes exactly one value; a configuration file comes first",
                                 name);
    if (line->count == 1 && strcasecmp(name, "save") == 0)
        return bzs_config_apply_text(config, place, name, "");
    return line->count == 2 && bzs_config_takes_list(name)
               ? bzs_config_apply_text(config, place, name, line->words[1])
               : bzs_config_apply_directive(config, place, line);
}

/**
 * Applies one option. An option that includes its value, as in '--maxmemory 700mb', is split like a line of a
 * file.
 */
static bool apply_option(struct bzs_config *config, const struct bzs_config_place *place, char *option,
                         int value_count, char *const values[]) {
    struct bzs_config_line line = {1, {option}};
    if (strpbrk(option, spaces) != NULL && !bzs_config_split_text(place, option, &line))
        return false;
    if (line.count == 0)
        return bzs_config_refuse(place, "an option needs a name, as in --port 6379");
    for (int i = 0; i < value_count; i++) {
        if (line.count == BZS_CONFIG_WORDS_MAX)
            return bzs_config_refuse(place, "too many values for '%s'", line.words[0]);
        line.words[line.count++] = values[i];
    }
    return apply_line(config, place, &line);
}

/** Applies the option in `argv[0]`, and wipes its values if they are secret. */
static bool read_option(struct bzs_config *config, const struct bzs_config_place *place, int argc,
                        char *const argv[]) {
    char copy[BZS_CONFIG_VALUE_SIZE], *option = argv[0] + 2;
    bool fits = (size_t)snprintf(copy, sizeof(copy), "%s", option) < sizeof(copy);
    bool is_applied =
        fits ? apply_option(config, place, copy, argc - 1, argv + 1)
             : bzs_config_refuse(place, "an option is too long; give its value as a separate argument");
    explicit_bzero(copy, sizeof(copy));
    size_t name_size = strcspn(option, spaces);
    snprintf(copy, sizeof(copy), "%.*s", (int)name_size, option);
    bzs_config_wipe_secret(copy, option + name_size + strspn(option + name_size, spaces));
    for (int i = 1; i < argc; i++)
        bzs_config_wipe_secret(copy, argv[i]);
    return is_applied;
}

bool bzs_config_read_options(struct bzs_config *config, int argc, char *const argv[],
                             const struct bzs_config_place *place) {
    config->save_adds_up = false;
    for (int i = 0, count; i < argc; i += count) {
        count = is_option(argv[i]) ? count_arguments(argc - i, argv + i) : 1;
        bool is_read =
            is_option(argv[i])
                ? read_option(config, place, count, argv + i)
                : bzs_config_refuse(place,
                                    "'%s' is not an option: each is called --NAME VALUE, such as --port "
                                    "6379, and a configuration file comes before the first option",
                                    argv[i]);
        if (!is_read && !bzs_config_goes_on(place))
            return false;
    }
    return true;
}
