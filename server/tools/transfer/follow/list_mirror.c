#include "follow/list_mirror.h"

/* At this number of mirrors all are dropped, because those of short-lived lists would pile up. */
enum { MIRRORS_MAX = 100000 };

void bzx_list_mirror_clear(struct bzx_applier *applier) {
    bzs_replay_destroy(applier->mirror);
    applier->mirror = NULL;
}

static bool is_mirrored(const struct bzx_applier *applier, struct bzs_slice key) {
    return applier->mirror != NULL &&
           blitzdb_exists(applier->mirrored_keys, key.data, key.size) == BLITZDB_OK;
}

static bool add_mirror(struct bzx_applier *applier, struct bzs_slice key) {
    uint64_t count = 0;
    if (applier->mirror != NULL && blitzdb_count(applier->mirrored_keys, &count, NULL) == BLITZDB_OK &&
        count >= MIRRORS_MAX)
        bzx_list_mirror_clear(applier);
    if ((applier->mirror == NULL && (applier->mirror = bzs_replay_create()) == NULL) ||
        blitzdb_keyspace(bzs_replay_database(applier->mirror), 1, &applier->mirrored_keys) != BLITZDB_OK ||
        blitzdb_set(applier->mirrored_keys, key.data, key.size, "", 0) != BLITZDB_OK)
        return bzx_fail_memory(applier->failure);
    return bzx_cross_slot_fetch(applier, applier->mirror, key);
}

bool bzx_list_mirror_drop(struct bzx_applier *applier, struct bzs_slice key) {
    if (!is_mirrored(applier, key))
        return true;
    if (blitzdb_del(applier->mirrored_keys, key.data, key.size) != BLITZDB_OK)
        return bzx_fail_memory(applier->failure);
    return bzx_cross_slot_run(applier, applier->mirror, (struct bzs_slice[]){{"DEL", 3}, key}, 2);
}

bool bzx_list_mirror_update(struct bzx_applier *applier, struct bzx_aof_command command,
                            const struct bzx_command_keys *keys) {
    if (keys->count == 0)
        bzx_list_mirror_clear(applier);
    for (const struct bzs_replay_keys *range = keys->ranges; range < keys->ranges + keys->count; range++)
        for (size_t i = range->first; i <= range->last && range->use != BZS_REPLAY_READS; i += range->step) {
            if (!is_mirrored(applier, command.argv[i]))
                continue;
            if (bzx_aof_is(command, "LPUSH RPUSH LPOP RPOP LREM LTRIM LSET LINSERT LPUSHX RPUSHX "
                                    "PEXPIREAT EXPIREAT PEXPIRE EXPIRE PERSIST"))
                return bzx_cross_slot_run(applier, applier->mirror, command.argv, command.argc);
            if (!bzx_list_mirror_drop(applier, command.argv[i]))
                return false;
        }
    return true;
}

bool bzx_list_mirror_takes(const struct bzx_applier *applier, struct bzx_aof_command command,
                           bool crosses_slots) {
    const bool is_move = (command.argc == 5 && bzs_slice_is(command.argv[0], "LMOVE")) ||
                         (command.argc == 3 && bzs_slice_is(command.argv[0], "RPOPLPUSH"));
    return is_move &&
           (crosses_slots || is_mirrored(applier, command.argv[1]) || is_mirrored(applier, command.argv[2]));
}

/* Applies a command on one list to the target, and to the mirror if there is one. */
static bool change_list(struct bzx_applier *applier, const struct bzs_slice words[], size_t count) {
    return bzx_writer_add(applier->writer, bzx_applier_destination(applier, 0, words[1]), words, count) &&
           (!is_mirrored(applier, words[1]) || bzx_cross_slot_run(applier, applier->mirror, words, count));
}

/* Copies an element of a mirror into `buffer`. */
static bool read_element(struct bzx_applier *applier, struct bzs_slice key, int64_t index,
                         struct bzx_byte_buffer *buffer) {
    blitzdb *db = bzs_replay_database(applier->mirror);
    size_t size = 0;
    blitzdb_status status = blitzdb_list_get(db, key.data, key.size, index, NULL, 0, &size);
    if (bzx_byte_buffer_room(buffer, size + 1) == NULL)
        return bzx_fail_memory(applier->failure);
    if (size > 0)
        status = blitzdb_list_get(db, key.data, key.size, index, buffer->data, size, &buffer->size);
    return status == BLITZDB_OK ||
           bzx_fail(
               applier->failure, BZX_EXIT_FAILED,
               "the target lacks the list %.*s; stop its other writers and its eviction, and import again",
               key.size < 100 ? (int)key.size : 100, key.data);
}

bool bzx_list_mirror_move(struct bzx_applier *applier, struct bzx_aof_command command) {
    const struct bzs_slice from = command.argv[1], to = command.argv[2];
    const bool pops_left = command.argc == 5 && bzs_slice_is(command.argv[3], "LEFT");
    const bool pushes_left = command.argc == 3 || bzs_slice_is(command.argv[4], "LEFT");
    struct bzx_byte_buffer element = {0};
    bool is_done = (is_mirrored(applier, from) || add_mirror(applier, from)) &&
                   read_element(applier, from, pops_left ? 0 : -1, &element);
    const struct bzs_slice push[] = {
        {pushes_left ? "LPUSH" : "RPUSH", 5}, to, {(const char *)element.data, element.size}};
    const struct bzs_slice pop[] = {{pops_left ? "LPOP" : "RPOP", 4}, from};
    /* The push comes first, so that a list which is rotated never becomes empty and keeps its expiry. */
    is_done = is_done && change_list(applier, push, 3) && change_list(applier, pop, 2);
    bzx_byte_buffer_deinit(&element);
    return is_done;
}
