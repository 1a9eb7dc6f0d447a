/**
 * @file
 * @brief A source that reads BlitzDB as of one point in time, with its functions and indexes.
 *
 * A single Raft group is read from the member that the user has named, or from its leader if that member is
 * not up to date. In a sharded cluster every group is read from its leader, all at the same time, and each as
 * of its own point in time. The groups report which slots they owned at that moment. Unless every slot has
 * exactly one owner, a slot was migrating, and the source starts again before it has returned anything.
 */
#ifndef BLITZDB_TRANSFER_EXACT_SOURCE_H
#define BLITZDB_TRANSFER_EXACT_SOURCE_H

#include "bzt_client.h"
#include "entry_source.h"

/**
 * The only position of this source. The server's read view cannot be reopened, so a resumed run starts from
 * the beginning. A scan understands this position too.
 */
#define BZX_EXACT_SOURCE_POSITION "run none keyspace 0 cursor 0"

/**
 * Creates the source from a connection to the endpoint, which must outlive the source.
 * @param[in,out] client is taken over and set to NULL, unless the server is not identified as BlitzDB
 * @param[out] refusal_out is filled if the result is NULL without a failure. The server then cannot send such
 *             a backup to this user, and the caller may scan it instead.
 */
struct bzx_source *bzx_exact_source_open(struct bzt_client **client, struct bzt_endpoint *endpoint,
                                         struct bzx_choice choice, struct bzx_failure *refusal_out,
                                         struct bzx_failure *failure);

#endif
