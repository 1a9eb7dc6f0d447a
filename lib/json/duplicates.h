/**
 * @file
 * @brief Removes repeated names from an object that has just been packed.
 */
#ifndef BZD_JSON_DUPLICATES_H
#define BZD_JSON_DUPLICATES_H

#include "json/node.h"

/**
 * Treats the bytes of a buffer from `begin` on as the `count` members of an object, and removes duplicates.
 * If a name occurs several times, the remaining member has the position of the first occurrence and the value
 * of the last. It may return NO_MEMORY.
 */
blitzdb_status bzd_json_drop_duplicates(struct bzd_buffer *packed, size_t begin, size_t count);

#endif
