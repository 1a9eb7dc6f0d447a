/**
 * @file
 * @brief ZADD, ZSCORE, ZRANK and the other commands about single members of a sorted set.
 */
#include "commands/sorted/sorted_set.h"

#include "base/floating.h"
#include "commands/keys/scan.h"
#include "commands/long.h"

enum { CONDITIONS = BLITZDB_ONLY_NEW | BLITZDB_ONLY_EXISTING | BLITZDB_ONLY_GREATER | BLITZDB_ONLY_LESS };

static unsigned option_of(struct bzs_slice word) {
    static const struct {
        const char *word;
        unsigned option;
    } options[] = {{"nx", BLITZDB_ONLY_NEW},  {"xx", BLITZDB_ONLY_EXISTING},  {"gt", BLITZDB_ONLY_GREATER},
                   {"lt", BLITZDB_ONLY_LESS}, {"ch", BZS_ADD_COUNTS_CHANGED}, {"incr", BZS_ADD_INCREMENTS}};

    /* A word that begins with a digit, a sign or a point is a score, not an option. */
    if (word.size == 0 || word.data[0] <= '9')
        return 0;
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++)
        if (bzs_arg_is(word, options[i].word))
            return options[i].option;
    return 0;
}

size_t bzs_sorted_set_options(const struct bzs_call *call, unsigned allowed, unsigned *options_out) {
    *options_out = 0;
    for (size_t i = 2; i < call->argc; i++) {
        unsigned option = option_of(call->argv[i]) & allowed;
        if (option == 0)
            return i;
        *options_out |= option;
    }
    return call->argc;
}

void bzs_sorted_set_added(struct bzs_call *call, const blitzdb_outcome *outcome, unsigned options) {
    uint64_t changed = outcome->added + outcome->updated;

    bzs_reply_integer(call->reply,
                      (int64_t)((options & BZS_ADD_COUNTS_CHANGED) != 0 ? changed : outcome->added));
    if (changed > 0)
        bzs_call_changed(call, BZS_EVENTS_ZSET, "zadd", call->argv[1]);
}

static void add_members(struct bzs_call *call, const struct bzs_elements *members, unsigned options) {
    struct bzs_slice key = call->argv[1];
    blitzdb_outcome outcome;
    blitzdb_status status =
        blitzdb_collection_add(call->db, key.data, key.size, BLITZDB_TYPE_SORTED_SET, members->count,
                               members->list, options & CONDITIONS, &outcome);

    if (bzs_data_succeeded(call, status))
        bzs_sorted_set_added(call, &outcome, options);
}

static void increment(struct bzs_call *call, const blitzdb_element *member, unsigned options) {
    struct bzs_slice key = call->argv[1];
    blitzdb_outcome outcome;
    double sum = 0;
    blitzdb_status status =
        blitzdb_sorted_set_increment(call->db, key.data, key.size, member->data, member->size, member->score,
                                     options & CONDITIONS, &sum, &outcome);

    if (status == BLITZDB_CONDITION_FAILED) {
        bzs_reply_null(call->reply);
    } else if (status == BLITZDB_NOT_A_NUMBER) {
        bzs_reply_error(call->reply, "ERR resulting score is not a number (NaN)");
    } else if (bzs_data_succeeded(call, status)) {
        /* A new member's score is returned as given, because adding it to 0 would turn -0 into 0. */
        bzs_reply_double(call->reply, outcome.added > 0 ? member->score : sum);
        if (outcome.added + outcome.updated > 0)
            bzs_call_changed(call, BZS_EVENTS_ZSET, "zincr", key);
    }
}

static bool check_options(struct bzs_call *call, unsigned options, size_t arguments_left) {
    unsigned rivals = options & (BLITZDB_ONLY_NEW | BLITZDB_ONLY_GREATER | BLITZDB_ONLY_LESS);

    if (arguments_left == 0 || arguments_left % 2 != 0)
        return bzs_refuse(call, "ERR syntax error");
    if ((options & BLITZDB_ONLY_NEW) != 0 && (options & BLITZDB_ONLY_EXISTING) != 0)
        return bzs_refuse(call, "ERR XX and NX options at the same time are not compatible");
    if ((rivals & (rivals - 1)) != 0)
        return bzs_refuse(call, "ERR GT, LT, and/or NX options at the same time are not compatible");
    if ((options & BZS_ADD_INCREMENTS) != 0 && arguments_left > 2)
        return bzs_refuse(call, "ERR INCR option supports a single increment-element pair");
    return true;
}

static void add(struct bzs_call *call, unsigned implied) {
    struct bzs_elements members;
    unsigned options = 0;
    size_t first = bzs_sorted_set_options(call, ~0U, &options);
    bool are_numbers = true;

    if (!check_options(call, options, call->argc - first) || !bzs_elements_init(&members, call, first + 1, 2))
        return;
    for (size_t i = 0; are_numbers && i < members.count; i++)
        are_numbers = bzs_parse_double(call->argv[first + 2 * i], &members.list[i].score);
    if (!are_numbers)
        bzs_reply_error(call->reply, BZS_NOT_A_FLOAT);
    else if (((options | implied) & BZS_ADD_INCREMENTS) != 0)
        increment(call, members.list, options);
    else
        add_members(call, &members, options);
    bzs_elements_deinit(&members);
}

static void tell_rank(struct bzs_call *call, unsigned direction, bool with_score) {
    struct bzs_slice key = call->argv[1], member = call->argv[2];
    uint64_t rank = 0;
    double score = 0;
    blitzdb_status status = blitzdb_sorted_set_rank(call->db, key.data, key.size, member.data, member.size,
                                                    direction, &rank, &score);

    if (status == BLITZDB_NOT_FOUND) {
        (with_score ? bzs_reply_null_array : bzs_reply_null)(call->reply);
    } else if (bzs_data_succeeded(call, status)) {
        if (with_score)
            bzs_reply_array(call->reply, 2);
        bzs_reply_integer(call->reply, (int64_t)rank);
        if (with_score)
            bzs_reply_double(call->reply, score);
    }
    bzs_elements_read(call, key, status == BLITZDB_OK);
}

static void find_rank(struct bzs_call *call, unsigned direction) {
    if (call->argc > 4)
        bzs_reply_arity_error(call);
    else if (call->argc == 4 && !bzs_arg_is(call->argv[3], "withscore"))
        bzs_reply_syntax_error(call);
    else
        tell_rank(call, direction, call->argc == 4);
}

static void run_zadd(struct bzs_call *call) {
    add(call, 0);
}

static void run_zincrby(struct bzs_call *call) {
    add(call, BZS_ADD_INCREMENTS);
}

static void run_zrem(struct bzs_call *call) {
    bzs_elements_remove(call, BLITZDB_TYPE_SORTED_SET);
}

static void run_zcard(struct bzs_call *call) {
    bzs_elements_length(call, BLITZDB_TYPE_SORTED_SET);
}

static void run_zscore(struct bzs_call *call) {
    bzs_elements_find(call, BLITZDB_TYPE_SORTED_SET, BZS_WITH_SCORES | BZS_WITHOUT_NAMES | BZS_AS_ONE);
}

static void run_zmscore(struct bzs_call *call) {
    bzs_elements_find(call, BLITZDB_TYPE_SORTED_SET, BZS_WITH_SCORES | BZS_WITHOUT_NAMES);
}

static void run_zrank(struct bzs_call *call) {
    find_rank(call, 0);
}

static void run_zrevrank(struct bzs_call *call) {
    find_rank(call, BLITZDB_RANGE_REVERSE);
}

static void run_zrandmember(struct bzs_call *call) {
    bzs_elements_random(call, BLITZDB_TYPE_SORTED_SET);
}

static void run_zscan(struct bzs_call *call) {
    bzs_elements_scan(call, BLITZDB_TYPE_SORTED_SET);
}

const struct bzs_command bzs_commands_sorted_set[] = {
    {.name = "zadd",
     .handler = run_zadd,
     .is_long = bzs_long_names,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .element_argument = -1,
     .family = BZS_FAMILY_SORTED_SET,
     .since = "1.2.0",
     .summary = "Sets the scores of members of a sorted set, and adds the members that are new.",
     .complexity = "O(log N) for each member named, among N",
     .arguments = "key:key ?condition@3.0.2(nx=NX xx=XX) ?comparison@6.2.0(gt=GT lt=LT) ?change=CH@3.0.2 "
                  "?increment=INCR@3.0.2 *score_member{score:double member}",
     .history = "2.4.0 several members|3.0.2 XX, NX, CH and INCR|6.2.0 GT and LT"},
    {.name = "zincrby",
     .handler = run_zincrby,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .element_argument = 3,
     .family = BZS_FAMILY_SORTED_SET,
     .since = "1.2.0",
     .summary = "Adds a number to the score of a member.",
     .complexity = "O(log N) for N members",
     .arguments = "key:key increment:integer member"},
    {.name = "zrem",
     .handler = run_zrem,
     .is_long = bzs_long_names,
     .arity = -3,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_SORTED_SET,
     .since = "1.2.0",
     .summary = "Removes the named members from a sorted set.",
     .complexity = "O(log N) for each member named, among N",
     .arguments = "key:key *member",
     .history = "2.4.0 several members"},
    {.name = "zcard",
     .handler = run_zcard,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "1.2.0",
     .summary = "Counts the members of a sorted set.",
     .arguments = "key:key"},
    {.name = "zscore",
     .handler = run_zscore,
     .arity = 3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_SORTED_SET,
     .since = "1.2.0",
     .summary = "Gets the score that a member has.",
     .complexity = "O(log N) for N members",
     .arguments = "key:key member"},
    {.name = "zmscore",
     .handler = run_zmscore,
     .is_long = bzs_long_names,
     .arity = -3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_SORTED_SET,
     .since = "6.2.0",
     .summary = "Returns the scores of several members.",
     .complexity = "O(log N) for each member named, among N",
     .arguments = "key:key *member"},
    {.name = "zrank",
     .handler = run_zrank,
     .arity = -3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.0.0",
     .summary = "Returns the rank of a member, counted from the lowest score.",
     .complexity = "O(log N) for N members",
     .arguments = "key:key member ?withscore=WITHSCORE",
     .history = "7.2.0 WITHSCORE"},
    {.name = "zrevrank",
     .handler = run_zrevrank,
     .arity = -3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.0.0",
     .summary = "Returns the rank of a member, counted from the highest score.",
     .complexity = "O(log N) for N members",
     .arguments = "key:key member ?withscore=WITHSCORE",
     .history = "7.2.0 WITHSCORE"},
    {.name = "zrandmember",
     .handler = run_zrandmember,
     .is_long = bzs_long_count,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "6.2.0",
     .summary = "Picks members of a sorted set at random.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key ?options{count:integer ?withscores=WITHSCORES}",
     .tips = "nondeterministic_output"},
    {.name = "zscan",
     .handler = run_zscan,
     .is_long = bzs_scan_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.8.0",
     .summary = "Lists a sorted set incrementally, using a cursor.",
     .complexity = "O(log N + M) for M of N members",
     .arguments = "key:key cursor:integer ?pattern:pattern=MATCH ?count:integer=COUNT",
     .tips = "nondeterministic_output"},
    {.name = NULL},
};
