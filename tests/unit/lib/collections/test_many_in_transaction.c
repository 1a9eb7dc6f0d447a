/*
 * An optimistic transaction adds and pops many scattered elements in place, and can still roll them back.
 * Each call changes the key "k". The key "model" follows it with one call for each element.
 */
#include "tree_fixture.h"

TestSuite(many_in_transaction, .init = fixture_open, .fini = fixture_close, .timeout = 300);

enum { LENGTH = 3000, COUNT = 100, NAME_MAX_SIZE = 500 };

static char names[COUNT][NAME_MAX_SIZE];
static blitzdb_element changed[COUNT];
static size_t changed_count, failed_calls;

static int keep_popped(void *user, const blitzdb_element *element) {
    (void)user;
    cr_assert_lt(changed_count, COUNT);
    changed[changed_count] =
        (blitzdb_element){.data = memcpy(names[changed_count], element->data, element->size), element->size};
    changed_count++;
    return 0;
}

static blitzdb_status pop_from_set(blitzdb *handle) {
    return blitzdb_set_pop(handle, T("k"), COUNT, keep_popped, NULL, NULL);
}

static blitzdb_status pop_from_sorted_set(blitzdb *handle) {
    const blitzdb_range range = {sizeof range, .limit = COUNT};
    return blitzdb_collection_take(handle, T("k"), SORTED, &range, keep_popped, NULL, NULL);
}

static blitzdb_status add_in_order(blitzdb *handle) {
    for (changed_count = 0; changed_count < COUNT; changed_count++) {
        const int size = sprintf(names[changed_count], "job:%zu", changed_count);
        changed[changed_count] =
            (blitzdb_element){names[changed_count], (size_t)size, .score = (double)(LENGTH + changed_count)};
    }
    return blitzdb_collection_add(handle, T("k"), SORTED, COUNT, changed, 0, NULL);
}

typedef blitzdb_status call_fn(blitzdb *handle);

static void update_model(call_fn *call, uint32_t type) {
    cr_assert_eq(changed_count, COUNT);
    for (size_t i = 0; i < COUNT; i++)
        OK(call == add_in_order ? blitzdb_collection_add(db, T("model"), type, 1, &changed[i], 0, NULL)
                                : blitzdb_collection_remove(db, T("model"), type, 1, &changed[i], NULL));
}

static void fill_both(uint32_t type, unsigned count) {
    fill("k", type, 0, count, 0);
    fill("model", type, 0, count, 0);
}

static blitzdb *begin(blitzdb_section **section_out) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(db, &options, section_out));
    OK(blitzdb_section_add_keys(*section_out, &(blitzdb_key){T("k"), 0}, 1));
    OK(blitzdb_section_handle(*section_out, 0, &inside));
    return inside;
}

/** Returns true if the call has kept the root of the collection, which copy-on-write would have replaced. */
static bool run_in_transaction(call_fn *call, uint32_t type, unsigned failing_allocation) {
    const bzd_ref root = value_of("k").trees->root;
    blitzdb_section *section;
    blitzdb *inside = begin(&section);
    changed_count = 0;
    if (failing_allocation > 0)
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = failing_allocation});

    const blitzdb_status status = call(inside);

    mem_env_disarm(disk);
    cr_assert(status == BLITZDB_OK || (status == BLITZDB_NO_MEMORY && failing_allocation > 0));
    const bool keeps_root = value_of("k").trees->root == root;
    OK(blitzdb_section_pause(section));
    expect_same("k", "model");
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
    if (status == BLITZDB_OK)
        update_model(call, type);
    failed_calls += status != BLITZDB_OK;
    expect_same("k", "model");
    return keeps_root;
}

/** Lets each allocation fail in turn, until the call succeeds. */
static void expect_in_place_and_atomic(call_fn *call, uint32_t type) {
    bool keeps_root = false;
    fill_both(type, LENGTH);

    for (unsigned nth = 1; nth == failed_calls + 1; nth++)
        keeps_root = run_in_transaction(call, type, nth);

    cr_assert(keeps_root && failed_calls > 0);
    reopen();
    expect_same("k", "model");
}

Test(many_in_transaction, a_pop_from_a_set_copies_no_page) {
    expect_in_place_and_atomic(pop_from_set, SET);
}

Test(many_in_transaction, a_pop_from_a_sorted_set_copies_no_page) {
    expect_in_place_and_atomic(pop_from_sorted_set, SORTED);
}

Test(many_in_transaction, adding_members_in_order_copies_no_page) {
    expect_in_place_and_atomic(add_in_order, SORTED);
}

Test(many_in_transaction, a_rollback_restores_the_order_of_a_compact_set) {
    fill_both(SET, COUNT + 20);
    cr_assert(bzd_tree_is_compact(value_of("k").trees));

    cr_assert_not(run_in_transaction(pop_from_set, SET, 0));
}

/* The undo edits reach their limit after some of the members, so the pop changes its method halfway. */
Test(many_in_transaction, a_pop_of_many_bytes_copies_pages_and_logs_every_member) {
    static char name[NAME_MAX_SIZE];
    for (unsigned i = 0; i < LENGTH; i++) {
        memcpy(name, &i, sizeof i);
        OK(blitzdb_set_add(db, T("k"), name, sizeof name));
        OK(blitzdb_set_add(db, T("model"), name, sizeof name));
    }

    cr_assert_not(run_in_transaction(pop_from_set, SET, 0));

    reopen();
    expect_same("k", "model");
}

Test(many_in_transaction, a_pop_outside_a_transaction_copies_no_page_either) {
    fill_both(SET, LENGTH);
    const bzd_ref root = value_of("k").trees->root;

    OK(pop_from_set(db));

    cr_assert_eq(value_of("k").trees->root, root);
    update_model(pop_from_set, SET);
    expect_same("k", "model");
}

Test(many_in_transaction, a_pop_is_rolled_back_in_a_database_without_a_log) {
    const blitzdb_options options = fixture_options();
    OK(blitzdb_close(db));
    OK(blitzdb_open(NULL, &options, &db));
    fill_both(SET, LENGTH);

    cr_assert(run_in_transaction(pop_from_set, SET, 0));
}

Test(many_in_transaction, a_pop_from_shared_pages_is_atomic) {
    fill_both(SET, LENGTH);
    const struct bzd_value copy = value_of("k");
    bzd_value_retain(&copy);
    blitzdb_status status = BLITZDB_NO_MEMORY;

    for (refused_block = 1; status == BLITZDB_NO_MEMORY; refused_block++) {
        expect_same("k", "model");
        blocks = 0;
        changed_count = 0;
        status = pop_from_set(db);
    }

    OK(status);
    refused_block = 0;
    bzd_value_release(&copy);
}

/* Otherwise a pause would take as long as all earlier calls of the transaction. */
static void expect_copy_after_many_calls(call_fn *pop, uint32_t type) {
    enum { CALLS = 30 };
    blitzdb_section *section;
    fill_both(type, 5 * LENGTH);
    const bzd_ref root = value_of("k").trees->root;
    blitzdb *inside = begin(&section);

    for (unsigned i = 0; i < CALLS; i++, changed_count = 0)
        OK(pop(inside));

    cr_assert_neq(value_of("k").trees->root, root);
    OK(blitzdb_section_pause(section));
    expect_same("k", "model");
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
    cr_assert_eq(length(db, "k"), 5 * LENGTH - CALLS * COUNT);
}

Test(many_in_transaction, further_pops_from_a_set_add_no_undo_edits) {
    expect_copy_after_many_calls(pop_from_set, SET);
}

Test(many_in_transaction, further_pops_from_a_sorted_set_add_no_undo_edits) {
    expect_copy_after_many_calls(pop_from_sorted_set, SORTED);
}

/* The first member alone exceeds the limit for undo edits, so the attempt in place ends before any edit. */
Test(many_in_transaction, a_huge_first_member_is_counted_once) {
    static const char huge[40000];
    const blitzdb_element members[] = {{.data = huge, sizeof huge}, {.data = T("other")}};
    blitzdb_section *section;
    fill("k", SET, 0, LENGTH, 0);

    OK(blitzdb_collection_add(begin(&section), T("k"), SET, 2, members, 0, &outcome));

    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
    cr_assert_eq(outcome.added, 2);
}
