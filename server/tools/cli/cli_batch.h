/**
 * @file
 * @brief Runs the command of the arguments, or the commands of standard input line by line.
 */
#ifndef BLITZDB_CLI_BATCH_H
#define BLITZDB_CLI_BATCH_H

#include "cli_session.h"

/** Runs the command in the arguments, or the script, as often as requested. Returns the exit status. */
int cli_batch_arguments(struct cli_session *session);

/** Runs each line of standard input as often as asked; the exit status. */
int cli_batch_lines(struct cli_session *session);

#endif
