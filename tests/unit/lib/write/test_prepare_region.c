/* Without a background thread, competing writers fault in the next huge page while they hold no lock. */
#include "write/core.h" /* before the fixture, whose `db` its parameters would shadow */

#include <blitzdb/hash.h>
#include <blitzdb/section.h>
#include <blitzdb/string_update.h>

#include "db_fixture.h"

#define OK(call) cr_assert_eq((call), BLITZDB_OK)

enum { RUN_SIZE = 40 * 1024 }; /* A block of this size is a run of its own. */

static struct bzd_arena *arena;

/** The test itself holds the mutex, and hands it over to the waiter. */
void __wrap_bzd_spin_mutex_wait(struct bzd_spin_mutex *mutex);
void __wrap_bzd_spin_mutex_wait(struct bzd_spin_mutex *mutex) {
    cr_assert_eq(mutex, &arena->mutex);
}

static void take_run(void) {
    bzd_ref ref;
    OK(bzd_arena_alloc(arena, RUN_SIZE, &ref));
    bzd_arena_free(arena, ref, RUN_SIZE);
}

/** Takes a run in an allocation that has to wait for the arena's mutex. */
static void contend(void) {
    bzd_spin_mutex_acquire(&arena->mutex);
    take_run();
}

/** Opens a database with one shard, and fills it until the shard's arena wants a region. */
static void open_and_fill(void) {
    static const char value[4000];
    disk = mem_env_create(1);
    blitzdb_options options = fixture_options();
    options.shard_count = 1;
    OK(blitzdb_open(NULL, &options, &db));
    arena = db->core->store.shards->arena;
    for (uint32_t key = 0; !bzd_arena_wants_region(arena); key++) {
        cr_assert_lt(key, 100000);
        OK(blitzdb_set(db, &key, sizeof key, value, sizeof value));
    }
}

TestSuite(prepare_region, .init = open_and_fill, .fini = fixture_close);

static void set_plain(blitzdb *handle) {
    OK(set_text(handle, "plain", "value"));
}

static void set_expiring(blitzdb *handle) {
    const blitzdb_set_options options = {.struct_size = sizeof options, .ttl_ms = 1000};
    OK(blitzdb_set_with(handle, "expiring", 8, "value", 5, &options));
}

static void set_many(blitzdb *handle) {
    OK(blitzdb_set_many(handle, 1, &(blitzdb_key){"many", 4, 0}, &(blitzdb_element){.data = "v", .size = 1},
                        NULL));
}

static void set_field(blitzdb *handle) {
    OK(blitzdb_hash_set(handle, "hash", 4, "field", 5, "value", 5));
}

static void write_in_all_ways(blitzdb *handle) {
    set_plain(handle);
    set_expiring(handle);
    set_many(handle);
    set_field(handle);
}

static void expect_region_from(void (*write)(blitzdb *handle)) {
    contend();
    write(db);
    cr_assert_eq(arena->ready_count, 1);
    cr_assert_not(db->core->store.wants_regions);
    cr_assert(bzd_arena_is_valid(arena));
}

Test(prepare_region, for_a_set) {
    expect_region_from(set_plain);
}

Test(prepare_region, for_a_set_with_an_expiry) {
    expect_region_from(set_expiring);
}

Test(prepare_region, for_a_batch) {
    expect_region_from(set_many);
}

Test(prepare_region, for_a_collection) {
    expect_region_from(set_field);
}

Test(prepare_region, not_for_a_single_writer) {
    take_run();
    write_in_all_ways(db);
    cr_assert_eq(arena->ready_count, 0);
}

Test(prepare_region, not_if_a_background_thread_is_signalled) {
    struct bzd_condition wake;
    OK(bzd_condition_init(&wake));
    bzd_arena_set_call(arena, &wake);
    contend();
    write_in_all_ways(db);
    cr_assert_eq(arena->ready_count, 0);
    bzd_arena_set_call(arena, NULL);
    bzd_condition_deinit(&wake);
}

Test(prepare_region, before_a_section_but_not_under_its_locks) {
    const blitzdb_section_options options = {.struct_size = sizeof options, .whole = 1};
    blitzdb_section *section;
    blitzdb *inside;
    OK(blitzdb_section_begin(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    contend();
    write_in_all_ways(inside);
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
    cr_assert_eq(arena->ready_count, 0);

    OK(blitzdb_section_begin(db, &options, &section));
    cr_assert_eq(arena->ready_count, 1);
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
}

Test(prepare_region, a_write_succeeds_if_the_region_is_refused) {
    contend();
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_MAP, .nth = 1});
    set_expiring(db);
    mem_env_disarm(disk);
    cr_assert_eq(arena->ready_count, 0);
    OK(exists_text(db, "expiring"));
}
