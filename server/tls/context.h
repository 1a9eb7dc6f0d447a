/**
 * @file
 * @brief A session of GnuTLS that follows the context of its server; see tls.h.
 */
#ifndef BLITZDB_SERVER_TLS_CONTEXT_H
#define BLITZDB_SERVER_TLS_CONTEXT_H

#include "tls/library.h"
#include "tls/tls.h"

/** The TLS of one connection, without its input and output. Zeroed is initialized; it must not move. */
struct bzs_tls_peer {
    gnutls_session_t session; /**< NULL: not begun */
    struct bzs_tls_context *context;
    const char *doubt; /**< why its certificate was refused */
};

/** Prepares the server's side of a handshake; a code of GnuTLS. It has to be ended whatever that is. */
int bzs_tls_peer_begin(struct bzs_tls_peer *peer, struct bzs_tls *tls);
void bzs_tls_peer_end(struct bzs_tls_peer *peer);

#endif
