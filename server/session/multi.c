#include "session/multi.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/buffer_heap.h"
#include "base/grow.h"

/** A key that is watched. */
struct bzs_watched {
    struct bzs_watched *next;
    struct bzs_node node;
    unsigned keyspace;
    size_t size;
    char key[];
};

static void unwatch(struct bzs_multi *multi) {
    for (size_t i = 0; i < multi->watch_count; i++)
        blitzdb_watch_destroy(multi->watches[i]);
    free(multi->watches);
    while (multi->watched != NULL) {
        struct bzs_watched *next = multi->watched->next;
        free(multi->watched);
        multi->watched = next;
    }
    bzs_map_deinit(&multi->watched_map);
}

static void deinit_queued(struct bzs_queued *queued) {
    bzs_command_wipe(queued->command, queued->argv, queued->argc);
    bzs_large_value_destroy(queued->large_value);
    if (queued->input != NULL)
        bzs_buffer_free(queued->input);
}

void bzs_queued_destroy(struct bzs_queued *queued) {
    if (queued != NULL)
        deinit_queued(queued);
    bzs_buffer_free(queued);
}

void bzs_multi_destroy(struct bzs_multi *multi) {
    if (multi == NULL)
        return;
    unwatch(multi);
    for (size_t i = 0; i < multi->command_count; i++)
        deinit_queued(multi->commands[i]);
    bzs_arena_deinit(&multi->arena);
    free(multi->commands);
    free(multi);
}

static bool is_watched(const struct bzs_multi *multi, unsigned keyspace, struct bzs_slice key,
                       uint64_t hash) {
    const struct bzs_node *node = bzs_map_first(&multi->watched_map, hash);
    for (; node != NULL; node = bzs_map_next(node)) {
        const struct bzs_watched *watched = BZS_NODE_OWNER(node, struct bzs_watched, node);
        if (watched->keyspace == keyspace && watched->size == key.size &&
            memcmp(watched->key, key.data, key.size) == 0)
            return true;
    }
    return false;
}

/** Notes the key of a new watch; false: memory ran out. */
static bool add_watched(struct bzs_multi *multi, unsigned keyspace, struct bzs_slice key, uint64_t hash) {
    struct bzs_watched *watched = malloc(sizeof *watched + key.size);
    if (watched == NULL || !bzs_map_add(&multi->watched_map, &watched->node, hash)) {
        free(watched);
        return false;
    }
    watched->keyspace = keyspace;
    watched->size = key.size;
    memcpy(watched->key, key.data, key.size);
    watched->next = multi->watched;
    multi->watched = watched;
    multi->memory_bytes += 2 * (sizeof *watched + key.size); /* the library has as much */
    return true;
}

bool bzs_multi_watch(struct bzs_multi *multi, const struct bzs_multi_key *key) {
    if (is_watched(multi, key->keyspace, key->name, key->hash))
        return true;
    blitzdb_watch **watches =
        bzs_grow(multi->watches, multi->watch_count, &multi->watch_capacity, sizeof(*watches));
    if (watches == NULL)
        return false;
    multi->watches = watches;
    blitzdb_watch **watch = &watches[multi->watch_count];
    if (blitzdb_watch_create(key->db, key->name.data, key->name.size, watch) != BLITZDB_OK)
        return false;
    multi->watch_count++;
    return add_watched(multi, key->keyspace, key->name, key->hash);
}

/** Returns the size of a command's copy, without the arguments that `large_value` holds. */
static size_t size_of_copy(const struct bzs_slice *argv, size_t argc,
                           const struct bzs_large_value *large_value) {
    size_t size = sizeof(struct bzs_queued) + argc * sizeof(struct bzs_slice);
    for (size_t i = 0; i < argc; i++)
        size += bzs_large_value_holds(large_value, argv[i]) ? 0 : argv[i].size;
    return size;
}

/** Copies a command into a block of size_of_copy() bytes. The copy takes over `large_value`. */
static void copy_command(struct bzs_queued *queued, const struct bzs_command *command,
                         const struct bzs_slice *argv, size_t argc, struct bzs_large_value *large_value) {
    *queued = (struct bzs_queued){.command = command, .large_value = large_value, .argc = argc};
    char *to = (char *)&queued->argv[argc];
    for (size_t i = 0; i < argc; i++) {
        queued->argv[i] = argv[i];
        if (bzs_large_value_holds(large_value, argv[i]))
            continue;
        queued->argv[i].data = to;
        if (argv[i].size > 0)
            memcpy(to, argv[i].data, argv[i].size);
        to += argv[i].size;
    }
}

struct bzs_queued *bzs_queued_create(const struct bzs_command *command, const struct bzs_slice *argv,
                                     size_t argc, size_t *size_out) {
    *size_out = size_of_copy(argv, argc, NULL);
    struct bzs_queued *queued = bzs_buffer_alloc(*size_out);
    if (queued != NULL)
        copy_command(queued, command, argv, argc, NULL);
    return queued;
}

/** Makes room for another command in the queue and returns a block for it, or NULL if memory ran out. */
static struct bzs_queued *reserve_command(struct bzs_multi *multi, size_t size) {
    struct bzs_queued **commands =
        bzs_grow(multi->commands, multi->command_count, &multi->command_capacity, sizeof(*commands));
    if (commands == NULL)
        return NULL;
    multi->commands = commands;
    return bzs_arena_alloc_bytes(&multi->arena, size);
}

/** Appends the command from reserve_command(), and counts `size` bytes for it. */
static void append_command(struct bzs_multi *multi, struct bzs_queued *queued, size_t size) {
    const struct bzs_command *command = queued->command;
    multi->commands[multi->command_count++] = queued;
    multi->memory_bytes += size + sizeof(struct bzs_queued *);
    multi->flags |= command->flags;
    multi->may_write |= bzs_command_may_write(command);
    /* Only PFCOUNT has this flag and this trait, and it caches an estimate only if it has one key. */
    multi->may_cache |=
        queued->argc == 2 && (command->flags & BZS_READONLY) != 0 && (command->traits & BZS_PUBLISHES) != 0;
    multi->runs_once |= (command->flags & BZS_NOSCRIPT) != 0 && (command->traits & BZS_RUNS_SCRIPT) == 0;
    multi->traits |= command->traits;
}

bool bzs_multi_add(struct bzs_multi *multi, const struct bzs_command *command, const struct bzs_slice *argv,
                   size_t argc, struct bzs_large_value **large_value) {
    const size_t size = size_of_copy(argv, argc, *large_value);
    struct bzs_queued *queued = reserve_command(multi, size);
    if (queued == NULL)
        return false;
    copy_command(queued, command, argv, argc, *large_value);
    *large_value = NULL;
    append_command(multi, queued, size + bzs_large_value_received(queued->large_value));
    return true;
}

bool bzs_multi_add_borrowed(struct bzs_multi *multi, const struct bzs_command *command,
                            const struct bzs_slice *argv, size_t argc) {
    struct bzs_queued *queued = reserve_command(multi, sizeof(*queued) + argc * sizeof(*argv));
    if (queued == NULL)
        return false;
    *queued = (struct bzs_queued){.command = command, .argc = argc};
    memcpy(queued->argv, argv, argc * sizeof(*argv));
    append_command(multi, queued, size_of_copy(argv, argc, NULL));
    multi->wants_input = true;
    return true;
}

void bzs_multi_take_input(struct bzs_multi *multi, char *input) {
    assert(multi->wants_input);
    multi->commands[multi->command_count - 1]->input = input;
    multi->wants_input = false;
}
