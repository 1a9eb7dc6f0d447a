/**
 * @file
 * @brief HEXPIRE, HTTL, HGETEX, HSETEX and the other commands on the expiry of hash fields.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "commands/collections/hash_fields.h"

static unsigned expire_flags(const struct bzs_fields *fields) {
    return fields->condition | ((fields->time & BZS_TIME_RELATIVE) != 0 ? BLITZDB_EXPIRE_FROM_NOW : 0);
}

static void note_expiry(const struct bzs_call *call, const struct bzs_fields *fields,
                        const blitzdb_outcome *outcome) {
    if (outcome->removed > 0)
        bzs_elements_changed(call, BLITZDB_TYPE_HASH, "hdel", call->argv[1], outcome->length);
    else if (outcome->updated > 0)
        bzs_call_changed(call, BZS_EVENTS_HASH, fields->time != 0 ? "hexpire" : "hpersist", call->argv[1]);
}

/** Sets the expiry of the fields, replies with the result for each field, and frees `fields->elements`. */
static void change_expiry(struct bzs_call *call, struct bzs_fields *fields) {
    struct bzs_slice key = call->argv[1];
    int32_t few[BZS_ELEMENTS_INLINE];
    int32_t *results = fields->count <= BZS_ELEMENTS_INLINE ? few : calloc(fields->count, sizeof(*results));
    blitzdb_outcome outcome;

    if (results == NULL) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    } else if (bzs_data_succeeded(call, blitzdb_hash_expire_at(call->db, key.data, key.size, fields->count,
                                                               fields->elements.list, fields->time_ms,
                                                               expire_flags(fields), results, &outcome))) {
        bzs_reply_array(call->reply, fields->count);
        for (size_t i = 0; i < fields->count; i++)
            bzs_reply_integer(call->reply, results[i]);
        note_expiry(call, fields, &outcome);
    }
    if (results != few)
        free(results);
    bzs_elements_deinit(&fields->elements);
}

static void expire(struct bzs_call *call, unsigned time) {
    struct bzs_fields fields;

    if (bzs_fields_parse_expire(&fields, call, time))
        change_expiry(call, &fields);
}

static void run_hexpire(struct bzs_call *call) {
    expire(call, BZS_TIME_RELATIVE | BZS_TIME_SECONDS);
}

static void run_hpexpire(struct bzs_call *call) {
    expire(call, BZS_TIME_RELATIVE);
}

static void run_hexpireat(struct bzs_call *call) {
    expire(call, BZS_TIME_SECONDS);
}

static void run_hpexpireat(struct bzs_call *call) {
    expire(call, 0);
}

static void run_hpersist(struct bzs_call *call) {
    struct bzs_fields fields;

    if (bzs_fields_parse(&fields, call))
        change_expiry(call, &fields);
}

/** The format of the times in a reply. */
struct time_format {
    const struct bzs_call *call;
    int64_t unit_ms;
    bool is_relative;
};

static int reply_time(void *user, const blitzdb_element *field) {
    const struct time_format *time_format = user;

    if (field == NULL || field->expire_at_ms == 0) {
        bzs_reply_integer(time_format->call->reply,
                          field == NULL ? BLITZDB_FIELD_ABSENT : BLITZDB_FIELD_NO_EXPIRY);
        return 0;
    }

    int64_t time_ms =
        field->expire_at_ms - (time_format->is_relative ? bzs_data_now_ms(time_format->call) : 0);

    /* The time is rounded up, and is at least 1. A field can outlive its expiry in a transaction, because
     * nothing expires there. */
    bzs_reply_integer(time_format->call->reply, time_ms > 0 ? (time_ms - 1) / time_format->unit_ms + 1 : 1);
    return 0;
}

static void reply_times(struct bzs_call *call, unsigned time) {
    struct time_format time_format = {call, (time & BZS_TIME_SECONDS) != 0 ? 1000 : 1,
                                      (time & BZS_TIME_RELATIVE) != 0};
    struct bzs_slice key = call->argv[1];
    struct bzs_fields fields;
    struct bzs_listing listing;

    bzs_elements_read(call, key, false);
    if (!bzs_fields_parse(&fields, call))
        return;
    bzs_listing_begin(&listing, call, 0, NULL);
    bzs_reply_array(call->reply, fields.count);
    bzs_listing_end(&listing,
                    blitzdb_collection_find(call->db, key.data, key.size, BLITZDB_TYPE_HASH, fields.count,
                                            fields.elements.list, reply_time, &time_format));
    bzs_elements_deinit(&fields.elements);
}

static void run_httl(struct bzs_call *call) {
    reply_times(call, BZS_TIME_RELATIVE | BZS_TIME_SECONDS);
}

static void run_hpttl(struct bzs_call *call) {
    reply_times(call, BZS_TIME_RELATIVE);
}

static void run_hexpiretime(struct bzs_call *call) {
    reply_times(call, BZS_TIME_SECONDS);
}

static void run_hpexpiretime(struct bzs_call *call) {
    reply_times(call, 0);
}

static blitzdb_status get_and_expire(struct bzs_listing *listing, const struct bzs_fields *fields,
                                     blitzdb_outcome *outcome_out) {
    const struct bzs_call *call = listing->call;
    struct bzs_slice key = call->argv[1];

    if (!fields->has_expiry)
        return blitzdb_collection_find(call->db, key.data, key.size, BLITZDB_TYPE_HASH, fields->count,
                                       fields->elements.list, bzs_listing_add, listing);
    return blitzdb_hash_get_and_expire(call->db, key.data, key.size, fields->count, fields->elements.list,
                                       fields->time_ms, expire_flags(fields), bzs_listing_add, listing,
                                       outcome_out);
}

static blitzdb_status get_and_del(struct bzs_listing *listing, const struct bzs_fields *fields,
                                  blitzdb_outcome *outcome_out) {
    const struct bzs_call *call = listing->call;
    struct bzs_slice key = call->argv[1];

    return blitzdb_hash_get_and_del(call->db, key.data, key.size, fields->count, fields->elements.list,
                                    bzs_listing_add, listing, outcome_out);
}

/**
 * Replies with the values that `get` lists, sends the keyspace events for the change that `get` made, and
 * frees `fields->elements`.
 */
static void reply_values(struct bzs_call *call, struct bzs_fields *fields,
                         blitzdb_status (*get)(struct bzs_listing *, const struct bzs_fields *,
                                               blitzdb_outcome *)) {
    struct bzs_listing listing;
    uint64_t count = fields->count;
    blitzdb_outcome outcome = {0};

    bzs_listing_begin(&listing, call, BZS_WITHOUT_NAMES | BZS_WITH_VALUES, &count);
    if (bzs_listing_end(&listing, get(&listing, fields, &outcome)))
        note_expiry(call, fields, &outcome);
    bzs_elements_deinit(&fields->elements);
}

static void run_hgetex(struct bzs_call *call) {
    struct bzs_fields fields;

    if (bzs_fields_parse_options(&fields, call, false))
        reply_values(call, &fields, get_and_expire);
}

static void run_hgetdel(struct bzs_call *call) {
    struct bzs_fields fields;

    if (bzs_fields_parse(&fields, call))
        reply_values(call, &fields, get_and_del);
}

static void set_and_expire(struct bzs_call *call, const struct bzs_fields *fields) {
    struct bzs_slice key = call->argv[1];
    unsigned flags = fields->presence | (fields->has_expiry && fields->time == 0 ? BLITZDB_KEEP_EXPIRY : 0);
    blitzdb_outcome outcome;
    blitzdb_status status =
        blitzdb_hash_set_and_expire(call->db, key.data, key.size, fields->count, fields->elements.list, flags,
                                    fields->time_ms, expire_flags(fields), &outcome);

    if (status == BLITZDB_OK) {
        bzs_call_changed(call, BZS_EVENTS_HASH, "hset", key);
        if (outcome.added + outcome.updated == 0) /* The expiry was in the past. */
            bzs_elements_changed(call, BLITZDB_TYPE_HASH, "hdel", key, outcome.length);
        else if (fields->time != 0)
            bzs_call_changed(call, BZS_EVENTS_HASH, "hexpire", key);
    }
    if (status == BLITZDB_CONDITION_FAILED || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
}

static void run_hsetex(struct bzs_call *call) {
    struct bzs_fields fields;

    if (!bzs_fields_parse_options(&fields, call, true))
        return;
    bzs_elements_give_values(&fields.elements, &call->argv[fields.first + 1]);
    set_and_expire(call, &fields);
    bzs_elements_deinit(&fields.elements);
}

const struct bzs_command bzs_commands_hash_expiry[] = {
    {.name = "hexpire",
     .handler = run_hexpire,
     .arity = -6,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "7.4.0",
     .summary = "Makes fields expire after a number of seconds.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key seconds:integer ?condition(nx=NX xx=XX gt=GT lt=LT) "
                  "fields=FIELDS{numfields:integer *field}"},
    {.name = "hpexpire",
     .handler = run_hpexpire,
     .arity = -6,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "7.4.0",
     .summary = "Makes fields expire after a number of milliseconds.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key milliseconds:integer ?condition(nx=NX xx=XX gt=GT lt=LT) "
                  "fields=FIELDS{numfields:integer *field}"},
    {.name = "hexpireat",
     .handler = run_hexpireat,
     .arity = -6,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "7.4.0",
     .summary = "Makes fields expire at a Unix time in seconds.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key unix-time-seconds:unix-time ?condition(nx=NX xx=XX gt=GT lt=LT) "
                  "fields=FIELDS{numfields:integer *field}"},
    {.name = "hpexpireat",
     .handler = run_hpexpireat,
     .arity = -6,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "7.4.0",
     .summary = "Makes fields expire at a Unix time in milliseconds.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key unix-time-milliseconds:unix-time ?condition(nx=NX xx=XX gt=GT lt=LT) "
                  "fields=FIELDS{numfields:integer *field}"},
    {.name = "hpersist",
     .handler = run_hpersist,
     .arity = -5,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "7.4.0",
     .summary = "Removes the expiry from fields.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key fields=FIELDS{numfields:integer *field}"},
    {.name = "httl",
     .handler = run_httl,
     .arity = -5,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "7.4.0",
     .summary = "Returns the number of seconds until fields expire.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key fields=FIELDS{numfields:integer *field}",
     .tips = "nondeterministic_output"},
    {.name = "hpttl",
     .handler = run_hpttl,
     .arity = -5,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "7.4.0",
     .summary = "Returns the number of milliseconds until fields expire.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key fields=FIELDS{numfields:integer *field}",
     .tips = "nondeterministic_output"},
    {.name = "hexpiretime",
     .handler = run_hexpiretime,
     .arity = -5,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "7.4.0",
     .summary = "Returns when fields expire, as a Unix time in seconds.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key fields=FIELDS{numfields:integer *field}"},
    {.name = "hpexpiretime",
     .handler = run_hpexpiretime,
     .arity = -5,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "7.4.0",
     .summary = "Returns when fields expire, as a Unix time in milliseconds.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key fields=FIELDS{numfields:integer *field}"},
    {.name = "hgetex",
     .handler = run_hgetex,
     .arity = -5,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "8.0.0",
     .summary = "Gets the values of fields and changes their expiry.",
     .complexity = "O(M log N) for M of N fields",
     .arguments =
         "key:key ?expiration(seconds:integer=EX milliseconds:integer=PX unix-time-seconds:unix-time=EXAT "
         "unix-time-milliseconds:unix-time=PXAT persist=PERSIST) fields=FIELDS{numfields:integer *field}"},
    {.name = "hgetdel",
     .handler = run_hgetdel,
     .arity = -5,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "8.0.0",
     .summary = "Gets the values of fields and removes the fields from the hash.",
     .complexity = "O(M log N) for M of N fields",
     .arguments = "key:key fields=FIELDS{numfields:integer *field}"},
    {.name = "hsetex",
     .handler = run_hsetex,
     .arity = -6,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_HASH,
     .since = "8.0.0",
     .summary = "Sets fields together with their expiry, all of them or none.",
     .complexity = "O(M log N) for M of N fields",
     .arguments =
         "key:key ?condition(fnx=FNX fxx=FXX) ?expiration(seconds:integer=EX milliseconds:integer=PX "
         "unix-time-seconds:unix-time=EXAT unix-time-milliseconds:unix-time=PXAT keepttl=KEEPTTL) "
         "fields=FIELDS{numfields:integer *data{field value}}"},
    {.name = NULL},
};
