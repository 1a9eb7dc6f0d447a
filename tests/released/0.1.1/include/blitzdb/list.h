#ifndef BLITZDB_LIST_H
#define BLITZDB_LIST_H 
#include <blitzdb/collection.h>
#ifdef __cplusplus
extern "C" {
#endif
enum blitzdb_list_end {
    BLITZDB_LIST_HEAD = 0,
    BLITZDB_LIST_TAIL = 1,
};
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_push(blitzdb *db, const void *key, size_t key_size,
                                                               unsigned end, const void *data, size_t size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_pop(blitzdb *db, const void *key, size_t key_size,
                                                              unsigned end, void *buffer, size_t buffer_size,
                                                              size_t *size_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_list_push_many(blitzdb *db, const void *key, size_t key_size, unsigned end, size_t count,
                       const blitzdb_element elements[], unsigned flags, blitzdb_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_get(blitzdb *db, const void *key, size_t key_size,
                                                              int64_t index, void *buffer, size_t buffer_size,
                                                              size_t *size_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_set(blitzdb *db, const void *key, size_t key_size,
                                                              int64_t index, const void *data, size_t size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_splice(blitzdb *db, const void *key,
                                                                 size_t key_size, int64_t start, int64_t stop,
                                                                 size_t count,
                                                                 const blitzdb_element elements[],
                                                                 blitzdb_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_insert(blitzdb *db, const void *key,
                                                                 size_t key_size, unsigned side,
                                                                 const void *pivot, size_t pivot_size,
                                                                 const void *data, size_t size,
                                                                 blitzdb_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_remove(blitzdb *db, const void *key,
                                                                 size_t key_size, int64_t count,
                                                                 const void *data, size_t size,
                                                                 blitzdb_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_trim(blitzdb *db, const void *key, size_t key_size,
                                                               int64_t first, int64_t last,
                                                               blitzdb_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_move(blitzdb *db, const void *key, size_t key_size,
                                                               unsigned end, const void *to, size_t to_size,
                                                               unsigned to_end, blitzdb_element_fn see,
                                                               void *user, blitzdb_outcome *outcome_out);
#ifdef __cplusplus
}
#endif
#endif
