/**
 * @file
 * @brief Recreates an index in a server or in a database.
 *
 * An index of the same name is replaced unless `keeps_existing` is set. An index that the target refuses, as
 * Redis does, is counted as left out.
 */
#ifndef BLITZDB_TRANSFER_INDEX_RESTORE_H
#define BLITZDB_TRANSFER_INDEX_RESTORE_H

#include "entry_source.h"
#include "target/deployment.h"

/** Creates the index on a server, over a new connection to the leader. */
bool bzx_index_restore_on_server(struct bzx_deployment *deployment, const struct bzs_listed_index *listed,
                                 bool keeps_existing, struct bzx_tally *tally, struct bzx_failure *failure);

void bzx_index_restore_in_database(blitzdb *db, const struct bzs_listed_index *listed, bool keeps_existing,
                                   struct bzx_tally *tally);

#endif
