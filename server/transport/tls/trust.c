#include "transport/tls/trust.h"

#include <sodium.h>
#include <string.h>

void bzs_trust_init(struct bzs_trust *trust) {
    memset(trust->verified, 0, sizeof(trust->verified));
    pthread_mutex_init(&trust->mutex, NULL);
}

void bzs_trust_deinit(struct bzs_trust *trust) {
    pthread_mutex_destroy(&trust->mutex);
}

static const char *verify_chain(gnutls_session_t session, bool is_server) {
    const struct {
        unsigned status;
        const char *text;
    } errors[] = {{GNUTLS_CERT_SIGNER_NOT_FOUND, "its certificate is from an unknown authority"},
                  {GNUTLS_CERT_EXPIRED, "its certificate has expired"},
                  {GNUTLS_CERT_NOT_ACTIVATED, "its certificate is not valid yet"},
                  {GNUTLS_CERT_PURPOSE_MISMATCH, is_server ? "its certificate is not meant for a server"
                                                           : "its certificate is not meant for a client"},
                  {GNUTLS_CERT_INSECURE_ALGORITHM, "its certificate has a weak key or signature"},
                  {~0U, "its certificate is not valid"}};
    unsigned char client[] = GNUTLS_KP_TLS_WWW_CLIENT, server[] = GNUTLS_KP_TLS_WWW_SERVER;
    gnutls_typed_vdata_st purpose = {GNUTLS_DT_KEY_PURPOSE_OID, is_server ? server : client, 0};
    unsigned status = 0;
    int code = bzs_gnutls.certificate_verify_peers(session, &purpose, 1, &status);
    if (code < 0)
        return bzs_gnutls.strerror(code);
    for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++)
        if ((status & errors[i].status) != 0)
            return errors[i].text;
    return NULL;
}

static void hash_chain_and_time(gnutls_session_t session, unsigned char digest_out[BZS_TRUST_DIGEST_SIZE]) {
    unsigned count = 0;
    const gnutls_datum_t *chain = bzs_gnutls.certificate_get_peers(session, &count);
    const time_t now_s = time(NULL);
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, BZS_TRUST_DIGEST_SIZE);
    crypto_generichash_update(&state, (const void *)&now_s, sizeof(now_s));
    for (unsigned i = 0; chain != NULL && i < count; i++) {
        crypto_generichash_update(&state, (const void *)&chain[i].size, sizeof(chain[i].size));
        crypto_generichash_update(&state, chain[i].data, chain[i].size);
    }
    crypto_generichash_final(&state, digest_out, BZS_TRUST_DIGEST_SIZE);
}

const char *bzs_trust_verify(struct bzs_trust *trust, gnutls_session_t session, bool is_server) {
    if (is_server)
        return verify_chain(session, true);
    unsigned char digest[BZS_TRUST_DIGEST_SIZE];
    hash_chain_and_time(session, digest);
    unsigned char *entry = trust->verified[digest[0] % BZS_TRUST_CACHE_ENTRIES];
    pthread_mutex_lock(&trust->mutex);
    bool is_known = memcmp(entry, digest, sizeof(digest)) == 0;
    pthread_mutex_unlock(&trust->mutex);
    const char *verify_error = is_known ? NULL : verify_chain(session, false);
    if (verify_error != NULL)
        return verify_error;
    pthread_mutex_lock(&trust->mutex);
    memcpy(entry, digest, sizeof(digest));
    pthread_mutex_unlock(&trust->mutex);
    return NULL;
}
