/* Read views of the whole database. The model test compares them with every kind of write. */
#include "write/core.h"

#include "db_fixture.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)
#define T(text) text, strlen(text)

enum { KEYS = 3000, MIB = 1 << 20 };

TestSuite(read_view, .init = fixture_open, .fini = fixture_close);

static blitzdb_read_view *open_view(uint32_t flags, uint64_t memory_limit) {
    blitzdb_read_view_options options = BLITZDB_READ_VIEW_OPTIONS_INIT;
    blitzdb_read_view *view = NULL;
    options.flags = flags;
    options.memory_limit = memory_limit;
    OK(blitzdb_read_view_open(db, &options, &view));
    return view;
}

static uint64_t memory_of(blitzdb_read_view *view) {
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    OK(blitzdb_read_view_describe(view, &info));
    return info.memory_bytes;
}

static const char *name_of(unsigned number) {
    static char name[16];
    (void)snprintf(name, sizeof name, "%u", number);
    return name;
}

static void set_keys(unsigned begin, unsigned end, const char *value) {
    for (unsigned i = begin; i < end; i++)
        OK(set_text(db, name_of(i), value));
}

static void delete_keys(unsigned begin, unsigned end) {
    for (unsigned i = begin; i < end; i++)
        OK(del_text(db, name_of(i)));
}

static void push_items(const char *key, unsigned count) {
    static const char item[200];
    for (unsigned i = 0; i < count; i++)
        OK(blitzdb_list_push(db, T(key), BLITZDB_LIST_TAIL, item, sizeof item));
}

/** Counts how often each numbered key was seen. All must have the value "old". */
static int count_visit(void *user, const blitzdb_read_view_entry *entry) {
    char name[16] = {0};
    memcpy(name, entry->key, entry->key_size);
    const unsigned long number = strtoul(name, NULL, 10);
    cr_assert(number < KEYS && entry->value_size == 3 && memcmp(entry->value, "old", 3) == 0, "key %s", name);
    ((unsigned *)user)[number]++;
    return 0;
}

/** Scans a view of all numbered keys, and calls `between` after each step. */
static void expect_each_key_once(blitzdb_read_view *view, void (*between)(unsigned step)) {
    unsigned visits[KEYS] = {0}, step = 0;
    uint64_t cursor = 0;
    do {
        OK(blitzdb_read_view_scan(view, &cursor, 20, count_visit, visits));
        if (between != NULL)
            between(step++);
    } while (cursor != 0);
    for (unsigned i = 0; i < KEYS; i++)
        cr_assert_eq(visits[i], 1, "key %u was seen %u times", i, visits[i]);
}

/* SET has separate fast paths for short and long keys, and for the first and the other keyspaces. */
static void overwrite_on_the_fast_paths(void) {
    static const char *const keys[] = {"a short key", "a key of more than sixteen bytes"};
    for (unsigned path = 0; path < 4; path++) {
        const char *key = keys[path % 2];
        blitzdb *handle;
        OK(blitzdb_keyspace(db, path / 2, &handle));
        OK(set_text(handle, key, "1st"));
        blitzdb_read_view *older = open_view(0, 0);
        OK(set_text(handle, key, "2nd"));
        blitzdb_read_view *newer = open_view(0, 0);
        OK(set_text(handle, key, "3rd"));
        OK(set_text(handle, key, "4th"));
        blitzdb_read_view *newest = open_view(0, 0);
        cr_assert_str_eq(get_text(blitzdb_read_view_handle(older, path / 2), key), "1st");
        cr_assert_str_eq(get_text(blitzdb_read_view_handle(newer, path / 2), key), "2nd");
        cr_assert_str_eq(get_text(blitzdb_read_view_handle(newest, path / 2), key), "4th");
        blitzdb_read_view_close(older);
        blitzdb_read_view_close(newer);
        blitzdb_read_view_close(newest);
    }
}

Test(read_view, survives_the_fast_paths_with_a_wal) {
    overwrite_on_the_fast_paths();
}

Test(read_view, survives_the_fast_paths_without_a_wal) {
    const blitzdb_options options = fixture_options();
    OK(blitzdb_close(db));
    OK(blitzdb_open(NULL, &options, &db));
    overwrite_on_the_fast_paths();
}

Test(read_view, shows_the_moment_of_opening) {
    static char large[10000], seen[10000];
    char field[8];
    size_t size;
    OK(set_text(db, "overwritten", "old"));
    OK(set_text(db, "deleted", "old"));
    OK(blitzdb_set(db, T("large"), large, sizeof large));
    OK(blitzdb_hash_set(db, T("hash"), T("f"), T("old")));
    blitzdb_read_view *view = open_view(0, 0);
    blitzdb *then = blitzdb_read_view_handle(view, 0);

    OK(set_text(db, "overwritten", "new"));
    OK(del_text(db, "deleted"));
    OK(set_text(db, "created", "new"));
    OK(blitzdb_set_range(db, T("large"), 5, T("new"), NULL));
    OK(blitzdb_hash_set(db, T("hash"), T("f"), T("new")));
    OK(blitzdb_swap_keyspaces(db, 0, 1));

    cr_assert_str_eq(get_text(then, "overwritten"), "old");
    cr_assert_str_eq(get_text(then, "deleted"), "old");
    cr_assert_str_eq(get_text(then, "created"), "(none)");
    OK(blitzdb_get(then, T("large"), seen, sizeof seen, &size));
    cr_assert_arr_eq(seen, large, sizeof large);
    OK(blitzdb_hash_get(then, T("hash"), T("f"), field, sizeof field, &size));
    cr_assert_arr_eq(field, "old", 3);
    cr_assert_eq(set_text(then, "overwritten", "x"), BLITZDB_INVALID);
    blitzdb_read_view_close(view);
}

Test(read_view, nothing_expires_in_it) {
    int64_t ttl_ms;
    OK(set_text(db, "expired", "old"));
    OK(blitzdb_expire(db, T("expired"), 10));
    OK(set_text(db, "expiring", "old"));
    OK(blitzdb_expire(db, T("expiring"), 5010));
    mem_env_advance_ms(disk, 10);
    blitzdb_read_view *view = open_view(0, 0);
    blitzdb *then = blitzdb_read_view_handle(view, 0);

    mem_env_advance_ms(disk, 60000);
    while (count_keys(db) > 0)
        OK(blitzdb_pump(db, NULL));

    cr_assert_str_eq(get_text(then, "expired"), "(none)");
    OK(blitzdb_ttl(then, T("expiring"), &ttl_ms));
    cr_assert_eq(ttl_ms, 5000);
    blitzdb_read_view_close(view);
}

/** Makes the tables shrink and then grow beyond their first size, while a scan is in the middle of one. */
static void resize_tables(unsigned step) {
    if (step == 10)
        delete_keys(0, KEYS * 9 / 10);
    if (step == 50)
        set_keys(0, 5 * KEYS, "new");
    if (step == 90)
        delete_keys(0, 5 * KEYS);
}

static void flush_and_refill(unsigned step) {
    if (step == 20)
        set_keys(0, KEYS / 2, "new");
    if (step == 50 || step == 90)
        OK(blitzdb_flush_all(db));
    if (step == 70)
        set_keys(0, KEYS, "new");
}

Test(read_view, a_scan_visits_each_key_once) {
    for (unsigned round = 0; round < 4; round++) {
        OK(blitzdb_flush_all(db));
        set_keys(0, KEYS, "old");
        blitzdb_read_view *view = open_view(round % 2 == 1 ? BLITZDB_READ_VIEW_ONE_PASS : 0, 0);
        expect_each_key_once(view, round < 2 ? resize_tables : flush_and_refill);
        if (round % 2 == 0)
            expect_each_key_once(view, NULL);
        blitzdb_read_view_close(view);
    }
}

Test(read_view, a_one_pass_view_is_scanned_only_once) {
    unsigned visits[KEYS] = {0};
    uint64_t cursor = 0;
    set_keys(0, KEYS, "old");
    blitzdb_read_view *view = open_view(BLITZDB_READ_VIEW_ONE_PASS, 0);
    expect_each_key_once(view, NULL);

    set_keys(0, KEYS, "new");

    cr_assert_eq(memory_of(view), 0);
    cr_assert_eq(blitzdb_read_view_scan(view, &cursor, 0, count_visit, visits), BLITZDB_INVALID);
    cr_assert_eq(exists_text(blitzdb_read_view_handle(view, 0), "1"), BLITZDB_INVALID);
    blitzdb_read_view_close(view);
}

static unsigned count_shards_with_views(void) {
    const struct bzd_store *store = &db->core->store;
    unsigned count = 0;
    for (uint32_t i = 0; i < store->shard_count; i++)
        count += bzd_shard_has_views(&store->shards[i]);
    return count;
}

Test(read_view, writers_ignore_a_one_pass_view_in_the_shards_that_it_has_passed) {
    unsigned visits[KEYS] = {0};
    uint64_t cursor = 0;
    set_keys(0, KEYS, "old");
    blitzdb_read_view *one_pass = open_view(BLITZDB_READ_VIEW_ONE_PASS, 0);
    while (count_shards_with_views() > 2) {
        OK(blitzdb_read_view_scan(one_pass, &cursor, 20, count_visit, visits));
        cr_assert_neq(cursor, 0);
    }

    /* A later view needs the writers of all shards again, even after the first one has ended its scan. */
    blitzdb_read_view *later = open_view(0, 0);
    set_keys(0, KEYS / 2, "new");
    while (cursor != 0)
        OK(blitzdb_read_view_scan(one_pass, &cursor, 20, count_visit, visits));
    set_keys(0, KEYS, "new");

    for (unsigned i = 0; i < KEYS; i++)
        cr_assert_eq(visits[i], 1, "key %u was seen %u times", i, visits[i]);
    expect_each_key_once(later, NULL);
    blitzdb_read_view_close(one_pass);
    blitzdb_read_view_close(later);
}

Test(read_view, a_one_pass_view_leaves_the_shards_to_an_older_view) {
    set_keys(0, KEYS, "old");
    blitzdb_read_view *older = open_view(0, 0), *one_pass = open_view(BLITZDB_READ_VIEW_ONE_PASS, 0);
    expect_each_key_once(one_pass, NULL);

    set_keys(0, KEYS, "new");

    expect_each_key_once(older, NULL);
    blitzdb_read_view_close(one_pass);
    blitzdb_read_view_close(older);
}

/** Sets the upper half of the numbered keys in keyspace 3. */
static void set_upper_half(const char *value) {
    blitzdb *other;
    OK(blitzdb_keyspace(db, 3, &other));
    for (unsigned i = KEYS / 2; i < KEYS; i++)
        OK(set_text(other, name_of(i), value));
}

static void overwrite_upper_half(unsigned step) {
    if (step == KEYS / 2 / 20 * 3 / 4)
        set_upper_half("new");
}

Test(read_view, a_one_pass_view_keeps_the_later_keyspaces_of_a_shard) {
    set_keys(0, KEYS / 2, "old");
    set_upper_half("old");
    blitzdb_read_view *view = open_view(BLITZDB_READ_VIEW_ONE_PASS, 0);
    expect_each_key_once(view, overwrite_upper_half);
    blitzdb_read_view_close(view);
}

Test(read_view, keeps_nothing_for_unused_keyspaces) {
    blitzdb *last, *unused, *late;
    OK(blitzdb_keyspace(db, 15, &last));
    OK(blitzdb_keyspace(db, 7, &unused));
    OK(blitzdb_keyspace(db, 8, &late));
    for (unsigned i = 0; i < KEYS; i++)
        OK(set_text(last, name_of(i), "old"));

    blitzdb_read_view *view = open_view(0, 0);

    /* Keyspaces 0 and 15 have a row each, and all others share one. */
    cr_assert_eq(db->core->store.views->partition_count, 3 * db->core->store.shard_count);
    OK(set_text(unused, "1", "new"));
    OK(set_text(late, "1", "new"));
    OK(set_text(last, "1", "new"));
    OK(blitzdb_flush_keyspace(late));
    cr_assert_eq(blitzdb_exists(blitzdb_read_view_handle(view, 7), T("1")), BLITZDB_NOT_FOUND);
    expect_each_key_once(view, NULL);
    blitzdb_read_view_close(view);
}

Test(read_view, fails_beyond_its_limit_and_writers_do_not) {
    for (unsigned flushes = 0; flushes < 2; flushes++) {
        blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
        set_keys(0, KEYS, "old");
        blitzdb_read_view *small = open_view(0, 30000), *ample = open_view(0, 0);

        if (flushes)
            OK(blitzdb_flush_all(db));
        else
            set_keys(0, KEYS, "new");

        cr_assert_eq(blitzdb_read_view_describe(small, &info), BLITZDB_MEMORY_LIMIT);
        cr_assert_leq(info.memory_bytes, 30000);
        cr_assert_eq(exists_text(blitzdb_read_view_handle(small, 0), "1"), BLITZDB_MEMORY_LIMIT);
        expect_each_key_once(ample, NULL);
        blitzdb_read_view_close(small);
        blitzdb_read_view_close(ample);
    }
}

Test(read_view, a_busy_queue_costs_only_its_changed_pages) {
    char item[200];
    size_t size;
    push_items("queue", 20000);
    blitzdb_read_view *view = open_view(0, MIB);

    for (unsigned i = 0; i < 2000; i++) {
        push_items("queue", 1);
        OK(blitzdb_list_pop(db, T("queue"), BLITZDB_LIST_TAIL, item, sizeof item, &size));
    }

    cr_assert_lt(memory_of(view), MIB / 2);
    OK(del_text(db, "queue"));
    cr_assert_eq(exists_text(blitzdb_read_view_handle(view, 0), "queue"), BLITZDB_MEMORY_LIMIT);
    blitzdb_read_view_close(view);
}

Test(read_view, does_not_count_against_the_memory_limit) {
    blitzdb_options options = fixture_options();
    options.memory_limit_bytes = 6 * (uint64_t)MIB;
    fixture_reopen(&options);
    push_items("first", 20000);
    blitzdb_read_view *view = open_view(0, 0);

    OK(del_text(db, "first"));
    push_items("second", 20000);

    cr_assert_gt(memory_of(view), 20000 * 200);
    blitzdb_read_view_close(view);
}

Test(read_view, is_charged_for_every_page_that_one_call_copies) {
    enum { FIELDS = 20000, CHANGED = 100 };
    static unsigned names[FIELDS];
    static blitzdb_element fields[FIELDS];
    for (unsigned i = 0; i < FIELDS; i++) {
        names[i] = i;
        fields[i] =
            (blitzdb_element){.data = &names[i], .size = sizeof *names, .value = names, .value_size = 50};
    }
    OK(blitzdb_collection_add(db, T("hash"), BLITZDB_TYPE_HASH, FIELDS, fields, 0, NULL));
    blitzdb_read_view *view = open_view(0, 0);

    OK(blitzdb_collection_add(db, T("hash"), BLITZDB_TYPE_HASH, CHANGED, fields, 0, NULL));

    cr_assert_gt(memory_of(view), CHANGED * 400);
    blitzdb_read_view_close(view);
}

Test(read_view, the_copy_of_a_large_string_needs_no_room) {
    OK(blitzdb_set_range(db, T("bitmap"), 4 * MIB, T("x"), NULL));
    OK(blitzdb_set_memory_limit(db, 7 * (uint64_t)MIB, BLITZDB_EVICTION_NONE));
    blitzdb_read_view *view = open_view(0, 0);

    OK(blitzdb_set_range(db, T("bitmap"), 0, T("y"), NULL));

    cr_assert_gt(memory_of(view), 4 * MIB);
    blitzdb_read_view_close(view);
}

static int expect_schema(void *user, const blitzdb_read_view_entry *entry) {
    cr_assert(entry->key_size == 6 && entry->value_size == 1 && memcmp(entry->value, "1", 1) == 0);
    ++*(unsigned *)user;
    return 0;
}

static void expect_index(void *user, unsigned keyspace, const blitzdb_index *index) {
    cr_assert_eq(keyspace, 1);
    cr_assert_str_eq(index->name, "users");
    cr_assert_str_eq(index->fields[0].name, "age");
    ++*(unsigned *)user;
}

Test(read_view, shows_each_index_in_the_keyspace_that_it_had) {
    const blitzdb_field field = {.name = "age", .kind = BLITZDB_FIELD_NUMBER};
    const blitzdb_index index = {.struct_size = sizeof index,
                                 .name = "users",
                                 .type = BLITZDB_TYPE_HASH,
                                 .fields = &field,
                                 .field_count = 1};
    unsigned count = 0;
    OK(blitzdb_index_create(db, &index, NULL));
    OK(blitzdb_attachment_set(db, "schema", T("1")));
    OK(blitzdb_swap_keyspaces(db, 0, 1));
    blitzdb_read_view *view = open_view(0, 0);

    OK(blitzdb_swap_keyspaces(db, 0, 1));
    OK(blitzdb_index_drop(db, "users"));

    OK(blitzdb_read_view_indexes(view, expect_index, &count));
    cr_assert_eq(count, 1);
    blitzdb_read_view_close(view);
}

Test(read_view, keeps_the_attachments) {
    unsigned count = 0;
    OK(blitzdb_attachment_set(db, "schema", T("1")));
    blitzdb_read_view *view = open_view(0, 0);

    OK(blitzdb_attachment_set(db, "schema", T("2")));
    OK(blitzdb_attachment_set(db, "later", T("3")));

    OK(blitzdb_read_view_attachments(view, expect_schema, &count));
    cr_assert_eq(count, 1);
    blitzdb_read_view_close(view);
}

enum { LARGE_KEYS = 20 };

static void set_large_values(size_t size) {
    static const char value[4 * MIB];
    for (unsigned i = 0; i < LARGE_KEYS; i++)
        OK(blitzdb_set(db, T(name_of(i)), value, size));
}

static void leave_room(uint64_t bytes) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    OK(blitzdb_stats(db, &stats));
    OK(blitzdb_set_memory_limit(db, stats.entry_bytes + stats.table_bytes + bytes, BLITZDB_EVICTION_NONE));
}

static int overwrite_large_values(void *user, const blitzdb_read_view_entry *entry) {
    (void)user;
    set_large_values(entry->value_size);
    return 1;
}

Test(read_view, a_slow_scan_keeps_few_large_values_alive) {
    uint64_t cursor = 0;
    set_large_values(MIB / 2);
    leave_room(5 * MIB);
    blitzdb_read_view *view = open_view(BLITZDB_READ_VIEW_ONE_PASS, 100 * MIB);
    cr_assert_eq(blitzdb_read_view_scan(view, &cursor, 1000, overwrite_large_values, NULL), BLITZDB_CANCELED);
    blitzdb_read_view_close(view);
}

static int set_small_value(void *count, const blitzdb_read_view_entry *entry) {
    (void)entry;
    OK(set_text(db, name_of(LARGE_KEYS + ++*(unsigned *)count), "new"));
    return 0;
}

Test(read_view, an_old_version_stays_outside_the_memory_limit_while_it_is_shown) {
    uint64_t cursor = 0;
    unsigned count = 0;
    set_large_values(2 * MIB);
    blitzdb_read_view *view = open_view(BLITZDB_READ_VIEW_ONE_PASS, 100 * MIB);
    delete_keys(0, LARGE_KEYS);
    OK(blitzdb_set_memory_limit(db, MIB, BLITZDB_EVICTION_NONE));
    do
        OK(blitzdb_read_view_scan(view, &cursor, 1000, set_small_value, &count));
    while (cursor != 0);
    blitzdb_read_view_close(view);
    cr_assert_eq(count, LARGE_KEYS);
    cr_assert_eq(db->core->store.retired_bytes, 0);
}

/** Rewrites the first elements of a long list again and again, and expects the views to survive. */
static void expect_views_to_survive(unsigned view_count, unsigned length, unsigned hot, uint64_t limit) {
    blitzdb_read_view *views[2];
    push_items("list", length);
    for (unsigned i = 0; i < view_count; i++)
        views[i] = open_view(0, limit);

    for (unsigned i = 0; i < 10000; i++)
        OK(blitzdb_list_set(db, T("list"), i * 7 % hot, &(unsigned[50]){i + 1}, 200));

    for (unsigned i = 0; i < view_count; i++) {
        cr_assert_geq(memory_of(views[i]), hot * 200);
        blitzdb_read_view_close(views[i]);
    }
}

Test(read_view, two_views_pay_only_for_changed_pages) {
    expect_views_to_survive(2, 40000, 5000, 4 * (uint64_t)MIB);
}

Test(read_view, a_large_estimate_is_corrected_before_the_view_fails) {
    expect_views_to_survive(1, 200000, 50000, 32 * (uint64_t)MIB);
}
