#include "backup/dump_encoder.h"

#include <stdlib.h>

#include <blitzdb/json.h>
#include <blitzdb/rdb.h>

#include "backup/chunks.h"
#include "base/varint.h"
#include "protocol/dump/dump_format.h"
#include "protocol/rdb/libraries.h"

enum {
    /* A block fills at most one chunk, so it is sent as one bulk string. */
    PAYLOAD_SIZE = BZS_CHUNK_SIZE - BZS_DUMP_BLOCK_HEADER_SIZE,
    SMALL_VALUE_SIZE = 64 * 1024,
    NUMBERS_SIZE = 4 * BZS_VARINT_MAX,
};

struct encoder {
    struct bzs_backup *backup;
    int keyspace;
    struct bzs_slice pattern; /**< Its data is NULL if all keys are selected. */
    uint8_t id[8];
    uint64_t entries;

    uint32_t block, block_entries;
    size_t payload_size;
    uint8_t payload[PAYLOAD_SIZE];

    /*
     * An entry begins with the size of its value. A first pass over a collection finds that size, and keeps a
     * small value. A large value is written by a second pass, so it is never copied as a whole.
     */
    uint32_t type;
    bool is_second_pass;
    uint64_t value_size;
    uint8_t small_value[SMALL_VALUE_SIZE];
    char pattern_bytes[];
};

void *bzs_dump_encoder_create(int keyspace, const struct bzs_slice *pattern) {
    struct encoder *self = calloc(1, sizeof(*self) + (pattern != NULL ? pattern->size : 0));
    if (self == NULL)
        return NULL;
    self->keyspace = keyspace;
    if (pattern != NULL)
        self->pattern =
            (struct bzs_slice){memcpy(self->pattern_bytes, pattern->data, pattern->size), pattern->size};
    return self;
}

/* ---- Blocks ---- */

static bool write_block(struct encoder *self, uint32_t entries) {
    uint8_t header[BZS_DUMP_BLOCK_HEADER_SIZE];
    const struct bzs_slice payload = {(const char *)self->payload, self->payload_size};
    bzs_dump_put_block_header(header, self->id, self->block++, entries, payload);
    self->payload_size = 0;
    self->block_entries = 0;
    return bzs_backup_write(self->backup, header, sizeof(header)) &&
           bzs_backup_write(self->backup, payload.data, payload.size) && bzs_backup_flush(self->backup);
}

static bool end_block(struct encoder *self) {
    return self->block_entries == 0 || write_block(self, self->block_entries);
}

/** Appends bytes to the payload. If they do not fit, the payload continues in further blocks. */
static bool append(struct encoder *self, const void *data, size_t size) {
    const uint8_t *from = data;
    while (size > PAYLOAD_SIZE - self->payload_size) {
        size_t room = PAYLOAD_SIZE - self->payload_size;
        memcpy(self->payload + self->payload_size, from, room);
        self->payload_size = PAYLOAD_SIZE;
        from += room;
        size -= room;
        if (!write_block(self, 0))
            return false;
    }
    if (size > 0)
        memcpy(self->payload + self->payload_size, from, size);
    self->payload_size += size;
    return true;
}

/* ---- Entries ---- */

static bool is_large(const blitzdb_read_view_entry *entry, uint64_t value_size) {
    return NUMBERS_SIZE + entry->key_size + value_size > PAYLOAD_SIZE;
}

/** Writes the header and the key of an entry, but not its value. */
static bool begin_entry(struct encoder *self, const blitzdb_read_view_entry *entry, uint64_t value_size) {
    if (self->payload_size + NUMBERS_SIZE + entry->key_size + value_size > PAYLOAD_SIZE && !end_block(self))
        return false;
    uint8_t *at = self->payload + self->payload_size;
    at = bzs_put_varint(at, (entry->type - BLITZDB_TYPE_STRING) << BZS_DUMP_TYPE_SHIFT | entry->keyspace);
    at = bzs_put_varint(at, (uint64_t)entry->expire_at_ms);
    at = bzs_put_varint(at, entry->key_size);
    at = bzs_put_varint(at, value_size);
    self->payload_size = (size_t)(at - self->payload);
    return append(self, entry->key, entry->key_size);
}

static bool end_entry(struct encoder *self, const blitzdb_read_view_entry *entry, uint64_t value_size) {
    self->entries++;
    self->block_entries++;
    return !is_large(entry, value_size) || end_block(self);
}

static bool add_entry(struct encoder *self, const blitzdb_read_view_entry *entry, const void *value,
                      size_t size) {
    return begin_entry(self, entry, size) && append(self, value, size) && end_entry(self, entry, size);
}

/* ---- Collections ---- */

static bool put_bytes(struct encoder *self, const void *data, size_t size) {
    uint64_t offset = self->value_size;
    self->value_size += size;
    if (self->is_second_pass)
        return append(self, data, size);
    if (size > 0 && self->value_size <= SMALL_VALUE_SIZE)
        memcpy(self->small_value + offset, data, size);
    return true;
}

static bool put_varint(struct encoder *self, uint64_t number) {
    uint8_t bytes[BZS_VARINT_MAX];
    return put_bytes(self, bytes, (size_t)(bzs_put_varint(bytes, number) - bytes));
}

static bool put_score(struct encoder *self, double score) {
    uint64_t bits;
    uint8_t bytes[sizeof(bits)];
    memcpy(&bits, &score, sizeof(bits));
    bzs_put_u64(bytes, bits);
    return put_bytes(self, bytes, sizeof(bytes));
}

static int put_element(void *user, const blitzdb_element *element) {
    struct encoder *self = user;
    bool is_put = put_varint(self, element->size) && put_bytes(self, element->data, element->size);
    if (self->type == BLITZDB_TYPE_HASH)
        is_put = is_put && put_varint(self, element->value_size) &&
                 put_bytes(self, element->value, element->value_size) &&
                 put_varint(self, (uint64_t)element->expire_at_ms);
    else if (self->type == BLITZDB_TYPE_SORTED_SET)
        is_put = is_put && put_score(self, element->score);
    return !is_put;
}

/**
 * The state for writing a stream. The library writes an RDB record with an empty key: one byte for the
 * encoding, one byte for the key, and then the value. The dump leaves out the byte for the key.
 */
struct stream_record {
    struct encoder *encoder;
    size_t offset;
};

static int put_stream_bytes(void *user, const void *data, size_t size) {
    struct stream_record *record = user;
    const uint8_t *bytes = data;
    for (; size > 0 && record->offset < 2; bytes++, size--)
        if (record->offset++ == 0 && !put_bytes(record->encoder, bytes, 1))
            return 1;
    return !put_bytes(record->encoder, bytes, size);
}

static blitzdb_status put_stream(struct encoder *self, blitzdb *stream) {
    const blitzdb_rdb_key key = {.key = "", .type = BLITZDB_TYPE_STREAM, .collection = stream};
    struct stream_record record = {self, 0};
    blitzdb_rdb_outcome outcome;
    return blitzdb_rdb_write(&key, BLITZDB_RDB_REDIS_8_8, put_stream_bytes, &record, &outcome);
}

static int put_text(void *encoder, const blitzdb_json_value *value) {
    return !put_bytes(encoder, value->data, value->size);
}

static blitzdb_status put_value(struct encoder *self, const blitzdb_read_view_entry *entry) {
    const blitzdb_json_request text = {sizeof text, .operation = BLITZDB_JSON_TEXTS};
    if (entry->type == BLITZDB_TYPE_JSON)
        return blitzdb_json_read(entry->collection, NULL, 0, &text, put_text, self, NULL);
    if (entry->type == BLITZDB_TYPE_STREAM)
        return put_stream(self, entry->collection);
    return blitzdb_collection_range(entry->collection, NULL, 0, entry->type, NULL, put_element, self, NULL);
}

static bool pass_over(struct encoder *self, const blitzdb_read_view_entry *entry, bool is_second_pass) {
    self->type = entry->type;
    self->is_second_pass = is_second_pass;
    self->value_size = 0;
    blitzdb_status status = put_value(self, entry);
    return status == BLITZDB_OK || status == BLITZDB_NOT_FOUND ||
           bzs_backup_fail(self->backup, "a %s could not be read: %s", blitzdb_type_name(entry->type),
                           blitzdb_status_text(status));
}

static bool add_collection(struct encoder *self, const blitzdb_read_view_entry *entry) {
    if (!pass_over(self, entry, false))
        return false;
    const uint64_t size = self->value_size;
    if (size <= SMALL_VALUE_SIZE) /* A hash has no bytes if all its fields have expired. */
        return size == 0 || add_entry(self, entry, self->small_value, (size_t)size);
    return begin_entry(self, entry, size) && pass_over(self, entry, true) && end_entry(self, entry, size);
}

/* ---- The encoder ---- */

static bool add_libraries(struct encoder *self, struct bzs_slice stored) {
    static const blitzdb_read_view_entry entry = {.type = BZS_DUMP_TYPE_LIBRARY};
    struct bzs_rdb_libraries libraries;
    bool is_added = true;
    bzs_rdb_libraries_open(&libraries, stored);
    for (struct bzs_slice code; is_added && bzs_rdb_libraries_next(&libraries, &code);)
        is_added = add_entry(self, &entry, code.data, code.size);
    blitzdb_status status = bzs_rdb_libraries_close(&libraries);
    if (status != BLITZDB_OK)
        return bzs_backup_fail(self->backup, "the functions could not be read: %s",
                               blitzdb_status_text(status));
    return is_added && end_block(self);
}

static bool begin(void *state, struct bzs_backup *backup, const struct bzs_backup_contents *contents) {
    struct encoder *self = state;
    uint8_t key_count[8], header[BZS_DUMP_HEADER_SIZE];
    const struct bzs_slice indexes = contents->indexes;
    self->backup = backup;
    bzs_put_u64(key_count, contents->key_count);
    bzs_put_u64(self->id, (uint64_t)contents->time_ms);
    bzs_dump_put_header(header, indexes.size > 0, self->id, contents->time_ms);
    return bzs_backup_write(backup, key_count, sizeof(key_count)) &&
           bzs_backup_write(backup, contents->slots, sizeof(contents->slots)) &&
           bzs_backup_write(backup, header, sizeof(header)) && bzs_backup_flush(backup) &&
           (indexes.size == 0 || (append(self, indexes.data, indexes.size) && write_block(self, 1))) &&
           (contents->functions.size == 0 || self->keyspace >= 0 || self->pattern.data != NULL ||
            add_libraries(self, contents->functions));
}

static bool add(void *state, struct bzs_backup *backup, const blitzdb_read_view_entry *entry) {
    struct encoder *self = state;
    (void)backup;
    if ((self->keyspace >= 0 && entry->keyspace != (unsigned)self->keyspace) ||
        (self->pattern.data != NULL && blitzdb_glob_match(self->pattern.data, self->pattern.size, entry->key,
                                                          entry->key_size, 0) != BLITZDB_OK))
        return true;
    return entry->type == BLITZDB_TYPE_STRING ? add_entry(self, entry, entry->value, entry->value_size)
                                              : add_collection(self, entry);
}

static bool end(void *state, struct bzs_backup *backup) {
    struct encoder *self = state;
    uint8_t entries[BZS_DUMP_END_SIZE];
    (void)backup;
    bzs_put_u64(entries, self->entries);
    return end_block(self) && append(self, entries, sizeof(entries)) && write_block(self, BZS_DUMP_END);
}

const struct bzs_backup_encoder bzs_dump_encoder = {
    .name = "dump", .is_framed = true, .begin = begin, .add = add, .end = end, .destroy = free};
