/**
 * @file
 * @brief GEOSEARCH, GEORADIUS and their relatives: the members in an area, all from one frozen view.
 */
#include <stdlib.h>

#include "base/grow.h"
#include "commands/collections/elements.h"
#include "commands/long.h"
#include "commands/sorted/geo_query.h"

/** A member in the area. */
struct find {
    double score, distance_m;
    size_t name_at, name_size; /**< among the names */
};

struct search {
    struct bzs_call *call;
    enum bzs_geo_form form;
    struct bzs_geo_query query;
    struct find *finds;
    size_t count, capacity;
    struct bzs_reply names; /**< of the finds; has failed if memory has run out */
};

static bool is_over(const struct search *search) {
    return search->names.failed ||
           (search->query.takes_any && search->count >= (uint64_t)search->query.count);
}

static int consider(void *user, const blitzdb_element *member) {
    struct search *search = user;
    struct find find = {member->score, .name_at = search->names.size, .name_size = member->size};

    if (!bzs_geohash_contains(&search->query.area, bzs_geohash_decode(member->score), &find.distance_m))
        return 0;

    struct find *finds = bzs_grow(search->finds, search->count, &search->capacity, sizeof(find));

    if (finds == NULL) {
        search->names.failed = true;
        return 1;
    }
    search->finds = finds;
    finds[search->count++] = find;
    bzs_reply_raw(&search->names, member->data, member->size);
    bzs_reply_raw(&search->names, "", 1); /* so that an empty name has a place of its own */
    return is_over(search);
}

/** Shows the members of the cells that cover the area, and adds their number to `total`. */
static blitzdb_status visit_cells(struct search *search, blitzdb *source, blitzdb_element_fn see,
                                  uint64_t *total) {
    struct bzs_geohash_range cells[BZS_GEOHASH_RANGES_MAX];
    size_t cell_count = bzs_geohash_cover(&search->query.area, cells);
    blitzdb_status status = BLITZDB_OK;

    for (size_t i = 0; i < cell_count && status == BLITZDB_OK && !is_over(search); i++) {
        blitzdb_range range = {sizeof(range), BLITZDB_RANGE_SCORE, BLITZDB_RANGE_WITHOUT_MAX,
                               .min_score = cells[i].min, .max_score = cells[i].end};
        uint64_t count = 0;
        status =
            blitzdb_collection_range(source, NULL, 0, BLITZDB_TYPE_SORTED_SET, &range, see, search, &count);
        *total += count;
    }
    return search->names.failed ? BLITZDB_NO_MEMORY : status;
}

/** Those at the same distance stay as they were found. */
static int compare(const struct find *a, const struct find *b, int order) {
    if (a->distance_m != b->distance_m)
        return a->distance_m > b->distance_m ? order : -order;
    return (a->name_at > b->name_at) - (a->name_at < b->name_at);
}

static int nearest_first(const void *a, const void *b) {
    return compare(a, b, 1);
}

static int farthest_first(const void *a, const void *b) {
    return compare(a, b, -1);
}

static blitzdb_status find_members(struct search *search, blitzdb *source) {
    const struct bzs_geo_query *query = &search->query;
    uint64_t total = 0;

    search->count = 0;
    bzs_reply_truncate(&search->names, 0);

    blitzdb_status status = visit_cells(search, source, consider, &total);

    if (query->order != 0 && search->count > 1)
        qsort(search->finds, search->count, sizeof(*search->finds),
              query->order > 0 ? nearest_first : farthest_first);
    if (query->count > 0 && search->count > (uint64_t)query->count)
        search->count = (size_t)query->count;
    return status;
}

static void reply_finds(const struct search *search, struct bzs_reply *reply) {
    const struct bzs_geo_query *query = &search->query;
    size_t extras = (size_t)query->with_distance + query->with_hash + query->with_point;

    bzs_reply_array(reply, search->count);
    for (size_t i = 0; i < search->count; i++) {
        const struct find *find = &search->finds[i];
        if (extras > 0)
            bzs_reply_array(reply, 1 + extras);
        bzs_reply_bulk(reply, search->names.data + find->name_at, find->name_size);
        if (query->with_distance)
            bzs_geo_reply_distance(reply, find->distance_m / query->unit_m);
        if (query->with_hash)
            bzs_reply_integer(reply, (int64_t)find->score);
        if (query->with_point)
            bzs_geo_reply_point(reply, bzs_geohash_decode(find->score));
    }
}

/** Reads the query again, as its centre may have moved. ::BLITZDB_CONDITION_FAILED: the error reply is
 * written. */
static blitzdb_status derive_finds(void *user, size_t count, blitzdb *const sources[], blitzdb *result) {
    struct search *search = user;
    struct bzs_geo_query *query = &search->query;

    (void)count;
    if (!bzs_geo_query_parse(query, search->call, search->form, sources[0]))
        return BLITZDB_CONDITION_FAILED;

    blitzdb_status status = find_members(search, sources[0]);

    for (size_t i = 0; i < search->count && status == BLITZDB_OK; i++) {
        const struct find *find = &search->finds[i];
        status =
            blitzdb_sorted_set_add(result, NULL, 0, search->names.data + find->name_at, find->name_size,
                                   query->stores_distance ? find->distance_m / query->unit_m : find->score);
    }
    return status;
}

static void store_finds(struct search *search) {
    struct bzs_call *call = search->call;
    const char *event = search->form == BZS_GEO_BY_OPTIONS ? "geosearchstore" : "georadiusstore";
    blitzdb_key source = bzs_data_key(call, bzs_geo_query_source(call, search->form));
    blitzdb_key target = bzs_data_key(call, search->query.target);
    blitzdb_outcome outcome;
    blitzdb_status status = blitzdb_derive(call->db, 1, &source, &target, derive_finds, search, &outcome);

    if (status != BLITZDB_CONDITION_FAILED && bzs_data_succeeded(call, status))
        bzs_elements_stored(call, BLITZDB_TYPE_SORTED_SET, event, call->argv[search->query.target], &outcome);
}

/** Freezes the source, which the caller destroys, and reads the query; false: the error reply has been
 * written. */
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
    bool is_valid = prepare(&search, &source);

    bzs_elements_read(call, call->argv[bzs_geo_query_source(call, form)], search.query.length > 0);
    if (is_valid && search.query.target != 0)
        store_finds(&search);
    else if (is_valid && bzs_data_succeeded(call, find_members(&search, blitzdb_value_handle(source))))
        reply_finds(&search, call->reply);
    blitzdb_value_destroy(source);
    bzs_reply_deinit(&search.names);
    free(search.finds);
}

/** Most searches of a large set look at few members, so those in the cells are counted. */
static bool is_long(const struct bzs_call *call, enum bzs_geo_form form) {
    struct bzs_reply unheard = {.protocol = 2};
    struct bzs_call trial = *call;
    struct search search = {.call = &trial, .form = form};
    blitzdb_value *source = NULL;
    uint64_t total = 0;

    trial.reply = &unheard;
    if (bzs_long_keys(call) && prepare(&search, &source))
        (void)visit_cells(&search, blitzdb_value_handle(source), NULL, &total);
    blitzdb_value_destroy(source);
    bzs_reply_deinit(&unheard);
    return total >= BZS_LONG_ELEMENTS;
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
     .group = BZS_GROUP_GEO,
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
     .group = BZS_GROUP_GEO,
     .since = "6.2.0",
     .summary = "Keeps what GEOSEARCH would list under another key.",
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
     .group = BZS_GROUP_GEO,
     .since = "3.2.0",
     .summary = "Lists or stores the members around a place.",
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
     .group = BZS_GROUP_GEO,
     .since = "3.2.10",
     .summary = "Lists the members around a place.",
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
     .group = BZS_GROUP_GEO,
     .since = "3.2.0",
     .summary = "Lists or stores the members around one of them.",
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
     .group = BZS_GROUP_GEO,
     .since = "3.2.10",
     .summary = "Lists the members around one of them.",
     .complexity = "O(log N + M log M) for M of N members in and near the area",
     .arguments = "key:key member radius:double " BZS_GEO_UNIT " " EXTRAS
                  " ?count{count:integer=COUNT ?any=ANY} ?order(asc=ASC desc=DESC)",
     .replaced = "6.2.0 GEOSEARCH with FROMMEMBER and BYRADIUS"},
    {.name = NULL},
};
