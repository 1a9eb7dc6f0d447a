#ifndef BLITZDB_INDEX_H
#define BLITZDB_INDEX_H 
#include <stddef.h>
#include <blitzdb/options.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
#define BLITZDB_INDEX_FIELDS_MAX 64
enum blitzdb_field_kind {
    BLITZDB_FIELD_WORD = 1,
    BLITZDB_FIELD_NUMBER = 2,
    BLITZDB_FIELD_TEXT = 3,
    BLITZDB_FIELD_POINT = 4,
    BLITZDB_FIELD_VECTOR = 5,
};
enum blitzdb_number_format {
    BLITZDB_NUMBER_SIGNED = 1,
    BLITZDB_NUMBER_UNSIGNED = 2,
    BLITZDB_NUMBER_FLOATING = 3,
};
enum blitzdb_metric {
    BLITZDB_METRIC_L2 = 1,
    BLITZDB_METRIC_INNER = 2,
    BLITZDB_METRIC_COSINE = 3,
};
enum blitzdb_field_flags {
    BLITZDB_FIELD_UNIQUE = 1,
    BLITZDB_FIELD_IGNORE_CASE = 2,
    BLITZDB_FIELD_UNSORTED = 4,
};
typedef struct blitzdb_field {
    const char *name;
    uint32_t kind;
    uint32_t format;
    uint32_t offset;
    uint32_t size;
    uint32_t flags;
    uint32_t separator;
    const char *source;
} blitzdb_field;
#define BLITZDB_MEMBER(type,member) \
    .name = #member, .offset = offsetof(type, member), .size = sizeof(((type *)0)->member)
typedef struct blitzdb_bytes {
    const void *data;
    size_t size;
} blitzdb_bytes;
enum blitzdb_index_flags {
    BLITZDB_INDEX_BACKGROUND = 1,
    BLITZDB_INDEX_REPLACE = 2,
};
typedef struct blitzdb_index {
    size_t struct_size;
    const char *name;
    uint32_t type;
    uint32_t flags;
    const blitzdb_bytes *prefixes;
    size_t prefix_count;
    const blitzdb_field *fields;
    size_t field_count;
    blitzdb_bytes note;
} blitzdb_index;
#define BLITZDB_INDEX_INIT BLITZDB_INIT(blitzdb_index)
typedef struct blitzdb_index_info {
    const blitzdb_index *index;
    uint64_t keys;
    uint64_t entries;
    uint64_t memory_bytes;
    uint32_t percent;
} blitzdb_index_info;
typedef void (*blitzdb_index_fn)(void *user, const blitzdb_index_info *info);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_create(blitzdb *db, const blitzdb_index *index,
                                                                  blitzdb_error *error);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_drop(blitzdb *db, const char *name);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_describe(blitzdb *db, const char *name,
                                                                    blitzdb_index_fn fn, void *user);
#ifdef __cplusplus
}
#endif
#endif
