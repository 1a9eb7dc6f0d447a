/* Maintenance scans the keys only when that is likely to free memory that writers would not reuse. */
#include <semaphore.h>

#include "write/core.h" /* before the fixture, whose `db` its parameters would shadow */

#include "db_fixture.h"

TestSuite(defrag_schedule, .init = fixture_open, .fini = fixture_close, .timeout = 300);

enum { SMALL = 200, LARGE = 5000, DATA_BYTES = 16 << 20 };

/** The number of blocks that defragmentation has looked at, and of large values among them. */
static unsigned examined, examined_large;

bool real_should_move(struct bzd_arena *arena, bzd_ref ref,
                      size_t size) __asm__("__real_bzd_arena_should_move");
bool counted_should_move(struct bzd_arena *arena, bzd_ref ref,
                         size_t size) __asm__("__wrap_bzd_arena_should_move");

bool counted_should_move(struct bzd_arena *arena, bzd_ref ref, size_t size) {
    examined++;
    examined_large += size >= LARGE;
    return real_should_move(arena, ref, size);
}

/** Runs maintenance until it has paused this often, and returns the number of blocks that it has looked at.
 */
static unsigned maintain(unsigned pauses, bool with_writes) {
    examined = examined_large = 0;
    for (unsigned i = 0; i < pauses; i++) {
        if (with_writes)
            cr_assert_eq(set_text(db, "busy", "value"), BLITZDB_OK);
        for (uint32_t next_ms = 0; next_ms == 0;)
            cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);
    }
    return examined;
}

static void set_key(size_t key, size_t size) {
    static const char value[LARGE];
    if (blitzdb_set(db, &key, sizeof key, value, size) != BLITZDB_OK)
        cr_assert_fail("a write has failed");
}

/** Fills the database with values of one size, and then deletes every nth key. */
static void make_holes(size_t size, size_t nth) {
    for (size_t key = 0; key < DATA_BYTES / size; key++)
        set_key(key, size);
    (void)maintain(30, false);
    for (size_t key = 0; key < DATA_BYTES / size; key += nth)
        if (blitzdb_del(db, &key, sizeof key) != BLITZDB_OK)
            cr_assert_fail("a deletion has failed");
}

static void expect_a_limited_wait(size_t size) {
    make_holes(size, 8);
    cr_assert_eq(maintain(100, true), 0);
    cr_assert_gt(maintain(1, true), 0);
}

Test(defrag_schedule, few_holes_between_entries_wait_during_writes) {
    expect_a_limited_wait(SMALL);
}

Test(defrag_schedule, few_holes_between_large_values_wait_during_writes) {
    expect_a_limited_wait(LARGE);
}

Test(defrag_schedule, nothing_waits_after_the_writes) {
    make_holes(SMALL, 8);
    cr_assert_gt(maintain(2, false), 0);
}

Test(defrag_schedule, many_holes_do_not_wait) {
    make_holes(SMALL, 3);
    cr_assert_gt(maintain(1, true), 0);
}

Test(defrag_schedule, writes_do_not_interrupt_the_work) {
    blitzdb_stats_info during = BLITZDB_STATS_INFO_INIT, after = BLITZDB_STATS_INFO_INIT;
    make_holes(SMALL, 3);
    for (unsigned pauses = 0; pauses < 8; pauses++) { /* Sampling all shards takes this long. */
        (void)maintain(1, true);
        cr_assert_eq(set_text(db, "busy", "value"), BLITZDB_OK);
        cr_assert_eq(bzd_defrag_schedule_effort(&db->core->defrag_schedule, &db->core->store),
                     BZD_DEFRAG_FULL);
    }
    (void)maintain(82, true);
    cr_assert_eq(blitzdb_stats(db, &during), BLITZDB_OK);
    (void)maintain(200, false);
    cr_assert_eq(blitzdb_stats(db, &after), BLITZDB_OK);
    cr_assert_lt(during.arena_bytes, after.arena_bytes + DATA_BYTES / 32);
}

/* Few values of many sizes leave partly filled runs, which no move can improve. */
Test(defrag_schedule, an_idle_database_is_hardly_sampled) {
    for (size_t key = 0; key < 5000; key++)
        set_key(key, key % 400);
    const unsigned at_first = maintain(30, false);
    (void)maintain(30, false);
    cr_assert_lt(maintain(30, false), at_first / 8);
}

Test(defrag_schedule, whole_free_runs_need_no_pass) {
    enum { KEYS = DATA_BYTES / LARGE / 4 };
    for (size_t key = 0; key < KEYS; key++)
        set_key(key, LARGE);
    (void)maintain(30, false);
    for (size_t key = KEYS / 2; key < KEYS; key++)
        cr_assert_eq(blitzdb_del(db, &key, sizeof key), BLITZDB_OK);
    (void)maintain(2, false);
    cr_assert_eq(examined_large, 0);
}

static _Atomic unsigned rounds;
static sem_t swept;

bool real_sweep(struct bzd_core *core) __asm__("__real_bzd_sweep_round");
bool counted_sweep(struct bzd_core *core) __asm__("__wrap_bzd_sweep_round");
bool real_evict(struct bzd_core *core) __asm__("__real_bzd_evict_round");
bool counted_evict(struct bzd_core *core) __asm__("__wrap_bzd_evict_round");

bool counted_sweep(struct bzd_core *core) {
    if (core->has_thread)
        sem_post(&swept);
    return real_sweep(core);
}

/** Every round of maintenance makes this call. */
bool counted_evict(struct bzd_core *core) {
    rounds++;
    return real_evict(core);
}

Test(defrag_schedule, short_pauses_of_the_thread_add_no_sweeps) {
    blitzdb_options options = fixture_options();
    options.background = BLITZDB_BACKGROUND_THREAD;
    options.sync_interval_ms = 2;
    cr_assert_eq(sem_init(&swept, 0, 0), 0);
    fixture_reopen(&options);
    for (unsigned sweeps = 0; sweeps < 5;)
        sweeps += sem_wait(&swept) == 0;
    cr_assert_geq(rounds, 100);
}
