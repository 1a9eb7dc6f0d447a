#ifndef BLITZDB_HASH_H
#define BLITZDB_HASH_H 
#include <blitzdb/collection.h>
#include <blitzdb/expiry.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_set(blitzdb *db, const void *key, size_t key_size,
                                                              const void *field, size_t field_size,
                                                              const void *value, size_t value_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_get(blitzdb *db, const void *key, size_t key_size,
                                                              const void *field, size_t field_size,
                                                              void *buffer, size_t buffer_size,
                                                              size_t *size_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_del(blitzdb *db, const void *key, size_t key_size,
                                                              const void *field, size_t field_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_increment(blitzdb *db, const void *key,
                                                                    size_t key_size, const void *field,
                                                                    size_t field_size, int64_t delta,
                                                                    int64_t *result_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_increment_double(blitzdb *db, const void *key,
                                                                           size_t key_size, const void *field,
                                                                           size_t field_size, double delta,
                                                                           double *result_out);
enum blitzdb_field_result {
    BLITZDB_FIELD_ABSENT = -2,
    BLITZDB_FIELD_NO_EXPIRY = -1,
    BLITZDB_FIELD_REFUSED = 0,
    BLITZDB_FIELD_CHANGED = 1,
    BLITZDB_FIELD_REMOVED = 2,
};
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_expire_at(
    blitzdb *db, const void *key, size_t key_size, size_t count, const blitzdb_element fields[],
    int64_t expire_at_ms, unsigned flags, int32_t results_out[], blitzdb_outcome *outcome_out);
#ifdef __cplusplus
}
#endif
#endif
