/**
 * @file
 * @brief The payload of DUMP and RESTORE: one value in RDB, so that values travel between servers.
 *
 *     offset   size  what
 *     0        1     encoding
 *     1              the value
 *     end-10   2     version
 *     end-8    8     CRC-64 of everything before it
 *
 * Any version is read, for an encoding never changes its meaning. What is written has the plain encodings, no
 * LZF, and version 9, which every server since Redis 5 takes. Fields that expire need a later one, and so may
 * streams (stream_write.h).
 */
#ifndef BLITZDB_SERVER_RDB_PAYLOAD_H
#define BLITZDB_SERVER_RDB_PAYLOAD_H

#include "rdb/unpack.h"

enum { BZS_RDB_FOOTER_SIZE = 10 };

/** Checks the footer of the payload that the cursor is over, takes it off, and answers its version. */
unsigned bzs_rdb_take_footer(struct bzs_rdb_cursor *payload);

/** Does that, and begins the value. */
void bzs_rdb_payload_open(struct bzs_rdb_unpack *unpack, struct bzs_rdb_cursor *payload);

/** What has to be known of a value before its first element is written. */
struct bzs_rdb_outline {
    uint32_t type;       /**< ::blitzdb_type */
    uint64_t count;      /**< of a collection's elements */
    int64_t earliest_ms; /**< of the expiries of its fields; 0: none has one */
    bool is_for_valkey;  /**< which writes these in a way of its own */
};

/** Takes note of an element in an outline; a ::blitzdb_element_fn. */
int bzs_rdb_outline_add(void *outline, const blitzdb_element *element);

/** A payload that is being written. */
struct bzs_rdb_payload {
    char *data; /**< NULL: memory was refused */
    size_t size, capacity;
    enum bzs_rdb_encoding encoding;
    struct bzs_rdb_outline outline;
    unsigned version;
};

void bzs_rdb_payload_begin(struct bzs_rdb_payload *payload, const struct bzs_rdb_outline *outline);

/** Writes the encoding alone; the pieces below may follow. */
void bzs_rdb_payload_begin_as(struct bzs_rdb_payload *payload, enum bzs_rdb_encoding encoding,
                              unsigned version);

/** Writes the next element, or the string; a ::blitzdb_element_fn. */
int bzs_rdb_payload_add(void *payload, const blitzdb_element *element);

/** Writes the footer; then `data` is to be released with free(). False: no memory. */
bool bzs_rdb_payload_end(struct bzs_rdb_payload *payload);

/* The pieces. The last one answers false if memory was refused to any. */
void bzs_rdb_put_bytes(struct bzs_rdb_payload *payload, const void *data, size_t size);
void bzs_rdb_put_number(struct bzs_rdb_payload *payload, uint64_t number, unsigned size);
void bzs_rdb_put_length(struct bzs_rdb_payload *payload, uint64_t length);
void bzs_rdb_put_string(struct bzs_rdb_payload *payload, const void *data, size_t size);
bool bzs_rdb_put_checksum(struct bzs_rdb_payload *payload);

#endif
