#include "entry.h"

#include <math.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "base/byte_order.h"
#include "stream_entry.h"
#include "varint.h"

bool bzx_choice_has(struct bzx_choice choice, const struct bzx_entry *entry) {
    if (entry->type == BZX_TYPE_LIBRARY)
        return choice.keyspace < 0 && choice.pattern == NULL;
    if (choice.keyspace >= 0 && entry->keyspace != (unsigned)choice.keyspace)
        return false;
    return choice.pattern == NULL || blitzdb_glob_match(choice.pattern, strlen(choice.pattern), entry->key,
                                                        entry->key_size, 0) == BLITZDB_OK;
}

bool bzx_entry_next(const struct bzx_entry *entry, size_t *offset, blitzdb_element *element_out) {
    const uint8_t *bytes = entry->value;
    struct bzx_cursor from = {bytes + *offset, entry->value_size - *offset, false};
    bool is_field = entry->type == BLITZDB_TYPE_HASH;
    uint64_t name_size = bzx_cursor_varint(&from);
    const uint8_t *name = bzx_cursor_bytes(&from, name_size);
    uint64_t value_size = is_field ? bzx_cursor_varint(&from) : 0;
    const uint8_t *value = bzx_cursor_bytes(&from, value_size);
    uint64_t expiry = is_field ? bzx_cursor_varint(&from) : 0;
    const uint8_t *bits = entry->type == BLITZDB_TYPE_SORTED_SET ? bzx_cursor_bytes(&from, 8) : NULL;
    uint64_t score = bits != NULL ? bzs_load_u64(bits) : 0;
    *element_out = (blitzdb_element){name, (size_t)name_size, value, (size_t)value_size, 0, (int64_t)expiry};
    memcpy(&element_out->score, &score, sizeof score);
    if (from.failed || expiry > INT64_MAX || isnan(element_out->score))
        return false;
    *offset = (size_t)(from.at - bytes);
    return true;
}

struct bzx_measure bzx_entry_measure(const struct bzx_entry *entry) {
    struct bzx_measure measure = {0, false, entry->key_size, entry->expire_at_ms, true};
    if (entry->type == BLITZDB_TYPE_STRING || entry->type == BZX_TYPE_LIBRARY) {
        measure.bytes += entry->value_size;
        measure.is_valid = entry->value_size <= BLITZDB_SIZE_MAX;
        return measure;
    }
    if (entry->type == BLITZDB_TYPE_STREAM || entry->type == BLITZDB_TYPE_JSON) {
        measure.bytes += entry->value_size;
        measure.is_valid = entry->value_size > 0;
        return measure;
    }
    size_t offset = 0;
    int64_t latest_ms = 0;
    for (blitzdb_element element; bzx_entry_next(entry, &offset, &element);) {
        int64_t time_ms = element.expire_at_ms != 0 ? element.expire_at_ms : INT64_MAX;
        latest_ms = time_ms > latest_ms ? time_ms : latest_ms;
        measure.count++;
        measure.has_expiring_fields |= element.expire_at_ms != 0;
        measure.bytes += element.size + element.value_size;
        measure.is_valid &= element.size <= BLITZDB_SIZE_MAX && element.value_size <= BLITZDB_SIZE_MAX;
    }
    if (latest_ms < (entry->expire_at_ms != 0 ? entry->expire_at_ms : INT64_MAX))
        measure.gone_at_ms = latest_ms;
    measure.is_valid &= offset > 0 && offset == entry->value_size;
    return measure;
}

struct bzx_measure bzx_entry_validate(const struct bzx_entry *entry) {
    struct bzx_measure measure = bzx_entry_measure(entry);
    if (entry->type == BLITZDB_TYPE_STREAM)
        measure.is_valid = bzx_stream_is_well_formed(entry);
    return measure;
}

void bzx_packing_begin(struct bzx_packing *packing, uint32_t type) {
    enum { KEEP_MAX = 1 << 20 };
    bzx_byte_buffer_clear(&packing->bytes, KEEP_MAX);
    packing->type = type;
    packing->has_failed = false;
}

static void add_bytes(struct bzx_packing *packing, const void *data, size_t size) {
    packing->has_failed |= !bzx_byte_buffer_append(&packing->bytes, data, size);
}

static void add_varint(struct bzx_packing *packing, uint64_t number) {
    uint8_t bytes[BZS_VARINT_MAX];
    add_bytes(packing, bytes, (size_t)(bzs_put_varint(bytes, number) - bytes));
}

int bzx_packing_add(void *packing, const blitzdb_element *element) {
    struct bzx_packing *self = packing;
    if (self->type >= BLITZDB_TYPE_HASH && self->type <= BLITZDB_TYPE_LIST)
        add_varint(self, element->size);
    add_bytes(self, element->data, element->size);
    if (self->type == BLITZDB_TYPE_HASH) {
        add_varint(self, element->value_size);
        add_bytes(self, element->value, element->value_size);
        add_varint(self, (uint64_t)element->expire_at_ms);
    } else if (self->type == BLITZDB_TYPE_SORTED_SET) {
        uint64_t bits;
        uint8_t bytes[sizeof bits];
        memcpy(&bits, &element->score, sizeof bits);
        bzs_put_u64(bytes, bits);
        add_bytes(self, bytes, sizeof bytes);
    }
    return self->has_failed;
}

bool bzx_packing_end(const struct bzx_packing *packing, struct bzx_entry *entry) {
    entry->type = packing->type;
    entry->value = packing->bytes.data;
    entry->value_size = packing->bytes.size;
    return !packing->has_failed;
}

bool bzx_packing_of_rdb(struct bzx_packing *packing, struct bzs_rdb_cursor *from, unsigned encoding,
                        unsigned version, struct bzx_entry *entry) {
    bzx_packing_begin(packing, blitzdb_rdb_type(encoding, version));
    if (packing->type == BLITZDB_TYPE_STREAM)
        add_varint(packing, encoding);
    bzs_rdb_take_value(from, encoding, version, bzx_packing_add, packing);
    if (!bzx_packing_end(packing, entry))
        bzs_rdb_fail(from, BZS_RDB_NO_MEMORY);
    return bzs_rdb_is_good(from);
}

bool bzx_entry_clamp_key(struct bzx_entry *entry) {
    if (entry->expire_at_ms <= BLITZDB_EXPIRE_MAX_MS)
        return false;
    entry->expire_at_ms = BLITZDB_EXPIRE_MAX_MS;
    return true;
}

bool bzx_entry_clamp_fields(struct bzx_entry *entry, struct bzx_packing *packing, uint64_t *count) {
    blitzdb_element field;
    uint64_t late = 0;
    for (size_t offset = 0; entry->type == BLITZDB_TYPE_HASH && bzx_entry_next(entry, &offset, &field);)
        late += field.expire_at_ms > BZX_FIELD_EXPIRE_MAX_MS;
    if (late == 0)
        return true;
    *count += late;
    bzx_packing_begin(packing, BLITZDB_TYPE_HASH);
    for (size_t offset = 0; bzx_entry_next(entry, &offset, &field);) {
        if (field.expire_at_ms > BZX_FIELD_EXPIRE_MAX_MS)
            field.expire_at_ms = BZX_FIELD_EXPIRE_MAX_MS;
        (void)bzx_packing_add(packing, &field);
    }
    return bzx_packing_end(packing, entry);
}
