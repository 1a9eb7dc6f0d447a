#ifndef BLITZDB_EXPIRY_H
#define BLITZDB_EXPIRY_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
#define BLITZDB_EXPIRE_MAX_MS ((int64_t)1 << 47)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_expire(blitzdb *db, const void *key, size_t key_size,
                                                            int64_t ttl_ms);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_ttl(blitzdb *db, const void *key, size_t key_size,
                                                         int64_t *ttl_ms_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_persist(blitzdb *db, const void *key, size_t key_size);
enum blitzdb_expire_flags {
    BLITZDB_EXPIRE_IF_NONE = 1,
    BLITZDB_EXPIRE_IF_SET = 2,
    BLITZDB_EXPIRE_IF_GREATER = 4,
    BLITZDB_EXPIRE_IF_LESS = 8,
    BLITZDB_EXPIRE_FROM_NOW =
        16,
};
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_expire_at(blitzdb *db, const void *key, size_t key_size,
                                                               int64_t expire_at_ms, unsigned flags);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_expire_time(blitzdb *db, const void *key,
                                                                 size_t key_size, int64_t *expire_at_ms_out);
#ifdef __cplusplus
}
#endif
#endif
