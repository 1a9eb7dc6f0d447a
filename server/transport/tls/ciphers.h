/**
 * @file
 * @brief From the settings for protocols and ciphers, which are in the words of OpenSSL (openssl-ciphers(1)),
 *        to priority strings of GnuTLS.
 *
 * Only suites with an ephemeral key exchange and authenticated encryption are offered. The server's key
 * decides between ECDSA and RSA, so what is left to choose is the cipher.
 */
#ifndef BLITZDB_SERVER_TLS_CIPHERS_H
#define BLITZDB_SERVER_TLS_CIPHERS_H

#include "settings/config.h"

/** The versions that are spoken. */
enum bzs_tls_version { BZS_TLS_1_2, BZS_TLS_1_3, BZS_TLS_VERSIONS };

enum { BZS_TLS_PRIORITY_SIZE = 400 };

/** Writes the string for a client that has got this version; NULL, or what is wrong with the settings. */
const char *bzs_tls_priority(const struct bzs_tls_settings *settings, bool has_rsa_key,
                             enum bzs_tls_version version, char text_out[BZS_TLS_PRIORITY_SIZE]);

#endif
