#include "scripting/scripts.h"

#include <stdlib.h>
#include <string.h>

#include "session/shared/shared.h"

const char *const bzs_script_flag_names[] = {
    "no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys", NULL};

unsigned bzs_script_flag(struct bzs_slice name) {
    for (unsigned i = 0; bzs_script_flag_names[i] != NULL; i++)
        if (bzs_slice_is(name, bzs_script_flag_names[i]))
            return 1U << i;
    return 0;
}

static void destroy(struct bzs_scripts *scripts) {
    for (struct bzs_idle *idle = scripts->idle; idle < scripts->idle + BZS_THREADS_MAX; idle++)
        for (size_t i = 0; i < BZS_IDLE_MAX; i++)
            if (idle->interpreters[i] != NULL)
                scripts->destroy_interpreter(idle->interpreters[i]);
    bzs_script_cache_deinit(&scripts->cache);
    free(scripts);
}

static bool create(struct bzs_server *server) {
    struct bzs_scripts *scripts = aligned_alloc(_Alignof(struct bzs_scripts), sizeof(*scripts)), *none = NULL;
    if (scripts == NULL)
        return false;
    memset(scripts, 0, sizeof(*scripts));
    bzs_script_cache_init(&scripts->cache);
    if (atomic_compare_exchange_strong(&server->scripts, &none, scripts))
        server->destroy_scripts = destroy;
    else
        destroy(scripts);
    return true;
}

bool bzs_scripts_ensure_enabled(struct bzs_call *call) {
    if (!BZS_HAS_LUA || !call->server->config->runs_scripts) {
        bzs_reply_error(call->reply, "ERR '%s' is not available: %s", call->command->name,
                        BZS_HAS_LUA ? "scripts are turned off by the setting enable-scripts"
                                    : "this server was built without LuaJIT");
        return false;
    }
    if (call->server->scripts != NULL || create(call->server))
        return true;
    bzs_reply_error(call->reply, BZS_SCRIPT_NO_MEMORY);
    return false;
}

struct bzs_script_stats bzs_scripts_stats(const struct bzs_server *server) {
    const struct bzs_scripts *scripts = server->scripts;
    if (scripts == NULL)
        return (struct bzs_script_stats){0};
    const struct bzs_script_cache *cache = &scripts->cache;
    return (struct bzs_script_stats){scripts->interpreter_bytes, cache->bytes, cache->count, cache->evicted};
}
