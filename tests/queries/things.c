/* Edge-case values, random declarations, and the model of a database that is built from plain reads. */
#include "things.h"

#include <inttypes.h>
#include <math.h>

/* Few of these fields are aligned. The first seven are numbers, and the next two are words. */
const blitzdb_field thing_fields[FIELDS] = {
    {"i8", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_SIGNED, 0, 1, 0, 0, "i8"},
    {"u16", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_UNSIGNED, 1, 2, 0, 0, "u16"},
    {"i32", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_SIGNED, 3, 4, 0, 0, "alias"},
    {"i64", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_SIGNED, 7, 8, 0, 0, "i64"},
    {"u64", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_UNSIGNED, 15, 8, 0, 0, "u64"},
    {"f32", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_FLOATING, 23, 4, 0, 0, "f32"},
    {"f64", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_FLOATING, 175, 8, 0, 0, "f64"},
    {"word", BLITZDB_FIELD_WORD, 0, 27, 16, 0, 0, "word"},
    {"tags", BLITZDB_FIELD_WORD, 0, 43, 48, 0, ',', "tags"},
    {"text", BLITZDB_FIELD_TEXT, 0, 91, 48, 0, 0, "text"},
    {"point", BLITZDB_FIELD_POINT, 0, 139, 16, 0, 0, "point"},
    {"vector", BLITZDB_FIELD_VECTOR, 0, 155, sizeof(float[DIMENSIONS]), 0, 0, "vector"},
};

void *zeroed(size_t count, size_t size) {
    void *memory = calloc(count + 1, size);
    expect(memory != NULL, "memory for the model");
    return memory;
}

size_t thing_key(unsigned number, char key_out[KEY_MAX]) {
    static const char *const prefixes[] = {"", "a", "ab:of a name:", "b:of a longer key, for that path:"};
    return (size_t)snprintf(key_out, KEY_MAX, "%s%.0u", prefixes[number % 4], number / 4);
}

blitzdb_datum random_number(struct rng *rng) {
    static const double reals[] = {-0.0,   0.5,    -0.5,    0.1,    5e-324,   1e300,    -1e300,
                                   0x1p53, 0x1p63, -0x1p63, 0x1p64, INFINITY, -INFINITY};
    static const unsigned edges[] = {0, 1, 7, 8, 16, 24, 31, 32, 53, 63, 63};
    uint64_t bits = UINT64_C(1) << ONE_OF(rng, edges);
    bits += rng_below(rng, 4) - 2;
    switch (rng_below(rng, 10)) {
    case 0:
        return (blitzdb_datum){BLITZDB_DATUM_REAL, .real = ONE_OF(rng, reals)};
    case 1:
        return (blitzdb_datum){BLITZDB_DATUM_REAL, .real = (double)rng_below(rng, 40) / 4 - 5};
    case 2:
        return (blitzdb_datum){BLITZDB_DATUM_UNSIGNED, (int64_t)bits, .real = (double)bits};
    case 3:
        bits = -bits;
        break;
    default:
        bits = one_in(rng, 2) ? rng_below(rng, 7) - 2 : rng_below(rng, 2000) - 500;
    }
    return (blitzdb_datum){BLITZDB_DATUM_INTEGER, (int64_t)bits, .real = (double)(int64_t)bits};
}

static size_t number_as_text(struct rng *rng, char *text) {
    static const char *const odd[] = {"", "nan", "x", "1x", "-", "1e2", "1.0", "002"};
    blitzdb_datum number = random_number(rng);
    if (one_in(rng, 12))
        return (size_t)sprintf(text, "%s", ONE_OF(rng, odd));
    return (size_t)(number.kind == BLITZDB_DATUM_INTEGER ? sprintf(text, "%" PRId64, number.integer)
                                                         : sprintf(text, "%.17g", number.real));
}

static size_t number_as_bytes(struct rng *rng, const blitzdb_field *field, char *bytes) {
    blitzdb_datum number = random_number(rng);
    double real = one_in(rng, 20) ? NAN : number.real;
    if (field->format != BLITZDB_NUMBER_FLOATING)
        memcpy(bytes, &number.integer, field->size);
    else
        memcpy(bytes, field->size == 4 ? (void *)&(float){(float)real} : &real, field->size);
    return field->size;
}

/** Returns words that share prefixes of every length that a code could hold. */
static size_t random_word(struct rng *rng, bool may_have_zero, char *word) {
    static const char *const stems[] = {"abcdefghijklmnop", "abcdefghijklmnop", "ABcdefGHijklmnop",
                                        "\xff\xff\xff\xff\xff\xff\xff\xff\xc3\xa4zzzzzz"};
    size_t size = one_in(rng, 8) ? 16 : rng_below(rng, 10);
    memcpy(word, ONE_OF(rng, stems), size);
    if (one_in(rng, 2))
        word[size++] = "aZz7\xff"[rng_below(rng, 5U + may_have_zero)];
    return size;
}

static size_t random_words(struct rng *rng, const blitzdb_field *field, char *text) {
    static const char *const gaps[] = {",", ",", " , ", ",,", " ", ". "};
    bool is_one = field->kind == BLITZDB_FIELD_WORD && field->separator == 0;
    size_t size = random_word(rng, is_one, text);
    for (uint64_t more = is_one ? 0 : rng_below(rng, 4); more > 0; more--) {
        size += (size_t)sprintf(text + size, "%s", ONE_OF(rng, gaps));
        size += random_word(rng, false, text + size);
    }
    return size;
}

static size_t random_point(struct rng *rng, uint32_t type, char *value) {
    static const double longitudes[] = {-180, -179.99, -0.01, 0, 0.01, 13.4, 90, 179.99, 180};
    static const double latitudes[] = {-85, -33.9, -0.01, 0, 0.01, 52.5, 52.51, 85};
    double point[2] = {ONE_OF(rng, longitudes)};
    point[1] = ONE_OF(rng, latitudes);
    if (type == BLITZDB_TYPE_HASH)
        return (size_t)sprintf(value, one_in(rng, 16) ? "%g;%g" : "%g,%g", point[0], point[1]);
    memcpy(value, point, sizeof point);
    return sizeof point;
}

size_t random_value(struct rng *rng, const blitzdb_field *field, uint32_t type, char value_out[VALUE_MAX]) {
    switch (field->kind) {
    case BLITZDB_FIELD_NUMBER:
        return type == BLITZDB_TYPE_HASH ? number_as_text(rng, value_out)
                                         : number_as_bytes(rng, field, value_out);
    case BLITZDB_FIELD_POINT:
        return random_point(rng, type, value_out);
    case BLITZDB_FIELD_VECTOR:
        for (size_t i = 0; i <= DIMENSIONS; i++)
            memcpy(value_out + i * sizeof(float), &(float){(float)rng_below(rng, 8) - 3.5F}, sizeof(float));
        return type == BLITZDB_TYPE_HASH && one_in(rng, 8) ? field->size - 4 + rng_below(rng, 9)
                                                           : field->size;
    default:
        return random_words(rng, field, value_out);
    }
}

static blitzdb_field declared(struct rng *rng, blitzdb_field field, uint32_t type) {
    if (field.kind == BLITZDB_FIELD_VECTOR)
        field.format = BLITZDB_METRIC_L2 + (uint32_t)rng_below(rng, 3);
    else if (type == BLITZDB_TYPE_HASH)
        field.format = field.size = 0;
    if (type == BLITZDB_TYPE_HASH)
        field.offset = 0;
    if (one_in(rng, 5))
        field.flags |= BLITZDB_FIELD_UNSORTED;
    if (field.kind == BLITZDB_FIELD_WORD && one_in(rng, 2))
        field.flags |= BLITZDB_FIELD_IGNORE_CASE;
    return field;
}

void schema_init(struct schema *schema, const char *name, uint64_t seed) {
    static const blitzdb_bytes prefixes[] = {{"a", 1}, {"ab:", 3}, {"b:", 2}, {NULL, 0}};
    struct rng rng = {seed};
    blitzdb_index *index = &schema->index;
    schema->seed = seed;
    *index =
        (blitzdb_index){sizeof *index, name, .fields = schema->fields, .note = {&schema->seed, sizeof seed}};
    index->type = one_in(&rng, 2) ? BLITZDB_TYPE_HASH : BLITZDB_TYPE_STRING;
    index->prefixes = prefixes + rng_below(&rng, 2);
    index->prefix_count = rng_below(&rng, 4);
    index->field_count = 1 + rng_below(&rng, one_in(&rng, 2) ? 3 : FIELDS);
    size_t first = rng_below(&rng, seed & SCHEMA_UNIQUE ? 9 : FIELDS), stride = one_in(&rng, 2) ? 1 : 5;
    for (size_t i = 0; i < index->field_count; i++)
        schema->fields[i] = declared(&rng, thing_fields[(first + i * stride) % FIELDS], index->type);
    if (seed & SCHEMA_UNIQUE)
        schema->fields->flags = (schema->fields->flags & BLITZDB_FIELD_IGNORE_CASE) | BLITZDB_FIELD_UNIQUE;
}

size_t thing_source(blitzdb_bytes name) {
    size_t i = 0;
    while (i < FIELDS && (strlen(thing_fields[i].source) != name.size ||
                          memcmp(thing_fields[i].source, name.data, name.size) != 0))
        i++;
    return i;
}

static long double number_in(const blitzdb_field *field, uint32_t type, blitzdb_bytes stored) {
    union {
        uint64_t bits;
        double f64;
        float f32;
    } as = {0};
    if (type == BLITZDB_TYPE_HASH) {
        char *end;
        double real = strtod(stored.data, &end);
        return stored.size > 0 && *end == 0 && isfinite(real) ? real : NAN;
    }
    memcpy(&as, stored.data, field->size);
    if (field->format == BLITZDB_NUMBER_FLOATING)
        return field->size == 4 ? as.f32 : as.f64;
    bool is_negative = field->format == BLITZDB_NUMBER_SIGNED && as.bits >> (8 * field->size - 1);
    return (long double)as.bits - (is_negative ? ldexpl(1, 8 * (int)field->size) : 0);
}

void thing_point(const struct cell *cell, uint32_t type, double point_out[2]) {
    if (type == BLITZDB_TYPE_STRING)
        memcpy(point_out, cell->bytes.data, sizeof(double[2]));
    else
        expect(sscanf(cell->bytes.data, "%lf,%lf", point_out, point_out + 1) == 2, "a point");
}

static struct cell cell_in(const struct thing *thing, const blitzdb_field *field, uint32_t type) {
    blitzdb_bytes stored = thing->stored[thing_source((blitzdb_bytes){field->source, strlen(field->source)})];
    struct cell cell = {BYTES, .bytes = stored}, absent = {0};
    if (stored.data == NULL)
        return absent;
    switch (field->kind) {
    case BLITZDB_FIELD_NUMBER:
        cell = (struct cell){NUMBER, .number = number_in(field, type, stored)};
        return isnan(cell.number) ? absent : cell;
    case BLITZDB_FIELD_POINT:
        return type == BLITZDB_TYPE_STRING || strchr(stored.data, ',') != NULL ? cell : absent;
    case BLITZDB_FIELD_VECTOR:
        return stored.size == field->size ? cell : absent;
    default:
        cell.ignores_case = field->kind == BLITZDB_FIELD_TEXT || field->flags & BLITZDB_FIELD_IGNORE_CASE;
        cell.bytes.size = type == BLITZDB_TYPE_STRING ? strnlen(stored.data, stored.size) : stored.size;
        return cell;
    }
}

static int copy_field(void *user, const blitzdb_element *element) {
    struct thing *thing = user;
    size_t i = thing_source((blitzdb_bytes){element->data, element->size}), size = element->value_size;
    if (i < FIELDS) {
        expect(size < VALUE_MAX, "a field is as short as it was written");
        thing->stored[i] = (blitzdb_bytes){memcpy(thing->value + i * VALUE_MAX, element->value, size), size};
    }
    thing->size++;
    return 0;
}

static bool read_hash(blitzdb *db, struct thing *thing) {
    const blitzdb_range all = BLITZDB_RANGE_INIT;
    thing->value = zeroed(FIELDS, VALUE_MAX);
    OK(blitzdb_collection_range(db, thing->key, strlen(thing->key), BLITZDB_TYPE_HASH, &all, copy_field,
                                thing, NULL));
    if (thing->size == 0)
        free(thing->value);
    return thing->size > 0;
}

static bool read_struct(blitzdb *db, struct thing *thing) {
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    OK(blitzdb_inspect(db, thing->key, strlen(thing->key), &info));
    thing->value = zeroed(info.value_size, 1);
    OK(blitzdb_get(db, thing->key, strlen(thing->key), thing->value, info.value_size, &thing->size));
    for (size_t i = 0; i < FIELDS; i++)
        if (thing_fields[i].offset + thing_fields[i].size <= thing->size)
            thing->stored[i] = (blitzdb_bytes){thing->value + thing_fields[i].offset, thing_fields[i].size};
    return true;
}

static bool has_prefix(const blitzdb_index *index, const char *key) {
    for (size_t i = 0; i < index->prefix_count; i++)
        if (index->prefixes[i].size == 0 ||
            strncmp(key, index->prefixes[i].data, index->prefixes[i].size) == 0)
            return true;
    return index->prefix_count == 0;
}

struct things things_read(blitzdb *db, const struct schema *schema, unsigned keys) {
    struct things things = {schema, zeroed(keys, sizeof *things.all), 0};
    for (unsigned number = 0; number < keys; number++) {
        struct thing *thing = &things.all[things.count];
        uint32_t type;
        OK(blitzdb_type_of(db, thing->key, thing_key(number, thing->key), &type));
        if (type != schema->index.type || !has_prefix(&schema->index, thing->key) ||
            !(type == BLITZDB_TYPE_HASH ? read_hash : read_struct)(db, thing))
            continue;
        for (size_t i = 0; i < schema->index.field_count; i++)
            thing->cells[i] = cell_in(thing, &schema->fields[i], type);
        things.count++;
    }
    return things;
}

void things_free(struct things *things) {
    for (size_t i = 0; i < things->count; i++)
        free(things->all[i].value);
    free(things->all);
}

static void follow_key(void *last, const blitzdb_scan_entry *entry) {
    char key[KEY_MAX] = "";
    expect(entry->key_size < KEY_MAX, "a key is as short as it was written");
    expect(entry->key_size == 0 || strcmp(last, memcpy(key, entry->key, entry->key_size)) < 0, "keys rise");
    memcpy(last, key, sizeof key);
}

void things_compare_order(blitzdb *db, unsigned keys) {
    char key[KEY_MAX] = "";
    size_t count;
    OK(blitzdb_order_set(db, BLITZDB_ORDER_ON));
    OK(blitzdb_order_scan(db, NULL, follow_key, key, &count));
    for (unsigned number = 0; number < keys; number++)
        count -= blitzdb_exists(db, key, thing_key(number, key)) == BLITZDB_OK;
    expect(count == 0, "all keys are in order");
}
