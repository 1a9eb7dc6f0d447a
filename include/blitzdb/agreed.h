/**
 * @file
 * @brief The names that version 0.1.1 used for the contents of consensus.h. They remain supported.
 *
 * New programs should include consensus.h instead. Unless a function says otherwise, any thread may call it.
 */
#ifndef BLITZDB_AGREED_H
#define BLITZDB_AGREED_H

#include <blitzdb/consensus.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief The former name of blitzdb_consensus_lead().
 * @copydetails blitzdb_consensus_lead
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_lead(blitzdb *db);

/**
 * @brief The former name of blitzdb_consensus_follow().
 * @copydetails blitzdb_consensus_follow
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_follow(blitzdb *db);

/**
 * @brief The former name of blitzdb_consensus_clear().
 * @copydetails blitzdb_consensus_clear
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_clear(blitzdb *db);

/**
 * @brief The former name of blitzdb_consensus_propose().
 * @copydetails blitzdb_consensus_propose
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_propose(blitzdb *db, void *buffer, size_t size,
                                                                    size_t *size_out, uint64_t *position_out);

/**
 * @brief The former name of blitzdb_consensus_commit().
 * @copydetails blitzdb_consensus_commit
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_commit(blitzdb *db, uint64_t position);

/**
 * @brief The former name of blitzdb_consensus_snapshot().
 * @copydetails blitzdb_consensus_snapshot
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_snapshot(blitzdb *db, blitzdb_changes_fn fn,
                                                                     void *user, uint64_t *begin_out,
                                                                     uint64_t *end_out);

#ifdef __cplusplus
}
#endif

#endif
