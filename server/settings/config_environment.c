/** Reads settings from environment variables, which are named after the settings, as in BLITZDB_MAXMEMORY. */
#include <regex.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/slice.h"
#include "settings/config_place.h"

#define PREFIX "BLITZDB_"

enum { NAME_SIZE = 128 };

/**
 * Converts a character of a setting's name for a variable: letters to upper case, and a dash to an
 * underscore.
 */
static char to_variable_char(char c) {
    return c == '-' ? '_' : c >= 'a' && c <= 'z' ? (char)(c - 'a' + 'A') : c;
}

/** Writes the name of the environment variable for a setting. */
static void name_variable(const char *setting, char *out, size_t size) {
    snprintf(out, size, PREFIX "%s", setting);
    for (char *c = out + strlen(PREFIX); *c != '\0'; c++)
        *c = to_variable_char(*c);
}

/**
 * Returns true if the first `size` bytes of a variable name a Docker link. For a link DB, Docker sets
 * DB_NAME=/CONTAINER/db, and DB_ENV_... for the variables of the other container.
 */
static bool is_linked(const char *variable, size_t size) {
    static const char suffix[] = "_NAME=/";
    for (char **other = environ; *other != NULL; other++) {
        if (strncmp(*other, variable, size) != 0 || strncmp(*other + size, suffix, strlen(suffix)) != 0)
            continue;
        const char *alias = strrchr(*other, '/') + 1;
        size_t same = 0;
        while (same < size && to_variable_char(alias[same]) == variable[same])
            same++;
        return same == size && alias[size] == '\0';
    }
    return false;
}

/**
 * Returns true if Kubernetes set this variable for a service, or Docker for a linked container. A service
 * that is named after this server, such as "blitzdb-http", has variables that begin like settings.
 */
static bool is_service_link(const char *variable) {
    static const char forms[] =
        "^" PREFIX "((SERVICE|PORT)_|([^=]*_)?(SERVICE_(HOST|PORT)[_=]|PORT=[a-z]+://|"
        "PORT_[0-9]+_[A-Z]+[_=]))";
    regex_t pattern;
    if (regcomp(&pattern, forms, REG_EXTENDED | REG_NOSUB) != 0)
        return false;
    bool fits = regexec(&pattern, variable, 0, NULL, 0) == 0;
    regfree(&pattern);
    const char *name = strstr(variable, "_NAME=");
    const char *foreign = strstr(variable, "_ENV_");
    return fits || (name != NULL && is_linked(variable, (size_t)(name - variable))) ||
           (foreign != NULL && is_linked(variable, (size_t)(foreign - variable)));
}

/** Returns true for a variable that is not a setting but belongs to other software, such as the bindings. */
static bool is_foreign_variable(const char *variable) {
    return strncmp(variable, PREFIX "LIBRARY=", strlen(PREFIX "LIBRARY=")) == 0 || is_service_link(variable);
}

static bool is_ours(const char *variable) {
    return strncmp(variable, PREFIX, strlen(PREFIX)) == 0 && strchr(variable, '=') != NULL &&
           !is_foreign_variable(variable);
}

/** Returns the setting that a variable names exactly, or NULL. */
static const char *setting_of(const char *variable) {
    const struct bzs_slice given = {variable, strcspn(variable, "=")};
    for (size_t i = 0; i < bzs_config_count(); i++) {
        char name[NAME_SIZE];
        name_variable(bzs_config_name(i), name, sizeof(name));
        if (bzs_slice_equals(given, bzs_slice_of(name)))
            return bzs_config_name(i);
    }
    return NULL;
}

static bool read_variable(struct bzs_config *config, char *variable, const char *setting,
                          struct bzs_config_error *error) {
    char name[NAME_SIZE], *value = strchr(variable, '=') + 1;
    name_variable(setting, name, sizeof(name));
    const struct bzs_config_place place = {.source = name, .error = error};
    /*
     * A line break usually comes from an environment file with CRLF endings, or from a secret that was
     * written with echo.
     */
    if (strpbrk(value, "\r\n") != NULL)
        bzs_config_warn(config, "%s contains a line break, which counts as part of its value", name);
    bool is_applied = bzs_config_apply_text(config, &place, setting, value);
    bzs_config_wipe_secret(setting, value);
    return is_applied || bzs_config_goes_on(&place);
}

bool bzs_config_read_environment(struct bzs_config *config, struct bzs_config_error *error) {
    config->save_adds_up = false;
    for (char **variable = environ; *variable != NULL; variable++) {
        const char *setting = is_ours(*variable) ? setting_of(*variable) : NULL;
        if (setting != NULL && !read_variable(config, *variable, setting, error))
            return false;
    }
    return true;
}

/**
 * Returns the setting that a name is a misspelling of, or NULL. A short name may have only one mistake,
 * because short names are too alike.
 */
static const char *misspelt_setting(const char *name) {
    enum { TWO_TYPOS_LENGTH_MIN = 10 };
    size_t size = strlen(name);
    /*
     * These words are one letter away from a setting, but scripts and clients use them for their own
     * variables.
     */
    if (size < 3 || bzs_slice_is_among(bzs_slice_of(name), "bin database"))
        return NULL;
    return bzs_config_nearest_name(name, size < TWO_TYPOS_LENGTH_MIN ? 1 : 2);
}

/**
 * Returns the name of a secret setting if the variable is that name followed by `_FILE` and the setting is
 * unset. Otherwise returns NULL. Many container images read a secret from such a file. This server does not,
 * and would start without the intended password.
 */
static const char *unread_secret(const struct bzs_config *config, const char *name) {
    const char *secret = bzs_config_secret_at_start(name);
    const struct bzs_setting *setting = secret != NULL ? bzs_setting_find(secret) : NULL;
    bool is_unset = setting != NULL && config->said_at[setting - bzs_settings] == NULL;
    return is_unset && strcmp(name + strlen(secret), "-file") == 0 ? secret : NULL;
}

static bool check_unknown(struct bzs_config *config, const char *variable,
                          const struct bzs_config_place *place) {
    char name[NAME_SIZE], suggestion[NAME_SIZE];
    int size = (int)strcspn(variable, "=");
    snprintf(name, sizeof(name), "%.*s", size - (int)strlen(PREFIX), variable + strlen(PREFIX));
    for (char *c = name; *c != '\0'; c++)
        *c = *c == '_' ? '-' : bzs_lower(*c);
    const char *setting = misspelt_setting(name);
    setting = setting != NULL ? setting : unread_secret(config, name);
    if (setting != NULL) {
        name_variable(setting, suggestion, sizeof(suggestion));
        return bzs_config_refuse(place, "%.*s is not a setting; use %s, or remove the variable", size,
                                 variable, suggestion);
    }
    bool hints = !config->has_password && strstr(name, "pass") != NULL;
    bzs_config_warn(config, "the environment variable %.*s is not a setting and is ignored%s", size, variable,
                    hints ? "; the server's password is set by " PREFIX "REQUIREPASS" : "");
    return true;
}

bool bzs_config_check_environment(struct bzs_config *config, struct bzs_config_error *error) {
    const struct bzs_config_place place = {.source = "environment", .error = error};
    for (char **variable = environ; *variable != NULL; variable++)
        if (is_ours(*variable) && setting_of(*variable) == NULL &&
            !check_unknown(config, *variable, &place) && !bzs_config_goes_on(&place))
            return false;
    return true;
}
