/**
 * @file
 * @brief The interface between the script commands and the interpreters. It exists even in a build without
 * Lua.
 */
#ifndef BLITZDB_SERVER_SCRIPTS_H
#define BLITZDB_SERVER_SCRIPTS_H

#include "scripting/script_cache.h"
#include "session/call.h"

/** Error replies. */
#define BZS_NO_SCRIPT "NOSCRIPT No matching script. Please use EVAL."
#define BZS_SCRIPT_NO_MEMORY "OOM the system has no memory left for this command"
#define BZS_SCRIPT_TOO_LARGE "ERR not enough memory: more than script-memory-limit is needed"

struct bzs_interpreter;

/** The maximum number of idle interpreters per worker. Pool threads share those of the first worker. */
enum { BZS_IDLE_MAX = 3 };

enum { BZS_LONG_SCRIPT_SLOTS = 64 };

/** The scripting state of a server, which is created for its first script. */
struct bzs_scripts {
    struct bzs_script_cache cache;
    /**
     * The values of the counters of the same names in the Raft group's script store
     * (session/shared/script_store.h), as of the last time that the cache was synchronized with that store.
     */
    _Atomic uint64_t clearings, leaderships;
    /** The approximate memory of all interpreters, as of their last scripts. */
    _Atomic size_t interpreter_bytes;
    /** This callback is set when an interpreter is created, so that this module does not depend on Lua. */
    void (*_Atomic destroy_interpreter)(struct bzs_interpreter *interpreter);
    /** A hash table of the scripts whose last runs were long; see long_scripts.h. */
    _Atomic uint64_t long_scripts[BZS_LONG_SCRIPT_SLOTS];
    struct bzs_idle {
        _Alignas(64) _Atomic(struct bzs_interpreter *) interpreters[BZS_IDLE_MAX];
    } idle[BZS_THREADS_MAX];
};

/** The flags that a script declares in its shebang line, or a function when it is registered. */
enum bzs_script_flags {
    BZS_SCRIPT_NO_WRITES = 1 << 0,
    BZS_SCRIPT_ALLOW_OOM = 1 << 1,
    BZS_SCRIPT_ALLOW_STALE = 1 << 2,
    BZS_SCRIPT_NO_CLUSTER = 1 << 3,
    BZS_SCRIPT_ALLOW_CROSS_SLOT_KEYS = 1 << 4,
    /**
     * The script has no shebang line and so declares no flags. Each command that it calls is checked when it
     * is called.
     */
    BZS_SCRIPT_UNDECLARED = 1 << 5,
};

/** The names of the flags, indexed by bit number and ending with NULL. */
extern const char *const bzs_script_flag_names[];

/** Returns the flag with this name, or 0 if there is none. */
unsigned bzs_script_flag(struct bzs_slice name);

/**
 * Creates `server->scripts` if necessary. It writes an error reply and returns false if the server was built
 * without Lua, if scripts are disabled, or if memory ran out.
 */
bool bzs_scripts_ensure_enabled(struct bzs_call *call);

/** Returns true if EVALSHA would find a script, in the cache or in the store of a Raft group. */
bool bzs_scripts_exists(const struct bzs_call *call, struct bzs_slice digest);

/** Removes all scripts. Returns false after an error reply. */
bool bzs_scripts_flush(struct bzs_call *call);

/**
 * Copies a script from a Raft group's replicated script store to the cache. Returns false if there is no such
 * script, or if memory ran out.
 */
bool bzs_scripts_fetch(const struct bzs_call *call, struct bzs_slice digest);

/**
 * On the leader of a Raft group, adds a script to the replicated script store. `is_loaded` is true for SCRIPT
 * LOAD, whose reply then waits for the commit, except inside a transaction. Returns false after an error
 * reply.
 */
bool bzs_scripts_replicate(struct bzs_call *call, const char *digest, struct bzs_slice text, bool is_loaded);

/** The statistics for INFO and MEMORY. */
struct bzs_script_stats {
    size_t interpreter_bytes, cache_bytes, cached, evicted;
};

struct bzs_script_stats bzs_scripts_stats(const struct bzs_server *server);

/** Runs EVAL or EVALSHA and writes the reply. The caller has validated `numkeys`. */
void bzs_script_run(struct bzs_call *call, bool is_digest);

/** Returns true if the script of this EVAL or EVALSHA exists and has the flag `no-writes`. */
bool bzs_script_declares_no_writes(const struct bzs_call *call, bool is_digest);

/** Runs SCRIPT LOAD and writes the reply. */
void bzs_script_load(struct bzs_call *call);

#endif
