#ifndef BLITZDB_READ_H
#define BLITZDB_READ_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_get(blitzdb *db, const void *key, size_t key_size,
                                                         void *buffer, size_t buffer_size,
                                                         size_t *value_size_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_exists(blitzdb *db, const void *key, size_t key_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_get_alloc(blitzdb *db, const void *key, size_t key_size,
                                                               void **value_out, size_t *value_size_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_mget(blitzdb *db, size_t count, const void *const keys[],
                                                          const size_t key_sizes[], void *const buffers[],
                                                          const size_t buffer_sizes[],
                                                          size_t value_sizes_out[],
                                                          blitzdb_status statuses_out[]);
typedef struct blitzdb_view_entry {
    size_t index;
    const void *value;
    size_t value_size;
    int64_t expire_at_ms;
    uint32_t type;
} blitzdb_view_entry;
typedef void (*blitzdb_view_fn)(void *user, const blitzdb_view_entry *entry);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_view(blitzdb *db, size_t count, const void *const keys[],
                                                          const size_t key_sizes[], blitzdb_view_fn view,
                                                          void *user);
typedef struct blitzdb_pinned blitzdb_pinned;
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_get_pinned(blitzdb *db, const void *key, size_t key_size,
                                                                blitzdb_pinned **pinned_out,
                                                                const void **value_out,
                                                                size_t *value_size_out);
BLITZDB_API void blitzdb_unpin(blitzdb_pinned *pinned);
BLITZDB_API void blitzdb_prefetch(blitzdb *db, size_t count, const void *const keys[],
                                  const size_t key_sizes[]);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_view_ahead(blitzdb *db, size_t count, size_t ahead,
                                                                const void *const keys[],
                                                                const size_t key_sizes[],
                                                                blitzdb_view_fn view, void *user);
#ifdef __cplusplus
}
#endif
#endif
