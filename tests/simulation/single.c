#include "single.h"

#include <errno.h>
#include <string.h>

#include "data.h"
#include "history.h"

#define SINGLE_DIRECTORY "/data"

static struct observation written;

static int inject_nothing(struct disk *disk, enum disk_call call, const char *verb, const char *path) {
    (void)disk, (void)call, (void)verb, (void)path;
    return 0;
}

/** Opens the database as a single server does. The machine's faults must be switched off. */
static blitzdb_status open_single(struct machine *machine, uint32_t flags, blitzdb **db_out) {
    blitzdb_options options = {.struct_size = sizeof(options),
                               .flags = flags,
                               .shard_count = 1,
                               .recovery_threads = 1,
                               .env = &machine->env};
    return blitzdb_open(SINGLE_DIRECTORY, &options, db_out);
}

static void check(blitzdb_status status) {
    if (status != BLITZDB_OK)
        fail("the single server: %s", blitzdb_status_text(status));
}

/** Writes a WAL, a snapshot or both. */
static void write_database(struct machine *machine) {
    blitzdb *db = NULL;
    check(open_single(machine, 0, &db));
    for (unsigned i = 0, count = 1 + below(20); i < count; i++) {
        check(data_write(db));
        if (one_in(8))
            check(blitzdb_snapshot(db, NULL));
    }
    written = (struct observation){data_digest(db), 1, data_key_digest(db)};
    check(blitzdb_close(db));
}

void single_begin(struct machine *machine) {
    __typeof__(machine->disk.before) before = machine->disk.before;
    trace("m%u has the database of a single server", machine->number);
    counts.conversions++;
    machine->disk.before = inject_nothing;
    write_database(machine);
    machine->disk.before = before;
    machine->setup.single_dir = SINGLE_DIRECTORY;
    machine->setup.single_options = (blitzdb_options){.shard_count = 2, .recovery_threads = 1};
    history_write(0, written);
    history_answer(written, 0, true);
}

/** Version 0.1.1 starts as a single server in a member's directory only if it finds such a name. */
static int find_database_file(void *caller, const char *name) {
    (void)caller;
    bool is_found = strcmp(name, "MANIFEST") == 0 || strncmp(name, "log-0", strlen("log-0")) == 0 ||
                    strncmp(name, "snapshot-0", strlen("snapshot-0")) == 0;
    return is_found ? EEXIST : 0;
}

static bool has_group(void) {
    for (unsigned i = 0; i < machine_count; i++)
        if (machines[i].led_term != 0)
            return true;
    return false;
}

static void check_directory(struct machine *machine) {
    blitzdb *db = NULL;
    if (machine->env.list_dir(machine, SINGLE_DIRECTORY, find_database_file, NULL) == 0)
        return;
    if (has_group())
        fail("m%u keeps the single server's files, though the group has had a leader", machine->number);
    blitzdb_status status = open_single(machine, BLITZDB_OPEN_DETACHED, &db);
    if (status == BLITZDB_NOT_A_DATABASE)
        return;
    check(status);
    if (data_digest(db) != written.digest)
        fail("m%u would serve other data as a single server", machine->number);
    check(blitzdb_close(db));
}

void single_check(struct machine *machine) {
    if (machine->setup.single_dir == NULL)
        return;
    __typeof__(machine->disk.before) before = machine->disk.before;
    struct faults faults = machine->faults;
    machine->disk.before = inject_nothing;
    machine->faults = (struct faults){0};
    check_directory(machine);
    machine->disk.before = before;
    machine->faults = faults;
}
