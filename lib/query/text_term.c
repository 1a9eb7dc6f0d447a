#include "query/text_term.h"

#include "base/elementary.h"
#include "query/datum.h"
#include "text/word_match.h"

static bool has_prefix(struct bzd_slice word, struct bzd_slice prefix) {
    return word.size >= prefix.size && bzd_slice_equal(bzd_slice_of(word.data, prefix.size), prefix);
}

static struct bzd_slice after(struct bzd_slice word, size_t size) {
    return bzd_slice_of((const uint8_t *)word.data + size, word.size - size);
}

/** Adds a word to the forms of a term. `run` must be the word's first run of postings (text/posting_leaf.h).
 */
static void add_form(struct bzd_execution *execution, struct bzd_term *term,
                     const struct bzd_posting_run *run, uint64_t fields) {
    if (term->form_count == term->capacity) {
        struct bzd_form *forms = bzd_execution_grow(execution, term->forms, term->form_count,
                                                    4 * term->capacity + 1, sizeof *forms);
        if (forms == NULL)
            return;
        term->forms = forms;
        term->capacity = 4 * term->capacity + 1;
    }
    const uint64_t count = bzd_postings_count(execution->view.text.postings, run);
    term->forms[term->form_count++] = (struct bzd_form){run->word, fields};
    term->cost += count;
    term->documents = count > term->documents ? count : term->documents;
    term->needs_text |= run->word.size == BZD_WORD_SIZE_MAX;
}

static void add_word(struct bzd_execution *execution, struct bzd_term *term, struct bzd_slice word,
                     uint64_t fields) {
    struct bzd_posting_run run;
    word.size = word.size < BZD_WORD_SIZE_MAX ? word.size : BZD_WORD_SIZE_MAX;
    if (bzd_postings_seek(execution->view.text.postings, word, 0, &run) && bzd_slice_equal(run.word, word))
        add_form(execution, term, &run, fields);
}

/** Adds the other words that have the same stem as `word`. */
static void add_stem_variants(struct bzd_execution *execution, struct bzd_term *term, struct bzd_slice word,
                              uint64_t fields) {
    const struct bzd_text_state *text = &execution->view.text;
    uint8_t room[2][BZD_WORD_SIZE_MAX];
    const struct bzd_slice link = {room[0], bzd_stemmer_link(&text->stemmer, word, room[0])};
    const struct bzd_slice stem = {room[0] + 1, link.size - 2};
    size_t size = link.size;
    /* The dictionary has no stem link (index/text_index.h) for a word that is its own stem, so the stem is
     * added separately. That is correct only if stemming leaves the stem unchanged. */
    if (size > 0 && stem.size <= BZD_STEMMED_SIZE_MAX && !bzd_slice_equal(stem, word)) {
        size = bzd_stemmer_link(&text->stemmer, stem, room[1]);
        if (bzd_slice_equal(link, bzd_slice_of(room[1], size)))
            add_word(execution, term, stem, fields);
    }
    if (size == 0) {
        bzd_execution_fail(execution, BLITZDB_NO_MEMORY, NULL, "the stemmer has run out of memory");
        return;
    }
    struct bzd_posting_run run;
    for (bool goes_on = bzd_postings_seek(text->postings, link, 0, &run);
         goes_on && has_prefix(run.word, link) && bzd_execution_step(execution, 1);
         goes_on = bzd_postings_next_word(text->postings, &run))
        if (!bzd_slice_equal(after(run.word, link.size), word))
            add_word(execution, term, after(run.word, link.size), fields);
}

/** Returns the bytes with which every match of a predicate begins. */
static struct bzd_slice common_prefix(const struct bzd_word_test *test) {
    struct bzd_slice prefix =
        test->filter->test == BLITZDB_TEST_PATTERN ? bzd_pattern_prefix(test->operand) : test->operand;
    if (test->filter->test == BLITZDB_TEST_FUZZY || test->filter->test == BLITZDB_TEST_RANGE)
        prefix.size = 0;
    prefix.size = prefix.size < BZD_WORD_SIZE_MAX ? prefix.size : BZD_WORD_SIZE_MAX;
    return prefix;
}

/** Finds the first word of the dictionary that can match a predicate. It skips the empty word and the stem
 * links. */
static bool seek_first(const struct bzd_text_node *postings, const struct bzd_word_test *test,
                       struct bzd_posting_run *run_out) {
    static const uint8_t after_links = BZD_LINK_MARK + 1;
    struct bzd_slice start = test->filter->test == BLITZDB_TEST_RANGE ? test->operand : common_prefix(test);
    start.size = start.size > 0
                     ? strnlen(start.data, start.size < BZD_WORD_SIZE_MAX ? start.size : BZD_WORD_SIZE_MAX)
                     : 0;
    if (start.size == 0 || *(const uint8_t *)start.data < after_links)
        start = bzd_slice_of(&after_links, 1);
    return bzd_postings_seek(postings, start, 0, run_out);
}

/** Moves to the first word that does not begin with the first `size` bytes of the current word. */
static bool skip_prefix(const struct bzd_text_node *postings, struct bzd_posting_run *run, size_t size) {
    uint8_t next[BZD_WORD_SIZE_MAX];
    memcpy(next, run->word.data, size);
    while (size > 0 && ++next[size - 1] == 0)
        size--;
    return size > 0 && bzd_postings_seek(postings, bzd_slice_of(next, size), 0, run);
}

/**
 * Adds the words of the dictionary that pass a test. A word that was truncated in the dictionary is added
 * unless its prefix rules it out. Such a word is later checked against the document's text.
 */
static void add_matches(struct bzd_execution *execution, struct bzd_term *term, struct bzd_word_test *test,
                        uint64_t fields) {
    const struct bzd_text_node *postings = execution->view.text.postings;
    const blitzdb_field *field = &execution->view.fields[__builtin_ctzll(fields)].is;
    const blitzdb_filter *filter = test->filter;
    const struct bzd_slice prefix = common_prefix(test);
    const bool has_upper = filter->test == BLITZDB_TEST_RANGE && filter->upper.kind == BLITZDB_DATUM_BYTES;
    struct bzd_posting_run run;
    for (bool goes_on = seek_first(postings, test, &run);
         goes_on && has_prefix(run.word, prefix) &&
         bzd_execution_spend(execution, BZD_POSTINGS_PER_KEY / 2);) {
        if (has_upper && bzd_words_compare(field, run.word, bzd_datum_bytes(&filter->upper)) > 0)
            return;
        if (bzd_word_test_word(execution, test, field, run.word) ||
            (run.word.size == BZD_WORD_SIZE_MAX && test->dead_prefix_size == 0))
            add_form(execution, term, &run, fields);
        goes_on = test->dead_prefix_size > 0 ? skip_prefix(postings, &run, test->dead_prefix_size)
                                             : bzd_postings_next_word(postings, &run);
    }
}

/** Returns those of `fields` that have `flag`, which is one of ::blitzdb_field_flags. */
static uint64_t fields_with(const struct bzd_execution *execution, uint64_t fields, uint32_t flag) {
    for (unsigned i = 0; i < execution->view.declared->field_count; i++)
        if ((execution->view.fields[i].is.flags & flag) == 0)
            fields &= ~((uint64_t)1 << i);
    return fields;
}

static void compute_idf(const struct bzd_execution *execution, struct bzd_term *term) {
    const double all = (double)execution->key_count, some = (double)term->documents;
    if (term->documents == 0)
        return;
    term->idf = (float)(execution->query.scorer >= BLITZDB_SCORER_TFIDF
                            ? bzd_log2(1 + all / some)
                            : bzd_log(1 + (all - some + 0.5) / (some + 0.5)));
}

/**
 * Adds a term for each remaining word of a phrase to the list of terms. Returns the new head of the list,
 * which is the rarest term.
 */
static struct bzd_term *add_phrase(struct bzd_execution *execution, struct bzd_term *rarest,
                                   const blitzdb_field *field, struct bzd_slice rest, uint64_t fields) {
    struct bzd_slice word;
    for (size_t at = 0; bzd_words_next(field, rest, &at, &word) && bzd_execution_step(execution, 1);) {
        struct bzd_term *term = bzd_execution_alloc(execution, 1, sizeof *term);
        if (term == NULL)
            break;
        add_word(execution, term, word, fields);
        compute_idf(execution, term);
        struct bzd_term **link = term->cost < rarest->cost ? &rarest : &rarest->next;
        term->next = *link;
        *link = term;
        rarest->needs_text = true;
    }
    return rarest;
}

struct bzd_term *bzd_terms_create(struct bzd_execution *execution, struct bzd_word_test *test,
                                  uint64_t fields) {
    const blitzdb_field *field = &execution->view.fields[__builtin_ctzll(fields)].is;
    const uint64_t stemmed = fields & ~fields_with(execution, fields, BLITZDB_FIELD_NO_STEM);
    struct bzd_term *term = bzd_execution_alloc(execution, 1, sizeof *term);
    struct bzd_slice word, second, rest = {NULL, 0};
    size_t at = 0;
    if (term == NULL)
        return NULL;
    if (test->filter->test != BLITZDB_TEST_EQUAL) {
        add_matches(execution, term, test, fields);
    } else if (test->operand.size == 0) {
        add_word(execution, term, bzd_slice_of("", 0), fields);
    } else if (bzd_words_next(field, test->operand, &at, &word)) {
        add_word(execution, term, word, fields);
        rest = after(test->operand, at);
        if (execution->view.text.stemmer.stem != NULL && stemmed != 0 && word.size <= BZD_STEMMED_SIZE_MAX &&
            (test->filter->flags & BLITZDB_FILTER_VERBATIM) == 0 &&
            !bzd_words_next(field, test->operand, &at, &second))
            add_stem_variants(execution, term, word, stemmed);
    }
    compute_idf(execution, term);
    term = add_phrase(execution, term, field, rest, fields);
    return execution->status == BLITZDB_OK ? term : NULL;
}
