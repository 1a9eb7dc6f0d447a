#ifndef BLITZDB_SNAPSHOT_H
#define BLITZDB_SNAPSHOT_H 
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_snapshot(blitzdb *db, blitzdb_error *error);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_snapshot_to(blitzdb *db, const char *dir,
                                                                 blitzdb_error *error);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_snapshot_cancel(blitzdb *db);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_snapshot_share(blitzdb *db, unsigned percent);
#ifdef __cplusplus
}
#endif
#endif
