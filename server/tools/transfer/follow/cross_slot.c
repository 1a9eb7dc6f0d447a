#include "follow/cross_slot.h"

#include "base/decimal.h"
#include "follow/left_out.h"

/* Returns true if a SORT pattern has a hash tag before its first '*', and that tag is in the slot of `key`.
 */
static bool stays_in_slot(struct bzs_slice pattern, struct bzs_slice key) {
    const char *star = memchr(pattern.data, '*', pattern.size);
    const char *end = star != NULL ? star : pattern.data + pattern.size;
    const char *open = memchr(pattern.data, '{', (size_t)(end - pattern.data));
    const char *close = open != NULL ? memchr(open, '}', (size_t)(end - open)) : NULL;
    return close != NULL && close > open + 1 &&
           blitzdb_slot_of(pattern.data, pattern.size) == blitzdb_slot_of(key.data, key.size);
}

/* Returns true for a SORT with a BY or GET pattern that is not confined to the slot of the sorted key. */
static bool has_pattern_across_slots(struct bzx_aof_command command) {
    for (size_t i = 3; i < command.argc && bzs_slice_is(command.argv[0], "SORT"); i++) {
        const struct bzs_slice option = command.argv[i - 1], pattern = command.argv[i];
        const bool names_keys = bzs_slice_is(option, "BY")
                                    ? memchr(pattern.data, '*', pattern.size) != NULL
                                    : bzs_slice_is(option, "GET") && !bzs_slice_is(pattern, "#");
        if (names_keys && !stays_in_slot(pattern, command.argv[1]))
            return true;
    }
    return false;
}

bool bzx_cross_slot_is_needed(struct bzx_aof_command command, const struct bzx_command_keys *keys) {
    if (keys->count == 0 || (keys->count == 1 && keys->ranges[0].first == keys->ranges[0].last))
        return false;
    if (has_pattern_across_slots(command))
        return true;
    const struct bzs_slice first = command.argv[keys->ranges[0].first];
    unsigned slot = blitzdb_slot_of(first.data, first.size);
    for (const struct bzs_replay_keys *range = keys->ranges; range < keys->ranges + keys->count; range++)
        for (size_t i = range->first; i <= range->last; i += range->step)
            if (blitzdb_slot_of(command.argv[i].data, command.argv[i].size) != slot)
                return true;
    return false;
}

/* Sends one command for each key. `step` is the number of arguments that belong to a key. */
static bool split(struct bzx_applier *applier, struct bzx_aof_command command, const char *name,
                  size_t step) {
    for (size_t i = 1; i + step <= command.argc; i += step) {
        const struct bzs_slice words[] = {bzs_slice_of(name), command.argv[i], command.argv[i + step - 1]};
        if (!bzx_writer_add(applier->writer, bzx_applier_destination(applier, 0, words[1]), words, 1 + step))
            return false;
    }
    return true;
}

bool bzx_cross_slot_run(struct bzx_applier *applier, struct bzs_replay *replay,
                        const struct bzs_slice words[], size_t count) {
    char error[BZS_REPLAY_ERROR_SIZE] = "out of memory";
    return bzs_replay_run(replay, words, count, error) == BZS_REPLAY_DONE ||
           bzx_fail(applier->failure, BZX_EXIT_FAILED, "command %.*s across slots failed: %s",
                    (int)words[0].size, words[0].data, error);
}

static struct bzt_reply *read_key(struct bzx_applier *applier, const char *name, struct bzs_slice key) {
    const struct bzs_slice words[] = {{"IMPORT", 6}, {"READ", 4}, bzs_slice_of(name), key};
    struct bzt_reply *reply =
        bzx_writer_call(applier->writer, bzx_applier_destination(applier, 0, key), words, 4);
    if (reply == NULL || reply->type != BZT_ERROR)
        return reply;
    (void)bzx_fail(applier->failure, BZX_EXIT_FAILED, "cannot read a key of the target: %.500s", reply->text);
    bzt_reply_destroy(reply);
    return NULL;
}

enum { RESTORE_WORDS = 6 };

struct restore {
    struct bzs_slice words[RESTORE_WORDS];
    char time[BZS_DECIMAL_SIZE];
};

static void compose(struct restore *restore, struct bzs_slice key, struct bzs_slice payload,
                    int64_t expire_at_ms) {
    const struct bzs_slice words[] = {
        {"RESTORE", 7}, key,           {restore->time, bzs_format_integer(expire_at_ms, restore->time)},
        payload,        {"ABSTTL", 6}, {"REPLACE", 7}};
    memcpy(restore->words, words, sizeof words);
}

bool bzx_cross_slot_fetch(struct bzx_applier *applier, struct bzs_replay *replay, struct bzs_slice key) {
    struct bzt_reply *value = read_key(applier, "DUMP", key);
    if (value == NULL || value->type != BZT_BULK) {
        bool is_absent = value != NULL;
        bzt_reply_destroy(value);
        return is_absent;
    }
    struct bzt_reply *expiry = read_key(applier, "PEXPIRETIME", key);
    struct restore restore;
    compose(&restore, key, (struct bzs_slice){value->text, value->size},
            expiry != NULL && expiry->integer > 0 ? expiry->integer : 0);
    bool is_fetched = expiry != NULL && bzx_cross_slot_run(applier, replay, restore.words, RESTORE_WORDS);
    bzt_reply_destroy(expiry);
    bzt_reply_destroy(value);
    return is_fetched;
}

static bool fetch(struct bzx_applier *applier, struct bzs_slice key, enum bzs_replay_use use) {
    return use == BZS_REPLAY_OVERWRITES || bzx_cross_slot_fetch(applier, applier->replay, key);
}

static bool write_back(struct bzx_applier *applier, struct bzs_slice key, enum bzs_replay_use use) {
    blitzdb *db = bzs_replay_database(applier->replay);
    void *payload = NULL;
    size_t size = 0;
    int64_t expire_at_ms = 0;
    struct restore restore;
    if (use == BZS_REPLAY_READS)
        return true;
    blitzdb_status status = blitzdb_dump(db, key.data, key.size, NULL, &payload, &size, &expire_at_ms);
    if (status != BLITZDB_OK)
        return status == BLITZDB_NOT_FOUND ? bzx_applier_delete(applier, 0, key)
                                           : bzx_fail_memory(applier->failure);
    compose(&restore, key, (struct bzs_slice){payload, size}, expire_at_ms);
    bool is_added = bzx_writer_add(applier->writer, bzx_applier_destination(applier, 0, key), restore.words,
                                   RESTORE_WORDS);
    blitzdb_free(db, payload);
    return is_added;
}

static bool
visit_keys(struct bzx_applier *applier, struct bzx_aof_command command, const struct bzx_command_keys *keys,
           bool (*visit)(struct bzx_applier *applier, struct bzs_slice key, enum bzs_replay_use use)) {
    for (const struct bzs_replay_keys *range = keys->ranges; range < keys->ranges + keys->count; range++)
        for (size_t i = range->first; i <= range->last; i += range->step)
            if (!visit(applier, command.argv[i], range->use))
                return false;
    return true;
}

/* Leaves out the result of a SORT that reads keys through a pattern, because those keys cannot be fetched. */
static bool leave_out_sort(struct bzx_applier *applier, struct bzx_aof_command command) {
    progress_line_clear(applier->line);
    (void)fprintf(stderr, "warning: a cluster of several groups cannot run a SORT with a BY or GET pattern "
                          "across slots, so its result is left out; import into a single group to keep it\n");
    return bzx_left_out_spread(applier, 0, command);
}

/* Splits SMOVE into SREM and SADD. That is safe because the source replicates SMOVE only if the first set had
 * the member. */
static bool move_member(struct bzx_applier *applier, const struct bzs_slice argv[]) {
    const struct bzs_slice remove[] = {{"SREM", 4}, argv[1], argv[3]},
                           add[] = {{"SADD", 4}, argv[2], argv[3]};
    return bzx_writer_add(applier->writer, bzx_applier_destination(applier, 0, argv[1]), remove, 3) &&
           bzx_writer_add(applier->writer, bzx_applier_destination(applier, 0, argv[2]), add, 3);
}

bool bzx_cross_slot_apply(struct bzx_applier *applier, struct bzx_aof_command command,
                          const struct bzx_command_keys *keys) {
    if (bzx_aof_is(command, "DEL UNLINK"))
        return split(applier, command, "UNLINK", 1);
    if (bzx_aof_is(command, "MSET MSETNX"))
        return split(applier, command, "SET", 2);
    if (bzx_aof_is(command, "SMOVE") && command.argc == 4)
        return move_member(applier, command.argv);
    if (bzx_aof_reads_by_pattern(command))
        return leave_out_sort(applier, command);
    struct bzx_aof_key target;
    if (bzx_aof_moves_or_copies(0, command, &target) && target.keyspace != 0)
        return bzx_fail(applier->failure, BZX_EXIT_FAILED,
                        "the source has copied a key into database %u, but a cluster of several groups has "
                        "only database 0; import into a single group",
                        target.keyspace);
    if (applier->replay == NULL && (applier->replay = bzs_replay_create()) == NULL)
        return bzx_fail_memory(applier->failure);
    return bzx_cross_slot_run(applier, applier->replay, &(struct bzs_slice){"FLUSHDB", 7}, 1) &&
           visit_keys(applier, command, keys, fetch) &&
           bzx_cross_slot_run(applier, applier->replay, command.argv, command.argc) &&
           visit_keys(applier, command, keys, write_back);
}
