#ifndef BLITZDB_EVICTION_H
#define BLITZDB_EVICTION_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
enum blitzdb_eviction {
    BLITZDB_EVICTION_NONE = 0,
    BLITZDB_EVICTION_ALLKEYS_LRU = 1,
    BLITZDB_EVICTION_VOLATILE_LRU = 2,
    BLITZDB_EVICTION_ALLKEYS_RANDOM = 3,
    BLITZDB_EVICTION_VOLATILE_RANDOM = 4,
    BLITZDB_EVICTION_VOLATILE_TTL = 5,
    BLITZDB_EVICTION_ALLKEYS_LFU = 6,
    BLITZDB_EVICTION_VOLATILE_LFU = 7,
};
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_memory_limit(blitzdb *db, uint64_t limit_bytes,
                                                                      unsigned eviction);
typedef struct blitzdb_key_info {
    size_t struct_size;
    uint64_t value_size;
    uint64_t memory_bytes;
    int64_t expire_at_ms;
    uint32_t use;
    uint32_t reserved;
} blitzdb_key_info;
#define BLITZDB_KEY_INFO_INIT BLITZDB_INIT(blitzdb_key_info)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_inspect(blitzdb *db, const void *key, size_t key_size,
                                                             blitzdb_key_info *info);
#ifdef __cplusplus
}
#endif
#endif
