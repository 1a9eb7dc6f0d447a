#include "protocol/rdb/cursor.h"

#include <stdlib.h>
#include <string.h>

static const struct bzs_slice nothing = {"", 0};

struct bzs_slice bzs_rdb_take_bytes(struct bzs_rdb_cursor *cursor, uint64_t size) {
    if (size > (uint64_t)(cursor->end - cursor->at))
        bzs_rdb_fail(cursor, BZS_RDB_TRUNCATED);
    if (!bzs_rdb_is_good(cursor))
        return nothing;
    cursor->at += size;
    return (struct bzs_slice){cursor->at - size, (size_t)size};
}

uint64_t bzs_rdb_take_number(struct bzs_rdb_cursor *cursor, unsigned size) {
    struct bzs_slice bytes = bzs_rdb_take_bytes(cursor, size);
    uint64_t number = 0;
    for (size_t i = bytes.size; i-- > 0;)
        number = number << 8 | (uint8_t)bytes.data[i];
    return number;
}

uint64_t bzs_rdb_take_length(struct bzs_rdb_cursor *cursor) {
    uint64_t first = bzs_rdb_take_number(cursor, 1);
    if (first < BZS_RDB_LENGTH_14)
        return first;
    if (first < BZS_RDB_LENGTH_32)
        return (first & 0x3F) << 8 | bzs_rdb_take_number(cursor, 1);
    if (first == BZS_RDB_LENGTH_32)
        return __builtin_bswap32((uint32_t)bzs_rdb_take_number(cursor, 4));
    bzs_rdb_require(cursor, first == BZS_RDB_LENGTH_64);
    return __builtin_bswap64(bzs_rdb_take_number(cursor, 8));
}

void bzs_rdb_take_value(struct bzs_rdb_cursor *cursor, unsigned encoding, unsigned version,
                        blitzdb_element_fn visit, void *user) {
    const blitzdb_rdb_value value = {cursor->at, (size_t)(cursor->end - cursor->at), encoding, version};
    size_t size = 0;
    if (!bzs_rdb_is_good(cursor))
        return;
    blitzdb_status status = blitzdb_rdb_decode(NULL, &value, visit, user, &size);
    cursor->at += size;
    if (status == BLITZDB_BUFFER_TOO_SMALL)
        cursor->result = BZS_RDB_TRUNCATED;
    else if (status == BLITZDB_VERSION)
        cursor->result = BZS_RDB_UNKNOWN;
    else if (status == BLITZDB_NO_MEMORY || status == BLITZDB_CANCELED)
        cursor->result = BZS_RDB_NO_MEMORY;
    else
        bzs_rdb_require(cursor, status == BLITZDB_OK);
}

static int keep_string(void *user, const blitzdb_element *string) {
    struct bzs_rdb_scratch *scratch = user;
    free(scratch->unpacked);
    *scratch = (struct bzs_rdb_scratch){malloc(string->size + 1), string->size};
    if (scratch->unpacked != NULL)
        memcpy(scratch->unpacked, string->data, string->size);
    return scratch->unpacked == NULL;
}

struct bzs_slice bzs_rdb_take_string(struct bzs_rdb_cursor *cursor, struct bzs_rdb_scratch *scratch) {
    if (cursor->at == cursor->end || (uint8_t)*cursor->at <= BZS_RDB_LENGTH_64)
        return bzs_rdb_take_bytes(cursor, bzs_rdb_take_length(cursor));
    bzs_rdb_take_value(cursor, 0, BLITZDB_RDB_REDIS_5, keep_string, scratch);
    return bzs_rdb_is_good(cursor) ? (struct bzs_slice){scratch->unpacked, scratch->size} : nothing;
}
