#ifndef BLITZDB_TYPES_H
#define BLITZDB_TYPES_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/export.h>
#include <blitzdb/status.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb blitzdb;
#define BLITZDB_SIZE_MAX ((size_t)512 * 1024 * 1024)
#define BLITZDB_KEYSPACES 16
enum blitzdb_type {
    BLITZDB_TYPE_NONE = 0,
    BLITZDB_TYPE_STRING = 1,
    BLITZDB_TYPE_HASH = 2,
    BLITZDB_TYPE_SET = 3,
    BLITZDB_TYPE_SORTED_SET = 4,
    BLITZDB_TYPE_LIST = 5,
    BLITZDB_TYPE_STREAM = 6,
};
typedef struct blitzdb_key {
    const void *data;
    size_t size;
    unsigned keyspace;
} blitzdb_key;
#if defined(__GNUC__) || defined(__clang__)
#define BLITZDB_NODISCARD __attribute__((warn_unused_result))
#else
#define BLITZDB_NODISCARD 
#endif
#ifdef __cplusplus
#define BLITZDB_INIT(type) \
    [] { \
        type zeroed = type(); \
        zeroed.struct_size = sizeof(type); \
        return zeroed; \
    }()
#else
#define BLITZDB_INIT(type) \
    { .struct_size = sizeof(type) }
#endif
#ifdef __cplusplus
}
#endif
#endif
