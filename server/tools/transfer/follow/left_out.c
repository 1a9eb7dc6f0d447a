#include "follow/left_out.h"

#include "entry.h"
#include "follow/list_mirror.h"

/*
 * Returns the handle that stores the left-out keys of a keyspace. Returns NULL if no key has been left out,
 * or if the keyspace number is out of range.
 */
static blitzdb *handle_of(const struct bzx_applier *applier, unsigned keyspace) {
    blitzdb *handle = NULL;
    return applier->left_out != NULL && blitzdb_keyspace(applier->left_out, keyspace, &handle) == BLITZDB_OK
               ? handle
               : NULL;
}

static bool has(const struct bzx_applier *applier, struct bzx_aof_key key) {
    blitzdb *handle = handle_of(applier, key.keyspace);
    return handle != NULL && blitzdb_exists(handle, key.name.data, key.name.size) == BLITZDB_OK;
}

static bool forget(struct bzx_applier *applier, struct bzx_aof_key key) {
    return !has(applier, key) ||
           blitzdb_del(handle_of(applier, key.keyspace), key.name.data, key.name.size) == BLITZDB_OK ||
           bzx_fail_memory(applier->failure);
}

static bool create(struct bzx_applier *applier) {
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    options.keyspaces = BLITZDB_KEYSPACES_MAX;
    progress_line_clear(applier->line);
    (void)fprintf(stderr,
                  "warning: the source has keys that BlitzDB cannot reproduce; they are left out, and "
                  "named at the end\n");
    return blitzdb_open(NULL, &options, &applier->left_out) == BLITZDB_OK ||
           bzx_fail_memory(applier->failure);
}

bool bzx_left_out_add(struct bzx_applier *applier, unsigned keyspace, struct bzs_slice key) {
    if (has(applier, (struct bzx_aof_key){keyspace, key}))
        return true;
    if (applier->left_out == NULL && !create(applier))
        return false;
    blitzdb *handle = handle_of(applier, keyspace);
    if (handle == NULL)
        return bzx_fail(applier->failure, BZX_EXIT_FAILED,
                        "the source uses database %u, but BlitzDB has at most %d", keyspace,
                        BLITZDB_KEYSPACES_MAX);
    if (blitzdb_set(handle, key.data, key.size, "", 0) != BLITZDB_OK)
        return bzx_fail_memory(applier->failure);
    return bzx_list_mirror_drop(applier, key) && bzx_applier_delete(applier, keyspace, key);
}

/* ---- Commands ---- */

/* Returns how the result of a command depends on a key, which is not always what its declaration says. */
static enum bzs_replay_use use_of(struct bzx_aof_command command, enum bzs_replay_use declared) {
    if (bzx_aof_is(command, "SET"))
        return bzx_aof_find_option(command, 3, "XX KEEPTTL") > 0 ? BZS_REPLAY_UPDATES : BZS_REPLAY_OVERWRITES;
    return bzx_aof_is(command, "DEL UNLINK GETDEL GETSET") ? BZS_REPLAY_OVERWRITES : declared;
}

/* Calls `visit` for each key of a command until `visit` returns false. Returns true if it never did. */
static bool visit_keys(struct bzx_applier *applier, unsigned keyspace, struct bzx_aof_command command,
                       bool (*visit)(struct bzx_applier *applier, struct bzx_aof_key key,
                                     enum bzs_replay_use use)) {
    struct bzs_replay_keys ranges[BZS_REPLAY_RANGES_MAX];
    size_t count = bzx_aof_find_keys(command, ranges);
    for (const struct bzs_replay_keys *range = ranges; range < ranges + count; range++) {
        const enum bzs_replay_use use = use_of(command, range->use);
        for (size_t i = range->first; i <= range->last; i += range->step)
            if (!visit(applier, (struct bzx_aof_key){keyspace, command.argv[i]}, use))
                return false;
    }
    return true;
}

static bool add_output(struct bzx_applier *applier, struct bzx_aof_key key, enum bzs_replay_use use) {
    return (use != BZS_REPLAY_UPDATES && use != BZS_REPLAY_OVERWRITES) ||
           bzx_left_out_add(applier, key.keyspace, key.name);
}

static bool is_whole_input(struct bzx_applier *applier, struct bzx_aof_key key, enum bzs_replay_use use) {
    return use == BZS_REPLAY_OVERWRITES || !has(applier, key);
}

static bool forget_output(struct bzx_applier *applier, struct bzx_aof_key key, enum bzs_replay_use use) {
    return use != BZS_REPLAY_OVERWRITES || forget(applier, key);
}

bool bzx_left_out_spread(struct bzx_applier *applier, unsigned keyspace, struct bzx_aof_command command) {
    struct bzx_aof_key to;
    if (!bzx_aof_moves_or_copies(keyspace, command, &to))
        return visit_keys(applier, keyspace, command, add_output);
    return (bzx_aof_is(command, "COPY") ||
            forget(applier, (struct bzx_aof_key){keyspace, command.argv[1]})) &&
           bzx_left_out_add(applier, to.keyspace, to.name);
}

bool bzx_left_out_affects(struct bzx_applier *applier, unsigned keyspace, struct bzx_aof_command command) {
    struct bzx_aof_key to;
    if (bzx_aof_moves_or_copies(keyspace, command, &to))
        return has(applier, (struct bzx_aof_key){keyspace, command.argv[1]});
    return bzx_aof_reads_by_pattern(command) || !visit_keys(applier, keyspace, command, is_whole_input);
}

bool bzx_left_out_note(struct bzx_applier *applier, unsigned keyspace, struct bzx_aof_command command) {
    struct bzx_aof_key to;
    if (bzx_aof_is(command, "FLUSHALL FLUSHDB"))
        return bzx_left_out_forget(applier, BZX_ALL_SHARDS,
                                   bzx_aof_is(command, "FLUSHDB") ? (int)keyspace : -1);
    if (bzx_aof_is(command, "SWAPDB"))
        return blitzdb_swap_keyspaces(applier->left_out, bzx_aof_number_at(command, 1),
                                      bzx_aof_number_at(command, 2)) != BLITZDB_NO_MEMORY ||
               bzx_fail_memory(applier->failure);
    return bzx_aof_moves_or_copies(keyspace, command, &to)
               ? forget(applier, to)
               : visit_keys(applier, keyspace, command, forget_output);
}

/* ---- All keys ---- */

/* Calls `visit` for each key of a master in a keyspace. Returns false if it fails or memory runs out. */
static bool visit_all(struct bzx_applier *applier, size_t shard, unsigned keyspace,
                      bool (*visit)(struct bzx_applier *applier, struct bzx_aof_key key)) {
    blitzdb *handle = handle_of(applier, keyspace);
    blitzdb_iterator *iterator = NULL;
    blitzdb_scan_entry entry;
    uint64_t count = 0, expiring = 0;
    if (handle == NULL || (blitzdb_count(handle, &count, &expiring) == BLITZDB_OK && count == 0))
        return true;
    blitzdb_status status = blitzdb_iterator_create(handle, NULL, 0, &iterator);
    while (status == BLITZDB_OK && (status = blitzdb_iterator_next(iterator, &entry)) == BLITZDB_OK) {
        const struct bzx_aof_key key = {keyspace, {entry.key, entry.key_size}};
        if (bzx_applier_is_of_shard(applier, shard, key.name) && !visit(applier, key))
            status = BLITZDB_NO_MEMORY;
    }
    blitzdb_iterator_destroy(iterator);
    return status != BLITZDB_NO_MEMORY || bzx_fail_memory(applier->failure);
}

bool bzx_left_out_forget(struct bzx_applier *applier, size_t shard, int keyspace) {
    for (int at = 0; at < BLITZDB_KEYSPACES_MAX; at++)
        if ((keyspace < 0 || at == keyspace) && !visit_all(applier, shard, (unsigned)at, forget))
            return false;
    return true;
}

static bool report(struct bzx_applier *applier, struct bzx_aof_key key) {
    const struct bzx_entry entry = {
        .key = key.name.data, .key_size = key.name.size, .keyspace = key.keyspace};
    bzx_tally_skip_key(applier->tally, "key that cannot be rebuilt in full", &entry);
    return true;
}

bool bzx_left_out_report(struct bzx_applier *applier) {
    for (unsigned keyspace = 0; keyspace < BLITZDB_KEYSPACES_MAX; keyspace++)
        if (!visit_all(applier, BZX_ALL_SHARDS, keyspace, report))
            return false;
    return true;
}
