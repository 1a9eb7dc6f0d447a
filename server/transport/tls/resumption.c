#include "transport/tls/resumption.h"

#include <stdlib.h>
#include <string.h>

enum {
    BUCKETS_MAX = 1024 * 1024,
    SESSION_SIZE_MAX = 16 * 1024,     /* A cached session includes the client's certificates. */
    TIMEOUT_MAX_S = 7 * 24 * 60 * 60, /* This is the limit in RFC 8446, 4.6.1. */
};

struct cached {
    unsigned id_size, size;
    unsigned char bytes[]; /**< The session ID, followed by the session data, which includes its expiry. */
};

struct bzs_resumption {
    gnutls_datum_t ticket_key;
    int timeout_s;
    size_t bucket_count;
    pthread_mutex_t mutex;    /**< No other lock is taken under it. */
    struct cached *buckets[]; /**< A new session replaces the one in its bucket. */
};

/**
 * Returns the hash bucket of a session ID. Session IDs are random and chosen by the server, so their first
 * bytes serve as the hash.
 */
static struct cached **bucket_of(struct bzs_resumption *resumption, gnutls_datum_t id) {
    uint32_t hash = 0;
    if (id.size >= sizeof(hash))
        memcpy(&hash, id.data, sizeof(hash));
    return &resumption->buckets[hash % resumption->bucket_count];
}

static void discard(struct cached *cached) {
    if (cached != NULL)
        explicit_bzero(cached->bytes, cached->id_size + cached->size);
    free(cached);
}

static int replace(struct bzs_resumption *resumption, gnutls_datum_t id, struct cached *cached) {
    struct cached **bucket = bucket_of(resumption, id);
    pthread_mutex_lock(&resumption->mutex);
    discard(*bucket);
    *bucket = cached;
    pthread_mutex_unlock(&resumption->mutex);
    return 0;
}

static int store(void *user, gnutls_datum_t id, gnutls_datum_t session) {
    struct cached *cached =
        session.size <= SESSION_SIZE_MAX ? malloc(sizeof(*cached) + id.size + session.size) : NULL;
    if (cached == NULL)
        return -1; /* This client's next handshake will be a full one. */
    *cached = (struct cached){id.size, session.size};
    memcpy(cached->bytes, id.data, id.size);
    memcpy(cached->bytes + id.size, session.data, session.size);
    return replace(user, id, cached);
}

static int forget(void *user, gnutls_datum_t id) {
    return replace(user, id, NULL);
}

static gnutls_datum_t retrieve(void *user, gnutls_datum_t id) {
    struct bzs_resumption *resumption = user;
    gnutls_datum_t copy = {NULL, 0};
    pthread_mutex_lock(&resumption->mutex);
    const struct cached *cached = *bucket_of(resumption, id);
    if (cached != NULL && cached->id_size == id.size && memcmp(cached->bytes, id.data, id.size) == 0)
        copy.data = (*bzs_gnutls.malloc)(cached->size);
    if (copy.data != NULL) {
        copy.size = cached->size;
        memcpy(copy.data, cached->bytes + id.size, copy.size);
    }
    pthread_mutex_unlock(&resumption->mutex);
    return copy;
}

struct bzs_resumption *bzs_resumption_create(const struct bzs_tls_settings *settings) {
    size_t count = settings->cache_size > 0 && settings->cache_size < BUCKETS_MAX
                       ? (size_t)settings->cache_size
                       : BUCKETS_MAX;
    struct bzs_resumption *resumption = calloc(1, sizeof(*resumption) + count * sizeof(struct cached *));
    if (resumption == NULL || bzs_gnutls.session_ticket_key_generate(&resumption->ticket_key) < 0) {
        free(resumption);
        return NULL;
    }
    resumption->timeout_s =
        settings->cache_timeout_s < TIMEOUT_MAX_S ? (int)settings->cache_timeout_s : TIMEOUT_MAX_S;
    resumption->bucket_count = count;
    pthread_mutex_init(&resumption->mutex, NULL);
    return resumption;
}

void bzs_resumption_destroy(struct bzs_resumption *resumption) {
    if (resumption == NULL)
        return;
    for (size_t i = 0; i < resumption->bucket_count; i++)
        discard(resumption->buckets[i]);
    explicit_bzero(resumption->ticket_key.data, resumption->ticket_key.size);
    (*bzs_gnutls.free)(resumption->ticket_key.data);
    pthread_mutex_destroy(&resumption->mutex);
    free(resumption);
}

int bzs_resumption_offer(struct bzs_resumption *resumption, gnutls_session_t session) {
    bzs_gnutls.db_set_cache_expiration(session, resumption->timeout_s);
    bzs_gnutls.db_set_ptr(session, resumption);
    bzs_gnutls.db_set_store_function(session, store);
    bzs_gnutls.db_set_retrieve_function(session, retrieve);
    bzs_gnutls.db_set_remove_function(session, forget);
    return bzs_gnutls.session_ticket_enable_server(session, &resumption->ticket_key);
}
