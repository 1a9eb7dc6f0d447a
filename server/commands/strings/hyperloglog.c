/**
 * @file
 * @brief PFADD, PFCOUNT, PFMERGE and their relatives: strings that count; see hyperloglog_format.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "access/check.h"
#include "catalog/lookup.h"
#include "commands/data.h"
#include "commands/long.h"
#include "commands/strings/hyperloglog_format.h"
#include "session/changes.h"

/** What a command has read of its keys. */
struct reading {
    struct bzs_call *call;
    bool has_failed; /**< the error reply has been written */
    bool is_absent;  /**< the key that was read last; so are the next two */
    int64_t expire_at_ms;
    struct bzs_hll hll;
    int64_t recalled;          /**< of a view: its estimate; negative: none, and `hll` outlasts the view */
    struct bzs_hll_union *all; /**< takes in every key; may be NULL */
};

static void begin_reading(struct reading *reading, struct bzs_call *call, struct bzs_hll_union *all) {
    reading->call = call;
    reading->has_failed = false;
    reading->all = all;
}

/** Takes what the library has answered about a key; an absent one is empty. */
static bool load(struct reading *reading, blitzdb_status status, const void *value, size_t size) {
    struct bzs_call *call = reading->call;

    bzs_hll_init(&reading->hll, (size_t)atomic_load_explicit(&call->server->config->hll_sparse_size_max,
                                                             memory_order_relaxed));
    reading->is_absent = status == BLITZDB_NOT_FOUND;
    if (status != BLITZDB_OK)
        return reading->is_absent || bzs_data_succeeded(call, status);

    enum bzs_hll_verdict verdict = bzs_hll_decode(&reading->hll, value, size);

    if (verdict == BZS_HLL_FOREIGN)
        return bzs_refuse(call, "WRONGTYPE Key is not a valid HyperLogLog string value.");
    if (verdict == BZS_HLL_DAMAGED)
        return bzs_refuse(call, "INVALIDOBJ Corrupted HLL object detected");
    if (reading->all != NULL)
        bzs_hll_union_add(reading->all, &reading->hll);
    return true;
}

/** False: the error reply has been written, and the transaction is gone. */
static bool read_locked(struct reading *reading, blitzdb_txn *txn, size_t index) {
    const void *value = NULL;
    size_t size = 0;

    reading->expire_at_ms = 0;

    blitzdb_status status = blitzdb_txn_get(txn, index, &value, &size, &reading->expire_at_ms);

    if (load(reading, status, value, size))
        return true;
    blitzdb_txn_abort(txn);
    return false;
}

/** Returns the first position from `at` on at which two rows of bytes differ, or `end`. */
static size_t find_difference(const uint8_t *one, const uint8_t *other, size_t at, size_t end) {
    for (size_t step = 1024; step > 0; step /= 32)
        while (at + step <= end && memcmp(one + at, other + at, step) == 0)
            at += step;
    return at;
}

/** Returns where the differences that begin at `at` end. A range of its own costs more than a few equal
 * bytes. */
static size_t find_end_of_difference(const uint8_t *one, const uint8_t *other, size_t at, size_t end) {
    enum { GAP_MAX = 4 };
    size_t last = at;
    for (; at < end && at - last <= GAP_MAX; at++)
        last = one[at] != other[at] ? at : last;
    return last + 1;
}

/** Stages the bytes in which a HyperLogLog differs from the value of the transaction's first key. */
static blitzdb_status stage_differences(blitzdb_txn *txn, const struct bzs_hll *hll, int64_t expire_at_ms) {
    const void *stored = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_txn_get(txn, 0, &stored, &size, NULL);
    if (status != BLITZDB_OK || size > hll->size)
        return blitzdb_txn_set(txn, 0, hll->bytes, hll->size, expire_at_ms);
    /* An unchanged value is still written, so that WATCH notices the command. */
    size_t at = find_difference(stored, hll->bytes, 0, size);
    for (at = at == hll->size ? 0 : at; at < hll->size && status == BLITZDB_OK;) {
        size_t end = at < size ? find_end_of_difference(stored, hll->bytes, at, size) : hll->size;
        status = blitzdb_txn_set_range(txn, 0, at, hll->bytes + at, end - at);
        if (status == BLITZDB_OK)
            status = blitzdb_txn_get(txn, 0, &stored, &size, NULL);
        at = status == BLITZDB_OK ? find_difference(stored, hll->bytes, end, size) : end;
    }
    return status;
}

/** Ends a transaction whose first key was read last; false: the error reply has been written. */
static bool write_back(const struct reading *reading, blitzdb_txn *txn, bool has_changed) {
    blitzdb_status status = BLITZDB_OK;

    if (has_changed)
        status = stage_differences(txn, &reading->hll, reading->expire_at_ms);
    return bzs_data_succeeded(reading->call, bzs_data_end(txn, status));
}

static void run_pfadd(struct bzs_call *call) {
    struct reading reading;
    blitzdb_txn *txn = NULL;

    begin_reading(&reading, call, NULL);
    if (!bzs_data_begin(call, 1, &txn) || !read_locked(&reading, txn, 0))
        return;

    bool has_changed = reading.is_absent;

    for (size_t i = 2; i < call->argc; i++)
        has_changed |= bzs_hll_add(&reading.hll, call->argv[i]);
    if (!write_back(&reading, txn, has_changed))
        return;
    bzs_reply_integer(call->reply, has_changed);
    if (has_changed)
        bzs_call_changed(call, BZS_EVENTS_STRING, "pfadd", call->argv[1]);
}

static void read_viewed(void *user, const blitzdb_view_entry *entry) {
    struct reading *reading = user;
    blitzdb_status lack = entry->type == BLITZDB_TYPE_NONE ? BLITZDB_NOT_FOUND : BLITZDB_WRONG_TYPE;

    if (reading->has_failed)
        return;
    reading->has_failed =
        !load(reading, entry->value != NULL ? BLITZDB_OK : lack, entry->value, entry->value_size);
    if (reading->all == NULL && bzs_hll_recall(&reading->hll) < 0)
        bzs_hll_detach(&reading->hll);
    reading->recalled = reading->is_absent ? 0 : bzs_hll_recall(&reading->hll);
    bzs_data_looked_up(reading->call, reading->call->argv[1 + entry->index], !reading->is_absent);
}

static bool read_all(struct reading *reading, struct bzs_call *call, struct bzs_hll_union *all) {
    begin_reading(reading, call, all);
    return bzs_data_succeeded(call, bzs_data_view(call, call->argc - 1, read_viewed, reading)) &&
           !reading->has_failed;
}

static bool may_add(const struct bzs_call *call) {
    const struct bzs_command *pfadd = bzs_command_find(bzs_slice_of("pfadd")); /* NULL: renamed */
    return !call->server->is_read_only && pfadd != NULL &&
           bzs_check_call(call->session->user, pfadd, call->argv, call->argc).denied == BZS_DENIED_NOTHING;
}

/** Writes an estimate into the key, unless that has changed. If it fails, the next reader works it out again.
 */
static void keep_estimate(struct bzs_call *call, struct bzs_hll *hll, int64_t estimate) {
    blitzdb_key key = bzs_data_key(call, 1);
    blitzdb_txn *txn = NULL;
    const void *value = NULL;
    size_t size = 0;
    int64_t expire_at_ms = 0;

    if (!may_add(call) || blitzdb_txn_begin(call->db, &key, 1, &txn) != BLITZDB_OK)
        return;
    if (blitzdb_txn_get(txn, 0, &value, &size, &expire_at_ms) != BLITZDB_OK || size != hll->size ||
        memcmp(value, hll->bytes, size) != 0) {
        blitzdb_txn_abort(txn);
        return;
    }
    bzs_hll_remember(hll, estimate);
    if (bzs_data_end(txn, stage_differences(txn, hll, expire_at_ms)) == BLITZDB_OK)
        bzs_call_changed(call, 0, "", call->argv[1]); /* for caches; there is no event */
}

static void run_pfcount(struct bzs_call *call) {
    struct reading reading;

    if (call->argc > 2) {
        struct bzs_hll_union all = {.has_dense = false};
        if (read_all(&reading, call, &all))
            bzs_reply_integer(call->reply, bzs_hll_union_estimate(&all));
    } else if (read_all(&reading, call, NULL)) {
        int64_t estimate = reading.recalled;
        if (estimate < 0) {
            estimate = bzs_hll_estimate(&reading.hll);
            keep_estimate(call, &reading.hll, estimate);
        }
        bzs_reply_integer(call->reply, estimate);
    }
}

static void run_pfmerge(struct bzs_call *call) {
    struct bzs_hll_union all = {.has_dense = false};
    struct reading reading;
    blitzdb_txn *txn = NULL;

    begin_reading(&reading, call, &all);
    if (!bzs_data_begin(call, call->argc - 1, &txn))
        return;
    for (size_t i = 0; i < call->argc - 1; i++) {
        bool is_read = read_locked(&reading, txn, i);
        bzs_data_looked_up(call, call->argv[1 + i], !reading.is_absent);
        if (!is_read)
            return;
    }
    if (!read_locked(&reading, txn, 0))
        return;
    bzs_hll_add_union(&reading.hll, &all);
    if (write_back(&reading, txn, true)) {
        bzs_reply_simple(call->reply, "OK");
        bzs_call_changed(call, BZS_EVENTS_STRING, "pfadd", call->argv[1]);
    }
}

/** So many dense ones take about a millisecond. */
static bool has_many_keys(const struct bzs_call *call) {
    return call->argc > 64;
}

static void reply_runs(struct bzs_reply *reply, const struct bzs_hll *hll) {
    struct bzs_reply text;

    bzs_reply_init(&text);
    for (size_t at = BZS_HLL_HEAD_SIZE; at < hll->size;) {
        struct bzs_hll_run run = bzs_hll_run_at(hll->bytes + at);
        char word[32];
        int size = run.value > 0
                       ? snprintf(word, sizeof(word), "v:%u,%u ", run.value, run.length)
                       : snprintf(word, sizeof(word), "%c:%u ", run.size > 1 ? 'Z' : 'z', run.length);
        at += run.size;
        bzs_reply_raw(&text, word, (size_t)size - (at == hll->size));
    }
    reply->failed |= text.failed;
    bzs_reply_bulk(reply, text.data, text.size);
    bzs_reply_deinit(&text);
}

static void reply_insight(struct bzs_call *call, const struct reading *reading, bool was_sparse) {
    struct bzs_slice word = call->argv[1];

    if (reading->is_absent) {
        bzs_reply_error(call->reply, "ERR The specified key does not exist");
    } else if (bzs_arg_is(word, "getreg")) {
        bzs_reply_array(call->reply, BZS_HLL_REGISTERS);
        for (size_t i = 0; i < BZS_HLL_REGISTERS; i++)
            bzs_reply_integer(call->reply, reading->all->registers[i]);
    } else if (bzs_arg_is(word, "todense")) {
        bzs_reply_integer(call->reply, was_sparse);
    } else if (bzs_arg_is(word, "encoding")) {
        bzs_reply_simple(call->reply, was_sparse ? "sparse" : "dense");
    } else if (!bzs_arg_is(word, "decode")) {
        bzs_reply_error(call->reply, "ERR Unknown PFDEBUG subcommand '%.*s'", bzs_shown_size(word),
                        word.data);
    } else if (was_sparse) {
        reply_runs(call->reply, &reading->hll);
    } else {
        bzs_reply_error(call->reply, "ERR HLL encoding is not sparse");
    }
}

static void run_pfdebug(struct bzs_call *call) {
    struct bzs_hll_union all = {.has_dense = false};
    struct reading reading;
    blitzdb_txn *txn = NULL;

    begin_reading(&reading, call, &all);
    if (!bzs_data_begin_at(call, 2, 1, &txn) || !read_locked(&reading, txn, 0))
        return;

    bool was_sparse = !reading.is_absent && bzs_hll_is_sparse(&reading.hll);
    bool wants_dense = bzs_arg_is(call->argv[1], "getreg") || bzs_arg_is(call->argv[1], "todense");

    bzs_hll_detach(&reading.hll);
    if (wants_dense)
        bzs_hll_make_dense(&reading.hll);
    if (write_back(&reading, txn, was_sparse && wants_dense))
        reply_insight(call, &reading, was_sparse);
}

/** Both forms have to agree, and to be within six standard errors: 5 %. */
static void run_pfselftest(struct bzs_call *call) {
    struct bzs_hll sparse, dense;
    bool is_right = true;

    bzs_hll_init(&sparse, 512);
    bzs_hll_init(&dense, 0);
    for (int64_t count = 0, goal = 1; is_right && goal <= 10000; goal *= 10) {
        for (; count < goal; count++) {
            char text[BZS_DECIMAL_SIZE];
            struct bzs_slice element = {text, bzs_format_integer(count, text)};
            is_right &= bzs_hll_add(&sparse, element) == bzs_hll_add(&dense, element);
        }
        int64_t estimate = bzs_hll_estimate(&dense);
        is_right &= estimate == bzs_hll_estimate(&sparse) && llabs(estimate - count) <= count / 20;
    }
    if (is_right)
        bzs_reply_simple(call->reply, "OK");
    else
        bzs_reply_error(call->reply, "TESTFAILED an estimate is wrong");
}

const struct bzs_command bzs_commands_hyperloglog[] = {
    {.name = "pfadd",
     .handler = run_pfadd,
     .is_long = bzs_long_arguments,
     .arity = -2,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_INSERT, .first = 1}},
     .group = BZS_GROUP_HYPERLOGLOG,
     .since = "2.8.9",
     .summary = "Shows elements to a HyperLogLog, which is made if need be.",
     .complexity = "O(1) for each element",
     .arguments = "key:key ?*element"},
    {.name = "pfcount",
     .handler = run_pfcount,
     .is_long = has_many_keys,
     .arity = -2,
     .flags = BZS_READONLY,
     .traits = BZS_PUBLISHES,
     .keys = {{BZS_RW | BZS_ACCESS, .first = 1, .last = -1}},
     .group = BZS_GROUP_HYPERLOGLOG,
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
     .group = BZS_GROUP_HYPERLOGLOG,
     .since = "2.8.9",
     .summary = "Adds to a HyperLogLog all that others have seen.",
     .complexity = "O(N) for N keys",
     .arguments = "destkey:key *sourcekey:key#1"},
    {.name = "pfdebug",
     .handler = run_pfdebug,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_ADMIN,
     .traits = BZS_SHOWS_AND_CHANGES,
     .keys = {{BZS_RW | BZS_ACCESS, .first = 2}},
     .group = BZS_GROUP_HYPERLOGLOG,
     .since = "2.8.9",
     .summary = "Looks inside a HyperLogLog: GETREG, DECODE, ENCODING or TODENSE.",
     .arguments = "subcommand key:key"},
    {.name = "pfselftest",
     .handler = run_pfselftest,
     .arity = 1,
     .flags = BZS_ADMIN,
     .group = BZS_GROUP_HYPERLOGLOG,
     .since = "2.8.9",
     .summary = "Checks the estimates of HyperLogLogs against known counts."},
    {.name = NULL},
};
