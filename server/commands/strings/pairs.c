/**
 * @file
 * @brief MSET, MSETNX and MSETEX: many keys with their values, as one batch.
 */
#include "commands/strings/string_options.h"

struct pairs {
    size_t first, end; /**< arguments */
    unsigned given;    /**< ::bzs_string_option: NX and XX are about all keys together */
    blitzdb_set_options how;
};

/** All checks come first: a key that is named twice must not find itself. */
static blitzdb_status collect(const struct bzs_slice *argv, const struct pairs *pairs, blitzdb_batch *batch) {
    const blitzdb_set_options *how = (pairs->given & BZS_OPTIONS_EXPIRY) != 0 ? &pairs->how : NULL;
    bool has_condition = (pairs->given & BZS_OPTIONS_CONDITION) != 0;
    blitzdb_status status = BLITZDB_OK;

    for (size_t i = pairs->first; has_condition && i < pairs->end && status == BLITZDB_OK; i += 2)
        status = (pairs->given & BZS_OPTION_NX) != 0
                     ? blitzdb_batch_check_absent(batch, argv[i].data, argv[i].size)
                     : blitzdb_batch_check_present(batch, argv[i].data, argv[i].size);
    for (size_t i = pairs->first; i < pairs->end && status == BLITZDB_OK; i += 2)
        status =
            blitzdb_batch_set(batch, argv[i].data, argv[i].size, argv[i + 1].data, argv[i + 1].size, how);
    return status;
}

static blitzdb_status set_pairs(const struct bzs_call *call, const struct pairs *pairs) {
    blitzdb_batch *batch = NULL;
    blitzdb_status status = blitzdb_batch_create(call->db, &batch);

    if (status == BLITZDB_OK)
        status = collect(call->argv, pairs, batch);
    if (status == BLITZDB_OK)
        status = blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL);
    blitzdb_batch_destroy(batch);
    for (size_t i = pairs->first; i < pairs->end && status == BLITZDB_OK; i += 2)
        bzs_string_options_note(call, call->argv[i], &pairs->how);
    return status;
}

static void reply_whether_set(struct bzs_call *call, blitzdb_status status) {
    if (status == BLITZDB_CONDITION_FAILED || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
}

static void run_mset(struct bzs_call *call) {
    struct pairs pairs = {.first = 1, .end = call->argc};

    if (call->argc % 2 == 0)
        bzs_reply_arity_error(call);
    else if (bzs_data_succeeded(call, set_pairs(call, &pairs)))
        bzs_reply_simple(call->reply, "OK");
}

static void run_msetnx(struct bzs_call *call) {
    struct pairs pairs = {.first = 1, .end = call->argc, .given = BZS_OPTION_NX};

    if (call->argc % 2 == 0)
        bzs_reply_arity_error(call);
    else
        reply_whether_set(call, set_pairs(call, &pairs));
}

/** Reads the arguments of MSETEX; false: the error reply has been written. */
static bool parse_counted(struct bzs_call *call, struct pairs *pairs) {
    struct bzs_string_options options;
    int64_t count = 0;

    if (!bzs_parse_integer(call->argv[1], &count) || count < 1 || count > INT32_MAX)
        return bzs_refuse(call, "ERR invalid numkeys value");
    if ((size_t)count > (call->argc - pairs->first) / 2)
        return bzs_refuse(call, "ERR wrong number of key-value pairs");
    pairs->end = pairs->first + 2 * (size_t)count;
    if (!bzs_string_options_parse(call, pairs->end, BZS_OPTIONS_MSETEX, &options))
        return false;
    pairs->given = options.given;
    return bzs_string_options_expiry(call, &options, &pairs->how);
}

static void run_msetex(struct bzs_call *call) {
    struct pairs pairs = {.first = 2, .how = BLITZDB_SET_OPTIONS_INIT};

    if (parse_counted(call, &pairs))
        reply_whether_set(call, set_pairs(call, &pairs));
}

const struct bzs_command bzs_commands_pairs[] = {
    {.name = "mset",
     .handler = run_mset,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1, .last = -1, .step = 2}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.1",
     .summary = "Sets many keys in one step.",
     .complexity = "O(N) for N keys",
     .arguments = "*key_value{key:key value}",
     .tips = "request_policy:multi_shard response_policy:all_succeeded"},
    {.name = "msetnx",
     .handler = run_msetnx,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_INSERT, .first = 1, .last = -1, .step = 2}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.1",
     .summary = "Sets many keys in one step unless one of them exists.",
     .complexity = "O(N) for N keys",
     .arguments = "*key_value{key:key value}",
     .tips = "request_policy:multi_shard response_policy:agg_min"},
    {.name = "msetex",
     .handler = run_msetex,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1, .step = 2, .is_counted = true}},
     .family = BZS_FAMILY_STRING,
     .since = "8.4.0",
     .summary = "Sets many keys in one step, with one condition and one expiry for all.",
     .complexity = "O(N) for N keys",
     .arguments = "numkeys:integer *data{key:key value} ?condition(nx=NX xx=XX) "
                  "?expiration(seconds:integer=EX milliseconds:integer=PX unix-time-seconds:unix-time=EXAT "
                  "unix-time-milliseconds:unix-time=PXAT keepttl=KEEPTTL)",
     .tips = "request_policy:multi_shard response_policy:all_succeeded"},
    {.name = NULL},
};
