#include "bzt_tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

#include "bzt_hidden.h"
#include "transport/tls/certificate_files.h"

enum { NAME_ROOM = 256, PHRASE_ROOM = 1024 };

struct bzt_tls_context {
    struct bzt_tls_settings settings;
    gnutls_certificate_credentials_t credentials;
    gnutls_priority_t priority;
};

struct bzt_tls {
    gnutls_session_t session;
    const struct bzt_tls_settings *settings;
    gnutls_typed_vdata_st expected[2]; /**< the expected name and purpose of the server's certificate */
    char name[NAME_ROOM];
    bool is_open;    /**< true from the handshake until a failure or close_notify */
    bool has_unsent; /**< GnuTLS holds a record that the socket has not accepted yet */
};

/* ---- The context ---- */

/** Returns why a file cannot be read, which GnuTLS does not report. */
static const char *file_reason(const char *path, int result) {
    if (access(path, R_OK) != 0)
        return strerror(errno);
    return gnutls_strerror(result < 0 ? result : GNUTLS_E_NO_CERTIFICATE_FOUND);
}

static bool load_authorities(struct bzt_tls_context *context, struct bzt_error *error) {
    const char *prefix = context->settings.prefix, *file = context->settings.ca_file,
               *dir = context->settings.ca_dir;
    gnutls_certificate_credentials_t credentials = context->credentials;
    /* If the system has no trusted authorities, the handshake fails with the advice to use --cacert. */
    if (file == NULL && dir == NULL && !context->settings.is_insecure)
        (void)gnutls_certificate_set_x509_system_trust(credentials);
    const char *why = file != NULL ? bzs_authorities_load(credentials, file) : NULL;
    if (why != NULL)
        return bzt_error_set(error, "%scacert needs certificates: %s: %s", prefix, file, why);
    int count =
        dir != NULL ? gnutls_certificate_set_x509_trust_dir(credentials, dir, GNUTLS_X509_FMT_PEM) : 1;
    return count > 0 || bzt_error_set(error, "%scacertdir needs a directory of certificates in PEM: %s: %s",
                                      prefix, dir, file_reason(dir, count));
}

static enum bzs_key_pair_result load_encrypted_pair(struct bzt_tls_context *context,
                                                    struct bzs_key_pair_files files, const char **why_out) {
    enum bzs_key_pair_result result = BZS_KEY_PAIR_BAD_PASSWORD;
    int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
    if (terminal < 0)
        return result;
    char phrase[PHRASE_ROOM];
    files.password = phrase;
    if (bzt_hidden_read(terminal, "Pass phrase of the key: ", phrase, sizeof phrase))
        result = bzs_key_pair_load(context->credentials, &files, why_out);
    explicit_bzero(phrase, sizeof phrase);
    close(terminal);
    return result;
}

static bool load_identity(struct bzt_tls_context *context, struct bzt_error *error) {
    const char *prefix = context->settings.prefix, *cert = context->settings.cert_file;
    const char *key = context->settings.key_file != NULL ? context->settings.key_file : cert;
    if (cert == NULL)
        return key == NULL || bzt_error_set(error, "%skey needs %scert", prefix, prefix);
    const struct bzs_key_pair_files files = {cert, key, .password = "", .owns_process = true};
    const char *why;
    enum bzs_key_pair_result result = bzs_key_pair_load(context->credentials, &files, &why);
    if (result == BZS_KEY_PAIR_BAD_PASSWORD)
        result = load_encrypted_pair(context, files, &why);
    if (result == BZS_KEY_PAIR_OK)
        return true;
    if (result == BZS_KEY_PAIR_BAD_PASSWORD)
        return bzt_error_set(error, "the key in %s needs its pass phrase, typed on a terminal", key);
    return bzt_error_set(error, "%scert and %skey need a certificate and its private key: %s: %s", prefix,
                         prefix, result == BZS_KEY_PAIR_BAD_KEY ? key : cert, why);
}

/** Returns the name for which the certificate of a host must be issued, or NULL with an error. */
static const char *name_of(const struct bzt_tls_settings *settings, const char *host,
                           struct bzt_error *error) {
    const char *name = settings->server_name != NULL ? settings->server_name : host;
    if (name[0] != '\0' && strlen(name) < NAME_ROOM)
        return name;
    bzt_error_set(error, "%ssni needs a name of 1 to %d bytes", settings->prefix, NAME_ROOM - 1);
    return NULL;
}

static bool is_set_up(int result, struct bzt_error *error) {
    return result >= 0 || bzt_error_set(error, "cannot set up TLS: %s", gnutls_strerror(result));
}

struct bzt_tls_context *bzt_tls_context_create(const struct bzt_tls_settings *settings, const char *host,
                                               struct bzt_error *error) {
    static const char versions[] = "-VERS-TLS1.0:-VERS-TLS1.1";
    const char *load_error = bzs_gnutls_load();
    if (load_error != NULL) {
        bzt_error_set(error, "cannot set up TLS: %s", load_error);
        return NULL;
    }
    struct bzt_tls_context *context = calloc(1, sizeof *context);
    if (context == NULL) {
        bzt_error_set(error, "out of memory");
        return NULL;
    }
    context->settings = *settings;
    gnutls_certificate_credentials_t credentials;
    if (is_set_up(gnutls_certificate_allocate_credentials(&credentials), error))
        context->credentials = credentials;
    if (context->credentials != NULL &&
        is_set_up(gnutls_priority_init2(&context->priority, versions, NULL, GNUTLS_PRIORITY_INIT_DEF_APPEND),
                  error) &&
        name_of(settings, host, error) != NULL && load_authorities(context, error) &&
        load_identity(context, error))
        return context;
    bzt_tls_context_destroy(context);
    return NULL;
}

void bzt_tls_context_destroy(struct bzt_tls_context *context) {
    if (context == NULL)
        return;
    if (context->priority != NULL)
        gnutls_priority_deinit(context->priority);
    if (context->credentials != NULL)
        gnutls_certificate_free_credentials(context->credentials);
    free(context);
}

/* ---- A connection ---- */

static bool is_address(const char *name) {
    struct in6_addr address;
    return inet_pton(AF_INET, name, &address) == 1 || strchr(name, ':') != NULL;
}

static int configure(struct bzt_tls *tls, struct bzt_tls_context *context, const char *name, int fd) {
    static unsigned char purpose[] = GNUTLS_KP_TLS_WWW_SERVER;
    gnutls_session_t session = tls->session;
    memcpy(tls->name, name, strlen(name) + 1);
    tls->expected[0] = (gnutls_typed_vdata_st){GNUTLS_DT_DNS_HOSTNAME, (unsigned char *)tls->name, 0};
    tls->expected[1] = (gnutls_typed_vdata_st){GNUTLS_DT_KEY_PURPOSE_OID, purpose, 0};
    gnutls_transport_set_int(session, fd);
    gnutls_handshake_set_timeout(session, 0); /* The caller enforces the timeout. */
    if (!context->settings.is_insecure)
        gnutls_session_set_verify_cert2(session, tls->expected, 2, 0);
    int result = gnutls_priority_set(session, context->priority);
    if (result >= 0)
        result = gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, context->credentials);
    /* An IP address is verified, but must not be sent as SNI. */
    if (result >= 0 && !is_address(name))
        result = gnutls_server_name_set(session, GNUTLS_NAME_DNS, name, strlen(name));
    return result;
}

struct bzt_tls *bzt_tls_create(struct bzt_tls_context *context, const char *host, int fd,
                               struct bzt_error *error) {
    const unsigned flags = GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | GNUTLS_FORCE_CLIENT_CERT;
    const char *name = name_of(&context->settings, host, error);
    if (name == NULL)
        return NULL;
    struct bzt_tls *tls = calloc(1, sizeof *tls);
    if (tls == NULL || gnutls_init(&tls->session, flags) < 0) {
        bzt_error_set(error, "out of memory");
        free(tls);
        return NULL;
    }
    tls->settings = &context->settings;
    if (is_set_up(configure(tls, context, name, fd), error))
        return tls;
    bzt_tls_destroy(tls);
    return NULL;
}

void bzt_tls_destroy(struct bzt_tls *tls) {
    if (tls != NULL)
        gnutls_deinit(tls->session);
    free(tls);
}

static void explain_distrust(const struct bzt_tls *tls, struct bzt_error *error) {
    unsigned status = gnutls_session_get_verify_cert_status(tls->session);
    const char *prefix = tls->settings->prefix;
    bzt_error_set(error, "its certificate ");
    if ((status & (GNUTLS_CERT_SIGNER_NOT_FOUND | GNUTLS_CERT_SIGNATURE_FAILURE)) != 0)
        bzt_error_add(error, "is not trusted; name the authority that signed it with %scacert", prefix);
    else if ((status & GNUTLS_CERT_EXPIRED) != 0)
        bzt_error_add(error, "or one of its chain has expired; renew it, unless the clock here is wrong");
    else if ((status & GNUTLS_CERT_NOT_ACTIVATED) != 0)
        bzt_error_add(error, "is not valid yet; is the clock here right?");
    else if ((status & GNUTLS_CERT_UNEXPECTED_OWNER) != 0)
        bzt_error_add(error, "was issued for another name; give that name as the host, or with %ssni",
                      prefix);
    else
        bzt_error_add(
            error,
            "is too weak, not meant for a server, or signed by an issuer that may not sign; replace it");
}

bool bzt_tls_advise(const struct bzt_tls *tls, struct bzt_error *error) {
    const char *prefix = tls->settings->prefix;
    if (gnutls_certificate_client_get_request_status(tls->session) == 0)
        return false;
    if (tls->settings->cert_file == NULL)
        bzt_error_add(error, "; it asked for a client certificate: give one with %scert and %skey", prefix,
                      prefix);
    else
        bzt_error_add(error, "; is %scert still valid, and signed by an authority that the server trusts?",
                      prefix);
    return true;
}

static void explain_refusal(const struct bzt_tls *tls, int result, struct bzt_error *error) {
    bool is_alert = result == GNUTLS_E_FATAL_ALERT_RECEIVED;
    bool is_end = result == GNUTLS_E_PREMATURE_TERMINATION || result == GNUTLS_E_PULL_ERROR ||
                  result == GNUTLS_E_PUSH_ERROR;
    const char *alert = is_alert ? gnutls_alert_get_name(gnutls_alert_get(tls->session)) : NULL;
    if (is_end)
        bzt_error_set(error, "it closed the connection");
    else
        bzt_error_set(error, "the handshake failed (%s)", alert != NULL ? alert : gnutls_strerror(result));
    if (!bzt_tls_advise(tls, error))
        bzt_error_add(error,
                      is_alert ? "; the server's log says what it does not accept" : BZT_TLS_PORT_ADVICE);
}

short bzt_tls_handshake(struct bzt_tls *tls, struct bzt_error *error) {
    int result = gnutls_handshake(tls->session);
    tls->is_open = result >= 0;
    if (tls->is_open)
        return 0;
    if (!gnutls_error_is_fatal(result))
        return gnutls_record_get_direction(tls->session) == 0 ? POLLIN : POLLOUT;
    if (result == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR)
        explain_distrust(tls, error);
    else
        explain_refusal(tls, result, error);
    (void)gnutls_alert_send_appropriate(tls->session, result); /* The alert lets the server log the reason. */
    return -1;
}

/**
 * Translates the result of a read or write into that of a socket call. A request to renegotiate is ignored.
 */
static ssize_t as_socket(struct bzt_tls *tls, ssize_t result) {
    if (result >= 0)
        return result;
    if (!gnutls_error_is_fatal((int)result)) {
        errno = EAGAIN;
        return -1;
    }
    tls->is_open = false;
    if (result == GNUTLS_E_PREMATURE_TERMINATION || result == GNUTLS_E_FATAL_ALERT_RECEIVED ||
        result == GNUTLS_E_INVALID_SESSION)
        errno = ECONNRESET;
    else if (result != GNUTLS_E_PULL_ERROR &&
             result != GNUTLS_E_PUSH_ERROR) /* Pull and push errors keep the socket's errno. */
        errno = EPROTO;
    return -1;
}

ssize_t bzt_tls_send(struct bzt_tls *tls, const void *data, size_t size) {
    ssize_t result = tls->has_unsent ? gnutls_record_send(tls->session, NULL, 0)
                                     : gnutls_record_send(tls->session, data, size);
    tls->has_unsent = result == GNUTLS_E_AGAIN || result == GNUTLS_E_INTERRUPTED;
    return as_socket(tls, result);
}

ssize_t bzt_tls_receive(struct bzt_tls *tls, void *data, size_t size) {
    ssize_t result = gnutls_record_recv(tls->session, data, size);
    if (result != GNUTLS_E_FATAL_ALERT_RECEIVED || gnutls_alert_get(tls->session) != GNUTLS_A_USER_CANCELED)
        return as_socket(tls, result);
    tls->is_open = false; /* this is how a server in Java closes a TLS 1.3 connection */
    return 0;
}

void bzt_tls_end_sending(struct bzt_tls *tls) {
    if (tls->is_open && !tls->has_unsent)
        (void)gnutls_bye(tls->session, GNUTLS_SHUT_WR);
    tls->is_open = false;
}
