#include "verify/fingerprint.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <blitzdb/blitzdb.h>
#include <blitzdb/checksum.h>

#include "json_entry.h"
#include "put_mode.h"
#include "stream_entry.h"

enum {
    TTL_TOLERANCE_MS = 1000,
    STREAM_WITHOUT_COUNTERS = 15, /* the RDB encoding of Redis before 7.0 */
};

static uint64_t mix(uint64_t hash, const void *data, size_t size) {
    return blitzdb_siphash(hash, size, size > 0 ? data : "", size);
}

static uint64_t mix_number(uint64_t hash, uint64_t number) {
    return mix(hash, &number, sizeof number);
}

static uint64_t mix_id(uint64_t hash, blitzdb_stream_id id) {
    return mix_number(mix_number(hash, id.ms), id.sequence);
}

/* ---- Strings ---- */

enum { HLL_HEADER_SIZE = 16, HLL_BITS = 6, HLL_REGISTERS = BLITZDB_HYPERLOGLOG_REGISTERS };

static bool read_dense(const uint8_t *bytes, size_t size, uint8_t registers_out[HLL_REGISTERS]) {
    if (size != HLL_REGISTERS * HLL_BITS / 8)
        return false;
    for (size_t i = 0; i < HLL_REGISTERS; i++) {
        size_t at = i * HLL_BITS / 8;
        unsigned pair = bytes[at] | (at + 1 < size ? (unsigned)bytes[at + 1] << 8 : 0);
        registers_out[i] = (uint8_t)(pair >> (i * HLL_BITS % 8) & 63);
    }
    return true;
}

/* Decodes a sparse HyperLogLog. The opcodes are 00xxxxxx and 01xxxxxx yyyyyyyy for a run of zeros, and
 * 1vvvvvxx for a run of one value. */
static bool read_sparse(const uint8_t *bytes, size_t size, uint8_t registers_out[HLL_REGISTERS]) {
    size_t filled = 0;
    for (size_t at = 0; at < size; at++) {
        bool is_value = bytes[at] >= 0x80, is_long = !is_value && bytes[at] >= 0x40;
        int value = is_value ? (bytes[at] >> 2 & 31) + 1 : 0;
        size_t length = bytes[at] & (is_value ? 3U : 63U);
        if (is_long && ++at == size)
            return false;
        length = (is_long ? length << 8 | bytes[at] : length) + 1;
        if (length > HLL_REGISTERS - filled)
            return false;
        memset(registers_out + filled, value, length);
        filled += length;
    }
    return filled == HLL_REGISTERS;
}

static void hash_string(const struct bzx_entry *entry, struct bzx_fingerprint *fingerprint) {
    const uint8_t *bytes = entry->value;
    uint8_t registers[HLL_REGISTERS];
    bool is_hyperloglog =
        entry->value_size > HLL_HEADER_SIZE && memcmp(bytes, "HYLL", 4) == 0 && bytes[4] <= 1 &&
        (bytes[4] == 0 ? read_dense : read_sparse)(bytes + HLL_HEADER_SIZE,
                                                   entry->value_size - HLL_HEADER_SIZE, registers);
    fingerprint->length = is_hyperloglog ? sizeof registers : entry->value_size;
    fingerprint->hashes[BZX_PART_CONTENTS] =
        mix(is_hyperloglog, is_hyperloglog ? registers : bytes, fingerprint->length);
}

/* ---- Collections ---- */

/* Hashes a collection. The hashes of its elements are summed, so their order does not matter. In a list, the
 * index of each element is hashed too. */
static void hash_elements(const struct bzx_entry *entry, struct bzx_fingerprint *fingerprint) {
    blitzdb_element element;
    for (size_t offset = 0; bzx_entry_next(entry, &offset, &element);) {
        if (bzx_is_expired(element.expire_at_ms))
            continue;
        uint64_t name =
            mix(entry->type == BLITZDB_TYPE_LIST ? fingerprint->length : 0, element.data, element.size);
        int64_t expiry =
            element.expire_at_ms < BZX_FIELD_EXPIRE_MAX_MS ? element.expire_at_ms : BZX_FIELD_EXPIRE_MAX_MS;
        double score = element.score + 0.0; /* This turns -0 into 0, as some encodings do. */
        fingerprint->length++;
        fingerprint->hashes[BZX_PART_CONTENTS] +=
            element.value_size > 0 ? mix(name, element.value, element.value_size) : name;
        if (entry->type == BLITZDB_TYPE_SORTED_SET)
            fingerprint->hashes[BZX_PART_DETAILS] += mix(name, &score, sizeof score);
        else if (expiry != 0)
            fingerprint->hashes[BZX_PART_DETAILS] += mix_number(name, (uint64_t)expiry);
    }
    if (fingerprint->length == 0)
        *fingerprint = (struct bzx_fingerprint){.type = BLITZDB_TYPE_NONE};
}

/* ---- Streams ---- */

struct walk {
    blitzdb *stream;
    uint64_t *hashes;
    uint64_t group; /* the hash of the current group's name */
    bool has_failed;
};

static int hash_entry(void *walk, blitzdb_stream_entry *entry) {
    uint64_t *hash = &((struct walk *)walk)->hashes[BZX_PART_CONTENTS];
    *hash = mix_id(*hash, entry->id);
    for (blitzdb_element field; blitzdb_stream_next_field(entry, &field);)
        *hash = mix(mix(*hash, field.data, field.size), field.value, field.value_size);
    return 0;
}

static int hash_pending(void *user, const blitzdb_stream_pending *pending) {
    struct walk *walk = user;
    uint64_t id = mix_id(walk->group, pending->id);
    walk->hashes[BZX_PART_PENDING] += mix(id, pending->consumer, pending->consumer_size);
    walk->hashes[BZX_PART_DELIVERIES] += mix_number(id, pending->deliveries);
    return 0;
}

static int hash_group(void *user, const blitzdb_stream_group *group) {
    struct walk *walk = user;
    const blitzdb_stream_reader all = {group->name, group->name_size, NULL, 0};
    walk->group = mix(0, group->name, group->name_size);
    walk->hashes[BZX_PART_GROUPS] += mix_id(walk->group, group->last_id);
    walk->has_failed |= blitzdb_stream_list_pending(walk->stream, NULL, 0, &all, NULL, hash_pending, walk,
                                                    NULL) != BLITZDB_OK;
    return walk->has_failed;
}

static bool hash_stream(const struct bzx_entry *entry, struct bzx_fingerprint *fingerprint,
                        struct bzx_failure *failure) {
    blitzdb_value *value = bzx_stream_load(entry, failure);
    if (value == NULL)
        return false;
    struct walk walk = {.stream = blitzdb_value_handle(value), .hashes = fingerprint->hashes};
    blitzdb_stream_info info;
    bool is_hashed =
        blitzdb_stream_describe(walk.stream, NULL, 0, &info) == BLITZDB_OK &&
        blitzdb_stream_range(walk.stream, NULL, 0, NULL, hash_entry, &walk, NULL) == BLITZDB_OK &&
        blitzdb_stream_list_groups(walk.stream, NULL, 0, NULL, 0, hash_group, &walk, NULL) == BLITZDB_OK &&
        !walk.has_failed;
    blitzdb_value_destroy(value);
    if (!is_hashed)
        return bzx_fail_memory(failure);
    fingerprint->length = info.length;
    fingerprint->hashes[BZX_PART_DETAILS] = mix_id(0, info.last_id);
    if (*(const uint8_t *)entry->value != STREAM_WITHOUT_COUNTERS)
        fingerprint->hashes[BZX_PART_COUNTERS] = mix_id(info.added, info.max_removed_id) | 1;
    return true;
}

bool bzx_fingerprint_of(struct bzs_slice payload, int64_t expire_at_ms, struct bzx_packing *scratch,
                        struct bzx_fingerprint *fingerprint_out, struct bzx_failure *failure) {
    struct bzx_entry entry = {.expire_at_ms = expire_at_ms};
    blitzdb_rdb_value value;
    bool is_readable = blitzdb_rdb_verify(payload.data, payload.size, &value) == BLITZDB_OK;
    if (is_readable) {
        struct bzs_rdb_cursor cursor = bzs_rdb_cursor_of((struct bzs_slice){value.data, value.size});
        is_readable = bzx_packing_of_rdb(scratch, &cursor, value.encoding, value.version, &entry);
        if (cursor.result == BZS_RDB_NO_MEMORY)
            return bzx_fail_memory(failure);
    }
    /* Servers print the same document in different ways. */
    if (is_readable && entry.type == BLITZDB_TYPE_JSON && !bzx_document_normalize(&entry, scratch, failure))
        return false;
    (void)bzx_entry_clamp_key(&entry);
    *fingerprint_out = (struct bzx_fingerprint){.type = is_readable ? entry.type : BZX_TYPE_UNREADABLE,
                                                .expire_at_ms = entry.expire_at_ms};
    if (!is_readable)
        fingerprint_out->hashes[BZX_PART_CONTENTS] = mix(0, payload.data, payload.size);
    else if (entry.type == BLITZDB_TYPE_STREAM)
        return hash_stream(&entry, fingerprint_out, failure);
    else if (entry.type == BLITZDB_TYPE_STRING || entry.type == BLITZDB_TYPE_JSON)
        hash_string(&entry, fingerprint_out);
    else
        hash_elements(&entry, fingerprint_out);
    return true;
}

/* ---- Differences ---- */

/* Describes a difference, and returns true. */
__attribute__((format(printf, 2, 3))) static bool describe(char *text_out, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    if (text_out != NULL)
        (void)vsnprintf(text_out, BZX_DIFFERENCE_SIZE, format, arguments);
    va_end(arguments);
    return true;
}

static const char *type_name(uint32_t type) {
    return type == BZX_TYPE_UNREADABLE ? "key of an unsupported type" : blitzdb_type_name(type);
}

static const char *part_name(enum bzx_value_part part, uint32_t type) {
    static const char *const names[] = {"contents",        "last id",
                                        "consumer groups", "pending entries",
                                        "delivery counts", "counts of added and deleted entries"};
    if (part == BZX_PART_DETAILS && type != BLITZDB_TYPE_STREAM)
        return type == BLITZDB_TYPE_HASH ? "field expiries" : "scores";
    return names[part];
}

static bool expiries_differ(const struct bzx_fingerprint *source, const struct bzx_fingerprint *target,
                            char *text_out) {
    int64_t gap_ms = target->expire_at_ms - source->expire_at_ms;
    int64_t tolerance_ms =
        source->is_expiry_approximate || target->is_expiry_approximate ? TTL_TOLERANCE_MS : 0;
    if ((source->expire_at_ms == 0) != (target->expire_at_ms == 0))
        return describe(text_out, "expiry only in the %s", source->expire_at_ms != 0 ? "source" : "target");
    return (gap_ms > tolerance_ms || gap_ms < -tolerance_ms) &&
           describe(text_out, "expiry %" PRId64 " ms %s in the target", gap_ms > 0 ? gap_ms : -gap_ms,
                    gap_ms > 0 ? "later" : "earlier");
}

bool bzx_fingerprints_differ(const struct bzx_fingerprint *source, const struct bzx_fingerprint *target,
                             char *text_out) {
    const char *type = type_name(source->type);
    if (source->type != target->type && target->type == BLITZDB_TYPE_NONE)
        return describe(text_out, "%s missing in the target", type);
    if (source->type != target->type && source->type == BLITZDB_TYPE_NONE)
        return describe(text_out, "%s only in the target", type_name(target->type));
    if (source->type != target->type)
        return describe(text_out, "%s in the source, %s in the target", type, type_name(target->type));
    if (source->length != target->length)
        return describe(text_out, "%s of length %" PRIu64 " in the source, %" PRIu64 " in the target", type,
                        source->length, target->length);
    for (enum bzx_value_part part = 0; part < BZX_PARTS; part++) {
        uint64_t one = source->hashes[part], other = target->hashes[part];
        if (one != other && (part != BZX_PART_COUNTERS || (one != 0 && other != 0)))
            return describe(text_out, "%s with other %s", type, part_name(part, source->type));
    }
    return expiries_differ(source, target, text_out);
}
