/**
 * @file
 * @brief Validates UTF-8.
 */
#ifndef BLITZDB_SERVER_UTF8_H
#define BLITZDB_SERVER_UTF8_H

#include <stddef.h>
#include <stdint.h>

/**
 * Bytes of the character that `size` bytes (at least one) begin with; 0 if they begin with none. Overlong
 * forms, surrogates and what is above U+10FFFF are none: RFC 3629, section 4.
 */
size_t bzs_utf8_size(const void *text, size_t size);

/**
 * Returns 3 if the text begins with a UTF-8 byte order mark, as Windows programs write it, and 0 otherwise.
 */
size_t bzs_utf8_mark(const void *text, size_t size);

#endif
