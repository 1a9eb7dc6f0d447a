/** Replaces aes_gcm.c in a server that is built without GnuTLS. */
#include "transport/tls/aes_gcm.h"

bool bzs_aes_gcm_is_available(void) {
    return false;
}

struct bzs_aes_gcm *bzs_aes_gcm_create(const uint8_t *key) {
    (void)key;
    return NULL;
}

void bzs_aes_gcm_destroy(struct bzs_aes_gcm *key) {
    (void)key;
}

bool bzs_aes_gcm_encrypt(struct bzs_aes_gcm *key, const uint8_t *nonce, struct bzs_slice additional,
                         struct bzs_slice plaintext, void *out) {
    (void)key, (void)nonce, (void)additional, (void)plaintext, (void)out;
    return false;
}

bool bzs_aes_gcm_decrypt(struct bzs_aes_gcm *key, const uint8_t *nonce, struct bzs_slice additional,
                         struct bzs_slice ciphertext, void *out) {
    (void)key, (void)nonce, (void)additional, (void)ciphertext, (void)out;
    return false;
}
