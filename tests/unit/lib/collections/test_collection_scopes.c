/*
 * Collections in transactions and batches, under watches, as read views, and derived from other collections.
 */
#include "log/wal_reader.h"
#include "store/apply.h"
#include "write/core.h"

#include "collection_fixture.h"

TestSuite(scopes, .init = fixture_open, .fini = fixture_close, .timeout = 60);

static const blitzdb_key keys[] = {{"a", 1, 0}, {"b", 1, 0}, {"c", 1, 0}};

static blitzdb_txn *stage_changes(void) {
    blitzdb_txn *txn;
    blitzdb *inside;
    OK(blitzdb_txn_begin(db, keys, 2, &txn));
    OK(blitzdb_txn_handle(txn, 0, &inside));
    OK(add(inside, "a", LIST, "2", 0));
    OK(blitzdb_txn_expire_at(txn, 0, BLITZDB_EXPIRE_MAX_MS));
    OK(add(inside, "a", LIST, "3", 0));
    OK(add(inside, "b", SET, "passing", 0));
    OK(blitzdb_txn_del(txn, 1));
    cr_assert_str_eq(all(inside, "a"), "1 2 3");
    cr_assert_eq(add(inside, "c", SET, "m", 0), BLITZDB_INVALID);
    cr_assert_eq(set_text(inside, "a long key", "v"), BLITZDB_INVALID);
    return txn;
}

/* Staged changes are visible inside the transaction, gone after an abort, and in the log after a commit. */
Test(scopes, a_transaction_stages) {
    int64_t expire_at_ms;
    OK(add(db, "a", LIST, "1", 0));

    blitzdb_txn_abort(stage_changes());
    OK(blitzdb_txn_commit(stage_changes(), 0));
    reopen();

    cr_assert_str_eq(all(db, "a"), "1 2 3");
    OK(blitzdb_expire_time(db, T("a"), &expire_at_ms));
    cr_assert(expire_at_ms == BLITZDB_EXPIRE_MAX_MS && count_keys(db) == 1);
}

/* A batch keeps its own copy of its arguments, and fails as a whole. */
Test(scopes, a_batch_keeps_its_changes) {
    blitzdb_batch *batch;
    blitzdb *later;
    size_t failed;
    char text[] = "f=1";
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &later));
    OK(add(later, "a", HASH, text, 0));
    OK(blitzdb_list_pop(later, T("b"), BLITZDB_LIST_HEAD, NULL, 0, NULL));
    memset(text, 0, sizeof text);

    cr_assert_eq(blitzdb_batch_commit(batch, 0, &failed), BLITZDB_NOT_FOUND);
    cr_assert(failed == 1 && count_keys(db) == 0);
    OK(add(db, "b", LIST, "x y", 0));
    OK(blitzdb_batch_commit(batch, 0, NULL));

    cr_assert_str_eq(all(db, "a"), "f=1");
    cr_assert_str_eq(all(db, "b"), "y");
    blitzdb_batch_destroy(batch);
}

static const blitzdb_key named[] = {{"a", 1, 0}, {"b", 1, 0}, {"c", 1, 0}, {"l", 1, 0}, {"m", 1, 0}};

/** Makes calls that each depend on the one before. Their arguments do not outlive them. */
static void move_and_combine(blitzdb *handle) {
    char text[] = "aby";
    double weights[] = {2, 10};
    const blitzdb_key sources[] = {{text, 1, 0}, {text + 1, 1, 0}};
    const blitzdb_combine_options options = {
        .struct_size = sizeof options, .type = SORTED, .weights = weights, .target = &named[2]};
    OK(add(handle, "a", SET, "x y", 0));
    OK(blitzdb_set_move(handle, T("a"), T("a"), T("x"), NULL));
    OK(blitzdb_set_move(handle, text, 1, text + 1, 1, text + 2, 1, NULL));
    OK(blitzdb_combine(handle, 2, sources, &options, NULL, NULL, NULL));
    OK(add(handle, "c", SORTED, "z:11", 0));
    OK(add(handle, "l", LIST, "1 2 3", 0));
    OK(blitzdb_list_move(handle, T("l"), BLITZDB_LIST_HEAD, T("l"), BLITZDB_LIST_TAIL, NULL, NULL, NULL));
    OK(blitzdb_list_move(handle, T("l"), BLITZDB_LIST_HEAD, T("m"), BLITZDB_LIST_TAIL, NULL, NULL, NULL));
    memset(text, 0, sizeof text);
    memset(weights, 0, sizeof weights);
}

static void expect_moved_and_combined(blitzdb *handle) {
    const char *const expected[] = {"x", "y", "x:2 y:10 z:11", "3 1", "2"};
    for (size_t i = 0; i < 5; i++)
        cr_assert_str_eq(all(handle, named[i].data), expected[i]);
}

static blitzdb_txn *stage_moves(void) {
    const blitzdb_key other = {"a", 1, 1};
    const blitzdb_combine_options to_other = {.struct_size = sizeof to_other, .target = &other};
    blitzdb_txn *txn;
    blitzdb *inside;
    OK(blitzdb_txn_begin(db, named, 5, &txn));
    OK(blitzdb_txn_handle(txn, 0, &inside));
    move_and_combine(inside);
    cr_assert_eq(blitzdb_list_move(inside, T("l"), 0, T("a"), 0, NULL, NULL, NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_set_move(inside, T("a"), T("l"), T("x"), NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_set_move(inside, T("a"), T("other"), T("x"), NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_combine(inside, 1, &other, NULL, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_combine(inside, 2, named, &to_other, NULL, NULL, NULL), BLITZDB_INVALID);
    OK(blitzdb_combine(inside, 2, named, NULL, NULL, NULL, &outcome));
    cr_assert_eq(outcome.length, 2);
    expect_moved_and_combined(inside);
    return txn;
}

/* A move that fails has removed nothing, in memory or in the log, and the transaction continues. */
Test(scopes, a_transaction_moves_and_combines) {
    blitzdb_txn_abort(stage_moves());
    reopen();
    cr_assert_eq(count_keys(db), 0);

    OK(blitzdb_txn_commit(stage_moves(), 0));

    expect_moved_and_combined(db);
    reopen();
    expect_moved_and_combined(db);
}

/* Each move or combination is one change of the batch, and a failure of the last undoes them all. */
Test(scopes, a_batch_moves_and_combines) {
    blitzdb_batch *batch;
    blitzdb *later;
    size_t failed;
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &later));
    move_and_combine(later);
    cr_assert_eq(blitzdb_combine(later, 2, named, NULL, NULL, NULL, NULL), BLITZDB_INVALID);
    OK(set_text(db, "m", "a string"));

    cr_assert_eq(blitzdb_batch_commit(batch, 0, &failed), BLITZDB_WRONG_TYPE);
    cr_assert(failed == 7 && count_keys(db) == 1);
    OK(blitzdb_del(db, T("m")));
    OK(blitzdb_batch_commit(batch, 0, NULL));
    blitzdb_batch_destroy(batch);

    reopen();
    expect_moved_and_combined(db);
}

/*
 * The result goes to another keyspace and back, with a move in the selected keyspace in between. The target
 * loses its expiry.
 */
Test(scopes, a_batch_combines_large_sets_across_keyspaces) {
    const blitzdb_key other = {"a", 1, 1};
    blitzdb_combine_options options = {.struct_size = sizeof options, .target = &other};
    blitzdb_batch *batch;
    blitzdb *later;
    int64_t expire_at_ms;
    fill("a", SET, 0, BZD_PART_BYTES / 4, 0);
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_expire_at(batch, T("a"), BLITZDB_EXPIRE_MAX_MS));
    OK(blitzdb_batch_select(batch, 1));
    OK(blitzdb_batch_handle(batch, &later));
    OK(blitzdb_combine(later, 2, keys, &options, NULL, NULL, NULL));
    OK(blitzdb_set_move(later, T("a"), T("b"), T("00000007"), NULL));
    options.target = keys;
    OK(blitzdb_combine(later, 1, &other, &options, NULL, NULL, NULL));

    OK(blitzdb_batch_commit(batch, 0, NULL));
    blitzdb_batch_destroy(batch);
    reopen();

    OK(blitzdb_expire_time(db, T("a"), &expire_at_ms));
    cr_assert(expire_at_ms == 0 && length(db, "a") == BZD_PART_BYTES / 4 - 1);
}

/* A change in place counts as a change, but adding a member that is already there does not. */
Test(scopes, a_watch_sees_changes) {
    blitzdb_watch *watch;
    blitzdb_section *section;
    OK(add(db, "a", SET, "m", 0));
    OK(blitzdb_watch_create(db, T("a"), &watch));
    blitzdb_section_options options = {.struct_size = sizeof options, .watches = &watch, .watch_count = 1};

    OK(add(db, "a", SET, "m", 0));
    OK(blitzdb_section_begin(db, &options, &section));
    OK(blitzdb_section_end(section, 0));
    OK(add(db, "a", SET, "n", 0));

    cr_assert_eq(blitzdb_section_begin(db, &options, &section), BLITZDB_CONDITION_FAILED);
    blitzdb_watch_destroy(watch);
}

/* A read view and its key do not see each other's changes, and a flush leaves the view alone. */
Test(scopes, a_frozen_value_has_a_life_of_its_own) {
    blitzdb_value *value;
    OK(add(db, "a", LIST, "1", 0));
    OK(blitzdb_value_freeze(db, T("a"), LIST, &value));

    OK(add(blitzdb_value_handle(value), "", LIST, "mine", 0));
    OK(add(db, "a", LIST, "2", 0));
    cr_assert_str_eq(all(db, "a"), "1 2");
    cr_assert_eq(blitzdb_value_store(db, T("a"), value, 0, 0), BLITZDB_CONDITION_FAILED);
    OK(blitzdb_flush_all(db));
    OK(blitzdb_value_store(db, T("b"), value, 0, 0));
    blitzdb_value_destroy(value);
    reopen();

    cr_assert_str_eq(all(db, "b"), "1 mine");
}

static const char *combined(uint32_t kind, uint32_t aggregate) {
    const double weights[] = {2, 10};
    const blitzdb_combine_options options = {sizeof options,    kind, SORTED, aggregate, .weights = weights,
                                             .target = &keys[2]};
    OK(blitzdb_combine(db, 2, keys, &options, NULL, NULL, NULL));
    return all(db, "c");
}

/* A sorted set is combined with a set, whose members have the score 1. */
Test(scopes, sets_are_combined) {
    OK(add(db, "a", SORTED, "x:1 y:2 7:3", 0));
    OK(add(db, "b", SET, "7 z", 0));

    cr_assert_str_eq(combined(BLITZDB_UNION, BLITZDB_AGGREGATE_SUM), "x:2 y:4 z:10 7:16");
    cr_assert_str_eq(combined(BLITZDB_INTERSECTION, BLITZDB_AGGREGATE_MIN), "7:6");
    cr_assert_str_eq(combined(BLITZDB_DIFFERENCE, 0), "x:2 y:4");
    cr_assert_eq(blitzdb_combine(db, 2, keys, NULL, NULL, NULL, NULL), BLITZDB_WRONG_TYPE);
}

static uint64_t combined_length(uint32_t kind, uint64_t limit) {
    const blitzdb_combine_options options = {.struct_size = sizeof options, .kind = kind, .limit = limit};
    OK(blitzdb_combine(db, 2, keys, &options, NULL, NULL, &outcome));
    return outcome.length;
}

/* The sets have many pages, and have similar or very different sizes. */
Test(scopes, large_sets_are_combined) {
    fill("a", SET, 0, 1000, 0);
    for (unsigned end = 1001; end < 30000; end *= 5) {
        fill("b", SET, 900, end, 0);

        cr_assert_eq(combined_length(BLITZDB_UNION, 0), end);
        cr_assert_eq(combined_length(BLITZDB_INTERSECTION, 0), 100);
        cr_assert_eq(combined_length(BLITZDB_INTERSECTION, 7), 7);
        cr_assert_eq(combined_length(BLITZDB_DIFFERENCE, 0), 900);
    }
}

/** Simulates a thread that writes to the source during the first call, which holds no lock. */
static blitzdb_status count_and_disturb(void *calls, size_t count, blitzdb *const sources[],
                                        blitzdb *result) {
    if (++*(unsigned *)calls == count)
        OK(add(db, "a", LIST, "late", 0));
    static const char large[20000];
    OK(blitzdb_hash_set(result, NULL, 0, T("so that it has parts"), large, sizeof large));
    return blitzdb_hash_increment(result, NULL, 0, T("length"), (int64_t)length(sources[0], ""), NULL);
}

static blitzdb_status apply_record(void *store, const struct bzd_record *record) {
    return bzd_store_apply(store, record);
}

static bool replay_is_left_with_parts(void) {
    const struct bzd_core *core = db->core;
    struct bzd_wal_source source = {&core->env, core->dir,  core->checkpoint.manifest.database_id,
                                    0,          UINT64_MAX, false};
    struct bzd_wal_tail tail;
    struct bzd_store store;
    OK(blitzdb_sync(db));
    OK(bzd_store_init(&store, &core->env, 1, false));
    OK(bzd_wal_read(&source, apply_record, &store, &tail, NULL));
    bool has_parts = store.parts != NULL;
    bzd_store_deinit(&store);
    return has_parts;
}

/* The result matches the sources as they are at the moment when it is stored. */
Test(scopes, a_derivation_begins_again_after_a_change) {
    unsigned calls = 0;
    fill("a", LIST, 0, 3000, 0);

    OK(blitzdb_derive(db, 1, keys, &keys[1], count_and_disturb, &calls, NULL));

    cr_assert_eq(calls, 2);
    cr_assert_str_eq(part(db, "b", (blitzdb_range){.offset = 1}), "length=3001");
    cr_assert_not(replay_is_left_with_parts());
}

static int remove_from(void *handle, const blitzdb_element *member) {
    return blitzdb_set_remove(handle, NULL, 0, member->data, member->size);
}

/* A range returns the elements as they were when it began. */
Test(scopes, a_callback_may_write_to_its_value) {
    blitzdb_value *value;
    fill("a", SET, 0, 500, 0);
    OK(blitzdb_value_freeze(db, T("a"), SET, &value));
    OK(del_text(db, "a"));
    blitzdb *handle = blitzdb_value_handle(value);

    OK(blitzdb_collection_range(handle, NULL, 0, SET, NULL, remove_from, handle, NULL));

    cr_assert_eq(length(handle, ""), 0);
    blitzdb_value_destroy(value);
}
