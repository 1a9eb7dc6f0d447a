#include "base/real.h"

#include <errno.h>
#include <locale.h>
#include <math.h>
#include <stdlib.h>

/**
 * Parses up to 15 digits with an optional decimal point. The result is correctly rounded, because both
 * operands of the division are exact.
 */
static bool parse_short(const char *text, size_t size, double *number_out) {
    const size_t first = size > 0 && text[0] == '-' ? 1 : 0;
    if (size == first || size - first > 15)
        return false;
    int64_t digits = 0, divisor = 0;
    for (size_t i = first; i < size; i++) {
        if (text[i] >= '0' && text[i] <= '9') {
            digits = digits * 10 + (text[i] - '0');
            divisor *= 10;
        } else if (text[i] == '.' && divisor == 0 && i > first) {
            divisor = 1;
        } else {
            return false;
        }
    }
    const double magnitude = divisor > 1 ? (double)digits / (double)divisor : (double)digits;
    *number_out = first > 0 ? -magnitude : magnitude;
    return true;
}

size_t bzd_parse_leading_real(struct bzd_slice text, double *number_out) {
    char copy[BZD_REAL_TEXT_MAX + 1], *end;
    const size_t size = text.size < BZD_REAL_TEXT_MAX ? text.size : BZD_REAL_TEXT_MAX;
    if (size > 0)
        memcpy(copy, text.data, size);
    copy[size] = '\0';
    /* The C locale is a constant of the C library, so newlocale() allocates nothing and cannot fail. */
    const locale_t c_locale = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    errno = 0;
    *number_out = strtod_l(copy, &end, c_locale);
    return (size_t)(end - copy);
}

static bool parse_long(struct bzd_slice text, bool is_score, double *number_out) {
    const char *bytes = text.data;
    if (text.size > BZD_REAL_TEXT_MAX)
        return false;
    const size_t used = bzd_parse_leading_real(text, number_out);
    const bool is_out_of_range = errno == ERANGE;
    const double number = *number_out;
    if (isnan(number))
        return false;
    if (!is_score)
        return (used == text.size || bytes[used] == '\0') && !is_out_of_range;
    return used > 0 && used == text.size && bytes[0] > ' ' &&
           !(is_out_of_range && (isinf(number) || number == 0));
}

bool bzd_parse_score(struct bzd_slice text, double *number_out) {
    return parse_short(text.data, text.size, number_out) || parse_long(text, true, number_out);
}

bool bzd_parse_weight(struct bzd_slice text, double *number_out) {
    return parse_short(text.data, text.size, number_out) || parse_long(text, false, number_out);
}
