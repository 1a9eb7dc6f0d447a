/**
 * @file
 * @brief Who this server is and whom it believes: its certificate, its key and the authorities, read from
 *        their files. They serve either side of a connection.
 */
#ifndef BLITZDB_SERVER_TLS_CREDENTIALS_H
#define BLITZDB_SERVER_TLS_CREDENTIALS_H

#include "settings/config_place.h"
#include "transport/tls/library.h"

/** GnuTLS reads no more certificates from a file. */
enum { BZS_CHAIN_MAX = 16 };

/** Constant once read. Zeroed is initialized. */
struct bzs_credentials {
    gnutls_certificate_credentials_t all;
    gnutls_pcert_st chain[BZS_CHAIN_MAX]; /**< what is shown, the own certificate first */
    unsigned chain_count;
    gnutls_privkey_t signer;
    int64_t expires_s; /**< Unix time at which the own certificate does */
    bool has_rsa_key;
};

/** Reads the files, or refuses them at that place. Then, too, they have to be released. */
bool bzs_credentials_read(struct bzs_credentials *credentials, const struct bzs_tls_settings *settings,
                          const struct bzs_config_place *place);
void bzs_credentials_deinit(struct bzs_credentials *credentials);

#endif
