#include "text/word_match.h"

/**
 * Returns the character at `*at`, as its bytes packed into a number, and advances `*at`. The first byte alone
 * decides the size, so a common prefix of two words is split into the same characters, even in malformed
 * UTF-8.
 */
static uint32_t next_character(struct bzd_slice text, size_t *at) {
    const uint8_t *bytes = text.data;
    uint32_t character = bytes[(*at)++];
    for (int more = (character >= 0xC0) + (character >= 0xE0) + (character >= 0xF0);
         more > 0 && *at < text.size; more--)
        character = character << 8 | bytes[(*at)++];
    return character;
}

static unsigned smaller(unsigned a, unsigned b) {
    return a < b ? a : b;
}

/*
 * This is the algorithm of Wagner and Fischer. `row` holds the distance from the part of the word that has
 * been read to each prefix of the operand.
 */
bool bzd_word_is_near(struct bzd_slice operand, unsigned distance, struct bzd_slice word,
                      size_t *dead_prefix_size_out) {
    uint32_t wanted[BZD_WORD_OPERAND_MAX];
    unsigned row[BZD_WORD_OPERAND_MAX + 1], count = 0;
    row[0] = 0;
    for (size_t at = 0; at < operand.size; count++) {
        wanted[count] = next_character(operand, &at);
        row[count + 1] = count + 1;
    }
    *dead_prefix_size_out = 0;
    for (size_t at = 0; at < word.size;) {
        const uint32_t character = next_character(word, &at);
        unsigned diagonal = row[0]++, least = row[0];
        for (unsigned i = 0; i < count; i++) {
            const unsigned above = row[i + 1];
            row[i + 1] = smaller(diagonal + (wanted[i] != character), smaller(above, row[i]) + 1);
            least = smaller(least, row[i + 1]);
            diagonal = above;
        }
        if (least > distance) {
            *dead_prefix_size_out = at < word.size ? at : 0; /* The last character may be incomplete. */
            return false;
        }
    }
    return row[count] <= distance;
}

bool bzd_word_matches(struct bzd_slice pattern, struct bzd_slice word) {
    const uint8_t *symbols = pattern.data, *bytes = word.data;
    size_t in_pattern = 0, in_word = 0, after_star = 0, retry = 0;
    while (in_word < word.size) {
        const int symbol = in_pattern < pattern.size ? symbols[in_pattern] : -1;
        const size_t escapes = symbol == '\\' && in_pattern + 1 < pattern.size;
        if (symbol == '*') {
            after_star = ++in_pattern;
            retry = in_word;
        } else if (symbol == '?') {
            in_pattern++;
            next_character(word, &in_word);
        } else if (symbol >= 0 && symbols[in_pattern + escapes] == bytes[in_word]) {
            in_pattern += 1 + escapes;
            in_word++;
        } else if (after_star > 0) { /* Backtrack, and let the last `*` match one more character. */
            next_character(word, &retry);
            in_pattern = after_star;
            in_word = retry;
        } else {
            return false;
        }
    }
    while (in_pattern < pattern.size && symbols[in_pattern] == '*')
        in_pattern++;
    return in_pattern == pattern.size;
}

struct bzd_slice bzd_pattern_prefix(struct bzd_slice pattern) {
    const uint8_t *symbols = pattern.data;
    size_t size = 0;
    while (size < pattern.size && symbols[size] != '*' && symbols[size] != '?' && symbols[size] != '\\')
        size++;
    return bzd_slice_of(symbols, size);
}
