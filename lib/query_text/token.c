#include "query_text/token.h"

#include <errno.h>
#include <locale.h>
#include <math.h>
#include <stdlib.h>

static bool is_separator(char byte) {
    return byte == ' ' || byte == '\t' || byte == '\r';
}

static bool equals_ignoring_case(const char *a, const char *b, size_t size) {
    for (size_t i = 0; i < size; i++)
        if (bzd_ascii_lower(a[i]) != bzd_ascii_lower(b[i]))
            return false;
    return true;
}

bool bzd_token_is_in(struct bzd_token token, struct bzd_token list) {
    for (size_t begin = 0, end = 0; token.size > 0 && begin < list.size; begin = ++end) {
        while (end < list.size && !is_separator(list.data[end]))
            end++;
        if (end - begin == token.size && equals_ignoring_case(list.data + begin, token.data, token.size))
            return true;
    }
    return false;
}

bool bzd_token_parse_real(struct bzd_token token, double *number_out) {
    char copy[5 * 1024]; /* Redis's limit on the text of a number */
    char *end;
    if (token.size == 0 || token.size >= sizeof copy || (unsigned char)token.data[0] <= ' ')
        return false;
    memcpy(copy, token.data, token.size);
    copy[token.size] = '\0';
    /* The C locale is a constant of the C library, so newlocale() allocates nothing and cannot fail. */
    locale_t locale = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    errno = 0;
    const double number = strtod_l(copy, &end, locale);
    if (end != copy + token.size || isnan(number) || (errno == ERANGE && (isinf(number) || number == 0)))
        return false;
    *number_out = number;
    return true;
}
