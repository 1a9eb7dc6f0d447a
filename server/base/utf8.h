/**
 * @file
 * @brief Tells where bytes are UTF-8, and makes it of JSON's escapes.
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

/** Bytes of the byte order mark that these bytes begin with, 3 or 0. Programs on Windows put it before a
 * text. */
size_t bzs_utf8_mark(const void *text, size_t size);

/**
 * Reads what follows a backslash in a string of JSON (RFC 8259, section 7) and returns its size, 0 if it is
 * wrong. The character, at most four bytes, is written at `*to`, which moves behind it.
 */
size_t bzs_utf8_unescape(const uint8_t *text, size_t size, uint8_t **to);

#endif
