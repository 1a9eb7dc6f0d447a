#include "dump/payload.h"

#include <string.h>

enum { PAYLOAD_CAPACITY = 256 };

int bzd_rdb_outline_add(void *outline, const blitzdb_element *element) {
    struct bzd_rdb_outline *self = outline;
    self->count++;
    if (self->type == BLITZDB_TYPE_HASH && element->expire_at_ms != 0 &&
        (self->earliest_ms == 0 || element->expire_at_ms < self->earliest_ms))
        self->earliest_ms = element->expire_at_ms;
    return 0;
}

void bzd_rdb_put_bytes(struct bzd_rdb_payload *payload, const void *data, size_t size) {
    if (payload->data != NULL && size > payload->capacity - payload->size) {
        payload->capacity += payload->capacity / 2 + size;
        char *larger = bzd_realloc(payload->env, payload->data, payload->capacity);
        if (larger == NULL)
            bzd_free(payload->env, payload->data);
        payload->data = larger;
    }
    if (payload->data == NULL || size == 0)
        return;
    memcpy(payload->data + payload->size, data, size);
    payload->size += size;
}

/** Writes the low bytes of a number, the lowest first. */
void bzd_rdb_put_number(struct bzd_rdb_payload *payload, uint64_t number, unsigned size) {
    uint8_t bytes[8];
    for (unsigned i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(number >> (8 * i));
    bzd_rdb_put_bytes(payload, bytes, size);
}

void bzd_rdb_put_length(struct bzd_rdb_payload *payload, uint64_t length) {
    if (length < 1 << 6) {
        bzd_rdb_put_number(payload, length, 1);
    } else if (length < 1 << 14) {
        bzd_rdb_put_number(payload, BZD_RDB_LENGTH_14 | length >> 8, 1);
        bzd_rdb_put_number(payload, length, 1);
    } else if (length <= UINT32_MAX) {
        bzd_rdb_put_number(payload, BZD_RDB_LENGTH_32, 1);
        bzd_rdb_put_number(payload, __builtin_bswap32((uint32_t)length), 4);
    } else {
        bzd_rdb_put_number(payload, BZD_RDB_LENGTH_64, 1);
        bzd_rdb_put_number(payload, __builtin_bswap64(length), 8);
    }
}

void bzd_rdb_put_string(struct bzd_rdb_payload *payload, const void *data, size_t size) {
    int64_t number = 0;
    if (bzd_parse_integer((struct bzd_slice){data, size}, &number) && number == (int32_t)number) {
        unsigned kind = number == (int8_t)number    ? BZD_RDB_INT8
                        : number == (int16_t)number ? BZD_RDB_INT16
                                                    : BZD_RDB_INT32;
        bzd_rdb_put_number(payload, kind, 1);
        bzd_rdb_put_number(payload, (uint64_t)number, 1U << (kind - BZD_RDB_INT8));
    } else {
        bzd_rdb_put_length(payload, size);
        bzd_rdb_put_bytes(payload, data, size);
    }
}

void bzd_rdb_payload_begin_as(struct bzd_rdb_payload *payload, enum bzd_rdb_encoding encoding,
                              unsigned version) {
    *payload = (struct bzd_rdb_payload){
        payload->env,      bzd_alloc(payload->env, PAYLOAD_CAPACITY), 0, PAYLOAD_CAPACITY, encoding,
        .version = version};
    bzd_rdb_put_number(payload, encoding, 1);
}

void bzd_rdb_payload_begin(struct bzd_rdb_payload *payload, const struct bzd_rdb_outline *outline) {
    static const enum bzd_rdb_encoding plain[] = {
        [BLITZDB_TYPE_STRING] = BZD_RDB_STRING, [BLITZDB_TYPE_HASH] = BZD_RDB_HASH,
        [BLITZDB_TYPE_SET] = BZD_RDB_SET,       [BLITZDB_TYPE_SORTED_SET] = BZD_RDB_SORTED,
        [BLITZDB_TYPE_LIST] = BZD_RDB_LIST,
    };
    enum bzd_rdb_encoding encoding = outline->earliest_ms == 0 ? plain[outline->type]
                                     : outline->is_for_valkey  ? BZD_RDB_HASH_VALKEY
                                                               : BZD_RDB_HASH_EXPIRING;
    enum blitzdb_rdb_version version = encoding == BZD_RDB_HASH_VALKEY     ? BLITZDB_RDB_VALKEY_9
                                       : encoding == BZD_RDB_HASH_EXPIRING ? BLITZDB_RDB_REDIS_7_4
                                                                           : BLITZDB_RDB_REDIS_5;
    bzd_rdb_payload_begin_as(payload, encoding, version);
    payload->outline = *outline;
    if (encoding == BZD_RDB_HASH_EXPIRING)
        bzd_rdb_put_number(payload, (uint64_t)outline->earliest_ms, 8);
    if (encoding != BZD_RDB_STRING)
        bzd_rdb_put_length(payload, outline->count);
}

int bzd_rdb_payload_add(void *payload, const blitzdb_element *element) {
    struct bzd_rdb_payload *self = payload;
    uint64_t expiry = (uint64_t)element->expire_at_ms, score;
    memcpy(&score, &element->score, sizeof score);
    if (self->encoding == BZD_RDB_HASH_EXPIRING)
        bzd_rdb_put_length(self, expiry != 0 ? expiry - (uint64_t)self->outline.earliest_ms + 1 : 0);
    bzd_rdb_put_string(self, element->data, element->size);
    if (self->outline.type == BLITZDB_TYPE_HASH)
        bzd_rdb_put_string(self, element->value, element->value_size);
    if (self->encoding == BZD_RDB_HASH_VALKEY)
        bzd_rdb_put_number(self, expiry != 0 ? expiry : UINT64_MAX, 8);
    if (self->encoding == BZD_RDB_SORTED)
        bzd_rdb_put_number(self, score, 8);
    return self->data == NULL;
}

blitzdb_status bzd_rdb_payload_end(struct bzd_rdb_payload *payload, void **data_out, size_t *size_out) {
    bzd_rdb_put_number(payload, payload->version, 2);
    if (payload->data != NULL)
        bzd_rdb_put_number(payload, blitzdb_rdb_crc(0, payload->data, payload->size), 8);
    if (payload->data == NULL)
        return BLITZDB_NO_MEMORY;
    *data_out = payload->data;
    *size_out = payload->size;
    return BLITZDB_OK;
}
