#ifndef BLITZDB_OPEN_H
#define BLITZDB_OPEN_H 
#include <stdint.h>
#include <blitzdb/options.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_open(const char *path, const blitzdb_options *options,
                                                          blitzdb **db_out);
BLITZDB_API blitzdb_status blitzdb_close(blitzdb *db);
BLITZDB_API void blitzdb_free(blitzdb *db, void *memory);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_keyspace(blitzdb *db, unsigned keyspace,
                                                              blitzdb **keyspace_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_with_durability(blitzdb *db, uint32_t durability,
                                                                     blitzdb **handle_out);
#ifdef __cplusplus
}
#endif
#endif
