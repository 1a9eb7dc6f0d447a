#include "settings/password.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>

_Static_assert(BZS_HASH_SIZE == crypto_auth_hmacsha256_BYTES, "the hash fits");
_Static_assert(BZS_SALT_SIZE == crypto_pwhash_argon2id_SALTBYTES, "the salt fits");

/* Stored hashes depend on these costs, so different costs need a new prefix. */
enum { SLOW_PASSES = 2, SLOW_BYTES = 19 * 1024 * 1024 };
enum { SALT_DIGITS = 2 * BZS_SALT_SIZE, HASH_DIGITS = 2 * BZS_HASH_SIZE };
static const char usual_prefix[] = "argon2id:", direct_prefix[] = "argon2id-direct:";

static void store(struct bzs_password_hash *hash, const unsigned char bytes[BZS_HASH_SIZE]) {
    for (size_t i = 0; i < BZS_HASH_SIZE; i++)
        hash->bytes[i] = bytes[i];
    hash->is_known = true;
}

static bool load(const struct bzs_password_hash *hash, unsigned char bytes_out[BZS_HASH_SIZE]) {
    bool is_known = hash->is_known;
    for (size_t i = 0; i < BZS_HASH_SIZE; i++)
        bytes_out[i] = hash->bytes[i];
    return is_known;
}

static enum bzs_match compare(const struct bzs_password_hash *hash,
                              const unsigned char given[BZS_HASH_SIZE]) {
    unsigned char bytes[BZS_HASH_SIZE];
    if (!load(hash, bytes))
        return BZS_MATCH_UNKNOWN;
    return sodium_memcmp(given, bytes, sizeof(bytes)) == 0 ? BZS_MATCH_YES : BZS_MATCH_NO;
}

static void hash_quickly(const struct bzs_password *password, const struct bzs_guess *guess,
                         unsigned char quick_out[BZS_HASH_SIZE]) {
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, password->salt, BZS_SALT_SIZE);
    if (password->is_direct)
        crypto_auth_hmacsha256_update(&state, (const unsigned char *)guess->text.data, guess->text.size);
    else
        crypto_auth_hmacsha256_update(&state, guess->digest, BZS_HASH_SIZE);
    crypto_auth_hmacsha256_final(&state, quick_out);
    sodium_memzero(&state, sizeof(state));
}

static bool hash_slowly(const struct bzs_password *password, const unsigned char quick[BZS_HASH_SIZE],
                        unsigned char slow_out[BZS_HASH_SIZE]) {
    return sodium_init() >= 0 &&
           crypto_pwhash(slow_out, BZS_HASH_SIZE, (const char *)quick, BZS_HASH_SIZE, password->salt,
                         SLOW_PASSES, SLOW_BYTES, crypto_pwhash_ALG_ARGON2ID13) == 0;
}

static bool read_hex(const char *text, size_t digits, unsigned char *bytes_out) {
    size_t size;
    return sodium_hex2bin(bytes_out, digits / 2, text, digits, NULL, &size, NULL) == 0 && size == digits / 2;
}

void bzs_guess_of_text(struct bzs_guess *guess, struct bzs_slice text) {
    guess->text = text;
    crypto_hash_sha256(guess->digest, (const unsigned char *)text.data, text.size);
}

bool bzs_guess_of_digest(struct bzs_guess *guess, struct bzs_slice digits) {
    guess->text = (struct bzs_slice){"", 0};
    for (size_t i = 0; i < digits.size; i++)
        if (bzs_lower(digits.data[i]) != digits.data[i])
            return false;
    return digits.size == HASH_DIGITS && read_hex(digits.data, HASH_DIGITS, guess->digest);
}

void bzs_password_init(struct bzs_password *password, const struct bzs_guess *guess) {
    unsigned char quick[BZS_HASH_SIZE];
    memset(password, 0, sizeof(*password));
    randombytes_buf(password->salt, sizeof(password->salt));
    hash_quickly(password, guess, quick);
    store(&password->quick, quick);
}

void bzs_password_set(struct bzs_password *password, const char *text, size_t size) {
    struct bzs_guess guess;
    bzs_guess_of_text(&guess, (struct bzs_slice){text, size});
    bzs_password_init(password, &guess);
    sodium_memzero(&guess, sizeof(guess));
}

void bzs_password_copy(struct bzs_password *to, const struct bzs_password *from) {
    unsigned char bytes[BZS_HASH_SIZE];
    *to = (struct bzs_password){.is_direct = from->is_direct, .has_digest = from->has_digest};
    memcpy(to->digest, from->digest, BZS_HASH_SIZE);
    memcpy(to->salt, from->salt, BZS_SALT_SIZE);
    if (load(&from->quick, bytes))
        store(&to->quick, bytes);
    if (load(&from->slow, bytes))
        store(&to->slow, bytes);
}

bool bzs_password_is_copy(const struct bzs_password *one, const struct bzs_password *other) {
    return memcmp(one->salt, other->salt, BZS_SALT_SIZE) == 0;
}

bool bzs_password_equals(const struct bzs_password *one, const struct bzs_password *other) {
    unsigned char bytes[BZS_HASH_SIZE];
    return bzs_password_is_copy(one, other) && one->is_direct == other->is_direct &&
           ((load(&one->slow, bytes) && compare(&other->slow, bytes) == BZS_MATCH_YES) ||
            (load(&one->quick, bytes) && compare(&other->quick, bytes) == BZS_MATCH_YES));
}

enum bzs_match bzs_password_match(struct bzs_password *password, const struct bzs_guess *guess,
                                  bool may_be_slow) {
    unsigned char quick[BZS_HASH_SIZE], slow[BZS_HASH_SIZE];
    hash_quickly(password, guess, quick);
    enum bzs_match match = compare(&password->quick, quick);
    if (match == BZS_MATCH_UNKNOWN && may_be_slow && hash_slowly(password, quick, slow)) {
        match = compare(&password->slow, slow);
        if (match == BZS_MATCH_YES)
            store(&password->quick, quick);
    }
    sodium_memzero(quick, sizeof(quick));
    return match;
}

void bzs_password_protect(void) {
    (void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0); /* cannot fail with these arguments */
}

bool bzs_password_harden(struct bzs_password *password) {
    unsigned char quick[BZS_HASH_SIZE], slow[BZS_HASH_SIZE];
    if (!password->slow.is_known && load(&password->quick, quick) && hash_slowly(password, quick, slow))
        store(&password->slow, slow);
    return password->slow.is_known;
}

bool bzs_password_show(struct bzs_password *password, char text_out[BZS_PASSWORD_TEXT_SIZE]) {
    unsigned char slow[BZS_HASH_SIZE];
    char salt[SALT_DIGITS + 1], hash[HASH_DIGITS + 1];
    if (!bzs_password_harden(password) || !load(&password->slow, slow))
        return false;
    snprintf(text_out, BZS_PASSWORD_TEXT_SIZE, "%s%s:%s", password->is_direct ? direct_prefix : usual_prefix,
             sodium_bin2hex(salt, sizeof(salt), password->salt, BZS_SALT_SIZE),
             sodium_bin2hex(hash, sizeof(hash), slow, BZS_HASH_SIZE));
    return true;
}

bool bzs_password_show_digest(const struct bzs_password *password, char text_out[BZS_PASSWORD_TEXT_SIZE]) {
    if (password->has_digest)
        sodium_bin2hex(text_out, BZS_PASSWORD_TEXT_SIZE, password->digest, BZS_HASH_SIZE);
    return password->has_digest;
}

bool bzs_password_read(struct bzs_password *password, struct bzs_slice text) {
    enum { TAIL_SIZE = SALT_DIGITS + 1 + HASH_DIGITS };
    unsigned char hash[BZS_HASH_SIZE];
    if (text.size < TAIL_SIZE)
        return false;
    struct bzs_slice prefix = {text.data, text.size - TAIL_SIZE};
    const char *tail = text.data + prefix.size;
    *password = (struct bzs_password){.is_direct = prefix.size == 0 || bzs_slice_is(prefix, direct_prefix)};
    if ((!password->is_direct && !bzs_slice_is(prefix, usual_prefix)) || tail[SALT_DIGITS] != ':' ||
        !read_hex(tail, SALT_DIGITS, password->salt) || !read_hex(tail + SALT_DIGITS + 1, HASH_DIGITS, hash))
        return false;
    store(prefix.size > 0 ? &password->slow : &password->quick, hash);
    return true;
}
