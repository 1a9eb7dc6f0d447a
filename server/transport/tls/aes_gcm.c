#include "transport/tls/aes_gcm.h"

#include <sodium.h>

#include "transport/tls/library.h"

bool bzs_aes_gcm_is_available(void) {
    return crypto_aead_aes256gcm_is_available() && bzs_gnutls_load() == NULL;
}

struct bzs_aes_gcm *bzs_aes_gcm_create(const uint8_t *key) {
    const gnutls_datum_t bytes = {(uint8_t *)key, BZS_AES_GCM_KEY_SIZE};
    gnutls_aead_cipher_hd_t handle;
    return bzs_gnutls.aead_cipher_init(&handle, GNUTLS_CIPHER_AES_256_GCM, &bytes) == 0
               ? (struct bzs_aes_gcm *)handle
               : NULL;
}

void bzs_aes_gcm_destroy(struct bzs_aes_gcm *key) {
    if (key != NULL)
        bzs_gnutls.aead_cipher_deinit((gnutls_aead_cipher_hd_t)key);
}

bool bzs_aes_gcm_encrypt(struct bzs_aes_gcm *key, const uint8_t *nonce, struct bzs_slice additional,
                         struct bzs_slice plaintext, void *out) {
    size_t out_size = plaintext.size + BZS_AES_GCM_TAG_SIZE;
    return bzs_gnutls.aead_cipher_encrypt((gnutls_aead_cipher_hd_t)key, nonce, BZS_AES_GCM_NONCE_SIZE,
                                          additional.data, additional.size, BZS_AES_GCM_TAG_SIZE,
                                          plaintext.data, plaintext.size, out, &out_size) == 0;
}

bool bzs_aes_gcm_decrypt(struct bzs_aes_gcm *key, const uint8_t *nonce, struct bzs_slice additional,
                         struct bzs_slice ciphertext, void *out) {
    size_t out_size = ciphertext.size - BZS_AES_GCM_TAG_SIZE;
    return bzs_gnutls.aead_cipher_decrypt((gnutls_aead_cipher_hd_t)key, nonce, BZS_AES_GCM_NONCE_SIZE,
                                          additional.data, additional.size, BZS_AES_GCM_TAG_SIZE,
                                          ciphertext.data, ciphertext.size, out, &out_size) == 0;
}
