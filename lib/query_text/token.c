#include "query_text/token.h"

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
