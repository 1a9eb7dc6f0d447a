/**
 * @file
 * @brief The aliases of indexes.
 *
 * An alias is stored as an attachment. The attachment is named as if it declared an index with the alias's
 * name (declaration.h). Its value begins with a zero byte, which is not a valid version of a declaration. The
 * alias and the name of its index follow, each with a zero byte at its end.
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

/**
 * Builds the name of the attachment that stores an alias in `buffer`, and returns it. The result is empty if
 * the alias is too long. The caller holds the lock of at least one shard.
 */
struct bzd_slice bzd_index_alias_key(const blitzdb *db, const char *alias,
                                     uint8_t buffer[BZD_INDEX_ALIAS_KEY_SIZE]);

/** Locks the attachments for reading, unless the handle's section already holds a shard lock. */
void bzd_attachments_lock(const blitzdb *db);
void bzd_attachments_unlock(const blitzdb *db);

/** A callback that operates on the index called `name`. It returns NOT_FOUND if there is no such index. */
typedef blitzdb_status (*bzd_index_alias_use_fn)(void *user, const blitzdb *db, const char *name);

/**
 * Calls `use` with `name`. If that returns NOT_FOUND and `name` is an alias, it calls `use` again with the
 * name of the index that the alias refers to.
 */
blitzdb_status bzd_index_alias_follow(const blitzdb *db, const char *name, bzd_index_alias_use_fn use,
                                      void *user);

#endif
