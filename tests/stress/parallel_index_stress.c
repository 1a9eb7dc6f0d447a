/* Threads write different keys of the same indexes, mostly without a query, so that they change the trees in
 * parallel. Afterwards the counts of the trees must be those of the data. The values change between scattered
 * and ascending, so that leaves are split and merged, and threads meet in the same leaf.
 *
 * Arguments: rounds (default 4), seed.
 */
#include <inttypes.h>
#include <stddef.h>
#include <string.h>

#include <blitzdb/query.h>

#include "shared_database.h"
#include "tmpdir.h"

#define OK(call) check(call, #call)

enum { KEYS = 6000, OPERATIONS = 4000, WORDS = 40, NUMBERS = 4096, NUMBERS_PER_RANGE = 64 };

struct item {
    int64_t number;
    char word[16]; /**< too long for a code, so that a writer reads the entry of another key */
};

/** Each item is stored as a struct and as a hash. Only one thread writes it, and an absent one is zeroed. */
static struct item items[KEYS];
static _Atomic unsigned next_writer;
static bool ascends;

static void declare(const char *name, uint32_t type) {
    blitzdb_field fields[] = {{"number", .kind = BLITZDB_FIELD_NUMBER}, {"word", .kind = BLITZDB_FIELD_WORD}};
    if (type == BLITZDB_TYPE_STRING) {
        fields[0].format = BLITZDB_NUMBER_SIGNED;
        fields[0].size = sizeof items->number;
        fields[1].offset = offsetof(struct item, word);
        fields[1].size = sizeof items->word;
    }
    const blitzdb_index index = {sizeof index, name, type, .fields = fields, .field_count = 2};
    OK(blitzdb_index_create(db, &index, NULL));
}

static void name_word(struct item *item, unsigned word) {
    (void)snprintf(item->word, sizeof item->word, "a long word %02u", word % WORDS);
}

static void write_item(struct rng *rng, uint32_t key, unsigned step) {
    struct item *item = &items[key];
    const uint32_t hash_key = KEYS + key;
    char text[24];
    if (*item->word != 0 && rng_below(rng, 4) == 0) {
        OK(blitzdb_del(db, &key, sizeof key));
        OK(blitzdb_del(db, &hash_key, sizeof hash_key));
        *item = (struct item){0};
        return;
    }
    if (*item->word == 0 || rng_below(rng, 2) == 0)
        name_word(item, (unsigned)rng_below(rng, WORDS));
    item->number = (int64_t)(ascends ? step : rng_below(rng, NUMBERS));
    (void)snprintf(text, sizeof text, "%" PRId64, item->number);
    OK(blitzdb_set(db, &key, sizeof key, item, sizeof *item));
    OK(blitzdb_hash_set(db, &hash_key, sizeof hash_key, "word", 4, item->word, strlen(item->word)));
    OK(blitzdb_hash_set(db, &hash_key, sizeof hash_key, "number", 6, text, strlen(text)));
}

static int take_count(void *count, const blitzdb_row *row) {
    *(int64_t *)count = row->columns->integer;
    return 0;
}

static int64_t count_matches(const char *index, const blitzdb_filter *filter) {
    const blitzdb_column column = {.kind = BLITZDB_COLUMN_COUNT};
    const blitzdb_query query = {sizeof query, index, filter, &column, .column_count = 1};
    int64_t count = 0;
    OK(blitzdb_query_execute(db, &query, take_count, &count));
    return count;
}

static void *work(void *rng) {
    const unsigned writer = next_writer++ % WRITERS;
    for (unsigned step = 0; step < OPERATIONS; step++) {
        write_item(rng, (uint32_t)rng_below(rng, KEYS / WRITERS) * WRITERS + writer, step);
        if (step % 500 == 0)
            expect(count_matches("structs", NULL) <= KEYS, "a query runs between the writes");
    }
    pass_time();
    return NULL;
}

static void check_index(const char *index) {
    for (int64_t low = 0; low < NUMBERS; low += NUMBERS_PER_RANGE) {
        const blitzdb_filter range = {BLITZDB_TEST_RANGE, BLITZDB_FILTER_BELOW, "number",
                                      .value = {BLITZDB_DATUM_INTEGER, .integer = low},
                                      .upper = {BLITZDB_DATUM_INTEGER, .integer = low + NUMBERS_PER_RANGE}};
        int64_t count = 0;
        for (const struct item *item = items; item < items + KEYS; item++)
            count += *item->word != 0 && item->number >= low && item->number < low + NUMBERS_PER_RANGE;
        expect(count_matches(index, &range) == count, "the index has the numbers of the data");
    }
    for (unsigned word = 0; word < WORDS; word++) {
        struct item wanted;
        name_word(&wanted, word);
        const blitzdb_filter equal = {
            BLITZDB_TEST_EQUAL, 0, "word",
            .value = {BLITZDB_DATUM_BYTES, .bytes = {wanted.word, strlen(wanted.word)}}};
        int64_t count = 0;
        for (const struct item *item = items; item < items + KEYS; item++)
            count += strcmp(item->word, wanted.word) == 0;
        expect(count_matches(index, &equal) == count, "the index has the words of the data");
    }
}

int main(int argc, char **argv) {
    const uint64_t rounds = argc > 1 ? strtoull(argv[1], NULL, 10) : 4;
    struct rng seeds = {rng_seed(argc > 2 ? argv[2] : NULL)};
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX];
    printf("seed %" PRIu64 "\n", seeds.state);
    tmpdir_create(&dir);
    tmpdir_join(&dir, "db", path, sizeof path);
    open_database(path, 0);
    declare("structs", BLITZDB_TYPE_STRING);
    declare("hashes", BLITZDB_TYPE_HASH);
    for (uint64_t round = 0; round < rounds; round++) {
        ascends = round % 2 != 0;
        run_writers(&seeds, work);
        check_index("structs");
        check_index("hashes");
    }
    reopen_and_compare(path, 0);
    OK(blitzdb_close(db));
    tmpdir_remove(&dir);
    return 0;
}
