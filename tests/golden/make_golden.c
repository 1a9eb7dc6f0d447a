/**
 * @file
 * @brief Writes the golden directories: make_golden DIRECTORY [NAME...]
 *
 * Each is a folder of DIRECTORY with the files of a small database and, beside them, what it holds as text
 * (expected.txt). Clock and random numbers are fixed, so the same program writes the same bytes again.
 * Without names all are written. A directory that was committed once is never written again: a new version of
 * a format gets new ones, and the old ones stay to be read. Usage and rules: tests/golden/README.md.
 */
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <blitzdb/json.h>

#include "golden.h"
#include "operation.h"
#include "tmpdir.h"

/** Random numbers that are the same in every run. */
static int fixed_random(void *user, void *buffer, size_t size) {
    static uint8_t next = 1;
    (void)user;
    for (size_t i = 0; i < size; i++)
        ((uint8_t *)buffer)[i] = next++;
    return 0;
}

static void need(bool is_true, const char *what) {
    if (!is_true) {
        (void)fprintf(stderr, "make_golden: %s: %s\n", what, strerror(errno));
        exit(1);
    }
}

static void need_ok(blitzdb_status status, const char *what) {
    if (status != BLITZDB_OK) {
        (void)fprintf(stderr, "make_golden: %s: %s\n", what, blitzdb_status_text(status));
        exit(1);
    }
}

static blitzdb_env env;
static char out_path[512]; /* of expected.txt */

/** Notes that this is what the directory has to show. */
static void note(blitzdb *db) {
    FILE *out = fopen(out_path, "w");
    need(out != NULL, out_path);
    need_ok(golden_print(out, db), "read everything");
    need(fclose(out) == 0, out_path);
}

static blitzdb *open_golden(const char *path, uint32_t flags) {
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    blitzdb *db = NULL;
    options.env = &env;
    options.flags = flags;
    options.shard_count = 1;
    options.keyspaces = BLITZDB_KEYSPACES_MAX;
    options.log_segment_bytes = 4096;
    need_ok(blitzdb_open(path, &options, &db), path);
    return db;
}

static void set(blitzdb *db, const char *key, const char *value, int64_t ttl_ms) {
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    options.ttl_ms = ttl_ms;
    need_ok(blitzdb_set_with(db, key, strlen(key), value, strlen(value), &options), "set");
}

static blitzdb *keyspace_of(blitzdb *db, unsigned number) {
    blitzdb *keyspace = NULL;
    need_ok(blitzdb_keyspace(db, number, &keyspace), "keyspace");
    return keyspace;
}

/** A snapshot, and a log behind it that changes what the snapshot holds. */
static blitzdb *make_snapshot_and_log(const char *path) {
    blitzdb *db = open_golden(path, 0);
    set(db, "both", "in the snapshot", 0);
    set(db, "gone", "deleted later", 0);
    set(db, "old", "in the snapshot only", 0);
    set(keyspace_of(db, 15), "last", "keyspace", 0);
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    set(db, "both", "in the log", 0);
    need_ok(blitzdb_del(db, "gone", 4), "del");
    set(db, "new", "in the log only", 0);
    note(db);
    return db;
}

/** Every type of record, keys and values of all bytes and of none. */
static blitzdb *make_all_records(const char *path) {
    blitzdb *db = open_golden(path, 0);
    uint8_t bytes[256];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)i;
    need_ok(blitzdb_set(db, bytes, sizeof bytes, bytes, sizeof bytes), "set");
    need_ok(blitzdb_set(db, NULL, 0, NULL, 0), "set");
    set(db, "deleted", "value", 0);
    set(db, "expiring", "value", 60000);
    set(db, "kept", "value", 60000);
    need_ok(blitzdb_del(db, "deleted", 7), "del");
    need_ok(blitzdb_persist(db, "kept", 4), "persist");
    need_ok(blitzdb_expire(db, "", 0, 1000), "expire");
    need_ok(blitzdb_increment(db, "number", 6, -42, NULL), "increment");
    need_ok(blitzdb_append(db, "text", 4, "appended", 8, NULL), "append");
    blitzdb_batch *batch = NULL;
    need_ok(blitzdb_batch_create(db, &batch), "batch");
    need_ok(blitzdb_batch_set(batch, "first", 5, "of a batch", 10, NULL), "batch");
    need_ok(blitzdb_batch_set(batch, "second", 6, "of a batch", 10, NULL), "batch");
    need_ok(blitzdb_batch_del(batch, "text", 4), "batch");
    need_ok(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_ALWAYS, NULL), "commit");
    blitzdb_batch_destroy(batch);
    set(keyspace_of(db, 1), "flushed", "value", 0);
    need_ok(blitzdb_flush_keyspace(keyspace_of(db, 1)), "flush");
    set(keyspace_of(db, 2), "swapped", "value", 0);
    need_ok(blitzdb_swap_keyspaces(db, 2, 3), "swap");
    note(db);
    return db;
}

/** Last opened without a log: the MANIFEST says where the log ends. */
static blitzdb *make_closed_without_log(const char *path) {
    blitzdb *db = open_golden(path, 0);
    set(db, "logged", "before", 0);
    need_ok(blitzdb_close(db), "close");
    db = open_golden(path, BLITZDB_OPEN_NO_LOG);
    note(db);
    set(db, "lost", "no snapshot was taken", 0);
    return db;
}

/** Without a log from the beginning; only the snapshot counts. */
static blitzdb *make_snapshot_only(const char *path) {
    blitzdb *db = open_golden(path, BLITZDB_OPEN_NO_LOG);
    set(db, "key", "value", 0);
    set(db, "expiring", "value", 3600000);
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    note(db);
    return db;
}

/** Two keyspaces exchanged before and after a snapshot, which holds the map of that moment. */
static blitzdb *make_swapped(const char *path) {
    blitzdb *db = open_golden(path, 0);
    set(db, "a", "was in 0", 0);
    set(keyspace_of(db, 1), "b", "was in 1", 0);
    need_ok(blitzdb_swap_keyspaces(db, 0, 1), "swap");
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    set(db, "c", "in 0 after one swap", 0);
    need_ok(blitzdb_swap_keyspaces(db, 0, 7), "swap");
    set(db, "d", "in 0 after two", 0);
    note(db);
    return db;
}

/** Expiries in snapshot and log: far away, past by now, taken back. */
static blitzdb *make_expiries(const char *path) {
    blitzdb *db = open_golden(path, 0);
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    options.expire_at_ms = INT64_C(1) << 47;
    need_ok(blitzdb_set_with(db, "latest", 6, "value", 5, &options), "set");
    set(db, "soon", "value", 1);
    set(db, "forever", "value", 1000);
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    need_ok(blitzdb_persist(db, "forever", 7), "persist");
    need_ok(blitzdb_expire(db, "soon", 4, 86400000), "expire");
    set(db, "logged", "value", 500);
    note(db);
    return db;
}

/** Several segments: each group fills a third of one. */
static blitzdb *make_segments(const char *path) {
    static char value[1300];
    blitzdb *db = open_golden(path, 0);
    memset(value, 'v', sizeof value);
    for (char key = 'a'; key < 'h'; key++) {
        need_ok(blitzdb_set(db, &key, 1, value, sizeof value), "set");
        need_ok(blitzdb_sync(db), "sync");
    }
    note(db);
    return db;
}

/** Some synced writes; the caller takes the files away under it. */
static blitzdb *make_running(const char *path) {
    blitzdb *db = open_golden(path, 0);
    set(db, "a", "first", 0);
    need_ok(blitzdb_sync(db), "sync");
    set(db, "b", "second", 0);
    need_ok(blitzdb_sync(db), "sync");
    note(db);
    return db;
}

/** The same and one more group, which the caller tears. */
static blitzdb *make_torn(const char *path) {
    blitzdb *db = make_running(path);
    set(db, "torn", "the system stopped while this was written", 0);
    need_ok(blitzdb_write_out(db), "write out");
    return db;
}

static void run(blitzdb *db, struct operation operation) {
    need_ok(operation_run(db, &operation), "an operation");
}

/** Each type in the snapshot, and in the log every step that it takes. */
static blitzdb *make_collections(const char *path) {
    blitzdb *db = open_golden(path, 0);
    struct operation first = operation_each_type(OPERATION_BATCH, STEP_ADD, 0, 12);
    first.steps[0].expire_at_ms = MEM_ENV_START_MS + 1000;
    run(db, first);
    need_ok(blitzdb_expire(db, "z0", 2, 60000), "expire");
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    for (uint32_t type = BLITZDB_TYPE_HASH; type <= BLITZDB_TYPE_LIST; type++)
        for (enum step_kind kind = STEP_ADD; kind <= STEP_MOVE; kind++)
            if (step_takes(kind, type) && kind != STEP_STORE)
                run(db, operation_elements(kind, type, kind - STEP_ADD, 2));
    note(db);
    return db;
}

/** PARTs and ADOPT in snapshot and log, a COPY, and edits behind them. */
static blitzdb *make_large_collections(const char *path) {
    blitzdb *db = open_golden(path, BLITZDB_OPEN_NO_LOG);
    run(db, operation_large(STEP_STORE, BLITZDB_TYPE_LIST));
    run(db, operation_elements(STEP_PUSH, BLITZDB_TYPE_LIST, 7, 1));
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    need_ok(blitzdb_close(db), "close");
    db = open_golden(path, 0);
    run(db, operation_large(STEP_STORE, BLITZDB_TYPE_SORTED_SET));
    run(db, operation_large(STEP_COPY, BLITZDB_TYPE_LIST));
    run(db, operation_each_type(OPERATION_TXN, STEP_ADD, 0, 1));
    note(db);
    return db;
}

/** A snapshot of format 1, and a segment that was begun in it. */
static blitzdb *make_carried_on(const char *path) {
    need_ok(blitzdb_close(make_snapshot_and_log(path)), "close");
    blitzdb *db = open_golden(path, 0);
    run(db, operation_each_type(OPERATION_SECTION, STEP_ADD, 0, 2));
    note(db);
    return db;
}

static const blitzdb_stream_reader reader = {"g", 1, "c", 1};

static blitzdb *make_one_job(const char *path) {
    blitzdb *db = open_golden(path, 0);
    blitzdb_stream_outcome added;
    need_ok(blitzdb_stream_add(db, "s", 1, 1, &(blitzdb_element){"f", 1, "v", 1, 0, 0}, NULL, &added), "add");
    need_ok(blitzdb_stream_create_group(db, "s", 1, &(blitzdb_stream_group){.name = "g", .name_size = 1}, 0),
            "group");
    need_ok(blitzdb_stream_deliver(db, "s", 1, &reader, NULL, NULL, NULL, NULL), "deliver");
    need_ok(blitzdb_stream_acknowledge(db, "s", 1, "g", 1, 1, &added.id, 0, NULL, NULL), "acknowledge");
    need_ok(blitzdb_attachment_set(db, "v", "7", 1), "attach");
    note(db);
    return db;
}

static blitzdb *make_streams(const char *path) {
    blitzdb *db = make_one_job(path);
    blitzdb_stream_options options = {sizeof options, BLITZDB_STREAM_GIVEN_ID | BLITZDB_STREAM_MAX_LENGTH,
                                      .max_length = 36};
    for (unsigned i = 0; i < 40; i++) {
        char name[8];
        const blitzdb_element fields[] = {{name, (size_t)sprintf(name, "f%u", i), "one", 3, 0, 0},
                                          {"", 0, "two", i % 4, 0, 0}};
        options.id = (blitzdb_stream_id){(uint64_t)MEM_ENV_START_MS << i / 2, (uint64_t)1 << i * 3 / 2};
        need_ok(blitzdb_stream_add(db, "s", 1, 2, fields, &options, NULL), "add");
        need_ok(blitzdb_stream_deliver(db, "s", 1, &reader, NULL, NULL, NULL, NULL), "deliver");
        if (i == 33)
            need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    }
    need_ok(blitzdb_stream_claim(db, "s", 1, &(blitzdb_stream_reader){"g", 1, "d", 1}, 1, &options.id, NULL,
                                 NULL, NULL, NULL),
            "claim");
    need_ok(blitzdb_stream_remove(db, "s", 1, 1, &options.id, 0, NULL, NULL), "remove");
    need_ok(blitzdb_stream_set_ids(db, "empty", 5, &(blitzdb_stream_info){0}, 0), "make");
    note(db);
    return db;
}

static blitzdb *make_ranges(const char *path) {
    blitzdb *db = open_golden(path, 0);
    run(db, operation_range("b", 300, "new"));
    run(db, operation_joined(OPERATION_TXN, operation_range("b", 1, "x"), operation_range("b", 303, "yz")));
    note(db);
    return db;
}

static blitzdb *make_attachment_tail(const char *path) {
    blitzdb *db = open_golden(path, 0);
    set(db, "a", "value", 0);
    need_ok(blitzdb_attachment_set(db, "v", "one.", 4), "attach");
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    need_ok(blitzdb_attachment_set_tail(db, "v", 3, ", two.", 6), "attach a tail");
    note(db);
    return db;
}

/** The WAL has COPY_ELEMENT records with every flag, and their first source is in the snapshot. */
static blitzdb *make_list_moves(const char *path) {
    blitzdb *db = open_golden(path, 0);
    run(db, operation_elements(STEP_ADD, BLITZDB_TYPE_LIST, OPERATION_REFERENCED, 4));
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    for (unsigned ends = 0; ends < 3; ends++)
        need_ok(blitzdb_list_move(db, "l0", 2, ends % 2, "l1", 2, ends / 2, NULL, NULL, NULL), "move");
    need_ok(blitzdb_list_move(db, "l1", 2, BLITZDB_LIST_TAIL, "l1", 2, BLITZDB_LIST_HEAD, NULL, NULL, NULL),
            "rotate");
    note(db);
    return db;
}

/** All keys end up in the first 16 keyspaces, so the directory opens with the default options. */
static blitzdb *make_many_keyspaces(const char *path) {
    blitzdb *db = open_golden(path, 0);
    set(keyspace_of(db, 700), "a", "was in 700", 0);
    set(keyspace_of(db, 16), "b", "was in 16", 0);
    set(keyspace_of(db, 1023), "flushed", "value", 0);
    need_ok(blitzdb_swap_keyspaces(db, 1, 700), "swap");
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    set(keyspace_of(db, 1), "c", "is stored in 700", 0);
    need_ok(blitzdb_flush_keyspace(keyspace_of(db, 1023)), "flush");
    need_ok(blitzdb_swap_keyspaces(db, 2, 16), "swap");
    note(db);
    return db;
}

static blitzdb *make_partial_writes(const char *path) {
    struct operation field = operation_sized(operation_elements(STEP_ADD, BLITZDB_TYPE_HASH, 0, 2), 1024);
    blitzdb *db = open_golden(path, 0);
    run(db, operation_sized(operation_single(STEP_SET, 0, "large", "text"), 4200));
    run(db, field);
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    run(db, operation_range("large", 4, "PATCHED"));
    need_ok(blitzdb_expire(db, "large", 5, 60000), "expire");
    run(db, operation_between(STEP_COPY, "large", "copy"));
    run(db, operation_single(STEP_APPEND, 0, "copy", "APPENDED"));
    run(db, operation_between(STEP_RENAME, "large", "renamed"));
    field.steps[0].kind = STEP_EXPIRE_FIELDS;
    field.steps[0].expire_at_ms = MEM_ENV_START_MS + 60000;
    run(db, field);
    field.steps[0].expire_at_ms = 0;
    field.steps[0].count = 1;
    run(db, field);
    note(db);
    return db;
}

/** A small document and one of several pieces in the snapshot, and in the log every step on the latter. */
static blitzdb *make_json(const char *path) {
    static const char small[] =
        "{\"z\":[null,true,false,-1,18446744073709551615,1.0,0.1,\"\\u00e9\",{}],\"a\":[]}";
    blitzdb *db = open_golden(path, 0);
    need_ok(blitzdb_json_set(db, "small", 5, NULL, small, sizeof small - 1, NULL), "set");
    run(db, operation_elements(STEP_SET_ROOT, BLITZDB_TYPE_JSON, OPERATION_LONG, 40));
    need_ok(blitzdb_snapshot(db, NULL), "snapshot");
    for (enum step_kind kind = STEP_ADD; kind < STEP_STORE; kind++)
        if (step_takes(kind, BLITZDB_TYPE_JSON) && kind != STEP_SET_ROOT)
            run(db, operation_elements(kind, BLITZDB_TYPE_JSON,
                                       kind == STEP_CUT ? 1 : OPERATION_LONG + 20 + kind, 2));
    run(db, operation_elements(STEP_CONCAT, BLITZDB_TYPE_JSON, 9000, 1));
    note(db);
    return db;
}

/** Overwrites the middle of the last group with zeros, as if a sector had not been written. */
static void tear(const char *dir) {
    static uint8_t bytes[8192];
    char path[1024];
    (void)snprintf(path, sizeof path, "%s/log-0000000000000000", dir);
    FILE *file = fopen(path, "r+b");
    need(file != NULL, path);
    size_t size = fread(bytes, 1, sizeof bytes, file);
    while (size > 0 && bytes[size - 1] == 0)
        size--;
    memset(bytes + size - 30, 0, 20);
    need(fseek(file, 0, SEEK_SET) == 0 && fwrite(bytes, 1, size, file) == size, path);
    need(fclose(file) == 0, path);
}

static void copy_file(const char *from, const char *to) {
    static uint8_t bytes[65536];
    FILE *in = fopen(from, "rb");
    need(in != NULL, from);
    size_t size = fread(bytes, 1, sizeof bytes, in);
    need(size < sizeof bytes, from);
    (void)fclose(in);
    FILE *out = fopen(to, "wb");
    need(out != NULL && fwrite(bytes, 1, size, out) == size && fclose(out) == 0, to);
}

/** Copies the files of a database, but for its lock, which is made by whoever opens it. */
static void copy_files(const char *from, const char *to) {
    DIR *dir = opendir(from);
    need(dir != NULL, from);
    for (struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
        char source[1024];
        char target[1024];
        if (entry->d_name[0] == '.' || strcmp(entry->d_name, "LOCK") == 0)
            continue;
        (void)snprintf(source, sizeof source, "%s/%s", from, entry->d_name);
        (void)snprintf(target, sizeof target, "%s/%s", to, entry->d_name);
        copy_file(source, target);
    }
    (void)closedir(dir);
}

static const struct {
    const char *name;
    blitzdb *(*make)(const char *path);
    bool is_running; /**< copied while it is open */
    bool is_torn;
} directories[] = {
    {"snapshot_and_log", make_snapshot_and_log, false, false},
    {"all_records", make_all_records, false, false},
    {"closed_without_log", make_closed_without_log, false, false},
    {"snapshot_only", make_snapshot_only, false, false},
    {"swapped", make_swapped, false, false},
    {"expiries", make_expiries, false, false},
    {"segments", make_segments, false, false},
    {"running", make_running, true, false},
    {"torn", make_torn, true, true},
    {"collections", make_collections, false, false},
    {"large_collections", make_large_collections, false, false},
    {"carried_on", make_carried_on, false, false},
    {"one_job", make_one_job, false, false},
    {"streams", make_streams, false, false},
    {"ranges", make_ranges, false, false},
    {"partial_writes", make_partial_writes, false, false},
    {"many_keyspaces", make_many_keyspaces, false, false},
    {"json", make_json, false, false},
    {"attachment_tail", make_attachment_tail, false, false},
    {"list_moves", make_list_moves, false, false},
};

static void write_directory(const char *base, size_t index) {
    struct tmpdir work;
    char path[256];
    char live[TMPDIR_PATH_MAX + 8];
    tmpdir_create(&work);
    tmpdir_join(&work, "db", live, sizeof live);
    (void)snprintf(path, sizeof path, "%s/%s", base, directories[index].name);
    (void)snprintf(out_path, sizeof out_path, "%s/expected.txt", path);
    need(mkdir(path, 0755) == 0, path);
    blitzdb *db = directories[index].make(live);
    if (directories[index].is_running)
        copy_files(live, path);
    need_ok(blitzdb_close(db), "close");
    if (!directories[index].is_running)
        copy_files(live, path);
    if (directories[index].is_torn)
        tear(path);
    tmpdir_remove(&work);
}

static bool is_wanted(const char *name, int argc, char *argv[]) {
    bool is_named = argc == 2;
    for (int i = 2; i < argc; i++)
        is_named = is_named || strcmp(argv[i], name) == 0;
    return is_named;
}

int main(int argc, char *argv[]) {
    if (argc < 2) {
        (void)fprintf(stderr, "usage: make_golden DIRECTORY [NAME...]\n");
        return 2;
    }
    env = *blitzdb_env_default();
    env.random = fixed_random;
    env.now_ms = golden_now_ms;
    for (size_t i = 0; i < sizeof directories / sizeof directories[0]; i++)
        if (is_wanted(directories[i].name, argc, argv))
            write_directory(argv[1], i);
    return 0;
}
