/**
 * @file
 * @brief What lets a client come back without a full handshake: the key of the tickets that clients keep, and
 * a cache of sessions for those of TLS 1.2 that take no ticket. For any thread.
 */
#ifndef BLITZDB_SERVER_TLS_RESUMPTION_H
#define BLITZDB_SERVER_TLS_RESUMPTION_H

#include "settings/config.h"
#include "transport/tls/library.h"

struct bzs_resumption;

/** NULL: no memory. */
struct bzs_resumption *bzs_resumption_create(const struct bzs_tls_settings *settings);
void bzs_resumption_destroy(struct bzs_resumption *resumption);

/** Offers both ways in a session that has not begun; a code of GnuTLS. */
int bzs_resumption_offer(struct bzs_resumption *resumption, gnutls_session_t session);

#endif
