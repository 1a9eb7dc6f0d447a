/**
 * @file
 * @brief Tentative sections: steps that learn their keys on the way, may take long, and can be taken back.
 *
 * A tentative section (see section.h) remembers what it changes. It reaches for each key
 * before it uses it, and it may pause: then it holds no lock, and everybody sees the data as if it had never
 * begun. If somebody changes one of its keys meanwhile it has *lost*, and its caller begins again. It takes
 * place at one moment all the same, and is one log record. The scripts of the server are such sections.
 *
 * @snippet optimistic.c follow
 *
 * The function of blitzdb_watch_keys() hears of its changes when they are made, also of those that are taken
 * back. Flushing or exchanging keyspaces cannot be taken back: it makes the section an ordinary one.
 */
#ifndef BLITZDB_OPTIMISTIC_H
#define BLITZDB_OPTIMISTIC_H

#include <blitzdb/section.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Begins a tentative section; all else as blitzdb_section_begin().
 *
 * blitzdb_section_end() ends it. If it has ever paused, that may answer ::BLITZDB_CONDITION_FAILED, as it has
 * lost, or ::BLITZDB_NO_MEMORY, and nothing has happened. Without memory for either way it tries until there
 * is some. It locks for writing, whatever its kind.
 *
 * @param[in] db handle; says which database.
 * @param[in] options the keys that it reaches for at once, which may be none; borrowed for the call.
 * @param[out] section_out the section.
 * @retval BLITZDB_OK begun. The failures are those of blitzdb_section_begin().
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * blitzdb_section_end() or blitzdb_section_rollback() releases it, before the database is closed.
 * @par Threads
 * as blitzdb_section_begin(), until it pauses.
 * @par Complexity
 * linear in the keys named and watched. The first write to a string copies its old value.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_section_begin_tentative().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_begin_optimistic(
    blitzdb *db, const blitzdb_section_options *options, blitzdb_section **section_out);

/**
 * @brief Makes keys available to the calls of a tentative section, until the next call of this header.
 *
 * A lock that cannot be had in order is waited for in a pause, so no two sections wait for each other.
 *
 * @param[in] section the section. For an ordinary one nothing is done.
 * @param[in] keys,count the keys; borrowed for the call. NULL: any key, and calls on whole keyspaces; from
 * then on every write during a pause makes it lose.
 * @retval BLITZDB_OK they are locked, and all that the section has seen so far is still true.
 * @retval BLITZDB_CONDITION_FAILED it has lost; abort it.
 * @retval BLITZDB_NO_MEMORY the keys are not available; what it has done stands.
 * @retval BLITZDB_TOO_LARGE a key above 512 MiB.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * that of the section; after a pause any, which becomes that of the section.
 * @par Complexity
 * linear in `count`.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_section_reach().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_add_keys(blitzdb_section *section,
                                                                      const blitzdb_key *keys, size_t count);

/**
 * @brief Puts the changes of a tentative section aside and gives its locks back.
 *
 * It goes on with blitzdb_section_add_keys(), blitzdb_section_end() or blitzdb_section_rollback(). Beside a
 * change or the expiry of one of its keys, an exchange of keyspaces makes it lose, and a snapshot may.
 *
 * @param[in] section the section, with no transaction or iterator open. It may be paused already.
 * @retval BLITZDB_OK paused; the thread may use other handles.
 * @retval BLITZDB_NO_MEMORY it goes on with its locks.
 * @retval BLITZDB_INVALID it is not tentative, or no longer.
 * @retval BLITZDB_FORKED it belongs to the parent process.
 * @par Threads
 * that of the section.
 * @par Complexity
 * linear in the keys and edits since the last pause. Changed strings are copied, collections are not.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_pause(blitzdb_section *section);

/**
 * @brief Makes a tentative section an ordinary one, which can no longer lose; it still has to be ended.
 *
 * If it has changed something it holds its locks then: this is the moment to tell others of the changes.
 *
 * @param[in] section the section. For an ordinary one nothing is done.
 * @retval BLITZDB_OK confirmed.
 * @retval BLITZDB_CONDITION_FAILED, BLITZDB_NO_MEMORY it has lost, or could not go on; abort it.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * as blitzdb_section_add_keys().
 * @par Complexity
 * linear in its keys.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_section_confirm().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_commit(blitzdb_section *section);

/**
 * @brief Takes back all that a tentative section did, and releases it.
 *
 * @param[in] section the section.
 * @retval BLITZDB_OK nothing has happened. Always the answer for one that has paused or lost.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_INVALID, BLITZDB_FORKED as blitzdb_section_pause(): it has not ended.
 * @par Threads
 * as blitzdb_section_add_keys().
 * @par Complexity
 * linear in its keys and edits.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_section_abort().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_rollback(blitzdb_section *section);

/**
 * @brief Tells how much memory a section holds that the size of the database does not bound.
 *
 * That is its records for the log, and its notes of the absent keys that it has reached for since its first
 * pause. Who runs the code of others in a section aborts it when this grows too large.
 *
 * @param[in] section the section, tentative or not.
 * @return bytes; 0 for NULL.
 * @par Threads
 * as blitzdb_section_add_keys().
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API size_t blitzdb_section_overhead(const blitzdb_section *section);

#ifdef __cplusplus
}
#endif

#endif
