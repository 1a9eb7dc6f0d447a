/**
 * @file
 * @brief What has to be done when a setting changes while the server runs, and before it does.
 *
 * Most settings are read wherever they are needed and need nothing. The others have a function in the table
 * of setting_effects.c, which runs in the thread of the client that sent CONFIG SET.
 */
#ifndef BLITZDB_SERVER_SETTING_EFFECTS_H
#define BLITZDB_SERVER_SETTING_EFFECTS_H

#include "settings/config_change.h"

struct bzs_server;

/**
 * Applies a change that is about to be committed to the running server. If it cannot, it returns false with
 * the reason in `change->error` and the setting's name in `name_out`. An empty reason means that memory ran
 * out.
 */
bool bzs_setting_effects(struct bzs_server *server, struct bzs_config_change *change, const char **name_out);

#endif
