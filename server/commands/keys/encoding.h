/**
 * @file
 * @brief The encodings of Redis: which one OBJECT ENCODING reports for a value, and the order that it
 * implies.
 *
 * The encoding follows from the content and the settings. A hash or set is a listpack only if the library
 * still keeps it compact too, because clients rely on the insertion order of a listpack.
 */
#ifndef BLITZDB_SERVER_ENCODING_H
#define BLITZDB_SERVER_ENCODING_H

#include "commands/data.h"

/** Returns the name of the encoding of a key. `info` is the result of blitzdb_inspect() for that key. */
const char *bzs_encoding_name(struct bzs_call *call, struct bzs_slice key, const blitzdb_key_info *info);

/** Returns true for an intset and for a sorted set in a listpack. A scan returns these whole and sorted. */
bool bzs_encoding_is_sorted(struct bzs_call *call, struct bzs_slice key, uint32_t type, int64_t length);

#endif
