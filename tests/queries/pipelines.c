/* Random pipelines. Each step is applied to a table of all rows as soon as it is generated. */
#include "documents.h"

enum { STEPS_MAX = 12, TERMS_MAX = 5, EXPRESSION_SIZE = 2048, GROUPS = COLORS + 1 };

struct table_row {
    unsigned id; /**< the number of the key or of the group, which breaks ties */
    double score;
    struct value values[PROPERTIES_MAX];
};

static struct pipeline {
    struct corpus *corpus;
    struct search search;
    blitzdb_step steps[STEPS_MAX];
    blitzdb_step_term terms[STEPS_MAX][TERMS_MAX];
    char expressions[STEPS_MAX][EXPRESSION_SIZE];
    size_t step_count;
    struct properties properties;
    struct table_row *rows;
    size_t count, position;
    unsigned sorted_by;
    int sort_order;
    bool is_grouped, writes;
} made;

static blitzdb_step *add_step(uint32_t kind, size_t term_count) {
    const size_t at = made.step_count++;
    made.steps[at] = (blitzdb_step){kind, made.terms[at], .term_count = term_count};
    return &made.steps[at];
}

static blitzdb_step_term *last_terms(void) {
    return made.terms[made.step_count - 1];
}

static blitzdb_step *add_expression(uint32_t step_kind, uint64_t seed, enum value_kind kind) {
    static const struct value nulls[PROPERTIES_MAX];
    static struct text text;
    char *expression = made.expressions[made.step_count];
    blitzdb_step *step = add_step(step_kind, 0);
    (void)expression_of(seed, kind, &made.properties, nulls, &text);
    expect(text.size < EXPRESSION_SIZE, "an expression fits");
    step->expression = memcpy(expression, text.bytes, text.size + 1);
    return step;
}

/** Sets a new property, or overwrites the newest one. */
static void add_apply(void) {
    static const char *const names[PROPERTIES_MAX] = {"p0", "p1", "p2", "p3", "p4",  "p5",
                                                      "p6", "p7", "p8", "p9", "p10", "p11"};
    const uint64_t seed = rng_next(&made.corpus->rng);
    const enum value_kind kind = draw(made.corpus, 3) == 0 ? STRING_VALUE : NUMBER_VALUE;
    const bool is_new = draw(made.corpus, 4) > 0;
    const unsigned at = made.properties.count - !is_new;
    made.properties.names[at] = is_new ? names[at] : made.properties.names[at];
    add_expression(BLITZDB_STEP_APPLY, seed, kind)->name = made.properties.names[at];
    for (struct table_row *row = made.rows; row < made.rows + made.count; row++)
        row->values[at] = expression_of(seed, kind, &made.properties, row->values, NULL);
    made.properties.kinds[at] = kind;
    made.properties.count = at + 1;
}

static void add_filter(void) {
    const uint64_t seed = rng_next(&made.corpus->rng);
    size_t kept = 0;
    (void)add_expression(BLITZDB_STEP_FILTER, seed, NUMBER_VALUE);
    for (size_t i = 0; i < made.count; i++)
        if (value_is_true(expression_of(seed, NUMBER_VALUE, &made.properties, made.rows[i].values, NULL)))
            made.rows[kept++] = made.rows[i];
    made.count = kept;
}

static int compare_values(const struct value *a, const struct value *b) {
    return a->kind == STRING_VALUE ? strcmp(a->string, b->string)
                                   : (a->number > b->number) - (a->number < b->number);
}

static int compare_rows(const void *first, const void *second) {
    const struct table_row *a = first, *b = second;
    const struct value *x = &a->values[made.sorted_by], *y = &b->values[made.sorted_by];
    const int order = x->kind == NULL_VALUE || y->kind == NULL_VALUE
                          ? (x->kind == NULL_VALUE) - (y->kind == NULL_VALUE)
                          : made.sort_order * compare_values(x, y);
    return order != 0 ? order : (int)a->id - (int)b->id;
}

/** Sorts the rows, and often keeps only some of them. */
static void add_sort(void) {
    made.sorted_by = draw(made.corpus, made.properties.count);
    made.sort_order = draw(made.corpus, 2) ? 1 : -1;
    (void)add_step(BLITZDB_STEP_SORT, 1);
    *last_terms() = (blitzdb_step_term){made.properties.names[made.sorted_by], .order = made.sort_order};
    qsort(made.rows, made.count, sizeof *made.rows, compare_rows);
    if (draw(made.corpus, 2) == 0)
        return;
    blitzdb_step *step = add_step(BLITZDB_STEP_LIMIT, 0);
    step->offset = draw(made.corpus, 3);
    step->limit = draw(made.corpus, 20);
    const size_t skipped = step->offset < made.count ? step->offset : made.count;
    made.count = made.count - skipped < step->limit ? made.count - skipped : step->limit;
    memmove(made.rows, made.rows + skipped, made.count * sizeof *made.rows);
}

static unsigned group_of(const struct table_row *row) {
    unsigned group = 0;
    while (group < COLORS &&
           (row->values->kind == NULL_VALUE || strcmp(row->values->string, colors[group]) != 0))
        group++;
    return group;
}

/** Adds a row to the count, sum, maximum and distinct count of its group. */
static void reduce(struct table_row *group, size_t at, unsigned source) {
    const struct value *value = &made.rows[at].values[source];
    bool is_new = true;
    group->values[0] = made.rows[at].values[0];
    group->values[1].number++;
    if (value->kind == NULL_VALUE)
        return;
    group->values[2].number += value->number;
    if (group->values[3].kind == NULL_VALUE || value->number > group->values[3].number)
        group->values[3] = *value;
    for (const struct table_row *other = made.rows; other < made.rows + at && is_new; other++)
        is_new = group_of(other) != group->id || other->values[source].kind == NULL_VALUE ||
                 other->values[source].number != value->number;
    group->values[4].number += is_new;
}

/** Groups by the color, which is the first property. The second is always a number. */
static void add_group(void) {
    static const struct properties grouped = {
        {"color", "count", "sum", "max", "distinct"},
        {STRING_VALUE, NUMBER_VALUE, NUMBER_VALUE, NUMBER_VALUE, NUMBER_VALUE},
        TERMS_MAX};
    static const uint32_t reducers[TERMS_MAX] = {BLITZDB_REDUCE_NONE, BLITZDB_REDUCE_COUNT,
                                                 BLITZDB_REDUCE_SUM, BLITZDB_REDUCE_MAX,
                                                 BLITZDB_REDUCE_COUNT_DISTINCT};
    const unsigned last = made.properties.count - 1,
                   source = made.properties.kinds[last] == NUMBER_VALUE ? last : 1;
    struct table_row groups[GROUPS];
    (void)add_step(BLITZDB_STEP_GROUP, TERMS_MAX);
    for (unsigned i = 0; i < TERMS_MAX; i++)
        last_terms()[i] = (blitzdb_step_term){i == 1 ? NULL : made.properties.names[i == 0 ? 0 : source],
                                              grouped.names[i], .reducer = reducers[i]};
    for (unsigned i = 0; i < GROUPS; i++)
        groups[i] = (struct table_row){
            i, .values = {[1].kind = NUMBER_VALUE, [2].kind = NUMBER_VALUE, [4].kind = NUMBER_VALUE}};
    for (size_t i = 0; i < made.count; i++)
        reduce(&groups[group_of(&made.rows[i])], i, source);
    made.count = 0;
    for (unsigned i = 0; i < GROUPS; i++)
        if (groups[i].values[1].number > 0)
            made.rows[made.count++] = groups[i];
    made.properties = grouped;
    made.is_grouped = true;
}

static void add_load(void) {
    made.properties = document_properties;
    (void)add_step(BLITZDB_STEP_LOAD, made.properties.count + 1);
    for (unsigned i = 0; i <= made.properties.count; i++)
        last_terms()[i] =
            (blitzdb_step_term){.source = i < made.properties.count ? made.properties.names[i] : "__key"};
    for (made.count = 0; made.count < made.search.count; made.count++) {
        const struct match *match = &made.search.matches[made.count];
        made.rows[made.count] = (struct table_row){match->number, .score = match->score};
        document_values(&made.corpus->documents[match->number], made.rows[made.count].values);
    }
}

static void demand(bool fact, const char *what) {
    for (const blitzdb_step *step = made.steps; step < made.steps + made.step_count && !fact; step++)
        (void)fprintf(stderr, "step %u %s %s\n", step->kind,
                      step->name         ? step->name
                      : step->term_count ? step->terms->source
                                         : "",
                      step->expression ? step->expression : "");
    if (!fact)
        (void)fprintf(stderr, "at row %zu of %zu\n", made.position, made.count);
    search_demand(&made.search, fact, what);
}

static blitzdb_datum property_of(const blitzdb_row *row, const char *name) {
    for (size_t i = 0; i + 1 < row->column_count; i += 2)
        if (row->columns[i].bytes.size == strlen(name) &&
            memcmp(row->columns[i].bytes.data, name, strlen(name)) == 0)
            return row->columns[i + 1];
    return (blitzdb_datum){0};
}

static bool is_same_value(blitzdb_datum found, const struct value *expected) {
    if (expected->kind == STRING_VALUE)
        return found.kind == BLITZDB_DATUM_BYTES && found.bytes.size == strlen(expected->string) &&
               (found.bytes.size == 0 || memcmp(found.bytes.data, expected->string, found.bytes.size) == 0);
    if (expected->kind == NUMBER_VALUE)
        return (found.kind == BLITZDB_DATUM_INTEGER || found.kind == BLITZDB_DATUM_REAL) &&
               found.real == expected->number;
    return found.kind == BLITZDB_DATUM_NONE;
}

static int take_row(void *unused, const blitzdb_row *row) {
    (void)unused;
    demand(made.position < made.count, "there are no more rows than expected");
    const struct table_row *expected = &made.rows[made.position];
    for (unsigned i = 0; i < made.properties.count; i++) {
        const blitzdb_datum found = property_of(row, made.properties.names[i]);
        const struct value *value = &expected->values[i];
        if (!is_same_value(found, value))
            (void)fprintf(stderr, "found kind %u %g '%.*s' instead of kind %u %g '%s'\n", found.kind,
                          found.real, (int)found.bytes.size,
                          found.bytes.size > 0 ? (const char *)found.bytes.data : "", value->kind,
                          value->number, value->string);
        demand(is_same_value(found, value), made.properties.names[i]);
    }
    if (!made.is_grouped) {
        demand(document_number(property_of(row, "__key").bytes) == expected->id, "the keys are in order");
        demand(!made.search.has_scores || scores_agree(property_of(row, "score").real, expected->score),
               "a row has its score");
    }
    made.position++;
    if (made.writes)
        corpus_change(made.corpus);
    return 0;
}

void check_pipeline(struct corpus *corpus) {
    static void (*const adders[])(void) = {add_apply,  add_apply, add_apply, add_filter,
                                           add_filter, add_sort,  add_group};
    blitzdb_error error;
    made =
        (struct pipeline){corpus, search_generate(corpus), .rows = calloc(corpus->count, sizeof *made.rows)};
    made.writes = draw(corpus, 4) == 0;
    expect(made.rows != NULL, "memory for the rows");
    add_load();
    for (unsigned left = draw(corpus, 5); left > 0; left--)
        adders[draw(corpus, COUNT(adders))]();
    add_sort();
    const blitzdb_query query = {sizeof query, "documents", made.search.filter, .error = &error,
                                 .scorer = made.search.scorer};
    const blitzdb_pipeline pipeline = {sizeof pipeline, made.steps, made.step_count, .score_name = "score"};
    demand(blitzdb_pipeline_execute(corpus->db, &query, &pipeline, take_row, NULL) == BLITZDB_OK, error.text);
    demand(made.position == made.count, "all rows are returned");
    free(made.rows);
    free(made.search.matches);
}
