/**
 * @file
 * @brief The list commands that pop or move elements, and their blocking variants.
 */
#include "commands/blocking.h"
#include "commands/collections/elements.h"
#include "commands/long.h"

static const char *const ends[] = {[BLITZDB_LIST_HEAD] = "left", [BLITZDB_LIST_TAIL] = "right"};

static void pop_now(struct bzs_call *call, unsigned end) {
    int64_t count = 1;

    if (call->argc == 3 && !bzs_arg_at_least(call, 2, 0, BZS_NOT_POSITIVE, &count))
        return;
    struct bzs_pop pop = {BLITZDB_TYPE_LIST, end, (uint64_t)count, .shape = call->argc == 3 ? 0 : BZS_AS_ONE};
    if (call->argc > 3)
        bzs_reply_arity_error(call);
    else if (!bzs_pop_now(call, &pop))
        (call->argc == 3 ? bzs_reply_null_array : bzs_reply_null)(call->reply);
}

static void run_lpop(struct bzs_call *call) {
    pop_now(call, BLITZDB_LIST_HEAD);
}

static void run_rpop(struct bzs_call *call) {
    pop_now(call, BLITZDB_LIST_TAIL);
}

static void pop_or_wait(struct bzs_call *call, unsigned end) {
    struct bzs_pop pop = {BLITZDB_TYPE_LIST, end, 1, BZS_AS_ONE, .parts = 2};
    struct bzs_block block = {
        .first = 1, .count = call->argc - 2, .type = BLITZDB_TYPE_LIST, .take = bzs_pop_take, .user = &pop};

    if (bzs_arg_timeout(call, call->argc - 1, &block.timeout) && !bzs_block(call, &block))
        bzs_reply_null_array(call->reply);
}

static void run_blpop(struct bzs_call *call) {
    pop_or_wait(call, BLITZDB_LIST_HEAD);
}

static void run_brpop(struct bzs_call *call) {
    pop_or_wait(call, BLITZDB_LIST_TAIL);
}

static bool may_block(const struct bzs_call *call) {
    return (call->command->flags & BZS_BLOCKING) != 0;
}

/** Runs LMPOP and BLMPOP. */
static void run_lmpop(struct bzs_call *call) {
    struct bzs_pop pop = {.type = BLITZDB_TYPE_LIST, .parts = 2};
    struct bzs_block block = {.type = BLITZDB_TYPE_LIST, .take = bzs_pop_take, .user = &pop};

    if (!bzs_arg_multi_pop(call, may_block(call) ? 2 : 1, ends, &block, &pop) ||
        (may_block(call) && !bzs_arg_timeout(call, 1, &block.timeout)))
        return;
    if (!bzs_block(call, &block))
        bzs_reply_null_array(call->reply);
}

/* ---- From one list to another ---- */

/** The end of the source and the end of the target of a move. */
struct move {
    unsigned from, to;
};

static bool take_and_put(struct bzs_call *call, const blitzdb_bytes *keys, size_t count, void *user) {
    const struct move *move = user;
    struct bzs_slice key = {keys->data, keys->size};
    struct bzs_slice target = call->argv[2];
    struct bzs_listing listing;
    blitzdb_outcome outcome;

    (void)count;
    bzs_listing_begin(&listing, call, BZS_AS_ONE, NULL);
    blitzdb_status status = blitzdb_list_move(call->db, key.data, key.size, move->from, target.data,
                                              target.size, move->to, bzs_listing_add, &listing, &outcome);
    if (status == BLITZDB_NOT_FOUND)
        return false;
    if (bzs_listing_end(&listing, status)) {
        bzs_call_changed(call, BZS_EVENTS_LIST, move->to == BLITZDB_LIST_HEAD ? "lpush" : "rpush", target);
        bzs_elements_changed(call, BLITZDB_TYPE_LIST, move->from == BLITZDB_LIST_HEAD ? "lpop" : "rpop", key,
                             outcome.length);
    }
    return true;
}

static void move_or_wait(struct bzs_call *call, struct move *move) {
    struct bzs_block block = {
        .first = 1, .count = 1, .type = BLITZDB_TYPE_LIST, .take = take_and_put, .user = move};

    if (may_block(call) && !bzs_arg_timeout(call, call->argc - 1, &block.timeout))
        return;
    if (!bzs_block(call, &block))
        bzs_reply_null(call->reply);
}

/** Runs LMOVE and BLMOVE. */
static void run_lmove(struct bzs_call *call) {
    struct move move;

    if (bzs_arg_either(call, 3, ends, &move.from) && bzs_arg_either(call, 4, ends, &move.to))
        move_or_wait(call, &move);
}

/** Runs RPOPLPUSH and BRPOPLPUSH. */
static void run_rpoplpush(struct bzs_call *call) {
    move_or_wait(call, &(struct move){BLITZDB_LIST_TAIL, BLITZDB_LIST_HEAD});
}

const struct bzs_command bzs_commands_list_pop[] = {
    {.name = "lpop",
     .handler = run_lpop,
     .is_long = bzs_long_count,
     .arity = -2,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "1.0.0",
     .summary = "Pops elements from the head of a list.",
     .complexity = "O(log N + M) for M of N elements",
     .arguments = "key:key ?count:integer@6.2.0",
     .history = "6.2.0 The count"},
    {.name = "rpop",
     .handler = run_rpop,
     .is_long = bzs_long_count,
     .arity = -2,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "1.0.0",
     .summary = "Pops elements from the tail of a list.",
     .complexity = "O(log N + M) for M of N elements",
     .arguments = "key:key ?count:integer@6.2.0",
     .history = "6.2.0 The count"},
    {.name = "blpop",
     .handler = run_blpop,
     .arity = -3,
     .flags = BZS_WRITE | BZS_BLOCKING,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1, .last = -2}},
     .family = BZS_FAMILY_LIST,
     .since = "2.0.0",
     .summary = "Pops the head of the first non-empty list, and blocks if all are empty.",
     .complexity = "O(K + log N) for K keys and a list of N elements",
     .arguments = "*key:key timeout:double",
     .history = "6.0.0 The timeout may have a fraction"},
    {.name = "brpop",
     .handler = run_brpop,
     .arity = -3,
     .flags = BZS_WRITE | BZS_BLOCKING,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1, .last = -2}},
     .family = BZS_FAMILY_LIST,
     .since = "2.0.0",
     .summary = "Pops the tail of the first non-empty list, and blocks if all are empty.",
     .complexity = "O(K + log N) for K keys and a list of N elements",
     .arguments = "*key:key timeout:double",
     .history = "6.0.0 The timeout may have a fraction"},
    {.name = "lmpop",
     .handler = run_lmpop,
     .is_long = bzs_long_count,
     .arity = -4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1, .is_counted = true}},
     .family = BZS_FAMILY_LIST,
     .since = "7.0.0",
     .summary = "Pops elements from one end of the first non-empty list.",
     .complexity = "O(K + log N + M) for K keys and M of N elements",
     .arguments = "numkeys:integer *key:key where(left=LEFT right=RIGHT) ?count:integer=COUNT"},
    {.name = "blmpop",
     .handler = run_lmpop,
     .arity = -5,
     .flags = BZS_WRITE | BZS_BLOCKING,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_LIST,
     .since = "7.0.0",
     .summary = "Pops elements from one end of the first non-empty list, and blocks if all are empty.",
     .complexity = "O(K + log N + M) for K keys and M of N elements",
     .arguments =
         "timeout:double numkeys:integer *key:key where(left=LEFT right=RIGHT) ?count:integer=COUNT"},
    {.name = "lmove",
     .handler = run_lmove,
     .arity = 5,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}, {BZS_RW | BZS_INSERT, .first = 2}},
     .family = BZS_FAMILY_LIST,
     .since = "6.2.0",
     .summary = "Moves an element from an end of one list to an end of another.",
     .complexity = "O(log N) for a list of N elements",
     .arguments =
         "source:key#0 destination:key#1 wherefrom(left=LEFT right=RIGHT) whereto(left=LEFT right=RIGHT)"},
    {.name = "blmove",
     .handler = run_lmove,
     .arity = 6,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_BLOCKING,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}, {BZS_RW | BZS_INSERT, .first = 2}},
     .family = BZS_FAMILY_LIST,
     .since = "6.2.0",
     .summary = "Moves an element from an end of one list to an end of another, or waits for one.",
     .complexity = "O(log N) for a list of N elements",
     .arguments = "source:key#0 destination:key#1 wherefrom(left=LEFT right=RIGHT) whereto(left=LEFT "
                  "right=RIGHT) timeout:double"},
    {.name = "rpoplpush",
     .handler = run_rpoplpush,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}, {BZS_RW | BZS_INSERT, .first = 2}},
     .family = BZS_FAMILY_LIST,
     .since = "1.2.0",
     .summary = "Moves the tail of one list to the head of another.",
     .complexity = "O(log N) for a list of N elements",
     .arguments = "source:key#0 destination:key#1",
     .replaced = "6.2.0 LMOVE with RIGHT and LEFT"},
    {.name = "brpoplpush",
     .handler = run_rpoplpush,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_BLOCKING,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}, {BZS_RW | BZS_INSERT, .first = 2}},
     .family = BZS_FAMILY_LIST,
     .since = "2.2.0",
     .summary = "Moves the tail of one list to the head of another, or waits for one.",
     .complexity = "O(log N) for a list of N elements",
     .arguments = "source:key#0 destination:key#1 timeout:double",
     .history = "6.0.0 The timeout may have a fraction",
     .replaced = "6.2.0 BLMOVE with RIGHT and LEFT"},
    {.name = NULL},
};
