/**
 * @file
 * @brief Limits the log format that a database writes, so that older versions can still read its log.
 *
 * Format 7 logs only the bytes that a write changes. Version 0.1.1 and earlier refuse it. A database that is
 * limited to format 4 gives the same results, but logs the whole value even if a write changes only a part of
 * it. Format 4 has no JSON documents and no keyspaces from 16 on, so a write that would have to log either
 * fails with ::BLITZDB_FORMAT_LIMIT. That includes a write that would have to evict a key from such a
 * keyspace. In consensus mode, an expired key or field of such a keyspace stays in memory until the limit is
 * raised.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_FORMAT_H
#define BLITZDB_FORMAT_H

#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The formats to which a database can be limited. */
enum blitzdb_format {
    BLITZDB_FORMAT_WHOLE_VALUES = 4,   /**< the newest format that version 0.1.1 reads */
    BLITZDB_FORMAT_PARTIAL_WRITES = 7, /**< since version 0.1.2 */
};

/**
 * @brief Sets the newest format that the database may log from now on.
 *
 * The limit is not stored. A database starts with ::BLITZDB_FORMAT_PARTIAL_WRITES. One that was opened with
 * ::BLITZDB_OPEN_CONSENSUS starts with ::BLITZDB_FORMAT_WHOLE_VALUES, because its peers may be older.
 * The limit does not affect what the database reads, or applies as a replica.
 *
 * @param[in] db any handle except that of a section.
 * @param[in] format a ::blitzdb_format.
 * @retval BLITZDB_OK the limit is set. What was logged before stays as it is: see blitzdb_format_used().
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant, after it has locked every shard.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_format_limit(blitzdb *db, uint32_t format);

/**
 * @brief Returns the newest format that a write or consensus snapshot has needed since the database was
 * opened.
 *
 * A consensus database resets this value each time that it stops being the leader.
 *
 * @param[in] db the database handle.
 * @return 1, 2, 4 or 7; 0 if the handle is not valid.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API uint32_t blitzdb_format_used(blitzdb *db);

#ifdef __cplusplus
}
#endif

#endif
