#include "stream_json.h"

#include <inttypes.h>

#include "text_encoding.h"

struct writer {
    struct bzx_byte_buffer *out;
    blitzdb *stream;
    bool has_failed;
};

/* Records a failure unless `is_done`. Returns nonzero after any failure, which stops the library's
 * iteration. */
static int note(struct writer *writer, bool is_done) {
    return writer->has_failed |= !is_done;
}

static bool add_id(struct bzx_byte_buffer *out, const char *before, blitzdb_stream_id id) {
    char text[BZX_STREAM_ID_SIZE];
    return bzx_print(out, "%s:\"%s\"", before, bzx_stream_id_text(id, text).data);
}

static bool add_bytes(struct bzx_byte_buffer *out, const char *before, const char *name, const void *data,
                      size_t size) {
    return bzx_byte_buffer_append_text(out, before) && bzx_json_member_encode(out, name, data, size);
}

static int add_entry(void *writer, blitzdb_stream_entry *entry) {
    struct bzx_byte_buffer *out = ((struct writer *)writer)->out;
    blitzdb_element field;
    bool is_added = add_id(out, "{\"id\"", entry->id);
    for (const char *before = ",\"fields\":[{"; is_added && blitzdb_stream_next_field(entry, &field);
         before = "},{")
        is_added = add_bytes(out, before, "field", field.data, field.size) &&
                   add_bytes(out, ",", "value", field.value, field.value_size);
    return note(writer, is_added && bzx_print(out, "}]},"));
}

static int add_consumer(void *writer, const blitzdb_stream_consumer *consumer) {
    struct bzx_byte_buffer *out = ((struct writer *)writer)->out;
    return note(writer, add_bytes(out, "},{", "consumer", consumer->name, consumer->name_size) &&
                            bzx_print(out, ",\"seen_ms\":%" PRId64, consumer->seen_ms) &&
                            (consumer->active_ms < 0 ||
                             bzx_print(out, ",\"active_ms\":%" PRId64, consumer->active_ms)));
}

static int add_pending(void *writer, const blitzdb_stream_pending *pending) {
    struct bzx_byte_buffer *out = ((struct writer *)writer)->out;
    return note(writer, add_id(out, "},{\"id\"", pending->id) &&
                            (pending->consumer == NULL ||
                             add_bytes(out, ",", "consumer", pending->consumer, pending->consumer_size)) &&
                            bzx_print(out, ",\"delivered_ms\":%" PRId64 ",\"deliveries\":%" PRIu64,
                                      pending->delivered_ms, pending->deliveries));
}

static int add_group(void *user, const blitzdb_stream_group *group) {
    struct writer *writer = user;
    struct bzx_byte_buffer *out = writer->out;
    const blitzdb_stream_reader all = {group->name, group->name_size, NULL, 0};
    note(writer,
         add_bytes(out, "},{", "group", group->name, group->name_size) &&
             add_id(out, ",\"last_id\"", group->last_id) &&
             (group->entries_read < 0 || bzx_print(out, ",\"entries_read\":%" PRId64, group->entries_read)));
    blitzdb_status status =
        blitzdb_stream_list_consumers(writer->stream, NULL, 0, &all, add_consumer, writer, NULL);
    if (status == BLITZDB_OK)
        status = blitzdb_stream_list_pending(writer->stream, NULL, 0, &all, NULL, add_pending, writer, NULL);
    return note(writer, status == BLITZDB_OK);
}

bool bzx_stream_json_encode(struct bzx_byte_buffer *out, blitzdb *stream) {
    struct writer writer = {out, stream, false};
    blitzdb_stream_info info;
    return blitzdb_stream_describe(stream, NULL, 0, &info) == BLITZDB_OK && bzx_print(out, "[") &&
           blitzdb_stream_range(stream, NULL, 0, NULL, add_entry, &writer, NULL) == BLITZDB_OK &&
           add_id(out, "{\"last_id\"", info.last_id) &&
           add_id(out, ",\"max_removed_id\"", info.max_removed_id) &&
           bzx_print(out, ",\"added\":%" PRIu64, info.added) &&
           blitzdb_stream_list_groups(stream, NULL, 0, NULL, 0, add_group, &writer, NULL) == BLITZDB_OK &&
           bzx_print(out, "}]") && !writer.has_failed;
}
