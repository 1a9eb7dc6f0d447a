/**
 * @file
 * @brief OBJECT: how a value is kept, and how much its key is used.
 */

#include "commands/data.h"
#include "commands/keys/encoding.h"
#include "session/shared/shared.h"

/** What is known about the key in argument 2; false: the answer, null or an error, has been written. */
static bool inspect(struct bzs_call *call, blitzdb_key_info *info_out) {
    *info_out = (blitzdb_key_info)BLITZDB_KEY_INFO_INIT;
    blitzdb_status status = blitzdb_inspect(call->db, call->argv[2].data, call->argv[2].size, info_out);
    if (status == BLITZDB_OK) {
        bzs_call_hit(call);
    } else if (status == BLITZDB_NOT_FOUND) {
        bzs_call_miss(call);
        bzs_reply_null(call->reply);
    } else {
        bzs_reply_status(call, status);
    }
    return status == BLITZDB_OK;
}

static void run_encoding(struct bzs_call *call) {
    blitzdb_key_info info;
    if (inspect(call, &info))
        bzs_reply_text(call->reply, bzs_encoding_name(call, call->argv[2], &info));
}

static bool goes_by_frequency(const struct bzs_call *call) {
    int64_t eviction = call->server->config->eviction;
    return eviction == BLITZDB_EVICTION_ALLKEYS_LFU || eviction == BLITZDB_EVICTION_VOLATILE_LFU;
}

/** Four levels, 0 to 3, where Redis has 256: the two marks eviction goes by; see blitzdb_inspect(). */
static void run_freq(struct bzs_call *call) {
    blitzdb_key_info info;
    if (!inspect(call, &info))
        return;
    if (goes_by_frequency(call))
        bzs_reply_integer(call->reply, info.use);
    else
        bzs_reply_error(
            call->reply,
            "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note "
            "that when switching between policies at runtime LRU and LFU data will take some time to "
            "adjust.");
}

/** There is no time of the last use, under no policy, and none is made up. */
static void run_idletime(struct bzs_call *call) {
    blitzdb_key_info info;
    if (!inspect(call, &info))
        return;
    if (goes_by_frequency(call))
        bzs_reply_error(
            call->reply,
            "ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when "
            "switching between policies at runtime LRU and LFU data will take some time to adjust.");
    else
        bzs_reply_error(call->reply,
                        "ERR idle time not tracked: this server remembers that a key was used, not "
                        "when");
}

static void run_refcount(struct bzs_call *call) {
    blitzdb_key_info info;
    if (inspect(call, &info))
        bzs_reply_integer(call->reply, 1);
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {"ENCODING <key>",
                                        "    Show the encoding that Redis would choose for the value.",
                                        "FREQ <key>",
                                        "    0 to 3: how much the key is used, with an LFU maxmemory-policy.",
                                        "IDLETIME <key>",
                                        "    Refused: access times are not recorded.",
                                        "REFCOUNT <key>",
                                        "    Always 1: values are not shared.",
                                        NULL};
    bzs_reply_help(call, lines);
}

static const struct bzs_command object_commands[] = {
    {.name = "object|encoding",
     .handler = run_encoding,
     .arity = 3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO, .first = 2}},
     .since = "2.2.3",
     .summary = "Returns the encoding that a value would have in Redis.",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = "object|freq",
     .handler = run_freq,
     .arity = 3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO, .first = 2}},
     .since = "4.0.0",
     .summary = "Returns how frequently a key is used.",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = "object|help",
     .handler = run_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "6.2.0",
     .summary = "Explains the subcommands."},
    {.name = "object|idletime",
     .handler = run_idletime,
     .arity = 3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO, .first = 2}},
     .since = "2.2.3",
     .summary = "Refused: access times are not recorded.",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = "object|refcount",
     .handler = run_refcount,
     .arity = 3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO, .first = 2}},
     .since = "2.2.3",
     .summary = "Always returns 1, because values are not shared.",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_object[] = {
    {.name = "object",
     .arity = -2,
     .subcommands = object_commands,
     .family = BZS_FAMILY_GENERIC,
     .since = "2.2.3",
     .summary = "Groups the commands about values."},
    {.name = NULL},
};
