/**
 * @file
 * @brief Writes that depend on what a string is, or on its digest: SET and DELEX with IFEQ and its relatives.
 */
#ifndef BLITZDB_SERVER_COMPARE_H
#define BLITZDB_SERVER_COMPARE_H

#include "commands/strings/string_options.h"

/** Runs and answers a SET that has one of ::BZS_OPTIONS_COMPARISON; `how` has its expiry. */
void bzs_compare_and_set(struct bzs_call *call, const struct bzs_string_options *options,
                         const blitzdb_set_options *how);

#endif
