/* Tests of the sink that writes RDB files. The integration tests load such files into real servers. */
#include <criterion/criterion.h>
#include <unistd.h>

#include "library_entry.h"
#include "rdb_export/rdb_sink.h"
#include "rdb_source.h"
#include "refuse_allocations.h"
#include "tmpdir.h"

enum { KEYS = 2000 };

static struct tmpdir folder;
static char path[TMPDIR_PATH_MAX + 16];
static struct bzx_failure failure;

static void create_folder(void) {
    tmpdir_create(&folder);
    tmpdir_join(&folder, "x.rdb", path, sizeof path);
}

static void remove_folder(void) {
    tmpdir_remove(&folder);
}

TestSuite(rdb_sink, .init = create_folder, .fini = remove_folder);

/** Writes a library, and then each of ::KEYS sets twice, in each of two keyspaces that take turns. */
static bool write_file(void) {
    static struct bzx_progress progress;
    struct bzx_tally tally = {0};
    const struct bzx_rdb_sink_options options = {path, BZS_RDB_AUTO, .may_repeat_keys = true,
                                                 .progress = &progress};
    const struct bzx_entry library = bzx_library_entry(bzs_slice_of("#!lua name=a\n"));
    failure = (struct bzx_failure){0};
    struct bzx_sink *sink = bzx_rdb_sink_open(&options, &tally, &failure);
    bool is_written = sink != NULL && sink->put(sink, &library, &failure);
    for (unsigned i = 0; i < 4 * KEYS && is_written; i++) {
        const unsigned key = i / 2 % KEYS;
        const struct bzx_entry entry = {&key, sizeof key,        "\1a",
                                        2,    .keyspace = i % 2, .type = BLITZDB_TYPE_SET};
        is_written = sink->put(sink, &entry, &failure);
    }
    is_written = is_written && sink->finish(sink, &failure);
    bzx_sink_close(sink);
    return is_written;
}

static void expect_each_key_once(void) {
    struct bzx_tally tally = {0};
    struct bzx_source *source = bzx_rdb_source_open(path, (struct bzx_choice){-1, NULL}, &tally, &failure);
    unsigned counts[2] = {0};
    cr_assert_not_null(source, "%s", failure.text);
    for (struct bzx_entry entry; source->next(source, &entry, &failure) == BZX_STEP_ENTRY;)
        counts[entry.keyspace] += entry.type == BLITZDB_TYPE_SET;
    bzx_source_close(source);
    cr_assert(counts[0] == KEYS && counts[1] == KEYS, "%u and %u keys", counts[0], counts[1]);
}

/* Redis refuses a file that has a key twice. */
Test(rdb_sink, writes_a_repeated_key_once) {
    cr_assert(write_file(), "%s", failure.text);

    expect_each_key_once();
}

Test(rdb_sink, leaves_no_partial_file_if_memory_runs_out) {
    for (int allowed = 0;; allowed++) {
        allocations_left = allowed;
        const bool is_written = write_file();
        allocations_left = -1;
        if (is_written)
            break;
        cr_assert_eq(failure.exit, BZX_EXIT_FAILED);
        /* Only the sync of the directory comes after the file has its name. */
        if (access(path, F_OK) == 0)
            expect_each_key_once();
    }

    expect_each_key_once();
}
