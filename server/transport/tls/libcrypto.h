/**
 * @file
 * @brief OpenSSL's libcrypto, which is optional and is loaded when it is first needed.
 *
 * A server that is embedded in a host program must not load it. The host may have another OpenSSL built in,
 * or may shut down a libcrypto that both would share. Include this file only if BZS_HAS_LIBCRYPTO is true.
 */
#ifndef BLITZDB_SERVER_TLS_LIBCRYPTO_H
#define BLITZDB_SERVER_TLS_LIBCRYPTO_H

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <stdbool.h>

/** The functions that are used. */
#define BZS_LIBCRYPTO_NAMES(X)                                                                               \
    X(BIO_free)                                                                                              \
    X(BIO_new_mem_buf)                                                                                       \
    X(CRYPTO_clear_free)                                                                                     \
    X(ERR_clear_error)                                                                                       \
    X(EVP_PKEY_CTX_free)                                                                                     \
    X(EVP_PKEY_CTX_new)                                                                                      \
    X(EVP_PKEY_CTX_set_rsa_padding)                                                                          \
    X(EVP_PKEY_CTX_set_rsa_pss_saltlen)                                                                      \
    X(EVP_PKEY_CTX_set_signature_md)                                                                         \
    X(EVP_PKEY_free)                                                                                         \
    X(EVP_PKEY_get_base_id)                                                                                  \
    X(EVP_PKEY_get_bits)                                                                                     \
    X(EVP_PKEY_get_size)                                                                                     \
    X(EVP_PKEY_sign)                                                                                         \
    X(EVP_PKEY_sign_init)                                                                                    \
    X(EVP_get_digestbyname)                                                                                  \
    X(OPENSSL_init_crypto)                                                                                   \
    X(PEM_read_bio_PrivateKey)                                                                               \
    X(d2i_AutoPrivateKey)                                                                                    \
    X(d2i_PKCS8PrivateKey_bio)                                                                               \
    X(i2d_PrivateKey)

/** The addresses of these functions. */
struct bzs_libcrypto {
#define BZS_LIBCRYPTO_MEMBER(name) __typeof__(name) *(name);
    BZS_LIBCRYPTO_NAMES(BZS_LIBCRYPTO_MEMBER)
};

/** This table is valid after the library has been loaded. */
extern struct bzs_libcrypto bzs_libcrypto;

/** Loads the library for the rest of the process. Returns false if the machine does not have it. */
bool bzs_libcrypto_load(void);

#endif
