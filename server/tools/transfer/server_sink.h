/**
 * @file
 * @brief A sink that writes to a server of the Redis protocol. Each key gets its whole value atomically.
 *
 * A string is written with SET or MSET, and a small collection with RESTORE. A large collection is built in
 * pieces under its key with the suffix `.blitzdb-tmp` and then renamed, so no argument is too large and no
 * command runs long.
 *
 * A few thousand commands or a few megabytes are in flight at a time. An entry is stored once its reply has
 * arrived, and `settle` waits for all replies. The server's settings decide how durable it is then.
 */
#ifndef BLITZDB_TRANSFER_SERVER_SINK_H
#define BLITZDB_TRANSFER_SERVER_SINK_H

#include "bzt_client.h"
#include "entry_source.h"
#include "put_mode.h"

/**
 * @param has_slots the server refuses commands whose keys are in different slots
 * @par Ownership
 * the sink closes the client, also if it cannot be created.
 */
struct bzx_sink *bzx_server_sink(struct bzt_client *client, enum bzx_put_mode mode, bool has_slots,
                                 struct bzx_tally *tally, struct bzx_failure *failure);

/** Returns how many of the latest puts, including one that failed, are not known to be complete. */
uint64_t bzx_server_sink_pending(const struct bzx_sink *sink);

/** Returns true if the sink failed because of its connection, a change of leader or a slot migration. */
bool bzx_server_sink_may_retry(const struct bzx_sink *sink);

#endif
