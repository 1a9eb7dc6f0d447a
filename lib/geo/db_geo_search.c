/** The searches of geo.h. Each reads the few ranges of scores that cover its area, and filters their members.
 */
#include <math.h>
#include <stdlib.h>

#include "base/struct_size.h"
#include "collections/call.h"
#include "collections/rank_range.h"
#include "collections/reading.h"
#include "geo/geohash.h"

enum { GEO_ORDERS = BLITZDB_GEO_NEAREST_FIRST | BLITZDB_GEO_FARTHEST_FIRST };

/** A member in the area. */
struct geo_match {
    double score;
    double sort_key; /**< the distance in meters, which is negated if the farthest come first */
    size_t name_offset, name_size;
};

struct geo_search {
    double sort_key_max;       /**< A member with a greater sort key cannot be a result. */
    uint64_t candidates;       /**< the number of members in the current score ranges */
    uint64_t work_left;        /**< how many more members may be examined */
    uint64_t count;            /**< the number of matches */
    struct bzd_buffer matches; /**< an array of struct geo_match */
    struct bzd_buffer names;
    blitzdb_geo_query query; /**< checked, and with the defaults filled in */
    struct bzd_area area;
};

static blitzdb_status read_query(const blitzdb_geo_query *given, blitzdb_geo_query *query) {
    if (given == NULL || !bzd_struct_copy(query, given, sizeof *query))
        return BLITZDB_INVALID;
    const blitzdb_geo_math *math = query->math;
    const bool takes_any = (query->flags & BLITZDB_GEO_ANY) != 0;
    if (query->flags >= 2 * BLITZDB_GEO_STORE_DISTANCE || (query->flags & GEO_ORDERS) == GEO_ORDERS ||
        (takes_any && query->limit == 0) ||
        (math != NULL && (math->sine == NULL || math->cosine == NULL || math->arcsine == NULL)))
        return BLITZDB_INVALID;
    if (!(query->radius >= 0 && query->width >= 0 && query->height >= 0 && query->unit_m >= 0) ||
        (query->member == NULL && !bzd_geohash_is_valid(query->center)))
        return BLITZDB_OUT_OF_RANGE;
    if (query->unit_m == 0)
        query->unit_m = 1;
    if (query->limit > 0 && !takes_any && (query->flags & GEO_ORDERS) == 0)
        query->flags |= BLITZDB_GEO_NEAREST_FIRST;
    return bzd_check_bytes(query->member, query->member_size);
}

static blitzdb_status begin_search(struct geo_search *search, const blitzdb *db,
                                   const blitzdb_geo_query *query) {
    *search = (struct geo_search){0};
    blitzdb_status status = bzd_enter_any(db);
    if (status != BLITZDB_OK)
        return status;
    bzd_buffer_init(&search->matches, &db->core->env);
    bzd_buffer_init(&search->names, &db->core->env);
    return read_query(query, &search->query);
}

static void end_search(struct geo_search *search) {
    bzd_buffer_deinit(&search->matches);
    bzd_buffer_deinit(&search->names);
}

/** Sets the area of the search. Returns false if its center is a member that the set does not contain. */
static bool place_area(struct geo_search *search, const struct bzd_value *set) {
    const blitzdb_geo_query *query = &search->query;
    blitzdb_geo_point center = query->center;
    if (query->member != NULL) {
        struct bzd_found found;
        if (bzd_value_find(set, bzd_slice_of(query->member, query->member_size), 0, &found) == NULL)
            return false;
        center = bzd_geohash_decode(found.it.element.score);
    }
    search->area = bzd_geohash_area(center, query->math);
    search->area.is_box = (query->flags & BLITZDB_GEO_BOX) != 0;
    search->area.east_m = (search->area.is_box ? query->width / 2 : query->radius) * query->unit_m;
    search->area.north_m = (search->area.is_box ? query->height / 2 : query->radius) * query->unit_m;
    return true;
}

/**
 * Compares two matches by sort key. Matches at the same distance stay in the order in which they were found.
 */
static int compare_matches(const void *first, const void *second) {
    const struct geo_match *a = first, *b = second;
    if (a->sort_key != b->sort_key)
        return a->sort_key > b->sort_key ? 1 : -1;
    return (a->name_offset > b->name_offset) - (a->name_offset < b->name_offset);
}

/** Sorts the matches if the query has an order, and drops those beyond its limit. */
static void keep_best(struct geo_search *search) {
    struct geo_match *matches = (struct geo_match *)(void *)search->matches.data;
    const uint64_t limit = search->query.limit;
    if ((search->query.flags & GEO_ORDERS) != 0 && search->count > 1)
        qsort(matches, search->count, sizeof *matches, compare_matches);
    if (limit == 0 || search->count <= limit)
        return;
    search->count = limit;
    search->matches.size = limit * sizeof *matches;
    search->sort_key_max = matches[limit - 1].sort_key;
}

/** Keeps a member if it can be a result. Returns a status, or 1 if the search has enough matches. */
static int consider(void *user, const blitzdb_element *member) {
    struct geo_search *search = user;
    const blitzdb_geo_query *query = &search->query;
    struct geo_match match = {member->score, .name_offset = search->names.size, .name_size = member->size};
    if (search->work_left-- == 0)
        return BLITZDB_TOO_LARGE;
    if (!bzd_geohash_contains(&search->area, bzd_geohash_decode(member->score), &match.sort_key))
        return 0;
    if ((query->flags & BLITZDB_GEO_FARTHEST_FIRST) != 0)
        match.sort_key = -match.sort_key;
    if (match.sort_key > search->sort_key_max)
        return 0;
    /* The extra byte keeps the offsets unique even for empty names, since ties are sorted by offset. */
    if (bzd_buffer_reserve(&search->names, member->size + 1) != BLITZDB_OK ||
        bzd_buffer_append(&search->matches, &match, sizeof match) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    memcpy(search->names.data + match.name_offset, member->data, member->size);
    search->names.size += member->size + 1;
    /* For a small limit, dropping the worst matches as they accumulate avoids sorting all of them. */
    if (++search->count == 2 * query->limit && query->limit <= search->candidates / 8)
        keep_best(search);
    return search->count == query->limit && (query->flags & BLITZDB_GEO_ANY) != 0;
}

/**
 * Finds the score ranges that cover an area, and passes their members to consider(). If there are more than
 * `most` members, it only counts them.
 */
static blitzdb_status visit_ranges(struct geo_search *search, const struct bzd_value *set,
                                   const struct bzd_area *area, uint64_t most) {
    struct bzd_geohash_range cells[BZD_GEOHASH_RANGES_MAX];
    struct bzd_rank_range ranks[BZD_GEOHASH_RANGES_MAX];
    const size_t cell_count = bzd_geohash_cover(area, cells);
    int result = 0;
    search->candidates = search->count = search->matches.size = search->names.size = 0;
    for (size_t i = 0; i < cell_count && result == 0; i++) {
        const blitzdb_range range = {sizeof range, BLITZDB_RANGE_SCORE, BLITZDB_RANGE_WITHOUT_MAX,
                                     .min_score = cells[i].min, .max_score = cells[i].end};
        ranks[i].count = 0;
        result = bzd_rank_range_find(set, &range, 0, &ranks[i]);
        search->candidates += ranks[i].count;
    }
    if (search->candidates > most)
        return result;
    if (search->candidates > search->work_left && (search->query.flags & BLITZDB_GEO_ANY) == 0)
        return BLITZDB_TOO_LARGE;
    for (size_t i = 0; i < cell_count && result == 0; i++)
        result = bzd_rank_range_show(set, &ranks[i], consider, search);
    return result < 0 ? result : BLITZDB_OK;
}

/** Works like visit_ranges() for the part of the area within a distance, which may be INFINITY. */
static blitzdb_status visit_within(struct geo_search *search, const struct bzd_value *set, double radius_m,
                                   uint64_t most) {
    struct bzd_area area = search->area;
    if (radius_m < INFINITY) {
        area.is_box = false;
        area.east_m = area.north_m = radius_m;
    }
    search->sort_key_max = radius_m;
    return visit_ranges(search, set, &area, most);
}

/**
 * Collects the matches. A search for the few nearest members of a crowded area tries circles around the
 * center first. The radius shrinks until the circle has few candidates, and then grows until the circle has
 * enough matches. The search falls back to the whole area when a circle no longer fits into it, or would save
 * little work.
 */
static blitzdb_status collect_matches(struct geo_search *search, const struct bzd_value *set) {
    /* RADIUS_MAX_M keeps the circles away from the poles, where bzd_geohash_cover() misses cells. */
    enum { CANDIDATES_PER_MATCH = 16, SPARE_CANDIDATES = 128 };
    constexpr int RADIUS_MIN_M = 1;
    constexpr int RADIUS_MAX_M = 500000;
    const uint64_t limit = search->query.limit;
    const bool wants_nearest =
        (search->query.flags & (GEO_ORDERS | BLITZDB_GEO_ANY)) == BLITZDB_GEO_NEAREST_FIRST && limit > 0 &&
        limit <= UINT32_MAX;
    const uint64_t few = wants_nearest ? CANDIDATES_PER_MATCH * limit + SPARE_CANDIDATES : UINT64_MAX;
    blitzdb_status status = visit_within(search, set, INFINITY, few);
    if (status != BLITZDB_OK || search->candidates <= few)
        return status;

    const uint64_t many = search->candidates / 4;
    double edge_m = search->area.east_m < search->area.north_m ? search->area.east_m : search->area.north_m;
    edge_m = edge_m < RADIUS_MAX_M ? edge_m : RADIUS_MAX_M;
    double radius_m = edge_m;
    do {
        radius_m /= 4;
        status = visit_within(search, set, radius_m, few);
    } while (status == BLITZDB_OK && search->candidates > few && radius_m > RADIUS_MIN_M);
    while (status == BLITZDB_OK && search->count < limit && radius_m < INFINITY) {
        const bool gives_up = search->candidates > many || 2 * radius_m >= edge_m;
        radius_m = gives_up ? INFINITY : 2 * radius_m;
        status = visit_within(search, set, radius_m, gives_up ? UINT64_MAX : many);
    }
    return status;
}

static blitzdb_status visit_key(struct geo_search *search, const blitzdb *db, struct bzd_slice key,
                                bool only_counts) {
    struct bzd_reading reading;
    blitzdb_status status = bzd_reading_begin(&reading, db, key, BLITZDB_TYPE_SORTED_SET);
    if (status != BLITZDB_OK)
        return status;
    /* Force a read view, because a search does too much work per member to hold the key's lock. */
    if (!only_counts)
        bzd_reading_expect(&reading, BZD_FEW_ELEMENTS + 1);
    if (bzd_value_count(&reading.value) > 0)
        status = !place_area(search, &reading.value) ? BLITZDB_NOT_FOUND
                 : only_counts                       ? visit_ranges(search, &reading.value, &search->area, 0)
                                                     : collect_matches(search, &reading.value);
    bzd_reading_end(&reading);
    return status;
}

static blitzdb_status find_matches(struct geo_search *search, const blitzdb *db, struct bzd_slice key) {
    search->count = 0;
    search->work_left = search->query.work_max != 0 ? search->query.work_max : UINT64_MAX;
    blitzdb_status status = visit_key(search, db, key, false);
    keep_best(search);
    return status;
}

static blitzdb_geo_member member_at(const struct geo_search *search, size_t index) {
    const struct geo_match *match = (const struct geo_match *)(const void *)search->matches.data + index;
    return (blitzdb_geo_member){search->names.data + match->name_offset, match->name_size,
                                bzd_geohash_decode(match->score),
                                fabs(match->sort_key) / search->query.unit_m, match->score};
}

blitzdb_status blitzdb_geo_search(blitzdb *db, const void *key, size_t key_size,
                                  const blitzdb_geo_query *query, blitzdb_geo_member_fn see, void *user,
                                  uint64_t *count_out) {
    struct geo_search search;
    blitzdb_status status = begin_search(&search, db, query);
    if (status == BLITZDB_OK)
        status = find_matches(&search, db, bzd_slice_of(key, key_size));
    if (status == BLITZDB_OK && count_out != NULL)
        *count_out = search.count;
    for (size_t i = 0; status == BLITZDB_OK && see != NULL && i < search.count; i++) {
        const blitzdb_geo_member member = member_at(&search, i);
        if (see(user, &member) != 0)
            break;
    }
    end_search(&search);
    return status;
}

blitzdb_status blitzdb_geo_estimate(blitzdb *db, const void *key, size_t key_size,
                                    const blitzdb_geo_query *query, uint64_t *count_out) {
    struct geo_search search;
    blitzdb_status status = count_out != NULL ? begin_search(&search, db, query) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = visit_key(&search, db, bzd_slice_of(key, key_size), true);
    if (status == BLITZDB_OK)
        *count_out = search.candidates;
    return status;
}

static blitzdb_status derive_matches(void *user, size_t count, blitzdb *const sources[], blitzdb *result) {
    struct geo_search *search = user;
    const bool stores_distance = (search->query.flags & BLITZDB_GEO_STORE_DISTANCE) != 0;
    (void)count;
    blitzdb_status status = find_matches(search, sources[0], bzd_slice_of(NULL, 0));
    if (status != BLITZDB_OK || search->count == 0)
        return status;
    /* One call for all members lets the sorted set load them in bulk. */
    blitzdb_element *elements = bzd_alloc(search->matches.env, search->count * sizeof *elements);
    if (elements == NULL)
        return BLITZDB_NO_MEMORY;
    for (size_t i = 0; i < search->count; i++) {
        const blitzdb_geo_member member = member_at(search, i);
        elements[i] = (blitzdb_element){.data = member.data,
                                        .size = member.size,
                                        .score = stores_distance ? member.distance : member.score};
    }
    status =
        blitzdb_collection_add(result, NULL, 0, BLITZDB_TYPE_SORTED_SET, search->count, elements, 0, NULL);
    bzd_free(search->matches.env, elements);
    return status;
}

static blitzdb_status run_batched_store(const struct bzd_call *call, blitzdb *inside) {
    blitzdb_geo_query query;
    memcpy(&query, call->arguments.data, sizeof query);
    query.member = call->more.data;
    return blitzdb_geo_store(inside, call->sources, &call->target, &query, NULL);
}

static blitzdb_status add_to_batch(blitzdb *db, const blitzdb_key *source, const blitzdb_key *target,
                                   const blitzdb_geo_query *query) {
    const struct bzd_call call = {.run = run_batched_store,
                                  .count = 1,
                                  .sources = source,
                                  .target = *target,
                                  .growth = target->size + BZD_ANCHOR_SIZE_MAX,
                                  .arguments = bzd_slice_of(query, sizeof *query),
                                  .more = bzd_slice_of(query->member, query->member_size)};
    return bzd_call_submit(&call, db);
}

blitzdb_status blitzdb_geo_store(blitzdb *db, const blitzdb_key *source, const blitzdb_key *target,
                                 const blitzdb_geo_query *query, blitzdb_outcome *outcome_out) {
    struct geo_search search;
    blitzdb_status status = target != NULL ? begin_search(&search, db, query) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = bzd_check_keys(db->core, 1, source, target);
    if (status != BLITZDB_OK)
        return status;
    if (db->scope != NULL && db->scope->batch != NULL)
        return add_to_batch(db, source, target, &search.query);
    status = blitzdb_derive(db, 1, source, target, derive_matches, &search, outcome_out);
    end_search(&search);
    return status;
}
