/**
 * @file
 * @brief The large keys that the source of a migration has sent in pieces (blitzdb/piece.h).
 *
 * Each key keeps its reader until the attempt ends, so that only its changes are sent when it is dirty again.
 */
#ifndef BLITZDB_SERVER_LARGE_KEYS_H
#define BLITZDB_SERVER_LARGE_KEYS_H

#include "sharding/key_set.h"

/** A key that takes more memory than this is sent in pieces of about this size. */
enum { BZS_PIECE_BYTES = 256 << 10 };

/** The migration state of one large key. The `value` pointer of its item in a ::bzs_key_set points here. */
struct bzs_large_key {
    blitzdb_piece_reader *reader;
    int64_t expire_at_ms; /**< The key's expiry time when the reader last began to read it. */
};

/** Finds the state of a key, or adds it with a new reader. Returns ::BLITZDB_NO_MEMORY if memory runs out. */
blitzdb_status bzs_large_keys_get(struct bzs_key_set *keys, blitzdb *db, struct bzs_slice key,
                                  struct bzs_large_key **large_out);
/** Releases the piece reader of a key, if it has one. The key stays in the set, with a NULL `value`. */
void bzs_large_keys_forget(struct bzs_key_set *keys, struct bzs_slice key);
void bzs_large_keys_clear(struct bzs_key_set *keys);

#endif
