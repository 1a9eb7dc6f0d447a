/**
 * @file
 * @brief Scripts as commands see them, with or without Lua in the program.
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

/** Interpreters that wait for one worker; side threads share those of the first. */
enum { BZS_IDLE_MAX = 3 };

/** What a server has from its first script on. */
struct bzs_scripts {
    struct bzs_script_cache cache;
    _Atomic size_t interpreter_bytes; /**< roughly, and as they were after their last scripts */
    /** Set by who makes an interpreter. */
    void (*_Atomic destroy_interpreter)(struct bzs_interpreter *interpreter);
    struct bzs_idle {
        _Alignas(64) _Atomic(struct bzs_interpreter *) interpreters[BZS_IDLE_MAX];
    } idle[BZS_THREADS_MAX];
};

/** What a script says of itself in its first line, or a function when it is registered. */
enum bzs_script_flags {
    BZS_SCRIPT_NO_WRITES = 1 << 0,
    BZS_SCRIPT_ALLOW_OOM = 1 << 1,
    BZS_SCRIPT_ALLOW_STALE = 1 << 2,
    BZS_SCRIPT_NO_CLUSTER = 1 << 3,
    BZS_SCRIPT_ALLOW_CROSS_SLOT_KEYS = 1 << 4,
    BZS_SCRIPT_UNDECLARED = 1 << 5, /**< has no such line, and is judged by what it does */
};

/** The names of the flags, by the numbers of their bits; ends with NULL. */
extern const char *const bzs_script_flag_names[];

/** The flag of this name; 0: there is none. */
unsigned bzs_script_flag(struct bzs_slice name);

/** Sees to it that the server has its `scripts`. False, with the error reply, if the program was built
 * without Lua, scripts are turned off, or there is no memory. */
bool bzs_scripts_ensure_enabled(struct bzs_call *call);

/** What INFO and MEMORY tell. */
struct bzs_script_stats {
    size_t interpreter_bytes, cache_bytes, cached, evicted;
};

struct bzs_script_stats bzs_scripts_stats(const struct bzs_server *server);

/** Runs and answers EVAL or EVALSHA, whose `numkeys` was checked. */
void bzs_script_run(struct bzs_call *call, bool is_digest);

/** Returns true if the script of this EVAL or EVALSHA exists and has the flag `no-writes`. */
bool bzs_script_declares_no_writes(const struct bzs_call *call, bool is_digest);

/** Does and answers SCRIPT LOAD. */
void bzs_script_load(struct bzs_call *call);

#endif
