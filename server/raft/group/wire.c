#include "raft/group/wire.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <string.h>

#include "base/byte_order.h"
#include "transport/tls/aes_gcm.h"

enum { OLDEST_VERSION = 1, TUNNEL_VERSION = 2, FEATURES_VERSION = 3, VERSION = 3 };
enum { HAS_MORE = 0x80 };
enum purpose { CALLER_PROOF = 1, CALLEE_PROOF, FRAME_KEY };

static const struct bzs_hello hello_template = {
    .magic = "BlitzDB", .oldest = OLDEST_VERSION, .newest = VERSION};

_Static_assert(sizeof(hello_template) == 315, "a hello never changes");
_Static_assert((int)BZS_FRAME_KEY_SIZE == (int)BZS_PROOF_SIZE, "one function derives both");

void bzs_wire_init(struct bzs_wire *wire, const struct bzs_group_settings *settings, bool is_caller) {
    *wire = (struct bzs_wire){.is_caller = is_caller, .hello = hello_template};
    wire->hello.has_secret = settings->secret != NULL;
    wire->hello.features = wire->hello.has_secret && bzs_aes_gcm_is_available() ? BZS_HELLO_AES : 0;
    randombytes_buf(wire->hello.challenge, sizeof(wire->hello.challenge));
    snprintf(wire->hello.address, sizeof(wire->hello.address), "%s", settings->address);
}

void bzs_wire_deinit(struct bzs_wire *wire) {
    bzs_frame_cipher_deinit(&wire->sent);
    bzs_frame_cipher_deinit(&wire->received);
    sodium_memzero(wire, sizeof(*wire));
}

bool bzs_wire_may_be_hello(struct bzs_slice bytes) {
    return memcmp(bytes.data, hello_template.magic,
                  bytes.size < sizeof(hello_template.magic) ? bytes.size : sizeof(hello_template.magic)) == 0;
}

static void derive(const struct bzs_hello hellos[2], const char *secret, enum purpose purpose, uint8_t *out) {
    uint8_t key[BZS_PROOF_SIZE], text[1 + 2 * sizeof(*hellos)] = {(uint8_t)purpose};
    memcpy(text + 1, hellos, 2 * sizeof(*hellos));
    crypto_generichash(key, sizeof(key), (const uint8_t *)secret, secret != NULL ? strlen(secret) : 0, NULL,
                       0);
    crypto_generichash(out, BZS_PROOF_SIZE, text, sizeof(text), key, sizeof(key));
    sodium_memzero(key, sizeof(key));
}

static enum bzs_frame_cipher_kind choose_cipher(const struct bzs_hello *own, const struct bzs_hello *other) {
    if (!own->has_secret)
        return BZS_CIPHER_NONE;
    unsigned common_features = other->newest >= FEATURES_VERSION ? own->features & other->features : 0;
    return (common_features & BZS_HELLO_AES) != 0 ? BZS_CIPHER_AES : BZS_CIPHER_CHACHA20;
}

const char *bzs_wire_receive_hello(struct bzs_wire *wire, const struct bzs_hello *other, const char *secret) {
    struct bzs_member_address parts;
    if (other->oldest > VERSION || other->newest < OLDEST_VERSION)
        return "its version of BlitzDB is incompatible with this one";
    if (other->address[sizeof(other->address) - 1] != '\0' ||
        !bzs_member_address_parse(other->address, &parts))
        return "its handshake has no address";
    if (other->has_secret != wire->hello.has_secret)
        return "only one of the two members has a 'group-secret'";
    wire->peer_has_tunnels = other->newest >= TUNNEL_VERSION;
    bool calls = wire->is_caller;
    const struct bzs_hello hellos[2] = {calls ? wire->hello : *other, calls ? *other : wire->hello};
    derive(hellos, secret, CALLER_PROOF, calls ? wire->proof : wire->expected_proof);
    derive(hellos, secret, CALLEE_PROOF, calls ? wire->expected_proof : wire->proof);
    derive(hellos, secret, FRAME_KEY, wire->sent.key);
    wire->sent.kind = choose_cipher(&wire->hello, other);
    wire->received = wire->sent;
    wire->sent.is_from_caller = calls;
    wire->received.is_from_caller = !calls;
    return NULL;
}

bool bzs_wire_verify_proof(const struct bzs_wire *wire, const void *proof) {
    return sodium_memcmp(proof, wire->expected_proof, BZS_PROOF_SIZE) == 0;
}

static size_t frame_size(const struct bzs_wire *wire, size_t content_size) {
    return BZS_FRAME_HEADER_SIZE + content_size + (wire->hello.has_secret ? BZS_FRAME_TAG_SIZE : 0);
}

bool bzs_wire_encode(struct bzs_wire *wire, const struct bzs_wire_frame *frame, struct bzs_input *output) {
    size_t size = frame->content.size;
    assert(size <= BZS_FRAME_CONTENT_MAX);
    assert(frame->kind < HAS_MORE);
    assert((wire->sent.kind != BZS_CIPHER_NONE) == wire->hello.has_secret);
    if (!bzs_input_reserve(output, frame_size(wire, size)) || !bzs_frame_cipher_prepare(&wire->sent))
        return false;
    uint8_t *header = (uint8_t *)output->data + output->end;
    bzs_put_u32(header, (uint32_t)size);
    header[3] = (uint8_t)(frame->kind | (frame->has_more ? HAS_MORE : 0));
    if (!bzs_frame_cipher_encrypt(&wire->sent, frame->content, header))
        return false;
    bzs_input_received(output, frame_size(wire, size));
    return true;
}

int bzs_wire_decode(struct bzs_wire *wire, struct bzs_slice bytes, struct bzs_input *message,
                    struct bzs_wire_frame *frame_out) {
    if (bytes.size < BZS_FRAME_HEADER_SIZE)
        return 0;
    const uint8_t *header = (const uint8_t *)bytes.data;
    size_t size = bzs_load_u32(header) & 0xFFFFFF, whole = frame_size(wire, size);
    if (size > BZS_FRAME_CONTENT_MAX)
        return -EBADMSG;
    if (bytes.size < whole)
        return 0;
    if (!bzs_input_reserve(message, size > 0 ? size : 1) || !bzs_frame_cipher_prepare(&wire->received))
        return -ENOMEM;
    char *content = message->data + message->end;
    if (!bzs_frame_cipher_decrypt(&wire->received, header, size, content))
        return -EBADMSG;
    bzs_input_received(message, size);
    *frame_out = (struct bzs_wire_frame){header[3] % HAS_MORE, header[3] >= HAS_MORE, {content, size}};
    return (int)whole;
}
