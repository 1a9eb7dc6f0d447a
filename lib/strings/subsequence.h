/**
 * @file
 * @brief Computes the longest common subsequence of two strings.
 */
#ifndef BZD_SUBSEQUENCE_H
#define BZD_SUBSEQUENCE_H

#include <blitzdb/lcs.h>

#include "base/bytes.h"

/** Computes the subsequence. Returns it in one block from `env`, or NULL if there is no memory. */
blitzdb_lcs_result *bzd_subsequence_find(const blitzdb_env *env, struct bzd_slice first,
                                         struct bzd_slice second, size_t match_size_min);

#endif
