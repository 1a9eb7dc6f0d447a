#include "settings/config_embedded.h"

#include <stdlib.h>
#include <string.h>

#include <blitzdb/durability.h>
#include <blitzdb/keyspace.h>
#include <blitzdb/stats.h>

#include "settings/config_place.h"

bool bzs_config_embedded_is_given(const struct bzs_config *config, const char *name) {
    const struct bzs_setting *setting = bzs_setting_find(name);
    return setting != NULL && config->said_at[setting - bzs_settings] != NULL;
}

bool bzs_config_is_left_to_host(const struct bzs_config *config, const char *name) {
    static const char *const of_database[] = {"maxmemory", "maxmemory-policy",       "appendfsync",
                                              "save",      "notify-keyspace-events", "value-compression"};
    for (size_t i = 0; config->host_db != NULL && i < sizeof(of_database) / sizeof(of_database[0]); i++)
        if (strcmp(name, of_database[i]) == 0)
            return !bzs_config_embedded_is_given(config, name);
    return false;
}

void bzs_config_copy_from_host(struct bzs_config *config) {
    blitzdb_settings_info host = BLITZDB_SETTINGS_INFO_INIT;
    if (blitzdb_settings(config->host_db, &host) != BLITZDB_OK)
        return;
    config->memory_limit = host.memory_limit_bytes < INT64_MAX ? (int64_t)host.memory_limit_bytes : INT64_MAX;
    config->eviction = host.eviction;
}

static bool take_defaults(struct bzs_config *config, const struct bzs_config_place *place) {
    blitzdb_settings_info host = BLITZDB_SETTINGS_INFO_INIT;
    if (blitzdb_settings(config->host_db, &host) != BLITZDB_OK)
        return bzs_config_refuse(place, "there is no database");
    if (host.durability != 0 && host.path == NULL) /* Only a consensus database has a log but no directory. */
        return bzs_config_refuse(place, "a database opened with BLITZDB_OPEN_CONSENSUS cannot be served");
    bzs_config_copy_from_host(config);
    config->threads = 1;
    config->databases = blitzdb_keyspace_count(config->host_db);
    config->appendonly = host.durability != 0;
    config->appendonly_was_set = config->save_was_set = true;
    config->appendfsync = host.durability == BLITZDB_DURABILITY_ALWAYS ? BZS_APPENDFSYNC_ALWAYS
                          : host.durability == BLITZDB_DURABILITY_NONE ? BZS_APPENDFSYNC_NO
                                                                       : BZS_APPENDFSYNC_EVERYSEC;
    return host.path == NULL || bzs_config_set_text(place, &config->dir, host.path);
}

static bool parse_copy(struct bzs_config *config, const struct bzs_config_place *place, const char *text) {
    char *copy = strdup(text);
    if (copy == NULL)
        return bzs_config_refuse(place, "out of memory");
    bool parsed = bzs_config_parse(config, place->source, copy, strlen(text), place->error);
    explicit_bzero(copy, strlen(text)); /* The text may contain a password. */
    free(copy);
    return parsed;
}

static bool validate_embedded(const struct bzs_config *config, const struct bzs_config_place *place) {
    const char *opened = "the program has opened the database", *owned = "the process is the program's";
    const struct {
        const char *name;
        bool is_refused;
        const char *why;
    } rules[] = {
        {"dir", true, opened},
        {"appendonly", true, opened},
        {"databases", config->databases != blitzdb_keyspace_count(config->host_db), opened},
        {"group", config->group.members != NULL, opened},
        {"group-join", config->group.join != NULL, opened},
        {"group-address", config->group.address != NULL, opened},
        {"history-seconds", true, "the program calls blitzdb_set_history()"},
        {"history-size", true, "the program calls blitzdb_set_history()"},
        {"daemonize", config->daemonize != 0, owned},
        {"pidfile", config->pidfile != NULL, owned},
        {"syslog-enabled", config->syslog_enabled != 0, owned},
        {"save", config->dir == NULL && config->save_point_count > 0, "the database has no directory"},
        {"appendfsync", !config->appendonly && config->appendfsync == BZS_APPENDFSYNC_ALWAYS,
         "the database has no log"},
    };
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        const struct bzs_config_place location = bzs_config_place_of(config, rules[i].name, place);
        if (rules[i].is_refused && bzs_config_embedded_is_given(config, rules[i].name))
            return bzs_config_refuse(&location, "'%s' cannot be set: %s", rules[i].name, rules[i].why);
    }
    return config->renamed_count == 0 ||
           bzs_config_refuse(place, "'rename-command' would hold for all servers of the process; use 'user'");
}

/** A host that configures a Unix socket or a TLS port gets no plain port unless it asks for one. */
static bool close_unnamed_port(struct bzs_config *config, const struct bzs_config_place *place) {
    if (bzs_config_embedded_is_given(config, "port"))
        return true;
    if (bzs_config_embedded_is_given(config, "tls-port"))
        config->port = 0;
    else if (config->unixsocket != NULL && !bzs_config_embedded_is_given(config, "bind"))
        return bzs_config_set_text(place, &config->bind, "");
    return true;
}

bool bzs_config_embedded_read(struct bzs_config *config, const char *text,
                              struct bzs_config_error *error_out) {
    const struct bzs_config_place place = {.source = "settings", .error = error_out};
    return take_defaults(config, &place) && parse_copy(config, &place, text) &&
           validate_embedded(config, &place) && close_unnamed_port(config, &place) &&
           bzs_config_complete(config, &place);
}
