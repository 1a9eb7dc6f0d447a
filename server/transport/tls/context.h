/**
 * @file
 * @brief A context (see tls.h), and the sessions of GnuTLS that follow it.
 */
#ifndef BLITZDB_SERVER_TLS_CONTEXT_H
#define BLITZDB_SERVER_TLS_CONTEXT_H

#include "settings/config.h"

struct bzs_tls_context;

/** Reads the files of these settings; NULL, with the reason, if they cannot be used. */
struct bzs_tls_context *bzs_tls_context_create(const struct bzs_tls_settings *settings,
                                               struct bzs_config_error *error_out);

/** The last one who does so destroys it. NULL is allowed. */
void bzs_tls_context_release(struct bzs_tls_context *context);

/** Adds one who has to release it; returns it. */
struct bzs_tls_context *bzs_tls_context_acquire(struct bzs_tls_context *context);

/** Unix time at which its certificate expires. */
int64_t bzs_tls_context_expires_s(const struct bzs_tls_context *context);

/** Returns what bzs_tls_fingerprint() returned when the context was created. */
uint64_t bzs_tls_context_fingerprint(const struct bzs_tls_context *context);

/** The TLS of one connection, without its input and output. Zeroed is initialized; it must not move. */
struct bzs_tls_peer {
    struct gnutls_session_int *session; /**< NULL: not begun */
    struct bzs_tls_context *context;
    const char *verify_error; /**< why its certificate was refused */
    enum bzs_user_field user_field;
    bool is_member; /**< of a group: it shows a certificate, and resumes nothing */
    bool is_client; /**< this side is the client of TLS */
};

/** Prepares a handshake; a code of GnuTLS. Whatever that is, it has to be ended, which
 * releases the context. */
int bzs_tls_peer_begin(struct bzs_tls_peer *peer, struct bzs_tls_context *context);
void bzs_tls_peer_end(struct bzs_tls_peer *peer);

#endif
