/**
 * @file
 * @brief A session without a connection: runs write commands of the Redis protocol on a database in memory.
 * There is no network, no socket and no thread.
 *
 * So every command means just what it means to the server. Time stands still at the beginning of 1970,
 * because nothing may expire while a log is replayed: a key whose time has passed since may have been given
 * more time by a later command. Only what counts from now (EXPIRE, SET with EX) counts from the moment when
 * the replay began. An expiry beyond the limit is clamped, not refused. One thread.
 */
#ifndef BLITZDB_SERVER_REPLAY_H
#define BLITZDB_SERVER_REPLAY_H

#include <stdbool.h>

#include <blitzdb/blitzdb.h>

#include "base/slice.h"

struct bzs_replay;

/** What became of a command. */
enum bzs_replay_result {
    BZS_REPLAY_DONE,
    BZS_REPLAY_REFUSED, /**< it answered with an error; see `error_out` */
    BZS_REPLAY_NO_MEMORY,
};

enum { BZS_REPLAY_ERROR_SIZE = 160 };

/** Starts with an empty database; NULL if memory or descriptors are refused. */
struct bzs_replay *bzs_replay_create(void);

/** Whether it is a command that writes, or SELECT; only those may be run. */
bool bzs_replay_knows(const char *name, size_t name_size);

/** How a command uses a key. */
enum bzs_replay_use {
    BZS_REPLAY_READS,
    BZS_REPLAY_UPDATES,    /**< the new value depends on the old one */
    BZS_REPLAY_OVERWRITES, /**< the new value does not depend on the old one */
    BZS_REPLAY_MAY_UPDATE, /**< it is not known whether the argument is a key */
};

/** Arguments of a command that are keys. */
struct bzs_replay_keys {
    size_t first, last, step;
    enum bzs_replay_use use;
};

enum { BZS_REPLAY_RANGES_MAX = 4 };

/** Finds the keys of a command. Returns false if the server has no such command with so many arguments. */
bool bzs_replay_find_keys(const struct bzs_slice *argv, size_t argc,
                          struct bzs_replay_keys ranges_out[BZS_REPLAY_RANGES_MAX], size_t *count_out);

/** Runs one command. */
enum bzs_replay_result bzs_replay_run(struct bzs_replay *replay, const struct bzs_slice *argv, size_t argc,
                                      char error_out[BZS_REPLAY_ERROR_SIZE]);

/** Returns the number of commands so far whose expiry was clamped. */
uint64_t bzs_replay_clamped_expiries(const struct bzs_replay *replay);

/** The database, which belongs to the replay. */
blitzdb *bzs_replay_database(struct bzs_replay *replay);

/** Frees everything, the database too. NULL is allowed. */
void bzs_replay_destroy(struct bzs_replay *replay);

#endif
