/**
 * @file
 * @brief Parses and formats decimal integers as strictly as the protocol requires, and hexadecimal digits.
 */
#ifndef BLITZDB_SERVER_DECIMAL_H
#define BLITZDB_SERVER_DECIMAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"

/** Room for every 64-bit integer in decimal; nothing is zero-terminated. */
#define BZS_DECIMAL_SIZE 20

/** Strict decimal integer as in Redis: no blanks, no plus, no leading zeros; "-0" is refused. */
bool bzs_parse_integer(struct bzs_slice text, int64_t *number_out);

/** Writes the number and returns how many bytes that took. */
size_t bzs_format_integer(int64_t number, char buffer_out[BZS_DECIMAL_SIZE]);
/** Works like bzs_format_integer() for a number without a sign. It writes at most 20 bytes. */
size_t bzs_format_unsigned(uint64_t number, char *text_out);

/** Value of a hexadecimal digit, -1 for anything else. */
static inline int bzs_hex_value(char digit) {
    if (digit >= '0' && digit <= '9')
        return digit - '0';
    digit |= 0x20; /* converts to lower case */
    return digit >= 'a' && digit <= 'f' ? digit - 'a' + 10 : -1;
}

#endif
