/**
 * @file
 * @brief Transactions of a session: what MULTI queues, what WATCH watches, and EXEC.
 *
 *     WATCH k ...   a watch of the library for each key
 *     MULTI         from here on commands are checked, copied and answered QUEUED
 *     EXEC          one section of the library (see blitzdb_section_begin()) around all of them:
 *                   refused if a watched key has changed; otherwise each is run as always
 *
 * The section is about the keys that the queued commands name, each in the keyspace that a SELECT before it
 * chooses, or about everything, if one of them is about whole keyspaces or names keys in another one. So
 * nobody else runs anything on these keys meanwhile, everybody sees all of it or nothing, and the log has it
 * as one record. Commands that are not about data need no section and run in their place.
 *
 * A queue with scripts is an attempt (session/dispatch/execution.h) if its other commands are such as scripts
 * may call. Otherwise its section is about everything.
 *
 * A session without MULTI and WATCH has none of this: its pointer is NULL. For the thread of its worker.
 */
#ifndef BLITZDB_SERVER_MULTI_H
#define BLITZDB_SERVER_MULTI_H

#include <stdbool.h>
#include <stddef.h>

#include <blitzdb/blitzdb.h>

#include "base/map.h"
#include "catalog/declaration.h"

/** One command of a queue; its arguments stand behind it. */
struct bzs_queued {
    const struct bzs_command *command;
    size_t argc;
    struct bzs_slice argv[];
};

/** Copies a command with its arguments into one block. NULL: memory ran out. */
struct bzs_queued *bzs_queued_create(const struct bzs_command *command, const struct bzs_slice *argv,
                                     size_t argc, size_t *size_out);
/** Releases it; NULL is allowed. */
void bzs_queued_destroy(struct bzs_queued *queued);

/** True for a write, and for a script that may make some. */
static inline bool bzs_command_may_write(const struct bzs_command *command) {
    return (command->flags & BZS_WRITE) != 0 ||
           ((command->traits & BZS_RUNS_SCRIPT) != 0 && (command->flags & BZS_READONLY) == 0);
}

/** What a session has queued and watches. */
struct bzs_multi {
    bool open;                /**< MULTI was called */
    bool spoiled;             /**< a command was refused: EXEC will be, too */
    bool has_lost_watch;      /**< a role epoch has ended since WATCH: as if a key had changed */
    unsigned flags;           /**< ::bzs_command_flags of all commands together */
    unsigned traits;          /**< ::bzs_command_traits of them */
    bool may_write;           /**< one of them may */
    bool runs_once;           /**< one of them cannot be taken back and repeated */
    blitzdb_section *section; /**< while EXEC runs, unless it is an attempt */
    struct bzs_queued **commands;
    size_t command_count, command_capacity;
    size_t memory_bytes; /**< of the queue and the watches */
    blitzdb_watch **watches;
    size_t watch_count, watch_capacity;
    struct bzs_watched *watched; /**< their keys, as a list */
    struct bzs_map watched_map;  /**< and by hash: no key is watched twice */
};

/** Drops everything: queue, watches, the state. NULL is allowed. */
void bzs_multi_destroy(struct bzs_multi *multi);

/** True while commands are queued. */
static inline bool bzs_multi_is_open(const struct bzs_multi *multi) {
    return multi != NULL && multi->open;
}

/** Adds a command at the end of the queue; false: memory ran out. */
bool bzs_multi_add(struct bzs_multi *multi, const struct bzs_command *command, const struct bzs_slice *argv,
                   size_t argc);

/** A key to be watched. */
struct bzs_multi_key {
    blitzdb *db; /**< handle of its keyspace */
    unsigned keyspace;
    struct bzs_slice name;
    uint64_t hash; /**< keyed: clients choose the names */
};

/** Begins to watch a key, unless it does; false: memory ran out. */
bool bzs_multi_watch(struct bzs_multi *multi, const struct bzs_multi_key *key);

#endif
