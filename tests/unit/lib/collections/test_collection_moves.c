/*
 * Moves and pops that edit in place: each is whole or has no effect while allocations fail, leaves a read
 * view as it was, and is replayed to the same state. The linker redirects bzd_arena_alloc() to this file.
 */
#include <errno.h>

#include "memory/arena.h"
#include "write/core.h"

#include "collection_fixture.h"

TestSuite(moves, .init = fixture_open, .fini = fixture_close, .timeout = 120);

static unsigned blocks_until_failure; /**< 0 if no block is to be refused */

blitzdb_status real_alloc(struct bzd_arena *arena, size_t size,
                          bzd_ref *ref_out) __asm__("__real_bzd_arena_alloc");
blitzdb_status failing_alloc(struct bzd_arena *arena, size_t size,
                             bzd_ref *ref_out) __asm__("__wrap_bzd_arena_alloc");

blitzdb_status failing_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    if (blocks_until_failure > 0 && --blocks_until_failure == 0)
        return BLITZDB_NO_MEMORY;
    return real_alloc(arena, size, ref_out);
}

/** A call on the keys "a" and "b", with their elements before and after it. */
struct move {
    uint32_t type;
    const char *to;
    unsigned end, to_end;
    const char *before[2], *after;
};

static const struct move moves[] = {
    {LIST, "b", 0, 1, {"x y", "7"}, "y|7 x"},   {LIST, "b", 1, 0, {"x 7", ""}, "x|7"},
    {LIST, "b", 0, 0, {"x", "y"}, "|x y"},      {LIST, "b", 1, 1, {"x", ""}, "|x"},
    {LIST, "a", 0, 1, {"7 y z", ""}, "y z 7|"}, {LIST, "a", 1, 0, {"x y z", ""}, "z x y|"},
    {LIST, "a", 0, 0, {"x y", ""}, "x y|"},     {LIST, "a", 1, 1, {"x y", ""}, "x y|"},
    {LIST, "a", 1, 0, {"x", ""}, "x|"},         {SET, "b", 0, 0, {"x y", "z"}, "y|z x"},
    {SET, "b", 0, 0, {"x y", ""}, "y|x"},       {SET, "b", 0, 0, {"x", "z"}, "|z x"},
    {SET, "b", 0, 0, {"x", ""}, "|x"},          {SET, "b", 0, 0, {"x y", "x"}, "y|x"},
    {SET, "b", 0, 0, {"x", "x"}, "|x"},         {SET, "a", 0, 0, {"x y", ""}, "x y|"},
};

static const char *both(blitzdb *handle) {
    static char text[2 * sizeof seen + 1];
    const int size = sprintf(text, "%s|", all(handle, "a"));
    strcpy(text + size, all(handle, "b"));
    return text;
}

/** Runs a move while a block, or else another allocation, is refused. */
static blitzdb_status run(blitzdb *handle, const struct move *move, unsigned fault) {
    if (fault % 2 == 0)
        blocks_until_failure = 1 + fault / 2;
    else
        mem_env_fail(disk, &(struct mem_env_fault){
                               .call = MEM_CALL_ANY_MEMORY, .nth = 1 + fault / 2, .error = ENOMEM});
    blitzdb_status status = move->type == SET ? blitzdb_set_move(handle, T("a"), T(move->to), T("x"), NULL)
                                              : blitzdb_list_move(handle, T("a"), move->end, T(move->to),
                                                                  move->to_end, NULL, NULL, NULL);
    blocks_until_failure = 0;
    mem_env_disarm(disk);
    return status;
}

static void run_and_roll_back(const struct move *move, unsigned fault, const char *before) {
    const blitzdb_key keys[] = {{T("a"), 0}, {T("b"), 0}};
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_add_keys(section, keys, 2));
    OK(blitzdb_section_handle(section, 0, &inside));
    const blitzdb_status status = run(inside, move, fault);
    cr_assert_str_eq(both(inside), status == BLITZDB_OK ? move->after : before);
    OK(blitzdb_section_rollback(section));
}

static void check_move(const struct move *move, unsigned fault, bool has_view) {
    char before[64];
    blitzdb_value *view = NULL;
    for (unsigned i = 0; i < 2; i++) {
        (void)!blitzdb_del(db, i == 0 ? "a" : "b", 1);
        OK(add(db, i == 0 ? "a" : "b", move->type, move->before[i], 0));
    }
    strcpy(before, both(db));
    run_and_roll_back(move, fault, before);
    cr_assert_str_eq(both(db), before);
    if (has_view)
        OK(blitzdb_value_freeze(db, T("a"), ANY, &view));

    const blitzdb_status status = run(db, move, fault);

    cr_assert(status == BLITZDB_OK || (status == BLITZDB_NO_MEMORY && fault < 19));
    if (has_view)
        cr_assert_str_eq(all(blitzdb_value_handle(view), ""), move->before[0]);
    blitzdb_value_destroy(view);
    cr_assert_str_eq(both(db), status == BLITZDB_OK ? move->after : before);
    reopen();
    cr_assert_str_eq(both(db), status == BLITZDB_OK ? move->after : before);
}

Test(moves, a_move_is_whole_or_gone) {
    for (size_t i = 0; i < sizeof moves / sizeof *moves; i++)
        for (unsigned fault = 0; fault < 40; fault++)
            check_move(&moves[i], fault / 2, fault % 2 == 1);
}

/* Both lists and the move itself hold references to the blob of a large element. */
Test(moves, a_failed_move_of_a_large_element_leaks_no_blob) {
    static const char element[1000];
    for (unsigned i = 0; i < 20 * 4; i++) {
        const unsigned target_length = i / 20;
        const struct move move = {.type = LIST, .to = target_length < 3 ? "b" : "a", .to_end = 1};
        for (unsigned n = 0; n < 2 + target_length; n++)
            OK(blitzdb_list_push(db, n < 2 ? "a" : "b", 1, BLITZDB_LIST_TAIL, element, sizeof element));

        const blitzdb_status status = run(db, &move, i % 20);

        cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
        cr_assert_eq(length(db, "a") + length(db, "b"), 2 + target_length);
        OK(blitzdb_flush_keyspace(db));
        cr_assert_eq(bzd_store_data_bytes(&db->core->store), 0);
    }
}

/* A large set has no order to restore, so an optimistic transaction records reverse edits for it. */
Test(moves, an_optimistic_move_between_large_sets_copies_no_page) {
    enum { MEMBERS = 3000, MOVES = 50, BLOCKS = 1000 };
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    blitzdb *inside;
    char name[16];
    fill("a", SET, 0, MEMBERS, 0);
    fill("b", SET, MEMBERS, 2 * MEMBERS, 0);
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_add_keys(section, (blitzdb_key[]){{T("a"), 0}, {T("b"), 0}}, 2));
    OK(blitzdb_section_handle(section, 0, &inside));

    blocks_until_failure = BLOCKS;
    for (unsigned i = 0; i < MOVES; i++)
        OK(blitzdb_set_move(inside, T("a"), T("b"), name, (size_t)sprintf(name, "%08u", i), NULL));
    cr_assert_lt(BLOCKS - blocks_until_failure, 2 * MOVES);

    uint64_t moved = MOVES;
    for (unsigned i = MOVES; i < MEMBERS / 2; i++) {
        blocks_until_failure = i % 3;
        mem_env_fail(disk,
                     &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = 1 + i % 4, .error = ENOMEM});
        moved += blitzdb_set_move(inside, T("a"), T("b"), name, (size_t)sprintf(name, "%08u", i), NULL) ==
                 BLITZDB_OK;
        blocks_until_failure = 0;
        mem_env_disarm(disk);
        cr_assert(length(inside, "a") == MEMBERS - moved && length(inside, "b") == MEMBERS + moved);
    }
    OK(blitzdb_section_rollback(section));
    cr_assert(length(db, "a") == MEMBERS && length(db, "b") == MEMBERS);
    for (unsigned i = 0; i < MEMBERS; i++)
        OK(blitzdb_set_remove(db, T("a"), name, (size_t)sprintf(name, "%08u", i)));
}

/* The inserts split pages and the cuts drop them. */
Test(moves, a_long_list_rotates_both_ways) {
    fill("a", LIST, 0, 300, 0);

    for (unsigned i = 0; i < 1001; i++)
        OK(blitzdb_list_move(db, T("a"), i < 500, T("a"), i >= 500, NULL, NULL, NULL));

    reopen();
    for (unsigned i = 0; i < 300; i++)
        cr_assert_eq(strtoul(part(db, "a", (blitzdb_range){.offset = i, .limit = 1}), NULL, 10),
                     (i + 1) % 300);
}

static int count_member(void *times, const blitzdb_element *member) {
    char text[16] = {0};
    ((unsigned *)times)[strtoul(memcpy(text, member->data, member->size), NULL, 10)]++;
    return 0;
}

/* The pops are of one member, of a few, of more than are drawn at once, and of the rest. */
Test(moves, pops_return_each_member_once) {
    enum { MEMBERS = 3000 };
    static unsigned times[MEMBERS];
    fill("a", SET, 0, MEMBERS, 0);

    for (unsigned i = 0; length(db, "a") > 0; i++) {
        const uint64_t before = length(db, "a");
        blitzdb_value *view = NULL;
        if (i % 5 == 0)
            OK(blitzdb_value_freeze(db, T("a"), ANY, &view));
        blocks_until_failure = i % 7;
        const blitzdb_status status =
            blitzdb_set_pop(db, T("a"), (unsigned[]){1, 5, 64, 70}[i % 4], count_member, times, &outcome);
        blocks_until_failure = 0;
        cr_assert(view == NULL || length(blitzdb_value_handle(view), "") == before);
        blitzdb_value_destroy(view);
        if (i % 16 == 0)
            reopen();
        cr_assert_eq(length(db, "a"), before - (status == BLITZDB_OK ? outcome.removed : 0));
    }

    for (unsigned i = 0; i < MEMBERS; i++)
        cr_assert_eq(times[i], 1);
}
