/* blitzdb_set_many() overwrites values of the same size in place, even if it cannot use stripes. */
#include <blitzdb/blitzdb.h>
#include <blitzdb/string_update.h>

#include "write/spot.h"

#include "db_fixture.h"

#define T(text) (text), strlen(text)
#define OK(call) cr_assert_eq((call), BLITZDB_OK)

static const blitzdb_key keys[] = {{"a", 1, 0}, {"b", 1, 0}};
static blitzdb_section *section;

static blitzdb_status set_both(blitzdb *handle, const char *a, const char *b, int64_t ttl_ms) {
    const blitzdb_element values[] = {{.data = a, .size = strlen(a)}, {.data = b, .size = strlen(b)}};
    const blitzdb_set_options options = {.struct_size = sizeof options, .ttl_ms = ttl_ms};
    return blitzdb_set_many(handle, 2, keys, values, &options);
}

static void expect_both(blitzdb *handle, const char *a, const char *b) {
    cr_assert_str_eq(get_text(handle, "a"), a);
    cr_assert_str_eq(get_text(handle, "b"), b);
}

static void open_with_both(void) {
    fixture_open();
    OK(set_both(db, "old1", "old2", 0));
}

TestSuite(set_many_in_place, .init = open_with_both, .fini = fixture_close);

/** Begins `section` on both keys, and returns its handle. */
static blitzdb *begin_section(bool is_optimistic) {
    const blitzdb_section_options options = {.struct_size = sizeof options, .keys = keys, .key_count = 2};
    blitzdb *handle;
    OK((is_optimistic ? blitzdb_section_begin_optimistic : blitzdb_section_begin)(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &handle));
    return handle;
}

static void set_in_section(const char *a, const char *b, int64_t ttl_ms) {
    OK(set_both(begin_section(false), a, b, ttl_ms));
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
}

static bzd_ref entry_of(const char *key) {
    struct bzd_spot spot;
    bzd_store_find_spot(&db->core->store, 0, bzd_slice_of(T(key)), &spot);
    return bzd_table_find(bzd_spot_table(&spot), spot.hash, bzd_slice_of(T(key)));
}

Test(set_many_in_place, a_section_keeps_the_entry_and_logs_the_value) {
    const bzd_ref entry = entry_of("a");

    set_in_section("new1", "a longer value", 0);

    cr_assert_eq(entry_of("a"), entry);
    expect_both(db, "new1", "a longer value");
    const blitzdb_options options = fixture_options();
    fixture_reopen(&options);
    expect_both(db, "new1", "a longer value");
}

Test(set_many_in_place, a_new_expiry_takes_effect) {
    set_in_section("new1", "new2", 1000);
    set_in_section("new3", "new4", 100);

    mem_env_advance_ms(disk, 101);

    expect_both(db, "(none)", "(none)");
}

Test(set_many_in_place, a_rollback_restores_the_values) {
    blitzdb *handle = begin_section(true);
    OK(set_both(handle, "new1", "new2", 0));
    expect_both(handle, "new1", "new2");

    OK(blitzdb_section_rollback(section));

    expect_both(db, "old1", "old2");
}

Test(set_many_in_place, a_read_view_keeps_the_old_values) {
    blitzdb_read_view *view;
    OK(blitzdb_read_view_open(db, NULL, &view));

    OK(set_both(db, "new1", "new2", 0));

    expect_both(blitzdb_read_view_handle(view, 0), "old1", "old2");
    expect_both(db, "new1", "new2");
    blitzdb_read_view_close(view);
}

Test(set_many_in_place, an_index_sees_the_new_values) {
    const blitzdb_field field = {.name = "n",
                                 .kind = BLITZDB_FIELD_NUMBER,
                                 .flags = BLITZDB_FIELD_UNIQUE,
                                 .size = 4,
                                 .format = BLITZDB_NUMBER_UNSIGNED};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_STRING, .fields = &field, .field_count = 1};
    OK(blitzdb_index_create(db, &index, NULL));

    OK(set_both(db, "new1", "new2", 0));

    cr_assert_eq(set_text(db, "c", "new1"), BLITZDB_DUPLICATE);
    OK(set_text(db, "c", "old1"));
}

Test(set_many_in_place, a_transaction_of_the_caller_copies_the_values) {
    char value[] = "new1";
    blitzdb_txn *txn;
    blitzdb *handle;
    OK(blitzdb_txn_begin(db, keys, 2, &txn));
    OK(blitzdb_txn_handle(txn, 0, &handle));
    OK(set_both(handle, value, "new2", 0));

    value[0] = 'X';
    OK(blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT));

    expect_both(db, "new1", "new2");
}
