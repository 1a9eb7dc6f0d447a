/*
 * A pop of one large list element passes the stored bytes to its callback instead of a copy. An element is a
 * letter that is repeated SIZE times. The linker redirects bzd_arena_alloc() to counted_blocks.h.
 */
#include <errno.h>

#include <blitzdb/read_view.h>

#include "write/core.h"

#include "collection_fixture.h"
#include "counted_blocks.h"

enum { SIZE = 100000 };

TestSuite(large_pops, .init = fixture_open, .fini = fixture_close, .timeout = 120);

static const blitzdb_range head = {.struct_size = sizeof head, .limit = 1};
static const void *seen_address;

static void push(const char *letters) {
    static char element[SIZE];
    for (; *letters != '\0'; letters++)
        OK(blitzdb_list_push(db, T("list"), BLITZDB_LIST_TAIL, memset(element, *letters, SIZE), SIZE));
}

static int note_letter(void *user, const blitzdb_element *element) {
    const char *bytes = element->data;
    (void)user;
    cr_assert(element->size == SIZE && memcmp(bytes, bytes + 1, SIZE - 1) == 0);
    strncat(seen, bytes, 1);
    seen_address = bytes;
    return 0;
}

static blitzdb_status pop(blitzdb *handle, blitzdb_element_fn see) {
    seen[0] = '\0';
    return blitzdb_collection_take(handle, T("list"), LIST, &head, see, NULL, &outcome);
}

static const void *address_of_head(void) {
    OK(blitzdb_collection_range(db, T("list"), LIST, &head, note_letter, NULL, NULL));
    return seen_address;
}

/* The first pop edits the list in place, and the second deletes the key. */
Test(large_pops, the_element_is_not_copied_and_is_freed_afterwards) {
    push("xy");

    for (const char *letter = "xy"; *letter != '\0'; letter++) {
        const void *stored = address_of_head();
        OK(pop(db, note_letter));
        cr_assert(seen[0] == *letter && seen[1] == '\0' && outcome.removed == 1);
        cr_assert_eq(seen_address, stored);
    }

    cr_assert_eq(bzd_store_data_bytes(&db->core->store), 0);
}

static int refill_and_note(void *user, const blitzdb_element *element) {
    OK(blitzdb_flush_keyspace(db));
    push("pqr");
    return note_letter(user, element);
}

/* The key is unlocked during the callback, so other writes could reuse the element's memory. */
Test(large_pops, the_element_outlives_its_list) {
    push("xy");

    OK(pop(db, refill_and_note));

    cr_assert_str_eq(seen, "x");
}

Test(large_pops, a_read_view_is_charged_for_the_popped_elements) {
    blitzdb_read_view *view;
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    push("xyz");
    OK(blitzdb_read_view_open(db, NULL, &view));
    const void *stored = address_of_head();

    OK(pop(db, note_letter));

    cr_assert(strcmp(seen, "x") == 0 && seen_address != stored);
    OK(blitzdb_read_view_describe(view, &info));
    cr_assert_geq(info.memory_bytes, SIZE);
    blitzdb_read_view_close(view);
}

Test(large_pops, a_rollback_restores_the_popped_elements) {
    blitzdb_section *section;
    blitzdb *inside;
    push("xy");
    OK(blitzdb_section_begin_optimistic(db, &(blitzdb_section_options)BLITZDB_SECTION_OPTIONS_INIT,
                                        &section));
    OK(blitzdb_section_add_keys(section, &(blitzdb_key){T("list"), 0}, 1));
    OK(blitzdb_section_handle(section, 0, &inside));
    OK(pop(inside, note_letter));
    OK(pop(inside, note_letter));
    cr_assert_str_eq(seen, "y");

    OK(blitzdb_section_rollback(section));

    seen[0] = '\0';
    OK(blitzdb_collection_range(db, T("list"), LIST, NULL, note_letter, NULL, NULL));
    cr_assert_str_eq(seen, "xy");
}

Test(large_pops, a_value_without_a_key_can_be_popped) {
    blitzdb_value *copy;
    push("xy");
    OK(blitzdb_value_freeze(db, T("list"), LIST, &copy));

    OK(pop(blitzdb_value_handle(copy), note_letter));

    cr_assert(strcmp(seen, "x") == 0 && length(db, "list") == 2);
    blitzdb_value_destroy(copy);
}

/* The frozen value shares the list's page, so the pop has to allocate a copy of the page. */
Test(large_pops, a_failed_pop_shows_nothing_and_leaks_nothing) {
    blitzdb_value *frozen;
    push("xy");
    OK(blitzdb_value_freeze(db, T("list"), LIST, &frozen));
    counts_blocks = true;
    mem_env_fail(disk, &(struct mem_env_fault){
                           .call = MEM_CALL_ANY_MEMORY, .nth = 1, .error = ENOMEM, .for_good = true});

    cr_assert_eq(pop(db, note_letter), BLITZDB_NO_MEMORY);

    mem_env_disarm(disk);
    cr_assert(seen[0] == '\0' && length(db, "list") == 2);
    blitzdb_value_destroy(frozen);
    OK(blitzdb_del(db, T("list")));
    cr_assert_eq(bzd_store_data_bytes(&db->core->store), 0);
}
