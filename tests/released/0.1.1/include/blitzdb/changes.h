#ifndef BLITZDB_CHANGES_H
#define BLITZDB_CHANGES_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef int (*blitzdb_changes_fn)(void *user, const void *bytes, size_t size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_snapshot(blitzdb *db, blitzdb_changes_fn fn,
                                                                      void *user, uint64_t *position_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_read(blitzdb *db, uint64_t *position,
                                                                  uint32_t wait_ms, blitzdb_changes_fn fn,
                                                                  void *user);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_apply(blitzdb *db, const void *bytes,
                                                                   size_t size);
BLITZDB_API uint64_t blitzdb_changes_position(blitzdb *db);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_take_over(blitzdb *db);
#ifdef __cplusplus
}
#endif
#endif
