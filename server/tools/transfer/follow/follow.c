#include "follow/follow.h"

#include <inttypes.h>

#include "bzt_interrupt.h"
#include "follow/follower.h"
#include "follow/left_out.h"
#include "target/preflight.h"
#include "verify/verify.h"

enum { DISCOVERY_PAUSE_MS = 500 };

static bool check_options(struct bzx_work *work) {
    const struct bzx_options *options = &work->options;
    if (!options->has_from || options->rdb != NULL || options->aof != NULL || options->jsonl != NULL)
        return bzx_fail(&work->failure, BZX_EXIT_USAGE,
                        "--follow needs --from as the only source; see --help");
    if (options->dir != NULL)
        return bzx_fail(&work->failure, BZX_EXIT_USAGE,
                        "--follow needs a running server as its target; start one on the directory");
    if (options->from.is_database_in_uri)
        return bzx_fail(&work->failure, BZX_EXIT_USAGE,
                        "--follow copies all databases; remove the database number from the URI of --from");
    if (options->keyspace >= 0 || options->pattern != NULL || options->mode == BZX_PUT_SKIP_EXISTING)
        return bzx_fail(
            &work->failure, BZX_EXIT_USAGE,
            "--follow makes the target equal to the whole source, so it cannot be combined with -n, "
            "--pattern or --skip-existing");
    return true;
}

/* Checks that the target has no keys except those of an unfinished import, because a resync deletes keys. */
static bool admit_target(struct bzx_work *work, bool *is_unfinished_out) {
    if (!bzx_work_open_deployment(work) ||
        !bzx_target_read_baseline(work->deployment, &work->baseline, &work->failure))
        return false;
    if (work->baseline.lacks_import_command)
        return bzx_fail(&work->failure, BZX_EXIT_FAILED,
                        "--follow needs BlitzDB 0.1.2 or later as its target, in every group; upgrade it, or "
                        "import without --follow while the source's writers are stopped");
    *is_unfinished_out = work->baseline.has_unfinished_import;
    if (work->baseline.keys > 0 && !*is_unfinished_out)
        return bzx_fail(&work->failure, BZX_EXIT_FAILED,
                        "the target holds %" PRIu64
                        " keys already, and --follow needs an empty one; flush it first",
                        work->baseline.keys);
    if (work->baseline.keys > 0 && work->options.mode != BZX_PUT_REPLACE)
        return bzx_fail(&work->failure, BZX_EXIT_FAILED,
                        "the target holds %" PRIu64
                        " keys of an unfinished import, or of clients that have written to it since; "
                        "add --replace to delete all of them and start again",
                        work->baseline.keys);
    work->options.mode = *is_unfinished_out ? BZX_PUT_REPLACE : BZX_PUT_INTO_EMPTY;
    if (!bzx_preflight(&work->options, NULL, work->deployment, &work->failure))
        return false;
    if (*is_unfinished_out)
        (void)fprintf(stderr, "the target holds an unfinished import, whose keys are replaced\n");
    work->baseline.keys = 0; /* The import deletes the old keys, so any evicted key came from the source. */
    return true;
}

/*
 * Retries until the source's topology can be read, which requires that no slot is migrating. If the run is
 * interrupted, sets `work->failure` and returns NULL.
 */
static struct bzx_topology *discover_again(struct bzx_work *work) {
    bool has_noticed_signal = false;
    for (bool has_explained = false; !bzt_interrupt_wait(DISCOVERY_PAUSE_MS); has_explained = true) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        struct bzx_topology *topology =
            bzx_topology_discover(&work->options.from, work->options.from_master, &failure);
        if (topology != NULL)
            return topology;
        if (!has_explained)
            (void)fprintf(stderr, "waiting for the source: %s\n", failure.text);
        if (!has_noticed_signal && bzx_follower_is_asked_to_finish()) {
            has_noticed_signal = true;
            (void)fprintf(stderr, "the import can finish only after that wait; a second signal aborts it\n");
        }
    }
    (void)bzx_fail_stopped(&work->failure);
    return NULL;
}

/* Follows the source until the import has ended or failed. It may replace the topology. */
static bool follow_source(struct bzx_work *work, struct bzx_applier *applier, struct bzx_topology **topology,
                          struct bzx_follower_state *state) {
    bzx_follower_catch_signals();
    while (*topology != NULL) {
        applier->topology = *topology;
        if (bzx_follower_run(applier, state))
            return true;
        if (work->failure.exit != BZX_EXIT_OK)
            return false;
        progress_line_clear(applier->line);
        (void)fprintf(stderr, "%s, so the import starts again\n",
                      bzx_writer_has_gap(applier->writer) ? "the target has lost writes"
                                                          : "slots of the source have moved");
        bzx_topology_leave(*topology, &work->options.from);
        *topology = discover_again(work);
    }
    return false;
}

static void import(struct bzx_work *work, struct bzx_topology **topology, struct bzx_follower_state *state) {
    struct bzx_applier applier = {.deployment = work->deployment,
                                  .tally = &work->tally,
                                  .line = &work->progress.line,
                                  .failure = &work->failure};
    bzx_progress_begin(&work->progress, "following", "keys", work->options.is_quiet);
    applier.writer = bzx_writer_create(work->deployment, applier.tally, applier.line, applier.failure);
    if (applier.writer != NULL && follow_source(work, &applier, topology, state) &&
        bzx_left_out_report(&applier))
        bzx_target_report_evictions(work->deployment, &work->baseline, "repeat the run into an empty target",
                                    &work->tally);
    progress_line_clear(applier.line);
    (void)bzt_interrupt_catch(BZT_INTERRUPT_FIRST);
    bzt_interrupt_catch_ends(BZT_INTERRUPT_FIRST);
    bzx_writer_destroy(applier.writer);
    bzs_replay_destroy(applier.replay);
    bzs_replay_destroy(applier.mirror);
    bzx_byte_buffer_deinit(&applier.argv);
    bzx_library_versions_clear(&applier.libraries);
    if (applier.left_out != NULL && blitzdb_close(applier.left_out) != BLITZDB_OK)
        (void)bzx_fail_memory(&work->failure);
}

/* Prints the summary, verifies if the user has asked for it, and returns true if something was left out. */
static bool conclude(struct bzx_work *work, const struct bzx_follower_state *state) {
    bool is_incomplete = bzx_tally_skipped(&work->tally) > 0 || work->tally.needs_attention;
    if (!work->options.is_quiet || is_incomplete) {
        bzx_tally_print(&work->tally, stderr, "imported", progress_line_seconds(&work->progress.line));
        (void)fprintf(stderr, "applied %" PRIu64 " command%s; the import is finished\n", state->commands,
                      state->commands == 1 ? "" : "s");
    }
    bzx_tally_print_notice(&work->tally, stderr);
    work->tally = (struct bzx_tally){0};
    return (work->options.verifies && bzx_verify(work) && bzx_tally_skipped(&work->tally) > 0) ||
           is_incomplete;
}

int bzx_follow(struct bzx_work *work) {
    struct bzx_follower_state state = {false, 0};
    struct bzx_topology *topology = NULL;
    if (check_options(work) && bzx_work_prepare(work, &work->options.from, true))
        topology = bzx_topology_discover(&work->options.from, work->options.from_master, &work->failure);
    if (topology != NULL && bzx_topology_can_be_followed(topology, &work->failure) &&
        admit_target(work, &state.target_has_keys))
        import(work, &topology, &state);
    if (topology != NULL && work->options.verifies && work->failure.exit == BZX_EXIT_OK)
        bzx_topology_leave(topology, &work->options.from);
    else
        bzx_topology_destroy(topology);
    if (work->failure.exit != BZX_EXIT_OK && state.target_has_keys)
        (void)fprintf(
            stderr,
            "blitzdb-cli import: the target is incomplete; the same command with --replace starts again\n");
    bool is_incomplete = work->failure.exit == BZX_EXIT_OK && conclude(work, &state);
    int status = bzx_work_close(work);
    return status == BZX_EXIT_OK && is_incomplete ? BZX_EXIT_INCOMPLETE : status;
}
