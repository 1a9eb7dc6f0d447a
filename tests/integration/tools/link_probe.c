/* Opens a replication link to every master behind an address, for replica_link.py. It takes the connection
 * options of blitzdb-cli. The input line "read" prints all events up to the masters' current offsets, and any
 * other line reads nothing. Each answer ends with a line about the first link.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "replica/link.h"

enum { LINKS_MAX = 8, WAIT_MS = 10 };

static void print_rdb(struct bzx_link *link, struct bzx_failure *failure) {
    struct bzx_tally tally = {0};
    struct bzx_entry entry;
    struct bzx_source *source = bzx_link_rdb(link, (struct bzx_choice){-1, NULL}, &tally);
    printf("sync\n");
    while (source->next(source, &entry, failure) == BZX_STEP_ENTRY)
        printf("key %u %.*s %zu %" PRId64 "\n", entry.keyspace, (int)entry.key_size, (const char *)entry.key,
               bzx_entry_measure(&entry).bytes, bzx_entry_measure(&entry).gone_at_ms);
    if (bzx_link_rdb_was_cut(link)) {
        printf("cut\n");
        *failure = (struct bzx_failure){BZX_EXIT_OK, ""};
    }
}

static void catch_up(struct bzx_link *link, struct bzx_failure *failure) {
    struct bzx_link_command command;
    while (failure->exit == BZX_EXIT_OK) {
        uint64_t goal = 0;
        enum bzx_link_event event = bzx_link_next(link, WAIT_MS, &command, failure);
        if (event == BZX_LINK_FULL_SYNC)
            print_rdb(link, failure);
        if (event == BZX_LINK_COMMAND && !command.is_control) {
            struct bzs_slice key = command.argv[command.argc > 1];
            printf("command %u %.*s %zu\n", command.keyspace, (int)key.size, key.data,
                   command.argv[command.argc - 1].size);
        }
        uint64_t offset = bzx_link_position(link).offset;
        bzx_link_acknowledge(link, offset);
        if (event == BZX_LINK_IDLE && bzx_link_master_offset(link, &goal, NULL) && offset == goal &&
            bzx_link_status(link).is_connected)
            return;
    }
}

static void serve(struct bzx_link *links[], size_t count, struct bzx_failure *failure) {
    char line[32];
    while (fgets(line, sizeof line, stdin) != NULL) {
        for (size_t i = 0; i < count && strcmp(line, "read\n") == 0; i++)
            catch_up(links[i], failure);
        if (failure->exit != BZX_EXIT_OK)
            return;
        struct bzx_link_status status = bzx_link_status(links[0]);
        printf("status %" PRIu64 " %" PRIu64 " %" PRIu64 " %s %s\n", status.full_syncs, status.partial_syncs,
               status.received_offset, status.master, bzx_link_position(links[0]).id);
        (void)fflush(stdout);
    }
}

int main(int argc, char **argv) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzt_endpoint endpoint;
    struct bzx_link *links[LINKS_MAX] = {NULL};
    if (!bzt_endpoint_init(&endpoint))
        return 1;
    for (struct bzt_arguments arguments = {argc, argv, 1}; arguments.index < argc; arguments.index++)
        if (bzt_endpoint_option(&endpoint, &arguments, NULL) != BZT_OPTION_TAKEN)
            return 2;
    struct bzx_topology *topology = bzx_topology_discover(&endpoint, NULL, &failure);
    size_t count = 0;
    for (; failure.exit == BZX_EXIT_OK && count < bzx_topology_count(topology) && count < LINKS_MAX; count++)
        links[count] = bzx_link_open(topology, count, NULL, &failure);
    if (failure.exit == BZX_EXIT_OK)
        serve(links, count, &failure);
    printf("failed %s\n", failure.text);
    for (size_t i = 0; i < count; i++)
        bzx_link_close(links[i]);
    bzx_topology_destroy(topology);
    bzt_endpoint_deinit(&endpoint);
    return 0;
}
