/* The vocabulary, the toy stemmer, and the writes, which change a document and its copy alike. */
#include <ctype.h>
#include <math.h>
#include <stdarg.h>

#include "documents.h"

/** The parts of a document. Each is a field of the hash, or a member of the JSON object. */
enum part {
    PART_TITLE,
    PART_BODY,
    PART_TAGS,
    PART_SIZES,
    PART_COLOR,
    PART_PRICE,
    PART_STOCK,
    PART_VECTOR,
    PARTS
};

static const char *const part_names[PARTS] = {"title", "body",  "tags",  "sizes",
                                              "color", "price", "stock", "vector"};
static const char *const part_paths[PARTS] = {"$.title", "$.body",       "$.tags",       "$.sizes",
                                              "$.color", "$.shop.price", "$.shop.stock", "$.vector"};

const char *const text_names[TEXTS] = {"title", "body"};
const char *const colors[COLORS] = {"blue", "green", "grey", "red", "rose"};
const struct properties document_properties = {
    {"color", "price", "stock"}, {STRING_VALUE, NUMBER_VALUE, NUMBER_VALUE}, 3};
char vocabulary[WORDS_MAX][WORD_SIZE];

/** Repeats a call while it fails for lack of memory, because such a call must have changed nothing. */
#define RETRY(status, call)                                                                                  \
    do {                                                                                                     \
        (status) = (call);                                                                                   \
    } while ((status) == BLITZDB_NO_MEMORY)
#define WRITE(call)                                                                                          \
    do {                                                                                                     \
        blitzdb_status result;                                                                               \
        RETRY(result, call);                                                                                 \
        check(result, #call);                                                                                \
    } while (0)

static struct text written;

void text_add(struct text *text, const char *format, ...) {
    va_list arguments;
    if (text == NULL)
        return;
    va_start(arguments, format);
    text->size +=
        (size_t)vsnprintf(text->bytes + text->size, sizeof text->bytes - text->size, format, arguments);
    va_end(arguments);
    expect(text->size < sizeof text->bytes, "a text fits");
}

/* Words */

/** The first words are similar to each other, or have many bytes. Each root has four forms. */
void vocabulary_init(bool has_huge_words) {
    static const char *const roots[] = {"walk",  "talk", "mouse", "caf\xc3\xa9",      "wal",
                                        "stalk", "cafe", "a",     "internationalize", "x_1"};
    static const char *const endings[] = {"", "s", "ed", "ing"};
    for (unsigned i = 0; i < WORDS_MAX; i++) {
        const unsigned root = i / 4;
        if (root < COUNT(roots))
            (void)snprintf(vocabulary[i], WORD_SIZE, "%s%s", roots[root], endings[i % 4]);
        else if (root < COUNT(roots) + 2)
            (void)snprintf(vocabulary[i], WORD_SIZE, "%0*u%s",
                           root % 2 == 0    ? 58
                           : has_huge_words ? 126
                                            : 90,
                           7U, endings[i % 4]);
        else
            (void)snprintf(vocabulary[i], WORD_SIZE, "w%u%s", root * 7919 % 1000, endings[i % 4]);
    }
    strcpy(vocabulary[9], "mice");
}

unsigned random_word(struct corpus *corpus) {
    return draw(corpus, 1 + draw(corpus, draw(corpus, 2) ? corpus->word_count : 12));
}

blitzdb_status toy_stem(void *user, const char *language, const char *word, size_t word_size, char *stem_out,
                        size_t *stem_size) {
    static const char *const endings[] = {"s", "ed", "ing"};
    unsigned *calls_to_fault = user;
    if (calls_to_fault != NULL && *calls_to_fault > 0 && --*calls_to_fault == 0)
        return BLITZDB_NO_MEMORY;
    if (strcmp(language, "toy") != 0)
        return BLITZDB_UNSUPPORTED;
    if (word_size == 4 && memcmp(word, "mice", 4) == 0) { /* A stem need not be a prefix of its word. */
        word = "mouse";
        word_size = 5;
    }
    size_t size = word_size;
    for (size_t i = 0; i < COUNT(endings); i++)
        if (word_size > strlen(endings[i]) &&
            memcmp(word + word_size - strlen(endings[i]), endings[i], strlen(endings[i])) == 0)
            size = word_size - strlen(endings[i]);
    *stem_size = size < *stem_size ? size : *stem_size;
    memcpy(stem_out, word, *stem_size);
    return BLITZDB_OK;
}

void passage_print(const struct passage *passage, const bool *marked, struct text *text) {
    static const char *const separators[] = {" ", " ", ", ", "-", ".  "};
    struct rng style = {passage->style};
    for (unsigned i = 0; i < passage->count; i++) {
        const char *word = vocabulary[passage->words[i]];
        const int first = rng_below(&style, 5) == 0 ? toupper(*word) : *word;
        const bool is_marked = marked != NULL && marked[passage->words[i]];
        text_add(text, "%s%c%s%s%s", is_marked ? "[" : "", first, word + 1, is_marked ? "]" : "",
                 separators[rng_below(&style, COUNT(separators))]);
    }
    text_add(text, "!");
}

/* The copy */

unsigned document_number(blitzdb_bytes key) {
    char digits[KEY_SIZE] = {0};
    expect(key.size == KEY_SIZE && memcmp(key.data, "d:", 2) == 0, "a row has the key of a document");
    memcpy(digits, (const char *)key.data + 2, KEY_SIZE - 2);
    return (unsigned)strtoul(digits, NULL, 10);
}

void document_values(const struct document *document, struct value values_out[]) {
    values_out[0] = (struct value){.kind = document->color < 0 ? NULL_VALUE : STRING_VALUE};
    if (document->color >= 0)
        (void)snprintf(values_out[0].string, STRING_SIZE, "%s", colors[document->color]);
    values_out[1] =
        (struct value){document->price < 0 ? NULL_VALUE : NUMBER_VALUE, .number = document->price / 2.0};
    values_out[2] = (struct value){NUMBER_VALUE, .number = document->stock};
}

double document_distance(const struct document *document, const float near[DIMENSIONS]) {
    double sum = 0;
    for (unsigned i = 0; i < DIMENSIONS; i++)
        sum += pow((double)(document->vector[i] - near[i]), 2);
    return sum;
}

bool document_is_indexed(const struct corpus *corpus, const struct document *document) {
    struct value values[PROPERTIES_MAX];
    if (document->type != corpus->type || corpus->filter_seed == 0)
        return document->type == corpus->type;
    document_values(document, values);
    return value_is_true(
        expression_of(corpus->filter_seed, NUMBER_VALUE, &document_properties, values, NULL));
}

/** A few passages are long enough to be stored in pieces, and some of those repeat a word more than 255
 * times. */
static void draw_passage(struct corpus *corpus, struct passage *passage) {
    const unsigned repeated = random_word(corpus);
    const bool repeats = draw(corpus, 3) == 0;
    passage->count = draw(corpus, 30) == 0 ? PASSAGE_MAX - draw(corpus, 60) : draw(corpus, 9);
    passage->style = rng_next(&corpus->rng);
    for (unsigned i = 0; i < passage->count; i++)
        passage->words[i] = (uint16_t)(repeats && draw(corpus, 10) > 0 ? repeated : random_word(corpus));
}

static void draw_part(struct corpus *corpus, struct document *document, enum part part) {
    const bool is_missing = draw(corpus, 6) == 0,
               is_single = part == PART_TITLE || (document->type == BLITZDB_TYPE_HASH && part != PART_TAGS);
    const unsigned count = is_missing ? 0 : is_single ? 1 : 1 + draw(corpus, VALUES_MAX);
    if (part == PART_TITLE || part == PART_BODY) {
        document->passage_counts[part] = count;
        for (unsigned i = 0; i < count; i++)
            draw_passage(corpus, &document->texts[part][i]);
    } else if (part == PART_TAGS || part == PART_SIZES) {
        *(part == PART_TAGS ? &document->tag_count : &document->size_count) = count;
        for (unsigned i = 0; i < count; i++)
            (part == PART_TAGS ? document->tags : document->sizes)[i] =
                draw(corpus, part == PART_TAGS ? COLORS : 20);
    } else if (part == PART_COLOR) {
        document->color = is_missing ? -1 : (int)draw(corpus, COLORS);
    } else if (part == PART_PRICE) {
        document->price = is_missing ? -1 : (int)draw(corpus, 40);
    } else if (part == PART_STOCK) {
        document->stock = (int)draw(corpus, 13) - 3;
    } else {
        document->has_vector = !is_missing;
        for (unsigned i = 0; i < DIMENSIONS; i++)
            document->vector[i] = (float)draw(corpus, 16) / 2;
    }
}

/* Stored values */

static unsigned value_count(const struct document *document, enum part part) {
    const unsigned counts[PARTS] = {document->passage_counts[TITLE],
                                    document->passage_counts[BODY],
                                    document->tag_count,
                                    document->size_count,
                                    document->color >= 0,
                                    document->price >= 0,
                                    1,
                                    document->has_vector ? DIMENSIONS : 0};
    return counts[part];
}

static void print_value(const struct document *document, enum part part, unsigned i) {
    const bool is_string = part <= PART_TAGS || part == PART_COLOR;
    const char *quote = document->type == BLITZDB_TYPE_JSON && is_string ? "\"" : "";
    text_add(&written, "%s", quote);
    if (part <= PART_BODY)
        passage_print(&document->texts[part][i], NULL, &written);
    else if (is_string)
        text_add(&written, "%s", colors[part == PART_TAGS ? document->tags[i] : (unsigned)document->color]);
    else if (part == PART_SIZES || part == PART_VECTOR)
        text_add(&written, "%g", part == PART_SIZES ? document->sizes[i] : (double)document->vector[i]);
    else
        text_add(&written, "%g", part == PART_PRICE ? document->price / 2.0 : document->stock);
    text_add(&written, "%s", quote);
}

/** In JSON, a missing part is an empty array or null. */
static void print_part(const struct document *document, enum part part) {
    const bool is_array = document->type == BLITZDB_TYPE_JSON &&
                          ((part >= PART_BODY && part <= PART_SIZES) || part == PART_VECTOR);
    text_add(&written, "%s", is_array ? "[" : value_count(document, part) == 0 ? "null" : "");
    for (unsigned i = 0; i < value_count(document, part); i++) {
        text_add(&written, "%s", i > 0 ? "," : "");
        print_value(document, part, i);
    }
    text_add(&written, "%s", is_array ? "]" : "");
}

static void store_part(struct corpus *corpus, const char *key, const struct document *document,
                       enum part part) {
    const char *name = part_names[part];
    const bool is_missing = value_count(document, part) == 0;
    written.size = 0;
    print_part(document, part);
    if (document->type == BLITZDB_TYPE_JSON && is_missing && (part == PART_COLOR || part == PART_PRICE)) {
        WRITE(blitzdb_json_del(corpus->db, key, KEY_SIZE, part_paths[part], NULL));
    } else if (document->type == BLITZDB_TYPE_JSON) {
        WRITE(
            blitzdb_json_set(corpus->db, key, KEY_SIZE, part_paths[part], written.bytes, written.size, NULL));
    } else if (is_missing) {
        blitzdb_status status;
        RETRY(status, blitzdb_hash_del(corpus->db, key, KEY_SIZE, name, strlen(name)));
        OK(status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status);
    } else if (part == PART_VECTOR) {
        WRITE(blitzdb_hash_set(corpus->db, key, KEY_SIZE, name, strlen(name), document->vector,
                               sizeof document->vector));
    } else {
        WRITE(blitzdb_hash_set(corpus->db, key, KEY_SIZE, name, strlen(name), written.bytes, written.size));
    }
}

static void store_json(struct corpus *corpus, const char *key, const struct document *document) {
    written.size = 0;
    for (enum part part = 0; part < PARTS; part++) {
        text_add(&written, "%s%s\"%s\":",
                 part == 0             ? "{"
                 : part == PART_VECTOR ? "},"
                                       : ",",
                 part == PART_PRICE ? "\"shop\":{" : "", part_names[part]);
        print_part(document, part);
    }
    text_add(&written, ",\"padding\":\"%*s\"}", draw(corpus, 10) == 0 ? 9000 : 0, "");
    WRITE(blitzdb_json_set(corpus->db, key, KEY_SIZE, NULL, written.bytes, written.size, NULL));
}

/* Writes */

static void key_of(unsigned number, char key_out[KEY_SIZE + 1]) {
    (void)snprintf(key_out, KEY_SIZE + 1, "d:%04u", number % 10000);
}

static void delete_document(struct corpus *corpus, const char *key, struct document *document) {
    const bool exists = document->type != 0 && !is_expired(corpus, document);
    blitzdb_status status;
    RETRY(status, blitzdb_del(corpus->db, key, KEY_SIZE));
    expect(status == (exists ? BLITZDB_OK : BLITZDB_NOT_FOUND), "a key exists as its copy does");
    document->type = 0;
    document->expire_at_ms = 0;
}

/** Most documents have the type of the index. A JSON document that replaces another keeps its expiry. */
void document_replace(struct corpus *corpus, unsigned number) {
    struct document *document = &corpus->documents[number];
    const uint32_t type =
        draw(corpus, 12) > 0 ? corpus->type : BLITZDB_TYPE_HASH + BLITZDB_TYPE_JSON - corpus->type;
    char key[KEY_SIZE + 1];
    key_of(number, key);
    if (document->type != type || is_expired(corpus, document))
        delete_document(corpus, key, document);
    document->type = type;
    for (enum part part = 0; part < PARTS; part++)
        draw_part(corpus, document, part);
    if (type == BLITZDB_TYPE_JSON)
        store_json(corpus, key, document);
    for (enum part part = 0; part < PARTS && type == BLITZDB_TYPE_HASH; part++)
        store_part(corpus, key, document, part);
}

/** Applies an operation to a JSON document, with the value in ::written. */
static void update(struct corpus *corpus, const char *key, uint32_t operation, const char *path) {
    const blitzdb_element value = {written.bytes, .size = written.size};
    const blitzdb_json_request request = {sizeof request, operation,        0,      path,
                                          strlen(path),   written.size > 0, &value, .start = -1};
    WRITE(blitzdb_json_update(corpus->db, key, KEY_SIZE, &request, NULL, NULL, NULL));
}

/** Makes a small edit inside a value of a JSON document. */
static void edit_json(struct corpus *corpus, const char *key, struct document *document) {
    unsigned *passages = &document->passage_counts[BODY];
    const unsigned way = draw(corpus, 4);
    written.size = 0;
    if (way == 0 && *passages < VALUES_MAX) {
        draw_passage(corpus, &document->texts[BODY][*passages]);
        print_value(document, PART_BODY, (*passages)++);
        update(corpus, key, BLITZDB_JSON_APPEND, "$.body");
    } else if (way == 1 && *passages > 0) {
        --*passages;
        update(corpus, key, BLITZDB_JSON_POP, "$.body");
    } else if (way == 2) {
        text_add(&written, "1");
        for (unsigned i = 0; i < document->size_count; i++)
            document->sizes[i]++;
        update(corpus, key, BLITZDB_JSON_INCREMENT, "$.sizes[*]");
    } else {
        draw_part(corpus, document, PART_STOCK);
        document->price = -1;
        text_add(&written, "{\"shop\":{\"price\":null,\"stock\":%d}}", document->stock);
        update(corpus, key, BLITZDB_JSON_MERGE, "$");
    }
}

static void copy_document(struct corpus *corpus, unsigned from, unsigned to) {
    const bool moves = draw(corpus, 2);
    char source[KEY_SIZE + 1], target[KEY_SIZE + 1];
    key_of(from, source);
    key_of(to, target);
    WRITE(blitzdb_copy(corpus->db, &(blitzdb_key){source, KEY_SIZE, 0}, &(blitzdb_key){target, KEY_SIZE, 0},
                       BLITZDB_COPY_REPLACE | (moves ? BLITZDB_COPY_MOVE : 0)));
    corpus->documents[to] = corpus->documents[from];
    if (moves)
        corpus->documents[from] = (struct document){0};
}

void corpus_change(struct corpus *corpus) {
    const unsigned number = draw(corpus, corpus->count), way = draw(corpus, 16);
    struct document *document = &corpus->documents[number];
    char key[KEY_SIZE + 1];
    key_of(number, key);
    if (way < 3 || document->type == 0 || is_expired(corpus, document)) {
        document_replace(corpus, number);
    } else if (way < 5) {
        delete_document(corpus, key, document);
    } else if (way == 5) {
        document->expire_at_ms = corpus->now_ms + 1 + draw(corpus, 3000);
        WRITE(blitzdb_expire_at(corpus->db, key, KEY_SIZE, document->expire_at_ms, 0));
    } else if (way == 6) {
        copy_document(corpus, number, (number + 1 + draw(corpus, corpus->count - 1)) % corpus->count);
    } else if (way < 10 && document->type == BLITZDB_TYPE_JSON) {
        edit_json(corpus, key, document);
    } else {
        const enum part part = draw(corpus, draw(corpus, 2) ? PARTS : TEXTS);
        draw_part(corpus, document, part);
        store_part(corpus, key, document, part);
    }
}
