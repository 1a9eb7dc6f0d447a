#include "raft/group/frame_cipher.h"

#include <sodium.h>
#include <string.h>

#include "base/byte_order.h"
#include "transport/tls/aes_gcm.h"

_Static_assert(BZS_AES_GCM_NONCE_SIZE == crypto_aead_chacha20poly1305_IETF_NPUBBYTES, "one nonce fits both");
_Static_assert(BZS_FRAME_TAG_SIZE == crypto_aead_chacha20poly1305_IETF_ABYTES, "the tag fits");
_Static_assert((int)BZS_FRAME_TAG_SIZE == (int)BZS_AES_GCM_TAG_SIZE, "the tag fits");

struct nonce {
    uint8_t bytes[BZS_AES_GCM_NONCE_SIZE];
};

static struct nonce nonce_of(const struct bzs_frame_cipher *cipher, uint64_t frame_number) {
    struct nonce nonce = {0};
    *bzs_put_u64(nonce.bytes, frame_number) = !cipher->is_from_caller;
    return nonce;
}

static struct bzs_slice header_of(const uint8_t *frame) {
    return (struct bzs_slice){(const char *)frame, BZS_FRAME_HEADER_SIZE};
}

void bzs_frame_cipher_deinit(struct bzs_frame_cipher *cipher) {
    bzs_aes_gcm_destroy(cipher->aes_gcm);
    sodium_memzero(cipher, sizeof(*cipher));
}

bool bzs_frame_cipher_prepare(struct bzs_frame_cipher *cipher) {
    if (cipher->kind != BZS_CIPHER_AES || cipher->frames % BZS_FRAMES_PER_KEY != 0)
        return true;
    const struct nonce nonce = nonce_of(cipher, cipher->frames);
    uint8_t key[BZS_AES_GCM_KEY_SIZE];
    crypto_generichash(key, sizeof(key), nonce.bytes, sizeof(nonce.bytes), cipher->key, sizeof(cipher->key));
    bzs_aes_gcm_destroy(cipher->aes_gcm);
    cipher->aes_gcm = bzs_aes_gcm_create(key);
    sodium_memzero(key, sizeof(key));
    return cipher->aes_gcm != NULL;
}

bool bzs_frame_cipher_encrypt(struct bzs_frame_cipher *cipher, struct bzs_slice content, uint8_t *frame) {
    const struct nonce nonce = nonce_of(cipher, cipher->frames++);
    uint8_t *to = frame + BZS_FRAME_HEADER_SIZE;
    if (cipher->kind == BZS_CIPHER_AES)
        return bzs_aes_gcm_encrypt(cipher->aes_gcm, nonce.bytes, header_of(frame), content, to);
    if (cipher->kind == BZS_CIPHER_CHACHA20)
        return crypto_aead_chacha20poly1305_ietf_encrypt(to, NULL, (const uint8_t *)content.data,
                                                         content.size, frame, BZS_FRAME_HEADER_SIZE, NULL,
                                                         nonce.bytes, cipher->key) == 0;
    memcpy(to, content.data, content.size);
    return true;
}

bool bzs_frame_cipher_decrypt(struct bzs_frame_cipher *cipher, const uint8_t *frame, size_t size,
                              void *content_out) {
    const struct nonce nonce = nonce_of(cipher, cipher->frames++);
    const uint8_t *from = frame + BZS_FRAME_HEADER_SIZE;
    if (cipher->kind == BZS_CIPHER_AES)
        return bzs_aes_gcm_decrypt(cipher->aes_gcm, nonce.bytes, header_of(frame),
                                   (struct bzs_slice){(const char *)from, size + BZS_FRAME_TAG_SIZE},
                                   content_out);
    if (cipher->kind == BZS_CIPHER_CHACHA20)
        return crypto_aead_chacha20poly1305_ietf_decrypt(
                   content_out, NULL, NULL, from, size + BZS_FRAME_TAG_SIZE, frame, BZS_FRAME_HEADER_SIZE,
                   nonce.bytes, cipher->key) == 0;
    memcpy(content_out, from, size);
    return true;
}
