/**
 * Resolves relative paths. Redis changes its working directory to `dir`, so its relative paths start there.
 * This server keeps its working directory, and looks inside `dir` only for a path that does not exist
 * relative to the working directory.
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/dirname.h"
#include "settings/config_place.h"

/* The settings that are paths. For a file that the server creates, only the directory has to exist. */
static const struct path_setting {
    const char *name;
    bool is_created;
} path_settings[] = {
    {"aclfile", false},          {"tls-cert-file", false},   {"tls-key-file", false},
    {"tls-ca-cert-file", false}, {"tls-ca-cert-dir", false}, {"logfile", true},
    {"pidfile", true},           {"unixsocket", true},
};

bool bzs_config_path_in_dir(const struct bzs_config *config, const char *name,
                            char path_out[BZS_CONFIG_VALUE_SIZE]) {
    return config->dir != NULL && name[0] != '/' && name[0] != '\0' &&
           snprintf(path_out, BZS_CONFIG_VALUE_SIZE, "%s/%s", config->dir, name) < BZS_CONFIG_VALUE_SIZE;
}

bool bzs_config_is_path_in_dir(const struct bzs_config *config, const char *name, const char *path) {
    char inside[BZS_CONFIG_VALUE_SIZE];
    return path != NULL && bzs_config_path_in_dir(config, name, inside) && strcmp(inside, path) == 0;
}

static bool find(const struct path_setting *setting, const char *path, struct stat *status_out) {
    char copy[BZS_CONFIG_VALUE_SIZE]; /* dirname() modifies its argument. */
    snprintf(copy, sizeof(copy), "%s", path);
    return stat(setting->is_created ? dirname(copy) : copy, status_out) == 0;
}

static bool resolve(struct bzs_config *config, const struct path_setting *setting,
                    const struct bzs_config_place *place) {
    char **path = bzs_setting_text(config, bzs_setting_find(setting->name));
    char inside[BZS_CONFIG_VALUE_SIZE];
    struct stat here, there;
    if (*path == NULL || !bzs_config_path_in_dir(config, *path, inside) || !find(setting, inside, &there))
        return true;
    if (!find(setting, *path, &here))
        return bzs_config_set_text(place, path, inside);
    if (!setting->is_created && (here.st_dev != there.st_dev || here.st_ino != there.st_ino))
        bzs_config_warn(config,
                        "'%s' %s is read from the working directory, although %s exists too; write an "
                        "absolute path to choose one",
                        setting->name, *path, inside);
    return true;
}

bool bzs_config_resolve_paths(struct bzs_config *config, const struct bzs_config_place *place) {
    for (size_t i = 0; i < sizeof(path_settings) / sizeof(path_settings[0]); i++)
        if (!resolve(config, &path_settings[i], place))
            return false;
    return true;
}
