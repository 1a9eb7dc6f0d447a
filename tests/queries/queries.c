/* Random queries, and the comparison of their rows with the expected ones. */
#include <inttypes.h>

#include "things.h"

enum { DEPTH = 3, FILTERS = 1 + 3 + 9 + 27 };

struct trial {
    struct rng *rng;
    const struct things *things;
    void (*meanwhile)(void);
    blitzdb_query query;
    blitzdb_column columns[COLUMNS];
    blitzdb_filter filters[FILTERS];
    char values[2 * FILTERS + 1][VALUE_MAX];
    size_t filter_count, value_count;
    struct answer answer;
    uint64_t rows, rows_wanted, total;
    struct row last;
    const struct row *expected;
    blitzdb_error error;
};

static void print_cell(struct cell cell) {
    (void)fprintf(stderr, cell.kind == NUMBER ? " %.21Lg" : cell.kind == BYTES ? " '" : " none", cell.number);
    for (size_t i = 0; cell.kind == BYTES && i < cell.bytes.size && i < VALUE_MAX; i++) {
        unsigned char byte = ((const unsigned char *)cell.bytes.data)[i];
        (void)fprintf(stderr, byte >= ' ' && byte <= '~' ? "%c" : "\\%02x", byte);
    }
}

static void print_filter(const blitzdb_filter *filter, int indent) {
    (void)fprintf(stderr, "\n%*stest %u flags %u %s", indent, "", filter->test, filter->flags,
                  filter->field ? filter->field : "");
    print_cell(cell_of(&filter->value));
    print_cell(cell_of(&filter->upper));
    for (size_t i = 0; i < filter->part_count; i++)
        print_filter(&filter->parts[i], indent + 2);
}

static void print_row(const struct trial *trial, const char *title, const struct row *row) {
    (void)fprintf(stderr, "\n%s", title);
    print_cell((struct cell){BYTES, .bytes = row->key});
    for (size_t i = 0; i < trial->query.column_count; i++)
        print_cell(row->cells[i]);
}

static void demand(const struct trial *trial, bool fact, const char *what) {
    const blitzdb_query *query = &trial->query;
    const blitzdb_index *index = &trial->things->schema->index;
    if (fact)
        return;
    (void)fprintf(stderr, "%s with field/flags", blitzdb_type_name(index->type));
    for (size_t i = 0; i < index->field_count; i++)
        (void)fprintf(stderr, " %s/%u", index->fields[i].name, index->fields[i].flags);
    if (query->filter != NULL)
        print_filter(query->filter, 0);
    for (const blitzdb_column *c = trial->columns; c < trial->columns + query->column_count; c++)
        (void)fprintf(stderr, "\ncolumn %u order %d %s", c->kind, c->order, c->field ? c->field : "");
    if (trial->expected != NULL) {
        print_row(trial, "found", &trial->last);
        print_row(trial, "expected", trial->expected);
    }
    (void)fprintf(stderr,
                  "\noffset %" PRIu64 " limit %" PRIu64 " nearest %" PRIu64 ": %" PRIu64
                  " rows, total %" PRIu64 " of %zu%s\n",
                  query->offset, query->limit, query->nearest, trial->rows, trial->total, trial->answer.count,
                  trial->meanwhile ? ", beside writes" : "");
    expect(false, what);
}

static const blitzdb_field *random_field(struct trial *trial) {
    const blitzdb_index *index = &trial->things->schema->index;
    return &index->fields[rng_below(trial->rng, index->field_count)];
}

/** Returns a random operand, which is often a value that some thing has. */
static blitzdb_datum random_datum(struct trial *trial, const blitzdb_field *field, uint32_t test) {
    const struct things *things = trial->things;
    const struct cell *held =
        &things->all[rng_below(trial->rng, things->count + 1)].cells[field - things->schema->fields];
    blitzdb_field shape = *field;
    char *value = trial->values[trial->value_count++];
    if (test == BLITZDB_TEST_RANGE && one_in(trial->rng, 4))
        return (blitzdb_datum){0};
    if (field->kind == BLITZDB_FIELD_NUMBER)
        return one_in(trial->rng, 3) ? (blitzdb_datum){BLITZDB_DATUM_REAL, .real = (double)held->number}
                                     : random_number(trial->rng);
    if (test == BLITZDB_TEST_EQUAL && one_in(trial->rng, 3))
        return (blitzdb_datum){BLITZDB_DATUM_BYTES, .bytes = held->bytes};
    if (field->kind < BLITZDB_FIELD_POINT)
        shape = (blitzdb_field){.kind = BLITZDB_FIELD_WORD};
    return (blitzdb_datum){BLITZDB_DATUM_BYTES,
                           .bytes = {value, random_value(trial->rng, &shape, BLITZDB_TYPE_STRING, value)}};
}

/** Returns a radius that is not near any rounded distance. */
static double random_radius(struct rng *rng, const blitzdb_field *field) {
    static const double metres[] = {5, 1200, 2000, 1e5, 1.3e6, 7e6, 1.9e7, 3e7},
                        cosines[] = {1e-4, 0.999, 1.001, 3};
    if (field->kind == BLITZDB_FIELD_POINT)
        return ONE_OF(rng, metres);
    return field->format == BLITZDB_METRIC_COSINE ? ONE_OF(rng, cosines) : (double)rng_below(rng, 160) / 4;
}

static void make_test(struct trial *trial, blitzdb_filter *filter, const blitzdb_field *field) {
    filter->field = field->name;
    filter->test = BLITZDB_TEST_PRESENT;
    if (one_in(trial->rng, 10))
        return;
    filter->test = field->kind >= BLITZDB_FIELD_POINT
                       ? BLITZDB_TEST_WITHIN
                       : BLITZDB_TEST_EQUAL +
                             (uint32_t)rng_below(trial->rng, field->kind == BLITZDB_FIELD_NUMBER ? 2 : 3);
    filter->value = random_datum(trial, field, filter->test);
    if (filter->test == BLITZDB_TEST_WITHIN)
        filter->upper = (blitzdb_datum){BLITZDB_DATUM_REAL, .real = random_radius(trial->rng, field)};
    if (filter->test == BLITZDB_TEST_RANGE) {
        filter->upper = random_datum(trial, field, filter->test);
        filter->flags = (uint32_t)rng_below(trial->rng, 4);
    }
}

static const blitzdb_filter *make_filters(struct trial *trial, size_t count, unsigned depth) {
    blitzdb_filter *filters = trial->filters + trial->filter_count;
    trial->filter_count += count;
    for (blitzdb_filter *filter = filters; filter < filters + count; filter++) {
        if (depth == DEPTH || !one_in(trial->rng, 2 + depth)) {
            make_test(trial, filter, random_field(trial));
            continue;
        }
        filter->test = BLITZDB_TEST_AND + (uint32_t)rng_below(trial->rng, 3);
        filter->part_count = one_in(trial->rng, 2) ? 2 : rng_below(trial->rng, 4);
        filter->parts = make_filters(trial, filter->part_count, depth + 1);
    }
    return filters;
}

static blitzdb_column group_column(struct trial *trial) {
    const blitzdb_field *field = random_field(trial);
    if (field->kind >= BLITZDB_FIELD_POINT || one_in(trial->rng, 6))
        return (blitzdb_column){one_in(trial->rng, 2) ? NULL : field->name, BLITZDB_COLUMN_COUNT, 0};
    if (field->kind != BLITZDB_FIELD_NUMBER && one_in(trial->rng, 3))
        return (blitzdb_column){field->name, BLITZDB_COLUMN_MIN + (uint32_t)rng_below(trial->rng, 2), 0};
    uint64_t kinds = field->kind == BLITZDB_FIELD_NUMBER && !one_in(trial->rng, 4) ? 6 : 1;
    return (blitzdb_column){field->name, BLITZDB_COLUMN_GROUP + (uint32_t)rng_below(trial->rng, kinds), 0};
}

static blitzdb_column key_column(struct trial *trial) {
    if (trial->query.near_field != NULL && one_in(trial->rng, 2))
        return (blitzdb_column){trial->query.near_field, BLITZDB_COLUMN_DISTANCE, 0};
    if (!one_in(trial->rng, 6))
        return (blitzdb_column){.field = random_field(trial)->name};
    if (trial->things->schema->index.type == BLITZDB_TYPE_HASH)
        return (blitzdb_column){.field = ONE_OF(trial->rng, thing_fields).name};
    return (blitzdb_column){.kind = BLITZDB_COLUMN_VALUE};
}

/** Chooses the sort order. A rounded column has no certain ties, so no sort key follows it. */
static void make_order(struct trial *trial) {
    size_t count = trial->query.column_count, first = rng_below(trial->rng, COLUMNS);
    for (size_t rank = 1; rank <= count && !one_in(trial->rng, 3); rank++) {
        blitzdb_column *column = &trial->columns[(first + rank) % count];
        column->order = one_in(trial->rng, 2) ? (int32_t)rank : -(int32_t)rank;
        if (column->kind == BLITZDB_COLUMN_DISTANCE || column->kind == BLITZDB_COLUMN_SUM ||
            column->kind == BLITZDB_COLUMN_AVG)
            return;
    }
}

static uint64_t random_count(struct trial *trial) {
    return one_in(trial->rng, 30)
               ? UINT64_MAX
               : 1 + rng_below(trial->rng, one_in(trial->rng, 2) ? 5 : trial->things->count + 1);
}

static void make_query(struct trial *trial) {
    const blitzdb_index *index = &trial->things->schema->index;
    const blitzdb_field *near = random_field(trial);
    blitzdb_query *query = &trial->query;
    struct rng *rng = trial->rng;
    bool is_grouped = one_in(rng, 3);
    *query = (blitzdb_query){sizeof *query, index->name, .columns = trial->columns, .error = &trial->error};
    query->filter = one_in(rng, 5) ? NULL : make_filters(trial, 1, 0);
    if (near->kind >= BLITZDB_FIELD_POINT) {
        query->near = random_datum(trial, near, BLITZDB_TEST_WITHIN).bytes;
        query->near_field = near->name;
        query->nearest = one_in(rng, 3) ? 0 : random_count(trial);
    }
    query->column_count = rng_below(rng, COLUMNS + 1);
    for (size_t i = 0; i < query->column_count; i++)
        trial->columns[i] = is_grouped ? group_column(trial) : key_column(trial);
    make_order(trial);
    query->offset = one_in(rng, 4) ? random_count(trial) : 0;
    query->limit = one_in(rng, 2) ? random_count(trial) : 0;
    query->effort = one_in(rng, 10) ? random_count(trial) : 0;
    query->timeout_ms = one_in(rng, 4) ? UINT32_MAX : 0;
    query->total_out = one_in(rng, 2) ? &trial->total : NULL;
    if (index->type == BLITZDB_TYPE_HASH && !is_grouped && one_in(rng, 6))
        query->flags = BLITZDB_QUERY_WHOLE_HASH;
    trial->rows_wanted = one_in(rng, 6) ? rng_below(rng, 2) * 3 : UINT64_MAX;
}

static void compare_hash(const struct trial *trial, const struct thing *thing, const blitzdb_row *row) {
    size_t first = trial->query.column_count;
    demand(trial, row->column_count == first + (trial->query.flags ? 2 * thing->size : 0),
           "the number of columns");
    for (size_t at = first; at < row->column_count; at += 2) {
        size_t i = thing_source(row->columns[at].bytes);
        struct cell found = cell_of(&row->columns[at + 1]);
        demand(trial, i == FIELDS || cells_agree(&(struct cell){BYTES, .bytes = thing->stored[i]}, &found, 0),
               "a field of the whole hash");
    }
}

static int compare_row(void *user, const blitzdb_row *row) {
    struct trial *trial = user;
    size_t place = trial->query.offset + trial->rows;
    if (trial->meanwhile != NULL && trial->rows < 3)
        trial->meanwhile();
    trial->last.key = row->key;
    for (size_t i = 0; i < trial->query.column_count; i++)
        trial->last.cells[i] = cell_of(&row->columns[i]);
    struct row *expected = answer_find(&trial->answer, &trial->last);
    trial->expected = expected != NULL ? expected : trial->answer.rows;
    demand(trial, expected != NULL, "the row belongs to the answer");
    demand(trial, !expected->was_seen, "a row comes once");
    expected->was_seen = true;
    for (size_t i = 0; i < trial->query.column_count; i++)
        demand(trial, cells_agree(&expected->cells[i], &trial->last.cells[i], expected->cells[i].slack),
               "a column");
    compare_hash(trial, expected->thing, row);
    trial->expected = place < trial->answer.count ? trial->answer.ordered[place] : NULL;
    demand(trial, answer_has_at(&trial->answer, expected, place), "the order");
    trial->expected = NULL;
    return ++trial->rows == trial->rows_wanted;
}

static void compare_counts(const struct trial *trial) {
    const blitzdb_query *query = &trial->query;
    uint64_t total = trial->answer.count, rows = total > query->offset ? total - query->offset : 0;
    if (query->limit != 0 && query->limit < rows)
        rows = query->limit;
    demand(trial, trial->rows == (rows < trial->rows_wanted ? rows : trial->rows_wanted),
           "the number of rows");
    demand(trial, query->total_out == NULL || trial->total == total, "the total");
}

blitzdb_status ask_and_compare(struct rng *rng, blitzdb *db, const struct things *things,
                               void (*meanwhile)(void)) {
    struct trial trial = {rng, things, .meanwhile = meanwhile};
    make_query(&trial);
    trial.answer = answer_of(things, &trial.query);
    blitzdb_status status =
        blitzdb_query_execute(db, &trial.query, trial.rows_wanted > 0 ? compare_row : NULL, &trial);
    demand(&trial, status != BLITZDB_INVALID, trial.error.text);
    if (status == BLITZDB_OK)
        compare_counts(&trial);
    free(trial.answer.rows);
    free(trial.answer.ordered);
    return status == BLITZDB_TOO_LARGE && trial.query.effort != 0 && trial.rows == 0 ? BLITZDB_OK : status;
}
