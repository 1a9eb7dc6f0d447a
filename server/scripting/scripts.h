/**
 * @file
 * @brief Scripts as commands see them, with or without Lua in the program.
 */
#ifndef BLITZDB_SERVER_SCRIPTS_H
#define BLITZDB_SERVER_SCRIPTS_H

#include "session/call.h"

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

/** False, with the error reply, if the program was built without Lua or scripts are turned off. */
bool bzs_scripts_are_on(struct bzs_call *call);

#endif
