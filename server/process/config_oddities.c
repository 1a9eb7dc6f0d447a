#include "process/config_oddities.h"

#include <unistd.h>

#include "settings/config_inert.h"

/** Returns true if the directory has an entry of this name. */
static bool has_entry(const char *dir, const char *name) {
    char path[BZS_CONFIG_VALUE_SIZE];
    int size = snprintf(path, sizeof(path), "%s/%s", dir, name);
    return size > 0 && (size_t)size < sizeof(path) && access(path, F_OK) == 0;
}

/**
 * Warns if the directory has Redis data files but no database. The server does not load those files, so it
 * starts empty.
 */
static void warn_of_redis_data(const struct bzs_config *config, const struct bzs_messages *messages) {
    static const char *const settings[] = {"dbfilename", "appenddirname", "appendfilename"};
    if (config->dir == NULL || has_entry(config->dir, "MANIFEST"))
        return;
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
        const char *name = bzs_config_inert_value(config, settings[i]);
        if (name == NULL || !has_entry(config->dir, name))
            name = bzs_inert_find(settings[i])->value;
        if (has_entry(config->dir, name))
            bzs_say(messages, BZS_WARNING,
                    "%s/%s is a Redis file and is not loaded, so the database is new and empty. "
                    "docs/moving-data.md, \"Migrating from Redis\", explains how to import the data",
                    config->dir, name);
    }
}

void bzs_config_say_oddities(const struct bzs_config *config, const struct bzs_messages *messages) {
    char names[4000] = "";
    size_t used = 0;
    for (size_t i = 0; i < bzs_inert_count && used < sizeof(names); i++) {
        if (config->inert[i].said_at != NULL)
            used += (size_t)snprintf(names + used, sizeof(names) - used, "%s%s", used > 0 ? ", " : "",
                                     bzs_inert_settings[i].name);
    }
    if (used > 0)
        bzs_say(messages, BZS_NOTICE, "Redis settings that have no effect in this server: %s", names);
    for (struct bzs_slice rest = bzs_slice_of(config->warnings); rest.size > 0;) {
        struct bzs_slice line = bzs_slice_next_line(&rest);
        bzs_say(messages, BZS_WARNING, "%.*s", (int)line.size, line.data);
    }
    warn_of_redis_data(config, messages);
    if (bzs_config_inert_value(config, "maxmemory-clients") != NULL)
        bzs_say(messages, BZS_WARNING,
                "'maxmemory-clients' has no effect: limit each client with 'client-output-buffer-limit' and "
                "'client-query-buffer-limit' instead");
    if (config->tls.user_field != BZS_USER_FIELD_OFF && config->tls.auth_clients == BZS_AUTH_CLIENTS_NO)
        bzs_say(messages, BZS_WARNING,
                "'tls-auth-clients-user' has no effect, because no client is asked for a certificate: set "
                "'tls-auth-clients' to yes or optional");
    if (config->password_is_exposed)
        bzs_say(messages, BZS_WARNING,
                "every user of this machine can read the password, or its hash, in the configuration file: "
                "give it the mode 600");
}

static void lower(const char *name, _Atomic int64_t *value, int64_t most,
                  const struct bzs_messages *messages) {
    if (*value <= most)
        return;
    bzs_say(messages, BZS_WARNING, "%s lowered from %lld to %lld, which is the system's limit", name,
            (long long)*value, (long long)most);
    *value = most;
}

/** Returns the kernel's limit on the listen backlog, or INT64_MAX if it is unknown. */
static int64_t longest_backlog(void) {
    long long most = 0;
    FILE *file = fopen("/proc/sys/net/core/somaxconn", "re");
    bool is_known = file != NULL && fscanf(file, "%lld", &most) == 1 && most > 0;
    if (file != NULL)
        fclose(file);
    return is_known ? most : INT64_MAX;
}

void bzs_config_fit_system(struct bzs_config *config, const struct bzs_messages *messages) {
    lower("tcp-keepalive", &config->tcp_keepalive, BZS_KEEPALIVE_MAX, messages);
    lower("tcp-backlog", &config->tcp_backlog, longest_backlog(), messages);
}
