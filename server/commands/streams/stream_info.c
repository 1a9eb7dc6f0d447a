/**
 * @file
 * @brief XINFO and XPENDING, which report the progress of groups and consumers.
 *
 * If a reply needs several reads of the stream, they all use the same read view, so that the reply is
 * consistent.
 */
#include "commands/streams/stream.h"

/** A report on a stream. */
struct report {
    struct bzs_call *call;
    struct bzs_reply *reply;
    blitzdb_value *value; /**< the read view, or NULL if the report reads the key itself */
    blitzdb *db;
    struct bzs_slice key; /**< the key for reads through `db`, which is empty for a read view */
    blitzdb_stream_info info;
    blitzdb_stream_reader reader; /**< the current group, and perhaps a consumer */
    blitzdb_stream_span span;     /**< the range of the entries and of the pending entries */
    int64_t now_ms;               /**< 0 until since() reads the clock */
    uint64_t start;               /**< the offset of the reply in the output stream */
    blitzdb_status status;        /**< the first failure */
};

/** One list in a report. */
struct list {
    struct bzs_listing listing;
    struct report *report;
    uint64_t count;
};

/** Begins a report that needs a single read. The caller must call end(). */
static void begin(struct report *report, struct bzs_call *call, struct bzs_slice key) {
    *report = (struct report){.call = call,
                              .reply = call->reply,
                              .db = call->db,
                              .key = key,
                              .span = BLITZDB_STREAM_SPAN_INIT,
                              .start = bzs_reply_stream_end(call->reply)};
}

/** Works like begin() for several reads. Returns false on failure. An absent key gives an empty view. */
static bool begin_in_view(struct report *report, struct bzs_call *call, struct bzs_slice key) {
    begin(report, call, (struct bzs_slice){NULL, 0});
    report->status = blitzdb_value_freeze(call->db, key.data, key.size, BLITZDB_TYPE_STREAM, &report->value);
    report->db = blitzdb_value_handle(report->value);
    return report->status == BLITZDB_OK;
}

/** Counts the read of a key, and frees the read view. After a failure it discards the partial reply. */
static blitzdb_status end(const struct report *report, struct bzs_slice key) {
    /* NOT_FOUND may also mean that the stream lacks the group. */
    bzs_data_looked_up(report->call, key,
                       report->status != BLITZDB_NOT_FOUND ||
                           bzs_data_type(report->call, key) != BLITZDB_TYPE_NONE);
    blitzdb_value_destroy(report->value);
    if (report->status != BLITZDB_OK)
        bzs_reply_truncate(report->reply, report->start);
    return report->status;
}

static void note(struct report *report, blitzdb_status status) {
    if (report->status == BLITZDB_OK)
        report->status = status;
}

/* ---- Lists and fields ---- */

static void begin_list(struct list *list, struct report *report, unsigned shape) {
    list->report = report;
    list->count = 0;
    bzs_listing_begin(&list->listing, report->call, shape, shape == BZS_AS_ONE ? NULL : &list->count);
}

static void end_list(struct list *list, blitzdb_status status) {
    note(list->report, status);
    bzs_listing_end(&list->listing, BLITZDB_OK);
}

static struct report *next_item(struct list *list) {
    bzs_stream_next_item(&list->listing);
    return list->report;
}

static void list_entries(struct report *report, unsigned shape) {
    struct list list;
    begin_list(&list, report, shape);
    end_list(&list, blitzdb_stream_range(report->db, NULL, 0, &report->span, bzs_stream_show_entry,
                                         &list.listing, &list.count));
}

static void list_groups(struct report *report, blitzdb_stream_group_fn show) {
    struct list list;
    begin_list(&list, report, 0);
    end_list(&list, blitzdb_stream_list_groups(report->db, report->key.data, report->key.size, NULL, 0, show,
                                               &list, &list.count));
}

static void list_consumers(struct report *report, blitzdb_stream_consumer_fn show) {
    blitzdb_stream_reader group = report->reader;
    struct list list;
    begin_list(&list, report, 0);
    end_list(&list, blitzdb_stream_list_consumers(report->db, report->key.data, report->key.size, &group,
                                                  show, &list, &list.count));
}

static void list_pending(struct report *report, unsigned shape, blitzdb_stream_pending_fn show) {
    struct list list;
    begin_list(&list, report, shape);
    end_list(&list, blitzdb_stream_list_pending(report->db, report->key.data, report->key.size,
                                                &report->reader, &report->span, show, &list, &list.count));
}

static void put_number(const struct report *report, const char *name, int64_t number) {
    bzs_reply_text(report->reply, name);
    bzs_reply_integer(report->reply, number);
}

static void put_if_known(const struct report *report, const char *name, int64_t number) {
    bzs_reply_text(report->reply, name);
    if (number == -1)
        bzs_reply_null(report->reply);
    else
        bzs_reply_integer(report->reply, number);
}

static void put_id(const struct report *report, const char *name, blitzdb_stream_id id) {
    bzs_reply_text(report->reply, name);
    bzs_reply_stream_id(report->reply, id);
}

/** Begins the map of a group or consumer, and writes its `name` field. */
static struct report *next_named(struct list *list, size_t fields, const void *name, size_t name_size) {
    struct report *report = next_item(list);
    bzs_reply_map(report->reply, fields);
    bzs_reply_text(report->reply, "name");
    bzs_reply_bulk(report->reply, name, name_size);
    return report;
}

/**
 * Returns the milliseconds since a time. The clock is read only now, after the library has filtered by idle
 * time, so that XPENDING never reports an idle time below its IDLE option.
 */
static int64_t since(struct report *report, int64_t time_ms) {
    if (report->now_ms == 0)
        report->now_ms = bzs_data_now_ms(report->call);
    return time_ms < 0 ? -1 : time_ms < report->now_ms ? report->now_ms - time_ms : 0;
}

static int put_pending(struct bzs_reply *reply, const blitzdb_stream_pending *pending, bool names_consumer,
                       int64_t time_ms) {
    bzs_reply_array(reply, names_consumer ? 4 : 3);
    bzs_reply_stream_id(reply, pending->id);
    if (names_consumer)
        bzs_reply_bulk(reply, pending->consumer != NULL ? pending->consumer : "", pending->consumer_size);
    bzs_reply_integer(reply, time_ms);
    bzs_reply_integer(reply, (int64_t)pending->deliveries);
    return reply->failed;
}

/* ---- XINFO ---- */

static void end_info(const struct report *report) {
    if (end(report, report->call->argv[2]) == BLITZDB_NOT_FOUND)
        bzs_refuse(report->call, "ERR no such key");
    else
        bzs_data_succeeded(report->call, report->status);
}

static int show_consumer(void *list, const blitzdb_stream_consumer *consumer) {
    struct report *report = next_named(list, 4, consumer->name, consumer->name_size);
    put_number(report, "pending", (int64_t)consumer->pending);
    put_number(report, "idle", since(report, consumer->seen_ms));
    put_number(report, "inactive", since(report, consumer->active_ms));
    return report->reply->failed;
}

static void run_consumers(struct bzs_call *call) {
    struct report report;
    begin(&report, call, call->argv[2]);
    report.reader = (blitzdb_stream_reader){.group = call->argv[3].data, .group_size = call->argv[3].size};
    list_consumers(&report, show_consumer);
    bzs_stream_found_which(call, end(&report, call->argv[2]), "ERR no such key");
}

static void put_progress(const struct report *report, const blitzdb_stream_group *group) {
    put_id(report, "last-delivered-id", group->last_id);
    put_if_known(report, "entries-read", group->entries_read);
    put_if_known(report, "lag", group->lag);
}

static int show_group(void *list, const blitzdb_stream_group *group) {
    const struct report *report = next_named(list, 6, group->name, group->name_size);
    put_number(report, "consumers", (int64_t)group->consumers);
    put_number(report, "pending", (int64_t)group->pending);
    put_progress(report, group);
    return report->reply->failed;
}

static void run_groups(struct bzs_call *call) {
    struct report report;
    begin(&report, call, call->argv[2]);
    list_groups(&report, show_group);
    end_info(&report);
}

static int show_delivery(void *list, const blitzdb_stream_pending *pending) {
    const struct report *report = next_item(list);
    return put_pending(report->reply, pending, report->reader.consumer == NULL, pending->delivered_ms);
}

static void put_deliveries(struct report *report, uint64_t count) {
    put_number(report, "pel-count", (int64_t)count);
    bzs_reply_text(report->reply, "pending");
    list_pending(report, 0, show_delivery);
}

static int show_full_consumer(void *list, const blitzdb_stream_consumer *consumer) {
    struct report *report = next_named(list, 5, consumer->name, consumer->name_size);
    report->reader.consumer = consumer->name;
    report->reader.consumer_size = consumer->name_size;
    put_number(report, "seen-time", consumer->seen_ms);
    put_number(report, "active-time", consumer->active_ms);
    put_deliveries(report, consumer->pending);
    return report->reply->failed;
}

static int show_full_group(void *list, const blitzdb_stream_group *group) {
    struct report *report = next_named(list, 7, group->name, group->name_size);
    report->reader = (blitzdb_stream_reader){.group = group->name, .group_size = group->name_size};
    put_progress(report, group);
    put_deliveries(report, group->pending);
    bzs_reply_text(report->reply, "consumers");
    list_consumers(report, show_full_consumer);
    return report->reply->failed;
}

/**
 * Writes the first fields of XINFO STREAM. Clients expect `radix-tree-keys` and `radix-tree-nodes`, but there
 * is no radix tree. These fields therefore describe a tree with one key for every 100 entries.
 */
static void begin_stream(const struct report *report, size_t fields) {
    const blitzdb_stream_info *info = &report->info;
    int64_t hundreds = (int64_t)(info->length + 99) / 100;
    bzs_reply_map(report->reply, fields);
    put_number(report, "length", (int64_t)info->length);
    put_number(report, "radix-tree-keys", hundreds);
    put_number(report, "radix-tree-nodes", hundreds + 1);
    put_id(report, "last-generated-id", info->last_id);
    put_id(report, "max-deleted-entry-id", info->max_removed_id);
    put_number(report, "entries-added", (int64_t)info->added);
    put_id(report, "recorded-first-entry-id", info->first_id);
}

static void show_stream(struct report *report) {
    begin_stream(report, 10);
    put_number(report, "groups", (int64_t)report->info.groups);
    report->span.limit = 1;
    bzs_reply_text(report->reply, "first-entry");
    list_entries(report, BZS_AS_ONE);
    report->span.flags = BLITZDB_STREAM_REVERSE;
    bzs_reply_text(report->reply, "last-entry");
    list_entries(report, BZS_AS_ONE);
}

static void show_full_stream(struct report *report) {
    struct bzs_call *call = report->call;
    bool has_count = call->argc == 6 && bzs_arg_is(call->argv[4], "count");
    int64_t count = -1;
    if (!bzs_arg_is(call->argv[3], "full") || (call->argc > 4 && !has_count)) {
        bzs_reply_subcommand_error(call);
    } else if (!has_count || bzs_arg_integer(call, 5, &count)) {
        report->span.limit = count < 0 ? 10 : (uint64_t)count;
        begin_stream(report, 9);
        bzs_reply_text(report->reply, "entries");
        list_entries(report, 0);
        bzs_reply_text(report->reply, "groups");
        list_groups(report, show_full_group);
    }
}

static void run_stream(struct bzs_call *call) {
    struct report report;
    if (begin_in_view(&report, call, call->argv[2]))
        note(&report, blitzdb_stream_describe(report.db, NULL, 0, &report.info));
    if (report.status == BLITZDB_OK)
        (call->argc == 3 ? show_stream : show_full_stream)(&report);
    end_info(&report);
}

static bool is_long_info(const struct bzs_call *call) {
    return call->argc == 6 && !bzs_stream_asks_for_few(call, 5);
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {
        "CONSUMERS <key> <group>",
        "    Show the pending count and the idle time of each consumer.",
        "GROUPS <key>",
        "    How far each group has read.",
        "STREAM <key> [FULL [COUNT <count>]]",
        "    Show the length, ids, and first and last entry. FULL adds entries, groups and consumers.",
        NULL};
    bzs_reply_help(call, lines);
}

/* ---- XPENDING ---- */

/** The parts of XPENDING's summary, which are collected before the reply can begin. */
struct summary {
    blitzdb_stream_id first, last;
    bool has_first;
    struct bzs_reply busy; /**< the consumers that have pending entries */
    size_t busy_count;
};

/** Receives the first pending entry, and then the last one if there are several. */
static int take_end(void *user, const blitzdb_stream_pending *pending) {
    struct summary *summary = user;
    summary->last = pending->id;
    if (summary->has_first)
        return 1;
    summary->first = pending->id;
    summary->has_first = true;
    return 0;
}

static int take_busy(void *user, const blitzdb_stream_consumer *consumer) {
    struct summary *summary = user;
    if (consumer->pending == 0)
        return 0;
    summary->busy_count++;
    bzs_reply_array(&summary->busy, 2);
    bzs_reply_bulk(&summary->busy, consumer->name, consumer->name_size);
    bzs_reply_bulk_integer(&summary->busy, (int64_t)consumer->pending);
    return summary->busy.failed;
}

static void show_summary(struct report *report) {
    const blitzdb_stream_reader *group = &report->reader;
    struct bzs_reply *reply = report->reply;
    struct summary summary = {.busy.protocol = reply->protocol};
    uint64_t pending = 0;
    report->span.flags = BLITZDB_STREAM_IDS_ONLY | BLITZDB_STREAM_BOTH_ENDS;
    note(report, blitzdb_stream_list_pending(report->db, NULL, 0, group, &report->span, take_end, &summary,
                                             &pending));
    bzs_reply_array(reply, 4);
    bzs_reply_integer(reply, (int64_t)pending);
    if (pending == 0) {
        bzs_reply_null(reply);
        bzs_reply_null(reply);
        bzs_reply_null_array(reply);
        return;
    }
    bzs_reply_stream_id(reply, summary.first);
    bzs_reply_stream_id(reply, summary.last);
    note(report, blitzdb_stream_list_consumers(report->db, NULL, 0, group, take_busy, &summary, NULL));
    bzs_reply_array(reply, summary.busy_count);
    bzs_reply_take(reply, &summary.busy);
}

static int show_idle(void *list, const blitzdb_stream_pending *pending) {
    struct report *report = next_item(list);
    return put_pending(report->reply, pending, true, since(report, pending->delivered_ms));
}

/** Returns the index of the arguments `start end count [consumer]`. */
static size_t filter_index(const struct bzs_call *call) {
    return bzs_arg_is(call->argv[3], "idle") ? 5 : 3;
}

static bool read_filter(struct bzs_call *call, blitzdb_stream_span *span, blitzdb_stream_reader *reader) {
    size_t at = filter_index(call);
    if (call->argc < 6 || call->argc > 9)
        return bzs_refuse(call, "ERR syntax error");
    if (at > 3 && !bzs_arg_integer(call, 4, &span->min_idle_ms))
        return false;
    if (call->argc < at + 3)
        return bzs_refuse(call, "ERR syntax error");
    if (call->argc > at + 3) {
        reader->consumer = call->argv[at + 3].data;
        reader->consumer_size = call->argv[at + 3].size;
    }
    return bzs_stream_count(call, at + 2, &span->limit) && bzs_arg_stream_span(call, at, at + 1, span);
}

static void run_xpending(struct bzs_call *call) {
    blitzdb_stream_reader reader = {.group = call->argv[2].data, .group_size = call->argv[2].size};
    blitzdb_stream_span span = BLITZDB_STREAM_SPAN_INIT;
    struct report report;
    if (call->argc > 3 && !read_filter(call, &span, &reader))
        return;
    if (call->argc > 3) {
        begin(&report, call, call->argv[1]);
        report.reader = reader;
        report.span = span;
        list_pending(&report, 0, span.limit > 0 ? show_idle : NULL);
    } else if (begin_in_view(&report, call, call->argv[1])) {
        report.reader = reader;
        show_summary(&report);
    }
    bzs_stream_found(call, end(&report, call->argv[1]), call->argv[1], call->argv[2]);
}

static bool is_long_pending(const struct bzs_call *call) {
    return call->argc > 3 && !bzs_stream_asks_for_few(call, filter_index(call) + 2) &&
           bzs_stream_has_many_pending(call);
}

static const struct bzs_command xinfo_commands[] = {
    {.name = "xinfo|consumers",
     .handler = run_consumers,
     .arity = 4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 2}},
     .since = "5.0.0",
     .summary = "Returns the pending count and the idle time of each consumer.",
     .complexity = "O(C log N) for C consumers and N entries",
     .arguments = "key:key group",
     .history = "7.2.0 The field inactive",
     .tips = "nondeterministic_output"},
    {.name = "xinfo|groups",
     .handler = run_groups,
     .arity = 3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 2}},
     .since = "5.0.0",
     .summary = "Returns how far each group has read.",
     .complexity = "O(G log N) for G groups and N entries",
     .arguments = "key:key",
     .history = "7.0.0 The fields entries-read and lag"},
    {.name = "xinfo|help",
     .handler = run_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "5.0.0",
     .summary = "Explains the subcommands."},
    {.name = "xinfo|stream",
     .handler = run_stream,
     .is_long = is_long_info,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 2}},
     .since = "5.0.0",
     .summary = "Returns a summary of a stream, or its full state.",
     .complexity = "O(log N + M) for M of N entries",
     .arguments = "key:key ?full-block{full=FULL ?count:integer=COUNT}",
     .history = "6.0.0 FULL|7.0.0 Counters of what was added and read|7.2.0 The field active-time"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_stream_info[] = {
    {.name = "xinfo",
     .arity = -2,
     .subcommands = xinfo_commands,
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Describes a stream, its groups and their consumers."},
    {.name = "xpending",
     .handler = run_xpending,
     .is_long = is_long_pending,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Summarizes or lists the entries that a group has not acknowledged.",
     .complexity = "O(M log N) for M of N entries",
     .arguments =
         "key:key group ?filters{?min-idle-time:integer=IDLE@6.2.0 start end count:integer ?consumer}",
     .history = "6.2.0 IDLE, and exclusive bounds",
     .tips = "nondeterministic_output"},
    {.name = NULL},
};
