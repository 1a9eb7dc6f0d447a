#include "rdb_export/rdb_sink.h"

#include <stdlib.h>

#include "base/clock.h"
#include "file_out.h"
#include "json_entry.h"
#include "library_versions.h"
#include "rdb_export/seen_keys.h"
#include "stream_entry.h"
#include "text_encoding.h"

enum { KEEP_MAX = 1 << 20 };

struct rdb_sink {
    struct bzx_sink sink;
    struct bzx_rdb_sink_options options;
    struct bzx_file_out out;
    struct bzs_rdb_writer writer;
    struct bzx_seen_keys seen;
    struct bzx_library_versions libraries;
    struct bzx_byte_buffer scratch; /* the elements of the current entry, or its key as JSON */
    struct bzx_failure *failure;    /* the failure argument of the current call */
};

static int write_bytes(void *user, const void *data, size_t size) {
    struct rdb_sink *self = user;
    return !bzx_file_out_write(&self->out, data, size, self->failure);
}

/** Reports a failure of the writer. If writing the file has failed, that earlier failure is kept. */
static bool fail_to_write(struct rdb_sink *self) {
    if (self->writer.status == BLITZDB_NO_MEMORY)
        return bzx_fail_memory(self->failure);
    return bzx_fail(self->failure, BZX_EXIT_FAILED, "cannot write a key as RDB: %s",
                    blitzdb_status_text(self->writer.status));
}

static bool report_losses(struct rdb_sink *self, const struct bzx_entry *entry, uint32_t losses) {
    struct bzx_byte_buffer *key = &self->scratch;
    bzx_byte_buffer_clear(key, KEEP_MAX);
    if (!bzx_json_member_encode(key, "key", entry->key, entry->key_size) ||
        !bzx_byte_buffer_append(key, "", 1))
        return bzx_fail_memory(self->failure);
    progress_line_clear(&self->options.progress->line);
    for (unsigned i = 0; i < BZS_RDB_LOSS_COUNT; i++)
        if ((losses >> i & 1) != 0)
            (void)fprintf(stderr, "left out: %s: {\"keyspace\":%u,%s}\n", bzs_rdb_loss_names[i],
                          entry->keyspace, (const char *)key->data);
    return true;
}

static bool write_key(struct rdb_sink *self, const struct bzx_entry *entry, blitzdb_rdb_key key) {
    uint32_t losses = 0;
    key.key = entry->key;
    key.key_size = entry->key_size;
    key.expire_at_ms = entry->expire_at_ms;
    key.type = entry->type;
    if (!bzs_rdb_writer_add_key(&self->writer, entry->keyspace, &key, &losses))
        return fail_to_write(self);
    return losses == 0 || report_losses(self, entry, losses);
}

static bool write_stream(struct rdb_sink *self, const struct bzx_entry *entry) {
    blitzdb_value *stream = bzx_stream_load(entry, self->failure);
    const bool is_written =
        stream != NULL &&
        write_key(self, entry, (blitzdb_rdb_key){.collection = blitzdb_value_handle(stream)});
    blitzdb_value_destroy(stream);
    return is_written;
}

static bool write_elements(struct rdb_sink *self, const struct bzx_entry *entry) {
    blitzdb_element element = {.data = entry->value, .size = entry->value_size};
    if (entry->type == BLITZDB_TYPE_JSON && !bzx_document_check(entry, self->failure))
        return false;
    if (entry->type == BLITZDB_TYPE_STRING || entry->type == BLITZDB_TYPE_JSON)
        return write_key(self, entry, (blitzdb_rdb_key){.count = 1, .elements = &element});
    struct bzx_byte_buffer *elements = &self->scratch;
    bzx_byte_buffer_clear(elements, KEEP_MAX);
    for (size_t offset = 0; bzx_entry_next(entry, &offset, &element);)
        if (!bzx_byte_buffer_append(elements, &element, sizeof element))
            return bzx_fail_memory(self->failure);
    return write_key(self, entry,
                     (blitzdb_rdb_key){.count = elements->size / sizeof element,
                                       .elements = (const void *)elements->data});
}

static bool write_library(struct rdb_sink *self, const struct bzx_entry *entry) {
    if (!bzs_rdb_target_has_functions(self->writer.target)) {
        bzx_tally_skip(self->sink.tally, "library of functions", 1);
        return true;
    }
    const enum bzx_library_version version = bzx_library_versions_add(&self->libraries, entry);
    if (version != BZX_LIBRARY_NEW) /* Redis refuses a file in which two libraries have the same name. */
        return version != BZX_LIBRARY_NO_MEMORY || bzx_fail_memory(self->failure);
    self->sink.tally->libraries++;
    return bzs_rdb_writer_add_library(&self->writer, (struct bzs_slice){entry->value, entry->value_size});
}

static bool put(struct bzx_sink *sink, const struct bzx_entry *entry, struct bzx_failure *failure) {
    struct rdb_sink *self = (struct rdb_sink *)sink;
    bool is_new = true;
    self->failure = failure;
    if (entry->type == BZX_TYPE_LIBRARY)
        return write_library(self, entry);
    if (self->options.may_repeat_keys && !bzx_seen_keys_add(&self->seen, entry, &is_new))
        return bzx_fail_memory(failure);
    if (!is_new)
        return true;
    if (!(entry->type == BLITZDB_TYPE_STREAM ? write_stream : write_elements)(self, entry))
        return false;
    bzx_tally_count(sink->tally, bzx_entry_measure(entry).bytes, entry->expire_at_ms != 0);
    return true;
}

static bool settle(struct bzx_sink *sink, struct bzx_failure *failure) {
    return bzx_file_out_flush(&((struct rdb_sink *)sink)->out, failure);
}

static void print_notice(void *user, const char *sentence) {
    progress_line_clear(&((struct rdb_sink *)user)->options.progress->line);
    (void)fprintf(stderr, "notice: %s\n", sentence);
}

static bool finish(struct bzx_sink *sink, struct bzx_failure *failure) {
    struct rdb_sink *self = (struct rdb_sink *)sink;
    struct bzx_tally *tally = sink->tally;
    self->failure = failure;
    for (unsigned i = 0; i < tally->kinds; i++)
        (void)bzs_rdb_writer_add_left_out(&self->writer, tally->skipped[i].name);
    if (!bzs_rdb_writer_end(&self->writer) || !bzx_file_out_finish(&self->out, failure))
        return false;
    for (unsigned i = 0; i < BZS_RDB_LOSS_COUNT; i++)
        if (self->writer.losses[i] > 0)
            bzx_tally_skip(tally, bzs_rdb_loss_names[i], self->writer.losses[i]);
    tally->needs_attention |= bzs_rdb_writer_needs_databases(&self->writer);
    bzs_rdb_writer_advise(&self->writer, "--rdb-target", print_notice, self);
    return true;
}

static void close_sink(struct bzx_sink *sink) {
    struct rdb_sink *self = (struct rdb_sink *)sink;
    bzx_byte_buffer_deinit(&self->scratch);
    bzx_seen_keys_deinit(&self->seen);
    bzx_library_versions_clear(&self->libraries);
    bzx_file_out_close(&self->out);
    free(self);
}

struct bzx_sink *bzx_rdb_sink_open(const struct bzx_rdb_sink_options *options, struct bzx_tally *tally,
                                   struct bzx_failure *failure) {
    struct rdb_sink *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->sink = (struct bzx_sink){
        .put = put, .settle = settle, .finish = finish, .close = close_sink, .tally = tally};
    self->options = *options;
    self->writer = (struct bzs_rdb_writer){.target = options->target, .output = write_bytes, .user = self};
    self->failure = failure;
    if (bzx_file_out_open(&self->out, options->path, failure) &&
        bzs_rdb_writer_begin(&self->writer, bzs_clock_ms(CLOCK_REALTIME)))
        return &self->sink;
    close_sink(&self->sink);
    return NULL;
}
