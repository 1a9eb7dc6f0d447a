/**
 * @file
 * @brief The commands that remove and acknowledge stream entries by their ids.
 */
#include "commands/long.h"
#include "commands/streams/stream.h"

/** The parsed arguments of one of these commands. */
struct removal {
    struct bzs_slice group; /**< the consumer group that acknowledges the entries, or NULL data */
    size_t first, count;    /**< the range of the arguments that are ids */
    uint32_t flags;
    bool replies_per_id; /**< the reply has a result for each id instead of a count */
};

static blitzdb_status apply(const struct bzs_call *call, const struct removal *removal,
                            const struct bzs_stream_ids *ids, blitzdb_stream_outcome *outcome_out) {
    struct bzs_slice key = call->argv[1], group = removal->group;
    if (ids->count < removal->count) /* An error about the key takes precedence over an invalid id. */
        return bzs_stream_find(call, key, group);
    if (group.data == NULL)
        return blitzdb_stream_remove(call->db, key.data, key.size, ids->count, ids->list, removal->flags,
                                     ids->results, outcome_out);
    return blitzdb_stream_acknowledge(call->db, key.data, key.size, group.data, group.size, ids->count,
                                      ids->list, removal->flags, ids->results, outcome_out);
}

static void reply_each(struct bzs_reply *reply, size_t count, const int32_t *results) {
    bzs_reply_array(reply, count);
    for (size_t i = 0; i < count; i++)
        bzs_reply_integer(reply, results != NULL ? results[i] : BLITZDB_ENTRY_ABSENT);
}

static void remove_ids(struct bzs_call *call, const struct removal *removal) {
    bool has_group = removal->group.data != NULL;
    struct bzs_stream_ids ids;
    blitzdb_stream_outcome outcome = {0};
    if (!bzs_stream_ids_init(&ids, call, removal->first, removal->count))
        return;
    blitzdb_status status = apply(call, removal, &ids, &outcome);
    if (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND)
        bzs_reply_status(call, status);
    else if (status == BLITZDB_OK && ids.count < removal->count)
        bzs_refuse(call, BZS_BAD_STREAM_ID);
    else if (removal->replies_per_id)
        reply_each(call->reply, removal->count, status == BLITZDB_OK ? ids.results : NULL);
    else
        bzs_reply_integer(call->reply, (int64_t)(has_group ? outcome.settled : outcome.removed));
    bzs_stream_ids_deinit(&ids);
    if (status == BLITZDB_OK && outcome.removed > 0)
        bzs_call_changed(call, BZS_EVENTS_STREAM, "xdel", call->argv[1]);
}

static void run_xdel(struct bzs_call *call) {
    remove_ids(call, &(struct removal){.first = 2, .count = call->argc - 2});
}

static void run_xack(struct bzs_call *call) {
    bzs_elements_read(call, call->argv[1], false);
    remove_ids(call, &(struct removal){.group = call->argv[2], .first = 3, .count = call->argc - 3});
}

/**
 * Parses KEEPREF, DELREF or ACKED, and `IDS count id...`, in any order. Returns false after an error reply.
 */
static bool read_removal(struct bzs_call *call, size_t at, struct removal *removal) {
    for (bool has_policy = false; at < call->argc; at++) {
        int64_t count;
        if (!has_policy && bzs_stream_policy(call->argv[at], &removal->flags)) {
            has_policy = true;
            continue;
        }
        if (!bzs_stream_option_is(call, at, "ids"))
            return bzs_refuse(call, "ERR syntax error");
        if (!bzs_arg_at_least(call, ++at, 1, "ERR Number of IDs must be a positive integer", &count))
            return false;
        if ((uint64_t)count >= call->argc - at)
            return bzs_refuse(call, "ERR The `numids` parameter must match the number of arguments");
        removal->first = at + 1;
        removal->count = (size_t)count;
        at += removal->count;
    }
    return true;
}

static void run_xdelex(struct bzs_call *call) {
    struct removal removal = {.replies_per_id = true};
    if (bzs_data_may_be(call, BLITZDB_TYPE_STREAM) && read_removal(call, 2, &removal))
        remove_ids(call, &removal);
}

static void run_xackdel(struct bzs_call *call) {
    struct removal removal = {.group = call->argv[2], .flags = BLITZDB_STREAM_REMOVE, .replies_per_id = true};
    bzs_elements_read(call, call->argv[1], false);
    if (bzs_data_may_be(call, BLITZDB_TYPE_STREAM) && read_removal(call, 3, &removal))
        remove_ids(call, &removal);
}

const struct bzs_command bzs_commands_stream_remove[] = {
    {.name = "xdel",
     .handler = run_xdel,
     .is_long = bzs_long_arguments,
     .arity = -3,
     .flags = BZS_WRITE | BZS_FAST,
     .traits = BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Removes entries of a stream by their ids.",
     .complexity = "O(M log N) for M of N entries",
     .arguments = "key:key *id"},
    {.name = "xack",
     .handler = run_xack,
     .is_long = bzs_long_arguments,
     .arity = -4,
     .flags = BZS_WRITE | BZS_FAST,
     .traits = BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Acknowledges pending entries of a group.",
     .complexity = "O(M log N) for M of N entries",
     .arguments = "key:key group *id"},
    {.name = "xdelex",
     .handler = run_xdelex,
     .is_long = bzs_long_arguments,
     .arity = -5,
     .flags = BZS_WRITE | BZS_FAST,
     .traits = BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "8.2.0",
     .summary = "Removes entries under a policy for the groups' references, and returns a result for each.",
     .complexity = "O(M log N) for M of N entries",
     .arguments = "key:key " BZS_STREAM_POLICY " ids=IDS{numids:integer *id}"},
    {.name = "xackdel",
     .handler = run_xackdel,
     .is_long = bzs_long_arguments,
     .arity = -6,
     .flags = BZS_WRITE | BZS_FAST,
     .traits = BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RW | BZS_UPDATE | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "8.2.0",
     .summary = "Acknowledges entries for a group and removes them.",
     .complexity = "O(M log N) for M of N entries",
     .arguments = "key:key group " BZS_STREAM_POLICY " ids=IDS{numids:integer *id}"},
    {.name = NULL},
};
