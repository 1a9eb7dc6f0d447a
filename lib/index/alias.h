/**
 * @file
 * @brief The aliases of indexes.
 *
 * An alias is an attachment with the name that the declaration of an index of that name would have. Its value
 * is a zero byte, which is no version of a declaration, and then the alias and the name of its index, each
 * with a zero byte at its end.
 */
#ifndef BZD_INDEX_ALIAS_H
#define BZD_INDEX_ALIAS_H

#include "write/core.h"

enum { BZD_INDEX_ALIAS_SIZE_MAX = 1024, BZD_INDEX_ALIAS_KEY_SIZE = BZD_INDEX_ALIAS_SIZE_MAX + 32 };

/** A decoded alias, which points into its record. */
struct bzd_index_alias {
    unsigned keyspace; /**< the stored number of the keyspace */
    const char *name, *index;
};

/** Returns false if the ATTACH record is something other than an alias. */
bool bzd_index_alias_decode(const struct bzd_record *record, struct bzd_index_alias *alias_out);

/** Returns the name of the attachment of an alias, or no bytes if the alias is too long. The caller holds a
 * lock of any shard. */
struct bzd_slice bzd_index_alias_key(const blitzdb *db, const char *alias,
                                     uint8_t buffer[BZD_INDEX_ALIAS_KEY_SIZE]);

/** Locks the attachments for reading, unless the handle's section has done so. */
void bzd_attachments_lock(const blitzdb *db);
void bzd_attachments_unlock(const blitzdb *db);

/** Works on the index of this name, or returns NOT_FOUND. */
typedef blitzdb_status (*bzd_index_alias_use_fn)(void *user, const blitzdb *db, const char *name);

/** Calls `use` with a name, and calls it again with the name of the index if the name is an alias. */
blitzdb_status bzd_index_alias_follow(const blitzdb *db, const char *name, bzd_index_alias_use_fn use,
                                      void *user);

#endif
