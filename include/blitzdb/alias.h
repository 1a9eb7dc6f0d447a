/**
 * @file
 * @brief Aliases: second names for indexes, which can be moved to another index in one step.
 *
 * Queries and blitzdb_index_describe() accept an alias in place of the name of an index. The aliases and the
 * indexes of a keyspace share one set of names. An alias is stored and replicated like a declaration, and is
 * removed when its index is dropped.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_ALIAS_H
#define BLITZDB_ALIAS_H

#include <blitzdb/index.h>
#include <blitzdb/read_view.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Creates, moves or removes an alias in the handle's keyspace.
 *
 * @param[in] db any handle of the database. A section needs the option `whole`; an optimistic transaction
 * becomes an ordinary section.
 * @param[in] alias a name of 1 to 1024 bytes; copied.
 * @param[in] index the name of an index, which must not be an alias itself. NULL removes the alias.
 * @param[in] flags 0, or ::BLITZDB_INDEX_REPLACE to move an existing alias.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND there is no such index, or no such alias to remove.
 * @retval BLITZDB_CONDITION_FAILED `alias` is the name of an index, or of an alias that may not be moved.
 * @retval BLITZDB_FORMAT_LIMIT the log is limited to the format of 0.1.1 (see format.h).
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the number of indexes; every shard is locked meanwhile.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_alias_set(blitzdb *db, const char *alias,
                                                               const char *index, uint32_t flags);

/** Receives an alias and the name of its index, which are valid until it returns. It must not use the
 * database. */
typedef void (*blitzdb_alias_fn)(void *user, unsigned keyspace, const char *alias, const char *index);

/**
 * @brief Visits the aliases of the handle's keyspace.
 *
 * @param[in] db any handle of the database, or of any section.
 * @param[in] fn,user receives the aliases, while a lock is held.
 * @retval BLITZDB_OK success, even if there is no alias.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the number of attachments.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_alias_list(blitzdb *db, blitzdb_alias_fn fn, void *user);

/**
 * @brief Visits the aliases in all keyspaces of a read view.
 *
 * @param[in] view the view.
 * @param[in] fn,user receives the aliases.
 * @retval BLITZDB_OK success, even if the view has failed.
 * @retval BLITZDB_INVALID an argument is invalid.
 * @retval BLITZDB_FORKED the view belongs to the parent process.
 * @par Complexity
 * linear in the number of attachments.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_read_view_aliases(blitzdb_read_view *view,
                                                                       blitzdb_alias_fn fn, void *user);

#ifdef __cplusplus
}
#endif

#endif
