/* Without a background thread, competing writers fault in the next huge page after they have unlocked. */
#include <blitzdb/section.h>
#include <blitzdb/string_update.h>

#include "memory/arena_cache.h"
#include "write/core.h"

#include "db_fixture.h"

#define OK(call) cr_assert_eq((call), BLITZDB_OK)

static struct bzd_arena *arena;
static const char value[4000];

/** Opens a database with one shard, and fills it until the shard's arena asks for a region. */
static void open_and_fill(void) {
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

/** Does what an allocation does when it finds the arena locked by another thread. */
static void pretend_contention(void) {
    bzd_arena_lock(arena);
    bzd_arena_cache_start(arena);
    bzd_arena_unlock(arena);
}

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

static void set_in_all_ways(blitzdb *handle) {
    set_plain(handle);
    set_expiring(handle);
    set_many(handle);
}

static void expect_region_after(void (*write)(blitzdb *handle)) {
    pretend_contention();
    write(db);
    cr_assert_eq(arena->ready_count, 1);
    cr_assert(bzd_arena_is_valid(arena));
}

Test(prepare_region, after_a_set) {
    expect_region_after(set_plain);
}

Test(prepare_region, after_a_set_with_an_expiry) {
    expect_region_after(set_expiring);
}

Test(prepare_region, after_a_batch) {
    expect_region_after(set_many);
}

Test(prepare_region, not_for_a_single_writer) {
    set_in_all_ways(db);
    cr_assert_eq(arena->ready_count, 0);
}

Test(prepare_region, not_under_the_locks_of_a_section) {
    const blitzdb_section_options options = {.struct_size = sizeof options, .whole = 1};
    blitzdb_section *section;
    blitzdb *inside;
    pretend_contention();
    OK(blitzdb_section_begin(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    set_in_all_ways(inside);
    cr_assert_eq(arena->ready_count, 0);
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
}

Test(prepare_region, a_write_succeeds_if_the_region_is_refused) {
    pretend_contention();
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_MAP, .nth = 1});
    set_plain(db);
    mem_env_disarm(disk);
    cr_assert_eq(arena->ready_count, 0);
    OK(exists_text(db, "plain"));
}
