/**
 * @file
 * @brief The TLS of one server: the context that new connections get, and what is counted.
 *
 * A context is what the settings and their files said at one moment. It never changes; a connection keeps the
 * one that it began with, so reading the files again drops nobody. For any thread.
 */
#ifndef BLITZDB_SERVER_TLS_H
#define BLITZDB_SERVER_TLS_H

#include "telemetry/messages.h"
#include "transport/tls/context.h"

/** The TLS of one server. */
struct bzs_tls {
    const struct bzs_messages *messages;
    pthread_mutex_t mutex;           /**< a leaf */
    struct bzs_tls_context *context; /**< guarded by it; NULL: no TLS is spoken */

    /* Used only by bzs_tls_reload_if_changed() */
    int64_t checked_ms;
    uint64_t checked_fingerprint;

    /* Atomic */
    _Atomic unsigned handshaking; /**< connections that are not through their handshake */
    _Atomic uint64_t handshakes, resumed, failures, reload_failures;
    _Atomic int64_t expires_s; /**< Unix time at which the certificate does */
    _Atomic int64_t quiet_ms;  /**< from when on the warnings so far count no more */
};

void bzs_tls_init(struct bzs_tls *tls, const struct bzs_messages *messages);
void bzs_tls_deinit(struct bzs_tls *tls);

/** Takes a context over, for all connections from now on. */
void bzs_tls_adopt(struct bzs_tls *tls, struct bzs_tls_context *context);

/** Creates and adopts one; if that fails, the log says why and the one before stays. */
bool bzs_tls_load(struct bzs_tls *tls, const struct bzs_tls_settings *settings);

/**
 * Loads the files again if `tls-auto-reload-interval` has passed and they have changed. If they cannot be
 * used, the previous context stays and the log gets one warning for each state of the files. The caller must
 * ensure that no other thread changes the settings or adopts a context meanwhile.
 */
void bzs_tls_reload_if_changed(struct bzs_tls *tls, const struct bzs_tls_settings *settings);

/** The context for a new connection, which has to release it. */
struct bzs_tls_context *bzs_tls_acquire(struct bzs_tls *tls);

/** Counts a connection that has failed, and tells the log; of a flood only some are warnings. */
void bzs_tls_note_failure(struct bzs_tls *tls, const char *address, const char *why);

#endif
