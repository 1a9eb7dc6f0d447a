/**
 * @file
 * @brief Attachments: a few named byte strings that a program keeps with its database, outside the keyspaces.
 *
 * They are for what describes the data, as the version of a schema does. They are in the log, in snapshots
 * and in backups. No flush, expiry or eviction removes them, no scan meets them, and the memory limit does
 * not count them. Names that begin with `blitzdb.` are the server's, and those with `blitzdb.index.` cannot
 * be set. The first one makes a directory format 4.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 * A write is as durable as its handle (see durability.h), and status.h says what a failed write leaves.
 */
#ifndef BLITZDB_ATTACHMENT_H
#define BLITZDB_ATTACHMENT_H

#include <stddef.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Replaces an attachment as a whole; an empty value removes it.
 *
 * @param[in] db any handle of the database. A section must be `whole`; a tentative one becomes ordinary.
 * @param[in] name a text; copied.
 * @param[in] value,value_size 0 to 512 MiB; copied. NULL only with 0.
 * @retval BLITZDB_OK replaced.
 * @retval BLITZDB_NO_MEMORY memory was refused.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the value and in the number of attachments; every shard is locked meanwhile.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_attachment_set(blitzdb *db, const char *name,
                                                                    const void *value, size_t value_size);

/**
 * @brief Gets an attachment in memory of its own.
 *
 * @param[in] db any handle of the database, or of any section.
 * @param[in] name a text; used during the call only.
 * @param[out] value_out the copy, followed by one zero byte that is not counted.
 * @param[out] value_size_out its size in bytes.
 * @retval BLITZDB_OK found.
 * @retval BLITZDB_NOT_FOUND there is none of this name.
 * @retval BLITZDB_NO_MEMORY the copy could not be allocated.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release `*value_out` with blitzdb_free().
 * @par Complexity
 * linear in the value and in the number of attachments.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_attachment_get(blitzdb *db, const char *name,
                                                                    void **value_out, size_t *value_size_out);

#ifdef __cplusplus
}
#endif

#endif
