/**
 * @file
 * @brief INCR, DECR and their relatives: arithmetic on a value that is a number in text.
 */
#include "commands/data.h"
#include "session/changes.h"

static void increment_by(struct bzs_call *call, int64_t delta) {
    const struct bzs_slice *key = &call->argv[1];
    int64_t result = 0;
    blitzdb_status status = blitzdb_increment(call->db, key->data, key->size, delta, &result);

    if (bzs_data_succeeded(call, status)) {
        bzs_call_changed(call, BZS_EVENTS_STRING, "incrby", *key);
        bzs_reply_integer(call->reply, result);
    }
}

static void run_incr(struct bzs_call *call) {
    increment_by(call, 1);
}

static void run_decr(struct bzs_call *call) {
    increment_by(call, -1);
}

static void run_incrby(struct bzs_call *call) {
    int64_t delta = 0;

    if (bzs_arg_integer(call, 2, &delta))
        increment_by(call, delta);
}

static void run_decrby(struct bzs_call *call) {
    int64_t delta = 0;

    if (!bzs_arg_integer(call, 2, &delta))
        return;
    if (delta == INT64_MIN) {
        bzs_reply_error(call->reply, "ERR decrement would overflow"); /* INT64_MIN cannot be negated. */
        return;
    }
    increment_by(call, -delta);
}

static void run_incrbyfloat(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1], delta = call->argv[2];
    char sum[BLITZDB_DECIMAL_SIZE_MAX];
    size_t sum_size = 0;
    blitzdb_status status =
        blitzdb_increment_decimal(call->db, key.data, key.size, delta.data, delta.size, sum, &sum_size);

    if (status == BLITZDB_NOT_A_NUMBER) {
        bzs_reply_error(call->reply, "ERR value is not a valid float");
    } else if (status == BLITZDB_OUT_OF_RANGE) {
        bzs_reply_error(call->reply, "ERR increment would produce NaN or Infinity");
    } else if (bzs_data_succeeded(call, status)) {
        bzs_call_changed(call, BZS_EVENTS_STRING, "incrbyfloat", key);
        bzs_reply_bulk(call->reply, sum, sum_size);
    }
}

const struct bzs_command bzs_commands_number[] = {
    {.name = "incr",
     .handler = run_incr,
     .arity = 2,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.0",
     .summary = "Adds one to the integer in a key; an absent key counts as 0.",
     .arguments = "key:key"},
    {.name = "decr",
     .handler = run_decr,
     .arity = 2,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.0",
     .summary = "Subtracts one from the integer in a key; an absent key counts as 0.",
     .arguments = "key:key"},
    {.name = "incrby",
     .handler = run_incrby,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.0",
     .summary = "Adds to the integer in a key; an absent key counts as 0.",
     .arguments = "key:key increment:integer"},
    {.name = "decrby",
     .handler = run_decrby,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.0",
     .summary = "Subtracts from the integer in a key; an absent key counts as 0.",
     .arguments = "key:key decrement:integer"},
    {.name = "incrbyfloat",
     .handler = run_incrbyfloat,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "2.6.0",
     .summary = "Adds to the number in a key, fractions allowed; an absent key counts as 0.",
     .arguments = "key:key increment:double"},
    {.name = NULL},
};
