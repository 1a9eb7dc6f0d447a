/**
 * @file
 * @brief The data that clients write and read. Lasting keys never expire during a run. Expiring keys do, and
 * each machine judges that by its own clock.
 */
#ifndef BLITZDB_TESTS_DATA_H
#define BLITZDB_TESTS_DATA_H

#include <blitzdb/blitzdb.h>

/** Makes one random change to the lasting keys, which leads to a state that they never had before. */
blitzdb_status data_write(blitzdb *db);
/** Makes at most one random change to the expiring keys. */
blitzdb_status data_write_expiring(blitzdb *db);
/** Returns a digest of the lasting keys with their values and expiry times, or 0 if there are none. */
uint64_t data_digest(blitzdb *db);
/** Returns the digest of one of the lasting keys, and the position of that key's last change. */
uint64_t data_key_digest(blitzdb *db);
uint64_t data_key_position(blitzdb *db);
/** Returns the same digest of the expiring keys. */
uint64_t data_digest_expiring(blitzdb *db);

#endif
