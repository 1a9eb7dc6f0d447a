#include "target/preflight.h"

#include <inttypes.h>
#include <stdlib.h>

#include "server_source.h"
#include "target/masters.h"
#include "target/target_check.h"

static struct bzx_choice choice_of(const struct bzx_options *options) {
    return (struct bzx_choice){options->keyspace, options->pattern};
}

static bool read_entries(struct bzx_source_stats *stats, const struct bzx_options *options,
                         struct bzx_source *source, struct bzx_failure *failure) {
    struct bzx_progress progress;
    bzx_progress_begin(&progress, "checking", "keys", options->is_quiet);
    return bzx_source_stats_scan(stats, source, choice_of(options), &progress, failure);
}

/*
 * Measures a file, and warns of the data that cannot be imported. That data is counted and named later, when
 * the file is read for the import.
 */
static bool measure_file(struct bzx_source_stats *stats, const struct bzx_options *options,
                         struct bzx_source *source, struct bzx_failure *failure) {
    struct bzx_tally *tally = source->tally;
    const struct bzx_tally before = *tally;
    *tally = (struct bzx_tally){.is_silent = true};
    bool is_read = read_entries(stats, options, source, failure) && source->rewind(source, failure);
    for (unsigned kind = 0; is_read && !options->is_quiet && kind < tally->kinds; kind++)
        (void)fprintf(stderr, "warning: cannot import %" PRIu64 " x %s\n", tally->skipped[kind].count,
                      tally->skipped[kind].name);
    *tally = before;
    return is_read;
}

static bool ask_masters(struct bzx_source_stats *stats, const struct bzx_options *options,
                        struct bzx_masters *masters, struct bzx_failure *failure) {
    for (size_t i = 0; i < bzx_masters_count(masters); i++) {
        struct bzt_client *client = bzx_masters_connect(masters, i, failure);
        bool is_asked = client != NULL && bzx_source_stats_query(stats, client, choice_of(options), failure);
        bzt_client_close(client);
        if (!is_asked)
            return false;
    }
    return true;
}

static bool read_masters(struct bzx_source_stats *stats, const struct bzx_options *options,
                         struct bzx_masters *masters, struct bzx_failure *failure) {
    struct bzx_tally tally = {.is_silent = true};
    *stats = (struct bzx_source_stats){.is_quiet = options->is_quiet};
    for (size_t i = 0; i < bzx_masters_count(masters); i++) {
        struct bzt_client *client = bzx_masters_connect(masters, i, failure);
        struct bzx_source *source =
            client != NULL ? bzx_server_source(client, options->keyspace, options->pattern, &tally, failure)
                           : NULL;
        bool is_read = source != NULL && read_entries(stats, options, source, failure);
        bzx_source_close(source);
        if (!is_read)
            return false;
    }
    return true;
}

static bool measure_server(struct bzx_source_stats *stats, struct bzx_options *options,
                           struct bzx_deployment *deployment, struct bzx_failure *failure) {
    struct bzx_masters masters;
    bool is_measured = bzx_masters_open(&masters, &options->from, options->from_master, failure) &&
                       ask_masters(stats, options, &masters, failure) &&
                       (deployment == NULL || !bzx_target_needs_exact_stats(deployment, stats) ||
                        read_masters(stats, options, &masters, failure));
    bzx_masters_close(&masters);
    return is_measured;
}

static bool check_directory(const struct bzx_source_stats *stats, struct bzx_failure *failure) {
    return stats->highest_keyspace < BLITZDB_KEYSPACES_MAX ||
           bzx_fail(
               failure, BZX_EXIT_FAILED,
               "the source has keys in keyspace %u, and a database has keyspaces 0 to %d; take one keyspace "
               "with -n; nothing was changed",
               stats->highest_keyspace, BLITZDB_KEYSPACES_MAX - 1);
}

bool bzx_preflight(struct bzx_options *options, struct bzx_source *source, struct bzx_deployment *deployment,
                   struct bzx_failure *failure) {
    struct bzx_source_stats *stats = calloc(1, sizeof *stats);
    if (stats == NULL)
        return bzx_fail_memory(failure);
    stats->is_quiet = options->is_quiet;
    stats->has_unique_keys = options->rdb != NULL || options->aof != NULL;
    bool is_fit = options->has_from ? measure_server(stats, options, deployment, failure)
                                    : source->rewind == NULL || measure_file(stats, options, source, failure);
    is_fit = is_fit && (deployment != NULL ? bzx_target_check(deployment, stats, options->mode, failure)
                                           : check_directory(stats, failure));
    free(stats);
    return is_fit;
}
