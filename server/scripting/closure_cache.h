/**
 * @file
 * @brief Lets a script create the closures of its helper functions once, instead of in every run.
 *
 * Job queues paste dozens of helper functions into each script, and a run calls only a few of them. A script
 * cannot tell whether a helper is the closure of an earlier run if both of these conditions hold:
 *
 * 1. The helper is a local of the outermost block, and the script uses its name only to call it. The variable
 *    therefore never changes, and the closure is never compared, stored or printed.
 * 2. Each upvalue of the helper is a cached helper, or an alias such as `local rcall = redis.call` that meets
 *    the first condition.
 *
 * The first condition is checked in the tokens of the source, and the second in the first closure. The source
 * is rewritten as follows, and keeps its line numbers:
 *
 *                                local __cache, __offer = ... return function(...) local __cache = __cache
 *     local function f(a)          local f = __cache[1] if not f then function f(a)
 *         return a          -->        return a
 *     end                          end __offer(1, f) end
 *                                end
 */
#ifndef BLITZDB_SERVER_CLOSURE_CACHE_H
#define BLITZDB_SERVER_CLOSURE_CACHE_H

#include "scripting/state.h"

/** Works like bzs_lua_compile(), for a script that may run many times. */
bool bzs_lua_compile_with_closure_cache(lua_State *lua, struct bzs_slice text, const char *name);

#endif
