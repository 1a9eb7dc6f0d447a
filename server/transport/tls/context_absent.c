/** Replaces context.c in a server that is built without GnuTLS. */
#include "transport/tls/context.h"

struct bzs_tls_context *bzs_tls_context_create(const struct bzs_tls_settings *settings,
                                               struct bzs_config_error *error_out) {
    (void)settings;
    snprintf(error_out->text, sizeof(error_out->text),
             "'tls-port': this program was built without GnuTLS (libgnutls28-dev)");
    return NULL;
}

void bzs_tls_context_release(struct bzs_tls_context *context) {
    (void)context;
}

struct bzs_tls_context *bzs_tls_context_acquire(struct bzs_tls_context *context) {
    return context;
}

int64_t bzs_tls_context_expires_s(const struct bzs_tls_context *context) {
    (void)context;
    return 0;
}

uint64_t bzs_tls_context_fingerprint(const struct bzs_tls_context *context) {
    (void)context;
    return 0;
}
