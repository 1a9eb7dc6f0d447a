/**
 * @file
 * @brief The sessions of a web site: begun at a login, renewed by every request, gone half an hour after the
 * last one, and fewer if memory is short.
 *
 * session_blitzdb.c keeps them in the program, session_redis.c on a server.
 */
#ifndef BLITZDB_EXAMPLES_SESSION_STORE_H
#define BLITZDB_EXAMPLES_SESSION_STORE_H

#include "study.h"

enum {
    SESSION_TTL_MS = 30 * 60 * 1000,
    SESSION_KEY_SIZE = 24, /* "session:" and 16 random digits, which the browser keeps as a cookie */
    SESSION_DATA_SIZE = 200,
};

struct session {
    char key[SESSION_KEY_SIZE];
    char data[SESSION_DATA_SIZE]; /**< what the site knows about the visitor */
};

/** Where the sessions are. */
struct session_store;
/** The way of one thread to them. */
struct session_client;

struct session_store *session_store_open(const struct study *study);
void session_store_close(struct session_store *store);
struct session_client *session_connect(struct session_store *store);
void session_disconnect(struct session_client *client);

/** Logins: keeps sessions, from now on for half an hour. Answers for how many there was room. */
size_t session_begin(struct session_client *client, const struct session *sessions, size_t count);

/**
 * Requests: finds sessions by their keys, fills their data in, and begins their half hours anew. `found`
 * tells for each whether it was there.
 */
void session_use(struct session_client *client, struct session *sessions, bool *found, size_t count);

/** Bounds the memory; `policy` is one of Redis's names. 0: no bound. */
void session_store_limit(struct session_store *store, uint64_t bytes, const char *policy);

/** Compresses the sessions with "lz4" or "zstd", or with "no" codec. Returns false if the store cannot. */
bool session_store_compress(struct session_store *store, const char *codec);

/** Removes all sessions. */
void session_store_clear(struct session_store *store);

/** Memory that is taken, and what of it counts for the bound; in bytes. */
uint64_t session_store_memory(struct session_store *store);
uint64_t session_store_bounded(struct session_store *store);
uint64_t session_store_count(struct session_store *store);
uint64_t session_store_evicted(struct session_store *store);
double session_store_server_cpu_s(struct session_store *store);

/** Whether the sessions are in this process: only then can the clock be put forward, and upkeep be called
 * for. */
bool session_store_is_local(void);

/** Puts the clock forward. */
void session_store_wait(struct session_store *store, int64_t ms);

/** Gives the memory of expired sessions back. */
void session_store_reclaim(struct session_store *store);

#endif
