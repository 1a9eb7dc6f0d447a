/**
 * @file
 * @brief The own key as handshakes use it.
 *
 * With RSA and P-256 OpenSSL's libcrypto signs, if the machine has it: it is faster at that than GnuTLS. Not
 * inside another program, which may have another OpenSSL built in, or end the one that both share.
 */
#ifndef BLITZDB_SERVER_TLS_SIGNER_H
#define BLITZDB_SERVER_TLS_SIGNER_H

#include <stdbool.h>

#include "transport/tls/library.h"

/** Gives a copy of the key to a signer that has none yet; false if memory ran out. */
bool bzs_signer_import(gnutls_privkey_t signer, gnutls_x509_privkey_t key, bool owns_process);

#endif
