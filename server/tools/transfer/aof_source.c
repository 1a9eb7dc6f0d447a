#include "aof_source.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "aof_command.h"
#include "aof_files.h"
#include "bzt_interrupt.h"
#include "database_door.h"
#include "process/playback.h"
#include "rdb_source.h"
#include "text_encoding.h"

/* A replay that is going on. */
struct replay {
    struct bzs_playback *engine;
    struct bzx_aof_reader reader;
    struct bzx_tally *tally;
    struct bzx_progress *progress;
    struct bzx_aof_outcome *outcome;
    uint64_t bytes_before;        /* in the files before the current one */
    bool in_transaction;          /* MULTI was read, EXEC was not */
    uint64_t transaction_begin;   /* where in the file */
    struct bzx_byte_buffer queue; /* its commands: each a struct queued and the bytes */
    struct bzx_byte_buffer key;   /* that the running command changes */
    unsigned long keyspace;       /* of the last SELECT */
};

/* A command that waits for EXEC. */
struct queued {
    size_t size;
    struct bzx_aof_argument key;    /* the key that it changes; empty: none that is known */
    char name[BZX_TALLY_NAME_SIZE]; /* empty: not a command of the log */
};

static struct queued describe(const struct bzx_aof_reader *reader) {
    struct queued command = {reader->bytes.size, {0, 0}, ""};
    size_t size = 0, key = bzx_aof_find_changed(reader);
    const char *name = bzx_aof_reader_argument(reader, 0, &size);
    int shown = size < 24 ? (int)size : 24;
    (void)snprintf(command.name, sizeof command.name, "command %.*s", shown, name);
    for (char *at = command.name; *at != '\0'; at++)
        if (*at < ' ' || *at > '~')
            *at = '?';
    if (key > 0)
        memcpy(&command.key, reader->argv.data + key * sizeof command.key, sizeof command.key);
    return command;
}

/* Deletes the key that a refused command would have changed: it does not hold what it held in Redis. */
static bool forget_key(struct replay *replay, struct bzx_failure *failure) {
    char error[BZS_REPLAY_ERROR_SIZE];
    struct bzx_byte_buffer command = {NULL, 0, 0};
    const struct bzs_slice words[] = {{"DEL", 3}, {(char *)replay->key.data, replay->key.size}};
    bool is_done =
        bzx_command_encode(&command, words, 2) &&
        bzs_playback_run(replay->engine, (char *)command.data, command.size, error) != BZS_REPLAY_NO_MEMORY;
    bzx_byte_buffer_deinit(&command);
    return is_done || bzx_fail_memory(failure);
}

static bool run(struct replay *replay, const struct queued *command, uint8_t *bytes,
                struct bzx_failure *failure) {
    char error[BZS_REPLAY_ERROR_SIZE] = "no memory";
    replay->outcome->commands += *command->name != '\0';
    replay->key.size = 0; /* a copy, because running changes the bytes */
    if (!bzx_byte_buffer_append(&replay->key, bytes + command->key.begin, command->key.size))
        return bzx_fail_memory(failure);
    enum bzs_playback_result result = bzs_playback_run(replay->engine, (char *)bytes, command->size, error);
    if (result == BZS_REPLAY_DONE)
        return true;
    /* Behind a SELECT that did not work the keys would go to the wrong place. */
    if (result == BZS_REPLAY_NO_MEMORY || strcasecmp(command->name, "command SELECT") == 0)
        return bzx_fail(failure, BZX_EXIT_FAILED, "%s: offset %" PRIu64 ": %s: %s", replay->reader.in->name,
                        replay->reader.begin, command->name, error);
    char name[BZX_TALLY_NAME_SIZE];
    (void)snprintf(name, sizeof name, "%.26s (refused)", command->name);
    bzx_tally_skip(replay->tally, name, 1);
    return replay->key.size == 0 || forget_key(replay, failure);
}

static bool run_queue(struct replay *replay, struct bzx_failure *failure) {
    enum { KEEP_MAX = 1 << 20 };
    for (size_t at = 0; at < replay->queue.size;) {
        struct queued command;
        memcpy(&command, replay->queue.data + at, sizeof command);
        at += sizeof command;
        if (!run(replay, &command, replay->queue.data + at, failure))
            return false;
        at += command.size;
    }
    bzx_byte_buffer_clear(&replay->queue, KEEP_MAX);
    replay->in_transaction = false;
    return true;
}

/* Adds a command of our own; `name` is that of a command of the log for which it stands, or empty. */
static bool enqueue_own(struct replay *replay, const char *name, const struct bzs_slice words[],
                        size_t count) {
    struct queued command = {0, {0, 0}, ""};
    size_t at = replay->queue.size;
    (void)snprintf(command.name, sizeof command.name, "%s", name);
    if (!bzx_byte_buffer_append(&replay->queue, &command, sizeof command) ||
        !bzx_command_encode(&replay->queue, words, count))
        return false;
    command.size = replay->queue.size - at - sizeof command;
    memcpy(replay->queue.data + at, &command, sizeof command);
    return true;
}

static bool enqueue_select(struct replay *replay, unsigned long keyspace) {
    char number[24];
    int size = snprintf(number, sizeof number, "%lu", keyspace);
    return enqueue_own(replay, "", (struct bzs_slice[]){{"SELECT", 6}, {number, (size_t)size}}, 2);
}

/* Adds the deletion of the key that is an argument. */
static bool enqueue_delete(struct replay *replay, size_t index) {
    struct bzs_slice words[] = {{"DEL", 3}, {"", 0}};
    words[1].data = bzx_aof_reader_argument(&replay->reader, index, &words[1].size);
    return enqueue_own(replay, "", words, 2);
}

/* What was added runs now, or with its transaction. */
static bool run_added(struct replay *replay, bool is_added, struct bzx_failure *failure) {
    if (!is_added)
        return bzx_fail_memory(failure);
    return replay->in_transaction || run_queue(replay, failure);
}

/* What stands in a log took effect: the key that it replaced is gone, although the command finds nothing
 * where Redis had a type of a module. */
static bool delete_replaced(struct replay *replay, struct bzx_failure *failure) {
    struct bzx_aof_replaced found = bzx_aof_find_replaced(&replay->reader, replay->keyspace);
    if (found.index == 0 || found.keyspace >= BLITZDB_KEYSPACES)
        return true;
    bool is_elsewhere = found.keyspace != replay->keyspace;
    bool is_added = (!is_elsewhere || enqueue_select(replay, found.keyspace)) &&
                    enqueue_delete(replay, found.index) &&
                    (!is_elsewhere || enqueue_select(replay, replay->keyspace));
    return run_added(replay, is_added, failure);
}

/* A command that only newer servers have, in the words of this one. */
static bool take_translated(struct replay *replay, bool *is_taken_out, struct bzx_failure *failure) {
    struct bzs_slice words[BZX_AOF_WORDS_MAX];
    bool is_added = true;
    size_t parts = 0;
    for (size_t count; is_added && (count = bzx_aof_translate(&replay->reader, parts, words)) > 0; parts++)
        is_added = enqueue_own(replay, "command of a newer server", words, count);
    *is_taken_out = parts > 0;
    return parts == 0 || run_added(replay, is_added, failure);
}

/* A command that is not known here is counted, and a key that it changed is gone. */
static bool leave_out(struct replay *replay, const struct queued *command, struct bzx_failure *failure) {
    size_t changed = bzx_aof_find_changed(&replay->reader);
    bzx_tally_skip(replay->tally, command->name, 1);
    return changed == 0 || run_added(replay, enqueue_delete(replay, changed), failure);
}

/* Does what the command that was just read asks for. */
static bool take_command(struct replay *replay, struct bzx_failure *failure) {
    struct bzx_aof_reader *reader = &replay->reader;
    bool is_taken = false;
    if (bzx_aof_argument_is(reader, 0, "MULTI")) {
        replay->in_transaction = true;
        replay->transaction_begin = reader->begin;
        return true;
    }
    if (bzx_aof_argument_is(reader, 0, "EXEC"))
        return run_queue(replay, failure);
    if (bzx_aof_argument_is(reader, 0, "SELECT") && reader->argc == 2)
        replay->keyspace = bzx_aof_number_at(reader, 1);
    if (!delete_replaced(replay, failure) || !take_translated(replay, &is_taken, failure))
        return false;
    if (is_taken)
        return true;
    struct queued command = describe(reader);
    size_t size = 0;
    const char *name = bzx_aof_reader_argument(reader, 0, &size);
    if (!bzs_playback_knows(name, size))
        return leave_out(replay, &command, failure);
    if (!replay->in_transaction)
        return run(replay, &command, reader->bytes.data, failure);
    return (bzx_byte_buffer_append(&replay->queue, &command, sizeof command) &&
            bzx_byte_buffer_append(&replay->queue, reader->bytes.data, command.size)) ||
           bzx_fail_memory(failure);
}

/* The file ends where a command or a transaction is not complete: that is left out, if nothing follows. */
static bool take_truncated(struct replay *replay, bool is_last, struct bzx_failure *failure) {
    const struct bzx_file_in *in = replay->reader.in;
    uint64_t begin = replay->in_transaction ? replay->transaction_begin : replay->reader.begin;
    replay->outcome->truncated_bytes = in->offset - begin;
    return is_last || bzx_fail(failure, BZX_EXIT_DAMAGED,
                               "%s: offset %" PRIu64 ": the file is cut off, and another one follows it",
                               in->name, begin);
}

/* Loads the RDB with which a file may begin. */
static bool load_preamble(struct replay *replay, struct bzx_file_in *in, struct bzx_failure *failure) {
    const struct bzx_store store = {bzs_playback_database(replay->engine), in->name, false, replay->tally};
    struct bzx_rdb_reader reader = {.in = in, .tally = replay->tally, .choice = {-1, NULL}};
    struct bzx_entry entry;
    int first = 0;
    bool goes_on = bzx_file_in_peek(in, &first, failure) && bzx_rdb_may_begin_with(first) &&
                   bzx_rdb_reader_begin(&reader, failure);
    while (goes_on && bzx_rdb_reader_next(&reader, &entry, failure) == BZX_STEP_ENTRY)
        goes_on = bzt_interrupted() ? bzx_fail_stopped(failure)
                                    : bzx_database_store(&store, &entry, failure) != BZX_STORED_FAILED;
    bzx_rdb_reader_deinit(&reader);
    return failure->exit == BZX_EXIT_OK;
}

static bool replay_file(struct replay *replay, const char *path, bool is_last, struct bzx_failure *failure) {
    struct bzx_file_in in;
    if (!bzx_file_in_open(&in, path, failure))
        return false;
    bzx_aof_reader_begin(&replay->reader, &in);
    enum bzx_aof_step step = BZX_AOF_FAILED;
    bool is_taken = load_preamble(replay, &in, failure);
    while (is_taken && (step = bzx_aof_reader_next(&replay->reader, failure)) == BZX_AOF_COMMAND) {
        is_taken = take_command(replay, failure);
        if (bzt_interrupted())
            is_taken = bzx_fail_stopped(failure);
        bzx_progress_show(replay->progress, replay->outcome->commands, replay->bytes_before + in.offset);
    }
    bool is_whole = is_taken && step == BZX_AOF_END && !replay->in_transaction;
    if (is_taken && !is_whole && step != BZX_AOF_FAILED)
        is_whole = take_truncated(replay, is_last, failure);
    replay->bytes_before += in.offset;
    bzx_aof_reader_deinit(&replay->reader);
    bzx_file_in_close(&in);
    return is_whole;
}

/* The source: what the replay left, given out by another one. */
struct aof_source {
    struct bzx_source source;
    struct bzs_playback *engine;
    struct bzx_source *inner;
};

static enum bzx_step next(struct bzx_source *source, struct bzx_entry *entry_out,
                          struct bzx_failure *failure) {
    struct bzx_source *inner = ((struct aof_source *)source)->inner;
    return inner->next(inner, entry_out, failure);
}

static enum bzx_step name_indexes(struct bzx_source *source, unsigned keyspace, struct bzx_tally *tally,
                                  struct bzx_failure *failure) {
    struct bzx_source *inner = ((struct aof_source *)source)->inner;
    return inner->name_indexes(inner, keyspace, tally, failure);
}

static void close_source(struct bzx_source *source) {
    struct aof_source *self = (struct aof_source *)source;
    bzx_source_close(self->inner);
    bzs_playback_destroy(self->engine);
    free(self);
}

static bool replay_all(struct aof_source *self, const char *path, struct replay *replay,
                       struct bzx_failure *failure) {
    struct bzx_aof_files files;
    bool is_done = bzx_aof_files_find(&files, path, failure);
    for (size_t i = 0; i < files.count && is_done; i++)
        is_done = replay_file(replay, files.paths[i], i + 1 == files.count, failure);
    bzx_byte_buffer_deinit(&replay->queue);
    bzx_byte_buffer_deinit(&replay->key);
    bzx_aof_files_deinit(&files);
    if (is_done)
        self->inner = bzx_database_source(bzs_playback_database(self->engine), BZX_DATABASE_BORROWED, -1,
                                          NULL, failure);
    return self->inner != NULL;
}

struct bzx_source *bzx_aof_source_open(const char *path, struct bzx_tally *tally,
                                       struct bzx_progress *progress, struct bzx_aof_outcome *outcome_out,
                                       struct bzx_failure *failure) {
    struct aof_source *self = calloc(1, sizeof *self);
    *outcome_out = (struct bzx_aof_outcome){0, 0};
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->source = (struct bzx_source){
        .next = next, .name_indexes = name_indexes, .close = close_source, .tally = tally};
    self->engine = bzs_playback_create();
    if (self->engine == NULL)
        (void)bzx_fail_memory(failure);
    struct replay replay = {
        .engine = self->engine, .tally = tally, .progress = progress, .outcome = outcome_out};
    if (self->engine == NULL || !replay_all(self, path, &replay, failure)) {
        close_source(&self->source);
        return NULL;
    }
    self->source.total = self->inner->total;
    return &self->source;
}
