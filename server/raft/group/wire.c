#include "raft/group/wire.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "base/byte_order.h"

enum { OLDEST_VERSION = 1, TUNNEL_VERSION = 2, VERSION = 2 };
enum { HEAD_SIZE = 4, HAS_MORE = 0x80 };
enum purpose { CALLER_PROOF = 1, CALLEE_PROOF, FRAME_KEY };

static const struct bzs_hello hello_template = {
    .magic = "BlitzDB", .oldest = OLDEST_VERSION, .newest = VERSION};

_Static_assert(sizeof(hello_template) == 315, "a hello never changes");

void bzs_wire_init(struct bzs_wire *wire, const struct bzs_group_settings *settings, bool is_caller) {
    *wire = (struct bzs_wire){.is_caller = is_caller, .hello = hello_template};
    wire->hello.has_secret = settings->secret != NULL;
    randombytes_buf(wire->hello.challenge, sizeof(wire->hello.challenge));
    snprintf(wire->hello.address, sizeof(wire->hello.address), "%s", settings->address);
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
    derive(hellos, secret, FRAME_KEY, wire->key);
    return NULL;
}

bool bzs_wire_verify_proof(const struct bzs_wire *wire, const void *proof) {
    return sodium_memcmp(proof, wire->expected_proof, BZS_PROOF_SIZE) == 0;
}

static size_t frame_size(const struct bzs_wire *wire, size_t content_size) {
    return HEAD_SIZE + content_size + (wire->hello.has_secret ? crypto_aead_chacha20poly1305_IETF_ABYTES : 0);
}

bool bzs_wire_encode(struct bzs_wire *wire, const struct bzs_wire_frame *frame, struct bzs_input *output) {
    uint8_t nonce[crypto_aead_chacha20poly1305_IETF_NPUBBYTES] = {0};
    size_t size = frame->content.size;
    assert(size <= BZS_FRAME_CONTENT_MAX);
    assert(frame->kind < HAS_MORE);
    if (!bzs_input_reserve(output, frame_size(wire, size)))
        return false;
    uint8_t *head = (uint8_t *)output->data + output->end;
    uint8_t *content = bzs_put_u32(head, (uint32_t)size);
    head[3] = (uint8_t)(frame->kind | (frame->has_more ? HAS_MORE : 0));
    *bzs_put_u64(nonce, wire->frames_sent++) = !wire->is_caller;
    if (wire->hello.has_secret)
        crypto_aead_chacha20poly1305_ietf_encrypt(content, NULL, (const uint8_t *)frame->content.data, size,
                                                  head, HEAD_SIZE, NULL, nonce, wire->key);
    else
        memcpy(content, frame->content.data, size);
    bzs_input_received(output, frame_size(wire, size));
    return true;
}

int bzs_wire_decode(struct bzs_wire *wire, void *bytes, size_t size, struct bzs_wire_frame *frame_out) {
    uint8_t nonce[crypto_aead_chacha20poly1305_IETF_NPUBBYTES] = {0};
    if (size < HEAD_SIZE)
        return 0;
    uint8_t *head = bytes, *content = head + HEAD_SIZE;
    size_t content_size = bzs_load_u32(head) & 0xFFFFFF, whole = frame_size(wire, content_size);
    if (content_size > BZS_FRAME_CONTENT_MAX)
        return -1;
    if (size < whole)
        return 0;
    *bzs_put_u64(nonce, wire->frames_received++) = wire->is_caller;
    if (wire->hello.has_secret &&
        crypto_aead_chacha20poly1305_ietf_decrypt(content, NULL, NULL, content, whole - HEAD_SIZE, head,
                                                  HEAD_SIZE, nonce, wire->key) != 0)
        return -1;
    *frame_out =
        (struct bzs_wire_frame){head[3] % HAS_MORE, head[3] >= HAS_MORE, {(char *)content, content_size}};
    return (int)whole;
}
