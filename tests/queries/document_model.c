/**
 * @file
 * @brief Checks ranked search, JSON indexes and expressions against a naive model, during random changes.
 *
 * The model shares no code with the library. It predicts matches, scores, order, highlighting and the rows of
 * pipelines from plain copies of the documents; see documents.h. Between the queries and inside their
 * callbacks, documents change and expire, the index is declared again, allocations fail, and the database is
 * reopened.
 *
 * Usage: document_model [SECONDS [SEED]]. It continues with the next seeds until the time is over.
 */
#include <errno.h>
#include <inttypes.h>

#include "documents.h"
#include "mem_env.h"

/** The large corpora have lists and a dictionary of several nodes. */
static const struct shape {
    unsigned keys, words, steps, runs;
    bool has_huge_words;
} shapes[] = {
    {4, 12, 500, 4, false}, {60, 64, 700, 6, false}, {30, 48, 500, 2, true}, {1500, WORDS_MAX, 80, 2, false}};

static struct corpus corpus;
static struct mem_env *env;
static uint64_t seed, scored;
static unsigned run, step, stems_to_fault;

static void open_database(void) {
    const blitzdb_options options = {sizeof options, .shard_count = 1U << draw(&corpus, 3),
                                     .env = mem_env_table(env), .stem = toy_stem,
                                     .stem_user = &stems_to_fault};
    OK(blitzdb_open("db", &options, &corpus.db));
    OK(blitzdb_set_snapshot_share(corpus.db, 100));
}

static void reopen(void) {
    if (draw(&corpus, 2))
        OK(blitzdb_snapshot(corpus.db, NULL));
    OK(blitzdb_close(corpus.db));
    open_database();
}

/** Generates a filter for the index that at least a third of the documents pass, or none. */
static const char *draw_filter(void) {
    static const struct value nulls[PROPERTIES_MAX];
    static struct text text;
    unsigned passed = 0;
    corpus.filter_seed = rng_next(&corpus.rng);
    for (unsigned i = 0; i < corpus.count; i++)
        passed += document_is_indexed(&corpus, &corpus.documents[i]);
    (void)expression_of(corpus.filter_seed, NUMBER_VALUE, &document_properties, nulls, &text);
    if (passed < corpus.count / 3 || draw(&corpus, 3) == 0)
        corpus.filter_seed = 0;
    return corpus.filter_seed != 0 ? text.bytes : NULL;
}

static void declare(void) {
    const bool is_json = corpus.type == BLITZDB_TYPE_JSON, has_language = draw(&corpus, 3) > 0;
    blitzdb_field fields[] = {
        {"title", BLITZDB_FIELD_TEXT, .source = "$.title"},
        {"body", BLITZDB_FIELD_TEXT, .source = draw(&corpus, 2) ? "$.body" : "$.body[*]"},
        {"tags", BLITZDB_FIELD_WORD, .separator = is_json ? 0 : ',', .source = "$.tags[*]"},
        {"sizes", BLITZDB_FIELD_NUMBER, .source = "$.sizes"},
        {"color", BLITZDB_FIELD_WORD, .source = "$['color']"},
        {"price", BLITZDB_FIELD_NUMBER, .source = draw(&corpus, 2) ? "$.shop.price" : "$..price"},
        {"stock", BLITZDB_FIELD_NUMBER, .source = "$.shop.stock"},
        {"vector", BLITZDB_FIELD_VECTOR, BLITZDB_METRIC_L2, .size = DIMENSIONS * sizeof(float),
         .source = "$.vector"},
    };
    double weights[COUNT(fields)];
    for (size_t i = 0; i < COUNT(fields); i++) {
        const uint32_t flag = i < TEXTS               ? BLITZDB_FIELD_NO_STEM
                              : i + 1 < COUNT(fields) ? BLITZDB_FIELD_UNSORTED
                                                      : BLITZDB_FIELD_APPROXIMATE;
        fields[i].flags = draw(&corpus, 4) == 0 ? flag : 0;
        fields[i].source = is_json ? fields[i].source : NULL;
        weights[i] = i < TEXTS && draw(&corpus, 2) ? (1 + draw(&corpus, 10)) / 2.0 : 1;
    }
    for (unsigned i = 0; i < TEXTS; i++) {
        corpus.weights[i] = weights[i];
        corpus.is_stemmed[i] = has_language && fields[i].flags == 0;
    }
    blitzdb_index index = {
        sizeof index,       "documents",
        corpus.type,        BLITZDB_INDEX_REPLACE | draw(&corpus, 2) * BLITZDB_INDEX_BACKGROUND,
        .fields = fields,   .field_count = COUNT(fields),
        .weights = weights, .language = has_language ? "toy" : NULL};
    blitzdb_error error;
    index.filter = draw_filter();
    check(blitzdb_index_create(corpus.db, &index, &error), error.text);
}

static void change(void) {
    for (unsigned left = 1 + draw(&corpus, corpus.count / 10 + 1); left > 0; left--)
        corpus_change(&corpus);
}

/** Lets keys expire. Maintenance does not always run, so some of them stay in the index for a while. */
static void pass_time(void) {
    mem_env_advance_ms(env, draw(&corpus, 1000));
    corpus.now_ms = mem_env_now_ms(env);
    if (draw(&corpus, 2))
        OK(blitzdb_pump(corpus.db, NULL));
}

static void rank(void) {
    scored += check_ranking(&corpus);
}

static void query_otherwise(void) {
    static void (*const checks[])(struct corpus *) = {check_pipeline, check_pipeline, check_highlight,
                                                      check_nearest};
    checks[draw(&corpus, COUNT(checks))](&corpus);
}

/** Makes one of the next allocations fail, or one of the next calls of the stemmer. */
static void arm_fault(unsigned calls_max) {
    if (draw(&corpus, 4) == 0)
        stems_to_fault = 1 + draw(&corpus, calls_max);
    else
        mem_env_fail(
            env, &(struct mem_env_fault){MEM_CALL_ANY_MEMORY, 1 + draw(&corpus, calls_max), .error = ENOMEM});
}

static void disarm_fault(void) {
    stems_to_fault = 0;
    mem_env_disarm(env);
}

/** If the fault hits the index, the write succeeds and the index is rebuilt. */
static void change_with_fault(void) {
    arm_fault(6);
    change();
    disarm_fault();
}

static int ignore_row(void *user, const blitzdb_row *row) {
    (void)user;
    (void)row;
    return 0;
}

/** A query that runs out of memory must say so, and leave nothing behind. */
static void query_with_fault(void) {
    static const blitzdb_column columns[] = {{NULL, BLITZDB_COLUMN_SCORE, 0},
                                             {"body", BLITZDB_COLUMN_HIGHLIGHT, 0}};
    static const blitzdb_step_term terms[] = {{.source = "tags"},
                                              {"body", "bodies", .reducer = BLITZDB_REDUCE_TOLIST}};
    static const blitzdb_step steps[] = {{BLITZDB_STEP_FILTER, .expression = "upper(@title)"},
                                         {BLITZDB_STEP_GROUP, terms, .term_count = 2}};
    const blitzdb_pipeline pipeline = {sizeof pipeline, steps, 2, .score_name = "score"};
    const struct search search = search_generate(&corpus);
    const bool has_columns = draw(&corpus, 2);
    const blitzdb_query query = {sizeof query, "documents",         search.filter,
                                 columns,      has_columns ? 2 : 0, .flags = BLITZDB_QUERY_RANKED};
    arm_fault(4);
    const blitzdb_status status =
        has_columns ? blitzdb_query_execute(corpus.db, &query, ignore_row, NULL)
                    : blitzdb_pipeline_execute(corpus.db, &query, &pipeline, ignore_row, NULL);
    disarm_fault();
    search_demand(&search, status == BLITZDB_OK || status == BLITZDB_NO_MEMORY, blitzdb_status_text(status));
    free(search.matches);
}

static void act(void) {
    static const struct {
        unsigned share;
        void (*run)(void);
    } acts[] = {{28, change},          {6, change_with_fault}, {2, query_with_fault}, {32, rank},
                {20, query_otherwise}, {8, pass_time},         {3, declare},          {1, reopen}};
    size_t i = 0;
    for (unsigned lot = draw(&corpus, 100); lot >= acts[i].share; i++)
        lot -= acts[i].share;
    acts[i].run();
}

static void run_once(const struct shape *shape) {
    env = mem_env_create(seed);
    corpus = (struct corpus){{seed * 1000 + run},
                             .now_ms = mem_env_now_ms(env),
                             .documents = calloc(shape->keys, sizeof(struct document)),
                             .count = shape->keys,
                             .word_count = shape->words,
                             .type = run % 2 ? BLITZDB_TYPE_JSON : BLITZDB_TYPE_HASH};
    expect(corpus.documents != NULL, "memory for the documents");
    corpus.has_huge_words = shape->has_huge_words;
    vocabulary_init(shape->has_huge_words);
    open_database();
    const unsigned declared_at = draw(&corpus, corpus.count);
    for (unsigned number = 0; number < corpus.count; number++) {
        if (number == declared_at)
            declare();
        document_replace(&corpus, number);
    }
    for (step = 0; step < shape->steps; step++)
        act();
    OK(blitzdb_close(corpus.db));
    expect(mem_env_live_memory(env) == 0, "closing gives all memory back");
    mem_env_destroy(env);
    free(corpus.documents);
    corpus.documents = NULL;
}

static void tell_where(void) {
    if (corpus.documents != NULL)
        (void)fprintf(stderr, "at step %u of run %u of: document_model 0 %" PRIu64 "\n", step, run, seed);
}

int main(int argc, char **argv) {
    const time_t end = time(NULL) + (argc > 1 ? strtol(argv[1], NULL, 10) : 0);
    seed = rng_seed(argc > 2 ? argv[2] : NULL);
    OK(atexit(tell_where));
    do {
        (void)fprintf(stderr, "seed %" PRIu64 "\n", seed);
        run = 0;
        for (const struct shape *shape = shapes; shape < shapes + COUNT(shapes); shape++)
            for (unsigned i = 0; i < shape->runs; i++, run++)
                run_once(shape);
        seed++;
    } while (time(NULL) < end);
    printf("%" PRIu64 " searches with scores\n", scored);
    return scored == 0;
}
