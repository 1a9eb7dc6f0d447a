#include "os/env_table.h"

#include <string.h>

blitzdb_status bzd_env_complete(const blitzdb_env *given, blitzdb_env *env_out) {
    const blitzdb_env *defaults = blitzdb_env_default();
    blitzdb_env env = *defaults;
    if (given != NULL) {
        if (given->struct_size < offsetof(blitzdb_env, alloc) || given->struct_size > sizeof env)
            return BLITZDB_INVALID;
        memcpy(&env, given, given->struct_size);
    }
    /* All members from `alloc` on are function pointers. */
    blitzdb_env complete = env;
    void (*function)(void);
    for (size_t at = offsetof(blitzdb_env, alloc); at < sizeof env; at += sizeof function) {
        memcpy((void *)&function, (const char *)&env + at, sizeof function);
        if (function == NULL)
            memcpy((char *)&complete + at, (const char *)defaults + at, sizeof function);
    }
    if (complete.open != defaults->open) /* a simulated disk has no use for the real working directory */
        complete.absolute_path = env.absolute_path;
    if (complete.monotonic_ns != defaults->monotonic_ns) /* nor has a simulated clock for real times */
        complete.cpu_ns = env.cpu_ns;
    *env_out = complete;
    return BLITZDB_OK;
}
