/**
 * @file
 * @brief The usual ways to tell that a call is long, for `is_long` of a declaration.
 *
 * They guess, and answer nothing: a wrong guess costs time only, and bad arguments are the handler's affair.
 */
#ifndef BLITZDB_SERVER_COMMAND_LONG_H
#define BLITZDB_SERVER_COMMAND_LONG_H

#include "commands/command.h"

/** From so many elements on a call is long: sorting them takes about a millisecond. */
enum { BZS_LONG_ELEMENTS = 4096 };

/** The keys that it reads hold that many elements together, or strings that are as much work. */
bool bzs_long_keys(const struct bzs_call *call);

/** Arguments 2 and 3 are ranks that span that many elements of the key in argument 1. */
bool bzs_long_ranks(const struct bzs_call *call);

/** Argument 2, or the last one behind the word COUNT, asks for that many that are there, or with repeats. */
bool bzs_long_count(const struct bzs_call *call);

/** The arguments are that many, or have the bytes of that many small elements. */
bool bzs_long_arguments(const struct bzs_call *call);

/** Always, but while the database is being loaded: its placeholder may be closed under a side thread. */
static inline bool bzs_long_once_loaded(const struct bzs_call *call) {
    return !call->session->worker->loading;
}

#endif
