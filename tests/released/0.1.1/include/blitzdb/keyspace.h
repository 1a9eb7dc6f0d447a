#ifndef BLITZDB_KEYSPACE_H
#define BLITZDB_KEYSPACE_H 
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_count(blitzdb *db, uint64_t *keys_out,
                                                           uint64_t *keys_with_expiry_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_flush_keyspace(blitzdb *db);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_flush_all(blitzdb *db);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_swap_keyspaces(blitzdb *db, unsigned first,
                                                                    unsigned second);
#ifdef __cplusplus
}
#endif
#endif
