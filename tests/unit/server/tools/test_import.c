/* An import delivers a key whole or not at all, also when memory runs out. */
#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stdio.h>
#include <string.h>

#include "aof_source.h"
#include "refuse_allocations.h"
#include "tmpdir.h"

/* Replays a log and takes all its entries. Returns false if that fails, which only memory may cause. */
static bool replay_log(const char *path) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_tally tally = {0};
    struct bzx_progress progress;
    struct bzx_aof_outcome outcome;
    struct bzx_entry entry;
    int whole = 0, others = 0;
    bzx_progress_begin(&progress, "replaying", "commands", true);
    struct bzx_source *source =
        bzx_aof_source_open(path, (struct bzx_choice){-1, NULL}, &tally, &progress, &outcome, &failure);
    while (source != NULL && source->next(source, &entry, &failure) == BZX_STEP_ENTRY) {
        bool is_whole = entry.key_size == 1 && memcmp(entry.key, "w", 1) == 0;
        whole += is_whole;
        others += !is_whole;
    }
    bzx_source_close(source);
    allocations_left = -1;
    cr_assert_eq(others, 0);
    cr_assert(failure.exit == BZX_EXIT_OK ? whole == 1 : strstr(failure.text, "memory") != NULL, "%s",
              failure.text);
    return failure.exit == BZX_EXIT_OK;
}

/* Whichever allocation fails, a key that an unknown command has changed does not arrive. */
Test(import, aof_damage_without_memory, .init = cr_redirect_stderr) {
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX + 16];
    tmpdir_create(&dir);
    tmpdir_join(&dir, "log.aof", path, sizeof path);
    FILE *file = fopen(path, "w");
    cr_assert_not_null(file);
    fputs("*3\r\n$4\r\nSADD\r\n$1\r\na\r\n$1\r\n1\r\n*1\r\n$5\r\nMULTI\r\n*2\r\n$6\r\nFUTURE\r\n$1\r\na\r\n"
          "*3\r\n$4\r\nCOPY\r\n$1\r\na\r\n$1\r\nb\r\n*2\r\n$4\r\nINCR\r\n$1\r\nw\r\n*1\r\n$4\r\nEXEC\r\n",
          file);
    cr_assert_eq(fclose(file), 0);
    int allowed = 0;

    do
        allocations_left = allowed++;
    while (!replay_log(path));

    cr_assert_gt(allowed, 10);
    tmpdir_remove(&dir);
}

/* Late expiries of fields are lowered in a copy of the value; without memory for it the call fails. */
Test(import, clamps_fields) {
    struct bzx_packing given = {.type = 0}, clamped = {.type = 0};
    struct bzx_entry entry = {.key = "k", .key_size = 1};
    uint64_t count = 0;
    bzx_packing_begin(&given, BLITZDB_TYPE_HASH);
    (void)bzx_packing_add(&given, &(blitzdb_element){"a", 1, "1", 1, 0, BZX_FIELD_EXPIRE_MAX_MS});
    (void)bzx_packing_add(&given, &(blitzdb_element){"b", 1, "2", 1, 0, INT64_MAX - 1});
    cr_assert(bzx_packing_end(&given, &entry));

    struct bzx_entry refused = entry;
    allocations_left = 0;
    bool is_done = bzx_entry_clamp_fields(&refused, &clamped, &(uint64_t){0});
    allocations_left = -1;
    cr_assert_not(is_done);
    cr_assert(bzx_entry_clamp_fields(&entry, &clamped, &count));

    cr_assert_eq(count, 1);
    cr_assert_eq(bzx_entry_measure(&entry).gone_at_ms, BZX_FIELD_EXPIRE_MAX_MS);
    bzx_byte_buffer_deinit(&given.bytes);
    bzx_byte_buffer_deinit(&clamped.bytes);
}
