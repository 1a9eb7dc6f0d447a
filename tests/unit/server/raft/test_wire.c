/* Tests how two members choose their cipher, and checks their frames with libsodium alone. */
#include <criterion/criterion.h>
#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <string.h>

#include "base/byte_order.h"
#include "raft/group/wire.h"
#include "transport/tls/aes_gcm.h"

static char secret[] = "what members know", address[] = "127.0.0.1:1@2";
static const struct bzs_wire_frame frame = {.kind = 1, .content = {"text", 4}};
static struct bzs_wire caller, called;
static struct bzs_input encoded, decoded;

static int keys_left = INT_MAX;

struct bzs_aes_gcm *__real_bzs_aes_gcm_create(const uint8_t *key);
struct bzs_aes_gcm *__wrap_bzs_aes_gcm_create(const uint8_t *key);

struct bzs_aes_gcm *__wrap_bzs_aes_gcm_create(const uint8_t *key) {
    return keys_left-- > 0 ? __real_bzs_aes_gcm_create(key) : NULL;
}

static void set_up(void) {
    const struct bzs_group_settings settings = {.address = address, .secret = secret};
    cr_assert_geq(sodium_init(), 0);
    bzs_wire_init(&caller, &settings, true);
    bzs_wire_init(&called, &settings, false);
}

static void tear_down(void) {
    bzs_wire_deinit(&caller);
    bzs_wire_deinit(&called);
    bzs_input_deinit(&encoded);
    bzs_input_deinit(&decoded);
}

TestSuite(wire, .init = set_up, .fini = tear_down);

static void shake_hands(void) {
    cr_assert_null(bzs_wire_receive_hello(&called, &caller.hello, secret));
    cr_assert_null(bzs_wire_receive_hello(&caller, &called.hello, secret));
    cr_assert(bzs_wire_verify_proof(&called, caller.proof));
}

static int transfer(struct bzs_wire *from, struct bzs_wire *to) {
    struct bzs_wire_frame received;
    encoded.end = decoded.end = 0;
    if (!bzs_wire_encode(from, &frame, &encoded))
        return -ENOMEM;
    return bzs_wire_decode(to, (struct bzs_slice){encoded.data, encoded.end}, &decoded, &received);
}

/** Checks that the last frame is what frame_cipher.h describes. */
static void expect_frame(const struct bzs_wire *from, uint64_t number, bool is_aes) {
    uint8_t nonce[12] = {[8] = from == &called}, key[32], expected[24] = {4, 0, 0, 1};
    memcpy(key, from->sent.key, sizeof(key));
    bzs_put_u64(nonce, number / 65536 * 65536);
    if (is_aes)
        crypto_generichash(key, sizeof(key), nonce, sizeof(nonce), from->sent.key, sizeof(key));
    bzs_put_u64(nonce, number);
    (is_aes ? crypto_aead_aes256gcm_encrypt : crypto_aead_chacha20poly1305_ietf_encrypt)(
        expected + 4, NULL, (const uint8_t *)"text", 4, expected, 4, NULL, nonce, key);
    cr_assert_eq(encoded.end, sizeof(expected));
    cr_assert_arr_eq(encoded.data, expected, sizeof(expected));
}

static void expect_frames(struct bzs_wire *from, struct bzs_wire *to, uint64_t count, bool is_aes) {
    for (uint64_t number = 0; number < count; number++) {
        if (transfer(from, to) != 24 || memcmp(decoded.data, "text", 4) != 0)
            cr_assert_fail("frame %llu has not arrived", (unsigned long long)number);
        if (number < 2 || count - number <= 3)
            expect_frame(from, number, is_aes);
    }
}

Test(wire, prefers_aes_and_renews_its_keys) {
    shake_hands();
    expect_frames(&caller, &called, BZS_FRAMES_PER_KEY + 2, bzs_aes_gcm_is_available());
    expect_frames(&called, &caller, 2, bzs_aes_gcm_is_available());
}

Test(wire, uses_chacha20_if_one_side_lacks_aes) {
    called.hello.features = 0;
    shake_hands();
    expect_frames(&caller, &called, 2, false);
    expect_frames(&called, &caller, 2, false);
    cr_assert_eq(transfer(&caller, &caller), -EBADMSG);
}

Test(wire, ignores_the_random_feature_byte_of_an_older_version) {
    called.hello.newest = 2;
    called.hello.features = UINT8_MAX;
    shake_hands();
    cr_assert(bzs_wire_encode(&caller, &frame, &encoded));
    expect_frame(&caller, 0, false);
}

Test(wire, notices_changed_features) {
    struct bzs_hello changed = caller.hello;
    changed.features ^= BZS_HELLO_AES;
    cr_assert_null(bzs_wire_receive_hello(&called, &changed, secret));
    cr_assert_null(bzs_wire_receive_hello(&caller, &called.hello, secret));
    cr_assert_not(bzs_wire_verify_proof(&called, caller.proof));
}

Test(wire, refuses_a_frame_that_is_sent_back) {
    shake_hands();
    cr_assert_eq(transfer(&caller, &caller), -EBADMSG);
}

/* A frame for which no key can be allocated is not counted, so the next attempt uses the same number. */
Test(wire, reports_a_key_that_cannot_be_allocated) {
    shake_hands();
    keys_left = 0;
    cr_assert_eq(transfer(&caller, &called) == -ENOMEM, bzs_aes_gcm_is_available());
    keys_left = 1;
    cr_assert_eq(transfer(&caller, &called) == -ENOMEM, bzs_aes_gcm_is_available());
    expect_frame(&caller, bzs_aes_gcm_is_available() ? 0 : 1, bzs_aes_gcm_is_available());
}
