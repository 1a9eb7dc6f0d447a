#ifndef BLITZDB_WRITE_H
#define BLITZDB_WRITE_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set(blitzdb *db, const void *key, size_t key_size,
                                                         const void *value, size_t value_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_del(blitzdb *db, const void *key, size_t key_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_increment(blitzdb *db, const void *key, size_t key_size,
                                                               int64_t delta, int64_t *result_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_increment_double(blitzdb *db, const void *key,
                                                                      size_t key_size, double delta,
                                                                      double *result_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_append(blitzdb *db, const void *key, size_t key_size,
                                                            const void *data, size_t data_size,
                                                            size_t *value_size_out);
enum blitzdb_condition {
    BLITZDB_IF_ANY = 0,
    BLITZDB_IF_ABSENT = 1,
    BLITZDB_IF_PRESENT = 2,
    BLITZDB_IF_EQUAL = 3,
};
typedef struct blitzdb_set_options {
    size_t struct_size;
    uint32_t condition;
    uint32_t durability;
    int64_t ttl_ms;
    int64_t
        expire_at_ms;
    uint32_t keep_ttl;
    uint32_t reserved;
    const void *expected;
    size_t expected_size;
    void **old_value_out;
    size_t *old_size_out;
} blitzdb_set_options;
#define BLITZDB_SET_OPTIONS_INIT BLITZDB_INIT(blitzdb_set_options)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_with(blitzdb *db, const void *key, size_t key_size,
                                                              const void *value, size_t value_size,
                                                              const blitzdb_set_options *options);
#ifdef __cplusplus
}
#endif
#endif
