#ifndef BLITZDB_VALUE_H
#define BLITZDB_VALUE_H 
#include <blitzdb/collection.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb_value blitzdb_value;
enum blitzdb_copy_flags {
    BLITZDB_COPY_REPLACE = 1,
    BLITZDB_COPY_MOVE = 2,
};
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_copy(blitzdb *db, const blitzdb_key *from,
                                                          const blitzdb_key *to, unsigned flags);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_value_create(blitzdb *db, blitzdb_value **value_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_value_freeze(blitzdb *db, const void *key,
                                                                  size_t key_size, uint32_t type,
                                                                  blitzdb_value **value_out);
BLITZDB_API blitzdb *blitzdb_value_handle(blitzdb_value *value);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_value_store(blitzdb *db, const void *key,
                                                                 size_t key_size, const blitzdb_value *value,
                                                                 int64_t expire_at_ms, unsigned flags);
BLITZDB_API void blitzdb_value_destroy(blitzdb_value *value);
typedef blitzdb_status (*blitzdb_derive_fn)(void *user, size_t count, blitzdb *const sources[],
                                            blitzdb *result);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_derive(blitzdb *db, size_t count,
                                                            const blitzdb_key sources[],
                                                            const blitzdb_key *target,
                                                            blitzdb_derive_fn derive, void *user,
                                                            blitzdb_outcome *outcome_out);
enum blitzdb_combine_kind {
    BLITZDB_UNION = 0,
    BLITZDB_INTERSECTION = 1,
    BLITZDB_DIFFERENCE = 2,
};
enum blitzdb_aggregate {
    BLITZDB_AGGREGATE_SUM = 0,
    BLITZDB_AGGREGATE_MIN = 1,
    BLITZDB_AGGREGATE_MAX = 2,
};
typedef struct blitzdb_combine_options {
    size_t struct_size;
    uint32_t kind;
    uint32_t type;
    uint32_t aggregate;
    uint32_t reserved;
    const double *weights;
    uint64_t limit;
    const blitzdb_key *target;
} blitzdb_combine_options;
#define BLITZDB_COMBINE_OPTIONS_INIT BLITZDB_INIT(blitzdb_combine_options)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_combine(blitzdb *db, size_t count,
                                                             const blitzdb_key sources[],
                                                             const blitzdb_combine_options *options,
                                                             blitzdb_element_fn see, void *user,
                                                             blitzdb_outcome *outcome_out);
#ifdef __cplusplus
}
#endif
#endif
