/**
 * @file
 * @brief The part of CONFIG that FT.CONFIG shares.
 */
#ifndef BLITZDB_SERVER_COMMANDS_CONFIG_H
#define BLITZDB_SERVER_COMMANDS_CONFIG_H

#include "commands/command.h"

/** Changes the settings that are named from argument 2 on, and replies. */
void bzs_config_run_set(struct bzs_call *call);

#endif
