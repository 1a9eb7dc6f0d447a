/**
 * @file
 * @brief Geospatial data: members of a sorted set that have a position on the earth.
 *
 * A member's position is stored as its score, a geohash of 52 bits, so it is accurate to about 0.6 metres.
 * The calls of sorted_set.h and collection.h count, list and remove the members. Scores, distances and search
 * results are the same as in Redis. Distances are measured on a sphere and may be off by up to 0.5 %.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_GEO_H
#define BLITZDB_GEO_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The greatest longitude, east or west, in degrees. */
#define BLITZDB_GEO_LONGITUDE_MAX 180.0
/** The greatest latitude, north or south, in degrees. It is the limit of the Web Mercator projection. */
#define BLITZDB_GEO_LATITUDE_MAX 85.05112878
/** The size of a geohash as text: 11 characters and a terminating zero. */
#define BLITZDB_GEO_HASH_SIZE 12

/** A position in degrees. */
typedef struct blitzdb_geo_point {
    double longitude; /**< east is positive */
    double latitude;  /**< north is positive */
} blitzdb_geo_point;

/** A member with its position. blitzdb_geo_add() reads only `data`, `size` and `point`. */
typedef struct blitzdb_geo_member {
    const void *data;        /**< the member's name */
    size_t size;             /**< its size in bytes */
    blitzdb_geo_point point; /**< its position */
    double distance;         /**< the distance from the center of the search, in the unit of the query */
    double score;            /**< its score in the sorted set */
} blitzdb_geo_member;

/**
 * Receives one member, which is valid until the callback returns. A result other than 0 stops the listing.
 */
typedef int (*blitzdb_geo_member_fn)(void *user, const blitzdb_geo_member *member);

/**
 * @brief Adds members, or moves them to new positions (GEOADD).
 *
 * @param[in] db any handle.
 * @param[in] key,key_size the key.
 * @param[in] count,members the members; they are copied.
 * @param[in] flags 0, ::BLITZDB_ONLY_NEW or ::BLITZDB_ONLY_EXISTING.
 * @param[out] outcome_out how many were `added` and how many were moved (`updated`); may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_OUT_OF_RANGE a position is beyond the limits above, or NaN; nothing was changed.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length of the set, for each member.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_geo_add(blitzdb *db, const void *key, size_t key_size,
                                                             size_t count, const blitzdb_geo_member members[],
                                                             unsigned flags, blitzdb_outcome *outcome_out);

/**
 * @brief Returns the positions of members (GEOPOS).
 *
 * @param[in] db any handle except that of a batch.
 * @param[in] key,key_size the key.
 * @param[in] count,names the members; only `data` and `size` are read.
 * @param[out] points_out `count` positions. Both coordinates are NaN for a member that is absent.
 * @retval BLITZDB_OK success, even if the key is absent.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length of the set, for each member.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_geo_positions(blitzdb *db, const void *key,
                                                                   size_t key_size, size_t count,
                                                                   const blitzdb_element names[],
                                                                   blitzdb_geo_point points_out[]);

/**
 * @brief Returns the distance between two members (GEODIST).
 *
 * @param[in] db any handle except that of a batch.
 * @param[in] key,key_size the key.
 * @param[in] from,from_size one member.
 * @param[in] to,to_size the other member.
 * @param[out] distance_m_out the distance in metres.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key or one of the members is absent.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length of the set.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_geo_distance(blitzdb *db, const void *key,
                                                                  size_t key_size, const void *from,
                                                                  size_t from_size, const void *to,
                                                                  size_t to_size, double *distance_m_out);

/**
 * @brief Writes the standard geohash of a position (GEOHASH). As in Redis, the last character is always `0`.
 *
 * @param[in] point the position.
 * @param[out] text_out the geohash, zero-terminated.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_OUT_OF_RANGE the position is beyond the limits above, or NaN.
 * @retval BLITZDB_INVALID an argument is NULL.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_geo_hash(const blitzdb_geo_point *point,
                                                              char text_out[BLITZDB_GEO_HASH_SIZE]);

/** Options of a search, combined with `|`. */
enum blitzdb_geo_flags {
    BLITZDB_GEO_BOX = 1,             /**< the area is a box of `width` and `height`, not a circle */
    BLITZDB_GEO_NEAREST_FIRST = 2,   /**< sorts by ascending distance; the default if there is a `limit` */
    BLITZDB_GEO_FARTHEST_FIRST = 4,  /**< sorts by descending distance */
    BLITZDB_GEO_ANY = 8,             /**< stops at the first `limit` matches, which need not be the nearest */
    BLITZDB_GEO_STORE_DISTANCE = 16, /**< blitzdb_geo_store() stores distances as scores, not positions */
};

/**
 * Trigonometric functions that replace the built-in ones. The library has built-in functions so that it does
 * not need libm. With the built-in functions, fewer than 1 % of distances differ from those computed with
 * glibc, and only in the last bits. Pass `sin`, `cos` and `asin` if distances must equal those of a Redis
 * server on the same machine bit for bit.
 */
typedef struct blitzdb_geo_math {
    double (*sine)(double);    /**< returns the sine of an angle in radians */
    double (*cosine)(double);  /**< returns the cosine of an angle in radians */
    double (*arcsine)(double); /**< returns the arcsine in radians */
} blitzdb_geo_math;

/** The area of a search, and which of its members are wanted. */
typedef struct blitzdb_geo_query {
    size_t struct_size;           /**< sizeof(blitzdb_geo_query) */
    blitzdb_geo_point center;     /**< the center of the area, unless `member` is set */
    const void *member;           /**< the member whose position is the center; default: none */
    size_t member_size;           /**< its size in bytes */
    double radius;                /**< the radius of a circle */
    double width;                 /**< the width of a box, from west to east */
    double height;                /**< the height of a box, from south to north */
    double unit_m;                /**< the unit of these sizes and of distances, in metres; default: 1 */
    uint64_t limit;               /**< the greatest number of results; default: no limit */
    uint32_t flags;               /**< ::blitzdb_geo_flags; default: a circle, in no particular order */
    uint32_t work_max;            /**< the most members that the search may examine; default: no limit */
    const blitzdb_geo_math *math; /**< default: the library's own functions */
} blitzdb_geo_query;

/** Initializer for blitzdb_geo_query. */
#define BLITZDB_GEO_QUERY_INIT BLITZDB_INIT(blitzdb_geo_query)

/**
 * @brief Lists the members in a circle or a box (GEOSEARCH).
 *
 * The search reads a copy-on-write view of the set, so it does not block writers. Like Redis, it can miss
 * members at exactly 180 degrees east or at the greatest latitude, and some members if the area includes a
 * pole.
 *
 * A search that would exceed `work_max` returns ::BLITZDB_TOO_LARGE before it lists anything. An event loop
 * can then repeat it on another thread.
 *
 * @param[in] db any handle except that of a batch.
 * @param[in] key,key_size the key. An absent key has no results, even if the center is a member.
 * @param[in] query what to search for.
 * @param[in] see,user called for each result, after the search; NULL only counts the results.
 * @param[out] count_out the number of results, written before the first call of `see`; may be NULL.
 * @retval BLITZDB_OK success, even if nothing was found.
 * @retval BLITZDB_NOT_FOUND the set does not contain the member that is the center.
 * @retval BLITZDB_OUT_OF_RANGE the center is beyond the limits above, or a size is negative or NaN.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length of the set, and O(n log k) for k results among n members in and near the area. If
 * the query asks for the k nearest members and they lie well inside the area, n counts only the members close
 * to these results.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_geo_search(blitzdb *db, const void *key, size_t key_size,
                                                                const blitzdb_geo_query *query,
                                                                blitzdb_geo_member_fn see, void *user,
                                                                uint64_t *count_out);

/**
 * @brief Stores the results of a search as a sorted set (GEOSEARCHSTORE).
 *
 * A search that would exceed `work_max` returns ::BLITZDB_TOO_LARGE and changes nothing.
 *
 * @param[in] db any handle except that of a value. A transaction must have named both keys.
 * @param[in] source the key that is searched.
 * @param[in] target loses its old value and its expiry. It is removed if there are no results.
 * @param[in] query what to search for. A batch copies it, but not the structure that `math` points to.
 * @param[out] outcome_out the `length` of the result; `removed` is 1 if the target existed. May be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the set does not contain the member that is the center.
 * @retval BLITZDB_OUT_OF_RANGE the center is beyond the limits above, or a size is negative or NaN.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * that of blitzdb_geo_search().
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_geo_store(blitzdb *db, const blitzdb_key *source,
                                                               const blitzdb_key *target,
                                                               const blitzdb_geo_query *query,
                                                               blitzdb_outcome *outcome_out);

/**
 * @brief Counts the members in and near an area without reading them.
 *
 * The count is the number of members that a search without a `limit` would examine. The call ignores `limit`
 * and `work_max`.
 *
 * @param[in] db any handle except that of a batch.
 * @param[in] key,key_size the key.
 * @param[in] query the area.
 * @param[out] count_out the number of members.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the set does not contain the member that is the center.
 * @retval BLITZDB_OUT_OF_RANGE the center is beyond the limits above, or a size is negative or NaN.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length of the set.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_geo_estimate(blitzdb *db, const void *key,
                                                                  size_t key_size,
                                                                  const blitzdb_geo_query *query,
                                                                  uint64_t *count_out);

#ifdef __cplusplus
}
#endif

#endif
