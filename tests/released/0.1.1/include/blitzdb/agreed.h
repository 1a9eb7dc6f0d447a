#ifndef BLITZDB_AGREED_H
#define BLITZDB_AGREED_H 
#include <blitzdb/changes.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_lead(blitzdb *db);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_follow(blitzdb *db);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_clear(blitzdb *db);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_propose(blitzdb *db, void *buffer, size_t size,
                                                                    size_t *size_out, uint64_t *position_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_commit(blitzdb *db, uint64_t position);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_snapshot(blitzdb *db, blitzdb_changes_fn fn,
                                                                     void *user, uint64_t *begin_out,
                                                                     uint64_t *end_out);
#ifdef __cplusplus
}
#endif
#endif
