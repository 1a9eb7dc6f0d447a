/** Scripts in a program without Lua: bzs_scripts_are_on() refuses them. */
#include "scripting/scripts.h"

void bzs_script_run(struct bzs_call *call, bool is_digest) {
    (void)is_digest;
    bzs_scripts_are_on(call);
}

void bzs_script_load(struct bzs_call *call) {
    bzs_scripts_are_on(call);
}

void bzs_interpreter_destroy(struct bzs_interpreter *interpreter, struct bzs_scripts *scripts) {
    (void)interpreter;
    (void)scripts;
}
