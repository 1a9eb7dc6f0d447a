/* Tests which watches a write has to visit. */
#include "store/watch.h"
#include "write/core.h"

#include "db_fixture.h"

TestSuite(watch_table, .init = fixture_open, .fini = fixture_close);

/* The table grows several times meanwhile. */
Test(watch_table, a_write_visits_only_the_watches_that_can_still_fire) {
    enum { COUNT = 100, HASH = 42 };
    static struct bzd_watch watches[COUNT];
    struct bzd_watchers *watchers = NULL;
    watches[0].owner = BZD_WATCH_OF_QUEUE;
    for (int i = 0; i < COUNT; i++) {
        watches[0].changed = false;
        watches[i].hash = HASH;
        cr_assert_eq(bzd_watchers_add(&watchers, &db->core->env, &watches[i]), BLITZDB_OK);

        bzd_watchers_note_put(watchers, HASH);

        cr_assert(watches[0].changed && watches[i].changed);
        cr_assert_eq(bzd_watchers_chain(watchers, HASH), &watches[0]);
        cr_assert_null(watches[0].next);
    }
    for (int i = 0; i < COUNT; i++)
        bzd_watchers_remove(&watchers, &db->core->env, &watches[i]);
    cr_assert_null(watchers);
}
