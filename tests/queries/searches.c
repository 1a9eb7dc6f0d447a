/* Random searches. Their matches and scores are computed from the copies, word by word, with the formulas of
 * docs/search.md. */
#include <math.h>

#include "documents.h"

enum {
    DEPTH = 3,
    NODES_MAX = 1 + 3 + 9 + 27,
    PHRASE_MAX = 3,
    STEMMED_SIZE_MAX = 60,
    PATTERN_SIZE_MAX = 100,
    FREQUENCY_MAX = 255
};

/** A part of the filter, with what its evaluation needs. */
struct node {
    enum { JOIN, TERM, PHRASE, OTHER } kind;
    blitzdb_filter filter;
    blitzdb_filter parts[3];
    const struct node *children[3];
    char operand[PHRASE_MAX * WORD_SIZE];
    bool is_scored; /**< It contains words, or an operator that scores other conditions. */
    bool has_field[TEXTS];
    bool is_form[TEXTS][WORDS_MAX]; /**< the words that a term matches in each of its fields */
    unsigned keys;                  /**< the number of keys that have the commonest of those words */
    unsigned words[PHRASE_MAX], word_count;
    float near[DIMENSIONS];
};

/** The search that was generated last, and the statistics of the index at that time. */
static struct {
    struct corpus *corpus;
    struct node nodes[NODES_MAX];
    size_t node_count;
    const struct node *last_term;
    bool seeks_words;
    uint32_t scorer;
    double keys, length;
    unsigned keys_with[WORDS_MAX];
} made;

/* Words */

static size_t character_size(const char *at) {
    return (unsigned char)*at >= 0xC0 ? 2 : 1;
}

static bool is_within_edits(const char *a, const char *b, int64_t edits) {
    if (*a == 0 && *b == 0)
        return true;
    if (*a != 0 && *b != 0 && strncmp(a, b, character_size(a)) == 0)
        return is_within_edits(a + character_size(a), b + character_size(b), edits);
    return edits > 0 &&
           ((*a != 0 && is_within_edits(a + character_size(a), b, edits - 1)) ||
            (*b != 0 && is_within_edits(a, b + character_size(b), edits - 1)) ||
            (*a != 0 && *b != 0 && is_within_edits(a + character_size(a), b + character_size(b), edits - 1)));
}

static bool matches_pattern(const char *pattern, const char *word) {
    if (*pattern == '*')
        return matches_pattern(pattern + 1, word) ||
               (*word != 0 && matches_pattern(pattern, word + character_size(word)));
    if (*pattern == 0 || *word == 0)
        return *pattern == *word;
    return *pattern == '?' ? matches_pattern(pattern + 1, word + character_size(word))
                           : *pattern == *word && matches_pattern(pattern + 1, word + 1);
}

static bool have_same_stem(const char *a, const char *b) {
    char stems[2][WORD_SIZE];
    size_t sizes[2] = {WORD_SIZE, WORD_SIZE};
    OK(toy_stem(NULL, "toy", a, strlen(a), stems[0], &sizes[0]));
    OK(toy_stem(NULL, "toy", b, strlen(b), stems[1], &sizes[1]));
    return strlen(a) <= STEMMED_SIZE_MAX && strlen(b) <= STEMMED_SIZE_MAX && sizes[0] == sizes[1] &&
           memcmp(stems[0], stems[1], sizes[0]) == 0;
}

static bool matches_word(const blitzdb_filter *filter, const char *word, bool is_stemmed) {
    const char *operand = filter->value.bytes.data;
    if (filter->test == BLITZDB_TEST_PREFIX)
        return strncmp(word, operand, strlen(operand)) == 0;
    if (filter->test == BLITZDB_TEST_FUZZY)
        return is_within_edits(operand, word, filter->upper.integer);
    if (filter->test == BLITZDB_TEST_PATTERN)
        return matches_pattern(operand, word);
    return strcmp(word, operand) == 0 || (is_stemmed && filter->flags == 0 && have_same_stem(word, operand));
}

/* Generation */

static blitzdb_datum datum_of(const char *text) {
    return (blitzdb_datum){BLITZDB_DATUM_BYTES, .bytes = {text, strlen(text)}};
}

static blitzdb_datum real_datum(double number) {
    return (blitzdb_datum){BLITZDB_DATUM_REAL, .real = number};
}

/** Makes a predicate that matches this word, or words like it. */
static void draw_predicate(struct node *node, const char *word, bool is_text) {
    static const uint32_t tests[] = {BLITZDB_TEST_PREFIX, BLITZDB_TEST_PATTERN, BLITZDB_TEST_FUZZY};
    struct corpus *corpus = made.corpus;
    const unsigned way = draw(corpus, 8);
    const uint32_t test =
        way < (strlen(word) > PATTERN_SIZE_MAX ? 1U : 2U + is_text) ? tests[way] : BLITZDB_TEST_EQUAL;
    size_t size = 0;
    for (const char *at = word; *at != 0; at += character_size(at)) {
        const bool is_changed = test != BLITZDB_TEST_EQUAL && draw(corpus, strlen(word)) < 2;
        if (is_changed && test == BLITZDB_TEST_PREFIX && size > 0)
            break;
        if (is_changed && test != BLITZDB_TEST_PREFIX) {
            node->operand[size++] = (test == BLITZDB_TEST_FUZZY ? "as" : "*?")[draw(corpus, 2)];
        } else {
            memcpy(node->operand + size, at, character_size(at));
            size += character_size(at);
        }
    }
    node->operand[size] = 0;
    node->filter = (blitzdb_filter){test, .value = datum_of(node->operand)};
    if (test == BLITZDB_TEST_FUZZY)
        node->filter.upper =
            (blitzdb_datum){BLITZDB_DATUM_INTEGER, .integer = 1 + draw(corpus, 1 + draw(corpus, 3))};
    if (test == BLITZDB_TEST_EQUAL && is_text && draw(corpus, 4) == 0)
        node->filter.flags = BLITZDB_FILTER_VERBATIM;
}

/** Equal neighbours in an OR would count as one term, so a term differs from the one before it unless
 * `may_repeat`. */
static void make_term(struct node *node, bool may_repeat) {
    struct corpus *corpus = made.corpus;
    const unsigned fields = 1 + draw(corpus, 3);
    node->kind = TERM;
    do
        draw_predicate(node, vocabulary[random_word(corpus)], true);
    while (!may_repeat && made.last_term != NULL && strcmp(made.last_term->operand, node->operand) == 0);
    made.last_term = node;
    for (unsigned field = 0; field < TEXTS; field++) {
        node->has_field[field] = fields >> field & 1;
        node->parts[field] = node->filter;
        node->parts[field].field = text_names[field];
        for (unsigned word = 0; word < corpus->word_count && node->has_field[field]; word++) {
            node->is_form[field][word] =
                matches_word(&node->filter, vocabulary[word], corpus->is_stemmed[field]);
            if (node->is_form[field][word] && made.keys_with[word] > node->keys)
                node->keys = made.keys_with[word];
        }
    }
    node->filter = fields == 3 ? (blitzdb_filter){BLITZDB_TEST_OR, .parts = node->parts, .part_count = 2}
                               : node->parts[fields - 1];
}

/** Most phrases are taken from a document. */
static void draw_phrase(struct node *node) {
    struct corpus *corpus = made.corpus;
    const unsigned field = draw(corpus, TEXTS), start = draw(corpus, 3);
    const struct passage *passage = corpus->documents[draw(corpus, corpus->count)].texts[field];
    size_t size = 0;
    node->kind = PHRASE;
    node->has_field[BODY] = field == BODY;
    node->word_count = 2 + draw(corpus, PHRASE_MAX - 1);
    for (unsigned i = 0; i < node->word_count; i++) {
        node->words[i] = start + i < passage->count ? passage->words[start + i] : random_word(corpus);
        size += (size_t)snprintf(node->operand + size, WORD_SIZE, "%s ", vocabulary[node->words[i]]);
    }
    node->filter =
        (blitzdb_filter){BLITZDB_TEST_EQUAL, 0, text_names[field], .value = datum_of(node->operand)};
}

/** Like a term, a phrase differs from the one before it. */
static void make_phrase(struct node *node) {
    do
        draw_phrase(node);
    while (made.last_term != NULL && strcmp(made.last_term->operand, node->operand) == 0);
    made.last_term = node;
}

static void make_other(struct node *node) {
    static const char *const optional_fields[] = {"body", "title", "tags", "sizes", "price"};
    struct corpus *corpus = made.corpus;
    const unsigned way = draw(corpus, 6), low = draw(corpus, 20);
    node->kind = OTHER;
    if (way < 2) {
        draw_predicate(node, colors[draw(corpus, COLORS)], false);
        node->filter.field = way == 0 ? "tags" : "color";
    } else if (way < 4) {
        node->filter = (blitzdb_filter){BLITZDB_TEST_RANGE, 0, way == 2 ? "sizes" : "price", real_datum(low),
                                        .upper = real_datum(low + draw(corpus, 10))};
    } else if (way == 4) {
        node->filter =
            (blitzdb_filter){BLITZDB_TEST_PRESENT, .field = optional_fields[low % COUNT(optional_fields)]};
    } else {
        for (unsigned i = 0; i < DIMENSIONS; i++)
            node->near[i] = (float)draw(corpus, 8);
        node->filter = (blitzdb_filter){BLITZDB_TEST_WITHIN,
                                        0,
                                        "vector",
                                        {BLITZDB_DATUM_BYTES, .bytes = {node->near, sizeof node->near}},
                                        .upper = real_datum(low + 0.1)};
    }
}

static struct node *new_node(void) {
    return memset(&made.nodes[made.node_count++], 0, sizeof(struct node));
}

static const struct node *make_node(unsigned depth, uint32_t parent, bool is_negated) {
    static const uint32_t joins[] = {BLITZDB_TEST_AND,      BLITZDB_TEST_AND,   BLITZDB_TEST_OR,
                                     BLITZDB_TEST_OR,       BLITZDB_TEST_OR,    BLITZDB_TEST_NOT,
                                     BLITZDB_TEST_OPTIONAL, BLITZDB_TEST_WEIGHT};
    struct corpus *corpus = made.corpus;
    struct node *node = new_node();
    const unsigned way = draw(corpus, 8);
    if (draw(corpus, DEPTH + 1) >= depth) {
        if (way < 5)
            make_term(node, parent == BLITZDB_TEST_AND);
        else
            (way == 5 ? make_phrase : make_other)(node);
        node->is_scored = node->kind != OTHER;
        made.seeks_words |= node->is_scored && !is_negated;
        return node;
    }
    const uint32_t test = joins[way];
    node->filter =
        (blitzdb_filter){test, .parts = node->parts, .part_count = (way < 5 ? 2 : 1) + draw(corpus, 2)};
    node->is_scored = test == BLITZDB_TEST_OPTIONAL || test == BLITZDB_TEST_WEIGHT;
    made.seeks_words |= node->is_scored && !is_negated;
    if (test == BLITZDB_TEST_WEIGHT)
        node->filter.value = real_datum((1 + draw(corpus, 8)) / 2.0);
    for (size_t i = 0; i < node->filter.part_count; i++) {
        node->children[i] = make_node(depth - 1, i > 0 ? test : 0, is_negated || test == BLITZDB_TEST_NOT);
        node->parts[i] = node->children[i]->filter;
        node->is_scored |= node->children[i]->is_scored;
    }
    return node;
}

/* Evaluation */

/** The words of one document. */
struct counts {
    const struct document *document;
    uint16_t of[TEXTS][WORDS_MAX];
    double length, highest;
};

static void count_words(const struct document *document, struct counts *counts) {
    counts->document = document;
    counts->length = counts->highest = 0;
    for (unsigned field = 0; field < TEXTS; field++) {
        memset(counts->of[field], 0, made.corpus->word_count * sizeof(uint16_t));
        for (unsigned i = 0; i < document->passage_counts[field]; i++) {
            const struct passage *passage = &document->texts[field][i];
            counts->length += passage->count;
            for (unsigned at = 0; at < passage->count; at++) {
                uint16_t *count = &counts->of[field][passage->words[at]];
                *count = (uint16_t)(*count + (*count < FREQUENCY_MAX));
                counts->highest = fmax(counts->highest, *count);
            }
        }
    }
}

static double score_of(const struct counts *counts, double frequency, double keys) {
    if (made.scorer == BLITZDB_SCORER_DISMAX)
        return frequency;
    if (made.scorer == BLITZDB_SCORER_TFIDF || made.scorer == BLITZDB_SCORER_TFIDF_DOCNORM)
        return frequency * log2(1 + made.keys / keys) /
               (made.scorer == BLITZDB_SCORER_TFIDF ? counts->highest : counts->length);
    const double relative_length = counts->length / (made.length / made.keys);
    return log(1 + (made.keys - keys + 0.5) / (keys + 0.5)) * frequency * 2.2 /
           (frequency + 1.2 * (0.25 + 0.75 * relative_length));
}

/* The functions below return the score of a document that matches, and -1 for any other. */

static double evaluate_term(const struct node *node, const struct counts *counts) {
    double frequency = 0;
    for (unsigned field = 0; field < TEXTS; field++)
        for (unsigned word = 0; word < made.corpus->word_count; word++)
            if (node->is_form[field][word])
                frequency += made.corpus->weights[field] * counts->of[field][word];
    return frequency > 0 ? score_of(counts, frequency, node->keys) : -1;
}

/** A phrase must be inside one string. */
static double evaluate_phrase(const struct node *node, const struct counts *counts) {
    const unsigned field = node->has_field[BODY] ? BODY : TITLE;
    bool is_found = false;
    double score = 0;
    for (unsigned i = 0; i < counts->document->passage_counts[field]; i++) {
        const struct passage *passage = &counts->document->texts[field][i];
        for (unsigned at = 0; at + node->word_count <= passage->count; at++) {
            unsigned same = 0;
            while (same < node->word_count && passage->words[at + same] == node->words[same])
                same++;
            is_found |= same == node->word_count;
        }
    }
    for (unsigned i = 0; i < node->word_count && is_found; i++)
        score += score_of(counts, made.corpus->weights[field] * counts->of[field][node->words[i]],
                          made.keys_with[node->words[i]]);
    return is_found ? score : -1;
}

static bool passes_other(const struct node *node, const struct document *document) {
    const blitzdb_filter *filter = &node->filter;
    const bool wants_any = filter->test == BLITZDB_TEST_PRESENT;
    const double low = wants_any ? 0 : filter->value.real, high = wants_any ? HUGE_VAL : filter->upper.real;
    bool passes = false;
    for (unsigned field = 0; field < TEXTS; field++)
        passes |= strcmp(filter->field, text_names[field]) == 0 && document->passage_counts[field] > 0;
    for (unsigned i = 0; strcmp(filter->field, "tags") == 0 && i < document->tag_count; i++)
        passes |= wants_any || matches_word(filter, colors[document->tags[i]], false);
    for (unsigned i = 0; strcmp(filter->field, "sizes") == 0 && i < document->size_count; i++)
        passes |= document->sizes[i] >= low && document->sizes[i] <= high;
    if (strcmp(filter->field, "color") == 0)
        return document->color >= 0 && matches_word(filter, colors[document->color], false);
    if (strcmp(filter->field, "price") == 0)
        return document->price / 2.0 >= low && document->price / 2.0 <= high;
    return passes || (filter->test == BLITZDB_TEST_WITHIN && document->has_vector &&
                      document_distance(document, node->near) <= high);
}

static double evaluate(const struct node *node, const struct counts *counts) {
    if (node->kind != JOIN)
        return node->kind == TERM     ? evaluate_term(node, counts)
               : node->kind == PHRASE ? evaluate_phrase(node, counts)
                                      : passes_other(node, counts->document) - 1;
    const uint32_t test = node->filter.test;
    double sum = 0, best = 0;
    size_t matched = 0, scored = 0;
    for (size_t i = 0; i < node->filter.part_count; i++) {
        const double score = evaluate(node->children[i], counts);
        matched += score >= 0;
        scored += node->children[i]->is_scored;
        sum += test == BLITZDB_TEST_OPTIONAL && !node->children[i]->is_scored ? score >= 0 : fmax(score, 0);
        best = fmax(score, best);
    }
    if (test == BLITZDB_TEST_NOT)
        return matched == 0 ? 0 : -1;
    if (test == BLITZDB_TEST_OR)
        return matched == 0 ? -1 : made.scorer == BLITZDB_SCORER_DISMAX ? best : sum;
    if (test != BLITZDB_TEST_OPTIONAL && matched < node->filter.part_count)
        return -1;
    return test == BLITZDB_TEST_WEIGHT ? (scored > 0 ? sum : 1) * node->filter.value.real : sum;
}

static void read_keys(void *keys, const blitzdb_index_info *info) {
    *(uint64_t *)keys = info->keys;
}

/** Computes the statistics of the index, which include expired keys until they are removed. Returns false if
 * only some of those have been removed. */
static bool count_statistics(struct corpus *corpus) {
    const blitzdb_query finish_build = {sizeof finish_build, "documents", .limit = 1};
    uint64_t keys = 0, live = 0;
    struct counts counts;
    OK(blitzdb_query_execute(corpus->db, &finish_build, NULL, NULL));
    OK(blitzdb_index_describe(corpus->db, "documents", read_keys, &keys));
    for (const struct document *it = corpus->documents; it < corpus->documents + corpus->count; it++)
        live += document_is_indexed(corpus, it) && !is_expired(corpus, it);
    made.keys = made.length = 0;
    memset(made.keys_with, 0, sizeof made.keys_with);
    for (const struct document *it = corpus->documents; it < corpus->documents + corpus->count; it++) {
        if (!document_is_indexed(corpus, it) || (is_expired(corpus, it) && keys == live))
            continue;
        count_words(it, &counts);
        made.keys++;
        made.length += counts.length;
        for (unsigned word = 0; word < corpus->word_count; word++)
            made.keys_with[word] += counts.of[TITLE][word] + counts.of[BODY][word] > 0;
    }
    expect(live <= keys && (double)keys <= made.keys, "the index counts its keys");
    return (double)keys == made.keys && !corpus->has_huge_words;
}

static struct search begin_search(struct corpus *corpus) {
    made.corpus = corpus;
    made.node_count = 0;
    made.last_term = NULL;
    made.seeks_words = false;
    made.scorer = draw(corpus, 2) ? BLITZDB_SCORER_BM25 : draw(corpus, BLITZDB_SCORER_CONSTANT + 1);
    const struct search search = {&made.nodes->filter, made.scorer,
                                  calloc(corpus->count, sizeof(struct match)),
                                  .has_scores = count_statistics(corpus)};
    expect(search.matches != NULL, "memory for the matches");
    return search;
}

static void find_matches(struct search *search) {
    const struct corpus *corpus = made.corpus;
    struct counts counts;
    double best = 0;
    for (unsigned number = 0; number < corpus->count; number++) {
        const struct document *document = &corpus->documents[number];
        if (!document_is_indexed(corpus, document) || is_expired(corpus, document))
            continue;
        count_words(document, &counts);
        const double score = evaluate(made.nodes, &counts);
        if (score >= 0)
            search->matches[search->count++] = (struct match){number, score};
        best = fmax(best, score);
    }
    for (struct match *match = search->matches; match < search->matches + search->count; match++)
        match->score = made.scorer == BLITZDB_SCORER_BM25_TANH               ? tanh(match->score / 4)
                       : made.scorer == BLITZDB_SCORER_BM25_NORM && best > 0 ? match->score / best
                       : made.scorer == BLITZDB_SCORER_CONSTANT              ? 1
                                                                             : match->score;
}

struct search search_generate(struct corpus *corpus) {
    struct search search = begin_search(corpus);
    (void)make_node(DEPTH, 0, false);
    search.is_ranked = made.seeks_words;
    find_matches(&search);
    return search;
}

struct search search_generate_term(struct corpus *corpus, const bool **title_forms_out) {
    struct search search = begin_search(corpus);
    make_term(new_node(), true);
    *title_forms_out = made.nodes->is_form[TITLE];
    find_matches(&search);
    return search;
}

static void print_filter(const blitzdb_filter *filter, int indent) {
    const bool has_text = filter->value.kind == BLITZDB_DATUM_BYTES && filter->test != BLITZDB_TEST_WITHIN;
    (void)fprintf(stderr, "%*stest %u flags %u %s '%s' %g %g\n", indent, "", filter->test, filter->flags,
                  filter->field != NULL ? filter->field : "",
                  has_text ? (const char *)filter->value.bytes.data : "", filter->value.real,
                  filter->upper.real + (double)filter->upper.integer);
    for (size_t i = 0; i < filter->part_count; i++)
        print_filter(&filter->parts[i], indent + 2);
}

void search_demand(const struct search *search, bool fact, const char *what) {
    if (!fact) {
        (void)fprintf(stderr, "%s, stemmed %d %d, weights %g %g, scorer %u, %zu matches of %g\n",
                      blitzdb_type_name(made.corpus->type), made.corpus->is_stemmed[TITLE],
                      made.corpus->is_stemmed[BODY], made.corpus->weights[TITLE], made.corpus->weights[BODY],
                      search->scorer, search->count, made.keys);
        print_filter(search->filter, 0);
    }
    expect(fact, what);
}
