/**
 * @file
 * @brief The code for adding members to a sorted set, which ZADD and GEOADD share.
 */
#ifndef BLITZDB_SERVER_SORTED_SET_H
#define BLITZDB_SERVER_SORTED_SET_H

#include "commands/collections/elements.h"

/** The flags for CH and INCR. They share a bit mask with the conditions of ::blitzdb_element_flags. */
enum { BZS_ADD_COUNTS_CHANGED = 1 << 8, BZS_ADD_INCREMENTS = 1 << 9 };

#define BZS_NOT_A_FLOAT "ERR value is not a valid float"

/**
 * Parses the options after the key into a bit mask. It stops at the first argument that is not an option in
 * the mask `allowed`, and returns the index of that argument.
 */
size_t bzs_sorted_set_options(const struct bzs_call *call, unsigned allowed, unsigned *options_out);

/** Writes the reply and sends the event after members were added to the key in argument 1. */
void bzs_sorted_set_added(struct bzs_call *call, const blitzdb_outcome *outcome, unsigned options);

#endif
