#include "protocol/resp_cursor.h"

enum { LENGTH_MAX = 100 * 1000 * 1000 }; /* Larger lengths are left to the full parser. */

bool bzs_resp_read_long_length(struct bzs_resp_cursor *cursor, size_t *length_out) {
    const char *at = cursor->at + 1;
    size_t length = (size_t)((unsigned char)*at - '0');
    if (length > 9)
        return false;
    at++;
    for (size_t digit; (digit = (size_t)((unsigned char)*at - '0')) <= 9; at++) {
        length = length * 10 + digit;
        if (length < 10 || length > LENGTH_MAX || cursor->end - at < 3)
            return false;
    }
    if (cursor->end - at < 2 || at[0] != '\r' || at[1] != '\n')
        return false;
    cursor->at = at + 2;
    *length_out = length;
    return true;
}
