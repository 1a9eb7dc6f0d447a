/**
 * @file
 * @brief The TLS state of one server: the context for new connections, and the counters.
 *
 * A context holds the settings and the contents of their files as of one moment, and never changes. A
 * connection keeps the context that it started with, so reloading the files disconnects no client. Any thread
 * may call these functions.
 */
#ifndef BLITZDB_SERVER_TLS_H
#define BLITZDB_SERVER_TLS_H

#include "telemetry/messages.h"
#include "transport/tls/context.h"

struct bzs_tls {
    const struct bzs_messages *messages;
    pthread_mutex_t mutex;           /**< No other lock is taken under it. */
    struct bzs_tls_context *context; /**< Guarded by the mutex. It is NULL if TLS is off. */

    /* Only bzs_tls_reload_if_changed() uses these fields. */
    int64_t checked_ms;
    uint64_t checked_fingerprint;

    /* These fields are atomic. */
    _Atomic unsigned handshaking; /**< The number of connections whose handshake is not complete. */
    _Atomic uint64_t handshakes, resumed, failures, reload_failures;
    _Atomic int64_t expires_s; /**< The Unix time at which the certificate expires. */
    /**
     * Limits the rate of warnings. Each warning advances this time by one second, and warnings stop while it
     * is too far in the future.
     */
    _Atomic int64_t quiet_ms;
};

void bzs_tls_init(struct bzs_tls *tls, const struct bzs_messages *messages);
void bzs_tls_deinit(struct bzs_tls *tls);

/** Takes ownership of a context, and uses it for all new connections. */
void bzs_tls_adopt(struct bzs_tls *tls, struct bzs_tls_context *context);

/** Creates and adopts a context. On failure it logs the reason and keeps the previous context. */
bool bzs_tls_load(struct bzs_tls *tls, const struct bzs_tls_settings *settings);

/**
 * Loads the files again if `tls-auto-reload-interval` has passed and they have changed. If they cannot be
 * used, the previous context stays and a warning is logged once, until the files change again. The caller
 * must ensure that no other thread changes the settings or adopts a context meanwhile.
 */
void bzs_tls_reload_if_changed(struct bzs_tls *tls, const struct bzs_tls_settings *settings);

/** Returns a new reference to the current context. */
struct bzs_tls_context *bzs_tls_acquire(struct bzs_tls *tls);

/** Counts and logs a failed connection. Beyond a rate limit, the log level is verbose instead of warning. */
void bzs_tls_note_failure(struct bzs_tls *tls, const char *address, const char *why);

#endif
