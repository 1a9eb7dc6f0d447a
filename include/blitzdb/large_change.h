/**
 * @file
 * @brief Keeps large changes from delaying the writes to other keys.
 *
 * A large change can delay other threads in two ways. In consensus mode (consensus.h), all later writes wait
 * until the change has been replicated. In any mode, a large result is first computed without locks, but is
 * computed again under the locks if another thread changes a source key meanwhile. A program can avoid both
 * delays with a callback that handles the events in this header.
 */
#ifndef BLITZDB_LARGE_CHANGE_H
#define BLITZDB_LARGE_CHANGE_H

#include <blitzdb/section.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A string, or the log record of a transaction, is large if it has at least this many bytes. */
#define BLITZDB_LARGE_CHANGE_BYTES ((size_t)2 * 1024 * 1024)

/** What a call that makes a large change is about to do. */
enum blitzdb_large_change_event {
    /**
     * A leader in consensus mode is about to log a piece of the change. If the callback returns N > 0, the
     * call first waits until at most N bytes of its earlier pieces are uncommitted, so that other writes can
     * be replicated between the pieces. Another thread must then propose and commit the log. The whole change
     * takes effect atomically after its last piece.
     */
    BLITZDB_LARGE_CHANGE_PIECE = 1,
    /**
     * Another thread has changed a key from which the result was computed. If the callback returns nonzero,
     * the call computes the result again without locks, and the program should hold back the other writers of
     * those keys until the call returns. After two such attempts, the call takes the locks.
     */
    BLITZDB_LARGE_CHANGE_CONFLICT = 2,
};

/**
 * Handles a ::blitzdb_large_change_event; each event describes what the return value means. The callback runs
 * in the thread that makes the change, with no lock held. It must not write to the database.
 */
typedef int (*blitzdb_large_change_fn)(void *user, uint32_t event);

/**
 * @brief Sets the callback for large changes. Without a callback, the library handles every event as if a
 * callback had returned 0.
 *
 * The events come from calls outside sections and transactions that set a large string, store or derive a
 * large collection, or remove a large range of a sorted set, and from the transactions that use the functions
 * below.
 *
 * @param[in] db any handle except that of a section.
 * @param[in] fn,user the callback, or NULL for none. A change that has begun may still call the previous one.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * any thread.
 * @par Complexity
 * constant, after it has locked every shard.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_watch_large_changes(blitzdb *db,
                                                                         blitzdb_large_change_fn fn,
                                                                         void *user);

/**
 * @brief Lets calls in an optimistic transaction pause it while they derive a large collection, or remove a
 * large range of a sorted set.
 *
 * Such a call then computes without locks, as it does outside a transaction. Its callbacks must not use the
 * transaction. If the pause causes a conflict, the call returns ::BLITZDB_CONDITION_FAILED. After any such
 * call, add the keys again with blitzdb_section_add_keys(), which also reports a conflict. A transaction that
 * has added all keys is never paused in this way.
 *
 * @param[in] section an optimistic transaction (optimistic.h). The call does nothing for NULL, or for an
 * ordinary section.
 * @param[in] allows nonzero to allow pauses, and 0 to forbid them again.
 * @par Threads
 * the thread of the transaction.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API void blitzdb_section_allow_pauses(blitzdb_section *section, int allows);

/**
 * @brief Pauses a large optimistic transaction and logs its changes in pieces, so that its commit logs only a
 * few bytes.
 *
 * Call it just before the commit. The pieces have no effect unless the transaction commits, and the pause can
 * cause a conflict like any other. No pieces are logged unless the database is a leader that may log format 7
 * (format.h), the transaction is large, and the callback returns nonzero for ::BLITZDB_LARGE_CHANGE_PIECE. If
 * the pieces cannot be logged, the commit logs the changes as usual.
 *
 * @param[in] section an optimistic transaction (optimistic.h).
 * @retval BLITZDB_OK the transaction is paused.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_INVALID, BLITZDB_FORKED as for blitzdb_section_pause().
 * @par Threads
 * the thread of the transaction.
 * @par Complexity
 * linear in the size of the changes. Between pieces, the call waits for consensus to commit earlier pieces.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_log_ahead(blitzdb_section *section);

#ifdef __cplusplus
}
#endif

#endif
