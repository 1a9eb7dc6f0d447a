#include "base/hash.h"

#if BZD_HAS_BLOCKS

/** Permutes a block with four AES rounds. */
BZD_WITH_AES static inline bzd_block permute(bzd_block state, const uint64_t (*keys)[2]) {
    for (unsigned i = 0; i < 4; i++)
        state = bzd_block_round(state, bzd_block_load(keys[i]));
    return state;
}

static inline uint64_t load_u32(const uint8_t *from) {
    uint32_t word;
    memcpy(&word, from, sizeof word);
    return word;
}

/**
 * Packs up to 16 bytes into a block. The loads may overlap but cover every byte, so different inputs of the
 * same size give different blocks.
 */
BZD_WITH_AES static inline bzd_block short_block(const uint8_t *data, size_t size) {
    if (size >= 8)
        return bzd_block_load_ends(data, size);
    if (size >= 4)
        return bzd_block_make(load_u32(data) | load_u32(data + size - 4) << 32, 0);
    if (size == 0)
        return bzd_block_make(0, 0);
    return bzd_block_make(data[0] | (uint64_t)data[size / 2] << 8 | (uint64_t)data[size - 1] << 16, 0);
}

/** Returns the contribution of a key's size and keyspace to its hash. */
BZD_WITH_AES static uint64_t tweak_of(const struct bzd_hash_key *key, uint64_t keyspace, size_t size) {
    bzd_block tweak = bzd_block_xor(bzd_block_load(key->round_keys[5]), bzd_block_make(size, keyspace));
    return bzd_block_low(permute(tweak, key->round_keys + 6));
}

enum { LANES = 4, STRIPE_SIZE = LANES * 16 };

/**
 * Hashes whole stripes. Each lane takes every fourth block, so that the processor can overlap the rounds of
 * the lanes. The results of the lanes are then hashed with other round keys.
 */
BZD_WITH_AES static inline bzd_block hash_stripes(const uint64_t (*keys)[2], const uint8_t *data,
                                                  size_t size) {
    bzd_block state = bzd_block_load(keys[0]), lanes[LANES] = {state, state, state, state};
    for (size_t at = 0; at < size; at += STRIPE_SIZE)
        for (size_t i = 0; i < LANES; i++)
            lanes[i] = permute(bzd_block_xor(lanes[i], bzd_block_load(data + at + 16 * i)), keys + 1);
#pragma GCC unroll 1 /* Each step waits for the previous one, so unrolling would only add code. */
    for (size_t i = 0; i < LANES; i++)
        state = permute(bzd_block_xor(state, lanes[i]), keys + 6);
    return state;
}

BZD_WITH_AES uint64_t bzd_hash_aes(const struct bzd_hash_key *key, unsigned keyspace,
                                   struct bzd_slice bytes) {
    const uint64_t(*keys)[2] = key->round_keys;
    const uint8_t *data = bytes.data;
    bzd_block state = bzd_block_load(keys[0]);
    if (bytes.size <= 16) {
        state = bzd_block_xor(state, short_block(data, bytes.size));
    } else {
        size_t left = bytes.size;
        if (left > (size_t)2 * STRIPE_SIZE) {
            left = (left - 1) % STRIPE_SIZE + 1;
            state = hash_stripes(keys, data, bytes.size - left);
            data += bytes.size - left;
        }
        for (; left > 16; left -= 16, data += 16)
            state = permute(bzd_block_xor(state, bzd_block_load(data)), keys + 1);
        state = bzd_block_xor(state, bzd_block_load(data + left - 16));
    }
    return bzd_block_low(permute(state, keys + 1)) ^ tweak_of(key, keyspace, bytes.size);
}

__attribute__((cold)) BZD_WITH_AES void bzd_name_key_init(struct bzd_name_key *name_key,
                                                          const struct bzd_hash_key *key, unsigned keyspace) {
    memcpy(name_key->round_keys, key->round_keys, sizeof name_key->round_keys);
    for (size_t size = BZD_HASH_NAME_MIN; size <= BZD_HASH_NAME_MAX; size++) {
        uint64_t *last_key = name_key->last_keys[size - BZD_HASH_NAME_MIN];
        last_key[0] = key->round_keys[4][0] ^ tweak_of(key, keyspace, size);
        last_key[1] = key->round_keys[4][1];
    }
}

#else

void bzd_name_key_init(struct bzd_name_key *name_key, const struct bzd_hash_key *key, unsigned keyspace) {
    (void)name_key;
    (void)key;
    (void)keyspace;
}

uint64_t bzd_hash_aes(const struct bzd_hash_key *key, unsigned keyspace, struct bzd_slice bytes) {
    return bzd_siphash(&key->secret, keyspace, bytes);
}

#endif

__attribute__((cold)) void bzd_hash_key_init(struct bzd_hash_key *key, const struct bzd_siphash_key *secret) {
    key->secret = *secret;
    key->uses_aes = bzd_cpu_has_aes();
    for (uint64_t i = 0; i < BZD_HASH_ROUND_KEYS; i++)
        for (uint64_t half = 0; half < 2; half++) {
            uint64_t counter = 2 * i + half;
            key->round_keys[i][half] = bzd_siphash(secret, 0, bzd_slice_of(&counter, sizeof counter));
        }
}
