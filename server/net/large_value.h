/**
 * @file
 * @brief Receives the large value of a SET directly into the memory in which the database will keep it.
 *
 * The value goes into a buffer of the library (blitzdb/buffer.h), and an empty argument takes its place in
 * the connection's input. When the command has been parsed, that argument is pointed to the buffer. The
 * command then runs like any other, and the buffer is destroyed whether or not the command has stored it.
 *
 * The value stays in the input if the library has no buffer for it.
 */
#ifndef BLITZDB_SERVER_LARGE_VALUE_H
#define BLITZDB_SERVER_LARGE_VALUE_H

#include <blitzdb/buffer.h>

#include "base/input.h"
#include "protocol/resp.h"

/** A value that belongs to the first command in a connection's input. */
struct bzs_large_value {
    blitzdb_buffer *buffer;
    char *data;
    size_t size;
    size_t received; /**< the bytes of `data` that have arrived */
    size_t index;    /**< the position of the value among the command's arguments */
};

/**
 * If the parser is waiting for the rest of a large value that its command stores as a string, moves the
 * beginning of that value out of `input`. Otherwise it returns NULL and changes nothing.
 */
struct bzs_large_value *bzs_large_value_create(blitzdb *db, struct bzs_input *input, struct bzs_resp *parser);

/** Frees a value, which may be NULL. */
void bzs_large_value_destroy(struct bzs_large_value *value);

/** Returns the number of bytes that have not arrived yet. `value` may be NULL. */
static inline size_t bzs_large_value_missing(const struct bzs_large_value *value) {
    return value != NULL ? value->size - value->received : 0;
}

/** Copies as many of these bytes as the value is missing, and returns their number. */
size_t bzs_large_value_append(struct bzs_large_value *value, const char *data, size_t size);

#endif
