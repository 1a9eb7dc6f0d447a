/**
 * @file
 * @brief Writes the framing that cursor.h reads, for libraries of functions and the messages of a cluster.
 */
#ifndef BLITZDB_SERVER_RDB_PAYLOAD_H
#define BLITZDB_SERVER_RDB_PAYLOAD_H

#include "protocol/rdb/cursor.h"

/** Bytes that are being written. */
struct bzs_rdb_payload {
    char *data; /**< Allocated with malloc(). It becomes NULL if memory runs out. */
    size_t size, capacity;
};

void bzs_rdb_put_bytes(struct bzs_rdb_payload *payload, const void *data, size_t size);
/** Writes a little-endian number of 1 to 8 bytes. */
void bzs_rdb_put_number(struct bzs_rdb_payload *payload, uint64_t number, unsigned size);
void bzs_rdb_put_length(struct bzs_rdb_payload *payload, uint64_t length);

#endif
