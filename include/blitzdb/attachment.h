/**
 * @file
 * @brief Attachments: a few named byte strings that a program keeps with its database, outside the keyspaces.
 *
 * An attachment holds metadata, such as the version of a schema. Attachments are stored in the log, in
 * snapshots and in backups. Flushes, expiry and eviction do not remove them, scans do not return them, and
 * they do not count against the memory limit. Names that begin with `blitzdb.` belong to the server, and
 * names that begin with `blitzdb.index.` cannot be set. Storing the first attachment upgrades the database's
 * directory to file format 4.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_ATTACHMENT_H
#define BLITZDB_ATTACHMENT_H

#include <stddef.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * While an attachment of this name exists, maintenance removes no expired keys or fields. Calls still treat
 * expired keys and fields as absent, except in a section of the kind ::BLITZDB_SECTION_REPLAYS. A program
 * that applies the changes of another database needs this attachment, because a change that is still in
 * transit may extend the life of a key.
 * @since 0.1.2
 */
#define BLITZDB_ATTACHMENT_KEEP_EXPIRED "blitzdb.keep-expired"

/**
 * @brief Creates or replaces an attachment. An empty value removes it.
 *
 * @param[in] db any handle of the database. A section needs the option `whole`; an optimistic transaction
 * becomes an ordinary section.
 * @param[in] name the name; copied.
 * @param[in] value,value_size 0 to 512 MiB; copied. NULL only with 0.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the value, and logarithmic in the number of attachments; every shard is locked meanwhile.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_attachment_set(blitzdb *db, const char *name,
                                                                    const void *value, size_t value_size);

/**
 * @brief Returns a newly allocated copy of an attachment.
 *
 * @param[in] db any handle of the database, or of any section.
 * @param[in] name the name; used during the call only.
 * @param[out] value_out the copy, followed by one zero byte that is not counted.
 * @param[out] value_size_out its size in bytes.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND there is no attachment of this name.
 * @retval BLITZDB_NO_MEMORY the copy could not be allocated.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release `*value_out` with blitzdb_free().
 * @par Complexity
 * linear in the value, and logarithmic in the number of attachments.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_attachment_get(blitzdb *db, const char *name,
                                                                    void **value_out, size_t *value_size_out);

/**
 * @brief Replaces the bytes of an attachment from an offset on, and logs only the new bytes.
 *
 * With an offset of 0 the call works like blitzdb_attachment_set(). Any other offset upgrades the database's
 * directory to file format 7. The call can also return the other statuses of blitzdb_attachment_set().
 *
 * @param[in] db,name as for blitzdb_attachment_set().
 * @param[in] offset the number of bytes to keep.
 * @param[in] tail,tail_size the bytes that follow the kept ones; copied. NULL only with 0.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_OUT_OF_RANGE the attachment is absent, or has fewer than `offset` bytes.
 * @retval BLITZDB_FORMAT_LIMIT blitzdb_format_limit() forbids format 7; set the whole attachment instead.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the tail when amortized; every shard is locked meanwhile.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_attachment_set_tail(blitzdb *db, const char *name,
                                                                         size_t offset, const void *tail,
                                                                         size_t tail_size);

/**
 * @brief Returns a newly allocated copy of the bytes of an attachment from an offset on.
 *
 * With an offset of 0 the call works like blitzdb_attachment_get(). It can also return the other statuses of
 * that function.
 *
 * @param[in] db,name as for blitzdb_attachment_get().
 * @param[in] offset the number of bytes to skip.
 * @param[out] tail_out the copy, followed by one zero byte that is not counted.
 * @param[out] tail_size_out its size in bytes.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_OUT_OF_RANGE the attachment has fewer than `offset` bytes.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release `*tail_out` with blitzdb_free().
 * @par Complexity
 * linear in the tail, and logarithmic in the number of attachments.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_attachment_get_tail(blitzdb *db, const char *name,
                                                                         size_t offset, void **tail_out,
                                                                         size_t *tail_size_out);

#ifdef __cplusplus
}
#endif

#endif
