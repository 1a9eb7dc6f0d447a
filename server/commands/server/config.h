/**
 * @file
 * @brief The part of CONFIG that FT.CONFIG shares.
 */
#ifndef BLITZDB_SERVER_COMMANDS_CONFIG_H
#define BLITZDB_SERVER_COMMANDS_CONFIG_H

#include "commands/command.h"

/** Runs CONFIG SET on the pairs of name and value that start at argument 2, and writes the reply. */
void bzs_config_run_set(struct bzs_call *call);

#endif
