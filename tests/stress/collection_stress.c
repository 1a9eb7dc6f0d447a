/* Threads run random operations of every kind on the same few keys: edits, moves, copies and unions, alone
 * and combined. Meanwhile time passes, fields expire and snapshots are written. Each thread holds a read
 * view, which must not change. The database must have the same contents after it is reopened.
 *
 * Then collections that span several blocks of a snapshot are loaded by several threads.
 *
 * Arguments: rounds (default 12), seed.
 */
#include <inttypes.h>

#include "shared_database.h"
#include "tmpdir.h"

enum { VIEWS = 12, OPERATIONS_PER_VIEW = 16 };

static void operate(struct rng *rng) {
    struct operation operation;
    do /* Strings have their own tests. */
        operation = operation_random(rng, now_ms(NULL));
    while (operation_is_write(&operation) && operation.steps[0].kind < STEP_ADD && rng_below(rng, 8) != 0);
    blitzdb_status status = operation_run(db, &operation);
    if (!operation_is_answer(status) && status != BLITZDB_BUSY)
        check(status, "an operation");
    pass_time();
}

static void operate_beside_view(struct rng *rng) {
    const char key[] = {"hszlxj"[rng_below(rng, OPERATION_ALL_TYPES)], "01"[rng_below(rng, 2)]};
    struct model_entry before = {0}, after = {0};
    blitzdb_value *view;
    blitzdb_status status = blitzdb_value_freeze(db, key, sizeof key, BLITZDB_TYPE_NONE, &view);
    check(status == BLITZDB_WRONG_TYPE ? blitzdb_value_create(db, &view) : status, "freeze");
    check(model_rows_read(&before, blitzdb_value_handle(view)), "read a view");
    for (unsigned i = 0; i < OPERATIONS_PER_VIEW; i++)
        operate(rng);
    check(blitzdb_pump(db, NULL), "pump");
    check(model_rows_read(&after, blitzdb_value_handle(view)), "read it again");
    expect(model_rows_equal(&before, &after, 0), "a read view stays as it was");
    blitzdb_value_destroy(view);
    free(before.rows);
    free(after.rows);
}

static void *work(void *rng) {
    for (unsigned i = 0; i < VIEWS; i++)
        operate_beside_view(rng);
    return NULL;
}

/** Leaves gaps among the pages, so that the next pumps compact them while the writers run. */
static void leave_gaps(void) {
    enum { LISTS = 8000 };
    static const char element[1000];
    for (uint32_t key = 0; key < LISTS; key++)
        check(blitzdb_list_push(db, &key, sizeof key, BLITZDB_LIST_TAIL, element, sizeof element), "push");
    for (uint32_t key = 0; key < LISTS; key++)
        if (key % 8 != 0)
            check(blitzdb_del(db, &key, sizeof key), "del");
}

/** A block has 1 MiB. The list spans at least three blocks, and each other collection spans two. */
static void store_huge(void) {
    for (uint32_t type = BLITZDB_TYPE_HASH; type <= BLITZDB_TYPE_JSON; type++) {
        struct operation store =
            operation_elements(STEP_STORE, type, 3000, type == BLITZDB_TYPE_LIST ? 900 : 350);
        check(operation_run(db, &store), "store");
    }
    check(blitzdb_snapshot(db, NULL), "snapshot");
}

static uint32_t flags_of(uint64_t round) {
    return round % 4 == 3 ? BLITZDB_OPEN_NO_LOG : 0;
}

int main(int argc, char **argv) {
    uint64_t rounds = argc > 1 ? strtoull(argv[1], NULL, 10) : 12;
    struct rng seeds = {rng_seed(argc > 2 ? argv[2] : NULL)};
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX];
    printf("seed %" PRIu64 "\n", seeds.state);
    tmpdir_create(&dir);
    tmpdir_join(&dir, "db", path, sizeof path);
    open_database(path, flags_of(0));
    for (uint64_t round = 0; round < rounds; round++) {
        if (round % 12 == 3)
            leave_gaps();
        run_writers(&seeds, work);
        if (flags_of(round) == BLITZDB_OPEN_NO_LOG)
            check(blitzdb_snapshot(db, NULL), "snapshot");
        reopen_and_compare(path, flags_of(round + 1));
    }
    store_huge();
    reopen_and_compare(path, 0);
    check(blitzdb_close(db), "close");
    tmpdir_remove(&dir);
    return 0;
}
