#include "commands/blocking.h"

#include <stdlib.h>

#include "base/floating.h"
#include "blocking/wake.h"
#include "commands/collections/elements.h"
#include "session/proxy_session.h"

/** The state of a pop's reply while the library passes the elements to show_popped(). */
struct pop_reply {
    const struct bzs_pop *pop;
    const blitzdb_bytes *keys;
    blitzdb_pop_outcome outcome;
    struct bzs_listing listing;
};

static int show_popped(void *user, const blitzdb_element *element) {
    struct pop_reply *popped = user;
    if (popped->listing.shown == 0 && popped->pop->parts > 0) {
        const blitzdb_bytes key = popped->keys[popped->outcome.key_index];
        bzs_reply_array(popped->listing.call->reply, popped->pop->parts);
        bzs_reply_bulk(popped->listing.call->reply, key.data, key.size);
    }
    return bzs_listing_add(&popped->listing, element);
}

bool bzs_pop_take(struct bzs_call *call, const blitzdb_bytes *keys, size_t count, void *user) {
    static const char *const events[2][2] = {{"zpopmin", "zpopmax"}, {"lpop", "rpop"}};
    const struct bzs_pop *pop = user;
    const bool is_list = pop->type == BLITZDB_TYPE_LIST;
    struct pop_reply popped; /* The struct is not zeroed, because its listing is large. */
    popped.pop = pop;
    popped.keys = keys;
    popped.outcome.removed = 0;
    bzs_listing_begin(&popped.listing, call, pop->shape, &popped.outcome.removed);
    blitzdb_status status = (is_list ? blitzdb_list_pop_any : blitzdb_sorted_set_pop_any)(
        call->db, count, keys, pop->end, pop->count, NULL, show_popped, &popped, &popped.outcome);
    if (status == BLITZDB_TIMED_OUT)
        return false;
    if (bzs_listing_end(&popped.listing, status)) {
        const blitzdb_bytes key = keys[popped.outcome.key_index];
        bzs_elements_changed(call, pop->type, events[is_list][pop->end],
                             (struct bzs_slice){key.data, key.size}, popped.outcome.length);
    }
    return true;
}

bool bzs_pop_now(struct bzs_call *call, struct bzs_pop *pop) {
    if (pop->count > 0)
        return bzs_pop_take(call, &(blitzdb_bytes){call->argv[1].data, call->argv[1].size}, 1, pop);
    uint32_t type = bzs_data_type(call, call->argv[1]);
    if (type == pop->type)
        bzs_reply_array(call->reply, 0);
    else if (type != BLITZDB_TYPE_NONE)
        bzs_reply_status(call, BLITZDB_WRONG_TYPE);
    return type != BLITZDB_TYPE_NONE;
}

/** Calls the block's `take` with these keys. */
static bool take_from(struct bzs_call *call, const struct bzs_block *block, const struct bzs_slice *keys,
                      size_t count) {
    blitzdb_bytes few[BZS_DATA_KEYS_INLINE];
    blitzdb_bytes *list = count <= BZS_DATA_KEYS_INLINE ? few : calloc(count, sizeof(*list));
    if (list == NULL) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
        return true;
    }
    for (size_t i = 0; i < count; i++)
        list[i] = (blitzdb_bytes){keys[i].data, keys[i].size};
    bool has_replied = count > 0 && block->take(call, list, count, block->user);
    if (list != few)
        free(list);
    return has_replied;
}

bool bzs_block(struct bzs_call *call, const struct bzs_block *block) {
    const struct bzs_background *background = call->session->background;
    const struct bzs_slice *keys = &call->argv[block->first];
    if (background != NULL && background->ready_key.data != NULL) {
        take_from(call, block, &background->ready_key, 1);
        return true;
    }
    bool may_wait = block->timeout.until_ms != 0 && bzs_call_may_suspend(call);
    /* If the client may block, it must not overtake clients that are already waiting. Therefore only the keys
     * before the first key that may have waiting clients are tried now. */
    size_t count = may_wait ? 0 : block->count;
    while (count < block->count &&
           !bzs_blocked_clients_may_wait_for(&call->server->blocked_clients, keys[count]))
        count++;
    if (take_from(call, block, keys, count))
        return true;
    struct bzs_wake_condition condition = {
        .first = block->first, .count = block->count, .type = block->type, .timeout = block->timeout};
    if (may_wait && !bzs_wake_when_ready(call, &condition))
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    return may_wait;
}

/**
 * Converts a timeout to a deadline. The timeout and the clock are rounded up, so no client times out early.
 */
static bool to_deadline(struct bzs_call *call, double timeout_ms, int64_t *until_ms_out) {
    if (timeout_ms <= -1)
        return bzs_refuse(call, "ERR timeout is negative");
    if (timeout_ms >= (double)(INT64_MAX - bzs_call_now_ms(call)))
        return bzs_refuse(call, "ERR timeout is out of range");
    *until_ms_out = timeout_ms <= 0 ? INT64_MAX : bzs_clock_ms(CLOCK_MONOTONIC) + (int64_t)timeout_ms + 2;
    return true;
}

bool bzs_arg_timeout(struct bzs_call *call, size_t index, struct bzs_timeout *timeout_out) {
    double seconds;
    if (!bzs_parse_double(call->argv[index], &seconds))
        return bzs_refuse(call, "ERR timeout is not a float or out of range");
    *timeout_out = (struct bzs_timeout){.index = (uint32_t)index};
    return to_deadline(call, seconds * 1000, &timeout_out->until_ms);
}

bool bzs_arg_timeout_ms(struct bzs_call *call, size_t index, struct bzs_timeout *timeout_out) {
    int64_t timeout_ms;
    if (!bzs_parse_integer(call->argv[index], &timeout_ms))
        return bzs_refuse(call, "ERR timeout is not an integer or out of range");
    *timeout_out = (struct bzs_timeout){.index = (uint32_t)index, .is_in_ms = true};
    return to_deadline(call, (double)timeout_ms, &timeout_out->until_ms);
}

bool bzs_arg_either(struct bzs_call *call, size_t index, const char *const words[2], unsigned *which_out) {
    for (*which_out = 0; *which_out < 2; ++*which_out)
        if (index < call->argc && bzs_arg_is(call->argv[index], words[*which_out]))
            return true;
    bzs_reply_syntax_error(call);
    return false;
}

bool bzs_arg_multi_pop(struct bzs_call *call, size_t index, const char *const ends[2],
                       struct bzs_block *block, struct bzs_pop *pop_out) {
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
