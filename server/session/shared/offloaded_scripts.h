/**
 * @file
 * @brief The list of the scripts that run in the job pool, and of the keys that they claim.
 *
 * An offloaded script restarts when another client changes one of its keys. To make sure that it ends, it
 * then claims the keys that it has used. Writers of those keys wait, and are refused once the script is older
 * than `lua-time-limit`. Claims are advisory: a writer that misses one only causes another restart.
 *
 * Scripts that would probably restart each other have the same *conflict key*, and run one after another.
 */
#ifndef BLITZDB_SERVER_OFFLOADED_SCRIPTS_H
#define BLITZDB_SERVER_OFFLOADED_SCRIPTS_H

#include <pthread.h>
#include <stdatomic.h>

#include <blitzdb/blitzdb.h>

#include "base/hash_set.h"
#include "base/link.h"
#include "base/slice.h"
#include "session/shared/shared.h"

/** Says which clients a script keeps waiting. */
enum bzs_claim {
    BZS_CLAIM_NOTHING,
    BZS_CLAIM_KEYS,   /**< clients that would write a key that the script has used */
    BZS_CLAIM_SERVER, /**< all clients, because the script holds all locks and a worker would block on them */
};

/** An offloaded script, transaction or large command. Only its own thread changes it, under the mutex. */
struct bzs_offloaded_script {
    struct bzs_link link;
    int64_t since_ms;      /**< when the script was offloaded, on the monotonic clock */
    uint64_t conflict_key; /**< 0 if the script has none */
    enum bzs_claim claim;
    /* As an exception, the next two fields need no mutex until a claim lets other threads read them. */
    struct bzs_hash_set used_keys;
    bool uses_all_keys;
    bool has_pending_hash; /**< `pending_hash` has yet to be added to `used_keys`. */
    uint64_t pending_hash;
    bool is_function;
    /**
     * This entry describes a large command or transaction without scripts, which has no time limit and cannot
     * be killed.
     */
    bool is_command;
    const struct bzs_slice *argv;
    size_t argc;
    _Atomic bool wrote, is_killed; /**< Any thread may use these without the mutex. */
};

/** An access that a client or a script is about to make. */
struct bzs_intended_access {
    /**
     * The script that makes the access, which waits only for older scripts. NULL means a client, which waits
     * for all scripts.
     */
    const struct bzs_offloaded_script *of;
    bool writes;
    const blitzdb_key *keys;
    size_t count; /**< the number of keys, or 0 for all keys */
};

/** A claim that blocks an intended access. */
struct bzs_blocking_claim {
    int64_t until_ms; /**< when the wait ends with an error */
    const char *busy; /**< the error text, or NULL if no claim blocks the access */
};

void bzs_offloaded_scripts_init(struct bzs_offloaded_scripts *scripts);
void bzs_offloaded_scripts_deinit(struct bzs_offloaded_scripts *scripts);

/** Adds a script as the newest one. */
void bzs_offloaded_scripts_add(struct bzs_server *server, struct bzs_offloaded_script *script);
/** Removes a script, releases its claim and wakes the clients that wait for it. */
void bzs_offloaded_scripts_remove(struct bzs_server *server, struct bzs_offloaded_script *script);

/** Waits until a script is removed or CLOCK_MONOTONIC reaches `until_ns`. */
void bzs_offloaded_scripts_await_removal(struct bzs_offloaded_scripts *scripts, int64_t until_ns);

/**
 * Waits until the older scripts with the same conflict key have ended. An older script may be endless, so it
 * is ignored once its age is a fifth of `lua-time-limit`, or at once if that limit is 0. The wait also ends
 * if the script is killed, if the server stops, or if another script needs the thread.
 */
void bzs_offloaded_scripts_await_turn(struct bzs_server *server, const struct bzs_offloaded_script *script);

/** Notes keys that a script uses. If `keys` is NULL or memory is short, it counts as using all keys. */
void bzs_offloaded_scripts_note_keys(struct bzs_server *server, struct bzs_offloaded_script *script,
                                     const blitzdb_key *keys, size_t count);

/** Sets the claim of a script, which must not be ::BZS_CLAIM_NOTHING. */
void bzs_offloaded_scripts_claim(struct bzs_server *server, struct bzs_offloaded_script *script,
                                 enum bzs_claim claim);

/** Returns the oldest claim that blocks an access. */
struct bzs_blocking_claim bzs_offloaded_scripts_find_claim(struct bzs_server *server,
                                                           const struct bzs_intended_access *intent);

/** Returns the time at which a script that began at `since_ms` exceeds `lua-time-limit`. */
int64_t bzs_script_deadline_ms(const struct bzs_server *server, int64_t since_ms);

/** Returns true if a script that has not been killed has exceeded `lua-time-limit`. */
bool bzs_offloaded_scripts_have_overdue(struct bzs_server *server);

/**
 * Kills the oldest script and all that have exceeded `lua-time-limit`. Returns NULL if any script was killed,
 * and an error text otherwise.
 */
const char *bzs_offloaded_scripts_kill(struct bzs_server *server, bool is_function);

#endif
