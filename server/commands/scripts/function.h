/**
 * @file
 * @brief Information about functions for INFO and SYNC.
 */
#ifndef BLITZDB_SERVER_FUNCTION_H
#define BLITZDB_SERVER_FUNCTION_H

#include "scripting/function_store.h"

/** Counts the libraries and functions. Returns zeros if they cannot be compiled. It writes no reply. */
struct bzs_function_counts bzs_function_count(const struct bzs_call *call);

#endif
