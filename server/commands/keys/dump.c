/**
 * @file
 * @brief DUMP and RESTORE: values as Redis packs them; see rdb/keyed.h.
 */
#include <stdlib.h>

#include "commands/data.h"
#include "commands/long.h"
#include "rdb/keyed.h"
#include "session/changes.h"

/** A large payload passes to the reply, and is not copied. */
static void reply_payload(struct bzs_call *call, struct bzs_rdb_payload *payload) {
    enum { COPIED_MAX = 1 << 16 };
    bzs_call_hit(call);
    if (payload->size <= COPIED_MAX) {
        bzs_reply_bulk(call->reply, payload->data, payload->size);
    } else {
        bzs_reply_bulk_kept(call->reply, payload->data, payload->size, free, payload->data);
        payload->data = NULL;
    }
}

static void run_dump(struct bzs_call *call) {
    const struct bzs_config *config = call->server->config;
    struct bzs_rdb_packing packing = {.options = {.version_max = (unsigned)config->dump_stream_version,
                                                  .is_for_valkey = config->dumps_for_valkey != 0}};
    blitzdb_status status = bzs_rdb_keyed_pack(call->db, call->argv[1], &packing);
    if (status == BLITZDB_NOT_FOUND) {
        bzs_call_missed(call, call->argv[1]);
        bzs_reply_null(call->reply);
    } else if (bzs_data_succeeded(call, status)) {
        reply_payload(call, &packing.payload);
    }
    free(packing.payload.data);
}

/** What stands behind the payload of RESTORE. */
struct options {
    bool replaces;
    bool is_absolute; /**< the time is a moment */
    bool has_idle_time, has_frequency;
};

/** Reads a number that is checked and not kept: there is no such thing here. */
static bool parse_unused(struct bzs_call *call, size_t index, int64_t number_max, const char *error) {
    int64_t number = 0;

    if (!bzs_arg_integer(call, index, &number))
        return false;
    if (number < 0 || number > number_max)
        bzs_reply_error(call->reply, "ERR %s", error);
    return number >= 0 && number <= number_max;
}

/** Reads `[REPLACE] [ABSTTL] [IDLETIME s | FREQ n]`; false: the error reply has been written. */
static bool parse_options(struct bzs_call *call, struct options *options) {
    for (size_t i = 4; i < call->argc; i++) {
        bool has_more = i + 1 < call->argc;
        if (bzs_arg_is(call->argv[i], "replace")) {
            options->replaces = true;
        } else if (bzs_arg_is(call->argv[i], "absttl")) {
            options->is_absolute = true;
        } else if (bzs_arg_is(call->argv[i], "idletime") && has_more && !options->has_frequency) {
            options->has_idle_time = true;
            if (!parse_unused(call, ++i, INT64_MAX, "Invalid IDLETIME value, must be >= 0"))
                return false;
        } else if (bzs_arg_is(call->argv[i], "freq") && has_more && !options->has_idle_time) {
            options->has_frequency = true;
            if (!parse_unused(call, ++i, 255, "Invalid FREQ value, must be >= 0 and <= 255"))
                return false;
        } else {
            bzs_reply_syntax_error(call);
            return false;
        }
    }
    return true;
}

/** Reads the time, 0 being never; false: the error reply has been written. */
static bool parse_expiry(struct bzs_call *call, const struct options *options, blitzdb_set_options *how) {
    int64_t time = 0;

    if (!bzs_arg_integer(call, 2, &time))
        return false;
    if (time < 0) {
        bzs_reply_error(call->reply, "ERR Invalid TTL value, must be >= 0");
        return false;
    }
    return time == 0 || bzs_data_set_expiry(call, 2, options->is_absolute ? 0 : BZS_TIME_RELATIVE, how);
}

/** Answers a payload that cannot be taken; true if it can. */
static bool is_good(struct bzs_call *call, const struct bzs_rdb_unpacked *value, blitzdb_status status) {
    if (value->from.result == BZS_RDB_BAD_CHECKSUM)
        return bzs_refuse(call, "ERR DUMP payload version or checksum are wrong");
    if (status == BLITZDB_CORRUPT)
        return bzs_refuse(call, "ERR Bad data format");
    if (status == BLITZDB_OUT_OF_RANGE)
        return bzs_refuse(call, "ERR invalid expire time in 'restore' command");
    return bzs_data_succeeded(call, status);
}

static void reply_busy(struct bzs_call *call) {
    bzs_reply_error(call->reply, "BUSYKEY Target key name already exists.");
}

/** What a value does whose time has passed: nothing, but that it takes the place of the old one. */
static void replace_by_nothing(struct bzs_call *call, bool replaces) {
    const struct bzs_slice *key = &call->argv[1];
    blitzdb_status status = replaces ? blitzdb_del(call->db, key->data, key->size) : BLITZDB_NOT_FOUND;

    if (status == BLITZDB_OK)
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "del", *key);
    if (status == BLITZDB_NOT_FOUND || bzs_data_succeeded(call, status))
        bzs_reply_simple(call->reply, "OK");
}

/** Stores the value; a key that came in between is still in the way. */
static void store(struct bzs_call *call, const struct bzs_rdb_unpacked *value, blitzdb_set_options how) {
    const struct bzs_slice *key = &call->argv[1];
    bool needs_deadline = value->collection != NULL && how.ttl_ms != 0;

    if (needs_deadline && !bzs_data_deadline(call, 2, BZS_TIME_RELATIVE, &how.expire_at_ms))
        return;
    blitzdb_status status = bzs_rdb_keyed_store(call->db, *key, value, &how);

    if (status == BLITZDB_CONDITION_FAILED) {
        reply_busy(call);
    } else if (bzs_data_succeeded(call, status)) {
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "restore", *key);
        bzs_reply_simple(call->reply, "OK");
    }
}

static void restore(struct bzs_call *call, const blitzdb_set_options *how) {
    struct bzs_rdb_unpacked value;

    if (is_good(call, &value, bzs_rdb_keyed_unpack(call->db, call->argv[3], &value))) {
        bool has_expired = how->expire_at_ms != 0 && how->expire_at_ms <= bzs_call_now_ms(call);
        if (has_expired || (value.collection != NULL && value.length == 0))
            replace_by_nothing(call, how->condition == BLITZDB_IF_ANY);
        else
            store(call, &value, *how);
    }
    bzs_rdb_keyed_release(&value);
}

static void run_restore(struct bzs_call *call) {
    struct options options = {false, false, false, false};
    const struct bzs_slice *key = &call->argv[1];
    blitzdb_set_options how = {.struct_size = sizeof(how)};

    if (!parse_options(call, &options))
        return;
    how.condition = options.replaces ? BLITZDB_IF_ANY : BLITZDB_IF_ABSENT;
    if (!options.replaces && blitzdb_exists(call->db, key->data, key->size) == BLITZDB_OK) {
        reply_busy(call); /* before anything is said about time and payload, as in Redis */
        return;
    }
    if (parse_expiry(call, &options, &how))
        restore(call, &how);
}

const struct bzs_command bzs_commands_dump[] = {
    {.name = "dump",
     .handler = run_dump,
     .is_long = bzs_long_keys,
     .arity = 2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .group = BZS_GROUP_GENERIC,
     .since = "2.6.0",
     .summary = "Packs a value so that RESTORE, here or of Redis, can unpack it.",
     .complexity = "O(N) for N bytes of the value",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = "restore",
     .handler = run_restore,
     .is_long = bzs_long_arguments,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .categories = BZS_AT_KEYSPACE | BZS_AT_DANGEROUS,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}},
     .group = BZS_GROUP_GENERIC,
     .since = "2.6.0",
     .summary = "Unpacks a value that DUMP, here or of Redis, has packed.",
     .complexity = "O(N) for N bytes of the value",
     .arguments = "key:key ttl:integer serialized-value ?replace=REPLACE@3.0.0 ?absttl=ABSTTL@5.0.0 "
                  "?seconds:integer=IDLETIME@5.0.0 ?frequency:integer=FREQ@5.0.0",
     .history = "3.0.0 REPLACE|5.0.0 ABSTTL|5.0.0 IDLETIME and FREQ"},
    {.name = NULL},
};
