/**
 * @file
 * @brief What the iterator needs to know of ranges of keys.
 */
#ifndef BZD_DB_ORDER_H
#define BZD_DB_ORDER_H

#include <blitzdb/order.h>

/** Checks a caller's range, which may be NULL, and completes it: its limit is not 0 then. INVALID. */
blitzdb_status bzd_key_range_read(const blitzdb_key_range *given, blitzdb_key_range *range_out);

#endif
