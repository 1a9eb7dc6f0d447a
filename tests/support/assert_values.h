/**
 * @file
 * @brief Replaces Criterion's comparisons of numbers and pointers with ones that print the expected and
 * actual values.
 *
 * Every unit test is compiled with this header in front of it; Criterion's own macros show the expression
 * only. Both sides are evaluated once, and compared in the type that C compares them in.
 */
#ifndef BLITZDB_TESTS_ASSERT_VALUES_H
#define BLITZDB_TESTS_ASSERT_VALUES_H

#include <criterion/criterion.h>

/** The source location and the text of a comparison. */
struct value_comparison {
    const char *file;
    unsigned line;
    const char *left;
    const char *sign;
    const char *right;
};

/** Each of these functions formats a value. Only the last two results stay valid. */
const char *signed_text(long long value);
const char *unsigned_text(unsigned long long value);
const char *real_text(double value);
const char *pointer_text(const volatile void *value);

/** Reports a failed comparison, with the message of the test if it has one, and ends the test. */
_Noreturn void comparison_failed(const struct value_comparison *comparison, const char *got,
                                 const char *wanted, const char *message, ...);

#define VALUE_TEXT(value)                                                                                    \
    _Generic((value), int                                                                                    \
             : signed_text, long                                                                             \
             : signed_text, long long                                                                        \
             : signed_text, unsigned                                                                         \
             : unsigned_text, unsigned long                                                                  \
             : unsigned_text, unsigned long long                                                             \
             : unsigned_text, float                                                                          \
             : real_text, double                                                                             \
             : real_text, default                                                                            \
             : pointer_text)(value)

#define ASSERT_VALUES(sign, left, right, ...)                                                                \
    do {                                                                                                     \
        __typeof__(1 ? (left) : (right)) got_ = (__typeof__(got_))(left);                                    \
        __typeof__(got_) wanted_ = (__typeof__(got_))(right);                                                \
        if (!(got_ sign wanted_)) {                                                                          \
            static const struct value_comparison here_ = {__FILE__, __LINE__, #left, #sign, #right};         \
            comparison_failed(&here_, VALUE_TEXT(got_), VALUE_TEXT(wanted_), __VA_ARGS__);                   \
        }                                                                                                    \
        cri_asserts_passed_incr();                                                                           \
    } while (0)

/* The empty text stands for the message that most assertions do not have. */
#undef cr_assert_eq
#undef cr_assert_neq
#undef cr_assert_lt
#undef cr_assert_leq
#undef cr_assert_gt
#undef cr_assert_geq
#define cr_assert_eq(...) ASSERT_VALUES(==, __VA_ARGS__, "")
#define cr_assert_neq(...) ASSERT_VALUES(!=, __VA_ARGS__, "")
#define cr_assert_lt(...) ASSERT_VALUES(<, __VA_ARGS__, "")
#define cr_assert_leq(...) ASSERT_VALUES(<=, __VA_ARGS__, "")
#define cr_assert_gt(...) ASSERT_VALUES(>, __VA_ARGS__, "")
#define cr_assert_geq(...) ASSERT_VALUES(>=, __VA_ARGS__, "")

#endif
