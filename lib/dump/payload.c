#include "dump/payload.h"

#include <math.h>
#include <string.h>

#include <blitzdb/json.h>

#include "pages/integer_item.h"
#include "write/core.h"

enum { PAYLOAD_CAPACITY = 256 };

int bzd_rdb_summary_add(void *summary, const blitzdb_element *element) {
    struct bzd_rdb_summary *self = summary;
    self->count++;
    if (self->type == BLITZDB_TYPE_HASH && element->expire_at_ms != 0 &&
        (self->earliest_ms == 0 || element->expire_at_ms < self->earliest_ms))
        self->earliest_ms = element->expire_at_ms;
    return 0;
}

static blitzdb_status check_element(uint32_t type, const blitzdb_element *element) {
    if ((type == BLITZDB_TYPE_SORTED_SET && isnan(element->score)) ||
        (type == BLITZDB_TYPE_HASH && element->expire_at_ms < 0))
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_check_bytes(element->data, element->size);
    return status == BLITZDB_OK && type == BLITZDB_TYPE_HASH
               ? bzd_check_bytes(element->value, element->value_size)
               : status;
}

blitzdb_status bzd_rdb_summary_add_all(struct bzd_rdb_summary *summary, size_t count,
                                       const blitzdb_element elements[]) {
    const uint32_t type = summary->type;
    const bool is_text = type == BLITZDB_TYPE_STRING || type == BLITZDB_TYPE_JSON;
    if (elements == NULL ||
        (is_text ? count != 1 : type < BLITZDB_TYPE_HASH || type > BLITZDB_TYPE_LIST || count == 0))
        return BLITZDB_INVALID;
    for (size_t i = 0; i < count; i++) {
        blitzdb_status status = check_element(type, &elements[i]);
        if (status != BLITZDB_OK)
            return status;
        (void)bzd_rdb_summary_add(summary, &elements[i]);
    }
    return BLITZDB_OK;
}

static bool is_allocated(const struct bzd_rdb_payload *payload) {
    return payload->data != NULL && (payload->output == NULL || payload->data != payload->output->buffer);
}

void bzd_rdb_payload_discard(struct bzd_rdb_payload *payload) {
    if (is_allocated(payload))
        bzd_free(payload->env, payload->data);
    payload->data = NULL;
}

static void pass_on(struct bzd_rdb_payload *payload, const void *data, size_t size) {
    struct bzd_rdb_output *output = payload->output;
    if (payload->data == NULL || size == 0 || output->receive(output->user, data, size) == 0)
        return;
    output->is_canceled = true;
    bzd_rdb_payload_discard(payload);
}

void bzd_rdb_payload_flush(struct bzd_rdb_payload *payload) {
    if (payload->output == NULL)
        return;
    pass_on(payload, payload->data, payload->size);
    payload->size = 0;
}

static void grow(struct bzd_rdb_payload *payload, size_t size) {
    const bool is_moved = !is_allocated(payload);
    payload->capacity += payload->capacity / 2 + size;
    char *larger = is_moved ? bzd_alloc(payload->env, payload->capacity)
                            : bzd_realloc(payload->env, payload->data, payload->capacity);
    if (larger == NULL)
        bzd_rdb_payload_discard(payload);
    else if (is_moved)
        memcpy(larger, payload->data, payload->size);
    payload->data = larger;
}

static inline bool has_room(const struct bzd_rdb_payload *payload, size_t size) {
    return payload->data != NULL && size <= payload->capacity - payload->size;
}

void bzd_rdb_put_bytes(struct bzd_rdb_payload *payload, const void *data, size_t size) {
    if (payload->data != NULL && size > payload->capacity - payload->size) {
        if (payload->output == NULL || payload->defers_flush)
            grow(payload, size);
        else
            bzd_rdb_payload_flush(payload);
        if (size > payload->capacity) {
            pass_on(payload, data, size);
            return;
        }
    }
    if (payload->data == NULL || size == 0)
        return;
    memcpy(payload->data + payload->size, data, size);
    payload->size += size;
}

/** Writes the low bytes of a number, the lowest first. */
void bzd_rdb_put_number(struct bzd_rdb_payload *payload, uint64_t number, unsigned size) {
    uint8_t bytes[8];
    const bool fits = has_room(payload, sizeof bytes);
    (void)bzd_put_u64(fits ? (uint8_t *)payload->data + payload->size : bytes, number);
    if (fits)
        payload->size += size;
    else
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

static inline void put_integer(struct bzd_rdb_payload *payload, int32_t number) {
    const unsigned kind = number == (int8_t)number    ? BZD_RDB_INT8
                          : number == (int16_t)number ? BZD_RDB_INT16
                                                      : BZD_RDB_INT32;
    bzd_rdb_put_number(payload, kind | (uint64_t)number << 8, 1 + (1U << (kind - BZD_RDB_INT8)));
}

void bzd_rdb_put_string(struct bzd_rdb_payload *payload, const void *data, size_t size) {
    int64_t number = 0;
    if (size > 0 && *(const uint8_t *)data <= '9' &&
        bzd_parse_integer((struct bzd_slice){data, size}, &number) && number == (int32_t)number) {
        put_integer(payload, (int32_t)number);
    } else if (size > 0 && size < 1 << 6 && has_room(payload, 1 + size)) {
        uint8_t *to = (uint8_t *)payload->data + payload->size;
        payload->size += 1 + size;
        *to = (uint8_t)size;
        bzd_copy_short(to + 1, data, size);
    } else {
        bzd_rdb_put_length(payload, size);
        bzd_rdb_put_bytes(payload, data, size);
    }
}

void bzd_rdb_payload_begin_as(struct bzd_rdb_payload *payload, enum bzd_rdb_encoding encoding,
                              unsigned version) {
    const struct bzd_rdb_output *output = payload->output;
    payload->data = output != NULL ? output->buffer : bzd_alloc(payload->env, PAYLOAD_CAPACITY);
    payload->size = 0;
    payload->capacity = output != NULL ? BZD_RDB_OUTPUT_SIZE : PAYLOAD_CAPACITY;
    payload->encoding = encoding;
    payload->version = version;
    if (output != NULL && output->key->expire_at_ms != 0) {
        bzd_rdb_put_number(payload, BZD_RDB_EXPIRY_MS, 1);
        bzd_rdb_put_number(payload, (uint64_t)output->key->expire_at_ms, 8);
    }
    bzd_rdb_put_number(payload, encoding, 1);
    if (output != NULL)
        bzd_rdb_put_string(payload, output->key->key, output->key->key_size);
}

void bzd_rdb_payload_begin(struct bzd_rdb_payload *payload, const struct bzd_rdb_summary *summary) {
    static const enum bzd_rdb_encoding plain[] = {
        [BLITZDB_TYPE_STRING] = BZD_RDB_STRING, [BLITZDB_TYPE_HASH] = BZD_RDB_HASH,
        [BLITZDB_TYPE_SET] = BZD_RDB_SET,       [BLITZDB_TYPE_SORTED_SET] = BZD_RDB_SORTED,
        [BLITZDB_TYPE_LIST] = BZD_RDB_LIST,     [BLITZDB_TYPE_JSON] = BZD_RDB_MODULE,
    };
    enum bzd_rdb_encoding encoding = summary->earliest_ms == 0 ? plain[summary->type]
                                     : summary->is_for_valkey  ? BZD_RDB_HASH_VALKEY
                                                               : BZD_RDB_HASH_EXPIRING;
    enum blitzdb_rdb_version version = encoding == BZD_RDB_HASH_VALKEY     ? BLITZDB_RDB_VALKEY_9
                                       : encoding == BZD_RDB_HASH_EXPIRING ? BLITZDB_RDB_REDIS_7_4
                                                                           : BLITZDB_RDB_REDIS_5;
    bzd_rdb_payload_begin_as(payload, encoding, version);
    payload->summary = *summary;
    if (encoding == BZD_RDB_HASH_EXPIRING)
        bzd_rdb_put_number(payload, (uint64_t)summary->earliest_ms, 8);
    if (encoding == BZD_RDB_MODULE) {
        bzd_rdb_put_length(payload, BZD_RDB_JSON_TYPE + 3);
        bzd_rdb_put_length(payload, BZD_RDB_MODULE_STRING);
    } else if (encoding != BZD_RDB_STRING) {
        bzd_rdb_put_length(payload, summary->count);
    }
}

int bzd_rdb_payload_add(void *payload, const blitzdb_element *element) {
    struct bzd_rdb_payload *self = payload;
    uint64_t expiry = (uint64_t)element->expire_at_ms, score;
    memcpy(&score, &element->score, sizeof score);
    if (self->encoding == BZD_RDB_HASH_EXPIRING)
        bzd_rdb_put_length(self, expiry != 0 ? expiry - (uint64_t)self->summary.earliest_ms + 1 : 0);
    bzd_rdb_put_string(self, element->data, element->size);
    if (self->summary.type == BLITZDB_TYPE_HASH)
        bzd_rdb_put_string(self, element->value, element->value_size);
    if (self->encoding == BZD_RDB_HASH_VALKEY)
        bzd_rdb_put_number(self, expiry != 0 ? expiry : UINT64_MAX, 8);
    if (self->encoding == BZD_RDB_SORTED)
        bzd_rdb_put_number(self, score, 8);
    if (self->encoding == BZD_RDB_MODULE)
        bzd_rdb_put_length(self, BZD_RDB_MODULE_END);
    return self->data == NULL;
}

void bzd_rdb_payload_add_names(struct bzd_rdb_payload *payload, const struct bzd_tree *tree) {
    struct bzd_place place;
    bzd_place_at_rank(&place, tree, 0);
    do {
        char digits[BZD_INTEGER_TEXT_MAX];
        const struct bzd_slice item = bzd_place_item(&place), name = bzd_item_unescaped(item);
        if (!bzd_item_is_integer(item)) {
            bzd_rdb_put_string(payload, name.data, name.size);
            continue;
        }
        const int64_t number = bzd_item_integer(item);
        if (number == (int32_t)number)
            put_integer(payload, (int32_t)number);
        else
            bzd_rdb_put_string(payload, digits, bzd_format_integer(number, digits));
    } while (payload->data != NULL && bzd_place_step(&place, false));
}

static int add_text(void *payload, const blitzdb_json_value *value) {
    bzd_rdb_payload_begin(payload, &(struct bzd_rdb_summary){.type = BLITZDB_TYPE_JSON});
    return bzd_rdb_payload_add(payload, &(blitzdb_element){.data = value->data, .size = value->size});
}

blitzdb_status bzd_rdb_payload_of_json(struct bzd_rdb_payload *payload, blitzdb *document) {
    const blitzdb_json_request request = {sizeof request, .operation = BLITZDB_JSON_TEXTS};
    return blitzdb_json_read(document, NULL, 0, &request, add_text, payload, NULL);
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
