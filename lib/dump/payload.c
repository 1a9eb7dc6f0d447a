#include "dump/payload.h"

#include <math.h>
#include <string.h>

#include <blitzdb/json.h>

#include "collections/scope.h"
#include "pages/integer_item.h"

enum { PAYLOAD_CAPACITY = 256 };

/** Adds an element to a summary. It is a ::blitzdb_element_fn. */
static int summarize(void *summary, const blitzdb_element *element) {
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

/** Checks the elements of a value that is not a stream, and adds them to a summary that has their type. */
static blitzdb_status summarize_all(struct bzd_rdb_summary *summary, size_t count,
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
        (void)summarize(summary, &elements[i]);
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
    if (bzd_rdb_has_room(payload, sizeof bytes)) {
        uint8_t *to = (uint8_t *)payload->data + payload->size;
        payload->size += size;
        (void)bzd_put_u64(to, number);
    } else {
        (void)bzd_put_u64(bytes, number);
        bzd_rdb_put_bytes(payload, bytes, size);
    }
}

void bzd_rdb_put_length(struct bzd_rdb_payload *payload, uint64_t length) {
    if (length < 1 << 6) {
        bzd_rdb_put_number(payload, length, 1);
    } else if (length < 1 << 14) {
        bzd_rdb_put_number(payload, BZD_RDB_LENGTH_14 | __builtin_bswap16((uint16_t)length), 2);
    } else if (length <= UINT32_MAX) {
        bzd_rdb_put_number(payload, BZD_RDB_LENGTH_32 | __builtin_bswap64(length) >> 24, 5);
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

/** Writes a string without trying to encode it as an integer. */
static inline void put_raw_string(struct bzd_rdb_payload *payload, const void *data, size_t size) {
    if (size > 0 && size < 1 << 6 && bzd_rdb_has_room(payload, 1 + size)) {
        uint8_t *to = (uint8_t *)payload->data + payload->size;
        payload->size += 1 + size;
        *to = (uint8_t)size;
        bzd_rdb_copy(to + 1, data, size);
    } else {
        bzd_rdb_put_length(payload, size);
        bzd_rdb_put_bytes(payload, data, size);
    }
}

static inline void put_string(struct bzd_rdb_payload *payload, const void *data, size_t size) {
    int64_t number = 0;
    if (bzd_rdb_is_integer(bzd_slice_of(data, size), &number) && number == (int32_t)number)
        put_integer(payload, (int32_t)number);
    else
        put_raw_string(payload, data, size);
}

void bzd_rdb_put_string(struct bzd_rdb_payload *payload, const void *data, size_t size) {
    put_string(payload, data, size);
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

/** Returns the expiry of a field. In a file, it is lowered to the latest time that Redis accepts. */
static inline uint64_t clamp_expiry(struct bzd_rdb_payload *payload, int64_t expire_at_ms) {
    if (payload->output == NULL || expire_at_ms <= BZD_RDB_FIELD_EXPIRE_MAX_MS)
        return (uint64_t)expire_at_ms;
    payload->losses |= BLITZDB_RDB_LOST_LATE_EXPIRIES;
    return BZD_RDB_FIELD_EXPIRE_MAX_MS;
}

/** Begins a payload with the encoding and the header that its summary calls for. */
static void begin_value(struct bzd_rdb_payload *payload) {
    const struct bzd_rdb_summary *summary = &payload->summary;
    static const uint8_t plain[] = {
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
    if (encoding == BZD_RDB_HASH_EXPIRING)
        bzd_rdb_put_number(payload, clamp_expiry(payload, summary->earliest_ms), 8);
    if (encoding == BZD_RDB_MODULE) {
        bzd_rdb_put_length(payload, BZD_RDB_JSON_TYPE + 3);
        bzd_rdb_put_length(payload, BZD_RDB_MODULE_STRING);
    } else if (encoding != BZD_RDB_STRING) {
        bzd_rdb_put_length(payload, summary->count);
    }
}

/** Writes the next element, or the string. It is a ::blitzdb_element_fn. */
static int put_element(void *payload, const blitzdb_element *element) {
    struct bzd_rdb_payload *self = payload;
    uint64_t expiry = (uint64_t)element->expire_at_ms, score;
    memcpy(&score, &element->score, sizeof score);
    if (self->encoding == BZD_RDB_HASH_EXPIRING)
        bzd_rdb_put_length(self, expiry != 0 ? clamp_expiry(self, element->expire_at_ms) -
                                                   clamp_expiry(self, self->summary.earliest_ms) + 1
                                             : 0);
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

/** Writes all elements of a list or a set that is not empty. Small integers are never converted to text. */
static void put_names(struct bzd_rdb_payload *payload, const struct bzd_tree *tree) {
    struct bzd_place place;
    bzd_place_at_rank(&place, tree, 0);
    do {
        char digits[BZD_INTEGER_TEXT_MAX];
        const struct bzd_slice item = bzd_place_item(&place), name = bzd_item_unescaped(item);
        if (!bzd_item_is_integer(item)) {
            put_raw_string(payload, name.data, name.size);
            continue;
        }
        const int64_t number = bzd_item_integer(item);
        if (number == (int32_t)number)
            put_integer(payload, (int32_t)number);
        else
            bzd_rdb_put_string(payload, digits, bzd_format_integer(number, digits));
    } while (payload->data != NULL && bzd_place_step(&place, false));
}

/** Writes all fields of a hash that is not empty, and in which no field has an expiry. */
static void put_fields(struct bzd_rdb_payload *payload, const struct bzd_tree *tree) {
    struct bzd_place place;
    bzd_place_at_rank(&place, tree, 0);
    do {
        struct bzd_decoded field;
        bzd_type_hash.decode(bzd_place_item(&place), &field);
        put_string(payload, field.element.data, field.element.size);
        put_string(payload, field.element.value, field.element.value_size);
    } while (payload->data != NULL && bzd_place_step(&place, false));
}

static blitzdb_status visit_elements(const blitzdb_rdb_key *key, blitzdb_element_fn see, void *user) {
    if (key->collection != NULL)
        return blitzdb_collection_range(key->collection, NULL, 0, key->type, NULL, see, user, NULL);
    for (size_t i = 0; i < key->count && see(user, &key->elements[i]) == 0;)
        i++;
    return BLITZDB_OK;
}

static blitzdb_status make_summary(const blitzdb_rdb_key *key, struct bzd_rdb_summary *summary) {
    if (key->collection == NULL)
        return summarize_all(summary, key->count, key->elements);
    /* The length of a hash may include fields that have expired. */
    if (bzd_value_has_deadlines(&key->collection->scope->value->value))
        return visit_elements(key, summarize, summary);
    return blitzdb_collection_length(key->collection, NULL, 0, key->type, &summary->count);
}

blitzdb_status bzd_rdb_payload_of_elements(struct bzd_rdb_payload *payload, const blitzdb_rdb_key *key,
                                           uint32_t version) {
    struct bzd_rdb_summary *summary = &payload->summary;
    summary->type = key->type;
    summary->is_for_valkey = version == BLITZDB_RDB_VALKEY_9;
    blitzdb_status status = make_summary(key, summary);
    if (status != BLITZDB_OK)
        return status;
    if (summary->count == 0)
        return BLITZDB_NOT_FOUND;
    if (summary->earliest_ms != 0 && version < BLITZDB_RDB_REDIS_7_4) {
        summary->earliest_ms = 0;
        payload->losses |= BLITZDB_RDB_LOST_FIELD_EXPIRIES;
    }
    begin_value(payload);
    const struct bzd_value *value = key->collection != NULL ? &key->collection->scope->value->value : NULL;
    if (value == NULL || key->type == BLITZDB_TYPE_SORTED_SET || bzd_value_has_deadlines(value))
        return visit_elements(key, put_element, payload);
    if (key->type == BLITZDB_TYPE_HASH)
        put_fields(payload, value->trees);
    else
        put_names(payload, value->trees);
    return BLITZDB_OK;
}

void bzd_rdb_payload_of_text(struct bzd_rdb_payload *payload, uint32_t type, const void *data, size_t size) {
    payload->summary.type = type;
    begin_value(payload);
    (void)put_element(payload, &(blitzdb_element){.data = data, .size = size});
}

static int add_text(void *payload, const blitzdb_json_value *value) {
    struct bzd_rdb_payload *self = payload;
    bzd_rdb_payload_of_text(self, BLITZDB_TYPE_JSON, value->data, value->size);
    return self->data == NULL;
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
