/**
 * @file
 * @brief Loads GnuTLS on demand, because it takes more memory than the rest of an idle server.
 */
#ifndef BLITZDB_SERVER_TLS_LIBRARY_H
#define BLITZDB_SERVER_TLS_LIBRARY_H

#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

/**
 * The symbols that are used, without `gnutls_`. `malloc` and `free` are variables that point to functions.
 */
#define BZS_GNUTLS_NAMES(X)                                                                                  \
    X(aead_cipher_decrypt)                                                                                   \
    X(aead_cipher_deinit)                                                                                    \
    X(aead_cipher_encrypt)                                                                                   \
    X(aead_cipher_init)                                                                                      \
    X(alert_get)                                                                                             \
    X(alert_get_name)                                                                                        \
    X(alert_send_appropriate)                                                                                \
    X(bye)                                                                                                   \
    X(certificate_allocate_credentials)                                                                      \
    X(certificate_free_credentials)                                                                          \
    X(certificate_get_crt_raw)                                                                               \
    X(certificate_get_issuer)                                                                                \
    X(certificate_get_peers)                                                                                 \
    X(certificate_get_x509_key)                                                                              \
    X(certificate_send_x509_rdn_sequence)                                                                    \
    X(certificate_server_set_request)                                                                        \
    X(certificate_set_retrieve_function2)                                                                    \
    X(certificate_set_x509_key)                                                                              \
    X(certificate_set_x509_trust_dir)                                                                        \
    X(certificate_set_x509_trust_mem)                                                                        \
    X(certificate_verify_peers)                                                                              \
    X(credentials_set)                                                                                       \
    X(db_set_cache_expiration)                                                                               \
    X(db_set_ptr)                                                                                            \
    X(db_set_remove_function)                                                                                \
    X(db_set_retrieve_function)                                                                              \
    X(db_set_store_function)                                                                                 \
    X(deinit)                                                                                                \
    X(digest_get_name)                                                                                       \
    X(free)                                                                                                  \
    X(handshake)                                                                                             \
    X(handshake_set_post_client_hello_function)                                                              \
    X(handshake_set_timeout)                                                                                 \
    X(init)                                                                                                  \
    X(load_file)                                                                                             \
    X(malloc)                                                                                                \
    X(pcert_deinit)                                                                                          \
    X(pcert_import_x509)                                                                                     \
    X(pcert_import_x509_raw)                                                                                 \
    X(pem_base64_decode2)                                                                                    \
    X(priority_deinit)                                                                                       \
    X(priority_init)                                                                                         \
    X(priority_set)                                                                                          \
    X(privkey_deinit)                                                                                        \
    X(privkey_import_ext4)                                                                                   \
    X(privkey_import_x509)                                                                                   \
    X(privkey_init)                                                                                          \
    X(protocol_get_version)                                                                                  \
    X(record_recv)                                                                                           \
    X(record_send)                                                                                           \
    X(session_get_ptr)                                                                                       \
    X(session_is_resumed)                                                                                    \
    X(session_set_keylog_function)                                                                           \
    X(session_set_ptr)                                                                                       \
    X(session_set_verify_function)                                                                           \
    X(session_ticket_enable_server)                                                                          \
    X(session_ticket_key_generate)                                                                           \
    X(sign_get_hash_algorithm)                                                                               \
    X(sign_get_pk_algorithm)                                                                                 \
    X(sign_supports_pk_algorithm)                                                                            \
    X(strerror)                                                                                              \
    X(transport_set_ptr)                                                                                     \
    X(transport_set_pull_function)                                                                           \
    X(transport_set_push_function)                                                                           \
    X(x509_crt_check_issuer)                                                                                 \
    X(x509_crt_deinit)                                                                                       \
    X(x509_crt_get_activation_time)                                                                          \
    X(x509_crt_get_expiration_time)                                                                          \
    X(x509_crt_get_key_purpose_oid)                                                                          \
    X(x509_crt_get_key_usage)                                                                                \
    X(x509_crt_get_pk_algorithm)                                                                             \
    X(x509_crt_get_pk_ecc_raw)                                                                               \
    X(x509_crt_get_subject)                                                                                  \
    X(x509_crt_get_subject_alt_name)                                                                         \
    X(x509_crt_import)                                                                                       \
    X(x509_crt_init)                                                                                         \
    X(x509_crt_list_import2)                                                                                 \
    X(x509_dn_get_rdn_ava)                                                                                   \
    X(x509_privkey_deinit)                                                                                   \
    X(x509_privkey_export2_pkcs8)                                                                            \
    X(x509_privkey_get_pk_algorithm2)                                                                        \
    X(x509_privkey_import2)                                                                                  \
    X(x509_privkey_import_ecc_raw)                                                                           \
    X(x509_privkey_init)                                                                                     \
    X(x509_privkey_verify_params)

/** The addresses of these symbols. */
struct bzs_gnutls {
#define BZS_GNUTLS_MEMBER(name) __typeof__(gnutls_##name) *(name);
    BZS_GNUTLS_NAMES(BZS_GNUTLS_MEMBER)
};

/** This table is valid after the library has been loaded. */
extern struct bzs_gnutls bzs_gnutls;

/** Loads the library for the rest of the process. Returns NULL or the error. */
const char *bzs_gnutls_load(void);

#endif
