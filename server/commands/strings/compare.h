/**
 * @file
 * @brief SET with a digest as its condition. The server computes digests, not the library, because they need
 * libxxhash.
 */
#ifndef BLITZDB_SERVER_COMPARE_H
#define BLITZDB_SERVER_COMPARE_H

#include "commands/strings/string_options.h"

/** Runs a SET with IFDEQ or IFDNE, and writes the reply. `how` holds the expiry of the SET. */
void bzs_compare_digest_and_set(struct bzs_call *call, const struct bzs_string_options *options,
                                const blitzdb_set_options *how);

#endif
