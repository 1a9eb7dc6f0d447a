/**
 * @file
 * @brief EXPIRE, TTL, PERSIST and their relatives: when keys go away.
 */
#include "commands/data.h"
#include "session/changes.h"

/** Reads `NX`, `XX`, `GT` and `LT` behind the time; false: the error reply has been written. */
static bool parse_expire_flags(struct bzs_call *call, unsigned *flags_out) {
    const unsigned not_with_none = BLITZDB_EXPIRE_IF_SET | BLITZDB_EXPIRE_IF_GREATER | BLITZDB_EXPIRE_IF_LESS;
    unsigned flags = 0;

    for (size_t i = 3; i < call->argc; i++) {
        struct bzs_slice word = call->argv[i];

        if (bzs_arg_is(word, "nx")) {
            flags |= BLITZDB_EXPIRE_IF_NONE;
        } else if (bzs_arg_is(word, "xx")) {
            flags |= BLITZDB_EXPIRE_IF_SET;
        } else if (bzs_arg_is(word, "gt")) {
            flags |= BLITZDB_EXPIRE_IF_GREATER;
        } else if (bzs_arg_is(word, "lt")) {
            flags |= BLITZDB_EXPIRE_IF_LESS;
        } else {
            bzs_reply_error(call->reply, "ERR Unsupported option %.*s", bzs_shown_size(word), word.data);
            return false;
        }
    }
    if ((flags & BLITZDB_EXPIRE_IF_NONE) != 0 && (flags & not_with_none) != 0) {
        bzs_reply_error(call->reply, "ERR NX and XX, GT or LT options at the same time are not compatible");
        return false;
    }
    if ((flags & BLITZDB_EXPIRE_IF_GREATER) != 0 && (flags & BLITZDB_EXPIRE_IF_LESS) != 0) {
        bzs_reply_error(call->reply, "ERR GT and LT options at the same time are not compatible");
        return false;
    }
    *flags_out = flags;
    return true;
}

/** Sets the expiry to the time in argument 2; `how` is ::bzs_data_time_flags. A past time deletes the key. */
static void set_expiry(struct bzs_call *call, unsigned how) {
    const struct bzs_slice *key = &call->argv[1];
    bool is_relative = (how & BZS_TIME_RELATIVE) != 0;
    int64_t time_ms = 0;
    unsigned flags = 0;

    if (!parse_expire_flags(call, &flags) || !bzs_data_time(call, 2, how, &time_ms))
        return;
    if (is_relative)
        flags |= BLITZDB_EXPIRE_FROM_NOW;

    blitzdb_status status = blitzdb_expire_at(call->db, key->data, key->size, time_ms, flags);
    bool is_past = time_ms <= (is_relative ? 0 : bzs_call_now_ms(call));

    if (status == BLITZDB_OK)
        bzs_call_changed(call, BZS_EVENTS_GENERIC, is_past ? "del" : "expire", *key);

    if (status == BLITZDB_NOT_FOUND || status == BLITZDB_CONDITION_FAILED || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
}

static void run_expire(struct bzs_call *call) {
    set_expiry(call, BZS_TIME_SECONDS | BZS_TIME_RELATIVE);
}

static void run_pexpire(struct bzs_call *call) {
    set_expiry(call, BZS_TIME_RELATIVE);
}

static void run_expireat(struct bzs_call *call) {
    set_expiry(call, BZS_TIME_SECONDS);
}

static void run_pexpireat(struct bzs_call *call) {
    set_expiry(call, 0);
}

/** Answers with a time of a key: -2 if there is no such key, -1 if it does not expire, else rounded to units.
 */
static void reply_time(struct bzs_call *call, blitzdb_status status, int64_t time_ms, bool expires,
                       bool seconds) {
    if (status == BLITZDB_NOT_FOUND) {
        bzs_call_missed(call, call->argv[1]);
        bzs_reply_integer(call->reply, -2);
    } else if (bzs_data_succeeded(call, status)) {
        bzs_call_hit(call);
        bzs_reply_integer(call->reply, !expires ? -1 : seconds ? (time_ms + 500) / 1000 : time_ms);
    }
}

static void tell_ttl(struct bzs_call *call, bool seconds) {
    int64_t ttl_ms = 0;
    blitzdb_status status = blitzdb_ttl(call->db, call->argv[1].data, call->argv[1].size, &ttl_ms);

    reply_time(call, status, ttl_ms, ttl_ms != -1, seconds);
}

static void tell_expire_time(struct bzs_call *call, bool seconds) {
    int64_t expire_at_ms = 0;
    blitzdb_status status =
        blitzdb_expire_time(call->db, call->argv[1].data, call->argv[1].size, &expire_at_ms);

    reply_time(call, status, expire_at_ms, expire_at_ms != 0, seconds);
}

static void run_ttl(struct bzs_call *call) {
    tell_ttl(call, true);
}

static void run_pttl(struct bzs_call *call) {
    tell_ttl(call, false);
}

static void run_expiretime(struct bzs_call *call) {
    tell_expire_time(call, true);
}

static void run_pexpiretime(struct bzs_call *call) {
    tell_expire_time(call, false);
}

static void run_persist(struct bzs_call *call) {
    blitzdb_status status = blitzdb_persist(call->db, call->argv[1].data, call->argv[1].size);

    if (status == BLITZDB_OK)
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "persist", call->argv[1]);

    if (status == BLITZDB_NOT_FOUND || status == BLITZDB_CONDITION_FAILED || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
}

const struct bzs_command bzs_commands_expire[] = {
    {.name = "expire",
     .handler = run_expire,
     .arity = -3,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary = "Makes a key expire some seconds from now.",
     .arguments = "key:key seconds:integer ?condition@7.0.0(nx=NX xx=XX gt=GT lt=LT)",
     .history = "7.0.0 NX, XX, GT and LT"},
    {.name = "pexpire",
     .handler = run_pexpire,
     .arity = -3,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "2.6.0",
     .summary = "Makes a key expire some milliseconds from now.",
     .arguments = "key:key milliseconds:integer ?condition@7.0.0(nx=NX xx=XX gt=GT lt=LT)",
     .history = "7.0.0 NX, XX, GT and LT"},
    {.name = "expireat",
     .handler = run_expireat,
     .arity = -3,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "1.2.0",
     .summary = "Makes a key expire at a Unix time in seconds.",
     .arguments = "key:key unix-time-seconds:unix-time ?condition@7.0.0(nx=NX xx=XX gt=GT lt=LT)",
     .history = "7.0.0 NX, XX, GT and LT"},
    {.name = "pexpireat",
     .handler = run_pexpireat,
     .arity = -3,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "2.6.0",
     .summary = "Makes a key expire at a Unix time in milliseconds.",
     .arguments = "key:key unix-time-milliseconds:unix-time ?condition@7.0.0(nx=NX xx=XX gt=GT lt=LT)",
     .history = "7.0.0 NX, XX, GT and LT"},
    {.name = "ttl",
     .handler = run_ttl,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary = "Returns the number of seconds until a key expires.",
     .arguments = "key:key",
     .history = "2.8.0 -2 for a key that is not there",
     .tips = "nondeterministic_output"},
    {.name = "pttl",
     .handler = run_pttl,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "2.6.0",
     .summary = "Returns the number of milliseconds until a key expires.",
     .arguments = "key:key",
     .history = "2.8.0 -2 for a key that is not there",
     .tips = "nondeterministic_output"},
    {.name = "expiretime",
     .handler = run_expiretime,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "7.0.0",
     .summary = "Returns the Unix time in seconds at which a key expires.",
     .arguments = "key:key"},
    {.name = "pexpiretime",
     .handler = run_pexpiretime,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "7.0.0",
     .summary = "Returns the Unix time in milliseconds at which a key expires.",
     .arguments = "key:key"},
    {.name = "persist",
     .handler = run_persist,
     .arity = 2,
     .flags = BZS_WRITE | BZS_FAST,
     .traits = BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "2.2.0",
     .summary = "Removes the expiry from a key.",
     .arguments = "key:key"},
    {.name = NULL},
};
