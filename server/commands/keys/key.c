/**
 * @file
 * @brief DEL, EXISTS, RENAME, COPY and their relatives: commands on keys whatever the value.
 */
#include "commands/data.h"
#include "session/changes.h"
#include "sharding/router.h"

#include <stdlib.h>
#include <string.h>

/** Most keys for which DEL keeps its notes on the stack. */
#define DELETIONS_INLINE 64

/**
 * What was there is always noted: a client that begins to track, and reads an old value, while this waits for
 * its locks has to be told, so whether anybody wants to know is asked once the keys are gone.
 */
static void delete_noting(struct bzs_call *call, size_t count, uint8_t *was_there) {
    struct bzs_data_keys keys;
    uint64_t deleted = 0;

    if (!bzs_data_keys_init(&keys, call, 1, count))
        return;

    blitzdb_status status = blitzdb_del_many(call->db, count, keys.list, was_there, &deleted);

    bzs_data_keys_deinit(&keys);
    if (!bzs_data_succeeded(call, status))
        return;
    for (size_t i = 0; i < count; i++)
        if (was_there[i])
            bzs_call_changed(call, BZS_EVENTS_GENERIC, "del", call->argv[i + 1]);
    bzs_reply_integer(call->reply, (int64_t)deleted);
}

static void delete_many(struct bzs_call *call) {
    uint8_t inline_notes[DELETIONS_INLINE];
    size_t count = call->argc - 1;
    uint8_t *was_there = count <= DELETIONS_INLINE ? inline_notes : malloc(count * sizeof(*was_there));

    if (was_there == NULL)
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    else
        delete_noting(call, count, was_there);
    if (was_there != inline_notes)
        free(was_there);
}

/** DEL and UNLINK are the same: giving memory back is cheap here. */
static void run_del(struct bzs_call *call) {
    if (call->argc > 2) {
        delete_many(call);
        return;
    }

    blitzdb_status status = blitzdb_del(call->db, call->argv[1].data, call->argv[1].size);

    if (status == BLITZDB_OK)
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "del", call->argv[1]);
    if (status == BLITZDB_NOT_FOUND || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
}

/** Counts how many of the keys exist. */
struct presence {
    struct bzs_call *call;
    int64_t count;
};

static void count_present(void *user, const blitzdb_view_entry *entry) {
    struct presence *presence = user;
    bool is_there = entry->type != BLITZDB_TYPE_NONE;

    bzs_data_looked_up(presence->call, presence->call->argv[entry->index + 1], is_there);
    presence->count += is_there;
}

/** EXISTS and TOUCH; a key that is named twice counts twice. */
static void run_exists(struct bzs_call *call) {
    struct presence presence = {call, 0};

    if (bzs_data_succeeded(call, bzs_data_view(call, call->argc - 1, count_present, &presence)))
        bzs_reply_integer(call->reply, presence.count);
}

static void run_type(struct bzs_call *call) {
    uint32_t type = bzs_data_type(call, call->argv[1]);

    bzs_data_looked_up(call, call->argv[1], type != BLITZDB_TYPE_NONE);
    bzs_reply_simple(call->reply, blitzdb_type_name(type));
}

static bool same_key(struct bzs_slice a, struct bzs_slice b) {
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

/** Sends the event `new` for the key in argument 2, because Redis deletes a target before it replaces it. */
static void note_replacement(struct bzs_call *call, unsigned keyspace) {
    bzs_call_event_in(call, &(struct bzs_event){keyspace, BZS_EVENTS_NEW, "new", call->argv[2]});
}

/** Tells that argument 1 has become argument 2. */
static void note_rename(const struct bzs_call *call) {
    bzs_call_changed(call, BZS_EVENTS_GENERIC, "rename_from", call->argv[1]);
    bzs_call_changed(call, BZS_EVENTS_GENERIC, "rename_to", call->argv[2]);
}

static void run_rename(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1], new_key = call->argv[2];
    /*
     * The events depend on whether the target was replaced, which only an attempt without replacing reveals.
     */
    blitzdb_status status =
        bzs_events_are_wanted(call)
            ? blitzdb_rename_if_absent(call->db, key.data, key.size, new_key.data, new_key.size)
            : BLITZDB_CONDITION_FAILED;
    const bool replaces = status == BLITZDB_CONDITION_FAILED;

    if (replaces)
        status = blitzdb_rename(call->db, key.data, key.size, new_key.data, new_key.size);
    if (status == BLITZDB_OK && !same_key(key, new_key)) {
        if (replaces && bzs_events_are_wanted(call))
            note_replacement(call, bzs_data_keyspace(call));
        note_rename(call);
    }

    if (status == BLITZDB_NOT_FOUND)
        bzs_reply_error(call->reply, "ERR no such key");
    else if (bzs_data_succeeded(call, status))
        bzs_reply_simple(call->reply, "OK");
}

static void run_renamenx(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1], new_key = call->argv[2];
    blitzdb_status status =
        blitzdb_rename_if_absent(call->db, key.data, key.size, new_key.data, new_key.size);

    if (status == BLITZDB_OK)
        note_rename(call);

    if (status == BLITZDB_NOT_FOUND)
        bzs_reply_error(call->reply, "ERR no such key");
    else if (status == BLITZDB_CONDITION_FAILED || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
}

static void reply_same_object(struct bzs_call *call) {
    bzs_reply_error(call->reply, "ERR source and destination objects are the same");
}

static void run_move(struct bzs_call *call) {
    unsigned keyspace = 0;

    if (!bzs_call_has_keyspaces(call, "MOVE") || !bzs_arg_keyspace(call, 2, &keyspace))
        return;
    if (keyspace == bzs_data_keyspace(call)) {
        reply_same_object(call);
        return;
    }

    blitzdb_status status = blitzdb_move(call->db, call->argv[1].data, call->argv[1].size, keyspace);

    if (status == BLITZDB_OK) {
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "move_from", call->argv[1]);
        bzs_call_changed_in(call,
                            &(struct bzs_event){keyspace, BZS_EVENTS_GENERIC, "move_to", call->argv[1]});
    }

    if (status == BLITZDB_NOT_FOUND || status == BLITZDB_CONDITION_FAILED || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
}

/** Reads `[DB number] [REPLACE]` behind the keys of COPY; false: the error reply has been written. */
static bool parse_copy_options(struct bzs_call *call, unsigned *keyspace_out, unsigned *flags_out) {
    for (size_t i = 3; i < call->argc; i++) {
        if (bzs_arg_is(call->argv[i], "replace")) {
            *flags_out |= BLITZDB_COPY_REPLACE;
        } else if (bzs_arg_is(call->argv[i], "db") && i + 1 < call->argc) {
            if (!bzs_arg_keyspace(call, ++i, keyspace_out))
                return false;
            if (*keyspace_out != 0 && bzs_router_is_sharded(call->server->cluster))
                return bzs_refuse(call, "ERR DB index is out of range");
        } else {
            bzs_reply_syntax_error(call);
            return false;
        }
    }
    return true;
}

static void run_copy(struct bzs_call *call) {
    unsigned own_keyspace = bzs_data_keyspace(call);
    unsigned keyspace = own_keyspace;
    unsigned flags = 0;

    if (!parse_copy_options(call, &keyspace, &flags))
        return;
    if (keyspace == own_keyspace && same_key(call->argv[1], call->argv[2])) {
        reply_same_object(call);
        return;
    }

    const blitzdb_key from = bzs_data_key(call, 1), to = {call->argv[2].data, call->argv[2].size, keyspace};
    const unsigned first_flags = bzs_events_are_wanted(call) ? 0 : flags; /* as in RENAME */
    blitzdb_status status = blitzdb_copy(call->db, &from, &to, first_flags);

    if (status == BLITZDB_CONDITION_FAILED && first_flags != flags) {
        status = blitzdb_copy(call->db, &from, &to, flags);
        if (status == BLITZDB_OK)
            note_replacement(call, keyspace);
    }
    if (status == BLITZDB_OK)
        bzs_call_changed_in(call,
                            &(struct bzs_event){keyspace, BZS_EVENTS_GENERIC, "copy_to", call->argv[2]});

    if (status == BLITZDB_NOT_FOUND) {
        bzs_call_missed(call, call->argv[1]);
        bzs_reply_integer(call->reply, 0);
    } else if (status == BLITZDB_CONDITION_FAILED || bzs_data_succeeded(call, status)) {
        bzs_call_hit(call);
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
    }
}

const struct bzs_command bzs_commands_key[] = {
    {.name = "del",
     .handler = run_del,
     .arity = -2,
     .flags = BZS_WRITE,
     .keys = {{BZS_RM | BZS_DELETE, .first = 1, .last = -1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary = "Deletes keys in one step.",
     .complexity = "O(N) for N keys",
     .arguments = "*key:key",
     .tips = "request_policy:multi_shard response_policy:agg_sum"},
    {.name = "unlink",
     .handler = run_del,
     .arity = -2,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RM | BZS_DELETE, .first = 1, .last = -1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "4.0.0",
     .summary = "Deletes keys in one step, as DEL does.",
     .complexity = "O(N) for N keys",
     .arguments = "*key:key",
     .tips = "request_policy:multi_shard response_policy:agg_sum"},
    {.name = "exists",
     .handler = run_exists,
     .arity = -2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1, .last = -1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary = "Counts how many of the keys exist.",
     .complexity = "O(N) for N keys",
     .arguments = "*key:key",
     .history = "3.0.3 several keys",
     .tips = "request_policy:multi_shard response_policy:agg_sum"},
    {.name = "touch",
     .handler = run_exists,
     .arity = -2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1, .last = -1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "3.2.1",
     .summary = "Marks keys as used and counts how many of them exist.",
     .complexity = "O(N) for N keys",
     .arguments = "*key:key",
     .tips = "request_policy:multi_shard response_policy:agg_sum"},
    {.name = "type",
     .handler = run_type,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary = "Returns the type of a key's value.",
     .arguments = "key:key"},
    {.name = "rename",
     .handler = run_rename,
     .arity = 3,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}, {BZS_OW | BZS_UPDATE, .first = 2}},
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary = "Gives a key a new name, replacing any key with that name.",
     .arguments = "key:key newkey:key#1"},
    {.name = "renamenx",
     .handler = run_renamenx,
     .arity = 3,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}, {BZS_OW | BZS_INSERT, .first = 2}},
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary = "Gives a key a new name unless a key with that name exists.",
     .arguments = "key:key newkey:key#1",
     .history = "3.2.0 no error if both names are the same"},
    {.name = "copy",
     .handler = run_copy,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .traits = BZS_MORE_KEYS,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}, {BZS_OW | BZS_UPDATE, .first = 2}},
     .family = BZS_FAMILY_GENERIC,
     .since = "6.2.0",
     .summary = "Copies a key with its expiry, optionally into another database.",
     .complexity = "O(1)",
     .arguments = "source:key destination:key#1 ?destination-db:integer=DB ?replace=REPLACE"},
    {.name = "move",
     .handler = run_move,
     .arity = 3,
     .flags = BZS_WRITE | BZS_FAST,
     .traits = BZS_MORE_KEYS,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary = "Moves a key to another database unless it exists there.",
     .arguments = "key:key db:integer"},
    {.name = NULL},
};
