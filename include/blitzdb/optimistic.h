/**
 * @file
 * @brief Optimistic transactions, which discover their keys as they run and can be paused or rolled back.
 *
 * An optimistic transaction is a section (see section.h) that records its changes so that it can undo them.
 * It adds each key with blitzdb_section_add_keys() before using it. While it is paused it holds no lock, and
 * other threads see none of its changes. If another thread changes one of its keys during a pause, the
 * transaction has a *conflict*, and the caller must roll it back and retry. A transaction that commits is
 * atomic and is one log record. The server runs its scripts in such transactions.
 *
 * @snippet optimistic.c follow
 *
 * A callback of blitzdb_watch_keys() is notified of each change when it is made, even if the change is rolled
 * back later. A flush, a swap of keyspaces, and a change of an index, an alias or an attachment cannot be
 * undone. Such a call turns the transaction into an ordinary section, even if the call then fails.
 */
#ifndef BLITZDB_OPTIMISTIC_H
#define BLITZDB_OPTIMISTIC_H

#include <blitzdb/section.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Begins an optimistic transaction. In all other respects it works like blitzdb_section_begin().
 *
 * blitzdb_section_end() commits and releases the transaction. If the transaction has ever paused, that call
 * may return ::BLITZDB_CONDITION_FAILED for a conflict, or ::BLITZDB_NO_MEMORY; in both cases nothing has
 * changed. If there is not enough memory either to commit or to roll back, that call retries until there is.
 * The transaction always takes write locks, even if the options ask for reading only.
 *
 * @param[in] db any handle of the database.
 * @param[in] options the keys to add at once, which may be none; borrowed for the call.
 * @param[out] section_out receives the transaction.
 * @retval BLITZDB_OK success. The possible failures are those of blitzdb_section_begin().
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * blitzdb_section_end() or blitzdb_section_rollback() releases it, before the database is closed.
 * @par Threads
 * as blitzdb_section_begin(), until it pauses.
 * @par Complexity
 * linear in the number of named and watched keys. The first write to a string copies its old value.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_section_begin_tentative().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_begin_optimistic(
    blitzdb *db, const blitzdb_section_options *options, blitzdb_section **section_out);

/**
 * @brief Locks keys for an optimistic transaction, which may use them until it adds keys again, pauses or
 * ends.
 *
 * If a lock cannot be taken in the lock order, the transaction pauses while it waits. Therefore two
 * transactions never deadlock.
 *
 * @param[in] section the transaction. The call does nothing for an ordinary section.
 * @param[in] keys,count the keys; borrowed for the call. With NULL, the transaction may use every key and may
 * make calls on whole keyspaces. From then on, any write to the database during a pause is a conflict. The
 * expiry of a key is a conflict only if the transaction has written that key or added it by name.
 * @retval BLITZDB_OK the keys are locked, and everything that the transaction has read is still current.
 * @retval BLITZDB_CONDITION_FAILED the transaction has a conflict; roll it back.
 * @retval BLITZDB_NO_MEMORY the keys were not added; the earlier changes of the transaction remain.
 * @retval BLITZDB_TOO_LARGE a key is larger than 512 MiB.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * the thread of the transaction. After a pause any thread may call this function, and that thread then owns
 * the transaction.
 * @par Complexity
 * linear in `count`. After a pause, adding all keys or a key with a unique field is linear in the keys of the
 * transaction.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_section_reach().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_add_keys(blitzdb_section *section,
                                                                      const blitzdb_key *keys, size_t count);

/**
 * @brief Pauses an optimistic transaction: hides its changes and releases its locks.
 *
 * Continue with blitzdb_section_add_keys(), blitzdb_section_end() or blitzdb_section_rollback(). During the
 * pause, a change or expiry of one of its keys is a conflict. A swap of keyspaces is also a conflict, and a
 * snapshot that begins or ends during the pause can cause one.
 *
 * @param[in] section the transaction, which may already be paused. No ::blitzdb_txn or iterator may be open
 * in it.
 * @retval BLITZDB_OK the transaction is paused, and the thread may use other handles.
 * @retval BLITZDB_NO_MEMORY the transaction is not paused, and still holds its locks.
 * @retval BLITZDB_INVALID the section is not an optimistic transaction, or has become an ordinary section.
 * @retval BLITZDB_FORKED the section belongs to the parent process.
 * @par Threads
 * the thread of the transaction.
 * @par Complexity
 * linear in the keys and edits since the last pause. Changed strings are copied, collections are not.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_pause(blitzdb_section *section);

/**
 * @brief Tells whether another thread is waiting for a lock that a section holds.
 *
 * A pause has to hide the changes of an optimistic transaction, and the commit has to make them again. A long
 * transaction avoids that cost if it calls this function frequently, and pauses only when a thread waits. A
 * thread counts as waiting once it has stopped spinning, which takes some tens of microseconds.
 *
 * @param[in] section an optimistic transaction or an ordinary section.
 * @return 1 if a thread is waiting; 0 otherwise, for a paused transaction, and for NULL.
 * @par Threads
 * as blitzdb_section_add_keys().
 * @par Complexity
 * linear in the number of shards.
 * @since 0.1.2
 */
BLITZDB_API int blitzdb_section_has_waiters(const blitzdb_section *section);

/**
 * @brief Checks an optimistic transaction for conflicts, and turns it into an ordinary section.
 *
 * After this call the section can neither conflict nor be rolled back, so this is the right time to notify
 * others of its changes. The call does not end the section. If the section has changed anything, it holds
 * its locks until blitzdb_section_end(), which also waits for durability. A paused transaction that has
 * changed nothing counts as having ended before its pause, and so has no conflict.
 *
 * @param[in] section the transaction. The call does nothing for an ordinary section.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_CONDITION_FAILED, BLITZDB_NO_MEMORY the transaction has a conflict, or an allocation
 * failed; roll it back.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * as blitzdb_section_add_keys().
 * @par Complexity
 * linear in the keys of the transaction.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_section_confirm().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_validate(blitzdb_section *section);

/**
 * @brief Undoes all changes of an optimistic transaction, and releases it.
 *
 * @param[in] section the transaction.
 * @retval BLITZDB_OK the changes are undone. A transaction that is paused or has a conflict always returns
 * this.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_INVALID, BLITZDB_FORKED as for blitzdb_section_pause(); the section has
 * not ended.
 * @par Threads
 * as blitzdb_section_add_keys().
 * @par Complexity
 * linear in the keys and edits of the transaction.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_section_abort().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_rollback(blitzdb_section *section);

/**
 * @brief Returns the part of a section's memory that is not bounded by the size of the database.
 *
 * This memory holds the log records of the section, and the absent keys that it has added since its first
 * pause. A program that runs untrusted code in a transaction should roll it back when this number grows too
 * large.
 *
 * @param[in] section an optimistic transaction or an ordinary section.
 * @return the number of bytes; 0 for NULL.
 * @par Threads
 * as blitzdb_section_add_keys().
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API size_t blitzdb_section_overhead(const blitzdb_section *section);

/**
 * @brief Returns the time at which the calls of a section take place.
 *
 * Expiry and idle times in a section are measured from this time. The time does not advance during the
 * section. The only exception is an optimistic transaction that has no keys yet, which reads the clock again
 * when it resumes.
 *
 * @param[in] section an optimistic transaction or an ordinary section.
 * @return the Unix time in milliseconds; 0 for NULL. For ::BLITZDB_SECTION_REPLAYS it is 1, so that nothing
 * expires.
 * @par Threads
 * as blitzdb_section_add_keys().
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API int64_t blitzdb_section_time(const blitzdb_section *section);

#ifdef __cplusplus
}
#endif

#endif
