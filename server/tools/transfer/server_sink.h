/**
 * @file
 * @brief A sink that writes to a server of the Redis protocol. Each key gets its whole value atomically.
 *
 * A string is written with SET, and a small collection with RESTORE. A large collection is built in pieces
 * under its key with the suffix `.blitzdb-tmp` and then renamed, so no argument is too large and no command
 * runs long.
 *
 * About a thousand commands or a megabyte are in flight at a time. An entry is stored once its reply has
 * arrived, and `settle` waits for all replies. The server's settings decide how durable it is then.
 */
#ifndef BLITZDB_TRANSFER_SERVER_SINK_H
#define BLITZDB_TRANSFER_SERVER_SINK_H

#include "bzt_client.h"
#include "entry_source.h"
#include "put_mode.h"

/**
 * @par Ownership
 * the sink closes the client, also if it cannot be created.
 */
struct bzx_sink *bzx_server_sink(struct bzt_client *client, enum bzx_put_mode mode, struct bzx_tally *tally,
                                 struct bzx_failure *failure);

#endif
