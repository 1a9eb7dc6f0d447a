/**
 * @file
 * @brief Replays Redis write commands on an in-memory database, without a network or threads. Every command
 * has the same meaning as in the server.
 *
 * The clock is fixed at the beginning of 1970, because no key may expire during a replay: a later command may
 * have extended its lifetime. Only relative times (EXPIRE, SET with EX) use the real time at which the replay
 * began. An expiry time beyond the limit is clamped, not refused. Only one thread may use a replay.
 */
#ifndef BLITZDB_SERVER_REPLAY_H
#define BLITZDB_SERVER_REPLAY_H

#include <stdbool.h>

#include <blitzdb/blitzdb.h>

#include "base/slice.h"

struct bzs_replay;

/** The result of a command. */
enum bzs_replay_result {
    BZS_REPLAY_DONE,
    BZS_REPLAY_REFUSED, /**< The command replied with the error in `error_out`. */
    BZS_REPLAY_NO_MEMORY,
};

enum { BZS_REPLAY_ERROR_SIZE = 160 };

/** Creates a replay with an empty database. Returns NULL if memory or descriptors ran out. */
struct bzs_replay *bzs_replay_create(void);

/** Returns true if the command may be replayed, which is true of SELECT and of commands that write. */
bool bzs_replay_knows(const char *name, size_t name_size);

/** How a command uses a key. */
enum bzs_replay_use {
    BZS_REPLAY_READS,
    BZS_REPLAY_UPDATES,    /**< the new value depends on the old one */
    BZS_REPLAY_OVERWRITES, /**< the new value does not depend on the old one */
    BZS_REPLAY_MAY_UPDATE, /**< the argument may be a key that is updated, or may not be a key at all */
};

/** Arguments of a command that are keys. */
struct bzs_replay_keys {
    size_t first, last, step;
    enum bzs_replay_use use;
};

enum { BZS_REPLAY_RANGES_MAX = 4 };

/**
 * Finds the keys of a command. Returns false if the server has no such command with this number of arguments.
 */
bool bzs_replay_find_keys(const struct bzs_slice *argv, size_t argc,
                          struct bzs_replay_keys ranges_out[BZS_REPLAY_RANGES_MAX], size_t *count_out);

/** Runs one command. */
enum bzs_replay_result bzs_replay_run(struct bzs_replay *replay, const struct bzs_slice *argv, size_t argc,
                                      char error_out[BZS_REPLAY_ERROR_SIZE]);

/** Returns the number of commands so far whose expiry was clamped. */
uint64_t bzs_replay_clamped_expiries(const struct bzs_replay *replay);

/** Returns the database, which belongs to the replay. */
blitzdb *bzs_replay_database(struct bzs_replay *replay);

/** Frees the replay and its database. NULL is allowed. */
void bzs_replay_destroy(struct bzs_replay *replay);

#endif
