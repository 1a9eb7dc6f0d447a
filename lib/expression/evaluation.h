/**
 * @file
 * @brief The compiled form of an expression, and the stack machine that evaluates it.
 */
#ifndef BZD_EVALUATION_H
#define BZD_EVALUATION_H

#include "expression/functions.h"

enum { BZD_EVALUATION_STACK_MAX = 96 };

/** An instruction pops `count` values from the stack and pushes one result. */
struct bzd_instruction {
    uint8_t operation; /**< ::bzd_opcode */
    uint8_t count;
    uint8_t property; /**< the index of the property that BZD_OP_PROPERTY pushes */
    blitzdb_datum constant;
};

struct bzd_expression {
    const char **properties; /**< the names that the expression reads, each once and without `@` */
    size_t property_count;
    size_t instruction_count;
    struct bzd_instruction instructions[];
};

/**
 * Evaluates an expression. Property i has the value `values[slots[i]]`, or `values[i]` if `slots` is NULL.
 * The result may point into the expression, the values or the scratch memory. Returns false only if `scratch`
 * has failed.
 */
bool bzd_evaluation_run(const struct bzd_expression *expression, const blitzdb_datum *values,
                        const uint8_t *slots, struct bzd_scratch *scratch, blitzdb_datum *result_out);

#endif
