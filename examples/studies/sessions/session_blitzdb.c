/** Sessions in BlitzDB: one key each, which expires. See session_store.h. */
#include <stdatomic.h>
#include <string.h>

#include "check.h"
#include "session_store.h"

struct session_store {
    blitzdb *db;
    _Atomic int64_t waited_ms; /* that the clock is ahead of the real one */
};

/* In process all threads share the handle: a client is nothing more than the store. */
struct session_client {
    blitzdb *db;
};

//! [begin]
size_t session_begin(struct session_client *client, const struct session *sessions, size_t count) {
    blitzdb_set_options half_an_hour = BLITZDB_SET_OPTIONS_INIT;
    half_an_hour.ttl_ms = SESSION_TTL_MS;
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        blitzdb_status status = blitzdb_set_with(client->db, sessions[i].key, SESSION_KEY_SIZE,
                                                 sessions[i].data, SESSION_DATA_SIZE, &half_an_hour);
        if (status == BLITZDB_MEMORY_LIMIT)
            continue; /* the limit is reached, and the policy says that nobody may be thrown out */
        check(status, "beginning a session");
        kept++;
    }
    return kept;
}
//! [begin]

//! [use]
/** One request. The session may end, or be evicted, between the two calls: then it is renewed for nobody. */
static bool use_one(blitzdb *db, struct session *session) {
    blitzdb_status status =
        blitzdb_get(db, session->key, SESSION_KEY_SIZE, session->data, SESSION_DATA_SIZE, NULL);
    if (status == BLITZDB_OK)
        status = blitzdb_expire(db, session->key, SESSION_KEY_SIZE, SESSION_TTL_MS);
    if (status != BLITZDB_NOT_FOUND)
        check(status, "using a session");
    return status == BLITZDB_OK;
}
//! [use]

void session_use(struct session_client *client, struct session *sessions, bool *found, size_t count) {
    for (size_t i = 0; i < count; i++)
        found[i] = use_one(client->db, &sessions[i]);
}

//! [limit]
void session_store_limit(struct session_store *store, uint64_t bytes, const char *policy) {
    static const struct {
        const char *name;
        unsigned eviction;
    } policies[] = {
        {"noeviction", BLITZDB_EVICTION_NONE},           {"allkeys-lru", BLITZDB_EVICTION_ALLKEYS_LRU},
        {"allkeys-lfu", BLITZDB_EVICTION_ALLKEYS_LFU},   {"allkeys-random", BLITZDB_EVICTION_ALLKEYS_RANDOM},
        {"volatile-ttl", BLITZDB_EVICTION_VOLATILE_TTL},
    };
    for (size_t i = 0; i < sizeof policies / sizeof policies[0]; i++)
        if (strcmp(policies[i].name, policy) == 0)
            check(blitzdb_set_memory_limit(store->db, bytes, policies[i].eviction), "setting the limit");
}
//! [limit]

bool session_store_compress(struct session_store *store, const char *codec) {
    const blitzdb_codec *found;
    return blitzdb_codec_find(codec, &found, NULL) == BLITZDB_OK &&
           blitzdb_set_codec(store->db, found) == BLITZDB_OK;
}

void session_store_clear(struct session_store *store) {
    check(blitzdb_flush_all(store->db), "removing all sessions");
}

static blitzdb_stats_info read_stats(struct session_store *store) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    check(blitzdb_stats(store->db, &stats), "reading the statistics");
    return stats;
}

uint64_t session_store_memory(struct session_store *store) {
    return read_stats(store).memory_bytes;
}

uint64_t session_store_count(struct session_store *store) {
    return read_stats(store).keys;
}

/** Plain sessions all have the same size, so one of them, and the tables, tell what counts. */
uint64_t session_store_bounded(struct session_store *store) {
    void *key;
    size_t size;
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    blitzdb_stats_info stats = read_stats(store);
    blitzdb_compression_info compression = BLITZDB_COMPRESSION_INFO_INIT;
    check(blitzdb_compression_stats(store->db, &compression), "reading the statistics");
    if (compression.values > 0)
        return stats.entry_bytes + stats.table_bytes;
    if (blitzdb_random_key(store->db, &key, &size) == BLITZDB_OK) {
        check(blitzdb_inspect(store->db, key, size, &info), "looking at a session");
        blitzdb_free(store->db, key);
    }
    return stats.keys * info.memory_bytes + stats.table_bytes;
}

uint64_t session_store_evicted(struct session_store *store) {
    return read_stats(store).evicted;
}

bool session_store_is_local(void) {
    return true;
}

double session_store_server_cpu_s(struct session_store *store) {
    (void)store;
    return 0;
}

//! [clock]
/** The clock of the database: the real one, and what was waited without waiting. */
static int64_t read_clock(void *user) {
    struct session_store *store = user;
    const blitzdb_env *real = blitzdb_env_default();
    return real->now_ms(real->user) + atomic_load(&store->waited_ms);
}

void session_store_wait(struct session_store *store, int64_t ms) {
    atomic_fetch_add(&store->waited_ms, ms);
}

/**
 * A program that runs for long has BLITZDB_BACKGROUND_THREAD do this ten times a second. Nobody waits here:
 * it is done until it has found nothing for a hundred times.
 */
void session_store_reclaim(struct session_store *store) {
    uint32_t next_ms;
    for (int idle = 0; idle < 100; idle = next_ms == 0 ? 0 : idle + 1)
        check(blitzdb_pump(store->db, &next_ms), "reclaiming what has expired");
}

struct session_store *session_store_open(const struct study *study) {
    (void)study;
    struct session_store *store = study_allocate(1, sizeof *store);
    blitzdb_env env = *blitzdb_env_default();
    env.now_ms = read_clock;
    env.user = store;

    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    options.env = &env;
    check(blitzdb_open(NULL, &options, &store->db), "opening a database in memory");
    return store;
}
//! [clock]

void session_store_close(struct session_store *store) {
    check(blitzdb_close(store->db), "closing the database");
    free(store);
}

struct session_client *session_connect(struct session_store *store) {
    struct session_client *client = study_allocate(1, sizeof *client);
    client->db = store->db;
    return client;
}

void session_disconnect(struct session_client *client) {
    free(client);
}
