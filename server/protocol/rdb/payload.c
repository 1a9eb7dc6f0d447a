#include "protocol/rdb/payload.h"

#include <stdlib.h>
#include <string.h>

void bzs_rdb_put_bytes(struct bzs_rdb_payload *payload, const void *data, size_t size) {
    if (payload->data != NULL && size > payload->capacity - payload->size) {
        payload->capacity += payload->capacity / 2 + size;
        char *larger = realloc(payload->data, payload->capacity);
        if (larger == NULL)
            free(payload->data);
        payload->data = larger;
    }
    if (payload->data == NULL || size == 0)
        return;
    memcpy(payload->data + payload->size, data, size);
    payload->size += size;
}

void bzs_rdb_put_number(struct bzs_rdb_payload *payload, uint64_t number, unsigned size) {
    uint8_t bytes[8];
    for (unsigned i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(number >> (8 * i));
    bzs_rdb_put_bytes(payload, bytes, size);
}

void bzs_rdb_put_length(struct bzs_rdb_payload *payload, uint64_t length) {
    if (length < 1 << 6) {
        bzs_rdb_put_number(payload, length, 1);
    } else if (length < 1 << 14) {
        bzs_rdb_put_number(payload, BZS_RDB_LENGTH_14 | length >> 8, 1);
        bzs_rdb_put_number(payload, length, 1);
    } else if (length <= UINT32_MAX) {
        bzs_rdb_put_number(payload, BZS_RDB_LENGTH_32, 1);
        bzs_rdb_put_number(payload, __builtin_bswap32((uint32_t)length), 4);
    } else {
        bzs_rdb_put_number(payload, BZS_RDB_LENGTH_64, 1);
        bzs_rdb_put_number(payload, __builtin_bswap64(length), 8);
    }
}
