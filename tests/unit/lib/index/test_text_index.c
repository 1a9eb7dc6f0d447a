/** Ranked text search: scores, stems, fuzzy words, patterns, highlighting, and their costs. */
#include <errno.h>

#include "index/view.h"
#include "query_rows.h"

static unsigned stemmer_calls;

/** Removes one `s` from the end, so that the stem of a stem can differ. */
static blitzdb_status drop_s(void *user, const char *language, const char *word, size_t word_size,
                             char *stem_out, size_t *stem_size) {
    (void)user;
    (void)language;
    stemmer_calls++;
    *stem_size = word_size - (word_size > 1 && word[word_size - 1] == 's');
    memcpy(stem_out, word, *stem_size);
    return BLITZDB_OK;
}

static blitzdb_field fields[] = {
    {.name = "title", .kind = BLITZDB_FIELD_TEXT},
    {.name = "body", .kind = BLITZDB_FIELD_TEXT, .flags = BLITZDB_FIELD_INDEX_EMPTY},
    {.name = "code", .kind = BLITZDB_FIELD_TEXT, .flags = BLITZDB_FIELD_NO_STEM},
    {.name = "n", .kind = BLITZDB_FIELD_NUMBER},
    {.name = "tag", .kind = BLITZDB_FIELD_WORD, .flags = BLITZDB_FIELD_IGNORE_CASE}};

static void declare(void) {
    static const double weights[] = {3, 1, 1, 1, 1};
    const blitzdb_index index = {sizeof index,       "i",
                                 BLITZDB_TYPE_HASH,  BLITZDB_INDEX_REPLACE,
                                 .fields = fields,   .field_count = LENGTH(fields),
                                 .weights = weights, .language = "toy"};
    OK(blitzdb_index_create(db, &index, NULL));
}

static void begin(void) {
    fixture_open();
    blitzdb_options options = fixture_options();
    options.stem = drop_s;
    fixture_reopen(&options);
    declare();
}

TestSuite(text, .init = begin, .fini = fixture_close);

static void put(const char *key, const char *field, const char *value) {
    if (blitzdb_hash_set(db, key, strlen(key), field, strlen(field), value, strlen(value)) != BLITZDB_OK)
        cr_assert_fail();
}

/** Runs a query text, and returns its rows in their order. */
static const char *run(const char *text, blitzdb_query query) {
    static struct rows rows;
    static char all[ROWS_MAX * ROW_SIZE];
    query.struct_size = sizeof query;
    query.index = "i";
    rows.count = 0;
    const blitzdb_status status = blitzdb_search_run(db, &query, text, strlen(text), NULL, add_row, &rows);
    all[0] = '\0';
    for (size_t i = 0, size = 0; i < rows.count; i++)
        size += (size_t)snprintf(all + size, sizeof all - size, i > 0 ? " %s" : "%s", rows.lines[i]);
    return status == BLITZDB_OK ? all : blitzdb_status_name(status);
}

static const char *ranked(const char *text) {
    return run(text, (blitzdb_query){0});
}

/** Returns the matches in the order of their keys. */
static const char *found(const char *text) {
    return run(text, (blitzdb_query){.scorer = BLITZDB_SCORER_CONSTANT});
}

static const char *scores(const char *text, uint32_t scorer) {
    const blitzdb_column score = {NULL, BLITZDB_COLUMN_SCORE, -1};
    return run(text, (blitzdb_query){.columns = &score, .column_count = 1, .scorer = scorer});
}

static blitzdb_index_info info_of_index;

static void copy_info(void *user, const blitzdb_index_info *info) {
    (void)user;
    info_of_index = *info;
}

static blitzdb_index_info describe(void) {
    OK(blitzdb_index_describe(db, "i", copy_info, NULL));
    return info_of_index;
}

/** The expected numbers were computed separately from the formulas in the manual. */
Test(text, scores_follow_their_formulas) {
    put("a", "body", "fox fox hen owl");
    put("b", "title", "fox");
    put("b", "body", "fox");
    put("c", "body", "hen hen hen");

    cr_assert_str_eq(scores("fox", BLITZDB_SCORER_BM25), "b:0.844088 a:0.590862");
    cr_assert_str_eq(scores("fox", BLITZDB_SCORER_BM25_NORM), "b:1 a:0.7");
    cr_assert_str_eq(scores("fox", BLITZDB_SCORER_BM25_TANH), "b:0.207945 a:0.14665");
    cr_assert_str_eq(scores("fox", BLITZDB_SCORER_TFIDF), "b:5.28771 a:1.32193");
    cr_assert_str_eq(scores("fox", BLITZDB_SCORER_TFIDF_DOCNORM), "b:2.64386 a:0.660964");
    cr_assert_str_eq(scores("fox|hen", BLITZDB_SCORER_DISMAX), "b:4 c:3 a:2");
    cr_assert_str_eq(scores("fox hen", BLITZDB_SCORER_DISMAX), "a:3");
    cr_assert_str_eq(scores("@body:fox", BLITZDB_SCORER_DISMAX), "a:2 b:1");
    cr_assert_str_eq(scores("~owl", BLITZDB_SCORER_DISMAX), "a:1 b:0 c:0");
    cr_assert_str_eq(scores("hen ~(owl)=>{$weight: 10}", BLITZDB_SCORER_DISMAX), "a:11 c:3");
    cr_assert_str_eq(scores("hen -owl", BLITZDB_SCORER_CONSTANT), "c:1");
    cr_assert_str_eq(ranked("hen"), "c a");
}

/** A change of one field keeps the counts and the scores that a new index would have. */
Test(text, updates_of_single_fields_agree_with_a_rebuild) {
    static const char *const values[] = {"", "fox", "fox fox fox", "hen fox", "hen hen", "owl"};
    static const char *const scored[] = {"fox", "hen", "@code:fox"};
    char seen[LENGTH(scored)][2][ROW_SIZE];
    for (unsigned step = 0, random = 1; step < 200; step++) {
        for (unsigned i = 0; i < 3; i++) {
            random = random * 1103515245 + 12345;
            put(random >> 30 != 0 ? "a" : "b", fields[(random >> 8) % 3].name,
                values[(random >> 16) % LENGTH(values)]);
        }
        for (int is_rebuilt = 0; is_rebuilt < 2; is_rebuilt++) {
            for (size_t i = 0; i < 2 * LENGTH(scored); i++) {
                const char *rows = scores(scored[i / 2], i % 2 ? BLITZDB_SCORER_TFIDF : BLITZDB_SCORER_BM25);
                if (is_rebuilt)
                    cr_assert_str_eq(seen[i / 2][i % 2], rows, "step %u", step);
                (void)snprintf(seen[i / 2][i % 2], ROW_SIZE, "%.200s", rows);
            }
            declare();
        }
    }
}

/** Counting the words of a long text would take memory. */
Test(text, an_update_does_not_count_the_words_of_other_fields) {
    static char body[100000];
    uint64_t allocations[2];
    for (size_t size = 0; size < sizeof body - 10;)
        size += (size_t)sprintf(body + size, "w%zu ", size);
    for (size_t i = 0; i < 2; i++) {
        put("a", "body", i == 0 ? "short" : body);
        put("a", "title", "old");
        allocations[i] = mem_env_calls(disk, MEM_CALL_REALLOC);
        for (int round = 0; round < 20; round++)
            put("a", "title", round % 2 ? "old" : "new");
        allocations[i] = mem_env_calls(disk, MEM_CALL_REALLOC) - allocations[i];
    }

    cr_assert_lt(allocations[1], allocations[0] + 50);
    cr_assert_str_eq(found("old w0"), "a");
}

Test(text, stems_connect_words_and_leave_with_them) {
    const uint64_t empty = describe().memory_bytes;
    put("a", "body", "Dogs");
    put("b", "body", "dog");
    put("c", "code", "dogs");
    put("d", "body", "dogss");

    cr_assert_str_eq(found("dog"), "a b");
    cr_assert_str_eq(found("dogs"), "a b c");
    cr_assert_str_eq(found("dogss"), "d", "the stem of dogs is not that of dogss");
    cr_assert_str_eq(found("\"dog\""), "b");
    cr_assert_str_eq(found("dogs*"), "a c d");
    stemmer_calls = 0;
    put("e", "body", "dog dogs");
    cr_assert_eq(stemmer_calls, 0, "known words are not stemmed again");

    for (const char *key = "abde"; *key != '\0'; key++)
        OK(blitzdb_del(db, key, 1));
    put("c", "code", "");
    struct bzd_view view;
    OK(bzd_view_open(&view, db, "i", NULL));
    cr_assert_null(view.text.postings, "no stem link is left");
    bzd_view_close(&view);
    OK(blitzdb_del(db, "c", 1));
    cr_assert(describe().entries == 0 && describe().memory_bytes == empty);
}

Test(text, fuzzy_words_and_patterns_count_characters) {
    put("a", "body", "Köln");
    put("b", "body", "koln kolonie");
    put("c", "body", "kiln");
    put("c", "tag", "Blue Whale");
    put("d", "body", "");

    cr_assert_str_eq(found("%köln%"), "a b c");
    cr_assert_str_eq(found("%kön%"), "a");
    cr_assert_str_eq(found("%%kolonia%%"), "b");
    cr_assert_str_eq(found("%%%x%%%"), "");
    cr_assert_str_eq(found("w'k?ln'"), "a b c");
    cr_assert_str_eq(found("*oni*"), "b");
    cr_assert_str_eq(found("*ÖLN"), "a");
    cr_assert_str_eq(found("@tag:{*WHALE}"), "c");
    cr_assert_str_eq(found("@tag:{w'bl?e*x'}"), "");
    cr_assert_str_eq(found("@body:\"\""), "d");
}

/** Words beyond the size that the dictionary stores are told apart by their texts. */
Test(text, long_words_match_exactly) {
    char word[202] = {0};
    memset(word, 'x', 200);
    put("a", "body", word);
    word[199] = 'y';
    put("b", "body", word);

    cr_assert_str_eq(found(word), "b");
    cr_assert_str_eq(found("*xy"), "b");
    word[200] = '*';
    cr_assert_str_eq(found(word), "b");
    word[150] = '*';
    word[151] = '\0';
    cr_assert_str_eq(found(word), "a b");
}

Test(text, highlights_the_words_that_the_query_looks_for) {
    const blitzdb_column columns[] = {{"title", BLITZDB_COLUMN_HIGHLIGHT, 0},
                                      {"body", BLITZDB_COLUMN_HIGHLIGHT, 0}};
    const blitzdb_query query = {.columns = columns, .column_count = 2, .highlight = {{"[", 1}, {"]", 1}}};
    put("a", "title", "Dogs, cats");
    put("a", "body", "a dog chases the cat!");

    cr_assert_str_eq(run("dog cha*", query), "a:[Dogs], cats:a [dog] [chases] the cat!");
    cr_assert_str_eq(run("@body:cat -(dog owl)", query), "a:Dogs, cats:a dog chases the [cat]!");
    cr_assert_str_eq(run("*", query), "a:Dogs, cats:a dog chases the cat!");
}

Test(text, expired_keys_and_fields_do_not_match) {
    int32_t result;
    put("a", "body", "fox");
    put("b", "body", "fox");
    put("b", "title", "hen");
    put("c", "body", "fox");
    OK(blitzdb_expire(db, "a", 1, 10));
    OK(blitzdb_hash_expire_at(db, "b", 1, 1, &(blitzdb_element){.data = "body", .size = 4},
                              mem_env_now_ms(disk) + 10, 0, &result, NULL));
    mem_env_advance_ms(disk, 20);

    cr_assert_str_eq(found("fox"), "c");
    cr_assert_str_eq(found("hen -fox"), "b");
}

enum { MANY = 12000 };

/** Key i has the words `all`, `m` + i % 7, `u` + i, and i % 5 fillers. */
static void put_many(void) {
    for (int i = MANY - 1; i >= 0; i--) { /* The first keys in a tie are the last documents. */
        char key[16], text[64];
        (void)snprintf(key, sizeof key, "%05d", i);
        (void)snprintf(text, sizeof text, "all m%d u%d%.*s", i % 7, i, i % 5 * 2, " f f f f");
        put(key, "body", text);
        put(key, "n", key);
    }
}

static uint64_t count(const char *text) {
    uint64_t total = 0;
    run(text, (blitzdb_query){.limit = 1, .total_out = &total});
    return total;
}

/** Many matches take several ranges of documents, and each way of combining them gives the same keys. */
Test(text, long_lists_are_combined_and_paged) {
    const blitzdb_column falling = {"n", BLITZDB_COLUMN_FIELD, -1};
    put_many();

    cr_assert_eq(count("all"), MANY);
    cr_assert_eq(count("m1|m2|u0"), 1715 + 1714 + 1);
    cr_assert_eq(count("all -f"), MANY / 5);
    cr_assert_eq(count("u1*"), 1 + 10 + 100 + 1000 + 2000);
    cr_assert_eq(count("all u*"), MANY);
    cr_assert_eq(count("m0 @n:[0 69]"), 10);
    cr_assert_eq(count("m0 | @n:[0 6999]"), 7000 + 715);
    cr_assert_eq(count("\"m3 u3\" | u11999"), 2);
    cr_assert_str_eq(run("m0", (blitzdb_query){.limit = 2}), "00000 00035", "short texts first, then by key");
    cr_assert_str_eq(run("m0", (blitzdb_query){.offset = 342, .limit = 2}), "11970 00021");
    cr_assert_str_eq(run("all ~u11998", (blitzdb_query){.limit = 2}), "11998 00000");
    cr_assert_str_eq(run("f", (blitzdb_query){.columns = &falling, .column_count = 1, .limit = 2}),
                     "11999:11999 11998:11998");
    cr_assert_str_eq(run("all u77", (blitzdb_query){.effort = 8}), "00077", "a rare word limits the work");
    cr_assert_str_eq(run("all @n:[5 5]", (blitzdb_query){.effort = 8}), "00005");
    cr_assert_str_eq(run("%u11999x%", (blitzdb_query){.effort = 1500}), "11999",
                     "most of the dictionary is skipped");
    cr_assert_str_eq(run("all", (blitzdb_query){.limit = 1, .effort = 100}), "TOO_LARGE");
    const char *two_scans = "absent | (@n:[0 49] -@n:[0 49]) | (@n:[50 99] -@n:[50 99])";
    cr_assert_str_eq(run(two_scans, (blitzdb_query){.effort = 60}), "TOO_LARGE",
                     "the parts share the effort");
    cr_assert_str_eq(run(two_scans, (blitzdb_query){.effort = 110}), "");
    OK(blitzdb_flush_all(db));
    cr_assert_eq(count("all"), 0);
}

static int rewrite_all(void *rows, const blitzdb_row *row) {
    put("a", "body", "hen");
    OK(blitzdb_flush_all(db));
    put("z", "body", "fox");
    return add_row(rows, row);
}

Test(text, a_query_keeps_its_read_view) {
    const blitzdb_column columns[] = {{NULL, BLITZDB_COLUMN_SCORE, 0}, {"body", BLITZDB_COLUMN_HIGHLIGHT, 0}};
    const blitzdb_query query = {
        sizeof query,           "i", .columns = columns, .column_count = 2, .scorer = BLITZDB_SCORER_DISMAX,
        .highlight = {{"*", 1}}};
    struct rows rows = {0};
    put("a", "body", "fox");
    put("b", "body", "fox fox");

    OK(blitzdb_search_run(db, &query, "fox", 3, NULL, rewrite_all, &rows));

    cr_assert_eq(rows.count, 2);
    cr_assert_str_eq(rows.lines[1], "a:1:*fox");
    cr_assert_str_eq(ranked("fox"), "z");
}

/** Whichever allocation of a write or a query fails, the next query is right. */
Test(text, survives_lack_of_memory) {
    const blitzdb_column body = {"body", BLITZDB_COLUMN_HIGHLIGHT, 0};
    char text[4096] = "";
    for (int i = 0; i < 400; i++)
        (void)snprintf(text + strlen(text), 10, "w%ds ", i);
    put("a", "body", "w7");
    for (uint64_t nth = 1, faults = 1; faults > 0; nth++) {
        put("b", "body", "old");
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth, .error = ENOMEM});
        const bool is_written = blitzdb_hash_set(db, "b", 1, "body", 4, text, strlen(text)) == BLITZDB_OK;
        const char *rows =
            run("w* | @n:[0 1] | -old",
                (blitzdb_query){
                    .columns = &body, .column_count = 1, .limit = 1, .scorer = BLITZDB_SCORER_CONSTANT});
        cr_assert(strcmp(rows, "a:w7") == 0 || strcmp(rows, "NO_MEMORY") == 0, "%s", rows);
        faults = mem_env_faults(disk);
        mem_env_disarm(disk);

        cr_assert_str_eq(found("w7"), is_written ? "a b" : "a");
        cr_assert_str_eq(found("old"), is_written ? "" : "b");
    }
}

Test(text, optional_and_weighted_conditions_on_other_fields_score) {
    put("a", "tag", "old");
    put("b", "tag", "new");
    put("b", "n", "5");

    cr_assert_str_eq(scores("~@tag:{new} ~@n:[1 9]", BLITZDB_SCORER_BM25), "b:2 a:0");
    cr_assert_str_eq(ranked("@tag:{old} | (@tag:{new})=>{$weight: 3}"), "b a");
}

enum { CODES = 5000 };

/** Gives each key a word of its own. */
static void put_codes(void) {
    for (unsigned i = 0; i < CODES; i++) {
        char word[16];
        (void)snprintf(word, sizeof word, "code%u", i);
        put(word + 4, "code", word);
        put(word + 4, "n", word + 4);
    }
}

static uint64_t count_with_effort(const char *text, uint64_t effort) {
    uint64_t total = 0;
    cr_assert_str_neq(run(text, (blitzdb_query){.limit = 1, .total_out = &total, .effort = effort}),
                      blitzdb_status_name(BLITZDB_TOO_LARGE));
    return total;
}

Test(text, deadlines_do_not_make_a_count_examine_the_keys) {
    put_codes();
    OK(blitzdb_hash_expire_at(db, "1", 1, 1, &(blitzdb_element){.data = "code", .size = 4},
                              mem_env_now_ms(disk) + 9000, 0, &(int32_t){0}, NULL));
    OK(blitzdb_expire(db, "2", 1, 10));
    cr_assert_eq(count_with_effort("@n:[0 inf]", 100), CODES);
    mem_env_advance_ms(disk, 10);
    cr_assert_eq(count_with_effort("@n:[0 inf]", 100), CODES - 1);
}

Test(text, a_build_in_the_background_evicts_for_itself) {
    const blitzdb_index second = {sizeof second,     "second",
                                  BLITZDB_TYPE_HASH, BLITZDB_INDEX_BACKGROUND,
                                  .fields = fields,  .field_count = LENGTH(fields)};
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    put_codes();
    OK(blitzdb_stats(db, &stats));
    OK(blitzdb_set_memory_limit(db, stats.entry_bytes + stats.table_bytes + 50000,
                                BLITZDB_EVICTION_ALLKEYS_LRU));
    OK(blitzdb_index_create(db, &second, NULL));

    for (uint32_t next_ms = 0; next_ms == 0;)
        OK(blitzdb_pump(db, &next_ms));

    cr_assert_lt(describe().keys, CODES);
}

Test(text, a_count_examines_only_the_keys_that_are_due) {
    put_codes();
    for (const char *key = "345"; *key != '\0'; key++)
        OK(blitzdb_hash_expire_at(db, key, 1, 1, &(blitzdb_element){.data = "n", .size = 1},
                                  mem_env_now_ms(disk) + 10, 0, &(int32_t){0}, NULL));
    OK(blitzdb_expire(db, "6", 1, 10));
    mem_env_advance_ms(disk, 10);

    cr_assert_eq(count_with_effort("*", 100), CODES - 1);
    cr_assert_eq(count_with_effort("@n:[4 inf]", 100), CODES - 4 - 3);
    cr_assert_eq(count_with_effort("-@n:[4 9]", 100), CODES - 1 - 3);
    cr_assert_str_eq(ranked("@n:[2 7]"), "2 7");
    cr_assert_eq(describe().keys, CODES, "a query removes nothing");

    for (unsigned i = 10; i < CODES; i++) { /* These are too many for the Bloom filter. */
        char key[16];
        OK(blitzdb_expire(db, key, (size_t)snprintf(key, sizeof key, "%u", i), 10));
    }
    mem_env_advance_ms(disk, 10);
    cr_assert_eq(count_with_effort("@n:[4 inf]", 0), 3);
}

static uint32_t use_of(const char *key) {
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    OK(blitzdb_inspect(db, key, strlen(key), &info));
    return info.use;
}

Test(text, returned_content_counts_as_a_use_and_an_expiry_does_not) {
    put("a", "body", "fox");
    put("b", "body", "hen");
    OK(blitzdb_set_memory_limit(db, 1 << 30, BLITZDB_EVICTION_ALLKEYS_LRU));

    (void)run("fox", (blitzdb_query){.flags = BLITZDB_QUERY_WHOLE_HASH});
    cr_assert_str_eq(ranked("hen"), "b");
    OK(blitzdb_ttl(db, "b", 1, &(int64_t){0}));

    cr_assert(use_of("a") == 1 && use_of("b") == 0);
}

static int change_later_keys(void *user, const blitzdb_row *row) {
    (void)user;
    if (*(const char *)row->key.data == '0') {
        put("1", "n", "99");
        put("2", "body", "still matches");
    }
    return 0;
}

static int swap_and_reload(void *declares, const blitzdb_row *row) {
    (void)row;
    OK(blitzdb_swap_keyspaces(db, 0, 1));
    put_codes();
    if (declares != NULL)
        declare();
    return 0;
}

static blitzdb_status delete_first_ten(blitzdb_row_fn fn, void *user) {
    const blitzdb_filter first = {BLITZDB_TEST_RANGE, .field = "n", .upper = blitzdb_datum_real(9)};
    const blitzdb_query query = {sizeof query, .index = "i", .filter = &first};
    put_codes();
    return blitzdb_query_del(db, &query, fn, user, NULL);
}

Test(text, a_deletion_tests_changed_keys_again) {
    OK(delete_first_ten(change_later_keys, NULL));
    cr_assert(count_keys(db) == CODES - 9 && exists_text(db, "1") == BLITZDB_OK);
}

Test(text, a_deletion_does_not_go_on_in_another_index_or_keyspace) {
    cr_assert_eq(delete_first_ten(swap_and_reload, NULL), BLITZDB_NOT_FOUND);
    cr_assert_eq(count_keys(db), CODES);
    declare();
    cr_assert_eq(delete_first_ten(swap_and_reload, db), BLITZDB_NOT_FOUND);
    cr_assert_eq(count_keys(db), CODES);
}

Test(text, separated_tags_count_as_single_until_a_list_is_stored) {
    const blitzdb_column by_tag = {"tag", BLITZDB_COLUMN_FIELD, 1};
    const blitzdb_query first = {.columns = &by_tag, .column_count = 1, .limit = 1, .effort = 100};
    fields[4].separator = ',';
    /* An index without text takes parallel writes. */
    OK(blitzdb_index_create(db,
                            &(blitzdb_index){sizeof(blitzdb_index), "i", BLITZDB_TYPE_HASH,
                                             BLITZDB_INDEX_REPLACE, .fields = &fields[4], .field_count = 1},
                            NULL));
    for (unsigned i = 0; i < 1000; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "%u", i);
        put(key, "tag", i < 600 ? key : i % 2 == 0 ? "even" : "odd");
    }
    cr_assert_str_eq(run("*", first), "0:0");
    cr_assert_eq(count_with_effort("@tag:{even|odd}", 100), 400);

    put("701", "tag", "even,odd");
    cr_assert_eq(count_with_effort("@tag:{even|odd}", 0), 400);
}

Test(text, a_space_may_separate_the_coordinates_of_a_point) {
    fields[3].kind = BLITZDB_FIELD_POINT;
    declare();
    put("a", "n", "29.69 34.94");
    put("b", "n", "29.69 , 34.94");
    put("c", "n", "29.69 34.94 1");
    cr_assert_eq(count_with_effort("@n:[29.69 34.94 1 km]", 0), 2);
}

Test(text, an_ordered_scan_gives_up_if_the_matches_are_at_its_end) {
    const blitzdb_column by_number = {"n", BLITZDB_COLUMN_FIELD, 1};
    blitzdb_query oldest = {.columns = &by_number, .column_count = 1, .offset = 1, .limit = 4};
    put_codes();
    for (unsigned i = 0; i < CODES; i = i == 2 ? CODES - 500 : i + 1) {
        char key[16];
        (void)snprintf(key, sizeof key, "%u", i);
        put(key, "tag", "open");
    }
    for (; oldest.effort <= 1500; oldest.effort += 1500) /* Without an effort, rows are emitted at once. */
        cr_assert_str_eq(run("@tag:{open}", oldest), "1:1 2:2 4500:4500 4501:4501");
}

enum { PEAK_KEYS = 20000, KEPT_KEYS = 3 };

/** Adds many keys, and deletes all but the last three in an order that `stride` determines. */
static void grow_and_shrink(unsigned stride) {
    char key[16];
    for (unsigned i = 0; i < PEAK_KEYS; i++) {
        (void)snprintf(key, sizeof key, "%u", i);
        put(key, "body", i % 2 == 0 ? "fox" : "hen hen");
    }
    for (unsigned i = 0; i < PEAK_KEYS; i++) {
        const unsigned number = i * stride % PEAK_KEYS;
        const size_t size = (size_t)snprintf(key, sizeof key, "%u", number);
        if (number < PEAK_KEYS - KEPT_KEYS && blitzdb_del(db, key, size) != BLITZDB_OK)
            cr_assert_fail();
    }
}

/** The document table follows the live keys, whether they are deleted forwards, backwards or scattered. */
Test(text, the_document_table_shrinks) {
    const unsigned strides[] = {1, PEAK_KEYS - 1, 7919};
    for (size_t i = 0; i < LENGTH(strides); i++) {
        OK(blitzdb_flush_all(db));
        grow_and_shrink(strides[i]);

        cr_assert_lt(describe().memory_bytes, PEAK_KEYS);
        cr_assert_str_eq(scores("~hen", BLITZDB_SCORER_DISMAX), "19997:2 19999:2 19998:0");
    }
}

/** The last document is long, so the deletions of short ones leave it for maintenance to move. */
Test(text, maintenance_moves_a_long_text) {
    static char long_text[4001];
    char key[16];
    for (size_t i = 0; i + 1 < sizeof long_text; i++)
        long_text[i] = "owl "[i % 4];
    for (unsigned i = 0; i < PEAK_KEYS; i++) {
        (void)snprintf(key, sizeof key, "%u", i);
        put(key, "body", "fox");
    }
    put("long", "body", long_text);

    grow_and_shrink(1);

    cr_assert_gt(describe().memory_bytes, 8 * PEAK_KEYS);
    for (uint32_t next_ms = 0; next_ms == 0;)
        OK(blitzdb_pump(db, &next_ms));
    cr_assert_lt(describe().memory_bytes, PEAK_KEYS);
    cr_assert_str_eq(found("owl"), "long");
}

static int churn_and_add_row(void *user, const blitzdb_row *row) {
    if (((struct rows *)user)->count == 0)
        grow_and_shrink(1);
    return add_row(user, row);
}

/** Compaction does not free the pages that a running query shares. */
Test(text, a_query_outlives_compaction) {
    static struct rows rows;
    const blitzdb_query query = {sizeof query, .index = "i"};
    char key[16];
    for (unsigned i = 0; i < PEAK_KEYS; i++) {
        (void)snprintf(key, sizeof key, "%u", i);
        put(key, "body", i % 1000 == 0 ? "owl" : "fox");
    }

    OK(blitzdb_search_run(db, &query, "owl", 3, NULL, churn_and_add_row, &rows));

    cr_assert_eq(rows.count, PEAK_KEYS / 1000);
    cr_assert_str_eq(found("owl|fox"), "19998");
}
