/* A write of a few elements allocates one page, and keeps the key's entry unless something needs the old. */
#include "tree_fixture.h"

static const blitzdb_key source = {"source", 6, 0}, target = {"k", 1, 0};
static const blitzdb_combine_options into_target = {sizeof into_target, .target = &target};

TestSuite(small_writes, .init = fixture_open, .fini = fixture_close);

Test(small_writes, a_new_collection_takes_one_page_and_one_entry) {
    for (uint32_t type = HASH; type <= LIST; type++) {
        blocks = 0;
        OK(add(db, "k", type, "first second third", 0));
        cr_assert_eq(blocks, 2);
        cr_assert_str_eq(all(db, "k"), "first second third");
        OK(del_text(db, "k"));
    }
}

Test(small_writes, several_edits_take_only_a_page_and_are_replayed) {
    OK(add(db, "k", HASH, "a=1 b=2 c=3", 0));
    OK(blitzdb_expire(db, T("k"), 1000000));
    const uint64_t bytes = bzd_store_data_bytes(&db->core->store);
    blitzdb_watch *watch;
    OK(blitzdb_watch_create(db, T("k"), &watch));

    blocks = 0;
    OK(add(db, "k", HASH, "a=4 c=5", 0));

    cr_assert_eq(blocks, 1);
    cr_assert_eq(bzd_store_data_bytes(&db->core->store), bytes);
    const blitzdb_section_options options = {sizeof options, .watches = &watch, .watch_count = 1};
    blitzdb_section *section;
    cr_assert_eq(blitzdb_section_begin(db, &options, &section), BLITZDB_CONDITION_FAILED);
    blitzdb_watch_destroy(watch);
    OK(add(db, "k", HASH, "b=6 d=7", 0));
    reopen();
    cr_assert_str_eq(all(db, "k"), "a=4 b=6 c=5 d=7");
    OK(blitzdb_persist(db, T("k")));
}

Test(small_writes, a_stored_result_takes_only_a_page_if_the_type_and_the_expiry_stay) {
    OK(add(db, "source", SET, "x y", 0));
    OK(add(db, "k", LIST, "old", 0));
    OK(blitzdb_combine(db, 1, &source, &into_target, NULL, NULL, NULL));
    cr_assert_eq(value_of("k").type->number, SET);

    OK(blitzdb_expire(db, T("k"), 1000000));
    OK(blitzdb_combine(db, 1, &source, &into_target, NULL, NULL, NULL));
    int64_t ttl_ms;
    OK(blitzdb_ttl(db, T("k"), &ttl_ms));
    cr_assert_lt(ttl_ms, 0);

    OK(add(db, "source", SET, "z", 0));
    blocks = 0;
    OK(blitzdb_combine(db, 1, &source, &into_target, NULL, NULL, NULL));
    cr_assert_eq(blocks, 1);
    OK(add(db, "k", SET, "later", 0));
    reopen();
    cr_assert_str_eq(all(db, "k"), "x y z later");
}

Test(small_writes, a_read_view_keeps_the_old_collection_and_is_charged_for_it) {
    enum { COUNT = 20000, NAME_SIZE = 8 };
    blitzdb_read_view *view;
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    OK(add(db, "source", SET, "x y", 0));
    fill("k", SET, 0, COUNT, 0);
    OK(blitzdb_read_view_open(db, NULL, &view));

    OK(blitzdb_combine(db, 1, &source, &into_target, NULL, NULL, NULL));

    cr_assert_eq(length(blitzdb_read_view_handle(view, 0), "k"), COUNT);
    cr_assert_str_eq(all(db, "k"), "x y");
    OK(blitzdb_read_view_describe(view, &info));
    cr_assert_geq(info.memory_bytes, COUNT * NAME_SIZE);
    blitzdb_read_view_close(view);
}

Test(small_writes, an_index_follows_several_edits) {
    const blitzdb_field field = {"a", BLITZDB_FIELD_NUMBER, .flags = BLITZDB_FIELD_UNIQUE};
    const blitzdb_index index = {sizeof index, "i", HASH, .fields = &field, .field_count = 1};
    OK(blitzdb_index_create(db, &index, NULL));
    OK(add(db, "k", HASH, "a=1 b=1", 0));

    OK(add(db, "k", HASH, "a=2 b=2", 0));

    cr_assert_neq(add(db, "other", HASH, "a=2", 0), BLITZDB_OK);
    OK(add(db, "other", HASH, "a=1", 0));
}

Test(small_writes, fields_that_get_an_expiry_together_are_removed) {
    OK(add(db, "k", HASH, "a=1 b=2 c=3", 0));
    const size_t count = parse("a=4 b=5");
    parsed[0].expire_at_ms = parsed[1].expire_at_ms = bzd_now_ms(db->core) + 1000;
    OK(blitzdb_collection_add(db, T("k"), HASH, count, parsed, 0, NULL));

    mem_env_advance_ms(disk, 2000);
    for (int i = 0; i < 100; i++)
        OK(blitzdb_pump(db, NULL));

    const struct bzd_value value = value_of("k");
    cr_assert_eq(bzd_value_count(&value), 1);
}

/* A write that returns an error has changed nothing, whichever allocation has failed. */
Test(small_writes, a_record_without_memory_leaves_the_old_collection) {
    static char text[2000] = "a=4 b=";
    memset(text + strlen(text), 'v', 1500);
    OK(add(db, "k", HASH, "a=1 b=2", 0));
    unsigned nth = 0;
    for (blitzdb_status status = BLITZDB_NO_MEMORY; status != BLITZDB_OK; mem_env_disarm(disk)) {
        cr_assert_eq(status, BLITZDB_NO_MEMORY);
        cr_assert_str_eq(all(db, "k"), "a=1 b=2");
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = ++nth});
        status = add(db, "k", HASH, text, 0);
    }

    cr_assert_gt(nth, 2); /* The edits and their record each need a buffer. */
    reopen();
    cr_assert_str_eq(all(db, "k"), text);
}

static unsigned count_entry_runs(void) {
    unsigned count = 0;
    for (unsigned i = 0; i < BZD_ENTRY_ARENAS; i++)
        for (unsigned class_index = 0; class_index < BZD_ARENA_CLASSES; class_index++)
            count += db->core->store.arenas[i].partial_runs[class_index] != 0;
    return count;
}

/* Otherwise each cycle of a lock, or of a queue that runs empty, would create and release a run. */
Test(small_writes, the_run_of_a_small_entry_is_kept_until_maintenance_or_a_flush) {
    static const char long_value[200] = "x";
    OK(blitzdb_set(db, T("lock"), long_value, sizeof long_value));
    const unsigned runs = count_entry_runs() - 1;
    OK(del_text(db, "lock"));
    cr_assert_eq(count_entry_runs(), runs);

    OK(set_text(db, "lock", "owner"));
    OK(del_text(db, "lock"));
    cr_assert_eq(count_entry_runs(), runs + 1);
    for (int i = 0; i < 10; i++) {
        mem_env_advance_ms(disk, 1000);
        OK(blitzdb_pump(db, NULL));
    }
    cr_assert_leq(count_entry_runs(), runs);

    for (unsigned key = 0; key < 1000; key++)
        OK(blitzdb_set(db, &key, sizeof key, T("value")));
    OK(blitzdb_flush_all(db));
    cr_assert_eq(count_entry_runs(), 0);
}
