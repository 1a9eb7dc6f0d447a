/* The calls of hyperloglog.h. The expected estimates are those of Redis. */
#include "string_fixture.h"

TestSuite(hyperloglog, .init = fixture_open, .fini = fixture_close);

static const blitzdb_key keys[] = {{"k", 1, 0}, {"none", 4, 0}, {"b", 1, 3}};

static blitzdb_status add_range(blitzdb *handle, const char *key, int first, int end) {
    static char texts[2000][16];
    static blitzdb_element elements[2000];
    for (int i = 0; i < end - first; i++)
        elements[i] = (blitzdb_element){
            .data = texts[i], .size = (size_t)snprintf(texts[i], 16, "element %d", (first + i) % 100000)};
    blitzdb_status status =
        blitzdb_hyperloglog_add(handle, T(key), (size_t)(end - first), elements, NULL, NULL);
    memset(texts, 0, sizeof texts); /* a batch must have copied them */
    return status;
}

static uint64_t count_of(blitzdb *handle, const char *key) {
    uint64_t count = 0;
    OK(blitzdb_hyperloglog_count(handle, T(key), &count));
    return count;
}

Test(hyperloglog, add_creates_the_key_and_reports_changes) {
    const blitzdb_element element = {.data = "a", .size = 1};
    int changed[3];
    uint64_t count = 1;
    cr_assert_eq(blitzdb_hyperloglog_count(db, T("k"), &count), BLITZDB_NOT_FOUND);

    OK(blitzdb_hyperloglog_add(db, T("k"), 0, NULL, NULL, &changed[0]));
    OK(blitzdb_hyperloglog_add(db, T("k"), 1, &element, NULL, &changed[1]));
    OK(blitzdb_hyperloglog_add(db, T("k"), 1, &element, NULL, &changed[2]));

    cr_assert(count == 0 && changed[0] && changed[1] && !changed[2]);
    cr_assert_eq(count_of(db, "k"), 1);
    OK(blitzdb_hyperloglog_self_test(db));
}

Test(hyperloglog, a_union_and_a_merge_agree_across_keyspaces) {
    blitzdb *other;
    blitzdb_status statuses[3];
    uint64_t count;
    OK(blitzdb_keyspace(db, 3, &other));
    OK(add_range(db, "k", 0, 1500));
    OK(add_range(other, "b", 1000, 2000));

    OK(blitzdb_hyperloglog_count_union(db, 3, keys, statuses, &count));
    OK(blitzdb_hyperloglog_merge(db, 2, &keys[1], keys, NULL, NULL));

    cr_assert(count == 1988 && statuses[1] == BLITZDB_NOT_FOUND && statuses[2] == BLITZDB_OK);
    cr_assert_eq(count_of(db, "k"), 1988);
    assert_recovers("k");
}

/* Three registers lie in at most six bytes. */
Test(hyperloglog, a_dense_add_logs_only_the_changed_bytes) {
    OK(add_range(db, "k", 0, 2000));
    const uint64_t before = log_position();

    OK(add_range(db, "k", 2000, 2003));

    cr_assert(log_position() > before && log_position() - before <= 1 + 6 + 48);
    assert_recovers("k");
}

/* Single elements take a path of their own. Counting in between makes each change mark the estimate as stale.
 */
Test(hyperloglog, dense_adds_one_by_one_equal_one_add_of_all) {
    static char one_by_one[16384], at_once[sizeof one_by_one];
    size_t sizes[2];
    uint64_t count;
    OK(add_range(db, "k", 0, 2000));
    OK(add_range(db, "all", 0, 2000));
    OK(add_range(db, "all", 1900, 2400));

    for (int i = 1900; i < 2400; i++) {
        if (i % 2 == 0)
            OK(blitzdb_hyperloglog_count_and_cache(db, T("k"), &count, NULL));
        OK(add_range(db, "k", i, i + 1));
    }

    OK(blitzdb_get(db, T("k"), one_by_one, sizeof one_by_one, &sizes[0]));
    OK(blitzdb_get(db, T("all"), at_once, sizeof at_once, &sizes[1]));
    cr_assert(sizes[0] == 12304 && sizes[1] == 12304);
    cr_assert_arr_eq(one_by_one + 16, at_once + 16, 12304 - 16);
    cr_assert_eq(count_of(db, "k"), count_of(db, "all"));
    assert_recovers("k");
}

/* The string grows with most adds, and finally becomes dense. Only its changed parts are written. */
Test(hyperloglog, sparse_adds_one_by_one_survive_a_restart) {
    uint64_t cached;
    for (int i = 0; i < 2000; i++) {
        OK(add_range(db, "k", i, i + 1));
        if (i % 3 == 0)
            OK(blitzdb_hyperloglog_count_and_cache(db, T("k"), &cached, NULL));
        if (i == 1499)
            cr_assert_eq(count_of(db, "k"), 1499);
    }

    cr_assert_eq(count_of(db, "k"), 1988);
    assert_recovers("k");
}

/* A handle that cannot write still gets the estimate. */
Test(hyperloglog, the_estimate_is_cached_once) {
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .keys = keys, .key_count = 1, .kind = BLITZDB_SECTION_READS};
    blitzdb_section *section;
    blitzdb *reader;
    uint64_t counts[3];
    int changed[3];
    OK(add_range(db, "k", 0, 1500));

    OK(blitzdb_section_begin(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &reader));
    OK(blitzdb_hyperloglog_count_and_cache(reader, T("k"), &counts[0], &changed[0]));
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
    OK(blitzdb_hyperloglog_count_and_cache(db, T("k"), &counts[1], &changed[1]));
    OK(blitzdb_hyperloglog_count_and_cache(db, T("k"), &counts[2], &changed[2]));

    cr_assert(counts[0] == 1499 && counts[1] == 1499 && counts[2] == 1499);
    cr_assert(!changed[0] && changed[1] && !changed[2]);
}

static void sum_registers(void *user, const blitzdb_hyperloglog_run *run) {
    *(uint32_t *)user += (run->value + 1) * run->length;
}

Test(hyperloglog, both_encodings_show_the_same_registers) {
    uint32_t sums[2] = {0};
    int is_sparse[2], changed;
    cr_assert_eq(blitzdb_hyperloglog_make_dense(db, T("k"), NULL), BLITZDB_NOT_FOUND);
    OK(add_range(db, "k", 0, 100));

    OK(blitzdb_hyperloglog_inspect(db, T("k"), sum_registers, &sums[0], &is_sparse[0]));
    OK(blitzdb_hyperloglog_make_dense(db, T("k"), &changed));
    OK(blitzdb_hyperloglog_inspect(db, T("k"), sum_registers, &sums[1], &is_sparse[1]));

    cr_assert(is_sparse[0] && changed && !is_sparse[1]);
    cr_assert(sums[0] == sums[1] && sums[0] > BLITZDB_HYPERLOGLOG_REGISTERS + 100);
}

Test(hyperloglog, batches_and_transactions_take_the_calls) {
    blitzdb_batch *batch;
    blitzdb_txn *txn;
    blitzdb *handle;
    uint64_t count;
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &handle));
    OK(add_range(handle, "k", 0, 100));
    OK(blitzdb_hyperloglog_merge(handle, 1, keys, &keys[2], NULL, NULL));
    cr_assert_eq(blitzdb_hyperloglog_count_and_cache(handle, T("k"), &count, NULL), BLITZDB_INVALID);
    OK(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL));
    blitzdb_batch_destroy(batch);

    OK(blitzdb_txn_begin(db, keys, 3, &txn));
    OK(blitzdb_txn_handle(txn, 0, &handle));
    OK(add_range(handle, "none", 100, 2000));
    OK(blitzdb_hyperloglog_count_union(handle, 2, &keys[1], NULL, &count));
    blitzdb_txn_abort(txn);

    cr_assert(count == 1988 && exists_text(db, "none") == BLITZDB_NOT_FOUND);
}

static blitzdb_status add_more(blitzdb *handle) {
    return add_range(handle, "k", 0, 30);
}

Test(hyperloglog, a_refused_allocation_changes_nothing) {
    OK(add_range(db, "k", 60000, 62000));
    assert_fails_cleanly(add_more);
}

Test(hyperloglog, a_damaged_value_is_refused_and_stays) {
    const blitzdb_key target = {"new", 3, 0};
    uint64_t count;
    OK(add_range(db, "k", 0, 100));
    OK(blitzdb_append(db, T("k"), T("x"), NULL));
    OK(set_text(db, "text", "not one of those at all"));
    OK(blitzdb_hash_set(db, T("h"), T("f"), T("v")));
    const uint64_t before = log_position();

    cr_assert_eq(add_range(db, "k", 100, 200), BLITZDB_DAMAGED_VALUE);
    cr_assert_eq(blitzdb_hyperloglog_count_and_cache(db, T("k"), &count, NULL), BLITZDB_DAMAGED_VALUE);
    cr_assert_eq(blitzdb_hyperloglog_count_union(db, 2, keys, NULL, &count), BLITZDB_DAMAGED_VALUE);
    cr_assert_eq(blitzdb_hyperloglog_merge(db, 1, keys, &target, NULL, NULL), BLITZDB_DAMAGED_VALUE);
    cr_assert_eq(blitzdb_hyperloglog_merge(db, 1, &target, keys, NULL, NULL), BLITZDB_DAMAGED_VALUE);
    cr_assert_eq(add_range(db, "text", 0, 1), BLITZDB_NOT_A_HYPERLOGLOG);
    cr_assert_eq(add_range(db, "h", 0, 1), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_hyperloglog_add(db, T("new"), 1, NULL, NULL, NULL), BLITZDB_INVALID);

    cr_assert_eq(log_position(), before);
}

/* Byte 15 says whether the cached estimate is stale. The string is validated in either case. */
Test(hyperloglog, a_count_refuses_an_invalid_string_whatever_its_cache_says) {
    static const blitzdb_status refusals[] = {BLITZDB_DAMAGED_VALUE, BLITZDB_NOT_A_HYPERLOGLOG};
    for (unsigned i = 0; i < 4; i++) {
        const uint8_t bytes[17] = {
            i % 2 == 0 ? 'H' : 'h', 'Y', 'L', 'L', 1, [8] = 7, [15] = i < 2 ? 0 : 0x80};
        uint64_t count = 1;
        OK(blitzdb_set(db, T("k"), bytes, sizeof bytes));
        cr_assert_eq(blitzdb_hyperloglog_count_and_cache(db, T("k"), &count, NULL), refusals[i % 2]);
        cr_assert_eq(count, 0);
        cr_assert_eq(blitzdb_hyperloglog_count(db, T("k"), &count), refusals[i % 2]);
    }
}
