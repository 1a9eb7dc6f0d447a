#ifndef BLITZDB_SCAN_H
#define BLITZDB_SCAN_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb_iterator blitzdb_iterator;
typedef struct blitzdb_scan_entry {
    const void *key;
    size_t key_size;
    const void *value;
    size_t value_size;
    int64_t expire_at_ms;
} blitzdb_scan_entry;
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_iterator_create(blitzdb *db, const void *pattern,
                                                                     size_t pattern_size,
                                                                     blitzdb_iterator **iterator_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_iterator_next(blitzdb_iterator *iterator,
                                                                   blitzdb_scan_entry *entry_out);
BLITZDB_API void blitzdb_iterator_destroy(blitzdb_iterator *iterator);
typedef void (*blitzdb_scan_fn)(void *user, const blitzdb_scan_entry *entry);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_scan(blitzdb *db, uint64_t *cursor, const void *pattern,
                                                          size_t pattern_size, size_t count,
                                                          blitzdb_scan_fn scan, void *user);
#define BLITZDB_GLOB_IGNORE_CASE ((uint32_t)1)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_glob_match(const void *pattern, size_t pattern_size,
                                                                const void *text, size_t text_size,
                                                                uint32_t flags);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_random_key(blitzdb *db, void **key_out,
                                                                size_t *key_size_out);
#ifdef __cplusplus
}
#endif
#endif
