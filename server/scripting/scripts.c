#include "scripting/scripts.h"

#include <string.h>

const char *const bzs_script_flag_names[] = {
    "no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys", NULL};

unsigned bzs_script_flag(struct bzs_slice name) {
    for (unsigned i = 0; bzs_script_flag_names[i] != NULL; i++)
        if (bzs_slice_is(name, bzs_script_flag_names[i]))
            return 1U << i;
    return 0;
}

bool bzs_scripts_are_on(struct bzs_call *call) {
    if (!BZS_HAS_LUA)
        bzs_reply_error(call->reply, "ERR '%s' is not available: this server was built without LuaJIT",
                        call->command->name);
    return BZS_HAS_LUA;
}
