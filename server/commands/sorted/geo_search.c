/**
 * @file
 * @brief GEOSEARCH, GEORADIUS and their variants, which find the members in an area from one read view.
 */
#include "catalog/key_search.h"
#include "commands/collections/elements.h"
#include "commands/long.h"
#include "commands/sorted/geo_query.h"
#include "session/dispatch/offload.h"

enum {
    SMALL_COUNT_MAX = 256, /* A search with a larger COUNT is unlikely to end within its work limit. */
    /* The work limit of a trial search, which only finds out whether the call is long. */
    TRIAL_WORK_MAX = 512,
};

struct search {
    struct bzs_call *call;
    enum bzs_geo_form form;
    struct bzs_geo_query query;
    uint64_t count, written; /**< the total number of results, and the number written so far */
};

static int reply_member(void *user, const blitzdb_geo_member *member) {
    struct search *search = user;
    const struct bzs_geo_query *query = &search->query;
    struct bzs_reply *reply = search->call->reply;
    size_t extras = (size_t)query->with_distance + query->with_hash + query->with_point;

    if (search->written++ == 0)
        bzs_reply_array(reply, search->count);
    if (extras > 0)
        bzs_reply_array(reply, 1 + extras);
    bzs_reply_bulk(reply, member->data, member->size);
    if (query->with_distance)
        bzs_geo_reply_distance(reply, member->distance);
    if (query->with_hash)
        bzs_reply_integer(reply, (int64_t)member->score);
    if (query->with_point)
        bzs_geo_reply_point(reply, member->point);
    return 0;
}

/**
 * Returns true if the handler first tries the search on the worker, with a work limit. The handler offloads
 * the call if the search reaches that limit, so is_long() needs no estimate.
 */
static bool is_tried_inline(const struct bzs_call *call) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    const bool has_target = bzs_keys_find(call->command, call->argv, call->argc, ranges) > 1;

    return !has_target && bzs_call_may_suspend(call);
}

static blitzdb_status list_members(struct search *search, blitzdb *source, uint32_t work_max,
                                   blitzdb_geo_member_fn see) {
    search->query.search.work_max = work_max;
    return blitzdb_geo_search(source, NULL, 0, &search->query.search, see, search, &search->count);
}

static bool is_crowded(const struct search *search, blitzdb *source) {
    uint64_t total = 0;

    return blitzdb_geo_estimate(source, NULL, 0, &search->query.search, &total) == BLITZDB_OK &&
           total >= BZS_LONG_ELEMENTS;
}

/**
 * Counts the lookup of the source key as a hit or a miss. It is not called when the handler offloads the
 * command, because the handler then runs again and would count twice.
 */
static void note_read(const struct search *search) {
    struct bzs_call *call = search->call;
    bzs_elements_read(call, call->argv[bzs_geo_query_source(call, search->form)], search->query.length > 0);
}

static void reply_members(struct search *search, blitzdb *source) {
    struct bzs_call *call = search->call;
    const uint32_t work_max = is_tried_inline(call) ? BZS_LONG_ELEMENTS : 0;
    const bool is_too_long =
        work_max != 0 && search->query.search.limit > SMALL_COUNT_MAX && is_crowded(search, source);
    blitzdb_status status =
        is_too_long ? BLITZDB_TOO_LARGE : list_members(search, source, work_max, reply_member);

    if (status == BLITZDB_TOO_LARGE && work_max != 0) {
        if (bzs_offload(call))
            return;
        status = list_members(search, source, 0, reply_member);
    }
    note_read(search);
    if (bzs_data_succeeded(call, status) && search->count == 0)
        bzs_reply_array(call->reply, 0);
}

static void store_members(const struct search *search) {
    struct bzs_call *call = search->call;
    const char *event = search->form == BZS_GEO_BY_OPTIONS ? "geosearchstore" : "georadiusstore";
    blitzdb_key source = bzs_data_key(call, bzs_geo_query_source(call, search->form));
    blitzdb_key target = bzs_data_key(call, search->query.target);
    blitzdb_outcome outcome;
    blitzdb_status status = blitzdb_geo_store(call->db, &source, &target, &search->query.search, &outcome);

    if (status == BLITZDB_NOT_FOUND)
        bzs_reply_error(call->reply, BZS_GEO_NO_MEMBER);
    else if (bzs_data_succeeded(call, status))
        bzs_elements_stored(call, BLITZDB_TYPE_SORTED_SET, event, call->argv[search->query.target], &outcome);
}

/**
 * Takes a read view of the source, which the caller destroys, and parses the query. Returns false after an
 * error reply.
 */
static bool prepare(struct search *search, blitzdb_value **source_out) {
    struct bzs_call *call = search->call;
    struct bzs_slice key = call->argv[bzs_geo_query_source(call, search->form)];

    return bzs_data_succeeded(call, blitzdb_value_freeze(call->db, key.data, key.size,
                                                         BLITZDB_TYPE_SORTED_SET, source_out)) &&
           bzs_geo_query_parse(&search->query, call, search->form, blitzdb_value_handle(*source_out));
}

static void search_area(struct bzs_call *call, enum bzs_geo_form form) {
    struct search search = {.call = call, .form = form};
    blitzdb_value *source = NULL;

    if (!prepare(&search, &source)) {
        note_read(&search);
    } else if (search.query.target != 0) {
        note_read(&search);
        store_members(&search);
    } else {
        reply_members(&search, blitzdb_value_handle(source));
    }
    blitzdb_value_destroy(source);
}

/** Returns true if the area holds many members, and no COUNT lets the search end early. */
static bool examines_many(struct search *search, blitzdb *source) {
    const uint64_t count = search->query.search.limit;

    return is_crowded(search, source) && (count == 0 || count > SMALL_COUNT_MAX ||
                                          list_members(search, source, TRIAL_WORK_MAX, NULL) != BLITZDB_OK);
}

static bool is_long(const struct bzs_call *call, enum bzs_geo_form form) {
    if (is_tried_inline(call) || !bzs_long_keys(call))
        return false;

    struct bzs_reply unheard = {.protocol = 2};
    struct bzs_call trial = *call;
    struct search search = {.call = &trial, .form = form};
    blitzdb_value *source = NULL;

    trial.reply = &unheard;

    const bool has_many = prepare(&search, &source) && examines_many(&search, blitzdb_value_handle(source));

    blitzdb_value_destroy(source);
    bzs_reply_deinit(&unheard);
    return has_many;
}

static bool long_by_options(const struct bzs_call *call) {
    return is_long(call, BZS_GEO_BY_OPTIONS);
}

static bool long_around_point(const struct bzs_call *call) {
    return is_long(call, BZS_GEO_AROUND_POINT);
}

static bool long_around_member(const struct bzs_call *call) {
    return is_long(call, BZS_GEO_AROUND_MEMBER);
}

static void run_geosearch(struct bzs_call *call) {
    search_area(call, BZS_GEO_BY_OPTIONS);
}

static void run_georadius(struct bzs_call *call) {
    search_area(call, BZS_GEO_AROUND_POINT);
}

static void run_georadiusbymember(struct bzs_call *call) {
    search_area(call, BZS_GEO_AROUND_MEMBER);
}

#define SEARCH_ARGUMENTS                                                                                     \
    "from(member:string=FROMMEMBER longitude_latitude=FROMLONLAT{longitude:double latitude:double}) "        \
    "by(circle{radius:double=BYRADIUS " BZS_GEO_UNIT "} box{width:double=BYBOX height:double " BZS_GEO_UNIT  \
    "}) ?order(asc=ASC desc=DESC) ?count{count:integer=COUNT ?any=ANY}"
#define EXTRAS "?withcoord=WITHCOORD ?withdist=WITHDIST ?withhash=WITHHASH"

const struct bzs_command bzs_commands_geo_search[] = {
    {.name = "geosearch",
     .handler = run_geosearch,
     .is_long = long_by_options,
     .arity = -7,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_GEO,
     .since = "6.2.0",
     .summary = "Lists the members in a circle or a box.",
     .complexity = "O(log N + M log M) for M of N members in and near the area",
     .arguments = "key:key " SEARCH_ARGUMENTS " " EXTRAS,
     .history = "7.0.0 units in capitals"},
    {.name = "geosearchstore",
     .handler = run_geosearch,
     .is_long = long_by_options,
     .arity = -8,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}, {BZS_RO | BZS_ACCESS, .first = 2}},
     .family = BZS_FAMILY_GEO,
     .since = "6.2.0",
     .summary = "Stores the result of GEOSEARCH under another key.",
     .complexity = "O(log N + M log M) for M of N members in and near the area",
     .arguments = "destination:key source:key#1 " SEARCH_ARGUMENTS " ?storedist=STOREDIST",
     .history = "7.0.0 units in capitals"},
    {.name = "georadius",
     .handler = run_georadius,
     .is_long = long_around_point,
     .arity = -6,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1},
              {BZS_OW | BZS_UPDATE, .first = 6, .keyword = "STORE"},
              {BZS_OW | BZS_UPDATE, .first = 6, .keyword = "STOREDIST"}},
     .family = BZS_FAMILY_GEO,
     .since = "3.2.0",
     .summary = "Lists or stores the members near a position.",
     .complexity = "O(log N + M log M) for M of N members in and near the area",
     .arguments = "key:key longitude:double latitude:double radius:double " BZS_GEO_UNIT " " EXTRAS
                  " ?count{count:integer=COUNT ?any=ANY@6.2.0} ?order(asc=ASC desc=DESC) ?key:key=STORE#1 "
                  "?key:key=STOREDIST#2",
     .history = "6.2.0 ANY|7.0.0 units in capitals",
     .replaced = "6.2.0 GEOSEARCH or GEOSEARCHSTORE with BYRADIUS"},
    {.name = "georadius_ro",
     .handler = run_georadius,
     .is_long = long_around_point,
     .arity = -6,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_GEO,
     .since = "3.2.10",
     .summary = "Lists the members near a position.",
     .complexity = "O(log N + M log M) for M of N members in and near the area",
     .arguments = "key:key longitude:double latitude:double radius:double " BZS_GEO_UNIT " " EXTRAS
                  " ?count{count:integer=COUNT ?any=ANY@6.2.0} ?order(asc=ASC desc=DESC)",
     .history = "6.2.0 ANY",
     .replaced = "6.2.0 GEOSEARCH with BYRADIUS"},
    {.name = "georadiusbymember",
     .handler = run_georadiusbymember,
     .is_long = long_around_member,
     .arity = -5,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1},
              {BZS_OW | BZS_UPDATE, .first = 5, .keyword = "STORE"},
              {BZS_OW | BZS_UPDATE, .first = 5, .keyword = "STOREDIST"}},
     .family = BZS_FAMILY_GEO,
     .since = "3.2.0",
     .summary = "Lists or stores the members near a given member.",
     .complexity = "O(log N + M log M) for M of N members in and near the area",
     .arguments = "key:key member radius:double " BZS_GEO_UNIT " " EXTRAS
                  " ?count{count:integer=COUNT ?any=ANY} ?order(asc=ASC desc=DESC) ?key:key=STORE#1 "
                  "?key:key=STOREDIST#2",
     .history = "7.0.0 units in capitals",
     .replaced = "6.2.0 GEOSEARCH or GEOSEARCHSTORE with FROMMEMBER and BYRADIUS"},
    {.name = "georadiusbymember_ro",
     .handler = run_georadiusbymember,
     .is_long = long_around_member,
     .arity = -5,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_GEO,
     .since = "3.2.10",
     .summary = "Lists the members near a given member.",
     .complexity = "O(log N + M log M) for M of N members in and near the area",
     .arguments = "key:key member radius:double " BZS_GEO_UNIT " " EXTRAS
                  " ?count{count:integer=COUNT ?any=ANY} ?order(asc=ASC desc=DESC)",
     .replaced = "6.2.0 GEOSEARCH with FROMMEMBER and BYRADIUS"},
    {.name = NULL},
};
