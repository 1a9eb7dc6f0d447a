#include "text/term_counts.h"

enum { SLOTS_MIN = 256, KEPT_BYTES = 16 * 1024 };

__attribute__((cold)) void bzd_term_counts_init(struct bzd_term_counts *counts, const blitzdb_env *env,
                                                const struct bzd_hash_key *hash_key) {
    counts->hash_key = hash_key;
    bzd_buffer_init(&counts->terms, env);
    bzd_buffer_init(&counts->words, env);
    bzd_buffer_init(&counts->slots, env);
}

void bzd_term_counts_clear(struct bzd_term_counts *counts, bool frees) {
    const size_t kept = frees ? 0 : KEPT_BYTES;
    bzd_buffer_clear(&counts->terms, kept);
    bzd_buffer_clear(&counts->words, kept);
    bzd_buffer_clear(&counts->slots, kept);
}

/** Returns the slot of a word, or the free slot where it belongs. */
static inline uint32_t *find_slot(const struct bzd_term_counts *counts, struct bzd_slice word,
                                  uint32_t hash) {
    uint32_t *slots = (uint32_t *)(void *)counts->slots.data;
    for (size_t at = hash, mask = counts->slots.size / sizeof *slots - 1;; at++) {
        uint32_t *slot = &slots[at & mask];
        if (*slot == 0)
            return slot;
        const struct bzd_term_count *term = bzd_term_counts_at(counts, *slot - 1);
        if (term->hash == hash && bzd_slice_equal(bzd_term_counts_word(counts, term), word))
            return slot;
    }
}

/**
 * Enlarges the hash table, and reserves room for as many terms as fill half of the table. Returns false if
 * there is no memory.
 */
static __attribute__((cold)) bool grow(struct bzd_term_counts *counts) {
    const size_t count = bzd_term_counts_size(counts), slots = count > 0 ? 8 * count : SLOTS_MIN;
    counts->slots.size = 0;
    if (bzd_buffer_reserve(&counts->slots, slots * sizeof(uint32_t)) != BLITZDB_OK ||
        bzd_buffer_reserve(&counts->terms, (slots / 2 - count) * sizeof(struct bzd_term_count)) != BLITZDB_OK)
        return false;
    counts->slots.size = slots * sizeof(uint32_t);
    memset(counts->slots.data, 0, counts->slots.size);
    for (size_t i = 0; i < count; i++) {
        const struct bzd_term_count *term = bzd_term_counts_at(counts, i);
        *find_slot(counts, bzd_term_counts_word(counts, term), term->hash) = (uint32_t)i + 1;
    }
    return true;
}

bool bzd_term_counts_add(struct bzd_term_counts *counts, struct bzd_slice word, unsigned field,
                         unsigned version) {
    const size_t count = bzd_term_counts_size(counts);
    if (2 * count * sizeof(uint32_t) == counts->slots.size && !grow(counts))
        return false;
    const uint32_t hash = (uint32_t)bzd_hash(counts->hash_key, 0, word);
    uint32_t *slot = find_slot(counts, word, hash);
    struct bzd_term_count *term = *slot != 0 ? bzd_term_counts_at(counts, *slot - 1) : NULL;
    if (term == NULL || term->field != field) {
        const struct bzd_term_count *earlier = term;
        const size_t word_at = counts->words.size;
        if (word_at > UINT32_MAX || bzd_buffer_reserve(&counts->words, BZD_WORD_SIZE_MAX) != BLITZDB_OK)
            return false;
        memcpy(counts->words.data + word_at, word.data, word.size);
        counts->words.size += word.size;
        term = bzd_term_counts_at(counts, count);
        *term = (struct bzd_term_count){.hash = hash,
                                        .word_at = (uint32_t)word_at,
                                        .word_size = (uint8_t)word.size,
                                        .field = (uint8_t)field};
        for (unsigned i = 0; earlier != NULL && i < 2; i++)
            term->repeats[i] = earlier->repeats[i] || earlier->frequencies[i] > 0;
        counts->terms.size += sizeof *term;
        *slot = (uint32_t)count + 1;
    }
    if (term->frequencies[version] < BZD_FREQUENCY_MAX)
        term->frequencies[version]++;
    return true;
}
