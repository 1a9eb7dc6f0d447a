/**
 * @file
 * @brief A semantic cache: a prompt gets the answer of the nearest earlier one, if that is near enough.
 *
 * No model is involved. embed() counts letter trigrams, which capture spelling but not meaning, and the
 * answers are constants. Replace it with the embedding of your own model.
 */
#include <ctype.h>
#include <string.h>

#include <blitzdb/filters.h>

#include "check.h"
#include "study.h"

enum { DIMENSIONS = 384, TEXT_SIZE = 64, TTL_MS = 60 * 60 * 1000 };
static const double NEAR_ENOUGH = 0.3; /* a cosine distance that suits embed() and the prompts below */

struct cached {
    float vector[DIMENSIONS];
    uint32_t tenant;
    char answer[TEXT_SIZE];
};

static void embed(const char *text, float vector[DIMENSIONS]) {
    for (uint32_t triple = 0; *text != '\0'; text++) {
        triple = (triple << 8 | (uint32_t)tolower((unsigned char)*text)) & 0xffffff;
        vector[study_random_below(&(struct study_random){triple}, DIMENSIONS)]++;
    }
}

static void declare(blitzdb *db) {
    const blitzdb_field fields[] = {{BLITZDB_MEMBER(struct cached, vector), .kind = BLITZDB_FIELD_VECTOR,
                                     .format = BLITZDB_METRIC_COSINE},
                                    {BLITZDB_MEMBER(struct cached, tenant), .kind = BLITZDB_FIELD_NUMBER,
                                     .format = BLITZDB_NUMBER_UNSIGNED}};
    const blitzdb_index index = {sizeof index, "cache", BLITZDB_TYPE_STRING, .fields = fields,
                                 .field_count = 2};
    check(blitzdb_index_create(db, &index, NULL), "declaring the index");
}

static void remember(blitzdb *db, uint32_t id, uint32_t tenant, const char *prompt, const char *answer) {
    struct cached it = {.tenant = tenant};
    embed(prompt, it.vector);
    snprintf(it.answer, sizeof it.answer, "%s", answer);
    const blitzdb_set_options how = {sizeof how, .ttl_ms = TTL_MS};
    check(blitzdb_set_with(db, &id, sizeof id, &it, sizeof it, &how), "remembering");
}

static int take_if_near(void *cached_out, const blitzdb_row *row) {
    if (row->columns[0].real <= NEAR_ENOUGH)
        memcpy(cached_out, row->columns[1].bytes.data, sizeof(struct cached));
    return 0;
}

static void expect_answer(blitzdb *db, uint32_t tenant, const char *prompt, const char *answer) {
    struct cached found = {.answer = "(a miss)"};
    float vector[DIMENSIONS] = {0};
    embed(prompt, vector);
    const blitzdb_filter own = blitzdb_filter_equal("tenant", blitzdb_datum_integer(tenant));
    const blitzdb_column columns[] = {{"vector", BLITZDB_COLUMN_DISTANCE, 0}, {.kind = BLITZDB_COLUMN_VALUE}};
    blitzdb_query query = {sizeof query, "cache", &own, columns, .column_count = 2};
    query.near = (blitzdb_bytes){vector, sizeof vector};
    query.near_field = "vector";
    query.nearest = 1;
    check(blitzdb_query_execute(db, &query, take_if_near, &found), "looking for an answer");
    printf("%u: %-36s %s\n", (unsigned)tenant, prompt, found.answer);
    study_expect(strcmp(found.answer, answer) == 0, "the answer is the expected one");
}

int main(void) {
    blitzdb *db;
    check(blitzdb_open(NULL, NULL, &db), "opening");
    declare(db);
    remember(db, 100, 1, "How do I reset my password?", "Use the link below the login.");
    remember(db, 101, 1, "When does the shop open?", "At nine.");
    remember(db, 102, 2, "When does the shop open?", "At noon.");

    expect_answer(db, 1, "how can I reset my password", "Use the link below the login.");
    expect_answer(db, 1, "When does your shop open?", "At nine.");
    expect_answer(db, 2, "When does your shop open?", "At noon.");
    expect_answer(db, 2, "How do I reset my password?", "(a miss)");

    /* embed() gets these wrong: one means the same in other words, and one differs in similar words. */
    expect_answer(db, 1, "I forgot my login", "(a miss)");
    expect_answer(db, 1, "When does the shop close?", "At nine.");

    check(blitzdb_expire_at(db, &(uint32_t){101}, sizeof(uint32_t), 1, 0), "ending an answer");
    expect_answer(db, 1, "When does the shop open?", "(a miss)");
    check(blitzdb_close(db), "closing");
    return 0;
}
