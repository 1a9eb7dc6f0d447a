/*
 * Replaying edits in bulk must give the same collection as applying them one by one, and must leak nothing if
 * an allocation fails. The linker redirects bzd_arena_alloc() to this file.
 */
#include "types/value_replay.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "../collections/exact_index.h"
#include "mem_env.h"
#include "store/store.h"
#include "streams/rows.h"

static const struct bzd_type *const types[] = {&bzd_type_hash, &bzd_type_set,    &bzd_type_sorted_set,
                                               &bzd_type_list, &bzd_type_stream, &bzd_type_json};
enum { TYPE_COUNT = sizeof types / sizeof types[0] };

static struct mem_env *env;
static blitzdb_env failing_env;
static struct bzd_store store;
static struct bzd_buffer edits;
static struct bzd_value replayed, applied;
static unsigned expiry_interval; /* Unless it is 0, the elements whose numbers are its multiples expire. */
static unsigned allocations, failing_allocation; /* Allocations are counted from 1. */

blitzdb_status real_alloc(struct bzd_arena *arena, size_t size,
                          bzd_ref *ref_out) __asm__("__real_bzd_arena_alloc");
blitzdb_status alloc_block(struct bzd_arena *arena, size_t size,
                           bzd_ref *ref_out) __asm__("__wrap_bzd_arena_alloc");

blitzdb_status alloc_block(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    return ++allocations == failing_allocation ? BLITZDB_NO_MEMORY : real_alloc(arena, size, ref_out);
}

static void *alloc_memory(void *user, size_t size) {
    return ++allocations == failing_allocation ? NULL : mem_env_table(env)->alloc(user, size);
}

static void begin(void) {
    env = mem_env_create(1);
    failing_env = *mem_env_table(env);
    failing_env.alloc = alloc_memory;
    edits.env = mem_env_table(env);
    cr_assert_eq(bzd_store_init(&store, &failing_env, 1, false), BLITZDB_OK);
}

static void end(void) {
    bzd_buffer_deinit(&edits);
    bzd_store_deinit(&store);
    mem_env_destroy(env);
}

TestSuite(value_replay, .init = begin, .fini = end, .timeout = 120);

static void create_values(const struct bzd_type *type) {
    bzd_value_init(&replayed, store.shards->home, type);
    applied = replayed;
    edits.size = 0;
}

static void release_values(void) {
    bzd_value_release(&replayed);
    bzd_value_release(&applied);
    bzd_heap_collect_bytes(&store.heap, UINT64_MAX);
    cr_assert_eq(store.heap.arenas[store.shards->home.arena].used_bytes, 0);
}

/** Encodes an edit of the element `number`. Each edit has another value and score. Some names need blobs. */
static void add_edit(enum bzd_edit_kind kind, unsigned number) {
    const size_t stamp = edits.size;
    const struct bzd_row_name row = bzd_name_of_entry((blitzdb_stream_id){number, 0});
    char text[400];
    const int size = snprintf(text, sizeof text, "%*u", number % 701 == 700 ? 300 : 1, number);
    blitzdb_element element = {text, (size_t)size, &stamp, sizeof stamp, (double)(stamp % 100), 0};
    if (expiry_interval != 0 && number % expiry_interval == 0)
        element.expire_at_ms = 1000 + (int64_t)(stamp % 997);
    if (applied.type == &bzd_type_stream) {
        element.data = row.bytes;
        element.size = row.size;
    }
    const struct bzd_edit edit = {
        .kind = kind,
        .element = bzd_element_with_parts(&element, kind == BZD_EDIT_PUT ? applied.type->parts : 0)};
    if (bzd_edit_append(&edits, &edit) != BLITZDB_OK)
        cr_assert_fail();
}

static void add_puts(unsigned first, unsigned count) {
    for (unsigned i = 0; i < count; i++)
        add_edit(BZD_EDIT_PUT, first + i);
}

static blitzdb_status replay(void) {
    const blitzdb_status status = bzd_value_replay(&replayed, bzd_slice_of(edits.data, edits.size));
    cr_assert(bzd_tree_is_valid(&replayed.trees[0]) && bzd_tree_is_valid(&replayed.trees[1]));
    return status;
}

static bool are_equal(const blitzdb_element *a, const blitzdb_element *b) {
    return a != NULL && bzd_slice_equal(bzd_element_name(a), bzd_element_name(b)) && a->score == b->score &&
           a->expire_at_ms == b->expire_at_ms && bzd_slice_equal(bzd_row_value(a), bzd_row_value(b));
}

/** Applies the edits in both ways, compares the results, and begins a new record. */
static void compare(void) {
    cr_assert_eq(replay(), BLITZDB_OK);
    cr_assert_eq(bzd_value_apply(&applied, bzd_slice_of(edits.data, edits.size)), BLITZDB_OK);
    edits.size = 0;
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        cr_assert_eq(bzd_tree_count(&store.heap, replayed.trees[i].root),
                     bzd_tree_count(&store.heap, applied.trees[i].root));
    cr_assert_eq(bzd_tree_is_compact(replayed.trees), bzd_tree_is_compact(applied.trees));
    if (applied.type == &bzd_type_sorted_set)
        expect_exact_index(&replayed);
    const bool has_order = !applied.trees->shape->is_hashed || bzd_tree_is_compact(applied.trees);
    unsigned wrong = 0;
    for (uint64_t rank = 0; rank < bzd_value_count(&applied); rank++) {
        struct bzd_decoded wanted, got;
        struct bzd_found found;
        bzd_value_at(&applied, rank, &wanted);
        bzd_value_at(&replayed, rank, &got);
        wrong +=
            !are_equal(has_order ? &got.element
                                 : bzd_value_find(&replayed, bzd_element_name(&wanted.element), 0, &found),
                       &wanted.element);
    }
    cr_assert_eq(wrong, 0, "%s", applied.type->name);
}

Test(value_replay, agrees_with_single_edits) {
    static const unsigned counts[] = {1, 3, 8, 32, 33, 129, 513, 2049};
    for (size_t i = 0; i < TYPE_COUNT * (sizeof counts / sizeof counts[0]); i++) {
        const unsigned count = counts[i / TYPE_COUNT];
        create_values(types[i % TYPE_COUNT]);
        add_puts(count, count);
        compare();
        add_puts(2 * count, count); /* after the others */
        compare();
        add_puts(3 * count - 1, count); /* beginning with the last one again */
        compare();
        add_puts(1, count); /* before the others, and ending with the first one again */
        compare();
        add_puts(4 * count, count);
        add_puts(5 * count - 1, 2); /* a name twice in a row */
        add_edit(applied.type->find != NULL ? BZD_EDIT_REMOVE : BZD_EDIT_INSERT, 4 * count);
        add_puts(6 * count, 2);
        compare();
        release_values();
    }
}

Test(value_replay, indexes_the_pending_rows_of_a_stream) {
    create_values(&bzd_type_stream);
    for (unsigned i = 0; i < 20; i++) {
        const struct bzd_row_name row = bzd_name_of_pending(0, (blitzdb_stream_id){i, 0});
        const struct bzd_edit edit = {.kind = BZD_EDIT_PUT, .element = {row.bytes, row.size, "\1", 1, 0, 0}};
        cr_assert_eq(bzd_edit_append(&edits, &edit), BLITZDB_OK);
    }
    add_puts(0, 20);
    compare();
    release_values();
}

Test(value_replay, allocates_each_page_once) {
    for (size_t i = 0; i < TYPE_COUNT; i++) {
        create_values(types[i]);
        add_puts(0, 2000);
        allocations = 0;
        cr_assert_eq(replay(), BLITZDB_OK);
        cr_assert_lt(allocations, 100, "%s", types[i]->name);
        release_values();
    }
}

Test(value_replay, loads_expiring_fields_in_bulk) {
    static const unsigned counts[] = {8, 100, 2000}, intervals[] = {1, 7, 700};
    for (size_t i = 0; i < 9; i++) {
        const unsigned count = counts[i / 3];
        expiry_interval = intervals[i % 3];
        create_values(&bzd_type_hash);
        add_puts(0, count);
        add_puts(0, 1);
        allocations = 0;
        cr_assert_eq(replay(), BLITZDB_OK);
        cr_assert_lt(allocations, 100);
        release_values();
        create_values(&bzd_type_hash);
        for (unsigned first = 0; first <= count; first += count) {
            add_puts(first, count);
            add_puts(first, 1);
            compare();
            cr_assert_eq(bzd_tree_count_expired(replayed.trees, 1500),
                         bzd_tree_count_expired(applied.trees, 1500));
        }
        release_values();
    }
}

Test(value_replay, survives_each_failed_allocation) {
    for (size_t i = 0; i < TYPE_COUNT; i++) {
        failing_allocation = 0;
        do {
            failing_allocation++;
            allocations = 0;
            create_values(types[i]);
            blitzdb_status status = BLITZDB_OK;
            for (unsigned first = 600; first < 1000 && status == BLITZDB_OK; first += 200, edits.size = 0) {
                add_puts(first, 200);
                status = replay();
            }
            cr_assert(status == BLITZDB_OK ? bzd_value_count(&replayed) == 400 : status == BLITZDB_NO_MEMORY);
            release_values();
        } while (allocations >= failing_allocation);
    }
}
