/**
 * @file
 * @brief INCR, DECR and their relatives: arithmetic on a value that is a number in text.
 */
#include "commands/strings/number.h"

#include "commands/data.h"
#include "session/changes.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
        bzs_reply_error(call->reply, "ERR decrement would overflow"); /* it has no opposite number */
        return;
    }
    increment_by(call, -delta);
}

bool bzs_float_parse(const void *data, size_t size, long double *number_out) {
    char text[BZS_FLOAT_TEXT_SIZE];
    char *end = NULL;

    if (size == 0 || size >= sizeof(text))
        return false;
    memcpy(text, data, size);
    text[size] = '\0';
    if (isspace((unsigned char)text[0]))
        return false;

    errno = 0;
    long double number = strtold(text, &end);

    if (end != text + size || isnan(number))
        return false;
    if (errno == ERANGE && (isinf(number) || fpclassify(number) == FP_ZERO))
        return false;
    *number_out = number;
    return true;
}

/** Writes a finite number with up to 17 decimals, without zeros at the end and without a minus before zero.
 */
static size_t format_float(long double number, char text[BZS_FLOAT_TEXT_SIZE]) {
    size_t size = (size_t)snprintf(text, BZS_FLOAT_TEXT_SIZE, "%.17Lf", number);

    while (text[size - 1] == '0') /* there is always a point before the decimals to stop at */
        size--;
    if (text[size - 1] == '.')
        size--;
    if (size == 2 && memcmp(text, "-0", 2) == 0) {
        text[0] = '0';
        size = 1;
    }
    return size;
}

bool bzs_float_format(struct bzs_call *call, long double sum, struct bzs_float_text *text_out) {
    if (!isfinite(sum))
        return bzs_refuse(call, "ERR increment would produce NaN or Infinity");
    text_out->size = format_float(sum, text_out->data);
    return true;
}

/** Adds to the number in the transaction's key; false: the error reply has been written. */
static bool stage_float(struct bzs_call *call, blitzdb_txn *txn, struct bzs_float_text *sum) {
    const void *value = NULL;
    size_t value_size = 0;
    int64_t expire_at_ms = 0;
    long double number = 0;
    long double delta = 0;
    blitzdb_status status = blitzdb_txn_get(txn, 0, &value, &value_size, &expire_at_ms);

    if (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND)
        return bzs_data_succeeded(call, status);
    if ((status == BLITZDB_OK && !bzs_float_parse(value, value_size, &number)) ||
        !bzs_float_parse(call->argv[2].data, call->argv[2].size, &delta)) {
        bzs_reply_error(call->reply, "ERR value is not a valid float");
        return false;
    }
    return bzs_float_format(call, number + delta, sum) &&
           bzs_data_succeeded(call, blitzdb_txn_set(txn, 0, sum->data, sum->size, expire_at_ms));
}

static void run_incrbyfloat(struct bzs_call *call) {
    struct bzs_float_text sum;
    blitzdb_txn *txn = NULL;

    if (!bzs_data_begin(call, 1, &txn))
        return;
    if (!stage_float(call, txn, &sum)) {
        blitzdb_txn_abort(txn);
        return;
    }
    if (bzs_data_succeeded(call, blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT))) {
        bzs_call_changed(call, BZS_EVENTS_STRING, "incrbyfloat", call->argv[1]);
        bzs_reply_bulk(call->reply, sum.data, sum.size);
    }
}

const struct bzs_command bzs_commands_number[] = {
    {.name = "incr",
     .handler = run_incr,
     .arity = 2,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .group = BZS_GROUP_STRING,
     .since = "1.0.0",
     .summary = "Adds one to the integer in a key; an absent key counts as 0.",
     .arguments = "key:key"},
    {.name = "decr",
     .handler = run_decr,
     .arity = 2,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .group = BZS_GROUP_STRING,
     .since = "1.0.0",
     .summary = "Subtracts one from the integer in a key; an absent key counts as 0.",
     .arguments = "key:key"},
    {.name = "incrby",
     .handler = run_incrby,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .group = BZS_GROUP_STRING,
     .since = "1.0.0",
     .summary = "Adds to the integer in a key; an absent key counts as 0.",
     .arguments = "key:key increment:integer"},
    {.name = "decrby",
     .handler = run_decrby,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .group = BZS_GROUP_STRING,
     .since = "1.0.0",
     .summary = "Subtracts from the integer in a key; an absent key counts as 0.",
     .arguments = "key:key decrement:integer"},
    {.name = "incrbyfloat",
     .handler = run_incrbyfloat,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .group = BZS_GROUP_STRING,
     .since = "2.6.0",
     .summary = "Adds to the number in a key, fractions allowed; an absent key counts as 0.",
     .arguments = "key:key increment:double"},
    {.name = NULL},
};
