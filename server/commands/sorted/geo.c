/**
 * @file
 * @brief GEOADD, GEOPOS, GEOHASH and GEODIST: members of a sorted set as places; see geohash.h.
 */
#include "commands/sorted/geo.h"

#include <math.h>
#include <stdio.h>

#include "base/floating.h"
#include "commands/long.h"
#include "commands/sorted/sorted_set.h"

bool bzs_geo_point(struct bzs_call *call, size_t index, struct bzs_point *point_out) {
    if (!bzs_parse_double(call->argv[index], &point_out->longitude) ||
        !bzs_parse_double(call->argv[index + 1], &point_out->latitude))
        return bzs_refuse(call, BZS_NOT_A_FLOAT);
    if (bzs_geohash_is_valid(*point_out))
        return true;
    bzs_reply_error(call->reply, "ERR invalid longitude,latitude pair %f,%f", point_out->longitude,
                    point_out->latitude);
    return false;
}

bool bzs_geo_unit(struct bzs_call *call, size_t index, double *unit_m_out) {
    *unit_m_out = bzs_metres_of_unit(call->argv[index]);
    return *unit_m_out > 0 || bzs_refuse(call, "ERR unsupported unit provided. please use M, KM, FT, MI");
}

static void reply_degrees(struct bzs_reply *reply, double degrees) {
    char text[BZS_DOUBLE_SIZE];
    size_t size = (size_t)snprintf(text, sizeof(text), "%.17f", degrees);

    while (text[size - 1] == '0')
        size--;
    bzs_reply_double_text(reply, text, text[size - 1] == '.' ? size - 1 : size);
}

void bzs_geo_reply_point(struct bzs_reply *reply, struct bzs_point point) {
    bzs_reply_array(reply, 2);
    reply_degrees(reply, point.longitude);
    reply_degrees(reply, point.latitude);
}

void bzs_geo_reply_distance(struct bzs_reply *reply, double distance) {
    char text[2 * BZS_DECIMAL_SIZE];
    int64_t scaled = llrint(distance * 10000);
    size_t point = bzs_format_integer(scaled / 10000, text);
    size_t size = point + bzs_format_integer(10000 + scaled % 10000, text + point);

    text[point] = '.'; /* in place of the 1 that has kept the zeros behind it */
    bzs_reply_bulk(reply, text, size);
}

static bool parse_places(struct bzs_call *call, size_t first, struct bzs_elements *members) {
    for (size_t i = 0; i < members->count; i++) {
        struct bzs_point point;
        if (!bzs_geo_point(call, first + 3 * i, &point))
            return false;
        members->list[i].score = bzs_geohash_encode(point);
    }
    return true;
}

static void run_geoadd(struct bzs_call *call) {
    const unsigned rivals = BLITZDB_ONLY_NEW | BLITZDB_ONLY_EXISTING;
    struct bzs_elements members;
    unsigned options = 0;
    size_t first = bzs_sorted_set_options(call, rivals | BZS_ADD_COUNTS_CHANGED, &options);

    if (first == call->argc || (call->argc - first) % 3 != 0 || (options & rivals) == rivals) {
        bzs_reply_syntax_error(call);
    } else if (bzs_elements_init(&members, call, first + 2, 3)) {
        if (parse_places(call, first, &members))
            bzs_sorted_set_add(call, &members, options);
        bzs_elements_deinit(&members);
    }
}

static int note_score(void *user, const blitzdb_element *member) {
    blitzdb_element **next = user;

    (*next)++->score = member != NULL ? member->score : (double)NAN;
    return 0;
}

/** Fills in the scores, NaN for absent members; false: the error reply has been written. */
static bool look_up(struct bzs_call *call, size_t count, blitzdb_element *members) {
    struct bzs_slice key = call->argv[1];
    blitzdb_element *next = members;
    blitzdb_status status = blitzdb_collection_find(call->db, key.data, key.size, BLITZDB_TYPE_SORTED_SET,
                                                    count, members, note_score, (void *)&next);

    bzs_elements_read(call, key, next > members && !isnan(members[0].score));
    return bzs_data_succeeded(call, status);
}

static void show_places(struct bzs_call *call, void (*reply_place)(struct bzs_reply *, struct bzs_point),
                        void (*reply_absent)(struct bzs_reply *)) {
    struct bzs_elements members;

    if (!bzs_elements_init(&members, call, 2, 1))
        return;
    if (look_up(call, members.count, members.list)) {
        bzs_reply_array(call->reply, members.count);
        for (size_t i = 0; i < members.count; i++)
            if (isnan(members.list[i].score))
                reply_absent(call->reply);
            else
                reply_place(call->reply, bzs_geohash_decode(members.list[i].score));
    }
    bzs_elements_deinit(&members);
}

static void reply_geohash(struct bzs_reply *reply, struct bzs_point point) {
    char text[BZS_GEOHASH_TEXT_SIZE];

    bzs_geohash_text(point, text);
    bzs_reply_bulk(reply, text, sizeof(text));
}

static void run_geodist(struct bzs_call *call) {
    blitzdb_element ends[] = {{.data = call->argv[2].data, .size = call->argv[2].size},
                              {.data = call->argv[3].data, .size = call->argv[3].size}};
    double unit_m = 1;

    if (call->argc > 5) {
        bzs_reply_syntax_error(call);
    } else if ((call->argc == 4 || bzs_geo_unit(call, 4, &unit_m)) && look_up(call, 2, ends)) {
        struct bzs_point from = bzs_geohash_decode(ends[0].score), to = bzs_geohash_decode(ends[1].score);
        if (isnan(ends[0].score) || isnan(ends[1].score))
            bzs_reply_null(call->reply);
        else
            bzs_geo_reply_distance(call->reply, bzs_geohash_distance_m(from, to) / unit_m);
    }
}

static void run_geopos(struct bzs_call *call) {
    show_places(call, bzs_geo_reply_point, bzs_reply_null_array);
}

static void run_geohash(struct bzs_call *call) {
    show_places(call, reply_geohash, bzs_reply_null);
}

const struct bzs_command bzs_commands_geo[] = {
    {.name = "geoadd",
     .handler = run_geoadd,
     .is_long = bzs_long_arguments,
     .arity = -5,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .group = BZS_GROUP_GEO,
     .since = "3.2.0",
     .summary = "Gives members of a sorted set their places on the earth.",
     .complexity = "O(log N) for each member named, among N",
     .arguments = "key:key ?condition@6.2.0(nx=NX xx=XX) ?change=CH@6.2.0 "
                  "*longitude_latitude_member{longitude:double latitude:double member}",
     .history = "6.2.0 CH, NX and XX"},
    {.name = "geopos",
     .handler = run_geopos,
     .is_long = bzs_long_arguments,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .group = BZS_GROUP_GEO,
     .since = "3.2.0",
     .summary = "Tells where members are, in degrees.",
     .complexity = "O(log N) for each member named, among N",
     .arguments = "key:key *member"},
    {.name = "geohash",
     .handler = run_geohash,
     .is_long = bzs_long_arguments,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .group = BZS_GROUP_GEO,
     .since = "3.2.0",
     .summary = "Tells where members are, as geohashes.",
     .complexity = "O(log N) for each member named, among N",
     .arguments = "key:key *member"},
    {.name = "geodist",
     .handler = run_geodist,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .group = BZS_GROUP_GEO,
     .since = "3.2.0",
     .summary = "Tells how far two members are apart.",
     .complexity = "O(log N) for N members",
     .arguments = "key:key member1 member2 ?" BZS_GEO_UNIT},
    {.name = NULL},
};
