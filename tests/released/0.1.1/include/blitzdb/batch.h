#ifndef BLITZDB_BATCH_H
#define BLITZDB_BATCH_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#include <blitzdb/write.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb_batch blitzdb_batch;
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_create(blitzdb *db, blitzdb_batch **batch_out);
BLITZDB_API void blitzdb_batch_destroy(blitzdb_batch *batch);
BLITZDB_API void blitzdb_batch_clear(blitzdb_batch *batch);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_select(blitzdb_batch *batch, unsigned keyspace);
BLITZDB_API size_t blitzdb_batch_count(const blitzdb_batch *batch);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_set(blitzdb_batch *batch, const void *key,
                                                               size_t key_size, const void *value,
                                                               size_t value_size,
                                                               const blitzdb_set_options *options);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_del(blitzdb_batch *batch, const void *key,
                                                               size_t key_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_increment(blitzdb_batch *batch, const void *key,
                                                                     size_t key_size, int64_t delta);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_append(blitzdb_batch *batch, const void *key,
                                                                  size_t key_size, const void *data,
                                                                  size_t data_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_expire_at(blitzdb_batch *batch, const void *key,
                                                                     size_t key_size, int64_t expire_at_ms);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_check_present(blitzdb_batch *batch,
                                                                         const void *key, size_t key_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_check_absent(blitzdb_batch *batch, const void *key,
                                                                        size_t key_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_commit(blitzdb_batch *batch, unsigned durability,
                                                                  size_t *failed_index_out);
#ifdef __cplusplus
}
#endif
#endif
