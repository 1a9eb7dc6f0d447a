/* The subcommands that move keys: which source, which sink, and what their options must be. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "aof_source.h"
#include "dump_reader.h"
#include "dump_writer.h"
#include "export_sink.h"
#include "follow/follow.h"
#include "json_source.h"
#include "rdb_export/rdb_sink.h"
#include "rdb_source.h"
#include "transfer_work.h"
#include "verify/verify.h"

static const char *or_standard(const char *path) {
    return path != NULL ? path : "-";
}

int bzx_work_dump(struct bzx_work *work) {
    if (work->options.format == BZX_EXPORT_RDB)
        (void)fprintf(stderr, "warning: dump writes BlitzDB's own format, which Redis cannot load; for an "
                              "RDB file, use export\n");
    if (bzx_work_check_output(work) && bzx_work_open_source(work, work->options.dir, &work->options.server)) {
        work->sink = bzx_dump_sink_open(or_standard(work->options.output), &work->tally, &work->failure);
        if (work->sink != NULL)
            (void)bzx_work_move(work, "dumping");
    }
    return bzx_work_end(work, "dumped");
}

static struct bzx_sink *open_export_sink(struct bzx_work *work) {
    const struct bzx_options *options = &work->options;
    const struct bzx_rdb_sink_options rdb = {or_standard(options->output), options->rdb_target,
                                             .may_repeat_keys =
                                                 options->dir == NULL && !work->source->has_unique_keys,
                                             .progress = &work->progress};
    if (options->format == BZX_EXPORT_RDB)
        return bzx_rdb_sink_open(&rdb, &work->tally, &work->failure);
    return bzx_export_sink_open(rdb.path, options->format, &work->tally, &work->failure);
}

static bool is_same_file(const char *one, const char *other) {
    struct stat first, second;
    return one != NULL && other != NULL && stat(one, &first) == 0 && stat(other, &second) == 0 &&
           S_ISREG(first.st_mode) && first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

int bzx_work_export(struct bzx_work *work) {
    struct bzx_options *options = &work->options;
    bool is_named = options->dir != NULL || options->server.is_named;
    if (options->format == BZX_EXPORT_RDB && !bzx_work_check_output(work))
        return bzx_work_end(work, "exported");
    if (options->dump != NULL && is_named)
        (void)bzx_fail(&work->failure, BZX_EXIT_USAGE, "--dump is a source of its own; see --help");
    else if (is_same_file(options->dump, options->output))
        (void)bzx_fail(&work->failure, BZX_EXIT_USAGE,
                       "the export would replace its dump; name another file with -o");
    else if (options->dump != NULL)
        work->source = bzx_dump_source_open(options->dump, &work->tally, &work->failure);
    else
        (void)bzx_work_open_source(work, options->dir, &options->server);
    if (work->source != NULL) {
        work->sink = open_export_sink(work);
        if (work->sink != NULL)
            (void)bzx_work_move(work, "exporting");
    }
    return bzx_work_end(work, "exported");
}

int bzx_work_restore(struct bzx_work *work) {
    struct bzx_options *options = &work->options;
    const char *input = or_standard(options->input);
    if (strcmp(input, "-") == 0 && isatty(STDIN_FILENO) == 1)
        (void)bzx_fail(&work->failure, BZX_EXIT_USAGE, "name a dump with -i, or a pipe; see --help");
    else if (bzx_work_open_state(work, "blitzdb-restore.state", "dump", input)) {
        work->source = bzx_dump_source_open(input, &work->tally, &work->failure);
        if (work->source != NULL && bzx_work_open_sink(work))
            (void)bzx_work_move(work, "restoring");
    }
    return bzx_work_end(work, "restored");
}

/* An append-only log: it is replayed as a whole first. */
static bool open_aof(struct bzx_work *work) {
    const struct bzx_choice choice = {work->options.keyspace, work->options.pattern};
    struct bzx_aof_outcome outcome;
    bzx_progress_begin(&work->progress, "replaying", "commands", work->options.is_quiet);
    work->source = bzx_aof_source_open(work->options.aof, choice, &work->tally, &work->progress, &outcome,
                                       &work->failure);
    progress_line_clear(&work->progress.line);
    if (work->source == NULL)
        return false;
    if (!work->options.is_quiet)
        (void)fprintf(stderr, "replayed %llu commands\n", (unsigned long long)outcome.commands);
    if (outcome.truncated_bytes > 0) {
        (void)fprintf(stderr, "%s: cut off: its last %llu bytes are not a whole command or transaction\n",
                      work->options.aof, (unsigned long long)outcome.truncated_bytes);
        bzx_tally_skip(&work->tally, "unfinished command at the end", 1);
    }
    return true;
}

/* A server to import from. */
static bool open_server(struct bzx_work *work) {
    struct bzx_options *options = &work->options;
    char from[BZT_ENDPOINT_NAME_SIZE];
    bzt_endpoint_name(&options->from, from);
    return bzx_work_open_state(work, "blitzdb-import.state", "server", from) &&
           bzx_work_open_source(work, NULL, &options->from);
}

static bool open_rdb(struct bzx_work *work) {
    const struct bzx_options *options = &work->options;
    const struct bzx_choice choice = {options->keyspace, options->pattern};
    if (bzx_work_open_state(work, "blitzdb-import.state", "RDB", options->rdb))
        work->source = bzx_rdb_source_open(options->rdb, choice, &work->tally, &work->failure);
    return work->source != NULL;
}

static bool open_import_source(struct bzx_work *work) {
    struct bzx_options *options = &work->options;
    if (options->has_from + (options->rdb != NULL) + (options->aof != NULL) + (options->jsonl != NULL) != 1)
        return bzx_fail(&work->failure, BZX_EXIT_USAGE,
                        "name one source: --from URI, --rdb FILE, --aof PATH or --jsonl PATH; see --help");
    if (options->has_from)
        return open_server(work);
    if (options->rdb != NULL)
        return open_rdb(work);
    if (options->aof != NULL)
        return open_aof(work);
    if (!bzx_work_open_state(work, "blitzdb-import.state", "JSON lines", options->jsonl))
        return false;
    work->source = bzx_json_source_open(options->jsonl, &work->tally, &work->failure);
    return work->source != NULL;
}

static int verify_only(struct bzx_work *work) {
    if (work->options.mode != BZX_PUT_INTO_EMPTY) {
        (void)bzx_fail(
            &work->failure, BZX_EXIT_USAGE,
            "--verify alone copies nothing; import first, then verify without --replace and --skip-existing");
        return bzx_work_close(work);
    }
    bool is_incomplete = bzx_verify(work) && bzx_tally_skipped(&work->tally) > 0;
    int status = bzx_work_close(work);
    return is_incomplete ? BZX_EXIT_INCOMPLETE : status;
}

int bzx_work_import(struct bzx_work *work) {
    if (work->options.follows)
        return bzx_follow(work);
    if (work->options.verifies)
        return verify_only(work);
    if (open_import_source(work) && bzx_work_open_sink(work))
        (void)bzx_work_move(work, "importing");
    return bzx_work_end(work, "imported");
}
