/**
 * @file
 * @brief ZPOPMIN, ZPOPMAX, ZMPOP and their forms that wait: members leave a sorted set at one of its ends.
 */
#include "commands/blocking.h"
#include "commands/collections/elements.h"
#include "commands/long.h"

enum { LOWEST, HIGHEST };

struct pop {
    struct bzs_multi_pop what;
    unsigned shape;
    size_t parts; /**< of a reply that begins with the key; 0: it has only members */
};

/** False if there is nothing to take; then no reply has been written. */
static bool take(struct bzs_call *call, struct bzs_slice key, void *user) {
    const struct pop *pop = user;
    blitzdb_range range = BLITZDB_RANGE_INIT;
    blitzdb_outcome outcome = {0};
    struct bzs_listing listing;

    range.flags = pop->what.end == HIGHEST ? BLITZDB_RANGE_REVERSE : 0;
    range.limit = pop->what.count;
    range.offset = pop->what.count == 0 ? INT64_MAX : 0;
    bzs_listing_begin(&listing, call, BZS_WITH_SCORES | pop->shape, &outcome.removed);
    if (pop->parts > 0) {
        bzs_reply_array(call->reply, pop->parts);
        bzs_reply_bulk(call->reply, key.data, key.size);
    }

    blitzdb_status status = blitzdb_collection_take(call->db, key.data, key.size, BLITZDB_TYPE_SORTED_SET,
                                                    &range, bzs_listing_add, &listing, &outcome);

    if (status == BLITZDB_OK && outcome.removed == 0) {
        bzs_reply_truncate(call->reply, listing.start);
        return false;
    }
    if (bzs_listing_end(&listing, status))
        bzs_elements_changed(call, BLITZDB_TYPE_SORTED_SET, pop->what.end == HIGHEST ? "zpopmax" : "zpopmin",
                             key, outcome.length);
    return true;
}

static void pop_now(struct bzs_call *call, unsigned end) {
    int64_t count = 1;

    if (call->argc > 3) {
        bzs_reply_syntax_error(call);
    } else if (call->argc == 2 || bzs_arg_at_least(call, 2, 0, BZS_NOT_POSITIVE, &count)) {
        struct pop pop = {{end, (uint64_t)count}, .shape = call->argc == 2 ? BZS_FLAT : 0};
        if (!take(call, call->argv[1], &pop))
            bzs_reply_array(call->reply, 0);
    }
}

static void pop_or_wait(struct bzs_call *call, unsigned end) {
    struct pop pop = {{end, 1}, .shape = BZS_AS_ONE | BZS_FLAT, .parts = 3};
    struct bzs_block block = {
        .first = 1, .count = call->argc - 2, .type = BLITZDB_TYPE_SORTED_SET, .take = take, .user = &pop};

    if (bzs_arg_timeout(call, call->argc - 1, &block.until_ms) && !bzs_block(call, &block))
        bzs_reply_null_array(call->reply);
}

static void pop_many(struct bzs_call *call, bool waits) {
    static const char *const ends[] = {[LOWEST] = "min", [HIGHEST] = "max"};
    struct pop pop = {.shape = BZS_NESTED, .parts = 2};
    struct bzs_block block = {.type = BLITZDB_TYPE_SORTED_SET, .take = take, .user = &pop};

    if (!bzs_arg_multi_pop(call, waits ? 2 : 1, ends, &block, &pop.what) ||
        (waits && !bzs_arg_timeout(call, 1, &block.until_ms)))
        return;
    if (!bzs_block(call, &block))
        bzs_reply_null_array(call->reply);
}

static void run_zpopmin(struct bzs_call *call) {
    pop_now(call, LOWEST);
}

static void run_zpopmax(struct bzs_call *call) {
    pop_now(call, HIGHEST);
}

static void run_bzpopmin(struct bzs_call *call) {
    pop_or_wait(call, LOWEST);
}

static void run_bzpopmax(struct bzs_call *call) {
    pop_or_wait(call, HIGHEST);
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
     .group = BZS_GROUP_SORTED_SET,
     .since = "5.0.0",
     .summary = "Takes members from the low end of a sorted set.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key ?count:integer"},
    {.name = "zpopmax",
     .handler = run_zpopmax,
     .is_long = bzs_long_count,
     .arity = -2,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}},
     .group = BZS_GROUP_SORTED_SET,
     .since = "5.0.0",
     .summary = "Takes members from the high end of a sorted set.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key ?count:integer"},
    {.name = "bzpopmin",
     .handler = run_bzpopmin,
     .arity = -3,
     .flags = BZS_WRITE | BZS_BLOCKING | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1, .last = -2}},
     .group = BZS_GROUP_SORTED_SET,
     .since = "5.0.0",
     .summary = "Takes the lowest member of the first sorted set that has one, or waits for it.",
     .complexity = "O(log N) for N members",
     .arguments = "*key:key timeout:double",
     .history = "6.0.0 a timeout with a fraction"},
    {.name = "bzpopmax",
     .handler = run_bzpopmax,
     .arity = -3,
     .flags = BZS_WRITE | BZS_BLOCKING | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1, .last = -2}},
     .group = BZS_GROUP_SORTED_SET,
     .since = "5.0.0",
     .summary = "Takes the highest member of the first sorted set that has one, or waits for it.",
     .complexity = "O(log N) for N members",
     .arguments = "*key:key timeout:double",
     .history = "6.0.0 a timeout with a fraction"},
    {.name = "zmpop",
     .handler = run_zmpop,
     .is_long = bzs_long_count,
     .arity = -4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1, .is_counted = true}},
     .group = BZS_GROUP_SORTED_SET,
     .since = "7.0.0",
     .summary = "Takes members from one end of the first sorted set that has some.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "numkeys:integer *key:key where(min=MIN max=MAX) ?count:integer=COUNT"},
    {.name = "bzmpop",
     .handler = run_bzmpop,
     .arity = -5,
     .flags = BZS_WRITE | BZS_BLOCKING,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 2, .is_counted = true}},
     .group = BZS_GROUP_SORTED_SET,
     .since = "7.0.0",
     .summary = "Takes members from one end of the first sorted set that has some, or waits for them.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "timeout:double numkeys:integer *key:key where(min=MIN max=MAX) ?count:integer=COUNT"},
    {.name = NULL},
};
