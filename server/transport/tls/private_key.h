/**
 * @file
 * @brief Decodes a private key, including the valid forms that GnuTLS 3.7 rejects.
 *
 * GnuTLS rejects an elliptic-curve key that lacks its optional public point, as every key from Java does. It
 * also rejects a compressed point, explicit curve parameters and version 2 of PKCS #8. From such a key only
 * the secret number is read, and the curve and the point are taken from the certificate. If GnuTLS cannot
 * decrypt a key, libcrypto decrypts it first.
 */
#ifndef BLITZDB_SERVER_TLS_PRIVATE_KEY_H
#define BLITZDB_SERVER_TLS_PRIVATE_KEY_H

#include <stdbool.h>

#include "transport/tls/library.h"

/** The contents of a key file, and what is needed to decode them. */
struct bzs_encoded_key {
    gnutls_datum_t bytes;
    gnutls_x509_crt_fmt_t format;
    const char *password; /**< the password of the key, or NULL */
    gnutls_x509_crt_t certificate;
    bool owns_process; /**< If true, libcrypto may be loaded; see libcrypto.h. */
};

/** Returns a GnuTLS status. On success the caller owns `key_out`. */
int bzs_private_key_decode(const struct bzs_encoded_key *encoded, gnutls_x509_privkey_t *key_out);

#endif
