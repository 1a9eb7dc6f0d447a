/**
 * @file
 * @brief SET, GET and the other commands on whole string values.
 */
#include "commands/strings/compare.h"
#include "commands/strings/lookups.h"
#include "commands/strings/string_reply.h"
#include "session/changes.h"

/** Replies to a failed read. A key of another type still counts as a hit. */
static void refuse_read(struct bzs_call *call, blitzdb_status status) {
    if (status == BLITZDB_WRONG_TYPE)
        bzs_call_hit(call);
    bzs_reply_status(call, status);
}

/** Sets the key in argument 1 and replies with its old value. */
static void set_and_get(struct bzs_call *call, struct bzs_slice value, blitzdb_set_options *how) {
    const struct bzs_slice *key = &call->argv[1];
    void *old = NULL;
    size_t old_size = 0;
    blitzdb_txn *txn = NULL;
    blitzdb *db = call->db;

    /* With IFNE the write runs in a transaction that commits later, so that the event `keymiss` precedes the
     * event `new`. */
    if (how->condition == BLITZDB_IF_NOT_EQUAL && !bzs_data_begin_collection(call, &txn, &db))
        return;
    how->old_value_out = &old;
    how->old_size_out = &old_size;

    blitzdb_status status = blitzdb_set_with(db, key->data, key->size, value.data, value.size, how);

    if (old == NULL && (status == BLITZDB_OK || status == BLITZDB_CONDITION_FAILED))
        bzs_call_missed(call, *key);
    if (txn != NULL)
        status = bzs_data_end(txn, status);
    if (status != BLITZDB_OK && status != BLITZDB_CONDITION_FAILED) {
        refuse_read(call, status);
    } else if (old == NULL) {
        bzs_reply_null(call->reply);
    } else {
        bzs_call_hit(call);
        bzs_string_reply_and_free(call, old, old_size);
        old = NULL;
    }
    if (status == BLITZDB_OK)
        bzs_string_options_note(call, *key, how);
    blitzdb_free(call->db, old);
}

/** Runs a SET that has options after the value. */
static void set_with_options(struct bzs_call *call) {
    const struct bzs_slice *key = &call->argv[1];
    const struct bzs_slice *value = &call->argv[2];
    blitzdb_set_options how = {.struct_size = sizeof(how)};
    struct bzs_string_options options;

    if (!bzs_string_options_parse(call, 3, BZS_OPTIONS_SET, &options) ||
        !bzs_string_options_expiry(call, &options, &how))
        return;
    if ((options.given & BZS_OPTIONS_DIGEST) != 0) {
        bzs_compare_digest_and_set(call, &options, &how);
        return;
    }
    how.condition = bzs_string_options_condition(options.given);
    how.expected = options.compared.data;
    how.expected_size = options.compared.size;
    if ((options.given & BZS_OPTION_GET) != 0) {
        set_and_get(call, *value, &how);
        return;
    }

    blitzdb_status status = blitzdb_set_with(call->db, key->data, key->size, value->data, value->size, &how);

    if (status == BLITZDB_CONDITION_FAILED) {
        bzs_reply_null(call->reply);
    } else if (bzs_data_succeeded(call, status)) {
        bzs_string_options_note(call, *key, &how);
        bzs_reply_simple(call->reply, "OK");
    }
}

static void run_set(struct bzs_call *call) {
    const struct bzs_slice *key = &call->argv[1];
    const struct bzs_slice *value = &call->argv[2];

    if (call->argc > 3) {
        set_with_options(call);
    } else if (bzs_data_succeeded(call,
                                  blitzdb_set(call->db, key->data, key->size, value->data, value->size))) {
        bzs_call_changed(call, BZS_EVENTS_STRING, "set", *key);
        bzs_reply_simple(call->reply, "OK");
    }
}

/** Adjusts the key's flags: without GET or a comparison, the command does not read the old value. */
static void look_at_options(const struct bzs_slice *argv, size_t argc, struct bzs_key_range *range) {
    unsigned given = 0;

    for (size_t i = 3; i < argc; i++)
        given |= bzs_string_options_find(argv[i]);
    range->flags = (given & (BZS_OPTION_GET | BZS_OPTIONS_COMPARISON)) != 0 ? BZS_RW : BZS_OW;
    range->flags |= (given & BZS_OPTION_GET) != 0 ? BZS_ACCESS | BZS_UPDATE : BZS_UPDATE;
}

static void run_setnx(struct bzs_call *call) {
    const struct bzs_slice *key = &call->argv[1];
    const struct bzs_slice *value = &call->argv[2];
    blitzdb_set_options how = {.struct_size = sizeof(how), .condition = BLITZDB_IF_ABSENT};

    blitzdb_status status = blitzdb_set_with(call->db, key->data, key->size, value->data, value->size, &how);

    if (status == BLITZDB_OK)
        bzs_call_changed(call, BZS_EVENTS_STRING, "set", *key);
    if (status == BLITZDB_CONDITION_FAILED || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
}

static void set_with_ttl(struct bzs_call *call, unsigned unit) {
    const struct bzs_slice *key = &call->argv[1];
    const struct bzs_slice *value = &call->argv[3];
    blitzdb_set_options how = {.struct_size = sizeof(how)};

    if (!bzs_data_set_expiry(call, 2, unit | BZS_TIME_RELATIVE | BZS_TIME_POSITIVE, &how))
        return;
    if (bzs_data_succeeded(
            call, blitzdb_set_with(call->db, key->data, key->size, value->data, value->size, &how))) {
        bzs_string_options_note(call, *key, &how);
        bzs_reply_simple(call->reply, "OK");
    }
}

static void run_setex(struct bzs_call *call) {
    set_with_ttl(call, BZS_TIME_SECONDS);
}

static void run_psetex(struct bzs_call *call) {
    set_with_ttl(call, 0);
}

static void run_getset(struct bzs_call *call) {
    blitzdb_set_options how = {.struct_size = sizeof(how)};

    set_and_get(call, call->argv[2], &how);
}

/** The view callback of GET and MGET. It writes one value or a null, and counts a hit or a miss. */
static void reply_value(void *user, const blitzdb_view_entry *entry) {
    struct bzs_call *call = user;

    if (entry->value == NULL) {
        bzs_data_looked_up(call, call->argv[entry->index + 1], entry->type != BLITZDB_TYPE_NONE);
        bzs_reply_null(call->reply);
    } else {
        bzs_call_hit(call);
        bzs_string_reply(call, entry);
    }
}

/**
 * The view callback of MGET. It writes the array header only with the first value, because an error reply
 * must have no header.
 */
static void reply_array_of_values(void *user, const blitzdb_view_entry *entry) {
    struct bzs_call *call = user;

    if (entry->index == 0)
        bzs_reply_array(call->reply, call->argc - 1);
    reply_value(call, entry);
}

/** View callback of GET. */
static void reply_string_or_refuse(void *user, const blitzdb_view_entry *entry) {
    if (bzs_data_is_no_string(entry))
        refuse_read(user, BLITZDB_WRONG_TYPE);
    else
        reply_value(user, entry);
}

static void run_get(struct bzs_call *call) {
    const void *key = call->argv[1].data;

    (void)bzs_data_succeeded(
        call, blitzdb_view(call->db, 1, &key, &call->argv[1].size, reply_string_or_refuse, call));
}

static void run_mget(struct bzs_call *call) {
    const uint64_t start = bzs_reply_stream_end(call->reply);
    const blitzdb_status status = bzs_data_view(call, call->argc - 1, reply_array_of_values, call);

    if (status != BLITZDB_OK) /* Some values may already be in the reply when another fails to decompress. */
        bzs_reply_truncate(call->reply, start);
    (void)bzs_data_succeeded(call, status);
}

/** A command that replies with a string and then changes its key. */
struct get_and_change {
    struct bzs_call *call;
    uint64_t reply_start;
    bool had_expiry;
};

static void reply_before_change(void *user, const blitzdb_view_entry *entry) {
    struct get_and_change *get = user;

    get->had_expiry = entry->expire_at_ms != 0;
    bzs_string_reply(get->call, entry);
}

/** Returns true if the key was changed. Otherwise a null or an error takes the place of the value in the
 * reply. */
static bool finish_get(const struct get_and_change *get, blitzdb_status status) {
    if (status != BLITZDB_OK)
        bzs_reply_truncate(get->call->reply, get->reply_start);
    if (bzs_lookup_succeeded(get->call, status) && status == BLITZDB_NOT_FOUND)
        bzs_reply_null(get->call->reply);
    return status == BLITZDB_OK;
}

static void run_getdel(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1];
    struct get_and_change get = {call, bzs_reply_stream_end(call->reply), false};

    if (finish_get(&get, blitzdb_get_and_del(call->db, key.data, key.size, reply_before_change, &get)))
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "del", key);
}

/**
 * Parses the time of GETEX. Returns false after a reply. As in Redis, an invalid time is reported only if the
 * key holds a string.
 */
static bool parse_getex_time(struct bzs_call *call, const struct bzs_string_options *options,
                             int64_t *time_ms_out) {
    struct bzs_reply error;
    struct bzs_call trial = *call;

    trial.reply = &error;
    bzs_reply_init(&error);

    bool is_valid = bzs_data_time(&trial, options->time_index, options->time, time_ms_out);

    bzs_reply_deinit(&error);
    if (is_valid)
        return true;

    uint32_t type = bzs_data_type(call, call->argv[1]);

    bzs_data_looked_up(call, call->argv[1], type != BLITZDB_TYPE_NONE);
    if (type == BLITZDB_TYPE_NONE)
        bzs_reply_null(call->reply);
    else if (type != BLITZDB_TYPE_STRING)
        bzs_reply_status(call, BLITZDB_WRONG_TYPE);
    else
        return bzs_data_time(call, options->time_index, options->time, time_ms_out);
    return false;
}

/** Runs a GETEX that has an option. */
static void get_and_expire(struct bzs_call *call, const struct bzs_string_options *options) {
    const struct bzs_slice key = call->argv[1];
    const unsigned flags = (options->time & BZS_TIME_RELATIVE) != 0 ? BLITZDB_EXPIRE_FROM_NOW : 0;
    struct get_and_change get = {call, bzs_reply_stream_end(call->reply), false};
    int64_t time_ms = 0; /* A time of 0 means PERSIST. */

    if (options->time_index != 0 && !parse_getex_time(call, options, &time_ms))
        return;
    if (!finish_get(&get, blitzdb_get_and_expire(call->db, key.data, key.size, time_ms, flags,
                                                 reply_before_change, &get)))
        return;
    if (options->time_index != 0)
        bzs_call_changed(call, BZS_EVENTS_GENERIC,
                         time_ms <= (flags != 0 ? 0 : bzs_call_now_ms(call)) ? "del" : "expire", key);
    else if (get.had_expiry)
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "persist", key);
}

static void run_getex(struct bzs_call *call) {
    struct bzs_string_options options;

    if (!bzs_string_options_parse(call, 2, BZS_OPTIONS_GETEX, &options))
        return;
    if (options.given == 0)
        run_get(call);
    else
        get_and_expire(call, &options);
}

const struct bzs_command bzs_commands_string[] = {
    {.name = "set",
     .handler = run_set,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .traits = BZS_QUICK | BZS_STORES_VALUE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE | BZS_VARIABLE, .first = 1, .adjust = look_at_options}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.0",
     .summary =
         "Sets a key to a value, optionally with a condition or an expiry, and can return the old value.",
     .arguments = "key:key value ?condition@2.6.12(nx=NX xx=XX ifeq-value:string=IFEQ@8.4.0 "
                  "ifne-value:string=IFNE@8.4.0 ifdeq-digest:integer=IFDEQ@8.4.0 "
                  "ifdne-digest:integer=IFDNE@8.4.0) ?get=GET@6.2.0 "
                  "?expiration(seconds:integer=EX@2.6.12 milliseconds:integer=PX@2.6.12 "
                  "unix-time-seconds:unix-time=EXAT@6.2.0 unix-time-milliseconds:unix-time=PXAT@6.2.0 "
                  "keepttl=KEEPTTL@6.0.0)",
     .history = "2.6.12 EX, PX, NX and XX|6.0.0 KEEPTTL|6.2.0 GET, EXAT and PXAT|7.0.0 NX and GET together|"
                "8.4.0 IFEQ, IFNE, IFDEQ and IFDNE"},
    {.name = "get",
     .handler = run_get,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .traits = BZS_GETS,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.0",
     .summary = "Gets the value of a key.",
     .arguments = "key:key"},
    {.name = "getdel",
     .handler = run_getdel,
     .arity = 2,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "6.2.0",
     .summary = "Gets the value of a key and deletes the key.",
     .arguments = "key:key"},
    {.name = "getex",
     .handler = run_getex,
     .arity = -2,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "6.2.0",
     .summary = "Gets the value of a key and changes or removes its expiry.",
     .arguments = "key:key ?expiration(seconds:integer=EX milliseconds:integer=PX "
                  "unix-time-seconds:unix-time=EXAT unix-time-milliseconds:unix-time=PXAT persist=PERSIST)"},
    {.name = "getset",
     .handler = run_getset,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .traits = BZS_STORES_VALUE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.0",
     .summary = "Sets a key and gets the value it had.",
     .arguments = "key:key value",
     .replaced = "6.2.0 SET with GET"},
    {.name = "setnx",
     .handler = run_setnx,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .traits = BZS_STORES_VALUE,
     .keys = {{BZS_OW | BZS_INSERT, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.0",
     .summary = "Sets a key unless it exists.",
     .arguments = "key:key value"},
    {.name = "setex",
     .handler = run_setex,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .traits = BZS_QUICK | BZS_STORES_VALUE,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "2.0.0",
     .summary = "Sets a key that expires after some seconds.",
     .arguments = "key:key seconds:integer value"},
    {.name = "psetex",
     .handler = run_psetex,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .traits = BZS_QUICK | BZS_STORES_VALUE,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "2.6.0",
     .summary = "Sets a key that expires after some milliseconds.",
     .arguments = "key:key milliseconds:integer value"},
    {.name = "mget",
     .handler = run_mget,
     .arity = -2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .last = -1}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.0",
     .summary = "Gets the values of many keys atomically.",
     .complexity = "O(N) for N keys",
     .arguments = "*key:key",
     .tips = "request_policy:multi_shard"},
    {.name = NULL},
};
