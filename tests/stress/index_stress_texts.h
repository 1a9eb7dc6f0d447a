/**
 * @file
 * @brief The part of index_stress that concerns ranked text and JSON.
 *
 * Notes exist as hashes and as JSON documents. Each has three words, and a fixed number of them have a token,
 * which writers pass from note to note. A query that sees one point in time therefore always finds the same
 * number of tokens, and always computes the same score.
 */
#ifndef BLITZDB_TESTS_INDEX_STRESS_TEXTS_H
#define BLITZDB_TESTS_INDEX_STRESS_TEXTS_H

#include <string.h>

#include <blitzdb/aggregate.h>
#include <blitzdb/filters.h>
#include <blitzdb/json.h>

#include "shared_database.h"

enum { NOTES = 200, TOKENS = 49, HASH_NOTES = 't', JSON_NOTES = 'j' };

/** BM25 of a word that occurs once in a text of average length: ln((NOTES + 1) / (TOKENS + 0.5)). */
static const double token_score = 1.4013322;

static blitzdb_status strip_plural(void *user, const char *language, const char *word, size_t word_size,
                                   char *stem_out, size_t *stem_size) {
    const size_t size = word_size - (word_size > 1 && word[word_size - 1] == 's');
    (void)user;
    (void)language;
    *stem_size = size < *stem_size ? size : *stem_size;
    memcpy(stem_out, word, *stem_size);
    return BLITZDB_OK;
}

static const char *random_notes(struct rng *rng) {
    return rng_below(rng, 2) ? "t" : "j";
}

static blitzdb_status declare_notes(const char *name, uint32_t flags) {
    const bool is_json = *name == JSON_NOTES;
    const blitzdb_field fields[] = {
        {"text", BLITZDB_FIELD_TEXT, .source = is_json ? "$.text" : NULL},
        {"sizes", BLITZDB_FIELD_NUMBER, .source = "$.place[*]"},
        {"place", BLITZDB_FIELD_VECTOR, BLITZDB_METRIC_L2, .size = 8, .flags = BLITZDB_FIELD_APPROXIMATE,
         .source = "$.place"},
    };
    const blitzdb_index index = {sizeof index,
                                 name,
                                 is_json ? BLITZDB_TYPE_JSON : BLITZDB_TYPE_HASH,
                                 BLITZDB_INDEX_REPLACE | flags,
                                 &(blitzdb_bytes){name, 1},
                                 1,
                                 fields,
                                 is_json ? 3 : 1,
                                 .language = "plural",
                                 .filter = "strlen(@text) > 0"};
    return blitzdb_index_create(db, &index, NULL);
}

/** The last word is random, so that words enter and leave the dictionary. */
static void write_note(struct rng *rng, blitzdb *handle, const uint8_t key[2], bool has_token) {
    char text[40];
    const size_t size = (size_t)snprintf(text, sizeof text, "\"%s note w%us\"",
                                         has_token ? "tokens" : "plain", (unsigned)rng_below(rng, 5000));
    check(*key == JSON_NOTES ? blitzdb_json_set(handle, key, 2, "$.text", text, size, NULL)
                             : blitzdb_hash_set(handle, key, 2, "text", 4, text + 1, size - 2),
          "write a note");
}

static bool has_token(blitzdb *handle, const uint8_t key[2]) {
    char text[40];
    check(*key == JSON_NOTES ? blitzdb_json_get_string(handle, key, 2, "$.text", text, sizeof text, NULL)
                             : blitzdb_hash_get(handle, key, 2, "text", 4, text, sizeof text, NULL),
          "read a note");
    return *text == 't';
}

/** Every tenth JSON document is large enough to be stored in pieces. */
static void furnish_notes(struct rng *rng) {
    static char json[9000];
    for (unsigned i = 0; i < NOTES; i++) {
        const uint8_t key[] = {JSON_NOTES, (uint8_t)i};
        const int size =
            snprintf(json, sizeof json, "{\"place\":[%u,0],\"padding\":\"%*s\"}", i, i % 10 ? 0 : 8000, "");
        check(blitzdb_json_set(db, key, 2, NULL, json, (size_t)size, NULL), "store a document");
        write_note(rng, db, key, i < TOKENS);
        write_note(rng, db, (uint8_t[]){HASH_NOTES, (uint8_t)i}, i < TOKENS);
    }
    check(declare_notes("t", 0), "declare");
    check(declare_notes("j", 0), "declare");
}

/** Two notes exchange their tokens. Half of the sections are optimistic, and some of those roll back
 * half-way. */
static void pass_token(struct rng *rng) {
    const uint8_t kind = (uint8_t)*random_notes(rng);
    const uint8_t from[] = {kind, (uint8_t)rng_below(rng, NOTES)},
                  to[] = {kind, (uint8_t)rng_below(rng, NOTES)};
    const blitzdb_key keys[] = {{from, 2, 0}, {to, 2, 0}};
    const blitzdb_section_options options = {sizeof options, keys, 2, .kind = BLITZDB_SECTION_WRITES};
    const uint64_t way = rng_below(rng, 4);
    blitzdb_section *section;
    blitzdb *handle;
    check((way < 2 ? blitzdb_section_begin : blitzdb_section_begin_optimistic)(db, &options, &section),
          "begin");
    check(blitzdb_section_handle(section, 0, &handle), "get the handle");
    blitzdb_section_lift_limit(section);
    const bool first = has_token(handle, from), second = has_token(handle, to);
    write_note(rng, handle, from, second);
    if (kind == JSON_NOTES)
        check(blitzdb_json_set(handle, from, 2, "$.place[1]", &"0123456789"[to[1] % 10], 1, NULL),
              "move a note");
    if (way == 3) {
        check(blitzdb_section_rollback(section), "roll back");
        return;
    }
    write_note(rng, handle, to, first);
    const blitzdb_status status = blitzdb_section_end(section, 0);
    check(status == BLITZDB_MEMORY_LIMIT ? BLITZDB_OK : status, "end");
}

struct token_tally {
    int count, last, yield_at;
};

static int take_token(void *user, const blitzdb_row *row) {
    struct token_tally *tally = user;
    const int number = ((const uint8_t *)row->key.data)[1];
    if (tally->count++ == tally->yield_at)
        (void)sched_yield();
    expect(row->columns[0].real > token_score - 1e-4 && row->columns[0].real < token_score + 1e-4,
           "the statistics are those of one moment");
    expect(row->columns[1].bytes.size > 8 && memcmp(row->columns[1].bytes.data, "[tokens]", 8) == 0,
           "a text stays as it was");
    expect(number > tally->last, "keys break ties");
    tally->last = number;
    return 0;
}

static int count_any(void *count, const blitzdb_row *row) {
    (void)row;
    ++*(int *)count;
    return 0;
}

static void audit_notes(struct rng *rng) {
    static const blitzdb_column columns[] = {{NULL, BLITZDB_COLUMN_SCORE, 0},
                                             {"text", BLITZDB_COLUMN_HIGHLIGHT, 0}};
    static const blitzdb_step step = {BLITZDB_STEP_FILTER, .expression = "startswith(@text, 'tokens')"};
    static const float origin[2];
    const blitzdb_pipeline pipeline = {sizeof pipeline, &step, .step_count = 1};
    const blitzdb_filter token = {rng_below(rng, 2) ? BLITZDB_TEST_EQUAL : BLITZDB_TEST_PREFIX, 0, "text",
                                  .value = blitzdb_datum_text("token")};
    const char *name = random_notes(rng);
    uint64_t total = 0;
    struct token_tally tally = {0, -1, (int)rng_below(rng, 40)};
    const blitzdb_query ranked = {sizeof ranked,
                                  name,
                                  &token,
                                  columns,
                                  2,
                                  .limit = 10,
                                  .flags = BLITZDB_QUERY_RANKED,
                                  .total_out = &total,
                                  .highlight = {{"[", 1}, {"]", 1}}};
    check(blitzdb_query_execute(db, &ranked, take_token, &tally), "rank");
    expect(total == TOKENS && tally.count == 10, "all tokens are there");
    int count = 0;
    const blitzdb_query all = {sizeof all, .index = name};
    const blitzdb_query nearest = {
        sizeof nearest,  "j", &token, .near = {origin, sizeof origin}, .near_field = "place",
        .nearest = NOTES};
    check(rng_below(rng, 2) ? blitzdb_pipeline_execute(db, &all, &pipeline, count_any, &count)
                            : blitzdb_query_execute(db, &nearest, count_any, &count),
          "count the tokens");
    expect(count == TOKENS, "pipelines and vectors see all tokens");
}

#endif
