/**
 * @file
 * @brief The part of the reply writer that sends values from their own memory, without copying them into the
 * output buffer.
 *
 * Each such value has an offset in the stream of buffered bytes, and the buffer has bytes of the same reply
 * before and after that offset. So the buffer is never empty while a value waits to be sent.
 */
#ifndef BLITZDB_SERVER_REPLY_VALUES_H
#define BLITZDB_SERVER_REPLY_VALUES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Bytes that are sent without being copied, such as the contents of a bulk string. */
struct bzs_reply_value {
    uint64_t offset; /**< The value is sent before the buffered byte at this stream offset. */
    const char *data;
    size_t size;
    size_t sent;
    void (*release)(void *owner); /**< Called after the value has been sent or dropped. */
    void *owner;
};

/** The values that wait to be sent on one connection, in order. */
struct bzs_reply_values {
    struct bzs_reply_value *list;
    size_t begin, end, capacity;
    size_t pending; /**< The total number of their bytes that have not been sent yet. */
};

/** Appends a value. Returns false if memory ran out. */
bool bzs_reply_values_add(struct bzs_reply_values **list, const struct bzs_reply_value *value);

/**
 * Records that `size` bytes were sent, starting at stream offset `at`. Those bytes may be a mix of buffered
 * bytes and values. Returns how many of them came from the buffer.
 */
size_t bzs_reply_values_consume(struct bzs_reply_values **list, uint64_t at, size_t size);

/**
 * Releases the values at or after `stream_offset`, except for a value that has been partly sent. If the
 * offset is 0, it releases all values.
 */
void bzs_reply_values_drop(struct bzs_reply_values **list, uint64_t stream_offset);

#endif
