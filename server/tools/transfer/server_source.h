/**
 * @file
 * @brief A source that scans a server of the Redis protocol, and fetches the value and expiry of each key.
 *
 *     SCAN --> keys --> sizes of all --> MULTI, (PEXPIRETIME, GET or DUMP) of some 4 MiB, EXEC --> entries
 *
 * The transaction keeps the value and the expiry of a key consistent. STRLEN, or TYPE and MEMORY USAGE for
 * other types, give the sizes in advance, so that neither side needs memory for more than a group or one key.
 * Unknown types are counted as left out. A server without PEXPIRETIME (Redis before 7.0) is asked for PTTL
 * and TIME, which gives the expiry to about a millisecond.
 *
 * The guarantees are those of SCAN. A key that exists throughout is returned, perhaps twice, and a key that
 * is added or deleted meanwhile may be missed. The position is the server's run id, the keyspace and the
 * cursor. A cursor is not valid after a restart of the server, so the scan then starts over.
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

/**
 * Notes in the tally if the server's data has changed since the source was created. A source does that itself
 * while it is read. This call is for a source that has not been started, or has reached its end.
 */
void bzx_server_source_watch(struct bzx_source *source);

#endif
