/**
 * @file
 * @brief The subcommands of blitzdb-cli that move data: dump, restore, import, export, check and info.
 */
#ifndef BLITZDB_TRANSFER_TRANSFER_H
#define BLITZDB_TRANSFER_TRANSFER_H

#include <stdbool.h>

/** True if this is the name of one of them. */
bool bzx_transfer_knows(const char *subcommand);

/**
 * Runs a subcommand; argv[0] is its name, its options follow. A password among them is overwritten with
 * stars.
 * @return the exit status of the program, as listed in blitzdb-cli-transfer(1)
 */
int bzx_transfer(int argc, char **argv);

#endif
