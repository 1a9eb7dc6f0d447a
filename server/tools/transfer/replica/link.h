/**
 * @file
 * @brief The replication link to one master of Redis or Valkey, which sees this program as a replica.
 *
 *     master --> the link's thread --> spool (memory, then a temporary file) --> bzx_link_next()
 *
 * The thread reads as fast as the master sends, because a master drops a replica that falls behind. It also
 * acknowledges offsets, and reconnects for as long as the link is open. After a failover it connects to the
 * new master. The consumer sees a full sync and then commands. The consumer does not notice a partial resync.
 * After a new full resync it sees the remaining whole commands of the old stream, and then another full sync.
 *
 * One thread at a time uses a link, except where a function says otherwise.
 */
#ifndef BLITZDB_TRANSFER_REPLICA_LINK_H
#define BLITZDB_TRANSFER_REPLICA_LINK_H

#include "base/slice.h"
#include "entry_source.h"
#include "replica/topology.h"

enum { BZX_REPLICATION_ID_SIZE = 41 };

/** A place in a replication stream, between two commands. */
struct bzx_link_position {
    char id[BZX_REPLICATION_ID_SIZE]; /**< the replication id */
    uint64_t offset;                  /**< comparable with master_repl_offset in INFO */
    unsigned keyspace;                /**< the database that the stream has selected */
};

/** A command of the stream. Its bytes are borrowed until the next call of bzx_link_next(). */
struct bzx_link_command {
    struct bzs_slice raw; /**< the whole command in RESP */
    const struct bzs_slice *argv;
    size_t argc;         /**< at least 1 */
    uint64_t end_offset; /**< the offset after the command */
    unsigned keyspace;   /**< the database that the command applies to */
    bool is_control;     /**< PING, REPLCONF or SELECT: there is nothing to apply, but the offset advances */
};

enum bzx_link_event {
    BZX_LINK_COMMAND,
    /**
     * A full sync replaces the data. The consumer drops an unfinished MULTI, and reads bzx_link_rdb() to its
     * end.
     */
    BZX_LINK_FULL_SYNC,
    BZX_LINK_IDLE,   /**< no whole command has arrived within the time */
    BZX_LINK_FAILED, /**< the link has ended permanently; the failure says why */
};

struct bzx_link_status {
    bool is_connected;
    uint64_t received_offset; /**< the end of what has arrived, which the consumer may not have seen yet */
    uint64_t spooled_bytes;   /**< the bytes of the RDB and the stream that await the consumer */
    uint64_t full_syncs, partial_syncs;
    char master[BZT_ENDPOINT_NAME_SIZE]; /**< the current or last master */
    struct bzt_error error;              /**< why the link is not connected */
};

struct bzx_link;

/**
 * Connects to the master of a shard and starts the thread. On an error, sets `failure` and returns NULL. The
 * master's refusal of PSYNC is reported by bzx_link_next(). The topology must outlive the link.
 * @param resume NULL asks for a full sync. Otherwise the stream continues at that position if the master
 *        still has it.
 */
struct bzx_link *bzx_link_open(const struct bzx_topology *topology, size_t shard,
                               const struct bzx_link_position *resume, struct bzx_failure *failure);

void bzx_link_close(struct bzx_link *link);

/** Returns the next event. It waits at most `timeout_ms`, which may be 0, and ignores SIGINT. */
enum bzx_link_event bzx_link_next(struct bzx_link *link, int timeout_ms, struct bzx_link_command *command_out,
                                  struct bzx_failure *failure);

/**
 * Returns true if bzx_link_next() has failed because the stream shows a slot migration. The consumer may
 * start over with a new topology.
 */
bool bzx_link_saw_migration(const struct bzx_link *link);

/** Returns a descriptor for poll(). After ::BZX_LINK_IDLE it becomes readable when more has arrived. */
int bzx_link_fd(const struct bzx_link *link);

/**
 * Returns the keys and function libraries of the full sync that bzx_link_next() has just announced, including
 * keys whose expiry has passed. The source reads while the transfer goes on, waits for the master as long as
 * necessary, and fails at SIGINT. It belongs to the link, so closing it has no effect.
 */
struct bzx_source *bzx_link_rdb(struct bzx_link *link, struct bzx_choice choice, struct bzx_tally *tally);

/** Makes bzx_link_rdb() return a key of an unsupported type as a string with these borrowed bytes. */
void bzx_link_set_placeholder(struct bzx_link *link, struct bzs_slice placeholder);

/**
 * Returns true if the source of bzx_link_rdb() has failed only because the connection broke. The link is
 * still usable then, and its next event is another full sync.
 */
bool bzx_link_rdb_was_cut(const struct bzx_link *link);

/** Returns the position after the last command that was returned, or after an RDB that was read to its end.
 */
struct bzx_link_position bzx_link_position(struct bzx_link *link);

/**
 * Records that the target has everything up to an offset of the current stream. The link acknowledges this
 * offset to the master, so WAIT on the master waits for the target. Call it also after an RDB and for control
 * commands.
 */
void bzx_link_acknowledge(struct bzx_link *link, uint64_t offset);

/** Returns the status of the link. Any thread may call this function. */
struct bzx_link_status bzx_link_status(struct bzx_link *link);

/**
 * Asks the master for its current offset over a second connection, and ignores SIGINT. Returns false with an
 * error if the master cannot be reached, if it is itself a replica that has lost its master, or if its offset
 * belongs to a different replication stream from the consumer's (a full sync is pending). A later call may
 * succeed.
 */
bool bzx_link_master_offset(struct bzx_link *link, uint64_t *offset_out, struct bzt_error *error);

#endif
