#include "target/preflight.h"

#include <inttypes.h>
#include <stdlib.h>

#include "server_source.h"
#include "target/masters.h"
#include "target/target_check.h"

static struct bzx_choice choice_of(const struct bzx_options *options) {
    return (struct bzx_choice){options->keyspace, options->pattern};
}

static bool read_entries(struct bzx_survey *survey, const struct bzx_options *options,
                         struct bzx_source *source, struct bzx_failure *failure) {
    struct bzx_progress progress;
    bzx_progress_begin(&progress, "checking", "keys", options->is_quiet);
    return bzx_survey_source(survey, source, choice_of(options), &progress, failure);
}

/*
 * Surveys a file, and warns of the data that cannot be imported. That data is counted and named later, when
 * the file is read for the import.
 */
static bool survey_file(struct bzx_survey *survey, const struct bzx_options *options,
                        struct bzx_source *source, struct bzx_failure *failure) {
    struct bzx_tally *tally = source->tally;
    const struct bzx_tally before = *tally;
    *tally = (struct bzx_tally){.is_silent = true};
    bool is_read = read_entries(survey, options, source, failure) && source->rewind(source, failure);
    for (unsigned kind = 0; is_read && !options->is_quiet && kind < tally->kinds; kind++)
        (void)fprintf(stderr, "warning: cannot import %" PRIu64 " x %s\n", tally->skipped[kind].count,
                      tally->skipped[kind].name);
    *tally = before;
    return is_read;
}

static bool ask_masters(struct bzx_survey *survey, const struct bzx_options *options,
                        struct bzx_masters *masters, struct bzx_failure *failure) {
    for (size_t i = 0; i < bzx_masters_count(masters); i++) {
        struct bzt_client *client = bzx_masters_connect(masters, i, failure);
        bool is_asked = client != NULL && bzx_survey_server(survey, client, choice_of(options), failure);
        bzt_client_close(client);
        if (!is_asked)
            return false;
    }
    return true;
}

static bool read_masters(struct bzx_survey *survey, const struct bzx_options *options,
                         struct bzx_masters *masters, struct bzx_failure *failure) {
    struct bzx_tally tally = {.is_silent = true};
    *survey = (struct bzx_survey){.is_quiet = options->is_quiet};
    for (size_t i = 0; i < bzx_masters_count(masters); i++) {
        struct bzt_client *client = bzx_masters_connect(masters, i, failure);
        struct bzx_source *source =
            client != NULL ? bzx_server_source(client, options->keyspace, options->pattern, &tally, failure)
                           : NULL;
        bool is_read = source != NULL && read_entries(survey, options, source, failure);
        bzx_source_close(source);
        if (!is_read)
            return false;
    }
    return true;
}

static bool survey_server(struct bzx_survey *survey, struct bzx_options *options,
                          struct bzx_deployment *deployment, struct bzx_failure *failure) {
    struct bzx_masters masters;
    bool is_surveyed = bzx_masters_open(&masters, &options->from, options->from_master, failure) &&
                       ask_masters(survey, options, &masters, failure) &&
                       (deployment == NULL || !bzx_target_is_in_doubt(deployment, survey) ||
                        read_masters(survey, options, &masters, failure));
    bzx_masters_close(&masters);
    return is_surveyed;
}

static bool check_directory(const struct bzx_survey *survey, struct bzx_failure *failure) {
    return survey->highest_keyspace < BLITZDB_KEYSPACES_MAX ||
           bzx_fail(
               failure, BZX_EXIT_FAILED,
               "the source has keys in keyspace %u, and a database has keyspaces 0 to %d; take one keyspace "
               "with -n; nothing was changed",
               survey->highest_keyspace, BLITZDB_KEYSPACES_MAX - 1);
}

bool bzx_preflight(struct bzx_options *options, struct bzx_source *source, struct bzx_deployment *deployment,
                   struct bzx_failure *failure) {
    struct bzx_survey *survey = calloc(1, sizeof *survey);
    if (survey == NULL)
        return bzx_fail_memory(failure);
    survey->is_quiet = options->is_quiet;
    survey->has_unique_keys = options->rdb != NULL || options->aof != NULL;
    bool is_fit = options->has_from ? survey_server(survey, options, deployment, failure)
                                    : source->rewind == NULL || survey_file(survey, options, source, failure);
    is_fit = is_fit && (deployment != NULL ? bzx_target_check(deployment, survey, options->mode, failure)
                                           : check_directory(survey, failure));
    free(survey);
    return is_fit;
}
