#include "aof_source.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "aof_damage.h"
#include "aof_files.h"
#include "aof_reader.h"
#include "bzt_interrupt.h"
#include "database_door.h"
#include "process/replay.h"
#include "rdb_source.h"
#include "text_encoding.h"

/* A replay that is going on. */
struct replay {
    struct bzs_replay *engine;
    struct bzx_damage *damage;
    struct bzx_aof_reader reader;
    struct bzx_tally *tally;
    struct bzx_progress *progress;
    struct bzx_aof_outcome *outcome;
    uint64_t bytes_before;        /* in the files before the current one */
    bool in_transaction;          /* MULTI was read, EXEC was not */
    uint64_t transaction_begin;   /* where in the file */
    struct bzx_byte_buffer queue; /* its commands, as they are in the file */
    struct bzx_byte_buffer argv;  /* the slices of the running command */
};

/* Counts a command that is unknown or was refused, and marks the keys that it wrote. */
static void leave_out(struct replay *replay, struct bzx_aof_command command, const char *remark) {
    char name[BZX_TALLY_NAME_SIZE];
    int shown = command.argv[0].size < 21 ? (int)command.argv[0].size : 21;
    (void)snprintf(name, sizeof name, "command %.*s%s", shown, command.argv[0].data, remark);
    for (char *at = name; *at != '\0'; at++)
        if (*at < ' ' || *at > '~')
            *at = '?';
    bzx_tally_skip(replay->tally, name, 1);
    bzx_damage_spread(replay->damage, command);
}

/* Runs a command that this server knows, unless it depends on a damaged key. */
static bool run(struct replay *replay, struct bzx_aof_command command, struct bzx_failure *failure) {
    char error[BZS_REPLAY_ERROR_SIZE];
    if (!bzx_damage_admit(replay->damage, command)) {
        leave_out(replay, command, " (refused)");
        return true;
    }
    enum bzs_replay_result result = bzs_replay_run(replay->engine, command.argv, command.argc, error);
    replay->outcome->commands++;
    if (result == BZS_REPLAY_NO_MEMORY)
        return bzx_fail_memory(failure);
    /* If one of these commands were left out, keys would end up in the wrong keyspace or would reappear. */
    if (result == BZS_REPLAY_REFUSED && bzx_aof_is(command, "SELECT SWAPDB FLUSHDB FLUSHALL"))
        return bzx_fail(failure, BZX_EXIT_FAILED, "%s: offset %" PRIu64 ": command %.*s: %s",
                        replay->reader.in->name, replay->reader.begin, (int)command.argv[0].size,
                        command.argv[0].data, error);
    if (result == BZS_REPLAY_REFUSED)
        leave_out(replay, command, " (refused)");
    else if (bzs_slice_is(command.argv[0], "SELECT"))
        replay->damage->keyspace = bzx_aof_number_at(command, 1);
    return true;
}

/* Runs, translates or leaves out the command that a reader has read last. */
static bool apply(struct replay *replay, const struct bzx_aof_reader *reader, struct bzx_failure *failure) {
    struct bzs_slice *argv = (void *)bzx_byte_buffer_room(&replay->argv, reader->argc * sizeof *argv);
    if (argv == NULL)
        return bzx_fail_memory(failure);
    for (size_t i = 0; i < reader->argc; i++)
        argv[i].data = bzx_aof_reader_argument(reader, i, &argv[i].size);
    const struct bzx_aof_command command = {argv, bzx_aof_drop_producer(argv, reader->argc)};
    if (command.argc == 0)
        return true;
    /* A replay has no background thread, so an asynchronous flush would never free its keys. */
    if (command.argc == 2 && bzs_slice_is(argv[1], "ASYNC") && bzx_aof_is(command, "FLUSHALL FLUSHDB"))
        argv[1] = bzs_slice_of("SYNC");
    struct bzs_slice words[BZX_AOF_WORDS_MAX];
    size_t parts = 0;
    for (size_t count; (count = bzx_aof_translate(command, parts, words)) > 0; parts++)
        if (!run(replay, (struct bzx_aof_command){words, count}, failure))
            return false;
    if (parts == 0 && !bzs_replay_knows(argv[0].data, argv[0].size))
        leave_out(replay, command, "");
    else if (parts == 0 && !run(replay, command, failure))
        return false;
    return !replay->damage->has_failed || bzx_fail_memory(failure);
}

static bool apply_transaction(struct replay *replay, struct bzx_failure *failure) {
    enum { KEEP_MAX = 1 << 20 };
    struct bzx_file_in in;
    struct bzx_aof_reader reader;
    bzx_file_in_memory(&in, replay->queue.data, replay->queue.size);
    bzx_aof_reader_begin(&reader, &in);
    bool goes_on = replay->queue.size > 0;
    while (goes_on && bzx_aof_reader_next(&reader, failure) == BZX_AOF_COMMAND)
        goes_on = apply(replay, &reader, failure);
    bzx_aof_reader_deinit(&reader);
    bzx_byte_buffer_clear(&replay->queue, KEEP_MAX);
    replay->in_transaction = false;
    return failure->exit == BZX_EXIT_OK;
}

/* Does what the command that was just read asks for. */
static bool take_command(struct replay *replay, struct bzx_failure *failure) {
    struct bzx_aof_reader *reader = &replay->reader;
    struct bzs_slice name;
    name.data = bzx_aof_reader_argument(reader, 0, &name.size);
    if (bzs_slice_is(name, "MULTI")) {
        replay->in_transaction = true;
        replay->transaction_begin = reader->begin;
        return true;
    }
    if (bzs_slice_is(name, "EXEC"))
        return apply_transaction(replay, failure);
    if (!replay->in_transaction)
        return apply(replay, reader, failure);
    return bzx_byte_buffer_append(&replay->queue, reader->bytes.data, reader->bytes.size) ||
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
    const struct bzx_store store = {bzs_replay_database(replay->engine), in->name, false, replay->tally};
    struct bzx_rdb_reader reader = {.in = in,
                                    .tally = replay->tally,
                                    .choice = {-1, NULL},
                                    .placeholder = {replay->damage->marker, sizeof replay->damage->marker}};
    struct bzx_entry entry;
    int first = 0;
    bool goes_on = bzx_file_in_peek(in, &first, failure) && bzx_rdb_may_begin_with(first) &&
                   bzx_rdb_reader_begin(&reader, failure);
    while (goes_on && bzx_rdb_reader_next(&reader, &entry, failure) == BZX_STEP_ENTRY)
        goes_on = bzt_interrupted() ? bzx_fail_stopped(failure)
                                    : bzx_database_store(&store, &entry, failure) != BZX_STORED_FAILED;
    replay->damage->has_gaps |= reader.has_placed;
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
    struct bzs_replay *engine;
    struct bzx_choice choice;
    struct bzx_source *inner;
    struct bzx_damage damage;
    struct bzx_progress *progress;
};

/*
 * Names a damaged key on standard error, in the notation of JSON lines. The command that damaged it has
 * already been counted.
 */
static bool report_damaged(struct aof_source *self, const struct bzx_entry *entry,
                           struct bzx_failure *failure) {
    struct bzx_byte_buffer key = {NULL, 0, 0};
    bool is_encoded = bzx_json_member_encode(&key, "key", entry->key, entry->key_size) &&
                      bzx_byte_buffer_append(&key, "", 1);
    progress_line_clear(&self->progress->line);
    if (is_encoded)
        (void)fprintf(stderr, "left out: key that cannot be rebuilt in full: {\"keyspace\":%u,%s}\n",
                      entry->keyspace, (const char *)key.data);
    bzx_byte_buffer_deinit(&key);
    return is_encoded || bzx_fail_memory(failure);
}

static enum bzx_step next(struct bzx_source *source, struct bzx_entry *entry_out,
                          struct bzx_failure *failure) {
    struct aof_source *self = (struct aof_source *)source;
    for (;;) {
        enum bzx_step step = self->inner->next(self->inner, entry_out, failure);
        if (step != BZX_STEP_ENTRY || entry_out->type != BLITZDB_TYPE_STRING)
            return step;
        enum bzx_key_state state =
            bzx_damage_state_of(&self->damage, entry_out->value, entry_out->value_size);
        if (state == BZX_KEY_WHOLE)
            return step;
        if (state == BZX_KEY_DAMAGED && !source->tally->is_silent &&
            !report_damaged(self, entry_out, failure))
            return BZX_STEP_FAILED;
    }
}

static bool rewind_source(struct bzx_source *source, struct bzx_failure *failure) {
    struct aof_source *self = (struct aof_source *)source;
    bzx_source_close(self->inner);
    self->inner = bzx_database_source(bzs_replay_database(self->engine), BZX_DATABASE_BORROWED,
                                      self->choice.keyspace, self->choice.pattern, failure);
    source->indexes = self->inner != NULL ? self->inner->indexes : (struct bzs_slice){"", 0};
    return self->inner != NULL;
}

static void close_source(struct bzx_source *source) {
    struct aof_source *self = (struct aof_source *)source;
    bzx_source_close(self->inner);
    bzs_replay_destroy(self->engine);
    free(self);
}

static bool replay_all(struct aof_source *self, const char *path, struct bzx_aof_outcome *outcome,
                       struct bzx_failure *failure) {
    struct replay replay = {.engine = self->engine,
                            .damage = &self->damage,
                            .tally = self->source.tally,
                            .progress = self->progress,
                            .outcome = outcome};
    struct bzx_aof_files files;
    bzx_damage_init(&self->damage, bzs_replay_database(self->engine));
    bool is_done = bzx_aof_files_find(&files, path, failure);
    for (size_t i = 0; i < files.count && is_done; i++)
        is_done = replay_file(&replay, files.paths[i], i + 1 == files.count, failure);
    replay.tally->clamped += bzs_replay_clamped_expiries(self->engine);
    bzx_byte_buffer_deinit(&replay.queue);
    bzx_byte_buffer_deinit(&replay.argv);
    bzx_aof_files_deinit(&files);
    return is_done;
}

struct bzx_source *bzx_aof_source_open(const char *path, struct bzx_choice choice, struct bzx_tally *tally,
                                       struct bzx_progress *progress, struct bzx_aof_outcome *outcome_out,
                                       struct bzx_failure *failure) {
    struct aof_source *self = calloc(1, sizeof *self);
    *outcome_out = (struct bzx_aof_outcome){0, 0};
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->source =
        (struct bzx_source){.next = next, .rewind = rewind_source, .close = close_source, .tally = tally};
    self->progress = progress;
    self->choice = choice;
    self->engine = bzs_replay_create();
    if (self->engine == NULL)
        (void)bzx_fail_memory(failure);
    else if (replay_all(self, path, outcome_out, failure))
        (void)rewind_source(&self->source, failure);
    if (self->inner == NULL) {
        close_source(&self->source);
        return NULL;
    }
    self->source.total = self->inner->total;
    return &self->source;
}
