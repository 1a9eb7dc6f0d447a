#include "history_tool.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/import_marks.h"
#include "bzt_interrupt.h"
#include "bzt_options.h"
#include "history_events.h"
#include "history_time.h"
#include "progress_line.h"
#include "raft/storage/audit.h"
#include "raft/storage/history_source.h"
#include "sharding/recovered_shard.h"
#include "staged_directory.h"

enum { EXIT_USAGE = 2, EXIT_INTERRUPTED = 130, WITHIN_MS = 3600 * 1000 };

static const char help[] =
    "Usage: blitzdb-cli history --dir DIR [--around TIME] [--within DURATION] [--deletions N]\n"
    "       blitzdb-cli recover --dir DIR --time TIME|--position N --output NEW-DIR\n"
    "\n"
    "history lists the flushes, swaps and large deletions in the directory of a server or a member.\n"
    "recover writes a new directory with the data as of a time or a log position.\n"
    "Neither changes DIR, and the server may be running.\n"
    "\n"
    "  --dir DIR          the data directory\n"
    "  --around TIME      list only the events near this time\n"
    "  --within DURATION  how near, such as 10m or 2d (default 1h)\n"
    "  --deletions N      the keys in a second, or elements at once, that count as large (default 1000)\n"
    "  --time TIME        restore the writes up to this time\n"
    "  --position N       restore the writes up to this log position, as history prints it\n"
    "  -o, --output DIR   the new directory, which must be absent or empty\n"
    "  -q, --quiet        show no progress\n"
    "\n"
    "TIME is 2026-03-01T14:05:00Z, '2026-03-01 14:05' or 14:05 in local time, a Unix time, or '10m ago'.\n";

struct tool {
    bool recovers, is_quiet, wants_help;
    const char *dir, *output, *time, *within;
    uint64_t position; /**< UINT64_MAX if the user gave no position */
    int64_t time_ms;
    blitzdb_history_point point; /**< the point to restore, and afterwards the point that was restored */
    struct history_events events;
    blitzdb_history_options options;
    blitzdb_error error;
    struct progress_line progress;
    uint32_t phase;
    uint64_t foreign_key_count; /**< the keys of other shards that were left out */
};

bool history_tool_knows(const char *subcommand) {
    return strcmp(subcommand, "history") == 0 || strcmp(subcommand, "recover") == 0;
}

/* ---- Options ---- */

static bool check_options(struct tool *tool, struct bzt_error *error) {
    const blitzdb_env *env = blitzdb_env_default();
    if (tool->dir == NULL || tool->dir[0] == '\0')
        return bzt_error_set(error, "give the data directory with --dir");
    if (tool->recovers && (tool->output == NULL || tool->output[0] == '\0'))
        return bzt_error_set(error, "give the new directory with --output");
    if (tool->recovers && (tool->time != NULL) == (tool->position != UINT64_MAX))
        return bzt_error_set(error, "give either --time or --position");
    if (tool->time != NULL && !history_time_read(tool->time, env->now_ms(env->user), &tool->time_ms))
        return bzt_error_set(error, "'%s' is not a time such as 2026-03-01T14:05:00Z, 14:05 or '10m ago'",
                             tool->time);
    if (tool->within != NULL && tool->time == NULL)
        return bzt_error_set(error, "--within needs --around");
    if (tool->within != NULL && !history_duration_read(tool->within, &tool->events.within_ms))
        return bzt_error_set(error, "'%s' is not a duration such as 90s, 10m or 2d", tool->within);
    return true;
}

static bool read_options(struct tool *tool, struct bzt_arguments arguments, struct bzt_error *error) {
    const struct bzt_option_row common[] = {
        {"--dir", NULL, BZT_OPTION_ONCE, .target = &tool->dir},
        {"--quiet", "-q", BZT_OPTION_FLAG, .target = &tool->is_quiet},
        {"--help", NULL, BZT_OPTION_FLAG, .target = &tool->wants_help},
    };
    const struct bzt_option_row own[2][3] = {
        {{"--around", NULL, BZT_OPTION_ONCE, .target = &tool->time},
         {"--within", NULL, BZT_OPTION_ONCE, .target = &tool->within},
         {"--deletions", NULL, BZT_OPTION_NUMBER, &tool->options.deletions_min, .least = 1,
          .most = INT64_MAX}},
        {{"--time", NULL, BZT_OPTION_ONCE, .target = &tool->time},
         {"--position", NULL, BZT_OPTION_NUMBER, &tool->position, .most = INT64_MAX},
         {"--output", "-o", BZT_OPTION_ONCE, .target = &tool->output}},
    };
    for (; arguments.index < arguments.argc; arguments.index++) {
        enum bzt_option taken = bzt_options_take(common, sizeof common / sizeof *common, &arguments, error);
        if (taken == BZT_OPTION_OTHER)
            taken = bzt_options_take(own[tool->recovers], sizeof *own / sizeof **own, &arguments, error);
        if (taken == BZT_OPTION_OTHER)
            return bzt_error_set(error, "unknown argument '%s'", arguments.argv[arguments.index]);
        if (taken == BZT_OPTION_WRONG)
            return false;
    }
    return tool->wants_help || check_options(tool, error);
}

/* ---- Listing ---- */

static int show_percentage(void *user, const blitzdb_progress *progress) {
    struct tool *tool = user;
    progress_line_show(
        &tool->progress,
        progress->bytes_total > 0 ? (double)progress->bytes_done / (double)progress->bytes_total : -1, NULL);
    return bzt_interrupted();
}

static int show_progress(void *user, const blitzdb_progress *progress) {
    struct tool *tool = user;
    if (progress->phase != tool->phase) {
        tool->phase = progress->phase;
        progress_line_clear(&tool->progress);
        progress_line_begin(&tool->progress,
                            tool->phase == BLITZDB_PHASE_SNAPSHOT ? "reading the snapshot"
                            : tool->phase == BLITZDB_PHASE_LOG    ? "reading the log"
                                                                  : "writing the new directory",
                            tool->is_quiet);
    }
    return show_percentage(tool, progress);
}

static void show_event(void *user, const blitzdb_history_event *event) {
    struct tool *tool = user;
    progress_line_clear(&tool->progress);
    history_events_add(&tool->events, event);
}

/** Reads the history, and prints the range that can be restored. */
static blitzdb_status list(struct tool *tool, FILE *out) {
    blitzdb_history_point first, last;
    blitzdb_status status = blitzdb_history_list(tool->dir, &tool->options, &first, &last);
    progress_line_clear(&tool->progress);
    if (status == BLITZDB_OK)
        fprintf(out, "The history reaches from %s (position %" PRIu64 ") to %s (position %" PRIu64 ").\n",
                history_time_print(first.time_ms).text, first.position, history_time_print(last.time_ms).text,
                last.position);
    return status;
}

static int fail(struct tool *tool, blitzdb_status status) {
    progress_line_clear(&tool->progress);
    if (status == BLITZDB_CANCELED) {
        fputs("blitzdb-cli: interrupted; nothing was written\n", stderr);
        return EXIT_INTERRUPTED;
    }
    fprintf(stderr, "blitzdb-cli: %s\n", tool->error.text);
    return EXIT_FAILURE;
}

static int run_history(struct tool *tool) {
    tool->events.around_ms = tool->time_ms;
    tool->options.event = show_event;
    blitzdb_status status = list(tool, stdout);
    if (status != BLITZDB_OK)
        return fail(tool, status);
    history_events_finish(&tool->events, tool->dir);
    return EXIT_SUCCESS;
}

/* ---- Restoring ---- */

/** Removes the slot map and the keys of other shards from the new database. */
static blitzdb_status detach_from_cluster(struct tool *tool, const char *path) {
    const blitzdb_options options = {.struct_size = sizeof options,
                                     .flags = BLITZDB_OPEN_MUST_EXIST,
                                     .keyspaces = BLITZDB_KEYSPACES_MAX,
                                     .error = &tool->error,
                                     .progress = show_percentage,
                                     .progress_user = tool};
    blitzdb *db;
    progress_line_clear(&tool->progress);
    progress_line_begin(&tool->progress, "checking for keys of other groups", tool->is_quiet);
    blitzdb_status status = blitzdb_open(path, &options, &db);
    if (status != BLITZDB_OK)
        return status;
    status = bzs_recovered_shard_detach(db, &tool->foreign_key_count);
    blitzdb_status close_status = blitzdb_close(db);
    status = status != BLITZDB_OK ? status : close_status;
    if (status != BLITZDB_OK)
        snprintf(tool->error.text, sizeof tool->error.text, "cannot leave out the keys of other groups: %s",
                 blitzdb_status_text(status));
    return status;
}

static blitzdb_status copy_import_mark(struct tool *tool, const char *path) {
    if (!bzs_import_directory_is_marked(tool->dir) || bzs_import_mark_directory(path) == BLITZDB_OK)
        return BLITZDB_OK;
    snprintf(tool->error.text, sizeof tool->error.text, "cannot create %.150s/%s", path,
             BZS_IMPORT_PARTIAL_FILE);
    return BLITZDB_IO;
}

/**
 * Writes the new database into a directory, and copies the mark of an unfinished import. The mark is a file
 * and has no log position, so it is copied even if the restored point precedes the import.
 */
static blitzdb_status restore_into(void *user, const char *path) {
    struct tool *tool = user;
    blitzdb_status status = blitzdb_history_restore(tool->dir, path, &tool->options, &tool->point);
    if (status == BLITZDB_OK && tool->options.source != NULL)
        status = detach_from_cluster(tool, path);
    return status == BLITZDB_OK ? copy_import_mark(tool, path) : status;
}

static int run_recover(struct tool *tool) {
    tool->point = (blitzdb_history_point){tool->time_ms, tool->position};
    blitzdb_status status =
        bzt_staged_directory_write(tool->dir, tool->output, restore_into, tool, &tool->error);
    if (status == BLITZDB_OK) {
        progress_line_clear(&tool->progress);
        if (bzs_import_directory_is_marked(tool->output)) {
            bzs_import_warn(tool->dir);
            fprintf(stderr, "%s has the same mark; if this point precedes the import, delete its file %s\n",
                    tool->output, BZS_IMPORT_PARTIAL_FILE);
        }
        if (tool->foreign_key_count > 0)
            fprintf(stderr,
                    "Keys left out: %" PRIu64 ". They were hidden copies from a slot migration.\n"
                    "To get them, recover a point at which a group owned their slots.\n",
                    tool->foreign_key_count);
        printf("%s holds the data as of position %" PRIu64 ", which the log had reached at %s.\n",
               tool->output, tool->point.position, history_time_print(tool->point.time_ms).text);
        return EXIT_SUCCESS;
    }
    int exit_status = fail(tool, status);
    if (status != BLITZDB_NOT_FOUND && status != BLITZDB_CORRUPT)
        return exit_status;
    if (tool->time != NULL)
        fprintf(stderr, "The time that you gave is %s.\n", history_time_print(tool->time_ms).text);
    if (list(tool, stderr) == BLITZDB_OK && status == BLITZDB_CORRUPT)
        fputs("It has gaps, which blitzdb-cli history lists, or the server has just removed old files.\n",
              stderr);
    return exit_status;
}

static int run(struct tool *tool) {
    blitzdb_history_source *source = NULL;
    if (bzs_audit_applies(blitzdb_env_default(), tool->dir)) {
        source = bzs_history_source_open(blitzdb_env_default(), tool->dir, &tool->error);
        if (source == NULL)
            return fail(tool, tool->error.status);
        /* A restored database does not belong to the old group. That group's users would override the new
         * configuration, and bring back passwords that have been revoked since. The slot map is removed
         * later, by detach_from_cluster(). */
        static const char *const group_state[] = {"blitzdb.users", NULL};
        tool->options.omitted_attachments = group_state;
    }
    tool->options.source = source;
    int exit_status = tool->recovers ? run_recover(tool) : run_history(tool);
    bzs_history_source_close(source);
    return exit_status;
}

int history_tool_run(int argc, char **argv) {
    struct tool tool = {.recovers = strcmp(argv[0], "recover") == 0,
                        .position = UINT64_MAX,
                        .events.within_ms = WITHIN_MS,
                        .options = BLITZDB_HISTORY_OPTIONS_INIT};
    struct bzt_error error;
    if (!read_options(&tool, (struct bzt_arguments){argc, argv, 1}, &error)) {
        fprintf(stderr, "blitzdb-cli: %s; see blitzdb-cli %s --help\n", error.text, argv[0]);
        return EXIT_USAGE;
    }
    if (tool.wants_help) {
        fputs(help, stdout);
        return EXIT_SUCCESS;
    }
    tool.options.error = &tool.error;
    tool.options.progress = show_progress;
    tool.options.user = &tool;
    if (bzt_interrupt_catch(BZT_INTERRUPT_FIRST))
        bzt_interrupt_catch_ends(BZT_INTERRUPT_FIRST);
    return run(&tool);
}
