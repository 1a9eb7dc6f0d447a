#include "rdb_source.h"

#include <inttypes.h>
#include <stdlib.h>

#include "bzt_interrupt.h"
#include "library_entry.h"

static size_t offset_of(const struct bzx_rdb_reader *reader) {
    return (size_t)(reader->file.cursor.at - reader->file.begin);
}

bool bzx_rdb_check(enum bzs_rdb_result result, const char *name, uint64_t offset,
                   struct bzx_failure *failure) {
    static const char *const reasons[] = {
        [BZS_RDB_BAD_CHECKSUM] = "the checksum of the RDB does not match",
        [BZS_RDB_BAD_DATA] = "not well-formed RDB",
        [BZS_RDB_TRUNCATED] = "the RDB is cut off after this offset",
        [BZS_RDB_UNKNOWN] = "an unknown version or record of RDB; if a server loads it, use import --from",
    };
    if (result == BZS_RDB_NO_MEMORY)
        return bzx_fail_memory(failure);
    return result == BZS_RDB_OK ||
           bzx_fail(failure, BZX_EXIT_DAMAGED, "%s: offset %" PRIu64 ": %s", name, offset, reasons[result]);
}

/* Returns true if nothing has failed so far, and otherwise fills in the failure. */
static bool is_good(const struct bzx_rdb_reader *reader, struct bzx_failure *failure) {
    return bzx_rdb_check(reader->file.cursor.result, reader->in->name, offset_of(reader), failure);
}

bool bzx_rdb_reader_begin(struct bzx_rdb_reader *reader, struct bzx_failure *failure) {
    struct bzx_file_in *in = reader->in;
    int first = 0;
    if (!bzx_file_in_peek(in, &first, failure))
        return false;
    if (!bzx_rdb_may_begin_with(first))
        return bzx_fail(failure, BZX_EXIT_DAMAGED, "%s: not an RDB file", in->name);
    if (!bzx_file_in_whole(in, failure))
        return false;
    reader->records = 0;
    bzs_rdb_file_end(&reader->file);
    bzs_rdb_file_begin(&reader->file, (struct bzs_slice){(const char *)in->window, in->window_size});
    return is_good(reader, failure);
}

bool bzx_rdb_reader_take(struct bzx_rdb_reader *reader, struct bzx_entry *entry_out) {
    struct bzs_rdb_file *file = &reader->file;
    if (file->library.data != NULL) {
        *entry_out = bzx_library_entry(file->library);
        return true;
    }
    *entry_out = (struct bzx_entry){.key = file->key.data,
                                    .key_size = file->key.size,
                                    .expire_at_ms = file->expire_at_ms,
                                    .keyspace = file->keyspace};
    if (file->has_key && !bzx_choice_has(reader->choice, entry_out))
        return false;
    if (file->foreign == NULL)
        return bzx_packing_of_rdb(&reader->value, &file->cursor, file->encoding, file->version, entry_out) &&
               !bzx_entry_is_empty(entry_out);
    if (file->has_key && reader->placeholder.data == NULL)
        bzx_tally_skip_key(reader->tally, file->foreign, entry_out);
    else
        bzx_tally_skip(reader->tally, file->foreign, 1);
    if (!file->has_key || reader->placeholder.data == NULL)
        return false;
    entry_out->type = BLITZDB_TYPE_STRING;
    entry_out->value = reader->placeholder.data;
    entry_out->value_size = reader->placeholder.size;
    reader->has_placed = true;
    return true;
}

enum bzx_step bzx_rdb_reader_next(struct bzx_rdb_reader *reader, struct bzx_entry *entry_out,
                                  struct bzx_failure *failure) {
    while (bzs_rdb_file_next(&reader->file)) {
        reader->records++;
        if (bzx_rdb_reader_take(reader, entry_out))
            return BZX_STEP_ENTRY;
    }
    if (!is_good(reader, failure))
        return BZX_STEP_FAILED;
    bzx_file_in_pass(reader->in, offset_of(reader));
    return BZX_STEP_END;
}

void bzx_rdb_reader_deinit(struct bzx_rdb_reader *reader) {
    bzs_rdb_file_end(&reader->file);
    bzx_byte_buffer_deinit(&reader->value.bytes);
}

/* The source, which consists of a reader and its file. */
struct rdb_source {
    struct bzx_source source;
    struct bzx_file_in in;
    struct bzx_rdb_reader reader;
    uint64_t crc; /* identifies the file for a run that resumes */
};

static enum bzx_step next(struct bzx_source *source, struct bzx_entry *entry_out,
                          struct bzx_failure *failure) {
    return bzx_rdb_reader_next(&((struct rdb_source *)source)->reader, entry_out, failure);
}

/* Writes the position for resuming. A run that resumes reads the current record again. */
static void position(const struct bzx_source *source, char text_out[BZX_POSITION_SIZE]) {
    const struct rdb_source *self = (const struct rdb_source *)source;
    (void)snprintf(text_out, BZX_POSITION_SIZE, "rdb %016" PRIx64 " record %" PRIu64, self->crc,
                   self->reader.records > 0 ? self->reader.records - 1 : 0);
}

/* Skips records, but still validates them. */
static bool skip_to(struct bzx_rdb_reader *reader, uint64_t record, struct bzx_failure *failure) {
    for (; reader->records < record && bzs_rdb_file_next(&reader->file); reader->records++)
        if (bzt_interrupted())
            return bzx_fail_stopped(failure);
    return is_good(reader, failure);
}

static bool seek(struct bzx_source *source, const char *text, struct bzx_failure *failure) {
    struct rdb_source *self = (struct rdb_source *)source;
    uint64_t crc = 0, record = 0;
    if (sscanf(text, "rdb %" SCNx64 " record %" SCNu64, &crc, &record) != 2 || crc != self->crc)
        return bzx_fail(
            failure, BZX_EXIT_FAILED,
            "%s: not the file whose import was begun; remove the state file to begin with this one",
            self->in.name);
    return skip_to(&self->reader, record, failure);
}

static bool rewind_source(struct bzx_source *source, struct bzx_failure *failure) {
    struct rdb_source *self = (struct rdb_source *)source;
    size_t size = offset_of(&self->reader);
    self->in.window -= size;
    self->in.window_size += size;
    self->in.offset -= size;
    return bzx_rdb_reader_begin(&self->reader, failure);
}

static void close_source(struct bzx_source *source) {
    struct rdb_source *self = (struct rdb_source *)source;
    bzx_rdb_reader_deinit(&self->reader);
    bzx_file_in_close(&self->in);
    free(self);
}

/*
 * Validates the whole file before any entry is returned. Bytes other than commands may follow the RDB,
 * because `redis-cli --rdb -` leaves the end mark of its transfer there.
 */
static bool check_first(struct rdb_source *self, struct bzx_failure *failure) {
    struct bzx_rdb_reader *reader = &self->reader;
    if (!bzx_rdb_reader_begin(reader, failure) || !skip_to(reader, UINT64_MAX, failure))
        return false;
    self->crc = reader->file.crc;
    self->source.total = reader->records;
    const struct bzs_rdb_cursor *rest = &reader->file.cursor;
    if (rest->at < rest->end && (*rest->at == '*' || *rest->at == '#'))
        return bzx_fail(failure, BZX_EXIT_FAILED, "%s: commands follow the RDB; use import --aof",
                        self->in.name);
    return true;
}

struct bzx_source *bzx_rdb_source_open(const char *path, struct bzx_choice choice, struct bzx_tally *tally,
                                       struct bzx_failure *failure) {
    struct rdb_source *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->source = (struct bzx_source){.next = next,
                                       .position = position,
                                       .seek = seek,
                                       .rewind = rewind_source,
                                       .close = close_source,
                                       .tally = tally};
    self->reader = (struct bzx_rdb_reader){.in = &self->in, .tally = tally, .choice = choice};
    if (bzx_file_in_open(&self->in, path, failure) && check_first(self, failure) &&
        bzx_rdb_reader_begin(&self->reader, failure))
        return &self->source;
    close_source(&self->source);
    return NULL;
}
