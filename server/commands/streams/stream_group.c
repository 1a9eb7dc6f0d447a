/**
 * @file
 * @brief XGROUP, which creates and removes consumer groups and their consumers.
 */
#include "commands/streams/stream.h"

static bool succeeded(struct bzs_call *call, blitzdb_status status) {
    return bzs_stream_found_which(
        call, status,
        "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the "
        "MKSTREAM option to create an empty stream automatically.");
}

static void tell(const struct bzs_call *call, const char *event) {
    bzs_call_event(call, BZS_EVENTS_STREAM, event, call->argv[2]);
}

/** The position that CREATE and SETID give a group. */
struct position {
    blitzdb_stream_group group;
    unsigned flags;
};

static bool read_options(struct bzs_call *call, bool creates, struct position *position) {
    *position =
        (struct position){{.name = call->argv[3].data, .name_size = call->argv[3].size, .entries_read = -1},
                          creates ? BLITZDB_STREAM_EXISTING : 0};
    for (size_t at = 5; at < call->argc; at++) {
        if (creates && bzs_arg_is(call->argv[at], "mkstream")) {
            position->flags = 0;
        } else if (!bzs_stream_option_is(call, at, "entriesread")) {
            bzs_reply_subcommand_error(call);
            return false;
        } else if (!bzs_arg_integer(call, ++at, &position->group.entries_read)) {
            return false;
        } else if (position->group.entries_read < -1) {
            return bzs_refuse(call, "ERR value for ENTRIESREAD must be positive or -1");
        }
    }
    return true;
}

static bool read_id(struct bzs_call *call, bool takes_ends, struct position *position) {
    struct bzs_slice id = call->argv[4];
    if (bzs_arg_is(id, "$"))
        position->flags |= BLITZDB_STREAM_AT_END;
    else if (takes_ends && id.size == 1)
        return bzs_arg_stream_bound(call, 4, false, &position->group.last_id);
    else
        return bzs_arg_stream_id(call, 4, &position->group.last_id);
    return true;
}

static void run_create(struct bzs_call *call) {
    struct bzs_slice key = call->argv[2];
    struct position position;
    if (!read_options(call, true, &position))
        return;
    blitzdb_status status = bzs_stream_find(call, key, (struct bzs_slice){NULL, 0});
    bool makes_stream = status == BLITZDB_NOT_FOUND && position.flags == 0;
    if (!(makes_stream || succeeded(call, status)) || !read_id(call, false, &position))
        return;
    status = blitzdb_stream_create_group(call->db, key.data, key.size, &position.group, position.flags);
    if (status == BLITZDB_CONDITION_FAILED) {
        bzs_refuse(call, "BUSYGROUP Consumer Group name already exists");
    } else if (succeeded(call, status)) {
        bzs_reply_simple(call->reply, "OK");
        (makes_stream ? bzs_call_changed : bzs_call_event)(call, BZS_EVENTS_STREAM, "xgroup-create", key);
    }
}

static void run_setid(struct bzs_call *call) {
    struct bzs_slice key = call->argv[2];
    struct position position;
    if (read_options(call, false, &position) && succeeded(call, bzs_stream_find(call, key, call->argv[3])) &&
        read_id(call, true, &position) &&
        succeeded(call,
                  blitzdb_stream_set_group(call->db, key.data, key.size, &position.group, position.flags))) {
        bzs_reply_simple(call->reply, "OK");
        tell(call, "xgroup-setid");
    }
}

/**
 * Replies with `number` and sends `event` if the subcommand changed something. The reply is 0 if there was
 * nothing to do, and an error after a failure.
 */
static void reply_done(struct bzs_call *call, blitzdb_status status, const char *event, uint64_t number) {
    if (status == BLITZDB_CONDITION_FAILED) {
        bzs_reply_integer(call->reply, 0);
    } else if (succeeded(call, status)) {
        bzs_reply_integer(call->reply, (int64_t)number);
        tell(call, event);
    }
}

static void run_destroy(struct bzs_call *call) {
    struct bzs_slice key = call->argv[2], group = call->argv[3];
    blitzdb_status status = blitzdb_stream_remove_group(call->db, key.data, key.size, group.data, group.size);
    if (status == BLITZDB_NOT_FOUND && bzs_data_type(call, key) != BLITZDB_TYPE_NONE)
        status = BLITZDB_CONDITION_FAILED;
    reply_done(call, status, "xgroup-destroy", 1);
}

static void run_createconsumer(struct bzs_call *call) {
    struct bzs_slice key = call->argv[2], group = call->argv[3];
    blitzdb_stream_consumer consumer = {.name = call->argv[4].data, .name_size = call->argv[4].size};
    blitzdb_status status =
        blitzdb_stream_create_consumer(call->db, key.data, key.size, group.data, group.size, &consumer);
    reply_done(call, status, "xgroup-createconsumer", 1);
}

static void run_delconsumer(struct bzs_call *call) {
    struct bzs_slice key = call->argv[2];
    blitzdb_stream_reader reader = bzs_stream_reader(&call->argv[3]);
    blitzdb_stream_outcome outcome = {0};
    blitzdb_status status = blitzdb_stream_remove_consumer(call->db, key.data, key.size, &reader, &outcome);
    reply_done(call, status, "xgroup-delconsumer", outcome.settled);
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {
        "CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]",
        "    Creates a group that reads after this id. MKSTREAM also creates the stream.",
        "CREATECONSUMER <key> <group> <consumer>",
        "    Creates a consumer, as its first read would.",
        "DELCONSUMER <key> <group> <consumer>",
        "    Removes a consumer. Its entries are no longer pending.",
        "DESTROY <key> <group>",
        "    Removes a group with its consumers.",
        "SETID <key> <group> <id|$> [ENTRIESREAD <count>]",
        "    Makes a group continue reading after this id.",
        NULL};
    bzs_reply_help(call, lines);
}

static const struct bzs_command xgroup_commands[] = {
    {.name = "xgroup|create",
     .handler = run_create,
     .arity = -5,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_INSERT, .first = 2}},
     .since = "5.0.0",
     .summary = "Creates a group that reads a stream after an id.",
     .complexity = "O(log N) for N entries",
     .arguments =
         "key:key group id-selector(id new-id=$) ?mkstream=MKSTREAM ?entriesread:integer=ENTRIESREAD",
     .history = "7.0.0 ENTRIESREAD"},
    {.name = "xgroup|createconsumer",
     .handler = run_createconsumer,
     .arity = 5,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .traits = BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RW | BZS_INSERT, .first = 2}},
     .since = "6.2.0",
     .summary = "Adds a consumer to a group.",
     .complexity = "O(log N) for N entries",
     .arguments = "key:key group consumer"},
    {.name = "xgroup|delconsumer",
     .handler = run_delconsumer,
     .arity = 5,
     .flags = BZS_WRITE,
     .traits = BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RW | BZS_DELETE, .first = 2}},
     .since = "5.0.0",
     .summary = "Removes a consumer, whose entries are then no longer pending.",
     .complexity = "O(M log N) for M of N entries",
     .arguments = "key:key group consumer"},
    {.name = "xgroup|destroy",
     .handler = run_destroy,
     .arity = 4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_DELETE, .first = 2}},
     .since = "5.0.0",
     .summary = "Removes a group with its consumers.",
     .complexity = "O(log N) for N entries",
     .arguments = "key:key group"},
    {.name = "xgroup|help",
     .handler = run_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "5.0.0",
     .summary = "Explains the subcommands."},
    {.name = "xgroup|setid",
     .handler = run_setid,
     .arity = -5,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 2}},
     .since = "5.0.0",
     .summary = "Makes a group continue reading after an id.",
     .complexity = "O(log N) for N entries",
     .arguments = "key:key group id-selector(id new-id=$) ?entriesread:integer=ENTRIESREAD",
     .history = "7.0.0 ENTRIESREAD"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_stream_group[] = {
    {.name = "xgroup",
     .arity = -2,
     .subcommands = xgroup_commands,
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Creates and removes the groups of a stream and their consumers."},
    {.name = NULL},
};
