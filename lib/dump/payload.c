#include "rdb/payload.h"

#include <stdlib.h>
#include <string.h>

enum { CAPACITY_FIRST = 256 };

unsigned bzs_rdb_take_footer(struct bzs_rdb_cursor *payload) {
    size_t size = (size_t)(payload->end - payload->at);
    struct bzs_rdb_cursor footer = *payload;
    (void)bzs_rdb_take_bytes(&footer, size > BZS_RDB_FOOTER_SIZE ? size - BZS_RDB_FOOTER_SIZE : 0);
    payload->end = footer.at;
    unsigned version = (unsigned)bzs_rdb_take_number(&footer, 2);
    uint64_t crc = bzs_rdb_take_number(&footer, 8);
    if (!bzs_rdb_is_good(&footer) || crc != bzs_rdb_crc(0, payload->at, size - 8))
        bzs_rdb_fail(payload, BZS_RDB_BAD_CHECKSUM);
    return version;
}

void bzs_rdb_payload_open(struct bzs_rdb_unpack *unpack, struct bzs_rdb_cursor *payload) {
    unsigned version = bzs_rdb_take_footer(payload);
    bzs_rdb_unpack_begin(unpack, payload, (unsigned)bzs_rdb_take_number(payload, 1), version);
}

int bzs_rdb_outline_add(void *outline, const blitzdb_element *element) {
    struct bzs_rdb_outline *self = outline;
    self->count++;
    if (element->expire_at_ms != 0 && (self->earliest_ms == 0 || element->expire_at_ms < self->earliest_ms))
        self->earliest_ms = element->expire_at_ms;
    return 0;
}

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

/** Writes the low bytes of a number, the lowest first. */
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

void bzs_rdb_put_string(struct bzs_rdb_payload *payload, const void *data, size_t size) {
    int64_t number = 0;
    if (bzs_parse_integer((struct bzs_slice){data, size}, &number) && number == (int32_t)number) {
        unsigned kind = number == (int8_t)number    ? BZS_RDB_INT8
                        : number == (int16_t)number ? BZS_RDB_INT16
                                                    : BZS_RDB_INT32;
        bzs_rdb_put_number(payload, kind, 1);
        bzs_rdb_put_number(payload, (uint64_t)number, 1U << (kind - BZS_RDB_INT8));
    } else {
        bzs_rdb_put_length(payload, size);
        bzs_rdb_put_bytes(payload, data, size);
    }
}

void bzs_rdb_payload_begin_as(struct bzs_rdb_payload *payload, enum bzs_rdb_encoding encoding,
                              unsigned version) {
    *payload =
        (struct bzs_rdb_payload){malloc(CAPACITY_FIRST), 0, CAPACITY_FIRST, encoding, .version = version};
    bzs_rdb_put_number(payload, encoding, 1);
}

void bzs_rdb_payload_begin(struct bzs_rdb_payload *payload, const struct bzs_rdb_outline *outline) {
    static const enum bzs_rdb_encoding plain[] = {
        [BLITZDB_TYPE_STRING] = BZS_RDB_STRING, [BLITZDB_TYPE_HASH] = BZS_RDB_HASH,
        [BLITZDB_TYPE_SET] = BZS_RDB_SET,       [BLITZDB_TYPE_SORTED_SET] = BZS_RDB_SORTED,
        [BLITZDB_TYPE_LIST] = BZS_RDB_LIST,
    };
    enum bzs_rdb_encoding encoding = outline->earliest_ms == 0 ? plain[outline->type]
                                     : outline->is_for_valkey  ? BZS_RDB_HASH_VALKEY
                                                               : BZS_RDB_HASH_EXPIRING;
    enum bzs_rdb_version version = encoding == BZS_RDB_HASH_VALKEY     ? BZS_RDB_VALKEY_9
                                   : encoding == BZS_RDB_HASH_EXPIRING ? BZS_RDB_REDIS_7_4
                                                                       : BZS_RDB_REDIS_5;
    bzs_rdb_payload_begin_as(payload, encoding, version);
    payload->outline = *outline;
    if (encoding == BZS_RDB_HASH_EXPIRING)
        bzs_rdb_put_number(payload, (uint64_t)outline->earliest_ms, 8);
    if (encoding != BZS_RDB_STRING)
        bzs_rdb_put_length(payload, outline->count);
}

int bzs_rdb_payload_add(void *payload, const blitzdb_element *element) {
    struct bzs_rdb_payload *self = payload;
    uint64_t expiry = (uint64_t)element->expire_at_ms, score;
    memcpy(&score, &element->score, sizeof score);
    if (self->encoding == BZS_RDB_HASH_EXPIRING)
        bzs_rdb_put_length(self, expiry != 0 ? expiry - (uint64_t)self->outline.earliest_ms + 1 : 0);
    bzs_rdb_put_string(self, element->data, element->size);
    if (self->outline.type == BLITZDB_TYPE_HASH)
        bzs_rdb_put_string(self, element->value, element->value_size);
    if (self->encoding == BZS_RDB_HASH_VALKEY)
        bzs_rdb_put_number(self, expiry != 0 ? expiry : UINT64_MAX, 8);
    if (self->encoding == BZS_RDB_SORTED)
        bzs_rdb_put_number(self, score, 8);
    return self->data == NULL;
}

bool bzs_rdb_payload_end(struct bzs_rdb_payload *payload) {
    bzs_rdb_put_number(payload, payload->version, 2);
    return bzs_rdb_put_checksum(payload);
}

bool bzs_rdb_put_checksum(struct bzs_rdb_payload *payload) {
    if (payload->data != NULL)
        bzs_rdb_put_number(payload, bzs_rdb_crc(0, payload->data, payload->size), 8);
    return payload->data != NULL;
}
