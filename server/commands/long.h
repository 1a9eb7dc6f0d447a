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
 * Returns true if the keys that the call reads hold at least ::BZS_LONG_ELEMENTS elements in total. A string
 * counts as a number of elements that is proportional to its size.
 */
bool bzs_long_keys(const struct bzs_call *call);

/** Works like bzs_long_keys() for an intersection, which looks up only the members of its smallest key. */
bool bzs_long_intersection(const struct bzs_call *call);

/**
 * Works like bzs_long_intersection() for `numkeys key... [LIMIT limit]`. The call is short if random samples
 * show that common members are frequent enough to reach the limit early.
 */
bool bzs_long_intersection_count(const struct bzs_call *call);

/** Works like bzs_long_keys() for a difference, which looks up only the members of its first key. */
bool bzs_long_difference(const struct bzs_call *call);

/**
 * Returns true if the ranks in arguments 2 and 3 span ::BZS_LONG_ELEMENTS elements of the key in argument 1.
 */
bool bzs_long_ranks(const struct bzs_call *call);

/**
 * Returns true if the count asks for ::BZS_LONG_ELEMENTS elements, and either the keys have that many or a
 * negative count allows repeats. The count is argument 2, or the last argument if it follows the word COUNT.
 */
bool bzs_long_count(const struct bzs_call *call);

/**
 * Returns true if the call has at least ::BZS_LONG_ELEMENTS arguments, or if its arguments are as large in
 * total as that many small elements.
 */
bool bzs_long_arguments(const struct bzs_call *call);

/**
 * The `is_long` of a command that is always offloaded, except while the server loads its data. The server
 * then uses a placeholder database, which could be closed while a pool thread is using it.
 */
static inline bool bzs_long_once_loaded(const struct bzs_call *call) {
    return !call->session->worker->loading;
}

#endif
