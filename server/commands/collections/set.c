/**
 * @file
 * @brief SADD, SMEMBERS, SINTER and the other commands on sets.
 */
#include "commands/collections/combination.h"
#include "commands/keys/scan.h"
#include "commands/long.h"

enum { MEMBERS = BZS_AS_SET | BZS_ASCENDING };

static void run_sadd(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1];
    struct bzs_elements members;
    blitzdb_outcome outcome;

    if (!bzs_elements_init(&members, call, 2, 1))
        return;
    if (bzs_data_succeeded(call, blitzdb_collection_add(call->db, key.data, key.size, BLITZDB_TYPE_SET,
                                                        members.count, members.list, 0, &outcome))) {
        bzs_reply_integer(call->reply, (int64_t)outcome.added);
        if (outcome.added > 0)
            bzs_call_changed(call, BZS_EVENTS_SET, "sadd", key);
    }
    bzs_elements_deinit(&members);
}

static void run_srem(struct bzs_call *call) {
    bzs_elements_remove(call, BLITZDB_TYPE_SET);
}

static void run_scard(struct bzs_call *call) {
    bzs_elements_length(call, BLITZDB_TYPE_SET);
}

static void run_sismember(struct bzs_call *call) {
    bzs_elements_find(call, BLITZDB_TYPE_SET, BZS_AS_ONE | BZS_AS_PRESENCE);
}

static void run_smismember(struct bzs_call *call) {
    bzs_elements_find(call, BLITZDB_TYPE_SET, BZS_AS_PRESENCE);
}

static void run_smembers(struct bzs_call *call) {
    bzs_elements_range(call, BLITZDB_TYPE_SET, NULL, MEMBERS);
}

static void run_sscan(struct bzs_call *call) {
    bzs_elements_scan(call, BLITZDB_TYPE_SET);
}

static void run_srandmember(struct bzs_call *call) {
    bzs_elements_random(call, BLITZDB_TYPE_SET);
}

static void run_spop(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1];
    struct bzs_listing listing;
    blitzdb_outcome outcome = {0};
    int64_t count = 1;

    if (call->argc > 3) {
        bzs_reply_syntax_error(call);
        return;
    }
    if (call->argc == 3 && !bzs_arg_at_least(call, 2, 0, BZS_NOT_POSITIVE, &count))
        return;
    bzs_listing_begin(&listing, call, call->argc == 3 ? MEMBERS : BZS_AS_ONE, &outcome.removed);

    blitzdb_status status =
        blitzdb_set_pop(call->db, key.data, key.size, (uint64_t)count, bzs_listing_add, &listing, &outcome);

    if (bzs_listing_end(&listing, status) && outcome.removed > 0)
        bzs_elements_changed(call, BLITZDB_TYPE_SET, "spop", key, outcome.length);
}

static void run_smove(struct bzs_call *call) {
    struct bzs_slice from = call->argv[1], to = call->argv[2], member = call->argv[3];
    blitzdb_outcome outcome = {0};
    blitzdb_status status = blitzdb_set_move(call->db, from.data, from.size, to.data, to.size, member.data,
                                             member.size, &outcome);

    if (status == BLITZDB_NOT_FOUND || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
    if (outcome.removed > 0)
        bzs_elements_changed(call, BLITZDB_TYPE_SET, "srem", from, outcome.length);
    if (outcome.added > 0)
        bzs_call_changed(call, BZS_EVENTS_SET, "sadd", to);
}

static void combine(struct bzs_call *call, uint32_t kind, enum bzs_combined result) {
    size_t first = result == BZS_COMBINED_STORED ? 2 : 1;
    blitzdb_combine_options options = {.kind = kind, .type = BLITZDB_TYPE_SET};

    bzs_combination_run(call, &(struct bzs_combination){first, call->argc - first, options, result, MEMBERS});
}

static void run_sunion(struct bzs_call *call) {
    combine(call, BLITZDB_UNION, BZS_COMBINED_SHOWN);
}

static void run_sunionstore(struct bzs_call *call) {
    combine(call, BLITZDB_UNION, BZS_COMBINED_STORED);
}

static void run_sinter(struct bzs_call *call) {
    combine(call, BLITZDB_INTERSECTION, BZS_COMBINED_SHOWN);
}

static void run_sinterstore(struct bzs_call *call) {
    combine(call, BLITZDB_INTERSECTION, BZS_COMBINED_STORED);
}

static void run_sdiff(struct bzs_call *call) {
    combine(call, BLITZDB_DIFFERENCE, BZS_COMBINED_SHOWN);
}

static void run_sdiffstore(struct bzs_call *call) {
    combine(call, BLITZDB_DIFFERENCE, BZS_COMBINED_STORED);
}

static bool parse_intercard(struct bzs_call *call, struct bzs_combination *combination) {
    int64_t count = 0, limit = 0;

    if (!bzs_arg_at_least(call, 1, 1, "ERR numkeys should be greater than 0", &count))
        return false;
    if ((uint64_t)count > call->argc - 2)
        return bzs_refuse(call, "ERR Number of keys can't be greater than number of args");
    for (size_t i = 2 + (size_t)count; i < call->argc; i += 2) {
        if (!bzs_arg_is(call->argv[i], "limit") || i + 1 == call->argc)
            return bzs_refuse(call, "ERR syntax error");
        if (!bzs_arg_at_least(call, i + 1, 0, "ERR LIMIT can't be negative", &limit))
            return false;
    }
    combination->count = (size_t)count;
    combination->options.limit = (uint64_t)limit;
    return true;
}

static void run_sintercard(struct bzs_call *call) {
    struct bzs_combination combination = {.first = 2,
                                          .options = {.kind = BLITZDB_INTERSECTION, .type = BLITZDB_TYPE_SET},
                                          .result = BZS_COMBINED_COUNTED};

    if (parse_intercard(call, &combination))
        bzs_combination_run(call, &combination);
}

const struct bzs_command bzs_commands_set[] = {
    {.name = "sadd",
     .handler = run_sadd,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_INSERT, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Puts members into a set and counts the new ones.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key *member",
     .history = "2.4.0 several members"},
    {.name = "srem",
     .handler = run_srem,
     .arity = -3,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Removes the named members from a set.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key *member",
     .history = "2.4.0 several members"},
    {.name = "scard",
     .handler = run_scard,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Counts the members of a set.",
     .arguments = "key:key"},
    {.name = "sismember",
     .handler = run_sismember,
     .arity = 3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Checks whether a set has a member.",
     .complexity = "O(log N) for N members",
     .arguments = "key:key member"},
    {.name = "smismember",
     .handler = run_smismember,
     .arity = -3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_SET,
     .since = "6.2.0",
     .summary = "Checks for each of several members whether a set has it.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key *member"},
    {.name = "smembers",
     .handler = run_smembers,
     .is_long = bzs_long_listing,
     .defers_is_long = true,
     .arity = 2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Lists the members of a set.",
     .complexity = "O(N) for N members",
     .arguments = "key:key",
     .tips = "nondeterministic_output_order"},
    {.name = "sscan",
     .handler = run_sscan,
     .is_long = bzs_scan_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SET,
     .since = "2.8.0",
     .summary = "Lists a set incrementally, using a cursor.",
     .complexity = "O(log N) for a call, O(N) for a full scan of N members",
     .arguments = "key:key cursor:integer ?pattern:pattern=MATCH ?count:integer=COUNT",
     .tips = "nondeterministic_output"},
    {.name = "srandmember",
     .handler = run_srandmember,
     .is_long = bzs_long_count,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Picks members of a set at random.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key ?count:integer@2.6.0",
     .history = "2.6.0 the count",
     .tips = "nondeterministic_output"},
    {.name = "spop",
     .handler = run_spop,
     .is_long = bzs_long_count,
     .arity = -2,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Pops random members from a set.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key ?count:integer@3.2.0",
     .history = "3.2.0 the count",
     .tips = "nondeterministic_output"},
    {.name = "smove",
     .handler = run_smove,
     .arity = 4,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}, {BZS_RW | BZS_INSERT, .first = 2}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Atomically transfers a member to another set.",
     .complexity = "O(log N) for N members",
     .arguments = "source:key destination:key#1 member"},
    {.name = "sunion",
     .handler = run_sunion,
     .is_long = bzs_union_is_long,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .last = -1}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Lists the members that any of the sets has.",
     .complexity = "O(N log N) for N members of all sets",
     .arguments = "*key:key",
     .tips = "nondeterministic_output_order"},
    {.name = "sunionstore",
     .handler = run_sunionstore,
     .is_long = bzs_union_is_long,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}, {BZS_RO | BZS_ACCESS, .first = 2, .last = -1}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Stores the members that any of the sets has.",
     .complexity = "O(N log N) for N members of all sets",
     .arguments = "destination:key *key:key#1"},
    {.name = "sinter",
     .handler = run_sinter,
     .is_long = bzs_intersection_is_long,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .last = -1}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Lists the members that all of the sets have.",
     .complexity = "O(K N log N) for K sets, the smallest of N members",
     .arguments = "*key:key",
     .tips = "nondeterministic_output_order"},
    {.name = "sinterstore",
     .handler = run_sinterstore,
     .is_long = bzs_intersection_is_long,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}, {BZS_RO | BZS_ACCESS, .first = 2, .last = -1}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Stores the members that all of the sets have.",
     .complexity = "O(K N log N) for K sets, the smallest of N members",
     .arguments = "destination:key *key:key#1"},
    {.name = "sdiff",
     .handler = run_sdiff,
     .is_long = bzs_difference_is_long,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .last = -1}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Lists the members that only the first of the sets has.",
     .complexity = "O(K N log N) for K sets, the first of N members",
     .arguments = "*key:key",
     .tips = "nondeterministic_output_order"},
    {.name = "sdiffstore",
     .handler = run_sdiffstore,
     .is_long = bzs_difference_is_long,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}, {BZS_RO | BZS_ACCESS, .first = 2, .last = -1}},
     .family = BZS_FAMILY_SET,
     .since = "1.0.0",
     .summary = "Stores the members that only the first of the sets has.",
     .complexity = "O(K N log N) for K sets, the first of N members",
     .arguments = "destination:key *key:key#1"},
    {.name = "sintercard",
     .handler = run_sintercard,
     .is_long = bzs_intersection_count_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .is_counted = true}},
     .family = BZS_FAMILY_SET,
     .since = "7.0.0",
     .summary = "Counts the members that all of the sets have.",
     .complexity = "O(K N log N) for K sets, the smallest of N members",
     .arguments = "numkeys:integer *key:key ?limit:integer=LIMIT"},
    {.name = NULL},
};
