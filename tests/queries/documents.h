/**
 * @file
 * @brief The test data of document_model. A *document* has texts, tags, numbers and a vector. It is stored as
 * a hash or as JSON, and has a copy in plain arrays from which all results are predicted.
 *
 *     documents.c     the vocabulary, a toy stemmer, and every way to change a document
 *     searches.c      random searches, and their matches, scores and order
 *     rankings.c      the comparison of their rows
 *     expressions.c   random expressions, and their values
 *     pipelines.c     random pipelines, and their rows
 */
#ifndef BLITZDB_TESTS_DOCUMENTS_H
#define BLITZDB_TESTS_DOCUMENTS_H

#include <stdbool.h>
#include <string.h>

#include <blitzdb/aggregate.h>
#include <blitzdb/blitzdb.h>
#include <blitzdb/json.h>

#include "expect.h"
#include "rng.h"

#define OK(call) check(call, #call)
#define COUNT(array) (sizeof(array) / sizeof *(array))

enum { TITLE, BODY, TEXTS };
enum {
    WORDS_MAX = 2000,
    WORD_SIZE = 144,
    PASSAGE_MAX = 320,
    VALUES_MAX = 3,
    COLORS = 5,
    DIMENSIONS = 3,
    KEY_SIZE = 6
};
enum { PROPERTIES_MAX = 12, STRING_SIZE = 96 };

/** One string of a text field. */
struct passage {
    uint16_t words[PASSAGE_MAX]; /**< positions in the vocabulary */
    unsigned count;
    uint64_t style; /**< the seed of its capitals and separators */
};

/** In a hash, the body and the sizes have at most one value. A title never has more. */
struct document {
    uint32_t type; /**< 0 if the key does not exist */
    int64_t expire_at_ms;
    struct passage texts[TEXTS][VALUES_MAX];
    unsigned passage_counts[TEXTS];
    unsigned tags[VALUES_MAX], tag_count; /**< positions in ::colors */
    unsigned sizes[VALUES_MAX], size_count;
    int color, price; /**< -1 if missing */
    int stock;
    bool has_vector;
    float vector[DIMENSIONS];
};

/** The database, its only index, and the copy of its documents. */
struct corpus {
    struct rng rng;
    blitzdb *db;
    int64_t now_ms;
    struct document *documents;
    unsigned count, word_count;
    uint32_t type;
    bool has_huge_words; /**< The index keeps only the start of these, so it estimates their scores. */
    bool is_stemmed[TEXTS];
    double weights[TEXTS];
    uint64_t filter_seed; /**< the seed of the index's filter; 0 for none */
};

/** A text that grows, up to a size that no document reaches. */
struct text {
    char bytes[1 << 18];
    size_t size;
};

/** The value of a property or an expression. */
struct value {
    enum value_kind { NULL_VALUE, NUMBER_VALUE, STRING_VALUE } kind;
    double number;
    char string[STRING_SIZE];
};

/** The names and kinds of the properties that an expression may read. */
struct properties {
    const char *names[PROPERTIES_MAX];
    enum value_kind kinds[PROPERTIES_MAX];
    unsigned count;
};

/** A key that a search must return. */
struct match {
    unsigned number;
    double score;
};

/** A random filter and its matches. */
struct search {
    const blitzdb_filter *filter;
    uint32_t scorer;
    struct match *matches; /**< in the order of the keys */
    size_t count;
    /** false if the scores depend on huge words, or on which of the expired keys have been removed */
    bool has_scores;
    bool is_ranked; /**< true if the filter looks for words */
};

extern const char *const text_names[TEXTS];
extern const char *const colors[COLORS]; /**< in ascending order */
extern char vocabulary[WORDS_MAX][WORD_SIZE];
/** The fields that expressions read. document_values() returns their values. */
extern const struct properties document_properties;

static inline unsigned draw(struct corpus *corpus, size_t bound) {
    return (unsigned)rng_below(&corpus->rng, bound);
}

static inline bool is_expired(const struct corpus *corpus, const struct document *document) {
    return document->expire_at_ms != 0 && document->expire_at_ms <= corpus->now_ms;
}

__attribute__((format(printf, 2, 3))) void text_add(struct text *text, const char *format, ...);
void vocabulary_init(bool has_huge_words);
/** Returns a random position in the vocabulary. Early words are the commonest. */
unsigned random_word(struct corpus *corpus);
/** A ::blitzdb_stem_fn for the language "toy". `user` may point to the number of the call that fails. */
blitzdb_status toy_stem(void *user, const char *language, const char *word, size_t word_size, char *stem_out,
                        size_t *stem_size);
/** Appends a passage. If `marked` is not NULL, the words that it flags are put in brackets. */
void passage_print(const struct passage *passage, const bool *marked, struct text *text);
unsigned document_number(blitzdb_bytes key);
void document_values(const struct document *document, struct value values_out[]);
/** Returns true if the index has the document, or had it when it expired. */
bool document_is_indexed(const struct corpus *corpus, const struct document *document);
double document_distance(const struct document *document, const float near[DIMENSIONS]);
void document_replace(struct corpus *corpus, unsigned number);
/** Makes one random write. */
void corpus_change(struct corpus *corpus);

/** Returns the value of the expression that the seed generates. If `text` is not NULL, it receives the
 * expression. */
struct value expression_of(uint64_t seed, enum value_kind kind, const struct properties *properties,
                           const struct value values[], struct text *text);
bool value_is_true(struct value value);

/** Generates a search, whose filter is valid until the next call. The caller frees the matches. */
struct search search_generate(struct corpus *corpus);
/** Generates a search for one term. The flags tell which words of the vocabulary it matches in a title. */
struct search search_generate_term(struct corpus *corpus, const bool **title_forms_out);
/** Ends the program unless `fact` holds, and prints the search first. */
void search_demand(const struct search *search, bool fact, const char *what);
bool scores_agree(double a, double b);
/** Each runs a random query and ends the program at a wrong row. check_ranking() returns true if it compared
 * scores. */
bool check_ranking(struct corpus *corpus);
void check_highlight(struct corpus *corpus);
void check_nearest(struct corpus *corpus);
void check_pipeline(struct corpus *corpus);

#endif
