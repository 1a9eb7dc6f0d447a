/**
 * @file
 * @brief Encrypts and authenticates the frames that travel in one direction of a connection (wire.h).
 *
 * The frame's header is the additional data, and a tag follows the encrypted content. The nonce has the frame
 * number in its first 8 bytes (little endian). Its ninth byte is 1 in the frames of the called side.
 *
 * ChaCha20-Poly1305 (RFC 8439) uses the connection's key itself. AES-256-GCM is several times as fast on
 * processors with AES instructions, but one key must not encrypt too much (RFC 8446, section 5.5). It
 * therefore gets a new key every ::BZS_FRAMES_PER_KEY frames: the BLAKE2b hash of the first frame's nonce,
 * keyed with the connection's key.
 */
#ifndef BLITZDB_SERVER_FRAME_CIPHER_H
#define BLITZDB_SERVER_FRAME_CIPHER_H

#include <stdint.h>

#include "base/slice.h"

/** These sizes are in bytes. */
enum { BZS_FRAME_KEY_SIZE = 32, BZS_FRAME_HEADER_SIZE = 4, BZS_FRAME_TAG_SIZE = 16 };
/** The number of frames that one AES key encrypts. */
enum { BZS_FRAMES_PER_KEY = 1 << 16 };

/** The ciphers. Without a secret, the content is copied and has no tag. */
enum bzs_frame_cipher_kind { BZS_CIPHER_NONE, BZS_CIPHER_CHACHA20, BZS_CIPHER_AES };

/** The state of one direction. The owner sets the first three fields, and zeroes the others. */
struct bzs_frame_cipher {
    enum bzs_frame_cipher_kind kind;
    bool is_from_caller;
    uint8_t key[BZS_FRAME_KEY_SIZE];
    uint64_t frames;             /**< The number of frames so far. */
    struct bzs_aes_gcm *aes_gcm; /**< The current AES key, or NULL. */
};

/** Frees and wipes the keys. */
void bzs_frame_cipher_deinit(struct bzs_frame_cipher *cipher);

/** Prepares the key for the next frame. It must precede each frame. Returns false if memory runs out. */
bool bzs_frame_cipher_prepare(struct bzs_frame_cipher *cipher);

/** Writes the encrypted content and its tag after the header, with which `frame` begins. */
bool bzs_frame_cipher_encrypt(struct bzs_frame_cipher *cipher, struct bzs_slice content, uint8_t *frame);

/** Decrypts the `size` bytes of content in a frame. Returns false if the frame is not authentic. */
bool bzs_frame_cipher_decrypt(struct bzs_frame_cipher *cipher, const uint8_t *frame, size_t size,
                              void *content_out);

#endif
