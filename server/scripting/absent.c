/** The scripting functions of a build without Lua, in which bzs_scripts_ensure_enabled() always fails. */
#include "scripting/functions.h"
#include "scripting/scripts.h"

void bzs_script_run(struct bzs_call *call, bool is_digest) {
    (void)is_digest;
    bzs_scripts_ensure_enabled(call);
}

void bzs_script_load(struct bzs_call *call) {
    bzs_scripts_ensure_enabled(call);
}

void bzs_functions_change(struct bzs_call *call, struct bzs_functions_change *change) {
    (void)change;
    bzs_scripts_ensure_enabled(call);
}

void bzs_functions_list(struct bzs_call *call, struct bzs_slice pattern, bool with_code) {
    (void)pattern;
    (void)with_code;
    bzs_scripts_ensure_enabled(call);
}

void bzs_functions_call(struct bzs_call *call) {
    bzs_scripts_ensure_enabled(call);
}

void bzs_functions_compile(struct bzs_call *call) {
    bzs_scripts_ensure_enabled(call);
}

bool bzs_script_declares_no_writes(const struct bzs_call *call, bool is_digest) {
    (void)call;
    (void)is_digest;
    return false;
}

bool bzs_functions_declares_no_writes(const struct bzs_call *call) {
    (void)call;
    return false;
}
