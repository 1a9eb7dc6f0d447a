#ifndef BLITZDB_STREAM_H
#define BLITZDB_STREAM_H 
#include <blitzdb/collection.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb_stream_id {
    uint64_t ms;
    uint64_t sequence;
} blitzdb_stream_id;
typedef struct blitzdb_stream_entry {
    blitzdb_stream_id id;
    size_t field_count;
    const void *opaque[4];
} blitzdb_stream_entry;
typedef struct blitzdb_stream_reader {
    const void *group;
    size_t group_size;
    const void *consumer;
    size_t consumer_size;
} blitzdb_stream_reader;
typedef struct blitzdb_stream_info {
    uint64_t length;
    uint64_t added;
    uint64_t groups;
    blitzdb_stream_id first_id;
    blitzdb_stream_id last_id;
    blitzdb_stream_id max_removed_id;
} blitzdb_stream_info;
typedef struct blitzdb_stream_group {
    const void *name;
    size_t name_size;
    blitzdb_stream_id last_id;
    int64_t entries_read;
    int64_t lag;
    uint64_t consumers;
    uint64_t pending;
} blitzdb_stream_group;
typedef struct blitzdb_stream_consumer {
    const void *name;
    size_t name_size;
    int64_t seen_ms;
    int64_t active_ms;
    uint64_t pending;
} blitzdb_stream_consumer;
typedef struct blitzdb_stream_pending {
    blitzdb_stream_id id;
    const void *consumer;
    size_t consumer_size;
    int64_t delivered_ms;
    uint64_t deliveries;
} blitzdb_stream_pending;
typedef int (*blitzdb_stream_entry_fn)(void *user, blitzdb_stream_entry *entry);
typedef int (*blitzdb_stream_group_fn)(void *user, const blitzdb_stream_group *group);
typedef int (*blitzdb_stream_consumer_fn)(void *user, const blitzdb_stream_consumer *consumer);
typedef int (*blitzdb_stream_pending_fn)(void *user, const blitzdb_stream_pending *pending);
enum blitzdb_stream_flags {
    BLITZDB_STREAM_EXISTING = 0x1,
    BLITZDB_STREAM_GIVEN_ID = 0x2,
    BLITZDB_STREAM_GIVEN_MS = 0x4,
    BLITZDB_STREAM_MAX_LENGTH = 0x8,
    BLITZDB_STREAM_MIN_ID = 0x10,
    BLITZDB_STREAM_DROP_PENDING = 0x20,
    BLITZDB_STREAM_ONLY_ACKED = 0x40,
    BLITZDB_STREAM_REMOVE = 0x80,
    BLITZDB_STREAM_NO_ACK = 0x100,
    BLITZDB_STREAM_AGAIN = 0x200,
    BLITZDB_STREAM_AT_END = 0x400,
    BLITZDB_STREAM_FORCE = 0x800,
    BLITZDB_STREAM_UNCOUNTED = 0x1000,
    BLITZDB_STREAM_GIVEN_TIME =
        0x2000,
    BLITZDB_STREAM_GIVEN_DELIVERIES = 0x4000,
    BLITZDB_STREAM_REVERSE = 0x8000,
    BLITZDB_STREAM_UP_TO = 0x10000,
};
typedef struct blitzdb_stream_options {
    size_t struct_size;
    uint32_t flags;
    uint32_t step;
    blitzdb_stream_id id;
    blitzdb_stream_id min_id;
    uint64_t max_length;
    uint64_t limit;
} blitzdb_stream_options;
#define BLITZDB_STREAM_OPTIONS_INIT BLITZDB_INIT(blitzdb_stream_options)
typedef struct blitzdb_stream_span {
    size_t struct_size;
    uint32_t flags;
    uint32_t reserved;
    blitzdb_stream_id min;
    blitzdb_stream_id max;
    uint64_t limit;
    int64_t min_idle_ms;
} blitzdb_stream_span;
#define BLITZDB_STREAM_SPAN_INIT BLITZDB_INIT(blitzdb_stream_span)
typedef struct blitzdb_stream_delivery {
    size_t struct_size;
    uint32_t flags;
    uint32_t reserved;
    uint64_t limit;
    blitzdb_stream_id after;
    blitzdb_stream_id start;
    blitzdb_stream_id last_id;
    int64_t min_idle_ms;
    int64_t delivered_ms;
    uint64_t deliveries;
} blitzdb_stream_delivery;
#define BLITZDB_STREAM_DELIVERY_INIT BLITZDB_INIT(blitzdb_stream_delivery)
typedef struct blitzdb_stream_outcome {
    blitzdb_stream_id
        id;
    uint64_t delivered;
    uint64_t removed;
    uint64_t settled;
    uint64_t new_consumers;
} blitzdb_stream_outcome;
enum blitzdb_stream_result {
    BLITZDB_ENTRY_ABSENT = -1,
    BLITZDB_ENTRY_DONE = 1,
    BLITZDB_ENTRY_KEPT = 2,
};
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_add(blitzdb *db, const void *key, size_t key_size,
                                                                size_t count, const blitzdb_element fields[],
                                                                const blitzdb_stream_options *options,
                                                                blitzdb_stream_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_range(blitzdb *db, const void *key,
                                                                  size_t key_size,
                                                                  const blitzdb_stream_span *span,
                                                                  blitzdb_stream_entry_fn see, void *user,
                                                                  uint64_t *count_out);
BLITZDB_API int blitzdb_stream_next_field(blitzdb_stream_entry *entry, blitzdb_element *field_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_trim(blitzdb *db, const void *key,
                                                                 size_t key_size,
                                                                 const blitzdb_stream_options *options,
                                                                 blitzdb_stream_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_remove(blitzdb *db, const void *key,
                                                                   size_t key_size, size_t count,
                                                                   const blitzdb_stream_id ids[],
                                                                   unsigned flags, int32_t results_out[],
                                                                   blitzdb_stream_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_create_group(blitzdb *db, const void *key,
                                                                         size_t key_size,
                                                                         const blitzdb_stream_group *group,
                                                                         unsigned flags);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_deliver(blitzdb *db, const void *key,
                                                                    size_t key_size,
                                                                    const blitzdb_stream_reader *reader,
                                                                    const blitzdb_stream_delivery *delivery,
                                                                    blitzdb_stream_entry_fn see, void *user,
                                                                    blitzdb_stream_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_acknowledge(blitzdb *db, const void *key,
                                                                        size_t key_size, const void *group,
                                                                        size_t group_size, size_t count,
                                                                        const blitzdb_stream_id ids[],
                                                                        unsigned flags, int32_t results_out[],
                                                                        blitzdb_stream_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_claim(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader *reader,
                     size_t count, const blitzdb_stream_id ids[], const blitzdb_stream_delivery *delivery,
                     blitzdb_stream_entry_fn see, void *user, blitzdb_stream_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_describe(blitzdb *db, const void *key,
                                                                     size_t key_size,
                                                                     blitzdb_stream_info *info_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_list_groups(blitzdb *db, const void *key,
                                                                        size_t key_size, const void *group,
                                                                        size_t group_size,
                                                                        blitzdb_stream_group_fn see,
                                                                        void *user, uint64_t *count_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_list_consumers(
    blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader *reader,
    blitzdb_stream_consumer_fn see, void *user, uint64_t *count_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_list_pending(
    blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader *reader,
    const blitzdb_stream_span *span, blitzdb_stream_pending_fn see, void *user, uint64_t *count_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_set_ids(blitzdb *db, const void *key,
                                                                    size_t key_size,
                                                                    const blitzdb_stream_info *info,
                                                                    unsigned flags);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_set_group(blitzdb *db, const void *key,
                                                                      size_t key_size,
                                                                      const blitzdb_stream_group *group,
                                                                      unsigned flags);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_remove_group(blitzdb *db, const void *key,
                                                                         size_t key_size, const void *group,
                                                                         size_t group_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_create_consumer(blitzdb *db, const void *key, size_t key_size, const void *group,
                               size_t group_size, const blitzdb_stream_consumer *consumer);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_remove_consumer(blitzdb *db, const void *key, size_t key_size,
                               const blitzdb_stream_reader *reader, blitzdb_stream_outcome *outcome_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_set_pending(blitzdb *db, const void *key, size_t key_size, const void *group,
                           size_t group_size, const blitzdb_stream_pending *pending);
#ifdef __cplusplus
}
#endif
#endif
