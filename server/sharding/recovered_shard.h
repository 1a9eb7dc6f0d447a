/**
 * @file
 * @brief Turns the data that point-in-time recovery has taken from a shard into an ordinary database.
 *
 * During and after a slot migration, a shard has hidden copies of keys that another shard serves. Without the
 * slot map, they would become real keys.
 */
#ifndef BLITZDB_SERVER_RECOVERED_SHARD_H
#define BLITZDB_SERVER_RECOVERED_SHARD_H

#include <blitzdb/blitzdb.h>

/**
 * Deletes the keys of the slots that the stored slot map gives to other shards, and then deletes that map. It
 * does nothing if there is no map. Nobody else may use the database meanwhile.
 */
blitzdb_status bzs_recovered_shard_detach(blitzdb *db, uint64_t *deleted_count_out);

#endif
