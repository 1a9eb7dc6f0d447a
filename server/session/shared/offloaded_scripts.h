/**
 * @file
 * @brief The scripts that have left their workers, and the keys that they claim.
 *
 * A long script begins again when somebody changes one of its keys. So that it ends some day, it then claims
 * the keys that it has met: their writers wait, and are refused once it is older than `lua-time-limit`. A
 * claim is advice. Who overlooks one makes the script begin again, nothing worse.
 */
#ifndef BLITZDB_SERVER_OFFLOADED_SCRIPTS_H
#define BLITZDB_SERVER_OFFLOADED_SCRIPTS_H

#include <blitzdb/blitzdb.h>

#include "base/map.h"
#include "base/slice.h"
#include "session/shared/shared.h"

/** Whom a script keeps waiting. */
enum bzs_claim {
    BZS_CLAIM_NOTHING,
    BZS_CLAIM_KEYS,   /**< who would write what it has met */
    BZS_CLAIM_SERVER, /**< everybody: it holds all locks, and a worker would sleep on them */
};

/** One script, or a transaction with some. Only its thread changes it, under the mutex. */
struct bzs_offloaded_script {
    struct bzs_link link;
    int64_t since_ms; /**< on the clock of `tick_ms` */
    enum bzs_claim claim;
    struct bzs_map used_keys; /**< hashes of keys */
    bool uses_all_keys;
    bool is_function;
    const struct bzs_slice *argv;
    size_t argc;
    _Atomic bool wrote, is_killed; /**< need no mutex */
};

/** What somebody is about to do. */
struct bzs_intended_access {
    const struct bzs_offloaded_script *of; /**< it yields to older ones only; NULL: to all */
    bool writes;
    const blitzdb_key *keys;
    size_t count; /**< 0: any key */
};

/** The claim in the way of an intent. */
struct bzs_blocking_claim {
    int64_t until_ms; /**< when waiting for it ends; 0: there is none */
    const char *busy; /**< the error from then on */
};

void bzs_offloaded_scripts_init(struct bzs_offloaded_scripts *scripts);
void bzs_offloaded_scripts_deinit(struct bzs_offloaded_scripts *scripts);

void bzs_offloaded_scripts_add(struct bzs_server *server, struct bzs_offloaded_script *script);
/** Ends its claim, too, and wakes who waits. */
void bzs_offloaded_scripts_remove(struct bzs_server *server, struct bzs_offloaded_script *script);

/** Waits until a script leaves, or a time of CLOCK_MONOTONIC has come. */
void bzs_offloaded_scripts_await_removal(struct bzs_offloaded_scripts *scripts, int64_t until_ns);

/** Notes keys that a script uses; NULL: all. */
void bzs_offloaded_scripts_note_keys(struct bzs_server *server, struct bzs_offloaded_script *script,
                                     const blitzdb_key *keys, size_t count);

/** Changes its claim to one that is not ::BZS_CLAIM_NOTHING. */
void bzs_offloaded_scripts_claim(struct bzs_server *server, struct bzs_offloaded_script *script,
                                 enum bzs_claim claim);

struct bzs_blocking_claim bzs_offloaded_scripts_find_claim(struct bzs_server *server,
                                                           const struct bzs_intended_access *intent);

/** When a script that began at this time passes `lua-time-limit`. */
int64_t bzs_script_deadline_ms(const struct bzs_server *server, int64_t since_ms);

/** Kills the oldest, and all that have passed the limit. NULL, or the error if none could be killed. */
const char *bzs_offloaded_scripts_kill(struct bzs_server *server, bool is_function);

#endif
