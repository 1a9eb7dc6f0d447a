/**
 * @file
 * @brief A program that CMake runs to check who owns the entries that are passed to libraft.
 *
 * The member expects the rules of version 0.22.1. libraft hands an accepted entry back in its update, without
 * copying or freeing it, and frees the batch of a received entry that it already has. Later sources carry the
 * same version number but follow other rules, under which a member leaks memory with every entry.
 */
#include <raft.h>
#include <stdlib.h>

static long live_blocks;

static void *count_malloc(void *data, size_t size) {
    (void)data;
    live_blocks++;
    return malloc(size);
}

static void *count_calloc(void *data, size_t count, size_t size) {
    (void)data;
    live_blocks++;
    return calloc(count, size);
}

static void *count_realloc(void *data, void *memory, size_t size) {
    (void)data;
    live_blocks += memory == NULL;
    return realloc(memory, size);
}

static void count_free(void *data, void *memory) {
    (void)data;
    live_blocks -= memory != NULL;
    free(memory);
}

/** Starts a server whose log holds one configuration, in which the server 1 is the only voter. */
static bool start(struct raft *raft, raft_id id) {
    char voter[] = "1", other[] = "2";
    struct raft_server servers[] = {{1, voter, RAFT_VOTER}, {2, other, RAFT_STANDBY}};
    struct raft_entry entry = {.term = 1, .type = RAFT_CHANGE};
    struct raft_event event = {.type = RAFT_START, .start = {1, 0, NULL, 1, &entry, 1}};
    struct raft_update update;
    if (raft_init(raft, NULL, NULL, id, id == 1 ? voter : other) != 0 ||
        raft_configuration_encode(&(struct raft_configuration){servers, 2}, &entry.buf) != 0)
        return false;
    entry.batch = entry.buf.base;
    bool has_started = raft_step(raft, &event, &update) == 0;
    if (has_started)
        raft_free(entry.batch);
    return has_started;
}

/**
 * Passes an event with one entry to libraft. Returns true if libraft hands the entry back unchanged when
 * `is_new` is set, and does not accept the entry otherwise.
 */
static bool offer(struct raft *raft, struct raft_event *event, struct raft_entry *entry, bool is_new) {
    struct raft_update update;
    void *batch = raft_malloc(8);
    *entry = (struct raft_entry){.term = 1, .type = RAFT_COMMAND, .buf = {batch, 8}, .batch = batch};
    if (raft_step(raft, event, &update) != 0 || ((update.flags & (RAFT_UPDATE_ENTRIES)) != 0) != is_new)
        return false;
    if (!is_new)
        return true;
    if (update.entries.batch != entry || entry->batch != batch)
        return false;
    raft_free(batch);
    return true;
}

int main(void) {
    static struct raft_heap heap = {
        .malloc = count_malloc, .free = count_free, .calloc = count_calloc, .realloc = count_realloc};
    static struct raft leader, follower;
    struct raft_entry entry;
    struct raft_message append = {.type = RAFT_APPEND_ENTRIES,
                                  .server_id = 1,
                                  .server_address = "1",
                                  .append_entries = {0, 1, 1, 1, 1, &entry, 1}};
    struct raft_event submit = {.type = RAFT_SUBMIT, .submit = {&entry, 1}};
    struct raft_event receive = {.type = RAFT_RECEIVE, .receive = {&append}};
    raft_heap_set(&heap);
    if (!start(&leader, 1) || !start(&follower, 2) || !offer(&leader, &submit, &entry, true) ||
        !offer(&follower, &receive, &entry, true) || !offer(&follower, &receive, &entry, false))
        return EXIT_FAILURE;
    raft_close(&leader, NULL);
    raft_close(&follower, NULL);
    return live_blocks == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
