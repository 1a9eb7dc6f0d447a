/**
 * @file
 * @brief Lets a program read a large string directly into the memory in which the database will keep it.
 */
#ifndef BLITZDB_BUFFER_H
#define BLITZDB_BUFFER_H

#include <stddef.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Memory of a database that a write can store as a string without copying it. */
typedef struct blitzdb_buffer blitzdb_buffer;

/**
 * @brief Allocates a buffer for a large string that is about to be read from a socket or a file.
 *
 * Fill the buffer, pass `*data_out` and `size` as the value to blitzdb_set() or blitzdb_set_with() in any
 * keyspace of the database, and destroy the buffer. The first such write stores the buffer's memory instead
 * of a copy. **Do not change the bytes after you have passed them to a write**, even one that failed. You may
 * read them until you destroy the buffer.
 *
 * A buffer evicts nothing, and counts towards the memory limit only once it is stored. The buffers that are
 * not stored yet may together take 32 MiB, or 1/128 of the memory limit if that is less.
 *
 * @param[in] db any handle except that of a section or a transaction.
 * @param[in] size the exact size of the string, at least 64 KiB.
 * @param[out] buffer_out the buffer.
 * @param[out] data_out the address of its `size` bytes, which are undefined at first.
 * @retval BLITZDB_OK allocated.
 * @retval BLITZDB_MEMORY_LIMIT the buffers would take too much memory: use memory of your own instead.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release `*buffer_out` with blitzdb_buffer_destroy() before the database is closed, whether or not it was
 * stored.
 * @par Threads
 * safe from any thread; one thread may fill the buffer, and another may store it afterwards.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_buffer_create(blitzdb *db, size_t size,
                                                                   blitzdb_buffer **buffer_out,
                                                                   void **data_out);

/**
 * @brief Releases a buffer. A key under which it was stored keeps its value.
 *
 * @param[in] buffer the buffer; NULL is allowed.
 * @par Threads
 * safe from any thread, once no call uses the buffer's bytes any more.
 * @par Complexity
 * linear in the number of buffers that are not stored yet, which is at most 512.
 * @since 0.1.2
 */
BLITZDB_API void blitzdb_buffer_destroy(blitzdb_buffer *buffer);

#ifdef __cplusplus
}
#endif

#endif
