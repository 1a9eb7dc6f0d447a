/**
 * @file
 * @brief A server of the Redis protocol as a sink: every key gets its whole value at one moment.
 *
 * A string is a SET, a small collection a RESTORE. A large one is built piece by piece under its key with
 * `.blitzdb-tmp` behind it, and then renamed: so no argument is too large and no command long.
 *
 * Some thousand commands or a megabyte are under way at a time. What was put is there when its answer has
 * come: settle waits for all answers. How durable it is then, the server's settings say.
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
