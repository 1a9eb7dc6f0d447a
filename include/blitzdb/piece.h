/**
 * @file
 * @brief Copies a large key to another database in small pieces, while the key is being written.
 *
 * A *piece* is a byte string that holds a part of the value, or of its changes. A reader reads its key in
 * *passes*. The pieces of the first pass rebuild the value, and those of each later pass carry only what has
 * changed. Apply all pieces in order with blitzdb_piece_apply(). The copy equals the key after a pass during
 * which the key was not written. Until then it may be a mixture of states, and must not be used. Pieces do
 * not carry the expiry of the key, so that a partial copy cannot expire.
 *
 * Unless a function says otherwise, any thread may call it, but only one thread at a time may use a reader.
 */
#ifndef BLITZDB_PIECE_H
#define BLITZDB_PIECE_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The first byte of every piece. No payload of blitzdb_dump() begins with it. Since 0.1.2 */
#define BLITZDB_PIECE_MARK 0xFF

/** Reads one key in pieces; opaque. */
typedef struct blitzdb_piece_reader blitzdb_piece_reader;

/**
 * @brief Creates a reader for a key, which need not exist yet.
 *
 * @param[in] db,key,key_size the handle and the key, which is copied.
 * @param[in] piece_bytes the size at which a piece ends, at least 1. A piece holds whole elements, so it can
 * be larger. A piece also has at most about `piece_bytes` / 64 elements, which bounds the time to apply it.
 * @param[out] reader_out the reader.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid or is larger than 512 MiB, or this kind
 * of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release with blitzdb_piece_reader_destroy() before the database is closed.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_piece_reader_create(blitzdb *db, const void *key,
                                                                         size_t key_size, size_t piece_bytes,
                                                                         blitzdb_piece_reader **reader_out);

/**
 * @brief Begins a pass.
 *
 * The pass sends the whole value again if the previous pass was not finished, or if the key has changed its
 * type, is a string that has shrunk, or is a collection that has lost half its elements. The reader keeps a
 * copy-on-write read view of a collection, so the pages that are written until the next pass exist twice. For
 * a string, the reader keeps an 8-byte hash of every 4 KiB, or of every `piece_bytes` if that is less.
 *
 * @param[in] reader the reader.
 * @param[out] expire_at_ms_out receives the expiry of the key as a Unix time in milliseconds, or 0 for never.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key does not exist; delete the copy.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID an argument is NULL.
 * @retval BLITZDB_FORKED the reader belongs to the parent process.
 * @par Complexity
 * linear in the pages that were written since the previous pass began. The key is locked for constant time.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_piece_reader_begin(blitzdb_piece_reader *reader,
                                                                        int64_t *expire_at_ms_out);

/**
 * @brief Returns the next piece of the pass.
 *
 * @param[in] reader the reader.
 * @param[out] piece_out,size_out receive the piece, which is valid until the reader is used again. The size
 * is 0 if the part that this call has examined is unchanged; there is nothing to apply then.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the pass is over.
 * @retval BLITZDB_NO_MEMORY an allocation failed; begin a new pass.
 * @retval BLITZDB_INVALID an argument is NULL.
 * @retval BLITZDB_FORKED the reader belongs to the parent process.
 * @par Ownership
 * the piece belongs to the reader.
 * @par Complexity
 * linear in `piece_bytes`. Each pass reads all of a string, but only the written pages of a collection.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_piece_reader_next(blitzdb_piece_reader *reader,
                                                                       const void **piece_out,
                                                                       size_t *size_out);

/**
 * @brief Releases a reader.
 *
 * @param[in] reader the reader; NULL is allowed.
 * @par Complexity
 * bounded. Background maintenance and later writes free the rest of a large read view.
 * @since 0.1.2
 */
BLITZDB_API void blitzdb_piece_reader_destroy(blitzdb_piece_reader *reader);

/**
 * @brief Applies a piece to a key, as one atomic write.
 *
 * The first piece of a reader replaces whatever the key holds, and removes its expiry.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] piece,size a piece from blitzdb_piece_reader_next(). It has no checksum.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_CORRUPT the bytes are not a piece.
 * @retval BLITZDB_CONDITION_FAILED the key does not have the type or the length that the earlier pieces gave
 * it.
 * @retval BLITZDB_FORMAT_LIMIT the piece belongs to a string, and blitzdb_format_limit() forbids partial
 * writes.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or the key is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Durability
 * that of the handle (see durability.h).
 * @par Complexity
 * linear in the piece. The first piece of a string allocates the whole string.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_piece_apply(blitzdb *db, const void *key,
                                                                 size_t key_size, const void *piece,
                                                                 size_t size);

#ifdef __cplusplus
}
#endif

#endif
