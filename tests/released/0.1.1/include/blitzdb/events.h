#ifndef BLITZDB_EVENTS_H
#define BLITZDB_EVENTS_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
enum blitzdb_key_event {
    BLITZDB_KEY_CREATED = 1,
    BLITZDB_KEY_EXPIRED = 2,
    BLITZDB_KEY_EVICTED = 3,
    BLITZDB_KEY_FIELDS_EXPIRED = 4,
    BLITZDB_KEY_EMPTIED = 5,
};
typedef void (*blitzdb_key_fn)(void *user, unsigned keyspace, const void *key, size_t key_size,
                               unsigned event);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_watch_keys(blitzdb *db, blitzdb_key_fn key_fn,
                                                                void *user);
#ifdef __cplusplus
}
#endif
#endif
