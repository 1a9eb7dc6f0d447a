/**
 * @file
 * @brief The parts of FUNCTION and FCALL that need Lua. They fail if bzs_scripts_ensure_enabled() fails.
 *
 * Each interpreter holds all libraries in compiled form, as of some version of the store (function_store.h),
 * and reloads them before use if they are outdated. A change is prepared without a lock, and is retried if
 * another change came first.
 */
#ifndef BLITZDB_SERVER_FUNCTIONS_H
#define BLITZDB_SERVER_FUNCTIONS_H

#include "scripting/function_store.h"

/** The request of FUNCTION LOAD, RESTORE or DELETE. */
struct bzs_functions_change {
    enum { BZS_FUNCTIONS_LOAD, BZS_FUNCTIONS_RESTORE, BZS_FUNCTIONS_DELETE } kind;
    struct bzs_slice argument; /**< The code, the payload or the library's name. */
    bool replaces;             /**< Libraries with the same names are replaced. */
    bool flushes;              /**< All existing libraries are deleted. */
    /**
     * The result of storing the change. If it is not ::BLITZDB_OK, the caller must write the error reply.
     * Otherwise the reply has been written.
     */
    blitzdb_status status;
};

void bzs_functions_change(struct bzs_call *call, struct bzs_functions_change *change);

/** Writes the reply of FUNCTION LIST. */
void bzs_functions_list(struct bzs_call *call, struct bzs_slice pattern, bool with_code);

/** Runs FCALL or FCALL_RO and writes the reply. */
void bzs_functions_call(struct bzs_call *call);

/** Returns true if the function of this FCALL exists and has the flag `no-writes`. */
bool bzs_functions_declares_no_writes(const struct bzs_call *call);

/** Compiles the stored libraries, which also counts them. It writes a reply only on error. */
void bzs_functions_compile(struct bzs_call *call);

#endif
