#ifndef BLITZDB_SORTED_SET_H
#define BLITZDB_SORTED_SET_H 
#include <blitzdb/collection.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_add(blitzdb *db, const void *key,
                                                                    size_t key_size, const void *member,
                                                                    size_t member_size, double score);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_score(blitzdb *db, const void *key,
                                                                      size_t key_size, const void *member,
                                                                      size_t member_size, double *score_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_rank(blitzdb *db, const void *key,
                                                                     size_t key_size, const void *member,
                                                                     size_t member_size, unsigned flags,
                                                                     uint64_t *rank_out, double *score_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_remove(blitzdb *db, const void *key,
                                                                       size_t key_size, const void *member,
                                                                       size_t member_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_increment(blitzdb *db, const void *key,
                                                                          size_t key_size, const void *member,
                                                                          size_t member_size, double delta,
                                                                          unsigned flags, double *score_out,
                                                                          blitzdb_outcome *outcome_out);
#ifdef __cplusplus
}
#endif
#endif
