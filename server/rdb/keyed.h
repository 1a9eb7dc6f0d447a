/**
 * @file
 * @brief From a key of a database to a payload (payload.h), and back.
 *
 * A collection is packed from a frozen view and unpacked into a value without a key: no lock is held
 * meanwhile.
 */
#ifndef BLITZDB_SERVER_RDB_KEYED_H
#define BLITZDB_SERVER_RDB_KEYED_H

#include <blitzdb/blitzdb.h>

#include "rdb/stream_write.h"

/** A key that is packed. The caller sets the options, zeroes the rest, and frees `payload.data`. */
struct bzs_rdb_packing {
    struct bzs_rdb_stream_options options;
    struct bzs_rdb_outline outline;
    struct bzs_rdb_payload payload;
    int64_t expire_at_ms;
};

/** ::BLITZDB_NOT_FOUND: the key is absent. */
blitzdb_status bzs_rdb_keyed_pack(blitzdb *db, struct bzs_slice key, struct bzs_rdb_packing *packing);

/** What a payload holds. */
struct bzs_rdb_unpacked {
    struct bzs_rdb_cursor from; /**< tells what is wrong with the payload */
    struct bzs_rdb_unpack unpack;
    blitzdb_element string;
    blitzdb_value *collection; /**< NULL: it is a string */
    uint64_t length;           /**< of the collection, without fields that have expired */
};

/** The payload is borrowed, and the value to be released in any case. ::BLITZDB_CORRUPT: see `from`. */
blitzdb_status bzs_rdb_keyed_unpack(blitzdb *db, struct bzs_slice payload, struct bzs_rdb_unpacked *value);
void bzs_rdb_keyed_release(struct bzs_rdb_unpacked *value);

/** Gives it to a key. A collection takes no `ttl_ms`. */
blitzdb_status bzs_rdb_keyed_store(blitzdb *db, struct bzs_slice key, const struct bzs_rdb_unpacked *value,
                                   const blitzdb_set_options *how);

#endif
