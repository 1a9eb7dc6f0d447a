#include "transport/tls/certificate_files.h"

#include <errno.h>
#include <string.h>

#include "transport/tls/private_key.h"

/* ---- Files ---- */

struct file {
    gnutls_datum_t bytes;
    gnutls_x509_crt_fmt_t format;
};

static bool contains(const struct file *file, const char *text) {
    return memmem(file->bytes.data, file->bytes.size, text, strlen(text)) != NULL;
}

/**
 * Converts a PEM file from UTF-16, which Windows PowerShell writes when output is redirected. PEM is ASCII,
 * so it is enough to remove the zero bytes.
 */
static void convert_utf16(gnutls_datum_t *bytes) {
    static const char begin[] = "-\0B\0E\0G\0I\0N\0 ";
    unsigned size = 0;
    if (memmem(bytes->data, bytes->size, begin, sizeof(begin)) == NULL)
        return;
    for (unsigned i = 0; i < bytes->size; i++)
        if (bytes->data[i] != '\0')
            bytes->data[size++] = bytes->data[i];
    explicit_bzero(bytes->data + size, bytes->size - size);
    bytes->size = size;
}

/** Reads a file and detects its format. Returns NULL, or the reason why the file cannot be read. */
static const char *file_open(struct file *file, const char *path) {
    errno = 0;
    int code = bzs_gnutls.load_file(path, &file->bytes);
    if (code < 0)
        return errno != 0 ? strerror(errno) : bzs_gnutls.strerror(code);
    convert_utf16(&file->bytes);
    file->format = contains(file, "-----BEGIN ") ? GNUTLS_X509_FMT_PEM : GNUTLS_X509_FMT_DER;
    return NULL;
}

static void file_close(struct file *file) {
    explicit_bzero(file->bytes.data, file->bytes.size);
    (*bzs_gnutls.free)(file->bytes.data);
}

/**
 * Returns advice on converting the file if it is in a known but unsupported format, such as PKCS #12. For any
 * other file it returns `otherwise`.
 */
static const char *explain(const struct file *file, const char *otherwise) {
    static const char pkcs7_data[] = "\x2a\x86\x48\x86\xf7\x0d\x01\x07\x01"; /* 1.2.840.113549.1.7.1 */
    static const char pkcs7_signed[] = "\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02";
    if (contains(file, "-----BEGIN PKCS7") || contains(file, pkcs7_signed))
        return "it is in PKCS #7; convert it with 'openssl pkcs7 -print_certs'";
    if (contains(file, pkcs7_data))
        return "it is a PKCS #12 key store; convert it with 'openssl pkcs12 -in FILE -noenc -out FILE.pem'";
    if (file->bytes.size >= 4 && memcmp(file->bytes.data, "\xfe\xed\xfe\xed", 4) == 0)
        return "it is a Java key store; convert it with 'keytool -importkeystore -deststoretype PKCS12' and "
               "then 'openssl pkcs12'";
    if (contains(file, "-----BEGIN TRUSTED CERTIFICATE"))
        return "it has OpenSSL's own form TRUSTED CERTIFICATE; convert it with 'openssl x509'";
    return otherwise;
}

static const char no_certificate[] =
    "it holds no certificate in PEM or DER, or one that is incomplete or damaged";

/* ---- Authorities ---- */

/**
 * Returns true if a PEM file ends inside a block. GnuTLS would trust the complete certificates of a
 * half-written file, and silently drop the others.
 */
static bool ends_inside_block(const struct file *file) {
    struct file rest = *file;
    for (unsigned char *begin; (begin = memmem(rest.bytes.data, rest.bytes.size, "-----BEGIN ", 11)) != NULL;)
        rest.bytes = (gnutls_datum_t){begin + 1, rest.bytes.size - (unsigned)(begin + 1 - rest.bytes.data)};
    return file->format == GNUTLS_X509_FMT_PEM && !contains(&rest, "-----END ");
}

const char *bzs_authorities_load(gnutls_certificate_credentials_t credentials, const char *path) {
    struct file file;
    const char *why = file_open(&file, path);
    if (why != NULL)
        return why;
    if (ends_inside_block(&file) ||
        bzs_gnutls.certificate_set_x509_trust_mem(credentials, &file.bytes, file.format) <= 0)
        why = explain(&file, no_certificate);
    file_close(&file);
    return why;
}

/* ---- A chain and its key ---- */

struct chain {
    gnutls_x509_crt_t *certificates;
    unsigned count;
};

static const char *chain_open(struct chain *chain, const char *path) {
    struct file file;
    const char *why = file_open(&file, path);
    if (why != NULL)
        return why;
    if (bzs_gnutls.x509_crt_list_import2(&chain->certificates, &chain->count, &file.bytes, file.format,
                                         GNUTLS_X509_CRT_LIST_SORT) < 0)
        why = explain(&file, no_certificate);
    file_close(&file);
    return why;
}

static void chain_close(struct chain *chain) {
    for (unsigned i = 0; i < chain->count; i++)
        bzs_gnutls.x509_crt_deinit(chain->certificates[i]);
    (*bzs_gnutls.free)(chain->certificates);
}

static enum bzs_key_pair_result explain_key(const struct file *file, int code, const char **why_out) {
    if (code == GNUTLS_E_CERTIFICATE_KEY_MISMATCH) {
        *why_out = "the key and the first certificate of the chain do not match";
        return BZS_KEY_PAIR_BAD_KEY;
    }
    *why_out = explain(file, NULL);
    if (*why_out == NULL && (code == GNUTLS_E_DECRYPTION_FAILED || contains(file, "ENCRYPTED"))) {
        *why_out = "if the password is right, decrypt the key with 'openssl pkey'";
        return BZS_KEY_PAIR_BAD_PASSWORD;
    }
    if (*why_out == NULL)
        *why_out =
            "it holds no private key in PEM or DER, or one that is incomplete or of an unsupported type";
    return BZS_KEY_PAIR_BAD_KEY;
}

static enum bzs_key_pair_result add_with_key(gnutls_certificate_credentials_t credentials,
                                             const struct chain *chain,
                                             const struct bzs_key_pair_files *files, const char **why_out) {
    struct file file;
    gnutls_x509_privkey_t key;
    *why_out = file_open(&file, files->key_path);
    if (*why_out != NULL)
        return BZS_KEY_PAIR_BAD_KEY;
    const struct bzs_encoded_key encoded = {file.bytes, file.format, files->password, chain->certificates[0],
                                            files->owns_process};
    int code = bzs_private_key_decode(&encoded, &key);
    if (code >= 0) {
        code = bzs_gnutls.certificate_set_x509_key(credentials, chain->certificates, (int)chain->count, key);
        bzs_gnutls.x509_privkey_deinit(key);
    }
    enum bzs_key_pair_result result = code >= 0 ? BZS_KEY_PAIR_OK : explain_key(&file, code, why_out);
    file_close(&file);
    return result;
}

enum bzs_key_pair_result bzs_key_pair_load(gnutls_certificate_credentials_t credentials,
                                           const struct bzs_key_pair_files *files, const char **why_out) {
    struct chain chain;
    *why_out = chain_open(&chain, files->certificate_path);
    if (*why_out != NULL)
        return BZS_KEY_PAIR_BAD_CERTIFICATE;
    enum bzs_key_pair_result result = add_with_key(credentials, &chain, files, why_out);
    chain_close(&chain);
    return result;
}
