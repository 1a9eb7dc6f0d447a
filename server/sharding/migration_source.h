/**
 * @file
 * @brief Moves slots to another group while clients work.
 *
 *     the owner                                          the other group
 *     saves LEAVING with a new attempt      -- BEGIN ->  has no strays; saves ARRIVING
 *     sends all keys, and notes writes      -- STORE ->
 *     sends those again, until they are few -- STORE ->
 *     holds commands, sends the rest        -- SEAL -->  saves ARRIVED; commands wait
 *     saves the new owner: the decision     -- CLOSE ->  merges that, and serves
 *     deletes its strays
 *
 * Until the decision the owner has all data, so whatever fails only ends the attempt; a new leader that
 * finds LEAVING makes the next. The other group reads the outcome from any later atlas of the owner.
 */
#ifndef BLITZDB_SERVER_MIGRATION_SOURCE_H
#define BLITZDB_SERVER_MIGRATION_SOURCE_H

#include "sharding/leader.h"

/** Carries out the move in the atlas, or gives it up. False if it is still there. */
bool bzs_migration_run(struct bzs_leader *leader);

#endif
