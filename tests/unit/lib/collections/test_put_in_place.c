/* A call that changes a few elements in place is atomic, also if they are large or expire, and also in an
 * optimistic transaction. The key "bulk" gets such calls, and the key "model" gets a call for each element.
 */
#include "counted_searches.h"
#include "rng.h"
#include "tree_fixture.h"
#include "types/type_sorted_set.h"

TestSuite(put_in_place, .init = fixture_open, .fini = fixture_close, .timeout = 300);

enum { NAMES = 600, BUSY_NAMES = 40, CALL_MAX = 5, TEXT_MAX = 700, ROUNDS = 200, HOUR_MS = 3600 * 1000 };

enum call_kind { ADDS, REMOVES, EXPIRES, SETS_AND_EXPIRES, CUTS, ADDS_AT_HEAD };

struct call {
    enum call_kind kind;
    uint32_t type;
    int64_t expire_at_ms;
    size_t count;
    blitzdb_element elements[CALL_MAX];
};

static struct rng rng = {1};
static char names[NAMES][TEXT_MAX];

/** The sizes lie around those of a stub and of the smallest blob. About half of the scores tie. */
static blitzdb_element invent_element(uint32_t type, size_t index) {
    static const size_t sizes[] = {0, 0, 40, 240, 250, 600};
    const size_t size = (size_t)sprintf(names[index], "n%zu", index);
    return (blitzdb_element){names[index],
                             size + (type != HASH     ? sizes[index % 6]
                                     : index % 9 == 0 ? 250
                                                      : 0),
                             names[rng_below(&rng, NAMES)],
                             sizes[rng_below(&rng, 6)] + rng_below(&rng, 12),
                             (double)rng_below(&rng, NAMES) / 3,
                             0};
}

static void fill_both(uint32_t type) {
    (void)del_text(db, "bulk");
    (void)del_text(db, "model");
    for (size_t i = 0; i < NAMES; i++) {
        const blitzdb_element element = invent_element(type, i);
        OK(blitzdb_collection_add(db, T("bulk"), type, 1, &element, 0, NULL));
        OK(blitzdb_collection_add(db, T("model"), type, 1, &element, 0, NULL));
    }
}

static int64_t invent_expiry(void) {
    const uint64_t dice = rng_below(&rng, 20);
    return dice == 0 ? 1 : dice < 9 ? 0 : mem_env_now_ms(disk) + HOUR_MS * (int64_t)dice;
}

static const enum call_kind kinds[LIST + 1][4] = {[HASH] = {SETS_AND_EXPIRES, EXPIRES, ADDS, REMOVES},
                                                  [SET] = {ADDS, ADDS, REMOVES, REMOVES},
                                                  [SORTED] = {ADDS, ADDS, REMOVES, CUTS},
                                                  [LIST] = {ADDS, ADDS_AT_HEAD, CUTS, CUTS}};

static struct call invent_call(uint32_t type) {
    struct call call = {ADDS, type, invent_expiry(), .count = 2 + rng_below(&rng, CALL_MAX - 1)};
    call.kind = kinds[type][rng_below(&rng, 4)];
    for (size_t i = 0; i < call.count; i++) {
        call.elements[i] = invent_element(type, rng_below(&rng, BUSY_NAMES));
        call.elements[i].expire_at_ms = invent_expiry();
    }
    return call;
}

static blitzdb_status run(blitzdb *handle, const char *key, const struct call *call) {
    const blitzdb_range range = {sizeof range, .offset = BUSY_NAMES, .limit = call->count};
    if (call->kind == CUTS)
        return blitzdb_collection_take(handle, T(key), call->type, &range, NULL, NULL, &outcome);
    if (call->kind == ADDS_AT_HEAD)
        return blitzdb_list_push_many(handle, T(key), BLITZDB_LIST_HEAD, call->count, call->elements, 0,
                                      &outcome);
    if (call->kind == ADDS)
        return blitzdb_collection_add(handle, T(key), call->type, call->count, call->elements, 0, &outcome);
    if (call->kind == REMOVES)
        return blitzdb_collection_remove(handle, T(key), call->type, call->count, call->elements, &outcome);
    if (call->kind == EXPIRES)
        return blitzdb_hash_expire_at(handle, T(key), call->count, call->elements, call->expire_at_ms, 0,
                                      NULL, &outcome);
    return blitzdb_hash_set_and_expire(handle, T(key), call->count, call->elements, 0, call->expire_at_ms, 0,
                                       &outcome);
}

/** Repeats on "model" the call that "bulk" has just had, and compares the outcomes and the elements. */
static void compare_with_model(const struct call *call) {
    blitzdb_outcome left = outcome;
    for (size_t i = 0; i < call->count; i++) {
        OK(run(db, "model",
               &(struct call){call->kind, call->type, call->expire_at_ms, 1, {call->elements[i]}}));
        left.added -= outcome.added;
        left.updated -= outcome.updated;
        left.removed -= outcome.removed;
    }
    cr_assert(left.added == 0 && left.updated == 0 && left.removed == 0 && left.length == outcome.length);
    expect_same("bulk", "model");
}

/** Lets each block or each other allocation fail in turn. Blocks stay refused while the call is undone. */
static void run_despite_faults(blitzdb *handle, const struct call *call) {
    const bool refuses_blocks = rng_below(&rng, 2) == 0;
    refuses_later_blocks = true;
    for (unsigned nth = 1;; nth++) {
        fail_allocation(nth, refuses_blocks);
        const blitzdb_status status = run(handle, "bulk", call);
        allow_allocations();
        if (status == BLITZDB_OK)
            return;
        cr_assert_eq(status, BLITZDB_NO_MEMORY);
        expect_same("bulk", "model");
    }
}

static uint64_t bytes_without_keys(void) {
    OK(del_text(db, "bulk"));
    OK(del_text(db, "model"));
    bzd_store_clear_away(&db->core->store);
    return bzd_store_data_bytes(&db->core->store);
}

/* A copy shares the pages during every third call. */
static void run_calls(uint32_t type) {
    fill_both(type);
    for (unsigned round = 0; round < ROUNDS; round++) {
        const struct call call = invent_call(type);
        const struct bzd_value view = value_of("bulk");
        if (round % 3 == 0)
            bzd_value_retain(&view);
        run_despite_faults(db, &call);
        if (round % 3 == 0) {
            expect_same_values(view, value_of("model"));
            bzd_value_release(&view);
        }
        compare_with_model(&call);
    }
}

Test(put_in_place, is_atomic_and_leaks_no_blob) {
    for (uint32_t type = HASH; type <= SORTED; type++) {
        fill_both(type);
        const uint64_t bytes = bytes_without_keys();
        run_calls(type);
        cr_assert_eq(bytes_without_keys(), bytes);
    }
}

Test(put_in_place, is_replayed) {
    for (uint32_t type = HASH; type <= SORTED; type++) {
        run_calls(type);
        reopen();
        expect_same("bulk", "model");
    }
}

static blitzdb *begin_optimistic(blitzdb_section **section_out) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(db, &options, section_out));
    OK(blitzdb_section_add_keys(*section_out, &(blitzdb_key){T("bulk"), 0}, 1));
    OK(blitzdb_section_handle(*section_out, 0, &inside));
    return inside;
}

Test(put_in_place, is_invisible_while_its_transaction_pauses) {
    for (uint32_t type = HASH; type <= LIST; type++) {
        fill_both(type);
        for (unsigned round = 0; round < ROUNDS; round++) {
            const struct call call = invent_call(type);
            blitzdb_section *section;
            run_despite_faults(begin_optimistic(&section), &call);
            OK(blitzdb_section_pause(section));
            expect_same("bulk", "model");
            OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
            compare_with_model(&call);
        }
        reopen();
        expect_same("bulk", "model");
    }
}

/* Copy-on-write would give the collection a new root. */
Test(put_in_place, copies_no_node) {
    static const uint32_t types[] = {HASH, SORTED, LIST};
    for (unsigned round = 0; round < 2 * 3; round++) {
        struct call call = {ADDS, types[round % 3], mem_env_now_ms(disk) + HOUR_MS, .count = 3};
        blitzdb_section *section = NULL;
        fill_both(call.type);
        blitzdb *handle = round < 3 ? db : begin_optimistic(&section);
        for (size_t k = 0; k < 4; k++) {
            const bzd_ref root = value_of("bulk").trees->root;
            call.kind = kinds[call.type][k];
            for (size_t i = 0; i < call.count; i++) {
                call.elements[i] = invent_element(call.type, 5 + 6 * (i + k));
                call.elements[i].value_size = TEXT_MAX;
            }
            OK(run(handle, "bulk", &call));
            cr_assert_eq(outcome.added + outcome.updated + outcome.removed, call.count);
            cr_assert_eq(value_of("bulk").trees->root, root);
        }
        if (section != NULL)
            OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
    }
}

/* The state of such a call does not fit on the stack. Each allocation fails in turn. */
Test(put_in_place, expires_hundreds_of_fields_atomically_without_a_copy) {
    static blitzdb_element fields[NAMES];
    const int64_t at_ms = mem_env_now_ms(disk) + HOUR_MS;
    fill("bulk", HASH, 0, 10 * NAMES, at_ms);
    fill("model", HASH, 0, 10 * NAMES, at_ms);
    for (unsigned i = 0; i < NAMES; i++)
        fields[i] = (blitzdb_element){.data = names[i], .size = (size_t)sprintf(names[i], "%08u", i)};
    const bzd_ref root = value_of("bulk").trees->root;

    blitzdb_status status = BLITZDB_NO_MEMORY;
    for (unsigned nth = 1; status == BLITZDB_NO_MEMORY; nth++) {
        expect_same("bulk", "model");
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
        status = blitzdb_hash_expire_at(db, T("bulk"), NAMES, fields, at_ms + 1, 0, NULL, NULL);
        mem_env_disarm(disk);
    }

    OK(status);
    cr_assert_eq(value_of("bulk").trees->root, root);
    for (unsigned i = 0; i < NAMES; i++)
        OK(blitzdb_hash_expire_at(db, T("model"), 1, &fields[i], at_ms + 1, 0, NULL, NULL));
    expect_same("bulk", "model");
    reopen();
    expect_same("bulk", "model");
}

/* One search finds the old item, and one finds the new position. The removal follows a bookmark. */
Test(put_in_place, searches_twice_for_each_of_many_consecutive_members) {
    enum { COUNT = 40 };
    blitzdb_element members[COUNT];
    for (unsigned i = 0; i < NAMES; i++)
        OK(blitzdb_sorted_set_add(db, T("k"), names[i], (size_t)sprintf(names[i], "%04u", i), i));
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 0; i < COUNT; i++)
            members[i] = (blitzdb_element){names[round == 0 ? i : NAMES / 2 - i], 4, .score = NAMES + i};
        if (round == 1) /* The last member is removed at once, so it has to be in another page. */
            members[COUNT - 1].data = names[COUNT];
        searches = 0;

        OK(blitzdb_collection_add(db, T("k"), SORTED, COUNT, members, 0, NULL));

        cr_assert_lt(searches, 2 * COUNT + COUNT / 2, "round %u", round);
    }
}

Test(put_in_place, treats_expired_fields_as_absent) {
    fill("k", HASH, 0, NAMES, 0);
    fill("k", HASH, 0, 2, mem_env_now_ms(disk) + 1);
    mem_env_advance_ms(disk, 2);

    OK(blitzdb_collection_remove(db, T("k"), HASH, parse("00000000 00000002"), parsed, &outcome));
    cr_assert_eq(outcome.removed, 1);
    OK(blitzdb_collection_add(db, T("k"), HASH, parse("00000001=a 00000003=b"), parsed, 0, &outcome));
    cr_assert(outcome.added == 1 && outcome.updated == 1 && outcome.length == NAMES - 2);
}

Test(put_in_place, removing_the_last_live_fields_removes_the_key) {
    fill("k", HASH, 0, 2, 0);
    fill("k", HASH, 2, NAMES, mem_env_now_ms(disk) + 1);
    mem_env_advance_ms(disk, 2);

    OK(blitzdb_collection_remove(db, T("k"), HASH, parse("00000000 00000001"), parsed, &outcome));

    cr_assert(outcome.removed == 2 && outcome.length == 0);
    cr_assert_eq(exists_text(db, "k"), BLITZDB_NOT_FOUND);
}

/* Such a transaction has both reverse edits and, for its later edits, a copy-on-write copy. */
Test(put_in_place, a_transaction_of_many_edits_copies_the_pages_instead) {
    blitzdb_section *section;
    fill("bulk", HASH, 0, NAMES, 0);
    fill("model", HASH, 0, NAMES, 0);
    const bzd_ref root = value_of("bulk").trees->root;
    blitzdb *inside = begin_optimistic(&section);
    for (unsigned i = 0; i < NAMES; i++)
        OK(blitzdb_hash_set(inside, T("bulk"), names[0], (size_t)sprintf(names[0], "%08u", i % 100), &i,
                            sizeof i));
    cr_assert_neq(value_of("bulk").trees->root, root);

    OK(blitzdb_section_pause(section));
    expect_same("bulk", "model");
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));

    unsigned last = 0;
    size_t size;
    OK(blitzdb_hash_get(db, T("bulk"), T("00000099"), &last, sizeof last, &size));
    cr_assert_eq(last, NAMES - 1);
}

/* The reverse edits would copy all removed bytes. Only their sum exceeds the limit. */
Test(put_in_place, a_transaction_copies_pages_instead_of_many_bytes) {
    static const char text[10000];
    for (unsigned round = 0; round < 2; round++) {
        struct call call = {ADDS, round == 0 ? HASH : LIST, .count = CALL_MAX};
        blitzdb_section *section;
        for (size_t i = 0; i < CALL_MAX; i++)
            call.elements[i] =
                (blitzdb_element){text, call.type == LIST ? sizeof text : i + 1, text, sizeof text, 0, 0};
        fill("bulk", call.type, 0, BUSY_NAMES, 0);
        OK(run(db, "bulk", &call));
        fill("bulk", call.type, BUSY_NAMES, NAMES, 0);
        const bzd_ref root = value_of("bulk").trees->root;

        call.kind = call.type == LIST ? CUTS : REMOVES;
        OK(run(begin_optimistic(&section), "bulk", &call));

        cr_assert_neq(value_of("bulk").trees->root, root);
        OK(blitzdb_section_pause(section));
        cr_assert_eq(length(db, "bulk"), NAMES + CALL_MAX);
        OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
        cr_assert_eq(length(db, "bulk"), NAMES);
        OK(del_text(db, "bulk"));
    }
}

/** Returns members of a collection that fill() has made, beginning with number `first`, at intervals of
 * `step`. */
static blitzdb_element *every(unsigned step, unsigned first, size_t count) {
    static blitzdb_element members[NAMES];
    for (unsigned i = 0; i < count; i++)
        members[i] = (blitzdb_element){names[i], (size_t)sprintf(names[i], "%08u", first + i * step),
                                       .score = i + 0.5};
    return members;
}

Test(put_in_place, a_repeated_member_is_changed_twice_without_a_copy) {
    enum { COUNT = 40 };
    fill("bulk", SORTED, 0, 10 * NAMES, 0);
    fill("model", SORTED, 0, 10 * NAMES, 0);
    const bzd_ref root = value_of("bulk").trees->root;
    blitzdb_element *members = every(50, 1, COUNT);
    members[COUNT - 1].data = members[COUNT / 2].data = members[0].data;
    searches = 0;

    OK(blitzdb_collection_add(db, T("bulk"), SORTED, COUNT, members, 0, &outcome));

    cr_assert_lt(searches, 3 * COUNT);
    cr_assert_eq(outcome.updated, COUNT);
    cr_assert_eq(value_of("bulk").trees->root, root);
    for (unsigned i = 0; i < COUNT; i++)
        OK(blitzdb_collection_add(db, T("model"), SORTED, 1, &members[i], 0, NULL));
    expect_same("bulk", "model");
}

Test(put_in_place, a_later_value_replaces_a_shorter_one_without_a_copy) {
    char value[8];
    size_t size;
    fill("k", HASH, 0, NAMES, 0);
    OK(add(db, "k", HASH, "a=four b=four", 0));
    const bzd_ref root = value_of("k").trees->root;

    OK(add(db, "k", HASH, "a=1 a=longer b=1 b=22", 0));

    cr_assert_eq(value_of("k").trees->root, root);
    OK(blitzdb_hash_get(db, T("k"), T("a"), value, sizeof value, &size));
    cr_assert(size == 6 && memcmp(value, "longer", size) == 0);
    OK(blitzdb_hash_get(db, T("k"), T("b"), value, sizeof value, &size));
    cr_assert(size == 2 && memcmp(value, "22", size) == 0);
}

/* The first change is undone last. Its old index item needs the room that the item had before the second. */
Test(put_in_place, undoing_a_second_change_keeps_the_size_of_the_index_item) {
    struct bzd_score_change changes[2];
    struct bzd_found found;
    fill("k", SORTED, 0, NAMES, 0);
    OK(blitzdb_sorted_set_add(db, T("k"), T("a"), 0.1));
    struct bzd_value value = value_of("k");
    bzd_value_retain(&value);
    for (unsigned i = 0; i < 2; i++) {
        const blitzdb_element member = {T("a"), .score = -1.0 - i};
        cr_assert_not_null(bzd_value_find(&value, bzd_element_name(&member), 0, &found));
        OK(bzd_sorted_set_begin_change(value.trees, &member, &found, &changes[i]));
    }

    bzd_sorted_set_end_change(value.trees, &changes[1], true);

    cr_assert_eq(bzd_value_find(&value, bzd_slice_of(T("a")), 0, &found)->score, -1);
    cr_assert_eq(bzd_place_item(&found.places[1]).size, sizeof(uint32_t) + sizeof(double));
    bzd_sorted_set_end_change(value.trees, &changes[0], true);
    expect_same_values(value, value_of("k"));
    bzd_value_release(&value);
}

/* Each call names two elements several times. The few scores tie, and often return to an earlier value. */
Test(put_in_place, is_atomic_if_names_repeat) {
    static const double scores[] = {0, 1, 2, 0.1, 1.0 / 3};
    for (uint32_t type = HASH; type <= SORTED; type++) {
        fill_both(type);
        const uint64_t bytes = bytes_without_keys();
        fill_both(type);
        for (unsigned round = 0; round < 2 * ROUNDS; round++) {
            struct call call = invent_call(type);
            const size_t first = rng_below(&rng, 12);
            call.kind = call.kind == CUTS || round % 4 > 0 ? ADDS : call.kind;
            for (size_t i = 0; i < call.count; i++) {
                call.elements[i] = invent_element(type, first + rng_below(&rng, 2));
                call.elements[i].score = scores[rng_below(&rng, 5)];
                call.elements[i].expire_at_ms = round % 16 == 1 ? invent_expiry() : 0;
            }
            run_despite_faults(db, &call);
            compare_with_model(&call);
        }
        reopen();
        expect_same("bulk", "model");
        cr_assert_eq(bytes_without_keys(), bytes);
    }
}

Test(put_in_place, many_puts_into_each_page_copy_the_pages) {
    fill("bulk", SET, 0, 2 * NAMES, 0);
    const bzd_ref root = value_of("bulk").trees->root;

    OK(blitzdb_collection_add(db, T("bulk"), SET, NAMES / 3, every(1, 2 * NAMES - 1, NAMES / 3), 0,
                              &outcome));

    cr_assert_eq(outcome.added, NAMES / 3 - 1);
    cr_assert_neq(value_of("bulk").trees->root, root);
}

TestSuite(remove_in_place, .init = fixture_open, .fini = fixture_close, .timeout = 300);

Test(remove_in_place, searches_once_for_each_member_and_copies_nothing) {
    enum { COUNT = 40 };
    fill("k", SORTED, 0, 500 * COUNT, 0);
    const bzd_ref root = value_of("k").trees->root;
    searches = 0;

    OK(blitzdb_collection_remove(db, T("k"), SORTED, COUNT, every(10, 1, COUNT), &outcome));

    cr_assert(outcome.removed == COUNT && searches == COUNT);
    cr_assert_eq(value_of("k").trees->root, root);
}

static uint64_t bytes_logged_for_removal(size_t count, const blitzdb_element members[]) {
    const uint64_t before = db->core->log.position;
    OK(blitzdb_collection_remove(db, T("k"), SET, count, members, NULL));
    OK(blitzdb_sync(db));
    return db->core->log.position - before;
}

Test(remove_in_place, logs_only_the_members_that_exist) {
    fill("k", SET, 0, NAMES, 0);
    OK(blitzdb_sync(db));

    cr_assert_eq(bytes_logged_for_removal(50, every(1, NAMES, 50)), 0);
    const uint64_t for_two = bytes_logged_for_removal(2, every(1, 0, 2));
    cr_assert_eq(bytes_logged_for_removal(50, every(1, NAMES - 2, 50)), for_two);
    reopen();
    cr_assert_eq(length(db, "k"), NAMES - 4);
}

static bzd_ref last_page_of(const struct bzd_tree *tree) {
    bzd_ref ref = tree->root;
    for (const struct bzd_node *node; (node = bzd_node_at(tree->home.heap, ref)) != NULL;)
        ref = bzd_node_refs(node)[node->head.count - 1];
    return ref;
}

/* A sorted set has two trees. */
Test(remove_in_place, is_atomic_if_a_single_page_is_shared) {
    static const uint32_t types[] = {HASH, SET, SORTED, SORTED};
    refuses_later_blocks = true;
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        fill("bulk", types[i], 0, NAMES, 0);
        fill("model", types[i], 0, NAMES, 0);
        const struct bzd_tree tree = value_of("bulk").trees[i == 3];
        const bzd_ref page = last_page_of(&tree);
        bzd_heap_retain(tree.home.heap, page);

        blocks = 0;
        refused_block = 1;
        const blitzdb_status status =
            blitzdb_collection_remove(db, T("bulk"), types[i], NAMES - 1, every(1, 1, NAMES - 1), NULL);
        refused_block = 0;

        cr_assert_eq(status, BLITZDB_NO_MEMORY);
        expect_same("bulk", "model");
        bzd_heap_release(tree.home.heap, page);
        (void)bytes_without_keys();
    }
}

Test(remove_in_place, removes_the_key_with_the_last_members) {
    fill("k", SET, 0, 20, 0);

    OK(blitzdb_collection_remove(db, T("k"), SET, 20, every(1, 0, 20), &outcome));

    cr_assert_eq(outcome.removed, 20);
    cr_assert_eq(exists_text(db, "k"), BLITZDB_NOT_FOUND);
}

Test(remove_in_place, does_not_count_expired_fields) {
    fill("k", HASH, 0, NAMES, 0);
    fill("k", HASH, 0, 5, mem_env_now_ms(disk) + 1);
    mem_env_advance_ms(disk, 2);

    OK(blitzdb_collection_remove(db, T("k"), HASH, 20, every(1, 0, 20), &outcome));

    cr_assert(outcome.removed == 15 && outcome.length == NAMES - 20);
}

/* The removal merges and shrinks pages only if it gets the memory. It empties some of them. */
Test(remove_in_place, needs_no_block_if_no_page_is_shared) {
    enum { COUNT = NAMES - 1 };
    refuses_later_blocks = true;
    for (uint32_t type = HASH; type <= SORTED; type++) {
        fill("bulk", type, 0, NAMES, 0);

        blocks = 0;
        refused_block = 1;
        OK(blitzdb_collection_remove(db, T("bulk"), type, COUNT, every(1, 1, COUNT), &outcome));
        refused_block = 0;

        const struct bzd_value value = value_of("bulk");
        cr_assert(bzd_tree_is_valid(&value.trees[0]) && bzd_tree_is_valid(&value.trees[1]));
        cr_assert(outcome.removed == COUNT && outcome.length == 1);
        reopen();
        cr_assert_eq(length(db, "bulk"), 1);
        OK(del_text(db, "bulk"));
    }
}

/* The names have sizes of one, two and three bytes in the log, and the longest decides the buffer's size. */
Test(remove_in_place, is_replayed_wherever_its_long_names_are) {
    static const char bytes[20000];
    for (size_t size = 100; size < sizeof bytes; size += size < 300 ? 1 : size)
        for (size_t long_at = 0; long_at < 3; long_at++) {
            blitzdb_element members[] = {
                {"a", .size = 1}, {"b", .size = 1}, {"c", .size = 1}, {"stays", .size = 5}};
            members[long_at] = (blitzdb_element){.data = bytes, .size = size};
            OK(blitzdb_collection_add(db, T("k"), SET, 4, members, 0, NULL));

            OK(blitzdb_collection_remove(db, T("k"), SET, 3, members, &outcome));

            cr_assert_eq(outcome.removed, 3);
        }
    reopen();
    cr_assert_str_eq(all(db, "k"), "stays");
}

/* A section whose log fails before its first change must refuse all writes. */
Test(remove_in_place, reserves_nothing_in_the_log_if_no_member_exists) {
    const blitzdb_section_options options = {sizeof options, .kind = BLITZDB_SECTION_WRITES, .whole = 1};
    blitzdb_section *section;
    blitzdb *inside;
    fill("k", SET, 0, NAMES, 0);
    OK(blitzdb_section_begin(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));

    OK(blitzdb_collection_remove(inside, T("k"), SET, 20, every(1, NAMES, 20), &outcome));

    cr_assert(outcome.removed == 0 && db->core->log.promised == 0);
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
}

Test(remove_in_place, reserves_nothing_in_the_log_for_a_huge_absent_name) {
    static const char huge[4 << 20];
    const blitzdb_element members[] = {{huge, .size = sizeof huge}, {"a", .size = 1}};
    OK(add(db, "k", SET, "a b c", 0));

    OK(blitzdb_collection_remove(db, T("k"), SET, 2, members, &outcome));

    cr_assert_lt(db->core->log.collecting.capacity, sizeof huge);
    reopen();
    cr_assert_str_eq(all(db, "k"), "b c");
}
