#include "transport/tls/tls.h"

#include "base/clock.h"
#include "transport/tls/fingerprint.h"

/* Twenty warnings may be logged at once, and then one per second. */
enum { WARNING_MS = 1000, BURST_MS = 20 * WARNING_MS };

void bzs_tls_init(struct bzs_tls *tls, const struct bzs_messages *messages) {
    *tls = (struct bzs_tls){.messages = messages};
    pthread_mutex_init(&tls->mutex, NULL);
}

void bzs_tls_deinit(struct bzs_tls *tls) {
    bzs_tls_context_release(tls->context);
    pthread_mutex_destroy(&tls->mutex);
}

void bzs_tls_adopt(struct bzs_tls *tls, struct bzs_tls_context *context) {
    pthread_mutex_lock(&tls->mutex);
    struct bzs_tls_context *before = tls->context;
    tls->context = context;
    tls->expires_s = bzs_tls_context_expires_s(context);
    pthread_mutex_unlock(&tls->mutex);
    bzs_tls_context_release(before);
}

struct bzs_tls_context *bzs_tls_acquire(struct bzs_tls *tls) {
    pthread_mutex_lock(&tls->mutex);
    struct bzs_tls_context *context = bzs_tls_context_acquire(tls->context);
    pthread_mutex_unlock(&tls->mutex);
    return context;
}

bool bzs_tls_load(struct bzs_tls *tls, const struct bzs_tls_settings *settings) {
    struct bzs_config_error error = {.all_to = NULL};
    struct bzs_tls_context *context = bzs_tls_context_create(settings, &error);
    if (context != NULL)
        bzs_tls_adopt(tls, context);
    else
        bzs_say(tls->messages, BZS_WARNING, "%s", error.text);
    return context != NULL;
}

/**
 * Reloads the certificates. A failed reload is tried again later, because a certificate that is not valid yet
 * becomes valid without any change to its file.
 */
static void reload(struct bzs_tls *tls, const struct bzs_tls_settings *settings, uint64_t fingerprint) {
    struct bzs_config_error error = {.all_to = NULL};
    struct bzs_tls_context *context = bzs_tls_context_create(settings, &error);
    if (context != NULL) {
        bzs_tls_adopt(tls, context);
        bzs_say(tls->messages, BZS_NOTICE,
                "the TLS files have changed, and the certificates were read again");
        return;
    }
    atomic_fetch_add(&tls->reload_failures, 1);
    bzs_say(tls->messages, fingerprint != tls->checked_fingerprint ? BZS_WARNING : BZS_VERBOSE,
            "the TLS files have changed, but the previous certificates stay in use: %s", error.text);
}

void bzs_tls_reload_if_changed(struct bzs_tls *tls, const struct bzs_tls_settings *settings) {
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    if (tls->context == NULL || settings->reload_interval_s == 0 ||
        now_ms - tls->checked_ms < settings->reload_interval_s * 1000)
        return;
    uint64_t fingerprint = bzs_tls_fingerprint(settings);
    if (fingerprint != bzs_tls_context_fingerprint(tls->context))
        reload(tls, settings, fingerprint);
    tls->checked_ms = now_ms;
    tls->checked_fingerprint = fingerprint;
}

void bzs_tls_note_failure(struct bzs_tls *tls, const char *address, const char *why) {
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    int64_t quiet_ms = tls->quiet_ms;
    bool warns = quiet_ms - now_ms < BURST_MS;
    if (warns) /* Two simultaneous warnings may be counted as one, which is harmless. */
        tls->quiet_ms = (quiet_ms > now_ms ? quiet_ms : now_ms) + WARNING_MS;
    atomic_fetch_add(&tls->failures, 1);
    bzs_say(tls->messages, warns ? BZS_WARNING : BZS_VERBOSE, "TLS with %s failed: %s", address, why);
}
