/**
 * @file
 * @brief GEOADD, GEOPOS, GEOHASH and GEODIST, which treat the members of a sorted set as positions.
 */
#include "commands/sorted/geo.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/floating.h"
#include "commands/long.h"
#include "commands/sorted/sorted_set.h"

bool bzs_geo_point(struct bzs_call *call, size_t index, blitzdb_geo_point *point_out) {
    if (!bzs_parse_double(call->argv[index], &point_out->longitude) ||
        !bzs_parse_double(call->argv[index + 1], &point_out->latitude))
        return bzs_refuse(call, BZS_NOT_A_FLOAT);
    if (fabs(point_out->longitude) <= BLITZDB_GEO_LONGITUDE_MAX &&
        fabs(point_out->latitude) <= BLITZDB_GEO_LATITUDE_MAX)
        return true;
    bzs_reply_error(call->reply, "ERR invalid longitude,latitude pair %f,%f", point_out->longitude,
                    point_out->latitude);
    return false;
}

bool bzs_geo_unit(struct bzs_call *call, size_t index, double *unit_m_out) {
    *unit_m_out = bzs_metres_of_unit(call->argv[index]);
    return *unit_m_out > 0 || bzs_refuse(call, "ERR unsupported unit provided. please use M, KM, FT, MI");
}

/**
 * Formats `degrees` exactly as printf() does with "%.17f". It uses integer arithmetic, which is ten times as
 * fast.
 */
static size_t format_degrees(double degrees, char text[BZS_DOUBLE_SIZE]) {
    const uint64_t scale = UINT64_C(100000000000000000);
    int exponent;
    const double fraction = frexp(fabs(degrees), &exponent);
    const int shift = 53 - exponent;

    if (!(fabs(degrees) <= 180) || shift > 120)
        return (size_t)snprintf(text, BZS_DOUBLE_SIZE, "%.17f", degrees);

    __extension__ const unsigned __int128 exact = (unsigned __int128)(uint64_t)(fraction * 0x1p53) * scale,
                                          half = (unsigned __int128)1 << (shift - 1);
    /* Ties are rounded to even. */
    const uint64_t scaled = (uint64_t)((exact + half - 1 + (exact >> shift & 1)) >> shift);
    size_t point = signbit(degrees) ? 1 : 0;

    text[0] = '-';
    point += bzs_format_integer((int64_t)(scaled / scale), text + point);

    const size_t size = point + bzs_format_integer((int64_t)(scale + scaled % scale), text + point);

    /* The fraction was printed with a leading 1 to keep its leading zeros. The decimal point overwrites that
     * 1. */
    text[point] = '.';
    return size;
}

static void reply_degrees(struct bzs_reply *reply, double degrees) {
    char text[BZS_DOUBLE_SIZE];
    size_t size = format_degrees(degrees, text);

    while (text[size - 1] == '0')
        size--;
    bzs_reply_double_text(reply, text, text[size - 1] == '.' ? size - 1 : size);
}

void bzs_geo_reply_point(struct bzs_reply *reply, blitzdb_geo_point point) {
    bzs_reply_array(reply, 2);
    reply_degrees(reply, point.longitude);
    reply_degrees(reply, point.latitude);
}

void bzs_geo_reply_distance(struct bzs_reply *reply, double distance) {
    char text[2 * BZS_DECIMAL_SIZE];
    int64_t scaled = llrint(distance * 10000);
    size_t point = bzs_format_integer(scaled / 10000, text);
    size_t size = point + bzs_format_integer(10000 + scaled % 10000, text + point);

    /* The fraction was printed with a leading 1 to keep its leading zeros. The decimal point overwrites that
     * 1. */
    text[point] = '.';
    bzs_reply_bulk(reply, text, size);
}

/** Reads `count` members from the argument `first` on, and adds them. */
static void add_places(struct bzs_call *call, size_t first, size_t count, blitzdb_geo_member *members,
                       unsigned options) {
    struct bzs_slice key = call->argv[1];
    blitzdb_outcome outcome;

    for (size_t i = 0; i < count; i++) {
        struct bzs_slice name = call->argv[first + 3 * i + 2];
        members[i] = (blitzdb_geo_member){.data = name.data, .size = name.size};
        if (!bzs_geo_point(call, first + 3 * i, &members[i].point))
            return;
    }
    if (bzs_data_succeeded(call, blitzdb_geo_add(call->db, key.data, key.size, count, members,
                                                 options & ~(unsigned)BZS_ADD_COUNTS_CHANGED, &outcome)))
        bzs_sorted_set_added(call, &outcome, options);
}

static void run_geoadd(struct bzs_call *call) {
    const unsigned rivals = BLITZDB_ONLY_NEW | BLITZDB_ONLY_EXISTING;
    unsigned options = 0;
    size_t first = bzs_sorted_set_options(call, rivals | BZS_ADD_COUNTS_CHANGED, &options);
    size_t count = (call->argc - first) / 3;
    blitzdb_geo_member few[BZS_ELEMENTS_INLINE];
    blitzdb_geo_member *members = count <= BZS_ELEMENTS_INLINE ? few : malloc(count * sizeof(*members));

    if (count == 0 || (call->argc - first) % 3 != 0 || (options & rivals) == rivals)
        bzs_reply_syntax_error(call);
    else if (members == NULL)
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    else
        add_places(call, first, count, members, options);
    if (members != few)
        free(members);
}

/** Reads the positions of the members after the key. Returns false if it has written an error reply. */
static bool look_up(struct bzs_call *call, blitzdb_geo_point *points_out) {
    struct bzs_slice key = call->argv[1];
    struct bzs_elements names;

    if (!bzs_elements_init(&names, call, 2, 1))
        return false;

    blitzdb_status status =
        blitzdb_geo_positions(call->db, key.data, key.size, names.count, names.list, points_out);

    bzs_elements_deinit(&names);
    bzs_elements_read(call, key, status == BLITZDB_OK && !isnan(points_out[0].longitude));
    return bzs_data_succeeded(call, status);
}

static void show_places(struct bzs_call *call, void (*reply_place)(struct bzs_reply *, blitzdb_geo_point),
                        void (*reply_absent)(struct bzs_reply *)) {
    size_t count = call->argc - 2;
    blitzdb_geo_point few[BZS_ELEMENTS_INLINE];
    blitzdb_geo_point *points = count <= BZS_ELEMENTS_INLINE ? few : malloc(count * sizeof(*points));

    few[0].longitude = NAN; /* look_up() reads the first point even if the command names no member. */
    if (points == NULL) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    } else if (look_up(call, points)) {
        bzs_reply_array(call->reply, count);
        for (size_t i = 0; i < count; i++)
            if (isnan(points[i].longitude))
                reply_absent(call->reply);
            else
                reply_place(call->reply, points[i]);
    }
    if (points != few)
        free(points);
}

static void reply_geohash(struct bzs_reply *reply, blitzdb_geo_point point) {
    char text[BLITZDB_GEO_HASH_SIZE];

    if (blitzdb_geo_hash(&point, text) == BLITZDB_OK)
        bzs_reply_bulk(reply, text, sizeof(text) - 1);
    else
        bzs_reply_null(reply);
}

static void reply_distance(struct bzs_call *call, double unit_m) {
    struct bzs_slice key = call->argv[1], from = call->argv[2], to = call->argv[3];
    double distance_m = 0;
    blitzdb_status status = blitzdb_geo_distance(call->db, key.data, key.size, from.data, from.size, to.data,
                                                 to.size, &distance_m);

    bzs_elements_read(call, key, status == BLITZDB_OK);
    if (status == BLITZDB_NOT_FOUND)
        bzs_reply_null(call->reply);
    else if (bzs_data_succeeded(call, status))
        bzs_geo_reply_distance(call->reply, distance_m / unit_m);
}

static void run_geodist(struct bzs_call *call) {
    double unit_m = 1;

    if (call->argc > 5)
        bzs_reply_syntax_error(call);
    else if (call->argc == 4 || bzs_geo_unit(call, 4, &unit_m))
        reply_distance(call, unit_m);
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
     .is_long = bzs_long_names,
     .arity = -5,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .element_argument = -1,
     .family = BZS_FAMILY_GEO,
     .since = "3.2.0",
     .summary = "Adds members with geographic positions to a sorted set.",
     .complexity = "O(log N) for each member named, among N",
     .arguments = "key:key ?condition@6.2.0(nx=NX xx=XX) ?change=CH@6.2.0 "
                  "*longitude_latitude_member{longitude:double latitude:double member}",
     .history = "6.2.0 CH, NX and XX"},
    {.name = "geopos",
     .handler = run_geopos,
     .is_long = bzs_long_names,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_GEO,
     .since = "3.2.0",
     .summary = "Returns the positions of members in degrees.",
     .complexity = "O(log N) for each member named, among N",
     .arguments = "key:key *member"},
    {.name = "geohash",
     .handler = run_geohash,
     .is_long = bzs_long_names,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_GEO,
     .since = "3.2.0",
     .summary = "Returns the positions of members as geohashes.",
     .complexity = "O(log N) for each member named, among N",
     .arguments = "key:key *member"},
    {.name = "geodist",
     .handler = run_geodist,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .element_argument = 2,
     .family = BZS_FAMILY_GEO,
     .since = "3.2.0",
     .summary = "Returns how far apart two members are.",
     .complexity = "O(log N) for N members",
     .arguments = "key:key member1 member2 ?" BZS_GEO_UNIT},
    {.name = NULL},
};
