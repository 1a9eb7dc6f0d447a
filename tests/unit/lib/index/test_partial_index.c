/** Indexes that leave out some of the keys that they cover, and the indexing of empty tags. */
#include "query_rows.h"

TestSuite(partial, .init = fixture_open, .fini = fixture_close);

static blitzdb_field fields[] = {
    {.name = "n", .kind = BLITZDB_FIELD_NUMBER},
    {.name = "t", .kind = BLITZDB_FIELD_WORD, .separator = ',', .source = "tag"}};
static blitzdb_index declared = {sizeof declared, "i", BLITZDB_TYPE_HASH, .fields = fields, .field_count = 2};

static void put(const char *key, const char *field, const char *value) {
    OK(blitzdb_hash_set(db, key, strlen(key), field, strlen(field), value, strlen(value)));
}

static void reopen(void) {
    const blitzdb_options options = fixture_options();
    fixture_reopen(&options);
}

/** An existing key enters the index with all of its fields when any field changes. */
Test(partial, skips_existing_keys_until_they_change) {
    put("a", "n", "1");
    put("b", "n", "1");
    put("c", "n", "1");
    declared.flags = BLITZDB_INDEX_SKIP_EXISTING;
    OK(blitzdb_index_create(db, &declared, NULL));
    cr_assert_str_eq(all_keys(db), "");

    put("a", "other", "x");
    put("d", "n", "1");
    OK(del_text(db, "c"));
    OK(blitzdb_expire(db, "b", 1, 1000000));

    cr_assert_str_eq(keys_where(between("n", 1, 1)), "a d");
    cr_assert_str_eq(all_keys(db), "a d");
    reopen();
    cr_assert_str_eq(all_keys(db), "a b d");
}

/** A replica that sees the creation skips the same keys. One that starts from a snapshot misses no key. */
Test(partial, a_replica_skips_the_same_keys) {
    uint64_t position;
    put("a", "n", "1");
    blitzdb *early = open_replica(&position);
    declared.flags = BLITZDB_INDEX_SKIP_EXISTING;
    OK(blitzdb_index_create(db, &declared, NULL));
    put("b", "n", "1");

    OK(blitzdb_sync(db));
    OK(blitzdb_changes_read(db, &position, 0, deliver, early));
    blitzdb *late = open_replica(&position);

    cr_assert_str_eq(all_keys(early), "b");
    cr_assert_str_eq(all_keys(late), "a b");
    OK(blitzdb_close(early));
    OK(blitzdb_close(late));
}

static void create_with_filter(const char *filter) {
    declared.filter = filter;
    declared.flags |= BLITZDB_INDEX_REPLACE;
    OK(blitzdb_index_create(db, &declared, NULL));
}

/** A key enters and leaves with all of its fields, when a field changes that the index does not even have. */
Test(partial, follows_its_filter) {
    put("a", "n", "1");
    put("a", "state", "on");
    put("b", "n", "1");
    put("b", "state", "no");
    create_with_filter("@state == 'on'");
    cr_assert_str_eq(keys_where(between("n", 1, 1)), "a");

    put("a", "state", "no");
    put("b", "state", "on");
    put("c", "n", "1");

    cr_assert_str_eq(keys_where(between("n", 1, 1)), "b");
    cr_assert_str_eq(all_keys(db), "b");
    reopen();
    cr_assert_str_eq(all_keys(db), "b");
    OK(blitzdb_hash_del(db, "b", 1, "state", 5));
    cr_assert_str_eq(keys_where(between("n", 1, 1)), "");
}

/** A filter sees the key, and a declared field by its name and with its kind. */
Test(partial, filters_by_keys_and_fields) {
    put("x1", "n", "10");
    put("x2", "n", "9");
    put("y1", "n", "10");
    put("y1", "tag", "p,q");
    create_with_filter("startswith(@__key, 'x') && @n > 9.5");
    cr_assert_str_eq(all_keys(db), "x1");
    OK(blitzdb_rename(db, "y1", 2, "x3", 2));
    OK(blitzdb_rename(db, "x1", 2, "y1", 2));
    cr_assert_str_eq(all_keys(db), "x3");
    create_with_filter("!exists(@t) && @n == 9 || @t == 'p,q'");
    cr_assert_str_eq(all_keys(db), "x2 x3");
}

/** Keys that change while the index is being built end up on the right side of the filter. */
Test(partial, filters_during_a_build) {
    enum { KEYS = 3000 };
    char key[8];
    uint64_t total;
    const blitzdb_filter one = between("n", 1, 1);
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < KEYS; i++) {
            (void)snprintf(key, sizeof key, "%d", i);
            put(key, "n", "1");
            put(key, "state", (i % 3 == 0) == round ? "1" : "0");
        }
        if (round == 0) {
            declared.flags = BLITZDB_INDEX_BACKGROUND;
            create_with_filter("@state == 1");
            OK(blitzdb_pump(db, NULL));
        }
    }

    OK(blitzdb_query_execute(
        db, &(blitzdb_query){sizeof(blitzdb_query), "i", .filter = &one, .total_out = &total}, NULL, NULL));

    cr_assert_eq(total, KEYS / 3);
}

/** A patch of a large struct is applied in place, and may change only what the filter reads. */
Test(partial, filters_structs) {
    static char large[100000];
    const blitzdb_field members[] = {
        {"n", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_SIGNED, .size = 1},
        {"state", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_SIGNED, 9000, 1, .flags = BLITZDB_FIELD_UNSORTED}};
    declared.type = BLITZDB_TYPE_STRING;
    declared.fields = members;
    create_with_filter("@state < 0");
    OK(blitzdb_set(db, "a", 1, large, sizeof large));
    for (int round = 0; round < 4; round++) {
        OK(blitzdb_set_range(db, "a", 1, 9000, round % 2 == 0 ? "\xFF" : "\x01", 1, NULL));
        cr_assert_str_eq(keys_where(between("n", 0, 0)), round % 2 == 0 ? "a" : "");
    }
}

static int switch_states(void *rows, const blitzdb_row *row) {
    put("b", "state", "0");
    put("c", "state", "1");
    cr_assert_str_eq(all_keys(db), "a c");
    return add_row(rows, row);
}

/** A query keeps the keys that leave the index meanwhile, and does not see those that enter. */
Test(partial, keeps_its_view) {
    static struct rows rows;
    const blitzdb_column columns[] = {{"n", BLITZDB_COLUMN_FIELD, 1}, {"state", BLITZDB_COLUMN_FIELD, 0}};
    const blitzdb_query query = {sizeof query, "i", .columns = columns, .column_count = 2};
    create_with_filter("@state == 1");
    for (char key[] = "a", number[] = "1"; *key <= 'c'; ++*key, ++*number) {
        put(key, "n", number);
        put(key, "state", *key < 'c' ? "1" : "0");
    }

    OK(blitzdb_query_execute(db, &query, switch_states, &rows));

    cr_assert_eq(rows.count, 2);
    cr_assert_str_eq(rows.lines[1], "b:2:1");
}

/** A filter that runs out of memory never decides wrongly. */
Test(partial, survives_allocation_failures) {
    static char text[20000];
    memset(text, 'x', sizeof text - 1);
    create_with_filter("startswith(upper(@text), 'Y')");
    for (uint64_t nth = 1, faults = 1; faults > 0; nth++) {
        text[0] = 'x';
        put("a", "text", text);
        cr_assert_str_eq(all_keys(db), "");
        text[0] = 'y';
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
        const bool is_changed = blitzdb_hash_set(db, "a", 1, "text", 4, text, sizeof text) == BLITZDB_OK;
        blitzdb_index other = declared;
        other.name = "other";
        const blitzdb_status status = blitzdb_index_create(db, &other, NULL);
        faults = mem_env_faults(disk);
        mem_env_disarm(disk);

        cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
        cr_assert_str_eq(all_keys(db), is_changed ? "a" : "");
    }
}

/** The error names what is wrong with a filter. */
Test(partial, refuses_a_bad_filter) {
    blitzdb_error error;
    declared.filter = "@n >";
    cr_assert_eq(blitzdb_index_create(db, &declared, &error), BLITZDB_INVALID);
    cr_assert_not_null(strstr(error.text, "offset"));
    declared.filter = "@other";
    declared.type = BLITZDB_TYPE_JSON;
    cr_assert_eq(blitzdb_index_create(db, &declared, &error), BLITZDB_INVALID);
    cr_assert_not_null(strstr(error.text, "'@other'; declare it"));
    cr_assert_str_eq(all_keys(db), blitzdb_status_name(BLITZDB_NOT_FOUND));
}

static blitzdb_status create_with_terms(const char *term, int count) {
    static char text[8192];
    blitzdb_error error;
    size_t size = 0;
    for (int i = 0; i < count; i++)
        size += (size_t)snprintf(text + size, sizeof text - size, "%s%s", i > 0 ? "||" : "", term);
    declared.filter = text;
    declared.flags = BLITZDB_INDEX_REPLACE;
    const blitzdb_status status = blitzdb_index_create(db, &declared, &error);
    cr_assert(status == BLITZDB_OK || strstr(error.text, "too often") != NULL);
    return status;
}

/** A filter can pass over a field only so often. Copies count more, and so do copies of joined fields. */
Test(partial, refuses_a_costly_filter) {
    OK(create_with_terms("@t=='x'", 256));
    cr_assert_eq(create_with_terms("@t=='x'", 257), BLITZDB_INVALID);
    cr_assert_eq(create_with_terms("upper(@t)=='X'", 29), BLITZDB_INVALID);
    cr_assert_eq(create_with_terms("upper(lower(upper(format('%s%s%s',@t,@t,@t))))", 3), BLITZDB_INVALID);
    OK(create_with_terms("upper(@t)=='X'", 28));
    put("a", "tag", "x");
    put("b", "tag", "y");
    cr_assert_str_eq(all_keys(db), "a");
}

/** With INDEX_EMPTY, every empty or blank part of a list is the empty tag. */
Test(partial, finds_empty_tags) {
    const char *lists[] = {"", " ", "x,", ",x", "x, ,y", " x , y "};
    for (size_t i = 0; i < LENGTH(lists); i++)
        put((const char[]){(char)('a' + i), 0}, "tag", lists[i]);
    put("z", "n", "1");
    OK(blitzdb_index_create(db, &declared, NULL));
    cr_assert_str_eq(keys_with("t", ""), "");
    cr_assert_str_eq(tags_of("t"), ":x :y");

    declared.flags = BLITZDB_INDEX_REPLACE;
    for (uint32_t unsorted = 0; unsorted <= BLITZDB_FIELD_UNSORTED; unsorted += BLITZDB_FIELD_UNSORTED) {
        fields[1].flags = BLITZDB_FIELD_INDEX_EMPTY | unsorted;
        OK(blitzdb_index_create(db, &declared, NULL));
        cr_assert_str_eq(keys_with("t", ""), "a b c d e");
        cr_assert_str_eq(keys_with("t", "y"), "e f");
        cr_assert_str_eq(tags_of("t"), ": :x :y");
    }
}

/** Expired keys that await removal do not make a list of the tags examine every key. */
Test(partial, lists_tags_without_a_scan_while_keys_expire) {
    const blitzdb_column column = {"t", BLITZDB_COLUMN_TAG, 0};
    blitzdb_query query = {.columns = &column, .column_count = 1, .effort = 500};
    OK(blitzdb_index_create(db, &declared, NULL));
    for (int i = 0; i < 1000; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "%d", i);
        put(key, "tag", i < 200 ? "x,z" : i == 200 ? "x" : "y");
        if (i < 200)
            OK(blitzdb_expire(db, key, strlen(key), 10));
    }
    mem_env_advance_ms(disk, 10);

    cr_assert_str_eq(rows_of(db, query), ":x :y");
    query.effort = 100;
    cr_assert_str_eq(rows_of(db, query), "TOO_LARGE");
}
