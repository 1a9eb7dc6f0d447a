/**
 * @file
 * @brief What travels between two members: a handshake, and then frames from the caller. No input or output.
 *
 *     caller   hello -->           proof -->           frame, frame, ... -->
 *     called             <-- hello           <-- proof
 *
 * Both proofs and the key of the frames are BLAKE2b, keyed by the hash of the secret, of a byte for the
 * purpose and the two hellos. So a proof is good for one side of one connection, and whoever passes a
 * handshake on can neither read nor write frames. The caller proves first: a stranger gets nothing to try
 * guesses on.
 *
 * A message is cut into frames. Each has 3 bytes of size (little endian), a byte with the kind of message and
 * 0x80 if that goes on, and the content. With a secret the content is encrypted and followed by a tag
 * (ChaCha20-Poly1305 of RFC 8439, with those 4 bytes as additional data and the frame's number as nonce).
 * Weakness: who learns the secret can read what was recorded before.
 */
#ifndef BLITZDB_SERVER_WIRE_H
#define BLITZDB_SERVER_WIRE_H

#include "base/input.h"
#include "base/slice.h"
#include "settings/config.h"

/** Sizes in bytes. */
enum { BZS_PROOF_SIZE = 32, BZS_FRAME_CONTENT_MAX = 32 * 1024 };

/** A hello as it travels, in all versions. */
struct bzs_hello {
    char magic[8];
    uint8_t oldest, newest; /**< versions of what follows; the newest that both know is spoken */
    uint8_t has_secret;
    uint8_t challenge[32];
    char address[BZS_ADDRESS_TEXT_SIZE]; /**< of who says it, filled with zeros */
};

/** One side of one connection. */
struct bzs_wire {
    bool is_caller;
    struct bzs_hello hello; /**< the own */
    uint8_t proof[BZS_PROOF_SIZE], expected_proof[BZS_PROOF_SIZE], key[BZS_PROOF_SIZE];
    uint64_t frames; /**< so far */
};

/** A part of a message. */
struct bzs_wire_frame {
    uint8_t kind; /**< below 0x80 */
    bool has_more;
    struct bzs_slice content;
};

/** Makes the hello. */
void bzs_wire_init(struct bzs_wire *wire, const struct bzs_group_settings *settings, bool is_caller);

/** True if a hello may begin so. */
bool bzs_wire_may_be_hello(struct bzs_slice bytes);

/** Takes the other's hello, and makes the proof. Returns NULL, or why the two cannot talk. */
const char *bzs_wire_receive_hello(struct bzs_wire *wire, const struct bzs_hello *other, const char *secret);

/** Checks the other's proof. */
bool bzs_wire_verify_proof(const struct bzs_wire *wire, const void *proof);

/** Appends a frame; false if memory ran out. */
bool bzs_wire_encode(struct bzs_wire *wire, const struct bzs_wire_frame *frame, struct bzs_input *output);

/** Decodes in place the frame that the bytes begin with. Returns its size; 0: it is not whole; -1: it is
 * none. */
int bzs_wire_decode(struct bzs_wire *wire, void *bytes, size_t size, struct bzs_wire_frame *frame_out);

#endif
