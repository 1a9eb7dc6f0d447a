/**
 * @file
 * @brief Signs handshakes with the server's private key.
 *
 * For RSA and P-256 keys it uses OpenSSL's libcrypto if that is installed, because it signs faster than
 * GnuTLS. An embedded server never loads libcrypto; see libcrypto.h.
 */
#ifndef BLITZDB_SERVER_TLS_SIGNER_H
#define BLITZDB_SERVER_TLS_SIGNER_H

#include <stdbool.h>

#include "transport/tls/library.h"

/** Imports a copy of the key into an empty signer. Returns false if memory ran out. */
bool bzs_signer_import(gnutls_privkey_t signer, gnutls_x509_privkey_t key, bool owns_process);

#endif
