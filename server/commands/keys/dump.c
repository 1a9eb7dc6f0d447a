/**
 * @file
 * @brief DUMP and RESTORE, which serialize values in the format of Redis.
 */
#include <stdlib.h>

#include "commands/data.h"
#include "commands/long.h"
#include "session/changes.h"

/** A payload that a reply owns until it has been sent. */
struct kept_payload {
    blitzdb *db;
    void *data;
};

static void release_payload(void *owner) {
    struct kept_payload *kept = owner;

    blitzdb_free(kept->db, kept->data);
    free(kept);
}

/** Replies with the payload and releases it. A large payload is not copied. */
static void reply_payload(struct bzs_call *call, void *payload, size_t size) {
    enum { COPIED_MAX = 1 << 16 };
    struct kept_payload *kept = size > COPIED_MAX ? malloc(sizeof(*kept)) : NULL;

    bzs_call_hit(call);
    if (kept == NULL) {
        bzs_reply_bulk(call->reply, payload, size);
        blitzdb_free(call->db, payload);
    } else { /* The handle of the call may belong to a transaction, which ends before the reply is sent. */
        *kept = (struct kept_payload){atomic_load(&call->server->db), payload};
        bzs_reply_bulk_kept(call->reply, payload, size, release_payload, kept);
    }
}

static void run_dump(struct bzs_call *call) {
    const struct bzs_config *config = call->server->config;
    const blitzdb_dump_options options = {
        sizeof(options), .flags = config->dumps_for_valkey != 0 ? BLITZDB_DUMP_FOR_VALKEY : 0,
        .stream_version = (uint32_t)config->dump_stream_version};
    struct bzs_slice key = call->argv[1];
    void *payload = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_dump(call->db, key.data, key.size, &options, &payload, &size, NULL);

    if (status == BLITZDB_NOT_FOUND) {
        bzs_call_missed(call, key);
        bzs_reply_null(call->reply);
    } else if (bzs_data_succeeded(call, status)) {
        reply_payload(call, payload, size);
    }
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
static bool parse_expiry(struct bzs_call *call, const struct options *options, blitzdb_restore_options *how) {
    int64_t time = 0;

    if (!bzs_arg_integer(call, 2, &time))
        return false;
    if (time < 0) {
        bzs_reply_error(call->reply, "ERR Invalid TTL value, must be >= 0");
        return false;
    }

    /* During the replay of a log, bzs_data_time() makes every time absolute. */
    bool is_absolute = options->is_absolute || call->session->worker->replay_ms != 0;

    return time == 0 || bzs_data_time(call, 2, options->is_absolute ? 0 : BZS_TIME_RELATIVE,
                                      is_absolute ? &how->expire_at_ms : &how->ttl_ms);
}

static void reply_busy(struct bzs_call *call) {
    bzs_reply_error(call->reply, "BUSYKEY Target key name already exists.");
}

static void reply_corrupt(struct bzs_call *call, struct bzs_slice payload) {
    if (blitzdb_rdb_verify(payload.data, payload.size, &(blitzdb_rdb_value){0}) == BLITZDB_OK)
        bzs_reply_error(call->reply, "ERR Bad data format");
    else
        bzs_reply_error(call->reply, "ERR DUMP payload version or checksum are wrong");
}

static void restore(struct bzs_call *call, const blitzdb_restore_options *how) {
    struct bzs_slice key = call->argv[1], payload = call->argv[3];
    blitzdb_outcome outcome;
    blitzdb_status status =
        blitzdb_restore(call->db, key.data, key.size, payload.data, payload.size, how, &outcome);

    if (status == BLITZDB_CONDITION_FAILED) {
        reply_busy(call);
    } else if (status == BLITZDB_DAMAGED_PAYLOAD) {
        reply_corrupt(call, payload);
    } else if (status == BLITZDB_OUT_OF_RANGE) {
        bzs_reply_error(call->reply, "ERR invalid expire time in 'restore' command");
    } else if (bzs_data_succeeded(call, status)) {
        if (outcome.added + outcome.removed > 0)
            bzs_call_changed(call, BZS_EVENTS_GENERIC, outcome.added > 0 ? "restore" : "del", key);
        bzs_reply_simple(call->reply, "OK");
    }
}

static void run_restore(struct bzs_call *call) {
    struct options options = {false, false, false, false};
    const struct bzs_slice *key = &call->argv[1];
    blitzdb_restore_options how = BLITZDB_RESTORE_OPTIONS_INIT;

    if (!parse_options(call, &options))
        return;
    how.replace = options.replaces;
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
     .is_long = bzs_long_memory,
     .arity = 2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "2.6.0",
     .summary = "Serializes a value for RESTORE, on this server or on Redis.",
     .complexity = "O(N) for N bytes of the value",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = "restore",
     .handler = run_restore,
     .is_long = bzs_long_arguments,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .categories = BZS_AT_KEYSPACE | BZS_AT_DANGEROUS,
     .traits = BZS_STORES_VALUE,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "2.6.0",
     .summary = "Creates a key from the output of DUMP, from this server or from Redis.",
     .complexity = "O(N) for N bytes of the value",
     .arguments = "key:key ttl:integer serialized-value ?replace=REPLACE@3.0.0 ?absttl=ABSTTL@5.0.0 "
                  "?seconds:integer=IDLETIME@5.0.0 ?frequency:integer=FREQ@5.0.0",
     .history = "3.0.0 REPLACE|5.0.0 ABSTTL|5.0.0 IDLETIME and FREQ"},
    {.name = NULL},
};
