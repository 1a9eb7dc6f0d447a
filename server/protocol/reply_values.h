/**
 * @file
 * @brief The part of the reply writer that is about values sent from where they stand.
 *
 * A value has a place in the stream of the buffer's bytes, between the line that announces it and the line
 * end behind it. So as long as one waits there are bytes in the buffer, too.
 */
#ifndef BLITZDB_SERVER_REPLY_VALUES_H
#define BLITZDB_SERVER_REPLY_VALUES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** A bulk string that is sent from where it stands. */
struct bzs_reply_value {
    uint64_t offset; /**< in the stream; it is sent before the byte there */
    const char *data;
    size_t size;
    size_t sent;
    void (*release)(void *owner); /**< called once it was sent, or dropped */
    void *owner;
};

/** Values on their way to one connection, in their order. */
struct bzs_reply_values {
    struct bzs_reply_value *list;
    size_t begin, end, capacity;
    size_t pending; /**< bytes of theirs that were not sent yet */
};

/** Appends a value. Returns false if memory ran out. */
bool bzs_reply_values_add(struct bzs_reply_values **list, const struct bzs_reply_value *value);

/**
 * Records that `size` bytes were sent, starting at offset `at` of the stream, in which buffered bytes and
 * values alternate. Returns how many of them came from the buffer.
 */
size_t bzs_reply_values_consume(struct bzs_reply_values **list, uint64_t at, size_t size);

/** Releases the values from this point of the stream on of which nothing was sent; all of them, if it is 0.
 */
void bzs_reply_values_drop(struct bzs_reply_values **list, uint64_t stream_offset);

#endif
