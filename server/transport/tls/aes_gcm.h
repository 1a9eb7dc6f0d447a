/**
 * @file
 * @brief AES-256-GCM from GnuTLS, which is more than twice as fast as that of libsodium 1.0.18.
 */
#ifndef BLITZDB_SERVER_AES_GCM_H
#define BLITZDB_SERVER_AES_GCM_H

#include <stdint.h>

#include "base/slice.h"

/** These sizes are in bytes. */
enum { BZS_AES_GCM_KEY_SIZE = 32, BZS_AES_GCM_NONCE_SIZE = 12, BZS_AES_GCM_TAG_SIZE = 16 };

/** An expanded key. One thread at a time may use it. */
struct bzs_aes_gcm;

/**
 * Returns true if the processor has AES instructions and GnuTLS can be loaded. Only then may a key be
 * created. sodium_init() must have been called.
 */
bool bzs_aes_gcm_is_available(void);

/** Expands a key. Returns NULL if memory runs out. */
struct bzs_aes_gcm *bzs_aes_gcm_create(const uint8_t *key);
/** Frees a key. NULL is allowed. */
void bzs_aes_gcm_destroy(struct bzs_aes_gcm *key);

/** Writes the ciphertext and then the tag to `out`. Returns false if GnuTLS fails. */
bool bzs_aes_gcm_encrypt(struct bzs_aes_gcm *key, const uint8_t *nonce, struct bzs_slice additional,
                         struct bzs_slice plaintext, void *out);
/** Decrypts a ciphertext that ends with its tag. Returns false if it is not authentic. */
bool bzs_aes_gcm_decrypt(struct bzs_aes_gcm *key, const uint8_t *nonce, struct bzs_slice additional,
                         struct bzs_slice ciphertext, void *out);

#endif
