#ifndef BLITZDB_ORDER_H
#define BLITZDB_ORDER_H 
#include <blitzdb/scan.h>
#ifdef __cplusplus
extern "C" {
#endif
enum blitzdb_order_mode {
    BLITZDB_ORDER_OFF = 0,
    BLITZDB_ORDER_ON = 1,
    BLITZDB_ORDER_BACKGROUND = 2,
};
enum blitzdb_key_range_flags {
    BLITZDB_KEYS_REVERSE = 1,
    BLITZDB_KEYS_WITHOUT_LOW = 2,
    BLITZDB_KEYS_WITHOUT_HIGH = 4,
    BLITZDB_KEYS_WITH_VALUES = 8,
    BLITZDB_KEYS_NO_WAIT = 16,
};
typedef struct blitzdb_key_range {
    size_t struct_size;
    const void *prefix;
    size_t prefix_size;
    const void *low;
    size_t low_size;
    const void *high;
    size_t high_size;
    const void *after;
    size_t after_size;
    size_t limit;
    uint32_t flags;
    uint32_t reserved;
} blitzdb_key_range;
#define BLITZDB_KEY_RANGE_INIT BLITZDB_INIT(blitzdb_key_range)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_order_set(blitzdb *db, uint32_t mode);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_order_scan(blitzdb *db, const blitzdb_key_range *range,
                                                                blitzdb_scan_fn scan, void *user,
                                                                size_t *count_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_order_iterator_create(blitzdb *db,
                                                                           const blitzdb_key_range *range,
                                                                           blitzdb_iterator **iterator_out);
#ifdef __cplusplus
}
#endif
#endif
