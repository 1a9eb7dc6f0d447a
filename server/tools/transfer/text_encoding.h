/**
 * @file
 * @brief Encodes bytes as base64, as a JSON string or as a command. Also decodes base64 and checks UTF-8.
 */
#ifndef BLITZDB_TRANSFER_TEXT_ENCODING_H
#define BLITZDB_TRANSFER_TEXT_ENCODING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"
#include "byte_buffer.h"

/** True if the bytes are well-formed UTF-8: nothing overlong, no surrogates, nothing above U+10FFFF. */
bool bzx_is_utf8(const void *data, size_t size);

/** Appends base64 with padding (RFC 4648, section 4); false: no memory. */
bool bzx_base64_encode(struct bzx_byte_buffer *out, const void *data, size_t size);

/**
 * Decodes base64 in place. Padding must be there and unused bits must be zero, so that every text stands for
 * one string of bytes only, and none for two.
 * @return false if it is not base64.
 */
bool bzx_base64_decode(uint8_t *text, size_t size, size_t *size_out);

/** Appends UTF-8 as a JSON string with its quotes; false: no memory. */
bool bzx_json_string_encode(struct bzx_byte_buffer *out, const void *text, size_t size);

/** Appends formatted text of up to 127 bytes. Returns false if memory runs out. */
bool bzx_print(struct bzx_byte_buffer *out, const char *format, ...) __attribute__((format(printf, 2, 3)));

/**
 * Appends a member of a JSON object, under its name if it is UTF-8, and otherwise in base64. Returns false if
 * memory runs out.
 */
bool bzx_json_member_encode(struct bzx_byte_buffer *out, const char *name, const void *data, size_t size);

/** Appends a command of these words in the Redis protocol. Returns false if memory runs out. */
bool bzx_command_encode(struct bzx_byte_buffer *out, const struct bzs_slice words[], size_t count);

#endif
