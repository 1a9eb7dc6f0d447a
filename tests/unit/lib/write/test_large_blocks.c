/* The memory of large values: a string grows in place, and a freed block is used for the next value. */
#include "write/core.h" /* before the fixture, whose `db` its parameters would shadow */

#include <errno.h>

#include "db_fixture.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)
#define T(text) text, strlen(text)

enum { KIB = 1024, MIB = 1024 * KIB, LARGE = 600 * KIB, PIECE = 100 * KIB };

TestSuite(large_blocks, .init = fixture_open, .fini = fixture_close);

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

    blitzdb_options options = fixture_options();
    const uint64_t mappings = mem_env_calls(disk, MEM_CALL_MAP);
    fixture_reopen(&options);
    cr_assert_lt(mem_env_calls(disk, MEM_CALL_MAP) - mappings, 10);
    const blitzdb_view_entry entry = entry_of(db);
    cr_assert_eq(entry.value_size, LARGE + PIECES * PIECE);
    for (int i = 0; i < PIECES; i++)
        cr_assert(has_only(entry.value, LARGE + (size_t)i * PIECE, PIECE, i));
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

Test(large_blocks, a_string_grows_without_the_unused_addresses_if_they_are_refused) {
    OK(blitzdb_set(db, T("k"), all('.'), LARGE));
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_MAP, .nth = 1, .error = ENOMEM});
    for (size_t pieces = 1; pieces <= 3; pieces++) {
        const void *before = entry_of(db).value;
        OK(blitzdb_append(db, T("k"), all('x'), LARGE, NULL));
        cr_assert_eq(entry_of(db).value == before, pieces == 3);
        cr_assert(has_only(entry_of(db).value, pieces * LARGE, LARGE, 'x'));
    }
}

static void build_and_delete(void) {
    for (int i = 0; i < 4; i++)
        OK(blitzdb_append(db, T("k"), all('x'), LARGE / 3, NULL));
    OK(del_text(db, "k"));
}

Test(large_blocks, strings_that_are_built_in_turn_reuse_their_blocks) {
    for (int i = 0; i < 3; i++)
        build_and_delete();
    const uint64_t mappings = mem_env_calls(disk, MEM_CALL_MAP);
    build_and_delete();
    cr_assert_eq(mem_env_calls(disk, MEM_CALL_MAP), mappings);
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

/* Under a memory limit, the arenas return free pages to the system at once. */
Test(large_blocks, a_deleted_element_keeps_its_pages_for_the_next) {
    OK(blitzdb_set_memory_limit(db, 1024 * (uint64_t)MIB, BLITZDB_EVICTION_NONE));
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
