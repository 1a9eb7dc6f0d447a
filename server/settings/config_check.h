/**
 * @file
 * @brief What --check-config finds out about the machine: are the addresses and folders there?
 */
#ifndef BLITZDB_SERVER_CONFIG_CHECK_H
#define BLITZDB_SERVER_CONFIG_CHECK_H

#include "settings/config_place.h"

/**
 * Checks that the addresses of `bind` and `http-bind` and the folders of `logfile`, `unixsocket` and `dir`
 * exist. Each missing one is reported at the place where it was set, and counted in the error. It creates
 * nothing and does not listen.
 */
void bzs_config_check(const struct bzs_config *config, const struct bzs_config_place *otherwise);

#endif
