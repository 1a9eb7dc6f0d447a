/* Writes that change an entry in place keep the deadlines, the statistics, read views and the log right. */
#include <blitzdb/read_view.h>

#include "db_fixture.h"

#define T(text) (text), strlen(text)
#define OK(call) cr_assert_eq((call), BLITZDB_OK)

TestSuite(direct_write, .init = fixture_open, .fini = fixture_close);

static void set_for(const char *key, const char *value, int64_t ttl_ms) {
    const blitzdb_set_options options = {.struct_size = sizeof options, .ttl_ms = ttl_ms};
    OK(blitzdb_set_with(db, T(key), T(value), &options));
}

static void pump_after(uint64_t ms) {
    mem_env_advance_ms(disk, ms);
    for (int i = 0; i < 10; i++)
        OK(blitzdb_pump(db, NULL));
}

/* Maintenance finds a key whose expiry was moved forward, whether in place or with a new entry. */
Test(direct_write, earlier_expiry) {
    const char *const values[] = {"same", "another size", NULL};
    for (size_t i = 0; i < 3; i++) {
        set_for("key", "last", 1000000);
        if (values[i] != NULL)
            set_for("key", values[i], 100);
        else
            OK(blitzdb_expire(db, T("key"), 100));

        pump_after(101);

        cr_assert_eq(count_keys(db), 0, "case %zu", i);
    }
}

/* A key whose expiry was postponed outlives the old one, and maintenance finds it at the new one. */
Test(direct_write, later_expiry) {
    set_for("in place", "old", 100);
    set_for("replaced", "old", 100);
    set_for("in place", "new", 5000);
    set_for("replaced", "longer", 5000);
    uint64_t average_ms, hashes;
    OK(blitzdb_expiry_stats(db, &average_ms, &hashes));
    cr_assert(average_ms > 4700 && average_ms <= 5000);

    pump_after(4000);
    cr_assert_str_eq(get_text(db, "in place"), "new");
    cr_assert_str_eq(get_text(db, "replaced"), "longer");
    pump_after(1001);
    cr_assert_eq(count_keys(db), 0);
}

/* A read view keeps the value and the expiry that a key had, and the log has the new ones. */
Test(direct_write, read_view_and_log) {
    const blitzdb_options options = fixture_options();
    blitzdb_read_view *view;
    int64_t before_ms, seen_ms;
    set_for("key", "old", 1000);
    OK(blitzdb_expire_time(db, T("key"), &before_ms));
    OK(blitzdb_read_view_open(db, NULL, &view));

    set_for("key", "new", 9000);

    OK(blitzdb_expire_time(blitzdb_read_view_handle(view, 0), T("key"), &seen_ms));
    cr_assert_eq(seen_ms, before_ms);
    cr_assert_str_eq(get_text(blitzdb_read_view_handle(view, 0), "key"), "old");
    blitzdb_read_view_close(view);
    fixture_reopen(&options);
    OK(blitzdb_expire_time(db, T("key"), &seen_ms));
    cr_assert_eq(seen_ms, before_ms + 8000);
    cr_assert_str_eq(get_text(db, "key"), "new");
}
