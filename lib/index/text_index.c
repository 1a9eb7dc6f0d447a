#include "index/text_index.h"

#include <limits.h>

bool bzd_document_find(const struct bzd_pairs *keys, const uint8_t *entry, uint32_t *number_out) {
    const uint64_t first = bzd_document_code(entry, 0);
    struct bzd_pair_run run = bzd_pairs_seek(keys, first);
    for (unsigned i = 0; i < run.count && run.pairs[i].code - first <= UINT32_MAX; i++) {
        if (run.pairs[i].entry == entry) {
            *number_out = (uint32_t)run.pairs[i].code;
            return true;
        }
        if (i + 1 == run.count && run.rank + run.count < bzd_pairs_count(keys)) {
            run = bzd_pairs_run(keys, run.rank + run.count);
            i = UINT_MAX;
        }
    }
    return false;
}

size_t bzd_stemmer_link(const struct bzd_stemmer *stemmer, struct bzd_slice word,
                        uint8_t link[BZD_WORD_SIZE_MAX]) {
    const size_t size_max = BZD_WORD_SIZE_MAX - BZD_STEMMED_SIZE_MAX - 3;
    size_t size = size_max;
    const blitzdb_status status =
        stemmer->stem(stemmer->user, stemmer->language, word.data, word.size, (char *)link + 1, &size);
    if (status == BLITZDB_NO_MEMORY)
        return 0;
    if (status != BLITZDB_OK || size == 0 || size > size_max || memchr(link + 1, 0, size) != NULL ||
        memchr(link + 1, BZD_LINK_MARK, size) != NULL) {
        size = word.size;
        memcpy(link + 1, word.data, size);
    }
    link[0] = link[size + 1] = BZD_LINK_MARK;
    return size + 2;
}

/** Adds the stem link of a word that may be new, or removes that of a word that is gone. A word that is its
 * own stem needs no link. */
static bool change_link(struct bzd_text_index *text, struct bzd_slice word, bool adds) {
    struct bzd_posting_run run;
    uint8_t link[BZD_WORD_SIZE_MAX];
    if (text->state.stemmer.stem == NULL || word.size == 0 || word.size > BZD_STEMMED_SIZE_MAX ||
        (!adds && bzd_postings_seek(text->state.postings, word, 0, &run) && bzd_slice_equal(run.word, word)))
        return true;
    const size_t size = bzd_stemmer_link(&text->state.stemmer, word, link);
    if (size == 0 || bzd_slice_equal(bzd_slice_of(link + 1, size - 2), word))
        return size != 0;
    memcpy(link + size, word.data, word.size);
    return bzd_postings_change(&text->state.postings, &text->memory, bzd_slice_of(link, size + word.size), 0,
                               adds) != BZD_POSTING_NO_MEMORY;
}

static bool change_posting(struct bzd_text_index *text, struct bzd_slice word, uint64_t posting, bool adds) {
    if (posting == 0)
        return true;
    const enum bzd_posting_outcome outcome =
        bzd_postings_change(&text->state.postings, &text->memory, word, posting, adds);
    text->posting_count += adds ? 1 : UINT64_MAX;
    return outcome == BZD_POSTING_RUN_CHANGED ? change_link(text, word, adds)
                                              : outcome != BZD_POSTING_NO_MEMORY;
}

/** The state of counting the words of one field in one version of a document. */
struct counting {
    struct bzd_term_counts *counts;
    const blitzdb_field *field;
    unsigned number, version;
    uint64_t length; /* the words of the new version so far */
    bool has_failed;
};

static bool count_words(void *user, struct bzd_slice value) {
    struct counting *counting = user;
    uint8_t folded[BZD_WORD_SIZE_MAX];
    struct bzd_slice word;
    if (value.size == 0 && (counting->field->flags & BLITZDB_FIELD_INDEX_EMPTY) != 0)
        counting->has_failed =
            !bzd_term_counts_add(counting->counts, bzd_slice_of("", 0), counting->number, counting->version);
    for (size_t at = 0; !counting->has_failed && bzd_words_next(counting->field, value, &at, &word);) {
        counting->length += counting->version;
        counting->has_failed =
            !bzd_term_counts_add(counting->counts, bzd_words_fold_into(folded, sizeof folded, word),
                                 counting->number, counting->version);
    }
    return !counting->has_failed;
}

/** Replaces the postings that differ between the versions, and computes the new statistics. */
static bool update_postings(struct bzd_text_index *text, const struct bzd_field *fields,
                            const struct bzd_document_change *change, struct bzd_document_stats *stats_out) {
    struct counting counting = {.counts = &text->counts};
    for (uint64_t left = text->state.fields; left != 0; left &= left - 1) {
        counting.number = (unsigned)__builtin_ctzll(left);
        counting.field = &fields[counting.number].is;
        for (counting.version = 0; counting.version < 2; counting.version++) {
            const uint8_t *entry = change->versions[counting.version];
            if (entry != NULL &&
                (!bzd_field_each_value(&fields[counting.number], entry, 0, count_words, &counting) ||
                 counting.has_failed))
                return false;
        }
    }
    stats_out->length =
        (counting.length < BZD_DOCUMENT_LENGTH_MAX ? counting.length : BZD_DOCUMENT_LENGTH_MAX) &
        BZD_DOCUMENT_LENGTH_MAX;
    for (size_t i = 0; i < bzd_term_counts_size(&text->counts); i++) {
        const struct bzd_term_count *term = bzd_term_counts_at(&text->counts, i);
        const struct bzd_slice word = bzd_term_counts_word(&text->counts, term);
        const uint64_t was = bzd_term_count_posting(term, change->number, 0),
                       is = bzd_term_count_posting(term, change->number, 1);
        if (term->frequencies[1] > stats_out->top_frequency)
            stats_out->top_frequency = term->frequencies[1];
        if (was != is && (!change_posting(text, word, is, true) || !change_posting(text, word, was, false)))
            return false;
    }
    return true;
}

static bool has_same_text(uint64_t numbers, const struct bzd_field *fields,
                          const uint8_t *const versions[2]) {
    if (versions[0] == NULL || versions[1] == NULL)
        return false;
    for (; numbers != 0; numbers &= numbers - 1)
        if (!bzd_field_is_unchanged(&fields[__builtin_ctzll(numbers)], versions[0], versions[1]))
            return false;
    return true;
}

bool bzd_text_index_update(struct bzd_text_index *text, const struct bzd_field *fields,
                           const struct bzd_document_change *change) {
    struct bzd_document_stats stats = {0};
    bool is_done = true;
    if (has_same_text(text->state.fields, fields, change->versions)) {
        stats = bzd_documents_stats(&text->state.documents, change->number);
    } else {
        is_done = update_postings(text, fields, change, &stats);
        bzd_term_counts_clear(&text->counts, false);
    }
    stats.may_expire = change->may_expire;
    return is_done &&
           bzd_documents_set(&text->state.documents, &text->memory, change->number, change->address, stats);
}
