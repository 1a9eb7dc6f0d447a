#ifndef BLITZDB_SET_H
#define BLITZDB_SET_H 
#include <blitzdb/collection.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_add(blitzdb *db, const void *key, size_t key_size,
                                                             const void *member, size_t member_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_contains(blitzdb *db, const void *key,
                                                                  size_t key_size, const void *member,
                                                                  size_t member_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_remove(blitzdb *db, const void *key, size_t key_size,
                                                                const void *member, size_t member_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_pop(blitzdb *db, const void *key, size_t key_size,
                                                             uint64_t count, blitzdb_element_fn see,
                                                             void *user, blitzdb_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_move(blitzdb *db, const void *key, size_t key_size,
                                                              const void *to, size_t to_size,
                                                              const void *member, size_t member_size,
                                                              blitzdb_outcome *outcome_out);
#ifdef __cplusplus
}
#endif
#endif
