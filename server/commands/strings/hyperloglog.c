/**
 * @file
 * @brief PFADD, PFCOUNT, PFMERGE, PFDEBUG and PFSELFTEST.
 */
#include <stdio.h>

#include "acl/check.h"
#include "catalog/lookup.h"
#include "commands/collections/elements.h"
#include "commands/long.h"
#include "commands/strings/lookups.h"

static blitzdb_hyperloglog_options options_of(const struct bzs_call *call) {
    int64_t size_max = atomic_load_explicit(&call->server->config->hll_sparse_size_max, memory_order_relaxed);

    /* A setting of 0 is passed as 1, because the library would take 0 to mean its default. */
    return (blitzdb_hyperloglog_options){sizeof(blitzdb_hyperloglog_options),
                                         size_max > 0 ? (size_t)size_max : 1};
}

static void run_pfadd(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1];
    const blitzdb_hyperloglog_options options = options_of(call);
    struct bzs_elements elements;
    int changed = 0;

    if (!bzs_elements_init(&elements, call, 2, 1))
        return;

    blitzdb_status status = blitzdb_hyperloglog_add(call->db, key.data, key.size, elements.count,
                                                    elements.list, &options, &changed);

    bzs_elements_deinit(&elements);
    if (!bzs_data_succeeded(call, status))
        return;
    bzs_reply_integer(call->reply, changed);
    if (changed)
        bzs_call_changed(call, BZS_EVENTS_STRING, "pfadd", key);
}

/** Returns true if the client may write the key, so that PFCOUNT may cache its estimate there. */
static bool may_add(const struct bzs_call *call) {
    /* The result is NULL if PFADD was renamed. */
    const struct bzs_command *pfadd = bzs_command_find(bzs_slice_of("pfadd"));
    return !call->server->is_read_only && pfadd != NULL &&
           bzs_check_call(call->session->user, pfadd, call->argv, call->argc).denied == BZS_DENIED_NOTHING;
}

static void count_one(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1];
    uint64_t count = 0;
    int changed = 0;
    blitzdb_status status =
        may_add(call) ? blitzdb_hyperloglog_count_and_cache(call->db, key.data, key.size, &count, &changed)
                      : blitzdb_hyperloglog_count(call->db, key.data, key.size, &count);

    if (!bzs_lookup_succeeded(call, status))
        return;
    if (changed)
        /* This invalidates client-side caches, but sends no keyspace event. */
        bzs_call_changed(call, 0, "", key);
    bzs_reply_integer(call->reply, (int64_t)count);
}

static void count_union(struct bzs_call *call) {
    struct bzs_lookups sources;
    uint64_t count = 0;

    if (!bzs_lookups_begin(&sources, call, 1))
        return;

    blitzdb_status status =
        blitzdb_hyperloglog_count_union(call->db, sources.count, sources.keys.list, sources.statuses, &count);

    if (bzs_lookups_end(&sources, call, status))
        bzs_reply_integer(call->reply, (int64_t)count);
}

static void run_pfcount(struct bzs_call *call) {
    if (call->argc == 2)
        count_one(call);
    else
        count_union(call);
}

static void run_pfmerge(struct bzs_call *call) {
    const blitzdb_hyperloglog_options options = options_of(call);
    /* The target is also the first source, because its lookup counts as a hit or a miss too. */
    struct bzs_lookups sources;

    if (!bzs_lookups_begin_write(&sources, call, 1, 1))
        return;

    blitzdb_status status = blitzdb_hyperloglog_merge(sources.db, sources.count, sources.keys.list,
                                                      sources.keys.list, &options, sources.statuses);

    if (bzs_lookups_end(&sources, call, status)) {
        bzs_reply_simple(call->reply, "OK");
        bzs_call_changed(call, BZS_EVENTS_STRING, "pfadd", call->argv[1]);
    }
}

/** Returns true for about 64 keys or more. Merging that many dense HyperLogLogs takes about a millisecond. */
static bool has_many_keys(const struct bzs_call *call) {
    return call->argc > 64;
}

/** Writes a run of equal registers as PFDEBUG DECODE shows it. */
static void write_run(void *user, const blitzdb_hyperloglog_run *run) {
    struct bzs_reply *text = user;
    char word[32];
    int size = run->value > 0 ? snprintf(word, sizeof(word), "v:%u,%u", run->value, run->length)
                              : snprintf(word, sizeof(word), "%c:%u", run->size > 1 ? 'Z' : 'z', run->length);

    if (text->size > 0)
        bzs_reply_raw(text, " ", 1);
    bzs_reply_raw(text, word, (size_t)size);
}

static void write_registers(void *user, const blitzdb_hyperloglog_run *run) {
    for (uint32_t i = 0; i < run->length; i++)
        bzs_reply_integer(user, run->value);
}

static blitzdb_status reply_runs(struct bzs_call *call, struct bzs_slice key) {
    struct bzs_reply text;
    int is_sparse = 0;

    bzs_reply_init(&text);

    blitzdb_status status =
        blitzdb_hyperloglog_inspect(call->db, key.data, key.size, write_run, &text, &is_sparse);

    call->reply->failed |= text.failed;
    if (status == BLITZDB_OK && is_sparse)
        bzs_reply_bulk(call->reply, text.data, text.size);
    else if (status == BLITZDB_OK)
        bzs_reply_error(call->reply, "ERR HLL encoding is not sparse");
    bzs_reply_deinit(&text);
    return status;
}

/** Replies to a subcommand of PFDEBUG. The caller discards the reply unless the result is OK. */
static blitzdb_status reply_debug(struct bzs_call *call, struct bzs_slice word, struct bzs_slice key) {
    bool wants_registers = bzs_arg_is(word, "getreg"), wants_dense = bzs_arg_is(word, "todense");
    int was_sparse = 0;

    if (bzs_arg_is(word, "decode"))
        return reply_runs(call, key);

    blitzdb_status status =
        wants_registers || wants_dense
            ? blitzdb_hyperloglog_make_dense(call->db, key.data, key.size, &was_sparse)
            : blitzdb_hyperloglog_inspect(call->db, key.data, key.size, NULL, NULL, &was_sparse);

    if (status != BLITZDB_OK)
        return status;
    if (wants_registers) {
        bzs_reply_array(call->reply, BLITZDB_HYPERLOGLOG_REGISTERS);
        return blitzdb_hyperloglog_inspect(call->db, key.data, key.size, write_registers, call->reply, NULL);
    }
    if (wants_dense)
        bzs_reply_integer(call->reply, was_sparse);
    else if (bzs_arg_is(word, "encoding"))
        bzs_reply_simple(call->reply, was_sparse ? "sparse" : "dense");
    else
        bzs_reply_error(call->reply, "ERR Unknown PFDEBUG subcommand '%.*s'", bzs_shown_size(word),
                        word.data);
    return BLITZDB_OK;
}

static void run_pfdebug(struct bzs_call *call) {
    uint64_t reply_start = bzs_reply_stream_end(call->reply);
    blitzdb_status status = reply_debug(call, call->argv[1], call->argv[2]);

    if (status == BLITZDB_OK)
        return;
    bzs_reply_truncate(call->reply, reply_start);
    if (status == BLITZDB_NOT_FOUND)
        bzs_reply_error(call->reply, "ERR The specified key does not exist");
    else
        bzs_reply_status(call, status);
}

static void run_pfselftest(struct bzs_call *call) {
    blitzdb_status status = blitzdb_hyperloglog_self_test(call->db);

    if (status == BLITZDB_CONDITION_FAILED)
        bzs_reply_error(call->reply, "TESTFAILED an estimate is wrong");
    else if (bzs_data_succeeded(call, status))
        bzs_reply_simple(call->reply, "OK");
}

const struct bzs_command bzs_commands_hyperloglog[] = {
    {.name = "pfadd",
     .handler = run_pfadd,
     .is_long = bzs_long_names,
     .arity = -2,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_INSERT, .first = 1}},
     .family = BZS_FAMILY_HYPERLOGLOG,
     .since = "2.8.9",
     .summary = "Adds elements to a HyperLogLog, which is created if necessary.",
     .complexity = "O(1) for each element",
     .arguments = "key:key ?*element"},
    {.name = "pfcount",
     .handler = run_pfcount,
     .is_long = has_many_keys,
     .arity = -2,
     .flags = BZS_READONLY,
     .traits = BZS_PUBLISHES,
     .keys = {{BZS_RW | BZS_ACCESS, .first = 1, .last = -1}},
     .family = BZS_FAMILY_HYPERLOGLOG,
     .since = "2.8.9",
     .summary = "Estimates how many different elements some HyperLogLogs have seen together.",
     .complexity = "O(N) for N keys",
     .arguments = "*key:key"},
    {.name = "pfmerge",
     .handler = run_pfmerge,
     .is_long = has_many_keys,
     .arity = -2,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_INSERT, .first = 1}, {BZS_RO | BZS_ACCESS, .first = 2, .last = -1}},
     .family = BZS_FAMILY_HYPERLOGLOG,
     .since = "2.8.9",
     .summary = "Merges other HyperLogLogs into one.",
     .complexity = "O(N) for N keys",
     .arguments = "destkey:key *sourcekey:key#1"},
    {.name = "pfdebug",
     .handler = run_pfdebug,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_ADMIN,
     .traits = BZS_READS_AND_WRITES_KEYS,
     .keys = {{BZS_RW | BZS_ACCESS, .first = 2}},
     .family = BZS_FAMILY_HYPERLOGLOG,
     .since = "2.8.9",
     .summary = "Looks inside a HyperLogLog: GETREG, DECODE, ENCODING or TODENSE.",
     .arguments = "subcommand key:key"},
    {.name = "pfselftest",
     .handler = run_pfselftest,
     .arity = 1,
     .flags = BZS_ADMIN,
     .family = BZS_FAMILY_HYPERLOGLOG,
     .since = "2.8.9",
     .summary = "Checks the estimates of HyperLogLogs against known counts."},
    {.name = NULL},
};
