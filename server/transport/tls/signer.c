#include "transport/tls/signer.h"

#if BZS_HAS_LIBCRYPTO

#include <string.h>

#include "transport/tls/libcrypto.h"

/**
 * Configures the hash and the padding of a signature scheme. The salt of RSA-PSS is as long as the hash (RFC
 * 8446, 4.2.3).
 */
static bool choose_scheme(EVP_PKEY_CTX *signing, gnutls_sign_algorithm_t scheme) {
    if (scheme == GNUTLS_SIGN_RSA_RAW) /* The input already identifies its hash algorithm. */
        return true;
    const char *hash = bzs_gnutls.digest_get_name(bzs_gnutls.sign_get_hash_algorithm(scheme));
    if (hash == NULL ||
        bzs_libcrypto.EVP_PKEY_CTX_set_signature_md(signing, bzs_libcrypto.EVP_get_digestbyname(hash)) <= 0)
        return false;
    return bzs_gnutls.sign_get_pk_algorithm(scheme) != GNUTLS_PK_RSA_PSS ||
           (bzs_libcrypto.EVP_PKEY_CTX_set_rsa_padding(signing, RSA_PKCS1_PSS_PADDING) > 0 &&
            bzs_libcrypto.EVP_PKEY_CTX_set_rsa_pss_saltlen(signing, RSA_PSS_SALTLEN_DIGEST) > 0);
}

static int sign(gnutls_privkey_t signer, gnutls_sign_algorithm_t scheme, void *key, unsigned flags,
                const gnutls_datum_t *hash, gnutls_datum_t *signature_out) {
    (void)signer;
    (void)flags;
    size_t size = (size_t)bzs_libcrypto.EVP_PKEY_get_size(key);
    unsigned char *bytes = (*bzs_gnutls.malloc)(size);
    EVP_PKEY_CTX *signing = bzs_libcrypto.EVP_PKEY_CTX_new(key, NULL);
    bool is_signed = bytes != NULL && signing != NULL && bzs_libcrypto.EVP_PKEY_sign_init(signing) > 0 &&
                     choose_scheme(signing, scheme) &&
                     bzs_libcrypto.EVP_PKEY_sign(signing, bytes, &size, hash->data, hash->size) > 0;
    bzs_libcrypto.EVP_PKEY_CTX_free(signing);
    if (!is_signed) {
        (*bzs_gnutls.free)(bytes);
        return GNUTLS_E_PK_SIGN_FAILED;
    }
    *signature_out = (gnutls_datum_t){bytes, (unsigned)size};
    return 0;
}

static int describe(gnutls_privkey_t signer, unsigned query, void *key) {
    (void)signer;
    gnutls_pk_algorithm_t kind =
        bzs_libcrypto.EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA ? GNUTLS_PK_RSA : GNUTLS_PK_ECDSA;
    if ((query & GNUTLS_PRIVKEY_INFO_HAVE_SIGN_ALGO) != 0)
        return bzs_gnutls.sign_supports_pk_algorithm(GNUTLS_FLAGS_TO_SIGN_ALGO(query), kind) != 0;
    if (query == GNUTLS_PRIVKEY_INFO_PK_ALGO_BITS)
        return bzs_libcrypto.EVP_PKEY_get_bits(key);
    return query == GNUTLS_PRIVKEY_INFO_PK_ALGO ? (int)kind : -1;
}

static void release(gnutls_privkey_t signer, void *key) {
    (void)signer;
    bzs_libcrypto.EVP_PKEY_free(key);
}

static EVP_PKEY *to_libcrypto_key(gnutls_x509_privkey_t key) {
    gnutls_datum_t bytes;
    if (bzs_gnutls.x509_privkey_export2_pkcs8(key, GNUTLS_X509_FMT_DER, NULL, GNUTLS_PKCS_PLAIN, &bytes) < 0)
        return NULL;
    EVP_PKEY *copy = bzs_libcrypto.d2i_AutoPrivateKey(NULL, &(const unsigned char *){bytes.data}, bytes.size);
    explicit_bzero(bytes.data, bytes.size);
    (*bzs_gnutls.free)(bytes.data);
    return copy;
}

/** Makes a test signature, because the machine's openssl.cnf may forbid signing with this key. */
static bool can_sign(EVP_PKEY *key, bool is_rsa) {
    unsigned char hash[32] = {1};
    gnutls_datum_t signature;
    if (sign(NULL, is_rsa ? GNUTLS_SIGN_RSA_PSS_RSAE_SHA256 : GNUTLS_SIGN_ECDSA_SHA256, key, 0,
             &(gnutls_datum_t){hash, sizeof(hash)}, &signature) < 0)
        return false;
    (*bzs_gnutls.free)(signature.data);
    return true;
}

static bool import_by_libcrypto(gnutls_privkey_t signer, gnutls_x509_privkey_t key) {
    unsigned bits = 0;
    int kind = bzs_gnutls.x509_privkey_get_pk_algorithm2(key, &bits);
    if (kind != GNUTLS_PK_RSA && (kind != GNUTLS_PK_ECDSA || bits != 256))
        return false;
    EVP_PKEY *copy = bzs_libcrypto_load() ? to_libcrypto_key(key) : NULL;
    if (copy == NULL)
        return false;
    if (can_sign(copy, kind == GNUTLS_PK_RSA) &&
        bzs_gnutls.privkey_import_ext4(signer, copy, NULL, sign, NULL, release, describe, 0) >= 0)
        return true;
    bzs_libcrypto.EVP_PKEY_free(copy);
    return false;
}

#else

static bool import_by_libcrypto(gnutls_privkey_t signer, gnutls_x509_privkey_t key) {
    (void)signer;
    (void)key;
    return false;
}

#endif

bool bzs_signer_import(gnutls_privkey_t signer, gnutls_x509_privkey_t key, bool owns_process) {
    return (owns_process && import_by_libcrypto(signer, key)) ||
           bzs_gnutls.privkey_import_x509(signer, key, GNUTLS_PRIVKEY_IMPORT_COPY) >= 0;
}
