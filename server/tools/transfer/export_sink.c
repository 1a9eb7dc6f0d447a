#include "export_sink.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/decimal.h"
#include "base/floating.h"
#include "entry_commands.h"
#include "file_out.h"
#include "json_entry.h"
#include "json_line.h"
#include "protocol/rdb/rdb_writer.h"
#include "stream_json.h"
#include "text_encoding.h"

struct export_sink {
    struct bzx_sink sink;
    struct bzx_file_out out;
    enum bzx_export_format format;
    struct bzx_byte_buffer line; /**< one entry as it will stand in the file */
    blitzdb *stream;             /**< the loaded entry if it is a stream */
    struct bzx_packing document; /**< the text of the entry if it is a JSON document */
    struct bzx_failure *failure; /**< the failure argument of the current call */
    bool has_open_line;          /**< The last JSON line still lacks its end. */
    bool has_keyspace;
    unsigned keyspace, highest_keyspace; /**< of the commands */
};

static const char json_line_end[] = "}\n";

static bool add_json_expiry(struct bzx_byte_buffer *line, int64_t expire_at_ms) {
    return expire_at_ms == 0 || bzx_print(line, ",\"expire_at_ms\":%" PRId64, expire_at_ms);
}

/* JSON has no number for an infinity. */
static bool add_json_score(struct bzx_byte_buffer *line, double score) {
    char text[BZS_DOUBLE_SIZE];
    const char *quote = isinf(score) ? "\"" : "";
    return bzx_print(line, ",\"score\":%s%.*s%s", quote, (int)bzs_format_double(score, text), text, quote);
}

static bool add_json_element(struct bzx_byte_buffer *line, uint32_t type, const blitzdb_element *element) {
    if (!bzx_json_member_encode(line, bzx_json_element_name(type), element->data, element->size))
        return false;
    if (type == BLITZDB_TYPE_HASH)
        return bzx_print(line, ",") &&
               bzx_json_member_encode(line, "value", element->value, element->value_size) &&
               add_json_expiry(line, element->expire_at_ms);
    return type != BLITZDB_TYPE_SORTED_SET || add_json_score(line, element->score);
}

static bool add_json_elements(struct bzx_byte_buffer *line, const struct bzx_entry *entry, blitzdb *stream) {
    if (entry->type == BLITZDB_TYPE_JSON)
        return bzx_byte_buffer_append(line, entry->value, entry->value_size);
    if (stream != NULL)
        return bzx_stream_json_encode(line, stream);
    blitzdb_element element;
    size_t offset = 0;
    for (const char *before = "[{"; bzx_entry_next(entry, &offset, &element); before = "},{")
        if (!bzx_byte_buffer_append_text(line, before) || !add_json_element(line, entry->type, &element))
            return false;
    return bzx_print(line, "}]");
}

static bool add_json_value(struct bzx_byte_buffer *line, const struct bzx_entry *entry, blitzdb *stream) {
    if (entry->type == BLITZDB_TYPE_STRING)
        return bzx_json_member_encode(line, "value", entry->value, entry->value_size);
    return bzx_print(line, "\"%s\":", bzx_json_type_name(entry->type)) &&
           add_json_elements(line, entry, stream);
}

/*
 * The end of each line is written only with the next line, or by finish(). So the output of an export that
 * fails or is killed ends within a line, and an import refuses it unless it is empty.
 */
static bool write_json(struct export_sink *self, const struct bzx_entry *entry) {
    struct bzx_byte_buffer *line = &self->line;
    const char *previous_end = self->has_open_line ? json_line_end : "";
    self->has_open_line = true;
    return bzx_print(line, "%s{\"keyspace\":%u,", previous_end, entry->keyspace) &&
           bzx_json_member_encode(line, "key", entry->key, entry->key_size) && bzx_print(line, ",") &&
           add_json_value(line, entry, self->stream) && add_json_expiry(line, entry->expire_at_ms);
}

/* True if programs that read CSV can be trusted with these bytes. */
static bool is_csv_text(const uint8_t *data, size_t size) {
    for (size_t i = 0; i < size; i++)
        if ((data[i] < 0x20 && data[i] != '\t' && data[i] != '\n') || data[i] == 0x7f)
            return false;
    return bzx_is_utf8(data, size);
}

static bool add_quoted(struct bzx_byte_buffer *line, const uint8_t *data, size_t size) {
    bool needs_quotes = size > 0 && (data[0] == ' ' || data[size - 1] == ' ');
    for (size_t i = 0; i < size && !needs_quotes; i++)
        needs_quotes = data[i] == '"' || data[i] == ',' || data[i] == '\n';
    if (!needs_quotes)
        return bzx_byte_buffer_append(line, data, size);
    bool is_added = bzx_byte_buffer_append(line, "\"", 1);
    for (size_t i = 0; i < size && is_added; i++)
        is_added = bzx_byte_buffer_append(line, data[i] == '"' ? "\"\"" : (const char *)data + i,
                                          data[i] == '"' ? 2 : 1);
    return is_added && bzx_byte_buffer_append(line, "\"", 1);
}

/* ",bytes,encoding" */
static bool add_csv_field(struct bzx_byte_buffer *line, const void *data, size_t size) {
    if (is_csv_text(data, size))
        return bzx_print(line, ",") && add_quoted(line, data, size) && bzx_print(line, ",text");
    return bzx_print(line, ",") && bzx_base64_encode(line, data, size) && bzx_print(line, ",base64");
}

/* A collection is written as its elements in JSON, with its type in the column of the encoding. */
static bool add_csv_value(struct bzx_byte_buffer *line, const struct bzx_entry *entry, blitzdb *stream) {
    if (entry->type == BLITZDB_TYPE_STRING)
        return add_csv_field(line, entry->value, entry->value_size);
    struct bzx_byte_buffer json = {NULL, 0, 0};
    bool is_added = add_json_elements(&json, entry, stream) && bzx_print(line, ",") &&
                    add_quoted(line, json.data, json.size) &&
                    bzx_print(line, ",%s", bzx_json_type_name(entry->type));
    bzx_byte_buffer_deinit(&json);
    return is_added;
}

static bool write_csv(struct export_sink *self, const struct bzx_entry *entry) {
    struct bzx_byte_buffer *line = &self->line;
    return bzx_print(line, "%u", entry->keyspace) && add_csv_field(line, entry->key, entry->key_size) &&
           add_csv_value(line, entry, self->stream) && bzx_print(line, ",") &&
           (entry->expire_at_ms == 0 || bzx_print(line, "%" PRId64, entry->expire_at_ms)) &&
           bzx_print(line, "\n");
}

/* Writes each command at once, because the commands of a collection can be many times as large as it is. */
static bool add_command(void *sink, const struct bzs_slice words[], size_t count) {
    struct export_sink *self = sink;
    bool is_written = bzx_command_encode(&self->line, words, count) &&
                      bzx_file_out_write(&self->out, self->line.data, self->line.size, self->failure);
    self->line.size = 0;
    return is_written;
}

static bool write_command(struct export_sink *self, const struct bzx_entry *entry) {
    char keyspace[BZS_DECIMAL_SIZE], time[BZS_DECIMAL_SIZE];
    const struct bzs_slice select[] = {{"SELECT", 6},
                                       {keyspace, bzs_format_integer(entry->keyspace, keyspace)}};
    const struct bzs_slice set[] = {{"SET", 3},
                                    {entry->key, entry->key_size},
                                    {entry->value, entry->value_size},
                                    {"PXAT", 4},
                                    {time, bzs_format_integer(entry->expire_at_ms, time)}};
    const struct bzs_slice load[] = {{"FUNCTION", 8}, {"LOAD", 4}, {"REPLACE", 7}, set[2]};
    if (entry->type == BZX_TYPE_LIBRARY)
        return bzx_command_encode(&self->line, load, 4);
    bool is_other = !self->has_keyspace || self->keyspace != entry->keyspace;
    self->has_keyspace = true;
    self->keyspace = entry->keyspace;
    if (self->keyspace > self->highest_keyspace)
        self->highest_keyspace = self->keyspace;
    if (is_other && !bzx_command_encode(&self->line, select, 2))
        return false;
    if (entry->type != BLITZDB_TYPE_STRING)
        return bzx_entry_commands(entry, self->stream, BLITZDB_RDB_REDIS_8_8, add_command, self);
    return bzx_command_encode(&self->line, set, entry->expire_at_ms != 0 ? 5 : 3);
}

static bool put(struct bzx_sink *sink, const struct bzx_entry *given, struct bzx_failure *failure) {
    static bool (*const writers[])(struct export_sink *, const struct bzx_entry *) = {write_json, write_csv,
                                                                                      write_command};
    enum { KEEP_MAX = 1 << 20 };
    struct export_sink *self = (struct export_sink *)sink;
    struct bzx_entry copy = *given, *entry = &copy;
    self->failure = failure;
    if (entry->type == BLITZDB_TYPE_JSON && !bzx_document_normalize(entry, &self->document, failure))
        return false;
    if (entry->type == BZX_TYPE_LIBRARY && writers[self->format] != write_command)
        return true; /* A table of keys has no place for a library. */
    bzx_byte_buffer_clear(&self->line, KEEP_MAX);
    blitzdb_value *stream = NULL;
    if (entry->type == BLITZDB_TYPE_STREAM && (stream = bzx_stream_load(entry, failure)) == NULL)
        return false;
    self->stream = stream != NULL ? blitzdb_value_handle(stream) : NULL;
    bool is_written = writers[self->format](self, entry);
    blitzdb_value_destroy(stream);
    if (!is_written)
        return bzx_fail_memory(failure); /* If writing the file has failed, that failure is kept. */
    if (!bzx_file_out_write(&self->out, self->line.data, self->line.size, failure))
        return false;
    if (entry->type == BZX_TYPE_LIBRARY)
        sink->tally->libraries++;
    else
        bzx_tally_count(sink->tally, bzx_entry_measure(entry).bytes, entry->expire_at_ms != 0);
    return true;
}

static bool settle(struct bzx_sink *sink, struct bzx_failure *failure) {
    return bzx_file_out_flush(&((struct export_sink *)sink)->out, failure);
}

static bool finish(struct bzx_sink *sink, struct bzx_failure *failure) {
    struct export_sink *self = (struct export_sink *)sink;
    if (self->has_open_line && !bzx_file_out_write(&self->out, json_line_end, strlen(json_line_end), failure))
        return false;
    if (self->highest_keyspace >= BZS_REDIS_DEFAULT_DATABASES)
        (void)fprintf(stderr,
                      "notice: these commands need a server with the setting 'databases %u' or higher; "
                      "otherwise a SELECT fails, and its keys go into another database\n",
                      self->highest_keyspace + 1);
    return bzx_file_out_finish(&self->out, failure);
}

static void close_sink(struct bzx_sink *sink) {
    struct export_sink *self = (struct export_sink *)sink;
    bzx_byte_buffer_deinit(&self->line);
    bzx_byte_buffer_deinit(&self->document.bytes);
    bzx_file_out_close(&self->out);
    free(self);
}

struct bzx_sink *bzx_export_sink_open(const char *path, enum bzx_export_format format,
                                      struct bzx_tally *tally, struct bzx_failure *failure) {
    static const char csv_names[] = "keyspace,key,key_encoding,value,value_encoding,expire_at_ms\n";
    struct export_sink *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->sink = (struct bzx_sink){put, settle, finish, close_sink, .tally = tally};
    self->format = format;
    if (bzx_file_out_open(&self->out, path, failure) &&
        (format != BZX_EXPORT_CSV ||
         bzx_file_out_write(&self->out, csv_names, sizeof csv_names - 1, failure)))
        return &self->sink;
    close_sink(&self->sink);
    return NULL;
}
