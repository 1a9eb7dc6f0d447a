/* A source and its copy, each with a disk and a clock of its own. */
#include <errno.h>

#include "db_fixture.h"
#include "operation.h"

#define IS(call, name) is_status(call, BLITZDB_##name, __LINE__)
#define OK(call) IS(call, OK)

static struct mem_env *other_disk;
static blitzdb *copy;
static uint64_t position;
static blitzdb_status refusal; /* of the last delivery */
static struct rng rng = {1};
static struct model model;
static uint8_t tape[1024];
static size_t taped;

static void is_status(blitzdb_status status, blitzdb_status expected, int line) {
    if (status != expected)
        cr_assert_fail("line %d: %s, copy: %s", line, blitzdb_status_name(status),
                       blitzdb_status_name(refusal));
}

static blitzdb_status reopen(blitzdb **handle, struct mem_env *env, const char *dir, uint32_t flags) {
    blitzdb_options options = fixture_options();
    options.env = mem_env_table(env);
    options.flags = flags;
    options.log_segment_bytes = 4096;
    options.shard_count = env == disk ? 4 : 2;
    OK(blitzdb_close(*handle));
    *handle = NULL;
    blitzdb_status status = blitzdb_open(dir, &options, handle);
    return status == BLITZDB_OK ? blitzdb_set_snapshot_share(*handle, 100) : status;
}

static void begin(void) {
    if (getenv("TEST_SEED") != NULL)
        rng.state = rng_seed(NULL);
    mem_env_keep_mappings();
    disk = mem_env_create(1);
    other_disk = mem_env_create(2);
    OK(reopen(&db, disk, "db", 0));
    OK(reopen(&copy, other_disk, NULL, BLITZDB_OPEN_REPLICA));
}

static void end(void) {
    OK(blitzdb_close(copy));
    cr_assert_eq(mem_env_live_memory(other_disk), 0);
    mem_env_destroy(other_disk);
    model_deinit(&model);
    fixture_close();
}

TestSuite(db_changes, .init = begin, .fini = end);

static int deliver(void *user, const void *bytes, size_t size) {
    (void)user;
    refusal = blitzdb_changes_apply(copy, bytes, size);
    return refusal;
}

static int record(void *user, const void *bytes, size_t size) {
    (void)user;
    cr_assert_leq(taped + size, sizeof tape);
    memcpy(tape + taped, bytes, size);
    taped += size;
    return 0;
}

static void load(const char *dir, blitzdb_changes_fn fn) {
    OK(reopen(&copy, other_disk, dir, BLITZDB_OPEN_REPLICA));
    OK(blitzdb_changes_snapshot(db, fn, NULL, &position));
}

static blitzdb_status follow(blitzdb_changes_fn fn) {
    OK(blitzdb_sync(db));
    return blitzdb_changes_read(db, &position, 0, fn, NULL);
}

static void run(struct operation operation) {
    blitzdb_status status = operation_run(db, &operation);
    if (status != BLITZDB_BUSY)
        is_status(status, operation_apply(&model, &operation, mem_env_now_ms(disk)), __LINE__);
}

static void operate(unsigned count) {
    while (count-- > 0) {
        uint32_t type = BLITZDB_TYPE_HASH + (uint32_t)rng_below(&rng, OPERATION_ALL_TYPES);
        uint64_t chance = rng_below(&rng, 64);
        run(chance < 2 ? operation_large(chance == 0 ? STEP_STORE : STEP_COPY, type)
                       : operation_random(&rng, mem_env_now_ms(disk)));
        mem_env_advance_ms(disk, rng_below(&rng, 200) == 0 ? 61000 : rng_below(&rng, 20));
    }
}

static int deliver_and_operate(void *user, const void *bytes, size_t size) {
    operate(3);
    run(operation_moves(OPERATION_REFERENCED + (unsigned)rng_below(&rng, 100)));
    return deliver(user, bytes, size);
}

static void sweep(void) {
    mem_env_advance_ms(other_disk, 86400000);
    if (blitzdb_changes_position(copy) != 0)
        OK(blitzdb_pump(copy, NULL));
    mem_env_set_now_ms(other_disk, mem_env_now_ms(disk));
}

static void compare(void) {
    sweep();
    cr_assert(model_matches(&model, copy, mem_env_now_ms(disk)));
}

/* Random calls, also amid the snapshot; the source takes snapshots and restarts, the copy sweeps a day ahead.
 */
Test(db_changes, model) {
    unsigned too_old = 0;
    load(NULL, deliver_and_operate);
    for (unsigned round = 1; round <= 1500; round++) {
        operate(5);
        if (round % 50 == 0) { /* a segment of its own, and the one before it goes */
            run(operation_sized(operation_single(STEP_SET, 0, "large", "x"), 5000));
            OK(blitzdb_snapshot(db, NULL));
        }
        if (round % 70 == 0)
            OK(reopen(&db, disk, "db", 0));
        blitzdb_status status = follow(deliver);
        if (status == BLITZDB_NOT_FOUND)
            too_old++;
        else
            OK(status);
        while (status == BLITZDB_NOT_FOUND) {
            load(NULL, deliver_and_operate);
            status = follow(deliver);
        }
        cr_assert_eq(blitzdb_changes_position(copy), blitzdb_log_position(db));
        compare();
    }
    cr_assert_geq(too_old, 30);
}

static int lose_second_block(void *calls, const void *bytes, size_t size) {
    return (*(unsigned *)calls)++ / 2 == 2 ? 0 : deliver(NULL, bytes, size);
}

/* A lost block is noticed, and the next snapshot begins anew, with writes between its blocks. */
Test(db_changes, many_blocks) {
    unsigned calls = 0;
    operate(200);
    for (char key[] = "A"; key[0] < 'G'; key[0]++)
        run(operation_sized(operation_single(STEP_SET, 9, key, "x"), 600000));
    IS(blitzdb_changes_snapshot(db, lose_second_block, &calls, &position), CANCELED);
    cr_assert(refusal == BLITZDB_CONDITION_FAILED && blitzdb_changes_position(copy) == 0);
    OK(blitzdb_changes_snapshot(db, deliver_and_operate, NULL, &position));
    OK(follow(deliver));
    compare();
}

/* No write, snapshot or eviction of its own, in memory or with a directory, until it takes over. */
Test(db_changes, takes_over) {
    IS(blitzdb_replica_promote(copy), CONDITION_FAILED);
    operate(100);
    run(operation_single(STEP_SET, 0, "short path", "old"));
    for (int has_dir = 0; has_dir <= 1; has_dir++) {
        load(has_dir ? "copy" : NULL, deliver);
        IS(set_text(copy, "short path", "new"), UNSUPPORTED);
        IS(blitzdb_snapshot_to(copy, "backup", NULL), UNSUPPORTED);
        IS(blitzdb_changes_snapshot(copy, record, NULL, &position), UNSUPPORTED);
        OK(blitzdb_set_memory_limit(copy, 1, BLITZDB_EVICTION_ALLKEYS_RANDOM));
        for (int i = 0; i < 2000; i++) {
            struct operation operation = operation_random(&rng, mem_env_now_ms(disk));
            (void)operation_run(copy, &operation);
        }
        compare();
        OK(blitzdb_set_memory_limit(copy, 0, 0));
        OK(blitzdb_replica_promote(copy));
        IS(blitzdb_changes_apply(copy, "", 0), UNSUPPORTED);
        OK(set_text(copy, "short path", "new"));
    }
    IS(reopen(&copy, other_disk, "copy", BLITZDB_OPEN_REPLICA), CONDITION_FAILED);
    IS(reopen(&copy, other_disk, "new", BLITZDB_OPEN_REPLICA | BLITZDB_OPEN_NO_LOG), INVALID);
    OK(reopen(&copy, other_disk, "copy", 0));
    run(operation_single(STEP_SET, 0, "short path", "new"));
    compare();
}

/* The source's clock decides what is swept. If that is set far back, the copy notices what it lacks. */
Test(db_changes, expiry) {
    OK(set_text(db, "a", "1"));
    OK(set_text(db, "b", "1"));
    OK(blitzdb_expire(db, "a", 1, 10));
    OK(blitzdb_expire(db, "b", 1, 10));
    load(NULL, deliver);
    OK(blitzdb_persist(db, "a", 1));
    mem_env_advance_ms(disk, 70000);
    for (int i = 0; i < 6; i++) {
        OK(i < 3 ? blitzdb_changes_read(db, &position, 1, deliver, NULL) : follow(deliver));
        sweep();
    }
    cr_assert(count_keys(copy) == 1 && exists_text(copy, "a") == BLITZDB_OK);
    mem_env_set_now_ms(disk, MEM_ENV_START_MS);
    OK(blitzdb_persist(db, "b", 1));
    IS(follow(deliver), CANCELED);
    cr_assert(refusal == BLITZDB_CONDITION_FAILED && blitzdb_changes_position(copy) == 0);
}

static void expect_refusal(uint64_t from) {
    uint64_t before = blitzdb_changes_position(copy);
    position = from;
    OK(set_text(db, "k", "x"));
    IS(follow(deliver), CANCELED);
    cr_assert(refusal == BLITZDB_CONDITION_FAILED && blitzdb_changes_position(copy) == before);
}

/* Known changes are skipped. Refused: a gap, a backup that went its own way, another database, a snapshot. */
Test(db_changes, order_and_origin) {
    load(NULL, deliver);
    uint64_t first = position;
    OK(blitzdb_snapshot_to(db, "backup", NULL));
    OK(set_text(db, "k", "1"));
    OK(follow(record));
    uint64_t second = position;
    expect_refusal(second);
    OK(deliver(NULL, tape, taped));
    OK(reopen(&db, disk, "backup", 0));
    OK(set_text(db, "k", "2"));
    OK(blitzdb_sync(db));
    expect_refusal(second);
    OK(reopen(&db, disk, "another", 0));
    OK(reopen(&db, disk, "another", 0));
    expect_refusal(first);
    OK(reopen(&db, disk, "db", 0));
    OK(follow(deliver));
    OK(deliver(NULL, tape, taped));
    IS(blitzdb_changes_snapshot(db, deliver, NULL, &position), CANCELED);
    cr_assert_str_eq(get_text(copy, "k"), "x");
    position = first + 1;
    IS(follow(deliver), CORRUPT);
    position = UINT64_MAX;
    IS(follow(deliver), NOT_FOUND);
    IS(follow(NULL), INVALID);
}

/* What a repair saved, or what was written without a log, is in no group. */
Test(db_changes, holes_in_the_log) {
    load(NULL, deliver);
    OK(set_text(db, "k", "1"));
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_WRITE, .nth = 1, .error = EIO});
    IS(blitzdb_sync(db), IO);
    IS(blitzdb_changes_read(db, &position, 0, deliver, NULL), LOG_FAILED);
    IS(blitzdb_changes_snapshot(db, record, NULL, &position), LOG_FAILED);
    OK(blitzdb_snapshot(db, NULL));
    IS(follow(deliver), NOT_FOUND);
    load(NULL, deliver);
    cr_assert_str_eq(get_text(copy, "k"), "1");
    OK(reopen(&db, disk, "db", BLITZDB_OPEN_NO_LOG));
    IS(follow(deliver), UNSUPPORTED);
    OK(set_text(db, "k", "2"));
    OK(blitzdb_snapshot(db, NULL));
    OK(reopen(&db, disk, "db", 0));
    position = blitzdb_log_position(db);
    IS(follow(deliver), NOT_FOUND);
}

/* Every cut of a stream and every flipped bit. */
Test(db_changes, damaged_bytes) {
    OK(blitzdb_attachment_set(db, "a", "1", 1));
    load(NULL, record);
    size_t complete = taped, size;
    run(operation_joined(OPERATION_BATCH, operation_single(STEP_SET, 0, "a", "1"),
                         operation_single(STEP_SET, 0, "b", "2")));
    OK(follow(record));
    for (size_t at = 0; at < taped; at++) {
        OK(reopen(&copy, other_disk, NULL, BLITZDB_OPEN_REPLICA));
        OK(deliver(NULL, tape, at));
        uint64_t reached = blitzdb_changes_position(copy);
        cr_assert((reached != 0) == (at >= complete) && count_keys(copy) == (reached == position ? 2 : 0));
        size_t from = reached != 0 ? complete : 0;
        OK(deliver(NULL, NULL, 0));
        for (unsigned bit = 0; bit < 8; bit++) {
            tape[at] ^= (uint8_t)(1u << bit);
            IS(deliver(NULL, tape + from, taped - from), CORRUPT);
            tape[at] ^= (uint8_t)(1u << bit);
        }
        cr_assert_eq(blitzdb_changes_position(copy), reached);
        while (from < taped)
            OK(deliver(NULL, tape + from++, 1));
        compare();
    }
    void *value;
    OK(blitzdb_attachment_get(copy, "a", &value, &size));
    blitzdb_free(copy, value);
    tape[8] = 8;
    IS(deliver(NULL, tape, taped), VERSION);
}

/* Whenever the power fails, the source comes back with what the copy has, and the feed goes on. */
Test(db_changes, power_loss) {
    load(NULL, deliver);
    for (int round = 0; round < 150; round++) {
        struct operation operation = operation_random(&rng, mem_env_now_ms(disk));
        (void)operation_run(db, &operation);
        OK(blitzdb_write_out(db));
        if (round % 16 == 0 || blitzdb_changes_read(db, &position, 0, deliver, NULL) == BLITZDB_NOT_FOUND)
            load(NULL, deliver);
        struct mem_env *image = mem_env_crash(disk, round % 2 ? MEM_DAMAGE_DROPPED : MEM_DAMAGE_RANDOM, 0);
        OK(reopen(&db, image, "db", 0));
        mem_env_destroy(disk);
        disk = image;
        blitzdb_stats_info stats = {.struct_size = sizeof stats};
        OK(blitzdb_stats(db, &stats));
        if (position == stats.log_position - stats.log_bytes) /* the open may have removed its segment */
            load(NULL, deliver);
        OK(follow(deliver));
        model_deinit(&model);
        OK(model_read_database(&model, db));
        compare();
    }
}

/** What a program does when it connects. */
static blitzdb_status catch_up(void) {
    OK(deliver(NULL, NULL, 0));
    position = blitzdb_changes_position(copy);
    blitzdb_status status = blitzdb_changes_read(db, &position, 0, deliver, NULL);
    if (status != BLITZDB_NOT_FOUND)
        return status;
    if (position != 0)
        OK(reopen(&copy, other_disk, NULL, BLITZDB_OPEN_REPLICA));
    return blitzdb_changes_snapshot(db, deliver, NULL, &position);
}

static bool meets_fault(struct mem_env *env, struct mem_env_fault fault, bool is_loaded) {
    static unsigned serial;
    char dir[16];
    (void)snprintf(dir, sizeof dir, "copy%u", serial++);
    run((struct operation){.kind = OPERATION_FLUSH_ALL});
    OK(blitzdb_snapshot(db, NULL));
    load(dir, deliver);
    if (!is_loaded)
        OK(reopen(&copy, other_disk, dir, BLITZDB_OPEN_REPLICA));
    run(operation_joined(OPERATION_BATCH, operation_single(STEP_SET, 0, "a", "1"),
                         operation_large(STEP_ADD, BLITZDB_TYPE_SET)));
    run(operation_large(STEP_STORE, BLITZDB_TYPE_HASH));
    run(operation_moves(OPERATION_REFERENCED));
    OK(blitzdb_sync(db));
    uint64_t before = mem_env_calls(env, fault.call);
    mem_env_fail(env, &fault);
    bool is_done = catch_up() == BLITZDB_OK && blitzdb_replica_promote(copy) == BLITZDB_OK;
    bool has_met = mem_env_calls(env, fault.call) - before >= fault.nth;
    mem_env_disarm(env);
    cr_assert((is_done || has_met) && exists_text(copy, "a") == exists_text(copy, "s0"));
    if (blitzdb_sync(db) != BLITZDB_OK)
        OK(blitzdb_snapshot(db, NULL));
    if (!is_done) {
        OK(catch_up());
        OK(blitzdb_replica_promote(copy));
    }
    compare();
    return has_met;
}

/* Each allocation and each call on a file fails once, on either side; the second attempt works. */
Test(db_changes, faults) {
    for (unsigned way = 0; way < 8; way++) {
        struct mem_env_fault fault = {.call = way & 1 ? MEM_CALL_ANY_FILE : MEM_CALL_ANY_MEMORY,
                                      .nth = 1,
                                      .error = way & 1 ? EIO : ENOMEM};
        while (meets_fault(way & 2 ? disk : other_disk, fault, way & 4))
            fault.nth++;
        cr_assert_gt(fault.nth, 1);
    }
}

/* To follow the tail takes two reads, however long the segment is. A watch in the copy notices an edit. */
Test(db_changes, tail_and_watch) {
    blitzdb_watch *watch;
    blitzdb_section *section;
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .kind = BLITZDB_SECTION_READS, .watches = &watch, .watch_count = 1};
    OK(blitzdb_set_add(db, "s", 1, "1", 1));
    load(NULL, deliver);
    OK(blitzdb_watch_create(copy, "s", 1, &watch));
    OK(blitzdb_set_add(db, "s", 1, "2", 1));
    uint64_t reads = mem_env_calls(disk, MEM_CALL_READ);
    OK(follow(deliver));
    cr_assert_eq(mem_env_calls(disk, MEM_CALL_READ) - reads, 2);
    IS(blitzdb_section_begin(copy, &options, &section), CONDITION_FAILED);
    blitzdb_watch_destroy(watch);
}

/* The short path of a look-up follows an exchange of keyspaces. */
Test(db_changes, swap) {
    OK(set_text(db, "short path", "1"));
    load(NULL, deliver);
    OK(blitzdb_swap_keyspaces(db, 0, 1));
    OK(follow(deliver));
    cr_assert_str_eq(get_text(copy, "short path"), "(none)");
}
