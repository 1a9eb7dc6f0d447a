/**
 * @file
 * @brief The transaction of a session: the commands that MULTI queues and the keys that WATCH watches.
 *
 *     WATCH k ...   creates a watch of the library for each key
 *     MULTI         from here on, commands are checked, queued and answered with QUEUED
 *     EXEC          runs them all in one section of the library (see blitzdb_section_begin()),
 *                   unless a watched key has changed
 *
 * The section locks the keys that the queued commands name, each in the keyspace that the preceding SELECT
 * chooses. It locks everything if a command works on whole keyspaces or names keys in another keyspace. No
 * other client can use these keys meanwhile, every client sees all of the transaction or none of it, and the
 * WAL stores it as one record. Commands that do not touch data need no section, and run in their turn.
 *
 * A transaction with scripts runs as a script execution (session/dispatch/execution.h) if a script could call
 * all its other commands. Otherwise its section locks everything.
 *
 * A session that has called neither MULTI nor WATCH has a NULL pointer instead. Only the thread of the
 * session's worker uses this module.
 */
#ifndef BLITZDB_SERVER_MULTI_H
#define BLITZDB_SERVER_MULTI_H

#include <stdbool.h>
#include <stddef.h>

#include <blitzdb/blitzdb.h>

#include "base/arena.h"
#include "base/map.h"
#include "catalog/declaration.h"
#include "session/large_value.h"

/** The timeout of a blocking command. */
struct bzs_timeout {
    /** The deadline on the monotonic clock. It is INT64_MAX for none, and 0 if the command does not block. */
    int64_t until_ms;
    uint32_t index; /**< The argument that holds the timeout. */
    bool is_in_ms;  /**< That argument counts milliseconds instead of seconds. */
};

/**
 * A copy of a command that runs later. The bytes of its arguments follow `argv` in the same block, except for
 * those in `large_value` or `input`.
 */
struct bzs_queued {
    const struct bzs_command *command;
    struct bzs_large_value *large_value;
    char *input; /**< The former input buffer of the connection, which holds all arguments, or NULL. */
    struct bzs_timeout timeout; /**< It is zeroed unless the command has already been blocked. */
    size_t argc;
    struct bzs_slice argv[];
};

/** Copies a command with its arguments into one block. Returns NULL if memory ran out. */
struct bzs_queued *bzs_queued_create(const struct bzs_command *command, const struct bzs_slice *argv,
                                     size_t argc, size_t *size_out);
/** Frees a copied command, which may be NULL. */
void bzs_queued_destroy(struct bzs_queued *queued);

/** Returns true for a write command, and for a script that may write. */
static inline bool bzs_command_may_write(const struct bzs_command *command) {
    return (command->flags & BZS_WRITE) != 0 ||
           ((command->traits & BZS_RUNS_SCRIPT) != 0 && (command->flags & BZS_READONLY) == 0);
}

/** What a session has queued and watches. */
struct bzs_multi {
    bool open;                /**< MULTI was called */
    bool spoiled;             /**< a command was refused, so EXEC will fail */
    bool has_lost_watch;      /**< a role epoch has ended since WATCH, which counts as a changed key */
    unsigned flags;           /**< ::bzs_command_flags of all commands together */
    unsigned traits;          /**< ::bzs_command_traits of all commands together */
    bool may_write;           /**< some command may write */
    bool may_cache;           /**< There is a PFCOUNT of one key, which may store its estimate there. */
    bool runs_once;           /**< some command cannot be rolled back and repeated */
    bool wants_input;         /**< The last command is waiting for bzs_multi_take_input(). */
    blitzdb_section *section; /**< set while EXEC runs, except in a script execution */
    struct bzs_queued **commands;
    size_t command_count, command_capacity;
    struct bzs_arena arena; /**< holds the copies that `commands` points to */
    size_t memory_bytes;    /**< of the queue and the watches */
    blitzdb_watch **watches;
    size_t watch_count, watch_capacity;
    struct bzs_watched *watched; /**< the watched keys as a list */
    struct bzs_map watched_map;  /**< the same keys by hash, so that none is watched twice */
};

/** Frees a transaction with its queue and its watches. It may be NULL. */
void bzs_multi_destroy(struct bzs_multi *multi);

/** True while commands are queued. */
static inline bool bzs_multi_is_open(const struct bzs_multi *multi) {
    return multi != NULL && multi->open;
}

/**
 * Adds a command at the end of the queue. The queue takes over `*large_value`, which holds some of the
 * arguments or is NULL, and sets it to NULL. Returns false if memory ran out.
 */
bool bzs_multi_add(struct bzs_multi *multi, const struct bzs_command *command, const struct bzs_slice *argv,
                   size_t argc, struct bzs_large_value **large_value);

/**
 * Works like bzs_multi_add(), but leaves the arguments in the connection's input buffer. On success, the
 * connection must call bzs_multi_take_input() before it runs another command. The command counts in
 * `memory_bytes` with the size of a copy.
 */
bool bzs_multi_add_borrowed(struct bzs_multi *multi, const struct bzs_command *command,
                            const struct bzs_slice *argv, size_t argc);

/** Returns true if the connection must call bzs_multi_take_input(). `multi` may be NULL. */
static inline bool bzs_multi_wants_input(const struct bzs_multi *multi) {
    return multi != NULL && multi->wants_input;
}

/** Takes over the buffer (buffer_heap.h) that holds the arguments of the last command. */
void bzs_multi_take_input(struct bzs_multi *multi, char *input);

/** A key to be watched. */
struct bzs_multi_key {
    blitzdb *db; /**< the handle of its keyspace */
    unsigned keyspace;
    struct bzs_slice name;
    uint64_t hash; /**< a keyed hash, because clients choose the names */
};

/** Watches a key, unless the transaction already does. Returns false if memory ran out. */
bool bzs_multi_watch(struct bzs_multi *multi, const struct bzs_multi_key *key);

#endif
