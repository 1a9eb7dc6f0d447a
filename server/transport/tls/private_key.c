#include "transport/tls/private_key.h"

#include <limits.h>
#include <string.h>

/* ---- Elliptic-curve keys that GnuTLS rejects ---- */

enum { DER_INTEGER = 0x02, DER_OCTET_STRING = 0x04, DER_SEQUENCE = 0x30, DER_LONG_FORM = 0x80 };

/** Removes the first DER element from `rest` if it has this tag and its length fits into two bytes. */
static bool take_element(gnutls_datum_t *rest, unsigned char tag, gnutls_datum_t *content_out) {
    if (rest->size < 2 || rest->data[0] != tag)
        return false;
    bool is_long = rest->data[1] >= DER_LONG_FORM;
    unsigned head = 2 + (is_long ? rest->data[1] - (unsigned)DER_LONG_FORM : 0);
    unsigned size = is_long ? 0 : rest->data[1];
    if (head > 4 || head > rest->size)
        return false;
    for (unsigned i = 2; i < head; i++)
        size = size << 8 | rest->data[i];
    if (size == 0 || size > rest->size - head)
        return false;
    *content_out = (gnutls_datum_t){rest->data + head, size};
    *rest = (gnutls_datum_t){rest->data + head + size, rest->size - head - size};
    return true;
}

/** Removes the beginning of a SEQUENCE and its version, which leaves the other fields in `der`. */
static bool enter_structure(gnutls_datum_t *der) {
    gnutls_datum_t outer = *der, version;
    return take_element(&outer, DER_SEQUENCE, der) && take_element(der, DER_INTEGER, &version);
}

/**
 * Finds the secret number in an ECPrivateKey (RFC 5915), or in a PKCS #8 structure (RFC 5958) that wraps an
 * ECPrivateKey or an EdDSA key.
 */
static bool find_secret(gnutls_datum_t der, gnutls_datum_t *secret_out) {
    gnutls_datum_t algorithm, inner;
    if (!enter_structure(&der))
        return false;
    if (!take_element(&der, DER_SEQUENCE, &algorithm))
        return take_element(&der, DER_OCTET_STRING, secret_out);
    return take_element(&der, DER_OCTET_STRING, &inner) &&
           (take_element(&inner, DER_OCTET_STRING, secret_out) ||
            (enter_structure(&inner) && take_element(&inner, DER_OCTET_STRING, secret_out)));
}

/** Imports the secret together with the certificate's public point, and checks that they belong together. */
static int import_secret(gnutls_x509_privkey_t key, gnutls_x509_crt_t certificate, gnutls_datum_t der) {
    gnutls_ecc_curve_t curve;
    gnutls_datum_t secret, x = {NULL, 0}, y = {NULL, 0};
    if (!find_secret(der, &secret))
        return GNUTLS_E_ASN1_DER_ERROR;
    bool matches = bzs_gnutls.x509_crt_get_pk_ecc_raw(certificate, &curve, &x, &y) >= 0 &&
                   bzs_gnutls.x509_privkey_import_ecc_raw(key, curve, &x, &y, &secret) >= 0 &&
                   bzs_gnutls.x509_privkey_verify_params(key) >= 0;
    (*bzs_gnutls.free)(x.data);
    (*bzs_gnutls.free)(y.data);
    return matches ? 0 : GNUTLS_E_CERTIFICATE_KEY_MISMATCH;
}

/* ---- The ways to import a key ---- */

static int import_with_certificate(gnutls_x509_privkey_t key, const struct bzs_encoded_key *encoded) {
    gnutls_datum_t der;
    if (encoded->format == GNUTLS_X509_FMT_DER)
        return import_secret(key, encoded->certificate, encoded->bytes);
    if (bzs_gnutls.pem_base64_decode2("PRIVATE KEY", &encoded->bytes, &der) < 0 &&
        bzs_gnutls.pem_base64_decode2("EC PRIVATE KEY", &encoded->bytes, &der) < 0)
        return GNUTLS_E_BASE64_DECODING_ERROR;
    int code = import_secret(key, encoded->certificate, der);
    explicit_bzero(der.data, der.size);
    (*bzs_gnutls.free)(der.data);
    return code;
}

static int import_directly(gnutls_x509_privkey_t key, const struct bzs_encoded_key *encoded) {
    return bzs_gnutls.x509_privkey_import2(key, &encoded->bytes, encoded->format, encoded->password, 0);
}

/**
 * Tries one way of importing a private key. Each attempt gets a new key, because a failed import can leave
 * parts of the key behind.
 */
static int attempt(int (*import)(gnutls_x509_privkey_t, const struct bzs_encoded_key *),
                   const struct bzs_encoded_key *encoded, gnutls_x509_privkey_t *key_out) {
    int code = bzs_gnutls.x509_privkey_init(key_out);
    if (code < 0)
        return code;
    code = import(*key_out, encoded);
    if (code < 0)
        bzs_gnutls.x509_privkey_deinit(*key_out);
    return code;
}

/** Returns true if no other way to import the key could give a different result. */
static bool is_final(int code) {
    return code >= 0 || code == GNUTLS_E_CERTIFICATE_KEY_MISMATCH;
}

static int decode_by_gnutls(const struct bzs_encoded_key *encoded, gnutls_x509_privkey_t *key_out) {
    struct bzs_encoded_key without_password = *encoded;
    without_password.password = NULL;
    int code = attempt(import_directly, encoded, key_out);
    if (code < 0 && encoded->password != NULL && attempt(import_directly, &without_password, key_out) >= 0)
        return 0; /* The key is not encrypted. Given a password, GnuTLS tries to decrypt any DER key. */
    if (code >= 0)
        return code;
    int second = attempt(import_with_certificate, encoded, key_out);
    return is_final(second) ? second : code;
}

#if BZS_HAS_LIBCRYPTO

#include "transport/tls/libcrypto.h"

/**
 * Decrypts a private key with libcrypto. The password is never NULL, because libcrypto would then ask for one
 * on the terminal.
 */
static EVP_PKEY *decrypt(const struct bzs_encoded_key *encoded) {
    char *password = (char *)(encoded->password != NULL ? encoded->password : "");
    BIO *input = bzs_libcrypto.BIO_new_mem_buf(encoded->bytes.data, (int)encoded->bytes.size);
    if (input == NULL)
        return NULL;
    EVP_PKEY *key = encoded->format == GNUTLS_X509_FMT_PEM
                        ? bzs_libcrypto.PEM_read_bio_PrivateKey(input, NULL, NULL, password)
                        : bzs_libcrypto.d2i_PKCS8PrivateKey_bio(input, NULL, NULL, password);
    bzs_libcrypto.BIO_free(input);
    return key;
}

/**
 * Decodes a key with libcrypto. Returns `failure`, the status of the previous attempt, if libcrypto cannot
 * read the key either.
 */
static int decode_by_libcrypto(const struct bzs_encoded_key *encoded, int failure,
                               gnutls_x509_privkey_t *key_out) {
    struct bzs_encoded_key plain = {.format = GNUTLS_X509_FMT_DER, .certificate = encoded->certificate};
    if (!encoded->owns_process || encoded->bytes.size > INT_MAX || !bzs_libcrypto_load())
        return failure;
    EVP_PKEY *key = decrypt(encoded);
    int size = key != NULL ? bzs_libcrypto.i2d_PrivateKey(key, &plain.bytes.data) : 0;
    bzs_libcrypto.EVP_PKEY_free(key);
    bzs_libcrypto.ERR_clear_error();
    if (size <= 0)
        return failure;
    plain.bytes.size = (unsigned)size;
    int code = decode_by_gnutls(&plain, key_out);
    bzs_libcrypto.CRYPTO_clear_free(plain.bytes.data, plain.bytes.size, "", 0);
    return code;
}

#else

static int decode_by_libcrypto(const struct bzs_encoded_key *encoded, int failure,
                               gnutls_x509_privkey_t *key_out) {
    (void)encoded;
    (void)key_out;
    return failure;
}

#endif

int bzs_private_key_decode(const struct bzs_encoded_key *encoded, gnutls_x509_privkey_t *key_out) {
    int code = decode_by_gnutls(encoded, key_out);
    return is_final(code) ? code : decode_by_libcrypto(encoded, code, key_out);
}
