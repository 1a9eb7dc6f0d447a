/** Sessions on a server of the Redis protocol: SET with EX, GETEX. See session_store.h. */
#include <stdlib.h>
#include <string.h>

#include "redis_server.h"
#include "session_store.h"

struct session_store {
    struct redis_server *server;
    redisContext *control; /* of the thread that looks at the whole */
    double empty_bytes;    /* memory of the server before there is any session */
};

/* A connection is used by one thread at a time, so each has its own. */
struct session_client {
    redisContext *connection;
};

enum { TTL_S = SESSION_TTL_MS / 1000 };

size_t session_begin(struct session_client *client, const struct session *sessions, size_t count) {
    for (size_t i = 0; i < count; i++)
        redisAppendCommand(client->connection, "SET %b %b EX %d", sessions[i].key, (size_t)SESSION_KEY_SIZE,
                           sessions[i].data, (size_t)SESSION_DATA_SIZE, TTL_S);
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        void *answer = NULL;
        study_expect(redisGetReply(client->connection, &answer) == REDIS_OK, "the server answers");
        redisReply *reply = answer;
        if (reply->type == REDIS_REPLY_ERROR)
            study_expect(strncmp(reply->str, "OOM", 3) == 0, "the only error is the limit of memory");
        else
            kept++;
        freeReplyObject(reply);
    }
    return kept;
}

/** The requests that are on the way at once are as many as the caller has: 1, unless --pipeline says more. */
void session_use(struct session_client *client, struct session *sessions, bool *found, size_t count) {
    for (size_t i = 0; i < count; i++)
        redisAppendCommand(client->connection, "GETEX %b EX %d", sessions[i].key, (size_t)SESSION_KEY_SIZE,
                           TTL_S);
    for (size_t i = 0; i < count; i++) {
        redisReply *reply = redis_next_reply(client->connection);
        found[i] = reply->type == REDIS_REPLY_STRING && reply->len == SESSION_DATA_SIZE;
        if (found[i])
            memcpy(sessions[i].data, reply->str, SESSION_DATA_SIZE);
        freeReplyObject(reply);
    }
}

/** The bound is for the sessions alone: what the server itself needs comes on top. */
void session_store_limit(struct session_store *store, uint64_t bytes, const char *policy) {
    unsigned long long limit = bytes > 0 ? bytes + (unsigned long long)store->empty_bytes : 0;
    redis_do(store->control, "CONFIG SET maxmemory %llu maxmemory-policy %s", limit, policy);
}

bool session_store_compress(struct session_store *store, const char *codec) {
    redisReply *reply = redisCommand(store->control, "CONFIG SET value-compression %s", codec);
    bool is_set = reply != NULL && reply->type != REDIS_REPLY_ERROR;
    freeReplyObject(reply);
    return is_set;
}

void session_store_clear(struct session_store *store) {
    redis_do(store->control, "FLUSHALL");
}

uint64_t session_store_memory(struct session_store *store) {
    return (uint64_t)(redis_info(store->control, "used_memory:") - store->empty_bytes);
}

/** Redis looks at its memory before a command, so that one that has run may pass the limit; not checked. */
uint64_t session_store_bounded(struct session_store *store) {
    (void)store;
    return 0;
}

uint64_t session_store_count(struct session_store *store) {
    redisReply *reply = redis_ask(store->control, "DBSIZE");
    uint64_t count = (uint64_t)reply->integer;
    freeReplyObject(reply);
    return count;
}

uint64_t session_store_evicted(struct session_store *store) {
    return (uint64_t)redis_info(store->control, "evicted_keys:");
}

double session_store_server_cpu_s(struct session_store *store) {
    return redis_server_cpu_s(store->control);
}

bool session_store_is_local(void) {
    return false;
}

void session_store_wait(struct session_store *store, int64_t ms) {
    (void)store;
    (void)ms;
}

void session_store_reclaim(struct session_store *store) {
    (void)store;
}

struct session_store *session_store_open(const struct study *study) {
    struct session_store *store = study_allocate(1, sizeof *store);
    store->server = redis_server_open(study);
    store->control = redis_server_connect(store->server);
    store->empty_bytes = redis_info(store->control, "used_memory:");
    return store;
}

void session_store_close(struct session_store *store) {
    redisFree(store->control);
    redis_server_close(store->server);
    free(store);
}

struct session_client *session_connect(struct session_store *store) {
    struct session_client *client = study_allocate(1, sizeof *client);
    client->connection = redis_server_connect(store->server);
    return client;
}

void session_disconnect(struct session_client *client) {
    redisFree(client->connection);
    free(client);
}
