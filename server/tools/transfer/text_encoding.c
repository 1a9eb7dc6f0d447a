#include "text_encoding.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/decimal.h"
#include "base/utf8.h"

bool bzx_is_utf8(const void *data, size_t size) {
    const uint8_t *at = data;
    while (size > 0) {
        size_t length = *at < 0x80 ? 1 : bzs_utf8_size(at, size);
        if (length == 0)
            return false;
        at += length;
        size -= length;
    }
    return true;
}

static const char base64_digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

bool bzx_base64_encode(struct bzx_byte_buffer *out, const void *data, size_t size) {
    const uint8_t *from = data;
    uint8_t *to = bzx_byte_buffer_room(out, (size + 2) / 3 * 4);
    if (to == NULL)
        return false;
    out->size += (size + 2) / 3 * 4;
    for (; size > 0; from += 3, to += 4) {
        size_t piece = size < 3 ? size : 3;
        uint32_t bits = (uint32_t)from[0] << 16;
        bits |= piece > 1 ? (uint32_t)from[1] << 8 : 0;
        bits |= piece > 2 ? from[2] : 0U;
        for (size_t i = 0; i < 4; i++)
            to[i] = (uint8_t)(i <= piece ? base64_digits[bits >> (18 - 6 * i) & 63] : '=');
        size -= piece;
    }
    return true;
}

static int digit_value(uint8_t digit) {
    if (digit >= 'A' && digit <= 'Z')
        return digit - 'A';
    if (digit >= 'a' && digit <= 'z')
        return digit - 'a' + 26;
    if (digit >= '0' && digit <= '9')
        return digit - '0' + 52;
    return digit == '+' ? 62 : digit == '/' ? 63 : -1;
}

bool bzx_base64_decode(uint8_t *text, size_t size, size_t *size_out) {
    size_t padding = 0;
    if (size % 4 != 0)
        return false;
    if (size > 0)
        padding = text[size - 1] != '=' ? 0 : text[size - 2] != '=' ? 1 : 2;
    uint8_t *to = text;
    for (size_t i = 0; i < size; i += 4) {
        size_t digits = i + 4 == size ? 4 - padding : 4;
        uint32_t bits = 0;
        for (size_t k = 0; k < 4; k++) {
            int value = k < digits ? digit_value(text[i + k]) : 0;
            if (value < 0)
                return false;
            bits = bits << 6 | (uint32_t)value;
        }
        if ((digits < 4 && (bits & 0xff) != 0) || (digits < 3 && (bits & 0xffff) != 0))
            return false; /* bits that belong to no byte */
        for (size_t k = 0; k + 1 < digits; k++)
            *to++ = (uint8_t)(bits >> (16 - 8 * k));
    }
    *size_out = (size_t)(to - text);
    return true;
}

/* The short form of what must be escaped; 0: there is none. */
static char short_escape(uint8_t byte) {
    switch (byte) {
    case '"':
        return '"';
    case '\\':
        return '\\';
    case '\n':
        return 'n';
    case '\r':
        return 'r';
    case '\t':
        return 't';
    default:
        return '\0';
    }
}

static bool escape(struct bzx_byte_buffer *out, uint8_t byte) {
    char text[8];
    char letter = short_escape(byte);
    if (letter != '\0')
        (void)snprintf(text, sizeof text, "\\%c", letter);
    else
        (void)snprintf(text, sizeof text, "\\u%04x", (unsigned)byte);
    return bzx_byte_buffer_append_text(out, text);
}

bool bzx_json_string_encode(struct bzx_byte_buffer *out, const void *text, size_t size) {
    const uint8_t *at = text;
    const uint8_t *end = size > 0 ? at + size : at;
    if (!bzx_byte_buffer_append(out, "\"", 1))
        return false;
    while (at < end) {
        const uint8_t *plain = at;
        while (at < end && *at >= 0x20 && *at != '"' && *at != '\\')
            at++;
        if (!bzx_byte_buffer_append(out, plain, (size_t)(at - plain)) || (at < end && !escape(out, *at++)))
            return false;
    }
    return bzx_byte_buffer_append(out, "\"", 1);
}

bool bzx_print(struct bzx_byte_buffer *out, const char *format, ...) {
    char text[128];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    return bzx_byte_buffer_append_text(out, text);
}

bool bzx_json_member_encode(struct bzx_byte_buffer *out, const char *name, const void *data, size_t size) {
    if (bzx_is_utf8(data, size))
        return bzx_print(out, "\"%s\":", name) && bzx_json_string_encode(out, data, size);
    return bzx_print(out, "\"%s_base64\":\"", name) && bzx_base64_encode(out, data, size) &&
           bzx_print(out, "\"");
}

/* Writes a line such as `$5`, and returns its end. */
static char *put_length(char *at, char kind, size_t length) {
    *at++ = kind;
    at += bzs_format_integer((int64_t)length, at);
    *at++ = '\r';
    *at++ = '\n';
    return at;
}

bool bzx_command_encode(struct bzx_byte_buffer *out, const struct bzs_slice words[], size_t count) {
    size_t size_max = (count + 1) * (BZS_DECIMAL_SIZE + 5);
    for (size_t i = 0; i < count; i++)
        size_max += words[i].size;
    char *begin = (char *)bzx_byte_buffer_room(out, size_max);
    if (begin == NULL)
        return false;
    char *at = put_length(begin, '*', count);
    for (size_t i = 0; i < count; i++) {
        at = put_length(at, '$', words[i].size);
        if (words[i].size > 0)
            memcpy(at, words[i].data, words[i].size);
        at += words[i].size;
        *at++ = '\r';
        *at++ = '\n';
    }
    out->size += (size_t)(at - begin);
    return true;
}
