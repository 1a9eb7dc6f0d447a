/* Tests the limits and the expiry of cursors, and failed allocations. */
#include <criterion/criterion.h>

#include "cursors/cursors.h"
#include "refuse_allocations.h"

static struct bzs_cursors cursors;
static bool is_full;

static void begin(void) {
    bzs_cursors_init(&cursors);
}

static void end(void) {
    bzs_cursors_deinit(&cursors);
}

TestSuite(cursors, .init = begin, .fini = end);

/** Adds a cursor that is idle from 1000 to 1050 ms. Returns its id, or 0 if it was refused. */
static uint64_t add(uint64_t owner, size_t size) {
    const struct bzs_cursor condition = {
        .owner = owner, .rows_left = 1, .idle_ms = 50, .rest = {"rows", size}};
    struct bzs_cursor *cursor = bzs_cursors_add(&cursors, &condition, &is_full);
    if (cursor == NULL)
        return 0;
    uint64_t id = cursor->id;
    bzs_cursors_release(&cursors, cursor, 1000);
    return id;
}

/* A cursor is idle only while it is not acquired. */
Test(cursors, idle_time) {
    uint64_t id = add(7, 4);

    bzs_cursors_expire(&cursors, 1050);
    struct bzs_cursor *cursor = bzs_cursors_acquire(&cursors, id, 7);
    cr_assert_not_null(cursor);
    cr_assert_null(bzs_cursors_acquire(&cursors, id, 7));
    bzs_cursors_expire(&cursors, 2000);
    bzs_cursors_release(&cursors, cursor, 2000);
    bzs_cursors_expire(&cursors, 2050);
    cr_assert_not(bzs_link_is_alone(&cursors.all));
    bzs_cursors_expire(&cursors, 2051);

    cr_assert_null(bzs_cursors_acquire(&cursors, id, 7));
}

/* The number of cursors is limited across all owners. */
Test(cursors, number) {
    for (uint64_t owner = 0; owner < BZS_CURSORS_MAX; owner++)
        cr_assert_neq(add(owner, 4), 0);

    cr_assert(add(0, 4) == 0 && is_full);
}

/* The memory limit covers all cursors, and is reported differently from a failed allocation. */
Test(cursors, memory) {
    cr_assert_neq(add(1, 4), 0);

    allocations_left = 0;
    bool is_too_large = add(2, BZS_CURSORS_BYTES_MAX - 3) == 0 && is_full;
    bool lacks_memory = add(2, BZS_CURSORS_BYTES_MAX - 4) == 0 && !is_full;
    allocations_left = -1;

    cr_assert(is_too_large);
    cr_assert(lacks_memory);
}
