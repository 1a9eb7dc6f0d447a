#include "scripting/scripts.h"

#include <stdlib.h>
#include <string.h>

#include "raft/group/group.h"
#include "session/shared/group_users.h"
#include "session/status.h"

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

/**
 * Synchronizes the cache with the Raft group's replicated script store. It clears the cache after the group's
 * scripts were flushed. On a new leader it makes the interpreters compile their scripts again. Compiling a
 * script replicates it, so the scripts that only this member knows reach the store.
 */
static void follow_store(const struct bzs_server *server) {
    struct bzs_scripts *scripts = server->scripts;
    if (server->group_users == NULL || scripts == NULL)
        return;
    const struct bzs_script_store *store = &server->group_users->scripts;
    uint64_t clearings = store->clearings, leaderships = store->leaderships;
    if (scripts->clearings != clearings) {
        bzs_script_cache_clear(&scripts->cache);
        scripts->clearings = clearings;
    }
    if (scripts->leaderships != leaderships) {
        scripts->cache.epoch++;
        scripts->leaderships = leaderships;
    }
}

bool bzs_scripts_ensure_enabled(struct bzs_call *call) {
    if (!BZS_HAS_LUA || !call->server->config->runs_scripts) {
        bzs_reply_error(call->reply, "ERR '%s' is not available: %s", call->command->name,
                        BZS_HAS_LUA ? "scripts are turned off by the setting enable-scripts"
                                    : "this server was built without LuaJIT");
        return false;
    }
    if (call->server->scripts != NULL || create(call->server)) {
        follow_store(call->server);
        return true;
    }
    bzs_reply_error(call->reply, BZS_SCRIPT_NO_MEMORY);
    return false;
}

static bool get_stored(const struct bzs_call *call, struct bzs_slice digest,
                       struct bzs_stored_script *script_out) {
    return call->server->group_users != NULL &&
           bzs_script_store_get(call->db, digest, script_out) == BLITZDB_OK;
}

bool bzs_scripts_exists(const struct bzs_call *call, struct bzs_slice digest) {
    struct bzs_scripts *scripts = call->server->scripts;
    struct bzs_stored_script stored;
    follow_store(call->server);
    if (scripts != NULL && bzs_script_cache_read(&scripts->cache, digest, NULL, 0) != SIZE_MAX)
        return true;
    if (!get_stored(call, digest, &stored))
        return false;
    blitzdb_free(call->db, stored.bytes);
    return true;
}

bool bzs_scripts_fetch(const struct bzs_call *call, struct bzs_slice digest) {
    struct bzs_stored_script stored;
    char lower[BZS_DIGEST_SIZE];
    if (!get_stored(call, digest, &stored))
        return false;
    for (size_t i = 0; i < sizeof(lower); i++)
        lower[i] = bzs_lower(digest.data[i]);
    bool is_cached = bzs_script_cache_add(&call->server->scripts->cache, lower, stored.text, stored.is_loaded,
                                          (size_t)call->server->config->script_cache_max);
    blitzdb_free(call->db, stored.bytes);
    return is_cached;
}

/**
 * Returns the Raft group's script store if scripts are replicated and this member is the leader, and
 * otherwise NULL.
 */
static struct bzs_script_store *own_store(const struct bzs_server *server) {
    return server->group_users != NULL && bzs_server_leads(server) ? &server->group_users->scripts : NULL;
}

static bool conclude_write(struct bzs_call *call, blitzdb_status status) {
    bzs_session_note_write(call->session, true);
    bzs_group_propose(call->server->group, 0);
    if (status != BLITZDB_OK)
        bzs_reply_status(call, status);
    return status == BLITZDB_OK;
}

bool bzs_scripts_replicate(struct bzs_call *call, const char *digest, struct bzs_slice text, bool is_loaded) {
    struct bzs_script_store *store = own_store(call->server);
    if (store != NULL && is_loaded && !call->session->in_exec)
        return conclude_write(call, bzs_script_store_load(store, digest, text));
    if (store != NULL)
        bzs_script_store_offer(store, digest, text, is_loaded);
    return true;
}

bool bzs_scripts_flush(struct bzs_call *call) {
    struct bzs_script_store *store = own_store(call->server);
    if (store != NULL && call->session->in_exec) {
        bzs_reply_error(call->reply,
                        "ERR Replicated scripts cannot be flushed inside a transaction: send the "
                        "command without MULTI");
        return false;
    }
    bool is_done = store == NULL || conclude_write(call, bzs_script_store_flush(store));
    if (call->server->scripts != NULL)
        bzs_script_cache_clear(&call->server->scripts->cache);
    return is_done;
}

struct bzs_script_stats bzs_scripts_stats(const struct bzs_server *server) {
    follow_store(server);
    const struct bzs_scripts *scripts = server->scripts;
    if (scripts == NULL)
        return (struct bzs_script_stats){0};
    const struct bzs_script_cache *cache = &scripts->cache;
    return (struct bzs_script_stats){scripts->interpreter_bytes, cache->bytes, cache->count, cache->evicted};
}
