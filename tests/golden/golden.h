/**
 * @file
 * @brief What the golden directories have in common: the clock that goes with them, and a database as text.
 *
 * The text has a line for each entry, in the order of keyspaces and keys: keyspace, expiry (Unix time in
 * milliseconds, 0: never), key, value. In keys and values every byte but letters and digits is written as %
 * and two hexadecimal digits; nothing at all is "-". A collection has no value, and a line for each element
 * (model_rows_print()); a stream one for all that it has, and a JSON document one with its text. The
 * attachment "v" comes last.
 */
#ifndef BLITZDB_TESTS_GOLDEN_H
#define BLITZDB_TESTS_GOLDEN_H

#include <inttypes.h>
#include <stdio.h>

#include <blitzdb/json.h>

#include "mem_env.h"
#include "model.h"

/** The moment at which the directories were written, and at which they are read. */
static inline int64_t golden_now_ms(void *user) {
    (void)user;
    return MEM_ENV_START_MS;
}

static inline void golden_print_bytes(FILE *out, const uint8_t *bytes, size_t size) {
    if (size == 0)
        (void)fputc('-', out);
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = bytes[i];
        bool is_plain =
            (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z');
        if (is_plain)
            (void)fputc(byte, out);
        else
            (void)fprintf(out, "%%%02x", byte);
    }
}

/** A stream that is being written as text. */
struct golden_stream {
    FILE *out;
    blitzdb *view;
};

static inline void golden_print_id(FILE *out, const char *before, blitzdb_stream_id id) {
    (void)fprintf(out, "%s %" PRIu64 "-%" PRIu64, before, id.ms, id.sequence);
}

static inline int golden_print_entry(void *out, blitzdb_stream_entry *entry) {
    golden_print_id(out, "\n  entry", entry->id);
    for (blitzdb_element field; blitzdb_stream_next_field(entry, &field);)
        (void)fprintf(out, " %.*s=%.*s", (int)field.size, (const char *)field.data, (int)field.value_size,
                      (const char *)field.value);
    return 0;
}

static inline int golden_print_consumer(void *out, const blitzdb_stream_consumer *consumer) {
    (void)fprintf(out, "\n  consumer %" PRId64 " %" PRId64 " %" PRIu64 " ", consumer->seen_ms,
                  consumer->active_ms, consumer->pending);
    golden_print_bytes(out, consumer->name, consumer->name_size);
    return 0;
}

static inline int golden_print_pending(void *out, const blitzdb_stream_pending *pending) {
    golden_print_id(out, "\n  pending", pending->id);
    (void)fprintf(out, " %" PRId64 " %" PRIu64 " ", pending->delivered_ms, pending->deliveries);
    golden_print_bytes(out, pending->consumer, pending->consumer_size);
    return 0;
}

static inline int golden_print_group(void *stream, const blitzdb_stream_group *group) {
    const struct golden_stream *it = stream;
    const blitzdb_stream_reader all = {group->name, group->name_size, NULL, 0};
    golden_print_id(it->out, "\n  group", group->last_id);
    (void)fprintf(it->out, " %" PRId64 " ", group->entries_read);
    golden_print_bytes(it->out, group->name, group->name_size);
    return blitzdb_stream_list_consumers(it->view, NULL, 0, &all, golden_print_consumer, it->out, NULL) !=
               BLITZDB_OK ||
           blitzdb_stream_list_pending(it->view, NULL, 0, &all, NULL, golden_print_pending, it->out, NULL) !=
               BLITZDB_OK;
}

/** Of the first keyspace. */
static inline blitzdb_status golden_print_stream(FILE *out, blitzdb *db, const struct model_entry *entry) {
    blitzdb_value *value = NULL;
    blitzdb_stream_info info = {0};
    blitzdb_status status =
        blitzdb_value_freeze(db, entry->key, entry->key_size, BLITZDB_TYPE_STREAM, &value);
    struct golden_stream it = {out, blitzdb_value_handle(value)};
    if (status == BLITZDB_OK)
        status = blitzdb_stream_describe(it.view, NULL, 0, &info);
    (void)fprintf(out, "  added %" PRIu64, info.added);
    golden_print_id(out, " last", info.last_id);
    golden_print_id(out, " removed", info.max_removed_id);
    if (status == BLITZDB_OK)
        status = blitzdb_stream_range(it.view, NULL, 0, NULL, golden_print_entry, out, NULL);
    if (status == BLITZDB_OK)
        status = blitzdb_stream_list_groups(it.view, NULL, 0, NULL, 0, golden_print_group, &it, NULL);
    (void)fputc('\n', out);
    blitzdb_value_destroy(value);
    return status;
}

static inline int golden_print_text(void *out, const blitzdb_json_value *value) {
    return fprintf(out, "  %.*s\n", (int)value->size, value->data) < 0;
}

/** Writes a database as text; answers the first status that is not OK. */
static inline blitzdb_status golden_print(FILE *out, blitzdb *db) {
    const blitzdb_json_request text = {sizeof text, .operation = BLITZDB_JSON_TEXTS};
    struct model model = {0};
    blitzdb_status status = model_read_database(&model, db);
    for (size_t i = 0; i < model.count && status == BLITZDB_OK; i++) {
        const struct model_entry *entry = &model.entries[i];
        (void)fprintf(out, "%u %" PRId64 " ", entry->keyspace, entry->expire_at_ms);
        golden_print_bytes(out, entry->key, entry->key_size);
        (void)fputc(' ', out);
        golden_print_bytes(out, entry->value, entry->value_size);
        (void)fputc('\n', out);
        if (entry->collection == BLITZDB_TYPE_STREAM)
            status = golden_print_stream(out, db, entry);
        else if (entry->collection == BLITZDB_TYPE_JSON)
            status = blitzdb_json_read(db, entry->key, entry->key_size, &text, golden_print_text, out, NULL);
        else
            model_rows_print(entry, out);
    }
    void *attached = NULL;
    size_t size;
    if (blitzdb_attachment_get(db, "v", &attached, &size) == BLITZDB_OK)
        (void)fprintf(out, "attached %.*s\n", (int)size, (const char *)attached);
    blitzdb_free(db, attached);
    model_deinit(&model);
    return status;
}

#endif
