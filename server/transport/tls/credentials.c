#include "transport/tls/credentials.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "transport/tls/certificate_files.h"
#include "transport/tls/signer.h"

enum { RSA_BITS_MIN = 2048 };

/**
 * Checks that a file can be read before GnuTLS opens it, because GnuTLS does not say which file it cannot
 * read or why, and would block on a pipe.
 */
static bool check_file(const char *setting, const char *path, const struct bzs_config_place *place) {
    struct stat status;
    if (path == NULL)
        return bzs_config_refuse(place, "'tls-port' needs '%s'", setting);
    if (stat(path, &status) != 0 || faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) != 0)
        return bzs_config_refuse(place, "'%s' %s: %s", setting, path, strerror(errno));
    return S_ISREG(status.st_mode) || bzs_config_refuse(place, "'%s' %s is no regular file", setting, path);
}

static bool read_identity(struct bzs_credentials *credentials, const struct bzs_tls_settings *settings,
                          const struct bzs_config_place *place) {
    if (!check_file("tls-cert-file", settings->cert_file, place) ||
        !check_file("tls-key-file", settings->key_file, place))
        return false;
    const struct bzs_key_pair_files files = {settings->cert_file, settings->key_file, settings->key_password,
                                             settings->owns_process};
    const char *why;
    switch (bzs_key_pair_load(credentials->all, &files, &why)) {
    case BZS_KEY_PAIR_OK:
        return true;
    case BZS_KEY_PAIR_BAD_CERTIFICATE:
        return bzs_config_refuse(place, "'tls-cert-file' %s: %s", settings->cert_file, why);
    case BZS_KEY_PAIR_BAD_PASSWORD:
        return bzs_config_refuse(place, "'tls-key-file-pass' does not open the key in %s; %s",
                                 settings->key_file, why);
    default:
        return bzs_config_refuse(place, "'tls-key-file' %s: %s", settings->key_file, why);
    }
}

/** Returns true if a certificate has no extendedKeyUsage, or if that includes the purpose. */
static bool allows_purpose(gnutls_x509_crt_t certificate, const char *purpose) {
    for (unsigned i = 0;; i++) {
        char oid[sizeof(GNUTLS_KP_TLS_WWW_CLIENT)];
        size_t size = sizeof(oid);
        int code = bzs_gnutls.x509_crt_get_key_purpose_oid(certificate, i, oid, &size, NULL);
        if (code < 0 && code != GNUTLS_E_SHORT_MEMORY_BUFFER) /* A longer OID is some other purpose. */
            return i == 0;
        if (code >= 0 && (strcmp(oid, purpose) == 0 || strcmp(oid, GNUTLS_KP_ANY) == 0))
            return true;
    }
}

/**
 * Records the key type and expiry of the server's certificate. Returns NULL, or the reason why handshakes
 * would fail.
 */
static const char *examine(struct bzs_credentials *credentials, gnutls_x509_crt_t own, bool secures_group) {
    unsigned bits = 0, usage = 0;
    int algorithm = bzs_gnutls.x509_crt_get_pk_algorithm(own, &bits);
    credentials->has_rsa_key = algorithm == GNUTLS_PK_RSA || algorithm == GNUTLS_PK_RSA_PSS;
    credentials->expires_s = bzs_gnutls.x509_crt_get_expiration_time(own);
    if (credentials->has_rsa_key && bits < RSA_BITS_MIN)
        return "has an RSA key of less than 2048 bits";
    if (bzs_gnutls.x509_crt_get_key_usage(own, &usage, NULL) >= 0 &&
        (usage & GNUTLS_KEY_DIGITAL_SIGNATURE) == 0)
        return "lacks digitalSignature in its keyUsage";
    if (secures_group &&
        !(allows_purpose(own, GNUTLS_KP_TLS_WWW_SERVER) && allows_purpose(own, GNUTLS_KP_TLS_WWW_CLIENT)))
        return "needs both serverAuth and clientAuth in its extendedKeyUsage for 'group-tls'";
    if (credentials->expires_s < time(NULL))
        return "has expired";
    return bzs_gnutls.x509_crt_get_activation_time(own) > time(NULL) ? "is not valid yet" : NULL;
}

static bool take_chain(struct bzs_credentials *credentials) {
    gnutls_datum_t bytes;
    for (unsigned *count = &credentials->chain_count;
         bzs_gnutls.certificate_get_crt_raw(credentials->all, 0, *count, &bytes) >= 0; ++*count)
        if (*count == BZS_CHAIN_MAX ||
            bzs_gnutls.pcert_import_x509_raw(&credentials->chain[*count], &bytes, GNUTLS_X509_FMT_DER, 0) < 0)
            return false;
    return true;
}

/**
 * Adds the intermediate certificates from the trusted authorities to the chain. As in OpenSSL, this is done
 * if the certificate file holds only the server's certificate.
 */
static bool complete_chain(struct bzs_credentials *credentials, gnutls_x509_crt_t last) {
    for (unsigned *count = &credentials->chain_count;
         *count < BZS_CHAIN_MAX && bzs_gnutls.certificate_get_issuer(credentials->all, last, &last, 0) >= 0 &&
         !bzs_gnutls.x509_crt_check_issuer(last, last);
         ++*count)
        if (bzs_gnutls.pcert_import_x509(&credentials->chain[*count], last, 0) < 0)
            return false;
    return true;
}

static bool take_key(struct bzs_credentials *credentials, bool owns_process) {
    gnutls_x509_privkey_t key;
    if (bzs_gnutls.certificate_get_x509_key(credentials->all, 0, &key) < 0)
        return false;
    bool is_taken = bzs_gnutls.privkey_init(&credentials->signer) >= 0 &&
                    bzs_signer_import(credentials->signer, key, owns_process);
    bzs_gnutls.x509_privkey_deinit(key);
    return is_taken;
}

/** Prepares the server's certificate and key for handshakes. Returns NULL or the error. */
static const char *prepare(struct bzs_credentials *credentials, const struct bzs_tls_settings *settings) {
    gnutls_x509_crt_t own = NULL;
    bool is_ready = take_key(credentials, settings->owns_process) && take_chain(credentials) &&
                    bzs_gnutls.x509_crt_init(&own) >= 0 &&
                    bzs_gnutls.x509_crt_import(own, &credentials->chain[0].cert, GNUTLS_X509_FMT_DER) >= 0 &&
                    (credentials->chain_count > 1 || complete_chain(credentials, own));
    const char *error = is_ready ? examine(credentials, own, settings->secures_group) : "cannot be examined";
    bzs_gnutls.x509_crt_deinit(own);
    return error;
}

static bool read_authorities(struct bzs_credentials *credentials, const struct bzs_tls_settings *settings,
                             const struct bzs_config_place *place) {
    const char *file = settings->ca_file;
    const char *folder = settings->ca_folder;
    if (file == NULL && folder == NULL && settings->auth_clients != BZS_AUTH_CLIENTS_NO)
        return bzs_config_refuse(place, "set 'tls-ca-cert-file' or 'tls-ca-cert-dir' to check the "
                                        "certificates of clients, or 'tls-auth-clients no'");
    if (file != NULL && !check_file("tls-ca-cert-file", file, place))
        return false;
    const char *why = file != NULL ? bzs_authorities_load(credentials->all, file) : NULL;
    if (why != NULL)
        return bzs_config_refuse(place, "'tls-ca-cert-file' %s: %s", file, why);
    if (folder != NULL &&
        bzs_gnutls.certificate_set_x509_trust_dir(credentials->all, folder, GNUTLS_X509_FMT_PEM) <= 0)
        return bzs_config_refuse(place, "'tls-ca-cert-dir' %s holds no certificate that can be read", folder);
    return true;
}

bool bzs_credentials_read(struct bzs_credentials *credentials, const struct bzs_tls_settings *settings,
                          const struct bzs_config_place *place) {
    gnutls_certificate_credentials_t all;
    if (bzs_gnutls.certificate_allocate_credentials(&all) < 0)
        return bzs_config_refuse(place, "out of memory");
    credentials->all = all;
    if (!read_identity(credentials, settings, place) || !read_authorities(credentials, settings, place))
        return false;
    const char *error = prepare(credentials, settings);
    return error == NULL || bzs_config_refuse(place, "'tls-cert-file' %s %s", settings->cert_file, error);
}

void bzs_credentials_deinit(struct bzs_credentials *credentials) {
    if (credentials->all == NULL)
        return;
    for (unsigned i = 0; i < credentials->chain_count; i++)
        bzs_gnutls.pcert_deinit(&credentials->chain[i]);
    bzs_gnutls.privkey_deinit(credentials->signer);
    bzs_gnutls.certificate_free_credentials(credentials->all);
}
