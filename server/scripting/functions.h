/**
 * @file
 * @brief What the commands about functions need Lua for; refused unless bzs_scripts_ensure_enabled().
 *
 * Each interpreter has all libraries compiled, as of some version of the store (function_store.h), and
 * catches up before it is used. A change is made up without a lock, and again if another one came between.
 */
#ifndef BLITZDB_SERVER_FUNCTIONS_H
#define BLITZDB_SERVER_FUNCTIONS_H

#include "scripting/function_store.h"

/** What FUNCTION LOAD, RESTORE or DELETE wants. */
struct bzs_functions_change {
    enum { BZS_FUNCTIONS_LOAD, BZS_FUNCTIONS_RESTORE, BZS_FUNCTIONS_DELETE } kind;
    struct bzs_slice argument; /**< code, payload or name */
    bool replaces;             /**< libraries of the same names */
    bool flushes;              /**< all libraries */
    blitzdb_status status;     /**< if the database refuses it; only then no reply is written */
};

void bzs_functions_change(struct bzs_call *call, struct bzs_functions_change *change);

/** Answers FUNCTION LIST. */
void bzs_functions_list(struct bzs_call *call, struct bzs_slice pattern, bool with_code);

/** Answers FCALL and FCALL_RO. */
void bzs_functions_call(struct bzs_call *call);

/** Returns true if the function of this FCALL exists and has the flag `no-writes`. */
bool bzs_functions_declares_no_writes(const struct bzs_call *call);

/** Has the stored libraries compiled, and so counted. Writes no reply but an error. */
void bzs_functions_compile(struct bzs_call *call);

#endif
