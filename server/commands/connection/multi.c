/**
 * @file
 * @brief MULTI, EXEC, DISCARD, WATCH and UNWATCH; see multi.h.
 */
#include <stdlib.h>

#include "catalog/key_search.h"
#include "commands/command.h"
#include "dispatch/run.h"
#include "dispatch/serving.h"
#include "dispatch/transaction.h"
#include "engine/worker.h"

static void run_multi(struct bzs_call *call) {
    if (bzs_multi_is_open(call->session->multi)) {
        bzs_reply_error(call->reply, "ERR MULTI calls can not be nested");
    } else if (bzs_transaction_of(call->session) == NULL) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    } else {
        call->session->multi->open = true;
        bzs_reply_simple(call->reply, "OK");
    }
}

/** Takes the transaction out of the client, whose commands run again from now on. */
static struct bzs_multi *take_out(struct bzs_session *session) {
    struct bzs_multi *multi = session->multi;
    session->multi = NULL;
    return multi;
}

static void run_discard(struct bzs_call *call) {
    if (!bzs_multi_is_open(call->session->multi)) {
        bzs_reply_error(call->reply, "ERR DISCARD without MULTI");
        return;
    }
    bzs_multi_destroy(take_out(call->session));
    bzs_reply_simple(call->reply, "OK");
}

static void run_watch(struct bzs_call *call) {
    if (bzs_multi_is_open(call->session->multi)) {
        bzs_reply_error(call->reply, "ERR WATCH inside MULTI is not allowed");
        return;
    }
    if (call->session->worker->loading) { /* there are no keys yet that could change */
        bzs_reply_error(call->reply, "LOADING BlitzDB is loading the dataset in memory");
        return;
    }
    for (size_t i = 1; i < call->argc; i++)
        if (!bzs_transaction_watch(call->session, call->argv[i])) {
            bzs_reply_status(call, BLITZDB_NO_MEMORY);
            return;
        }
    bzs_reply_simple(call->reply, "OK");
}

/** In a transaction nothing is watched any more. */
static void run_unwatch(struct bzs_call *call) {
    if (!bzs_multi_is_open(call->session->multi))
        bzs_multi_destroy(take_out(call->session));
    bzs_reply_simple(call->reply, "OK");
}

/* ---- What a transaction is about ---- */

/** The keys of a queue, or everything. */
struct scope {
    blitzdb_key *keys; /**< room for all arguments */
    size_t count;
    bool whole;
};

/** The keyspace behind a SELECT; one that will be refused changes nothing. */
static unsigned select_keyspace(const struct bzs_queued *queued, unsigned keyspace) {
    int64_t number;
    bool is_valid = queued->argc == 2 && bzs_parse_integer(queued->argv[1], &number) && number >= 0 &&
                    number < BLITZDB_KEYSPACES;
    return is_valid ? (unsigned)number : keyspace;
}

static bool is_about_data(const struct bzs_queued *queued) {
    return (queued->command->flags & (BZS_WRITE | BZS_READONLY)) != 0;
}

static size_t count_arguments(const struct bzs_multi *multi) {
    size_t count = 0;
    for (size_t i = 0; i < multi->command_count; i++)
        if (is_about_data(multi->commands[i]))
            count += multi->commands[i]->argc;
    return count;
}

/** Adds the keys of a command; false: it is about more than the keys it names. */
static bool add_keys(struct scope *scope, const struct bzs_queued *queued, unsigned keyspace) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = bzs_keys_find(queued->command, queued->argv, queued->argc, ranges);
    for (size_t i = 0; i < count; i++)
        for (size_t key = ranges[i].first; key <= ranges[i].last; key += ranges[i].step)
            scope->keys[scope->count++] =
                (blitzdb_key){queued->argv[key].data, queued->argv[key].size, keyspace};
    return count > 0 && (queued->command->traits & BZS_MORE_KEYS) == 0;
}

/** Finds out what a queue is about; false: memory ran out. The caller frees the keys. */
static bool find_scope(const struct bzs_multi *multi, unsigned keyspace, struct scope *scope) {
    *scope = (struct scope){NULL, 0, false};
    size_t count = count_arguments(multi);
    if (count == 0)
        return true;
    scope->keys = calloc(count, sizeof(*scope->keys));
    if (scope->keys == NULL)
        return false;
    for (size_t i = 0; i < multi->command_count; i++)
        if (is_about_data(multi->commands[i]))
            scope->whole |= !add_keys(scope, multi->commands[i], keyspace);
        else if ((multi->commands[i]->command->traits & BZS_SELECTS) != 0)
            keyspace = select_keyspace(multi->commands[i], keyspace);
    if (scope->whole)
        scope->count = 0;
    return true;
}

/* ---- Running it ---- */

/** Begins the section, if one is needed; OK and NULL: it is not. */
static blitzdb_status begin_section(struct bzs_call *call, const struct bzs_multi *multi,
                                    blitzdb_section **section_out) {
    struct scope scope;
    unsigned keyspace = atomic_load_explicit(&call->session->keyspace, memory_order_relaxed);
    if (!find_scope(multi, keyspace, &scope))
        return BLITZDB_NO_MEMORY;
    blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    options.keys = scope.keys;
    options.key_count = scope.count;
    options.watches = multi->watches;
    options.watch_count = multi->watch_count;
    options.whole = scope.whole;
    options.kind = (multi->flags & BZS_DENYOOM) != 0 ? BLITZDB_SECTION_GROWS
                   : (multi->flags & BZS_WRITE) != 0 ? BLITZDB_SECTION_WRITES
                                                     : BLITZDB_SECTION_READS;
    blitzdb_status status = BLITZDB_OK;
    if (scope.whole || scope.count > 0 || multi->watch_count > 0)
        status = blitzdb_section_begin(call->db, &options, section_out);
    free(scope.keys);
    return status;
}

/** Runs one command of the queue, in the section if there is one. */
static void run_queued(struct bzs_call *exec, const struct bzs_queued *queued, blitzdb_section *section) {
    struct bzs_session *session = exec->session;
    struct bzs_call call = *exec;
    unsigned keyspace = atomic_load_explicit(&session->keyspace, memory_order_relaxed);
    call.command = queued->command;
    call.argc = queued->argc;
    call.argv = queued->argv;
    call.db = session->db;
    if (section != NULL && blitzdb_section_handle(section, keyspace, &call.db) != BLITZDB_OK)
        call.db = session->db;
    bzs_command_execute(&call);
}

/** Says why a transaction did not begin. */
static void reply_refused(struct bzs_call *call, blitzdb_status status) {
    static const char prefix[] = "EXECABORT Transaction discarded because of: ";
    uint64_t start = bzs_reply_stream_end(call->reply);
    struct bzs_reply reason;
    if (status == BLITZDB_CONDITION_FAILED) {
        bzs_reply_null_array(call->reply);
        return;
    }
    bzs_reply_init(&reason);
    struct bzs_call told = *call;
    told.reply = &reason;
    bzs_reply_status(&told, status);
    if (bzs_reply_pending(&reason) > 3) /* what stands between "-" and the end of the line */
        bzs_reply_error(call->reply, "%s%.*s", prefix, (int)(bzs_reply_pending(&reason) - 3),
                        reason.data + 1);
    call->reply->failed |= bzs_reply_stream_end(call->reply) == start;
    bzs_reply_deinit(&reason);
}

/** Runs the queue and answers with the answers of its commands, or with why there are none. */
static void execute(struct bzs_call *call, struct bzs_multi *multi) {
    blitzdb_section *section = NULL;
    uint64_t reply_start = bzs_reply_stream_end(call->reply);
    blitzdb_status status = begin_section(call, multi, &section);
    if (status != BLITZDB_OK) {
        reply_refused(call, status);
        return;
    }
    call->session->in_exec = true;
    bzs_reply_array(call->reply, multi->command_count);
    for (size_t i = 0; i < multi->command_count; i++)
        run_queued(call, multi->commands[i], section);
    bzs_counter_add(&call->session->worker->counters.commands, multi->command_count);
    call->session->in_exec = false;
    if (section != NULL)
        status = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    if (status != BLITZDB_OK) { /* the log has failed on the way */
        bzs_reply_truncate(call->reply, reply_start);
        bzs_reply_status(call, status);
    }
    for (size_t i = 0; i < multi->command_count; i++) {
        const struct bzs_queued *queued = multi->commands[i];
        bzs_serving_follow(call->server, queued->command, queued->argv, queued->argc);
    }
}

/** The commands still see themselves in a transaction: CLIENT LIST shows it, UNWATCH does nothing. */
static void run_exec(struct bzs_call *call) {
    struct bzs_multi *multi = call->session->multi;
    if (!bzs_multi_is_open(multi)) {
        bzs_reply_error(call->reply, "ERR EXEC without MULTI");
        return;
    }
    if (multi->spoiled)
        bzs_reply_error(call->reply, "EXECABORT Transaction discarded because of previous errors.");
    else
        execute(call, multi);
    bzs_multi_destroy(take_out(call->session));
}

/** What all of them are in Redis. */
#define COMMON (BZS_NOSCRIPT | BZS_LOADING | BZS_STALE | BZS_ALLOW_BUSY)

const struct bzs_command bzs_commands_multi[] = {
    {.name = "multi",
     .handler = run_multi,
     .arity = 1,
     .flags = COMMON | BZS_FAST,
     .traits = BZS_NOT_QUEUED,
     .group = BZS_GROUP_TRANSACTIONS,
     .since = "1.2.0",
     .summary = "Begins a transaction: the commands that follow are queued."},
    {.name = "exec",
     .handler = run_exec,
     .arity = 1,
     .flags = BZS_NOSCRIPT | BZS_LOADING | BZS_STALE | BZS_SKIP_SLOWLOG,
     .traits = BZS_RUNS_QUEUE | BZS_NOT_QUEUED,
     .group = BZS_GROUP_TRANSACTIONS,
     .since = "1.2.0",
     .summary = "Runs the queued commands as one step, unless a watched key has changed.",
     .complexity = "the sum of the queued commands"},
    {.name = "discard",
     .handler = run_discard,
     .arity = 1,
     .flags = COMMON | BZS_FAST,
     .traits = BZS_NOT_QUEUED,
     .group = BZS_GROUP_TRANSACTIONS,
     .since = "2.0.0",
     .summary = "Forgets the queued commands and the watched keys.",
     .complexity = "O(N) for N queued commands"},
    {.name = "watch",
     .handler = run_watch,
     .arity = -2,
     .flags = COMMON | BZS_FAST,
     .traits = BZS_NOT_QUEUED,
     .keys = {{BZS_RO, .first = 1, .last = -1}},
     .group = BZS_GROUP_TRANSACTIONS,
     .since = "2.2.0",
     .summary = "Watches keys: the next EXEC does nothing if one of them has changed.",
     .complexity = "O(N) for N keys",
     .arguments = "*key:key"},
    {.name = "unwatch",
     .handler = run_unwatch,
     .arity = 1,
     .flags = COMMON | BZS_FAST,
     .group = BZS_GROUP_TRANSACTIONS,
     .since = "2.2.0",
     .summary = "Forgets the watched keys."},
    {.name = NULL},
};
