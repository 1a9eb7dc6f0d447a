/* Runs searches, and compares their rows with the matches that searches.c has predicted. */
#include <math.h>

#include "documents.h"

/** A query in progress. */
struct trial {
    struct corpus *corpus;
    struct search search;
    struct match *found; /**< the rows of the first query, with the library's scores */
    int *prices;         /**< the price of each of those rows at that time */
    size_t count, position;
    bool writes;
    const bool *forms;
    float near[DIMENSIONS];
};

bool scores_agree(double a, double b) {
    return fabs(a - b) <= 1e-4 * fmax(fabs(a), fabs(b));
}

static int compare_numbers(const void *a, const void *b) {
    return (int)((const struct match *)a)->number - (int)((const struct match *)b)->number;
}

/** Returns the match that a row stands for. */
static const struct match *match_of(const struct trial *trial, const blitzdb_row *row) {
    const struct match wanted = {document_number(row->key), 0};
    const struct match *match =
        bsearch(&wanted, trial->search.matches, trial->search.count, sizeof wanted, compare_numbers);
    if (match == NULL)
        (void)fprintf(stderr, "key %u\n", wanted.number);
    search_demand(&trial->search, match != NULL, "a row matches the filter");
    return match;
}

static struct trial begin_trial(struct corpus *corpus, struct search search) {
    const struct trial trial = {corpus, search, calloc(search.count + 1, sizeof(struct match)),
                                .prices = calloc(search.count + 1, sizeof(int))};
    expect(trial.found != NULL && trial.prices != NULL, "memory for the rows");
    return trial;
}

static void execute(struct trial *trial, blitzdb_query query, blitzdb_row_fn fn) {
    blitzdb_error error;
    query.struct_size = sizeof query;
    query.index = "documents";
    query.filter = trial->search.filter;
    query.scorer = trial->search.scorer;
    query.error = &error;
    search_demand(&trial->search, blitzdb_query_execute(trial->corpus->db, &query, fn, trial) == BLITZDB_OK,
                  error.text);
}

static void end_trial(struct trial *trial) {
    free(trial->search.matches);
    free(trial->found);
    free(trial->prices);
}

/** Records a row, which must follow the last one in the order of `value` and then of the key. */
static void record(struct trial *trial, unsigned number, double value, bool is_ordered) {
    search_demand(&trial->search, trial->count < trial->search.count, "there are no more rows than matches");
    for (size_t i = 0; i < trial->count; i++)
        search_demand(&trial->search, trial->found[i].number != number, "a key is returned once");
    if (is_ordered && trial->count > 0) {
        const struct match *last = &trial->found[trial->count - 1];
        search_demand(&trial->search, last->score < value || (last->score == value && last->number < number),
                      "the rows are in order, and keys break ties");
    }
    trial->prices[trial->count] = trial->corpus->documents[number].price;
    trial->found[trial->count++] = (struct match){number, value};
}

static int take_scored(void *user, const blitzdb_row *row) {
    struct trial *trial = user;
    const struct match *match = match_of(trial, row);
    const bool agrees = !trial->search.has_scores || scores_agree(match->score, row->columns->real);
    if (!agrees)
        (void)fprintf(stderr, "key %u scores %.7g instead of %.7g\n", match->number, row->columns->real,
                      match->score);
    search_demand(&trial->search, agrees, "the score follows the formula");
    record(trial, match->number, -row->columns->real, trial->search.is_ranked);
    return 0;
}

static int take_page(void *user, const blitzdb_row *row) {
    struct trial *trial = user;
    const size_t at = trial->position++;
    search_demand(&trial->search, at < trial->count && trial->found[at].number == document_number(row->key),
                  "a page is a part of the whole result");
    if (row->column_count > 0)
        search_demand(&trial->search,
                      (row->columns->kind == BLITZDB_DATUM_NONE ? -1 : row->columns->real * 2) ==
                          trial->prices[at],
                      "a column is read from the view");
    if (row->column_count > 1)
        search_demand(&trial->search, scores_agree(row->columns[1].real, -trial->found[at].score),
                      "a page has the same scores");
    for (unsigned left = trial->writes ? draw(trial->corpus, 6) : 0; left > 0; left--)
        corpus_change(trial->corpus);
    return 0;
}

/** Reads a page, often while the row callback writes. */
static void check_page(struct trial *trial) {
    struct corpus *corpus = trial->corpus;
    const blitzdb_column columns[] = {{"price", BLITZDB_COLUMN_FIELD, 0},
                                      {NULL, BLITZDB_COLUMN_SCORE, draw(corpus, 2) ? -1 : 0}};
    uint64_t total = UINT64_MAX;
    blitzdb_query query = {
        .columns = columns, .column_count = draw(corpus, 3), .flags = BLITZDB_QUERY_RANKED};
    query.offset = trial->position = draw(corpus, 2) ? 0 : draw(corpus, trial->count + 1);
    query.limit = 1 + draw(corpus, 12);
    query.total_out = draw(corpus, 3) > 0 ? &total : NULL;
    trial->writes = draw(corpus, 3) == 0;
    execute(trial, query, take_page);
    const uint64_t end = query.offset + query.limit;
    search_demand(&trial->search, trial->position == (end < trial->count ? end : trial->count),
                  "a page is full");
    search_demand(&trial->search, query.total_out == NULL || total == trial->count,
                  "the total counts all matches");
}

bool check_ranking(struct corpus *corpus) {
    const blitzdb_column score = {.kind = BLITZDB_COLUMN_SCORE};
    struct trial trial = begin_trial(corpus, search_generate(corpus));
    execute(&trial, (blitzdb_query){.columns = &score, .column_count = 1, .flags = BLITZDB_QUERY_RANKED},
            take_scored);
    search_demand(&trial.search, trial.count == trial.search.count, "every match is returned");
    if (trial.search.is_ranked)
        check_page(&trial);
    end_trial(&trial);
    return trial.search.has_scores && trial.search.is_ranked && trial.count > 0;
}

static int take_highlighted(void *user, const blitzdb_row *row) {
    static struct text expected;
    struct trial *trial = user;
    const struct document *document = &trial->corpus->documents[match_of(trial, row)->number];
    const blitzdb_bytes found = row->columns->bytes;
    expected.size = 0;
    if (document->passage_counts[TITLE] > 0)
        passage_print(document->texts[TITLE], trial->forms, &expected);
    const bool agrees = found.size == expected.size &&
                        (found.size == 0 || memcmp(found.data, expected.bytes, found.size) == 0);
    if (!agrees)
        (void)fprintf(stderr, "found    %.*s\nexpected %.*s\n", (int)found.size, (const char *)found.data,
                      (int)expected.size, expected.bytes);
    search_demand(&trial->search, agrees, "the words of the term are highlighted");
    return 0;
}

void check_highlight(struct corpus *corpus) {
    const blitzdb_column title = {"title", BLITZDB_COLUMN_HIGHLIGHT, 0};
    const bool *forms;
    struct trial trial = begin_trial(corpus, search_generate_term(corpus, &forms));
    trial.forms = forms;
    execute(
        &trial,
        (blitzdb_query){.columns = &title, .column_count = 1, .limit = 20, .highlight = {{"[", 1}, {"]", 1}}},
        take_highlighted);
    end_trial(&trial);
}

static int take_near(void *user, const blitzdb_row *row) {
    struct trial *trial = user;
    const unsigned number = match_of(trial, row)->number;
    const struct document *document = &trial->corpus->documents[number];
    search_demand(&trial->search,
                  document->has_vector && row->columns->real == document_distance(document, trial->near),
                  "the distance is right");
    record(trial, number, row->columns->real, true);
    return 0;
}

void check_nearest(struct corpus *corpus) {
    const blitzdb_column distance = {"vector", BLITZDB_COLUMN_DISTANCE, 0};
    struct trial trial = begin_trial(corpus, search_generate(corpus));
    const uint64_t nearest = 1 + draw(corpus, 8);
    size_t candidates = 0, nearer = 0, nearer_found = 0;
    for (unsigned i = 0; i < DIMENSIONS; i++)
        trial.near[i] = (float)draw(corpus, 8);
    execute(&trial,
            (blitzdb_query){.columns = &distance,
                            .column_count = 1,
                            .near = {trial.near, sizeof trial.near},
                            .near_field = "vector",
                            .nearest = nearest,
                            .flags = BLITZDB_QUERY_RANKED | BLITZDB_QUERY_EXACT},
            take_near);
    const double farthest = trial.count > 0 ? trial.found[trial.count - 1].score : 0;
    for (size_t i = 0; i < trial.search.count; i++) {
        const struct document *document = &corpus->documents[trial.search.matches[i].number];
        candidates += document->has_vector;
        nearer += document->has_vector && document_distance(document, trial.near) < farthest;
        nearer_found += i < trial.count && trial.found[i].score < farthest;
    }
    search_demand(&trial.search,
                  trial.count == (candidates < nearest ? candidates : nearest) && nearer == nearer_found,
                  "the nearest matches are returned");
    end_trial(&trial);
}
