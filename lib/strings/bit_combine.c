/**
 * Combines strings bit by bit. Each chunk of the result is combined with all sources while that chunk is in
 * the cache.
 */
#include "strings/bits.h"
#include "strings/simd.h"

enum { COMBINE_CHUNK = 2048, COMBINE_STEP = 2 * sizeof(bzd_wide) };

static BZD_FOR_EACH_TARGET void apply_one(uint32_t operation, uint8_t *to, const uint8_t *left,
                                          const uint8_t *right, size_t size) {
    for (size_t at = 0; at < size; at += sizeof(bzd_wide)) {
        bzd_wide one, other;
        memcpy(&one, left + at, sizeof one);
        memcpy(&other, right + at, sizeof other);
        if (operation == BLITZDB_BITMAP_AND)
            one &= other;
        else if (operation == BLITZDB_BITMAP_OR)
            one |= other;
        else if (operation == BLITZDB_BITMAP_XOR)
            one ^= other;
        else
            one = operation == BLITZDB_BITMAP_DIFF ? one & ~other : ~one;
        memcpy(to + at, &one, sizeof one);
    }
}

/** Calls apply_one() with the operation as a constant, so that each operation gets a loop of its own. */
static BZD_FOR_EACH_TARGET void apply_any(uint32_t operation, uint8_t *to, const uint8_t *left,
                                          const uint8_t *right, size_t size) {
    if (operation == BLITZDB_BITMAP_AND || operation == BLITZDB_BITMAP_ANDOR)
        apply_one(BLITZDB_BITMAP_AND, to, left, right, size);
    else if (operation == BLITZDB_BITMAP_OR || operation == BLITZDB_BITMAP_ONE)
        apply_one(BLITZDB_BITMAP_OR, to, left, right, size);
    else if (operation == BLITZDB_BITMAP_XOR)
        apply_one(BLITZDB_BITMAP_XOR, to, left, right, size);
    else if (operation == BLITZDB_BITMAP_NOT)
        apply_one(BLITZDB_BITMAP_NOT, to, left, right, size);
    else if (operation == BLITZDB_BITMAP_DIFF)
        apply_one(BLITZDB_BITMAP_DIFF, to, left, right, size);
    else
        apply_one(BLITZDB_BITMAP_DIFF, to, right, left, size);
}

BZD_WITH_AVX2 static void apply_with_avx2(uint32_t operation, uint8_t *to, const uint8_t *left,
                                          const uint8_t *right, size_t size) {
    apply_any(operation, to, left, right, size);
}

/**
 * Combines a multiple of COMBINE_STEP bytes. `to` may be one of the operands. ::BLITZDB_BITMAP_ONE acts as OR
 * here.
 */
static void apply(uint32_t operation, uint8_t *to, const uint8_t *left, const uint8_t *right, size_t size) {
    if (BZD_HAS_AVX2())
        apply_with_avx2(operation, to, left, right, size);
    else
        apply_any(operation, to, left, right, size);
}

struct bit_chunk {
    size_t offset, size;
    uint8_t *result;
};

/**
 * Returns the chunk of a source. If the source ends before the chunk does, the bytes are copied to `buffer`
 * and padded with zeros.
 */
static const uint8_t *read_chunk(const struct bit_chunk *chunk, struct bzd_slice source, uint8_t *buffer) {
    size_t left = source.size > chunk->offset ? source.size - chunk->offset : 0;
    if (left >= chunk->size)
        return (const uint8_t *)source.data + chunk->offset;
    if (left > 0)
        memcpy(buffer, (const uint8_t *)source.data + chunk->offset, left);
    memset(buffer + left, 0, chunk->size - left);
    return buffer;
}

/**
 * Computes one chunk of the result. It goes from the last source to the first, so that DIFF, DIFF1 and ANDOR
 * can combine the first source with the union of the others.
 */
static void combine_chunk(const struct bit_chunk *chunk, uint32_t operation, const struct bzd_slice *sources,
                          size_t count) {
    uint8_t padded[COMBINE_CHUNK], both[COMBINE_CHUNK], twice[COMBINE_CHUNK];
    const uint8_t *others = read_chunk(chunk, sources[count - 1], chunk->result);
    if (operation == BLITZDB_BITMAP_ONE)
        memset(twice, 0, chunk->size);
    for (size_t i = count - 1; i-- > 0; others = chunk->result) {
        const uint8_t *source = read_chunk(chunk, sources[i], padded);
        if (operation == BLITZDB_BITMAP_ONE) {
            apply(BLITZDB_BITMAP_AND, both, source, others, chunk->size);
            apply(BLITZDB_BITMAP_OR, twice, twice, both, chunk->size);
        }
        bool unites = i > 0 && operation >= BLITZDB_BITMAP_DIFF;
        apply(unites ? BLITZDB_BITMAP_OR : operation, chunk->result, source, others, chunk->size);
    }
    if (operation == BLITZDB_BITMAP_ONE)
        apply(BLITZDB_BITMAP_DIFF, chunk->result, others, twice, chunk->size);
    else if (count == 1)
        apply(operation == BLITZDB_BITMAP_NOT ? operation : BLITZDB_BITMAP_OR, chunk->result, others, others,
              chunk->size);
}

void bzd_bits_combine(uint8_t *result, size_t size, uint32_t operation, const struct bzd_slice *sources,
                      size_t count) {
    const size_t whole = size - size % COMBINE_STEP;
    for (size_t at = 0; at < whole; at += COMBINE_CHUNK) {
        const struct bit_chunk chunk = {at, whole - at < COMBINE_CHUNK ? whole - at : COMBINE_CHUNK,
                                        result + at};
        combine_chunk(&chunk, operation, sources, count);
    }
    uint8_t tail[COMBINE_STEP];
    combine_chunk(&(struct bit_chunk){whole, sizeof tail, tail}, operation, sources, count);
    memcpy(result + whole, tail, size - whole);
}
