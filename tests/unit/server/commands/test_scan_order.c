/* Tests the ordered SCAN while allocations fail. */
#include "refuse_allocations.h"
#include "session_fixture.h"

TestSuite(scan_order, .init = open_worker, .fini = close_worker);

/**
 * Returns true if a scan of one key per step ends and finds both keys. Its first step gets only this many
 * allocations.
 */
static bool walk_is_complete(struct talk *talk, int allocations) {
    char cursor[24] = "0", command[80];
    bool has_first = false, has_second = false;
    allocations_left = allocations;
    for (unsigned step = 0; step < 10; step++) {
        snprintf(command, sizeof(command), "SCAN %s MATCH k* COUNT 1", cursor);
        const char *answer = ask(talk, command);
        allocations_left = -1;
        has_first |= strstr(answer, "k1") != NULL;
        has_second |= strstr(answer, "k2") != NULL;
        if (sscanf(answer, "*2 $%*s %23s", cursor) == 1 && strcmp(cursor, "0") == 0)
            return has_first && has_second;
    }
    return false;
}

Test(scan_order, a_walk_misses_nothing_whichever_allocation_fails) {
    struct talk talk;
    begin_talk(&talk);
    cr_assert_eq(blitzdb_order_set(server->db, BLITZDB_ORDER_ON), BLITZDB_OK);
    cr_assert_str_eq(ask(&talk, "MSET k1 a k2 b"), "+OK\r\n");

    for (int allocations = 6; allocations >= 0; allocations--)
        cr_assert(walk_is_complete(&talk, allocations), "with %d allocations", allocations);
    end_talk(&talk);
}
