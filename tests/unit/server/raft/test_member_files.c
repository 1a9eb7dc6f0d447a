/*
 * Tests the bytes, damage and costs of the Raft log, the hard state and the snapshot. Crashes of the log are
 * tested in crash/raft_log_loss.c.
 */
#include <criterion/criterion.h>
#include <string.h>

#include "mem_env.h"
#include "raft/storage/audit.h"
#include "raft/storage/raft_log_range.h"
#include "raft/storage/raft_snapshot.h"
#include "raw_file.h"

enum { SEGMENT_BYTES = 100, RECORD_BYTES = 48 + 5, BODY_SIZE = 4 };
enum { HARD_STATE, SNAPSHOT, OLDEST, MIDDLE, NEWEST, FILE_COUNT };

static const char DIR[] = "data/group";
static const char *const PATHS[FILE_COUNT] = {
    "data/group/ballot", "data/group/image", "data/group/0000000000000000.journal",
    "data/group/000000000000006a.journal", "data/group/00000000000000d4.journal"};

static struct mem_env *disk;
static const blitzdb_env *env;
static struct bzs_raft_log *raft_log;
static struct bzs_audit audit;
static blitzdb_error error;

static void set_up(void) {
    disk = mem_env_create(1);
    env = mem_env_table(disk);
    cr_assert_eq(env->make_dir(env->user, "data"), 0);
    cr_assert_eq(env->sync_dir(env->user, "."), 0);
}

static void close_log(void) {
    bzs_raft_log_close(raft_log);
    raft_log = NULL;
}

static void tear_down(void) {
    close_log();
    cr_assert_eq(mem_env_live_memory(disk), 0);
    cr_assert_eq(mem_env_open_files(disk), 0);
    mem_env_destroy(disk);
}

TestSuite(member_files, .init = set_up, .fini = tear_down);

static bool reopen(uint64_t segment_bytes) {
    close_log();
    raft_log = bzs_raft_log_open(env, DIR, segment_bytes, &error);
    return raft_log != NULL;
}

static int store(uint64_t index, uint64_t term) {
    struct bzs_raft_entry entry = {term, 100 * index, 5, BZS_ENTRY_CHANGES};
    cr_assert_eq(bzs_raft_log_append(raft_log, index, entry, "hello"), 0);
    return bzs_raft_log_flush(raft_log);
}

static bool store_snapshot(uint64_t index) {
    struct bzs_raft_snapshot pending;
    bool is_begun = bzs_raft_snapshot_begin(&pending, env, DIR) == 0;
    pending.metadata = (struct bzs_raft_snapshot_metadata){index, 1, 100 * index, 1, 3, "abc"};
    bool is_stored = is_begun && bzs_raft_snapshot_append(&pending, "b", 1) == 0 &&
                     bzs_raft_snapshot_append(&pending, "ody", 3) == 0 &&
                     bzs_raft_snapshot_seal(&pending) == 0 && bzs_raft_snapshot_publish(&pending) == 0;
    bzs_raft_snapshot_close(&pending);
    return is_stored;
}

/**
 * Stores three segments of two records each, and a snapshot of two entries. The fourth record replaces the
 * third.
 */
static void store_example(void) {
    cr_assert(reopen(SEGMENT_BYTES));
    bzs_raft_log_set_hard_state(raft_log,
                                (struct bzs_hard_state){.id = 7, .group_id = 8, .term = 2, .vote = 9});
    for (uint64_t i = 1; i <= 6; i++)
        cr_assert_eq(i <= 3 ? store(i, 1) : store(i - 1, 2), 0);
    cr_assert(store_snapshot(2));
    close_log();
}

static void flip(int file, size_t offset, uint8_t bits) {
    struct raw_file raw;
    raw_file_read(env, PATHS[file], &raw);
    raw.bytes[offset] ^= bits;
    raw_file_write(env, PATHS[file], raw.bytes, raw.size);
}

static void assert_refused(void) {
    uint64_t before = mem_env_digest(disk);
    cr_assert(!reopen(SEGMENT_BYTES));
    cr_assert_eq(error.status, BLITZDB_CORRUPT);
    cr_assert(strstr(error.text, "remove this directory") != NULL);
    cr_assert_eq(mem_env_digest(disk), before);
}

/* The files equal those in tests/golden/member, and read back as they were written. */
Test(member_files, golden) {
    store_example();
    for (int i = 0; i < FILE_COUNT; i++) {
        char path[4096];
        struct raw_file made, kept;
        snprintf(path, sizeof path, "%s/member%s", BLITZDB_GOLDEN, strchr(PATHS[i], '/'));
        raw_file_read(env, PATHS[i], &made);
        raw_file_read(blitzdb_env_default(), path, &kept);
        cr_assert(made.size == kept.size && memcmp(made.bytes, kept.bytes, kept.size) == 0, "%s", path);
    }

    struct bzs_raft_snapshot snapshot;
    char body[BODY_SIZE];
    cr_assert(bzs_audit(env, "data", &audit, &error));
    cr_assert_eq(memcmp(&audit, &(struct bzs_audit){{7, 8, 2, 9}, 5, 5, 2, BODY_SIZE}, sizeof audit), 0);
    cr_assert_eq(bzs_raft_snapshot_open(&snapshot, env, DIR), 0);
    cr_assert(snapshot.metadata.position == 200 && snapshot.metadata.configuration_index == 1 &&
              snapshot.metadata.configuration_size == 3);
    cr_assert_eq(bzs_raft_snapshot_read(&snapshot, 1, body, sizeof body), EINVAL);
    cr_assert_eq(bzs_raft_snapshot_read(&snapshot, 0, body, sizeof body), 0);
    cr_assert(memcmp(body, "body", sizeof body) == 0 && memcmp(snapshot.metadata.members, "abc", 3) == 0);
    bzs_raft_snapshot_close(&snapshot);
}

/* A flipped bit in any record is refused. Only in the last flush does it count as a torn tail. */
Test(member_files, damaged_record) {
    store_example();
    for (int file = OLDEST; file <= NEWEST; file++)
        for (size_t offset = 0; offset < (file == NEWEST ? RECORD_BYTES : 2 * RECORD_BYTES); offset++) {
            flip(file, offset, (uint8_t)(1 << offset % 8));
            assert_refused();
            flip(file, offset, (uint8_t)(1 << offset % 8));
        }
    flip(NEWEST, RECORD_BYTES, 1);
    cr_assert(reopen(SEGMENT_BYTES));
    cr_assert_eq(bzs_raft_log_last_index(raft_log), 4);
}

/* A missing file is refused, and so is an older segment that is truncated anywhere. */
Test(member_files, missing_or_short) {
    store_example();
    cr_assert_eq(env->remove(env->user, PATHS[SNAPSHOT]), 0);
    for (int file = HARD_STATE; file <= NEWEST; file = file == HARD_STATE ? OLDEST : file + 1) {
        struct raw_file raw;
        raw_file_read(env, PATHS[file], &raw);
        cr_assert_eq(env->remove(env->user, PATHS[file]), 0);
        assert_refused();
        for (size_t size = 0; (file == OLDEST || file == MIDDLE) && size < raw.size; size++) {
            raw_file_write(env, PATHS[file], raw.bytes, size);
            assert_refused();
        }
        raw_file_write(env, PATHS[file], raw.bytes, raw.size);
    }
}

/* An intact record in a torn tail does not come back when a new record fills the hole before it. */
Test(member_files, torn_tail_stays_away) {
    cr_assert(reopen(SEGMENT_BYTES));
    cr_assert_eq(bzs_raft_log_append(raft_log, 1, (struct bzs_raft_entry){.term = 1, .size = 5}, "first"), 0);
    cr_assert_eq(store(2, 1), 0);
    flip(OLDEST, 0, 1);

    cr_assert(reopen(SEGMENT_BYTES) && store(1, 2) == 0 && reopen(SEGMENT_BYTES));
    cr_assert_eq(bzs_raft_log_last_index(raft_log), 1);
}

/* The next open makes durable what a failed open has left. */
Test(member_files, open_syncs_names) {
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_SYNC_DIR, .nth = 2, .error = EIO});

    cr_assert(!reopen(SEGMENT_BYTES) && reopen(SEGMENT_BYTES));
    cr_assert_eq(mem_env_pending(disk), 0);
}

/* A record that is damaged while the log is open is not returned. */
Test(member_files, damaged_later) {
    char bytes[5];
    store_example();
    cr_assert(reopen(SEGMENT_BYTES));
    flip(OLDEST, RECORD_BYTES - 1, 1);

    cr_assert_eq(bzs_raft_log_read(raft_log, 1, bytes), EBADMSG);
    cr_assert_eq(bzs_raft_log_read(raft_log, 2, bytes), 0);
}

/* A damaged copy of the hard state is repaired from the other. */
Test(member_files, damaged_hard_state) {
    store_example();
    for (size_t i = 0; i < 160; i++) {
        flip(HARD_STATE, i % 2 * 4096 + i / 2, 4);
        cr_assert(reopen(SEGMENT_BYTES));
        cr_assert(bzs_raft_log_hard_state(raft_log).vote == 9 && bzs_raft_log_last_index(raft_log) == 5);
    }
    flip(HARD_STATE, 40, 1);
    flip(HARD_STATE, 4096 + 40, 1);
    assert_refused();
}

/*
 * A directory of 0.1.1 has no promise. A recorded promise survives damage to either copy of the hard state.
 */
Test(member_files, promise) {
    store_example();
    cr_assert(reopen(SEGMENT_BYTES));
    cr_assert_eq(bzs_raft_log_promise_ms(raft_log), 0);
    bzs_raft_log_set_promise_ms(raft_log, 3000);
    cr_assert_eq(bzs_raft_log_flush(raft_log), 0);

    for (size_t i = 0; i < 176; i++) {
        flip(HARD_STATE, i % 2 * 4096 + i / 2, 4);
        cr_assert(reopen(SEGMENT_BYTES));
        cr_assert(bzs_raft_log_promise_ms(raft_log) == 3000 && bzs_raft_log_hard_state(raft_log).vote == 9);
    }
}

/* An audit finds a damaged snapshot, and a missing one that the log needs. */
Test(member_files, damaged_snapshot) {
    store_example();
    for (size_t offset = 0; offset < 4096 + BODY_SIZE; offset = offset == 70 ? 4095 : offset + 1) {
        flip(SNAPSHOT, offset, 16);
        cr_assert(!bzs_audit(env, "data", &audit, &error) && error.status == BLITZDB_CORRUPT);
        flip(SNAPSHOT, offset, 16);
    }
    cr_assert(reopen(SEGMENT_BYTES));
    bzs_raft_log_compact(raft_log, 3);
    cr_assert_eq(bzs_raft_log_flush(raft_log), 0);
    cr_assert(!bzs_audit(env, "data", &audit, &error) && error.status == BLITZDB_LOCKED);
    close_log();
    cr_assert(bzs_audit(env, "data", &audit, &error));
    cr_assert_eq(env->remove(env->user, PATHS[SNAPSHOT]), 0);
    cr_assert(!bzs_audit(env, "data", &audit, &error) && error.status == BLITZDB_CORRUPT);
}

/* A newer format is not reported as damage. In one copy of the hard state alone, it is a torn write. */
Test(member_files, newer_format) {
    store_example();
    flip(SNAPSHOT, 8, 5);
    cr_assert(!bzs_audit(env, "data", &audit, &error) && error.status == BLITZDB_VERSION);
    flip(SNAPSHOT, 8, 5);

    flip(HARD_STATE, 8, 5);
    cr_assert(bzs_audit(env, "data", &audit, &error));
    flip(HARD_STATE, 4096 + 8, 5);
    cr_assert(!bzs_audit(env, "data", &audit, &error) && error.status == BLITZDB_VERSION);
}

/* The log can be changed while a flush is written. The changes belong to the next flush. */
Test(member_files, changes_during_flush) {
    static char large[4096], bytes[sizeof large];
    store_example();
    cr_assert(reopen(SEGMENT_BYTES));
    cr_assert_eq(bzs_raft_log_append(raft_log, 6, (struct bzs_raft_entry){.term = 2, .size = 5}, "sixth"), 0);
    bzs_raft_log_begin_flush(raft_log);
    bzs_raft_log_set_hard_state(raft_log, (struct bzs_hard_state){.id = 7, .group_id = 8, .term = 3});
    cr_assert_eq(
        bzs_raft_log_append(raft_log, 6, (struct bzs_raft_entry){.term = 3, .size = sizeof large}, large), 0);
    bzs_raft_log_write_flush(raft_log);
    cr_assert_eq(bzs_raft_log_end_flush(raft_log), 0);

    cr_assert_eq(bzs_raft_log_synced_index(raft_log), 5);
    cr_assert(bzs_raft_log_is_dirty(raft_log) && !bzs_raft_log_is_hard_state_synced(raft_log));
    cr_assert(reopen(SEGMENT_BYTES) && bzs_raft_log_read(raft_log, 6, bytes) == 0);
    cr_assert(memcmp(bytes, "sixth", 5) == 0 && bzs_raft_log_hard_state(raft_log).term == 2);
}

/* A flush is one write and one sync of a file that does not grow. Recent entries are read from memory. */
Test(member_files, steady_state) {
    char bytes[5];
    struct raw_file before, after;
    cr_assert(reopen(32 << 10) && store(1, 1) == 0);
    raw_file_read(env, PATHS[OLDEST], &before);
    uint64_t calls = mem_env_calls(disk, MEM_CALL_ANY_FILE);

    for (uint64_t index = 2; index <= 101; index++) {
        cr_assert_eq(store(index, 1), 0);
        bzs_raft_log_set_hard_state(raft_log, bzs_raft_log_hard_state(raft_log));
        cr_assert(bzs_raft_log_flush(raft_log) == 0 && bzs_raft_log_read(raft_log, index - 1, bytes) == 0);
    }

    cr_assert_eq(mem_env_calls(disk, MEM_CALL_ANY_FILE) - calls, 200);
    raw_file_read(env, PATHS[OLDEST], &after);
    cr_assert_eq(after.size, before.size);
}

/* The largest entries fit into small segments. Larger entries and gaps are refused. */
Test(member_files, limits) {
    static uint8_t large[BZS_ENTRY_SIZE_MAX], copy[BZS_ENTRY_SIZE_MAX];
    memset(large, 'x', sizeof large);
    cr_assert(reopen(SEGMENT_BYTES));
    cr_assert_eq(bzs_raft_log_append(raft_log, 2, (struct bzs_raft_entry){0}, NULL), EINVAL);
    cr_assert_eq(bzs_raft_log_append(raft_log, 1, (struct bzs_raft_entry){.size = sizeof large + 1}, large),
                 EINVAL);
    for (int burst = 0; burst < 9; burst++)
        cr_assert_eq(bzs_raft_log_append(raft_log, 1, (struct bzs_raft_entry){.size = sizeof large}, large),
                     0);

    cr_assert(store(2, 1) == 0 && reopen(SEGMENT_BYTES));
    cr_assert(bzs_raft_log_read(raft_log, 1, copy) == 0 && memcmp(large, copy, sizeof copy) == 0);
}

static int write_in_place(void *user, blitzdb_file *file, const void *data, size_t size, uint64_t offset) {
    uint64_t room = 0;
    (void)env->file_size(user, file, &room);
    return offset + size > room ? EDQUOT : env->write_at(user, file, data, size, offset);
}

/* On a full disk a member can still start, vote and free space. */
Test(member_files, full_disk) {
    blitzdb_env full = *env;
    full.write_at = write_in_place;
    store_example();
    raft_log = bzs_raft_log_open(&full, DIR, SEGMENT_BYTES, &error);

    cr_assert_eq(store(6, 2), ENOSPC);
    bzs_raft_log_set_hard_state(raft_log, (struct bzs_hard_state){.term = 3});
    bzs_raft_log_compact(raft_log, 3);
    cr_assert_eq(bzs_raft_log_flush(raft_log), ENOSPC);

    cr_assert(!raw_file_exists(env, PATHS[OLDEST]));
    cr_assert(reopen(SEGMENT_BYTES));
    cr_assert_eq(bzs_raft_log_hard_state(raft_log).term, 3);
}

static void assert_snapshot_survives(uint64_t oldest_index) {
    for (enum mem_env_damage damage = 0; damage < MEM_DAMAGE_KINDS; damage++)
        for (uint64_t i = 0; i < mem_env_crash_count(disk, damage); i++) {
            struct mem_env *after = mem_env_crash(disk, damage, i);
            struct bzs_raft_snapshot snapshot;
            cr_assert_eq(bzs_raft_snapshot_inspect(&snapshot, mem_env_table(after), DIR), 0);
            cr_assert(snapshot.metadata.index >= oldest_index);
            bzs_raft_snapshot_close(&snapshot);
            mem_env_destroy(after);
        }
}

/*
 * After any failed call and a power loss, there is an intact snapshot that is no older than the last one
 * seen.
 */
Test(member_files, snapshot_faults) {
    store_example();
    uint64_t seen = 2;
    for (uint64_t nth = 1, is_stored = false; !is_stored; nth++) {
        struct bzs_raft_snapshot snapshot;
        mem_env_fail(disk, &(struct mem_env_fault){MEM_CALL_ANY_FILE, nth, ENOSPC, false, MEM_PART_HALF});
        is_stored = store_snapshot(seen + 1);
        mem_env_disarm(disk);
        assert_snapshot_survives(seen + is_stored);

        cr_assert_eq(bzs_raft_snapshot_open(&snapshot, env, DIR), 0);
        seen = snapshot.metadata.index;
        bzs_raft_snapshot_close(&snapshot);
        assert_snapshot_survives(seen);
        cr_assert(!raw_file_exists(env, "data/group/image.draft"));
    }
}

/* A call that fails during an audit is not reported as damage, and nothing is written. */
Test(member_files, audit_faults) {
    store_example();
    uint64_t before = mem_env_digest(disk), nth = 0;
    do {
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_FILE, .nth = ++nth, .error = EIO});
        cr_assert(bzs_audit(env, "data", &audit, &error) || error.status == BLITZDB_IO);
    } while (mem_env_faults(disk) > 0);
    cr_assert_eq(mem_env_digest(disk), before);
}
