/** The calls of geo.h on single members. */
#include <math.h>

#include "geo/geohash.h"
#include "write/core.h"

static bool encode_members(size_t count, const blitzdb_geo_member members[], blitzdb_element elements_out[]) {
    for (size_t i = 0; i < count; i++) {
        if (!bzd_geohash_is_valid(members[i].point))
            return false;
        elements_out[i] = (blitzdb_element){
            .data = members[i].data, .size = members[i].size, .score = bzd_geohash_encode(members[i].point)};
    }
    return true;
}

blitzdb_status blitzdb_geo_add(blitzdb *db, const void *key, size_t key_size, size_t count,
                               const blitzdb_geo_member members[], unsigned flags,
                               blitzdb_outcome *outcome_out) {
    enum { ON_STACK = 32 };
    blitzdb_element few[ON_STACK];
    blitzdb_status status = bzd_enter_any(db);
    if (status != BLITZDB_OK)
        return status;
    if (!bzd_size_is_valid(members, count) || count > SIZE_MAX / sizeof *few || flags > BLITZDB_ONLY_EXISTING)
        return BLITZDB_INVALID;
    blitzdb_element *elements = count <= ON_STACK ? few : bzd_alloc(&db->core->env, count * sizeof *few);
    if (elements == NULL)
        return BLITZDB_NO_MEMORY;
    if (encode_members(count, members, elements))
        status = blitzdb_collection_add(db, key, key_size, BLITZDB_TYPE_SORTED_SET, count,
                                        count > 0 ? elements : NULL, flags, outcome_out);
    else
        status = BLITZDB_OUT_OF_RANGE;
    if (elements != few)
        bzd_free(&db->core->env, elements);
    return status;
}

static int note_position(void *user, const blitzdb_element *member) {
    blitzdb_geo_point **next = user;
    *(*next)++ = member != NULL ? bzd_geohash_decode(member->score) : (blitzdb_geo_point){NAN, NAN};
    return 0;
}

blitzdb_status blitzdb_geo_positions(blitzdb *db, const void *key, size_t key_size, size_t count,
                                     const blitzdb_element names[], blitzdb_geo_point points_out[]) {
    if (!bzd_size_is_valid(points_out, count))
        return BLITZDB_INVALID;
    return blitzdb_collection_find(db, key, key_size, BLITZDB_TYPE_SORTED_SET, count, names, note_position,
                                   (void *)&points_out);
}

blitzdb_status blitzdb_geo_distance(blitzdb *db, const void *key, size_t key_size, const void *from,
                                    size_t from_size, const void *to, size_t to_size,
                                    double *distance_m_out) {
    const blitzdb_element names[] = {{.data = from, .size = from_size}, {.data = to, .size = to_size}};
    blitzdb_geo_point ends[2];
    blitzdb_status status =
        distance_m_out != NULL ? blitzdb_geo_positions(db, key, key_size, 2, names, ends) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    if (isnan(ends[0].longitude) || isnan(ends[1].longitude))
        return BLITZDB_NOT_FOUND;
    const struct bzd_area origin = bzd_geohash_area(ends[0], NULL);
    *distance_m_out = bzd_geohash_distance_m(&origin, ends[1]);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_geo_hash(const blitzdb_geo_point *point, char text_out[BLITZDB_GEO_HASH_SIZE]) {
    if (point == NULL || text_out == NULL)
        return BLITZDB_INVALID;
    if (!bzd_geohash_is_valid(*point))
        return BLITZDB_OUT_OF_RANGE;
    bzd_geohash_text(*point, text_out);
    return BLITZDB_OK;
}
