/**
 * @file
 * @brief Whether the certificates that a peer shows are believed.
 *
 * The connections of a pool come at once, with the same certificates. The verdict depends only on those, on
 * the authorities and on the time in seconds, so a good one is remembered for the rest of its second. That
 * the peer has the key is proved in every handshake.
 */
#ifndef BLITZDB_SERVER_TLS_TRUST_H
#define BLITZDB_SERVER_TLS_TRUST_H

#include <pthread.h>
#include <stdbool.h>

#include "transport/tls/library.h"

/** Sizes of what is remembered. */
enum { BZS_TRUST_CACHE_ENTRIES = 64, BZS_TRUST_DIGEST_SIZE = 32 };

/** The good verdicts under one set of authorities. Any thread may ask. */
struct bzs_trust {
    pthread_mutex_t mutex; /**< a leaf */
    unsigned char verified[BZS_TRUST_CACHE_ENTRIES][BZS_TRUST_DIGEST_SIZE];
};

void bzs_trust_init(struct bzs_trust *trust);
void bzs_trust_deinit(struct bzs_trust *trust);

/** Why the certificate that a client or server has shown is not believed; NULL: it is. */
const char *bzs_trust_verify(struct bzs_trust *trust, gnutls_session_t session, bool is_server);

#endif
