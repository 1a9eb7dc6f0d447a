/**
 * @file
 * @brief TLS session resumption: the key for session tickets, and a session cache for TLS 1.2 clients that do
 * not support tickets. Any thread may call these functions.
 */
#ifndef BLITZDB_SERVER_TLS_RESUMPTION_H
#define BLITZDB_SERVER_TLS_RESUMPTION_H

#include "settings/config.h"
#include "transport/tls/library.h"

struct bzs_resumption;

/**
 * Creates the session cache and the key for session tickets. Returns NULL if memory ran out or the key could
 * not be generated.
 */
struct bzs_resumption *bzs_resumption_create(const struct bzs_tls_settings *settings);
void bzs_resumption_destroy(struct bzs_resumption *resumption);

/** Enables tickets and the cache for a session before its handshake. Returns a GnuTLS status. */
int bzs_resumption_offer(struct bzs_resumption *resumption, gnutls_session_t session);

#endif
