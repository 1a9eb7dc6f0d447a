/**
 * @file
 * @brief The wire protocol between two members: a handshake, followed by frames from the caller, which is the
 * side that connected. It does no I/O.
 *
 *     caller   hello -->           proof -->           frame, frame, ... -->
 *     called             <-- hello           <-- proof
 *
 * The two proofs and the frame key are BLAKE2b hashes of a purpose byte and both hellos, keyed with the hash
 * of the secret. So a proof is valid for only one side of one connection, and an attacker who relays a
 * handshake can neither read nor write frames. The caller sends its proof first, so an unknown caller gets
 * nothing against which it could test guesses of the secret.
 *
 * A message is split into frames. A frame has 3 bytes of size (little endian), one byte with the kind of
 * message, and the content. The kind has 0x80 added if more frames follow. With a secret, the content is
 * encrypted and followed by a tag (frame_cipher.h).
 *
 * Version 2 adds tunnel links (net/tunnel_link.h), on which the called side sends frames too. Version 3 adds
 * feature flags to the hello. The proofs cover them, so nobody between the members can change them. The
 * cipher is AES if both sides offer it, and otherwise ChaCha20.
 *
 * There is no forward secrecy: anyone who learns the secret can decrypt traffic that was recorded earlier.
 */
#ifndef BLITZDB_SERVER_WIRE_H
#define BLITZDB_SERVER_WIRE_H

#include "base/input.h"
#include "base/slice.h"
#include "raft/group/frame_cipher.h"
#include "settings/config.h"

/** These sizes are in bytes. */
enum { BZS_PROOF_SIZE = 32, BZS_FRAME_CONTENT_MAX = 32 * 1024 };

/** The flags in the `features` of a hello. */
enum { BZS_HELLO_AES = 1 };

/** The hello as it is sent. Its layout is the same in all versions. */
struct bzs_hello {
    char magic[8];
    uint8_t oldest, newest; /**< The supported protocol versions. The newest common one is used. */
    uint8_t has_secret;
    uint8_t features; /**< Before version 3, this byte is random. */
    uint8_t challenge[31];
    char address[BZS_ADDRESS_TEXT_SIZE]; /**< The sender's address, padded with zeros. */
};

/** The protocol state of one side of a connection. */
struct bzs_wire {
    bool is_caller;
    bool peer_has_tunnels;  /**< The peer supports version 2. */
    struct bzs_hello hello; /**< This side's hello. */
    uint8_t proof[BZS_PROOF_SIZE], expected_proof[BZS_PROOF_SIZE];
    struct bzs_frame_cipher sent, received;
};

/** One frame of a message. */
struct bzs_wire_frame {
    uint8_t kind; /**< The kind of message, which is below 0x80. */
    bool has_more;
    struct bzs_slice content;
};

/** Initializes the state and creates this side's hello. */
void bzs_wire_init(struct bzs_wire *wire, const struct bzs_group_settings *settings, bool is_caller);
/** Frees and wipes the state, which may also be zeroed. */
void bzs_wire_deinit(struct bzs_wire *wire);

/** Returns true if these bytes could be the start of a hello. */
bool bzs_wire_may_be_hello(struct bzs_slice bytes);

/**
 * Checks the peer's hello, and derives the proofs and the key. Returns NULL, or the reason why the two
 * members cannot communicate.
 */
const char *bzs_wire_receive_hello(struct bzs_wire *wire, const struct bzs_hello *other, const char *secret);

/** Returns true if the peer's proof is correct. */
bool bzs_wire_verify_proof(const struct bzs_wire *wire, const void *proof);

/** Appends a frame to `output`. Returns false if memory runs out. */
bool bzs_wire_encode(struct bzs_wire *wire, const struct bzs_wire_frame *frame, struct bzs_input *output);

/**
 * Decodes the first frame of `bytes`, and appends its content to `message`. Returns the frame's size, 0 if it
 * is incomplete, -EBADMSG if it is invalid, or -ENOMEM.
 */
int bzs_wire_decode(struct bzs_wire *wire, struct bzs_slice bytes, struct bzs_input *message,
                    struct bzs_wire_frame *frame_out);

#endif
