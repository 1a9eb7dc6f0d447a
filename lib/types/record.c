#include "types/record.h"

#include <blitzdb/blitzdb.h>

#include "base/invariant.h"
#include "types/value.h"

/** The fields that a record may have, in the order in which they are written. */
enum {
    HAS_KEY = 1,
    HAS_TYPE = 2,
    HAS_VERSION = 4,
    HAS_NUMBER = 8,
    HAS_COUNT = 16,
    HAS_VALUE = 32,
    HAS_EXPIRY = 64,
    HAS_RANGES = 128
};

static const uint8_t fields_of[] = {
    [BZD_RECORD_SET] = HAS_KEY | HAS_VALUE,
    [BZD_RECORD_SET_EXPIRING] = HAS_KEY | HAS_VALUE | HAS_EXPIRY,
    [BZD_RECORD_DEL] = HAS_KEY,
    [BZD_RECORD_EXPIRE_AT] = HAS_KEY | HAS_EXPIRY,
    [BZD_RECORD_BATCH] = HAS_NUMBER,
    [BZD_RECORD_FLUSH] = HAS_NUMBER,
    [BZD_RECORD_MAP] = HAS_NUMBER,
    [BZD_RECORD_MAKE] = HAS_KEY | HAS_TYPE | HAS_VERSION | HAS_VALUE | HAS_EXPIRY,
    [BZD_RECORD_EDIT] = HAS_KEY | HAS_TYPE | HAS_VERSION | HAS_VALUE,
    [BZD_RECORD_PART] = HAS_TYPE | HAS_NUMBER | HAS_COUNT | HAS_VALUE,
    [BZD_RECORD_ADOPT] = HAS_KEY | HAS_VERSION | HAS_NUMBER | HAS_COUNT | HAS_EXPIRY,
    [BZD_RECORD_COPY] = HAS_KEY | HAS_NUMBER | HAS_VALUE | HAS_EXPIRY,
    [BZD_RECORD_FORGET] = HAS_NUMBER,
    [BZD_RECORD_ATTACH] = HAS_KEY | HAS_VALUE,
    [BZD_RECORD_PATCH] = HAS_KEY | HAS_RANGES,
    [BZD_RECORD_PATCH_NEW] = HAS_KEY | HAS_RANGES,
    [BZD_RECORD_COPY_STRING] = HAS_KEY | HAS_NUMBER | HAS_VALUE | HAS_EXPIRY,
    [BZD_RECORD_WIDE_FLUSH] = HAS_NUMBER,
    [BZD_RECORD_WIDE_MAP] = HAS_VALUE,
    [BZD_RECORD_JOIN] = HAS_NUMBER | HAS_COUNT,
    [BZD_RECORD_ATTACH_TAIL] = HAS_KEY | HAS_NUMBER | HAS_VALUE,
    [BZD_RECORD_COPY_ELEMENT] = HAS_KEY | HAS_VERSION | HAS_NUMBER | HAS_COUNT | HAS_VALUE,
};

size_t bzd_record_size(const struct bzd_record *record) {
    unsigned fields = fields_of[record->type];
    size_t size = 1u + ((fields & HAS_TYPE) != 0);
    if ((fields & HAS_KEY) != 0)
        size += bzd_varint_size(record->keyspace) + bzd_varint_size(record->key.size) + record->key.size;
    if ((fields & HAS_VERSION) != 0)
        size += bzd_varint_size(record->version);
    if ((fields & HAS_NUMBER) != 0)
        size += bzd_varint_size(record->number);
    if ((fields & HAS_COUNT) != 0)
        size += bzd_varint_size(record->count);
    if ((fields & HAS_VALUE) != 0)
        size += bzd_varint_size(record->value.size) + record->value.size;
    if ((fields & HAS_EXPIRY) != 0)
        size += bzd_varint_size((uint64_t)record->expire_at_ms);
    if ((fields & HAS_RANGES) != 0)
        size += record->value.size + 1;
    return size;
}

static uint8_t *put_ranges(uint8_t *to, struct bzd_slice ranges) {
    if (ranges.size > 0)
        memcpy(to, ranges.data, ranges.size);
    to[ranges.size] = 0;
    return to + ranges.size + 1;
}

uint8_t *bzd_record_encode(uint8_t *to, const struct bzd_record *record) {
    unsigned fields = fields_of[record->type];
    *to++ = (uint8_t)record->type;
    if ((fields & HAS_KEY) != 0) {
        BZD_ASSERT(record->keyspace < BLITZDB_KEYSPACES_MAX);
        to = bzd_put_varint(to, record->keyspace);
        to = bzd_put_sized(to, record->key);
    }
    if ((fields & HAS_TYPE) != 0)
        *to++ = (uint8_t)record->collection;
    if ((fields & HAS_VERSION) != 0)
        to = bzd_put_varint(to, record->version);
    if ((fields & HAS_NUMBER) != 0)
        to = bzd_put_varint(to, record->number);
    if ((fields & HAS_COUNT) != 0)
        to = bzd_put_varint(to, record->count);
    if ((fields & HAS_VALUE) != 0)
        to = bzd_put_sized(to, record->value);
    if ((fields & HAS_EXPIRY) != 0)
        to = bzd_put_varint(to, (uint64_t)record->expire_at_ms);
    return (fields & HAS_RANGES) != 0 ? put_ranges(to, record->value) : to;
}

uint8_t *bzd_record_encode_without_value(uint8_t *to, const struct bzd_record *set) {
    BZD_ASSERT(set->type == BZD_RECORD_SET || set->type == BZD_RECORD_SET_EXPIRING);
    *to++ = (uint8_t)set->type;
    to = bzd_put_varint(bzd_put_sized(bzd_put_varint(to, set->keyspace), set->key), set->value.size);
    if (set->type == BZD_RECORD_SET_EXPIRING)
        (void)bzd_put_varint(to, (uint64_t)set->expire_at_ms);
    return to;
}

uint8_t *bzd_record_add_range(uint8_t *end, struct bzd_patch patch) {
    end = bzd_put_varint(bzd_put_sized(end - 1, patch.bytes), patch.offset);
    *end = 0;
    return end + 1;
}

bool bzd_record_next_range(struct bzd_cursor *cursor, struct bzd_patch *patch_out) {
    patch_out->bytes = bzd_cursor_sized(cursor, BLITZDB_SIZE_MAX);
    if (cursor->failed || patch_out->bytes.size == 0)
        return false;
    uint64_t offset = bzd_cursor_varint(cursor);
    cursor->failed |= offset > BLITZDB_SIZE_MAX - patch_out->bytes.size;
    patch_out->offset = (size_t)offset;
    return !cursor->failed;
}

/**
 * Skips the ranges of a record and their final 0, and returns them. The cursor fails if there is no range.
 */
static struct bzd_slice take_ranges(struct bzd_cursor *cursor) {
    const uint8_t *begin = cursor->at, *end = begin;
    struct bzd_patch patch;
    while (bzd_record_next_range(cursor, &patch))
        end = cursor->at;
    cursor->failed |= end == begin;
    return bzd_slice_of(begin, (size_t)(end - begin));
}

/** Reads a number. The cursor fails if the number is greater than `most`. */
static inline uint64_t take_number(struct bzd_cursor *cursor, uint64_t most) {
    uint64_t number = bzd_cursor_varint(cursor);
    cursor->failed |= number > most;
    return number;
}

static uint64_t greatest_number(enum bzd_record_type type) {
    if (type == BZD_RECORD_FLUSH)
        return BZD_FLUSH_ALL;
    return bzd_record_is_copy(type) || type == BZD_RECORD_WIDE_FLUSH ? BLITZDB_KEYSPACES_MAX - 1 : UINT64_MAX;
}

static bool has_valid_edits(const struct bzd_record *record) {
    const struct bzd_type *type = bzd_type_at(record->collection);
    return type != NULL && bzd_edits_are_valid(type, record->value, record->type == BZD_RECORD_PART);
}

/*
 * The fields are written straight to `out`. Copying a local structure would double the time, because its wide
 * loads would have to wait for the narrow stores before them.
 */
bool bzd_record_decode_trusted(struct bzd_cursor *cursor, struct bzd_record *out) {
    uint8_t type = bzd_cursor_u8(cursor);
    unsigned fields = type < sizeof fields_of ? fields_of[type] : 0;
    if (fields == 0)
        return false;
    *out = (struct bzd_record){.type = (enum bzd_record_type)type};
    bool has_edits = (fields & HAS_TYPE) != 0;
    if ((fields & HAS_KEY) != 0) {
        out->keyspace =
            (unsigned)take_number(cursor, type == BZD_RECORD_ATTACH ? 0 : BLITZDB_KEYSPACES_MAX - 1);
        out->key = bzd_cursor_sized(cursor, BLITZDB_SIZE_MAX);
    }
    if (has_edits)
        out->collection = bzd_cursor_u8(cursor);
    if ((fields & HAS_VERSION) != 0)
        out->version = take_number(cursor, BZD_VERSION_MAX);
    if ((fields & HAS_NUMBER) != 0)
        out->number = take_number(cursor, greatest_number(out->type));
    if ((fields & HAS_COUNT) != 0)
        out->count = (uint32_t)take_number(cursor, UINT32_MAX);
    if ((fields & HAS_VALUE) != 0)
        out->value = bzd_cursor_sized(cursor, has_edits ? UINT32_MAX : BLITZDB_SIZE_MAX);
    if ((fields & HAS_RANGES) != 0)
        out->value = take_ranges(cursor);
    if ((fields & HAS_EXPIRY) != 0)
        out->expire_at_ms = (int64_t)take_number(cursor, (uint64_t)BLITZDB_EXPIRE_MAX_MS);
    if (type == BZD_RECORD_ATTACH_TAIL)
        cursor->failed |= out->keyspace != 0 || out->number - 1 >= BLITZDB_SIZE_MAX - out->value.size;
    return !cursor->failed;
}

bool bzd_record_decode(struct bzd_cursor *cursor, struct bzd_record *out) {
    return bzd_record_decode_trusted(cursor, out) &&
           ((fields_of[out->type] & HAS_TYPE) == 0 || has_valid_edits(out));
}

blitzdb_status bzd_record_of_collection(const struct bzd_value *value, struct bzd_buffer *edits,
                                        struct bzd_record *record) {
    uint64_t rank = 0;
    edits->size = 0;
    blitzdb_status status = bzd_value_save(value, &rank, SIZE_MAX, edits);
    record->type = BZD_RECORD_MAKE;
    record->collection = value->type->number;
    record->version = value->version;
    record->value = bzd_slice_of(edits->data, edits->size);
    return status;
}

blitzdb_status bzd_record_next_part(const struct bzd_value *value, uint64_t *rank, struct bzd_buffer *edits,
                                    struct bzd_record *record) {
    record->type = BZD_RECORD_PART;
    record->collection = value->type->number;
    record->count = (uint32_t)*rank;
    edits->size = 0;
    blitzdb_status status = bzd_value_save(value, rank, BZD_PART_BYTES, edits);
    record->value = bzd_slice_of(edits->data, edits->size);
    return status;
}

void bzd_record_adoption(const struct bzd_value *value, struct bzd_record *record) {
    record->type = BZD_RECORD_ADOPT;
    record->version = value->version;
    record->count = (uint32_t)bzd_value_count(value);
}

bool bzd_declaration_has_name(struct bzd_slice name) {
    const size_t size = sizeof BZD_DECLARATION_STEM - 1;
    return name.size > size && memcmp(name.data, BZD_DECLARATION_STEM, size) == 0;
}

bool bzd_record_is_extended_declaration(const struct bzd_record *record) {
    return bzd_declaration_has_name(record->key) && record->value.size > 0 &&
           *(const uint8_t *)record->value.data != 1;
}

uint32_t bzd_record_format_of(const struct bzd_record *record) {
    if (record->keyspace >= BZD_NARROW_KEYSPACES || record->collection == BLITZDB_TYPE_JSON ||
        (bzd_record_is_copy(record->type) && record->number >= BZD_NARROW_KEYSPACES) ||
        (record->type == BZD_RECORD_ATTACH && bzd_record_is_extended_declaration(record)))
        return 7;
    return record->collection == BLITZDB_TYPE_STREAM ? 4 : bzd_record_format(record->type);
}
