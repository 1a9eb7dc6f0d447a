/**
 * @file
 * @brief HSET, HGET and the other commands on the fields and values of a hash.
 */
#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "commands/collections/elements.h"
#include "commands/keys/scan.h"
#include "commands/long.h"

static bool set_fields(struct bzs_call *call, unsigned flags, blitzdb_outcome *outcome) {
    struct bzs_slice key = call->argv[1];
    struct bzs_elements fields;

    if (call->argc % 2 != 0) {
        bzs_reply_arity_error(call);
        return false;
    }
    if (!bzs_elements_init(&fields, call, 2, 2))
        return false;
    bzs_elements_give_values(&fields, &call->argv[3]);

    blitzdb_status status = blitzdb_collection_add(call->db, key.data, key.size, BLITZDB_TYPE_HASH,
                                                   fields.count, fields.list, flags, outcome);

    bzs_elements_deinit(&fields);
    if (status == BLITZDB_OK && outcome->added + outcome->updated > 0)
        bzs_call_changed(call, BZS_EVENTS_HASH, "hset", key);
    return bzs_data_succeeded(call, status);
}

static void run_hset(struct bzs_call *call) {
    blitzdb_outcome outcome;

    if (set_fields(call, 0, &outcome))
        bzs_reply_integer(call->reply, (int64_t)outcome.added);
}

static void run_hsetnx(struct bzs_call *call) {
    blitzdb_outcome outcome;

    if (set_fields(call, BLITZDB_ONLY_NEW, &outcome))
        bzs_reply_integer(call->reply, (int64_t)outcome.added);
}

static void run_hmset(struct bzs_call *call) {
    blitzdb_outcome outcome;

    if (set_fields(call, 0, &outcome))
        bzs_reply_simple(call->reply, "OK");
}

static void run_hget(struct bzs_call *call) {
    bzs_elements_find(call, BLITZDB_TYPE_HASH, BZS_AS_ONE | BZS_WITHOUT_NAMES | BZS_WITH_VALUES);
}

static void run_hmget(struct bzs_call *call) {
    bzs_elements_find(call, BLITZDB_TYPE_HASH, BZS_WITHOUT_NAMES | BZS_WITH_VALUES);
}

static void run_hexists(struct bzs_call *call) {
    bzs_elements_find(call, BLITZDB_TYPE_HASH, BZS_AS_ONE | BZS_AS_PRESENCE);
}

static void run_hstrlen(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1], field = call->argv[2];
    size_t size = 0;
    blitzdb_status status =
        blitzdb_hash_get(call->db, key.data, key.size, field.data, field.size, NULL, 0, &size);

    if (status == BLITZDB_NOT_FOUND || status == BLITZDB_BUFFER_TOO_SMALL || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, (int64_t)size);
    bzs_elements_read(call, key, status != BLITZDB_NOT_FOUND);
}

static void run_hdel(struct bzs_call *call) {
    bzs_elements_remove(call, BLITZDB_TYPE_HASH);
}

static void run_hlen(struct bzs_call *call) {
    bzs_elements_length(call, BLITZDB_TYPE_HASH);
}

static void run_hgetall(struct bzs_call *call) {
    bzs_elements_range(call, BLITZDB_TYPE_HASH, NULL, BZS_AS_MAP | BZS_WITH_VALUES);
}

static void run_hkeys(struct bzs_call *call) {
    bzs_elements_range(call, BLITZDB_TYPE_HASH, NULL, 0);
}

static void run_hvals(struct bzs_call *call) {
    bzs_elements_range(call, BLITZDB_TYPE_HASH, NULL, BZS_WITHOUT_NAMES | BZS_WITH_VALUES);
}

static void run_hscan(struct bzs_call *call) {
    bzs_elements_scan(call, BLITZDB_TYPE_HASH);
}

static void run_hrandfield(struct bzs_call *call) {
    bzs_elements_random(call, BLITZDB_TYPE_HASH);
}

static void run_hincrby(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1], field = call->argv[2];
    int64_t delta = 0, sum = 0;

    if (!bzs_arg_integer(call, 3, &delta))
        return;

    blitzdb_status status =
        blitzdb_hash_increment(call->db, key.data, key.size, field.data, field.size, delta, &sum);

    if (status == BLITZDB_NOT_A_NUMBER) {
        bzs_reply_error(call->reply, "ERR hash value is not an integer");
    } else if (bzs_data_succeeded(call, status)) {
        bzs_call_changed(call, BZS_EVENTS_HASH, "hincrby", key);
        bzs_reply_integer(call->reply, sum);
    }
}

/**
 * Checks that the increment is a finite number. Redis does this before it looks up the key, and uses separate
 * error messages for it. Returns false after an error reply.
 */
static bool check_delta(struct bzs_call *call, struct bzs_slice delta) {
    char text[BLITZDB_DECIMAL_SIZE_MAX], *end = NULL;

    if (delta.size == 0 || delta.size >= sizeof(text) || isspace((unsigned char)delta.data[0]))
        return bzs_refuse(call, "ERR value is not a valid float");
    memcpy(text, delta.data, delta.size);
    text[delta.size] = '\0';
    errno = 0;

    long double number = strtold(text, &end);

    if (end != text + delta.size || isnan(number) || (errno == ERANGE && (isinf(number) || number == 0)))
        return bzs_refuse(call, "ERR value is not a valid float");
    return isfinite(number) || bzs_refuse(call, "ERR value is NaN or Infinity");
}

static void run_hincrbyfloat(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1], field = call->argv[2], delta = call->argv[3];
    char sum[BLITZDB_DECIMAL_SIZE_MAX];
    size_t sum_size = 0;

    if (!check_delta(call, delta))
        return;

    blitzdb_status status = blitzdb_hash_increment_decimal(
        call->db, key.data, key.size, field.data, field.size, delta.data, delta.size, sum, &sum_size);

    if (status == BLITZDB_NOT_A_NUMBER) {
        bzs_reply_error(call->reply, "ERR hash value is not a float");
    } else if (status == BLITZDB_OUT_OF_RANGE) {
        bzs_reply_error(call->reply, "ERR increment would produce NaN or Infinity");
    } else if (bzs_data_succeeded(call, status)) {
        bzs_call_changed(call, BZS_EVENTS_HASH, "hincrbyfloat", key);
        bzs_reply_bulk(call->reply, sum, sum_size);
    }
}

/** HKEYS counts fields instead of using bzs_long_weight(), because it does not copy the values. */
static bool hkeys_is_long(const struct bzs_call *call) {
    return bzs_long_length(call) && bzs_long_memory(call);
}

const struct bzs_command bzs_commands_hash[] = {
    {.name = "hset",
     .handler = run_hset,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Sets fields of a hash and counts the new ones.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key *field_value{field value}",
     .history = "4.0.0 several fields"},
    {.name = "hsetnx",
     .handler = run_hsetnx,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_INSERT, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Sets a field unless the hash has it.",
     .complexity = "O(log N) for N fields",
     .arguments = "key:key field value"},
    {.name = "hmset",
     .handler = run_hmset,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Sets fields of a hash.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key *field_value{field value}",
     .replaced = "4.0.0 HSET"},
    {.name = "hget",
     .handler = run_hget,
     .arity = 3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Gets the value of a field.",
     .complexity = "O(log N) for N fields",
     .arguments = "key:key field"},
    {.name = "hmget",
     .handler = run_hmget,
     .arity = -3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Gets the values of several fields atomically.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key *field"},
    {.name = "hexists",
     .handler = run_hexists,
     .arity = 3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Checks whether a hash has a field.",
     .complexity = "O(log N) for N fields",
     .arguments = "key:key field"},
    {.name = "hstrlen",
     .handler = run_hstrlen,
     .arity = 3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_HASH,
     .since = "3.2.0",
     .summary = "Returns the size of a field's value in bytes.",
     .complexity = "O(log N) for N fields",
     .arguments = "key:key field"},
    {.name = "hdel",
     .handler = run_hdel,
     .arity = -3,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Removes fields from a hash.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key *field",
     .history = "2.4.0 several fields"},
    {.name = "hlen",
     .handler = run_hlen,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Counts the fields of a hash.",
     .arguments = "key:key"},
    {.name = "hgetall",
     .handler = run_hgetall,
     .is_long = bzs_long_listing,
     .arity = 2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Lists the fields of a hash, each with its value.",
     .complexity = "O(N) for N fields",
     .arguments = "key:key",
     .tips = "nondeterministic_output_order"},
    {.name = "hkeys",
     .handler = run_hkeys,
     .is_long = hkeys_is_long,
     .arity = 2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Lists the fields of a hash.",
     .complexity = "O(N) for N fields",
     .arguments = "key:key",
     .tips = "nondeterministic_output_order"},
    {.name = "hvals",
     .handler = run_hvals,
     .is_long = bzs_long_listing,
     .arity = 2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Lists the values of a hash.",
     .complexity = "O(N) for N fields",
     .arguments = "key:key",
     .tips = "nondeterministic_output_order"},
    {.name = "hscan",
     .handler = run_hscan,
     .is_long = bzs_scan_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "2.8.0",
     .summary = "Lists a hash incrementally, using a cursor.",
     .complexity = "O(log N) for a call, O(N) for a full scan of N fields",
     .arguments = "key:key cursor:integer ?pattern:pattern=MATCH ?count:integer=COUNT ?novalues=NOVALUES",
     .tips = "nondeterministic_output"},
    {.name = "hrandfield",
     .handler = run_hrandfield,
     .is_long = bzs_long_count,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "6.2.0",
     .summary = "Picks fields of a hash at random.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key ?options{count:integer ?withvalues=WITHVALUES}",
     .tips = "nondeterministic_output"},
    {.name = "hincrby",
     .handler = run_hincrby,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_HASH,
     .since = "2.0.0",
     .summary = "Adds a whole number to a field.",
     .complexity = "O(log N) for N fields",
     .arguments = "key:key field increment:integer"},
    {.name = "hincrbyfloat",
     .handler = run_hincrbyfloat,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_HASH,
     .since = "2.6.0",
     .summary = "Adds a decimal number to a field.",
     .complexity = "O(log N) for N fields",
     .arguments = "key:key field increment:double"},
    {.name = NULL},
};
