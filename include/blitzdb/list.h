/**
 * @file
 * @brief Lists: elements in a row under one key, with both ends and every index in reach.
 *
 * Ranges, the length, and pops of many or without a copy are in collection.h.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 * A write is as durable as its handle (see durability.h), and status.h says what a failed write leaves.
 */
#ifndef BLITZDB_LIST_H
#define BLITZDB_LIST_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The ends of a list. */
enum blitzdb_list_end {
    BLITZDB_LIST_HEAD = 0, /**< index 0, the left one */
    BLITZDB_LIST_TAIL = 1, /**< index -1, the right one */
};

/**
 * @brief Adds an element at one end.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] end a ::blitzdb_list_end.
 * @param[in] data,size the element; copied.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_push(blitzdb *db, const void *key, size_t key_size,
                                                               unsigned end, const void *data, size_t size);

/**
 * @brief Takes the element at one end out, and copies it.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] end a ::blitzdb_list_end.
 * @param[out] buffer receives the bytes; may be NULL if its size is 0.
 * @param[in] buffer_size its size.
 * @param[out] size_out the whole size of what was asked for; may be NULL.
 * @retval BLITZDB_OK taken.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_BUFFER_TOO_SMALL it stays in the list; ask again with the size.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_pop(blitzdb *db, const void *key, size_t key_size,
                                                              unsigned end, void *buffer, size_t buffer_size,
                                                              size_t *size_out);

/**
 * @brief Adds elements at one end, one after the other.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] end a ::blitzdb_list_end.
 * @param[in] count,elements what is added; copied.
 * @param[in] flags 0, or ::BLITZDB_ONLY_EXISTING: nothing is added to an absent key.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_list_push_many(blitzdb *db, const void *key, size_t key_size, unsigned end, size_t count,
                       const blitzdb_element elements[], unsigned flags, blitzdb_outcome *outcome_out);

/**
 * @brief Copies the element at an index.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] index from 0; -1 is the last element.
 * @param[out] buffer receives the bytes; may be NULL if its size is 0.
 * @param[in] buffer_size its size.
 * @param[out] size_out the whole size of what was asked for; may be NULL.
 * @retval BLITZDB_OK copied.
 * @retval BLITZDB_NOT_FOUND no such key or index.
 * @retval BLITZDB_BUFFER_TOO_SMALL the first bytes were copied; ask again with the size.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_get(blitzdb *db, const void *key, size_t key_size,
                                                              int64_t index, void *buffer, size_t buffer_size,
                                                              size_t *size_out);

/**
 * @brief Replaces the element at an index.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] index from 0; -1 is the last element.
 * @param[in] data,size the element; copied.
 * @retval BLITZDB_OK replaced.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_OUT_OF_RANGE no such index.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_set(blitzdb *db, const void *key, size_t key_size,
                                                              int64_t index, const void *data, size_t size);

/**
 * @brief Puts elements in the place of a stretch, either of which may be empty.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] start,stop the first index of the stretch, and the one behind it; below 0 they count from the
 * end. One that is beyond an end means that end, and a `stop` before `start` means `start`.
 * @param[in] count,elements what is put there; copied.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each that is put there.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_splice(blitzdb *db, const void *key,
                                                                 size_t key_size, int64_t start, int64_t stop,
                                                                 size_t count,
                                                                 const blitzdb_element elements[],
                                                                 blitzdb_outcome *outcome_out);

/**
 * @brief Puts an element beside the first one that is equal to a pivot.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] side a ::blitzdb_list_end: towards the head, or towards the tail.
 * @param[in] pivot,pivot_size what is looked for.
 * @param[in] data,size the element; copied.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK put there.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_CONDITION_FAILED no such pivot.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the elements before the pivot.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_insert(blitzdb *db, const void *key,
                                                                 size_t key_size, unsigned side,
                                                                 const void *pivot, size_t pivot_size,
                                                                 const void *data, size_t size,
                                                                 blitzdb_outcome *outcome_out);

/**
 * @brief Removes elements that are equal to one.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count the first so many; below 0: the last so many; 0: all.
 * @param[in] data,size what is looked for.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if there was none.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the elements that are passed.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_remove(blitzdb *db, const void *key,
                                                                 size_t key_size, int64_t count,
                                                                 const void *data, size_t size,
                                                                 blitzdb_outcome *outcome_out);

/**
 * @brief Removes all but a range.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] first,last the indexes of what stays, both included; -1 is the last element.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if the key is absent.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_trim(blitzdb *db, const void *key, size_t key_size,
                                                               int64_t first, int64_t last,
                                                               blitzdb_outcome *outcome_out);

/**
 * @brief Takes the element at one end out and adds it to another list, or to the same, in one step.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] end a ::blitzdb_list_end.
 * @param[in] to,to_size the key of that list.
 * @param[in] to_end where it is added.
 * @param[in] see,user called for it when it has moved; may be NULL.
 * @param[out] outcome_out its `length` is that of the list it came from; may be NULL.
 * @retval BLITZDB_OK moved.
 * @retval BLITZDB_NOT_FOUND there is nothing to take.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_move(blitzdb *db, const void *key, size_t key_size,
                                                               unsigned end, const void *to, size_t to_size,
                                                               unsigned to_end, blitzdb_element_fn see,
                                                               void *user, blitzdb_outcome *outcome_out);

/** Receives an index. It may run under the key's read lock. A result other than 0 ends the search. */
typedef int (*blitzdb_list_index_fn)(void *user, uint64_t index);

/**
 * @brief Finds the indexes at which a list has an element (LPOS).
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] element,element_size the element.
 * @param[in] rank the first match to report: 1 is the first from the head, 2 the second, and so on. A
 * negative rank searches from the tail. It must not be 0.
 * @param[in] scan_max the greatest number of elements to compare; 0 compares all.
 * @param[in] see,user called for each match. Indexes always count from the head.
 * @retval BLITZDB_OK done, even if nothing was found.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the number of elements that are compared.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_find(blitzdb *db, const void *key, size_t key_size,
                                                               const void *element, size_t element_size,
                                                               int64_t rank, uint64_t scan_max,
                                                               blitzdb_list_index_fn see, void *user);

#ifdef __cplusplus
}
#endif

#endif
