#include "expression/evaluation.h"

#include <math.h>

#include "base/elementary.h"
#include "base/sphere.h"

#define SIGNATURE(constant, name, least, most, types) {name, least, most, types},
const struct bzd_signature bzd_signatures[] = {BZD_OPERATIONS(SIGNATURE)};

/** Works like fmod(), by binary long division, in which every subtraction is exact. */
static double modulo(double dividend, double divisor) {
    const double unit = fabs(divisor);
    double rest = fabs(dividend), multiple = unit;
    if (!isfinite(rest) || !(unit > 0))
        return (double)NAN;
    if (rest < 0x1p53 && unit < 0x1p53 && rest == (double)(int64_t)rest && unit == (double)(int64_t)unit)
        rest = (double)((int64_t)rest % (int64_t)unit);
    while (multiple <= rest / 2)
        multiple *= 2;
    while (rest >= unit) {
        rest -= rest >= multiple ? multiple : 0;
        multiple /= 2;
    }
    return dividend < 0 ? -rest : rest;
}

static double calculate(enum bzd_opcode operation, double x, double y) {
    switch (operation) {
    case BZD_OP_ADD:
        return x + y;
    case BZD_OP_SUBTRACT:
        return x - y;
    case BZD_OP_MULTIPLY:
        return x * y;
    case BZD_OP_DIVIDE:
        return x / y;
    case BZD_OP_MODULO:
        return modulo(x, y);
    case BZD_OP_POWER:
        return bzd_pow(x, y);
    case BZD_OP_NEGATE:
        return -x;
    case BZD_OP_LOG:
        return bzd_log(x);
    case BZD_OP_LOG2:
        return bzd_log2(x);
    case BZD_OP_EXP:
        return bzd_exp(x);
    case BZD_OP_SQRT:
        return x >= 0 ? bzd_sqrt(x) : (double)NAN;
    case BZD_OP_ABS:
        return fabs(x);
    case BZD_OP_CEIL:
        return -bzd_floor(-x);
    case BZD_OP_FLOOR:
        return bzd_floor(x);
    default:
        return x;
    }
}

/**
 * Evaluates a comparison operator. A number and a string are compared as numbers if the string can be parsed
 * as a number, and otherwise as strings.
 */
static blitzdb_datum compare(enum bzd_opcode operation, blitzdb_datum *pair, struct bzd_scratch *scratch) {
    /* For each operator, bits 0, 1 and 2 say whether it holds for a smaller, equal and greater left side. */
    static const uint8_t holds[] = {2, 5, 3, 6, 1, 4};
    if (pair[0].kind == BLITZDB_DATUM_NONE || pair[1].kind == BLITZDB_DATUM_NONE)
        return blitzdb_datum_none();
    for (size_t i = 0; i < 2; i++) {
        if (!bzd_operand_is_number(&pair[i]))
            continue;
        if (isnan(pair[i].real))
            return blitzdb_datum_real(operation == BZD_OP_UNEQUAL);
        if (!bzd_operand_to_number(&pair[1 - i])) {
            bzd_operand_add_text(&pair[i], scratch);
            pair[i].kind = BLITZDB_DATUM_BYTES;
        }
    }
    const int order = bzd_operand_compare(&pair[0], &pair[1]);
    return blitzdb_datum_real(holds[operation - BZD_OP_EQUAL] >> ((order >= 0) + (order > 0)) & 1);
}

/**
 * Returns the distance in metres between two points, rounded to centimetres as in Redis. Returns null if the
 * arguments are not two valid points.
 */
static blitzdb_datum geodistance(blitzdb_datum *arguments, size_t count, struct bzd_scratch *scratch) {
    const blitzdb_geo_math math = BZD_OWN_MATH;
    double angles[4];
    size_t found = 0;
    for (size_t i = 0; i < count; i++) {
        blitzdb_datum *parts = &arguments[i];
        size_t part_count = 1;
        if (!bzd_operand_to_number(parts) && parts->kind == BLITZDB_DATUM_BYTES) {
            blitzdb_datum text_and_separators[] = {*parts, blitzdb_datum_bytes(", ", 2)};
            const blitzdb_datum list =
                bzd_string_functions_call(BZD_OP_SPLIT, text_and_separators, 2, scratch);
            if (list.integer != 2 || found % 2 != 0)
                return blitzdb_datum_none();
            parts = (blitzdb_datum *)list.bytes.data;
            part_count = 2;
        }
        for (; part_count > 0; part_count--, parts++) {
            if (found == 4 || !bzd_operand_to_number(parts) || !(fabs(parts->real) <= (found % 2 ? 90 : 180)))
                return blitzdb_datum_none();
            angles[found++] = parts->real * BZD_DEGREE;
        }
    }
    if (found < 4)
        return blitzdb_datum_none();
    const double metres = bzd_haversine_m(&math, angles[3] - angles[1], angles[2] - angles[0],
                                          bzd_cos(angles[1]), bzd_cos(angles[3]));
    return blitzdb_datum_real(bzd_floor(metres * 100 + 0.5) / 100);
}

static blitzdb_datum call(enum bzd_opcode operation, blitzdb_datum *arguments, size_t count,
                          struct bzd_scratch *scratch) {
    enum { BYTES_PER_STEP = 64 };
    for (size_t i = 0; i < count; i++) {
        const char type = bzd_signatures[operation].types[i > 0];
        const size_t steps = arguments[i].bytes.size / BYTES_PER_STEP;
        if (steps > 0 && scratch->step != NULL && !scratch->step(scratch, steps))
            scratch->has_failed = true;
        if ((type == 'n' && !bzd_operand_is_number(&arguments[i]) && !bzd_operand_to_number(&arguments[i])) ||
            (type == 's' && arguments[i].kind != BLITZDB_DATUM_BYTES))
            return blitzdb_datum_none();
    }
    const bool is_true = bzd_operand_is_true(arguments);
    if (operation <= BZD_OP_AND)
        return blitzdb_datum_real(is_true == (operation == BZD_OP_OR) ? is_true
                                                                      : bzd_operand_is_true(&arguments[1]));
    if (operation <= BZD_OP_ABOVE)
        return compare(operation, arguments, scratch);
    if (operation <= BZD_OP_FLOOR)
        return blitzdb_datum_real(calculate(operation, arguments[0].real, arguments[count - 1].real));
    if (operation == BZD_OP_NOT)
        return blitzdb_datum_real(!is_true);
    if (operation == BZD_OP_EXISTS) /* For `x == NULL`, the compiler passes both operands. */
        return blitzdb_datum_real((arguments->kind | arguments[count - 1].kind) != BLITZDB_DATUM_NONE);
    if (operation == BZD_OP_CASE)
        return arguments[is_true ? 1 : 2];
    if (operation == BZD_OP_GEODISTANCE)
        return geodistance(arguments, count, scratch);
    return operation < BZD_OP_PARSETIME ? bzd_string_functions_call(operation, arguments, count, scratch)
                                        : bzd_time_functions_call(operation, arguments, count, scratch);
}

bool bzd_evaluation_run(const struct bzd_expression *expression, const blitzdb_datum *values,
                        const uint8_t *slots, struct bzd_scratch *scratch, blitzdb_datum *result_out) {
    blitzdb_datum stack[BZD_EVALUATION_STACK_MAX], *top = stack;
    *top = blitzdb_datum_none();
    for (size_t i = 0; i < expression->instruction_count && !scratch->has_failed; i++, top++) {
        const struct bzd_instruction *instruction = &expression->instructions[i];
        top -= instruction->count;
        if (instruction->operation == BZD_OP_PROPERTY)
            *top = values[slots != NULL ? slots[instruction->property] : instruction->property];
        else if (instruction->operation == BZD_OP_CONSTANT)
            *top = instruction->constant;
        else
            *top = call(instruction->operation, top, instruction->count, scratch);
    }
    *result_out = scratch->has_failed ? blitzdb_datum_none() : stack[0];
    return !scratch->has_failed;
}
