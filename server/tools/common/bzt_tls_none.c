/*
 * Stubs for bzt_tls.h in a build without TLS. No context can be created, so the other functions are never
 * called.
 */
#include "bzt_tls.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters) */

struct bzt_tls_context *bzt_tls_context_create(const struct bzt_tls_settings *settings, const char *host,
                                               struct bzt_error *error) {
    bzt_error_set(
        error,
        "this program was built without TLS; build it with GnuTLS (libgnutls28-dev) and -DBLITZDB_TLS=ON");
    return NULL;
}

void bzt_tls_context_destroy(struct bzt_tls_context *context) {
}

struct bzt_tls *bzt_tls_create(struct bzt_tls_context *context, const char *host, int fd,
                               struct bzt_error *error) {
    return NULL;
}

void bzt_tls_destroy(struct bzt_tls *tls) {
}

short bzt_tls_handshake(struct bzt_tls *tls, struct bzt_error *error) {
    return -1;
}

ssize_t bzt_tls_send(struct bzt_tls *tls, const void *data, size_t size) {
    return -1;
}

ssize_t bzt_tls_receive(struct bzt_tls *tls, void *data, size_t size) {
    return -1;
}

void bzt_tls_end_sending(struct bzt_tls *tls) {
}

bool bzt_tls_advise(const struct bzt_tls *tls, struct bzt_error *error) {
    return false;
}

/* NOLINTEND(misc-unused-parameters) */
