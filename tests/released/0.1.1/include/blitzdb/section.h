#ifndef BLITZDB_SECTION_H
#define BLITZDB_SECTION_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb_watch blitzdb_watch;
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_watch_create(blitzdb *db, const void *key,
                                                                  size_t key_size, blitzdb_watch **watch_out);
BLITZDB_API void blitzdb_watch_destroy(blitzdb_watch *watch);
typedef void (*blitzdb_watch_fn)(void *user);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_watch_notify(blitzdb_watch *watch,
                                                                  blitzdb_watch_fn watch_fn, void *user);
typedef struct blitzdb_section blitzdb_section;
enum blitzdb_section_kind {
    BLITZDB_SECTION_GROWS = 0,
    BLITZDB_SECTION_WRITES = 1,
    BLITZDB_SECTION_READS = 2,
};
typedef struct blitzdb_section_options {
    size_t struct_size;
    const blitzdb_key *keys;
    size_t key_count;
    blitzdb_watch *const *watches;
    size_t watch_count;
    uint32_t kind;
    uint32_t whole;
} blitzdb_section_options;
#define BLITZDB_SECTION_OPTIONS_INIT BLITZDB_INIT(blitzdb_section_options)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_begin(blitzdb *db,
                                                                   const blitzdb_section_options *options,
                                                                   blitzdb_section **section_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_handle(blitzdb_section *section,
                                                                    unsigned keyspace, blitzdb **handle_out);
BLITZDB_API void blitzdb_section_lift_limit(blitzdb_section *section);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_end(blitzdb_section *section,
                                                                 unsigned durability);
#ifdef __cplusplus
}
#endif
#endif
