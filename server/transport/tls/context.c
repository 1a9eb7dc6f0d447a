#include "transport/tls/context.h"

#include <stdlib.h>

#include "transport/tls/ciphers.h"
#include "transport/tls/credentials.h"
#include "transport/tls/fingerprint.h"
#include "transport/tls/resumption.h"
#include "transport/tls/trust.h"

struct bzs_tls_context {
    _Atomic size_t ref_count;
    struct bzs_credentials credentials;
    struct bzs_trust trust;
    gnutls_priority_t priorities[BZS_TLS_VERSIONS];
    gnutls_certificate_request_t request; /**< Whether a client certificate is requested or required. */
    struct bzs_resumption *resumption;    /**< NULL if sessions are not resumed. */
    enum bzs_user_field user_field;
    uint64_t fingerprint;
};

static bool set_priority(struct bzs_tls_context *context, const struct bzs_tls_settings *settings,
                         enum bzs_tls_version version, const struct bzs_config_place *place) {
    char text[BZS_TLS_PRIORITY_SIZE];
    gnutls_priority_t priority;
    const char *error = bzs_tls_priority(settings, context->credentials.has_rsa_key, version, text);
    if (error != NULL)
        return bzs_config_refuse(place, "%s", error);
    int code = bzs_gnutls.priority_init(&priority, text, NULL);
    if (code < 0)
        return bzs_config_refuse(place, "GnuTLS refuses the protocols and ciphers: %s",
                                 bzs_gnutls.strerror(code));
    context->priorities[version] = priority;
    return true;
}

/**
 * Returns the server's only certificate, regardless of which authorities and algorithms the peer asks for.
 */
static int retrieve_certificate(gnutls_session_t session, const gnutls_datum_t *authorities,
                                int authority_count, const gnutls_pk_algorithm_t *kinds, int kind_count,
                                gnutls_pcert_st **chain_out, unsigned *chain_count_out,
                                gnutls_privkey_t *signer_out) {
    (void)authorities;
    (void)authority_count;
    (void)kinds;
    (void)kind_count;
    const struct bzs_tls_peer *peer = bzs_gnutls.session_get_ptr(session);
    *chain_out = peer->context->credentials.chain;
    *chain_count_out = peer->context->credentials.chain_count;
    *signer_out = peer->context->credentials.signer;
    return 0;
}

static bool fill_in(struct bzs_tls_context *context, const struct bzs_tls_settings *settings,
                    const struct bzs_config_place *place) {
    const char *load_error = bzs_gnutls_load();
    if (load_error != NULL)
        return bzs_config_refuse(place, "TLS needs GnuTLS (libgnutls30): %s", load_error);
    context->request = settings->auth_clients == BZS_AUTH_CLIENTS_NO         ? GNUTLS_CERT_IGNORE
                       : settings->auth_clients == BZS_AUTH_CLIENTS_OPTIONAL ? GNUTLS_CERT_REQUEST
                                                                             : GNUTLS_CERT_REQUIRE;
    context->user_field = (enum bzs_user_field)settings->user_field;
    /*
     * The fingerprint is taken first, so that a file that changes while it is being read is read again later.
     */
    context->fingerprint = bzs_tls_fingerprint(settings);
    if (settings->caches_sessions && settings->cache_timeout_s > 0) {
        context->resumption = bzs_resumption_create(settings);
        if (context->resumption == NULL)
            return bzs_config_refuse(place, "out of memory");
    }
    if (!bzs_credentials_read(&context->credentials, settings, place))
        return false;
    bzs_gnutls.certificate_set_retrieve_function2(context->credentials.all, retrieve_certificate);
    return set_priority(context, settings, BZS_TLS_1_2, place) &&
           set_priority(context, settings, BZS_TLS_1_3, place);
}

struct bzs_tls_context *bzs_tls_context_create(const struct bzs_tls_settings *settings,
                                               struct bzs_config_error *error_out) {
    const struct bzs_config_place place = {.error = error_out};
    struct bzs_tls_context *context = calloc(1, sizeof(*context));
    if (context == NULL) {
        bzs_config_refuse(&place, "out of memory");
        return NULL;
    }
    context->ref_count = 1;
    bzs_trust_init(&context->trust);
    if (fill_in(context, settings, &place))
        return context;
    bzs_tls_context_release(context);
    return NULL;
}

void bzs_tls_context_release(struct bzs_tls_context *context) {
    if (context == NULL || atomic_fetch_sub(&context->ref_count, 1) > 1)
        return;
    for (size_t i = 0; i < BZS_TLS_VERSIONS; i++)
        if (context->priorities[i] != NULL)
            bzs_gnutls.priority_deinit(context->priorities[i]);
    bzs_resumption_destroy(context->resumption);
    bzs_credentials_deinit(&context->credentials);
    bzs_trust_deinit(&context->trust);
    free(context);
}

struct bzs_tls_context *bzs_tls_context_acquire(struct bzs_tls_context *context) {
    atomic_fetch_add(&context->ref_count, 1);
    return context;
}

int64_t bzs_tls_context_expires_s(const struct bzs_tls_context *context) {
    return context->credentials.expires_s;
}

uint64_t bzs_tls_context_fingerprint(const struct bzs_tls_context *context) {
    return context->fingerprint;
}

/**
 * Switches a TLS 1.2 session to the cipher list for TLS 1.2. GnuTLS has one cipher list for all versions, but
 * the settings have two.
 */
static int select_priorities(gnutls_session_t session) {
    const struct bzs_tls_peer *peer = bzs_gnutls.session_get_ptr(session);
    if (bzs_gnutls.protocol_get_version(session) == GNUTLS_TLS1_3)
        return 0;
    return bzs_gnutls.priority_set(session, peer->context->priorities[BZS_TLS_1_2]);
}

static int verify(gnutls_session_t session) {
    struct bzs_tls_peer *peer = bzs_gnutls.session_get_ptr(session);
    unsigned count = 0;
    if (peer->is_member || peer->context->request == GNUTLS_CERT_REQUIRE ||
        bzs_gnutls.certificate_get_peers(session, &count) != NULL)
        peer->verify_error = bzs_trust_verify(&peer->context->trust, session, peer->is_client);
    return peer->verify_error != NULL ? GNUTLS_E_CERTIFICATE_ERROR : 0;
}

/**
 * Discards a session key. Without this callback, GnuTLS writes the session keys to the file that
 * SSLKEYLOGFILE names.
 */
static int discard_key_log(gnutls_session_t session, const char *label, const gnutls_datum_t *secret) {
    (void)session;
    (void)label;
    (void)secret;
    return 0;
}

static int configure_session(gnutls_session_t session, const struct bzs_tls_peer *peer) {
    const struct bzs_tls_context *context = peer->context;
    bzs_gnutls.session_set_keylog_function(session, discard_key_log);
    bzs_gnutls.session_set_verify_function(session, verify);
    bzs_gnutls.handshake_set_post_client_hello_function(session, select_priorities);
    bzs_gnutls.handshake_set_timeout(session, 0); /* The event loop enforces the timeout. */
    if (!peer->is_client)
        bzs_gnutls.certificate_server_set_request(session,
                                                  peer->is_member ? GNUTLS_CERT_REQUIRE : context->request);
    /* The value 1 hides the list of trusted authorities from unauthenticated peers. */
    bzs_gnutls.certificate_send_x509_rdn_sequence(session, 1);
    int code = bzs_gnutls.priority_set(session, context->priorities[BZS_TLS_1_3]);
    if (code >= 0)
        code = bzs_gnutls.credentials_set(session, GNUTLS_CRD_CERTIFICATE, context->credentials.all);
    return code >= 0 && context->resumption != NULL && !peer->is_member
               ? bzs_resumption_offer(context->resumption, session)
               : code;
}

int bzs_tls_peer_begin(struct bzs_tls_peer *peer, struct bzs_tls_context *context) {
    peer->context = context;
    peer->user_field = context->user_field;
    gnutls_session_t session;
    unsigned side = peer->is_client ? GNUTLS_CLIENT : GNUTLS_SERVER;
    int code = bzs_gnutls.init(&session, side | GNUTLS_NONBLOCK);
    if (code < 0)
        return code;
    peer->session = session;
    bzs_gnutls.session_set_ptr(session, peer);
    return configure_session(session, peer);
}

void bzs_tls_peer_end(struct bzs_tls_peer *peer) {
    if (peer->session != NULL)
        bzs_gnutls.deinit(peer->session);
    bzs_tls_context_release(peer->context);
}
