/* Optimistic transactions are invisible while they pause, are atomic, and detect every conflict. */
#include <errno.h>

#include "write/optimistic.h" /* before the fixture, whose `db` its parameters would shadow */

#include "collection_fixture.h"
#include "rng.h"
#include "table/table_lookup.h"

TestSuite(optimistic, .init = fixture_open, .fini = fixture_close, .timeout = 120);

static const char *const keys[] = {"string", "number", "hash", "set", "sorted", "list", "stream"};
enum { KEYS = sizeof keys / sizeof *keys };

static blitzdb_section *section;
static blitzdb *inside;

static blitzdb_status begin(void) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_status status = blitzdb_section_begin_optimistic(db, &options, &section);
    return status == BLITZDB_OK ? blitzdb_section_handle(section, 0, &inside) : status;
}

static blitzdb_status reach(const char *key) {
    return blitzdb_section_add_keys(section, &(blitzdb_key){T(key), 0}, 1);
}

/** Adds a key that uses up the transaction's own memory, so that the edits of later keys must allocate. */
static blitzdb_status add_long_key(void) {
    static const char name[BZD_OPTIMISTIC_ROOM_BYTES];
    return blitzdb_section_add_keys(section, &(blitzdb_key){name, sizeof name, 0}, 1);
}

static blitzdb_status end(void) {
    return blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
}

/** Begins a transaction that reads one key, writes another, and pauses. */
static void pause_after_seeing(const char *key) {
    OK(begin());
    OK(key != NULL ? reach(key) : blitzdb_section_add_keys(section, NULL, 0));
    OK(reach("written"));
    OK(blitzdb_set(inside, T("written"), T("1")));
    OK(blitzdb_section_pause(section));
}

static void assert_lost(void) {
    cr_assert_eq(reach("any"), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_section_validate(section), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(end(), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(exists_text(db, "written"), BLITZDB_NOT_FOUND);
}

static const blitzdb_stream_reader reader = {"g", 1, "c", 1};

static blitzdb_status write_to_stream(blitzdb *handle, uint32_t what, uint32_t number) {
    const blitzdb_stream_options options = {
        sizeof options, BLITZDB_STREAM_GIVEN_MS | BLITZDB_STREAM_MAX_LENGTH, .max_length = number};
    if (what == 1)
        return blitzdb_stream_create_group(handle, T("stream"),
                                           &(blitzdb_stream_group){.name = "g", .name_size = 1}, 0);
    if (what < 5)
        return blitzdb_stream_deliver(handle, T("stream"), &reader, NULL, NULL, NULL, NULL);
    if (what < 9)
        return blitzdb_stream_acknowledge(handle, T("stream"), T("g"), 1, &(blitzdb_stream_id){0, number}, 0,
                                          NULL, NULL);
    return blitzdb_stream_add(handle, T("stream"), parse("a=1"), parsed, &options, NULL);
}

/** Makes a write to `keys[dice % KEYS]`. The same `dice` always gives the same write. */
static blitzdb_status write_some(blitzdb *handle, uint64_t dice) {
    const uint32_t type = (uint32_t)(dice % KEYS), what = (dice >> 8) % 16,
                   number = (uint32_t)(dice >> 16) % 300;
    const char *key = keys[type];
    char text[32];
    sprintf(text, "%08u%c%u%s", number, type == SORTED ? ':' : '=', what, what == 15 ? " second" : "");
    if (what == 0)
        return number < 10 ? blitzdb_del(handle, T(key))
                           : blitzdb_expire_at(handle, T(key), 4000000000000 + number, 0);
    if (type == BLITZDB_TYPE_STREAM)
        return write_to_stream(handle, what, number);
    if (type < HASH)
        return type == 0 ? blitzdb_set(handle, T(key), T(text))
                         : blitzdb_increment(handle, T(key), number, NULL);
    if (what < 4 && type >= SORTED)
        return blitzdb_collection_take(
            handle, T(key), type,
            &(blitzdb_range){.struct_size = sizeof(blitzdb_range), .offset = number, .limit = 1 + what / 3},
            NULL, NULL, NULL);
    if (what < 7)
        return type == LIST ? blitzdb_list_set(handle, T(key), number, T(text))
                            : blitzdb_collection_remove(handle, T(key), type, parse(text), parsed, NULL);
    return add(handle, key, type, text, 0);
}

static uint64_t mix(uint64_t sum, const void *bytes, size_t size) {
    for (size_t i = 0; i < size; i++)
        sum = (sum ^ ((const uint8_t *)bytes)[i]) * 0x100000001B3;
    return sum;
}

static int add_element(void *sum, const blitzdb_element *element) {
    *(uint64_t *)sum +=
        mix(mix((uint64_t)element->score, element->data, element->size), element->value, element->value_size);
    return 0;
}

static int add_in_order(void *sum, const blitzdb_element *element) {
    *(uint64_t *)sum *= 31;
    return add_element(sum, element);
}

static blitzdb_status add_stream(blitzdb *handle, uint64_t *sum) {
    blitzdb_stream_info info = {0};
    uint64_t pending = 0;
    blitzdb_status status = blitzdb_stream_describe(handle, T("stream"), &info);
    if (info.groups > 0)
        status = blitzdb_stream_list_pending(handle, T("stream"), &reader, NULL, NULL, NULL, &pending);
    *sum = mix(*sum + pending, &info, sizeof info);
    return status;
}

static uint64_t digest(blitzdb *handle) {
    const blitzdb_range range = {.struct_size = sizeof range};
    uint64_t sum = 0;
    for (unsigned type = 0; type < KEYS; type++) {
        char text[32] = "";
        int64_t expire_at_ms = 0;
        if (blitzdb_expire_time(handle, T(keys[type]), &expire_at_ms) == BLITZDB_NOT_FOUND)
            continue;
        OK(type < HASH ? blitzdb_get(handle, T(keys[type]), text, sizeof text, NULL)
           : type == BLITZDB_TYPE_STREAM
               ? add_stream(handle, &sum)
               : blitzdb_collection_range(handle, T(keys[type]), type, &range,
                                          type < SORTED ? add_element : add_in_order, &sum, NULL));
        sum = mix(sum + (uint64_t)expire_at_ms, text, sizeof text);
    }
    return sum;
}

/** Makes some writes with pauses between them, and applies those that took effect to the model. */
static void play_a_section(blitzdb *model, struct rng *rng) {
    uint64_t done[12];
    size_t count = 0;
    if (begin() != BLITZDB_OK)
        return;
    if (rng_next(rng) % 2 == 0)
        (void)add_long_key();
    for (size_t steps = rng_next(rng) % 13; steps > 0; steps--) {
        done[count] = rng_next(rng);
        count +=
            reach(keys[done[count] % KEYS]) == BLITZDB_OK && write_some(inside, done[count]) == BLITZDB_OK;
        if (rng_next(rng) % 5 == 0 && blitzdb_section_pause(section) == BLITZDB_OK)
            cr_assert_eq(digest(db), digest(model));
    }
    if (rng_next(rng) % 3 == 0 && blitzdb_section_rollback(section) == BLITZDB_OK)
        return;
    blitzdb_status status = end();
    cr_assert(status == BLITZDB_OK || mem_env_faults(disk) > 0);
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++)
        OK(write_some(model, done[i]));
}

static void play(bool with_faults) {
    struct rng rng = {7};
    blitzdb *model;
    OK(blitzdb_open(NULL, NULL, &model));
    for (unsigned i = 0; i < 3000; i++) {
        uint64_t dice = rng_next(&rng);
        cr_assert_eq(write_some(db, dice), write_some(model, dice));
    }
    for (unsigned round = 1; round <= 600; round++) {
        if (with_faults)
            mem_env_fail(disk, &(struct mem_env_fault){
                                   .call = MEM_CALL_ANY_MEMORY, .nth = 1 + round % 40, .error = ENOMEM});
        play_a_section(model, &rng);
        mem_env_disarm(disk);
        if (round % 50 == 0)
            reopen();
        cr_assert_eq(digest(db), digest(model), "round %u", round);
    }
    OK(blitzdb_close(model));
}

/* A transaction is atomic in memory and in the log, for every type and edit. */
Test(optimistic, is_whole_or_gone) {
    play(false);
}

/* It is also atomic when any one allocation fails. */
Test(optimistic, is_whole_or_gone_without_memory) {
    play(true);
}

/* Writes to other keys cause no conflict, and neither does a snapshot. */
Test(optimistic, outlives_what_does_not_concern_it) {
    pause_after_seeing("seen");
    for (unsigned i = 0; i < 1000; i++)
        OK(blitzdb_set(db, &i, sizeof i, T("")));
    OK(blitzdb_snapshot(db, NULL));

    OK(end());

    reopen();
    OK(exists_text(db, "written"));
}

/* The first keys and their hash table are in the transaction's own room, and the others are allocated. */
Test(optimistic, finds_each_of_many_keys_again) {
    enum { COUNT = 60 };
    char names[COUNT][16];
    blitzdb_key all[COUNT];
    for (int i = 0; i < COUNT; i++)
        all[i] = (blitzdb_key){names[i], (size_t)sprintf(names[i], "key%d", i), 0};
    for (size_t declared = 0; declared <= COUNT; declared += 20) {
        OK(begin());
        OK(blitzdb_section_add_keys(section, all, declared));
        for (int i = 0; i < 3 * COUNT; i++) {
            int64_t number;
            OK(reach(names[i % COUNT]));
            OK(blitzdb_increment(inside, T(names[i % COUNT]), 1, &number));
            cr_assert_eq(number, 1 + i / COUNT);
            if (i % 50 == 9)
                OK(blitzdb_section_pause(section));
        }
        OK(blitzdb_section_rollback(section));
        for (int i = 0; i < COUNT; i++)
            cr_assert_eq(exists_text(db, names[i]), BLITZDB_NOT_FOUND);
    }
}

/* Allocations are refused until a key is added. The longest keys are larger than a whole block of keys. */
Test(optimistic, adds_keys_again_after_a_refusal) {
    enum { COUNT = 100 };
    static const char name[COUNT * COUNT];
    unsigned refusals = 0;
    OK(begin());
    for (size_t i = 0; i < 2 * (size_t)COUNT; i++) {
        const blitzdb_key key = {name, (i % COUNT) * (i % COUNT), 0};
        for (struct mem_env_fault fault = {.call = MEM_CALL_ANY_MEMORY, .nth = 1, .error = ENOMEM};;
             fault.nth++) {
            mem_env_fail(disk, &fault);
            const blitzdb_status status = blitzdb_section_add_keys(section, &key, 1);
            mem_env_disarm(disk);
            if (status == BLITZDB_OK)
                break;
            cr_assert_eq(status, BLITZDB_NO_MEMORY);
            refusals++;
        }
        int64_t number;
        OK(blitzdb_increment(inside, key.data, key.size, 1, &number));
        cr_assert_eq((size_t)number, 1 + i / COUNT);
        if (i == COUNT)
            OK(blitzdb_section_pause(section));
    }
    cr_assert_gt(refusals, COUNT / 4);
    OK(blitzdb_section_rollback(section));
    for (size_t i = 0; i < COUNT; i++)
        cr_assert_eq(blitzdb_exists(db, name, i * i), BLITZDB_NOT_FOUND);
}

/* Every kind of change to a key that the transaction has read causes a conflict. */
Test(optimistic, loses_to_every_change) {
    for (unsigned way = 0; way < 7; way++) {
        OK(blitzdb_flush_all(db));
        OK(add(db, "seen", HASH, "a=1 b=2", 0));
        OK(blitzdb_hash_expire_at(db, T("seen"), 1, parsed, 10, BLITZDB_EXPIRE_FROM_NOW, NULL, NULL));
        OK(blitzdb_expire_at(db, T("seen"), mem_env_now_ms(disk) + 20, 0));
        pause_after_seeing(way == 0 ? NULL : "seen");

        mem_env_advance_ms(disk, way == 5 ? 20 : way == 6 ? 10 : 0);
        OK(way < 2    ? add(db, "seen", HASH, "b=3", 0)
           : way == 2 ? blitzdb_del(db, T("seen"))
           : way == 3 ? blitzdb_flush_all(db)
           : way == 4 ? blitzdb_swap_keyspaces(db, 0, 1)
                      : BLITZDB_OK);
        for (uint32_t i = 0, next_ms; way == 6 && i < 200; i++)
            OK(blitzdb_pump(db, &next_ms));

        assert_lost();
    }
}

/* The key is alive by the transaction's clock, but other threads have seen it as expired. */
Test(optimistic, does_not_meet_a_key_that_expired_during_a_pause) {
    OK(blitzdb_set(db, T("any"), T("1")));
    OK(blitzdb_expire_at(db, T("any"), mem_env_now_ms(disk) + 20, 0));
    pause_after_seeing("seen");

    mem_env_advance_ms(disk, 20);

    assert_lost();
}

Test(optimistic, does_not_revive_a_key_that_expired_while_it_had_added_all_keys) {
    OK(blitzdb_set(db, T("lease"), T("1")));
    OK(blitzdb_expire_at(db, T("lease"), mem_env_now_ms(disk) + 20, 0));
    pause_after_seeing(NULL);
    mem_env_advance_ms(disk, 20);

    OK(blitzdb_section_add_keys(section, NULL, 0));
    OK(blitzdb_persist(inside, T("lease")));

    cr_assert_eq(end(), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(exists_text(db, "lease"), BLITZDB_NOT_FOUND);
    cr_assert_eq(exists_text(db, "written"), BLITZDB_NOT_FOUND);
}

Test(optimistic, the_expiry_of_a_field_is_a_conflict) {
    const blitzdb_element field = {.data = "f", .size = 1};
    for (unsigned others = 0; others <= 1000; others += 1000) {
        OK(blitzdb_hash_set(db, T("hash"), T("f"), T("v")));
        OK(blitzdb_hash_expire_at(db, T("hash"), 1, &field, mem_env_now_ms(disk) + 20, 0, &(int32_t){0},
                                  NULL));
        for (unsigned i = 0; i < others; i++)
            OK(blitzdb_hash_set(db, T("hash"), &i, sizeof i, T("v")));
        pause_after_seeing("hash");
        mem_env_advance_ms(disk, 20);
        assert_lost();
    }
    pause_after_seeing("hash");
    OK(end());
}

Test(optimistic, the_expiry_of_a_field_is_a_conflict_while_an_expired_field_is_still_stored) {
    const blitzdb_element fields[] = {{.data = "e", .size = 1}, {.data = "f", .size = 1}};
    for (unsigned others = 0; others <= 1000; others += 1000) {
        for (unsigned i = 0; i < others; i++)
            OK(blitzdb_hash_set(db, T("hash"), &i, sizeof i, T("v")));
        for (unsigned i = 0; i < 2; i++)
            OK(blitzdb_hash_set(db, T("hash"), fields[i].data, 1, T("v")));
        for (unsigned i = 0; i < 2; i++)
            OK(blitzdb_hash_expire_at(db, T("hash"), 1, &fields[i], mem_env_now_ms(disk) + 10 + 20 * i, 0,
                                      &(int32_t){0}, NULL));
        mem_env_advance_ms(disk, 10);
        pause_after_seeing("hash");
        mem_env_advance_ms(disk, 19);
        OK(end());
        OK(blitzdb_del(db, T("written")));

        pause_after_seeing("hash");
        mem_env_advance_ms(disk, 1);
        assert_lost();
    }
}

/* The record of a large copy names its source, which a snapshot does not allow. */
Test(optimistic, a_large_copy_loses_to_a_snapshot) {
    fill("large", SET, 0, 5000, 0);
    OK(begin());
    OK(blitzdb_section_add_keys(section, NULL, 0));
    OK(blitzdb_copy(inside, &(blitzdb_key){T("large"), 0}, &(blitzdb_key){T("written"), 0}, 0));
    OK(blitzdb_section_pause(section));

    OK(blitzdb_snapshot(db, NULL));

    assert_lost();
}

/* A transaction that was rolled back does not trigger the watch of the next one. */
Test(optimistic, watches_hear_of_final_changes_only) {
    blitzdb_watch *watch;
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .watches = &watch, .watch_count = 1};
    OK(blitzdb_watch_create(db, T("written"), &watch));

    pause_after_seeing("seen");
    OK(blitzdb_section_rollback(section));
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(end());

    pause_after_seeing("seen");
    OK(end());
    cr_assert_eq(blitzdb_section_begin_optimistic(db, &options, &section), BLITZDB_CONDITION_FAILED);
    blitzdb_watch_destroy(watch);
}

/* The flush also removes the changes that the transaction had set aside during a pause. */
Test(optimistic, a_flush_makes_it_ordinary) {
    pause_after_seeing("seen");
    OK(reach("seen"));
    cr_assert_eq(blitzdb_set(inside, T("written"), T("not reached for")), BLITZDB_INVALID);
    OK(blitzdb_section_add_keys(section, NULL, 0));

    OK(blitzdb_flush_all(inside));

    cr_assert_eq(blitzdb_section_rollback(section), BLITZDB_INVALID);
    OK(end());
    cr_assert_eq(exists_text(db, "written"), BLITZDB_NOT_FOUND);
}

/**
 * Moves the head of "a" to the tail of "b" while an allocation fails, and returns true if the move succeeded.
 */
static bool move_without_memory(blitzdb *handle, unsigned nth) {
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth, .error = ENOMEM});
    blitzdb_status status =
        blitzdb_list_move(handle, T("a"), BLITZDB_LIST_HEAD, T("b"), BLITZDB_LIST_TAIL, NULL, NULL, NULL);
    mem_env_disarm(disk);
    cr_assert_eq(length(handle, "a") + length(handle, "b"), 600);
    return status == BLITZDB_OK;
}

/*
 * Both lists are edited in place: outside a transaction, in one that is rolled back, and in one that commits.
 */
Test(optimistic, a_move_is_whole_or_gone) {
    unsigned moved = 0;
    fill("b", LIST, 0, 300, 0);
    fill("a", LIST, 300, 600, 0);

    for (unsigned i = 0; i < 40; i++) {
        moved += move_without_memory(db, 1 + i / 2);
        OK(begin());
        OK(add_long_key());
        OK(reach("a") | reach("b"));
        moved += move_without_memory(inside, 1 + i / 2) && i % 2 == 0;
        OK(i % 2 == 0 ? end() : blitzdb_section_rollback(section));
    }

    reopen();
    cr_assert(moved > 20 && moved < 60);
    cr_assert_eq(strtoul(part(db, "a", (blitzdb_range){.limit = 1}), NULL, 10), 300 + moved);
    cr_assert_eq(strtoul(part(db, "b", (blitzdb_range){.offset = 299 + moved}), NULL, 10), 299 + moved);
}

static size_t overflow_searches;

__typeof__(bzd_table_find_in_overflow) __real_bzd_table_find_in_overflow, __wrap_bzd_table_find_in_overflow;

bzd_ref __wrap_bzd_table_find_in_overflow(const struct bzd_table *table, uint32_t index, uint64_t hash,
                                          struct bzd_slice key, const uint8_t **block_out) {
    overflow_searches++;
    return __real_bzd_table_find_in_overflow(table, index, hash, key, block_out);
}

/* The tables have shrunk, so their overflow chains are long while the keys return. */
Test(optimistic, restores_deleted_keys_without_searching_for_them) {
    enum { COUNT = 10000 };
    for (uint32_t key = 0; key < COUNT; key++)
        OK(blitzdb_set(db, &key, sizeof key, T("value")));
    OK(begin());
    OK(blitzdb_section_add_keys(section, NULL, 0));
    for (uint32_t key = 0; key < COUNT; key++)
        OK(blitzdb_del(inside, &key, sizeof key));
    overflow_searches = 0;

    OK(blitzdb_section_rollback(section));

    cr_assert_lt(overflow_searches, COUNT / 2, "%zu searches", overflow_searches);
    for (uint32_t key = 0; key < COUNT; key++)
        OK(blitzdb_del(db, &key, sizeof key));
}

/** Moves the last element of the list to its head, as the script of a job queue does. */
static void rotate_list(void) {
    const blitzdb_range last = {.struct_size = sizeof last, .flags = BLITZDB_RANGE_REVERSE, .limit = 1};
    OK(reach("list"));
    OK(blitzdb_collection_take(inside, T("list"), LIST, &last, NULL, NULL, NULL));
    OK(blitzdb_list_push_many(inside, T("list"), BLITZDB_LIST_HEAD, parse("job"), parsed, 0, NULL));
}

static uint64_t allocations(void) {
    return mem_env_calls(disk, MEM_CALL_ALLOC) + mem_env_calls(disk, MEM_CALL_REALLOC);
}

Test(optimistic, a_few_short_edits_allocate_nothing_and_reserve_the_wal_once) {
    fill("list", LIST, 0, 100, 0);
    OK(begin());
    OK(reach("other"));
    OK(blitzdb_set(inside, T("other"), T("1")));
    const uint64_t allocations_before = allocations();
    const size_t promised_before = inside->section->promised;

    rotate_list();
    rotate_list();

    cr_assert_eq(allocations(), allocations_before);
    cr_assert_eq(inside->section->promised, promised_before);
    OK(end());
}

/* The reverse edits and the records outgrow the memory that was allocated with the transaction. */
Test(optimistic, any_number_of_edits_is_rolled_back_or_logged) {
    for (unsigned count = 1; count < 200; count += 1 + count / 4) {
        char expected[sizeof seen];
        fill("list", LIST, 0, 300, 0);
        for (int commits = 0; commits <= 1; commits++) {
            snprintf(expected, sizeof expected, "%s", all(db, "list"));
            OK(begin());
            for (unsigned i = 0; i < count; i++)
                rotate_list();
            if (commits)
                snprintf(expected, sizeof expected, "%s", all(inside, "list"));
            OK(commits ? end() : blitzdb_section_rollback(section));
            cr_assert_str_eq(all(db, "list"), expected);
        }
        reopen();
        cr_assert_str_eq(all(db, "list"), expected);
        OK(blitzdb_del(db, T("list")));
    }
}
