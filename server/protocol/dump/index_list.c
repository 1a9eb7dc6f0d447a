#include "protocol/dump/index_list.h"

#include <string.h>

#include "base/byte_order.h"

static void put_number(struct bzs_reply *list, size_t number) {
    uint8_t bytes[4];
    bzs_put_u32(bytes, (uint32_t)number);
    bzs_reply_raw(list, bytes, sizeof(bytes));
}

static void put_bytes(struct bzs_reply *list, blitzdb_bytes bytes) {
    put_number(list, bytes.size);
    bzs_reply_raw(list, bytes.data, bytes.size);
}

static void put_text(struct bzs_reply *list, const char *text) {
    put_bytes(list, (blitzdb_bytes){text, text != NULL ? strlen(text) + 1 : 0});
}

static void put_weights(struct bzs_reply *list, const blitzdb_index *index) {
    const size_t count = index->weights != NULL ? index->field_count : 0;
    put_number(list, count * sizeof(double));
    for (size_t i = 0; i < count; i++) {
        uint64_t bits;
        memcpy(&bits, &index->weights[i], sizeof(bits));
        put_number(list, (uint32_t)bits);
        put_number(list, (uint32_t)(bits >> 32));
    }
}

void bzs_index_list_add_alias(void *list, unsigned keyspace, const char *alias, const char *index) {
    bzs_index_list_add(list, keyspace, &(blitzdb_index){.name = alias, .note = {index, strlen(index) + 1}});
}

const char *bzs_index_list_alias_of(const struct bzs_listed_index *listed) {
    const blitzdb_bytes note = listed->index.note;
    return listed->index.type == 0 && note.size > 0 && memchr(note.data, '\0', note.size) != NULL ? note.data
                                                                                                  : NULL;
}

void bzs_index_list_add(struct bzs_reply *list, unsigned keyspace, const blitzdb_index *index) {
    put_number(list, keyspace);
    put_text(list, index->name);
    put_number(list, index->type);
    put_number(list, index->prefix_count);
    put_number(list, index->field_count);
    put_bytes(list, index->note);
    put_text(list, index->language);
    put_text(list, index->filter);
    put_weights(list, index);
    for (size_t i = 0; i < index->prefix_count; i++)
        put_bytes(list, index->prefixes[i]);
    for (const blitzdb_field *field = index->fields; field < index->fields + index->field_count; field++) {
        const uint32_t numbers[] = {field->kind, field->format, field->offset,
                                    field->size, field->flags,  field->separator};
        put_text(list, field->name);
        put_text(list, field->source);
        for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
            put_number(list, numbers[i]);
    }
}

/** A cursor over an encoded list. After a failure, every read returns zero or NULL. */
struct reader {
    struct bzs_slice rest;
    bool has_failed;
};

static const void *take(struct reader *reader, size_t size) {
    const char *bytes = reader->rest.data;
    reader->has_failed |= size > reader->rest.size;
    if (reader->has_failed)
        return NULL;
    reader->rest = (struct bzs_slice){bytes + size, reader->rest.size - size};
    return bytes;
}

static uint32_t take_number(struct reader *reader) {
    const uint8_t *bytes = take(reader, 4);
    return bytes != NULL ? bzs_load_u32(bytes) : 0;
}

static blitzdb_bytes take_bytes(struct reader *reader) {
    size_t size = take_number(reader);
    const void *data = take(reader, size);
    return (blitzdb_bytes){data, data != NULL ? size : 0};
}

static const char *take_text(struct reader *reader) {
    blitzdb_bytes bytes = take_bytes(reader);
    if (bytes.size == 0)
        return NULL;
    reader->has_failed |= strnlen(bytes.data, bytes.size) != bytes.size - 1;
    return bytes.data;
}

static void take_field(struct reader *reader, blitzdb_field *field) {
    field->name = take_text(reader);
    field->source = take_text(reader);
    field->kind = take_number(reader);
    field->format = take_number(reader);
    field->offset = take_number(reader);
    field->size = take_number(reader);
    field->flags = take_number(reader);
    field->separator = take_number(reader);
}

static void take_weights(struct reader *reader, struct bzs_listed_index *listed) {
    const size_t size = take_number(reader);
    if (size == 0)
        return;
    reader->has_failed |= size != listed->index.field_count * sizeof(double);
    for (size_t i = 0; i < listed->index.field_count; i++) {
        uint64_t bits = take_number(reader);
        bits |= (uint64_t)take_number(reader) << 32;
        memcpy(&listed->weights[i], &bits, sizeof(bits));
    }
    listed->index.weights = listed->weights;
}

bool bzs_index_list_next(struct bzs_slice *list, struct bzs_listed_index *index_out) {
    struct reader reader = {*list, false};
    blitzdb_index *index = &index_out->index;
    *index = (blitzdb_index){
        .struct_size = sizeof(*index), .prefixes = index_out->prefixes, .fields = index_out->fields};
    index_out->keyspace = take_number(&reader);
    index->name = take_text(&reader);
    index->type = take_number(&reader);
    index->prefix_count = take_number(&reader);
    index->field_count = take_number(&reader);
    index->note = take_bytes(&reader);
    index->language = take_text(&reader);
    index->filter = take_text(&reader);
    if (index->name == NULL || index_out->keyspace >= BLITZDB_KEYSPACES_MAX ||
        index->prefix_count > BZS_INDEX_PREFIXES_MAX || index->field_count > BLITZDB_INDEX_FIELDS_MAX)
        return false;
    take_weights(&reader, index_out);
    for (size_t i = 0; i < index->prefix_count; i++)
        index_out->prefixes[i] = take_bytes(&reader);
    for (size_t i = 0; i < index->field_count; i++)
        take_field(&reader, &index_out->fields[i]);
    if (reader.has_failed)
        return false;
    index_out->bytes = (struct bzs_slice){list->data, list->size - reader.rest.size};
    *list = reader.rest;
    return true;
}
