/* Tests how paused transactions with many keys detect conflicts, commit, and notice waiting threads. */
#include <errno.h>
#include <pthread.h>
#include <sched.h>

#include "write/optimistic.h" /* before the fixture, whose `db` its parameters would shadow */

#include "../collections/collection_fixture.h"

TestSuite(read_set, .init = fixture_open, .fini = fixture_close, .timeout = 120);

/* With this many keys, the read set grows twice. */
enum { KEYS = 150 };

/** Begins a transaction that sets the keys from `first` up to `end` to "new", and pauses after every 40. */
static blitzdb_section *write_and_pause(unsigned first, unsigned end) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    for (unsigned key = first; key < end; key++) {
        OK(blitzdb_section_add_keys(section, &(blitzdb_key){&key, sizeof key, 0}, 1));
        OK(blitzdb_set(inside, &key, sizeof key, T("new")));
        if (key % 40 == 0)
            OK(blitzdb_section_pause(section));
    }
    OK(blitzdb_section_pause(section));
    return section;
}

static blitzdb_status commit(blitzdb_section *section) {
    return blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
}

static void set_old(unsigned first, unsigned end) {
    for (unsigned key = first; key < end; key++)
        OK(blitzdb_set(db, &key, sizeof key, T("older")));
}

static unsigned count_new(void) {
    unsigned count = 0;
    for (unsigned key = 0; key < KEYS; key++) {
        char text[8] = "";
        count += blitzdb_get(db, &key, sizeof key, text, 7, NULL) == BLITZDB_OK && strcmp(text, "new") == 0;
    }
    return count;
}

static void assert_nothing_is_watched(void) {
    for (uint32_t i = 0; i < db->core->store.shard_count; i++)
        cr_assert(db->core->store.shards[i].bulk_watches == NULL && db->core->store.shards[i].watched == 0);
}

/** Runs a check with bulk watches, and again while other transactions have taken all of them. */
static void check_both_kinds_of_watches(void (*check)(void)) {
    enum { OTHERS_FIRST = 1000000, OTHERS_END = OTHERS_FIRST + 3000 };
    check();
    OK(blitzdb_flush_all(db));
    blitzdb_section *others[BZD_BULK_WATCHES_MAX];
    for (size_t i = 0; i < BZD_BULK_WATCHES_MAX; i++)
        others[i] = write_and_pause(OTHERS_FIRST, OTHERS_END);
    check();
    for (size_t i = 0; i < BZD_BULK_WATCHES_MAX; i++)
        OK(blitzdb_section_rollback(others[i]));
    assert_nothing_is_watched();
}

static void check_writes(void) {
    for (unsigned key = 0; key < KEYS; key++) {
        blitzdb_section *section = write_and_pause(0, KEYS);
        set_old(key, key + 1);
        cr_assert_eq(commit(section), BLITZDB_CONDITION_FAILED, "key %u", key);
    }
    cr_assert_eq(count_new(), 0);

    blitzdb_section *section = write_and_pause(0, KEYS);
    set_old(KEYS, 100 * KEYS);
    OK(commit(section));

    cr_assert_eq(count_new(), KEYS);
}

Test(read_set, a_write_to_any_of_its_keys_and_to_no_other_is_a_conflict) {
    check_both_kinds_of_watches(check_writes);
}

static void check_removals(void) {
    for (unsigned key = 0; key < KEYS; key += 7) {
        set_old(0, 2 * KEYS);
        blitzdb_section *section = write_and_pause(0, KEYS);
        OK(blitzdb_del(db, &key, sizeof key));
        cr_assert_eq(commit(section), BLITZDB_CONDITION_FAILED, "key %u", key);
    }
    blitzdb_section *section = write_and_pause(0, KEYS);
    for (unsigned key = KEYS; key < 2 * KEYS; key++)
        OK(blitzdb_del(db, &key, sizeof key));
    OK(commit(section));
}

Test(read_set, the_removal_of_any_of_its_keys_and_of_no_other_is_a_conflict) {
    check_both_kinds_of_watches(check_removals);
}

/* Each bulk watch costs every writer in its shard a lookup. */
Test(read_set, many_transactions_add_few_bulk_watches_and_one_watch_for_each_key) {
    enum { TRANSACTIONS = 20 };
    blitzdb_section *sections[TRANSACTIONS];
    for (unsigned i = 0; i < TRANSACTIONS; i++)
        sections[i] = write_and_pause(1, 2);
    const unsigned key = 1;
    OK(blitzdb_section_add_keys(sections[TRANSACTIONS - 1], &(blitzdb_key){&key, sizeof key, 0}, 1));
    OK(blitzdb_section_pause(sections[TRANSACTIONS - 1]));

    size_t bulk_watches = 0, key_watches = 0;
    for (uint32_t i = 0; i < db->core->store.shard_count; i++) {
        const struct bzd_shard *shard = &db->core->store.shards[i];
        for (const struct bzd_bulk_watch *watch = shard->bulk_watches; watch != NULL; watch = watch->next)
            bulk_watches++;
        key_watches += shard->watchers != NULL ? shard->watchers->count : 0;
        cr_assert_eq(shard->watched_keys, 0, "only the watches of users are counted");
    }
    cr_assert_eq(bulk_watches, BZD_BULK_WATCHES_MAX);
    cr_assert_eq(key_watches, TRANSACTIONS - BZD_BULK_WATCHES_MAX);

    OK(commit(sections[TRANSACTIONS - 1]));
    for (unsigned i = 0; i < TRANSACTIONS - 1; i++)
        cr_assert_eq(commit(sections[i]), BLITZDB_CONDITION_FAILED);
    assert_nothing_is_watched();
}

/* An allocation fails while the transaction adds the watches of its keys. */
static void check_pauses_without_memory(void) {
    enum { FEW_KEYS = 12 };
    for (unsigned nth = 1; nth <= 3 * FEW_KEYS; nth++)
        for (unsigned written = 0; written < FEW_KEYS; written++) {
            blitzdb_section *section = write_and_pause(KEYS, KEYS + 1);
            for (unsigned key = 0; key < FEW_KEYS; key++)
                OK(blitzdb_section_add_keys(section, &(blitzdb_key){&key, sizeof key, 0}, 1));
            mem_env_fail(disk,
                         &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth, .error = ENOMEM});
            OK(blitzdb_section_pause(section));
            mem_env_disarm(disk);
            set_old(written, written + 1);
            cr_assert_eq(commit(section), BLITZDB_CONDITION_FAILED, "allocation %u, key %u", nth, written);
        }
}

Test(read_set, a_pause_without_memory_for_watches_misses_no_write) {
    check_both_kinds_of_watches(check_pauses_without_memory);
}

/* For some sizes of the name, two of the keys have the same tag and neighboring slots. */
Test(read_set, equal_names_in_different_keyspaces_are_different_keys) {
    enum { KEYSPACES = 16 };
    static const char name[1000];
    for (size_t size = 0; size < sizeof name; size++) {
        blitzdb_section *section = write_and_pause(0, 0);
        for (unsigned keyspace = 0; keyspace < KEYSPACES; keyspace++)
            OK(blitzdb_section_add_keys(section, &(blitzdb_key){name, size, keyspace}, 1));
        blitzdb *inside;
        OK(blitzdb_section_handle(section, 0, &inside));
        cr_assert_eq(inside->section->optimistic->read_set.count, KEYSPACES);
        OK(blitzdb_section_rollback(section));
    }
}

/* The transaction that ends first has the first or the last bulk watch of each shard, or has none. */
Test(read_set, the_end_of_one_transaction_leaves_the_others_watching) {
    for (unsigned first = 0; first < 3; first++) {
        const unsigned loser = (first + 1) % 3, winner = (first + 2) % 3;
        blitzdb_section *sections[3];
        for (unsigned i = 0; i < 3; i++)
            sections[i] = write_and_pause(i * KEYS, (i + 1) * KEYS);

        OK(commit(sections[first]));
        set_old(loser * KEYS, loser * KEYS + 1);

        cr_assert_eq(commit(sections[loser]), BLITZDB_CONDITION_FAILED);
        OK(commit(sections[winner]));
        assert_nothing_is_watched();
    }
}

/* Transactions and watches share the filter of a shard, which neither may clear while the other needs it. */
Test(read_set, a_transaction_and_a_watch_outlive_each_other) {
    const unsigned key = 1;
    blitzdb_watch *watch;
    OK(blitzdb_watch_create(db, &key, sizeof key, &watch));
    OK(blitzdb_section_rollback(write_and_pause(key, key + 1)));
    set_old(key, key + 1);
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .watches = &watch, .watch_count = 1};
    blitzdb_section *section;
    cr_assert_eq(blitzdb_section_begin(db, &options, &section), BLITZDB_CONDITION_FAILED);

    section = write_and_pause(key, key + 1);
    blitzdb_watch_destroy(watch);
    set_old(key, key + 1);

    cr_assert_eq(commit(section), BLITZDB_CONDITION_FAILED);
}

/* A flush removes a few keys one by one, and many keys at once. */
static void check_flushes(void) {
    for (unsigned way = 0; way < 4; way++) {
        const bool existed = way % 2 != 0;
        OK(blitzdb_flush_all(db));
        set_old(KEYS, KEYS + (way < 2 ? 1 : 20000));
        set_old(KEYS / 2, KEYS / 2 + existed);
        blitzdb_section *section = write_and_pause(0, KEYS);

        OK(blitzdb_flush_all(db));

        cr_assert_eq(commit(section), existed ? BLITZDB_CONDITION_FAILED : BLITZDB_OK, "way %u", way);
    }
}

Test(read_set, a_flush_is_a_conflict_only_if_a_key_existed) {
    check_both_kinds_of_watches(check_flushes);
}

static void check_expired_key(void) {
    const unsigned key = 1;
    set_old(key, key + 1);
    OK(blitzdb_expire_at(db, &key, sizeof key, mem_env_now_ms(disk) + 10, 0));
    mem_env_advance_ms(disk, 1000);
    blitzdb_section *section = write_and_pause(key, key + 1);
    cr_assert_eq(count_keys(db), 1);

    for (uint32_t i = 0, next_ms; i < 200; i++)
        OK(blitzdb_pump(db, &next_ms));

    cr_assert_eq(count_keys(db), 0);
    OK(commit(section));
}

Test(read_set, the_removal_of_a_key_that_had_expired_is_no_conflict) {
    check_both_kinds_of_watches(check_expired_key);
}

/* The commit puts the keys into the store in several batches, and an allocation fails in any one of them. */
Test(read_set, a_commit_without_memory_changes_all_keys_or_none) {
    set_old(0, KEYS);
    unsigned refusals = 0;
    for (struct mem_env_fault fault = {.call = MEM_CALL_ANY_MEMORY, .nth = 1, .error = ENOMEM};;
         fault.nth++) {
        blitzdb_section *section = write_and_pause(0, KEYS);
        mem_env_fail(disk, &fault);
        const blitzdb_status status = commit(section);
        mem_env_disarm(disk);
        cr_assert_eq(count_new(), status == BLITZDB_OK ? KEYS : 0);
        if (status == BLITZDB_OK)
            break;
        /* If the log has no memory for the records, the transaction reports a conflict. */
        cr_assert(status == BLITZDB_NO_MEMORY || status == BLITZDB_CONDITION_FAILED);
        refusals++;
    }
    cr_assert_geq(refusals, KEYS);
}

static void *read_key(void *key) {
    cr_assert_eq(blitzdb_exists(db, key, sizeof(unsigned)), BLITZDB_NOT_FOUND);
    return NULL;
}

/* The keys are enough to reach every shard. */
Test(read_set, only_the_holder_of_a_lock_has_waiters) {
    cr_assert_eq(blitzdb_section_has_waiters(NULL), 0);
    blitzdb_section *paused = write_and_pause(KEYS, 2 * KEYS);
    for (unsigned key = 0; key < 40; key++) {
        pthread_t reader;
        blitzdb_section *section = write_and_pause(0, 0);
        OK(blitzdb_section_add_keys(section, &(blitzdb_key){&key, sizeof key, 0}, 1));
        cr_assert_eq(blitzdb_section_has_waiters(section), 0);

        cr_assert_eq(pthread_create(&reader, NULL, read_key, &key), 0);
        while (!blitzdb_section_has_waiters(section))
            sched_yield();

        cr_assert_eq(blitzdb_section_has_waiters(paused), 0);
        OK(blitzdb_section_rollback(section));
        cr_assert_eq(pthread_join(reader, NULL), 0);
    }
    OK(blitzdb_section_rollback(paused));
}
