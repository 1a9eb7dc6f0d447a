/** The read calls of packed.h, which pass many keys, values or elements in a single buffer. */
#include <blitzdb/packed.h>

#include <blitzdb/json.h>

#include "write/core.h"

enum { KEYS_ON_STACK = 64 };

/** The pointers and sizes of packed keys, in the two arrays that blitzdb_view() takes. */
struct key_list {
    const void **keys;
    size_t *sizes;
    void *memory; /**< the allocation that holds both arrays, or NULL if the two arrays below are used */
    const void *few_keys[KEYS_ON_STACK];
    size_t few_sizes[KEYS_ON_STACK];
};

static blitzdb_status key_list_init(struct key_list *list, const blitzdb_env *env, size_t count) {
    list->keys = list->few_keys;
    list->sizes = list->few_sizes;
    list->memory = NULL;
    if (count <= KEYS_ON_STACK)
        return BLITZDB_OK;
    size_t bytes_each = sizeof *list->keys + sizeof *list->sizes;
    if (count <= SIZE_MAX / bytes_each)
        list->memory = bzd_alloc(env, count * bytes_each);
    if (list->memory == NULL)
        return BLITZDB_NO_MEMORY;
    list->keys = list->memory;
    list->sizes = (size_t *)(list->keys + count);
    return BLITZDB_OK;
}

/** Computes where each key begins. `at` may be NULL if all keys are empty. */
static void key_list_fill(struct key_list *list, size_t count, const uint8_t *at, const uint32_t *sizes) {
    for (size_t i = 0; i < count; i++) {
        list->keys[i] = at;
        list->sizes[i] = sizes[i];
        if (at != NULL)
            at += sizes[i];
    }
}

/** The state of packing values into the caller's buffer. */
struct packing {
    uint8_t *buffer;
    size_t room;
    size_t size; /**< the total size of the values so far; they are copied only while it is within `room` */
    uint32_t *value_sizes;
};

static void pack_value(void *user, const blitzdb_view_entry *entry) {
    struct packing *packing = user;
    bool is_present = entry->value != NULL;
    packing->value_sizes[entry->index] = is_present ? (uint32_t)entry->value_size : BLITZDB_PACKED_ABSENT;
    if (entry->value_size == 0)
        return;
    size_t at = packing->size;
    packing->size += entry->value_size;
    if (packing->size <= packing->room)
        memcpy(packing->buffer + at, entry->value, entry->value_size);
}

blitzdb_status blitzdb_mget_packed(blitzdb *db, size_t count, const void *keys, const uint32_t key_sizes[],
                                   void *buffer, size_t buffer_size, uint32_t value_sizes_out[],
                                   size_t *size_out) {
    struct key_list list;
    blitzdb_status status = bzd_enter_any(db);
    if (status != BLITZDB_OK)
        return status;
    if (size_out == NULL || !bzd_size_is_valid(buffer, buffer_size) ||
        (count > 0 && (key_sizes == NULL || value_sizes_out == NULL)))
        return BLITZDB_INVALID;
    status = key_list_init(&list, &db->core->env, count);
    if (status != BLITZDB_OK)
        return status;
    key_list_fill(&list, count, keys, key_sizes);
    struct packing packing = {.buffer = buffer, .room = buffer_size, .value_sizes = value_sizes_out};
    status = blitzdb_view(db, count, list.keys, list.sizes, pack_value, &packing);
    bzd_free(&db->core->env, list.memory);
    if (status != BLITZDB_OK)
        return status;
    *size_out = packing.size;
    return packing.size <= buffer_size ? BLITZDB_OK : BLITZDB_BUFFER_TOO_SMALL;
}

int blitzdb_pack_element(void *user, const blitzdb_element *element) {
    blitzdb_packed_elements *packed = user;
    const blitzdb_element it = element != NULL ? *element : (blitzdb_element){0};
    const blitzdb_packed_element head = {element != NULL ? (uint32_t)it.size : BLITZDB_PACKED_ABSENT,
                                         (uint32_t)it.value_size, it.score, it.expire_at_ms};
    const uint64_t zeros = 0;
    const struct bzd_slice parts[] = {{&head, sizeof head},
                                      {it.data, it.size},
                                      {it.value, it.value_size},
                                      {&zeros, (0 - it.size - it.value_size) % 8}};
    struct bzd_buffer buffer = {&packed->db->core->env, packed->data, packed->size, packed->room};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0] && packed->status == BLITZDB_OK; i++)
        packed->status = bzd_buffer_append(&buffer, parts[i].data, parts[i].size);
    packed->data = buffer.data;
    packed->room = buffer.capacity;
    if (packed->status == BLITZDB_OK)
        packed->size = buffer.size;
    return packed->status;
}

int blitzdb_pack_stream_entry(void *user, blitzdb_stream_entry *entry) {
    blitzdb_element element = {&entry->id, sizeof entry->id, .score = (double)entry->field_count};
    int status;
    do
        status = blitzdb_pack_element(user, &element);
    while (status == BLITZDB_OK && blitzdb_stream_next_field(entry, &element));
    return status;
}

int blitzdb_pack_stream_read(void *user, size_t cursor_index, blitzdb_stream_entry *entry) {
    (void)cursor_index;
    return blitzdb_pack_stream_entry(user, entry);
}

int blitzdb_pack_stream_group(void *user, const blitzdb_stream_group *group) {
    const uint64_t numbers[] = {group->last_id.ms,    group->last_id.sequence, (uint64_t)group->entries_read,
                                (uint64_t)group->lag, group->consumers,        group->pending};
    return blitzdb_pack_element(
        user, &(blitzdb_element){group->name, group->name_size, numbers, sizeof numbers, 0, 0});
}

int blitzdb_pack_stream_consumer(void *user, const blitzdb_stream_consumer *consumer) {
    const uint64_t numbers[] = {(uint64_t)consumer->seen_ms, (uint64_t)consumer->active_ms,
                                consumer->pending};
    return blitzdb_pack_element(
        user, &(blitzdb_element){consumer->name, consumer->name_size, numbers, sizeof numbers, 0, 0});
}

int blitzdb_pack_stream_pending(void *user, const blitzdb_stream_pending *pending) {
    const uint64_t numbers[] = {pending->id.ms, pending->id.sequence, (uint64_t)pending->delivered_ms,
                                pending->deliveries};
    return blitzdb_pack_element(
        user, &(blitzdb_element){pending->consumer, pending->consumer_size, numbers, sizeof numbers, 0, 0});
}

int blitzdb_pack_list_index(void *user, uint64_t index) {
    return blitzdb_pack_element(user, &(blitzdb_element){.score = (double)index});
}

int blitzdb_pack_geo_member(void *user, const blitzdb_geo_member *member) {
    return blitzdb_pack_element(user, &(blitzdb_element){member->data, member->size, &member->point,
                                                         sizeof member->point, member->distance, 0});
}

void blitzdb_pack_scan_entry(void *user, const blitzdb_scan_entry *entry) {
    blitzdb_pack_element(user, &(blitzdb_element){entry->key, entry->key_size, entry->value,
                                                  entry->value_size, 0, entry->expire_at_ms});
}

int blitzdb_pack_read_view_entry(void *user, const blitzdb_read_view_entry *entry) {
    return blitzdb_pack_element(
        user, &(blitzdb_element){entry->key, entry->key_size, entry->value, entry->value_size,
                                 entry->keyspace * 256 + entry->type, entry->expire_at_ms});
}

int blitzdb_pack_row(void *user, const blitzdb_row *row) {
    int status = blitzdb_pack_element(
        user, &(blitzdb_element){row->key.data, row->key.size, .score = (double)row->column_count});
    for (size_t i = 0; i < row->column_count; i++) {
        const blitzdb_datum *it = &row->columns[i];
        status = blitzdb_pack_element(user, &(blitzdb_element){it->bytes.data, it->bytes.size, &it->integer,
                                                               sizeof it->integer, it->real, it->kind});
    }
    return status;
}

int blitzdb_pack_json_value(void *user, const blitzdb_json_value *value) {
    blitzdb_pack_element(user, &(blitzdb_element){value->name, value->name != NULL ? value->name_size : 0,
                                                  .score = value->kind, .expire_at_ms = value->is_skipped});
    return blitzdb_pack_element(user, &(blitzdb_element){value->data, value->data != NULL ? value->size : 0,
                                                         &value->integer, sizeof value->integer,
                                                         value->number, value->result});
}

void blitzdb_pack_index(void *user, const blitzdb_index_info *info) {
    const blitzdb_index *index = info->index;
    const uint64_t numbers[] = {info->keys, info->entries, info->memory_bytes, info->percent};
    blitzdb_pack_element(user, &(blitzdb_element){index->name, strlen(index->name), numbers, sizeof numbers,
                                                  .score = (double)index->field_count});
    for (size_t i = 0; i < index->field_count; i++) {
        const blitzdb_field *field = &index->fields[i];
        blitzdb_pack_element(user, &(blitzdb_element){field->name, strlen(field->name), .score = field->kind,
                                                      .expire_at_ms = (int64_t)info->failures[i]});
    }
}
