/**
 * @file
 * @brief The keys of a server of the Redis protocol as a source: SCAN, then value and expiry of each key.
 *
 *     SCAN --> keys --> sizes of all --> MULTI, (PEXPIRETIME, GET or DUMP) of some 4 MiB, EXEC --> entries
 *
 * Value and expiry of a key belong together because of the transaction. STRLEN, and for what is no string
 * TYPE and MEMORY USAGE, tell how much would come, so that neither side needs memory for more than a group or
 * one key. Unknown types are counted as left out. A server without PEXPIRETIME (Redis before 7.0) is asked
 * for PTTL and TIME, which gives the expiry to about a millisecond.
 *
 * What SCAN promises holds: a key that is there all the time is seen; one may be seen twice; one that comes
 * or goes meanwhile may be seen or not. The position is the run of the server, the keyspace and the cursor:
 * cursors mean nothing to another run, so then the keyspace begins anew.
 */
#ifndef BLITZDB_TRANSFER_SERVER_SOURCE_H
#define BLITZDB_TRANSFER_SERVER_SOURCE_H

#include "bzt_client.h"
#include "entry_source.h"

/**
 * Creates a source of the keys that match a pattern (NULL: all), of one keyspace or, with a negative number,
 * of all that hold keys now.
 * @par Ownership
 * the source closes the client, also if it cannot be created.
 */
struct bzx_source *bzx_server_source(struct bzt_client *client, int keyspace, const char *pattern,
                                     struct bzx_tally *tally, struct bzx_failure *failure);

#endif
