/**
 * @file
 * @brief XREAD and XREADGROUP, which read new entries and may block.
 *
 * A blocked command runs again when any of its keys has entries for it (blocking/wake.h), and then reads all
 * its keys.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "blocking/queues/ready_streams.h"
#include "blocking/wake.h"
#include "commands/blocking.h"
#include "commands/long.h"
#include "commands/streams/stream.h"
#include "session/proxy_session.h"

/** The parsed arguments of XREAD or XREADGROUP. */
struct reading {
    /** `first` and `count` give the arguments that are keys. The ids follow them. */
    struct bzs_wake_condition condition;
    uint64_t limit;
    uint32_t flags;
    blitzdb_stream_cursor *cursors; /**< one for each key */
};

static bool is_in_group(const struct bzs_call *call) {
    return (call->command->flags & BZS_WRITE) != 0;
}

static bool needs_group(struct bzs_call *call, const char *option) {
    if (!is_in_group(call))
        bzs_reply_error(call->reply,
                        "ERR The %s option is only supported by XREADGROUP. You called XREAD instead.",
                        option);
    return is_in_group(call);
}

/** Parses one option, and advances `at` to its last argument. */
static bool read_option(struct bzs_call *call, size_t *at, struct reading *reading) {
    if (bzs_stream_option_is(call, *at, "block"))
        return bzs_arg_timeout_ms(call, ++*at, &reading->condition.timeout);
    if (bzs_stream_option_is(call, *at, "count"))
        return bzs_stream_count(call, ++*at, &reading->limit);
    if (*at + 2 < call->argc && bzs_arg_is(call->argv[*at], "group")) {
        reading->condition.group = *at + 1;
        *at += 2;
        return needs_group(call, "GROUP");
    }
    if (*at == call->argc || !bzs_arg_is(call->argv[*at], "noack"))
        return bzs_refuse(call, "ERR syntax error");
    reading->flags = BLITZDB_STREAM_NO_ACK;
    return needs_group(call, "NOACK");
}

static bool read_options(struct bzs_call *call, struct reading *reading) {
    size_t at = 1;
    *reading = (struct reading){.condition.type = BLITZDB_TYPE_STREAM};
    for (; !bzs_stream_option_is(call, at, "streams"); at++)
        if (!read_option(call, &at, reading))
            return false;
    reading->condition.first = ++at;
    reading->condition.count = (call->argc - at) / 2;
    if ((call->argc - at) % 2 != 0) {
        bzs_reply_error(
            call->reply,
            "ERR Unbalanced '%s' list of streams: for each stream key an ID or '%c' must be specified.",
            call->command->name, is_in_group(call) ? '>' : '$');
        return false;
    }
    return reading->condition.group != 0 || !is_in_group(call) ||
           bzs_refuse(call, "ERR Missing GROUP option for XREADGROUP");
}

/* ---- The read position of each stream ---- */

static size_t id_index(const struct bzs_wake_condition *condition, size_t i) {
    return condition->first + condition->count + i;
}

/** Returns the id argument of key `i` if it is a single character, such as `$` or `>`, and otherwise 0. */
static char sign_of(const struct bzs_call *call, const struct bzs_wake_condition *condition, size_t i) {
    struct bzs_slice id = call->argv[id_index(condition, i)];
    return id.size == 1 ? id.data[0] : '\0';
}

static bool has_waited(const struct bzs_call *call) {
    return call->session->background != NULL && call->session->background->ready_key.data != NULL;
}

/** Fills in the cursor of a key. Returns false, without a reply, if its id is not valid in this command. */
static bool read_cursor(const struct bzs_call *call, const struct reading *reading, size_t i) {
    const struct bzs_wake_condition *condition = &reading->condition;
    const struct bzs_slice key = call->argv[condition->first + i];
    const char sign = sign_of(call, condition, i);
    blitzdb_stream_cursor *cursor = &reading->cursors[i];
    *cursor = (blitzdb_stream_cursor){key.data, key.size, .start = BLITZDB_STREAM_START_AFTER};
    if (sign == (is_in_group(call) ? '>' : '$'))
        cursor->start = BLITZDB_STREAM_START_NEW;
    else if (sign == '+' && !is_in_group(call))
        cursor->start = BLITZDB_STREAM_START_LAST;
    else if (!bzs_stream_id_parse(call->argv[id_index(condition, i)], 0, &cursor->after))
        return false;
    if (is_in_group(call) && !bzs_stream_id_is_less(cursor->after, BZS_STREAM_ID_MAX))
        cursor->start = BLITZDB_STREAM_START_NEW;
    return true;
}

/** Returns true if this status of one key makes the command fail. XREAD accepts an absent key. */
static bool is_failure(const struct bzs_call *call, blitzdb_status status) {
    return status != BLITZDB_OK && (status != BLITZDB_NOT_FOUND || is_in_group(call));
}

/** Counts a hit or a miss for a key. Returns false after replying with the key's error. */
static bool account_key(struct bzs_call *call, const struct bzs_wake_condition *condition, size_t i,
                        blitzdb_status status) {
    struct bzs_slice key = call->argv[condition->first + i];
    bzs_elements_read(call, key, status == BLITZDB_OK);
    return !is_failure(call, status) || bzs_stream_found(call, status, key, call->argv[condition->group]);
}

/**
 * Writes the error for the invalid id of key number `bad`. As in Redis, an error about that key or an earlier
 * key takes precedence.
 */
static void refuse_id(struct bzs_call *call, const struct bzs_wake_condition *condition, size_t bad) {
    const struct bzs_slice group =
        is_in_group(call) ? call->argv[condition->group] : (struct bzs_slice){NULL, 0};
    const char sign = sign_of(call, condition, bad);
    for (size_t i = 0; i <= bad; i++)
        if (!account_key(call, condition, i, bzs_stream_find(call, call->argv[condition->first + i], group)))
            return;
    if (sign == '>')
        bzs_refuse(call, "ERR The > ID can be specified only when calling XREADGROUP using the GROUP "
                         "<group> <consumer> option.");
    else if (sign == '$' || sign == '+')
        bzs_reply_error(call->reply,
                        "ERR The %c ID is meaningless in the context of XREADGROUP: you want to read the "
                        "history of this consumer by specifying a proper ID, or use the > ID to get new "
                        "messages. The %c ID would just return an empty result set.",
                        sign, sign);
    else
        bzs_refuse(call, BZS_BAD_STREAM_ID);
}

/* ---- The reply ---- */

/** The state of a reply while the library iterates over the entries of its keys. */
struct key_listing {
    struct bzs_call *call; /**< the keys are written to its reply */
    const blitzdb_stream_cursor *cursors;
    size_t passed;              /**< the number of cursors that were written or left out */
    size_t shown;               /**< the number of cursors that were written */
    struct bzs_listing entries; /**< the entries of the last key that was written */
};

static void begin_key(struct key_listing *keys, const blitzdb_stream_cursor *cursor) {
    struct bzs_reply *reply = keys->call->reply;
    if (reply->protocol < 3)
        bzs_reply_array(reply, 2);
    bzs_reply_bulk(reply, cursor->key, cursor->key_size);
    bzs_reply_array(reply, cursor->count);
    bzs_listing_begin(&keys->entries, keys->call, 0, NULL);
    keys->shown++;
}

/**
 * Begins the reply item of each remaining key before index `end`. A key without entries is left out, unless
 * XREADGROUP asked for the consumer's pending entries.
 */
static void pass_keys(struct key_listing *keys, size_t end) {
    for (; keys->passed < end; keys->passed++) {
        const blitzdb_stream_cursor *cursor = &keys->cursors[keys->passed];
        if (cursor->count > 0 || (is_in_group(keys->call) && cursor->start == BLITZDB_STREAM_START_AFTER &&
                                  cursor->status == BLITZDB_OK))
            begin_key(keys, cursor);
    }
}

static int show_entry(void *user, size_t cursor_index, blitzdb_stream_entry *entry) {
    struct key_listing *keys = user;
    pass_keys(keys, cursor_index + 1);
    return bzs_stream_show_entry(&keys->entries, entry);
}

/**
 * Reads the streams and writes their entries to the call's reply. `shown_out` receives the number of streams
 * in the reply.
 */
static blitzdb_status list_keys(struct bzs_call *call, const struct reading *reading, size_t *shown_out) {
    const blitzdb_stream_reader reader = bzs_stream_reader(&call->argv[reading->condition.group]);
    const blitzdb_stream_read_options options = {.struct_size = sizeof(options),
                                                 .limit = reading->limit,
                                                 .reader = is_in_group(call) ? &reader : NULL,
                                                 .flags = reading->flags};
    struct key_listing keys; /* The struct is not zeroed, because its listing is large. */
    keys.call = call;
    keys.cursors = reading->cursors;
    keys.passed = keys.shown = 0;
    blitzdb_status status = blitzdb_stream_read(call->db, reading->condition.count, reading->cursors,
                                                &options, NULL, show_entry, &keys);
    pass_keys(&keys, reading->condition.count);
    *shown_out = keys.shown;
    return status;
}

static void announce(struct bzs_reply *reply, size_t keys) {
    if (reply->protocol < 3)
        bzs_reply_array(reply, keys);
    else
        bzs_reply_map(reply, keys);
}

/**
 * Reads the streams and replies. The reply begins with the number of keys, so with several keys it is first
 * built in a separate buffer.
 */
static blitzdb_status show_keys(struct bzs_call *call, const struct reading *reading) {
    struct bzs_reply gathered = {.protocol = call->reply->protocol};
    struct bzs_call gathering = *call;
    size_t shown;
    if (reading->condition.count == 1) {
        announce(call->reply, 1);
        return list_keys(call, reading, &shown);
    }
    gathering.reply = &gathered;
    blitzdb_status status = list_keys(&gathering, reading, &shown);
    announce(call->reply, shown);
    bzs_reply_take(call->reply, &gathered);
    return status;
}

static void refuse_read(struct bzs_call *call, const struct reading *reading, blitzdb_status status) {
    size_t failed = 0;
    while (failed < reading->condition.count && !is_failure(call, reading->cursors[failed].status))
        failed++;
    if (failed == reading->condition.count)
        bzs_reply_status(call, status);
    else
        for (size_t i = 0; i <= failed; i++)
            account_key(call, &reading->condition, i, reading->cursors[i].status);
}

/**
 * Counts each key twice as a hit or a miss, because Redis looks every key up twice. It also sends the events
 * for new consumers.
 */
static void account_read(const struct bzs_call *call, const struct reading *reading) {
    const struct bzs_slice *keys = &call->argv[reading->condition.first];
    for (size_t i = 0; i < reading->condition.count; i++)
        bzs_elements_read(call, keys[i], reading->cursors[i].status == BLITZDB_OK);
    for (size_t i = 0; i < reading->condition.count; i++) {
        bzs_elements_read(call, keys[i], reading->cursors[i].status == BLITZDB_OK);
        bzs_stream_delivered(call, keys[i],
                             &(blitzdb_stream_outcome){.new_consumers = reading->cursors[i].new_consumers});
    }
}

/**
 * Reads the streams, writes the reply or an error, and returns true. Returns false, without a reply, if there
 * is nothing to read.
 */
static bool answer(struct bzs_call *call, const struct reading *reading) {
    uint64_t start = bzs_reply_stream_end(call->reply);
    for (size_t i = 0; i < reading->condition.count; i++)
        if (!read_cursor(call, reading, i)) {
            refuse_id(call, &reading->condition, i);
            return true;
        }
    blitzdb_status status = show_keys(call, reading);
    if (status != BLITZDB_OK)
        bzs_reply_truncate(call->reply, start);
    if (status == BLITZDB_OK || status == BLITZDB_TIMED_OUT)
        account_read(call, reading);
    else
        refuse_read(call, reading, status);
    return status != BLITZDB_TIMED_OUT;
}

/**
 * Blocks the client, with each `$` replaced by the id that it means now. Resolving it again when the command
 * runs later, here or on a new leader, would skip the entries that were added in between.
 */
static void await_entries(struct bzs_call *call, struct reading *reading) {
    enum { ID_SIZE = 2 * sizeof("18446744073709551615") };
    struct bzs_wake_condition *condition = &reading->condition;
    struct bzs_slice *argv =
        malloc(call->argc * sizeof(*argv) + condition->count * (sizeof(*condition->after) + ID_SIZE));
    if (argv == NULL) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
        return;
    }
    struct bzs_call resolved = *call;
    resolved.argv = memcpy(argv, call->argv, call->argc * sizeof(*argv));
    condition->after = (blitzdb_stream_id *)&argv[call->argc];
    for (size_t i = 0; i < condition->count; i++) {
        const blitzdb_stream_id id = condition->after[i] = reading->cursors[i].after;
        char *text = (char *)&condition->after[condition->count] + i * ID_SIZE;
        if (sign_of(call, condition, i) == '$') {
            snprintf(text, ID_SIZE, "%" PRIu64 "-%" PRIu64, id.ms, id.sequence);
            argv[id_index(condition, i)] = bzs_slice_of(text);
        }
    }
    /* This forces the arguments to be copied, because the resolved ids are not in the input buffer. */
    call->session->worker->input_size = 0;
    if (!bzs_wake_when_ready(&resolved, condition))
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    free(argv);
}

static void answer_or_wait(struct bzs_call *call, struct reading *reading) {
    if (answer(call, reading) || has_waited(call))
        return;
    if (reading->condition.timeout.until_ms == 0 || !bzs_call_may_suspend(call))
        bzs_reply_null_array(call->reply);
    else
        await_entries(call, reading);
}

/** Runs XREAD and XREADGROUP. */
static void run_xread(struct bzs_call *call) {
    blitzdb_stream_cursor few[BZS_STREAM_IDS_INLINE];
    struct reading reading;
    if (!read_options(call, &reading))
        return;
    reading.cursors = reading.condition.count <= BZS_STREAM_IDS_INLINE
                          ? few
                          : calloc(reading.condition.count, sizeof(*few));
    if (reading.cursors == NULL)
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    else
        answer_or_wait(call, &reading);
    if (reading.cursors != few)
        free(reading.cursors);
}

/* ---- Callbacks of the command declarations ---- */

/** Counts the entries that are pending for the call's consumer, from an id on. */
static uint64_t count_pending(const struct bzs_call *call, const struct bzs_wake_condition *condition,
                              struct bzs_slice key, blitzdb_stream_id from) {
    const blitzdb_stream_reader reader = bzs_stream_reader(&call->argv[condition->group]);
    const blitzdb_stream_span span = {.struct_size = sizeof(span), .min = from};
    uint64_t count;
    const blitzdb_status status =
        blitzdb_stream_list_pending(call->db, key.data, key.size, &reader, &span, NULL, NULL, &count);
    return status == BLITZDB_OK ? count : 0;
}

/**
 * Counts the entries that have not been delivered to the call's consumer group. For a short stream, it
 * returns the stream's length, which is a cheaper upper bound.
 */
static uint64_t estimate_undelivered(const struct bzs_call *call, const struct bzs_wake_condition *condition,
                                     struct bzs_slice key) {
    blitzdb_stream_id after;
    uint64_t length;
    if (blitzdb_collection_length(call->db, key.data, key.size, BLITZDB_TYPE_STREAM, &length) != BLITZDB_OK)
        return 0;
    if (length * condition->count < BZS_LONG_ELEMENTS)
        return length;
    return bzs_stream_last_delivered(call->db, key, call->argv[condition->group], &after)
               ? bzs_stream_count_after(call->db, key, after)
               : 0;
}

/**
 * Estimates the weight of the entries that the call would read from one stream if it had no limit.
 * Undelivered entries are only counted, because weighing them would slow down every poll of a consumer group.
 */
static uint64_t weigh_entries(const struct bzs_call *call, const struct bzs_wake_condition *condition,
                              size_t i) {
    const struct bzs_slice key = call->argv[condition->first + i];
    blitzdb_stream_id after;
    if (condition->group != 0 && sign_of(call, condition, i) == '>')
        return estimate_undelivered(call, condition, key);
    if (!bzs_stream_id_parse(call->argv[id_index(condition, i)], 0, &after))
        return 0;
    const uint64_t count = condition->group != 0 ? count_pending(call, condition, key, after)
                                                 : bzs_stream_count_after(call->db, key, after);
    return bzs_long_weight(call, key, count);
}

/**
 * Returns true if the call would read many or large entries. A call with BLOCK is never offloaded, because a
 * pool thread could not block if the entries were gone by then.
 */
static bool is_long(const struct bzs_call *call) {
    struct bzs_reply nowhere = {.failed = true};
    struct bzs_call trial = *call;
    struct reading reading;
    uint64_t count = 0;
    trial.reply = &nowhere;
    bool is_open = read_options(&trial, &reading) && reading.condition.timeout.until_ms == 0 &&
                   (reading.limit == 0 ||
                    (reading.limit >= BZS_WEIGHED_LIMIT && bzs_long_limit_on_keys(call, reading.limit)));
    bzs_reply_deinit(&nowhere);
    for (size_t i = 0; is_open && i < reading.condition.count; i++)
        count += weigh_entries(call, &reading.condition, i);
    return count >= BZS_LONG_ELEMENTS;
}

/** Finds the keys. A group, a consumer or a key may itself be named STREAMS. */
static void find_keys(const struct bzs_slice *argv, size_t argc, struct bzs_key_range *range) {
    size_t at = 1;
    while (at < argc && !bzs_arg_is(argv[at], "streams"))
        at += bzs_arg_is(argv[at], "group") ? 3 : 1;
    range->first = at < argc ? at + 1 : 0;
    range->last = at < argc ? at + (argc - at - 1) / 2 : 0;
}

const struct bzs_command bzs_commands_stream_read[] = {
    {.name = "xread",
     .handler = run_xread,
     .is_long = is_long,
     .arity = -4,
     .flags = BZS_READONLY | BZS_BLOCKING,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .last = -1, .limit = 2, .keyword = "STREAMS",
               .adjust = find_keys}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Reads the entries after the given ids from streams, and can block until there are some.",
     .complexity = "O(log N + M) for M of N entries of each stream",
     .arguments = "?count:integer=COUNT ?milliseconds:integer=BLOCK streams=STREAMS{*key:key *id}"},
    {.name = "xreadgroup",
     .handler = run_xread,
     .is_long = is_long,
     .arity = -7,
     .flags = BZS_WRITE | BZS_BLOCKING,
     .traits = BZS_READS_AND_WRITES_KEYS | BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 4, .last = -1, .limit = 2, .keyword = "STREAMS",
               .adjust = find_keys}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Delivers new entries to a consumer of a group, optionally blocking, or rereads its pending "
                "entries.",
     .complexity = "O(M log N) for M of N entries of each stream",
     .arguments = "group-block=GROUP{group consumer} ?count:integer=COUNT ?milliseconds:integer=BLOCK "
                  "?noack=NOACK streams=STREAMS{*key:key *id}"},
    {.name = NULL},
};
