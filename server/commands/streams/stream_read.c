/**
 * @file
 * @brief Streams: reading what is new, alone or in a group, at once or when there is some.
 *
 * One that waits is run again when any of its keys has something for it (dispatch/serving.h), and then reads
 * all of them. What `$` stood for is kept in its places in the queues.
 */
#include "commands/blocking.h"
#include "commands/long.h"
#include "commands/streams/stream.h"
#include "dispatch/serving.h"
#include "dispatch/stand_in.h"
#include "engine/news.h"

/** What XREAD or XREADGROUP asks for. */
struct reading {
    struct bzs_wish wish; /**< the ids stand behind its keys; that of `>` is the greatest */
    uint64_t limit;
    uint32_t flags;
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

/** Reads one option and goes to its last argument. */
static bool read_option(struct bzs_call *call, size_t *at, struct reading *reading) {
    if (bzs_stream_option_is(call, *at, "block"))
        return bzs_arg_timeout_ms(call, ++*at, &reading->wish.until_ms);
    if (bzs_stream_option_is(call, *at, "count"))
        return bzs_stream_count(call, ++*at, &reading->limit);
    if (*at + 2 < call->argc && bzs_arg_is(call->argv[*at], "group")) {
        reading->wish.group = *at + 1;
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
    *reading = (struct reading){.wish.type = BLITZDB_TYPE_STREAM};
    for (; !bzs_stream_option_is(call, at, "streams"); at++)
        if (!read_option(call, &at, reading))
            return false;
    reading->wish.first = ++at;
    reading->wish.count = (call->argc - at) / 2;
    if ((call->argc - at) % 2 != 0) {
        bzs_reply_error(
            call->reply,
            "ERR Unbalanced '%s' list of streams: for each stream key an ID or '%c' must be specified.",
            call->command->name, is_in_group(call) ? '>' : '$');
        return false;
    }
    return reading->wish.group != 0 || !is_in_group(call) ||
           bzs_refuse(call, "ERR Missing GROUP option for XREADGROUP");
}

/* ---- Where each stream is read ---- */

static size_t id_index(const struct bzs_wish *wish, size_t i) {
    return wish->first + wish->count + i;
}

/** The id that was given for a key, if it is one character; else 0. */
static char sign_of(const struct bzs_call *call, const struct bzs_wish *wish, size_t i) {
    struct bzs_slice id = call->argv[id_index(wish, i)];
    return id.size == 1 ? id.data[0] : '\0';
}

static bool has_waited(const struct bzs_call *call) {
    return call->session->errand != NULL && call->session->errand->offered.data != NULL;
}

static bool place_alone(struct bzs_call *call, const struct bzs_wish *wish, size_t i) {
    struct bzs_slice key = call->argv[wish->first + i];
    char sign = sign_of(call, wish, i);
    blitzdb_stream_info info = {0};
    blitzdb_status status = blitzdb_stream_describe(call->db, key.data, key.size, &info);
    bzs_data_looked_up(call, key, status != BLITZDB_NOT_FOUND);
    if (status != BLITZDB_NOT_FOUND && !bzs_data_succeeded(call, status))
        return false;
    if (sign == '>')
        return bzs_refuse(call, "ERR The > ID can be specified only when calling XREADGROUP using the GROUP "
                                "<group> <consumer> option.");
    if (sign == '$')
        wish->after[i] = has_waited(call) ? call->session->errand->waiter.places[i].after : info.last_id;
    else if (sign == '+')
        wish->after[i] = (blitzdb_stream_id){0, 0};
    else
        return bzs_arg_stream_id(call, id_index(wish, i), &wish->after[i]);
    return true;
}

static bool place_in_group(struct bzs_call *call, const struct bzs_wish *wish, size_t i) {
    struct bzs_slice key = call->argv[wish->first + i], group = call->argv[wish->group];
    char sign = sign_of(call, wish, i);
    blitzdb_status status = bzs_stream_find(call, key, group);
    bzs_elements_read(call, key, status == BLITZDB_OK);
    if (!bzs_stream_found(call, status, key, group))
        return false;
    if (sign == '$' || sign == '+') {
        bzs_reply_error(call->reply,
                        "ERR The %c ID is meaningless in the context of XREADGROUP: you want to read the "
                        "history of this consumer by specifying a proper ID, or use the > ID to get new "
                        "messages. The %c ID would just return an empty result set.",
                        sign, sign);
        return false;
    }
    wish->after[i] = BZS_STREAM_ID_MAX;
    return sign == '>' || bzs_arg_stream_id(call, id_index(wish, i), &wish->after[i]);
}

/* ---- Reading ---- */

/** True if a consumer asks for what it has pending: that is answered even if there is none. */
static bool is_again(const struct bzs_wish *wish, size_t i) {
    return wish->group != 0 && bzs_stream_id_is_less(wish->after[i], BZS_STREAM_ID_MAX);
}

static blitzdb_status list_alone(struct bzs_listing *listing, const struct reading *reading, size_t i,
                                 uint64_t *count_out) {
    const struct bzs_call *call = listing->call;
    struct bzs_slice key = call->argv[reading->wish.first + i];
    char sign = sign_of(call, &reading->wish, i);
    blitzdb_stream_span span = {.struct_size = sizeof(span),
                                .flags = sign == '+' ? BLITZDB_STREAM_REVERSE : 0,
                                .min = reading->wish.after[i],
                                .limit = sign == '+' ? 1 : reading->limit};
    if ((sign == '$' && !has_waited(call)) || !bzs_stream_id_advance(&span.min))
        return BLITZDB_OK;
    return blitzdb_stream_range(call->db, key.data, key.size, &span, bzs_stream_show_entry, listing,
                                count_out);
}

static blitzdb_status list_in_group(struct bzs_listing *listing, const struct reading *reading, size_t i,
                                    blitzdb_stream_outcome *outcome_out) {
    const struct bzs_call *call = listing->call;
    struct bzs_slice key = call->argv[reading->wish.first + i];
    blitzdb_stream_reader reader = bzs_stream_reader(&call->argv[reading->wish.group]);
    blitzdb_stream_delivery delivery = {.struct_size = sizeof(delivery),
                                        .flags = is_again(&reading->wish, i) ? BLITZDB_STREAM_AGAIN
                                                                             : reading->flags,
                                        .limit = reading->limit,
                                        .after = reading->wish.after[i]};
    return blitzdb_stream_deliver(call->db, key.data, key.size, &reader, &delivery, bzs_stream_show_entry,
                                  listing, outcome_out);
}

/** Writes a key with its entries and counts it, or writes nothing. */
static blitzdb_status show_key(struct bzs_call *call, const struct reading *reading, size_t i,
                               size_t *shown) {
    struct bzs_slice key = call->argv[reading->wish.first + i];
    struct bzs_listing listing;
    blitzdb_stream_outcome outcome = {0};
    bzs_listing_begin(&listing, call, 0, &outcome.delivered);
    if (call->reply->protocol < 3)
        bzs_reply_array(call->reply, 2);
    bzs_reply_bulk(call->reply, key.data, key.size);
    blitzdb_status status = is_in_group(call) ? list_in_group(&listing, reading, i, &outcome)
                                              : list_alone(&listing, reading, i, &outcome.delivered);
    if (status == BLITZDB_OK && (listing.shown > 0 || is_again(&reading->wish, i)))
        *shown += bzs_listing_end(&listing, status);
    else
        bzs_reply_truncate(call->reply, listing.start);
    bzs_elements_read(call, key, listing.shown > 0); /* a second time, as Redis counts */
    bzs_stream_delivered(call, key, &outcome);
    return status;
}

static void announce(struct bzs_reply *reply, size_t keys) {
    if (reply->protocol < 3)
        bzs_reply_array(reply, keys);
    else
        bzs_reply_map(reply, keys);
}

/** What was delivered is answered even if a later key fails. */
static blitzdb_status show_keys(struct bzs_call *call, const struct reading *reading, size_t *shown) {
    struct bzs_reply gathered = {.protocol = call->reply->protocol};
    struct bzs_call gathering = *call;
    blitzdb_status status = BLITZDB_OK;
    if (reading->wish.count == 1) {
        announce(call->reply, 1);
        return show_key(call, reading, 0, shown);
    }
    gathering.reply = &gathered;
    for (size_t i = 0; i < reading->wish.count && status == BLITZDB_OK; i++)
        status = show_key(&gathering, reading, i, shown);
    announce(call->reply, *shown);
    bzs_reply_take(call->reply, &gathered);
    return status;
}

/** Answers, be it with an error; false: there is nothing to read, and nothing was written. */
static bool answer(struct bzs_call *call, const struct reading *reading) {
    const struct bzs_wish *wish = &reading->wish;
    uint64_t start = bzs_reply_stream_end(call->reply);
    size_t shown = 0;
    for (size_t i = 0; i < wish->count; i++)
        if (!(is_in_group(call) ? place_in_group(call, wish, i) : place_alone(call, wish, i)))
            return true;
    blitzdb_status status = show_keys(call, reading, &shown);
    if (shown > 0)
        return true;
    bzs_reply_truncate(call->reply, start);
    return !bzs_stream_found(call, status, call->argv[wish->first], call->argv[wish->group]);
}

static bool begin_section(struct bzs_call *call, const struct bzs_wish *wish, blitzdb_section **section_out) {
    struct bzs_data_keys keys;
    if (!bzs_data_keys_init(&keys, call, wish->first, wish->count))
        return false;
    blitzdb_section_options options = {.struct_size = sizeof(options),
                                       .keys = keys.list,
                                       .key_count = wish->count,
                                       .kind = is_in_group(call) ? BLITZDB_SECTION_WRITES
                                                                 : BLITZDB_SECTION_READS};
    blitzdb_status status = blitzdb_section_begin(call->db, &options, section_out);
    bzs_data_keys_deinit(&keys);
    return bzs_data_succeeded(call, status);
}

/** As answer(), with all keys as of one moment. */
static bool answer_at_once(struct bzs_call *call, const struct reading *reading) {
    uint64_t start = bzs_reply_stream_end(call->reply);
    struct bzs_call inside = *call;
    blitzdb_section *section;
    if (reading->wish.count == 1 || call->session->in_exec)
        return answer(call, reading);
    if (!begin_section(call, &reading->wish, &section))
        return true;
    bool is_answered =
        !bzs_data_succeeded(call, blitzdb_section_handle(section, bzs_data_keyspace(call), &inside.db)) ||
        answer(&inside, reading);
    blitzdb_status status = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    if (status != BLITZDB_OK)
        bzs_reply_truncate(call->reply, start);
    return !bzs_data_succeeded(call, status) || is_answered;
}

static void answer_or_wait(struct bzs_call *call, const struct reading *reading) {
    if (answer_at_once(call, reading) || has_waited(call))
        return;
    if (reading->wish.until_ms == 0 || !bzs_stand_in_is_possible(call))
        bzs_reply_null_array(call->reply);
    else if (!bzs_serving_await(call, &reading->wish))
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
}

/** And XREADGROUP. */
static void run_xread(struct bzs_call *call) {
    struct reading reading;
    struct bzs_stream_ids ids;
    if (!read_options(call, &reading) ||
        !bzs_stream_ids_init(&ids, call, id_index(&reading.wish, 0), reading.wish.count))
        return;
    reading.wish.after = ids.list;
    answer_or_wait(call, &reading);
    bzs_stream_ids_deinit(&ids);
}

/* ---- For the declarations ---- */

/** Entries behind the id that was given, or behind that of the group. */
static uint64_t count_new(const struct bzs_call *call, const struct bzs_wish *wish, size_t i) {
    struct bzs_slice key = call->argv[wish->first + i];
    blitzdb_stream_id after;
    bool is_known = wish->group != 0 && sign_of(call, wish, i) == '>'
                        ? bzs_news_of_group(call->db, key, call->argv[wish->group], &after)
                        : bzs_stream_id_parse(call->argv[id_index(wish, i)], 0, &after);
    return is_known ? bzs_news_count(call->db, key, after) : 0;
}

/** Never with BLOCK: a side thread could not wait if the entries were gone by then. */
static bool is_long(const struct bzs_call *call) {
    struct bzs_reply nowhere = {.failed = true};
    struct bzs_call trial = *call;
    struct reading reading;
    uint64_t count = 0;
    trial.reply = &nowhere;
    bool is_open = read_options(&trial, &reading) && reading.wish.until_ms == 0 &&
                   (reading.limit == 0 || reading.limit >= BZS_LONG_ELEMENTS);
    bzs_reply_deinit(&nowhere);
    for (size_t i = 0; is_open && i < reading.wish.count; i++)
        count += count_new(call, &reading.wish, i);
    return count >= BZS_LONG_ELEMENTS;
}

/** A group, a consumer and a key may be called STREAMS, too. */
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
               .look = find_keys}},
     .group = BZS_GROUP_STREAM,
     .since = "5.0.0",
     .summary = "Gets what streams have behind some ids, or waits for that.",
     .complexity = "O(log N + M) for M of N entries of each stream",
     .arguments = "?count:integer=COUNT ?milliseconds:integer=BLOCK streams=STREAMS{*key:key *id}"},
    {.name = "xreadgroup",
     .handler = run_xread,
     .is_long = is_long,
     .arity = -7,
     .flags = BZS_WRITE | BZS_BLOCKING,
     .traits = BZS_SHOWS_AND_CHANGES,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 4, .last = -1, .limit = 2, .keyword = "STREAMS",
               .look = find_keys}},
     .group = BZS_GROUP_STREAM,
     .since = "5.0.0",
     .summary = "Gives a consumer what is new to its group, or waits for that; or what it has pending.",
     .complexity = "O(M log N) for M of N entries of each stream",
     .arguments = "group-block=GROUP{group consumer} ?count:integer=COUNT ?milliseconds:integer=BLOCK "
                  "?noack=NOACK streams=STREAMS{*key:key *id}"},
    {.name = NULL},
};
