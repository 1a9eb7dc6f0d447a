#include "commands/sorted/geo_query.h"

#include <math.h>

#include "base/floating.h"

/**
 * The search uses the C library's trigonometric functions, so that STOREDIST stores exactly the same
 * distances as Redis on the same machine.
 */
static const blitzdb_geo_math libm = {sin, cos, asin};

/**
 * The state of parsing a query. Each function below consumes arguments from `next` on, and returns false
 * after an error reply.
 */
struct parser {
    struct bzs_call *call;
    struct bzs_geo_query *query;
    blitzdb *source;
    size_t next;
    uint32_t order; /**< the flag of the last ASC or DESC */
    bool stores_distance;
    bool has_member, has_point; /**< true if the centre was given as a member or as a point */
};

/** Consumes `count` arguments, and returns the index of the first. */
static size_t take(struct parser *parser, size_t count) {
    parser->next += count;
    return parser->next - count;
}

/** Consumes the next argument if it is this word and at least `following` arguments come after it. */
static bool takes_word(struct parser *parser, const char *word, size_t following) {
    bool is_there =
        parser->next + following < parser->call->argc && bzs_arg_is(parser->call->argv[parser->next], word);

    parser->next += is_there;
    return is_there;
}

static bool parse_point(struct parser *parser) {
    parser->has_point = true;
    return bzs_geo_point(parser->call, take(parser, 2), &parser->query->search.center);
}

static bool parse_member(struct parser *parser) {
    struct bzs_slice member = parser->call->argv[take(parser, 1)];
    const blitzdb_element name = {.data = member.data, .size = member.size};
    blitzdb_geo_query *search = &parser->query->search;

    if (parser->query->length > 0 &&
        (blitzdb_geo_positions(parser->source, NULL, 0, 1, &name, &search->center) != BLITZDB_OK ||
         isnan(search->center.longitude)))
        return bzs_refuse(parser->call, BZS_GEO_NO_MEMBER);
    parser->has_member = true;
    search->member = member.data;
    search->member_size = member.size;
    return true;
}

static bool parse_number(struct parser *parser, const char *error, double *number_out) {
    return bzs_parse_double(parser->call->argv[take(parser, 1)], number_out) ||
           bzs_refuse(parser->call, error);
}

static bool parse_unit(struct parser *parser) {
    return bzs_geo_unit(parser->call, take(parser, 1), &parser->query->search.unit_m);
}

static bool parse_circle(struct parser *parser) {
    blitzdb_geo_query *search = &parser->query->search;

    if (!parse_number(parser, "ERR need numeric radius", &search->radius))
        return false;
    if (search->radius < 0)
        return bzs_refuse(parser->call, "ERR radius cannot be negative");
    return parse_unit(parser);
}

/**
 * Parses the radius and the unit without reporting errors, because Redis does not check them if the key is
 * absent. The values are still needed in case another client creates the key before the search.
 */
static bool parse_circle_without_errors(struct parser *parser) {
    const struct bzs_slice *words = &parser->call->argv[take(parser, 2)];
    blitzdb_geo_query *search = &parser->query->search;

    if (!bzs_parse_double(words[0], &search->radius) || search->radius < 0)
        search->radius = 0;
    search->unit_m = bzs_metres_of_unit(words[1]);
    return true;
}

static bool parse_box(struct parser *parser) {
    blitzdb_geo_query *search = &parser->query->search;

    if (!parse_number(parser, "ERR need numeric width", &search->width) ||
        !parse_number(parser, "ERR need numeric height", &search->height))
        return false;
    if (search->width < 0 || search->height < 0)
        return bzs_refuse(parser->call, "ERR height or width cannot be negative");
    search->flags |= BLITZDB_GEO_BOX;
    return parse_unit(parser);
}

static bool parse_count(struct parser *parser) {
    int64_t count = 0;

    if (!bzs_arg_integer(parser->call, take(parser, 1), &count))
        return false;
    parser->query->search.limit = (uint64_t)count;
    return count > 0 || bzs_refuse(parser->call, "ERR COUNT must be > 0");
}

/** Parses an option that only GEOSEARCH and GEOSEARCHSTORE have. */
static bool parse_search_option(struct parser *parser) {
    struct bzs_geo_query *query = parser->query;
    bool is_box = (query->search.flags & BLITZDB_GEO_BOX) != 0;

    if (!parser->has_point && takes_word(parser, "frommember", 1))
        return parse_member(parser);
    if (!parser->has_member && takes_word(parser, "fromlonlat", 2))
        return parse_point(parser);
    if (!is_box && takes_word(parser, "byradius", 2))
        return parse_circle(parser);
    if ((is_box || query->search.unit_m == 0) && takes_word(parser, "bybox", 3))
        return parse_box(parser);
    parser->stores_distance = query->target != 0 && takes_word(parser, "storedist", 0);
    return parser->stores_distance || bzs_refuse(parser->call, "ERR syntax error");
}

static bool may_store(const struct bzs_call *call) {
    return (call->command->flags & BZS_WRITE) != 0;
}

static bool parse_target(struct parser *parser) {
    struct bzs_geo_query *query = parser->query;

    parser->stores_distance = takes_word(parser, "storedist", 1);
    if (!may_store(parser->call) || !(parser->stores_distance || takes_word(parser, "store", 1)))
        return bzs_refuse(parser->call, "ERR syntax error");
    query->target = take(parser, 1);
    return true;
}

static bool parse_option(struct parser *parser, enum bzs_geo_form form) {
    struct bzs_geo_query *query = parser->query;

    if (takes_word(parser, "withdist", 0))
        query->with_distance = true;
    else if (takes_word(parser, "withhash", 0))
        query->with_hash = true;
    else if (takes_word(parser, "withcoord", 0))
        query->with_point = true;
    else if (takes_word(parser, "any", 0))
        query->search.flags |= BLITZDB_GEO_ANY;
    else if (takes_word(parser, "asc", 0))
        parser->order = BLITZDB_GEO_NEAREST_FIRST;
    else if (takes_word(parser, "desc", 0))
        parser->order = BLITZDB_GEO_FARTHEST_FIRST;
    else if (takes_word(parser, "count", 1))
        return parse_count(parser);
    else
        return form == BZS_GEO_BY_OPTIONS ? parse_search_option(parser) : parse_target(parser);
    return true;
}

/** Parses the arguments between the key and the options. */
static bool parse_head(struct parser *parser, enum bzs_geo_form form) {
    if (form == BZS_GEO_AROUND_POINT)
        return parse_point(parser) && parse_circle(parser);
    if (form == BZS_GEO_AROUND_MEMBER)
        return parse_member(parser) &&
               (parser->query->length > 0 ? parse_circle(parser) : parse_circle_without_errors(parser));
    return true;
}

static bool is_complete(const struct parser *parser, bool is_search) {
    const struct bzs_geo_query *query = parser->query;
    struct bzs_call *call = parser->call;
    struct bzs_slice name = call->argv[0];

    if (query->target != 0 && (query->with_distance || query->with_hash || query->with_point))
        bzs_reply_error(call->reply, "ERR %s is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
                        is_search ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
    else if (is_search && !parser->has_member && !parser->has_point)
        bzs_reply_error(call->reply, "ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for %.*s",
                        bzs_shown_size(name), name.data);
    else if (is_search && query->search.unit_m == 0)
        bzs_reply_error(call->reply, "ERR exactly one of BYRADIUS and BYBOX can be specified for %.*s",
                        bzs_shown_size(name), name.data);
    else if ((query->search.flags & BLITZDB_GEO_ANY) != 0 && query->search.limit == 0)
        bzs_reply_error(call->reply, "ERR the ANY argument requires COUNT argument");
    else
        return true;
    return false;
}

size_t bzs_geo_query_source(const struct bzs_call *call, enum bzs_geo_form form) {
    return form == BZS_GEO_BY_OPTIONS && may_store(call) ? 2 : 1;
}

bool bzs_geo_query_parse(struct bzs_geo_query *query, struct bzs_call *call, enum bzs_geo_form form,
                         blitzdb *source) {
    size_t key = bzs_geo_query_source(call, form);
    struct parser parser = {call, query, source, .next = key + 1};

    *query = (struct bzs_geo_query){.target = key - 1, .search = {sizeof(query->search), .math = &libm}};
    if (!bzs_data_succeeded(
            call, blitzdb_collection_length(source, NULL, 0, BLITZDB_TYPE_SORTED_SET, &query->length)) ||
        !parse_head(&parser, form))
        return false;
    while (parser.next < call->argc)
        if (!parse_option(&parser, form))
            return false;
    query->search.flags |= parser.order | (parser.stores_distance ? BLITZDB_GEO_STORE_DISTANCE : 0);
    /* A search that stores nothing runs on `source`, from which the centre has already been read, so it need
     * not look up the member again. */
    if (query->target == 0) {
        query->search.member = NULL;
        query->search.member_size = 0;
    }
    return is_complete(&parser, form == BZS_GEO_BY_OPTIONS);
}
