/**
 * @file
 * @brief HyperLogLogs, which use 12 KiB of memory to estimate the number of distinct elements, with a
 * standard error of 0.81 %.
 *
 * A HyperLogLog is a string in the format of Redis, so blitzdb_get() and blitzdb_set() can move it between
 * BlitzDB and Redis. It starts in a sparse encoding of a few bytes, and changes to the dense encoding when it
 * grows. An absent key counts as an empty HyperLogLog. A write keeps the expiry and logs only the bytes that
 * it changes.
 *
 * Every call is atomic, and any thread may call it. A write is as durable as its handle. The calls also take
 * the handle of a section or of a transaction. The writes also take the handle of a batch: they then run at
 * the commit and set no outputs. After a failure the outputs are undefined, unless the function's description
 * says otherwise. In a transaction, a write that runs out of memory after staging a part of its bytes also
 * makes the commit fail.
 */
#ifndef BLITZDB_HYPERLOGLOG_H
#define BLITZDB_HYPERLOGLOG_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/collection.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The number of registers of a HyperLogLog. */
#define BLITZDB_HYPERLOGLOG_REGISTERS 16384

/** Options of the calls that write a HyperLogLog. */
typedef struct blitzdb_hyperloglog_options {
    size_t struct_size;     /**< sizeof(blitzdb_hyperloglog_options) */
    size_t sparse_size_max; /**< The size in bytes up to which the sparse encoding may grow. The default is
                               3000, and with 1 it never grows. The sparse encoding saves memory, but the
                               dense encoding is faster. */
} blitzdb_hyperloglog_options;

/**
 * @brief Adds elements to a HyperLogLog, and creates it if the key is absent (Redis PFADD).
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] count,elements the elements, of which only `data` and `size` are read; NULL only with 0.
 * @param[in] options may be NULL.
 * @param[out] changed_out 1 if the key was created or a register changed, otherwise 0; may be NULL.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_WRONG_TYPE, BLITZDB_NOT_A_HYPERLOGLOG, BLITZDB_DAMAGED_VALUE a key holds another type,
 * another string, or a damaged HyperLogLog.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + bytes of the elements); in the sparse encoding each element also costs a pass over the
 * encoding.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hyperloglog_add(
    blitzdb *db, const void *key, size_t key_size, size_t count, const blitzdb_element elements[],
    const blitzdb_hyperloglog_options *options, int *changed_out);

/**
 * @brief Estimates how many distinct elements were added (Redis PFCOUNT). It never writes.
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[out] count_out the estimate.
 * @retval BLITZDB_OK estimated.
 * @retval BLITZDB_NOT_FOUND the key does not exist; `count_out` is 0.
 * @retval BLITZDB_WRONG_TYPE, BLITZDB_NOT_A_HYPERLOGLOG, BLITZDB_DAMAGED_VALUE a key holds another type,
 * another string, or a damaged HyperLogLog.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size). It reads all registers, unless blitzdb_hyperloglog_count_and_cache() has stored the estimate
 * since the last change.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hyperloglog_count(blitzdb *db, const void *key,
                                                                       size_t key_size, uint64_t *count_out);

/**
 * @brief Estimates the size of the union of several HyperLogLogs (Redis PFCOUNT with several keys).
 *
 * @param[in] db the database handle.
 * @param[in] count,sources the keys; at least one.
 * @param[out] statuses_out NULL, or `count` statuses. Each source gets the status that
 * blitzdb_hyperloglog_count() would return, up to the first one that makes the call fail. The others stay as
 * they are.
 * @param[out] count_out the estimate.
 * @retval BLITZDB_OK estimated.
 * @retval BLITZDB_WRONG_TYPE, BLITZDB_NOT_A_HYPERLOGLOG, BLITZDB_DAMAGED_VALUE a key holds another type,
 * another string, or a damaged HyperLogLog.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(count).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hyperloglog_count_union(blitzdb *db, size_t count,
                                                                             const blitzdb_key sources[],
                                                                             blitzdb_status statuses_out[],
                                                                             uint64_t *count_out);

/**
 * @brief Merges HyperLogLogs into a target, which keeps its own elements (Redis PFMERGE).
 *
 * @param[in] db the database handle.
 * @param[in] count,sources the keys to read; NULL only with 0.
 * @param[in] target the key to write, which may also be a source. It is created if it is absent.
 * @param[in] options may be NULL.
 * @param[out] statuses_out as in blitzdb_hyperloglog_count_union().
 * @retval BLITZDB_OK merged.
 * @retval BLITZDB_WRONG_TYPE, BLITZDB_NOT_A_HYPERLOGLOG, BLITZDB_DAMAGED_VALUE a key holds another type,
 * another string, or a damaged HyperLogLog.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(count).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_hyperloglog_merge(blitzdb *db, size_t count, const blitzdb_key sources[], const blitzdb_key *target,
                          const blitzdb_hyperloglog_options *options, blitzdb_status statuses_out[]);

/**
 * @brief Works like blitzdb_hyperloglog_count(), and caches the estimate in the string for later calls.
 *
 * Caching is a write of at most 8 bytes, which watchers and replicas see. If the handle cannot write, or the
 * write fails, the call still returns the estimate.
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[out] count_out the estimate.
 * @param[out] changed_out 1 if the estimate was stored by this call, otherwise 0; may be NULL.
 * @retval BLITZDB_OK estimated.
 * @retval BLITZDB_NOT_FOUND the key does not exist; `count_out` is 0.
 * @retval BLITZDB_WRONG_TYPE, BLITZDB_NOT_A_HYPERLOGLOG, BLITZDB_DAMAGED_VALUE a key holds another type,
 * another string, or a damaged HyperLogLog.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * that of blitzdb_hyperloglog_count().
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hyperloglog_count_and_cache(blitzdb *db, const void *key,
                                                                                 size_t key_size,
                                                                                 uint64_t *count_out,
                                                                                 int *changed_out);

/**
 * @brief Changes a HyperLogLog to the dense encoding (Redis PFDEBUG TODENSE).
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[out] changed_out 1 if it was sparse, otherwise 0; may be NULL.
 * @retval BLITZDB_OK it is dense.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_WRONG_TYPE, BLITZDB_NOT_A_HYPERLOGLOG, BLITZDB_DAMAGED_VALUE a key holds another type,
 * another string, or a damaged HyperLogLog.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hyperloglog_make_dense(blitzdb *db, const void *key,
                                                                            size_t key_size,
                                                                            int *changed_out);

/** Consecutive registers that have the same value. */
typedef struct blitzdb_hyperloglog_run {
    uint32_t value;  /**< the value of each register */
    uint32_t length; /**< the number of registers */
    uint32_t size;   /**< the bytes that encode the run: 1 or 2, or 0 in the dense encoding */
} blitzdb_hyperloglog_run;

/** Receives one run. It is called under a read lock, so it must be short and must not call the database. */
typedef void (*blitzdb_hyperloglog_run_fn)(void *user, const blitzdb_hyperloglog_run *run);

/**
 * @brief Reports the encoding and the registers of a HyperLogLog (Redis PFDEBUG ENCODING, DECODE and GETREG).
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] see is called for each run, in order; may be NULL. The dense encoding has one run per register.
 * @param[in] user passed to `see`.
 * @param[out] is_sparse_out 1 for the sparse encoding and 0 for the dense one; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_WRONG_TYPE, BLITZDB_NOT_A_HYPERLOGLOG, BLITZDB_DAMAGED_VALUE a key holds another type,
 * another string, or a damaged HyperLogLog.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + runs).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hyperloglog_inspect(blitzdb *db, const void *key,
                                                                         size_t key_size,
                                                                         blitzdb_hyperloglog_run_fn see,
                                                                         void *user, int *is_sparse_out);

/**
 * @brief Checks both encodings and the estimator against known counts (Redis PFSELFTEST).
 *
 * @param[in] db handle, which is used only to allocate memory.
 * @retval BLITZDB_OK the check passed.
 * @retval BLITZDB_CONDITION_FAILED an estimate is wrong, so the library was not compiled correctly.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID `db` is NULL.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant, about a millisecond.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hyperloglog_self_test(blitzdb *db);

#ifdef __cplusplus
}
#endif

#endif
