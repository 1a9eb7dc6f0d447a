#include "commands/blocking.h"

#include "base/floating.h"
#include "dispatch/serving.h"
#include "dispatch/stand_in.h"

bool bzs_block(struct bzs_call *call, const struct bzs_block *block) {
    const struct bzs_errand *errand = call->session->errand;
    const struct bzs_slice *keys = &call->argv[block->first];
    if (errand != NULL && errand->offered.data != NULL) {
        block->take(call, errand->offered, block->user);
        return true;
    }
    bool may_wait = block->until_ms != 0 && bzs_stand_in_is_possible(call);
    for (size_t i = 0; i < block->count; i++) {
        if (may_wait && bzs_waiters_may_want(&call->server->waiters, keys[i]))
            break; /* others came first */
        if (block->take(call, keys[i], block->user))
            return true;
    }
    struct bzs_wish wish = {
        .first = block->first, .count = block->count, .type = block->type, .until_ms = block->until_ms};
    if (may_wait && !bzs_serving_await(call, &wish))
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    return may_wait;
}

/** Both the time and the clock are rounded up: nobody is told too early that the time is over. */
static bool to_deadline(struct bzs_call *call, double timeout_ms, int64_t *until_ms_out) {
    if (timeout_ms <= -1)
        return bzs_refuse(call, "ERR timeout is negative");
    if (timeout_ms >= (double)(INT64_MAX - bzs_call_now_ms(call)))
        return bzs_refuse(call, "ERR timeout is out of range");
    *until_ms_out = timeout_ms <= 0 ? INT64_MAX : bzs_clock_ms(CLOCK_MONOTONIC) + (int64_t)timeout_ms + 2;
    return true;
}

bool bzs_arg_timeout(struct bzs_call *call, size_t index, int64_t *until_ms_out) {
    double seconds;
    if (!bzs_parse_double(call->argv[index], &seconds))
        return bzs_refuse(call, "ERR timeout is not a float or out of range");
    return to_deadline(call, seconds * 1000, until_ms_out);
}

bool bzs_arg_timeout_ms(struct bzs_call *call, size_t index, int64_t *until_ms_out) {
    int64_t timeout_ms;
    if (!bzs_parse_integer(call->argv[index], &timeout_ms))
        return bzs_refuse(call, "ERR timeout is not an integer or out of range");
    return to_deadline(call, (double)timeout_ms, until_ms_out);
}

bool bzs_arg_either(struct bzs_call *call, size_t index, const char *const words[2], unsigned *which_out) {
    for (*which_out = 0; *which_out < 2; ++*which_out)
        if (index < call->argc && bzs_arg_is(call->argv[index], words[*which_out]))
            return true;
    bzs_reply_syntax_error(call);
    return false;
}

bool bzs_arg_multi_pop(struct bzs_call *call, size_t index, const char *const ends[2],
                       struct bzs_block *block, struct bzs_multi_pop *pop_out) {
    int64_t keys;
    int64_t count = 1;
    if (!bzs_arg_at_least(call, index, 1, "ERR numkeys should be greater than 0", &keys))
        return false;
    block->first = index + 1;
    block->count = (uint64_t)keys < call->argc ? (size_t)keys : call->argc;
    size_t at = block->first + block->count;
    if (!bzs_arg_either(call, at++, ends, &pop_out->end))
        return false;
    if (at + 1 < call->argc && bzs_arg_is(call->argv[at], "count")) {
        if (!bzs_arg_at_least(call, at + 1, 1, "ERR count should be greater than 0", &count))
            return false;
        at += 2;
    }
    pop_out->count = (uint64_t)count;
    if (at < call->argc)
        bzs_reply_syntax_error(call);
    return at == call->argc;
}
