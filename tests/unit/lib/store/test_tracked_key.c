/* Tests the exchange of a key's two states in place, when a transaction pauses or commits. */
#include <errno.h>

#include <blitzdb/filters.h>

#include "write/core.h" /* before the fixture, whose `db` its parameters would shadow */

#include "../collections/collection_fixture.h"

TestSuite(tracked_key, .init = fixture_open, .fini = fixture_close);

static blitzdb_section *section;
static blitzdb *inside;

static void begin(void) {
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .keys = &(blitzdb_key){T("key"), 0}, .key_count = 1};
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
}

static void commit(void) {
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
}

/** Sets the key. An expiry time of 0 means never. */
static void set_until(blitzdb *handle, const char *value, int64_t expire_at_ms) {
    OK(set_text(handle, "key", value));
    if (expire_at_ms != 0)
        OK(blitzdb_expire_at(handle, T("key"), expire_at_ms, 0));
}

static void assert_state(const char *value, int64_t expire_at_ms) {
    int64_t found_ms = 0;
    cr_assert_str_eq(get_text(db, "key"), value);
    OK(blitzdb_expire_time(db, T("key"), &found_ms));
    cr_assert_eq(found_ms, expire_at_ms);
}

/** Advances the clock, runs maintenance, and returns the number of keys that are still stored. */
static uint64_t count_after(uint64_t elapsed_ms) {
    mem_env_advance_ms(disk, elapsed_ms);
    for (uint32_t i = 0, next_ms; i < 200; i++)
        OK(blitzdb_pump(db, &next_ms));
    return count_keys(db);
}

/* In the last two cases, the entries have the same size but only one of them has an expiry. */
Test(tracked_key, each_state_keeps_its_value_and_its_expiry) {
    const int64_t soon_ms = mem_env_now_ms(disk) + 1000, late_ms = soon_ms + 1000000;
    const struct state {
        const char *value;
        int64_t expire_at_ms;
    } cases[][2] = {
        {{"the first value", 0}, {"A SECOND VALUE.", 0}},
        {{"the first value", soon_ms}, {"A SECOND VALUE.", late_ms}},
        {{"the first value", late_ms}, {"A SECOND VALUE.", soon_ms}},
        {{"the first value", late_ms}, {"SHORTER", late_ms}},
        {{"first", late_ms}, {"SIX LONGER.", 0}},
        {{"six longer.", 0}, {"FINAL", late_ms}},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct state *before = &cases[i][0], *after = &cases[i][1];
        set_until(db, before->value, before->expire_at_ms);
        begin();
        set_until(inside, after->value, after->expire_at_ms);

        OK(blitzdb_section_pause(section));
        assert_state(before->value, before->expire_at_ms);

        commit();
        assert_state(after->value, after->expire_at_ms);
    }
}

/* During the pause, maintenance finds that the earlier time is no longer the key's, and forgets it. */
Test(tracked_key, maintenance_removes_the_key_at_its_final_expiry) {
    set_until(db, "old", mem_env_now_ms(disk) + 1000000);
    begin();
    set_until(inside, "new", mem_env_now_ms(disk) + 1000);
    OK(blitzdb_section_pause(section));
    cr_assert_eq(count_after(2000), 1);

    commit();

    cr_assert_eq(count_after(2000), 0);
}

Test(tracked_key, maintenance_removes_a_field_at_its_final_expiry) {
    OK(add(db, "key", HASH, "a=1", 0));
    OK(blitzdb_hash_expire_at(db, T("key"), 1, parsed, 1000000, BLITZDB_EXPIRE_FROM_NOW, NULL, NULL));
    begin();
    OK(blitzdb_hash_expire_at(inside, T("key"), 1, parsed, 1000, BLITZDB_EXPIRE_FROM_NOW, NULL, NULL));
    OK(blitzdb_section_pause(section));
    cr_assert_eq(count_after(2000), 1);

    commit();

    cr_assert_eq(count_after(2000), 0);
}

/* The anchors of a hash and of a set have the same size. */
Test(tracked_key, each_state_keeps_its_type) {
    uint64_t length;
    OK(add(db, "key", HASH, "a=1", 0));
    begin();
    OK(del_text(inside, "key"));
    OK(add(inside, "key", SET, "a b", 0));

    OK(blitzdb_section_pause(section));
    OK(blitzdb_collection_length(db, T("key"), HASH, &length));

    commit();
    OK(blitzdb_collection_length(db, T("key"), SET, &length));
}

Test(tracked_key, an_exchange_in_place_needs_no_memory) {
    for (int is_hash = 0; is_hash < 2; is_hash++) {
        OK(blitzdb_flush_all(db));
        OK(is_hash ? add(db, "key", HASH, "a=1", 0) : set_text(db, "key", "old"));
        begin();
        OK(is_hash ? add(inside, "key", HASH, "a=2", 0) : set_text(inside, "key", "new"));
        OK(blitzdb_section_pause(section));

        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = 1, .error = ENOMEM});
        OK(blitzdb_section_validate(section));
        mem_env_disarm(disk);

        commit();
    }
}

static uint64_t count_indexed(const char *word) {
    const blitzdb_filter filter = blitzdb_filter_equal("word", blitzdb_datum_text(word));
    uint64_t total;
    OK(blitzdb_query_execute(
        db, &(blitzdb_query){sizeof(blitzdb_query), "index", &filter, .total_out = &total}, NULL, NULL));
    return total;
}

Test(tracked_key, an_index_follows_each_exchange) {
    const blitzdb_field field = {.name = "word", .kind = BLITZDB_FIELD_WORD, .size = 3};
    const blitzdb_index index = {sizeof index, "index", BLITZDB_TYPE_STRING, .fields = &field,
                                 .field_count = 1};
    OK(blitzdb_index_create(db, &index, NULL));
    set_until(db, "old", 0);
    begin();
    set_until(inside, "new", 0);

    OK(blitzdb_section_pause(section));
    cr_assert(count_indexed("old") == 1 && count_indexed("new") == 0);

    commit();
    cr_assert(count_indexed("old") == 0 && count_indexed("new") == 1);
}

Test(tracked_key, a_read_view_from_the_pause_keeps_the_old_state) {
    blitzdb_read_view *view;
    set_until(db, "old", 0);
    begin();
    set_until(inside, "new", 0);
    OK(blitzdb_section_pause(section));
    OK(blitzdb_read_view_open(db, NULL, &view));

    commit();

    cr_assert_str_eq(get_text(blitzdb_read_view_handle(view, 0), "key"), "old");
    blitzdb_read_view_close(view);
}

Test(tracked_key, a_read_view_from_the_pause_is_charged_for_the_collection_that_it_keeps) {
    blitzdb_read_view *view;
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    blitzdb_key_info old = BLITZDB_KEY_INFO_INIT;
    fill("key", HASH, 0, 20000, 0);
    OK(blitzdb_inspect(db, T("key"), &old));
    begin();
    OK(del_text(inside, "key"));
    OK(add(inside, "key", HASH, "a=1", 0));
    OK(blitzdb_section_pause(section));
    OK(blitzdb_read_view_open(db, NULL, &view));

    commit();

    OK(blitzdb_read_view_describe(view, &info));
    cr_assert_geq(info.memory_bytes, old.memory_bytes);
    blitzdb_read_view_close(view);
}
