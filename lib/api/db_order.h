/**
 * @file
 * @brief The validation of key ranges, which the iterator shares with db_order.c.
 */
#ifndef BZD_DB_ORDER_H
#define BZD_DB_ORDER_H

#include <blitzdb/order.h>

/** Validates a caller's range, which may be NULL, and fills in the defaults, so that the limit is never 0.
 * Can return INVALID. */
blitzdb_status bzd_key_range_read(const blitzdb_key_range *given, blitzdb_key_range *range_out);

#endif
