/**
 * @file
 * @brief Receives a large argument directly into the memory in which the database can keep it.
 *
 * The value goes into a buffer of the library (blitzdb/buffer.h), and an empty argument takes its place in
 * the connection's input. When the command has been parsed, that argument is pointed to the buffer. The
 * command then runs like any other, and the buffer is destroyed whether or not the command has stored it. If
 * a transaction queues the command, the queue takes over the buffer and does not copy the argument.
 *
 * The value stays in the input if the library has no buffer for it.
 */
#ifndef BLITZDB_SERVER_LARGE_VALUE_H
#define BLITZDB_SERVER_LARGE_VALUE_H

#include <blitzdb/buffer.h>

#include "base/input.h"
#include "protocol/resp.h"

/** An argument of a command. The values of one command form a list, which begins with the last. */
struct bzs_large_value {
    struct bzs_large_value *earlier;
    size_t earlier_bytes; /**< the total size of the earlier values, all of which have arrived */
    blitzdb_buffer *buffer;
    char *data;
    size_t size;
    size_t received; /**< the bytes of `data` that have arrived */
    size_t index;    /**< the position of the value among the command's arguments */
};

/**
 * Adds a value to a list, if the parser is waiting for the rest of a large argument and a buffer would save a
 * copy of it. The beginning of the argument is then moved out of `input`. `is_queued` tells whether the
 * command belongs to a transaction.
 */
void bzs_large_value_add(struct bzs_large_value **list, blitzdb *db, struct bzs_input *input,
                         struct bzs_resp *parser, bool is_queued);

/** Frees a value and the earlier values. `value` may be NULL. */
void bzs_large_value_destroy(struct bzs_large_value *value);

/** Returns true if an argument points to a value or to one of the earlier values. `value` may be NULL. */
static inline bool bzs_large_value_holds(const struct bzs_large_value *value, struct bzs_slice argument) {
    while (value != NULL && value->data != argument.data)
        value = value->earlier;
    return value != NULL;
}

/** Returns the bytes that have arrived for a value and the earlier values. `value` may be NULL. */
static inline size_t bzs_large_value_received(const struct bzs_large_value *value) {
    return value != NULL ? value->earlier_bytes + value->received : 0;
}

/** Returns the number of bytes that have not arrived yet. `value` may be NULL. */
static inline size_t bzs_large_value_missing(const struct bzs_large_value *value) {
    return value != NULL ? value->size - value->received : 0;
}

/** Copies as many of these bytes as the value is missing, and returns their number. */
size_t bzs_large_value_append(struct bzs_large_value *value, const char *data, size_t size);

#endif
