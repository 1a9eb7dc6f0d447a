/**
 * @file
 * @brief Tracks the keys whose value a replay cannot reproduce, so that none of them is imported with an
 * incomplete value.
 *
 * A key is *damaged* after a command that wrote it was left out, and so is every key that is later computed
 * from it. A damaged key holds a marker, a random string, in the database of the replay. Deleting or
 * overwriting the key, FLUSHALL and SWAPDB therefore need no bookkeeping.
 *
 * Any argument of a completely unknown command may be a key. If no key has such a name, the name gets a
 * second kind of marker and is a *suspect*: it becomes damaged only if a later command uses its value.
 */
#ifndef BLITZDB_TRANSFER_AOF_DAMAGE_H
#define BLITZDB_TRANSFER_AOF_DAMAGE_H

#include <blitzdb/blitzdb.h>

#include "aof_command.h"
#include "base/keyed_hash.h"

/** What is known about a key. */
enum bzx_key_state { BZX_KEY_WHOLE, BZX_KEY_ABSENT, BZX_KEY_SUSPECT, BZX_KEY_DAMAGED };

/** The state for tracking the damaged keys of one replay. */
struct bzx_damage {
    blitzdb *db;       /**< borrowed */
    unsigned keyspace; /**< the keyspace of the last SELECT */
    bool has_gaps;     /**< A command was left out. Before that, no command needs to be examined. */
    bool has_failed;   /**< memory ran out, so a damaged key may lack its marker */
    /** The marker of a damaged key. The marker of a suspect is the same without the last byte. */
    char marker[sizeof(struct bzs_hash_key) + 1];
};

void bzx_damage_init(struct bzx_damage *damage, blitzdb *db);

/** Returns whether a string is a marker, and which one. */
enum bzx_key_state bzx_damage_state_of(const struct bzx_damage *damage, const void *value, size_t size);

/** Marks the keys that a command which was left out would have written. */
void bzx_damage_spread(struct bzx_damage *damage, struct bzx_aof_command command);

/**
 * Examines a command before it runs. Returns false if its result depends on a damaged key, so that it must be
 * left out. Otherwise removes the markers that the command would overwrite.
 */
bool bzx_damage_admit(struct bzx_damage *damage, struct bzx_aof_command command);

#endif
