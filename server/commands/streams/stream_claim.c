/**
 * @file
 * @brief XCLAIM and XAUTOCLAIM, with which a consumer takes over the pending entries of others.
 */
#include "commands/long.h"
#include "commands/streams/stream.h"

/** The parsed arguments and the reply of XCLAIM or XAUTOCLAIM. */
struct claim {
    blitzdb_stream_delivery delivery;
    const blitzdb_stream_id *ids; /**< NULL for XAUTOCLAIM, which finds the entries itself */
    size_t count;
    blitzdb_stream_outcome outcome;
    struct bzs_listing listing;
};

/**
 * Writes the headers that precede the next entry. XAUTOCLAIM replies with its cursor, the entries, and the
 * ids of removed entries.
 */
static void announce(const struct claim *claim) {
    struct bzs_reply *reply = claim->listing.call->reply;
    if (claim->ids == NULL && claim->listing.shown == 0) {
        bzs_reply_array(reply, 3);
        bzs_reply_stream_id(reply, claim->outcome.id);
    }
    if (claim->listing.shown == 0)
        bzs_reply_array(reply, claim->outcome.delivered);
    if (claim->ids == NULL && claim->listing.shown == claim->outcome.delivered)
        bzs_reply_array(reply, claim->outcome.settled);
}

static int show(void *user, blitzdb_stream_entry *entry) {
    struct claim *claim = user;
    if (entry->field_count == 0 && claim->ids != NULL)
        return 1;
    announce(claim);
    if (entry->field_count > 0 && (claim->delivery.flags & BLITZDB_STREAM_IDS_ONLY) == 0)
        return bzs_stream_show_entry(&claim->listing, entry);
    bzs_reply_stream_id(bzs_stream_next_item(&claim->listing), entry->id);
    return 0;
}

static void take_over(struct bzs_call *call, struct claim *claim) {
    struct bzs_slice key = call->argv[1];
    blitzdb_stream_reader reader = bzs_stream_reader(&call->argv[2]);
    bzs_listing_begin(&claim->listing, call, 0, NULL);
    blitzdb_status status = blitzdb_stream_claim(call->db, key.data, key.size, &reader, claim->count,
                                                 claim->ids, &claim->delivery, show, claim, &claim->outcome);
    if (status != BLITZDB_OK)
        bzs_reply_truncate(call->reply, claim->listing.start);
    if (!bzs_stream_found(call, status, key, call->argv[2]))
        return;
    announce(claim);
    bzs_stream_delivered(call, key, &claim->outcome);
}

static bool read_number(struct bzs_call *call, size_t index, const char *what, int64_t *number_out) {
    char name[BZS_NAME_SHOWN_SIZE];
    if (bzs_parse_integer(call->argv[index], number_out))
        return true;
    bzs_command_upper_name(call->command, name);
    bzs_reply_error(call->reply, "ERR Invalid %s argument for %s", what, name);
    return false;
}

/** Reads an option of XCLAIM that has a value. */
static bool read_setting(struct bzs_call *call, size_t at, blitzdb_stream_delivery *delivery) {
    int64_t number = 0;
    bool is_valid = false;
    if (bzs_stream_option_is(call, at, "idle")) {
        is_valid = read_number(call, at + 1, "IDLE option", &number);
        delivery->delivered_ms = number < 0 ? -1 : bzs_call_now_ms(call) - number;
    } else if (bzs_stream_option_is(call, at, "time")) {
        is_valid = read_number(call, at + 1, "TIME option", &delivery->delivered_ms);
    } else if (bzs_stream_option_is(call, at, "retrycount")) {
        is_valid = read_number(call, at + 1, "RETRYCOUNT option", &number);
        delivery->flags |= number >= 0 ? BLITZDB_STREAM_GIVEN_DELIVERIES : 0;
        delivery->deliveries = number >= 0 ? (uint64_t)number : 0;
    } else if (bzs_stream_option_is(call, at, "lastid")) {
        is_valid = bzs_arg_stream_id(call, at + 1, &delivery->last_id);
    } else {
        bzs_reply_error(call->reply, "ERR Unrecognized XCLAIM option '%.*s'", bzs_shown_size(call->argv[at]),
                        call->argv[at].data);
    }
    return is_valid;
}

static bool read_options(struct bzs_call *call, size_t at, blitzdb_stream_delivery *delivery) {
    delivery->flags = BLITZDB_STREAM_GIVEN_TIME;
    delivery->delivered_ms = -1;
    for (; at < call->argc; at++)
        if (bzs_arg_is(call->argv[at], "force"))
            delivery->flags |= BLITZDB_STREAM_FORCE;
        else if (bzs_arg_is(call->argv[at], "justid"))
            delivery->flags |= BLITZDB_STREAM_UNCOUNTED | BLITZDB_STREAM_IDS_ONLY;
        else if (!read_setting(call, at++, delivery))
            return false;
    return true;
}

static void run_xclaim(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1], group = call->argv[2];
    struct claim claim = {.delivery = BLITZDB_STREAM_DELIVERY_INIT};
    struct bzs_stream_ids ids;
    blitzdb_status status = bzs_stream_find(call, key, group);
    bzs_elements_read(call, key, status == BLITZDB_OK);
    if (!bzs_stream_found(call, status, key, group) ||
        !read_number(call, 4, "min-idle-time", &claim.delivery.min_idle_ms) ||
        !bzs_stream_ids_init(&ids, call, 5, call->argc - 5))
        return;
    claim.ids = ids.list;
    claim.count = ids.count;
    if (read_options(call, 5 + ids.count, &claim.delivery))
        take_over(call, &claim);
    bzs_stream_ids_deinit(&ids);
}

static bool read_search(struct bzs_call *call, blitzdb_stream_delivery *delivery) {
    static const int64_t count_max = INT64_MAX / 16; /* the limit of Redis */
    int64_t count = 100;
    if (!read_number(call, 4, "min-idle-time", &delivery->min_idle_ms) ||
        !bzs_arg_stream_bound(call, 5, false, &delivery->start))
        return false;
    for (size_t at = 6; at < call->argc; at++)
        if (bzs_arg_is(call->argv[at], "justid"))
            delivery->flags = BLITZDB_STREAM_UNCOUNTED | BLITZDB_STREAM_IDS_ONLY;
        else if (!bzs_stream_option_is(call, at, "count"))
            return bzs_refuse(call, "ERR syntax error");
        else if (!bzs_parse_integer(call->argv[++at], &count) || count < 1 || count > count_max)
            return bzs_refuse(call, "ERR COUNT must be > 0");
    delivery->limit = (uint64_t)count;
    return true;
}

static void run_xautoclaim(struct bzs_call *call) {
    struct claim claim = {.delivery = BLITZDB_STREAM_DELIVERY_INIT};
    if (read_search(call, &claim.delivery))
        take_over(call, &claim);
    bzs_elements_read(call, call->argv[1], claim.listing.shown > 0);
}

static bool is_long_search(const struct bzs_call *call) {
    return call->argc > 7 && !bzs_stream_asks_for_few(call, 7) && !bzs_stream_asks_for_few(call, 8) &&
           bzs_stream_has_many_pending(call);
}

const struct bzs_command bzs_commands_stream_claim[] = {
    {.name = "xclaim",
     .handler = run_xclaim,
     .is_long = bzs_long_arguments,
     .arity = -6,
     .flags = BZS_WRITE | BZS_FAST,
     .traits = BZS_READS_AND_WRITES_KEYS | BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Assigns the named pending entries to a consumer if they have been idle long enough.",
     .complexity = "O(M log N) for M of N entries",
     .arguments =
         "key:key group consumer min-idle-time *id ?ms:integer=IDLE ?unix-time-milliseconds:unix-time=TIME "
         "?count:integer=RETRYCOUNT ?force=FORCE ?justid=JUSTID ?lastid:string=LASTID",
     .tips = "nondeterministic_output"},
    {.name = "xautoclaim",
     .handler = run_xautoclaim,
     .is_long = is_long_search,
     .arity = -6,
     .flags = BZS_WRITE | BZS_FAST,
     .traits = BZS_READS_AND_WRITES_KEYS | BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "6.2.0",
     .summary = "Finds pending entries that have been idle long enough, and assigns them to a consumer.",
     .complexity = "O(M log N) for M of N entries",
     .arguments = "key:key group consumer min-idle-time start ?count:integer=COUNT ?justid=JUSTID",
     .history = "7.0.0 The ids of removed entries",
     .tips = "nondeterministic_output"},
    {.name = NULL},
};
