/* The memory of large values: a string grows in place, and a freed block is used for the next value. */
#include "write/core.h" /* before the fixture, whose `db` its parameters would shadow */

#include <errno.h>
#include <sys/resource.h>

#include "db_fixture.h"
#include "memory/arena_region.h"
#include "types/string_blob.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)
#define T(text) text, strlen(text)

enum { KIB = 1024, MIB = 1024 * KIB, LARGE = 600 * KIB, PIECE = 100 * KIB };

/** Returns options with the simulated disk and the system's mappings. Only those can grow in place. */
static blitzdb_options system_options(void) {
    static blitzdb_env env;
    blitzdb_options options = fixture_options();
    env = *options.env;
    env.map = NULL;
    env.unmap = env.discard = NULL;
    options.env = &env;
    return options;
}

static void open_with_system_mappings(void) {
    disk = mem_env_create(1);
    const blitzdb_options options = system_options();
    db = fixture_open_with(&options);
}

TestSuite(large_blocks, .init = open_with_system_mappings, .fini = fixture_close);

/** Counts the regions that the heap has mapped or unmapped. */
static uint64_t mapping_count(void) {
    uint64_t count = 0;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        count += bzd_arena_mappings(&db->core->store.heap.arenas[i]);
    return count;
}

/** Returns up to LARGE bytes that are all `byte`. They are valid until the next call. */
static const char *all(int byte) {
    static char bytes[LARGE];
    return memset(bytes, byte, sizeof bytes);
}

static void keep_entry(void *copy, const blitzdb_view_entry *entry) {
    *(blitzdb_view_entry *)copy = *entry;
}

static blitzdb_view_entry entry_of(blitzdb *handle) {
    blitzdb_view_entry entry;
    OK(blitzdb_view(handle, 1, (const void *[]){"k"}, (size_t[]){1}, keep_entry, &entry));
    return entry;
}

static bool has_only(const void *bytes, size_t offset, size_t size, int byte) {
    return memcmp((const char *)bytes + offset, all(byte), size) == 0;
}

static uint64_t data_bytes(void) {
    return bzd_store_data_bytes(&db->core->store);
}

/** Makes "k" a string of LARGE dots that has grown once, and returns its address. */
static const void *set_growing(void) {
    OK(blitzdb_set(db, T("k"), all('.'), LARGE / 4));
    OK(blitzdb_append(db, T("k"), all('.'), LARGE - LARGE / 4, NULL));
    return entry_of(db).value;
}

/* Only the bytes in use and a little spare room count as memory. Recovery grows the string in the same way.
 */
Test(large_blocks, a_string_is_copied_only_when_it_has_quadrupled) {
    enum { PIECES = 100 };
    const void *address = set_growing();
    const uint64_t other_bytes = data_bytes() - LARGE;
    unsigned copies = 0;
    for (int i = 0; i < PIECES; i++) {
        OK(blitzdb_append(db, T("k"), all(i), PIECE, NULL));
        const blitzdb_view_entry entry = entry_of(db);
        copies += entry.value != address;
        address = entry.value;
        cr_assert_geq(data_bytes(), entry.value_size);
        cr_assert_leq(data_bytes(), other_bytes + entry.value_size + 256 * (size_t)KIB);
    }
    cr_assert_eq(copies, 1);

    const blitzdb_options options = system_options();
    fixture_reopen(&options);
    cr_assert_lt(mapping_count(), 8);
    const blitzdb_view_entry entry = entry_of(db);
    cr_assert_eq(entry.value_size, LARGE + PIECES * PIECE);
    for (int i = 0; i < PIECES; i++)
        cr_assert(has_only(entry.value, LARGE + (size_t)i * PIECE, PIECE, i));
}

/** Returns the capacity of a large string. */
static size_t capacity_of(const blitzdb_view_entry *entry) {
    cr_assert_gt(entry->value_size, BZD_INLINE_STRING_MAX);
    return ((const struct bzd_string_blob *)entry->value - 1)->capacity;
}

/** Builds "k" from pieces, and returns how often it was copied. No copy has over `percent` of spare room. */
static unsigned count_copies(size_t piece, size_t size, size_t percent) {
    const void *address = NULL;
    unsigned copies = 0;
    for (size_t built = 0; built < size; built += piece) {
        OK(blitzdb_append(db, T("k"), all('a'), piece, NULL));
        const blitzdb_view_entry entry = entry_of(db);
        copies += address != NULL && entry.value != address;
        address = entry.value;
        cr_assert_leq(capacity_of(&entry), entry.value_size * (100 + percent) / 100);
    }
    return copies;
}

/* The limits of the spare room include the rounding to a size class. */
Test(large_blocks, a_string_of_large_pieces_doubles_its_room) {
    cr_assert_leq(count_copies(20 * (size_t)KIB, MIB, 125), 5);
}

Test(large_blocks, a_short_string_gets_little_room_from_a_large_piece) {
    OK(blitzdb_set(db, T("k"), all('.'), 3000));
    (void)count_copies(9000, 9000, 50);
}

Test(large_blocks, a_string_of_large_pieces_gets_little_room_under_a_memory_limit) {
    for (uint64_t limit = 4 * (uint64_t)MIB; limit < 200 * (uint64_t)MIB; limit *= 25) {
        OK(blitzdb_set_memory_limit(db, limit, BLITZDB_EVICTION_NONE));
        (void)count_copies(20 * (size_t)KIB, MIB, 50);
        OK(del_text(db, "k"));
    }
}

Test(large_blocks, a_short_write_after_a_gap_gets_little_room) {
    OK(blitzdb_set(db, T("k"), all('.'), 10000));
    OK(blitzdb_set_range(db, T("k"), 20000, T("x"), NULL));
    const blitzdb_view_entry entry = entry_of(db);
    cr_assert_lt(capacity_of(&entry), 30000);
}

Test(large_blocks, a_string_of_small_pieces_gets_little_room) {
    cr_assert_geq(count_copies(5000, 200 * (size_t)KIB, 50), 10);
}

Test(large_blocks, short_appends_to_large_strings_leave_few_spares) {
    enum { STRINGS = 8 };
    for (size_t piece = 5000; piece <= 20000; piece *= 4) {
        for (int i = 0; i < STRINGS; i++)
            OK(blitzdb_set(db, &i, sizeof i, all(i), LARGE));
        bzd_heap_free_spares(&db->core->store.heap, false);
        for (int i = 0; i < STRINGS; i++)
            OK(blitzdb_append(db, &i, sizeof i, all(i), piece, NULL));
        cr_assert_leq(bzd_heap_spare_bytes(&db->core->store.heap), 4 * (size_t)LARGE);
        OK(blitzdb_flush_all(db));
    }
}

/** Appends to "k", and checks that the string has not moved. */
static void expect_append_in_place(void) {
    const blitzdb_view_entry before = entry_of(db);
    OK(blitzdb_append(db, T("k"), all('x'), LARGE, NULL));
    cr_assert_eq(entry_of(db).value, before.value);
    cr_assert(has_only(before.value, before.value_size, LARGE, 'x'));
}

Test(large_blocks, the_first_append_to_a_very_large_string_does_not_copy_it) {
    static const char zeros[3 * MIB];
    OK(blitzdb_set(db, T("k"), zeros, sizeof zeros));
    cr_assert_lt(data_bytes(), sizeof zeros + MIB);
    expect_append_in_place();

    OK(blitzdb_snapshot(db, NULL));
    const blitzdb_options options = system_options();
    fixture_reopen(&options);
    expect_append_in_place();
}

static bool has_huge_pages(void) {
    const struct bzd_string_blob *blob = (const struct bzd_string_blob *)entry_of(db).value - 1;
    const bzd_ref ref = bzd_load_u64(blob->ref);
    const struct bzd_arena *arena = &db->core->store.heap.arenas[bzd_heap_arena_of(ref)];
    return bzd_region_find(arena, (uint32_t)(bzd_heap_in_arena(ref) >> BZD_REF_OFFSET_BITS))->is_huge;
}

/* Each bit that is set in a sparse bitmap would otherwise fault in 2 MiB. */
Test(large_blocks, a_string_that_grows_by_a_gap_gets_no_huge_pages) {
    static const char zeros[3 * MIB];
    for (int i = 0; i < BZD_HUGE_FROM_REGIONS; i++) { /* The copies keep the regions in the arena of "k". */
        OK(blitzdb_set(db, T("k"), zeros, sizeof zeros));
        OK(blitzdb_copy(db, &(blitzdb_key){T("k"), 0}, &(blitzdb_key){&i, sizeof i, 0}, 0));
    }
    OK(blitzdb_set(db, T("k"), zeros, sizeof zeros));
    cr_assert(has_huge_pages());

    OK(blitzdb_set_range(db, T("k"), 20 * (size_t)MIB, T("x"), NULL));
    cr_assert_not(has_huge_pages());
}

/* The aborted append leaves its bytes in the block, beyond the end of the string. */
Test(large_blocks, an_abort_restores_the_size_and_a_later_gap_has_zeros) {
    const void *address = set_growing();
    blitzdb_section *section;
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(db, &(blitzdb_section_options)BLITZDB_SECTION_OPTIONS_INIT,
                                        &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    OK(blitzdb_section_add_keys(section, &(blitzdb_key){T("k"), 0}, 1));
    OK(blitzdb_append(inside, T("k"), all('x'), LARGE, NULL));
    OK(blitzdb_section_rollback(section));
    cr_assert_eq(entry_of(db).value_size, LARGE);

    OK(blitzdb_set_range(db, T("k"), 2 * (size_t)LARGE, all('y'), LARGE, NULL));

    cr_assert_eq(entry_of(db).value, address);
    cr_assert(has_only(address, 0, LARGE, '.'));
    cr_assert(has_only(address, LARGE, LARGE, 0));
    cr_assert(has_only(address, 2 * (size_t)LARGE, LARGE, 'y'));
}

Test(large_blocks, a_gap_in_a_reused_block_has_zeros) {
    OK(blitzdb_set_range(db, T("k"), 2 * (size_t)MIB, all('x'), LARGE, NULL));
    const void *address = entry_of(db).value;
    OK(del_text(db, "k"));

    OK(blitzdb_set_range(db, T("k"), 2 * (size_t)MIB + LARGE - 1, T("y"), NULL));

    cr_assert_eq(entry_of(db).value, address);
    cr_assert(has_only(address, 2 * (size_t)MIB, LARGE - 1, 0));
}

Test(large_blocks, growth_respects_the_memory_limit) {
    (void)set_growing();
    OK(blitzdb_set_memory_limit(db, data_bytes() + LARGE / 2, BLITZDB_EVICTION_NONE));
    cr_assert_eq(blitzdb_set_range(db, T("k"), 2 * (size_t)LARGE, T("x"), NULL), BLITZDB_MEMORY_LIMIT);
    cr_assert_eq(entry_of(db).value_size, LARGE);
}

/** Appends to a growing string, and returns true if that did not move it. */
static bool grows_in_place(void) {
    const void *before = set_growing();
    OK(blitzdb_append(db, T("k"), all('x'), LARGE, NULL));
    const void *after = entry_of(db).value;
    cr_assert(has_only(after, 0, LARGE, '.') && has_only(after, LARGE, LARGE, 'x'));
    OK(blitzdb_flush_all(db));
    return after == before;
}

Test(large_blocks, no_addresses_are_reserved_if_they_may_be_scarce) {
    cr_assert(grows_in_place());
    cr_assert_eq(setrlimit(RLIMIT_AS, &(struct rlimit){(rlim_t)1 << 60, RLIM_INFINITY}), 0);
    cr_assert_not(grows_in_place());
    cr_assert_eq(setrlimit(RLIMIT_AS, &(struct rlimit){RLIM_INFINITY, RLIM_INFINITY}), 0);

    const blitzdb_options own_map = fixture_options();
    fixture_reopen(&own_map);
    cr_assert_not(grows_in_place());
}

Test(large_blocks, a_failed_allocation_leaves_the_string_as_it_was) {
    for (uint64_t nth = 1; nth <= 4; nth++) {
        OK(blitzdb_set(db, T("k"), all('.'), LARGE));
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ALLOC, .nth = nth, .error = ENOMEM});
        const blitzdb_status status = blitzdb_append(db, T("k"), all('x'), LARGE, NULL);
        mem_env_disarm(disk);
        cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
        cr_assert_eq(entry_of(db).value_size, status == BLITZDB_OK ? 2 * LARGE : LARGE);
        OK(blitzdb_flush_all(db));
    }
}

Test(large_blocks, a_short_append_does_not_take_a_much_larger_block) {
    OK(blitzdb_set(db, T("k"), all('.'), PIECE));
    OK(blitzdb_set(db, T("other"), all('.'), 2 * (size_t)PIECE - 5000));
    OK(del_text(db, "other"));
    OK(blitzdb_append(db, T("k"), all('x'), 5000, NULL));
    cr_assert_lt(data_bytes(), PIECE * 3 / 2);
}

static void build_and_delete(void) {
    for (int i = 0; i < 4; i++)
        OK(blitzdb_append(db, T("k"), all('x'), LARGE / 3, NULL));
    OK(del_text(db, "k"));
}

Test(large_blocks, strings_that_are_built_in_turn_reuse_their_blocks) {
    for (int i = 0; i < 3; i++)
        build_and_delete();
    const uint64_t mappings = mapping_count();
    build_and_delete();
    cr_assert_eq(mapping_count(), mappings);
}

/** Builds "k" from `count` different pieces, checks its bytes, and returns its capacity. */
static size_t build_from_pieces(int count) {
    for (int i = 0; i < count; i++)
        OK(blitzdb_append(db, T("k"), all(i), PIECE, NULL));
    const blitzdb_view_entry entry = entry_of(db);
    for (int i = 0; i < count; i++)
        cr_assert(has_only(entry.value, (size_t)i * PIECE, PIECE, i));
    return capacity_of(&entry);
}

Test(large_blocks, a_string_of_large_pieces_moves_into_the_block_of_a_deleted_one) {
    const size_t capacity = build_from_pieces(20);
    OK(del_text(db, "k"));
    cr_assert_eq(build_from_pieces(12), capacity);

    const blitzdb_options options = system_options();
    fixture_reopen(&options);
    cr_assert(has_only(entry_of(db).value, 11 * (size_t)PIECE, PIECE, 11));
}

Test(large_blocks, a_string_does_not_move_into_a_block_that_it_would_hardly_fill) {
    const size_t capacity = build_from_pieces(20);
    OK(del_text(db, "k"));
    cr_assert_lt(build_from_pieces(8), capacity);
}

Test(large_blocks, a_string_grows_in_place_under_a_memory_limit) {
    OK(blitzdb_set_memory_limit(db, 100 * (uint64_t)MIB, BLITZDB_EVICTION_NONE));
    const void *address = set_growing();
    OK(blitzdb_append(db, T("other"), all('.'), LARGE, NULL));
    OK(blitzdb_append(db, T("other"), all('.'), LARGE, NULL));
    OK(del_text(db, "other"));
    OK(blitzdb_append(db, T("k"), all('x'), 3 * (size_t)PIECE, NULL));
    cr_assert_eq(entry_of(db).value, address);
}

/* -- Pinned strings ---------------------------------------------------------------------------------- */

struct pin {
    blitzdb *handle;
    blitzdb_status status;
    blitzdb_pinned *pinned;
    const void *value;
};

static void pin_entry(void *user, const blitzdb_view_entry *entry) {
    struct pin *pin = user;
    pin->status = blitzdb_view_pin(pin->handle, entry, &pin->pinned);
    pin->value = entry->value;
}

static struct pin pin_through(blitzdb *handle) {
    struct pin pin = {.handle = handle};
    OK(blitzdb_view(handle, 1, (const void *[]){"k"}, (size_t[]){1}, pin_entry, &pin));
    return pin;
}

Test(large_blocks, a_pinned_block_is_reused_only_after_its_reader_has_finished) {
    const size_t sizes[] = {PIECE, LARGE};
    for (size_t i = 0; i < 2; i++) {
        OK(blitzdb_set(db, T("k"), all('a'), sizes[i]));
        const struct pin pin = pin_through(db);
        OK(pin.status);
        OK(del_text(db, "k"));
        OK(blitzdb_set(db, (char[]){(char)i}, 1, all('b'), sizes[i]));
        cr_assert(has_only(pin.value, 0, sizes[i], 'a'));

        blitzdb_unpin(pin.pinned);
        cr_assert_geq(bzd_heap_spare_bytes(&db->core->store.heap), sizes[i]);
        OK(blitzdb_set(db, T("k"), all('c'), sizes[i]));
        cr_assert_eq(entry_of(db).value, pin.value);
        OK(del_text(db, "k"));
        bzd_heap_free_spares(&db->core->store.heap, false);
    }
}

/* A rollback could change the pinned bytes, so an optimistic transaction has to copy them. */
Test(large_blocks, a_section_can_pin_unless_it_is_optimistic) {
    blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    blitzdb *inside;
    (void)set_growing();
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    OK(blitzdb_section_add_keys(section, &(blitzdb_key){T("k"), 0}, 1));
    cr_assert_eq(pin_through(inside).status, BLITZDB_CONDITION_FAILED);
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));

    options.whole = 1;
    options.kind = BLITZDB_SECTION_GROWS;
    OK(blitzdb_section_begin(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    const struct pin pin = pin_through(inside);
    OK(pin.status);
    OK(blitzdb_set_range(inside, T("k"), LARGE - 1, all('x'), LARGE, NULL));
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));

    cr_assert(has_only(pin.value, 0, LARGE, '.'));
    blitzdb_unpin(pin.pinned);
}

/* -- Elements of collections ------------------------------------------------------------------------- */

static uint64_t heap_bytes(bool is_held) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        bytes +=
            is_held ? db->core->store.heap.arenas[i].held_bytes : db->core->store.heap.arenas[i].used_bytes;
    return bytes;
}

Test(large_blocks, a_deleted_element_keeps_its_pages_for_the_next) {
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++) /* Now only a spare can keep the pages. */
        db->core->store.heap.arenas[i].kept_idle_bytes = 0;
    OK(blitzdb_hash_set(db, T("h"), T("f"), all('a'), 2 * (size_t)PIECE));
    const uint64_t held = heap_bytes(true);
    for (size_t i = 1; i < 10; i++) {
        OK(del_text(db, "h"));
        cr_assert_eq(heap_bytes(true), held);
        OK(blitzdb_hash_set(db, T("h"), T("f"), all('b'), 2 * (size_t)PIECE - i * 2000));
        cr_assert_eq(heap_bytes(true), held);
    }
}

/* Each remaining field has taken over a larger block, and is moved and freed with the size of that block. */
Test(large_blocks, an_element_in_a_larger_block_can_be_moved) {
    enum { KEYS = 600, KEPT_EVERY = 10, SMALLER = PIECE - 5000 };
    static char value[SMALLER];
    for (int key = 0; key < KEYS; key++) {
        OK(blitzdb_hash_set(db, &key, sizeof key, T("f"), all('a'), PIECE));
        if (key % KEPT_EVERY != 0)
            continue;
        OK(blitzdb_del(db, &key, sizeof key));
        OK(blitzdb_hash_set(db, &key, sizeof key, T("f"), all(key), SMALLER));
    }
    for (int key = 0; key < KEYS; key++)
        if (key % KEPT_EVERY != 0)
            OK(blitzdb_del(db, &key, sizeof key));
    cr_assert_geq(data_bytes(), KEYS / KEPT_EVERY * (uint64_t)PIECE);

    struct bzd_heap *heap = &db->core->store.heap;
    unsigned regions_before = 0, regions = 0;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        regions_before += heap->arenas[i].region_count;
    for (int i = 0; i < 300; i++) {
        mem_env_advance_ms(disk, 100);
        OK(blitzdb_pump(db, NULL));
    }
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        regions += heap->arenas[i].region_count;
    cr_assert_leq(regions, regions_before * 3 / 4);

    for (int key = 0; key < KEYS; key += KEPT_EVERY) {
        size_t size;
        OK(blitzdb_hash_get(db, &key, sizeof key, T("f"), value, sizeof value, &size));
        cr_assert(size == SMALLER && has_only(value, 0, SMALLER, key));
        OK(blitzdb_del(db, &key, sizeof key));
    }
    bzd_heap_free_spares(heap, false);
    cr_assert_eq(heap_bytes(false), 0);
}

/* Otherwise every arena would have a partly filled run for every size. */
Test(large_blocks, values_of_one_size_class_share_an_arena) {
    unsigned used_arenas = 0;
    for (int key = 0; key < 100; key++)
        OK(blitzdb_set(db, &key, sizeof key, all(key), 10 * (size_t)KIB));

    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        used_arenas += db->core->store.heap.arenas[i].used_bytes > 0;
    cr_assert_eq(used_arenas, 1);
}

/* One size can then reuse the pages that another size has freed. */
Test(large_blocks, under_a_limit_all_size_classes_share_an_arena) {
    const struct bzd_arena *arenas = db->core->store.heap.arenas;
    OK(blitzdb_set_memory_limit(db, 100 * (uint64_t)MIB, BLITZDB_EVICTION_NONE));
    for (int key = 0; key < 100; key++)
        OK(blitzdb_set(db, &key, sizeof key, all(key), 5 * (size_t)KIB + 300 * (size_t)key));

    for (unsigned i = 1; i < BZD_HEAP_ARENAS; i++)
        cr_assert_eq(arenas[i].used_bytes, 0);
}
