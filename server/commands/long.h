/**
 * @file
 * @brief Common tests for the `is_long` of a command's declaration, which decides whether a call is
 *        offloaded.
 *
 * The tests only estimate, and never reply. A wrong estimate costs only time, and the handler deals with
 * invalid arguments.
 */
#ifndef BLITZDB_SERVER_COMMAND_LONG_H
#define BLITZDB_SERVER_COMMAND_LONG_H

#include "commands/command.h"

/** A call that handles at least this many elements is long. Sorting them takes about a millisecond. */
enum { BZS_LONG_ELEMENTS = 4096 };

/**
 * The weight of some elements is their number, or their size in units of ::BZS_WEIGHT_BYTES if that is more.
 * A call is also long if its elements weigh ::BZS_LONG_ELEMENTS, which is 32 MiB. A smaller reply only has
 * to be copied, which does not delay the worker's other clients for long.
 */
enum { BZS_WEIGHT_BYTES = 8192 };

/**
 * Weighing needs another lookup, which would slow down small commands. So the size is ignored if a call has
 * fewer than ::BZS_WEIGHED_ELEMENTS elements, or if its arguments limit it to fewer than ::BZS_WEIGHED_LIMIT.
 * Most such reads are offloaded later, when their reply grows (::BZS_RESTARTABLE).
 */
enum { BZS_WEIGHED_ELEMENTS = 128, BZS_WEIGHED_LIMIT = 1025 };

/** Estimates the weight of `count` elements of a key from their average size. */
uint64_t bzs_long_weight(const struct bzs_call *call, struct bzs_slice key, uint64_t count);

/** Estimates the weight of all elements of a key. */
uint64_t bzs_long_key_weight(const struct bzs_call *call, struct bzs_slice key);

/** Returns true if a call with this limit on the number of elements can be long. */
static inline bool bzs_long_limit(const struct bzs_call *call, struct bzs_slice key, uint64_t limit) {
    return limit >= BZS_WEIGHED_LIMIT && bzs_long_weight(call, key, limit) >= BZS_LONG_ELEMENTS;
}

/** Returns true if the collections that the call reads weigh at least ::BZS_LONG_ELEMENTS in total. */
bool bzs_long_keys(const struct bzs_call *call);

/**
 * Returns true if the key in argument 1 has at least ::BZS_LONG_ELEMENTS elements, whatever their size. A
 * string counts as a number of elements that is proportional to its size.
 */
bool bzs_long_length(const struct bzs_call *call);

/**
 * Returns true if the key in argument 1 takes at least 256 KiB. Copying or comparing the elements of a
 * smaller key is never long, because handing a call to another thread takes as long as copying thousands of
 * elements.
 */
bool bzs_long_memory(const struct bzs_call *call);

/** Works like bzs_long_keys() for a call that only returns the elements of the key in argument 1. */
bool bzs_long_listing(const struct bzs_call *call);

/** Returns true if returning, removing or storing `count` elements of a key is enough work to offload. */
bool bzs_long_range(const struct bzs_call *call, struct bzs_slice key, uint64_t count);

/** Works like bzs_long_range() for the elements between the ranks in arguments 2 and 3. */
bool bzs_long_ranks(const struct bzs_call *call);

/** Works like bzs_long_limit() for a limit that may apply to any key of the call. */
bool bzs_long_limit_on_keys(const struct bzs_call *call, uint64_t limit);

/**
 * Returns true if the elements that the count asks for weigh at least ::BZS_LONG_ELEMENTS. A negative count
 * may return an element repeatedly. The count is argument 2, or the last argument if it follows the word
 * COUNT.
 */
bool bzs_long_count(const struct bzs_call *call);

/**
 * Returns true if the call has at least ::BZS_LONG_ELEMENTS arguments, or if its arguments are as large in
 * total as that many small elements.
 */
bool bzs_long_arguments(const struct bzs_call *call);

/** Works like bzs_long_arguments() for arguments that name members. It lets them take up to 1 MiB. */
bool bzs_long_names(const struct bzs_call *call);

/**
 * The `is_long` of a command that is always offloaded, except while the server loads its data. The server
 * then uses a placeholder database, which could be closed while a pool thread is using it.
 */
static inline bool bzs_long_once_loaded(const struct bzs_call *call) {
    return !call->session->worker->loading;
}

#endif
