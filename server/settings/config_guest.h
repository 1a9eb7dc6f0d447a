/**
 * @file
 * @brief The settings of a guest: a server inside a program, its host, which owns process and database.
 *
 * Settings of the process are refused. Those of the database show what the host has chosen; one that the
 * host's text names is the server's instead, and so its clients' too.
 */
#ifndef BLITZDB_SERVER_CONFIG_GUEST_H
#define BLITZDB_SERVER_CONFIG_GUEST_H

#include <blitzdb/types.h>

#include "settings/config.h"

/** Reads the host's text into a configuration that has the defaults and its `host_db`. */
bool bzs_config_guest_read(struct bzs_config *config, const char *text, struct bzs_config_error *error_out);

/** Returns true if the host's text names this setting. */
bool bzs_config_guest_names(const struct bzs_config *config, const char *name);

/** True if the server is a guest and has to leave this setting alone. */
bool bzs_config_guest_leaves(const struct bzs_config *config, const char *name);

/** Shows the memory limit that the host's database has now. */
void bzs_config_guest_follow(struct bzs_config *config);

#endif
