#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "settings/compression.h"
#include "settings/config_check.h"
#include "settings/config_place.h"

bool bzs_config_apply_text(struct bzs_config *config, const struct bzs_config_place *place, const char *name,
                           const char *value) {
    struct bzs_config_line line = {2, {name, value}};
    char text[BZS_CONFIG_VALUE_SIZE];
    if (bzs_config_takes_list(name)) {
        int size = snprintf(text, sizeof(text), "%s %s", name, value[0] == '\0' ? "\"\"" : value);
        if (size < 0 || (size_t)size >= sizeof(text))
            return bzs_config_refuse(place, "'%s' is too long", name);
        if (!bzs_config_split_text(place, text, &line))
            return false;
    }
    return bzs_config_apply(config, place, &line);
}

const char *bzs_config_secret_at_start(const char *word) {
    static const char *const names[] = {"requirepass",       "group-secret",
                                        "tls-key-file-pass", "tls-client-key-file-pass",
                                        "masterauth",        "primaryauth"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (strncasecmp(word, names[i], strlen(names[i])) == 0)
            return names[i];
    return NULL;
}

void bzs_config_wipe_secret(const char *name, char *value) {
    if (bzs_config_secret_at_start(name) != NULL || strcasecmp(name, "user") == 0)
        memset(value, 'x', strlen(value));
}

/**
 * Returns the error for settings that contradict each other, or NULL. `name_out` receives the setting to
 * blame.
 */
static const char *find_contradiction(const struct bzs_config *config, const char **name_out) {
    bool always = config->appendfsync == BZS_APPENDFSYNC_ALWAYS;
    *name_out = "appendonly";
    if (config->dir == NULL && config->appendonly)
        return "'appendonly yes' needs a directory: set 'dir'";
    *name_out = "appendfsync";
    if (config->dir == NULL && always)
        return "'appendfsync always' needs a directory: set 'dir'";
    if (config->appendonly_was_set && !config->appendonly && always)
        return "'appendfsync always' needs a log: it cannot be combined with 'appendonly no'";
    *name_out = config->history_s != 0 ? "history-seconds" : "history-size";
    if ((config->history_s != 0 || config->history_bytes != 0) &&
        (config->dir == NULL || (config->appendonly_was_set && !config->appendonly)))
        return "'history-seconds' and 'history-size' need a WAL: set 'dir', and leave 'appendonly' on";
    *name_out = "save";
    if (config->dir == NULL && config->save_point_count > 0)
        return "'save' needs a directory: set 'dir'";
    *name_out = (config->on_sigterm & BZS_SHUTDOWN_SAVE) != 0 ? "shutdown-on-sigterm" : "shutdown-on-sigint";
    bool saves_on_signal = ((config->on_sigterm | config->on_sigint) & BZS_SHUTDOWN_SAVE) != 0;
    if (saves_on_signal && config->host_db != NULL)
        return "'shutdown-on-sigterm' and 'shutdown-on-sigint' cannot save: the program handles the signals, "
               "so let it write the snapshot";
    if (saves_on_signal && config->dir == NULL)
        return "'shutdown-on-sigterm' and 'shutdown-on-sigint' need a directory to save in: set 'dir'";
    *name_out = "aclfile";
    if (config->aclfile != NULL && config->user_count > 0)
        return "users are defined in the 'aclfile' or in 'user' lines, not in both";
    *name_out = "tls-port";
    if (config->tls.port != 0 && config->tls.port == config->port)
        return "'tls-port' and 'port' are the same; 'port 0' leaves only TLS";
    if (config->tls.port != 0 && config->bind == NULL)
        return "'tls-port' needs an address: set 'bind'";
    *name_out = "bind";
    return config->bind == NULL && config->unixsocket == NULL
               ? "nothing to listen on: set 'bind' or 'unixsocket'"
               : NULL;
}

bool bzs_config_complete(struct bzs_config *config, const struct bzs_config_place *place) {
    const char *name;
    const char *why = find_contradiction(config, &name);
    if (why != NULL) {
        const struct bzs_config_place said = bzs_config_place_of(config, name, place);
        return bzs_config_refuse(&said, "%s", why);
    }
    const struct bzs_config_place compression = bzs_config_place_of(config, "value-compression", place);
    const blitzdb_codec *codec;
    if (!bzs_compression_find(config->compression, &compression, &codec))
        return false;
    if (!bzs_config_resolve_paths(config, place) || !bzs_config_complete_group(config, place))
        return false;
    if (config->dir != NULL && !config->appendonly_was_set)
        config->appendonly = 1;
    if (!bzs_config_check_inert(config, config, place))
        return false;
    if (config->dir != NULL && !config->appendonly && !config->save_was_set) {
        const struct bzs_config_line line = {7, {"save", "3600", "1", "300", "100", "60", "10000"}};
        bool applied = bzs_config_apply_setting(config, bzs_setting_find("save"), place, &line);
        config->save_was_set = false;
        return applied;
    }
    return true;
}

/** Remembers the file, for CONFIG REWRITE and INFO, whatever the working directory will be. Links in the path
 * stay: what the file includes is looked up beside the name that was given. */
static bool note_file(struct bzs_config *config, const char *path, const struct bzs_config_place *place) {
    char *folder = path[0] != '/' ? getcwd(NULL, 0) : NULL;
    free(config->file);
    if (folder == NULL || asprintf(&config->file, "%s/%s", folder, path) < 0)
        config->file = strdup(path);
    free(folder);
    return config->file != NULL || bzs_config_refuse(place, "out of memory");
}

/** Reads everything, weakest first. */
static bool read_sources(struct bzs_config *config, int argc, char *const argv[],
                         const struct bzs_config_place *place) {
    int first = 1;
    if (argc > 1 && (argv[1][0] != '-' || argv[1][1] == '\0')) {
        config->save_adds_up = false;
        if (!bzs_config_read_file(config, argv[1], place) && !bzs_config_goes_on(place))
            return false;
        if (strcmp(argv[1], "-") != 0 && !note_file(config, argv[1], place))
            return false;
        first = 2;
    }
    if (argc > first && strcmp(argv[argc - 1], "-") == 0 && !bzs_config_option_needs_value(argv[argc - 2])) {
        if (!bzs_config_read_file(config, "-", place) && !bzs_config_goes_on(place))
            return false;
        argc--;
    }
    return bzs_config_read_environment(config, place->error) &&
           bzs_config_read_options(config, argc - first, argv + first, place) &&
           bzs_config_check_environment(config, place->error) &&
           (bzs_config_complete(config, place) || bzs_config_goes_on(place));
}

static bool has_option(int argc, char *const argv[], const char *name, const char *short_name) {
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], name) == 0 || strcmp(argv[i], short_name) == 0)
            return true;
    return false;
}

enum bzs_config_result bzs_config_read(struct bzs_config *config, int argc, char *const argv[],
                                       struct bzs_config_error *error_out) {
    if (has_option(argc, argv, "--help", "-h"))
        return BZS_CONFIG_HELP;
    if (has_option(argc, argv, "--version", "-v"))
        return BZS_CONFIG_VERSION;
    bool checks = has_option(argc, argv, "--check-config", "--check-config");
    error_out->all_to = checks ? stderr : NULL;
    error_out->count = 0;
    const struct bzs_config_place place = {.source = "command line", .error = error_out};
    if (!read_sources(config, argc, argv, &place))
        return BZS_CONFIG_FAILED;
    if (checks) {
        fputs(config->warnings, stderr);
        bzs_config_check(config, &place);
    }
    if (error_out->count > 0)
        return BZS_CONFIG_FAILED;
    return checks ? BZS_CONFIG_CHECKED : BZS_CONFIG_OK;
}
