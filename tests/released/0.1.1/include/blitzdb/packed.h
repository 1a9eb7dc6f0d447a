#ifndef BLITZDB_PACKED_H
#define BLITZDB_PACKED_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/batch.h>
#include <blitzdb/collection.h>
#include <blitzdb/question.h>
#include <blitzdb/scan.h>
#include <blitzdb/stream.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
#define BLITZDB_PACKED_ABSENT ((uint32_t)0xffffffff)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_mget_packed(blitzdb *db, size_t count, const void *keys,
                                                                 const uint32_t key_sizes[], void *buffer,
                                                                 size_t buffer_size,
                                                                 uint32_t value_sizes_out[],
                                                                 size_t *size_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_set_packed(
    blitzdb_batch *batch, size_t count, const void *keys, const uint32_t key_sizes[], const void *values,
    const uint32_t value_sizes[], const blitzdb_set_options *options);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_del_packed(blitzdb_batch *batch, size_t count,
                                                                      const void *keys,
                                                                      const uint32_t key_sizes[]);
typedef struct blitzdb_packed_entry {
    uint32_t key_size;
    uint32_t value_size;
    int64_t expire_at_ms;
} blitzdb_packed_entry;
#define BLITZDB_SCAN_KEYS_ONLY ((uint32_t)1)
#define BLITZDB_SCAN_STRINGS_ONLY ((uint32_t)2)
typedef struct blitzdb_scan_options {
    size_t struct_size;
    const void *pattern;
    size_t pattern_size;
    size_t count;
    uint32_t flags;
    uint32_t reserved;
} blitzdb_scan_options;
#define BLITZDB_SCAN_OPTIONS_INIT BLITZDB_INIT(blitzdb_scan_options)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_scan_packed(blitzdb *db, uint64_t *cursor,
                                                                 const blitzdb_scan_options *options,
                                                                 void *buffer, size_t buffer_size,
                                                                 size_t *size_out);
typedef struct blitzdb_packed_element {
    uint32_t size;
    uint32_t value_size;
    double score;
    int64_t expire_at_ms;
} blitzdb_packed_element;
typedef struct blitzdb_packed_elements {
    blitzdb *db;
    void *data;
    size_t size;
    size_t room;
    blitzdb_status status;
} blitzdb_packed_elements;
BLITZDB_API int blitzdb_pack_element(void *user, const blitzdb_element *element);
BLITZDB_API int blitzdb_pack_stream_entry(void *user, blitzdb_stream_entry *entry);
BLITZDB_API void blitzdb_pack_scan_entry(void *user, const blitzdb_scan_entry *entry);
BLITZDB_API int blitzdb_pack_row(void *user, const blitzdb_row *row);
BLITZDB_API void blitzdb_pack_index(void *user, const blitzdb_index_info *info);
#ifdef __cplusplus
}
#endif
#endif
