/**
 * @file
 * @brief What INFO and SYNC tell of functions.
 */
#ifndef BLITZDB_SERVER_FUNCTION_H
#define BLITZDB_SERVER_FUNCTION_H

#include "scripting/function_store.h"

/** Zeros if the stored libraries cannot be compiled. Writes no reply. */
struct bzs_function_counts bzs_function_count(const struct bzs_call *call);

/** Answers all libraries: as a payload, or as an RDB file, which has no line end behind it. */
void bzs_function_reply_dump(struct bzs_call *call, bool is_file);

#endif
