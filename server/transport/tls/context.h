/**
 * @file
 * @brief A reference-counted TLS context (see tls.h), and the GnuTLS sessions that are configured from it.
 */
#ifndef BLITZDB_SERVER_TLS_CONTEXT_H
#define BLITZDB_SERVER_TLS_CONTEXT_H

#include "settings/config.h"

struct bzs_tls_context;

/** Reads the files that the settings name. Returns NULL and fills `error_out` if they cannot be used. */
struct bzs_tls_context *bzs_tls_context_create(const struct bzs_tls_settings *settings,
                                               struct bzs_config_error *error_out);

/** Drops a reference, and destroys the context if it was the last one. It accepts NULL. */
void bzs_tls_context_release(struct bzs_tls_context *context);

/** Adds a reference and returns the context. */
struct bzs_tls_context *bzs_tls_context_acquire(struct bzs_tls_context *context);

/** Returns the Unix time at which the context's certificate expires. */
int64_t bzs_tls_context_expires_s(const struct bzs_tls_context *context);

/** Returns what bzs_tls_fingerprint() returned when the context was created. */
uint64_t bzs_tls_context_fingerprint(const struct bzs_tls_context *context);

/** The TLS session of one connection, without its I/O. It starts zeroed, and must not be moved in memory. */
struct bzs_tls_peer {
    struct gnutls_session_int *session; /**< NULL until the handshake begins. */
    struct bzs_tls_context *context;
    const char *verify_error; /**< Why the peer's certificate was refused. */
    enum bzs_user_field user_field;
    /** The peer is a member of a Raft group. It must present a certificate, and sessions are not resumed. */
    bool is_member;
    bool is_client; /**< This side is the TLS client. */
};

/**
 * Prepares a handshake and returns a GnuTLS status. It takes over the reference to the context, so
 * bzs_tls_peer_end() is needed even after a failure.
 */
int bzs_tls_peer_begin(struct bzs_tls_peer *peer, struct bzs_tls_context *context);
void bzs_tls_peer_end(struct bzs_tls_peer *peer);

#endif
