#include "transfer_work.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/exact_source.h"
#include "base/import_marks.h"
#include "bzt_group.h"
#include "bzt_interrupt.h"
#include "database_door.h"
#include "replica/topology_source.h"
#include "server_source.h"
#include "target/preflight.h"
#include "target/routing_sink.h"

static void fail_to_connect(struct bzx_work *work, const struct bzt_error *error) {
    (void)bzx_fail_request(&work->failure, error->text);
}

bool bzx_work_prepare(struct bzx_work *work, struct bzt_endpoint *endpoint, bool is_interruptible) {
    struct bzt_error error = {""};
    const char *warning = bzt_endpoint_warning(endpoint);
    if (warning != NULL && endpoint == &work->options.from)
        warning =
            "Warning: a password among the arguments can be seen by other users and stays in the shell's "
            "history; the variable BLITZDBCLI_FROM_AUTH is safer.";
    if (warning != NULL && !work->options.is_quiet)
        (void)fprintf(stderr, "%s\n", warning);
    endpoint->interrupt_fd = is_interruptible ? bzt_interrupt_fd() : -1;
    if (!bzt_endpoint_prepare(endpoint, &error)) {
        fail_to_connect(work, &error);
        return false;
    }
    endpoint->hides_warning = true; /* Later connections neither warn nor ask again. */
    endpoint->asks_password = false;
    return true;
}

struct bzt_client *bzx_work_connect(struct bzx_work *work, struct bzt_endpoint *endpoint,
                                    bool is_interruptible) {
    struct bzt_error error = {""};
    if (!bzx_work_prepare(work, endpoint, is_interruptible))
        return NULL;
    struct bzt_client *client = bzt_client_open(endpoint, &error);
    if (client == NULL)
        fail_to_connect(work, &error);
    return client;
}

/* Exchanges a connection, which may be NULL, for one to the leader if the server is in a Raft group. */
static struct bzt_client *select_leader(struct bzx_work *work, struct bzt_endpoint *endpoint,
                                        struct bzt_client *client) {
    struct bzt_group_client group_client = {.endpoint = endpoint, .client = client};
    if (group_client.client == NULL || bzt_group_client_find_leader(&group_client))
        return group_client.client;
    fail_to_connect(work, &group_client.error);
    bzt_client_close(group_client.client);
    return NULL;
}

/* A torn write at the end of the log, as a crash leaves it, is left out; that is said and counted. */
static void tell_torn_tail(struct bzx_work *work, const char *dir, blitzdb *db) {
    blitzdb_stats_info stats = {.struct_size = sizeof stats};
    if (blitzdb_stats(db, &stats) != BLITZDB_OK || stats.truncated_bytes == 0)
        return;
    (void)fprintf(stderr, "%s: the log ends with %" PRIu64 " bytes of a torn write, which were left out\n",
                  dir, stats.truncated_bytes);
    bzx_tally_skip(&work->tally, "torn write at the end of the log", 1);
}

static void tell_scan(const char *reason) {
    (void)fprintf(stderr,
                  "notice: the keys are read one by one, so the result is not of one point in time (%s)\n",
                  reason);
}

/* Reads the server as of one point in time if it can, and otherwise scans it. */
static bool open_server_source(struct bzx_work *work, struct bzt_endpoint *endpoint,
                               struct bzt_client *client) {
    const struct bzx_choice choice = {work->options.keyspace, work->options.pattern};
    struct bzx_failure refusal = {BZX_EXIT_OK, "an interrupted run is continued"};
    const bool starts_again = strcmp(work->state.position, BZX_EXACT_SOURCE_POSITION) == 0;
    if (starts_again)
        work->state.entries = work->state.left_out = 0;
    if (!work->options.scans && (starts_again || work->state.position[0] == '\0'))
        work->source = bzx_exact_source_open(&client, endpoint, choice, &refusal, &work->failure);
    if (work->source != NULL || work->failure.exit != BZX_EXIT_OK) {
        bzt_client_close(client);
        return work->source != NULL;
    }
    /* An import from Redis reports by itself whether the source has changed. */
    if (!work->options.scans && (client == NULL || !work->options.has_from))
        tell_scan(refusal.text);
    client = select_leader(work, endpoint, client != NULL ? client : bzx_work_connect(work, endpoint, true));
    if (client != NULL)
        work->source =
            bzx_server_source(client, choice.keyspace, choice.pattern, &work->tally, &work->failure);
    return work->source != NULL;
}

/* Reads the Raft group that a Sentinel port belongs to as if its leader had been named. It frees the
 * topology. */
static bool open_group(struct bzx_work *work, struct bzt_endpoint *endpoint, struct bzx_topology *topology) {
    struct bzt_error error = {""};
    const bool has_turned = bzt_endpoint_turn_to(endpoint, bzx_topology_name(topology, 0), &error);
    bzx_topology_destroy(topology);
    work->options.from_master = NULL;
    struct bzt_client *client = has_turned ? bzt_client_open(endpoint, &error) : NULL;
    if (client == NULL)
        fail_to_connect(work, &error);
    return client != NULL && open_server_source(work, endpoint, client);
}

/* Opens the masters behind a Sentinel or a node of a Redis Cluster. */
static bool open_masters(struct bzx_work *work, struct bzt_endpoint *endpoint) {
    const struct bzx_options *options = &work->options;
    struct bzx_topology *topology = bzx_topology_discover(endpoint, options->from_master, &work->failure);
    if (topology == NULL)
        return false;
    if (bzx_topology_kind(topology) == BZX_TOPOLOGY_SENTINEL && bzx_topology_is_blitzdb(topology))
        return open_group(work, endpoint, topology);
    const struct bzx_choice choice = {options->keyspace, options->pattern};
    if (!options->scans && !options->has_from)
        tell_scan("the source is a Sentinel or a Redis Cluster");
    work->source = bzx_topology_source(topology, choice, &work->tally, &work->failure);
    return work->source != NULL;
}

static bool open_address(struct bzx_work *work, struct bzt_endpoint *endpoint) {
    struct bzt_error error = {""};
    struct bzt_client *client = bzt_client_open(endpoint, &error);
    struct bzt_reply *info = client != NULL ? bzt_client_call(client, &error, "INFO", "server", NULL) : NULL;
    bool has_answered = info != NULL;
    bool is_single =
        has_answered && work->options.from_master == NULL &&
        bzx_topology_kind_of(bzt_type_has_text(info->type) ? info->text : "") == BZX_TOPOLOGY_SINGLE;
    bzt_reply_destroy(info);
    if (is_single)
        return open_server_source(work, endpoint, client);
    bzt_client_close(client);
    /* A server that refuses the login may be a Sentinel that has another one. */
    if (has_answered || (work->options.has_from && strstr(error.text, " refuses ") != NULL))
        return open_masters(work, endpoint);
    fail_to_connect(work, &error);
    return false;
}

bool bzx_work_open_source(struct bzx_work *work, const char *dir, struct bzt_endpoint *endpoint) {
    const struct bzx_options *options = &work->options;
    if (dir != NULL) {
        blitzdb *db = bzx_database_open(dir, BZX_DATABASE_READ, &work->failure);
        if (db != NULL)
            tell_torn_tail(work, dir, db);
        if (db != NULL && (bzs_import_is_partial(db, dir) || bzs_import_is_unfinished(db)))
            bzs_import_warn(dir);
        if (db != NULL)
            work->source = bzx_database_source(db, BZX_DATABASE_OWNED, options->keyspace, options->pattern,
                                               &work->failure);
        return work->source != NULL;
    }
    return bzx_work_prepare(work, endpoint, true) && open_address(work, endpoint);
}

/* How to treat the keys of the target; what an earlier run put there, when it was empty, is no reason to
 * refuse. */
static struct bzx_put_rule rule_of(const struct bzx_work *work) {
    const struct bzx_resume_state *state = &work->state;
    bool is_continued = state->position[0] != '\0';
    bool has_own = is_continued && (state->put > 0 || !state->has_ended);
    bool is_replacing = has_own && work->options.mode == BZX_PUT_INTO_EMPTY;
    return (struct bzx_put_rule){is_replacing ? BZX_PUT_REPLACE : work->options.mode,
                                 is_continued ? state->put : 0, work->options.has_from};
}

/* A server that was started again may have lost what an earlier run put there, so that does not count. But
 * the keys it has may have been changed since, and are not written over unasked. */
static bool begin_anew(struct bzx_work *work, struct bzx_put_rule *rule, uint64_t keys) {
    if (work->options.mode == BZX_PUT_INTO_EMPTY && keys > 0)
        return bzx_fail(&work->failure, BZX_EXIT_FAILED,
                        "the target was started again since the earlier run, and may have lost keys; remove "
                        "%.300s, and add --skip-existing to put what is missing, or --replace",
                        work->state.path);
    bzx_resume_state_forget(&work->state);
    *rule = (struct bzx_put_rule){.mode = work->options.mode};
    return true;
}

/* A Raft group keeps its keys when a member restarts, so its id takes the place of the leader's run. */
static bool is_same_run(struct bzx_work *work) {
    struct bzx_resume_state *state = &work->state;
    const char *run_id = work->baseline.run_ids[0], *group_id = bzx_deployment_id(work->deployment, 0);
    const char *id = group_id[0] != '\0' ? group_id : run_id;
    bool is_same =
        state->position[0] == '\0' || strcmp(state->to_run, id) == 0 || strcmp(state->to_run, run_id) == 0;
    (void)snprintf(state->to_run, sizeof state->to_run, "%s", id);
    return is_same;
}

/* Returns true if the deployment may be the target. */
static bool admit_deployment(struct bzx_work *work, struct bzx_put_rule *rule) {
    const struct bzx_target_baseline *target = &work->baseline;
    if (!bzx_target_read_baseline(work->deployment, &work->baseline, &work->failure))
        return false;
    for (unsigned group = 0; group < bzx_deployment_count(work->deployment); group++)
        if (work->source != NULL && work->source->run_id != NULL &&
            strcmp(work->source->run_id, target->run_ids[group]) == 0)
            return bzx_fail(&work->failure, BZX_EXIT_USAGE, "source and target are the same server, %.200s",
                            target->name);
    if (target->has_unfinished_import)
        (void)fprintf(stderr,
                      "warning: the target has an unfinished import --follow, so it never frees expired "
                      "keys; run IMPORT ABORT on it, or on each of its leaders\n");
    return (is_same_run(work) || begin_anew(work, rule, target->keys)) &&
           bzx_put_rule_admits(rule, target->name, target->keys, &work->failure);
}

bool bzx_work_open_deployment(struct bzx_work *work) {
    struct bzt_endpoint *endpoint = &work->options.server;
    if (work->deployment == NULL && bzx_work_prepare(work, endpoint, false))
        work->deployment = bzx_deployment_open(endpoint, &work->failure);
    return work->deployment != NULL;
}

/* A run that resumes was checked when it began, and its own keys would now count against the room. */
static bool check_target(struct bzx_work *work) {
    return work->state.position[0] != '\0' ||
           bzx_preflight(&work->options, work->source, work->deployment, &work->failure);
}

bool bzx_work_open_sink(struct bzx_work *work) {
    struct bzx_options *options = &work->options;
    struct bzx_put_rule rule = rule_of(work);
    if (options->dir != NULL && check_target(work))
        work->sink = bzx_database_sink_open(options->dir, &rule, &work->tally, &work->failure);
    if (options->dir == NULL && bzx_work_open_deployment(work) && admit_deployment(work, &rule) &&
        check_target(work))
        work->sink = bzx_routing_sink(work->deployment, rule.mode, &work->tally, &work->failure);
    if (options->dir == NULL && work->sink != NULL)
        work->sink->initial_keys = work->baseline.keys;
    return work->sink != NULL;
}

bool bzx_work_open_state(struct bzx_work *work, const char *path, const char *from_kind, const char *from) {
    struct bzx_options *options = &work->options;
    struct bzx_resume_state *state = &work->state;
    char name[BZT_ENDPOINT_NAME_SIZE];
    bzt_endpoint_name(&options->server, name);
    state->mode = options->mode;
    state->path = options->has_no_state ? NULL : options->state != NULL ? options->state : path;
    char keyspaces[32] = "all keyspaces";
    if (options->keyspace >= 0)
        (void)snprintf(keyspaces, sizeof keyspaces, "keyspace %d", options->keyspace);
    int from_size = snprintf(state->from, sizeof state->from, "%s %.300s, %s, match %.100s", from_kind, from,
                             keyspaces, options->pattern != NULL ? options->pattern : "*");
    int to_size =
        snprintf(state->to, sizeof state->to, "%s %.400s", options->dir != NULL ? "directory" : "server",
                 options->dir != NULL ? options->dir : name);
    bool is_plain =
        from_size > 0 && to_size > 0 && strchr(state->from, '\n') == NULL && strchr(state->to, '\n') == NULL;
    if (!is_plain)
        return bzx_fail(&work->failure, BZX_EXIT_USAGE, "a line feed in a name or pattern");
    return bzx_resume_state_load(state, &work->failure);
}

bool bzx_work_check_output(struct bzx_work *work) {
    const char *output = work->options.output;
    bool is_terminal = (output == NULL || strcmp(output, "-") == 0) && isatty(STDOUT_FILENO) == 1;
    return !is_terminal ||
           bzx_fail(&work->failure, BZX_EXIT_USAGE,
                    "%s is binary and is not written to a terminal; name a file with -o, or use a pipe",
                    work->options.format == BZX_EXPORT_RDB ? "RDB" : "a dump");
}

/* Returns true if damaged input has ended the run before anything was written. */
static bool has_refused_all_input(struct bzx_work *work) {
    struct bzx_failure ignored = {BZX_EXIT_OK, ""};
    return work->failure.exit == BZX_EXIT_DAMAGED && work->sink->settle(work->sink, &ignored) &&
           work->tally.entries + work->tally.libraries + work->tally.indexes == 0;
}

bool bzx_work_move(struct bzx_work *work, const char *verb) {
    /* Scripts rely on the status 0 of an export as text, so its indexes are counted apart from the keys. */
    const bool is_text = strcmp(work->name, "export") == 0 && work->options.format != BZX_EXPORT_RDB;
    struct bzx_tally indexes = {0};
    struct bzx_copy copy = {.source = work->source,
                            .sink = work->sink,
                            .tally = &work->tally,
                            .progress = &work->progress,
                            .state = &work->state,
                            .save_period_ms = work->options.save_period_ms,
                            .keyspace = work->options.keyspace,
                            .pattern = work->options.pattern,
                            .deployment = work->deployment,
                            .keeps_existing = work->options.mode == BZX_PUT_SKIP_EXISTING,
                            .omitted_indexes = is_text ? &indexes : &work->tally};
    if (work->options.has_from && work->state.position[0] != '\0')
        (void)fprintf(stderr,
                      "notice: this run resumes an earlier one, and misses changes to the keys that were "
                      "copied then; if the source has had writers since, check the result with --verify\n");
    bzx_progress_begin(&work->progress, verb, "keys", work->options.is_quiet);
    /* A resumed run keeps the earlier mark, which remembers any flush since the first run began. */
    if (work->deployment != NULL && !(work->baseline.has_partial_import && rule_of(work).earlier_keys > 0))
        (void)bzx_target_mark_partial(work->deployment, &work->baseline, true);
    const bool is_copied = bzx_copy(&copy, &work->failure);
    if (work->deployment != NULL &&
        (is_copied || (!work->baseline.has_partial_import && has_refused_all_input(work))))
        work->tally.needs_attention |= !bzx_target_mark_partial(work->deployment, &work->baseline, false);
    if (!is_copied)
        return false;
    for (unsigned kind = 0; kind < indexes.kinds; kind++)
        (void)fprintf(stderr,
                      "notice: this format holds no indexes, so it lacks %s; use dump to keep indexes\n",
                      indexes.skipped[kind].name);
    if (work->deployment != NULL)
        bzx_target_report_evictions(work->deployment, &work->baseline, "repeat the run with --replace",
                                    &work->tally);
    /* This comes last, because without the state the same command refuses a target that has keys. */
    bzx_resume_state_remove(&work->state);
    return true;
}

/* Says what a run that failed leaves behind. */
static void print_rest(const struct bzx_work *work, const char *done) {
    const struct bzx_resume_state *state = &work->state;
    if (work->sink == NULL)
        return;
    (void)fprintf(stderr, "blitzdb-cli %s: %s %" PRIu64 " keys, then failed", work->name, done,
                  work->tally.entries);
    if (state->path != NULL && state->position[0] != '\0')
        (void)fprintf(stderr, "; the same command continues from there, with %s\n", state->path);
    else if (work->options.output != NULL && strcmp(work->options.output, "-") != 0)
        (void)fprintf(stderr, "; %s was not written\n", work->options.output);
    else if (work->options.output == NULL && strcmp(work->name, "dump") != 0 &&
             strcmp(work->name, "export") != 0)
        (void)fprintf(stderr, "%s\n", work->tally.entries > 0 ? "; to start over, add --replace" : "");
    else
        (void)fprintf(stderr, "; the output is incomplete\n");
}

static void tell_source_changed(const struct bzx_work *work) {
    if (work->options.has_from && work->tally.source_changed != BZX_SOURCE_UNCHANGED)
        (void)fprintf(stderr,
                      "the source changed during the import, and the copy may lack those changes; %s\n",
                      work->tally.source_changed == BZX_REDIS_CHANGED
                          ? "to move without stopping the writers, use --follow"
                          : "stop the writers first, or use dump and restore");
}

int bzx_work_close(struct bzx_work *work) {
    progress_line_clear(&work->progress.line);
    if (work->failure.exit != BZX_EXIT_OK)
        (void)fprintf(stderr, "blitzdb-cli %s: %s\n", work->name, work->failure.text);
    bzx_source_close(work->source);
    bzx_sink_close(work->sink);
    bzx_deployment_close(work->deployment);
    bzx_resume_state_unlock(&work->state);
    bzx_options_deinit(&work->options);
    return (int)work->failure.exit;
}

int bzx_work_end(struct bzx_work *work, const char *done) {
    bool is_incomplete = bzx_tally_skipped(&work->tally) > 0 || work->tally.needs_attention;
    progress_line_clear(&work->progress.line);
    if (work->failure.exit != BZX_EXIT_OK)
        print_rest(work, done);
    else if (!work->options.is_quiet || is_incomplete)
        bzx_tally_print(&work->tally, stderr, done, progress_line_seconds(&work->progress.line));
    /*
     * Clamped expiries are reported even after a failure, because a run that resumes does not count them
     * again.
     */
    if (work->sink != NULL)
        bzx_tally_print_notice(&work->tally, stderr);
    if (work->failure.exit == BZX_EXIT_OK)
        tell_source_changed(work);
    int status = bzx_work_close(work);
    return status == BZX_EXIT_OK && is_incomplete ? BZX_EXIT_INCOMPLETE : status;
}
