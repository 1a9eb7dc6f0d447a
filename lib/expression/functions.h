/**
 * @file
 * @brief The operators and functions of expressions.
 */
#ifndef BZD_FUNCTIONS_H
#define BZD_FUNCTIONS_H

#include "expression/operand.h"

enum { BZD_FUNCTION_ARGUMENTS_MAX = 32 };

/**
 * Each entry has the opcode, the name, the minimum and maximum number of arguments, and the types of the
 * first argument and of the others: `n` for a number, `s` for a string and `a` for any value. For an
 * operator, the minimum is replaced by its precedence. An operator must be listed before any operator that is
 * a prefix of it, such as `<=` before `<`.
 */
// clang-format off
#define BZD_OPERATIONS(X) \
    X(OR, "||", 1, 2, "aa") X(AND, "&&", 2, 2, "aa") \
    X(EQUAL, "==", 4, 2, "aa") X(UNEQUAL, "!=", 4, 2, "aa") X(AT_MOST, "<=", 4, 2, "aa") \
    X(AT_LEAST, ">=", 4, 2, "aa") X(BELOW, "<", 4, 2, "aa") X(ABOVE, ">", 4, 2, "aa") \
    X(ADD, "+", 5, 2, "nn") X(SUBTRACT, "-", 5, 2, "nn") X(MULTIPLY, "*", 6, 2, "nn") \
    X(DIVIDE, "/", 6, 2, "nn") X(MODULO, "%", 6, 2, "nn") X(POWER, "^", 7, 2, "nn") \
    X(NEGATE, "-", 8, 1, "n") X(TO_NUMBER, "to_number", 1, 1, "n") X(LOG, "log", 1, 1, "n") \
    X(LOG2, "log2", 1, 1, "n") X(EXP, "exp", 1, 1, "n") X(SQRT, "sqrt", 1, 1, "n") \
    X(ABS, "abs", 1, 1, "n") X(CEIL, "ceil", 1, 1, "n") X(FLOOR, "floor", 1, 1, "n") \
    X(NOT, "!", 3, 1, "a") X(EXISTS, "exists", 1, 1, "a") X(CASE, "case", 3, 3, "aa") \
    X(GEODISTANCE, "geodistance", 2, 4, "aa") \
    X(TO_STR, "to_str", 1, 1, "a") X(UPPER, "upper", 1, 1, "s") X(LOWER, "lower", 1, 1, "s") \
    X(STRLEN, "strlen", 1, 1, "s") X(STARTSWITH, "startswith", 2, 2, "ss") \
    X(CONTAINS, "contains", 2, 2, "ss") X(SUBSTR, "substr", 3, 3, "sn") X(SPLIT, "split", 1, 3, "ss") \
    X(FORMAT, "format", 1, BZD_FUNCTION_ARGUMENTS_MAX, "sa") \
    X(PARSETIME, "parsetime", 1, 2, "ss") X(TIMEFMT, "timefmt", 1, 2, "ns") X(MINUTE, "minute", 1, 1, "n") \
    X(HOUR, "hour", 1, 1, "n") X(DAY, "day", 1, 1, "n") X(MONTH, "month", 1, 1, "n") \
    X(DAYOFWEEK, "dayofweek", 1, 1, "n") X(DAYOFMONTH, "dayofmonth", 1, 1, "n") \
    X(DAYOFYEAR, "dayofyear", 1, 1, "n") X(MONTHOFYEAR, "monthofyear", 1, 1, "n") X(YEAR, "year", 1, 1, "n")
// clang-format on

#define BZD_OPERATION_CONSTANT(constant, name, least, most, types) BZD_OP_##constant,
enum bzd_opcode { BZD_OPERATIONS(BZD_OPERATION_CONSTANT) BZD_OP_CONSTANT, BZD_OP_PROPERTY };

struct bzd_signature {
    char name[12];
    uint8_t least, most;
    char types[3];
};

/** The signature of each operation before BZD_OP_CONSTANT. */
extern const struct bzd_signature bzd_signatures[];

/* These two functions receive arguments that already have the types of the signature. The first implements
 * the operations from BZD_OP_TO_STR to BZD_OP_FORMAT, and may modify its arguments. The second implements
 * those from BZD_OP_PARSETIME on. */
blitzdb_datum bzd_string_functions_call(enum bzd_opcode operation, blitzdb_datum *arguments, size_t count,
                                        struct bzd_scratch *scratch);
blitzdb_datum bzd_time_functions_call(enum bzd_opcode operation, const blitzdb_datum *arguments, size_t count,
                                      struct bzd_scratch *scratch);

#endif
