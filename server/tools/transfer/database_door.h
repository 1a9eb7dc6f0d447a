/**
 * @file
 * @brief A database through the library: a source of all its entries, and a sink that sets them.
 *
 * For reading, the database is loaded and nothing in its directory is changed. While a server has it open,
 * both are refused with the advice to ask the server.
 */
#ifndef BLITZDB_TRANSFER_DATABASE_DOOR_H
#define BLITZDB_TRANSFER_DATABASE_DOOR_H

#include <blitzdb/blitzdb.h>

#include "entry_source.h"
#include "put_mode.h"

/** What a database is opened for. */
enum bzx_database_use {
    BZX_DATABASE_READ,  /**< it must exist */
    BZX_DATABASE_WRITE, /**< it is created if absent */
};

/** Returns false with a failure if the directory belongs to a member of a group. */
bool bzx_database_is_single(const char *dir, struct bzx_failure *failure);

/** Opens the database of a directory; NULL with a failure. */
blitzdb *bzx_database_open(const char *dir, enum bzx_database_use use, struct bzx_failure *failure);

/** Who closes the database of a source. */
enum bzx_database_owner {
    BZX_DATABASE_OWNED,    /**< the source, also if it cannot be created */
    BZX_DATABASE_BORROWED, /**< somebody else, later */
};

/**
 * A source of the entries whose keys match a pattern (NULL: all), of one keyspace or, with a negative number,
 * of all. It leaves out nothing.
 */
struct bzx_source *bzx_database_source(blitzdb *db, enum bzx_database_owner owner, int keyspace,
                                       const char *pattern, struct bzx_failure *failure);

/** The result of storing an entry. */
enum bzx_stored {
    BZX_STORED,
    BZX_STORED_NOT, /**< the reason is counted in the tally */
    BZX_STORED_FAILED,
};

/** Where entries are stored. */
struct bzx_store {
    blitzdb *db;
    const char *name; /**< for messages */
    bool keeps_existing;
    struct bzx_tally *tally;
};

/** Sets the whole value of a key atomically. Expiries beyond the limit are clamped and counted. */
enum bzx_stored bzx_database_store(const struct bzx_store *store, const struct bzx_entry *entry,
                                   struct bzx_failure *failure);

/** A sink that sets entries in the database of a directory. */
struct bzx_sink *bzx_database_sink_open(const char *dir, const struct bzx_put_rule *rule,
                                        struct bzx_tally *tally, struct bzx_failure *failure);

#endif
