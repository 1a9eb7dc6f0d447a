/**
 * @file
 * @brief ZPOPMIN, ZPOPMAX, ZMPOP and their blocking variants, which pop from either end of a sorted set.
 */
#include "commands/blocking.h"
#include "commands/collections/elements.h"
#include "commands/long.h"

static void pop_now(struct bzs_call *call, unsigned end) {
    int64_t count = 1;

    if (call->argc > 3) {
        bzs_reply_syntax_error(call);
    } else if (call->argc == 2 || bzs_arg_at_least(call, 2, 0, BZS_NOT_POSITIVE, &count)) {
        struct bzs_pop pop = {BLITZDB_TYPE_SORTED_SET, end, (uint64_t)count,
                              .shape = BZS_WITH_SCORES | (call->argc == 2 ? BZS_FLAT : 0)};
        if (!bzs_pop_now(call, &pop))
            bzs_reply_array(call->reply, 0);
    }
}

static void pop_or_wait(struct bzs_call *call, unsigned end) {
    struct bzs_pop pop = {BLITZDB_TYPE_SORTED_SET, end, 1, BZS_WITH_SCORES | BZS_AS_ONE | BZS_FLAT,
                          .parts = 3};
    struct bzs_block block = {.first = 1,
                              .count = call->argc - 2,
                              .type = BLITZDB_TYPE_SORTED_SET,
                              .take = bzs_pop_take,
                              .user = &pop};

    if (bzs_arg_timeout(call, call->argc - 1, &block.timeout) && !bzs_block(call, &block))
        bzs_reply_null_array(call->reply);
}

static void pop_many(struct bzs_call *call, bool waits) {
    static const char *const ends[] = {[BLITZDB_SORTED_SET_MIN] = "min", [BLITZDB_SORTED_SET_MAX] = "max"};
    struct bzs_pop pop = {BLITZDB_TYPE_SORTED_SET, .shape = BZS_WITH_SCORES | BZS_NESTED, .parts = 2};
    struct bzs_block block = {.type = BLITZDB_TYPE_SORTED_SET, .take = bzs_pop_take, .user = &pop};

    if (!bzs_arg_multi_pop(call, waits ? 2 : 1, ends, &block, &pop) ||
        (waits && !bzs_arg_timeout(call, 1, &block.timeout)))
        return;
    if (!bzs_block(call, &block))
        bzs_reply_null_array(call->reply);
}

static void run_zpopmin(struct bzs_call *call) {
    pop_now(call, BLITZDB_SORTED_SET_MIN);
}

static void run_zpopmax(struct bzs_call *call) {
    pop_now(call, BLITZDB_SORTED_SET_MAX);
}

static void run_bzpopmin(struct bzs_call *call) {
    pop_or_wait(call, BLITZDB_SORTED_SET_MIN);
}

static void run_bzpopmax(struct bzs_call *call) {
    pop_or_wait(call, BLITZDB_SORTED_SET_MAX);
}

static void run_zmpop(struct bzs_call *call) {
    pop_many(call, false);
}

static void run_bzmpop(struct bzs_call *call) {
    pop_many(call, true);
}

const struct bzs_command bzs_commands_sorted_pop[] = {
    {.name = "zpopmin",
     .handler = run_zpopmin,
     .is_long = bzs_long_count,
     .arity = -2,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "5.0.0",
     .summary = "Pops members from the low end of a sorted set.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key ?count:integer"},
    {.name = "zpopmax",
     .handler = run_zpopmax,
     .is_long = bzs_long_count,
     .arity = -2,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "5.0.0",
     .summary = "Pops members from the high end of a sorted set.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key ?count:integer"},
    {.name = "bzpopmin",
     .handler = run_bzpopmin,
     .arity = -3,
     .flags = BZS_WRITE | BZS_BLOCKING | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1, .last = -2}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "5.0.0",
     .summary = "Pops the lowest member of the first non-empty sorted set, and blocks if all are empty.",
     .complexity = "O(log N) for N members",
     .arguments = "*key:key timeout:double",
     .history = "6.0.0 a timeout with a fraction"},
    {.name = "bzpopmax",
     .handler = run_bzpopmax,
     .arity = -3,
     .flags = BZS_WRITE | BZS_BLOCKING | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1, .last = -2}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "5.0.0",
     .summary = "Pops the highest member of the first non-empty sorted set, and blocks if all are empty.",
     .complexity = "O(log N) for N members",
     .arguments = "*key:key timeout:double",
     .history = "6.0.0 a timeout with a fraction"},
    {.name = "zmpop",
     .handler = run_zmpop,
     .is_long = bzs_long_count,
     .arity = -4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1, .is_counted = true}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "7.0.0",
     .summary = "Pops members from one end of the first non-empty sorted set.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "numkeys:integer *key:key where(min=MIN max=MAX) ?count:integer=COUNT"},
    {.name = "bzmpop",
     .handler = run_bzmpop,
     .arity = -5,
     .flags = BZS_WRITE | BZS_BLOCKING,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "7.0.0",
     .summary = "Pops members from one end of the first non-empty sorted set, and blocks if all are empty.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "timeout:double numkeys:integer *key:key where(min=MIN max=MAX) ?count:integer=COUNT"},
    {.name = NULL},
};
