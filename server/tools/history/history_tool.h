/**
 * @file
 * @brief The subcommands of blitzdb-cli for point-in-time recovery: `history` and `recover`.
 */
#ifndef BLITZDB_HISTORY_TOOL_H
#define BLITZDB_HISTORY_TOOL_H

#include <stdbool.h>

/** Returns true if this is the name of one of the subcommands. */
bool history_tool_knows(const char *subcommand);

/** Runs the subcommand `argv[0]`, and returns the exit status of the program. */
int history_tool_run(int argc, char **argv);

#endif
