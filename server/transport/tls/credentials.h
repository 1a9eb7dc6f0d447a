/**
 * @file
 * @brief The server's certificate chain, private key and trusted authorities, read from their files. They are
 * used both as a TLS server and as a TLS client.
 */
#ifndef BLITZDB_SERVER_TLS_CREDENTIALS_H
#define BLITZDB_SERVER_TLS_CREDENTIALS_H

#include "settings/config_place.h"
#include "transport/tls/library.h"

/** GnuTLS reads at most this many certificates of a chain from a file. */
enum { BZS_CHAIN_MAX = 16 };

/** The credentials start zeroed, and are constant after they have been read. */
struct bzs_credentials {
    gnutls_certificate_credentials_t all;
    /** The chain that is presented, with the server's certificate first. */
    gnutls_pcert_st chain[BZS_CHAIN_MAX];
    unsigned chain_count;
    gnutls_privkey_t signer;
    int64_t expires_s; /**< The Unix time at which the server's certificate expires. */
    bool has_rsa_key;
};

/**
 * Reads the files, and reports an error at `place`. bzs_credentials_deinit() is needed even after a failure.
 */
bool bzs_credentials_read(struct bzs_credentials *credentials, const struct bzs_tls_settings *settings,
                          const struct bzs_config_place *place);
void bzs_credentials_deinit(struct bzs_credentials *credentials);

#endif
