/**
 * @file
 * @brief In consensus mode, an upper bound for the log position of each key's last change.
 *
 * The table has a fixed size and stores no keys. A record writes its position into two slots that the hash of
 * its key selects, and a key's bound is the smaller of its two slots, as in a count-min sketch. A collision
 * can only raise a bound. Keys of the same name in different keyspaces share their slots, so the table does
 * not depend on the keyspace map. A record that may affect any key, such as a flush, raises all bounds.
 *
 * The table is written under the log's mutex, while the writer still holds its shard locks. A thread that has
 * seen a change therefore also sees its position, and needs no lock to read it.
 */
#ifndef BZD_KEY_POSITIONS_H
#define BZD_KEY_POSITIONS_H

#include <blitzdb/env.h>

#include "base/hash.h"

struct bzd_key_positions;

/** Returns a table to be released with bzd_free(), or NULL if there is no memory. It borrows `hash_key`. */
struct bzd_key_positions *bzd_key_positions_create(const blitzdb_env *env,
                                                   const struct bzd_hash_key *hash_key);
/** Sets all bounds to 0. No thread may append to the log during the call. */
void bzd_key_positions_reset(struct bzd_key_positions *positions);
/** Records `position` as the end of a change, which consists of `count` encoded records. */
void bzd_key_positions_note(struct bzd_key_positions *positions, struct bzd_slice records, uint32_t count,
                            uint64_t position);
uint64_t bzd_key_positions_get(const struct bzd_key_positions *positions, struct bzd_slice key);

#endif
