/**
 * @file
 * @brief Verifies the certificate chain of a peer, and caches successful results.
 *
 * The connections of a client's pool arrive together and have the same chain. The result depends only on the
 * chain, the authorities and the time in seconds, so a success is cached for the rest of that second. Every
 * handshake still proves that the peer has the private key.
 */
#ifndef BLITZDB_SERVER_TLS_TRUST_H
#define BLITZDB_SERVER_TLS_TRUST_H

#include <pthread.h>
#include <stdbool.h>

#include "transport/tls/library.h"

/** The number of cache entries, and the size of each. */
enum { BZS_TRUST_CACHE_ENTRIES = 64, BZS_TRUST_DIGEST_SIZE = 32 };

/** The cache of verified chains for one set of authorities. Any thread may use it. */
struct bzs_trust {
    pthread_mutex_t mutex; /**< No other lock is taken under it. */
    unsigned char verified[BZS_TRUST_CACHE_ENTRIES][BZS_TRUST_DIGEST_SIZE];
};

void bzs_trust_init(struct bzs_trust *trust);
void bzs_trust_deinit(struct bzs_trust *trust);

/**
 * Returns NULL if the peer's certificate is valid, and otherwise the reason. `is_server` says that the peer
 * is the TLS server.
 */
const char *bzs_trust_verify(struct bzs_trust *trust, gnutls_session_t session, bool is_server);

#endif
