/**
 * @file
 * @brief What clients write and read: lasting keys, and fleeting ones that each machine sees by its own
 * clock.
 */
#ifndef BLITZDB_TESTS_DATA_H
#define BLITZDB_TESTS_DATA_H

#include <blitzdb/blitzdb.h>

/** Makes one random change of the lasting keys, after which they are as they never were. */
blitzdb_status data_write(blitzdb *db);
/** Makes one of the fleeting keys, or none. */
blitzdb_status data_write_expiring(blitzdb *db);
/** Of the lasting keys, with their values and expiries; 0 if there are none. */
uint64_t data_digest(blitzdb *db);
/** The same of the fleeting ones. */
uint64_t data_digest_expiring(blitzdb *db);

#endif
