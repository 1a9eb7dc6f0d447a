/**
 * @file
 * @brief Reads certificates and private keys from files into GnuTLS credentials, for the server and the
 * tools.
 *
 * A file may be in DER or PEM. Text around the PEM blocks is ignored, and so are blocks of other types, so
 * one file can hold both the key and the chain. bzs_gnutls_load() must have succeeded.
 */
#ifndef BLITZDB_SERVER_TLS_CERTIFICATE_FILES_H
#define BLITZDB_SERVER_TLS_CERTIFICATE_FILES_H

#include <stdbool.h>

#include "transport/tls/library.h"

/** The files of a certificate chain and its private key. */
struct bzs_key_pair_files {
    const char *certificate_path, *key_path;
    const char *password; /**< the password of the key, or NULL */
    bool owns_process;    /**< If true, libcrypto may be loaded; see libcrypto.h. */
};

/** Which part of a key pair could not be used. */
enum bzs_key_pair_result {
    BZS_KEY_PAIR_OK = 0,
    BZS_KEY_PAIR_BAD_CERTIFICATE,
    BZS_KEY_PAIR_BAD_KEY,
    BZS_KEY_PAIR_BAD_PASSWORD,
};

/** Adds the chain and its key to the credentials. On failure `why_out` gets a constant text. */
enum bzs_key_pair_result bzs_key_pair_load(gnutls_certificate_credentials_t credentials,
                                           const struct bzs_key_pair_files *files, const char **why_out);

/** Adds the certificates in a file to the trusted authorities. Returns NULL, or the reason for a failure. */
const char *bzs_authorities_load(gnutls_certificate_credentials_t credentials, const char *path);

#endif
