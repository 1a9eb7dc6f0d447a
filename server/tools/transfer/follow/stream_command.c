#include "follow/stream_command.h"

#include <blitzdb/keyspace.h>
#include <blitzdb/rdb.h>

#include "follow/cross_slot.h"
#include "follow/full_sync.h"
#include "follow/left_out.h"
#include "follow/list_mirror.h"

enum action {
    PASS,
    TRANSLATE,
    DROP,
    BEGIN_TRANSACTION,
    END_TRANSACTION,
    FLUSH,
    FUNCTION,
    SCRIPT,
    RESTORE,
    MIGRATION,
    UNSUPPORTED,
};

static const struct {
    const char *names;
    enum action action;
} special_commands[] = {
    {"SET MSETEX DELEX DELIFEQ XADD JSON.SET", TRANSLATE},
    {"PUBLISH SPUBLISH SCRIPT PFDEBUG", DROP},
    {"MULTI", BEGIN_TRANSACTION},
    {"EXEC", END_TRANSACTION},
    {"FLUSHALL FLUSHDB", FLUSH},
    {"FUNCTION", FUNCTION},
    {"EVAL EVALSHA", SCRIPT},
    {"RESTORE RESTORE-ASKING", RESTORE},
    {"TRIMSLOTS SFLUSH CLUSTER", MIGRATION},
};

static enum action find_action(struct bzs_slice name) {
    for (size_t i = 0; i < sizeof special_commands / sizeof special_commands[0]; i++)
        if (bzs_slice_is_among(name, special_commands[i].names))
            return special_commands[i].action;
    const char *dot = memchr(name.data, '.', name.size);
    /* Commands of modules other than JSON are unsupported, including those on indexes. */
    const bool is_of_module =
        dot != NULL && !bzs_slice_is((struct bzs_slice){name.data, (size_t)(dot - name.data)}, "JSON");
    return !is_of_module && bzs_replay_knows(name.data, name.size) ? PASS : UNSUPPORTED;
}

static enum action action_of(struct bzx_applier *applier, struct bzs_slice name) {
    if (name.size == 0 || name.size > BZX_KNOWN_NAME_SIZE)
        return UNSUPPORTED;
    size_t hash = 0;
    for (size_t i = 0; i < name.size; i++)
        hash = hash * 31 + (unsigned char)name.data[i];
    struct bzx_known_name *known = &applier->names[hash % BZX_KNOWN_NAMES];
    if (known->size != name.size || memcmp(known->name, name.data, name.size) != 0) {
        memcpy(known->name, name.data, name.size);
        known->size = (uint8_t)name.size;
        known->action = (uint8_t)find_action(name);
    }
    return (enum action)known->action;
}

/* A write command that is being prepared for the target. */
struct write {
    struct bzx_aof_command command;
    struct bzs_slice raw; /* The command as received, or empty if it was changed. */
    unsigned keyspace;
    size_t shard;
};

static bool add(struct bzx_applier *applier, const struct write *write, unsigned group) {
    const struct bzx_destination to = {group, write->keyspace};
    return write->raw.size > 0
               ? bzx_writer_add_raw(applier->writer, to, write->raw)
               : bzx_writer_add(applier->writer, to, write->command.argv, write->command.argc);
}

static bool route(struct bzx_applier *applier, const struct write *write,
                  const struct bzx_command_keys *keys) {
    if (!bzx_deployment_is_sharded(applier->deployment))
        return add(applier, write, 0);
    const bool crosses_slots = write->keyspace == 0 && bzx_cross_slot_is_needed(write->command, keys);
    if (write->keyspace == 0 && bzx_list_mirror_takes(applier, write->command, crosses_slots))
        return bzx_list_mirror_move(applier, write->command);
    if (!bzx_list_mirror_update(applier, write->command, keys))
        return false;
    if (crosses_slots)
        return bzx_cross_slot_apply(applier, write->command, keys);
    if (keys->count > 0)
        return add(applier, write,
                   bzx_applier_destination(applier, 0, write->command.argv[keys->ranges[0].first]).group);
    for (unsigned group = 0; group < bzx_deployment_count(applier->deployment); group++)
        if (!add(applier, write, group))
            return false;
    return true;
}

static bool pass(struct bzx_applier *applier, const struct write *write) {
    const struct bzx_aof_command command = write->command;
    struct bzx_command_keys keys;
    keys.count = 0;
    if (bzx_deployment_is_sharded(applier->deployment) || bzx_topology_count(applier->topology) > 1)
        keys.count = bzx_aof_find_keys(command, keys.ranges);
    /* The key is in a migrating slot. The import starts again as soon as it notices the migration. */
    if (keys.count > 0 && !bzx_applier_is_of_shard(applier, write->shard, command.argv[keys.ranges[0].first]))
        return true;
    if (applier->left_out != NULL && bzx_left_out_affects(applier, write->keyspace, command))
        return bzx_left_out_spread(applier, write->keyspace, command);
    return (applier->left_out == NULL || bzx_left_out_note(applier, write->keyspace, command)) &&
           route(applier, write, &keys);
}

/* Replaces the write's arguments with a copy that may be changed. Returns the copy, or NULL if memory ran
 * out. */
static struct bzs_slice *copy_arguments(struct bzx_applier *applier, struct write *write) {
    size_t size = write->command.argc * sizeof *write->command.argv;
    struct bzs_slice *argv = (void *)bzx_byte_buffer_room(&applier->argv, size);
    if (argv == NULL) {
        (void)bzx_fail_memory(applier->failure);
        return NULL;
    }
    write->command.argv = memcpy(argv, write->command.argv, size);
    return argv;
}

/*
 * Removes the options that only newer servers have. Their conditions can be dropped, because the source
 * replicates a command only if its condition was met.
 */
static bool translate(struct bzx_applier *applier, struct write *write) {
    const struct bzx_aof_command command = write->command;
    if (command.argc == 3 && command.argv[0].size == 3) /* This is a plain SET. */
        return pass(applier, write);
    if (bzs_slice_is(command.argv[0], "XADD")) {
        struct bzs_slice *argv = copy_arguments(applier, write);
        if (argv == NULL)
            return false;
        write->command.argc = bzx_aof_drop_producer(argv, command.argc);
        write->raw.size = write->command.argc == command.argc ? write->raw.size : 0;
        return write->command.argc == 0 || pass(applier, write);
    }
    struct bzs_slice words[BZX_AOF_WORDS_MAX];
    size_t parts = 0;
    for (size_t count; (count = bzx_aof_translate(command, parts, words)) > 0; parts++)
        if (!pass(applier, &(struct write){{words, count}, {NULL, 0}, write->keyspace, write->shard}))
            return false;
    return parts > 0 || pass(applier, write);
}

static bool is_of_unknown_type(struct bzs_slice payload) {
    blitzdb_rdb_value value;
    return blitzdb_rdb_verify(payload.data, payload.size, &value) == BLITZDB_OK &&
           blitzdb_rdb_type(value.encoding, value.version) == BLITZDB_TYPE_NONE;
}

/* Handles RESTORE, and RESTORE-ASKING, with which a key arrives from another master. */
static bool restore(struct bzx_applier *applier, struct write *write) {
    struct bzs_slice *argv = copy_arguments(applier, write);
    if (argv == NULL)
        return false;
    argv[0] = bzs_slice_of("RESTORE");
    write->raw.size = 0;
    if (write->command.argc > 3 && is_of_unknown_type(argv[3]))
        return bzx_left_out_add(applier, write->keyspace, argv[1]);
    return pass(applier, write);
}

/* Applies FLUSHDB or FLUSHALL. A master of a cluster flushes only its own keys. */
static bool flush(struct bzx_applier *applier, const struct write *write) {
    if (bzx_topology_count(applier->topology) == 1)
        return pass(applier, write);
    return bzx_full_sync_delete(applier, write->shard,
                                bzx_aof_is(write->command, "FLUSHDB") ? (int)write->keyspace : -1);
}

/* Applies a FUNCTION command in a form that may be repeated, because every master of a cluster sends it and a
 * call may be sent twice. */
static bool change_functions(struct bzx_applier *applier, struct bzx_aof_command command) {
    const struct bzs_slice *argv = command.argv, replace = {"REPLACE", 7};
    if (command.argc >= 3 && bzs_slice_is(argv[1], "LOAD"))
        return bzx_full_sync_function(
            applier, (struct bzs_slice[]){argv[0], argv[1], replace, argv[command.argc - 1]}, 4);
    if (command.argc >= 3 && bzs_slice_is(argv[1], "RESTORE") &&
        bzx_aof_find_option(command, 3, "FLUSH") == 0)
        return bzx_full_sync_function(applier, (struct bzs_slice[]){argv[0], argv[1], argv[2], replace}, 4);
    return command.argc < 2 || bzx_full_sync_function(applier, argv, command.argc);
}

static bool leave_out(struct bzx_applier *applier, const struct write *write) {
    char name[BZX_TALLY_NAME_SIZE];
    const struct bzs_slice word = write->command.argv[0];
    (void)snprintf(name, sizeof name, "command %.*s", word.size < 30 ? (int)word.size : 30, word.data);
    for (char *at = name; *at != '\0'; at++)
        if (*at < ' ' || *at > '~')
            *at = '?';
    bzx_tally_skip(applier->tally, name, 1);
    return bzx_left_out_spread(applier, write->keyspace, write->command);
}

bool bzx_stream_command_apply(struct bzx_applier *applier, struct bzx_stream_state *stream,
                              const struct bzx_link_command *command) {
    struct write write = {{command->argv, command->argc}, command->raw, command->keyspace, stream->shard};
    enum action action = action_of(applier, command->argv[0]);
    switch (action) {
    case PASS:
        return pass(applier, &write);
    case TRANSLATE:
        return translate(applier, &write);
    case DROP:
        return true;
    case BEGIN_TRANSACTION:
    case END_TRANSACTION:
        stream->in_transaction = action == BEGIN_TRANSACTION;
        return true;
    case FLUSH:
        return flush(applier, &write);
    case FUNCTION:
        return change_functions(applier, write.command);
    case SCRIPT:
        return bzx_fail(applier->failure, BZX_EXIT_FAILED,
                        "the source replicates scripts instead of their effects; run CONFIG SET "
                        "lua-replicate-commands yes on it, and import again");
    case RESTORE:
        return restore(applier, &write);
    case MIGRATION:
        applier->saw_migration = true;
        return true;
    default:
        return leave_out(applier, &write);
    }
}
