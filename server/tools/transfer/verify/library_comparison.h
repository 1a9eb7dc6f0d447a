/**
 * @file
 * @brief Compares the function libraries of two sides. Every master of the target must have all libraries
 * that any master of the source has, and no others.
 */
#ifndef BLITZDB_TRANSFER_LIBRARY_COMPARISON_H
#define BLITZDB_TRANSFER_LIBRARY_COMPARISON_H

#include <stdio.h>

#include "verify/side.h"

/**
 * Counts the libraries that differ, and names them on `out` unless that is NULL. Returns ::BZX_STEP_END if
 * the libraries of a side cannot be listed.
 */
enum bzx_step bzx_compare_libraries(struct bzx_side *source, struct bzx_side *target, FILE *out,
                                    uint64_t *differences_out, struct bzx_failure *failure);

#endif
