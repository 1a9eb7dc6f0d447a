/* The expected result of a query, computed by examining every thing and sorting the rows. */
#include <ctype.h>
#include <math.h>

#include "things.h"

#define EARTH_RADIUS_M 6372797.560856
#define DEGREE (3.14159265358979323846 / 180)

/* These are global, because qsort() passes no context to its comparison. */
static const struct schema *schema;
static const blitzdb_query *asked;

struct cell cell_of(const blitzdb_datum *datum) {
    switch (datum->kind) {
    case BLITZDB_DATUM_INTEGER:
        return (struct cell){NUMBER, .number = (long double)datum->integer};
    case BLITZDB_DATUM_UNSIGNED:
        return (struct cell){NUMBER, .number = (long double)(uint64_t)datum->integer};
    case BLITZDB_DATUM_REAL:
        return (struct cell){NUMBER, .number = datum->real};
    default:
        return (struct cell){datum->kind == BLITZDB_DATUM_BYTES ? BYTES : ABSENT, .bytes = datum->bytes};
    }
}

static int compare_bytes(blitzdb_bytes a, blitzdb_bytes b, bool ignores_case) {
    const unsigned char *left = a.data, *right = b.data;
    for (size_t i = 0; i < a.size && i < b.size; i++) {
        int difference = ignores_case ? tolower(left[i]) - tolower(right[i]) : left[i] - right[i];
        if (difference != 0)
            return difference;
    }
    return (a.size > b.size) - (a.size < b.size);
}

/** Compares two cells. Absent values sort last in both directions. */
static int compare(const struct cell *a, const struct cell *b, int direction) {
    if (a->kind == ABSENT || b->kind == ABSENT)
        return (a->kind == ABSENT) - (b->kind == ABSENT);
    if (a->kind == NUMBER)
        return direction * ((a->number > b->number) - (a->number < b->number));
    return direction * compare_bytes(a->bytes, b->bytes, a->ignores_case || b->ignores_case);
}

bool cells_agree(const struct cell *expected, const struct cell *found, double slack) {
    if (isinf(slack))
        return true;
    return expected->kind == found->kind &&
           (expected->kind == NUMBER
                ? expected->number == found->number || fabsl(expected->number - found->number) <= slack
                : compare(expected, found, 1) == 0);
}

static const blitzdb_field *field_of(const char *name) {
    for (size_t i = 0; i < schema->index.field_count; i++)
        if (strcmp(schema->fields[i].name, name) == 0)
            return &schema->fields[i];
    return NULL;
}

static bool ends_word(const blitzdb_field *field, unsigned char byte) {
    return field->kind == BLITZDB_FIELD_TEXT ? byte < 128 && !isalnum(byte) : byte == field->separator;
}

/** Splits a cell into its words, or returns the cell itself. Returns the number of parts. */
static size_t split(const blitzdb_field *field, const struct cell *cell, struct cell parts_out[VALUE_MAX]) {
    const unsigned char *text = cell->bytes.data;
    size_t count = 0;
    parts_out[0] = *cell;
    if (field->kind != BLITZDB_FIELD_TEXT && field->separator == 0)
        return cell->kind != ABSENT;
    for (size_t at = 0; at < cell->bytes.size; at++) {
        while (at < cell->bytes.size && text[at] == ' ')
            at++;
        size_t begin = at, end = at;
        for (; at < cell->bytes.size && !ends_word(field, text[at]); at++)
            end = text[at] == ' ' ? end : at + 1;
        if (end > begin)
            parts_out[count++] =
                (struct cell){BYTES, cell->ignores_case, .bytes = {text + begin, end - begin}};
    }
    return count;
}

static double metres_between(const double a[2], const double b[2]) {
    double east = sin((a[0] - b[0]) * DEGREE / 2), north = sin((a[1] - b[1]) * DEGREE / 2);
    return 2 * EARTH_RADIUS_M *
           asin(fmin(1, sqrt(north * north + cos(a[1] * DEGREE) * cos(b[1] * DEGREE) * east * east)));
}

static struct cell distance_of(const struct thing *thing, const blitzdb_field *field, const void *from) {
    const struct cell *cell = &thing->cells[field - schema->fields];
    double here[2], there[2], ab = 0, aa = 0, bb = 0;
    float a[DIMENSIONS], b[DIMENSIONS];
    if (cell->kind == ABSENT)
        return *cell;
    if (field->kind == BLITZDB_FIELD_POINT) {
        thing_point(cell, schema->index.type, here);
        return (struct cell){NUMBER, .slack = 1,
                             .number = metres_between(here, memcpy(there, from, sizeof there))};
    }
    memcpy(a, cell->bytes.data, sizeof a);
    memcpy(b, from, sizeof b);
    for (size_t i = 0; i < DIMENSIONS; i++) {
        ab += a[i] * b[i];
        aa += a[i] * a[i];
        bb += b[i] * b[i];
    }
    if (field->format == BLITZDB_METRIC_COSINE)
        return (struct cell){NUMBER, .slack = 1e-6, .number = 1 - ab / sqrt(aa * bb)};
    return (struct cell){NUMBER, .number = field->format == BLITZDB_METRIC_L2 ? aa - 2 * ab + bb : 1 - ab};
}

/** Returns true if the first of the words matches. A phrase continues in the following words. */
static bool first_passes(const blitzdb_filter *filter, const blitzdb_field *field, const struct cell *parts,
                         size_t count) {
    struct cell value = cell_of(&filter->value), upper = cell_of(&filter->upper), phrase[VALUE_MAX];
    if (schema->index.type == BLITZDB_TYPE_HASH) { /* The operands are rounded like the stored numbers. */
        value.number = (double)value.number;
        upper.number = (double)upper.number;
    }
    if (filter->test == BLITZDB_TEST_RANGE)
        return (value.kind == ABSENT ||
                compare(parts, &value, 1) >= !!(filter->flags & BLITZDB_FILTER_ABOVE)) &&
               (upper.kind == ABSENT ||
                compare(&upper, parts, 1) >= !!(filter->flags & BLITZDB_FILTER_BELOW));
    if (filter->test == BLITZDB_TEST_PREFIX)
        return parts->bytes.size >= value.bytes.size &&
               compare_bytes((blitzdb_bytes){parts->bytes.data, value.bytes.size}, value.bytes,
                             parts->ignores_case) == 0;
    if (field->kind != BLITZDB_FIELD_TEXT)
        return compare(parts, &value, 1) == 0;
    size_t length = split(field, &value, phrase), same = 0;
    while (same < length && same < count && compare(&parts[same], &phrase[same], 1) == 0)
        same++;
    return length > 0 && same == length;
}

static bool field_passes(const struct thing *thing, const blitzdb_filter *filter) {
    const blitzdb_field *field = field_of(filter->field);
    const struct cell *cell = &thing->cells[field - schema->fields];
    struct cell parts[VALUE_MAX];
    if (cell->kind == ABSENT || filter->test == BLITZDB_TEST_PRESENT)
        return cell->kind != ABSENT;
    if (filter->test == BLITZDB_TEST_WITHIN)
        return distance_of(thing, field, filter->value.bytes.data).number <= filter->upper.real;
    for (size_t i = 0, count = split(field, cell, parts); i < count; i++)
        if (first_passes(filter, field, parts + i, count - i))
            return true;
    return false;
}

static bool passes(const struct thing *thing, const blitzdb_filter *filter) {
    size_t passed = 0;
    if (filter->test < BLITZDB_TEST_AND)
        return field_passes(thing, filter);
    for (size_t i = 0; i < filter->part_count; i++)
        passed += passes(thing, &filter->parts[i]);
    return filter->test == BLITZDB_TEST_AND ? passed == filter->part_count
                                            : (passed > 0) == (filter->test == BLITZDB_TEST_OR);
}

bool things_have_duplicate(const struct things *things) {
    struct cell *all = zeroed(things->count * 8 + VALUE_MAX, sizeof *all);
    bool has_duplicate = false;
    for (size_t i = 0, count = 0; i < things->count && !has_duplicate; i++) {
        size_t of_others = count;
        count += split(things->schema->fields, things->all[i].cells, all + count);
        for (size_t own = of_others; own < count; own++)
            for (size_t other = 0; other < of_others; other++)
                has_duplicate |= compare(&all[own], &all[other], 1) == 0;
    }
    free(all);
    return has_duplicate;
}

static struct cell column_of(const struct thing *thing, const blitzdb_column *column) {
    if (column->field == NULL)
        return (struct cell){BYTES, .bytes = {thing->value, thing->size}};
    const blitzdb_field *field = field_of(column->field);
    if (column->kind == BLITZDB_COLUMN_DISTANCE)
        return distance_of(thing, field, asked->near.data);
    if (field != NULL)
        return thing->cells[field - schema->fields];
    size_t i = thing_source((blitzdb_bytes){column->field, strlen(column->field)});
    return i < FIELDS && thing->stored[i].data != NULL ? (struct cell){BYTES, .bytes = thing->stored[i]}
                                                       : (struct cell){0};
}

static bool is_grouped(void) {
    return asked->column_count > 0 && asked->columns->kind >= BLITZDB_COLUMN_GROUP;
}

static int by_identity(const void *left, const void *right) {
    const struct row *a = left, *b = right;
    int order = compare_bytes(a->key, b->key, false);
    for (size_t i = 0; i < asked->column_count && order == 0; i++)
        if (asked->columns[i].kind == BLITZDB_COLUMN_GROUP)
            order = a->cells[i].kind == BYTES && b->cells[i].kind == BYTES
                        ? compare_bytes(a->cells[i].bytes, b->cells[i].bytes, false)
                        : compare(&a->cells[i], &b->cells[i], 1);
    return order;
}

static int by_distance(const void *a, const void *b) {
    return compare(&((const struct row *)a)->cells[COLUMNS], &((const struct row *)b)->cells[COLUMNS], 1);
}

/** Returns the `order` of the column that a cell of the rows belongs to. */
static int order_of(size_t cell) {
    if (cell < COLUMNS)
        return cell < asked->column_count ? asked->columns[cell].order : 0;
    for (size_t i = 0; i < asked->column_count; i++)
        if (asked->columns[i].order != 0)
            return 0;
    return asked->nearest > 0 && !is_grouped();
}

static int by_order(const void *left, const void *right) {
    const struct row *a = *(const struct row *const *)left, *b = *(const struct row *const *)right;
    int order = 0, rank = COLUMNS + 1;
    for (size_t i = 0; i <= COLUMNS; i++) {
        int wanted = order_of(i);
        int found = wanted != 0 && abs(wanted) < rank ? compare(&a->cells[i], &b->cells[i], wanted) : 0;
        if (found != 0) {
            order = found;
            rank = abs(wanted);
        }
    }
    return order != 0 ? order : by_identity(a, b);
}

static void keep_nearest(struct answer *answer, uint64_t *nearest) {
    qsort(answer->rows, answer->count, sizeof *answer->rows, by_distance);
    for (; *nearest < answer->count; ++*nearest) {
        const struct cell *last = &answer->rows[*nearest - 1].cells[COLUMNS];
        if (!cells_agree(last, &answer->rows[*nearest].cells[COLUMNS], 2 * last->slack)) {
            answer->count = *nearest;
            return;
        }
    }
}

static struct cell reduce(const struct row *rows, size_t count, size_t i) {
    const blitzdb_column *column = &asked->columns[i];
    struct cell best = {0};
    long double sum = 0, weight = 0, present = 0;
    for (const struct row *row = rows; row < rows + count; row++) {
        const struct cell *cell = &row->cells[i];
        present += cell->kind != ABSENT;
        sum += cell->number;
        weight += fabsl(cell->number);
        if (compare(cell, &best, column->kind == BLITZDB_COLUMN_MIN ? 1 : -1) < 0)
            best = *cell;
    }
    if (column->kind == BLITZDB_COLUMN_COUNT)
        return (struct cell){NUMBER, .number = present};
    uint32_t format = field_of(column->field)->format;
    bool is_exact = (format == BLITZDB_NUMBER_SIGNED || format == BLITZDB_NUMBER_UNSIGNED) && weight < 0x1p63;
    double slack = (double)weight * 1e-12 + 1e-300;
    if (column->kind == BLITZDB_COLUMN_SUM)
        return (struct cell){NUMBER, .slack = is_exact ? 0 : slack, .number = sum};
    if (column->kind == BLITZDB_COLUMN_AVG && present > 0)
        return (struct cell){NUMBER, .slack = slack, .number = sum / present};
    return best;
}

static void make_groups(struct answer *answer) {
    struct row *rows = answer->rows;
    size_t groups = 0;
    bool is_one = true;
    for (size_t i = 0; i < asked->column_count; i++)
        is_one &= asked->columns[i].kind != BLITZDB_COLUMN_GROUP;
    for (size_t begin = 0, end = 0; begin < answer->count || (is_one && groups == 0); begin = end, groups++) {
        while (end < answer->count && by_identity(&rows[begin], &rows[end]) == 0)
            end++;
        for (size_t i = 0; i < asked->column_count; i++)
            rows[groups].cells[i] = reduce(rows + begin, end - begin, i);
    }
    answer->count = groups;
}

static void put_in_order(struct answer *answer) {
    answer->ordered = zeroed(answer->count, sizeof *answer->ordered);
    for (size_t at = 0; at < answer->count; at++) {
        answer->ordered[at] = &answer->rows[at];
        for (size_t i = 0; i <= COLUMNS; i++)
            if (answer->rows[at].cells[i].slack > answer->slack && order_of(i) != 0)
                answer->slack = answer->rows[at].cells[i].slack;
    }
    qsort(answer->ordered, answer->count, sizeof *answer->ordered, by_order);
}

struct answer answer_of(const struct things *things, blitzdb_query *query) {
    struct answer answer = {query, .rows = zeroed(things->count, sizeof *answer.rows)};
    schema = things->schema;
    asked = query;
    for (const struct thing *thing = things->all; thing < things->all + things->count; thing++) {
        struct row *row = &answer.rows[answer.count];
        if (asked->filter != NULL && !passes(thing, asked->filter))
            continue;
        row->thing = thing;
        row->key = (blitzdb_bytes){thing->key, is_grouped() ? 0 : strlen(thing->key)};
        for (size_t i = 0; i < asked->column_count; i++)
            row->cells[i] = column_of(thing, &asked->columns[i]);
        if (asked->nearest > 0)
            row->cells[COLUMNS] = distance_of(thing, field_of(asked->near_field), asked->near.data);
        answer.count += asked->nearest == 0 || row->cells[COLUMNS].kind != ABSENT;
    }
    if (asked->nearest > 0)
        keep_nearest(&answer, &query->nearest);
    qsort(answer.rows, answer.count, sizeof *answer.rows, by_identity);
    if (is_grouped())
        make_groups(&answer);
    put_in_order(&answer);
    return answer;
}

struct row *answer_find(const struct answer *answer, const struct row *row) {
    asked = answer->query;
    return bsearch(row, answer->rows, answer->count, sizeof *row, by_identity);
}

bool answer_has_at(const struct answer *answer, const struct row *row, size_t place) {
    asked = answer->query;
    bool has_order = is_grouped();
    if (place >= answer->count)
        return false;
    for (size_t i = 0; i <= COLUMNS; i++) {
        has_order |= order_of(i) != 0;
        if (order_of(i) != 0 &&
            !cells_agree(&answer->ordered[place]->cells[i], &row->cells[i], 2 * answer->slack))
            return false;
    }
    return !has_order || answer->slack > 0 || answer->ordered[place] == row;
}
