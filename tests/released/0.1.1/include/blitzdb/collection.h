#ifndef BLITZDB_COLLECTION_H
#define BLITZDB_COLLECTION_H 
#include <blitzdb/batch.h>
#include <blitzdb/transaction.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb_element {
    const void *data;
    size_t size;
    const void *value;
    size_t value_size;
    double score;
    int64_t expire_at_ms;
} blitzdb_element;
typedef int (*blitzdb_element_fn)(void *user, const blitzdb_element *element);
typedef struct blitzdb_outcome {
    uint64_t added;
    uint64_t updated;
    uint64_t removed;
    uint64_t length;
} blitzdb_outcome;
enum blitzdb_element_flags {
    BLITZDB_ONLY_NEW = 1,
    BLITZDB_ONLY_EXISTING = 2,
    BLITZDB_ONLY_GREATER = 4,
    BLITZDB_ONLY_LESS = 8,
    BLITZDB_KEEP_EXPIRY = 16,
};
enum blitzdb_range_kind {
    BLITZDB_RANGE_ALL = 0,
    BLITZDB_RANGE_RANK = 1,
    BLITZDB_RANGE_SCORE = 2,
    BLITZDB_RANGE_BYTES = 3,
};
enum blitzdb_range_flags {
    BLITZDB_RANGE_REVERSE = 1,
    BLITZDB_RANGE_WITHOUT_MIN = 2,
    BLITZDB_RANGE_WITHOUT_MAX = 4,
};
typedef struct blitzdb_range {
    size_t struct_size;
    uint32_t kind;
    uint32_t flags;
    int64_t first;
    int64_t last;
    double min_score;
    double max_score;
    const void *min;
    size_t min_size;
    const void *max;
    size_t max_size;
    uint64_t offset;
    uint64_t limit;
} blitzdb_range;
#define BLITZDB_RANGE_INIT BLITZDB_INIT(blitzdb_range)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_type_of(blitzdb *db, const void *key, size_t key_size,
                                                             uint32_t *type_out);
BLITZDB_API const char *blitzdb_type_name(uint32_t type);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_length(blitzdb *db, const void *key,
                                                                       size_t key_size, uint32_t type,
                                                                       uint64_t *length_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_range(blitzdb *db, const void *key,
                                                                      size_t key_size, uint32_t type,
                                                                      const blitzdb_range *range,
                                                                      blitzdb_element_fn see, void *user,
                                                                      uint64_t *count_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_find(blitzdb *db, const void *key,
                                                                     size_t key_size, uint32_t type,
                                                                     size_t count,
                                                                     const blitzdb_element names[],
                                                                     blitzdb_element_fn see, void *user);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_walk(blitzdb *db, const void *key,
                                                                     size_t key_size, uint32_t type,
                                                                     uint64_t *cursor, size_t count,
                                                                     blitzdb_element_fn see, void *user);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_sample(blitzdb *db, const void *key,
                                                                       size_t key_size, uint32_t type,
                                                                       int64_t count, blitzdb_element_fn see,
                                                                       void *user, uint64_t *count_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_collection_add(blitzdb *db, const void *key, size_t key_size, uint32_t type, size_t count,
                       const blitzdb_element elements[], unsigned flags, blitzdb_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_remove(blitzdb *db, const void *key,
                                                                       size_t key_size, uint32_t type,
                                                                       size_t count,
                                                                       const blitzdb_element names[],
                                                                       blitzdb_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_take(blitzdb *db, const void *key,
                                                                     size_t key_size, uint32_t type,
                                                                     const blitzdb_range *range,
                                                                     blitzdb_element_fn see, void *user,
                                                                     blitzdb_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_handle(blitzdb_txn *txn, unsigned keyspace,
                                                                blitzdb **handle_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_handle(blitzdb_batch *batch, blitzdb **handle_out);
#ifdef __cplusplus
}
#endif
#endif
