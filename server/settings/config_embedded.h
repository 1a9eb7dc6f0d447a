/**
 * @file
 * @brief The settings of a server that is embedded in a host program. The host owns the process and
 * the database.
 *
 * Settings that affect the whole process are refused. Settings of the database, such as `maxmemory`, only
 * show what the host has chosen. But if the host names such a setting in the text that it passes to
 * blitzdb_serve(), the server controls that setting, and clients can change it.
 */
#ifndef BLITZDB_SERVER_CONFIG_EMBEDDED_H
#define BLITZDB_SERVER_CONFIG_EMBEDDED_H

#include <blitzdb/types.h>

#include "settings/config.h"

/** Reads the host's settings text. `config` must already hold the defaults and its `host_db`. */
bool bzs_config_embedded_read(struct bzs_config *config, const char *text,
                              struct bzs_config_error *error_out);

/** Returns true if the host's text names this setting. */
bool bzs_config_embedded_is_given(const struct bzs_config *config, const char *name);

/** Returns true if the server is embedded and may not change this setting. */
bool bzs_config_is_left_to_host(const struct bzs_config *config, const char *name);

/** Updates the configuration with the current memory limit of the host's database. */
void bzs_config_copy_from_host(struct bzs_config *config);

#endif
