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

/**
 * Adds the stem link of a word that may be new, or removes the link of a word that has no postings left. A
 * word that is its own stem needs no link. Returns false if memory runs out.
 */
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

/** The fields that differ between the versions of a document. */
struct changed_fields {
    uint64_t numbers;  /**< a bit for each field */
    bool skips_values; /**< the fields are JSON fields, and only their changed values are counted */
    struct bzd_json_difference differences[BLITZDB_INDEX_FIELDS_MAX]; /**< valid if `skips_values` is set */
};

/** The state of counting the words of some fields in both versions of a document. */
struct counting {
    struct bzd_term_counts *counts;
    const blitzdb_field *field;
    unsigned number, version; /* the field and the version that are being read */
    uint64_t lengths[2];      /* the number of words so far in each version */
    unsigned tops[2];         /* the highest frequency in each version */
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
        counting->lengths[counting->version]++;
        counting->has_failed =
            !bzd_term_counts_add(counting->counts, bzd_words_fold_into(folded, sizeof folded, word),
                                 counting->number, counting->version);
    }
    return !counting->has_failed;
}

/** Counts the words of the changed fields. Returns false if there is no memory. */
static bool count_fields(struct counting *counting, const struct bzd_field *fields,
                         const struct changed_fields *changed, const uint8_t *const versions[2]) {
    for (uint64_t numbers = changed->numbers; numbers != 0; numbers &= numbers - 1) {
        const struct bzd_field *field = &fields[counting->number = (unsigned)__builtin_ctzll(numbers)];
        const struct bzd_json_difference *difference = &changed->differences[counting->number];
        counting->field = &field->is;
        for (counting->version = changed->skips_values && !difference->removes; counting->version < 2;
             counting->version++) {
            const uint8_t *entry = versions[counting->version];
            if (entry == NULL)
                continue;
            const bool is_read = changed->skips_values
                                     ? bzd_json_field_each_value(field->json, entry, difference, count_words,
                                                                 counting) != BLITZDB_NO_MEMORY
                                     : bzd_field_each_value(field, entry, 0, count_words, counting);
            if (!is_read || counting->has_failed)
                return false;
        }
    }
    return true;
}

static unsigned field_of(uint64_t posting) {
    return (unsigned)(posting >> BZD_POSTING_FIELD_SHIFT) % BLITZDB_INDEX_FIELDS_MAX;
}

/** Returns a document's first posting for a word in any field other than `field`, or 0 if there is none. */
static uint64_t find_other_posting(const struct bzd_text_index *text, struct bzd_slice word,
                                   uint32_t document, unsigned field) {
    struct bzd_posting_run run;
    for (uint64_t posting = (uint64_t)document << BZD_POSTING_DOCUMENT_SHIFT;
         bzd_postings_seek(text->state.postings, word, posting, &run); posting++) {
        posting = run.upper | *run.at;
        if (posting >> BZD_POSTING_DOCUMENT_SHIFT != document || !bzd_slice_equal(run.word, word))
            break;
        if (field_of(posting) != field)
            return posting;
    }
    return 0;
}

/**
 * Replaces the posting of a term if it differs between the old and the new document. If several fields
 * contain the word, the postings of all but the first field have ::BZD_POSTING_REPEATS. Unless all fields
 * were counted, the existing postings are searched to find that first field.
 */
static bool update_term(struct bzd_text_index *text, struct bzd_term_count *term, uint32_t document,
                        bool has_counted_all) {
    const struct bzd_slice word = bzd_term_counts_word(&text->counts, term);
    uint64_t other = 0;
    if (!has_counted_all) {
        if (term->frequencies[0] != term->frequencies[1])
            other = find_other_posting(text, word, document, term->field);
        term->repeats[0] = term->repeats[1] = other != 0 && field_of(other) < term->field;
    }
    const uint64_t was = bzd_term_count_posting(term, document, 0),
                   is = bzd_term_count_posting(term, document, 1);
    if (was != is && (!change_posting(text, word, is, true) || !change_posting(text, word, was, false)))
        return false;
    /*
     * If this field gains or loses the word, a later field stops or starts being the first that has it, so
     * that field's REPEATS flag is flipped.
     */
    return other == 0 || term->repeats[0] || (was != 0 && is != 0) ||
           (change_posting(text, word, other ^ BZD_POSTING_REPEATS, true) &&
            change_posting(text, word, other, false));
}

/**
 * Turns the counts of a term, which cover only the changed values, into its old and new frequency in the
 * whole field. The old frequency is read from the index. Returns false if the new frequency is unknown,
 * because the old one is capped and the word has become rarer.
 */
static bool complete_term(const struct bzd_text_index *text, struct bzd_term_count *term, uint32_t document) {
    const struct bzd_slice word = bzd_term_counts_word(&text->counts, term);
    const uint64_t first = (uint64_t)document << BZD_POSTING_DOCUMENT_SHIFT | (unsigned)term->field
                                                                                  << BZD_POSTING_FIELD_SHIFT;
    struct bzd_posting_run run;
    if (!bzd_postings_seek(text->state.postings, word, first, &run) ||
        ((run.upper | *run.at) ^ first) >> BZD_POSTING_FIELD_SHIFT != 0 || !bzd_slice_equal(run.word, word))
        return true;
    const unsigned was = *run.at & BZD_FREQUENCY_MAX, is = was - term->frequencies[0] + term->frequencies[1];
    term->frequencies[0] = (uint8_t)was;
    term->frequencies[1] = is < BZD_FREQUENCY_MAX ? (uint8_t)is : BZD_FREQUENCY_MAX;
    return was < BZD_FREQUENCY_MAX || is >= was;
}

/**
 * Finds the highest frequency in each version. With `skips_values`, it first calls complete_term() for each
 * term, and returns false if that fails.
 */
static bool sum_up(struct counting *counting, const struct bzd_text_index *text, uint32_t document,
                   bool skips_values) {
    for (size_t i = 0; i < bzd_term_counts_size(counting->counts); i++) {
        struct bzd_term_count *term = bzd_term_counts_at(counting->counts, i);
        if (skips_values && !complete_term(text, term, document))
            return false;
        for (unsigned version = 0; version < 2; version++)
            if (term->frequencies[version] > counting->tops[version])
                counting->tops[version] = term->frequencies[version];
    }
    return true;
}

/** Updates the postings of the changed fields. `stats_out` receives the new statistics. */
static bool update_postings(struct bzd_text_index *text, const struct bzd_field *fields,
                            struct changed_fields *changed, const struct bzd_document_change *change,
                            struct bzd_document_stats *stats_out) {
    const bool counts_all = changed->numbers == text->state.fields && !changed->skips_values;
    const struct bzd_document_stats old = counts_all
                                              ? (struct bzd_document_stats){0}
                                              : bzd_documents_stats(&text->state.documents, change->number);
    struct counting counting = {.counts = &text->counts};
    if (!count_fields(&counting, fields, changed, change->versions))
        return false;
    const bool is_complete = sum_up(&counting, text, change->number, changed->skips_values);
    const uint64_t length = counting.lengths[1] + (counts_all ? 0 : old.length - counting.lengths[0]);
    /*
     * If the stored length is capped, or the most frequent word may have become rarer, the new statistics
     * cannot be derived from the old ones. All fields are then counted. A highest frequency of 1 cannot fall
     * while the document has any word left. If complete_term() has failed, the changed fields are counted
     * again in full.
     */
    const bool loses_top = counting.tops[0] == old.top_frequency && counting.tops[1] < counting.tops[0] &&
                           (old.top_frequency > 1 || length == 0);
    if (!is_complete ||
        (!counts_all && changed->numbers != 0 && (old.length == BZD_DOCUMENT_LENGTH_MAX || loses_top))) {
        bzd_term_counts_clear(&text->counts, false);
        changed->numbers = is_complete ? text->state.fields : changed->numbers;
        changed->skips_values = false;
        return update_postings(text, fields, changed, change, stats_out);
    }
    *stats_out = old;
    stats_out->length =
        (length < BZD_DOCUMENT_LENGTH_MAX ? length : BZD_DOCUMENT_LENGTH_MAX) & BZD_DOCUMENT_LENGTH_MAX;
    if (counting.tops[1] > stats_out->top_frequency)
        stats_out->top_frequency = counting.tops[1] & BZD_FREQUENCY_MAX;
    for (size_t i = 0; i < bzd_term_counts_size(&text->counts); i++)
        if (!update_term(text, bzd_term_counts_at(&text->counts, i), change->number, counts_all))
            return false;
    return true;
}

/**
 * Compares each field of `changed->numbers` in the two versions, and clears the bits of the unchanged fields.
 */
static void find_changed(struct changed_fields *changed, const struct bzd_field *fields,
                         const uint8_t *const versions[2]) {
    changed->skips_values = false;
    for (uint64_t left = versions[0] != NULL && versions[1] != NULL ? changed->numbers : 0; left != 0;
         left &= left - 1) {
        const unsigned number = (unsigned)__builtin_ctzll(left);
        const struct bzd_json_difference *difference = &changed->differences[number];
        changed->differences[number] = bzd_field_compare(&fields[number], versions[0], versions[1]);
        if (!difference->removes && !difference->adds)
            changed->numbers ^= (uint64_t)1 << number;
        else
            changed->skips_values |= bzd_json_difference_has_unchanged(difference);
    }
}

bool bzd_text_index_update(struct bzd_text_index *text, const struct bzd_field *fields,
                           const struct bzd_document_change *change) {
    struct changed_fields changed; /* The structure is large, so it is not zeroed. */
    changed.numbers = text->state.fields;
    find_changed(&changed, fields, change->versions);
    struct bzd_document_stats stats = {0};
    const bool is_done = update_postings(text, fields, &changed, change, &stats);
    bzd_term_counts_clear(&text->counts, false);
    stats.may_expire = change->may_expire;
    return is_done &&
           bzd_documents_set(&text->state.documents, &text->memory, change->number, change->address, stats);
}
