/**
 * @file
 * @brief A founder whose directory holds the database of a single server, which it converts.
 */
#ifndef BLITZDB_TESTS_SINGLE_H
#define BLITZDB_TESTS_SINGLE_H

#include "machine.h"

/** Writes the database, whose data counts as acknowledged. Call it after clients_begin(), before time passes.
 */
void single_begin(struct machine *machine);
/** Checks what a single server would make of the directory, if the machine began with such a database. */
void single_check(struct machine *machine);

#endif
