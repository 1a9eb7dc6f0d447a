/* Point-in-time recovery: what is kept, what is listed and what is restored, also after faults and crashes.
 */
#include "db_fixture.h"
#include "raw_file.h"

TestSuite(history, .init = fixture_open, .fini = fixture_close);

enum { STEPS_MAX = 64, EVENTS_MAX = 16, HOUR_S = 3600, SEGMENT_BYTES = 4096, VALUE_BYTES = 1000 };

/** The point after each step. Step n leaves the keys k1 to kn, and sets "a" and "b" to n in one batch. */
static blitzdb_history_point steps[STEPS_MAX];
static unsigned step_count;
static blitzdb_history_event events[EVENTS_MAX];
static unsigned event_count;
static blitzdb_history_point first, last;
static blitzdb_error error;

static void reopen_with_small_segments(void) {
    blitzdb_options options = fixture_options();
    options.log_segment_bytes = SEGMENT_BYTES;
    options.sync_interval_ms = 60000;
    fixture_reopen(&options);
}

static void keep(uint64_t seconds, uint64_t bytes) {
    reopen_with_small_segments();
    cr_assert_eq(blitzdb_set_history(db, seconds, bytes), BLITZDB_OK);
}

static void pass_ms(uint64_t elapsed_ms) {
    mem_env_advance_ms(disk, elapsed_ms);
    cr_assert_eq(blitzdb_write_out(db), BLITZDB_OK);
    cr_assert_eq(blitzdb_pump(db, NULL), BLITZDB_OK);
}

static void take_steps(unsigned count) {
    while (count-- > 0) {
        char text[16];
        blitzdb_batch *batch;
        size_t size = (size_t)snprintf(text, sizeof text, "k%u", ++step_count);
        cr_assert_eq(blitzdb_batch_create(db, &batch), BLITZDB_OK);
        cr_assert_eq(blitzdb_batch_set(batch, "a", 1, text + 1, size - 1, NULL), BLITZDB_OK);
        cr_assert_eq(blitzdb_batch_set(batch, text, size, (char[VALUE_BYTES]){0}, VALUE_BYTES, NULL),
                     BLITZDB_OK);
        cr_assert_eq(blitzdb_batch_set(batch, "b", 1, text + 1, size - 1, NULL), BLITZDB_OK);
        cr_assert_eq(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_ALWAYS, NULL), BLITZDB_OK);
        blitzdb_batch_destroy(batch);
        pass_ms(1000);
        steps[step_count] = (blitzdb_history_point){mem_env_now_ms(disk), blitzdb_log_position(db)};
    }
}

/** Takes six steps and then a snapshot, as often as asked. */
static void make_generations(unsigned count) {
    while (count-- > 0) {
        take_steps(6);
        cr_assert_eq(blitzdb_snapshot(db, NULL), BLITZDB_OK);
    }
}

static void note_event(void *user, const blitzdb_history_event *event) {
    (void)user;
    cr_assert_lt(event_count, EVENTS_MAX);
    events[event_count++] = *event;
}

static blitzdb_history_options options_on(struct mem_env *env) {
    return (blitzdb_history_options){.struct_size = sizeof(blitzdb_history_options),
                                     .env = mem_env_table(env),
                                     .error = &error,
                                     .event = note_event,
                                     .deletions_min = 5};
}

static blitzdb_status list_on(struct mem_env *env) {
    const blitzdb_history_options options = options_on(env);
    event_count = 0;
    return blitzdb_history_list("db", &options, &first, &last);
}

/** Returns the step whose data a directory holds. */
static int step_in(struct mem_env *env, const char *dir) {
    blitzdb_options options = fixture_options();
    blitzdb *restored = NULL;
    options.env = mem_env_table(env);
    options.flags = BLITZDB_OPEN_MUST_EXIST;
    cr_assert_eq(blitzdb_open(dir, &options, &restored), BLITZDB_OK);
    int step = atoi(get_text(restored, "a"));
    cr_assert_eq(atoi(get_text(restored, "b")), step);
    cr_assert_eq(count_keys(restored), step > 0 ? (uint64_t)step + 2 : 0);
    cr_assert_eq(blitzdb_close(restored), BLITZDB_OK);
    return step;
}

/** Restores a point on a copy of a disk. Returns the step that the result holds, or the negative status. */
static int restore_on(struct mem_env *env, int64_t time_ms, uint64_t position) {
    struct mem_env *copy = mem_env_kill(env);
    const blitzdb_history_options options = options_on(copy);
    blitzdb_status status =
        blitzdb_history_restore("db", "out", &options, &(blitzdb_history_point){time_ms, position});
    int result = status == BLITZDB_OK ? step_in(copy, "out") : status;
    cr_assert_eq(mem_env_live_memory(copy), 0);
    mem_env_destroy(copy);
    return result;
}

static int restore_step(unsigned step) {
    return restore_on(disk, 0, steps[step].position);
}

static uint64_t kept_bytes(void) {
    int64_t since_ms;
    uint64_t bytes;
    cr_assert_eq(blitzdb_history_stats(db, &since_ms, &bytes), BLITZDB_OK);
    return bytes;
}

static void remove_file(const char *path) {
    const blitzdb_env *env = mem_env_table(disk);
    cr_assert_eq(env->remove(env->user, path), 0, "%s", path);
}

static void damage(const char *path, size_t offset) {
    struct raw_file file;
    raw_file_read(mem_env_table(disk), path, &file);
    cr_assert_lt(offset, file.size);
    file.bytes[offset] ^= 1;
    raw_file_write(mem_env_table(disk), path, file.bytes, file.size);
}

/* Every step comes back by position and by time, across snapshots and restarts. No batch is split. */
Test(history, restores_every_step) {
    keep(HOUR_S, 0);
    make_generations(2);
    reopen_with_small_segments(); /* The directory remembers the limits. */
    make_generations(1);
    take_steps(2);

    for (unsigned step = 1; step <= step_count; step++) {
        cr_assert_eq(restore_step(step), (int)step, "%u: %s", step, error.text);
        cr_assert_eq(restore_on(disk, 0, steps[step].position - 1), (int)step - 1);
        cr_assert_eq(restore_on(disk, steps[step].time_ms, 0), (int)step);
        cr_assert_eq(restore_on(disk, steps[step].time_ms - 1, 0), (int)step - 1);
    }
    cr_assert_eq(restore_on(disk, MEM_ENV_START_MS - 1, 0), BLITZDB_NOT_FOUND);
    cr_assert_eq(restore_on(disk, mem_env_now_ms(disk) + 1, 0), BLITZDB_NOT_FOUND);
    cr_assert_eq(restore_on(disk, 0, steps[step_count].position + 1), BLITZDB_NOT_FOUND);
}

/* Without limits, the current snapshot and the log after it can still be restored. */
Test(history, works_without_retention) {
    make_generations(1);
    take_steps(3);

    cr_assert_eq(list_on(disk), BLITZDB_OK);
    cr_assert_eq(first.position, steps[6].position);
    cr_assert_eq(last.position, steps[9].position);
    cr_assert_eq(restore_step(8), 8);
    cr_assert_eq(restore_step(5), BLITZDB_NOT_FOUND);
    cr_assert_eq(restore_on(disk, steps[8].time_ms, 0), BLITZDB_NOT_FOUND);
    cr_assert_eq(kept_bytes(), 0);
}

static void write_during_snapshot(void *user, enum mem_env_call call, const char *path) {
    if (call == MEM_CALL_CREATE && strstr(path, "snapshot-") != NULL) {
        mem_env_before_change(user, NULL, NULL);
        take_steps(2);
    }
}

/* A snapshot may hold writes from the time in which it was taken, so it is used only from its end on. */
Test(history, knows_that_snapshots_are_fuzzy) {
    keep(HOUR_S, 0);
    take_steps(2);
    mem_env_before_change(disk, write_during_snapshot, disk);
    cr_assert_eq(blitzdb_snapshot(db, NULL), BLITZDB_OK);

    cr_assert_eq(step_count, 4);
    cr_assert_eq(restore_step(3), 3);
    cr_assert_eq(blitzdb_set_history(db, 0, 0), BLITZDB_OK);
    cr_assert_eq(restore_step(3), BLITZDB_NOT_FOUND);
    cr_assert_eq(restore_step(4), 4);
}

/* Each event has the position just before it, and the keyspace numbers that users saw. */
Test(history, lists_events) {
    blitzdb *second;
    keep(HOUR_S, 0);
    make_generations(1);
    cr_assert_eq(blitzdb_keyspace(db, 2, &second), BLITZDB_OK);
    cr_assert_eq(blitzdb_swap_keyspaces(db, 0, 2), BLITZDB_OK);
    pass_ms(5000);
    cr_assert_eq(del_text(second, "a"), BLITZDB_OK); /* One deletion is no event. */
    pass_ms(5000);
    for (char key[] = "k1"; key[1] <= '6'; key[1]++)
        cr_assert_eq(del_text(second, key), BLITZDB_OK);
    pass_ms(5000);
    cr_assert_eq(blitzdb_flush_keyspace(second), BLITZDB_OK);
    cr_assert_eq(set_text(db, "x", "y"), BLITZDB_OK);
    cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);
    pass_ms(5000);

    cr_assert_eq(list_on(disk), BLITZDB_OK);

    cr_assert_eq(event_count, 4);
    cr_assert(events[0].kind == BLITZDB_HISTORY_SWAP && events[0].keyspace == 0 &&
              events[0].other_keyspace == 2);
    cr_assert_eq(events[0].time_ms, steps[6].time_ms + 5000);
    cr_assert_eq(restore_on(disk, 0, events[0].position), 6);
    cr_assert(events[1].kind == BLITZDB_HISTORY_KEYS && events[1].count == 6 && events[1].keyspace == 2);
    cr_assert(events[1].key_size == 2 && memcmp(events[1].key, "k1", 2) == 0);
    cr_assert(events[2].kind == BLITZDB_HISTORY_FLUSH && events[2].keyspace == 2);
    cr_assert_eq(events[3].kind, BLITZDB_HISTORY_FLUSH_ALL);
}

/* A list move that is logged by reference does not make the deletions of its change look like renames. */
Test(history, counts_deletions_after_a_list_move) {
    static const char element[1000];
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    blitzdb *inside;
    keep(HOUR_S, 0);
    make_generations(1);
    cr_assert_eq(blitzdb_list_push(db, "l", 1, BLITZDB_LIST_HEAD, element, sizeof element), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_begin_optimistic(db, &options, &section), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_add_keys(section, NULL, 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(section, 0, &inside), BLITZDB_OK);
    cr_assert_eq(blitzdb_list_move(inside, "l", 1, 0, "l", 1, 1, NULL, NULL, NULL), BLITZDB_OK);
    for (char key[] = "k1"; key[1] <= '6'; key[1]++)
        cr_assert_eq(del_text(inside, key), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT), BLITZDB_OK);
    pass_ms(5000);

    cr_assert_eq(list_on(disk), BLITZDB_OK);

    cr_assert(event_count == 1 && events[0].kind == BLITZDB_HISTORY_KEYS && events[0].count == 6);
}

/* Files go as time passes on an idle database, but only when a later snapshot covers the whole period. */
Test(history, prunes_by_age) {
    int64_t since_ms;
    uint64_t bytes;
    keep(100, 0);
    make_generations(3);

    pass_ms(100000 - 12000 - 1);
    cr_assert_eq(restore_step(1), 1);
    pass_ms(1);
    cr_assert_eq(restore_step(5), BLITZDB_NOT_FOUND);
    cr_assert_eq(restore_step(6), 6);
    cr_assert_eq(blitzdb_history_stats(db, &since_ms, &bytes), BLITZDB_OK);
    cr_assert_eq(since_ms, steps[6].time_ms);
    pass_ms(12000);
    cr_assert_eq(kept_bytes(), 0);
    cr_assert_not(raw_file_exists(mem_env_table(disk), "db/snapshot-0000000000000002"));
    cr_assert_not(raw_file_exists(mem_env_table(disk), "db/log-0000000000000000"));
    cr_assert_eq(restore_step(18), 18);
}

Test(history, refuses_a_time_that_a_clock_step_has_made_ambiguous) {
    keep(HOUR_S, 0);
    take_steps(2);
    mem_env_set_now_ms(disk, steps[2].time_ms + 60000);
    take_steps(1);
    mem_env_set_now_ms(disk, steps[2].time_ms + 1000);
    take_steps(2);
    cr_assert_eq(restore_on(disk, steps[2].time_ms, 0), 2);
    mem_env_set_now_ms(disk, steps[3].time_ms + 1000);
    cr_assert_eq(restore_on(disk, steps[4].time_ms, 0), BLITZDB_NOT_FOUND);
    cr_assert_not_null(strstr(error.text, "the clock was set back"), "%s", error.text);
    cr_assert_eq(restore_on(disk, steps[3].time_ms, 0), BLITZDB_NOT_FOUND);
    cr_assert_eq(restore_step(4), 4);
    take_steps(1);
    cr_assert_eq(restore_on(disk, steps[6].time_ms, 0), 6);
}

Test(history, outlives_a_snapshot_that_is_taken_while_the_clock_is_behind) {
    keep(HOUR_S, 0);
    make_generations(1);
    mem_env_set_now_ms(disk, steps[6].time_ms - 2 * HOUR_S * INT64_C(1000));
    make_generations(1);
    mem_env_set_now_ms(disk, steps[6].time_ms + 1000);
    make_generations(1);
    cr_assert_eq(restore_step(1), 1);
}

Test(history, prunes_by_size) {
    keep(0, 1 << 20);
    make_generations(3);
    const uint64_t all = kept_bytes();

    cr_assert_eq(blitzdb_set_history(db, 0, all), BLITZDB_OK);
    cr_assert_eq(restore_step(1), 1);
    cr_assert_eq(blitzdb_set_history(db, HOUR_S, all - 1), BLITZDB_OK);
    cr_assert_lt(kept_bytes(), all);
    cr_assert_eq(restore_step(5), BLITZDB_NOT_FOUND);
    cr_assert_eq(restore_step(6), 6);
}

/* On a full disk, the oldest history gives way to a write and to a snapshot. */
Test(history, gives_way_on_a_full_disk) {
    const struct mem_env_fault full = {.call = MEM_CALL_WRITE, .nth = 1, .error = ENOSPC};
    keep(HOUR_S, 0);
    make_generations(3);

    mem_env_fail(disk, &full);
    take_steps(1);
    cr_assert_eq(restore_step(5), BLITZDB_NOT_FOUND);
    cr_assert_eq(restore_step(6), 6);
    mem_env_fail(disk, &full);
    cr_assert_eq(blitzdb_snapshot(db, NULL), BLITZDB_OK);
    cr_assert_eq(restore_step(11), BLITZDB_NOT_FOUND);
    cr_assert_eq(restore_step(12), 12);
}

/* An older snapshot replaces a damaged one. Damage to the log makes a gap up to the next snapshot. */
Test(history, survives_damage) {
    keep(HOUR_S, 0);
    make_generations(3);
    take_steps(2);

    damage("db/snapshot-0000000000000002", 90);
    cr_assert_eq(restore_step(14), 14);
    damage("db/log-0000000000000000", 64 + steps[1].position + 40);
    damage("db/times-0000000000000001", 21);
    cr_assert_eq(list_on(disk), BLITZDB_OK);
    cr_assert(event_count == 1 && events[0].kind == BLITZDB_HISTORY_GAP);
    cr_assert(events[0].position == steps[1].position && events[0].count == steps[6].position);
    cr_assert_eq(restore_step(1), 1);
    cr_assert_eq(restore_step(2), BLITZDB_CORRUPT);
    cr_assert_eq(restore_on(disk, steps[9].time_ms, 0), 9);
    remove_file("db/log-0000000000000000");
    cr_assert_eq(restore_step(1), BLITZDB_CORRUPT);
    cr_assert_eq(list_on(disk), BLITZDB_OK);
    cr_assert_eq(last.position, steps[20].position);
}

/* A mark may cover writes that a crash loses. Their time must not bring back the writes that replace them. */
Test(history, forgets_marks_of_lost_writes) {
    keep(HOUR_S, 0);
    take_steps(1);
    cr_assert_eq(blitzdb_set(db, "lost", 4, (char[200]){0}, 200), BLITZDB_OK);
    mem_env_advance_ms(disk, 100);
    cr_assert_eq(blitzdb_pump(db, NULL), BLITZDB_OK);
    const int64_t crash_ms = mem_env_now_ms(disk);
    struct mem_env *killed = mem_env_kill(disk);
    fixture_close();
    disk = killed;
    mem_env_advance_ms(disk, 1000);
    blitzdb_options options = fixture_options();
    db = fixture_open_with(&options);
    take_steps(6);

    cr_assert_eq(restore_on(disk, crash_ms, 0), 1);
}

Test(history, needs_a_wal) {
    blitzdb_options options = fixture_options();
    keep(HOUR_S, 0);
    make_generations(2);
    options.flags = BLITZDB_OPEN_NO_LOG;
    fixture_reopen(&options);

    cr_assert_eq(blitzdb_set_history(db, 1, 0), BLITZDB_UNSUPPORTED);
    cr_assert_not(raw_file_exists(mem_env_table(disk), "db/HISTORY"));
    cr_assert_eq(restore_step(11), BLITZDB_NOT_FOUND);
    cr_assert_eq(restore_step(12), 12);
}

static int stop_while_writing(void *calls, const blitzdb_progress *progress) {
    return progress->phase == BLITZDB_PHASE_WRITE && ++*(int *)calls > 0;
}

Test(history, refuses_bad_requests) {
    blitzdb_history_options options = options_on(disk);
    int calls = 0;
    take_steps(1);

    cr_assert_eq(blitzdb_history_restore("db", "db", &options, &steps[0]), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_history_restore("none", "out", &options, &steps[0]), BLITZDB_NOT_FOUND);
    cr_assert_eq(blitzdb_history_restore("db", NULL, &options, &steps[0]), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_history_list("db", &options, NULL, &last), BLITZDB_INVALID);
    options.progress = stop_while_writing;
    options.user = &calls;
    cr_assert_eq(blitzdb_history_restore("db", "out", &options, &steps[0]), BLITZDB_CANCELED);
    cr_assert_not(raw_file_exists(mem_env_table(disk), "out/MANIFEST"));
}

/* Whichever call fails, a restore gives the right data or no database, and nothing leaks. */
Test(history, reads_with_faults) {
    static const struct mem_env_fault faults[] = {{.call = MEM_CALL_ANY_FILE, .error = EIO},
                                                  {.call = MEM_CALL_ANY_MEMORY, .error = ENOMEM}};
    keep(HOUR_S, 0);
    make_generations(2);
    for (size_t kind = 0; kind < 2; kind++) {
        struct mem_env_fault fault = faults[kind];
        for (bool was_hit = true; was_hit;) {
            struct mem_env *copy = mem_env_kill(disk);
            const blitzdb_history_options options = options_on(copy);
            blitzdb_history_point point = steps[9];
            fault.nth++;
            mem_env_fail(copy, &fault);
            blitzdb_status status = blitzdb_history_restore("db", "out", &options, &point);
            blitzdb_status listed = list_on(copy);
            was_hit = mem_env_faults(copy) > 0;
            mem_env_disarm(copy);
            cr_assert(was_hit || (status == BLITZDB_OK && listed == BLITZDB_OK));
            cr_assert(listed != BLITZDB_OK || event_count > 0 || last.position == steps[12].position);
            cr_assert(status == BLITZDB_OK ? step_in(copy, "out") == 9
                                           : !raw_file_exists(mem_env_table(copy), "out/MANIFEST"));
            cr_assert(mem_env_live_memory(copy) == 0 && mem_env_open_files(copy) == 0);
            mem_env_destroy(copy);
        }
    }
}

/** Opens a disk that has the three generations, takes a snapshot, and lets the first generation expire. */
static void snapshot_and_prune(struct mem_env *env) {
    blitzdb_options options = fixture_options();
    blitzdb *other = NULL;
    options.env = mem_env_table(env);
    if (blitzdb_open("db", &options, &other) != BLITZDB_OK)
        return;
    blitzdb_status ignored = blitzdb_snapshot(other, NULL);
    ignored = blitzdb_set_history(other, 10, 0);
    ignored = blitzdb_close(other);
    (void)ignored;
}

/** Expects that the range has no gap and includes what both the old and the new limit keep. */
static void expect_chain(struct mem_env *env) {
    blitzdb_options options = fixture_options();
    blitzdb *other = NULL;
    options.env = mem_env_table(env);
    cr_assert_eq(blitzdb_open("db", &options, &other), BLITZDB_OK);
    cr_assert_eq(blitzdb_close(other), BLITZDB_OK);
    cr_assert_eq(list_on(env), BLITZDB_OK, "%s", error.text);
    cr_assert_eq(event_count, 0);
    cr_assert_leq(first.position, steps[6].position);
    cr_assert_eq(restore_on(env, 0, steps[7].position), 7, "%s", error.text);
    mem_env_destroy(env);
}

/* No failed call and no power failure during a snapshot or a pruning breaks the history. */
Test(history, keeps_a_chain_after_faults) {
    static const enum mem_env_call kinds[] = {MEM_CALL_ANY_FILE, MEM_CALL_ANY_MEMORY, MEM_CALL_ANY_CHANGE};
    keep(HOUR_S, 0);
    make_generations(3);
    reopen_with_small_segments();
    mem_env_keep_mappings();
    for (size_t kind = 0; kind < 3; kind++) {
        bool was_hit = true;
        for (uint64_t nth = 1; was_hit; nth++) {
            struct mem_env *copy = mem_env_kill(disk);
            if (kinds[kind] == MEM_CALL_ANY_CHANGE)
                mem_env_crash_at(copy, nth);
            else
                mem_env_fail(copy, &(struct mem_env_fault){.call = kinds[kind], .nth = nth, .error = EIO});
            snapshot_and_prune(copy);
            was_hit = mem_env_faults(copy) > 0 || mem_env_crashed(copy);
            cr_assert(mem_env_live_memory(copy) == 0 && mem_env_open_files(copy) == 0);
            expect_chain(mem_env_kill(copy));
            if (mem_env_crashed(copy))
                expect_chain(mem_env_crash(copy, MEM_DAMAGE_CONTENTS_ONLY, 0));
            mem_env_destroy(copy);
        }
    }
}
