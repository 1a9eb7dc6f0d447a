/**
 * @file
 * @brief Translates the settings for protocols and ciphers from OpenSSL's syntax (openssl-ciphers(1)) to
 * priority strings of GnuTLS.
 *
 * Only suites with an ephemeral key exchange and authenticated encryption are offered. The server's key
 * decides between ECDSA and RSA, so the settings choose only the cipher.
 */
#ifndef BLITZDB_SERVER_TLS_CIPHERS_H
#define BLITZDB_SERVER_TLS_CIPHERS_H

#include "settings/config.h"

/** The supported TLS versions. */
enum bzs_tls_version { BZS_TLS_1_2, BZS_TLS_1_3, BZS_TLS_VERSIONS };

enum { BZS_TLS_PRIORITY_SIZE = 400 };

/** Writes the priority string for connections of this version. Returns NULL, or the error in the settings. */
const char *bzs_tls_priority(const struct bzs_tls_settings *settings, bool has_rsa_key,
                             enum bzs_tls_version version, char text_out[BZS_TLS_PRIORITY_SIZE]);

#endif
