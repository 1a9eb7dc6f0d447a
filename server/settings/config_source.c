#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/line_check.h"
#include "settings/config_check.h"
#include "settings/config_place.h"

/* Environment variables are called after the settings: BLITZDB_MAXMEMORY, BLITZDB_APPENDFSYNC. */
#define PREFIX "BLITZDB_"

/** Checks and splits a line that does not come from a file. */
static bool split(const struct bzs_config_place *place, char *text, struct bzs_config_line *line_out) {
    char reason[BZS_LINE_REASON_SIZE];
    if (!bzs_line_check(bzs_slice_of(text), BZS_SYNTAX_CONFIG, reason))
        return bzs_config_refuse(place, "%s", reason);
    return bzs_config_split(place, text, text + strlen(text), line_out);
}

/** Splits `--bind "127.0.0.1 ::1"` again at the blanks, for the settings that take several words. */
static bool apply_text(struct bzs_config *config, const struct bzs_config_place *place, const char *name,
                       const char *value) {
    struct bzs_config_line line = {2, {name, value}};
    char text[BZS_CONFIG_VALUE_SIZE];
    if (bzs_config_takes_list(name)) {
        int size = snprintf(text, sizeof(text), "%s %s", name, value[0] == '\0' ? "\"\"" : value);
        if (size < 0 || (size_t)size >= sizeof(text))
            return bzs_config_refuse(place, "'%s' is too long", name);
        if (!split(place, text, &line))
            return false;
    }
    return bzs_config_apply(config, place, &line);
}

/** A letter of a name as it is in a variable: in upper case, and a dash as an underscore. */
static char in_variable(char c) {
    return c == '-' ? '_' : c >= 'a' && c <= 'z' ? (char)(c - 'a' + 'A') : c;
}

/** Writes the variable that stands for a setting. */
static void name_variable(const char *setting, char *out, size_t size) {
    snprintf(out, size, PREFIX "%s", setting);
    for (char *c = out + strlen(PREFIX); *c != '\0'; c++)
        *c = in_variable(*c);
}

/** A password is a secret: nobody shall see it in the list of processes, or in a copy of the memory. */
static void wipe_password(const char *name, char *value) {
    if (strcasecmp(name, "requirepass") == 0 || strcasecmp(name, "user") == 0 ||
        strcasecmp(name, "tls-key-file-pass") == 0 || strcasecmp(name, "group-secret") == 0)
        memset(value, 'x', strlen(value));
}

/**
 * True if the first `size` bytes of a variable name a link of Docker: then there is one for DB that says
 * DB_NAME=/CONTAINER/db, and DB_ENV_... are the variables of the other container.
 */
static bool is_linked(const char *variable, size_t size) {
    static const char behind[] = "_NAME=/";
    for (char **other = environ; *other != NULL; other++) {
        if (strncmp(*other, variable, size) != 0 || strncmp(*other + size, behind, strlen(behind)) != 0)
            continue;
        const char *alias = strrchr(*other, '/') + 1;
        size_t same = 0;
        while (same < size && in_variable(alias[same]) == variable[same])
            same++;
        return same == size && alias[size] == '\0';
    }
    return false;
}

/**
 * Kubernetes tells each pod about every service, and Docker about linked containers. One that is called after
 * this server, such as "blitzdb-http", has variables that begin like settings.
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

/** The bindings read one; such variables are no settings. */
static bool is_of_others(const char *variable) {
    return strncmp(variable, PREFIX "LIBRARY=", strlen(PREFIX "LIBRARY=")) == 0 || is_service_link(variable);
}

/** A variable with the prefix that stands for no setting is a mistake, as in a file. */
static bool read_variable(struct bzs_config *config, const char *variable, struct bzs_config_error *error) {
    const char *equals = strchr(variable, '=');
    for (size_t i = 0; equals != NULL && i < bzs_setting_count; i++) {
        char name[64];
        name_variable(bzs_settings[i].name, name, sizeof(name));
        if (strlen(name) != (size_t)(equals - variable) || strncmp(variable, name, strlen(name)) != 0)
            continue;
        const struct bzs_config_place place = {.source = name, .error = error};
        bool applied = apply_text(config, &place, bzs_settings[i].name, equals + 1);
        wipe_password(bzs_settings[i].name, (char *)equals + 1);
        return applied || bzs_config_goes_on(&place);
    }
    const struct bzs_config_place place = {.source = "environment", .error = error};
    bzs_config_refuse(&place, "%.*s stands for no setting", (int)strcspn(variable, "="), variable);
    return bzs_config_goes_on(&place);
}

static bool read_environment(struct bzs_config *config, struct bzs_config_error *error) {
    config->save_adds_up = false;
    for (char **variable = environ; *variable != NULL; variable++)
        if (strncmp(*variable, PREFIX, strlen(PREFIX)) == 0 && !is_of_others(*variable) &&
            !read_variable(config, *variable, error))
            return false;
    return true;
}

static bool read_option(struct bzs_config *config, const struct bzs_config_place *place,
                        const struct bzs_config_line *line) {
    const char *name = line->words[0];
    bool takes_one = bzs_setting_find(name) != NULL && !bzs_config_takes_list(name);
    if (strcmp(name, "check-config") == 0)
        return bzs_config_refuse(place, "'--check-config' takes no value; a configuration file comes first");
    if (line->count > 2 && takes_one)
        return bzs_config_refuse(place, "'%s' takes exactly one value; a configuration file comes first",
                                 name);
    return line->count == 2 ? apply_text(config, place, name, line->words[1])
                            : bzs_config_apply(config, place, line);
}

static bool read_options(struct bzs_config *config, int argc, char *const argv[],
                         const struct bzs_config_place *place) {
    config->save_adds_up = false;
    for (int i = 0; i < argc;) {
        if (strncmp(argv[i], "--", 2) != 0) {
            bzs_config_refuse(place,
                              "'%s' is not an option: each is called --NAME VALUE, such as --port 6379, and "
                              "a configuration file stands before the first one",
                              argv[i++]);
            if (!bzs_config_goes_on(place))
                return false;
            continue;
        }
        struct bzs_config_line line = {1, {argv[i] + 2}};
        for (i++; i < argc && strncmp(argv[i], "--", 2) != 0; i++) {
            if (line.count == BZS_CONFIG_WORDS_MAX)
                return bzs_config_refuse(place, "too many values for '%s'", line.words[0]);
            line.words[line.count++] = argv[i];
        }
        bool is_check = line.count == 1 && strcmp(line.words[0], "check-config") == 0;
        if (!is_check && !read_option(config, place, &line) && !bzs_config_goes_on(place))
            return false;
        for (int back = 1; back < (int)line.count; back++)
            wipe_password(line.words[0], argv[i - back]);
    }
    return true;
}

/** What does not go together; NULL: all does. `name_out` is the setting that asks for too much. */
static const char *find_contradiction(const struct bzs_config *config, const char **name_out) {
    bool always = config->appendfsync == BZS_APPENDFSYNC_ALWAYS;
    *name_out = "appendonly";
    if (config->dir == NULL && config->appendonly)
        return "'appendonly yes' needs a directory: set 'dir'";
    *name_out = "appendfsync";
    if (config->dir == NULL && always)
        return "'appendfsync always' needs a directory: set 'dir'";
    if (config->appendonly_was_set && !config->appendonly && always)
        return "'appendfsync always' needs a log: it does not go with 'appendonly no'";
    *name_out = "save";
    if (config->dir == NULL && config->save_point_count > 0)
        return "'save' needs a directory: set 'dir'";
    *name_out = "aclfile";
    if (config->aclfile != NULL && config->user_count > 0)
        return "users stand in the 'aclfile' or in 'user' lines, not in both";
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
    if (!bzs_config_complete_group(config, place))
        return false;
    if (config->dir != NULL && !config->appendonly_was_set)
        config->appendonly = 1;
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
    return read_environment(config, place->error) &&
           read_options(config, argc - first, argv + first, place) &&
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
    if (checks)
        bzs_config_check(config, &place);
    if (error_out->count > 0)
        return BZS_CONFIG_FAILED;
    return checks ? BZS_CONFIG_CHECKED : BZS_CONFIG_OK;
}
