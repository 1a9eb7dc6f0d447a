/**
 * @file
 * @brief Lists, which are sequences of elements with fast access to both ends and to every index.
 *
 * collection.h has the calls for ranges, the length, and pops of several elements or without a copy.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_LIST_H
#define BLITZDB_LIST_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The ends of a list. */
enum blitzdb_list_end {
    BLITZDB_LIST_HEAD = 0, /**< the left end, at index 0 */
    BLITZDB_LIST_TAIL = 1, /**< the right end, at index -1 */
};

/**
 * @brief Adds an element at one end.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] end a ::blitzdb_list_end.
 * @param[in] data,size the element; copied.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_push(blitzdb *db, const void *key, size_t key_size,
                                                               unsigned end, const void *data, size_t size);

/**
 * @brief Removes the element at one end, and copies it to a buffer.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] end a ::blitzdb_list_end.
 * @param[out] buffer receives the bytes; may be NULL if its size is 0.
 * @param[in] buffer_size the size of the buffer.
 * @param[out] size_out receives the full size, even if the buffer is too small; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_BUFFER_TOO_SMALL the element remains in the list; call again with a buffer of `*size_out`
 * bytes.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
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
 * @param[in] flags 0, or ::BLITZDB_ONLY_EXISTING to add nothing to an absent key.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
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
 * @param[in] buffer_size the size of the buffer.
 * @param[out] size_out receives the full size, even if the buffer is too small; may be NULL.
 * @retval BLITZDB_OK copied.
 * @retval BLITZDB_NOT_FOUND the key or the index does not exist.
 * @retval BLITZDB_BUFFER_TOO_SMALL only the first bytes were copied; call again with a buffer of `*size_out`
 * bytes.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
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
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_OUT_OF_RANGE no such index.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_set(blitzdb *db, const void *key, size_t key_size,
                                                              int64_t index, const void *data, size_t size);

/**
 * @brief Replaces a range of a list with other elements. The range and the replacement may be empty.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] start,stop the first index of the range, and the index after its last element. Negative indexes
 * count from the end. Indexes outside the list are clamped, and a `stop` before `start` is treated as
 * `start`.
 * @param[in] count,elements the replacement; copied.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each inserted element.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_splice(blitzdb *db, const void *key,
                                                                 size_t key_size, int64_t start, int64_t stop,
                                                                 size_t count,
                                                                 const blitzdb_element elements[],
                                                                 blitzdb_outcome *outcome_out);

/**
 * @brief Inserts an element next to the first element that equals a pivot.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] side ::BLITZDB_LIST_HEAD inserts before the pivot, and ::BLITZDB_LIST_TAIL after it.
 * @param[in] pivot,pivot_size the element to search for.
 * @param[in] data,size the element; copied.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_CONDITION_FAILED the list does not contain the pivot.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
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
 * @brief Removes the elements that equal a value.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count how many matches to remove from the head, or from the tail if negative; 0 removes all.
 * @param[in] data,size the value.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if there was no result.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the number of elements that are compared.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_remove(blitzdb *db, const void *key,
                                                                 size_t key_size, int64_t count,
                                                                 const void *data, size_t size,
                                                                 blitzdb_outcome *outcome_out);

/**
 * @brief Removes all elements outside a range.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] first,last the first and the last index to keep; -1 is the last element.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if the key is absent.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_trim(blitzdb *db, const void *key, size_t key_size,
                                                               int64_t first, int64_t last,
                                                               blitzdb_outcome *outcome_out);

/**
 * @brief Atomically moves the element at one end to another list, or to an end of the same list.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] end a ::blitzdb_list_end.
 * @param[in] to,to_size the key of the target list.
 * @param[in] to_end the ::blitzdb_list_end at which the element is added.
 * @param[in] see,user called with the element after the move; may be NULL.
 * @param[out] outcome_out its `length` is that of the source list; may be NULL.
 * @retval BLITZDB_OK moved.
 * @retval BLITZDB_NOT_FOUND the source list does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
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
 * @retval BLITZDB_OK success, even if nothing was found.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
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
