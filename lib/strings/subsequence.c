/**
 * This is the usual dynamic programming table, with a row for each prefix of the first string. Neighbours in
 * a row differ by at most 1, so a cell takes one bit, and an addition computes 64 cells at once (the
 * bit-parallel algorithm of Crochemore, Iliopoulos, Pinzon and Reid).
 */
#include "strings/subsequence.h"

#include "base/alloc.h"

struct lcs_table {
    const uint8_t *first, *second;
    size_t first_size, second_size;
    size_t words;    /**< the words in a row */
    uint64_t *rows;  /**< bit j of row i is clear if byte j of `second` lengthens the result for i bytes of
                        `first` */
    uint64_t *masks; /**< for each distinct byte of `first`, its positions in `second` */
    uint16_t mask_of[256]; /**< the number of a byte's mask, plus 1; 0 if `first` does not have the byte */
};

static bool allocate_table(struct lcs_table *table, const blitzdb_env *env) {
    uint16_t mask_count = 0;
    for (size_t i = 0; i < table->first_size; i++)
        if (table->mask_of[table->first[i]] == 0)
            table->mask_of[table->first[i]] = ++mask_count;
    table->words = (table->second_size + 63) / 64;
    size_t size;
    if (__builtin_mul_overflow(table->first_size + 1 + mask_count, table->words * sizeof(uint64_t), &size))
        return false;
    table->rows = bzd_alloc(env, size);
    if (table->rows == NULL)
        return false;
    table->masks = table->rows + (table->first_size + 1) * table->words;
    memset(table->rows, 0xFF, table->words * sizeof(uint64_t));
    memset(table->masks, 0, mask_count * table->words * sizeof(uint64_t));
    return true;
}

static uint64_t *mask_for(const struct lcs_table *table, uint8_t byte) {
    return table->masks + (size_t)(table->mask_of[byte] - 1) * table->words;
}

static void fill_table(const struct lcs_table *table) {
    for (size_t j = 0; j < table->second_size; j++)
        if (table->mask_of[table->second[j]] != 0)
            mask_for(table, table->second[j])[j / 64] |= UINT64_C(1) << j % 64;
    for (size_t i = 0; i < table->first_size; i++) {
        const uint64_t *mask = mask_for(table, table->first[i]), *above = table->rows + i * table->words;
        uint64_t *row = table->rows + (i + 1) * table->words, carry = 0;
        for (size_t k = 0; k < table->words; k++) {
            uint64_t sum = above[k] + (above[k] & mask[k]), total = sum + carry;
            carry = sum < above[k] || total < sum;
            row[k] = total | (above[k] & ~mask[k]);
        }
    }
}

/** Finds the match before the given one, and returns false if there is none. On a tie it shortens the second
 * string, as Redis does. */
static bool find_previous(const struct lcs_table *table, blitzdb_lcs_match *match) {
    size_t i = match->first_offset, j = match->second_offset, size = 0;
    while (i > 0 && j > 0 && table->first[i - 1] != table->second[j - 1])
        if ((table->rows[i * table->words + (j - 1) / 64] >> (j - 1) % 64 & 1) == 0)
            i--;
        else
            j--;
    for (; i > 0 && j > 0 && table->first[i - 1] == table->second[j - 1]; i--, j--)
        size++;
    *match = (blitzdb_lcs_match){i, j, size};
    return size > 0;
}

static blitzdb_lcs_result *make_result(const struct lcs_table *table, const blitzdb_env *env,
                                       size_t size_min) {
    const blitzdb_lcs_match end = {table->first_size, table->second_size, 0};
    size_t size = 0, count = 0;
    for (blitzdb_lcs_match match = end; find_previous(table, &match);) {
        size += match.size;
        count += match.size >= size_min;
    }
    blitzdb_lcs_result *result = bzd_alloc(env, sizeof *result + count * sizeof end + size);
    if (result == NULL)
        return NULL;
    blitzdb_lcs_match *matches = (void *)(result + 1);
    uint8_t *text = (uint8_t *)(matches + count);
    *result = (blitzdb_lcs_result){text, size, matches, count};
    for (blitzdb_lcs_match match = end; find_previous(table, &match);) {
        size -= match.size;
        memcpy(text + size, table->first + match.first_offset, match.size);
        if (match.size >= size_min)
            *matches++ = match;
    }
    return result;
}

blitzdb_lcs_result *bzd_subsequence_find(const blitzdb_env *env, struct bzd_slice first,
                                         struct bzd_slice second, size_t match_size_min) {
    struct lcs_table table = {
        .first = first.data, .second = second.data, .first_size = first.size, .second_size = second.size};
    if (!allocate_table(&table, env))
        return NULL;
    fill_table(&table);
    blitzdb_lcs_result *result = make_result(&table, env, match_size_min);
    bzd_free(env, table.rows);
    return result;
}
