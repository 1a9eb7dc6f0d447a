/**
 * @file
 * @brief Compiles the expressions that aggregate.h describes.
 *
 * The result is a program for a stack machine, so a long chain of operators needs no recursion. The program
 * is immutable, so any number of threads may evaluate it at the same time.
 */
#ifndef BZD_EXPRESSION_H
#define BZD_EXPRESSION_H

#include "expression/evaluation.h"

enum {
    BZD_EXPRESSION_SIZE_MAX = 65536,
    BZD_EXPRESSION_INSTRUCTIONS_MAX = 8192,
    BZD_EXPRESSION_PROPERTIES_MAX = 128,
    BZD_EXPRESSION_NESTING_MAX = 64,
};

/**
 * Compiles a text into one block from `env`, which the caller releases with bzd_free(). The text is copied,
 * but the values of the parameters are borrowed. Returns BLITZDB_INVALID or BLITZDB_UNSUPPORTED with the
 * reason and its offset in `error`, or BLITZDB_NO_MEMORY.
 */
blitzdb_status bzd_expression_compile(const blitzdb_env *env, struct bzd_slice text,
                                      const blitzdb_search_parameter *parameters, size_t parameter_count,
                                      struct bzd_expression **expression_out, blitzdb_error *error);

#endif
