/**
 * @file
 * @brief SET with a digest as its condition. Digests stay in the server, because they need libxxhash.
 */
#ifndef BLITZDB_SERVER_COMPARE_H
#define BLITZDB_SERVER_COMPARE_H

#include "commands/strings/string_options.h"

/** Runs and answers a SET that has one of ::BZS_OPTIONS_DIGEST; `how` has its expiry. */
void bzs_compare_digest_and_set(struct bzs_call *call, const struct bzs_string_options *options,
                                const blitzdb_set_options *how);

#endif
