/**
 * @file
 * @brief Walk over the keys, with a callback or with an iterator; match glob patterns.
 *
 * Every key present from the first to the last call is seen at least once; a key may be seen twice; keys that
 * come or go meanwhile may be seen or not. Nothing is locked between the calls.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_SCAN_H
#define BLITZDB_SCAN_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A walk over the keys, without callbacks; opaque. */
typedef struct blitzdb_iterator blitzdb_iterator;

/** One entry seen by a scan; the bytes are valid during the callback only. */
typedef struct blitzdb_scan_entry {
    const void *key;      /**< key bytes */
    size_t key_size;      /**< their number */
    const void *value;    /**< the value of a string; empty for a collection (see blitzdb_type_of()) */
    size_t value_size;    /**< their number */
    int64_t expire_at_ms; /**< Unix time in milliseconds, 0: never */
} blitzdb_scan_entry;

/**
 * @brief Begins a walk over the keyspace that copies what it finds.
 *
 * @param[in] db handle.
 * @param[in] pattern,pattern_size as in blitzdb_scan(); copied.
 * @param[out] iterator_out the iterator, before the first entry.
 * @retval BLITZDB_OK created.
 * @retval BLITZDB_NO_MEMORY no room for it.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release with blitzdb_iterator_destroy() before the database is closed.
 * @par Threads
 * one thread at a time per iterator.
 * @par Complexity
 * linear in the pattern.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_iterator_create(blitzdb *db, const void *pattern,
                                                                     size_t pattern_size,
                                                                     blitzdb_iterator **iterator_out);

/**
 * @brief Steps to the next entry.
 *
 * @param[in] iterator the iterator.
 * @param[out] entry_out the entry; its bytes are valid until the next call on this iterator.
 * @retval BLITZDB_OK there is one.
 * @retval BLITZDB_NOT_FOUND the walk is over.
 * @retval BLITZDB_NO_MEMORY no room for the copies; call again to go on.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * the bytes stay the iterator's.
 * @par Threads
 * that of the iterator.
 * @par Complexity
 * the whole walk is linear in the keys; copies some 64 entries at once, large ones one by one.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_iterator_next(blitzdb_iterator *iterator,
                                                                   blitzdb_scan_entry *entry_out);

/**
 * @brief Releases an iterator.
 *
 * @param[in] iterator the iterator; NULL is allowed.
 * @par Threads
 * that of the iterator.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API void blitzdb_iterator_destroy(blitzdb_iterator *iterator);

/** Sees one entry under the shard's read lock: must be short and must not call the database. */
typedef void (*blitzdb_scan_fn)(void *user, const blitzdb_scan_entry *entry);

/**
 * @brief Visits the next entries of the keyspace.
 *
 * @param[in] db handle.
 * @param[in,out] cursor 0 to begin; set to where to go on, or to 0 at the end. Any number is safe to pass.
 * @param[in] pattern NULL: all keys; otherwise a glob as in Redis (`*`, `?`, `[a-z]`, `[^x]`, `\`).
 * @param[in] pattern_size its size in bytes.
 * @param[in] count about how many entries to look at (matching or not); 0: 10.
 * @param[in] scan called for each match.
 * @param[in] user handed to `scan`.
 * @retval BLITZDB_OK go on while `*cursor` is not 0.
 * @retval BLITZDB_NO_MEMORY a value could not be decompressed; the cursor has not moved.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread. `scan` is called by the calling thread, under a read lock: it must be short, must not
 * call the database and must not wait for a thread that does.
 * @par Complexity
 * O(count), with at most some thousand entries of other keyspaces passed on the way, plus the pattern's cost
 * for each key, which is bounded as for blitzdb_glob_match(); a key for which that is not enough is not
 * shown.
 * @par Without a callback
 * blitzdb_iterator_create().
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_scan(blitzdb *db, uint64_t *cursor, const void *pattern,
                                                          size_t pattern_size, size_t count,
                                                          blitzdb_scan_fn scan, void *user);

/**
 * @brief Works like blitzdb_scan(), but shows every value as empty, so it decompresses nothing.
 *
 * @param[in] db handle.
 * @param[in,out] cursor as for blitzdb_scan().
 * @param[in] pattern,pattern_size,count,scan,user as for blitzdb_scan().
 * @retval BLITZDB_OK go on while `*cursor` is not 0.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * as for blitzdb_scan().
 * @par Complexity
 * that of blitzdb_scan().
 * @par Without a callback
 * blitzdb_scan_packed() with ::BLITZDB_SCAN_KEYS_ONLY.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_scan_keys(blitzdb *db, uint64_t *cursor,
                                                               const void *pattern, size_t pattern_size,
                                                               size_t count, blitzdb_scan_fn scan,
                                                               void *user);

/** For blitzdb_glob_match(): capital and small letters of ASCII are the same. */
#define BLITZDB_GLOB_IGNORE_CASE ((uint32_t)1)

/**
 * @brief Compares a text with a glob pattern, as blitzdb_scan() compares keys.
 *
 * `*` stands for any bytes, `?` for one, `[abc]`, `[a-z]` and `[^a]` for one of a set; `\` takes the next
 * byte literally. Nothing is allocated and nothing recurses.
 *
 * @param[in] pattern,pattern_size the pattern; may be NULL if the size is 0.
 * @param[in] text,text_size the text; may be NULL if the size is 0.
 * @param[in] flags 0 or ::BLITZDB_GLOB_IGNORE_CASE.
 * @retval BLITZDB_OK it matches.
 * @retval BLITZDB_NOT_FOUND it does not.
 * @retval BLITZDB_TOO_LARGE the pattern is so long and so repetitive that the steps granted did not suffice;
 * take it for no match, or ask for a shorter one.
 * @retval BLITZDB_INVALID an unknown flag, or NULL with a size.
 * @par Threads
 * safe from any thread.
 * @par Complexity
 * mostly linear; never more than 64 Ki steps and 8 for each byte of the text.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_glob_match(const void *pattern, size_t pattern_size,
                                                                const void *text, size_t text_size,
                                                                uint32_t flags);

/**
 * @brief Picks a key of the keyspace at random (not perfectly uniform, as with Redis's RANDOMKEY).
 *
 * @param[in] db handle.
 * @param[out] key_out,key_size_out a copy of the key.
 * @retval BLITZDB_OK found.
 * @retval BLITZDB_NOT_FOUND the keyspace is empty.
 * @retval BLITZDB_NO_MEMORY the copy could not be allocated.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release `*key_out` with blitzdb_free().
 * @par Complexity
 * constant as a rule; linear in the database if the keyspace has next to nothing of it.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_random_key(blitzdb *db, void **key_out,
                                                                size_t *key_size_out);

#ifdef __cplusplus
}
#endif

#endif
