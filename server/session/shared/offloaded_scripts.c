#include "session/shared/offloaded_scripts.h"

#include "base/timed_wait.h"
#include "session/shared/worker.h"

enum { USED_KEYS_MAX = 1024 * 1024 }; /* A script that uses more keys is treated as using all keys. */

void bzs_offloaded_scripts_init(struct bzs_offloaded_scripts *scripts) {
    bzs_timed_wait_init(&scripts->removed);
    pthread_mutex_init(&scripts->mutex, NULL);
    bzs_link_init(&scripts->all);
}

void bzs_offloaded_scripts_deinit(struct bzs_offloaded_scripts *scripts) {
    pthread_cond_destroy(&scripts->removed);
    pthread_mutex_destroy(&scripts->mutex);
}

void bzs_offloaded_scripts_add(struct bzs_server *server, struct bzs_offloaded_script *script) {
    bzs_link_init(&script->link);
    pthread_mutex_lock(&server->offloaded_scripts.mutex);
    bzs_link_append(&server->offloaded_scripts.all, &script->link);
    pthread_mutex_unlock(&server->offloaded_scripts.mutex);
}

void bzs_offloaded_scripts_remove(struct bzs_server *server, struct bzs_offloaded_script *script) {
    pthread_mutex_lock(&server->offloaded_scripts.mutex);
    bzs_link_remove(&script->link);
    pthread_cond_broadcast(&server->offloaded_scripts.removed);
    pthread_mutex_unlock(&server->offloaded_scripts.mutex);
    if (script->claim != BZS_CLAIM_NOTHING) {
        bzs_hub_count_claims(&server->hub, -1);
        atomic_fetch_add(&server->offloaded_scripts.releases, 1);
        for (unsigned i = 0; i < server->worker_count; i++)
            bzs_worker_notify(server->workers[i], BZS_WORKER_WAITS);
    }
    bzs_hash_set_deinit(&script->used_keys);
}

void bzs_offloaded_scripts_await_removal(struct bzs_offloaded_scripts *scripts, int64_t until_ns) {
    pthread_mutex_lock(&scripts->mutex);
    bzs_timed_wait(&scripts->removed, &scripts->mutex, until_ns / 1000000);
    pthread_mutex_unlock(&scripts->mutex);
}

/** Returns true if a script should still wait for an older one. The caller holds the mutex. */
static bool must_wait(struct bzs_server *server, const struct bzs_offloaded_script *script, int64_t now_ms) {
    const struct bzs_link *all = &server->offloaded_scripts.all;
    const int64_t age_max_ms = server->config->script_time_limit_ms / 5;
    bool is_older = true, has_predecessor = false;
    size_t count = 0;
    for (struct bzs_link *link = all->next; link != all; link = link->next) {
        const struct bzs_offloaded_script *other = BZS_LINK_OWNER(link, struct bzs_offloaded_script, link);
        if (++count > BZS_JOB_SCRIPTS_MAX)
            return false;
        is_older &= other != script;
        has_predecessor |=
            is_older && other->conflict_key == script->conflict_key && now_ms - other->since_ms < age_max_ms;
    }
    return has_predecessor && !script->is_killed && !server->stopping;
}

void bzs_offloaded_scripts_await_turn(struct bzs_server *server, const struct bzs_offloaded_script *script) {
    enum { POLL_MS = 20 };
    struct bzs_offloaded_scripts *scripts = &server->offloaded_scripts;
    if (script->conflict_key == 0)
        return;
    pthread_mutex_lock(&scripts->mutex);
    for (int64_t now_ms; must_wait(server, script, now_ms = bzs_clock_ms(CLOCK_MONOTONIC));)
        bzs_timed_wait(&scripts->removed, &scripts->mutex, now_ms + POLL_MS);
    pthread_mutex_unlock(&scripts->mutex);
}

static uint64_t hash_of(const struct bzs_server *server, const blitzdb_key *key) {
    return bzs_hash(&server->hash_key, key->data, key->size) + key->keyspace;
}

/** Adds the hash of a key to those that a script uses. NULL means all keys. */
static void add(struct bzs_server *server, struct bzs_offloaded_script *script, const uint64_t *hash) {
    const bool is_shared = script->claim != BZS_CLAIM_NOTHING;
    if (is_shared)
        pthread_mutex_lock(&server->offloaded_scripts.mutex);
    if (hash == NULL || !bzs_hash_set_add(&script->used_keys, *hash))
        script->uses_all_keys = true;
    if (is_shared)
        pthread_mutex_unlock(&server->offloaded_scripts.mutex);
}

/**
 * Notes a key before the script has a claim. Nobody reads the set yet, so a hash is added only when the next
 * key is noted. Its slot is in the cache by then.
 */
static void add_later(struct bzs_server *server, struct bzs_offloaded_script *script, uint64_t hash) {
    if (script->has_pending_hash)
        add(server, script, &script->pending_hash);
    script->pending_hash = hash;
    script->has_pending_hash = true;
    bzs_hash_set_prefetch(&script->used_keys, hash);
}

void bzs_offloaded_scripts_note_keys(struct bzs_server *server, struct bzs_offloaded_script *script,
                                     const blitzdb_key *keys, size_t count) {
    if (keys == NULL || script->used_keys.count > USED_KEYS_MAX) {
        add(server, script, NULL);
        return;
    }
    for (size_t i = 0; i < count && !script->uses_all_keys; i++) {
        const uint64_t hash = hash_of(server, &keys[i]);
        if (script->claim == BZS_CLAIM_NOTHING)
            add_later(server, script, hash);
        else if (!bzs_hash_set_contains(&script->used_keys, hash))
            add(server, script, &hash);
    }
}

void bzs_offloaded_scripts_claim(struct bzs_server *server, struct bzs_offloaded_script *script,
                                 enum bzs_claim claim) {
    if (script->has_pending_hash)
        add(server, script, &script->pending_hash);
    script->has_pending_hash = false;
    if (script->claim == BZS_CLAIM_NOTHING)
        bzs_hub_count_claims(&server->hub, 1);
    pthread_mutex_lock(&server->offloaded_scripts.mutex);
    script->claim = claim;
    pthread_mutex_unlock(&server->offloaded_scripts.mutex);
}

static bool blocks(const struct bzs_server *server, const struct bzs_offloaded_script *script,
                   const struct bzs_intended_access *intent) {
    if (script->claim != BZS_CLAIM_KEYS || !intent->writes)
        return script->claim == BZS_CLAIM_SERVER;
    for (size_t i = 0; i < intent->count; i++)
        if (bzs_hash_set_contains(&script->used_keys, hash_of(server, &intent->keys[i])))
            return true;
    return script->uses_all_keys || intent->count == 0;
}

static const char *busy_error(const struct bzs_offloaded_script *script) {
    return script->is_function
               ? "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE."
               : "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";
}

int64_t bzs_script_deadline_ms(const struct bzs_server *server, int64_t since_ms) {
    int64_t limit_ms = server->config->script_time_limit_ms;
    return limit_ms > 0 && limit_ms < INT64_MAX - since_ms ? since_ms + limit_ms : INT64_MAX;
}

struct bzs_blocking_claim bzs_offloaded_scripts_find_claim(struct bzs_server *server,
                                                           const struct bzs_intended_access *intent) {
    struct bzs_offloaded_scripts *scripts = &server->offloaded_scripts;
    const struct bzs_link *end = intent->of != NULL ? &intent->of->link : &scripts->all;
    struct bzs_blocking_claim claim = {0, NULL};
    pthread_mutex_lock(&scripts->mutex);
    for (struct bzs_link *link = scripts->all.next; link != end && claim.busy == NULL; link = link->next) {
        const struct bzs_offloaded_script *script = BZS_LINK_OWNER(link, struct bzs_offloaded_script, link);
        if (!script->is_killed && blocks(server, script, intent))
            claim = (struct bzs_blocking_claim){
                script->is_command ? INT64_MAX : bzs_script_deadline_ms(server, script->since_ms),
                busy_error(script)};
    }
    pthread_mutex_unlock(&scripts->mutex);
    return claim;
}

/**
 * Kills a script that has not written, and returns NULL. Otherwise it returns the error for the client. A
 * write just after this check does no harm, because a killed script is rolled back completely.
 */
static const char *kill_one(struct bzs_offloaded_script *script, bool is_function) {
    if (script->wrote)
        return "UNKILLABLE Sorry the script already executed write commands against the dataset. You can "
               "either wait the script termination or kill the server in a hard way using the SHUTDOWN "
               "NOSAVE command.";
    if (script->is_function != is_function)
        return busy_error(script);
    script->is_killed = true;
    return NULL;
}

bool bzs_offloaded_scripts_have_overdue(struct bzs_server *server) {
    struct bzs_offloaded_scripts *scripts = &server->offloaded_scripts;
    const int64_t tick_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    bool is_overdue = false;
    pthread_mutex_lock(&scripts->mutex);
    for (struct bzs_link *link = scripts->all.next; link != &scripts->all && !is_overdue; link = link->next) {
        const struct bzs_offloaded_script *script = BZS_LINK_OWNER(link, struct bzs_offloaded_script, link);
        is_overdue = !script->is_command && !script->is_killed &&
                     tick_ms >= bzs_script_deadline_ms(server, script->since_ms);
    }
    pthread_mutex_unlock(&scripts->mutex);
    return is_overdue;
}

const char *bzs_offloaded_scripts_kill(struct bzs_server *server, bool is_function) {
    struct bzs_offloaded_scripts *scripts = &server->offloaded_scripts;
    const char *error = "NOTBUSY No scripts in execution right now.";
    int64_t tick_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    bool is_oldest = true;
    pthread_mutex_lock(&scripts->mutex);
    for (struct bzs_link *link = scripts->all.next; link != &scripts->all; link = link->next) {
        struct bzs_offloaded_script *script = BZS_LINK_OWNER(link, struct bzs_offloaded_script, link);
        if (script->is_killed || script->is_command ||
            (!is_oldest && tick_ms < bzs_script_deadline_ms(server, script->since_ms)))
            continue;
        const char *refusal = kill_one(script, is_function);
        if (is_oldest || refusal == NULL)
            error = refusal;
        is_oldest = false;
    }
    pthread_mutex_unlock(&scripts->mutex);
    return error;
}
