#ifndef BLITZDB_DURABILITY_H
#define BLITZDB_DURABILITY_H 
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
enum blitzdb_durability {
    BLITZDB_DURABILITY_DEFAULT =
        0,
    BLITZDB_DURABILITY_NONE = 1,
    BLITZDB_DURABILITY_INTERVAL = 2,
    BLITZDB_DURABILITY_ALWAYS = 3,
};
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sync(blitzdb *db);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_write_out(blitzdb *db);
BLITZDB_API uint64_t blitzdb_log_position(blitzdb *db);
BLITZDB_API uint64_t blitzdb_durable_position(blitzdb *db);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_pump(blitzdb *db, uint32_t *next_ms_out);
#ifdef __cplusplus
}
#endif
#endif
